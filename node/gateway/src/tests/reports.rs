//! Tests of abuse reports and suspensions.

use super::audited::{audit, records};
use super::bots::api_key;
use super::harness::{START, world, world_audited, world_limited};
use axum::body::Body;
use axum::http::Method;
use messenger_base::auth::Scopes;
use messenger_base::config::{ClassLimits, RateLimitsConfig};
use messenger_proto::api_key::KeyScope;
use messenger_proto::ids::{MessageId, Millis, ReportId};
use messenger_proto::limits::REPORT_NOTE_MAX;
use serde_json::{Value, json};

const PATH: &str = "/v1/reports";

#[tokio::test]
async fn what_one_can_see_is_reported_and_kept_once() {
    let world = world();
    let (ann, bob) = (world.client("ann"), world.client("bob"));
    let thread = bob.group(&["ann"]).await;
    let message = bob.say(&thread, 1).await;
    let mut ids = Vec::new();
    for subject in [json!({"message_id": message}), json!({"thread_id": thread}), json!({"user_id": "bob"})] {
        let mut body = subject;
        body["reason"] = json!("spam");
        let answer = ann.post(PATH, &body).await.expect(202);
        let id: ReportId = answer["report_id"].as_str().unwrap().parse().unwrap();
        assert!(id.filed_at() >= Millis(START));
        ids.push(id);
    }
    assert!(ids.windows(2).all(|pair| pair[0] < pair[1]));
    let body = json!({"message_id": message, "reason": "abuse", "note": "again and again"});
    let first = ann.post_as("k", PATH, &body).await.expect(202);
    let again = ann.post_as("k", PATH, &body).await;
    assert_eq!(again.header("idempotent-replayed"), Some("true"));
    assert_eq!(again.expect(202), first);
    let other = json!({"message_id": message, "reason": "abuse", "note": "something else"});
    ann.post_as("k", PATH, &other).await.problem(422, "idempotency_key_reused");
}

#[tokio::test]
async fn a_moderation_key_handles_a_report_and_is_audited() {
    const REPORTS: &str = "/v1/moderation/reports";
    let data = tempfile::tempdir().unwrap();
    let audit = audit(data.path());
    let world = world_audited(&audit);
    let (ann, bob) = (world.client("ann"), world.client("bob"));
    let id = bob.say(&bob.group(&["ann"]).await, 1).await;
    let report = ann.post(PATH, &json!({"message_id": id, "reason": "spam"})).await.expect(202)["report_id"].take();
    let resolution = format!("/v1/admin/reports/ann/{}/resolution", report.as_str().unwrap());
    let (message, removal) = (format!("/v1/messages/{id}"), format!("/v1/moderation/messages/{id}"));
    let requests = [(Method::GET, REPORTS), (Method::DELETE, removal.as_str()), (Method::PUT, resolution.as_str())];

    for scope in [KeyScope::Read, KeyScope::Write, KeyScope::Webhooks, KeyScope::System] {
        let other = api_key(&world, "other", scope).await;
        for (method, path) in requests.clone() {
            other.request(method, path, &[], Body::empty()).await.problem(403, "missing_scope");
        }
    }
    let robot = api_key(&world, "robot", KeyScope::Moderation).await;
    for (method, path) in [(Method::GET, message.as_str()), (Method::PUT, "/v1/moderation/suspensions/bob")] {
        assert_eq!(robot.request(method, path, &[], Body::empty()).await.status, 403, "{path}");
    }
    for (method, path) in requests {
        assert!(robot.request(method, path, &[], Body::empty()).await.status.is_success(), "{path}");
    }
    assert_eq!(ann.get(&message).await.expect(200)["deleted"], true);
    let resolved = robot.get(&format!("{REPORTS}?status=resolved")).await.expect(200);
    assert_eq!(resolved["reports"][0]["report_id"], report);

    let done = records(&audit, data.path()).into_iter().filter(|it| it["user"] == "robot" && it["status"] != 403);
    let found: Value = done.map(|it| json!([it["method"], it["message_id"], it["report_id"]])).collect();
    let read = json!(["GET", null, null]);
    assert_eq!(found, json!([read, ["DELETE", id, null], ["PUT", null, report], read]));
}

#[tokio::test]
async fn what_one_can_not_see_is_not_reported() {
    let world = world();
    let (ann, bob, eve) = (world.client("ann"), world.client("bob"), world.client("eve"));
    let thread = bob.group(&["ann"]).await;
    let message = bob.say(&thread, 1).await;
    let spam = |member: &str, id: &str| json!({member: id, "reason": "spam"});
    for (member, id) in [("message_id", message.as_str()), ("thread_id", thread.as_str())] {
        eve.post(PATH, &spam(member, id)).await.problem(403, "not_a_member");
    }
    eve.post(PATH, &spam("user_id", "bob")).await.problem(403, "forbidden");
    eve.post(PATH, &spam("user_id", "nobody")).await.problem(403, "forbidden");
    ann.post(PATH, &spam("message_id", &MessageId(7).to_string())).await.problem(404, "not_found");
    let reader = world.client_with("ann", "phone", Scopes::parse("chat.read"));
    reader.post(PATH, &spam("message_id", &message)).await.problem(403, "missing_scope");
}

#[tokio::test]
async fn all_that_is_wrong_with_a_report_is_said() {
    let world = world();
    let ann = world.client("ann");
    let bad = ann.post(PATH, &json!({"reason": "boredom", "note": "x".repeat(REPORT_NOTE_MAX + 1), "more": 1})).await;
    assert_eq!(bad.bad_fields(), ["message_id", "more", "note", "reason"]);
    let both = json!({"user_id": "bob", "thread_id": "09090909-0909-0909-0909-090909090909", "reason": "spam"});
    assert_eq!(ann.post(PATH, &both).await.bad_fields(), ["message_id"]);
    assert_eq!(ann.post(PATH, &json!({"user_id": "ann", "reason": "spam"})).await.bad_fields(), ["user_id"]);
    assert_eq!(ann.post(PATH, &json!({"user_id": "b b", "reason": "spam"})).await.bad_fields(), ["user_id"]);
}

#[tokio::test]
async fn reports_have_a_limit_of_their_own() {
    let reports = ClassLimits { window_s: 3_600, per_user: 2, per_device: 2, per_address: 0 };
    let world = world_limited(&RateLimitsConfig { reports, ..RateLimitsConfig::never_met() });
    let (ann, bob) = (world.client("ann"), world.client("bob"));
    bob.pair("ann").await;
    let body = json!({"user_id": "bob", "reason": "other"});
    for _ in 0..2 {
        ann.post(PATH, &body).await.expect(202);
    }
    ann.post(PATH, &body).await.problem(429, "rate_limited");
    ann.get("/v1/threads").await.expect(200);
}

#[tokio::test]
async fn who_is_suspended_is_told_so_on_every_route_and_what_is_sent_to_it_is_kept() {
    let world = world();
    let (ann, bob) = (world.client("ann"), world.client("bob"));
    let thread = ann.group(&["bob"]).await;
    world.memory.suspend("bob", None, true);
    let path = format!("/v1/threads/{thread}");
    bob.get(&path).await.problem(401, "suspended");
    bob.post_as("k", &format!("{path}/messages"), &json!({"client_seq": 1})).await.problem(401, "suspended");
    bob.post(PATH, &json!({})).await.problem(401, "suspended");
    bob.delete("/v1/users/me/devices/phone").await.problem(401, "suspended");
    let message = ann.say(&thread, 1).await;
    let refused = bob.get("/v1/threads").await;
    assert!(refused.header("www-authenticate").is_some_and(|challenge| challenge.contains("invalid_token")));

    world.memory.suspend("cat", Some("phone"), true);
    world.client("cat").get("/v1/threads").await.problem(401, "suspended");
    world.device("cat", "tablet").get("/v1/threads").await.expect(200);
    assert_eq!(ann.get(&format!("/v1/messages/{message}")).await.expect(200)["id"], json!(message));
}
