//! Answers to requests for paths that no route has.
//!
//! Owns: the 404 that says whose address this is, a preflight's answer, and the way of a browser that opens `/`.
//! Must not know: any route but the page of the API documents; what is in the web client.

use super::respond;
use crate::GatewayState;
use crate::middleware::cors;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use messenger_base::operator_api::NO_ROUTE;
use messenger_proto::error::ErrorCode;

/// Follows [`NO_ROUTE`], by which operator commands recognize a wrong address.
const DETAIL: &str = "This is the client address, and its routes are listed at /docs. The \
    operator API has a separate address (admin_addr).";

/// Answers a request that no route takes.
pub(crate) async fn no_route(State(state): State<GatewayState>, request: Request) -> Response {
    // A page whose preflight was refused could not read the 404 that follows.
    if cors::is_preflight(&request) {
        return respond::no_content();
    }
    let is_root = request.uri().path() == "/";
    // An identity provider can return the browser to the web client with a form.
    let kind = request.headers().get(header::CONTENT_TYPE);
    let is_form = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/x-www-form-urlencoded"));
    if is_root && is_form && request.method() == Method::POST && wants_page(request.headers()) {
        return crate::routes::integrations::oauth::form_post::redirect(State(state), request).await;
    }
    // The web client's service worker handles what other apps share. Without it, the client opens and reports the failure.
    if request.uri().path() == "/share" && request.method() == Method::POST && wants_page(request.headers()) {
        return (StatusCode::SEE_OTHER, [(header::LOCATION, "./#share=failed")]).into_response();
    }
    let reads = matches!(*request.method(), Method::GET | Method::HEAD);
    // Programs that ask for `/` are told what else there is.
    let page = (reads && (!is_root || wants_page(request.headers())))
        .then(|| state.pages().answer(request.uri().path(), request.headers()))
        .flatten();
    let mut response = if let Some(page) = page {
        page
    } else if is_root && reads && wants_page(request.headers()) {
        // A program without the web client. Relative, for proxies that serve the node below a path of theirs.
        (StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, "docs")]).into_response()
    } else {
        let path = request.uri().path();
        let is_for_slack =
            path.starts_with("/slack/") || path.ends_with("auth.test") || path.ends_with("chat.postMessage");
        let detail =
            if is_for_slack { "Slack's methods are under /slack/api/, as in /slack/api/auth.test." } else { DETAIL };
        ApiError::new(ErrorCode::NotFound, format!("{NO_ROUTE} {detail}")).into_response()
    };
    if is_root {
        response.headers_mut().append(header::VARY, HeaderValue::from_static("Accept"));
    }
    response
}

/// Whether `Accept` names HTML, as browsers do for what a person opens. `*/*` is said by programs.
fn wants_page(headers: &HeaderMap) -> bool {
    let accepted = headers.get_all(header::ACCEPT).iter().filter_map(|value| value.to_str().ok());
    let mut kinds =
        accepted.flat_map(|value| value.split(',')).map(|range| range.split(';').next().unwrap_or_default());
    kinds.any(|kind| kind.trim().eq_ignore_ascii_case("text/html"))
}
