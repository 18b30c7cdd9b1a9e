//! AsyncAPI document of the realtime connection.
//!
//! Owns: the AsyncAPI 3.0 document at `/v1/asyncapi.json`.
//! Must not know: how a frame looks; [`super::frames`] does.
//! Invariants: its schemas are those of the OpenAPI document, so the two can't differ.

use super::frames::{CLOSE_CODES, FROM_CLIENT, FROM_NODE, Frame};
use super::served::ServedDocument;
use super::{TOKEN, any_object, schemas};
use crate::routes::connect::{ACTIVITY, HISTORY, LAST_SEEN, PATH, RESUME_ID};
use axum::http::HeaderMap;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::sync::LazyLock;

static DOCUMENT: LazyLock<ServedDocument> = LazyLock::new(|| ServedDocument::new(&document()));

/// `GET /v1/asyncapi.json`
pub(crate) async fn asyncapi(asked: HeaderMap) -> Response {
    DOCUMENT.respond(&asked)
}

/// An AsyncAPI document.
#[derive(Serialize, JsonSchema)]
pub(super) struct RealtimeDocument {
    asyncapi: &'static str,
    #[schemars(schema_with = "any_object")]
    channels: Value,
    #[serde(flatten)]
    #[schemars(with = "Map<String, Value>")]
    rest: Value,
}

/// The whole document.
#[must_use]
pub fn document() -> Value {
    let schemas = schemas::all();
    let frames = || FROM_NODE.iter().chain(FROM_CLIENT);
    let rest = json!({
        "info": {
            "title": "Messenger realtime",
            "version": env!("CARGO_PKG_VERSION"),
            "description": about(),
            "license": { "name": "Apache-2.0" },
        },
        "defaultContentType": "application/json",
        "servers": {
            "node": {
                "host": "{host}", "protocol": "ws", "description": "Any node of the cluster.",
                "variables": {
                    "host": { "default": "127.0.0.1:7401", "description": "The host and client port of a node." },
                },
                "security": [{ "$ref": "#/components/securitySchemes/bearer" }],
            },
        },
        "operations": {
            "fromNode": operation("send", "Frames sent by a node.", FROM_NODE),
            "fromClient": operation("receive", "Frames sent by a client.", FROM_CLIENT),
        },
        "components": {
            "messages": components(frames(), &schemas),
            "schemas": schemas,
            "securitySchemes": {
                "bearer": { "type": "http", "scheme": "bearer", "bearerFormat": "JWT", "description": TOKEN },
            },
        },
    });
    let channels = json!({
        "realtime": {
            "address": PATH,
            "description": "The connection of one device. All frames in both directions are JSON text.",
            "messages": messages(frames()),
            "bindings": { "ws": { "method": "GET", "query": {
                "type": "object",
                "properties": {
                    "device_id": { "$ref": "#/components/schemas/DeviceId" },
                    "last_seen_id": { "$ref": "#/components/schemas/MessageId", "description": LAST_SEEN },
                    "resume_id": { "type": "string", "description": RESUME_ID },
                    "history": { "type": "string", "description": HISTORY },
                    "activity": { "type": "string", "enum": ["all", "watched"], "description": ACTIVITY },
                    "encoding": { "type": "string", "enum": ["text"] },
                },
            } } },
            "x-close-codes": CLOSE_CODES.map(|(code, about)| json!({ "code": code, "description": about })),
        },
    });
    json!(RealtimeDocument { asyncapi: "3.0.0", channels, rest })
}

fn about() -> String {
    let codes: Vec<String> = CLOSE_CODES.iter().map(|(code, about)| format!("- {code}: {about}")).collect();
    format!("{ABOUT}\n\nClose codes:\n\n{}", codes.join("\n"))
}

const ABOUT: &str = "Streams the events of a user's threads in real time. Authenticate with the `Authorization` \
    header, with the subprotocols `messenger.v1, bearer.<token>`, or by sending `auth` as the first frame within 5 \
    seconds. The node replays missed events in order for each thread, sends `caught_up`, and then sends live events. \
    Delivery is at least once: a message may arrive again with the same id. Acknowledging a `msg` frame marks the \
    message as DELIVERED. In each thread, the replay starts at the device's last acknowledgement, or at \
    `last_seen_id` if that is earlier.";

fn messages(frames: impl Iterator<Item = &'static Frame>) -> Map<String, Value> {
    let reference = |frame: &Frame| json!({ "$ref": format!("#/components/messages/{}", frame.name()) });
    frames.map(|frame| (frame.name().into_owned(), reference(frame))).collect()
}

fn components(frames: impl Iterator<Item = &'static Frame>, schemas: &Map<String, Value>) -> Map<String, Value> {
    let message = |frame: &Frame| {
        json!({
            "name": frame.kind,
            "title": frame.kind,
            "summary": schemas[&*frame.name()]["description"],
            "payload": schemas::to(&frame.name()),
        })
    };
    frames.map(|frame| (frame.name().into_owned(), message(frame))).collect()
}

fn operation(action: &str, about: &str, frames: &[Frame]) -> Value {
    let reference = |frame: &Frame| json!({ "$ref": format!("#/channels/realtime/messages/{}", frame.name()) });
    json!({
        "action": action,
        "summary": about,
        "channel": { "$ref": "#/channels/realtime" },
        "messages": frames.iter().map(reference).collect::<Vec<_>>(),
    })
}
