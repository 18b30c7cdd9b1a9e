//! The route of the MCP server, and the parts of REST handlers that its tools use.
//!
//! Owns: which hosts, origins and credentials reach `/mcp`, and the challenge that leads a client to OAuth.
//! Must not know: JSON-RPC or the tools. The `messenger-mcp` crate supplies the handler.
//! Invariants: no body is read before its sender is authenticated. The route is not in the OpenAPI document, because MCP describes
//! itself.

use super::oauth::issuer;
use crate::GatewayState;
use crate::middleware::audited::Gathered;
use crate::middleware::authority::CheckAfterBody;
use crate::middleware::limited::peer_of;
use crate::middleware::programs;
use crate::parse::extract::{bearer_of, json_body};
use crate::routes::graphql::{Client, Page};
use crate::routes::messages::{activity, history};
use crate::routes::respond;
use axum::extract::Request;
use axum::handler::Handler;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use messenger_admission::rates::{Charged, Class, Standing};
use messenger_base::api::error::ApiError;
use messenger_base::api::trace::TraceId;
use messenger_base::auth::Identity;
use messenger_base::config::{McpConfig, is_loopback};
use messenger_proto::activity::{ActivityFilter, ActivityItem};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::ThreadId;
use messenger_proto::model::Message;
use messenger_service::access::revocations::Decides;
use reqwest::Url;

/// The path of the MCP server.
pub const PATH: &str = "/mcp";
/// The path of its protected resource metadata.
pub(super) const METADATA_PATH: &str = "/.well-known/oauth-protected-resource/mcp";

/// The route, with the handler of POST. The server has no sessions and sends no notifications, so GET and DELETE get 405.
pub fn route<H, T>(handler: H) -> axum::Router<GatewayState>
where
    H: Handler<T, GatewayState>,
    T: 'static,
{
    let allow = || HeaderValue::from_static("POST, OPTIONS");
    let options = move || std::future::ready(respond::options(allow()));
    let refuse = move || std::future::ready(ApiError::method_not_allowed(allow()));
    axum::Router::new().route(PATH, axum::routing::post(handler).options(options).fallback(refuse))
}

pub(super) fn require_enabled(state: &GatewayState) -> Result<(), ApiError> {
    if state.mcp().enabled { Ok(()) } else { Err(ApiError::new(ErrorCode::NotFound, "The MCP server is disabled.")) }
}

/// Whether an OAuth `resource` parameter (RFC 8707) names `path` of this server.
pub(super) fn is_resource(resource: &str, issuer: &str, path: &str) -> bool {
    let expected = Url::parse(&format!("{issuer}{path}")).ok();
    expected.is_some() && Url::parse(resource.trim_end_matches('/')).ok() == expected
}

/// Rejects a request for another host, or from a page of another origin.
fn check_source(config: &McpConfig, issuer: &str, unlisted_origin: Option<&HeaderValue>) -> Result<(), ApiError> {
    let url = Url::parse(issuer).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    let is_listed = config.hosts.iter().any(|listed| listed == host);
    if !is_listed && !config.hosts.is_empty() {
        return Err(ApiError::new(ErrorCode::Forbidden, "The request's host is not listed in mcp.hosts."));
    }
    // After DNS rebinding, a page's origin equals the request's host, so that equality counts only for a known host.
    let is_known = is_listed || url.as_ref().is_some_and(is_loopback);
    if unlisted_origin.is_some_and(|origin| !is_known || origin != issuer) {
        return Err(ApiError::new(ErrorCode::Forbidden, "The request's origin is not listed in auth.allowed_origins."));
    }
    Ok(())
}

/// The URL at which the client addressed the cluster.
#[must_use]
pub fn base_url(request: &Request) -> String {
    issuer(request.uri(), request.headers())
}

/// Authenticates a request, charges it as one read, and reads its body. Sets `standing` to the tightest rate limit, even if the
/// request is rejected. An admitted request has no audit record, because the caller records each write.
///
/// # Errors
/// The server is disabled, the host, origin or credential is not accepted, a limit is exceeded, or the body is not JSON.
pub async fn admit(
    state: &GatewayState,
    mut request: Request,
    standing: &mut Option<Standing>,
) -> Result<(Client, HeaderMap, Bytes), ApiError> {
    let mut note = |charged: Charged| {
        *standing = Standing::tighter(standing.take(), charged.standing);
        charged.outcome
    };
    let gathered = request.extensions().get::<Gathered>().cloned();
    if let Some(gathered) = &gathered {
        gathered.routed(PATH, PATH);
    }
    let headers = request.headers().clone();
    let address = state.rates().client_address(peer_of(&request), &headers);
    state.rates().pace(Class::Reads, None, address).await;
    note(state.rates().charge_address(Class::Reads, address))?;
    require_enabled(state)?;
    let origin = headers.get(header::ORIGIN).filter(|origin| !state.origins().allow(origin));
    check_source(&state.mcp(), &base_url(&request), origin)?;
    let identity = state.bearers().identify_for_mcp(bearer_of(&headers), address).await?;
    let identity = programs::acting(state, identity, &headers, None).await?;
    if !identity.user.is_plain() {
        return Err(crate::routes::tenants::access::unavailable(&identity));
    }
    if let Some(gathered) = &gathered {
        gathered.identified(&identity);
    }
    state.rates().pace(Class::Reads, Some(&identity), None).await;
    note(state.rates().charge_identity(Class::Reads, &identity))?;
    state.revocations().check(&identity, Decides::Gateway).await?;
    let trace = request.extensions().get::<TraceId>().copied().unwrap_or_else(TraceId::random);
    CheckAfterBody::add_for_key(&mut request, &identity);
    let body = json_body(state, request).await?;
    if let Some(gathered) = gathered {
        gathered.discard();
    }
    Ok((Client { identity, address, trace, key: Ok(None) }, headers, body))
}

/// The response to a rejected request. If the cluster has accounts, its challenge names the metadata and the scopes to request.
#[must_use]
pub fn rejection(state: &GatewayState, base_url: &str, error: ApiError) -> Response {
    let reason = match error.code() {
        _ if state.accounts().is_err() => return error.into_response(),
        ErrorCode::MissingScope => r#"error="insufficient_scope", "#,
        _ if error.status() != StatusCode::UNAUTHORIZED => return error.into_response(),
        _ if error.challenge().is_some_and(|challenge| challenge.contains("invalid_token")) => {
            r#"error="invalid_token", "#
        }
        _ => "",
    };
    // A client replaces its scopes with those of the challenge, so it names both.
    let challenge =
        format!(r#"Bearer {reason}resource_metadata="{base_url}{METADATA_PATH}", scope="chat.read chat.write""#);
    error.with_challenge(challenge).into_response()
}

/// Counts a response body against the node's memory for unread responses.
///
/// # Errors
/// [`ErrorCode::Overloaded`] if too many large responses are unread. The response to a write is always sent.
pub fn hold(state: &GatewayState, status: StatusCode, body: Vec<u8>, has_effects: bool) -> Result<Response, ApiError> {
    let held = if has_effects { state.in_flight().answer_done(body) } else { state.in_flight().answer(body)? };
    Ok(respond::response(status, held))
}

/// Returns a page of `GET /v1/threads/{id}/messages`. Query parameters without a value are left out.
///
/// # Errors
/// Those of that route.
pub async fn list_messages(
    state: &GatewayState,
    viewer: &Identity,
    thread: ThreadId,
    parameters: &[(&str, Option<String>)],
    limit: u32,
) -> Result<Page<Message>, ApiError> {
    let given: Vec<(&str, &str)> =
        parameters.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
    let url = Url::parse_with_params("http://localhost/", given).map_err(ApiError::internal)?;
    let too_long = |_| ApiError::new(ErrorCode::InvalidRequest, "An argument is too long.");
    let uri = Uri::try_from(url.as_str()).map_err(too_long)?;
    let (items, next) = history::find(state, viewer, thread, &uri, limit).await?;
    Ok(Page { items, next, partial: false })
}

/// Returns a page of `GET /v1/inbox`.
///
/// # Errors
/// Those of that route.
pub async fn list_inbox(
    state: &GatewayState,
    viewer: &Identity,
    filter: ActivityFilter,
    cursor: Option<String>,
    limit: u32,
) -> Result<Page<ActivityItem>, ApiError> {
    let (found, next) = activity::read_page(state, viewer, filter, cursor, limit).await?;
    Ok(Page { items: found.items, next, partial: found.partial })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_reaches_mcp_only_from_a_known_host_of_its_own() {
        let passes = |hosts: &[&str], issuer: &str, origin: Option<&'static str>| {
            let config = McpConfig { hosts: hosts.iter().map(ToString::to_string).collect(), ..McpConfig::default() };
            check_source(&config, issuer, origin.map(HeaderValue::from_static).as_ref()).is_ok()
        };
        let (own, local) = ("https://chat.example", "http://localhost:7401");
        assert!(passes(&[], own, None) && passes(&[], local, Some(local)));
        assert!(!passes(&[], own, Some(own)) && !passes(&[], local, Some(own)) && !passes(&[], local, Some("null")));
        assert!(passes(&["chat.example"], own, Some(own)) && passes(&["chat.example"], "https://Chat.example:1", None));
        assert!(!passes(&["chat.example"], local, None) && !passes(&["chat.example"], own, Some(local)));
    }

    #[test]
    fn an_mcp_resource_is_compared_as_a_url() {
        let is = |resource: &str| is_resource(resource, "https://chat.example", PATH);
        assert!(is("https://chat.example/mcp") && is("HTTPS://Chat.example:443/mcp/"));
        for other in ["https://chat.example", "https://other.example/mcp", "https://chat.example/mcp#a", "/mcp", ""] {
            assert!(!is(other), "{other}");
        }
        assert!(is_resource("https://chat.example/", "https://chat.example", ""));
    }
}
