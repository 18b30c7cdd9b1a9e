//! Tests of the webhook routes. Nothing sends deliveries here, so listeners stand in for endpoints.

use super::harness::{Answer, Client, World, world};
use messenger_base::auth::Scopes;
use messenger_proto::accounts::{Account, AccountChange, ChangeAccount, CreateAccount, NewRole, ServerRole};
use messenger_proto::api_key::KeyScope;
use messenger_proto::ids::UserId;
use messenger_proto::request::CommandHeader;
use messenger_proto::webhook::WebhooksQuery;
use messenger_service::access::api_keys::{self, NewApiKey};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

const ROOT: &str = "/v1/webhooks";
const URL: &str = "https://crm.example.com/hooks";

pub(super) fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(30)
}

pub(super) fn text(value: &Value, member: &str) -> String {
    value[member].as_str().unwrap_or_else(|| panic!("no {member} in {value}")).to_owned()
}

fn column(list: &Value, member: &str) -> Vec<String> {
    list.as_array().unwrap().iter().map(|row| text(row, member)).collect()
}

pub(super) async fn key<'a>(world: &'a World, user: &str, scopes: &[KeyScope]) -> Client<'a> {
    let user = UserId::new(user).unwrap();
    let new = NewApiKey { user, name: None, scopes: scopes.to_vec(), networks: Vec::new(), expires_at: None };
    world.bearing(&api_keys::create(&world.router, new, None, deadline()).await.unwrap().text())
}

async fn bot<'a>(world: &'a World, name: &str) -> Client<'a> {
    key(world, name, &[KeyScope::Webhooks]).await
}

pub(super) async fn set_role(world: &World, user: &str, role: ServerRole) {
    let (based_on, user) = (world.memory.account(user).version, UserId::new(user).unwrap());
    let change = ChangeAccount { user, based_on, change: AccountChange::Role(NewRole { role }), names: None };
    world.router.run(CommandHeader::INTERNAL, change, deadline()).await.unwrap();
}

/// Creates an account, and returns its user id and its device. Hashing a password could exceed a request's deadline.
pub(super) async fn person<'a>(world: &'a World, name: &str, role: ServerRole) -> (String, Client<'a>) {
    let account = Account { role: Some(role), ..Account::default() }.into();
    let create = CreateAccount { user: UserId::new(name).unwrap(), account, profile: Box::default() };
    world.router.run(CommandHeader::INTERNAL, create, deadline()).await.unwrap();
    (name.to_owned(), world.device_now(name, "laptop"))
}

async fn create(by: &Client<'_>, body: &Value) -> (String, Value) {
    let webhook = by.post(ROOT, body).await.expect(201);
    (format!("{ROOT}/{}", text(&webhook, "id")), webhook)
}

async fn listen(by: &Client<'_>, events: &[&str]) -> String {
    create(by, &json!({ "listener": true, "events": events, "payload": "fat" })).await.0
}

async fn press(by: &Client<'_>, path: &str, action: &str) -> Answer {
    by.post_text(&format!("{path}/{action}"), &[], "").await
}

async fn requests(by: &Client<'_>, path: &str) -> Vec<Value> {
    by.get(&format!("{path}/requests")).await.expect(200)["requests"].as_array().unwrap().clone()
}

/// Reports this status for all waiting requests, and returns their delivery ids.
async fn answer_all(by: &Client<'_>, path: &str, status: u16) -> Vec<String> {
    let ids = column(&requests(by, path).await.into(), "delivery_id");
    let result = |id| json!({ "delivery_id": id, "status": status, "duration_ms": 7, "body": "<b>seen</b>" });
    let results: Vec<Value> = ids.iter().map(result).collect();
    by.post(&format!("{path}/results"), &json!({ "results": results })).await.expect_empty(204);
    ids
}

#[tokio::test]
async fn only_admins_and_keys_with_the_scope_manage_webhooks() {
    let world = world();
    let body = json!({ "url": URL, "events": ["*"] });
    let ((admin_id, admin), (_, moderator)) =
        (person(&world, "ann", ServerRole::Admin).await, person(&world, "max", ServerRole::Moderator).await);
    let chat_key = key(&world, &admin_id, &[KeyScope::Read, KeyScope::Write, KeyScope::Act]).await;
    for (caller, code) in [(&world.client("eve"), "forbidden"), (&moderator, "forbidden"), (&chat_key, "missing_scope")]
    {
        caller.post(ROOT, &body).await.problem(403, code);
        caller.get(ROOT).await.problem(403, code);
    }
    for scopes in [Scopes::of(true, false), Scopes::of(false, true)] {
        world.client_with(&admin_id, "tablet", scopes).post(ROOT, &body).await.problem(403, "missing_scope");
    }
    let acting = key(&world, "backend", &[KeyScope::Read, KeyScope::Write, KeyScope::Act, KeyScope::Webhooks]).await;
    acting.post_text(ROOT, &[("messenger-user", &admin_id)], &body.to_string()).await.problem(403, "missing_scope");

    let (helper, admin_key) = (bot(&world, "helper").await, bot(&world, &admin_id).await);
    helper.get("/v1/threads").await.problem(403, "missing_scope");
    for (caller, all_threads) in [(&admin, true), (&admin_key, true), (&helper, false)] {
        assert_eq!(create(caller, &body).await.1["all_threads"], all_threads);
    }
    helper.post(ROOT, &json!({ "url": URL, "events": ["*"], "all_threads": true })).await.problem(403, "forbidden");
    assert_eq!(helper.post(ROOT, &json!({ "url": URL, "events": ["user.*"] })).await.bad_fields(), ["events"]);

    set_role(&world, &admin_id, ServerRole::User).await;
    admin.get(ROOT).await.problem(403, "forbidden");
    assert_eq!(admin_key.get(ROOT).await.expect(200)["webhooks"], json!([]), "they receive all threads");
}

#[tokio::test(start_paused = true)]
async fn another_owners_webhook_is_missing_except_for_an_admin() {
    let world = world();
    let (owner, other) = (bot(&world, "helper").await, bot(&world, "rival").await);
    let path = listen(&owner, &["*"]).await;
    let delivery = text(&press(&owner, &path, "test").await.expect(202), "delivery_id");
    for read in ["", "/deliveries", &format!("/deliveries/{delivery}"), "/dead-letters", "/requests"] {
        other.get(&format!("{path}{read}")).await.problem(404, "not_found");
    }
    for action in ["test", "rotate-secret", &format!("deliveries/{delivery}/resend")] {
        press(&other, &path, action).await.problem(404, "not_found");
    }
    for (write, body) in [
        ("results", json!({ "results": [] })),
        ("replay", json!({})),
        ("dead-letters/replay", json!({ "delivery_ids": [delivery] })),
    ] {
        other.post(&format!("{path}/{write}"), &body).await.problem(404, "not_found");
    }
    other.patch(&path, &json!({ "enabled": false })).await.problem(404, "not_found");
    other.delete(&path).await.problem(404, "not_found");
    assert_eq!(other.get(ROOT).await.expect(200)["webhooks"], json!([]));
    // A delivery is not found through a webhook that it does not belong to.
    let own = listen(&other, &["*"]).await;
    other.get(&format!("{own}/deliveries/{delivery}")).await.problem(404, "not_found");

    let (_, admin) = person(&world, "ann", ServerRole::Admin).await;
    assert_eq!(column(&admin.get(ROOT).await.expect(200)["webhooks"], "owner_id"), ["helper", "rival"]);
    assert_eq!(admin.patch(&path, &json!({ "events": ["report.*"] })).await.bad_fields(), ["events"]);
    admin.delete(&path).await.expect_empty(204);
    owner.get(&path).await.problem(404, "not_found");
}

#[tokio::test]
async fn a_secret_is_shown_only_on_creation_and_rotation_and_a_retry_repeats_it() {
    let world = world();
    let (helper, body) = (bot(&world, "helper").await, json!({ "url": URL, "events": ["message.*"] }));
    let first = helper.post_as("k", ROOT, &body).await;
    let path = first.header("location").unwrap().to_owned();
    assert_eq!(first.header("cache-control"), Some("no-store"));
    let (first, again) = (first.expect(201), helper.post_as("k", ROOT, &body).await);
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    assert_eq!(again.expect(201), first);
    helper.post_as("k", ROOT, &json!({ "url": URL, "events": ["*"] })).await.problem(422, "idempotency_key_reused");

    let rotate = format!("{path}/rotate-secret");
    let rotated = helper.post_as("r", &rotate, &json!({})).await.expect(200);
    assert!(text(&rotated, "secret").starts_with("whsec_") && rotated["secret"] != first["secret"]);
    assert_eq!(helper.post_as("r", &rotate, &json!({})).await.expect(200), rotated);
    let reads = [helper.get(ROOT).await, helper.get(&path).await, helper.patch(&path, &json!({})).await];
    assert!(reads.into_iter().all(|answer| !answer.expect(200).to_string().contains("whsec_")));
    assert!(rotated["previous_secret_expires_at"].is_string());
    world.advance(24 * 3_600_000 + 1_000);
    assert_eq!(helper.get(&path).await.expect(200)["previous_secret_expires_at"], Value::Null);
    assert_eq!(helper.get(ROOT).await.expect(200)["webhooks"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn invalid_settings_are_named_and_an_owner_has_a_limit() {
    let world = world();
    let helper = bot(&world, "helper").await;
    let bad =
        json!({ "events": ["message.sent"], "api_version": "1", "payload": "huge", "description": "x".repeat(257) });
    assert_eq!(
        helper.post(ROOT, &bad).await.bad_fields(),
        ["api_version", "description", "events[0]", "payload", "url"]
    );
    for url in ["http://crm.example.com", "https://127.0.0.1/hooks", "https://10.0.0.7", "hooks"] {
        assert_eq!(helper.post(ROOT, &json!({ "url": url, "events": ["*"] })).await.bad_fields(), ["url"], "{url}");
    }
    assert_eq!(
        helper.post(ROOT, &json!({ "url": URL, "listener": true, "events": [] })).await.bad_fields(),
        ["events", "url"]
    );
    let (path, _) = create(&helper, &json!({ "url": URL, "events": ["*"] })).await;
    assert_eq!(helper.patch(&path, &json!({ "url": "https://[::1]/" })).await.bad_fields(), ["url"]);
    assert_eq!(helper.get(&format!("{path}/deliveries?state=lost")).await.bad_fields(), ["state"]);
    helper.get(&format!("{path}/requests")).await.problem(409, "conflict");
    helper.post(&format!("{path}/results"), &json!({ "results": [] })).await.problem(409, "conflict");
    for _ in 1..messenger_proto::webhook::OWNER_WEBHOOKS_MAX {
        let listener = listen(&helper, &["*"]).await;
        assert_eq!(helper.patch(&listener, &json!({ "url": URL })).await.bad_fields(), ["url"]);
    }
    helper.post(ROOT, &json!({ "url": URL, "events": ["*"] })).await.problem(409, "conflict");
}

#[tokio::test]
async fn a_bot_receives_its_own_threads_and_an_admin_all() {
    let world = world();
    let ((_, admin), helper, bob) =
        (person(&world, "ann", ServerRole::Admin).await, bot(&world, "helper").await, world.client("bob"));
    let (all, own) = (listen(&admin, &["message.created"]).await, listen(&helper, &["message.created"]).await);
    let (with_bot, without) = (bob.group(&["helper"]).await, bob.group(&["cleo"]).await);
    bob.say(&with_bot, 1).await;
    bob.say(&without, 1).await;
    let threads = async |by: &Client<'_>, path: &str| -> Vec<String> {
        let bodies = column(&requests(by, path).await.into(), "body");
        bodies.iter().map(|body| text(&serde_json::from_str::<Value>(body).unwrap()["data"], "thread_id")).collect()
    };
    assert_eq!(threads(&admin, &all).await, [with_bot.clone(), without]);
    assert_eq!(threads(&helper, &own).await, [with_bot]);
}

#[tokio::test]
async fn a_change_applies_to_the_next_event() {
    let world = world();
    let (helper, bob) = (bot(&world, "helper").await, world.client("bob"));
    let (path, thread) = (listen(&helper, &["message.created"]).await, bob.group(&["helper"]).await);
    let change = async |body: Value| helper.patch(&path, &body).await.expect(200);
    let log = async || helper.get(&format!("{path}/deliveries")).await.expect(200)["deliveries"].take();

    assert_eq!(change(json!({ "enabled": false })).await["disabled_reason"], "requested");
    bob.say(&thread, 1).await;
    press(&helper, &path, "test").await.problem(409, "conflict");
    assert_eq!(log().await, json!([]));

    assert_eq!(
        helper.patch(&path, &json!({ "next_api_version": "2026-12-26" })).await.bad_fields(),
        ["next_api_version"]
    );
    change(json!({ "enabled": true, "next_api_version": "preview", "description": "CRM" })).await;
    bob.say(&thread, 2).await;
    let both = log().await;
    assert_eq!(column(&both, "api_version"), ["preview", "2026-12-26"]);
    assert_eq!(both[0]["event_id"], both[1]["event_id"]);

    let switched = change(json!({ "api_version": "preview", "description": null })).await;
    assert_eq!((&switched["next_api_version"], &switched["description"]), (&Value::Null, &Value::Null));
    bob.say(&thread, 3).await;
    assert_eq!(column(&log().await, "api_version"), ["preview", "preview", "2026-12-26"]);
}

#[tokio::test]
async fn the_events_of_a_disabled_webhook_are_counted_listed_and_replayed_on_request() {
    let world = world();
    let (helper, bob) = (bot(&world, "helper").await, world.client("bob"));
    let path = listen(&helper, &["thread.created"]).await;
    let replay = async |body: Value| helper.post(&format!("{path}/replay"), &body).await;
    helper.patch(&path, &json!({ "enabled": false })).await.expect(200);
    for others in [["helper"], ["helper"], ["cleo"], ["helper"]] {
        bob.group(&others).await;
    }
    let missed = helper.get(&format!("{path}/deliveries?state=missed")).await.expect(200)["deliveries"].take();
    assert_eq!(column(&missed, "state"), ["missed"; 3]);
    let status = helper.get(&path).await.expect(200)["status"].take();
    assert_eq!([&status["missed"], &status["backlog"], &status["dropped"]], [3, 0, 0]);
    assert_eq!(status["oldest_missed_at"], missed[2]["created_at"]);
    replay(json!({})).await.problem(409, "conflict");

    helper.patch(&path, &json!({ "enabled": true })).await.expect(200);
    assert_eq!(replay(json!({ "since": "yesterday" })).await.bad_fields(), ["since"]);
    assert_eq!(replay(json!({})).await.expect(202)["status"]["is_replaying"], true);
    assert_eq!(replay(json!({ "since": "9000-01-01T00:00:00Z" })).await.expect(202)["status"]["is_replaying"], false);
    press(&helper, &path, &format!("deliveries/{}/resend", text(&missed[0], "id"))).await.expect(202);
    let status = helper.get(&path).await.expect(200)["status"].take();
    assert_eq!([&status["missed"], &status["backlog"]], [2, 1]);
}

#[tokio::test]
async fn pages_merge_all_shards_and_dead_letters_are_replayed_once() {
    let world = world();
    let (helper, bob) = (bot(&world, "helper").await, world.client("bob"));
    let path = listen(&helper, &["thread.created"]).await;
    let create_threads = async |count: usize| {
        for _ in 0..count {
            bob.group(&["helper"]).await;
        }
    };
    create_threads(9).await;
    let delivered = answer_all(&helper, &path, 204).await;
    create_threads(3).await;
    let dead = answer_all(&helper, &path, 500).await;
    let (mut listed, mut query) = (Vec::new(), String::new());
    for is_last in [false, false, true] {
        let page = helper.get(&format!("{path}/deliveries?page_size=4{query}")).await.expect(200);
        listed.extend(column(&page["deliveries"], "id"));
        assert_eq!(page["next_cursor"].is_null(), is_last);
        query = format!("&cursor={}", page["next_cursor"].as_str().unwrap_or_default());
    }
    listed.reverse();
    assert_eq!(listed, [delivered.clone(), dead.clone()].concat());
    let page = helper.get(&format!("{path}/deliveries?state=delivered")).await.expect(200);
    assert_eq!(page["deliveries"].as_array().unwrap().len(), 9);

    let letters = helper.get(&format!("{path}/dead-letters")).await.expect(200)["deliveries"].take();
    assert_eq!(letters[0], helper.get(&format!("{path}/deliveries/{}", dead[2])).await.expect(200));
    assert_eq!(letters[0]["response"], json!({ "status": 500, "body": "<b>seen</b>" }));
    assert_eq!((&letters[0]["attempts"][0]["duration_ms"], letters.as_array().unwrap().len()), (&json!(7), 3));
    assert!(!letters[0]["request"]["headers"].to_string().contains("signature"), "{letters}");

    let chosen = json!({ "delivery_ids": [dead[0], delivered[0]] });
    for errors in [[Value::Null, json!("not_found")], [json!("not_found"), json!("not_found")]] {
        let results = helper.post(&format!("{path}/dead-letters/replay"), &chosen).await.expect(200)["results"].take();
        assert_eq!([&results[0]["error"], &results[1]["error"]], errors.each_ref());
    }
    press(&helper, &path, &format!("deliveries/{}/resend", delivered[0])).await.expect(202);
    let status = helper.get(&path).await.expect(200)["status"].take();
    assert_eq!([&status["backlog"], &status["dead_letters"], &status["recent_failures"]], [2, 2, 3]);
}

#[tokio::test]
async fn the_log_loses_the_text_of_a_deleted_message() {
    let world = world();
    let (helper, bob) = (bot(&world, "helper").await, world.client("bob"));
    let path = listen(&helper, &["message.created"]).await;
    let group = json!({ "type": "GROUP", "participants": ["helper"], "encryption": "server" });
    let messages = format!("/v1/threads/{}/messages", text(&bob.post("/v1/threads", &group).await.expect(201), "id"));
    let sent = bob.post_as("k", &messages, &json!({ "client_seq": 1, "content": "regretted" })).await.expect(202);
    answer_all(&helper, &path, 500).await;
    let log = async || helper.get(&format!("{path}/dead-letters")).await.expect(200).to_string();
    assert!(log().await.contains("regretted") && log().await.contains("seen</b>"));
    bob.delete(&format!("/v1/messages/{}", text(&sent, "id"))).await.expect_empty(204);
    let log = log().await;
    assert!(log.contains("message.created") && !log.contains("regretted") && !log.contains("seen</b>"), "{log}");
}

#[tokio::test(start_paused = true)]
async fn a_listener_exists_while_it_reports() {
    let world = world();
    let helper = bot(&world, "helper").await;
    let (kept, abandoned) = (listen(&helper, &["*"]).await, listen(&helper, &["*"]).await);
    for _ in 0..2 {
        world.advance(4 * 60_000);
        helper.post(&format!("{kept}/results"), &json!({ "results": [] })).await.expect_empty(204);
    }
    helper.get(&abandoned).await.problem(404, "not_found");
    press(&helper, &kept, "test").await.expect(202);
    for _ in 0..2 {
        assert_eq!(column(&requests(&helper, &kept).await.into(), "type"), ["webhook.test"], "until it is reported");
    }
    answer_all(&helper, &kept, 200).await;
    assert_eq!(requests(&helper, &kept).await, [] as [Value; 0]);
}

#[tokio::test]
async fn only_the_owner_changes_a_url_and_the_webhook_then_depends_on_that_credential() {
    let world = world();
    let ((ann_id, ann), (_, ben)) =
        (person(&world, "ann", ServerRole::Admin).await, person(&world, "ben", ServerRole::Admin).await);
    let ann_key = bot(&world, &ann_id).await;
    let (path, _) = create(&ann_key, &json!({ "url": URL, "events": ["*"] })).await;
    // Whether it depends on an API key, and whether on a password.
    let depends = async || {
        let stored = world.router.ask(WebhooksQuery {}, deadline()).await.unwrap().webhooks.remove(0);
        (stored.key.is_some(), stored.password_mark.is_some())
    };
    let moved = json!({ "url": "https://other.example.com/hooks" });
    ben.patch(&path, &moved).await.problem(403, "forbidden");
    for admin in [&ben, &ann] {
        let unmoved = admin.patch(&path, &json!({ "url": URL, "payload": "fat", "enabled": true })).await.expect(200);
        assert_eq!((text(&unmoved, "url"), depends().await), (URL.to_owned(), (true, false)));
    }
    assert_eq!(ann.patch(&path, &moved).await.expect(200)["url"], moved["url"]);
    assert_eq!(depends().await, (false, true));
    ann_key.patch(&path, &json!({ "payload": "thin" })).await.expect(200);
    assert_eq!(depends().await, (false, true), "an unrelated change does not vouch for the URL");
    ann_key.patch(&path, &json!({ "url": URL })).await.expect(200);
    assert_eq!(depends().await, (true, false));
}
