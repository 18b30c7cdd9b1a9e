//! Tests of clicks, forms and private messages, with the user, the bot's connection and the bot's responses on different nodes.

mod forgery;
pub(crate) mod stage;
mod webhook;

use crate::threads::group_callers::call;
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{text, unique};
use serde_json::{Value, json};
use stage::{SUBMIT, Stage, UPDATE_FORM, approve, card, click_in, copy, form, post, respond, submission};

/// A click, and the responses that change the clicked message.
pub(crate) async fn stored_messages(stage: &mut Stage) {
    let (ann, message) = (copy(&stage.ann), stage.send_card("release-7").await);
    let (path, stored) = (stage.path(&message), format!("/v1/messages/{message}"));
    let (result, click) = stage.interact(&ann, &path, &approve()).await;
    assert_eq!(result, json!({"id": click["id"], "result": "accepted"}));
    let found = json!([click["type"], click["user_id"], click["bot_id"], click["thread_id"], click["message_id"]]);
    assert_eq!(found, json!(["click", ann.user, stage.bot.user, stage.thread, message]));
    assert_eq!(click["action"], json!({"block_id": "review", "element_id": "approve", "values": ["release-7"]}));
    assert_eq!(click["message"]["id"], json!(message));
    let choice = json!({"block_id": "review", "element_id": "level", "values": ["high"]});
    assert_eq!(stage.interact(&ann, &path, &choice).await.1["action"], choice);

    let update = json!({"action": "update_message", "content": "Approved", "card": card("release-8")});
    let _updated = respond(&stage.key, &click, update.clone()).await.expect(200);
    assert_eq!(call(&ann, &Method::GET, &stored, &Value::Null).await.expect(200)["content"], "Approved");
    assert_eq!(stage.click(&message).await["action"]["values"], json!(["release-8"]));
    respond(&stage.key, &click, json!({"action": "close_forms"})).await.expect_problem(400, "invalid_request");

    let _deleted = respond(&stage.key, &click, json!({"action": "delete_message"})).await.expect(200);
    stage.attempt(&ann, &path, &approve()).await.expect_problem(409, "message_deleted");
    respond(&stage.key, &click, update).await.expect_problem(409, "message_deleted");
}

/// A form with each of its outcomes.
pub(crate) async fn forms(stage: &mut Stage) {
    let (ann, message) = (copy(&stage.ann), stage.send_card("x").await);
    let mut phone = stage.connect(&ann).await;
    let click = stage.click(&message).await;
    let open = json!({
        "action": "open_form", "form": form("Ticket"), "callback_id": "ticket", "metadata": "top secret",
        "notify_on_cancel": true,
    });
    // The same user, with the token of a person's device.
    respond(&stage.bot, &click, open.clone()).await.expect_problem(403, "forbidden");
    let id = respond(&stage.key, &click, open).await.expect(200)["id"].take();
    let shown = phone.next_of("form").await;
    assert_eq!(json!([shown["op"], shown["id"], shown["interaction_id"]]), json!(["open", id, click["id"]]));
    assert!(!shown.to_string().contains("top secret"));

    let received = stage.received.len();
    for title in ["", "far too long for it"] {
        let result = stage.attempt(&ann, SUBMIT, &submission(&shown, title)).await.expect(200);
        assert!(result["result"] == "errors" && result["errors"]["title"].is_string(), "{result}");
    }
    assert!(stage.received[received..].iter().all(|it| it["type"] != "submit"));

    let (result, submitted) = stage.interact(&ann, SUBMIT, &submission(&shown, "taken")).await;
    assert_eq!(result["errors"], json!({"title": "Choose another title."}));
    assert_eq!(submitted["form"], json!({"id": id, "callback_id": "ticket", "metadata": "top secret"}));
    assert_eq!(json!([submitted["inputs"], submitted["message_id"]]), json!([{"title": ["taken"]}, message]));
    let late = respond(&stage.key, &submitted, json!({"action": "close_forms"})).await;
    late.expect_problem(410, "interaction_expired");

    let replaced = stage.interact(&ann, SUBMIT, &submission(&shown, "replace")).await.0;
    assert_eq!(json!([replaced["result"], replaced["form"]["id"]]), json!(["replace", id]));
    let (pushed, submitted) = stage.interact(&ann, SUBMIT, &submission(&replaced["form"], "push")).await;
    assert_eq!(json!([pushed["result"], submitted["form"]["metadata"]]), json!(["push", "second"]));
    assert_ne!(pushed["form"]["id"], id);
    assert_eq!(stage.interact(&ann, SUBMIT, &submission(&pushed["form"], "close")).await.0["result"], "close_all");
    assert_eq!(stage.interact(&ann, SUBMIT, &submission(&shown, "fine")).await.0["result"], "accepted");
    let cancel = json!({"state": shown["state"], "type": "cancel"});
    assert_eq!(stage.interact(&ann, SUBMIT, &cancel).await.1["type"], "cancel");

    let inner = stage.interact(&ann, SUBMIT, &click_in(&shown)).await.1;
    let _pushed = respond(&stage.key, &inner, json!({"action": "open_form", "form": form("Above")})).await.expect(200);
    assert_eq!(phone.next_where("form", |frame| frame["form"]["title"] == "Above").await["op"], "push");
    let update = json!({"form_id": id, "form": form("Loaded")});
    post(&stage.ben, UPDATE_FORM, &update).await.expect_problem(410, "interaction_expired");
    post(&stage.bot, UPDATE_FORM, &update).await.expect_problem(403, "forbidden");
    let _updated = post(&stage.key, UPDATE_FORM, &update).await.expect(200);
    let updated = phone.next_where("form", |frame| frame["form"]["title"] == "Loaded").await;
    assert_eq!(json!([updated["op"], updated["id"]]), json!(["update", id]));
}

/// Private messages with and without a token.
pub(crate) async fn private_messages(stage: &mut Stage) {
    let (ann, message) = (copy(&stage.ann), stage.send_card("x").await);
    let (mut hers, mut his) = (stage.connect(&ann).await, stage.connect(&stage.ben).await);
    let click = stage.click(&message).await;
    let reply = json!({"action": "private_message", "content": "Are you sure?", "card": card("confirm")});
    let id = respond(&stage.key, &click, reply).await.expect(200)["id"].take();
    let shown = hers.next_where("private_message", |frame| frame["id"] == id).await;
    let found = json!([shown["op"], shown["content"], shown["sender_id"], shown["thread_id"]]);
    assert_eq!(found, json!(["created", "Are you sure?", stage.bot.user, stage.thread]));

    let mut unknown = click_in(&shown);
    unknown["element_id"] = json!("other");
    stage.attempt(&ann, SUBMIT, &unknown).await.expect_problem(404, "not_found");
    let inner = stage.interact(&ann, SUBMIT, &click_in(&shown)).await.1;
    assert_eq!(json!([inner["action"]["values"], inner["private_message"]["id"]]), json!([["confirm"], id]));
    for (action, op, content) in [("update_message", "updated", "Done"), ("delete_message", "deleted", "")] {
        let _changed = respond(&stage.key, &inner, json!({"action": action, "content": "Done"})).await.expect(200);
        let frame = hers.next_where("private_message", |frame| frame["op"] == op).await;
        assert_eq!(json!([frame["id"], frame["content"]]), json!([id, content]));
    }
    let stored = call(&ann, &Method::GET, &format!("/v1/messages/{message}"), &Value::Null).await.expect(200);
    assert!(stored["card"].is_object() && stored["edited_at"].is_null(), "{stored}");
    assert!(!json!(ann.history(&stage.thread).await).to_string().contains("Are you sure?"));

    let (path, note) = (stage.private_path(), json!({"user_id": stage.ben.user, "content": "Hello"}));
    post(&ann, &path, &note).await.expect_problem(403, "forbidden");
    let to_stranger = json!({"user_id": unique("eve"), "content": "Hello"});
    post(&stage.key, &path, &to_stranger).await.expect_problem(400, "invalid_request");
    assert_eq!(stage.drain(&stage.ben, &mut his).await, Vec::<Value>::new());
}

/// The token of a slash command. Ben registers the bot's command too, and then leaves the thread.
pub(crate) async fn commands(stage: &Stage) {
    let commands = json!({"commands": [{"name": "ticket"}]});
    for device in [&stage.key, &stage.ben] {
        let _registered = call(device, &Method::PUT, "/v1/users/me/commands", &commands).await.expect(200);
    }
    let path =
        |message: &Value| format!("/v1/threads/{}/messages/{}/interaction-token", stage.thread, text(message, "id"));
    let mut phone = stage.connect(&stage.ann).await;
    let plain = path(&stage.ann.send_text(&stage.thread, "ticket").await);
    let invoked = path(&stage.ann.send_text(&stage.thread, "/ticket now").await);
    post(&stage.key, &plain, &Value::Null).await.expect_problem(403, "forbidden");
    post(&stage.ben, &invoked, &Value::Null).await.expect_problem(403, "forbidden");
    let token = post(&stage.key, &invoked, &Value::Null).await.expect(200);
    let _opened = respond(&stage.key, &token, json!({"action": "open_form", "form": form("New")})).await.expect(200);
    assert_eq!(phone.next_of("form").await["form"]["title"], "New");
    respond(&stage.key, &token, json!({"action": "delete_message"})).await.expect_problem(403, "forbidden");

    let abandoned = path(&stage.ben.send_text(&stage.thread, "/ticket").await);
    stage.leave(&stage.ben).await;
    post(&stage.key, &abandoned, &Value::Null).await.expect_problem(410, "interaction_expired");
}

/// What a latecomer, another user and a departed bot cannot do. The bot leaves the thread.
pub(crate) async fn refusals(stage: &mut Stage, latecomer: &messenger_tests::device::Device) {
    let (ann, message) = (copy(&stage.ann), stage.send_card("x").await);
    let (path, mut phone) = (stage.path(&message), stage.connect(&ann).await);
    let click = stage.click(&message).await;
    let _opened = respond(&stage.key, &click, json!({"action": "open_form", "form": form("Open")})).await.expect(200);
    let submit = submission(&phone.next_of("form").await, "fine");

    let participants = format!("/v1/threads/{}/participants", stage.thread);
    let _added = post(&ann, &participants, &json!({"user_ids": [latecomer.user]})).await.expect(200);
    stage.attempt(latecomer, &path, &approve()).await.expect_problem(403, "forbidden");
    stage.attempt(latecomer, SUBMIT, &submit).await.expect_problem(410, "interaction_expired");

    stage.leave(&stage.bot).await;
    stage.attempt(&ann, &path, &approve()).await.expect_problem(409, "bot_unavailable");
    stage.attempt(&ann, SUBMIT, &submit).await.expect_problem(409, "bot_unavailable");
    let reply = json!({"action": "private_message", "content": "Still here"});
    respond(&stage.key, &click, reply).await.expect_problem(410, "interaction_expired");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_reaches_the_bot_which_updates_and_deletes_its_message() {
    stored_messages(&mut Stage::new(&Cluster::shared()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_form_is_checked_against_its_definition_and_the_bot_decides_its_outcome() {
    forms(&mut Stage::new(&Cluster::shared()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_private_message_reaches_one_user_and_is_not_stored() {
    private_messages(&mut Stage::new(&Cluster::shared()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_private_message_does_not_overtake_those_that_wait() {
    let stage = Stage::new(&Cluster::shared()).await;
    let (path, contents) = (stage.private_path(), ["one", "two", "three", "four"]);
    let note = |content: &str| json!({"user_id": stage.ben.user, "content": content});
    for content in &contents[..3] {
        let _held = post(&stage.key, &path, &note(content)).await.expect(200);
    }
    let mut phone = stage.ben.connect().await;
    let _sent = post(&stage.key, &path, &note(contents[3])).await.expect(200);
    for content in contents {
        assert_eq!(phone.next_of("private_message").await["content"], content);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_invoked_bot_gets_the_token_of_a_slash_command() {
    commands(&Stage::new(&Cluster::shared()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_latecomer_cannot_click_and_a_bot_that_left_receives_nothing() {
    let cluster = Cluster::shared();
    refusals(&mut Stage::new(&cluster).await, &cluster.device(3, &unique("late"), "phone")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_fails_if_the_bot_does_not_acknowledge_it() {
    let mut stage = Stage::new(&Cluster::shared()).await;
    let (ann, path) = (copy(&stage.ann), stage.path(&stage.send_card("x").await));
    let ignored = json!({"block_id": "review", "element_id": "ignored"});
    stage.attempt(&ann, &path, &ignored).await.expect_problem(409, "bot_unavailable");
    // Ben has no connection.
    let offline = text(&stage.ben.send_body(&stage.thread, json!({"card": card("x")})).await, "id");
    post(&ann, &stage.path(&offline), &approve()).await.expect_problem(409, "bot_unavailable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_form_opens_on_one_device_and_a_private_message_reaches_all_unless_the_bot_is_blocked() {
    let cluster = Cluster::shared();
    let mut stage = Stage::new(&cluster).await;
    let (ann, message) = (copy(&stage.ann), stage.send_card("x").await);
    let mut phone = stage.connect(&ann).await;
    let mut laptop = stage.connect(&cluster.device(3, &ann.user, "laptop")).await;
    let click = stage.click(&message).await;
    let responses =
        [json!({"action": "open_form", "form": form("Open")}), json!({"action": "private_message", "content": "Hi"})];
    let kinds = |frames: Vec<Value>| {
        let mut kinds: Vec<String> = frames.iter().map(|frame| text(frame, "t")).collect();
        kinds.dedup();
        kinds
    };
    for response in &responses {
        let _sent = respond(&stage.key, &click, response.clone()).await.expect(200);
    }
    assert_eq!(kinds(stage.drain(&ann, &mut phone).await), ["form", "private_message"]);
    assert_eq!(kinds(stage.drain(&ann, &mut laptop).await), ["private_message"]);

    let block = format!("/v1/users/me/blocks/{}", stage.bot.user);
    let _blocked = call(&ann, &Method::PUT, &block, &Value::Null).await.expect(204);
    for response in &responses {
        let _dropped = respond(&stage.key, &click, response.clone()).await.expect(200);
    }
    let note = json!({"user_id": ann.user, "content": "Hi"});
    let _dropped = post(&stage.key, &stage.private_path(), &note).await.expect(200);
    let _unblocked = call(&ann, &Method::DELETE, &block, &Value::Null).await.expect(204);
    assert_eq!(stage.drain(&ann, &mut phone).await, Vec::<Value>::new());

    let _blocked =
        call(&stage.bot, &Method::PUT, &format!("/v1/users/me/blocks/{}", ann.user), &Value::Null).await.expect(204);
    let path = stage.path(&message);
    stage.attempt(&ann, &path, &approve()).await.expect_problem(409, "bot_unavailable");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_archived_channel_allows_a_bot_only_to_delete() {
    archived_channel(Stage::new(&Cluster::shared()).await).await;
}

/// Archives a new channel of the stage's users while a form is open.
pub(crate) async fn archived_channel(stage: Stage) {
    let Stage { ann, ben, bot, key, .. } = stage;
    let channel = json!({"type": "CHANNEL", "title": "Reviews", "participants": [bot.user]});
    let thread = text(&post(&ann, "/v1/threads", &channel).await.expect(201), "id");
    let mut stage = Stage::of([copy(&ann), ben, bot, key], thread.clone()).await;
    let message = stage.send_card("x").await;
    let (mut phone, opening) = (stage.connect(&ann).await, stage.click(&message).await);
    let _opened =
        respond(&stage.key, &opening, json!({"action": "open_form", "form": form("Ticket")})).await.expect(200);
    let shown = phone.next_of("form").await;
    let click = stage.click(&message).await;
    let archive = json!({"archived": true});
    let _archived = call(&ann, &Method::PATCH, &format!("/v1/channels/{thread}"), &archive).await.expect(200);

    for response in
        [json!({"action": "private_message", "content": "Hi"}), json!({"action": "open_form", "form": form("Open")})]
    {
        respond(&stage.key, &click, response).await.expect_problem(403, "forbidden");
    }
    let note = json!({"user_id": ann.user, "content": "Hi"});
    post(&stage.key, &stage.private_path(), &note).await.expect_problem(403, "forbidden");
    post(&ann, &stage.path(&message), &approve()).await.expect_problem(403, "forbidden");
    post(&ann, SUBMIT, &submission(&shown, "Late")).await.expect_problem(403, "forbidden");
    let webhooks = format!("/v1/threads/{thread}/incoming-webhooks");
    post(&ann, &webhooks, &json!({"name": "Alerts"})).await.expect_problem(403, "forbidden");
    let _deleted = respond(&stage.key, &click, json!({"action": "delete_message"})).await.expect(200);
}
