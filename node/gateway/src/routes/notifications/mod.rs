//! Routes for being woken without a connection.
//!
//! Owns: `/v1/notifications/…`: what they take and answer.
//! Must not know: when a device is woken, or how.
//! Invariants: nobody has a node ask another address than that of a push service on the internet.

use super::operation::{DONE, Operation, READ, Verb, WRITE, body, success};
use super::respond::{json, json_done, no_content};
use crate::GatewayState;
use crate::parse::extract::{Caller, DevicePath, json_body};
use crate::parse::input::{Object, text};
use crate::parse::read::{FromJson, Members, OneOf, Wrong, request};
use crate::parse::values::Bounded;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::on;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use messenger_base::api::error::ApiError;
use messenger_base::api::schema::inline_schema;
use messenger_base::api::time::Rfc3339;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::DeviceId;
use messenger_proto::push::{
    APP_VERSION_MAX, DAY_MINUTES, PUSH_ADDRESS_MAX, PushKeys, PushPlatform, PushPreferences, PushTarget, QuietHours,
    TIME_ZONE_MAX,
};
use messenger_service::notifications::push::quiet_hours::is_time_zone;
use messenger_service::notifications::push::web::encrypt;
use messenger_service::notifications::targets as push;
use schemars::{JsonSchema, json_schema};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;

const DEVICES: &str = "/v1/notifications/devices";
const PREFERENCES: &str = "/v1/notifications/preferences";

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: DEVICES,
        handler: |method| on(method, register),
        id: "registerForNotifications",
        tag: "notifications",
        summary: "Register a device for push notifications",
        about: "The calling device is notified when a message arrives while it is not connected. iOS and Android apps \
            send the `device_token` issued by the operating system; browsers and UnifiedPush clients send a \
            `subscription`. Call this at every app start, because tokens change. The registration is deleted with the \
            device.",
        body: body::<NewDevice>(
            || json!({ "platform": "android", "device_token": "fCm-tOkEn", "app_version": "1.2.3" }),
        ),
        successes: &[success::<Registered>(200, "The device is registered.")],
        errors: &[E::QuotaExceeded],
        ..WRITE
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/notifications/devices/{device_id}",
        handler: |method| on(method, end),
        id: "endNotifications",
        tag: "notifications",
        summary: "Unregister a device from push notifications",
        successes: DONE,
        ..WRITE
    },
    Operation {
        path: "/v1/notifications/web-key",
        handler: |method| on(method, web_key),
        id: "getNotificationWebKey",
        tag: "notifications",
        summary: "Retrieve the Web Push public key",
        about: "Pass the key as `applicationServerKey` to `pushManager.subscribe()`. It is the same on every node and \
            never changes.",
        successes: &[success::<WebKeyView>(200, "The key.")],
        ..READ
    },
    Operation {
        path: PREFERENCES,
        handler: |method| on(method, preferences),
        id: "getNotificationPreferences",
        tag: "notifications",
        summary: "Retrieve your notification preferences",
        about: "To mute a single thread, use `PATCH /v1/threads/{thread_id}/me`.",
        successes: &[success::<PreferencesView>(200, "The preferences.")],
        ..READ
    },
    Operation {
        verb: Verb::Put,
        path: PREFERENCES,
        handler: |method| on(method, prefer),
        id: "setNotificationPreferences",
        tag: "notifications",
        summary: "Update your notification preferences",
        about: "The preferences apply to all your devices. During `quiet_hours`, notifications are silent.",
        body: body::<Preferences>(|| {
            json!({ "all": true, "direct": true, "groups": false, "quiet_hours": {
                "from": "22:00", "to": "07:00", "time_zone": "Europe/Berlin",
            } })
        }),
        successes: &[success::<PreferencesView>(200, "The updated preferences.")],
        ..WRITE
    },
];

request! {
    /// The push address of a device.
    #[schemars(rename = "NotificationDevice")]
    struct NewDevice {
        platform: PushPlatform,
        /// For `ios` and `android`.
        device_token: Option<DeviceToken>,
        /// For `web` and `unifiedpush`.
        subscription: Option<Subscription>,
        app_version: Option<Bounded<APP_VERSION_MAX>>,
    }
    one_of WAYS;
}

/// The ways to a device.
const WAYS: OneOf = OneOf { names: &["subscription", "device_token"], usual: "device_token" };

/// What a system calls a device.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
struct DeviceToken(#[schemars(length(min = 1, max = PUSH_ADDRESS_MAX))] String);

impl FromJson for DeviceToken {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let token = text(value)?;
        let fits = (1..=PUSH_ADDRESS_MAX).contains(&token.len());
        if fits { Ok(Self(token.into_owned())) } else { Err(format!("must be 1 to {PUSH_ADDRESS_MAX} bytes").into()) }
    }
}

request! {
    /// A push subscription, as returned by `PushSubscription.toJSON()`.
    #[schemars(rename = "PushSubscription")]
    #[allow(non_snake_case, reason = "as browsers write it")]
    struct Subscription {
        /// The `https` URL of a push service.
        endpoint: Bounded<PUSH_ADDRESS_MAX>,
        keys: SubscriptionKeys,
        /// Ignored. The push service reports when a subscription has expired.
        expirationTime: Option<Anything>,
    }
}

/// A value that is not looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Anything;

impl FromJson for Anything {
    fn from_json(_: &RawValue) -> Result<Self, Wrong> {
        Ok(Self)
    }
}

impl JsonSchema for Anything {
    inline_schema!("Anything", _generator => json_schema!({}));
}

request! {
    /// The keys used to encrypt notifications.
    #[schemars(rename = "PushSubscriptionKeys")]
    struct SubscriptionKeys {
        p256dh: UrlBytes<65>,
        auth: UrlBytes<16>,
    }
}

/// So many bytes in base64 as URLs have it, with or without padding.
#[derive(Debug, Clone, PartialEq, Eq)]
struct UrlBytes<const LENGTH: usize>(Bytes);

impl<const LENGTH: usize> FromJson for UrlBytes<LENGTH> {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let text = text(value)?;
        let bytes = URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok().filter(|bytes| bytes.len() == LENGTH);
        bytes.map(|bytes| Self(bytes.into())).ok_or_else(|| format!("must be {LENGTH} bytes in base64url").into())
    }
}

impl<const LENGTH: usize> JsonSchema for UrlBytes<LENGTH> {
    inline_schema!("UrlBytes", _generator => {
        let letters = (LENGTH * 4).div_ceil(3);
        json_schema!({ "type": "string", "pattern": format!("^[A-Za-z0-9_-]{{{letters}}}=*$") })
    });
}

/// Your notification preferences.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "NotificationPreferences")]
struct PreferencesView<'a> {
    all: bool,
    direct: bool,
    groups: bool,
    quiet_hours: Option<&'a Quiet>,
}

impl<'a> PreferencesView<'a> {
    fn of(Preferences { all, direct, groups, quiet_hours }: &'a Preferences) -> Self {
        Self { all: *all, direct: *direct, groups: *groups, quiet_hours: quiet_hours.as_ref() }
    }
}

request! {
    /// Your new notification preferences.
    #[schemars(rename = "NewNotificationPreferences")]
    struct Preferences {
        /// `false` disables all notifications.
        all: bool,
        /// Whether to notify you of messages in one-to-one threads.
        direct: bool,
        /// Whether to notify you of messages in groups.
        groups: bool,
        quiet_hours: Option<Quiet>,
    }
}

request! {
    /// A daily time range. It spans midnight if `to` is earlier than `from`.
    #[derive(Serialize)]
    #[schemars(rename = "QuietHours")]
    struct Quiet {
        from: Clock,
        to: Clock,
        /// For example, `Europe/Berlin`.
        time_zone: Zone,
    }
}

/// A time of day in minutes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Clock(u32);

impl FromJson for Clock {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let text = text(value)?;
        let number = |digits: &str, most: u32| {
            let is_plain = digits.len() == 2 && digits.bytes().all(|byte| byte.is_ascii_digit());
            digits.parse::<u32>().ok().filter(|number| is_plain && *number <= most)
        };
        let time = text.split_once(':').and_then(|(hour, minute)| Some(number(hour, 24)? * 60 + number(minute, 59)?));
        // 24:00 is the end of the day.
        time.filter(|time| *time <= DAY_MINUTES).map(Self).ok_or_else(|| "must be a time of day, such as 22:00".into())
    }
}

impl Serialize for Clock {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{:02}:{:02}", self.0 / 60, self.0 % 60))
    }
}

impl JsonSchema for Clock {
    inline_schema!("TimeOfDay", _generator => {
        json_schema!({ "type": "string", "pattern": "^(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$" })
    });
}

/// The name of a time zone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
struct Zone(String);

impl FromJson for Zone {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        let name = text(value)?;
        let is_known = name.len() <= TIME_ZONE_MAX && is_time_zone(&name);
        if is_known { Ok(Self(name.into_owned())) } else { Err("must be a time zone, such as Europe/Berlin".into()) }
    }
}

impl JsonSchema for Zone {
    inline_schema!("TimeZone", _generator => json_schema!({ "type": "string", "maxLength": TIME_ZONE_MAX }));
}

/// Confirms that a device is registered for push notifications.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "RegisteredForNotifications")]
struct Registered<'a> {
    device_id: &'a DeviceId,
    registered_at: Rfc3339,
}

const SIZE: usize = 256;

/// What one wants, from what does not wake one.
fn shown(kept: PushPreferences) -> Preferences {
    let quiet =
        |QuietHours { from, to, time_zone }| Quiet { from: Clock(from), to: Clock(to), time_zone: Zone(time_zone) };
    let PushPreferences { none, no_direct, no_groups, quiet: hours } = kept;
    Preferences { all: !none, direct: !no_direct, groups: !no_groups, quiet_hours: hours.map(quiet) }
}

/// The way back.
fn kept(asked: &Preferences) -> PushPreferences {
    let quiet = |quiet: &Quiet| QuietHours { from: quiet.from.0, to: quiet.to.0, time_zone: quiet.time_zone.0.clone() };
    PushPreferences {
        none: !asked.all,
        no_direct: !asked.direct,
        no_groups: !asked.groups,
        quiet: asked.quiet_hours.as_ref().map(quiet),
    }
}

/// `POST /v1/notifications/devices`
async fn register(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let mut object = Object::parse(&body)?;
    let asked = NewDevice::take(&mut object);
    object.finish()?;
    let NewDevice { platform, device_token, subscription, app_version } =
        asked.ok_or_else(|| ApiError::internal("request body passed validation but was not parsed"))?;
    let (address, keys) = match (platform, device_token, subscription) {
        (PushPlatform::Ios | PushPlatform::Android, Some(DeviceToken(token)), None) => (token, None),
        (PushPlatform::Web | PushPlatform::UnifiedPush, None, Some(Subscription { endpoint, keys, .. })) => {
            state.pusher().check_endpoint(&endpoint.0).map_err(|why| ApiError::field("subscription.endpoint", why))?;
            let keys = PushKeys { public_key: keys.p256dh.0, auth: keys.auth.0 };
            // What can't be encrypted for it is never sent.
            encrypt(&keys, b"")
                .map_err(|_| ApiError::field("subscription.keys.p256dh", "is not a valid P-256 public key"))?;
            (endpoint.0, Some(keys))
        }
        (PushPlatform::Ios | PushPlatform::Android, ..) => {
            return Err(ApiError::field("device_token", "is required for this platform, instead of subscription"));
        }
        _ => return Err(ApiError::field("subscription", "is required for this platform, instead of device_token")),
    };
    let (registered_at, app_version) = (state.now(), app_version.map(|Bounded(version)| version));
    let target = PushTarget { platform, address, keys, app_version, registered_at };
    push::register(state.actor(&who), target).await?;
    let registered = Registered { device_id: &who.device, registered_at: Rfc3339(registered_at) };
    json_done(&state, StatusCode::OK, &registered, SIZE)
}

/// `DELETE /v1/notifications/devices/{device_id}`
async fn end(State(state): State<GatewayState>, Caller(who): Caller, path: DevicePath) -> Result<Response, ApiError> {
    push::end(state.actor(&who), path.id()?).await?;
    Ok(no_content())
}

/// `GET /v1/notifications/preferences`
async fn preferences(State(state): State<GatewayState>, Caller(who): Caller) -> Result<Response, ApiError> {
    let kept = push::preferences(state.actor(&who)).await?;
    json(&state, StatusCode::OK, &PreferencesView::of(&shown(kept)), SIZE)
}

/// The cluster's Web Push public key.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "NotificationWebKey")]
struct WebKeyView {
    /// The key, encoded as base64url.
    key: String,
}

/// `GET /v1/notifications/web-key`
async fn web_key(State(state): State<GatewayState>, Caller(_): Caller) -> Result<Response, ApiError> {
    json(
        &state,
        StatusCode::OK,
        &WebKeyView { key: messenger_service::notifications::push::web_key(&state.secret()?) },
        SIZE,
    )
}

/// `PUT /v1/notifications/preferences`
async fn prefer(
    State(state): State<GatewayState>,
    Caller(who): Caller,
    request: Request,
) -> Result<Response, ApiError> {
    let body = json_body(&state, request).await?;
    let mut object = Object::parse(&body)?;
    let asked = Preferences::take(&mut object);
    object.finish()?;
    let asked = asked.ok_or_else(|| ApiError::internal("request body passed validation but was not parsed"))?;
    push::prefer(state.actor(&who), kept(&asked)).await?;
    json_done(&state, StatusCode::OK, &PreferencesView::of(&asked), SIZE)
}
