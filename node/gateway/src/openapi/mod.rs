//! API documents: OpenAPI, AsyncAPI and the page that shows them.
//!
//! Owns: the OpenAPI 3.1 document at `/v1/openapi.json`, the AsyncAPI document beside it (see [`asyncapi`]), and the page at
//! `/docs` that shows them.
//! Must not know: how a request is carried out.
//! Invariants: every route is described, and nothing else is; every answer that the gateway's tests see has a shape and a
//! code that the document names for its route (see the tests' harness); the page needs nothing from outside the node.

pub mod asyncapi;
mod deprecation;
mod frames;
#[cfg(test)]
mod generators;
mod headers;
mod operation;
mod schemas;
mod served;

use super::routes;
use crate::middleware::deprecation::{DEPRECATIONS, Deprecation};
pub(super) use crate::routes::operation::Operation;
use crate::routes::operation::{OPEN, UNCHANGED, bare, success};
use crate::routing::on;
use asyncapi::{RealtimeDocument, asyncapi};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::{Map, Value, json};
use served::ServedDocument;
use std::sync::LazyLock;

pub(super) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/openapi.json",
        handler: |method| on(method, openapi),
        id: "openapi",
        summary: "Retrieve the OpenAPI document",
        successes: &[success::<Document>(200, "This document, in OpenAPI 3.1 format."), UNCHANGED],
        ..OPEN
    },
    Operation {
        path: "/v1/asyncapi.json",
        handler: |method| on(method, asyncapi),
        id: "asyncapi",
        summary: "Retrieve the AsyncAPI document",
        successes: &[success::<RealtimeDocument>(200, "The realtime frames, in AsyncAPI 3.0 format."), UNCHANGED],
        ..OPEN
    },
    Operation {
        path: "/docs",
        handler: |method| on(method, docs),
        id: "docs",
        summary: "View the API reference",
        successes: &[bare(200, "The API reference, as HTML.")],
        ..OPEN
    },
];

/// Groups of operations.
const TAGS: [(&str, &str); 13] = [
    ("accounts", "Registration, sign-in and sign-out, on clusters with built-in accounts."),
    ("threads", "One-to-one threads, groups and channels, and their participants."),
    ("backend", "What an application's backend does for its tenants, with a key that has the `backend` scope."),
    ("channels", "The directory of channels, previews, joining and archiving."),
    ("messages", "Sending, listing, editing, deleting, pinning and reacting to messages."),
    ("users", "Profiles, presence, privacy settings, devices and prekeys."),
    ("assets", "Photos, voice messages, videos and other files."),
    ("notifications", "Push notifications for devices that are not connected."),
    ("moderation", "Operations for moderators. Assign the role with `messenger user role`."),
    (
        "admin",
        "Operations for the cluster's admins, and where stated for moderators. They require a person's token with both \
         scopes.",
    ),
    ("webhooks", "Events sent to your HTTP endpoints. For admins, and for API keys with the `webhooks` scope."),
    ("realtime", "Live events over a WebSocket, as server-sent events or by long polling."),
    ("node", "Health checks and API documents."),
];

static DOCUMENT: LazyLock<ServedDocument> = LazyLock::new(|| ServedDocument::new(&document()));
const PAGE: &str = include_str!("page.html");

/// `GET /v1/openapi.json`
pub(super) async fn openapi(asked: HeaderMap) -> Response {
    DOCUMENT.respond(&asked)
}

/// `GET /docs`
pub(super) async fn docs() -> Response {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8")),
        (header::CACHE_CONTROL, HeaderValue::from_static("public, max-age=300")),
        (
            header::CONTENT_SECURITY_POLICY,
            HeaderValue::from_static(
                "default-src 'none'; connect-src 'self'; style-src 'unsafe-inline'; script-src 'unsafe-inline'",
            ),
        ),
    ];
    (headers, PAGE).into_response()
}

/// An OpenAPI document.
#[derive(Serialize, JsonSchema)]
struct Document {
    openapi: &'static str,
    #[schemars(schema_with = "any_object")]
    paths: Map<String, Value>,
    #[serde(flatten)]
    #[schemars(with = "Map<String, Value>")]
    rest: Value,
}

/// Of a description, a client that reads it knows the rest.
fn any_object(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object" })
}

/// The whole document.
pub(super) fn document() -> Value {
    document_with(DEPRECATIONS)
}

/// The document in which these operations are deprecated.
pub(super) fn document_with(deprecations: &[Deprecation]) -> Value {
    let mut paths = Map::new();
    for operation in routes::all() {
        let path = paths.entry(operation.path).or_insert_with(|| json!({}));
        let mut described = operation.describe();
        if let Some(entry) = deprecations.iter().find(|entry| entry.operation == operation.id) {
            deprecation::mark(&mut described, entry);
        }
        path[operation.verb.as_str().to_lowercase()] = described;
    }
    let rest = json!({
        "info": {
            "title": "Messenger",
            "version": env!("CARGO_PKG_VERSION"),
            "description": ABOUT,
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "servers": [{"url": "/", "description": "Any node of the cluster"}],
        "security": [{"bearer": []}],
        "tags": TAGS.map(|(name, about)| json!({"name": name, "description": about})),
        "components": {
            "securitySchemes": {
                "bearer": {
                    "type": "http", "scheme": "bearer", "bearerFormat": "JWT",
                    "description": TOKEN,
                },
            },
            "headers": headers::all(),
            "schemas": schemas::all(),
        },
    });
    json!(Document { openapi: "3.1.0", paths, rest })
}

const ABOUT: &str = "The API for the threads, messages and receipts of a Messenger cluster. Any node can serve any \
    request. A 2xx response to a write means that the change is stored on disk on a majority of replicas and has been \
    applied. After a 5xx response or a timeout, the outcome is unknown unless the error's `code` indicates otherwise; \
    retry with the same keys. Errors are problem documents (RFC 9457); see `ErrorCode` for the meaning of each code. \
    Every path that supports GET also supports HEAD. Responses to OPTIONS, and 405 responses to unsupported methods, \
    list the supported methods in `Allow`. An API key with the `act` or `backend` scope can act for another user of \
    its tenant by sending that user's id in the `Messenger-User` header. A `backend` key whose owner has no tenant \
    selects one with the `Messenger-Tenant` header. Every user id in a request or response refers to the request's \
    tenant.";

/// What a token says, and how long it is good.
const TOKEN: &str = "`sub` is the user id, `did` is the device id, and `scope` contains `chat.read`, `chat.write` or \
    both. `iat`, `nbf` and `exp` are checked against the node's clock with 10 seconds of leeway.";

#[cfg(test)]
pub(super) use super::routes::all as every_operation;
#[cfg(test)]
pub(super) use headers::{known as known_headers, of as headers_of};
#[cfg(test)]
pub(super) use schemas::testing::{check, validator};

/// Finds what the document says of a request.
#[cfg(test)]
pub(super) fn find(method: &str, path: &str) -> Option<&'static Operation> {
    routes::all().find(|operation| operation.verb.as_str() == method && routes::fits(operation.path, path))
}

/// The `t` of every frame that a client can send.
#[cfg(test)]
pub(super) fn client_frame_kinds() -> impl Iterator<Item = &'static str> {
    frames::FROM_CLIENT.iter().map(|frame| frame.kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::StatusCode;
    use std::collections::BTreeSet;

    #[test]
    fn every_operation_stands_in_the_table_once_and_says_what_it_is() {
        let places: BTreeSet<_> = routes::all().map(|operation| (operation.path, operation.verb)).collect();
        let ids: BTreeSet<&str> = routes::all().map(|operation| operation.id).collect();
        assert_eq!((places.len(), ids.len()), (routes::all().count(), routes::all().count()));
        let tags = TAGS.map(|(name, _)| name);
        for Operation { id, path, tag, summary, successes, .. } in routes::all() {
            assert!(path.starts_with('/') && !summary.is_empty() && !successes.is_empty(), "{id}");
            assert!(tags.contains(tag), "{id}");
        }
    }

    #[test]
    fn every_reference_leads_somewhere_and_every_schema_is_valid() {
        for document in [document(), asyncapi::document()] {
            every_reference_leads_somewhere(&document);
            for name in document["components"]["schemas"].as_object().expect("schemas").keys() {
                schemas::testing::validator(&json!({"$ref": format!("#/components/schemas/{name}")}));
            }
        }
    }

    fn every_reference_leads_somewhere(document: &Value) {
        let mut waiting = vec![document];
        while let Some(value) = waiting.pop() {
            if let Some(target) = value.get("$ref").and_then(Value::as_str) {
                let pointer = target.strip_prefix('#').expect("references stay within the document");
                assert!(document.pointer(pointer).is_some(), "{target}");
            }
            match value {
                Value::Object(members) => waiting.extend(members.values()),
                Value::Array(items) => waiting.extend(items),
                _ => {}
            }
        }
    }

    #[test]
    fn every_example_fits_its_schema() {
        let mut seen = 0;
        for operation in routes::all() {
            let described = operation.describe();
            let body = &described["requestBody"]["content"]["application/json"];
            if let Some(example) = body.get("example") {
                schemas::testing::check(&body["schema"], example);
                seen += 1;
            }
        }
        assert!(seen > 5);
    }

    #[test]
    fn the_page_works_below_any_path_of_a_proxy() {
        assert!(!PAGE.contains("\"/v1/") && PAGE.contains("read(\"v1/openapi.json\")"));
    }

    #[test]
    fn every_error_code_is_explained() {
        let document = document();
        let codes = document["components"]["schemas"]["ErrorCode"]["enum"].as_array().expect("a list").len();
        assert_eq!(codes, messenger_proto::error::ErrorCode::ALL.len());
    }

    #[tokio::test]
    async fn a_client_that_has_the_document_is_not_sent_it_again() {
        let first = openapi(HeaderMap::new()).await;
        let tag = first.headers()[header::ETAG].clone();
        let again = openapi(HeaderMap::from_iter([(header::IF_NONE_MATCH, tag)])).await;
        assert_eq!((first.status(), again.status()), (StatusCode::OK, StatusCode::NOT_MODIFIED));
    }

    #[test]
    fn the_page_asks_nobody_else() {
        for foreign in ["http://", "https://", "//cdn", "@import", "src="] {
            assert!(!PAGE.contains(foreign), "{foreign}");
        }
        assert!(PAGE.contains("/v1/openapi.json") && PAGE.contains("/v1/asyncapi.json"));
    }
}
