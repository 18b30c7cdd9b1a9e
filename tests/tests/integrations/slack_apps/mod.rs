//! Slack apps through real nodes: their management, the Events API, Socket Mode, commands and interactions.

mod commands;
mod events;
mod management;
mod socket_mode;
pub(crate) mod surfaces;
mod workspace;

use crate::moderation::administration::with_role;
use messenger_tests::accounts::username;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, text, unique};
use messenger_tests::http::Answer;
use messenger_tests::wait::eventually;
use serde_json::{Value, json};
use std::sync::Arc;

const APPS: &str = "/v1/admin/slack-apps";

/// A manifest with a new bot name. Without a URL, the app uses Socket Mode.
pub(crate) fn manifest(url: Option<&str>, events: &[&str]) -> Value {
    json!({
        "display_information": { "name": "Deploy" },
        "features": {
            "bot_user": { "display_name": username("bot") },
            "slash_commands": [{ "command": "/deploy", "url": url.map(|url| format!("{url}/commands")) }],
        },
        "oauth_config": { "scopes": { "bot": ["chat:write", "commands"] } },
        "settings": {
            "event_subscriptions": { "request_url": url.map(|url| format!("{url}/events")), "bot_events": events },
            "interactivity": { "is_enabled": true, "request_url": url.map(|url| format!("{url}/actions")) },
            "socket_mode_enabled": url.is_none(),
        },
    })
}

/// Allows a node to send requests to apps on this machine.
pub(crate) fn allow_loopback(cluster: &Cluster, node: u16) {
    let allowed = "allowed_hosts = ['127.0.0.1']".parse::<toml::Table>().expect("TOML");
    cluster.reload(node, |table| drop(table.insert("webhooks".into(), allowed.into())));
}

/// Calls a method of the Web API through a node, and repeats it while the cluster is unavailable.
async fn call(cluster: &Cluster, node: u16, token: &str, (method, args): (&str, Value)) -> Value {
    let (app, path) =
        (Device::new(cluster.client_addr(node), "app", "app", token.to_owned()), format!("/slack/api/{method}"));
    let attempt = async || Some(app.post(&path, &[], &args).await).filter(|response| response.status != 503);
    eventually(method, attempt).await.expect(200)
}

/// An app whose bot is in a readable group with Ann.
struct Installed {
    cluster: Arc<Cluster>,
    admin: Device,
    /// The path of the app.
    path: String,
    bot: String,
    credentials: Value,
    ann: Device,
    thread: String,
}

impl Installed {
    async fn new(manifest: &Value) -> Self {
        Self::on(Cluster::shared(), manifest).await
    }

    async fn on(cluster: Arc<Cluster>, manifest: &Value) -> Self {
        let admin = with_role(&cluster, "admin").await;
        let mut created = admin.post(APPS, &[], &json!({ "manifest": manifest.to_string() })).await.expect(201);
        let (bot, ann) = (text(&created["app"], "bot_user_id"), cluster.device(1, &unique("ann"), "phone"));
        let (path, thread) =
            (format!("{APPS}/{}", text(&created["app"], "id")), ann.readable_group("Releases", &[&bot]).await);
        let app = Self { cluster, admin, path, bot, credentials: created["credentials"].take(), ann, thread };
        assert_eq!(app.call("auth.test", json!({})).await["ok"], true);
        app
    }

    /// Calls a method with the bot token, through another node than Ann's.
    async fn call(&self, method: &str, args: Value) -> Value {
        call(&self.cluster, 2, &text(&self.credentials, "bot_token"), (method, args)).await
    }

    async fn mention(&self, words: &str) -> Value {
        let content = format!("@[Deploy]({}) {words}", self.bot);
        self.ann.send_body(&self.thread, json!({ "content": content, "mentions": [self.bot] })).await
    }

    /// Sends numbered messages in one request, more than a leader chains at once, and returns their texts.
    async fn burst(&self) -> Vec<String> {
        let texts: Vec<String> = (0..40).map(|number| format!("n{number}")).collect();
        let item =
            |it: &String| json!({ "idempotency_key": it, "client_seq": self.ann.next_client_seq(), "content": it });
        let body = json!({ "items": texts.iter().map(item).collect::<Value>() });
        let sent = self.ann.post(&format!("/v1/threads/{}/messages/batch", self.thread), &[], &body).await;
        assert!(sent.status.is_success(), "{}", sent.json());
        texts
    }

    /// Posts to a `response_url`.
    async fn respond(&self, url: &str, body: &Value) -> Answer {
        let path = url.strip_prefix(&format!("http://{}", self.cluster.client_addr(2))).expect("the URL of auth.test");
        Device::new(self.cluster.client_addr(3), "app", "app", "none".into()).post(path, &[], body).await
    }

    /// Deletes the app, because the cluster is shared and its registry is limited.
    async fn delete(&self) {
        let _ = self.admin.delete(&self.path).await.expect(204);
    }
}
