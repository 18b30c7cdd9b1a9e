//! Route for claiming the prekeys of many users.
//!
//! Owns: `POST /v1/prekeys`, its JSON, and what it costs of the rate limits.
//! Must not know: which key is issued; each user's shard decides that.
//! Invariants: a request that is rejected as a whole claims nothing. One user's failure does not discard the keys that were
//! claimed for the others.

use super::prekeys::{BundleView, not_stored};
use crate::GatewayState;
use crate::middleware::limited::peer_of;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, idempotency_key};
use crate::parse::read::{Members, request};
use crate::parse::values::List;
use crate::routes::devices::DeviceView;
use crate::routes::operation::{Key, Operation, PROGRAM_READ, Verb, body, success};
use crate::routes::respond::{json_done, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use futures_util::future::join_all;
use messenger_admission::rates::{Charged, Class};
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, LocalUserId, UserId};
use messenger_proto::keys::{Bundle, DeviceInfo};
use messenger_proto::limits::{
    ATTESTATION_MAX, CLAIMED_DEVICES_MAX, CURVE_KEY_MAX, PQ_KEY_MAX, THREAD_MEMBERS_MAX, USER_DEVICES_MAX,
};
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::{BodyHash, IdempotencyKey};
use messenger_service::devices::keys;
use messenger_service::users;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeSet;

/// The number of users in a request that count as one key fetch.
const USERS_PER_FETCH: usize = 25;
/// An upper bound for a listed device as JSON, in bytes.
const DEVICE_JSON_MAX: usize = 256 + (CURVE_KEY_MAX + ATTESTATION_MAX) * 4 / 3;
/// An upper bound for a bundle as JSON, in bytes. It has three curve keys, a post-quantum key and three signatures.
const BUNDLE_JSON_MAX: usize = 512 + (3 * CURVE_KEY_MAX + 4 * PQ_KEY_MAX) * 4 / 3;

pub(crate) const OPERATIONS: &[Operation] = &[Operation {
    verb: Verb::Post,
    path: "/v1/prekeys",
    handler: |method| on(method, claim),
    limit: Class::KeyFetches,
    id: "claimKeys",
    tag: "users",
    summary: "Claim the prekeys of many users",
    about: "Lists the devices of up to 250 users, and consumes one one-time prekey of each kind for up to 2,000 of those \
        devices. Each key is returned only once. A retry with the same `Idempotency-Key` and body returns the same keys. Every \
        25 users count as one key fetch, and the limit for each pair of users still applies.",
    key: Key::Honoured,
    body: body::<KeyClaims>(
        || json!({ "users": [{ "user_id": "bob" }, { "user_id": "cid", "device_ids": ["phone"] }] }),
    ),
    successes: &[success::<ClaimsView>(200, "One result for each user, in the order of the request.")],
    errors: &[ErrorCode::OutcomeUnknown],
    ..PROGRAM_READ
}];

request! {
    /// The users whose devices to list and whose prekeys to claim. A repeated user is an error.
    struct KeyClaims { users: List<KeyClaim, 0, THREAD_MEMBERS_MAX> }
}

request! {
    /// The prekeys to claim for one user.
    struct KeyClaim {
        user_id: LocalUserId,
        /// The devices to claim prekeys for. Default: all, except the calling device. An empty list claims none.
        device_ids: Option<List<DeviceId, 0, USER_DEVICES_MAX>>,
    }
}

/// A [`KeyClaim`] whose user is resolved in the caller's tenant.
struct Claim {
    user_id: UserId,
    device_ids: Option<List<DeviceId, 0, USER_DEVICES_MAX>>,
}

/// The devices and prekey bundles of several users.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ClaimedKeys")]
struct ClaimsView<'a> {
    users: Vec<ClaimView<'a>>,
}

/// The devices and prekey bundles of one user.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UserKeys")]
struct ClaimView<'a> {
    user_id: &'a UserId,
    /// All of the user's devices that have published keys.
    devices: Vec<DeviceView<'a>>,
    /// A bundle for each requested device, unless it does not exist or has no prekeys left.
    bundles: Vec<BundleView<'a>>,
    /// Why this user's part of the request failed, such as `rate_limited` or `unavailable`. Both lists are then empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ErrorCode")]
    error: Option<ErrorCode>,
}

/// One user's devices that have published keys.
type Listed = Result<Vec<DeviceInfo>, ErrorCode>;
/// The same with the claimed bundles.
type Claimed = Result<(Vec<DeviceInfo>, Replied<Vec<Bundle>>), ErrorCode>;

impl<'a> ClaimView<'a> {
    fn of((claim, claimed): (&'a Claim, &'a Claimed)) -> Self {
        let (devices, bundles) =
            claimed.as_ref().map_or((&[][..], &[][..]), |(devices, bundles)| (devices, &bundles.body));
        Self {
            user_id: &claim.user_id,
            devices: devices.iter().map(DeviceView::of).collect(),
            bundles: bundles.iter().map(BundleView::of).collect(),
            error: claimed.as_ref().err().copied(),
        }
    }
}

impl Claim {
    /// The requested devices among those that exist, except the calling device.
    fn targets(&self, caller: &Identity, devices: &[DeviceInfo]) -> Vec<DeviceId> {
        let is_wanted = |device: &&DeviceId| {
            let is_caller = self.user_id == caller.user && **device == caller.device;
            !is_caller && self.device_ids.as_ref().is_none_or(|List(wanted)| wanted.contains(device))
        };
        devices.iter().map(|info| &info.device).filter(is_wanted).cloned().collect()
    }
}

/// `POST /v1/prekeys`
async fn claim(
    State(state): State<GatewayState>,
    Caller(caller): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let key = idempotency_key(request.headers());
    let address = state.rates().client_address(peer_of(&request), request.headers());
    let (KeyClaims { users: List(claims) }, key) =
        read_with(&state, request, |object| KeyClaims::take(object).zip(object.beside(key))).await?;
    let resolve = |KeyClaim { user_id, device_ids }| Claim { user_id: caller.user.peer(&user_id), device_ids };
    let claims: Vec<Claim> = claims.into_iter().map(resolve).collect();
    if claims.iter().map(|claim| &claim.user_id).collect::<BTreeSet<_>>().len() < claims.len() {
        return Err(ApiError::field("users", "must name each user only once"));
    }
    let cost = u32::try_from(claims.len().div_ceil(USERS_PER_FETCH)).unwrap_or(u32::MAX);
    let Charged { standing, outcome } = state.rates().charge_rest(Class::KeyFetches, &caller, address, cost);
    let mut response = match outcome {
        Ok(()) => claim_all(&state, &caller, key.as_ref(), &claims).await.into_response(),
        Err(error) => error.into_response(),
    };
    if let Some(standing) = standing {
        response.extensions_mut().insert(standing);
    }
    Ok(response)
}

async fn claim_all(
    state: &GatewayState,
    caller: &Identity,
    key: Option<&IdempotencyKey>,
    claims: &[Claim],
) -> Result<Response, ApiError> {
    let lists = join_all(claims.iter().map(|claim| devices_with_keys(state, caller, claim))).await;
    let (mut devices, mut targets) = (0, 0);
    for (claim, list) in claims.iter().zip(&lists) {
        let list = list.as_deref().unwrap_or_default();
        devices += list.len();
        targets += claim.targets(caller, list).len();
    }
    if targets > CLAIMED_DEVICES_MAX {
        return Err(ApiError::field("users", "must have at most 2000 devices to claim prekeys for; split the request"));
    }
    state.in_flight().check_answer_room(devices * DEVICE_JSON_MAX + targets * BUNDLE_JSON_MAX)?;
    if let Some(key) = key {
        keys::begin_batch(state.actor(caller), key, body_hash(caller, claims)).await?;
    }
    let each = claims.iter().zip(lists).map(|(claim, list)| claim_one(state, caller, key, claim, list));
    let claimed = join_all(each).await;
    let mut with_bundles = claimed.iter().flatten().filter(|(_, bundles)| !bundles.body.is_empty()).peekable();
    let is_replay = with_bundles.peek().is_some() && with_bundles.all(|(_, bundles)| bundles.replayed);
    let view = ClaimsView { users: claims.iter().zip(&claimed).map(ClaimView::of).collect() };
    let size = 128 * claims.len() + 576 * devices + 640 * targets;
    Ok(not_stored(replayed(json_done(state, StatusCode::OK, &view, size)?, is_replay)))
}

/// The calling device is included, because it is excluded from the claims.
fn body_hash(caller: &Identity, claims: &[Claim]) -> u64 {
    let mut hash = BodyHash::new("prekey batch");
    hash.bytes(caller.device.as_str().as_bytes());
    for claim in claims {
        hash.bytes(claim.user_id.as_str().as_bytes());
        hash.integer(u64::from(claim.device_ids.is_some()));
        hash.list(claim.device_ids.as_ref().map_or(&[][..], |List(devices)| devices).iter().map(DeviceId::as_str));
    }
    hash.finish()
}

async fn devices_with_keys(state: &GatewayState, caller: &Identity, claim: &Claim) -> Listed {
    let mut devices =
        users::devices(state.actor(caller), claim.user_id.clone()).await.map_err(|refusal| refusal.code)?;
    devices.retain(|device| !device.keyless);
    Ok(devices)
}

async fn claim_one(
    state: &GatewayState,
    caller: &Identity,
    key: Option<&IdempotencyKey>,
    claim: &Claim,
    devices: Listed,
) -> Claimed {
    let devices = devices?;
    let targets = claim.targets(caller, &devices);
    if targets.is_empty() {
        return Ok((devices, Replied { replayed: false, body: Vec::new() }));
    }
    state.rates().pace_target(caller, &claim.user_id).await;
    state.rates().charge_target(caller, &claim.user_id).outcome.map_err(|error| error.code())?;
    // Whether there is one command or one for each device depends only on the request, so that a retry repeats the same ones.
    let named = claim.device_ids.is_some().then_some(&targets[..]);
    let bundles = keys::claim(state.actor(caller), key, &claim.user_id, named).await.map_err(|refusal| refusal.code)?;
    Ok((devices, bundles))
}
