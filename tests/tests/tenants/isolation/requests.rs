//! A request for each operation in the API description, with placeholders for the victim's ids.

use super::victim::{Ids, Victim};
use crate::messages::later::in_seconds;
use crate::tenants::{Caller, Checks};
use messenger_tests::device::{text, unique};
use messenger_tests::http::Answer;
use serde_json::{Value, json};

/// The path parameters that identify nothing in a tenant.
const CONSTANTS: [(&str, &str); 8] = [
    ("{emoji}", "x"),
    ("{preview_id}", "1"),
    ("{provider}", "google"),
    ("{app_id}", "A0000000000000001"),
    ("{factor_id}", "00000000000000000000000000000000"),
    ("{group_id}", "00000000000000000000000000000000"),
    ("{account_invite_id}", "00000000000000000000000000000001"),
    ("{client_id}", "app-00000000000000000000000000000001"),
];

/// The operations that end the caller's access.
const FINAL: [&str; 3] = ["deleteMe", "logout", "eraseTenant"];

pub(super) struct Request {
    /// The operation's id. It is empty for a further input of an operation.
    pub(super) id: String,
    /// The method, the path and the query.
    pub(super) line: String,
    /// A tenant's user or backend may call it.
    pub(super) is_scoped: bool,
    body: Value,
}

impl Request {
    pub(super) fn template(&self) -> String {
        format!("{} {}", self.line, self.body)
    }

    pub(super) fn is_read(&self) -> bool {
        self.line.starts_with("GET ")
    }

    pub(super) async fn send(&self, caller: &Caller, ids: &Ids, own_thread: &str) -> Answer {
        let key = unique("key");
        let mut headers = vec![("idempotency-key", key.as_str()), ("tus-resumable", "1.0.0")];
        let body = if self.id == "continueUpload" {
            headers.extend([("content-type", "application/offset+octet-stream"), ("upload-offset", "0")]);
            "a".to_owned()
        } else if self.body.is_null() {
            String::new()
        } else {
            headers.push(("content-type", "application/json"));
            ids.fill(&self.body.to_string())
        };
        caller.request(&ids.fill(&self.line).replace("{own_thread}", own_thread), &headers, &body).await
    }
}

/// Replaces the ids in an example with placeholders. It also removes URLs, so that the node contacts no other host.
fn adapt(name: &str, value: &mut Value) {
    let placeholder = match name.strip_suffix('s').unwrap_or(name) {
        "message_id" | "up_to_msg_id" | "read_up_to_msg_id" => Some("{message_id}"),
        "user_id" | "bot_id" | "participant" | "add" => Some("{user_id}"),
        "thread_id" => Some("{thread_id}"),
        "asset_id" => Some("{asset_id}"),
        "delivery_id" => Some("{delivery_id}"),
        "code" if value.as_str().is_some_and(|code| code.starts_with("ti_")) => Some("{invite_code}"),
        _ => None,
    };
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.as_str().is_some_and(|url| url.contains("://")));
            for (name, member) in members {
                adapt(name, member);
            }
        }
        Value::Array(items) => {
            if placeholder.is_some() || name == "users" {
                items.truncate(1);
            }
            for item in items {
                adapt(name, item);
            }
        }
        // A time in an example can be too far ahead.
        Value::String(time) if time.starts_with("2030-") => *time = in_seconds(86_400),
        Value::String(id) => *id = placeholder.map_or_else(|| id.clone(), String::from),
        _ => {}
    }
}

fn body_of(id: &str, operation: &Value) -> Value {
    match id {
        "createWebhook" => json!({"listener": true, "events": ["*"]}),
        "replayWebhookEvents" => json!({}),
        _ => {
            let mut example = operation["requestBody"]["content"]["application/json"]["example"].clone();
            adapt("", &mut example);
            example
        }
    }
}

fn query_of(id: &str, operation: &Value, checks: &Checks) -> &'static str {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let required: Vec<String> =
        parameters.filter(|it| it["in"] == "query" && it["required"] == true).map(|it| text(it, "name")).collect();
    match (id, required.join(",").as_str()) {
        ("listEvents", _) => "?wait=0",
        ("queryGraphql", _) => "?query=%7Buser(id:%22{user_id}%22)%7Bid%7D%7D",
        ("searchMessages", _) | (_, "q") => "?q={name}",
        (_, "ids") => "?ids={user_id}",
        (_, "max_age_seconds") => "?max_age_seconds=31536000",
        (_, other) => {
            checks.holds(other.is_empty(), &format!("{id} requires the query parameters {other}; add values for them"));
            ""
        }
    }
}

/// Requests with ids in optional parameters and fields.
fn further_inputs() -> Vec<Request> {
    let send = "POST /v1/threads/{own_thread}/messages";
    let reads = [
        "GET /v1/threads?ids={thread_id}",
        "GET /v1/channels?q={name}",
        "GET /v1/search/messages?q=hello",
        "GET /v1/search/messages?q=hello&thread_id={thread_id}",
        "GET /v1/search/messages?q=hello&from={user_id}",
        "GET /v1/users/search?q=pat",
        "GET /v1/users/ann",
        "GET /v1/users/ann/devices",
        "GET /v1/users/ann/prekeys?device_id={device_id}",
        "GET /v1/backend/users/ann",
        "GET /v1/backend/threads?member=ann",
        "GET /v1/backend/threads?member={user_id}",
    ];
    let writes = [
        (send, json!({"client_seq": 1, "content": "text", "attachments": [{"id": "{asset_id}"}]})),
        (send, json!({"client_seq": 1, "content": "text", "reply_to_msg_id": "{message_id}"})),
        (send, json!({"client_seq": 1, "content": "text", "root_id": "{message_id}"})),
        ("POST /v1/threads/{own_thread}/pins", json!({"message_id": "{message_id}"})),
        ("POST /v1/threads/{thread_id}/messages", json!({"client_seq": 1, "content": "text"})),
        ("POST /v1/threads/{thread_id}/messages", json!({"content": "text", "content_type": "system"})),
        ("POST /v1/threads/{thread_id}/participants", json!({"user_ids": ["ann"], "history": true})),
        ("DELETE /v1/threads/{thread_id}/participants/ann", Value::Null),
        ("PATCH /v1/users/me", json!({"picture": "/v1/assets/{asset_id}"})),
        ("POST /v1/reports", json!({"thread_id": "{thread_id}", "reason": "spam"})),
        ("POST /v1/reports", json!({"user_id": "{user_id}", "reason": "spam"})),
        ("PATCH /v1/backend/users/ann", json!({"display_name": "Renamed"})),
        ("PUT /v1/backend/users/ann/ban", Value::Null),
        ("DELETE /v1/backend/users/ann", Value::Null),
    ];
    let request = |(line, body): (&str, Value)| Request {
        id: String::new(),
        line: line.to_owned(),
        // A request for prekeys consumes one, so the snapshots of the victim must skip it.
        is_scoped: line.starts_with("GET ") && !line.contains("/prekeys"),
        body,
    };
    reads.into_iter().map(|line| (line, Value::Null)).chain(writes).map(request).collect()
}

/// Every operation that takes a token, and the further inputs. Reads come first, and writes without the victim's ids last.
pub(super) async fn all(victim: &Victim, checks: &Checks) -> Vec<Request> {
    let (document, ids) = (victim.ann.call("GET /v1/openapi.json").await.expect(200), &victim.targets[0]);
    let mut requests = further_inputs();
    for (path, item) in document["paths"].as_object().expect("paths") {
        for (method, operation) in item.as_object().expect("operations") {
            if operation["security"] == json!([]) {
                continue;
            }
            let id = text(operation, "operationId");
            let path = CONSTANTS.iter().fold(path.clone(), |path, (name, value)| path.replace(name, value));
            let path = path.replace("/media/{asset_id}", "/media/{upload_id}");
            if ids.fill(&path).contains('{') {
                checks.fail(&format!("the victim has no id for a parameter of {path}; add one"));
                continue;
            }
            let line = format!("{} {path}{}", method.to_uppercase(), query_of(&id, operation, checks));
            let (body, is_scoped) = (body_of(&id, operation), operation["x-tenants"] == "scoped");
            requests.push(Request { id, line, is_scoped, body });
        }
    }
    requests.sort_by_cached_key(|request| {
        let is_own_write = !request.is_read() && !ids.is_named_in(&request.template());
        (FINAL.contains(&request.id.as_str()), is_own_write, !request.is_read(), request.line.starts_with("DELETE "))
    });
    requests
}
