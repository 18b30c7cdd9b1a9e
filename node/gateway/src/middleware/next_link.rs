//! The `Link` header that leads to the next page of a list.
//!
//! Owns: finding `next_cursor` in a JSON response, and building the URL of the next page from the request.
//! Must not know: which lists exist, or what a cursor contains.
//! Invariants: the link repeats every parameter of the request except `cursor`; the body is unchanged.

use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, Method, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;

/// A longer link is omitted. By default, nginx replaces a response whose headers exceed 4 KiB with a 502.
const LINK_MAX: usize = 3 * 1024;

/// Middleware that adds `Link: <…>; rel="next"` to a JSON response to GET whose `next_cursor` is not null.
pub async fn link_next(request: Request, next: Next) -> Response {
    let uri = matches!(*request.method(), Method::GET | Method::HEAD).then(|| request.uri().clone());
    let response = next.run(request).await;
    match uri {
        Some(uri) => with_link(&uri, response).await,
        None => response,
    }
}

/// Adds the link to the response to a GET of `uri`, if there is a next page.
pub(super) async fn with_link(uri: &Uri, response: Response) -> Response {
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    let is_page = response.status() == StatusCode::OK && is_json && response.body().size_hint().exact().is_some();
    if !is_page {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    // The body is one buffer in memory, so this neither waits nor copies.
    let bytes = match to_bytes(body, usize::MAX).await {
        Ok(bytes) => bytes,
        Err(error) => return ApiError::internal(error).into_response(),
    };
    if let Some(link) = next_cursor(&bytes).and_then(|cursor| link(uri, &cursor)) {
        parts.headers.append(header::LINK, link);
    }
    Response::from_parts(parts, Body::from(bytes))
}

/// The top-level `next_cursor` of a JSON object.
fn next_cursor(json: &[u8]) -> Option<String> {
    #[derive(Deserialize)]
    struct Page {
        next_cursor: Option<String>,
    }
    // Most pages end with the cursor, which saves parsing them.
    if json.ends_with(br#","next_cursor":null}"#) {
        return None;
    }
    last_field(json).or_else(|| serde_json::from_slice::<Page>(json).ok()?.next_cursor)
}

/// The cursor, if it is the object's last field and is written in base64url.
fn last_field(json: &[u8]) -> Option<String> {
    let rest = json.strip_suffix(b"\"}")?;
    let start = rest.iter().rposition(|byte| !(byte.is_ascii_alphanumeric() || b"-_".contains(byte)))? + 1;
    let (before, cursor) = rest.split_at(start);
    before.ends_with(br#","next_cursor":""#).then(|| String::from_utf8_lossy(cursor).into_owned())
}

/// All but the unreserved characters of RFC 3986. Simple `Link` parsers split at every comma and semicolon.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const ESCAPED_IN_PATH: &AsciiSet = &ESCAPED.remove(b'%').remove(b'/').remove(b':').remove(b'@');
const ESCAPED_IN_QUERY: &AsciiSet = &ESCAPED_IN_PATH.remove(b'=').remove(b'+');

fn link(uri: &Uri, cursor: &str) -> Option<HeaderValue> {
    let mut link = "<".to_owned();
    link.extend(utf8_percent_encode(uri.path(), ESCAPED_IN_PATH));
    link.push('?');
    let pairs = uri.query().unwrap_or_default().split('&');
    for pair in pairs.filter(|pair| !pair.is_empty() && pair.split('=').next() != Some("cursor")) {
        link.extend(utf8_percent_encode(pair, ESCAPED_IN_QUERY));
        link.push('&');
    }
    link.push_str("cursor=");
    link.extend(utf8_percent_encode(cursor, ESCAPED));
    link.push_str(">; rel=\"next\"");
    HeaderValue::try_from(link).ok().filter(|link| link.len() <= LINK_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    #[test]
    fn the_link_keeps_the_parameters_and_replaces_the_cursor() {
        let of = |uri: &str, cursor: &str| link(&uri.parse().unwrap(), cursor);
        assert_eq!(of("/v1/threads", "a-_1").unwrap(), "</v1/threads?cursor=a-_1>; rel=\"next\"");
        let link = of("/v1/x?cursor=old&q=a+b%20c,d;e&&cursors=2", "n&w").unwrap();
        assert_eq!(link, "</v1/x?q=a+b%20c%2Cd%3Be&cursors=2&cursor=n%26w>; rel=\"next\"");
        assert_eq!(of("/v1/threads", &"a".repeat(LINK_MAX)), None);
    }

    proptest! {
        #[test]
        fn only_the_top_level_cursor_is_found(
            cursor in prop::option::of("[a-zA-Z0-9_-]{0,12}|.{0,12}"),
            text in r#"(,"next_cursor":"x|,"next_cursor":null|.){0,3}"#,
        ) {
            let (cursor_json, items) = (json!(cursor), json!([{ "a": text, "next_cursor": "nested" }]));
            let text = json!(text);
            for page in [
                format!(r#"{{"items":{items},"next_cursor":{cursor_json}}}"#),
                format!(r#"{{"next_cursor":{cursor_json},"items":{items}}}"#),
                format!(r#"{{"next_cursor":{cursor_json},"last":{{"a":1,"next_cursor":"nested"}}}}"#),
                format!(r#"{{"next_cursor":{cursor_json},"text":{text}}}"#),
            ] {
                prop_assert_eq!(&next_cursor(page.as_bytes()), &cursor, "{}", page);
            }
        }
    }
}
