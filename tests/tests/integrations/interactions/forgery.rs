//! Tests that an interaction cannot be forged for another user or message, and of every kind of caller.

use super::stage::{SUBMIT, Stage, approve, card, click_in, copy, create_key, form, post, respond, submission};
use crate::moderation::administration::with_role;
use crate::organization::guests::invited_guest;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use serde_json::{Value, json};

/// The text with one character in its middle changed.
fn altered(sealed: &Value) -> Value {
    let mut bytes = sealed.as_str().expect("a string").as_bytes().to_vec();
    let middle = bytes.len() / 2;
    bytes[middle] = if bytes[middle] == b'A' { b'B' } else { b'A' };
    json!(String::from_utf8(bytes).expect("it is ASCII"))
}

fn with(mut body: Value, member: &str, value: Value) -> Value {
    body[member] = value;
    body
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_cannot_be_forged_for_another_user() {
    let mut stage = Stage::new(&Cluster::shared()).await;
    let (ann, ben, message) = (copy(&stage.ann), copy(&stage.ben), stage.send_card("x").await);
    let (path, mut phone) = (stage.path(&message), stage.connect(&ann).await);
    let click = stage.click(&message).await;
    let _opened = respond(&stage.key, &click, json!({"action": "open_form", "form": form("Hers")})).await.expect(200);
    let _sent = respond(&stage.key, &click, json!({"action": "private_message", "card": card("y")})).await.expect(200);
    let hers = phone.next_of("form").await;
    let private = phone.next_where("private_message", |frame| frame["card"].is_object()).await;

    // No member of the body and no header names the user.
    for member in ["user_id", "bot_id", "token"] {
        let forged = with(approve(), member, json!(ann.user));
        stage.attempt(&ben, &path, &forged).await.expect_problem(400, "invalid_request");
    }
    let acting = ben.post(&path, &[("messenger-user", &ann.user)], &approve()).await;
    acting.expect_problem(403, "missing_scope");
    // Ann's states are valid only with Ann's credential, even for the bot that caused them.
    for caller in [&ben, &copy(&stage.key)] {
        for body in [submission(&hers, "forged"), click_in(&hers), click_in(&private)] {
            stage.attempt(caller, SUBMIT, &body).await.expect_problem(410, "interaction_expired");
        }
    }
    for state in [altered(&hers["state"]), click["token"].clone(), hers["id"].clone()] {
        let forged = submission(&json!({"state": state}), "forged");
        stage.attempt(&ann, SUBMIT, &forged).await.expect_problem(410, "interaction_expired");
    }

    assert_eq!(stage.interact(&ben, &path, &approve()).await.1["user_id"], json!(ben.user));
    assert_eq!(stage.interact(&ann, SUBMIT, &submission(&hers, "real")).await.1["user_id"], json!(ann.user));
    assert!(!json!(stage.received).to_string().contains("forged"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_cannot_be_forged_for_another_message() {
    let mut stage = Stage::new(&Cluster::shared()).await;
    let (ben, visible) = (copy(&stage.ben), stage.send_card("visible").await);
    let other = stage.ann.readable_group("Without Ben", &[&stage.bot.user]).await;
    let hidden = text(&stage.bot.send_body(&other, json!({"card": card("hidden")})).await, "id");
    let plain = text(&stage.bot.send_text(&stage.thread, "no card").await, "id");
    let encrypted = stage.ben.group("Encrypted", &[&stage.bot.user]).await;
    let sealed = text(&stage.bot.send(&encrypted, "secret").await, "id");
    let at = |thread: &str, message: &str| format!("/v1/threads/{thread}/messages/{message}/interactions");
    let own = stage.path(&visible);
    let menu = json!({"block_id": "review", "element_id": "level", "values": ["hidden"]});
    for (path, body, status, code) in [
        (at(&other, &hidden), approve(), 403, "not_a_member"),
        (stage.path(&hidden), approve(), 403, "not_a_member"),
        (at(&other, &visible), approve(), 404, "not_found"),
        (stage.path(&plain), approve(), 404, "not_found"),
        (at(&encrypted, &sealed), approve(), 404, "not_found"),
        (own.clone(), with(approve(), "element_id", json!("other")), 404, "not_found"),
        (own.clone(), with(approve(), "block_id", json!("other")), 404, "not_found"),
        (own.clone(), with(approve(), "values", json!(["hidden"])), 400, "invalid_request"),
        (own.clone(), with(approve(), "message_id", json!(hidden)), 400, "invalid_request"),
        (own.clone(), menu, 400, "invalid_request"),
    ] {
        stage.attempt(&ben, &path, &body).await.expect_problem(status, code);
    }
    let note = json!({"user_id": ben.user, "content": "text"});
    let refused = post(&stage.key, &format!("/v1/threads/{encrypted}/private-messages"), &note).await;
    refused.expect_problem(400, "invalid_request");

    // A copy of the card in another user's message reaches that user, and a card of an incoming webhook reaches no one.
    let copied = text(&stage.ann.send_body(&stage.thread, json!({"card": card("hidden")})).await, "id");
    let hooks = format!("/v1/threads/{}/incoming-webhooks", stage.thread);
    let url = text(&post(&stage.key, &hooks, &json!({"name": "Alerts"})).await.expect(201), "url");
    // Such a card keeps only the buttons that have a link.
    let button = json!({
        "type": "button", "action_id": "approve", "value": "hidden", "url": "http://127.0.0.1/",
        "text": {"type": "plain_text", "text": "Go"},
    });
    let blocks = json!({"text": "Alert", "blocks": [{"type": "actions", "block_id": "review", "elements": [button]}]});
    let tool = Device::new(ben.http.addr(), "tool", "tool", "x".into());
    assert_eq!(post(&tool, &url, &blocks).await.status, 200);
    let history = ben.history(&stage.thread).await;
    let posted = history.iter().find(|it| text(it, "sender_device_id").starts_with("hook-")).expect("it is stored");
    for message in [copied, text(posted, "id")] {
        let path = stage.path(&message);
        stage.attempt(&ben, &path, &approve()).await.expect_problem(409, "bot_unavailable");
    }

    stage.interact(&ben, &own, &approve()).await;
    for interaction in &stage.received {
        assert_eq!(json!([interaction["message_id"], interaction["action"]["values"]]), json!([visible, ["visible"]]));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_works_only_unchanged_for_its_bot_and_while_its_user_is_a_member() {
    let mut stage = Stage::new(&Cluster::shared()).await;
    let (ben, message) = (copy(&stage.ben), stage.send_card("x").await);
    let (path, mut phone) = (stage.path(&message), stage.connect(&ben).await);
    let click = stage.interact(&ben, &path, &approve()).await.1;
    let response = |action: &str| json!({"action": action, "content": "forged", "form": form("Forged")});
    for action in ["acknowledge", "update_message", "delete_message", "private_message", "open_form"] {
        for caller in [&stage.ann, &ben] {
            respond(caller, &click, response(action)).await.expect_problem(410, "interaction_expired");
        }
        let changed = json!({"token": altered(&click["token"])});
        respond(&stage.key, &changed, response(action)).await.expect_problem(410, "interaction_expired");
    }
    assert_eq!(stage.drain(&ben, &mut phone).await, Vec::<Value>::new());

    let _opened = respond(&stage.key, &click, response("open_form")).await.expect(200);
    let shown = phone.next_of("form").await;
    stage.leave(&ben).await;
    respond(&stage.key, &click, response("private_message")).await.expect_problem(410, "interaction_expired");
    stage.attempt(&ben, SUBMIT, &submission(&shown, "late")).await.expect_problem(410, "interaction_expired");
    stage.attempt(&ben, &path, &approve()).await.expect_problem(403, "not_a_member");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_needs_both_scopes_and_membership_whatever_the_callers_role() {
    let cluster = Cluster::shared();
    let mut stage = Stage::new(&cluster).await;
    let ann = copy(&stage.ann);
    let path = stage.path(&stage.send_card("x").await);
    for scope in ["chat.read", "chat.write"] {
        let limited =
            Device::new(ann.http.addr(), &ann.user, "phone", cluster.key().token_for(&ann.user, "phone", scope));
        stage.attempt(&limited, &path, &approve()).await.expect_problem(403, "missing_scope");
    }
    let admin = with_role(&cluster, "admin").await;
    stage.attempt(&admin, &path, &approve()).await.expect_problem(403, "not_a_member");
    assert_eq!(stage.received, Vec::<Value>::new());

    let back_end = create_key(&cluster, &unique("backend"), "chat.read,chat.write,act");
    let back_end = Device::new(ann.http.addr(), "backend", "key", back_end);
    stage.attempt(&back_end, &path, &approve()).await.expect_problem(403, "not_a_member");

    let shared = admin.readable_group("With a guest", &[&stage.bot.user]).await;
    let guest = invited_guest(&cluster, &admin, &[&shared]).await;
    stage.attempt(&guest, &path, &approve()).await.expect_problem(404, "not_found");
    let message = text(&stage.bot.send_body(&shared, json!({"card": card("x")})).await, "id");
    let path = format!("/v1/threads/{shared}/messages/{message}/interactions");
    assert_eq!(stage.interact(&guest, &path, &approve()).await.1["user_id"], json!(guest.user));
}
