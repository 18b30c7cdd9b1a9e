//! Response headers in the OpenAPI document.
//!
//! Owns: what each header says, and which answers have it: always, or where its description says.
//! Must not know: what an operation is for.
//! Invariants: a header that is required here is on every such answer (the gateway's tests hold each they receive against
//! this, both ways).

use crate::middleware::deprecation::DEPRECATIONS;
use crate::routes::operation::{Access, Key, Operation};
use messenger_proto::error::ErrorCode;
use serde_json::{Map, Value, json};

/// A header of answers.
pub(crate) struct Header {
    /// Its name among the components.
    component: &'static str,
    pub(crate) name: &'static str,
    about: &'static str,
    /// Whether every answer has it that refers to it.
    pub(crate) required: bool,
    schema: fn() -> Value,
}

const fn header(name: &'static str, required: bool, schema: fn() -> Value, about: &'static str) -> Header {
    Header { component: name, name, about, required, schema }
}

fn text() -> Value {
    json!({ "type": "string" })
}

/// Numbers of requests and seconds, which are far below this; and the epoch's, which are not.
fn count() -> Value {
    json!({ "type": "integer", "format": "int64", "minimum": 0 })
}

static REQUEST_ID: Header = header(
    "X-Request-Id",
    true,
    || json!({ "type": "string", "pattern": "^[0-9a-f]{32}$" }),
    "The trace id, taken from the request's `traceparent` header or generated. Error responses also include it as \
     `trace_id`.",
);
static CACHE_CONTROL: Header = header(
    "Cache-Control",
    true,
    text,
    "`private, no-cache` for user data, `private, max-age=…, immutable` for files, `no-store` for responses that \
     contain keys or tokens, and `public, max-age=…` for this document.",
);
static ETAG: Header = header(
    "ETag",
    true,
    text,
    "Identifies the current version of the resource. Send it in `If-None-Match` to get 304 \
        if the resource is unchanged, or in the `If-Match` of an update that accepts it.",
);
static UPDATED_ETAG: Header = Header {
    component: "ETag-Updated",
    ..header("ETag", false, text, "The `If-Match` for your next update. Absent without the `chat.read` scope.")
};
static LOCATION: Header = header("Location", true, text, "The path of the created resource.");
static LINK: Header = header(
    "Link",
    false,
    text,
    "The URL of the next page, with `rel=\"next\"` (RFC 8288). Absent on the last page, and if it would exceed 3 KiB.",
);
static REPLAYED: Header = header(
    "Idempotent-Replayed",
    false,
    || json!({ "type": "string", "enum": ["true"] }),
    "Present if this is the stored response to an earlier request with the same `Idempotency-Key`.",
);
static RETRY_AFTER: Header = header("Retry-After", true, count, "The number of seconds to wait before retrying.");
static CHALLENGE: Header = header(
    "WWW-Authenticate",
    true,
    text,
    "A `Bearer` challenge that describes why the token was rejected (RFC 6750).",
);
static SCOPE_CHALLENGE: Header = Header {
    component: "WWW-Authenticate-Scope",
    ..header("WWW-Authenticate", false, text, "With `missing_scope`, names the scope that the token lacks (RFC 6750).")
};
static ALLOW: Header = header(
    "Allow",
    true,
    text,
    "The methods that the path supports. Returned for OPTIONS, and with 405 when a method is not supported.",
);
static LIMITS: [Header; 6] = [
    header(
        "RateLimit",
        false,
        text,
        "The number of remaining requests (`r`) and the seconds until one more becomes available (`t`), for the limit \
         that is closest to exhaustion. Present if the operation is rate limited and the node identified the caller.",
    ),
    header(
        "RateLimit-Policy",
        false,
        text,
        "All rate limits of the operation, each as a quota (`q`) per window in seconds (`w`).",
    ),
    header("X-RateLimit-Limit", false, count, "The request quota of the limit that `RateLimit` reports."),
    header("X-RateLimit-Remaining", false, count, "The same as `r` in `RateLimit`."),
    header(
        "X-RateLimit-Reset",
        false,
        count,
        "When one more request becomes available (`t` in `RateLimit`), as Unix time in seconds.",
    ),
    header("X-RateLimit-Window", false, count, "The window of that limit, in seconds."),
];

/// The headers of one of an operation's answers.
pub(crate) fn of(operation: &Operation, status: u16) -> Vec<&'static Header> {
    let mut headers = vec![&REQUEST_ID, &CACHE_CONTROL];
    if operation.is_tagged() && matches!(status, 200 | 206 | 304) {
        headers.push(&ETAG);
    }
    if status == 200 && operation.headers.iter().any(|header| header.name == "If-Match") {
        headers.push(&UPDATED_ETAG);
    }
    if operation.key != Key::Unused && (200..300).contains(&status) {
        headers.push(&REPLAYED);
    }
    if operation.successes.iter().any(|success| success.status == status && success.located) {
        headers.push(&LOCATION);
    }
    if (operation.is_paged() && status == 200) || DEPRECATIONS.iter().any(|entry| entry.operation == operation.id) {
        headers.push(&LINK);
    }
    match status {
        401 => headers.push(&CHALLENGE),
        403 if operation.codes().contains(ErrorCode::MissingScope.as_str()) => headers.push(&SCOPE_CHALLENGE),
        429 | 503 => headers.push(&RETRY_AFTER),
        _ => {}
    }
    if operation.access != Access::Open {
        headers.extend(&LIMITS);
    }
    headers
}

/// The same, by name, as a response of the document has them.
pub(super) fn references(operation: &Operation, status: u16) -> Map<String, Value> {
    let reference = |header: &Header| json!({ "$ref": format!("#/components/headers/{}", header.component) });
    of(operation, status).into_iter().map(|header| (header.name.to_owned(), reference(header))).collect()
}

/// Every header, by the name it is referred to.
pub(super) fn all() -> Map<String, Value> {
    let described = |header: &Header| json!({ "description": header.about, "required": header.required, "schema": (header.schema)() });
    known().map(|header| (header.component.to_owned(), described(header))).collect()
}

/// Every header that is described.
pub(crate) fn known() -> impl Iterator<Item = &'static Header> {
    let some =
        [&REQUEST_ID, &CACHE_CONTROL, &ETAG, &LOCATION, &REPLAYED, &RETRY_AFTER, &CHALLENGE, &SCOPE_CHALLENGE, &ALLOW];
    some.into_iter().chain([&LINK, &UPDATED_ETAG]).chain(&LIMITS)
}
