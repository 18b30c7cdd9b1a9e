//! WebSocket handshake and authentication.
//!
//! Owns: `GET /v1/realtime`: the handshake of RFC 6455, who may open a socket, and authentication by header, subprotocol
//! or first frame.
//! Must not know: what is said on the connection.
//! Invariants: everything that can be refused over HTTP is; a token is in no URL.

use super::connection::Connection;
use super::inbound::{self, Inbound};
use super::replay::deadline;
use super::resumption::Resumption;
use super::shares::Seat;
use super::transport::Transport;
use super::wire::{Close, Heard, Wire, WireEvent};
use crate::session::{Frame, FrameBody, FrameSeq};
use crate::{Realtime, encode};
use axum::body::Body;
use axum::extract::{Query, Request};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use hyper::upgrade::OnUpgrade;
use messenger_admission::budgets::Claimant;
use messenger_admission::overload::Priority;
use messenger_admission::rates::{Class, Standing, Unknown};
use messenger_base::api::error::{ApiError, FieldError};
use messenger_base::auth::{AuthError, Identity, Scope};
use messenger_gateway::server::ConnectionRoom;
use messenger_gateway::{ACTS_FOR, ACTS_IN, bearer_of, peer_of};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, MessageId};
use messenger_service::access::revocations::Decides;
use messenger_service::devices::history::{HistoryPosition, Reload};
use messenger_service::users::profiles;
use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;

/// The subprotocol.
const PROTOCOL: &str = "messenger.v1";
/// What the subprotocol that carries a token begins with.
const BEARER: &str = "bearer.";
/// How long the transport may take to change its protocol.
pub(super) const UPGRADE_TIME: Duration = Duration::from_secs(10);

/// What a request without an upgrade is told.
const PLAIN: &str = "This path requires a WebSocket upgrade.";

/// Takes a seat for the request's connection.
pub(super) fn take_seat(node: &Realtime, request: &mut Request) -> Result<Seat, ApiError> {
    node.budgets().seat(Claimant::current(), request.extensions_mut().remove::<ConnectionRoom>())
}

/// What a request asks for.
pub(super) struct Ask {
    pub(super) identity: Option<Arc<Identity>>,
    device: Option<DeviceId>,
    last_seen: Option<MessageId>,
    resumption: Resumption,
    history: Option<HistoryPosition>,
    /// The client passed `activity=watched`.
    is_watched: bool,
    /// Whether the subprotocol is to be named in the answer.
    protocol: bool,
    /// Where it comes from.
    pub(super) address: Option<IpAddr>,
}

/// Answers `GET /v1/realtime`.
pub(crate) async fn upgrade(node: Realtime, request: Request) -> Response {
    let mut standing = None;
    let mut response = answer(node, request, &mut standing).await;
    if let Some(standing) = standing {
        standing.set_headers(response.headers_mut());
    }
    response
}

async fn answer(node: Realtime, mut request: Request, standing: &mut Option<Standing>) -> Response {
    if *request.method() == Method::HEAD {
        return upgrade_required(PLAIN);
    }
    let (key, on_upgrade) = match handshake(&mut request) {
        Ok(found) => found,
        Err(refused) => return *refused,
    };
    let peer = peer_of(&request);
    let ask = match check(&node, request.uri(), request.headers(), peer, standing).await {
        Ok(ask) => ask,
        Err(error) => return error.into_response(),
    };
    if let Some(identity) = &ask.identity
        && let Err(error) = check_device(&node, identity).await
    {
        return error.into_response();
    }
    let seat = match take_seat(&node, &mut request) {
        Ok(seat) => seat,
        Err(error) => return error.into_response(),
    };
    let protocol = ask.protocol;
    messenger_erased::spawn(serve(node, on_upgrade, ask, seat));
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
    let headers = response.headers_mut();
    headers.insert(header::CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(header::UPGRADE, HeaderValue::from_static("websocket"));
    headers.insert(header::SEC_WEBSOCKET_ACCEPT, key);
    if protocol {
        headers.insert(header::SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(PROTOCOL));
    }
    response
}

/// The handshake's own rules; the accept key, and the transport to be.
pub(super) fn handshake(request: &mut Request) -> Result<(HeaderValue, OnUpgrade), Box<Response>> {
    let headers = request.headers();
    if !has_token(headers, header::CONNECTION, "upgrade") || !has_token(headers, header::UPGRADE, "websocket") {
        return Err(Box::new(upgrade_required(PLAIN)));
    }
    let version = headers.get(header::SEC_WEBSOCKET_VERSION);
    if version.is_none_or(|version| version.as_bytes() != b"13") {
        return Err(Box::new(upgrade_required("Only version 13 of the WebSocket protocol is supported.")));
    }
    let key = headers.get(header::SEC_WEBSOCKET_KEY).filter(|key| is_nonce(key.as_bytes()));
    let accept = key.and_then(|key| HeaderValue::from_str(&derive_accept_key(key.as_bytes())).ok());
    let Some(accept) = accept else {
        return Err(Box::new(ApiError::field("Sec-WebSocket-Key", "must be 16 bytes in base64").into_response()));
    };
    match request.extensions_mut().remove::<OnUpgrade>() {
        Some(on_upgrade) => Ok((accept, on_upgrade)),
        None => Err(Box::new(upgrade_required("Open the WebSocket over HTTP/1.1."))),
    }
}

fn is_nonce(key: &[u8]) -> bool {
    use base64::Engine;
    base64::engine::general_purpose::STANDARD.decode(key).is_ok_and(|nonce| nonce.len() == 16)
}

fn upgrade_required(detail: &'static str) -> Response {
    let mut response = ApiError::new(ErrorCode::UpgradeRequired, detail).into_response();
    let headers = response.headers_mut();
    headers.insert(header::CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(header::UPGRADE, HeaderValue::from_static("websocket"));
    headers.insert(header::SEC_WEBSOCKET_VERSION, HeaderValue::from_static("13"));
    response
}

/// Whether a header that is a list of tokens holds one.
pub(super) fn has_token(headers: &HeaderMap, name: header::HeaderName, token: &str) -> bool {
    tokens(headers, name).any(|found| found.eq_ignore_ascii_case(token))
}

fn tokens(headers: &HeaderMap, name: header::HeaderName) -> impl Iterator<Item = &str> {
    let values = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).map(str::trim)
}

/// Who asks, from where, and for what.
pub(super) async fn check(
    node: &Realtime,
    uri: &Uri,
    headers: &HeaderMap,
    peer: Option<IpAddr>,
    standing: &mut Option<Standing>,
) -> Result<Ask, ApiError> {
    check_origin(node, headers)?;
    if headers.contains_key(ACTS_FOR) || headers.contains_key(ACTS_IN) {
        let detail =
            "A WebSocket connection always acts as the API key's own user; to act for other users, use the HTTP API.";
        return Err(ApiError::new(ErrorCode::Forbidden, detail));
    }
    let address = node.rates().client_address(peer, headers);
    node.rates().pace(Class::Reads, None, address).await;
    let charged = node.rates().charge_address(Class::Reads, address);
    *standing = charged.standing;
    charged.outcome?;
    let identified = identify(node, headers, address).await;
    let (identity, protocol) = identified.map_err(|Unknown { error, standing: refused }| {
        *standing = refused.map(|it| *it).or(standing.take());
        error
    })?;
    if let Some(identity) = &identity {
        node.rates().pace(Class::Reads, Some(identity), None).await;
        let charged = node.rates().charge_identity(Class::Reads, identity);
        *standing = Standing::tighter(standing.take(), charged.standing);
        charged.outcome?;
    }
    let ask = Ask { identity, protocol, address, ..params(uri)? };
    if let Some(identity) = &ask.identity {
        admit(identity, ask.device.as_ref())?;
    }
    Ok(ask)
}

/// Admits a handshake, and checks that its device is not revoked. It ranks as a read, because clients wait only a few seconds for
/// `hello`. The expensive steps of connecting wait on the open connection.
pub(super) async fn check_device(node: &Realtime, identity: &Identity) -> Result<(), ApiError> {
    let _turn = node.rates().enter(Priority::Read, identity).await?;
    Ok(node.revocations().check(identity, Decides::Gateway).await?)
}

/// Browsers name the page's origin: it must be one of ours, or the host that is asked itself.
fn check_origin(node: &Realtime, headers: &HeaderMap) -> Result<(), ApiError> {
    let Some(origin) = headers.get(header::ORIGIN) else { return Ok(()) };
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let text = origin.to_str().unwrap_or_default();
    let own = text.split_once("://").is_some_and(|(_, authority)| host == Some(authority));
    if own || node.origins().allow(origin) {
        return Ok(());
    }
    Err(ApiError::new(ErrorCode::Forbidden, "Connections from this origin are not allowed."))
}

async fn identify(
    node: &Realtime,
    headers: &HeaderMap,
    address: Option<IpAddr>,
) -> Result<(Option<Arc<Identity>>, bool), Unknown> {
    let believe = |token| node.bearers().identify(token, address);
    let protocols = || tokens(headers, header::SEC_WEBSOCKET_PROTOCOL);
    let protocol = protocols().any(|name| name == PROTOCOL);
    if headers.contains_key(header::AUTHORIZATION) {
        return Ok((Some(believe(bearer_of(headers)).await?), protocol));
    }
    match protocols().find_map(|name| name.strip_prefix(BEARER)) {
        Some(token) if protocol => Ok((Some(believe(Ok(token)).await?), true)),
        _ => Ok((None, protocol)),
    }
}

/// Whether a token is good for a connection, and for one of this device.
pub(super) fn admit(identity: &Identity, device: Option<&DeviceId>) -> Result<(), ApiError> {
    if identity.user.is_backend() {
        let detail = "A backend key cannot open a WebSocket. Use a user's token, or receive events with a webhook.";
        return Err(ApiError::new(ErrorCode::MissingScope, detail));
    }
    if !identity.scopes.contains(Scope::Read) {
        return Err(ApiError::missing_scope(Scope::Read.as_str()));
    }
    match device {
        Some(device) if *device != identity.device => {
            Err(ApiError::new(ErrorCode::Forbidden, "device_id does not match the token's device."))
        }
        _ => Ok(()),
    }
}

fn params(uri: &Uri) -> Result<Ask, ApiError> {
    let invalid = |_| ApiError::new(ErrorCode::InvalidRequest, "The query string is malformed.");
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).map_err(invalid)?;
    let (mut device, mut last_seen, mut history, mut errors) = (None, None, None, Vec::new());
    for (name, value) in &pairs {
        let complaint = match name.as_str() {
            "device_id" if device.is_some() => Some("is given more than once"),
            "device_id" => {
                device = value.parse().ok();
                device.is_none().then_some("must be a device id")
            }
            "last_seen_id" if last_seen.is_some() => Some("is given more than once"),
            "last_seen_id" => {
                last_seen = value.parse().ok();
                last_seen.is_none().then_some("must be a message id")
            }
            "history" if history.is_some() => Some("is given more than once"),
            "history" if value != "new" => {
                history = value.parse().ok();
                history.is_none().then_some("must be a history token, optionally followed by a dot and a message id")
            }
            "activity" if value != "all" && value != "watched" => Some("must be all or watched"),
            "encoding" if value != "text" => Some("must be text"),
            _ => None,
        };
        errors.extend(complaint.map(|complaint| FieldError::new(name, complaint)));
    }
    let resume_id = pairs.iter().find(|(name, _)| name == "resume_id");
    let resumption = resume_id.map(|(_, id)| Resumption::Requested(id.parse().ok())).unwrap_or_default();
    let is_watched = pairs.iter().any(|(name, value)| name == "activity" && value == "watched");
    let ask =
        Ask { identity: None, device, last_seen, resumption, history, is_watched, protocol: false, address: None };
    if errors.is_empty() { Ok(ask) } else { Err(ApiError::fields(errors)) }
}

/// Serves a connection from the moment the transport is ours.
async fn serve(node: Realtime, on_upgrade: OnUpgrade, ask: Ask, mut seat: Seat) {
    // In a box of its own, which is gone by the time that the connection is idle.
    if let Some((connection, reload)) = Box::pin(open(node, on_upgrade, ask, &mut seat)).await {
        connection.run(reload).await;
    }
    drop(seat);
}

/// Takes the transport over, and finds out who is there.
async fn open(
    node: Realtime,
    on_upgrade: OnUpgrade,
    ask: Ask,
    seat: &mut Seat,
) -> Option<(Box<Connection>, Option<Reload>)> {
    let upgraded = tokio::time::timeout(UPGRADE_TIME, on_upgrade).await.ok()?.ok()?;
    let mut wire = Wire::new(upgraded);
    let Ask { identity, device, last_seen, resumption, history, is_watched, address, .. } = ask;
    let identity = match identity {
        Some(identity) => identity,
        None => first_frame(&node, &mut wire, device.as_ref(), address).await?,
    };
    let Ok(claimant) = seat.sign_in(&identity.user) else {
        close(&node, &mut wire, Close::LIMITED).await;
        return None;
    };
    wire.trust(node.budgets().meter(claimant));
    let checked = match history {
        Some(position) => position.check_or_reload(node.router(), deadline()).await,
        None => Ok(None),
    };
    let Ok(reload) = checked else {
        close(&node, &mut wire, Close::OVERLOADED).await;
        return None;
    };
    if node.revocations().take_unknown(&identity) {
        let (node, identity) = (node.clone(), Arc::clone(&identity));
        messenger_erased::spawn(async move { profiles::introduce(node.actor(&identity, deadline())).await });
    }
    let mut connection = Box::new(Connection::new(node, identity, address, last_seen, Transport::Socket(wire)));
    connection.resumption = resumption;
    if is_watched {
        connection.limit_activity();
    }
    Some((connection, reload))
}

/// Authenticates by the first frame, or closes.
async fn first_frame(
    node: &Realtime,
    wire: &mut Wire,
    device: Option<&DeviceId>,
    address: Option<IpAddr>,
) -> Option<Arc<Identity>> {
    let heard = tokio::time::timeout(node.tuning().auth, poll_fn(|cx| wire.poll(cx, true)));
    let heard = tokio::select! {
        heard = heard => heard,
        () = node.drains() => Ok(WireEvent::Heard(Heard::Broken(Close::DRAINING))),
    };
    let (error, close) = match heard {
        Err(_) => (Some(ApiError::from(AuthError::Missing)), Close::UNAUTHENTICATED),
        Ok(WireEvent::Heard(Heard::Text(text))) => match authenticate(node, &text, device, address).await {
            Ok(identity) => return Some(identity),
            // Nothing is wrong with the token.
            Err(error) if error.code() == ErrorCode::RateLimited => (Some(error), Close::LIMITED),
            Err(error) if error.code() == ErrorCode::Overloaded => (Some(error), Close::OVERLOADED),
            Err(error) if error.code() == ErrorCode::Unavailable => (Some(error), Close::UNCONFIRMED),
            Err(error) => (Some(error), Close::UNAUTHENTICATED),
        },
        Ok(WireEvent::Heard(Heard::Broken(close))) => (None, close),
        Ok(WireEvent::Heard(Heard::Gone) | WireEvent::Flushed) => return None,
    };
    if let Some(error) = error {
        let members = encode::error(None, &error, node.now());
        let frame = Frame { seq: FrameSeq(1), body: FrameBody::Plain(members) };
        wire.hand_over(&encode::text(&frame));
    }
    self::close(node, wire, close).await;
    None
}

async fn close(node: &Realtime, wire: &mut Wire, close: Close) {
    wire.close(Some(close), node.tuning().close).await;
}

async fn authenticate(
    node: &Realtime,
    frame: &str,
    device: Option<&DeviceId>,
    address: Option<IpAddr>,
) -> Result<Arc<Identity>, ApiError> {
    let Ok(Inbound::Auth(token)) = inbound::parse(frame).1 else {
        return Err(ApiError::new(ErrorCode::Unauthenticated, "The first frame must be auth, with a token."));
    };
    let identity = node.bearers().identify(Ok(&token), address).await?;
    node.rates().pace(Class::Reads, Some(&identity), None).await;
    node.rates().charge_identity(Class::Reads, &identity).outcome?;
    admit(&identity, device)?;
    check_device(node, &identity).await?;
    Ok(identity)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn size_of_task<F>(_: impl Fn(Realtime, OnUpgrade, Ask, Seat) -> F) -> usize {
        size_of::<F>()
    }

    fn size_of_run<F>(_: impl Fn(Box<Connection>, Option<Reload>) -> F) -> usize {
        size_of::<F>()
    }

    #[test]
    fn an_idle_connection_is_small() {
        let (connection, run, task) = (size_of::<Connection>(), size_of_run(Connection::run), size_of_task(serve));
        assert!(connection + run.max(task) < 5 * 1024, "{connection}, {run} and {task} bytes");
    }
}
