//! Webhook delivery through real nodes: signatures, retries across failures, isolation, alerts, and deleted text.

use messenger_tests::accounts::{PASSWORD, register, username, verify};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, number, text, unique};
use messenger_tests::readable::shard_of_thread;
use messenger_tests::servers::{Behavior, Received, Receiver, verify_signatures};
use messenger_tests::wait::{self, eventually};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// With one shard there is no copy of the registry to wait for.
const SINGLE: Size = Size { nodes: 1, shards: 1 };

/// Starts a cluster whose `[webhooks]` section has these settings.
pub fn cluster_with(size: Size, settings: &str) -> Cluster {
    let cluster = Cluster::start(size);
    let section: toml::Table = format!("allowed_hosts = [\"127.0.0.1\"]\n{settings}").parse().expect("TOML");
    for node in cluster.nodes() {
        let logged = cluster.reload(node, |config| drop(config.insert("webhooks".into(), section.clone().into())));
        assert!(logged.contains("SIGHUP: reloaded") && !logged.contains("restart"), "{logged}");
    }
    cluster
}

/// Runs an operator command and returns its output.
fn operate(cluster: &Cluster, arguments: &[&str]) -> String {
    let output = cluster.messenger(&[arguments, &["--admin", &format!("http://{}", cluster.admin_addr(1))]].concat());
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("UTF-8").trim().to_owned()
}

async fn admin(cluster: &Cluster, email: Option<&str>) -> Device {
    let name = username("admin");
    let device = register(cluster, &name, email).await;
    if let Some(address) = email {
        assert!(verify(cluster, &device, address, 1).await.status.is_success());
    }
    operate(cluster, &["user", "role", &name, "admin"]);
    device
}

/// A POST that is repeated with one idempotency key while the cluster is unavailable.
async fn post(device: &Device, path: &str, body: &Value, status: u16) -> Value {
    let key = unique("key");
    let attempt =
        async || Some(device.post(path, &[("idempotency-key", &key)], body).await).filter(|it| it.status != 503);
    eventually(path, attempt).await.expect(status)
}

/// Waits until a resource satisfies a condition, and returns it.
async fn once(device: &Device, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
    let attempt = async || Some(device.get(path).await).filter(|it| it.status != 503).map(|it| it.expect(200));
    eventually(path, async || attempt().await.filter(&holds)).await
}

struct Hook {
    id: String,
    path: String,
    secret: String,
}

/// Creates a fat webhook for new messages.
async fn subscribe(owner: &Device, url: &str) -> Hook {
    let body = json!({ "url": url, "events": ["message.created"], "payload": "fat" });
    let created = post(owner, "/v1/webhooks", &body, 201).await;
    let id = text(&created, "id");
    Hook { path: format!("/v1/webhooks/{id}"), id, secret: text(&created, "secret") }
}

/// A user with a readable thread.
async fn author(cluster: &Cluster) -> (Device, String) {
    let device = cluster.device(1, &unique("ann"), "phone");
    let thread = device.readable_group("news", &[&unique("bob")]).await;
    (device, thread)
}

/// Sends messages and returns their ids.
async fn send(author: &Device, thread: &str, count: usize) -> Vec<String> {
    let mut ids = Vec::new();
    for index in 0..count {
        ids.push(text(&author.send_text(thread, &format!("message {index}")).await, "id"));
    }
    ids
}

fn message_id(request: &Received) -> String {
    text(&request.json()["data"], "message_id")
}

fn mail_about(cluster: &Cluster, address: &str, hook: &Hook, words: &str) -> String {
    let is_wanted = |mail: &String| mail.contains(&hook.id) && mail.contains(words);
    wait::until(&format!("a mail that says {words:?}"), wait::PATIENCE, || {
        cluster.mails_to(address).into_iter().find(is_wanted)
    })
}

#[tokio::test]
async fn the_standard_libraries_accept_both_secrets_during_a_rotation() {
    let (cluster, receiver) = (cluster_with(SINGLE, ""), Receiver::start());
    let (admin, (ann, thread)) = (admin(&cluster, None).await, author(&cluster).await);
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    let sent = ann.send_text(&thread, "Grüße \"👋\"\n").await;
    let before = receiver.wait_for("/crm", |_| true);
    let event = before.json();
    assert_eq!((&event["type"], &event["api_version"]), (&json!("message.created"), &json!("2026-12-26")));
    assert_eq!((&event["data"]["message_id"], &event["data"]["message"]["content"]), (&sent["id"], &sent["content"]));
    assert_eq!(text(&event, "timestamp"), text(&event, "created_at"));
    assert_eq!(before.headers["webhook-id"], text(&event, "id"));

    let secret = text(&post(&admin, &format!("{}/rotate-secret", hook.path), &json!({}), 200).await, "secret");
    let later = send(&ann, &thread, 1).await;
    let after = receiver.wait_for("/crm", |request| message_id(request) == later[0]);
    let forged = Received { body: after.body.replace("message 0", "message 1"), ..after.clone() };
    let (old, new) = (hook.secret.as_str(), secret.as_str());
    let cases = [(old, &before), (new, &before), (old, &after), (new, &after), (new, &forged)];
    let Some(valid) = verify_signatures(&cases) else { return };
    assert_eq!(valid, [true, false, true, true, false]);
}

#[tokio::test]
async fn a_delivery_is_charged_its_processor_time_and_not_its_wait() {
    let (cluster, receiver) = (cluster_with(SINGLE, "timeout_ms = 1000"), Receiver::start());
    let (admin, (ann, thread)) = (admin(&cluster, None).await, author(&cluster).await);
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    receiver.behave("/crm", Behavior::Hold);
    send(&ann, &thread, 1).await;
    once(&admin, &format!("{}/deliveries", hook.path), |log| log.to_string().contains("\"retrying\"")).await;
    let (metrics, name) = (cluster.told(1, "/metrics"), "messenger_background_work_seconds_sum{kind=\"webhooks\"} ");
    let seconds: f64 = metrics.lines().find_map(|line| line.strip_prefix(name)?.parse().ok()).expect(name);
    // The first delivery starts a thread, builds the HTTP client and connects.
    assert!((0.000_3..1.0).contains(&seconds), "{seconds}");
}

#[tokio::test]
async fn a_receiver_that_is_down_then_slow_then_healthy_gets_every_event_while_leaders_are_killed() {
    let (size, receiver) = (Size { nodes: 3, shards: 2 }, Receiver::start());
    let cluster = cluster_with(size, "retry_base_ms = 25\nbreaker_pause_ms = 200\ntimeout_ms = 2000");
    let (admin, ann) = (admin(&cluster, None).await, cluster.device(1, &unique("ann"), "phone"));
    // The queue is not in the registry's shard, so it depends on a copy.
    let registry = messenger_tests::readable::shard_of(messenger_proto::webhook::registry_slot(), size.shards);
    let thread = ann.readable_group_in(1 - registry, size.shards, &[&unique("bob")]).await;
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    eventually("the thread's shard has the webhook", async || {
        send(&ann, &thread, 1).await;
        receiver.received("/crm").pop()
    })
    .await;

    let (shard, mut sent) = (shard_of_thread(&thread, size.shards), Vec::new());
    for behavior in [Behavior::Disconnect, Behavior::Hold] {
        receiver.behave("/crm", behavior);
        sent.extend(send(&ann, &thread, 10).await);
        let leader = wait::until("the shard has a leader", wait::PATIENCE, || cluster.leader_of(1, shard));
        let attempts = receiver.received("/crm").len();
        wait::until("another attempt", wait::PATIENCE, || (receiver.received("/crm").len() > attempts).then_some(()));
        cluster.kill(leader);
        sent.extend(send(&cluster.device(leader % 3 + 1, &ann.user, &unique("pc")), &thread, 3).await);
        cluster.restart(leader);
    }
    receiver.respond("/crm", 200, "ok");
    sent.extend(send(&ann, &thread, 10).await);

    let is_drained = |it: &Value| it["status"]["is_complete"] == true && it["status"]["backlog"] == 0;
    let status = once(&admin, &hook.path, is_drained).await["status"].take();
    assert_eq!((number(&status, "dead_letters"), number(&status, "dropped")), (0, 0));
    let requests = receiver.received("/crm");
    let successes = || requests.iter().filter(|request| request.status == Some(200));
    let accepted: BTreeSet<String> = successes().map(message_id).collect();
    let missing: Vec<_> = sent.iter().filter(|id| !accepted.contains(*id)).collect();
    assert!(missing.is_empty(), "{missing:?}");
    let mut events = BTreeMap::new();
    for request in &requests {
        let event = (request.headers["webhook-id"].clone(), number(&request.json(), "sequence"));
        assert_eq!(*events.entry(message_id(request)).or_insert(event.clone()), event, "a retry is the same event");
    }
    assert!(sent.iter().map(|id| events[id].1).is_sorted_by(|earlier, later| earlier < later), "{events:?}");
    let cases: Vec<_> = successes().map(|request| (hook.secret.as_str(), request)).collect();
    let Some(valid) = verify_signatures(&cases) else { return };
    assert_eq!(valid, vec![true; cases.len()]);
}

#[tokio::test]
async fn an_endpoint_that_never_responds_delays_no_other_and_its_overflow_is_reported() {
    let (receiver, address) = (Receiver::start(), "owner@example.org");
    let cluster = cluster_with(SINGLE, "concurrency = 1\ntimeout_ms = 15000\nbacklog = 12\ncheck_every_ms = 200");
    let (admin, (ann, thread)) = (admin(&cluster, Some(address)).await, author(&cluster).await);
    receiver.behave("/dead", Behavior::Hold);
    let dead = subscribe(&admin, &receiver.url("/dead")).await;
    let healthy = subscribe(&admin, &receiver.url("/healthy")).await;
    for _ in 0..2 {
        for id in send(&ann, &thread, 10).await {
            receiver.wait_for("/healthy", |request| message_id(request) == id);
        }
        once(&admin, &healthy.path, |it| it["status"]["backlog"] == 0).await;
    }
    assert!(receiver.received("/dead").len() < 10, "each attempt at the dead endpoint takes 15 seconds");
    let status = once(&admin, &dead.path, |_| true).await["status"].take();
    assert_eq!((number(&status, "backlog"), number(&status, "dropped")), (12, 8));
    mail_about(&cluster, address, &dead, "its backlog is full");
    let metrics = cluster.told(1, "/metrics");
    assert!(metrics.contains("\nmessenger_webhooks_overflowing 1\n"), "{metrics}");
}

#[tokio::test]
async fn a_redirect_is_a_failure_and_a_failing_webhook_is_disabled_after_an_alert() {
    let (receiver, address) = (Receiver::start(), "owner@example.org");
    let cluster = cluster_with(SINGLE, "check_every_ms = 100\ndisable_after_ms = 500");
    let (admin, (ann, thread)) = (admin(&cluster, Some(address)).await, author(&cluster).await);
    receiver.behave("/moved-s3cret", Behavior::Redirect(receiver.url("/target")));
    let hook = subscribe(&admin, &receiver.url("/moved-s3cret")).await;
    send(&ann, &thread, 10).await;
    let alert = mail_about(&cluster, address, &hook, "is failing");
    mail_about(&cluster, address, &hook, "was disabled because it kept failing");
    assert_eq!(once(&admin, &hook.path, |it| it["enabled"] == false).await["disabled_reason"], "failing");
    let log = once(&admin, &format!("{}/deliveries?state=retrying", hook.path), |_| true).await;
    assert_eq!(log["deliveries"][0]["attempts"][0]["status"], 307, "{log}");
    assert!(receiver.received("/target").is_empty());
    assert!(!alert.contains("s3cret") && !cluster.log(1).contains("s3cret"), "a URL's path may be a credential");
}

#[tokio::test]
async fn a_410_disables_the_webhook_until_it_is_enabled_and_a_deleted_messages_reaction_is_not_replayed() {
    let (receiver, address) = (Receiver::start(), "owner@example.org");
    let cluster = cluster_with(Size { nodes: 1, shards: 2 }, "");
    let (admin, (ann, thread)) = (admin(&cluster, Some(address)).await, author(&cluster).await);
    let message = format!("/v1/messages/{}", send(&ann, &thread, 1).await[0]);
    receiver.respond("/crm", 410, "");
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    let _ = admin.patch(&hook.path, &json!({ "events": ["reaction.added"] })).await.expect(200);
    post(&ann, &format!("{message}/reactions"), &json!({ "emoji": "🦩" }), 200).await;
    assert_eq!(receiver.wait_for("/crm", |_| true).json()["data"]["emoji"], "🦩");
    let is_settled = |it: &Value| it["enabled"] == false && it["status"]["dead_letters"] == 1;
    assert_eq!(once(&admin, &hook.path, is_settled).await["disabled_reason"], "gone");
    mail_about(&cluster, address, &hook, "returned 410");

    let _ = ann.delete(&message).await.expect(204);
    let letters = once(&admin, &format!("{}/dead-letters", hook.path), |_| true).await;
    assert!(!letters.to_string().contains('🦩'), "{letters}");
    receiver.respond("/crm", 204, "");
    assert_eq!(admin.patch(&hook.path, &json!({ "enabled": true })).await.expect(200)["enabled"], true);
    let ids = json!({ "delivery_ids": [letters["deliveries"][0]["id"]] });
    post(&admin, &format!("{}/dead-letters/replay", hook.path), &ids, 200).await;
    let replayed = receiver.wait_for("/crm", |request| request.status == Some(204)).json();
    assert_eq!(replayed["data"].get("emoji"), Some(&Value::Null));
}

#[tokio::test]
async fn rejected_events_delay_no_other_and_a_corrected_url_is_tried_at_once() {
    // The test would time out before a trial of the circuit breaker, or before a scheduled retry.
    let (cluster, receiver) = (cluster_with(SINGLE, "breaker_pause_ms = 3600000"), Receiver::start());
    let (admin, (ann, thread)) = (admin(&cluster, None).await, author(&cluster).await);
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    let _ = admin.patch(&hook.path, &json!({ "events": ["message.created", "member.added"] })).await.expect(200);
    receiver.behave("/crm", Behavior::Reject("member.added"));
    let members: Vec<String> = (0..30).map(|_| unique("member")).collect();
    post(&ann, &format!("/v1/threads/{thread}/participants"), &json!({ "user_ids": members }), 200).await;
    once(&admin, &hook.path, |it| it["status"]["dead_letters"] == 30).await;
    send(&ann, &thread, 1).await;
    receiver.wait_for("/crm", |request| request.status == Some(204));

    receiver.behave("/crm", Behavior::RetryAfter(3_600));
    let waiting = send(&ann, &thread, 1).await;
    once(&admin, &format!("{}/deliveries?state=retrying", hook.path), |log| log["deliveries"][0].is_object()).await;
    operate(&cluster, &["webhooks", "update", &hook.id, "--url", &receiver.url("/fixed")]);
    assert_eq!(message_id(&receiver.wait_for("/fixed", |_| true)), waiting[0]);
    operate(&cluster, &["webhooks", "replay", &hook.id, "--dead-letters", "--since", "1h"]);
    once(&admin, &hook.path, |it| it["status"]["dead_letters"] == 0 && it["status"]["backlog"] == 0).await;
    assert_eq!(receiver.received("/fixed").len(), 31);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replay_of_missed_events_survives_a_split_and_a_killed_leader() {
    // With this limit, a replay queues up to 20 events at a time.
    let settings = "backlog = 40\ncheck_every_ms = 200\nretry_base_ms = 25\nbreaker_pause_ms = 200";
    let (cluster, receiver) = (cluster_with(Size { nodes: 3, shards: 1 }, settings), Receiver::start());
    let (admin, ann) = (admin(&cluster, None).await, cluster.device(1, &unique("ann"), "phone"));
    let hook = subscribe(&admin, &receiver.url("/crm")).await;
    operate(&cluster, &["webhooks", "update", &hook.id, "--disable"]);
    let mut sent = Vec::new();
    for half in 0..2 {
        sent.extend(send(&ann, &ann.readable_group_in(half, 2, &[&unique("bob")]).await, 18).await);
    }
    let (last, path) = (&sent[35], format!("/v1/messages/{}", sent[35]));
    let _ = eventually(&path, async || Some(ann.delete(&path).await).filter(|it| it.status != 503)).await.expect(204);
    assert_eq!(once(&admin, &hook.path, |it| it["status"]["is_complete"] == true).await["status"]["missed"], 36);
    let is_reported = |node| cluster.told(node, "/metrics").contains("\nmessenger_webhook_missed_events 36\n");
    wait::until("the metric counts them", wait::PATIENCE, || cluster.nodes().any(is_reported).then_some(()));

    receiver.behave("/crm", Behavior::Hold);
    operate(&cluster, &["webhooks", "update", &hook.id, "--enable"]);
    post(&admin, &format!("{}/replay", hook.path), &json!({}), 202).await;
    once(&admin, &hook.path, |it| it["status"]["missed"] == 16 && it["status"]["is_replaying"] == true).await;
    let child = cluster.split(0).await;
    let leader = wait::until("the new shard has a leader", wait::PATIENCE, || cluster.leader_of(1, child));
    cluster.kill(leader);
    receiver.respond("/crm", 200, "");
    for id in &sent {
        let event = receiver.wait_for("/crm", |it| it.status == Some(200) && message_id(it) == *id).json();
        assert_eq!(event["data"]["message"]["content"].is_string(), id != last, "{event}");
    }
    cluster.restart(leader);
    let is_drained = |it: &Value| it["status"]["is_complete"] == true && it["status"]["backlog"] == 0;
    let status = once(&admin, &hook.path, is_drained).await["status"].take();
    assert_eq!(["missed", "dead_letters", "dropped"].map(|name| number(&status, name)), [0; 3]);
}

#[tokio::test]
async fn a_deleted_messages_text_leaves_the_delivery_log_and_the_dead_letters() {
    let (receiver, address) = (Receiver::start(), "owner@example.org");
    let cluster = cluster_with(SINGLE, "check_every_ms = 200");
    let (admin, (ann, thread)) = (admin(&cluster, Some(address)).await, author(&cluster).await);
    let mut hooks = Vec::new();
    for (path, status, state) in [("/ok", 200, "delivered"), ("/broken", 500, "retrying"), ("/rejecting", 403, "dead")]
    {
        receiver.behave(path, Behavior::Echo(status));
        hooks.push((subscribe(&admin, &receiver.url(path)).await, state));
    }
    let words = unique("confidential");
    let message = text(&ann.send_text(&thread, &words).await, "id");
    for (hook, state) in &hooks {
        let log = once(&admin, &format!("{}/deliveries", hook.path), |it| it["deliveries"][0]["state"] == *state).await;
        let has_words = |part: &str| text(&log["deliveries"][0][part], "body").contains(&words);
        assert!(has_words("request") && has_words("response"), "{log}");
    }
    let rejecting = &hooks[2].0;
    mail_about(&cluster, address, rejecting, "is rejecting deliveries");

    let path = format!("/v1/messages/{message}");
    let _ = eventually(&path, async || Some(ann.delete(&path).await).filter(|it| it.status != 503)).await.expect(204);
    let dead_letters = format!("{}/dead-letters", rejecting.path);
    for path in hooks.iter().map(|(hook, _)| format!("{}/deliveries", hook.path)).chain([dead_letters.clone()]) {
        let log = once(&admin, &path, |_| true).await.to_string();
        assert!(log.contains(&message) && !log.contains(&words), "{log}");
    }
    let id = once(&admin, &dead_letters, |_| true).await["deliveries"][0]["id"].take();
    post(&admin, &format!("{dead_letters}/replay"), &json!({ "delivery_ids": [id] }), 200).await;
    let replayed = receiver.wait_for("/rejecting", |request| request.json()["data"]["message"]["deleted"] == true);
    assert!(!replayed.body.contains(&words) && !cluster.log(1).contains(&words));
}

#[tokio::test]
async fn a_webhook_is_disabled_when_its_owner_or_key_loses_access() {
    let (receiver, contact) = (Receiver::start(), "ops@example.org");
    let cluster = cluster_with(SINGLE, &format!("check_every_ms = 100\ncontact = \"{contact}\""));
    let (root, demoted, url) = (admin(&cluster, None).await, admin(&cluster, None).await, receiver.url("/crm"));
    let [kept, revoked, suspended, deleted] = [(); 4].map(|()| {
        let bot = unique("bot");
        let key = operate(&cluster, &["key", "create", "--id", &bot, "--scopes", "chat.read,webhooks"]);
        Device::new(cluster.client_addr(1), &bot, "program", key)
    });
    let unaffected = [subscribe(&root, &url).await, subscribe(&kept, &url).await];
    for (owner, command) in [
        (&demoted, &["user", "role", &demoted.user, "user"][..]),
        (&revoked, &["key", "revoke", revoked.token()]),
        (&suspended, &["user", "suspend", "--id", &suspended.user]),
        (&deleted, &["user", "delete", "--id", &deleted.user]),
    ] {
        let hook = subscribe(owner, &url).await;
        operate(&cluster, command);
        let disabled = once(&root, &hook.path, |it| it["enabled"] == false).await;
        assert_eq!(disabled["disabled_reason"], "unauthorized", "{command:?}");
        mail_about(&cluster, contact, &hook, "no longer authorized");
    }
    for hook in unaffected {
        assert_eq!(once(&root, &hook.path, |_| true).await["enabled"], true);
    }
}

#[tokio::test]
async fn a_new_password_disables_a_persons_webhook_until_the_owner_enables_it() {
    let (cluster, receiver) = (cluster_with(SINGLE, "check_every_ms = 100"), Receiver::start());
    let (address, url) = ("root@example.org", receiver.url("/crm"));
    let root = admin(&cluster, Some(address)).await;
    let key = operate(&cluster, &["key", "create", "--id", &root.user, "--scopes", "webhooks"]);
    let program = Device::new(cluster.client_addr(1), &root.user, "program", key.clone());
    let (own, of_key) = (subscribe(&root, &url).await, subscribe(&program, &url).await);
    let change = json!({ "current_password": PASSWORD, "new_password": "staple battery horse" });
    // A retry is rejected if the first attempt succeeded, so the webhook's state shows the outcome.
    let attempt = async || (root.post("/v1/auth/password", &[], &change).await.status != 503).then_some(());
    eventually("the password is changed", attempt).await;
    assert_eq!(once(&root, &own.path, |it| it["enabled"] == false).await["disabled_reason"], "unauthorized");
    mail_about(&cluster, address, &own, "no longer authorized");
    assert_eq!(once(&root, &of_key.path, |_| true).await["enabled"], true);

    let enable = async || root.patch(&own.path, &json!({ "enabled": true })).await.status.is_success().then_some(());
    eventually("the webhook is enabled", enable).await;
    // The check that disables the key's webhook also judges the other.
    operate(&cluster, &["key", "revoke", &key]);
    once(&root, &of_key.path, |it| it["enabled"] == false).await;
    assert_eq!(once(&root, &own.path, |_| true).await["enabled"], true);
}

#[tokio::test]
async fn a_slow_request_does_not_hold_back_later_events() {
    let (cluster, receiver) = (cluster_with(SINGLE, "timeout_ms = 15000"), Receiver::start());
    let (admin, (ann, thread)) = (admin(&cluster, None).await, author(&cluster).await);
    let hook = subscribe(&admin, &receiver.url("/slow")).await;
    receiver.behave("/slow", Behavior::Hold);
    let mut sent = Vec::new();
    for index in 0..2 {
        sent.extend(send(&ann, &thread, 1).await);
        receiver.wait_for("/slow", |request| message_id(request) == sent[index]);
    }
    assert_eq!(receiver.received("/slow").iter().map(message_id).collect::<Vec<_>>(), sent, "each is sent once");
    let log = once(&admin, &format!("{}/deliveries", hook.path), |_| true).await;
    assert_eq!(log["deliveries"][1]["state"], "pending", "the first request is still in flight");
}

#[test]
fn the_benchmark_counts_an_event_for_every_message_and_removes_its_webhooks() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let (server, data) = (format!("http://{}", cluster.client_addr(1)), cluster.data());
    let size = ["bench", "webhooks", "--clients=2", "--rounds=1", "--seconds=1s", "--warmup=1s", "--output=json"];
    let output =
        operate(&cluster, &[&size[..], &["--server", &server, "--data", data.to_str().expect("UTF-8")]].concat());
    let report: Value = serde_json::from_str(&output).expect("one JSON object");
    let with = &report["rounds"][0]["with"];
    assert!(number(with, "messages") > 0 && number(with, "received") >= number(with, "messages"), "{report}");
    assert!(!operate(&cluster, &["webhooks", "list"]).contains("/healthy"));
}
