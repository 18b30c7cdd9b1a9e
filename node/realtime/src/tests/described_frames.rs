//! Fixture: checks frames against the AsyncAPI document that the gateway serves.

use messenger_fixtures::schemas::StrictSchemas;
use messenger_gateway::openapi::asyncapi;
use serde_json::Value;
use std::sync::LazyLock;

static DOCUMENT: LazyLock<Value> = LazyLock::new(asyncapi::document);
static SCHEMAS: LazyLock<StrictSchemas> =
    LazyLock::new(|| StrictSchemas::new(DOCUMENT["components"]["schemas"].clone()));

fn messages(operation: &str) -> impl Iterator<Item = &'static Value> + use<> {
    DOCUMENT["operations"][operation]["messages"].as_array().unwrap().iter().map(|reference| {
        let name = reference["$ref"].as_str().unwrap().rsplit('/').next().unwrap();
        &DOCUMENT["components"]["messages"][name]
    })
}

fn check(operation: &str, frame: &Value) {
    let message = messages(operation).find(|message| message["name"] == frame["t"]);
    let message = message.unwrap_or_else(|| panic!("the frame is not documented: {frame}"));
    SCHEMAS.check(&message["payload"], frame);
}

/// Panics, with the reasons, if the document does not allow a node to send the frame.
pub(crate) fn check_from_node(frame: &Value) {
    check("fromNode", frame);
}

/// Panics, with the reasons, if the document does not allow a client to send the frame.
pub(crate) fn check_from_client(frame: &Value) {
    check("fromClient", frame);
}

/// The documented kinds of client frames.
pub(crate) fn client_kinds() -> Vec<&'static str> {
    messages("fromClient").map(|message| message["name"].as_str().unwrap()).collect()
}
