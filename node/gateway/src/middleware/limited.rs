//! Middleware for authentication and rate limits.
//!
//! Owns: what a limited operation does before its handler: charging the address, believing the token, charging the user and
//! the device, holding the token's scopes against what the operation takes; and what the answer says of it.
//! Must not know: limits; see [`messenger_admission::rates`].
//! Invariants: nobody reaches a handler who is over a limit or may not; every answer of a limited operation says where its caller
//! stands.

use super::audited::Gathered;
use super::authority::CheckAfterBody;
use super::endpoint::Endpoint;
use super::history;
use super::in_flight::BodyRoom;
use super::programs::{self, ChatScope};
use crate::GatewayState;
use crate::parse::extract::{Params, bearer_of};
use crate::routes::guest_access::GuestAccess;
use crate::routes::operation::{Access, Operation, Programs};
use crate::routes::respond::REPLAYED;
use crate::routes::tenants::access as tenant_access;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use messenger_admission::overload::Turn;
use messenger_admission::rates::{Charged, Class, Standing, Unknown};
use messenger_base::api::error::ApiError;
use messenger_base::api::peer::PeerAddress;
use messenger_base::auth::{Identity, Scope};
use messenger_proto::error::ErrorCode;
use messenger_raft::send_phase::SendPhase;
use messenger_service::access::revocations::{BELIEVED, Decides, uptime};
use messenger_service::actor::Actor;
use messenger_service::devices::history::HistoryToken;
use messenger_service::users::profiles;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long an answer waits for its user's first profile.
const INTRODUCED_WITHIN: Duration = Duration::from_millis(500);

/// The most bytes in the body of a request without a token. The largest values are an ID token and a passkey, of 16 KiB each.
const ANONYMOUS_BODY_MAX: usize = 64 * 1024;
/// The same for a SAML response of 128 KiB, which is in base64 and then in a form.
const SAML_BODY_MAX: usize = 256 * 1024;

/// Writes that need `chat.read` too, because they lead to a full sign-in or to message previews.
pub(crate) const WRITES_THAT_GRANT_READING: &[&str] =
    &["linkIdentity", "changeEmail", "registerForNotifications", "exportThread"];
/// Reads that `chat.write` also allows, because resuming an upload needs them.
pub(crate) const READS_OF_UPLOADERS: &[&str] = &["getUpload"];
/// Routes that the `system` scope also allows. Their use cases restrict a key without `chat.write` to system messages.
pub(crate) const SYSTEM_WRITES: &[&str] = &["sendMessage", "sendMessages", "editMessage", "deleteMessage"];

/// The part of an operation that needs a turn from admission control.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Queueing {
    /// None, because it carries acknowledgements.
    None,
    /// Only its start, because a client or a bot determines its duration.
    Start,
    Whole,
}

impl Queueing {
    pub(super) fn of(operation: &Operation) -> Self {
        match operation.id {
            "acknowledgeEvents" => Self::None,
            "listEvents"
            | "pollWebhookRequests"
            | "uploadAsset"
            | "createUpload"
            | "continueUpload"
            | "clickCard"
            | "createInteraction"
            | "reportAppEvent"
            | "runCommand"
            | "runShortcut" => Self::Start,
            _ => Self::Whole,
        }
    }
}

/// The caller of a request that has passed [`limit`]; an extension of the request.
#[derive(Debug, Clone)]
pub(crate) struct Authorized {
    pub(crate) identity: Arc<Identity>,
}

/// Runs an operation that needs no token, if the client's address is within its limits.
pub(super) async fn limit_address(state: &GatewayState, endpoint: &Endpoint, request: Request) -> Response {
    let operation = endpoint.operation;
    let gathered = request.extensions().get::<Gathered>();
    if let Some(gathered) = gathered {
        gathered.routed(operation.path, request.uri().path());
        gathered.conceal();
    }
    let address =
        gathered.map_or_else(|| state.rates().client_address(peer_of(&request), request.headers()), Gathered::address);
    if let Some(room) = request.extensions().get::<BodyRoom>() {
        room.limit_anonymous(if operation.id == "receiveSamlResponse" { SAML_BODY_MAX } else { ANONYMOUS_BODY_MAX });
    }
    state.rates().pace(operation.limit, None, address).await;
    let Charged { standing, mut outcome } = state.rates().charge_address(operation.limit, address);
    outcome = outcome.and_then(|()| history::check_anonymous(state, operation));
    if outcome.is_ok() && endpoint.queueing != Queueing::None {
        // A client without a token must not be able to hold turns by sending its body slowly.
        outcome = state.rates().enter_from(operation.limit.priority(), address).await.map(Turn::release);
    }
    let mut response = match outcome {
        Ok(()) => endpoint.handle(state, request).await,
        Err(error) => error.into_response(),
    };
    // RFC 6749, section 5.1: nothing on the way keeps a token.
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    with_standing(response, standing)
}

/// Checks that the token's scopes and holder allow the operation.
pub(crate) fn check_scope(identity: &Identity, operation: &Operation) -> Result<(), ApiError> {
    tenant_access::check(identity, operation)?;
    if programs::check(identity, operation.programs)? == ChatScope::Waived {
        return Ok(());
    }
    let scope = match operation.access {
        Access::Open | Access::Anyone => return Ok(()),
        Access::Read | Access::Later => Scope::Read,
        Access::Write => Scope::Write,
    };
    let has_write = identity.scopes.contains(Scope::Write);
    let scope = match operation.id {
        id if has_write && WRITES_THAT_GRANT_READING.contains(&id) => Scope::Read,
        id if has_write && READS_OF_UPLOADERS.contains(&id) => Scope::Write,
        _ => scope,
    };
    if identity.scopes.contains(scope) { Ok(()) } else { Err(ApiError::missing_scope(scope.as_str())) }
}

/// [`check_scope`] for an operation's REST route. Other APIs authorize further actions with the ids of [`SYSTEM_WRITES`].
pub(crate) fn check_route_scope(identity: &Identity, operation: &Operation) -> Result<(), ApiError> {
    if identity.is_system_key() && SYSTEM_WRITES.contains(&operation.id) {
        Ok(())
    } else {
        check_scope(identity, operation)
    }
}

/// Rejects a guest, unless the operation is open to guests.
pub(crate) async fn check_guest(state: &GatewayState, who: &Identity, operation: &Operation) -> Result<(), ApiError> {
    if operation.guest_access() == GuestAccess::Refused {
        state.actor(who).refuse_guest().await?;
    }
    Ok(())
}

/// Runs an operation if the caller is authenticated, is within its limits and may call it.
pub(super) async fn limit(state: GatewayState, endpoint: Arc<Endpoint>, mut request: Request) -> Response {
    let (state, operation, class) = (&state, endpoint.operation, endpoint.operation.limit);
    let (peer, arrived) = (peer_of(&request), Instant::now());
    let gathered = request.extensions().get::<Gathered>();
    if let Some(gathered) = gathered {
        gathered.routed(operation.path, request.uri().path());
    }
    let (standing, (identity, turn)) = match admit(state, &endpoint, peer, request.headers(), gathered).await {
        (standing, Ok(admitted)) => (standing, admitted),
        (standing, Err(error)) => return with_standing(error.into_response(), standing),
    };
    let _turn = turn.and_then(|turn| entrust_turn(&request, turn));
    let decides = endpoint.authority.0;
    let is_deferred = decides == Decides::ThreadShard && state.revocations().is_known_sender(&identity);
    let checked = if is_deferred { Ok(()) } else { state.revocations().check(&identity, decides).await };
    if class == Class::Sends {
        SendPhase::Admit.record(arrived.elapsed());
    }
    // The error is large, so it is boxed while it is held across an await.
    let mut rejection =
        checked.map_err(ApiError::from).and_then(|()| check_route_scope(&identity, operation)).err().map(Box::new);
    if rejection.is_none() && endpoint.refuses_guests {
        rejection = state.actor(&identity).refuse_guest().await.err().map(|refusal| Box::new(refusal.into()));
    }
    if rejection.is_none() && operation.programs == Programs::BackendKeys {
        rejection = Params::reject_unknown(request.uri(), operation.query).err().map(Box::new);
    }
    let mut token = None;
    if let Some(position) = request.headers().get(history::HEADER).filter(|_| rejection.is_none()).cloned() {
        let current = HistoryToken::current(state.router());
        rejection = Box::pin(history::check(state, position)).await.err().map(Box::new);
        token = current.filter(|_| rejection.as_ref().is_none_or(|error| error.code() == ErrorCode::HistoryChanged));
    }
    let since = (class == Class::Reads && rejection.is_none()).then(uptime);
    let mut response = if let Some(error) = rejection {
        (*error).into_response()
    } else {
        request.extensions_mut().insert(Authorized { identity: Arc::clone(&identity) });
        if let Some(check) = CheckAfterBody::of(&identity, decides) {
            request.extensions_mut().insert(check);
        }
        endpoint.handle(state, request).await
    };
    let rechecked = if decides == Decides::Gateway {
        // The status may have expired during a read. A claim of keys is not a read: an error would imply that none was claimed.
        let has_expired = since.is_some_and(|since| uptime().saturating_sub(since) >= BELIEVED);
        if has_expired { state.revocations().check(&identity, decides).await } else { Ok(()) }
    } else if response.status() == StatusCode::UNAUTHORIZED {
        // This refreshes an old status, so that later requests do not reach the shard.
        state.revocations().check(&identity, decides).await
    } else if response.status().is_client_error() || response.headers().contains_key(&REPLAYED) {
        // A shard checks the device only for a new write. A server error stays, because the write may have been applied.
        state.revocations().recheck(&identity).await
    } else {
        Ok(())
    };
    if let Err(error) = rechecked {
        response = ApiError::from(error).into_response();
    }
    // A known sender has a profile. The owner of a SCIM key takes no part in conversations, and needs none.
    let may_lack_profile = !is_deferred && class != Class::Scim;
    if may_lack_profile && response.status().is_success() && state.revocations().take_unknown(&identity) {
        // A request that follows the response finds the profile.
        let deadline = Instant::now() + INTRODUCED_WITHIN;
        Box::pin(profiles::introduce(Actor { deadline, ..state.actor(&identity) })).await;
    }
    history::add_token(&mut response, token);
    with_standing(response, standing)
}

/// Passes a turn to the request's admission, so that a slow body cannot hold it. Returns it if the request has no admission.
pub(crate) fn entrust_turn(request: &Request, turn: Turn) -> Option<Turn> {
    let Some(room) = request.extensions().get::<BodyRoom>() else { return Some(turn) };
    room.keep_turn(turn);
    None
}

/// Adds the rate limit headers.
fn with_standing(mut response: Response, standing: Option<Standing>) -> Response {
    // A handler that charged more reports it in an extension.
    let more = response.extensions_mut().remove::<Standing>();
    if let Some(standing) = Standing::tighter(standing, more) {
        standing.set_headers(response.headers_mut());
    }
    response
}

/// Waits for a turn. The last part of the limit on requests in flight is kept for light users.
pub(crate) async fn enter(state: &GatewayState, class: Class, identity: &Identity) -> Result<Turn, ApiError> {
    if state.in_flight().is_crowded() {
        state.rates().check_load(class.priority(), identity, true)?;
    }
    state.rates().enter(class.priority(), identity).await
}

/// Authenticates a request, waits for its turn, and charges it to the rate limits.
async fn admit(
    state: &GatewayState,
    endpoint: &Endpoint,
    peer: Option<IpAddr>,
    headers: &HeaderMap,
    gathered: Option<&Gathered>,
) -> (Option<Standing>, Result<(Arc<Identity>, Option<Turn>), ApiError>) {
    let (rates, class) = (state.rates(), endpoint.operation.limit);
    let address = gathered.map_or_else(|| rates.client_address(peer, headers), Gathered::address);
    rates.pace(class, None, address).await;
    let Charged { standing, outcome } = rates.charge_address(class, address);
    if let Err(error) = outcome {
        return (standing, Err(error));
    }
    let identified = if history::repairs_retention(endpoint.operation) {
        Box::pin(state.bearers().identify_for_repair(bearer_of(headers), address)).await
    } else {
        state.bearers().identify(bearer_of(headers), address).await
    };
    let identity = match identified {
        Ok(identity) => identity,
        Err(Unknown { error, standing: refused }) => return (refused.map(|it| *it).or(standing), Err(error)),
    };
    let identity = match programs::acting(state, identity, headers, Some(endpoint.operation)).await {
        Ok(identity) => identity,
        Err(error) => return (standing, Err(error)),
    };
    if let Some(gathered) = gathered {
        gathered.identified(&identity);
    }
    let is_crowded = state.in_flight().is_crowded();
    let mut turn = match endpoint.queueing {
        Queueing::None => {
            rates.pace(class, Some(&identity), None).await;
            None
        }
        Queueing::Start | Queueing::Whole => match rates.enter_paced(class, &identity, is_crowded).await {
            Ok(turn) => Some(turn),
            Err(overloaded) => {
                super::shed::remember(state, headers, identity, &overloaded);
                return (standing, Err(overloaded));
            }
        },
    };
    let charged = rates.charge_identity(class, &identity);
    if let Some(turn) = turn.take_if(|_| charged.outcome.is_err() || endpoint.queueing == Queueing::Start) {
        turn.release();
    }
    if identity.user.is_backend() && charged.outcome.is_ok() {
        rates.refund_address(class, address);
        return (charged.standing, Ok((identity, turn)));
    }
    (Standing::tighter(standing, charged.standing), charged.outcome.map(|()| (identity, turn)))
}

/// The other end of a request's connection.
#[must_use]
pub fn peer_of(request: &Request) -> Option<IpAddr> {
    request.extensions().get::<PeerAddress>().map(|peer| peer.ip)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Admission control would mistake the wait for load, and limit the requests of an idle node.
    #[test]
    fn an_operation_that_waits_for_a_bot_or_an_event_holds_no_turn() {
        let waiting: Vec<_> = crate::routes::all().filter(|operation| operation.about.contains(" waits ")).collect();
        assert!(!waiting.is_empty());
        for operation in waiting {
            assert_eq!(Queueing::of(operation), Queueing::Start, "{}", operation.id);
        }
    }
}
