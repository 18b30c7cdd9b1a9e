//! Deactivation and password sign-in, through the API and the commands. `accounts/credentials.rs` covers each credential.

use crate::integrations::webhook_delivery::cluster_with;
use crate::moderation::administration::{operate, with_role};
use http::Method;
use messenger_tests::accounts::{PASSWORD, auth, device_of, register, signs_in_as, username};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, unique};
use messenger_tests::event_stream::EventStream;
use messenger_tests::servers::Receiver;
use messenger_tests::two_factor::{add_passkey, confirm};
use messenger_tests::wait::{PATIENCE, eventually};
use serde_json::json;

async fn finds(searcher: &Device, name: &str) -> bool {
    searcher.get(&format!("/v1/users/search?q={name}")).await.expect(200)["users"] != json!([])
}

#[tokio::test]
async fn a_deactivation_ends_access_on_every_node_and_keeps_the_history() {
    let (cluster, name) = (Cluster::shared(), username("ann"));
    let (root, ann) = (with_role(&cluster, "admin").await, register(&cluster, &name, None).await);
    let thread = root.group("Plans", &[&ann.user]).await;
    ann.send(&thread, "before").await;
    let of_issuer = cluster.device(3, &ann.user, "external");
    let mut socket = ann.at(cluster.client_addr(2)).connect().await;
    let mut stream = EventStream::open(&of_issuer, None).await;
    let (path, profile) = (format!("/v1/admin/users/{}/deactivation", ann.user), format!("/v1/users/{}", ann.user));
    assert!(finds(&root, &name).await);

    let view = root.put(&path, &json!({})).await.expect(200);
    assert!(view["deactivated_at"].is_string() && view["suspended"] == false, "{view}");
    for node in cluster.nodes() {
        ann.at(cluster.client_addr(node)).get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    assert_eq!((socket.closed_within(PATIENCE).await, stream.until_closed().await.1), (Some(4401), 4401));
    assert!(!finds(&root, &name).await);
    assert_eq!(root.get(&profile).await.expect(200)["is_deactivated"], true);
    let listed = async |filter: &str| {
        let (mut found, mut cursor) = (0, String::new());
        loop {
            let page = root.get(&format!("/v1/admin/users?q={name}&{filter}{cursor}")).await.expect(200);
            found += page["users"].as_array().expect("a list").len();
            let Some(next) = page["next_cursor"].as_str() else { return found };
            cursor = format!("&cursor={next}");
        }
    };
    assert_eq!((listed("deactivated=true").await, listed("deactivated=false").await), (1, 0));
    root.send(&thread, "meanwhile").await;
    let reset = format!("/v1/admin/users/{}/password-reset", ann.user);
    root.post(&reset, &[], &json!({})).await.expect_problem(409, "conflict");
    let printed = operate(&cluster, &["user", "unsuspend", &name]);
    assert!(printed.contains("has been deactivated since") && printed.ends_with("(admin)"), "{printed}");

    assert!(root.delete(&path).await.expect(200)["deactivated_at"].is_null());
    for old in [&ann, &of_issuer] {
        old.get("/v1/threads").await.expect_problem(401, "device_revoked");
    }
    assert_eq!(signs_in_as(&cluster, &name).await, None, "the password is erased");
    let code = text(&root.post(&reset, &[], &json!({})).await.expect(200), "code");
    let body = json!({"username": name, "code": code, "new_password": PASSWORD});
    let _ = auth(&cluster, 1, "password/reset", &body).await.expect(204);
    let signed_in = auth(&cluster, 1, "login", &json!({"username": name, "password": PASSWORD})).await.expect(200);
    let ann = device_of(&cluster, 2, &signed_in);
    ann.send(&thread, "after").await;
    assert_eq!(ann.history(&thread).await.len(), 3);
    assert!(finds(&root, &name).await && root.get(&profile).await.expect(200)["is_deactivated"].is_null());
}

#[tokio::test]
async fn only_an_admin_deactivates_and_never_their_own_account() {
    let cluster = Cluster::shared();
    let (admin, moderator) = (with_role(&cluster, "admin").await, with_role(&cluster, "moderator").await);
    let ann = register(&cluster, &username("ann"), None).await;
    for (caller, target) in [(&moderator, &ann), (&ann, &moderator), (&admin, &admin)] {
        let path = format!("/v1/admin/users/{}/deactivation", target.user);
        caller.put(&path, &json!({})).await.expect_problem(403, "forbidden");
        caller.delete(&path).await.expect_problem(403, "forbidden");
    }
}

#[tokio::test]
async fn the_credentials_of_a_user_without_an_account_end_too() {
    let cluster = Cluster::shared();
    let (ann, bob) = (cluster.device(1, &unique("ann"), "phone"), cluster.device(1, &unique("bob"), "phone"));
    let thread = format!("/v1/threads/{}", ann.readable_group("Plans", &[&unique("cid")]).await);
    let link = ann.post(&format!("{thread}/invites"), &[], &json!({})).await.expect(201);
    let incoming = ann.post(&format!("{thread}/incoming-webhooks"), &[], &json!({"name": "Alerts"})).await.expect(201);
    let incoming = Device::new(ann.http.addr(), &ann.user, "program", text(&incoming, "secret"));
    for action in ["deactivate", "reactivate"] {
        operate(&cluster, &["user", action, "--id", &ann.user]);
    }
    ann.get("/v1/threads").await.expect_problem(401, "device_revoked");
    assert_eq!(incoming.post("/v1/incoming-webhooks", &[], &json!({"text": "Disk is full"})).await.status, 401);
    bob.post("/v1/invites/accept", &[], &json!({"code": link["code"]})).await.expect_problem(403, "invalid_invitation");
}

#[tokio::test]
async fn an_existing_key_acts_for_a_reactivated_user() {
    let (cluster, back_end, ann) = (Cluster::shared(), unique("backend"), unique("ann"));
    let key = operate(&cluster, &["key", "create", "--id", &back_end, "--scopes", "chat.read,chat.write,act"]);
    let (key, phone) = (Device::new(cluster.client_addr(1), &back_end, "key", key), cluster.device(1, &ann, "phone"));
    let messages = format!("/v1/threads/{}/messages", phone.readable_group("Plans", &[&unique("cid")]).await);
    let for_ann = [("messenger-user", ann.as_str())];
    let send = async |seq: u64| {
        let id = unique("send");
        let headers = [for_ann[0], ("idempotency-key", id.as_str())];
        key.post(&messages, &headers, &json!({"client_seq": seq, "content": "Hello"})).await
    };
    let read = async || key.try_call(Method::GET, &messages, &for_ann, String::new()).await.expect("a response");

    operate(&cluster, &["user", "deactivate", "--id", &ann]);
    assert_eq!([send(1).await.status, read().await.status], [401, 401]);
    operate(&cluster, &["user", "reactivate", "--id", &ann]);
    let _ = send(2).await.expect(202);
    let _ = read().await.expect(200);
    phone.get("/v1/threads").await.expect_problem(401, "device_revoked");

    for action in ["deactivate", "reactivate"] {
        operate(&cluster, &["user", action, "--id", &back_end]);
    }
    read().await.expect_problem(401, "device_revoked");
}

#[tokio::test]
async fn the_webhooks_of_an_admin_and_of_their_bots_are_disabled_without_the_periodic_check() {
    let cluster = cluster_with(Size { nodes: 1, shards: 1 }, "check_every_ms = 600000");
    let (root, ann) = (with_role(&cluster, "admin").await, with_role(&cluster, "admin").await);
    let receiver = Receiver::start();
    let body = json!({"url": receiver.url("/events"), "events": ["report.created"]});
    let own = ann.post("/v1/webhooks", &[], &body).await.expect(201);
    let bot =
        text(&ann.post("/v1/admin/bots", &[], &json!({"username": username("bot")})).await.expect(201), "user_id");
    let key = ann.post("/v1/admin/keys", &[], &json!({"user_id": bot, "scopes": ["webhooks"]})).await.expect(201);
    let bot = Device::new(ann.http.addr(), &bot, "key", text(&key, "key"));
    let body = json!({"url": receiver.url("/events"), "events": ["message.created"]});
    let of_bot = bot.post("/v1/webhooks", &[], &body).await.expect(201);
    let _ = root.put(&format!("/v1/admin/users/{}/deactivation", ann.user), &json!({})).await.expect(200);
    for webhook in [own, of_bot] {
        let path = format!("/v1/webhooks/{}", text(&webhook, "id"));
        let is_disabled = async || (root.get(&path).await.expect(200)["enabled"] == false).then_some(());
        eventually("the webhook is disabled", is_disabled).await;
    }
}

#[tokio::test]
async fn only_emergency_admins_use_a_password_when_password_sign_in_is_off() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let root = register(&cluster, "root", None).await;
    let (ann, eve) = (register(&cluster, "ann", None).await, register(&cluster, "eve", None).await);
    for name in ["root", "ann"] {
        operate(&cluster, &["user", "role", name, "admin"]);
    }
    let code = operate(&cluster, &["user", "reset", "ann"]);
    let pat = register(&cluster, "pat", None).await;
    let (passkey, _) = add_passkey(&pat, &confirm(&pat).await).await;
    let mut config: toml::Table = std::fs::read_to_string(cluster.config(1)).unwrap().parse().unwrap();
    let accounts = config["accounts"].as_table_mut().unwrap();
    accounts.insert("password_sign_in".into(), false.into());
    accounts.insert("emergency_admins".into(), vec!["root", "eve"].into());
    std::fs::write(cluster.config(1), config.to_string()).unwrap();
    cluster.restart_all();

    assert_eq!(ann.get("/v1/auth/providers").await.expect(200)["password_sign_in"], false);
    let started = auth(&cluster, 1, "passkey/start", &json!({})).await.expect(200);
    for (route, body) in [
        ("passkey", passkey.answer(&started)),
        ("login", json!({"username": "ann", "password": PASSWORD})),
        ("login", json!({"username": "eve", "password": PASSWORD})),
        ("register", json!({"username": "new", "password": PASSWORD})),
        ("password/reset", json!({"username": "ann", "code": code, "new_password": PASSWORD})),
    ] {
        auth(&cluster, 1, route, &body).await.expect_problem(403, "forbidden");
    }
    let change = json!({"current_password": PASSWORD, "new_password": PASSWORD});
    ann.post("/v1/auth/password", &[], &change).await.expect_problem(403, "forbidden");
    let reset = format!("/v1/admin/users/{}/password-reset", eve.user);
    ann.post(&reset, &[], &json!({})).await.expect_problem(403, "forbidden");
    assert_eq!(operate(&cluster, &["user", "create", "bob"]), "", "there is no code");
    assert_eq!(signs_in_as(&cluster, "root").await, Some(root.user.clone()));
    let _ = root.post("/v1/auth/password", &[], &change).await.expect(204);
}

#[tokio::test]
async fn a_group_whose_only_admin_is_deactivated_gets_a_successor() {
    let cluster = Cluster::shared();
    let (root, ann) = (with_role(&cluster, "admin").await, register(&cluster, &username("ann"), None).await);
    let ben = cluster.device(2, &unique("ben"), "phone");
    let thread = ann.group("Plans", &[&ben.user]).await;
    let _ = root.put(&format!("/v1/admin/users/{}/deactivation", ann.user), &json!({})).await.expect(200);
    for listed in [ben.thread(&thread).await, ben.get(&format!("/v1/threads/{thread}/participants")).await.expect(200)]
    {
        let participants = listed["participants"].as_array().expect("a list");
        assert_eq!(participants.len(), 2);
        for participant in participants {
            assert_eq!(participant["role"], "admin");
            assert_eq!(participant["deactivated"].as_bool(), (participant["user_id"] == ann.user).then_some(true));
        }
    }
}
