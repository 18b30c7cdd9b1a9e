//! Tests of key scopes, incoming webhooks and slash commands.

use super::harness::{Answer, Client, Fault, START, World, world, world_limited};
use axum::body::Body;
use axum::http::{Method, Request};
use messenger_base::config::{ClassLimits, RateLimitsConfig};
use messenger_proto::accounts::{AccountChange, ChangeAccount, NewPassword, PasswordHash};
use messenger_proto::api_key::KeyScope;
use messenger_proto::ids::{Millis, UserId};
use messenger_proto::request::CommandHeader;
use messenger_service::access::api_keys::{self, NewApiKey};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

async fn readable(creator: &Client<'_>, others: &[&str]) -> String {
    let body = json!({"type": "GROUP", "encryption": "server", "participants": others});
    creator.post("/v1/threads", &body).await.expect(201)["id"].as_str().unwrap().to_owned()
}

fn webhooks_of(thread: &str) -> String {
    format!("/v1/threads/{thread}/incoming-webhooks")
}

async fn create(creator: &Client<'_>, thread: &str) -> Value {
    creator.post(&webhooks_of(thread), &json!({"name": "Alerts"})).await.expect(201)
}

pub(super) async fn api_key<'a>(world: &'a World, user: &str, scope: KeyScope) -> Client<'a> {
    let (user, scopes) = (UserId::new(user).unwrap(), vec![scope]);
    let new = NewApiKey { user, name: None, scopes, networks: Vec::new(), expires_at: None };
    world.bearing(
        &api_keys::create(&world.router, new, None, Instant::now() + Duration::from_secs(30)).await.unwrap().text(),
    )
}

async fn post_raw(world: &World, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
    let request = headers.iter().fold(Request::post(path), |request, (name, value)| request.header(*name, *value));
    world.request(request.body(Body::from(body.to_owned())).unwrap()).await
}

async fn post(world: &World, webhook: &Value, headers: &[(&str, &str)], text: &str) -> Answer {
    post_raw(world, webhook["url"].as_str().unwrap(), headers, &json!({"text": text}).to_string()).await
}

#[track_caller]
fn assert_ok(answer: &Answer) {
    assert_eq!((answer.status.as_u16(), &answer.body[..]), (200, &b"ok"[..]), "{answer:?}");
}

/// The thread's messages as `sender: content`, oldest first.
async fn history(reader: &Client<'_>, thread: &str) -> Vec<String> {
    let page = reader.get(&format!("/v1/threads/{thread}/messages")).await.expect(200);
    let line = |it: &Value| format!("{}: {}", it["sender_id"].as_str().unwrap(), it["content"].as_str().unwrap());
    page["messages"].as_array().unwrap().iter().rev().map(line).collect()
}

#[tokio::test]
async fn a_webhook_mentions_everyone_if_its_creator_may() {
    let world = world();
    let (ann, ben) = (world.client("ann"), world.client("ben"));
    let thread = readable(&ann, &["ben"]).await;
    let (of_admin, of_member) = (create(&ann, &thread).await, create(&ben, &thread).await);
    let mentions = async |webhook: &Value, text: &str| {
        assert_ok(&post(&world, webhook, &[], text).await);
        let page = ann.get(&format!("/v1/threads/{thread}/messages")).await.expect(200);
        page["messages"][0]["mention_all"] == true
    };
    for text in ["<!here> disk full", "<!channel>", "<!everyone>"] {
        assert!(mentions(&of_member, text).await, "{text}");
    }
    for text in ["<https://social.example/search?q=@all>", "`<!here>`", "ops@channel.example", "Fix @all in commits"] {
        assert!(!mentions(&of_member, text).await, "{text}");
    }
    ann.patch(&format!("/v1/threads/{thread}/rules"), &json!({"mention_all": "admins"})).await.expect(200);
    assert!(!mentions(&of_member, "<!here>").await && mentions(&of_admin, "<!here>").await);
}

#[tokio::test]
async fn a_webhook_posts_as_its_creator_with_the_secret_in_the_url_or_a_header() {
    let world = world();
    let (ann, ben) = (world.client("ann"), world.client("ben"));
    let thread = readable(&ann, &["ben"]).await;
    let mut webhook = create(&ben, &thread).await;
    let secret = webhook["secret"].as_str().unwrap().to_owned();
    assert_ok(&post(&world, &webhook, &[], "<https://ci.example|Build> &gt; 1").await);
    let (bearer, form) = (format!("Bearer {secret}"), "payload=%7B%22text%22%3A%22by+form%22%7D");
    assert_ok(&post_raw(&world, "/v1/incoming-webhooks", &[("authorization", &bearer)], form).await);
    let headers = [("messenger-secret", secret.as_str()), ("content-type", "text/plain")];
    assert_ok(&post_raw(&world, "/v1/incoming-webhooks", &headers, r#"{"attachments":[{"fallback":"f"}]}"#).await);
    assert_eq!(history(&ann, &thread).await, ["ben: Build (https://ci.example) > 1", "ben: by form", "ben: f"]);

    world.bearing(&secret).get("/v1/threads").await.problem(401, "unauthenticated");
    webhook.as_object_mut().unwrap().retain(|name, _| name != "secret" && name != "url");
    assert_eq!(ann.get(&webhooks_of(&thread)).await.expect(200), json!({"incoming_webhooks": [webhook]}));
    let encrypted = ann.group(&["ben"]).await;
    ann.post(&webhooks_of(&encrypted), &json!({"name": "x"})).await.problem(409, "conflict");
    assert_eq!(ann.post(&webhooks_of(&thread), &json!({"name": ""})).await.bad_fields(), ["name"]);
}

#[tokio::test]
async fn an_edited_post_loses_the_name_of_its_webhook() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann, &["ben"]).await;
    let webhook = create(&ann, &thread).await;
    assert_ok(&post(&world, &webhook, &[], "Disk full").await);
    let page = ann.get(&format!("/v1/threads/{thread}/messages")).await.expect(200);
    assert_eq!(page["messages"][0]["incoming_webhook"]["name"], "Alerts");

    let path = format!("/v1/messages/{}", page["messages"][0]["id"].as_str().unwrap());
    ann.patch(&path, &json!({"content": "Disk fine"})).await.expect(200);
    let edited = world.client("ben").get(&path).await.expect(200);
    assert_eq!(edited["incoming_webhook"], json!({"id": webhook["id"], "name": null}));
}

#[tokio::test]
async fn a_report_names_the_author_and_a_moderator_revokes_only_the_webhook() {
    let world = world();
    let (ann, ben) = (world.client("ann"), world.client("ben"));
    let thread = readable(&ann, &["ben"]).await;
    let webhook = create(&ann, &thread).await;
    assert_ok(&post(&world, &webhook, &[], "<!here> Buy watches").await);
    let author = json!({"type": "incoming_webhook", "id": webhook["id"], "name": "Alerts", "created_by": "ann"});
    let inbox = ben.get("/v1/inbox").await.expect(200);
    assert_eq!(inbox["items"][0]["author"], author);

    let id = inbox["items"][0]["message"]["id"].as_str().unwrap();
    let report = json!({"message_id": id, "reason": "spam"});
    ben.post("/v1/reports", &report).await.expect(202);
    ann.patch(&format!("/v1/messages/{id}"), &json!({"content": "Buy clocks"})).await.expect(200);
    world.advance(1_000);
    ben.post("/v1/reports", &report).await.expect(202);
    let moderator = api_key(&world, "robot", KeyScope::Moderation).await;
    let reports = moderator.get("/v1/moderation/reports").await.expect(200);
    let authors = [0, 1].map(|at| &reports["reports"][at]["author"]);
    assert_eq!(authors, [&author, &json!({"type": "user", "id": "ann"})], "the creator wrote the edit");

    let path = format!("/v1/moderation/threads/{thread}/incoming-webhooks/{}", webhook["id"].as_str().unwrap());
    moderator.delete(&path).await.expect_empty(204);
    post(&world, &webhook, &[], "More watches").await.problem(401, "unauthenticated");
    assert_ok(&post(&world, &create(&ann, &thread).await, &[], "Disk full").await);
}

#[tokio::test]
async fn an_idempotency_key_is_optional_and_belongs_to_one_webhook() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann, &["ben"]).await;
    let (first, second, key) = (create(&ann, &thread).await, create(&ann, &thread).await, [("Idempotency-Key", "k")]);
    for (webhook, headers, text, replayed) in [
        (&first, &key[..], "a", None),
        (&first, &key[..], "a", Some("true")),
        (&second, &key[..], "a", None),
        (&first, &[][..], "b", None),
        (&first, &[][..], "b", None),
    ] {
        let answer = post(&world, webhook, headers, text).await;
        assert_ok(&answer);
        assert_eq!(answer.header("idempotent-replayed"), replayed);
    }
    post(&world, &first, &key, "other").await.problem(422, "idempotency_key_reused");
    assert_eq!(history(&ann, &thread).await, ["ann: a", "ann: a", "ann: b", "ann: b"]);
}

#[tokio::test(start_paused = true)]
async fn a_webhook_stops_when_it_is_revoked_or_its_creator_leaves_or_is_suspended() {
    let world = world();
    let (ann, ben) = (world.client("ann"), world.client("ben"));
    let thread = readable(&ann, &["ben", "cy"]).await;
    let (revoked, kept) = (create(&ben, &thread).await, create(&ben, &thread).await);
    ann.delete(&format!("{}/{}", webhooks_of(&thread), revoked["id"].as_str().unwrap())).await.expect_empty(204);
    post(&world, &revoked, &[], "x").await.problem(401, "unauthenticated");
    assert_ok(&post(&world, &kept, &[], "x").await);

    // The node has not cached this webhook's status, so it reads the suspension at once.
    let unused = create(&world.client("cy"), &thread).await;
    world.memory.suspend("cy", None, true);
    post(&world, &unused, &[], "y").await.problem(401, "suspended");

    ben.delete(&format!("/v1/threads/{thread}/participants/ben")).await.expect_empty(204);
    ann.post(&format!("/v1/threads/{thread}/participants"), &json!({"user_ids": ["ben"]})).await.expect(200);
    post(&world, &kept, &[], "z").await.problem(401, "unauthenticated");
    assert_eq!(history(&ann, &thread).await, ["ben: x"]);
}

#[tokio::test]
async fn a_webhook_does_not_outlive_the_api_key_that_created_it() {
    let world = world();
    let thread = readable(&world.client("ann"), &["bot"]).await;
    let key = async |expires_at| {
        let (user, scopes) = (UserId::new("bot").unwrap(), vec![KeyScope::Write, KeyScope::Act]);
        let new = NewApiKey { user, name: None, scopes, networks: Vec::new(), expires_at };
        let key = api_keys::create(&world.router, new, None, Instant::now() + Duration::from_secs(30)).await.unwrap();
        world.bearing(&key.text())
    };
    let (expiring, revoked) = (key(Some(Millis(START + 60_000))).await, key(None).await);
    let for_ann = revoked.post_text(&webhooks_of(&thread), &[("Messenger-User", "ann")], r#"{"name":"x"}"#).await;
    for_ann.problem(403, "missing_scope");
    let (expiring, revoked) = (create(&expiring, &thread).await, create(&revoked, &thread).await);
    let active = async || {
        let listed = world.client("bot").get(&webhooks_of(&thread)).await.expect(200);
        [0, 1].map(|at| listed["incoming_webhooks"][at]["active"].clone())
    };
    assert_eq!(active().await, [true, true]);
    assert_ok(&post(&world, &expiring, &[], "x").await);
    world.advance(60_000);
    post(&world, &expiring, &[], "x").await.problem(401, "unauthenticated");
    assert_ok(&post(&world, &revoked, &[], "x").await);
    assert_eq!(active().await, [false, true]);
    let path = format!("/v1/users/me/keys/{}", revoked["api_key_id"].as_str().unwrap());
    world.client("bot").delete(&path).await.expect_empty(204);
    post(&world, &revoked, &[], "x").await.problem(401, "device_revoked");
    assert_eq!(active().await, [false, false]);
}

#[tokio::test]
async fn a_new_password_ends_the_webhooks_that_a_person_created_but_not_those_of_a_key() {
    let world = world();
    let (ann, program) =
        (crate::tests::messages::batches::admin(&world).await, api_key(&world, "root", KeyScope::Write).await);
    let thread = readable(&ann, &["ben"]).await;
    let (ended, kept) = (create(&ann, &thread).await, create(&program, &thread).await);
    assert_ok(&post(&world, &ended, &[], "x").await);
    let change = AccountChange::Password(NewPassword { hash: PasswordHash("$new".into()), keep: None });
    let (user, based_on) = (UserId::new("root").unwrap(), world.memory.account("root").version);
    let change = ChangeAccount { user, based_on, change, names: None };
    world.router.run(CommandHeader::INTERNAL, change, Instant::now() + Duration::from_secs(30)).await.unwrap();

    let problem = post(&world, &ended, &[], "x").await.problem(401, "unauthenticated");
    assert!(problem["detail"].as_str().unwrap().contains("password"), "{problem}");
    for webhook in [kept, create(&ann, &thread).await] {
        assert_ok(&post(&world, &webhook, &[], "x").await);
    }
    let listed = ann.get(&webhooks_of(&thread)).await.expect(200);
    assert_eq!([0, 1, 2].map(|at| &listed["incoming_webhooks"][at]["ended_by_password_change"]), [true, false, false]);
    assert_eq!([0, 1, 2].map(|at| &listed["incoming_webhooks"][at]["active"]), [false, true, true]);
}

#[tokio::test]
async fn each_webhook_has_the_send_limit_of_a_device() {
    let sends = ClassLimits { window_s: 60, per_user: 0, per_device: 1, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { sends, ..RateLimitsConfig::never_met() });
    let ann = world.client("ann");
    let thread = readable(&ann, &["ben"]).await;
    let (busy, other) = (create(&ann, &thread).await, create(&ann, &thread).await);
    assert_eq!(post(&world, &busy, &[], "x").await.header("x-ratelimit-remaining"), Some("0"));
    post(&world, &busy, &[], "x").await.problem(429, "rate_limited");
    assert_ok(&post(&world, &other, &[], "x").await);
}

#[tokio::test(start_paused = true)]
async fn a_post_that_is_rejected_under_overload_is_not_charged() {
    let sends = ClassLimits { window_s: 60, per_user: 0, per_device: 100, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { sends, ..RateLimitsConfig::never_met() });
    let ann = world.client("ann");
    let webhook = create(&ann, &readable(&ann, &["ben"]).await).await;
    for _ in 0..5 {
        assert_ok(&post(&world, &webhook, &[], "x").await);
    }
    // One more request fits, but not that of a heavy user.
    let mut in_flight: Vec<_> = std::iter::from_fn(|| world.state.in_flight().admit().ok()).collect();
    drop(in_flight.pop());
    post(&world, &webhook, &[], "x").await.problem(503, "overloaded");
    drop(in_flight);
    assert_eq!(post(&world, &webhook, &[], "x").await.header("x-ratelimit-remaining"), Some("94"));
}

#[tokio::test(start_paused = true)]
async fn no_error_repeats_the_secret_of_a_url() {
    let world = world();
    let ann = world.client("ann");
    let webhook = create(&ann, &readable(&ann, &["ben"]).await).await;
    let (url, secret) = (webhook["url"].as_str().unwrap(), webhook["secret"].as_str().unwrap());
    let mut answers = vec![ann.get(url).await, post_raw(&world, url, &[], "not json").await];
    for mistyped in [format!("{url}/"), format!("/{url}"), format!("/hooks/{secret}"), format!("{url}%22")] {
        answers.push(post_raw(&world, &mistyped, &[], "{}").await);
    }
    world.fault(Fault::NotSent);
    answers.push(post(&world, &webhook, &[], "x").await);
    assert_eq!(answers.iter().map(|it| it.status.as_u16()).collect::<Vec<_>>(), [405, 400, 404, 404, 404, 401, 503]);
    for answer in answers {
        assert!(!format!("{answer:?}").contains(&secret[3..]), "{answer:?}");
        assert!(answer.json()["instance"].as_str().unwrap().contains("REDACTED"), "{answer:?}");
    }
}

async fn register(bot: &Client<'_>, commands: Value) -> Answer {
    let (headers, body) = ([("content-type", "application/json")], json!({"commands": commands}).to_string());
    bot.request(Method::PUT, "/v1/users/me/commands", &headers, body.into()).await
}

async fn send(sender: &Client<'_>, thread: &str, client_seq: u64, content: &str) -> Answer {
    let body = json!({"client_seq": client_seq, "content": content});
    sender.post_as(&format!("k{client_seq}"), &format!("/v1/threads/{thread}/messages"), &body).await
}

#[tokio::test]
async fn a_thread_offers_the_commands_of_its_other_members() {
    let world = world();
    let [ann, ci, ops, outsider] = ["ann", "ci", "ops", "outsider"].map(|user| world.client(user));
    let thread = readable(&ann, &["ci", "ops"]).await;
    let invocations = async |viewer: &Client<'_>, thread: &str| {
        let listed = viewer.get(&format!("/v1/threads/{thread}/commands")).await.expect(200);
        listed["commands"].as_array().unwrap().iter().map(|it| it["invocation"].clone()).collect::<Value>()
    };
    let own = register(&ci, json!([{"name": "deploy", "usage": "<service>"}, {"name": "build"}])).await.expect(200);
    assert_eq!(own["commands"][0], json!({"name": "deploy", "description": null, "usage": "<service>"}));
    assert_eq!(ci.get("/v1/users/me/commands").await.expect(200), own);
    for bot in [&ops, &outsider] {
        register(bot, json!([{"name": "deploy"}])).await.expect(200);
    }
    assert_eq!(invocations(&ann, &thread).await, json!(["/build", "/deploy@ci", "/deploy@ops"]));
    assert_eq!(invocations(&ci, &thread).await, json!(["/deploy"]));
    assert_eq!(invocations(&ann, &ann.group(&["ci"]).await).await, json!([]));
    world.memory.suspend("ci", None, true);
    assert_eq!(invocations(&ann, &thread).await, json!(["/deploy"]));

    let invalid = json!([{"name": "/a"}, {"name": "B", "description": "d".repeat(201)}]);
    let fields = ["commands[0].name", "commands[1].description", "commands[1].name"];
    assert_eq!(register(&ops, invalid).await.bad_fields(), fields);
    assert_eq!(register(&ops, json!([{"name": "a"}, {"name": "a"}])).await.bad_fields(), ["commands[1].name"]);
}

#[tokio::test]
async fn a_shared_command_needs_a_bot_unless_the_send_is_a_retry() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann, &["ci", "ops"]).await;
    register(&world.client("ci"), json!([{"name": "deploy"}])).await.expect(200);
    let first = send(&ann, &thread, 1, "/deploy web").await.expect(202);
    register(&world.client("ops"), json!([{"name": "deploy"}])).await.expect(200);
    assert_eq!(send(&ann, &thread, 1, "/deploy web").await.expect(202)["id"], first["id"]);
    assert_eq!(send(&ann, &thread, 2, "/deploy web").await.bad_fields(), ["content"]);
    send(&ann, &thread, 2, "/deploy@ops web").await.expect(202);
    send(&ann, &thread, 3, "/shrug").await.expect(202);
    send(&world.client("eve"), &thread, 1, "/deploy").await.problem(403, "not_a_member");
}

#[tokio::test]
async fn a_member_without_an_api_key_cannot_make_a_bots_command_ambiguous() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann, &["ci", "eve"]).await;
    for member in [api_key(&world, "ci", KeyScope::Write).await, world.client("eve")] {
        register(&member, json!([{"name": "deploy"}])).await.expect(200);
    }
    send(&ann, &thread, 1, "/deploy web").await.expect(202);
    let listed = ann.get(&format!("/v1/threads/{thread}/commands")).await.expect(200);
    assert_eq!([0, 1].map(|at| &listed["commands"][at]["invocation"]), ["/deploy", "/deploy@eve"]);
}

#[tokio::test]
async fn a_batch_finds_commands_that_the_list_has_no_room_for() {
    let world = world();
    let (ann, bots) = (world.client("ann"), (0..22).map(|at| format!("bot{at}")).collect::<Vec<_>>());
    let thread = readable(&ann, &bots.iter().map(String::as_str).collect::<Vec<_>>()).await;
    for (at, bot) in bots.iter().enumerate() {
        let names = if at < 20 { (0..50).map(|it| format!("a{it}")).collect() } else { vec!["zip".to_owned()] };
        register(&world.client(bot), names.iter().map(|name| json!({"name": name})).collect()).await.expect(200);
    }
    let item = |(at, text): (u64, &str)| json!({"idempotency_key": text, "client_seq": at, "content": text});
    let body = json!({"items": ([(1, "/a0@bot0"), (2, "/zip")].map(item))});
    let results = ann.post(&format!("/v1/threads/{thread}/messages/batch"), &body).await.expect(207);
    assert_eq!([0, 1].map(|at| &results["items"][at]["status"]), [202, 400]);
    assert!(results["items"][1].to_string().contains("/zip@bot20 or /zip@bot21"), "{results}");
}

#[tokio::test]
async fn an_ordinary_send_makes_no_query() {
    let world = world();
    let ann = world.client("ann");
    let thread = readable(&ann, &["ci"]).await;
    register(&world.client("ci"), json!([{"name": "deploy"}])).await.expect(200);
    send(&ann, &thread, 1, "warm up").await.expect(202);
    let before = (world.questions(), world.commands());
    for client_seq in 2..42 {
        let content = if client_seq % 2 == 0 { "please /deploy" } else { "/etc/hosts is wrong" };
        send(&ann, &thread, client_seq, content).await.expect(202);
    }
    // The device's status is refreshed once a second. A query per send of either kind would add 20.
    assert!(world.questions() - before.0 < 20);
    assert_eq!(world.commands() - before.1, 40);
}

#[tokio::test]
async fn a_key_reads_user_groups_with_the_read_scope() {
    let world = world();
    let reader = api_key(&world, "bot", KeyScope::Read).await;
    assert_eq!(reader.get("/v1/user-groups").await.expect(200)["user_groups"], json!([]));
    let writer = api_key(&world, "bot", KeyScope::Write).await;
    writer.get("/v1/user-groups").await.problem(403, "missing_scope");
    // The caller is rejected before the malformed body is read.
    writer.post_text("/v1/admin/user-groups", &[], "{").await.problem(403, "missing_scope");
}
