//! Routes for prekeys.
//!
//! Owns: `PUT` and `GET /v1/users/me/devices/{device_id}/prekeys`, `GET /v1/users/{id}/prekeys`, and their JSON.
//! Must not know: which key is handed out; the user's shard does.
//! Invariants: a GET of keys takes them and is a command; a HEAD takes nothing.

use crate::GatewayState;
use crate::parse::body::read_with;
use crate::parse::extract::{Caller, DevicePath, Params, UserPath, idempotency_key};
use crate::parse::input::elements as split;
use crate::parse::read::{FromJson, Members, Wrong, elements, request};
use crate::parse::values::{Blob, List};
use crate::routes::operation::{
    Key as KeyUse, Operation, PROGRAM_READ, Programs, Verb, WRITE, body, parameter, success,
};
use crate::routes::respond::{json, json_done, replayed};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use messenger_admission::rates::{Charged, Class};
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::described_as;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::Base64;
use messenger_base::auth::Identity;
use messenger_proto::error::{ErrorCode, ErrorCode as E};
use messenger_proto::ids::{DeviceId, KeyId, RegistrationId, UserId};
use messenger_proto::keys::{Bundle, Bundles, KeyCounts, OfferedKey, Prekey, PublishedKeys};
use messenger_proto::limits::{ATTESTATION_MAX, CURVE_KEY_MAX, PQ_KEY_MAX, PREKEYS_PER_PUT};
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::devices::keys;
use messenger_service::users;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::collections::BTreeSet;
use std::marker::PhantomData;

/// Where keys are taken: a GET that uses them up.
pub(crate) const TAKEN_AT: &str = "/v1/users/{user_id}/prekeys";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Put,
        path: "/v1/users/me/devices/{device_id}/prekeys",
        handler: |method| on(method, publish),
        programs: Programs::NoActingKeys,
        id: "publishKeys",
        tag: "users",
        summary: "Publish prekeys",
        about: "Publishes the keys of the calling device. The identity key, signed prekey and last-resort keys \
            replace the existing ones. One-time prekeys are added by `key_id`. A `key_id` that has already been \
            claimed is always ignored. A request without `attestation` removes the stored one. Your own \
            devices can also publish the keys of `~backup-device`, without one-time prekeys.",
        body: body::<NewKeys>(|| {
            let key = |id: u64| json!({ "key_id": id, "public_key": "AAECAwQFBgc=" });
            json!({
                "registration_id": 1,
                "identity_key": "AAECAwQFBgc=",
                "signed_prekey": { "key_id": 1, "public_key": "AAECAwQFBgc=", "signature": "AAECAwQFBgc=" },
                "one_time_prekeys": [key(1), key(2)],
            })
        }),
        successes: &[success::<CountsView>(200, "The number of one-time prekeys available.")],
        errors: &[E::Forbidden, E::KeyConflict, E::TooManyDevices, E::StaleRegistration, E::TooManyPrekeys],
        ..WRITE
    },
    Operation {
        path: "/v1/users/me/devices/{device_id}/prekeys",
        handler: |method| on(method, in_store),
        id: "countKeys",
        tag: "users",
        summary: "Count a device's prekeys",
        successes: &[success::<CountsView>(200, "The number of one-time prekeys available.")],
        errors: &[E::NotFound],
        ..PROGRAM_READ
    },
    Operation {
        path: TAKEN_AT,
        handler: |method| on(method, take),
        // To take a key is to use it up.
        limit: Class::KeyFetches,
        id: "takeKeys",
        tag: "users",
        summary: "Claim a user's prekeys",
        about: "Consumes one one-time prekey of each kind for each of the user's devices. Each key is returned only \
            once. A retry with the same `Idempotency-Key` returns the same keys.",
        query: &[parameter::<DeviceId>("device_id", "Claim keys for this device only.")],
        key: KeyUse::Honoured,
        successes: &[success::<BundlesView>(200, "One bundle per device.")],
        errors: &[E::NotFound, E::PrekeysExhausted, E::OutcomeUnknown],
        ..PROGRAM_READ
    },
];

/// The number of one-time prekeys available.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "KeyCounts")]
struct CountsView {
    one_time: u32,
    pq_one_time: u32,
    updated_at: Rfc3339,
    /// Whether an attestation is stored.
    has_attestation: bool,
}

impl CountsView {
    const SIZE: usize = 128;

    fn of(counts: &KeyCounts) -> Self {
        let KeyCounts { one_time, pq_one_time, updated_at, has_attestation } = *counts;
        Self { one_time, pq_one_time, updated_at: Rfc3339(updated_at), has_attestation }
    }
}

/// `PUT /v1/users/me/devices/{device_id}/prekeys`
pub(crate) async fn publish(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: DevicePath,
    request: Request,
) -> Result<Response, ApiError> {
    // A malformed id is reported with the errors of the body.
    let device = path.valid().unwrap_or(&actor.device).clone();
    if !keys::may_publish(state.actor(&actor), &device) {
        return Err(ApiError::new(ErrorCode::Forbidden, "A device can publish only its own keys."));
    }
    let keys = read_with(&state, request, |object| {
        path.beside(object);
        NewKeys::take(object)
    })
    .await?;
    let counts = keys::publish(state.actor(&actor), device, keys.into_published()).await?;
    json_done(&state, StatusCode::OK, &CountsView::of(&counts), CountsView::SIZE)
}

/// `GET /v1/users/me/devices/{device_id}/prekeys`
pub(crate) async fn in_store(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: DevicePath,
) -> Result<Response, ApiError> {
    let counts = keys::counts(state.actor(&viewer), path.id()?).await?;
    json(&state, StatusCode::OK, &CountsView::of(&counts), CountsView::SIZE)
}

/// `GET /v1/users/{id}/prekeys`
pub(crate) async fn take(
    State(state): State<GatewayState>,
    Caller(taker): Caller,
    path: UserPath,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let mut params = Params::of(&uri)?;
    let device = params.take("device_id", |text| text.parse().map_err(|_| "must be a device id".into()));
    let user = path.among(&taker, &mut params);
    let key = params.beside(idempotency_key(&headers)).flatten();
    if user.as_ref() == Some(&taker.user) && device.as_ref() == Some(&taker.device) {
        params.complain("device_id", "must not be the calling device");
    }
    let user = params.finish_with(user)?;
    if method == Method::HEAD {
        return probe(&state, &taker, user, device.as_ref()).await;
    }
    state.rates().pace_target(&taker, &user).await;
    let Charged { standing, outcome } = state.rates().charge_target(&taker, &user);
    let is_charged = outcome.is_ok();
    let mut handed = match outcome {
        Ok(()) => hand_out(&state, &taker, user.clone(), device.clone(), key.as_ref()).await,
        Err(error) => Err(error),
    };
    // A client may request the keys of every listed device, including those that have none.
    if is_charged && is_not_found(&handed) && state.rates().forgive_target(&taker, &user) {
        return handed;
    }
    if !is_charged && device.is_some() && state.rates().may_miss(&taker, &user) {
        let none = probe(&state, &taker, user, device.as_ref()).await;
        handed = if is_not_found(&none) { return none } else { handed };
    }
    let mut response = handed.into_response();
    if let Some(standing) = standing {
        response.extensions_mut().insert(standing);
    }
    Ok(response)
}

fn is_not_found(answer: &Result<Response, ApiError>) -> bool {
    answer.as_ref().is_err_and(|error| error.code() == ErrorCode::NotFound)
}

async fn hand_out(
    state: &GatewayState,
    taker: &Identity,
    user: UserId,
    device: Option<DeviceId>,
    key: Option<&IdempotencyKey>,
) -> Result<Response, ApiError> {
    let Replied { replayed: was_replayed, body: bundles } =
        keys::take(state.actor(taker), key, user.clone(), device).await?;
    let view = BundlesView::of(&user, &bundles);
    let response = json_done(state, StatusCode::OK, &view, size_hint(&bundles))?;
    Ok(not_stored(replayed(response, was_replayed)))
}

/// Whether there would be anything to take.
async fn probe(
    state: &GatewayState,
    taker: &Identity,
    user: UserId,
    device: Option<&DeviceId>,
) -> Result<Response, ApiError> {
    let devices = users::devices(state.actor(taker), user).await?;
    if !devices.iter().any(|info| !info.keyless && device.is_none_or(|device| info.device == *device)) {
        return Err(ApiError::new(ErrorCode::NotFound, "No matching device of this user has published keys."));
    }
    let mut response = Response::default();
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    Ok(not_stored(response))
}

pub(crate) fn not_stored(mut response: Response) -> Response {
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// A prekey bundle for each device that has one.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Bundles")]
struct BundlesView<'a> {
    user_id: &'a UserId,
    devices: Vec<BundleView<'a>>,
    exhausted: &'a [DeviceId],
}

impl<'a> BundlesView<'a> {
    fn of(user: &'a UserId, bundles: &'a Bundles) -> Self {
        Self {
            user_id: user,
            devices: bundles.devices.iter().map(BundleView::of).collect(),
            exhausted: &bundles.exhausted,
        }
    }
}

fn size_hint(bundles: &Bundles) -> usize {
    let offered =
        |offered: &OfferedKey| offered.key.public_key.len() + offered.key.signature.as_ref().map_or(0, Bytes::len);
    let bundle = |bundle: &Bundle| 1024 + 2 * bundle.one_time.iter().chain(&bundle.pq).map(offered).sum::<usize>();
    128 + 80 * bundles.exhausted.len() + bundles.devices.iter().map(bundle).sum::<usize>()
}

/// The keys needed to start an encrypted session with a device.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Bundle")]
pub(crate) struct BundleView<'a> {
    device_id: &'a DeviceId,
    registration_id: RegistrationId,
    identity_key: Base64<'a, CURVE_KEY_MAX>,
    signed_prekey: SignedKeyView<'a>,
    one_time_prekey: Option<OfferedKeyView<'a>>,
    pq_prekey: Option<OfferedPqKeyView<'a>>,
}

impl<'a> BundleView<'a> {
    pub(crate) fn of(bundle: &'a Bundle) -> Self {
        Self {
            device_id: &bundle.device,
            registration_id: bundle.registration,
            identity_key: Base64(&bundle.identity_key),
            signed_prekey: SignedKeyView::of(&bundle.signed_prekey),
            one_time_prekey: bundle.one_time.as_ref().map(OfferedKeyView::of),
            pq_prekey: bundle.pq.as_ref().map(OfferedPqKeyView::of),
        }
    }
}

/// A signed public key.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SignedKey", deny_unknown_fields)]
struct SignedKeyView<'a> {
    key_id: KeyId,
    public_key: Base64<'a, CURVE_KEY_MAX>,
    signature: Base64<'a, PQ_KEY_MAX>,
}

impl<'a> SignedKeyView<'a> {
    fn of(key: &'a Prekey) -> Self {
        Self { key_id: key.id, public_key: Base64(&key.public_key), signature: signature_of(key) }
    }
}

/// A one-time prekey, or the last-resort key if none is left.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OfferedKey", deny_unknown_fields)]
struct OfferedKeyView<'a> {
    key_id: KeyId,
    public_key: Base64<'a, PQ_KEY_MAX>,
    /// Whether this is the last-resort key, which other callers also receive.
    last_resort: bool,
}

impl<'a> OfferedKeyView<'a> {
    fn of(offered: &'a OfferedKey) -> Self {
        let OfferedKey { key, last_resort } = offered;
        Self { key_id: key.id, public_key: Base64(&key.public_key), last_resort: *last_resort }
    }
}

/// A one-time post-quantum prekey, or the last-resort key if none is left.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OfferedPqKey", deny_unknown_fields)]
struct OfferedPqKeyView<'a> {
    key_id: KeyId,
    public_key: Base64<'a, PQ_KEY_MAX>,
    signature: Base64<'a, PQ_KEY_MAX>,
    /// Whether this is the last-resort key, which other callers also receive.
    last_resort: bool,
}

impl<'a> OfferedPqKeyView<'a> {
    fn of(offered: &'a OfferedKey) -> Self {
        let OfferedKey { key, last_resort } = offered;
        let signature = signature_of(key);
        Self { key_id: key.id, public_key: Base64(&key.public_key), signature, last_resort: *last_resort }
    }
}

/// Keys of this kind are published with their signatures alone.
fn signature_of<const MAX: usize>(key: &Prekey) -> Base64<'_, MAX> {
    Base64(key.signature.as_deref().unwrap_or_default())
}

request! {
    /// The keys of a device. Opaque to the cluster.
    struct NewKeys {
        registration_id: RegistrationId,
        identity_key: Blob<CURVE_KEY_MAX>,
        signed_prekey: SignedKey,
        one_time_prekeys: Option<Keys<Key>>,
        pq_one_time_prekeys: Option<Keys<PqKey>>,
        last_resort: Option<Key>,
        pq_last_resort: Option<PqKey>,
        /// The device's signed statement about itself, such as the features that it supports. Device lists return it.
        attestation: Option<Blob<ATTESTATION_MAX>>,
    }
}

request! {
    /// A public key.
    struct Key { key_id: KeyId, public_key: Blob<CURVE_KEY_MAX> }
}

request! {
    /// A signed public key.
    struct SignedKey { key_id: KeyId, public_key: Blob<CURVE_KEY_MAX>, signature: Blob<PQ_KEY_MAX> }
}

request! {
    /// A signed post-quantum public key.
    struct PqKey { key_id: KeyId, public_key: Blob<PQ_KEY_MAX>, signature: Blob<PQ_KEY_MAX> }
}

impl From<Key> for Prekey {
    fn from(Key { key_id: id, public_key: Blob(public_key) }: Key) -> Self {
        Self { id, public_key, signature: None }
    }
}

impl From<SignedKey> for Prekey {
    fn from(SignedKey { key_id: id, public_key: Blob(public_key), signature: Blob(signature) }: SignedKey) -> Self {
        Self { id, public_key, signature: Some(signature) }
    }
}

impl From<PqKey> for Prekey {
    fn from(PqKey { key_id: id, public_key: Blob(public_key), signature: Blob(signature) }: PqKey) -> Self {
        Self { id, public_key, signature: Some(signature) }
    }
}

/// One-time keys of a kind, each with a number of its own.
#[derive(Debug, Clone, PartialEq)]
struct Keys<K> {
    list: Vec<Prekey>,
    kind: PhantomData<K>,
}

described_as!([K: JsonSchema] Keys<K>, List<K, 0, PREKEYS_PER_PUT>);

impl<K: FromJson + Into<Prekey>> FromJson for Keys<K> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let mut seen = BTreeSet::new();
        let list = elements(&split(value, PREKEYS_PER_PUT)?, |value| {
            let key: Prekey = K::from_json(value)?.into();
            let twice = || Wrong::of_member("key_id", "is given more than once");
            if seen.insert(key.id) { Ok(key) } else { Err(twice()) }
        })?;
        Ok(Self { list, kind: PhantomData })
    }
}

impl NewKeys {
    fn into_published(self) -> Box<PublishedKeys> {
        Box::new(PublishedKeys {
            registration: self.registration_id,
            identity_key: self.identity_key.0,
            signed_prekey: self.signed_prekey.into(),
            one_time: self.one_time_prekeys.map_or(Vec::new(), |keys| keys.list),
            pq_one_time: self.pq_one_time_prekeys.map_or(Vec::new(), |keys| keys.list),
            last_resort: self.last_resort.map(Prekey::from),
            pq_last_resort: self.pq_last_resort.map(Prekey::from),
            attestation: self.attestation.map(|Blob(attestation)| attestation),
        })
    }
}
