//! Responses of identity providers that arrive as a form, such as Apple's (OAuth 2.0 Form Post Response Mode).
//!
//! Owns: turning such a request into the usual redirect with a query, which the web client and the consent page then handle.
//! Must not know: providers, or whether a code is valid.
//! Invariants: the redirect leads to the request's own path, and the request has no other effect.

use super::form::{Form, Wrong, wrong};
use crate::GatewayState;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_base::api::error::ApiError;
use reqwest::Url;

/// The fields that are passed on. Apple's `user` is not signed, and is dropped.
const FIELDS: [&str; 4] = ["code", "state", "iss", "error"];
/// The maximum size of the resulting query in bytes.
const QUERY_MAX: usize = 8_192;

async fn location(state: &GatewayState, request: Request) -> Result<HeaderValue, Wrong> {
    let form = Form::read(state, request).await?;
    let fields = FIELDS.into_iter().filter_map(|name| match (name, form.get(name)?) {
        // Apple's name for a sign-in that the user cancelled.
        ("error", "user_cancelled_authorize") => Some((name, "access_denied")),
        field => Some(field),
    });
    let url = Url::parse_with_params("http://localhost/", fields).map_err(ApiError::internal)?;
    let query = url.query().filter(|query| (1..=QUERY_MAX).contains(&query.len()));
    let query =
        query.ok_or_else(|| wrong("invalid_request", "the form is not the response of an identity provider"))?;
    // The reference is relative, for proxies that serve the node below a path.
    Ok(HeaderValue::try_from(format!("?{query}")).map_err(ApiError::internal)?)
}

/// `POST /oauth/signed-in`, and `POST /` for the web client.
pub(crate) async fn redirect(State(state): State<GatewayState>, request: Request) -> Response {
    match location(&state, request).await {
        Ok(location) => (StatusCode::SEE_OTHER, [(header::LOCATION, location)]).into_response(),
        Err(wrong) => wrong.into_response(),
    }
}
