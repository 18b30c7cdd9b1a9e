//! Tests that reply threads, group administration and second factors survive a split, and a backup and restore.

use http::Method;
use messenger_proto::ids::UserId;
use messenger_proto::slot::Slot;
use messenger_tests::accounts::{PASSWORD, auth, register};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::two_factor::{add_totp, challenge_in, confirm, recovery_codes, totp_code, with_code};
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

const SIZE: Size = Size { nodes: 1, shards: 1 };

async fn post(device: &Device, path: &str, body: &Value) -> Answer {
    let key = unique("key");
    let attempt =
        async || Some(device.post(path, &[("idempotency-key", &key)], body).await).filter(|it| it.status != 503);
    eventually("the shard is available", attempt).await
}

/// Moves a slot to a new shard and runs `check`. Then restores a backup into a new cluster, and returns that.
async fn split_and_restore(cluster: Cluster, slot: Slot, check: impl AsyncFnOnce(&Cluster)) -> Cluster {
    // Slot 0 cannot move.
    cluster.split_at(0, slot.get().max(1)).await;
    check(&cluster).await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().join("backup").display().to_string();
    assert_eq!(cluster.back_up(&place)["shards"], 2);
    let keys = std::fs::read(cluster.data().join("keys/dev.json")).expect("a local cluster has a key file");
    drop(cluster);
    Cluster::restored_with_keys(SIZE, &place, &keys)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replies_deletions_invites_and_bans_carry_over() {
    let cluster = Cluster::start(SIZE);
    let [ann, bob] = ["ann", "bob"].map(|user| cluster.device(1, user, "phone"));
    let group = json!({"type": "GROUP", "participants": ["bob"], "encryption": "server"});
    let id = text(&post(&ann, "/v1/threads", &group).await.expect(201), "id");
    let path = |rest: &str| format!("/v1/threads/{id}/{rest}");
    let send = async |device, body| text(&post(device, &path("messages"), &body).await.expect(202), "id");
    let root = send(&ann, json!({"client_seq": 1, "content": "root"})).await;
    let reply = send(&bob, json!({"client_seq": 1, "content": "reply", "root_id": root})).await;
    let unwanted = send(&bob, json!({"client_seq": 2, "content": "unwanted"})).await;
    let _ = post(&ann, &path("deleted-for-me"), &json!({"message_ids": [unwanted]})).await.expect(204);
    let invite = json!({"code": post(&ann, &path("invites"), &json!({})).await.expect(201)["code"]});
    let _ = ann.try_call(Method::PUT, &path("bans/eve"), &[], String::new()).await.expect("a response").expect(204);

    let check = async |cluster: &Cluster, newcomer: &str| {
        let [ann, eve, newcomer] = ["ann", "eve", newcomer].map(|user| cluster.device(1, user, "phone"));
        let followed = &ann.get("/v1/reply-threads").await.expect(200)["reply_threads"][0];
        assert_eq!(
            json!([followed["root_id"], followed["reply_count"], followed["unread_count"]]),
            json!([root, 1, 1])
        );
        for list in [format!("messages?root_id={root}"), "messages".into()] {
            assert_eq!(ann.get(&path(&list)).await.expect(200)["messages"][0]["id"], json!(reply));
        }
        assert_eq!(ann.get(&path("deleted-for-me")).await.expect(200)["message_ids"], json!([unwanted]));
        post(&eve, "/v1/invites/accept", &invite).await.expect_problem(403, "banned");
        assert_eq!(post(&newcomer, "/v1/invites/accept", &invite).await.expect(200)["status"], "joined");
    };
    let slot = Slot::of_thread(id.parse().unwrap());
    let restored = split_and_restore(cluster, slot, async |cluster| check(cluster, "cat").await).await;
    check(&restored, "dan").await;
}

async fn sign_in(cluster: &Cluster, code: &str, status: u16) -> Value {
    let challenge = challenge_in(&auth(cluster, 1, "login", &json!({"username": "ann", "password": PASSWORD})).await);
    auth(cluster, 1, "two-factor", &with_code(&challenge, code)).await.expect(status)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_factor_and_its_used_codes_carry_over() {
    let cluster = Cluster::start(SIZE);
    let ann = register(&cluster, "ann", None).await;
    let (secret, added) = add_totp(&ann, &confirm(&ann).await).await;
    let codes = recovery_codes(&added);
    let slot = Slot::of_user(&UserId::new(&ann.user).unwrap());
    let restored = split_and_restore(cluster, slot, async |cluster| drop(sign_in(cluster, &codes[0], 200).await)).await;
    assert_eq!(sign_in(&restored, &codes[0], 403).await["code"], "invalid_code");
    for code in [&codes[1], &totp_code(&secret, 1)] {
        assert_eq!(sign_in(&restored, code, 200).await["user"]["user_id"], json!(ann.user));
    }
}
