//! Socket Mode, with a command, a button and a form.

use super::{Installed, call, manifest};
use futures_util::{SinkExt, StreamExt};
use messenger_tests::device::text;
use messenger_tests::wait::PATIENCE;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::{Error, Message};

pub(super) struct AppSocket(WebSocketStream<TcpStream>);

impl AppSocket {
    /// Requests a URL from node 2.
    pub(super) async fn url(app: &Installed) -> String {
        let token = text(&app.credentials, "app_token");
        text(&call(&app.cluster, 2, &token, ("apps.connections.open", json!({}))).await, "url")
    }

    /// Connects to node 3, which is neither the node of the URL nor Ann's.
    pub(super) async fn open(app: &Installed, url: &str) -> Result<Self, Error> {
        let stream = TcpStream::connect(app.cluster.client_addr(3)).await?;
        Ok(Self(tokio_tungstenite::client_async(url, stream).await?.0))
    }

    pub(super) async fn next_of(&mut self, kind: &str) -> Value {
        loop {
            let message = tokio::time::timeout(PATIENCE, self.0.next()).await.expect("a message in time");
            if let Message::Text(text) = message.expect("an open socket").expect("a valid message") {
                let envelope: Value = serde_json::from_str(&text).expect("JSON");
                if envelope["type"] == kind {
                    return envelope;
                }
            }
        }
    }

    /// Acknowledges the next envelope of a kind with `response`, and returns its payload.
    pub(super) async fn handle(&mut self, kind: &str, response: Value) -> Value {
        let mut envelope = self.next_of(kind).await;
        let acknowledgement = json!({ "envelope_id": envelope["envelope_id"], "payload": response });
        self.0.send(Message::text(acknowledgement.to_string())).await.expect("an open socket");
        envelope["payload"].take()
    }
}

pub(super) fn plain(text: &str) -> Value {
    json!({ "type": "plain_text", "text": text })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backlog_arrives_in_order_although_some_events_are_not_acknowledged() {
    let app = Installed::new(&manifest(None, &["message.groups"])).await;
    let sent = app.burst().await;
    let mut socket = AppSocket::open(&app, &AppSocket::url(&app).await).await.expect("a connection");
    let mut arrived = Vec::new();
    while arrived.len() < sent.len() {
        let payload = if arrived.len() < 3 {
            let mut envelope = socket.next_of("events_api").await;
            assert_eq!(envelope["retry_attempt"], 0, "an event waited for the time limit of the previous one");
            envelope["payload"].take()
        } else {
            socket.handle("events_api", Value::Null).await
        };
        let new = Some(text(&payload["event"], "text")).filter(|it| !arrived.contains(it));
        arrived.extend(new);
    }
    assert_eq!(arrived, sent);
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_wait_for_a_connection_which_ends_with_its_token() {
    let app = Installed::new(&manifest(None, &["app_mention"])).await;
    let _ignored = app.ann.send_text(&app.thread, "not for the bot").await;
    let _waiting = app.mention("are you there?").await;
    let url = AppSocket::url(&app).await;
    let is_rejected = |result| matches!(result, Err(Error::Http(response)) if response.status() == 401);
    assert!(is_rejected(AppSocket::open(&app, &url.replace("ticket=", "ticket=AAAA")).await));

    let mut socket = AppSocket::open(&app, &url).await.expect("a connection");
    socket.next_of("hello").await;
    let event = socket.handle("events_api", Value::Null).await["event"].take();
    assert!(event["type"] == "app_mention" && text(&event, "text").ends_with("are you there?"), "{event}");

    let _ = app.admin.post(&format!("{}/credentials", app.path), &[], &json!({})).await.expect(200);
    assert_eq!(socket.next_of("disconnect").await["reason"], "link_disabled");
    assert!(is_rejected(AppSocket::open(&app, &url).await));
    app.delete().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_posts_a_button_that_opens_a_form() {
    let app = Installed::new(&manifest(None, &[])).await;
    let mut socket = AppSocket::open(&app, &AppSocket::url(&app).await).await.expect("a connection");
    socket.next_of("hello").await;
    let mut phone = app.ann.connect().await;
    phone.catch_up().await;

    let _ = app.ann.send_text(&app.thread, "/deploy web").await;
    let command = socket.handle("slash_commands", Value::Null).await;
    assert_eq!((&command["command"], &command["text"]), (&json!("/deploy"), &json!("web")));
    let button = json!({ "type": "button", "action_id": "go", "text": plain("Go"), "value": "web" });
    let blocks = json!([{ "type": "actions", "block_id": "row", "elements": [button] }]);
    let public = json!({ "response_type": "in_channel", "text": "Deploy?", "blocks": blocks, "channel": "ignored" });
    let _ = app.respond(&text(&command, "response_url"), &public).await.expect(200);
    let history = app.ann.history(&app.thread).await;
    let message = text(history.iter().find(|it| it["content"] == "Deploy?").expect("the bot's message"), "id");

    let path = format!("/v1/threads/{}/messages/{message}/interactions", app.thread);
    let body = json!({ "block_id": "row", "element_id": "go" });
    let (result, click) = tokio::join!(app.ann.post(&path, &[], &body), socket.handle("interactive", Value::Null));
    assert_eq!(result.expect(200)["result"], "accepted");
    let found =
        json!([click["type"], click["user"]["id"], click["actions"][0]["action_id"], click["actions"][0]["value"]]);
    assert_eq!(found, json!(["block_actions", command["user_id"], "go", "web"]));

    let element = json!({ "type": "plain_text_input", "action_id": "text" });
    let view = json!({
        "type": "modal", "title": plain("Deploy"), "submit": plain("Start"), "callback_id": "start", "private_metadata": "top secret",
        "blocks": [{ "type": "input", "block_id": "why", "label": plain("Reason"), "element": element }],
    });
    let forged = app.call("views.open", json!({ "trigger_id": "1.2.3", "view": view })).await;
    assert_eq!(forged["error"], "expired_trigger_id");
    let opened = app.call("views.open", json!({ "trigger_id": click["trigger_id"], "view": view.to_string() })).await;
    let form = phone.next_of("form").await;
    assert!(form["id"] == opened["view"]["id"] && !form.to_string().contains("top secret"), "{form}");

    let body = json!({ "state": form["state"], "type": "submit", "inputs": { "why": ["a fix"] } });
    let errors = json!({ "response_action": "errors", "errors": { "why": "Say more." } });
    let (result, submission) =
        tokio::join!(app.ann.post("/v1/interactions", &[], &body), socket.handle("interactive", errors));
    assert_eq!(result.expect(200)["errors"], json!({ "why": "Say more." }));
    let view = &submission["view"];
    let found = json!([view["callback_id"], view["private_metadata"], view["state"]["values"]["why"]["text"]["value"]]);
    assert_eq!(found, json!(["start", "top secret", "a fix"]));

    let (url, replacement) = (text(&click, "response_url"), json!({ "replace_original": true, "text": "Deployed" }));
    assert_eq!(
        app.respond(&url.replace("token=", "token=AAAA"), &replacement).await.expect(410)["error"],
        "expired_url"
    );
    let _ = app.respond(&url, &replacement).await.expect(200);
    assert_eq!(app.ann.get(&format!("/v1/messages/{message}")).await.expect(200)["content"], "Deployed");
    let _ = app.admin.post(&format!("{}/credentials", app.path), &[], &json!({})).await.expect(200);
    assert_eq!(app.respond(&url, &replacement).await.expect(401)["error"], "token_revoked");
    app.delete().await;
    assert_eq!(app.respond(&url, &replacement).await.expect(401)["error"], "token_revoked");
}
