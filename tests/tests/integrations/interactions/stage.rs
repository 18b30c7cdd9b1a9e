//! Fixture: a bot with a realtime connection, and a readable group that it shares with two people.

use crate::threads::group_callers::call;
use http::Method;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::socket::{Next, Socket};
use messenger_tests::wait::{self, PATIENCE};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

pub const SUBMIT: &str = "/v1/interactions";
pub const RESPOND: &str = "/v1/interactions/responses";
pub const UPDATE_FORM: &str = "/v1/interactions/form-updates";

pub struct Stage {
    pub ann: Device,
    pub ben: Device,
    pub bot: Device,
    /// An API key of the bot.
    pub key: Device,
    pub thread: String,
    socket: Socket,
    /// Every interaction that the bot has received.
    pub received: Vec<Value>,
}

/// A card whose button has this value.
pub fn card(value: &str) -> Value {
    let options = json!([{"label": "Low", "value": "low"}, {"label": "High", "value": "high"}]);
    json!({"blocks": [{"type": "actions", "id": "review", "elements": [
        {"type": "button", "id": "approve", "label": "Approve", "value": value},
        {"type": "button", "id": "ignored", "label": "Ignored"},
        {"type": "menu", "id": "level", "options": options},
    ]}]})
}

/// A form with one required input, `title`, and a button.
pub fn form(title: &str) -> Value {
    json!({"title": title, "blocks": [
        {"type": "input", "id": "title", "label": "Title", "element": {"type": "text", "id": "t", "max_length": 10}},
        {"type": "actions", "id": "review", "elements": [{"type": "button", "id": "approve", "label": "More"}]},
    ]})
}

pub fn approve() -> Value {
    json!({"block_id": "review", "element_id": "approve"})
}

/// A click on the button of a form or private message.
pub fn click_in(frame: &Value) -> Value {
    json!({"state": frame["state"], "type": "click", "block_id": "review", "element_id": "approve"})
}

pub fn submission(form: &Value, title: &str) -> Value {
    json!({"state": form["state"], "type": "submit", "inputs": {"title": [title]}})
}

/// A POST that is repeated while the cluster is busy.
pub async fn post(device: &Device, path: &str, body: &Value) -> Answer {
    call(device, &Method::POST, path, body).await
}

/// Responds to an interaction. `response` has every member except the token.
pub async fn respond(by: &Device, interaction: &Value, mut response: Value) -> Answer {
    response["token"] = interaction["token"].clone();
    post(by, RESPOND, &response).await
}

pub fn create_key(cluster: &Cluster, user: &str, scopes: &str) -> String {
    let admin = format!("http://{}", cluster.admin_addr(1));
    wait::until("a key is created", PATIENCE, || {
        let output = cluster.messenger(&["key", "create", "--id", user, "--scopes", scopes, "--admin", &admin]);
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    })
}

/// The bot's first response. The submitted title selects the outcome of a form.
fn first_response(interaction: &Value) -> Option<Value> {
    let title = interaction["inputs"]["title"][0].as_str().filter(|_| interaction["type"] == "submit");
    let response = match title {
        Some("taken") => json!({"action": "form_errors", "errors": {"title": "Choose another title."}}),
        Some("replace") => json!({"action": "replace_form", "form": form("Replaced"), "metadata": "second"}),
        Some("push") => json!({"action": "push_form", "form": form("Pushed")}),
        Some("close") => json!({"action": "close_forms"}),
        _ => json!({"action": "acknowledge"}),
    };
    (interaction["action"]["element_id"] != "ignored").then_some(response)
}

impl Stage {
    /// Ann, Ben and the bot use different nodes of a cluster of three.
    pub async fn new(cluster: &Cluster) -> Self {
        let [ann, ben, bot] =
            [(1, "ann"), (3, "ben"), (2, "bot")].map(|(node, name)| cluster.device(node, &unique(name), "phone"));
        let key = create_key(cluster, &bot.user, "chat.read,chat.write");
        let key = Device::new(cluster.client_addr(3), &bot.user, "key", key);
        let thread = ann.readable_group("Reviews", &[&ben.user, &bot.user]).await;
        Self::of([ann, ben, bot, key], thread).await
    }

    pub async fn of([ann, ben, bot, key]: [Device; 4], thread: String) -> Self {
        let socket = reachable(&bot, &key, &thread).await;
        Self { ann, ben, bot, key, thread, socket, received: Vec::new() }
    }

    /// Opens a connection, and waits until other nodes can find it.
    pub async fn connect(&self, device: &Device) -> Socket {
        reachable(device, &self.key, &self.thread).await
    }

    /// Sends a card, and returns its message's id.
    pub async fn send_card(&self, value: &str) -> String {
        text(&self.bot.send_body(&self.thread, json!({"card": card(value)})).await, "id")
    }

    pub fn path(&self, message: &str) -> String {
        format!("/v1/threads/{}/messages/{message}/interactions", self.thread)
    }

    pub fn private_path(&self) -> String {
        format!("/v1/threads/{}/private-messages", self.thread)
    }

    /// Sends a user's request while the bot responds to whatever it receives.
    pub async fn attempt(&mut self, user: &Device, path: &str, body: &Value) -> Answer {
        let mut request = std::pin::pin!(post(user, path, body));
        loop {
            let interaction = tokio::select! {
                response = &mut request => return response,
                interaction = self.socket.next_of("interaction") => interaction,
            };
            if let Some(response) = first_response(&interaction) {
                let _late_or_accepted = respond(&self.key, &interaction, response).await;
            }
            self.received.push(interaction);
        }
    }

    /// Returns the result of a request that must reach the bot, and the interaction. A slow machine can miss the bot's deadline,
    /// so the request is then repeated.
    pub async fn interact(&mut self, user: &Device, path: &str, body: &Value) -> (Value, Value) {
        let since = Instant::now();
        loop {
            let response = self.attempt(user, path, body).await;
            if response.json()["code"] != "bot_unavailable" || since.elapsed() > PATIENCE {
                let result = response.expect(200);
                let interaction = self.received.iter().find(|it| it["id"] == result["id"]).cloned();
                return (result, interaction.expect("the bot received the interaction"));
            }
        }
    }

    /// Ann clicks "Approve" on a stored message. Returns the interaction.
    pub async fn click(&mut self, message: &str) -> Value {
        let (ann, path) = (copy(&self.ann), self.path(message));
        self.interact(&ann, &path, &approve()).await.1
    }

    /// Returns the forms and private messages that a connection has received so far.
    pub async fn drain(&self, user: &Device, socket: &mut Socket) -> Vec<Value> {
        let marker = json!({"user_id": user.user, "content": "marker"});
        let id = post(&self.key, &self.private_path(), &marker).await.expect(200)["id"].take();
        let mut frames = Vec::new();
        loop {
            let frame = socket.next().await;
            if frame["id"] == id {
                return frames;
            }
            if frame["t"] == "form" || (frame["t"] == "private_message" && frame["content"] != "marker") {
                frames.push(frame);
            }
        }
    }

    /// Removes a member, who leaves by their own request.
    pub async fn leave(&self, member: &Device) {
        let path = format!("/v1/threads/{}/participants/{}", self.thread, member.user);
        let _left = call(member, &Method::DELETE, &path, &Value::Null).await.expect(204);
    }
}

pub fn copy(device: &Device) -> Device {
    device.at(device.http.addr())
}

async fn reachable(device: &Device, key: &Device, thread: &str) -> Socket {
    let (mut socket, since) = (device.connect().await, Instant::now());
    socket.catch_up().await;
    let (path, marker) =
        (format!("/v1/threads/{thread}/private-messages"), json!({"user_id": device.user, "content": "marker"}));
    loop {
        let _sent = post(key, &path, &marker).await.expect(200);
        while let Next::Frame(frame) = socket.next_within(Duration::from_millis(200)).await {
            if frame["t"] == "private_message" {
                return socket;
            }
        }
        assert!(since.elapsed() < PATIENCE, "the connection of {} was not registered", device.user);
    }
}
