//! A rolling upgrade from the real binary of the previous release. `make test-upgrade` builds that binary and runs this test.

use super::{finalize, replicas_agree};
use crate::imports::support::{ids_of, import, jsonl};
use crate::moderation::administration::with_role;
use crate::threads::group_callers::call;
use http::Method;
use messenger_proto::version::Versions;
use messenger_tests::accounts::{PASSWORD, auth, finds_self, register, username};
use messenger_tests::cluster::{Cluster, Size, binary};
use messenger_tests::device::{Device, text};
use messenger_tests::steady::Dialogue;
use messenger_tests::two_factor::{add_totp, challenge_in, confirm, totp_code, with_code};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::path::PathBuf;

async fn ok(device: &Device, method: Method, path: &str, body: Value) -> Value {
    let answer = call(device, &method, path, &body).await;
    assert!(answer.status.is_success(), "{method} {path}: {answer:?}");
    serde_json::from_slice(&answer.body).unwrap_or_default()
}

/// The data of one round, which must still work after the upgrade.
struct Team {
    ann: Device,
    channel: String,
    kept: Value,
    login: String,
    totp_secret: String,
}

/// Uses the features whose rules differ between the two versions, through one node, and checks which rules apply.
async fn work(cluster: &Cluster, node: u16, is_finalized: bool) -> Team {
    let through = |device: Device| device.at(cluster.client_addr(node));
    let admin = through(with_role(cluster, "admin").await);
    let login = username("ben");
    let (ann, ben) = (register(cluster, &username("ann"), None).await, register(cluster, &login, None).await);
    let (ann, ben) = (through(ann), through(ben));
    ok(&ann, Method::PATCH, "/v1/users/me", json!({"display_name": "山田 太郎", "last_name": "Işık™"})).await;

    let mut channel = json!({"type": "CHANNEL", "title": "İzmir Büro", "visibility": "public"});
    if is_finalized {
        // Earlier calls created several channels of this name, and they keep it.
        ann.post("/v1/threads", &[], &channel).await.expect_problem(409, "channel_name_taken");
        channel["title"] = json!("İzmir Büro 2");
    }
    let channel = text(&ok(&ann, Method::POST, "/v1/threads", channel).await, "id");
    let group = ann.readable_group("Team", &[&admin.user]).await;
    for thread in [&channel, &group] {
        let root = ann.send_text(thread, "root").await;
        let link = ok(&ann, Method::POST, &format!("/v1/threads/{thread}/invites"), json!({})).await;
        ok(&ben, Method::POST, "/v1/invites/accept", json!({"code": link["code"]})).await;
        ann.send_body(thread, json!({"content": "reply", "root_id": root["id"], "mentions": [ben.user]})).await;
        let hold = format!("/v1/admin/legal-holds/{thread}");
        ok(&admin, Method::PUT, &hold, json!({"reason": "Case 17"})).await;
        let message = format!("/v1/messages/{}", text(&ann.send_text(thread, "draft").await, "id"));
        ok(&ben, Method::POST, &format!("{message}/reactions"), json!({"emoji": "👍"})).await;
        ok(&ann, Method::PATCH, &message, json!({"content": "final"})).await;
        ok(&ann, Method::DELETE, &message, Value::Null).await;
        let preserved = admin.get(&format!("{hold}/messages")).await;
        let versions = preserved.status.is_success().then(|| preserved.json()["versions"].as_array().map(Vec::len));
        assert_eq!(versions.flatten(), is_finalized.then_some(2), "{preserved:?}");
        ok(&admin, Method::DELETE, &hold, Value::Null).await;
    }
    post_alert(&ann, &group, is_finalized).await;
    let kept = ann.send_text(&channel, "Glowbox™ launch").await;

    ok(&ann, Method::DELETE, "/v1/users/me/devices/unused", Value::Null).await;
    let invite = ok(&admin, Method::POST, "/v1/admin/invites", json!({"role": "admin"})).await;
    ok(&admin, Method::POST, &format!("/v1/admin/users/{}/password-reset", ann.user), Value::Null).await;
    let (totp_secret, _) = add_totp(&ben, &confirm(&ben).await).await;
    let change = json!({"current_password": PASSWORD, "new_password": "another horse battery"});
    ok(&admin, Method::POST, "/v1/auth/password", change).await;
    let newcomer = json!({"username": username("new"), "password": PASSWORD, "invitation": invite["code"]});
    let invited = auth(cluster, node, "register", &newcomer).await;
    assert_eq!(invited.status, if is_finalized { 403 } else { 201 }, "the password ends the invite: {invited:?}");
    Team { ann, channel, kept, login, totp_secret }
}

/// An incoming webhook stores the same text in both versions, and a card only in the new one.
async fn post_alert(ann: &Device, thread: &str, is_finalized: bool) {
    let webhook =
        ok(ann, Method::POST, &format!("/v1/threads/{thread}/incoming-webhooks"), json!({"name": "CI"})).await;
    ok(ann, Method::POST, &text(&webhook, "url"), json!({"attachments": [{"title": "Disk", "text": "full"}]})).await;
    let page = ok(ann, Method::GET, &format!("/v1/threads/{thread}/messages"), Value::Null).await;
    let alert = &page["messages"][0];
    assert_eq!((&alert["content"], alert.get("card").is_some()), (&json!("Disk\nfull"), is_finalized));
}

/// Imports the first `posts` posts of one channel, and returns the channel's threads.
async fn import_posts(cluster: &Cluster, admin: &Device, node: u16, posts: u64) -> Vec<String> {
    let member = json!({"username": "ida", "teams": [{"name": "acme", "channels": [{"name": "town"}]}]});
    let channel = json!({"team": "acme", "name": "town", "display_name": "Town", "type": "O"});
    let post = |at| json!({"team": "acme", "channel": "town", "user": "ida", "message": "hi", "create_at": at});
    let posts = (0..posts).map(|number| ("post", post(1_600_000_000_000 + number)));
    let records: Vec<_> = [("channel", channel), ("user", member)].into_iter().chain(posts).collect();
    let (result, output) = import(&admin.at(cluster.client_addr(node)), &jsonl(&records), json!({})).await;
    assert_eq!(result["messages"], 1, "only the new post is imported: {result}");
    let thread = output.iter().find(|line| line["type"] == "thread").expect("the channel is listed");
    ids_of(&output, "thread", &text(thread, "source_id"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_previous_release_runs_beside_this_one_until_the_upgrade_is_finalized() {
    let named = |variable| PathBuf::from(std::env::var_os(variable).unwrap_or_else(|| panic!("{variable} is not set")));
    let current = named("MESSENGER_BIN");
    binary::choose(named("MESSENGER_PREVIOUS_BIN"));
    let cluster = Cluster::start(Size { nodes: 3, shards: 6 });
    assert_eq!(cluster.status(1)["version"], Versions::SPOKEN.newest.0 - 1);
    let steady = Dialogue::start(&cluster, &[1, 2, 3]).await;
    let importer = with_role(&cluster, "admin").await;
    let threads = import_posts(&cluster, &importer, 1, 1).await;
    let mut teams = vec![work(&cluster, 1, false).await];

    for upgraded in cluster.nodes() {
        cluster.terminate(upgraded);
        cluster.wait_gone(upgraded);
        cluster.start_node_from(&current, upgraded, &[]);
        cluster.wait_node_ready(upgraded);
        // Both releases lead shards, and both accept requests.
        cluster.wait_for_each_preferred_leader();
        for node in [1, 3] {
            teams.push(work(&cluster, node, false).await);
        }
        replicas_agree(&cluster);
    }

    let done = finalize(&cluster);
    assert!(done.status.success(), "{done:?}");
    let is_active = |node| cluster.status(node)["version"] == Versions::SPOKEN.newest.0;
    eventually("every node uses the new version", async || cluster.nodes().all(is_active).then_some(())).await;
    assert_eq!(import_posts(&cluster, &importer, 2, 2).await, threads);
    teams.push(work(&cluster, 2, true).await);
    for Team { ann, channel, kept, login, totp_secret } in &teams {
        let ann = ann.at(cluster.client_addr(3));
        ann.finds(&[("q", "glowbox"), ("thread_id", channel)], &[kept]).await;
        eventually("the name is indexed again", async || finds_self(&ann, "山田太郎").await.then_some(())).await;
        let challenge =
            challenge_in(&auth(&cluster, 2, "login", &json!({"username": login, "password": PASSWORD})).await);
        let _ = auth(&cluster, 3, "two-factor", &with_code(&challenge, &totp_code(totp_secret, 1))).await.expect(200);
    }
    let _went = steady.finish(&cluster, &[1, 2, 3]).await;
    replicas_agree(&cluster);
}
