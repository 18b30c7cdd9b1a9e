//! Tests of Slack's Web API. The tests with Slack's own libraries are in `interop`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod callers;
mod conversations;
mod messages;
mod people;
mod posts;

use crate::moderation::administration::with_role;
use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text};
use messenger_tests::http::{Answer, Http};
use serde_json::{Value, json};

const SCOPES: &[&str] = &[
    "assistant:write",
    "channels:history",
    "channels:join",
    "channels:manage",
    "channels:read",
    "chat:write",
    "chat:write.customize",
    "files:read",
    "files:write",
    "groups:history",
    "groups:read",
    "groups:write",
    "im:history",
    "im:read",
    "im:write",
    "mpim:history",
    "mpim:read",
    "mpim:write",
    "pins:read",
    "pins:write",
    "reactions:read",
    "reactions:write",
    "team:read",
    "usergroups:read",
    "users.profile:read",
    "users:read",
    "users:read.email",
];

pub(crate) fn manifest(name: &str, scopes: &[&str]) -> Value {
    json!({
        "display_information": {"name": name},
        "features": {"bot_user": {"display_name": name}},
        "oauth_config": {"scopes": {"bot": scopes}},
        "settings": {"socket_mode_enabled": true},
    })
}

/// A Slack app, as a client of the first node.
pub(crate) struct App {
    pub(crate) id: String,
    /// The bot's user id in our API.
    pub(crate) user: String,
    pub(crate) token: String,
    pub(crate) credentials: Value,
    http: Http,
}

impl App {
    pub(crate) async fn create(cluster: &Cluster, admin: &Device, manifest: &Value) -> Self {
        let created =
            admin.post("/v1/admin/slack-apps", &[], &json!({"manifest": manifest.to_string()})).await.expect(201);
        let (app, credentials) = (&created["app"], created["credentials"].clone());
        let (token, http) = (text(&credentials, "bot_token"), Http::new(cluster.client_addr(1)));
        Self { id: text(app, "id"), user: text(app, "bot_user_id"), token, credentials, http }
    }

    async fn request(&self, method: Method, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        self.http.request(method, path, headers, body.to_owned()).await.expect("a response")
    }

    async fn call_with(&self, token: &str, method: &str, args: &Value) -> Answer {
        let headers = [("authorization", &*format!("Bearer {token}")), ("content-type", "application/json")];
        self.request(Method::POST, &format!("/slack/api/{method}"), &headers, &args.to_string()).await
    }

    pub(crate) async fn ok(&self, method: &str, args: Value) -> Value {
        let response = self.call_with(&self.token, method, &args).await.expect(200);
        assert_eq!(response["ok"], true, "{method}: {response}");
        response
    }

    async fn fails(&self, method: &str, args: Value, error: &str) -> Value {
        let response = self.call_with(&self.token, method, &args).await.expect(200);
        assert_eq!((&response["ok"], &response["error"]), (&json!(false), &json!(error)), "{method}: {response}");
        response
    }

    /// Reads all pages of a list.
    async fn all(&self, method: &str, mut args: Value, list: &str) -> Vec<Value> {
        let mut items = Vec::new();
        loop {
            let page = self.ok(method, args.clone()).await;
            items.extend(page[list].as_array().unwrap().iter().cloned());
            args["cursor"] = page["response_metadata"]["next_cursor"].clone();
            if args["cursor"] == "" {
                return items;
            }
        }
    }
}

/// A separate cluster, because apps are in the registry of webhooks, with an admin and an app that has every scope.
async fn workspace() -> (Cluster, Device, App) {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let admin = with_role(&cluster, "admin").await;
    let app = App::create(&cluster, &admin, &manifest("helper", SCOPES)).await;
    (cluster, admin, app)
}

/// The Slack id of a thread, as a new app receives it.
pub(crate) fn channel_id(thread: &str) -> String {
    let number = u128::from_str_radix(&thread.replace('-', ""), 16).unwrap();
    let digit = |place: u32| char::from_digit((number / 36_u128.pow(place) % 36) as u32, 36).unwrap();
    format!("C{}", (0..25).rev().map(digit).collect::<String>().to_uppercase())
}

/// The Slack id of an account.
fn user_id(user: &str) -> String {
    format!("U0{}", user[1..].to_uppercase())
}

fn each<'a>(items: &'a [Value], member: &str) -> Vec<&'a str> {
    items.iter().map(|item| item[member].as_str().unwrap()).collect()
}

async fn public_channel(creator: &Device, title: &str) -> String {
    let body = json!({"type": "CHANNEL", "title": title, "visibility": "public"});
    text(&creator.post("/v1/threads", &[], &body).await.expect(201), "id")
}
