//! Parsers for webhook requests, which the operator API shares.
//!
//! Owns: the ids in paths, the JSON bodies, and their schemas.
//! Must not know: who makes the request, or whether the settings are consistent with the stored webhook.

use crate::parse::body::parse_body;
use crate::parse::extract::idempotency_key;
use crate::parse::input::{Object, integer, text};
use crate::parse::read::{FromJson, Wrong, request};
use crate::parse::values::{Bounded, Change, List, Time};
use axum::extract::{FromRequestParts, RawPathParams};
use axum::http::HeaderMap;
use axum::http::request::Parts;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::{self, inline_schema};
use messenger_integrations::webhooks::management::{
    EventSelector, LISTENER_BATCH_MAX, ListenerResult, NewWebhook, REPLAY_MAX, WebhookChanges,
};
use messenger_proto::delivery::{DeliveryId, DeliveryStatus, ERROR_MAX, RESPONSE_MAX};
use messenger_proto::ids::Millis;
use messenger_proto::webhook::{DESCRIPTION_MAX, PayloadVersion, ReplayEvents, URL_MAX, VersionChange, WebhookId};
use messenger_service::actor::idempotency::IdempotencyKey;
use schemars::{JsonSchema, Schema, json_schema};
use serde_json::value::RawValue;
use std::convert::Infallible;
use std::str::FromStr;

/// The complaint about an unknown `state` parameter.
pub const STATES: &str = "must be one of pending, retrying, delivered, dead, missed";
/// The maximum number of names in a subscription.
const SELECTORS_MAX: usize = 64;
/// The longest duration that a listener may report: one hour.
const DURATION_MAX_MS: u64 = 3_600_000;

/// The ids in the path of a webhook route.
pub struct WebhookPath(Option<RawPathParams>);

impl<S: Send + Sync> FromRequestParts<S> for WebhookPath {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Infallible> {
        Ok(Self(RawPathParams::from_request_parts(parts, state).await.ok()))
    }
}

impl WebhookPath {
    /// The path's `webhook_id`.
    ///
    /// # Errors
    /// `invalid_request` if it is malformed.
    pub fn webhook(&self) -> Result<WebhookId, ApiError> {
        self.id("webhook_id")
    }

    /// The path's `webhook_id` and `delivery_id`.
    ///
    /// # Errors
    /// `invalid_request` if one is malformed.
    pub fn delivery(&self) -> Result<(WebhookId, DeliveryId), ApiError> {
        Ok((self.webhook()?, self.id("delivery_id")?))
    }

    fn id<T: FromStr>(&self, name: &str) -> Result<T, ApiError> {
        let found = self.0.iter().flatten().find(|(param, _)| *param == name);
        found.and_then(|(_, text)| text.parse().ok()).ok_or_else(|| ApiError::field(name, "must be a ULID"))
    }
}

fn words(all: impl Iterator<Item = &'static str>) -> Schema {
    json_schema!({ "type": "string", "enum": all.collect::<Vec<_>>() })
}

pub(super) fn state_schema() -> Schema {
    words(DeliveryStatus::ALL.iter().map(|status| status.as_str()))
}

/// An element of `events`.
#[derive(Debug, Clone, PartialEq)]
struct Selector(EventSelector);

impl FromJson for Selector {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let complaint = "must be an event type such as message.created, a wildcard such as message.*, or *";
        EventSelector::parse(&text(value)?).map(Self).ok_or_else(|| complaint.into())
    }
}

impl JsonSchema for Selector {
    inline_schema!("EventSelector", _generator => words(EventSelector::names()));
}

/// A payload version.
#[derive(Debug, Clone, PartialEq)]
struct ApiVersion(PayloadVersion);

impl ApiVersion {
    fn names() -> impl Iterator<Item = &'static str> {
        PayloadVersion::ALL.iter().map(|version| version.as_str())
    }
}

impl FromJson for ApiVersion {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let complaint = || format!("must be one of {}", Self::names().collect::<Vec<_>>().join(", ")).into();
        PayloadVersion::parse(&text(value)?).map(Self).ok_or_else(complaint)
    }
}

impl JsonSchema for ApiVersion {
    inline_schema!("ApiVersion", _generator => words(Self::names()));
}

/// Whether a payload is `fat`.
#[derive(Debug, Clone, PartialEq)]
struct IsFat(bool);

impl FromJson for IsFat {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        match &*text(value)? {
            "thin" => Ok(Self(false)),
            "fat" => Ok(Self(true)),
            _ => Err("must be one of thin, fat".into()),
        }
    }
}

impl JsonSchema for IsFat {
    inline_schema!("PayloadSize", _generator => words(["thin", "fat"].into_iter()));
}

/// A delivery id in a body.
#[derive(Debug, Clone, PartialEq)]
struct Delivery(DeliveryId);

impl FromJson for Delivery {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        text(value)?.parse().map(Self).map_err(|_| "must be a delivery id".into())
    }
}

impl JsonSchema for Delivery {
    inline_schema!("DeliveryId", _generator => {
        json_schema!({ "type": "string", "pattern": "^[0-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25}$" })
    });
}

/// An integer from 0 to `MAX`, which must fit 32 bits.
#[derive(Debug, Clone, PartialEq)]
struct UpTo<const MAX: u64>(u32);

impl<const MAX: u64> FromJson for UpTo<MAX> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self(u32::try_from(integer(value, MAX)?).unwrap_or(u32::MAX)))
    }
}

impl<const MAX: u64> JsonSchema for UpTo<MAX> {
    inline_schema!("UpTo", _generator => schema::integer(0, MAX));
}

request! {
    /// A new webhook.
    #[schemars(rename = "NewWebhook")]
    pub(super) struct Creation {
        /// The HTTPS endpoint that receives the events. Required unless `listener` is true.
        url: Option<Bounded<URL_MAX>>,
        /// Creates a temporary webhook without a URL, whose client polls for the requests.
        listener: Option<bool>,
        /// `*` selects every type that the webhook may receive, except receipts.
        events: List<Selector, 1, SELECTORS_MAX>,
        /// The payload version. The default is the current version.
        api_version: Option<ApiVersion>,
        /// `thin`, the default, sends ids only. `fat` also sends the resource.
        payload: Option<IsFat>,
        description: Option<Bounded<DESCRIPTION_MAX>>,
        /// Whether the webhook receives all threads and users, which requires the admin role or a backend key. The
        /// default is true for those callers. If false, it receives the threads that its owner is in.
        all_threads: Option<bool>,
        /// Whether the webhook receives the events of every tenant, and those outside tenants. Requires a backend key for all
        /// tenants, and no `Messenger-Tenant` header. The default is false.
        all_tenants: Option<bool>,
    }
}

request! {
    /// The settings to change. Omitted settings stay unchanged.
    #[schemars(rename = "WebhookChanges")]
    pub(super) struct Update {
        /// Changing the URL retries the waiting deliveries immediately.
        url: Option<Bounded<URL_MAX>>,
        events: Option<List<Selector, 1, SELECTORS_MAX>>,
        api_version: Option<ApiVersion>,
        /// Also delivers every event in this version. Null stops that.
        #[schemars(with = "Option<ApiVersion>")]
        next_api_version: Change<ApiVersion>,
        payload: Option<IsFat>,
        #[schemars(with = "Option<Bounded<DESCRIPTION_MAX>>")]
        description: Change<Bounded<DESCRIPTION_MAX>>,
        /// A disabled webhook receives nothing. The events that it misses can be replayed for 30 days.
        enabled: Option<bool>,
    }
}

request! {
    /// The dead letters to replay.
    #[schemars(rename = "DeadLetterSelection")]
    pub(super) struct Replay {
        delivery_ids: List<Delivery, 1, REPLAY_MAX>,
    }
}

request! {
    /// The events to replay. An empty object selects all missed events.
    #[schemars(rename = "WebhookReplay")]
    pub(super) struct EventReplay {
        /// Replays only the deliveries whose `created_at` is at or after this time.
        since: Option<Time>,
        /// Also replays the dead letters. The default is false.
        dead_letters: Option<bool>,
    }
}

request! {
    /// The outcomes of a listener's requests. An empty list only renews the listener.
    #[schemars(rename = "ListenerResults")]
    pub(super) struct Report {
        results: List<Outcome, 0, LISTENER_BATCH_MAX>,
    }
}

request! {
    /// The outcome of a request that a listener forwarded.
    #[schemars(rename = "ListenerResult")]
    struct Outcome {
        delivery_id: Delivery,
        duration_ms: UpTo<DURATION_MAX_MS>,
        /// The HTTP status, if there was a response.
        status: Option<UpTo<999>>,
        /// The start of the response body.
        body: Option<Bounded<RESPONSE_MAX>>,
        /// Why there was no response.
        error: Option<Bounded<ERROR_MAX>>,
    }
}

fn selectors(List(selectors): List<Selector, 1, SELECTORS_MAX>) -> Vec<EventSelector> {
    selectors.into_iter().map(|Selector(selector)| selector).collect()
}

/// The request's `Idempotency-Key`.
///
/// # Errors
/// `invalid_request` if it is malformed.
pub fn key(headers: &HeaderMap) -> Result<Option<IdempotencyKey>, ApiError> {
    idempotency_key(headers).map_err(|error| ApiError::fields(vec![error]))
}

/// Parses the body of a creation.
///
/// # Errors
/// `invalid_request`, which names every bad field.
pub fn new_webhook(body: &[u8]) -> Result<NewWebhook, ApiError> {
    let mut object = Object::parse(body)?;
    let has_url = object.has("url");
    let (url, listener, events, version, payload, description, all_threads, all_tenants) = Creation::parts(&mut object);
    match (has_url, listener == Some(Some(true))) {
        (false, false) => object.complain("url", "is required unless listener is true"),
        (true, true) => object.complain("url", "must not be given for a listener"),
        _ => {}
    }
    let new = events.map(|events| NewWebhook {
        url: url.flatten().map(|Bounded(url)| url),
        description: description.flatten().map(|Bounded(text)| text),
        events: selectors(events),
        version: version.flatten().map(|ApiVersion(version)| version),
        fat: payload.flatten().is_some_and(|IsFat(fat)| fat),
        all_threads: all_threads.flatten(),
        all_tenants: all_tenants.flatten().unwrap_or(false),
    });
    object.finish_with(new)
}

/// Parses the body of an update.
///
/// # Errors
/// `invalid_request`, which names every bad field.
pub fn changes(body: &[u8]) -> Result<WebhookChanges, ApiError> {
    let Update { url, events, api_version, next_api_version, payload, description, enabled } = parse_body(body)?;
    Ok(WebhookChanges {
        url: url.map(|Bounded(url)| url),
        description: description.text(|Bounded(text)| text),
        events: events.map(selectors),
        version: api_version.map(|ApiVersion(version)| version),
        next_version: match next_api_version {
            Change::Stays => None,
            Change::To(to) => Some(VersionChange { to: to.map(|ApiVersion(version)| version) }),
        },
        fat: payload.map(|IsFat(fat)| fat),
        enabled,
    })
}

/// Parses the body of a replay of missed events.
///
/// # Errors
/// `invalid_request`, which names every bad field.
pub fn event_replay(webhook: WebhookId, body: &[u8]) -> Result<ReplayEvents, ApiError> {
    let EventReplay { since, dead_letters } = parse_body(body)?;
    let since = since.map_or(Millis(0), |Time(since)| since);
    Ok(ReplayEvents { webhook, since, dead_letters: dead_letters.unwrap_or(false) })
}

/// Parses the body of a replay of dead letters. An id that is listed twice is returned once.
///
/// # Errors
/// `invalid_request`, which names every bad field.
pub fn dead_letters(body: &[u8]) -> Result<Vec<DeliveryId>, ApiError> {
    let Replay { delivery_ids: List(listed) } = parse_body(body)?;
    let mut ids = Vec::with_capacity(listed.len());
    for Delivery(id) in listed {
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    Ok(ids)
}

/// Parses the body of a listener's report.
///
/// # Errors
/// `invalid_request`, which names every bad field.
pub fn results(body: &[u8]) -> Result<Vec<ListenerResult>, ApiError> {
    let Report { results: List(outcomes) } = parse_body(body)?;
    let result = |Outcome { delivery_id, duration_ms, status, body, error }| ListenerResult {
        id: delivery_id.0,
        duration_ms: duration_ms.0,
        status: status.map(|UpTo(status)| status),
        response: body.map(|Bounded(text)| text),
        error: error.map(|Bounded(text)| text),
    };
    Ok(outcomes.into_iter().map(result).collect())
}
