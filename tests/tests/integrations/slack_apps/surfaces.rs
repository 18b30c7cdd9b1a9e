//! The Home tab, shortcuts, pickers and assistant threads of an app, and who can reach them.

use super::socket_mode::{AppSocket, plain};
use super::{Installed, manifest};
use crate::integrations::interactions::stage::create_key;
use crate::integrations::slack_api::channel_id;
use crate::organization::guests::invited_guest;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};

/// The manifest of an app in Socket Mode that has every surface.
pub(crate) fn full_manifest(events: &[&str]) -> Value {
    let mut manifest = manifest(None, events);
    manifest["oauth_config"]["scopes"]["bot"] = json!(["chat:write", "assistant:write", "im:history"]);
    manifest["features"]["app_home"] = json!({ "home_tab_enabled": true });
    manifest["features"]["assistant_view"] = json!({ "assistant_description": "Answers questions" });
    manifest["features"]["shortcuts"] = json!([
        { "type": "global", "name": "New ticket", "callback_id": "new" },
        { "type": "message", "name": "File this", "callback_id": "file" },
    ]);
    manifest
}

pub(crate) async fn direct(user: &Device, bot: &str) -> String {
    let new = json!({ "type": "1_TO_1", "encryption": "server", "participants": [bot] });
    text(&user.post("/v1/threads", &[], &new).await.expect(201), "id")
}

pub(crate) async fn post(user: &Device, thread: &str, route: &str, body: Value) -> Answer {
    user.post(&format!("/v1/threads/{thread}/{route}"), &[], &body).await
}

async fn interact(user: &Device, body: Value) -> Answer {
    user.post("/v1/interactions", &[], &body).await
}

async fn connected(events: &[&str]) -> (Installed, AppSocket) {
    connected_with(&full_manifest(events)).await
}

async fn connected_with(manifest: &Value) -> (Installed, AppSocket) {
    let app = Installed::new(manifest).await;
    let mut socket = AppSocket::open(&app, &AppSocket::url(&app).await).await.expect("a connection");
    socket.next_of("hello").await;
    (app, socket)
}

/// Acknowledges events up to the first that has this member, and returns that event.
async fn event_with(socket: &mut AppSocket, (name, value): (&str, &str)) -> Value {
    loop {
        let event = socket.handle("events_api", Value::Null).await["event"].take();
        if event[name] == value {
            return event;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_home_tab_is_stored_for_one_user_and_its_clicks_reach_the_app() {
    let (app, mut socket) = connected(&["app_home_opened"]).await;
    let (ann, thread) = (&app.ann, direct(&app.ann, &app.bot).await);
    let home = async |user: &Device, thread: &str| user.get(&format!("/v1/threads/{thread}/app-home")).await;
    let open = || post(ann, &thread, "app-events", json!({ "type": "home_opened" }));
    let (opened, event) = tokio::join!(open(), event_with(&mut socket, ("tab", "home")));
    assert_eq!(json!([opened.expect(200)["acknowledged"], event["view"]]), json!([true, null]));

    let picker = json!({ "type": "users_select", "action_id": "owner", "initial_user": event["user"] });
    let blocks = json!([{ "type": "actions", "block_id": "b", "elements": [picker] }]);
    let view = json!({ "type": "home", "private_metadata": "for the app", "blocks": blocks });
    let published = app.call("views.publish", json!({ "user_id": event["user"], "view": view })).await["view"].take();
    assert_eq!(published["blocks"], blocks);
    let shown = home(ann, &thread).await.expect(200);
    assert_eq!(shown["blocks"][0]["elements"][0]["initial"], json!([ann.user]));
    assert!(!shown.to_string().contains("for the app"));
    assert_eq!(tokio::join!(open(), event_with(&mut socket, ("tab", "home"))).1["view"], published);

    let click = json!({ "state": shown["state"], "type": "click", "block_id": "b", "element_id": "owner", "values": [ann.user] });
    let (clicked, payload) = tokio::join!(interact(ann, click.clone()), socket.handle("interactive", Value::Null));
    assert_eq!(clicked.status, 200);
    assert_eq!((&payload["view"], &payload["actions"][0]["selected_user"]), (&published, &event["user"]));
    interact(ann, json!({ "state": shown["state"], "type": "submit" })).await.expect_problem(400, "invalid_request");
    interact(&app.admin, click).await.expect_problem(410, "interaction_expired");
    assert_eq!(home(&app.admin, &direct(&app.admin, &app.bot).await).await.expect(200)["state"], Value::Null);

    let view = json!({ "type": "home", "blocks": [{ "type": "divider" }] });
    assert_eq!(app.call("views.update", json!({ "view_id": published["id"], "view": view })).await["ok"], true);
    assert_eq!(home(ann, &thread).await.expect(200)["blocks"], view["blocks"]);
    let unknown = app.call("views.publish", json!({ "user_id": "U0ABCDEF123", "view": view })).await;
    assert_eq!(unknown["error"], "user_not_found");
    app.delete().await;
    home(ann, &thread).await.expect_problem(404, "not_found");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shortcut_opens_a_form_with_pickers_where_the_bot_is_no_member() {
    let (app, mut socket) = connected(&[]).await;
    let (ann, thread) = (&app.ann, app.ann.readable_group("Plans", &[&app.admin.user]).await);
    let mut phone = ann.connect().await;
    phone.catch_up().await;
    let message = app.admin.send_text(&thread, "Disk full").await;
    let run = |name: &str, id: &Value| {
        post(ann, &thread, "shortcuts", json!({ "bot_id": app.bot, "callback_id": name, "message_id": id }))
    };
    let (filed, payload) = tokio::join!(run("file", &message["id"]), socket.handle("interactive", Value::Null));
    assert_eq!(filed.status, 204);
    assert_eq!(json!([payload["type"], payload["message"]["text"]]), json!(["message_action", "Disk full"]));
    let reply = json!({ "text": "Filed", "replace_original": true });
    let _ = app.respond(&text(&payload, "response_url"), &reply).await.expect(200);
    assert_eq!(phone.next_of("private_message").await["content"], "Filed");
    run("file", &Value::Null).await.expect_problem(404, "not_found");

    let (_, payload) = tokio::join!(run("new", &Value::Null), socket.handle("interactive", Value::Null));
    assert_eq!(json!([payload["type"], payload["callback_id"], payload["channel"]]), json!(["shortcut", "new", null]));
    let blocks = [("who", "multi_users_select"), ("where", "conversations_select"), ("when", "datetimepicker")].map(|(id, kind)| {
        json!({ "type": "input", "block_id": id, "label": plain(id), "element": { "type": kind, "action_id": "a" } })
    });
    let view = json!({ "type": "modal", "title": plain("Ticket"), "blocks": blocks });
    assert_eq!(app.call("views.open", json!({ "trigger_id": payload["trigger_id"], "view": view })).await["ok"], true);
    let form = phone.next_of("form").await;
    let submit = |place: &str| {
        let inputs = json!({ "who": [ann.user], "where": [place], "when": ["2027-01-15T08:00:00Z"] });
        interact(ann, json!({ "state": form["state"], "type": "submit", "inputs": inputs }))
    };
    for hidden in [app.admin.readable_group("Board", &[&app.bot]).await, ann.group("Secret", &[&app.bot]).await] {
        assert!(submit(&hidden).await.expect(200)["errors"]["where"].is_string());
    }
    let (result, submitted) = tokio::join!(submit(&app.thread), socket.handle("interactive", Value::Null));
    assert_eq!(result.expect(200)["result"], "accepted");
    let expected = json!({
        "who": { "a": { "type": "multi_users_select", "selected_users": [payload["user"]["id"]] } },
        "where": { "a": { "type": "conversations_select", "selected_conversation": channel_id(&app.thread) } },
        "when": { "a": { "type": "datetimepicker", "selected_date_time": 1_800_000_000 } },
    });
    assert_eq!(submitted["view"]["state"]["values"], expected);
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_direct_message_to_an_assistant_is_in_a_thread() {
    let (app, mut socket) = connected(&["assistant_thread_started", "message.im"]).await;
    let (ann, thread) = (&app.ann, direct(&app.ann, &app.bot).await);
    let mut phone = ann.connect().await;
    phone.catch_up().await;
    let start = |context: &str| {
        post(ann, &thread, "app-events", json!({ "type": "assistant_started", "context_thread_id": context }))
    };
    start(&app.admin.readable_group("Board", &[&app.bot]).await).await.expect_problem(400, "invalid_request");
    let (started, event) =
        tokio::join!(start(&app.thread), event_with(&mut socket, ("type", "assistant_thread_started")));
    let (root, details) = (text(&started.expect(200), "root_id"), &event["assistant_thread"]);
    assert_eq!(details["context"]["channel_id"], channel_id(&app.thread));
    for (method, member, value) in [
        ("setStatus", "status", json!("is thinking")),
        ("setSuggestedPrompts", "prompts", json!([{ "title": "Help", "message": "What can you do?" }])),
        ("setTitle", "title", json!("Release notes")),
    ] {
        let args = json!({ "channel_id": details["channel_id"], "thread_ts": details["thread_ts"], member: value });
        assert_eq!(app.call(&format!("assistant.threads.{method}"), args).await, json!({ "ok": true }));
        let frame = phone.next_of("assistant").await;
        assert_eq!(json!([frame["root_id"], frame[member]]), json!([root, value]));
    }
    let args = json!({ "channel": details["channel_id"], "ts": details["thread_ts"] });
    let first = app.call("conversations.replies", args).await["messages"][0].take();
    assert_eq!(json!([first["subtype"], first["text"]]), json!(["assistant_app_thread", "Release notes"]));

    let _ = ann.send_text(&thread, "Hello").await;
    let event = event_with(&mut socket, ("text", "Hello")).await;
    assert_eq!(event["thread_ts"], event["ts"]);
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_agent_has_prompts_without_a_thread_a_context_and_sessions() {
    let mut manifest = manifest(None, &["app_context_changed", "message.im"]);
    manifest["oauth_config"]["scopes"]["bot"] = json!(["chat:write", "assistant:write", "im:history"]);
    manifest["features"]["agent_view"] = json!({ "agent_description": "Plans trips" });
    let (app, mut socket) = connected_with(&manifest).await;
    let (ann, thread) = (&app.ann, direct(&app.ann, &app.bot).await);
    let listed = eventually("the app is listed", async || {
        let apps = ann.get("/v1/slack-apps").await.expect(200)["apps"].take();
        apps.as_array()?.iter().find(|it| it["bot_id"] == app.bot).cloned()
    })
    .await;
    assert_eq!(json!([listed["is_agent"], listed["description"]]), json!([true, "Plans trips"]));
    let mut phone = ann.connect().await;
    phone.catch_up().await;

    let root = ann.send_text(&thread, "Hello").await;
    let event = event_with(&mut socket, ("text", "Hello")).await;
    assert_eq!(event.get("thread_ts"), None);
    let prompts = json!([{ "title": "Help", "message": "What can you do?" }]);
    let args = json!({ "channel_id": event["channel"], "title": "Try", "prompts": prompts });
    assert_eq!(app.call("assistant.threads.setSuggestedPrompts", args).await, json!({ "ok": true }));
    let frame = phone.next_of("app_prompts").await;
    assert_eq!(json!([frame["thread_id"], frame["title"], frame["prompts"]]), json!([thread, "Try", prompts]));
    let in_group = json!({ "channel_id": channel_id(&app.thread), "prompts": prompts });
    let rejected = app.call("assistant.threads.setSuggestedPrompts", in_group).await;
    assert_eq!(rejected["error"], "method_not_supported_for_channel_type");

    for (method, member, value, shown) in [
        ("setStatus", "status", "processing", "is working…"),
        ("rename", "title", "Lisbon", "Lisbon"),
        ("setStatus", "status", "active", ""),
    ] {
        let args = json!({ "channel_id": event["channel"], "thread_ts": event["ts"], member: value });
        assert_eq!(app.call(&format!("agents.sessions.{method}"), args).await[member], value);
        let frame = phone.next_of("assistant").await;
        assert_eq!(json!([frame["root_id"], frame[member]]), json!([root["id"], shown]));
    }
    let context = json!({ "type": "context_changed", "root_id": root["id"], "context_thread_id": app.thread });
    let (_, changed) = tokio::join!(
        post(ann, &thread, "app-events", context),
        event_with(&mut socket, ("type", "app_context_changed"))
    );
    assert_eq!(changed["context"]["entities"][0]["value"], channel_id(&app.thread));
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_view_is_updated_by_its_external_id_unless_several_users_have_it() {
    let (app, mut socket) = connected(&[]).await;
    let (ann, thread) = (&app.ann, direct(&app.ann, &app.bot).await);
    let mut phone = ann.connect().await;
    phone.catch_up().await;
    let modal = |name: &str, title: &str| json!({ "type": "modal", "external_id": name, "title": plain(title), "submit": plain("Next"), "blocks": [{ "type": "divider" }] });
    let update = |name: &str, view: Value| app.call("views.update", json!({ "external_id": name, "view": view }));
    let shortcut = json!({ "bot_id": app.bot, "callback_id": "new" });
    let (_, payload) =
        tokio::join!(post(ann, &thread, "shortcuts", shortcut.clone()), socket.handle("interactive", Value::Null));
    let opened =
        app.call("views.open", json!({ "trigger_id": payload["trigger_id"], "view": modal("a", "Wait") })).await;
    phone.next_of("form").await;
    assert_eq!(update("a", modal("a", "Ready")).await["view"]["id"], opened["view"]["id"]);
    let form = phone.next_of("form").await;
    assert_eq!(
        json!([form["op"], form["id"], form["form"]["title"]]),
        json!(["update", opened["view"]["id"], "Ready"])
    );
    assert_eq!(update("unknown", modal("a", "No")).await["error"], "not_found");

    let push = json!({ "response_action": "push", "view": modal("b", "Second") });
    let submit = interact(ann, json!({ "state": form["state"], "type": "submit" }));
    let pushed = tokio::join!(submit, socket.handle("interactive", push)).0.expect(200);
    assert_eq!(update("b", modal("b", "Third")).await["view"]["id"], text(&pushed["form"], "id"));

    let home = |blocks: Value| json!({ "type": "home", "external_id": "home", "blocks": blocks });
    let first = home(json!([{ "type": "header", "text": plain("Tickets") }]));
    assert_eq!(app.call("views.publish", json!({ "user_id": payload["user"]["id"], "view": first })).await["ok"], true);
    assert_eq!(update("home", home(json!([{ "type": "divider" }]))).await["ok"], true);
    let shown = ann.get(&format!("/v1/threads/{thread}/app-home")).await.expect(200);
    assert_eq!(shown["blocks"], json!([{ "type": "divider" }]));

    let other = direct(&app.admin, &app.bot).await;
    let (_, payload) =
        tokio::join!(post(&app.admin, &other, "shortcuts", shortcut), socket.handle("interactive", Value::Null));
    let args = json!({ "trigger_id": payload["trigger_id"], "view": modal("a", "Wait") });
    assert_eq!(app.call("views.open", args).await["ok"], true);
    assert_eq!(update("a", modal("a", "For Ann")).await["error"], "duplicate_external_id");
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn guests_keys_blocks_and_encryption_limit_who_reaches_an_app() {
    let (app, mut socket) = connected(&[]).await;
    let channel = json!({ "type": "CHANNEL", "title": unique("shared"), "visibility": "public" });
    let shared = text(&app.admin.post("/v1/threads", &[], &channel).await.expect(201), "id");
    let guest = invited_guest(&app.cluster, &app.admin, &[&shared]).await;
    let lists = async |user: &Device| user.get("/v1/slack-apps").await.expect(200).to_string().contains(&app.bot);
    let run = async |user: &Device, thread: &str| {
        post(user, thread, "shortcuts", json!({ "bot_id": app.bot, "callback_id": "new" })).await
    };
    eventually("the app is listed", async || lists(&app.ann).await.then_some(())).await;
    assert!(!lists(&guest).await);
    run(&guest, &shared).await.expect_problem(404, "not_found");
    let _ = post(&app.admin, &shared, "participants", json!({ "user_ids": [app.bot] })).await.expect(200);
    assert!(lists(&guest).await);
    assert_eq!(tokio::join!(run(&guest, &shared), socket.handle("interactive", Value::Null)).0.status, 204);

    let blocks =
        json!([{ "type": "actions", "block_id": "b", "elements": [{ "type": "users_select", "action_id": "a" }] }]);
    assert_eq!(
        app.call("chat.postMessage", json!({ "channel": channel_id(&shared), "blocks": blocks })).await["ok"],
        true
    );
    let route = format!("messages/{}/interactions", text(&guest.history(&shared).await[0], "id"));
    let pick =
        |user: &str| post(&guest, &shared, &route, json!({ "block_id": "b", "element_id": "a", "values": [user] }));
    pick(&app.ann.user).await.expect_problem(400, "invalid_request");
    assert_eq!(tokio::join!(pick(&app.admin.user), socket.handle("interactive", Value::Null)).0.status, 200);

    for scope in ["chat.read", "chat.write"] {
        let key = create_key(&app.cluster, &app.ann.user, scope);
        let key = Device::new(app.cluster.client_addr(1), &app.ann.user, "key", key);
        run(&key, &app.thread).await.expect_problem(403, "missing_scope");
        post(&key, &app.thread, "app-events", json!({ "type": "home_opened" }))
            .await
            .expect_problem(403, "missing_scope");
    }
    run(&app.ann, &app.ann.one_to_one(&app.bot).await).await.expect_problem(404, "not_found");
    let _ = app.ann.put(&format!("/v1/users/me/blocks/{}", app.bot), &json!({})).await.expect(204);
    run(&app.ann, &app.thread).await.expect_problem(404, "not_found");
    app.delete().await;
}
