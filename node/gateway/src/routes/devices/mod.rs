//! Routes for a user's devices.
//!
//! Owns: `GET /v1/users/{id}/devices` and `DELETE /v1/users/me/devices/{device_id}`.
//! Must not know: what is kept of a device, who is told of a change; the user's shard does.
//! Invariants: after a deletion no node believes what it knew of the device.

pub(crate) mod backup_device;
pub(crate) mod device_list;
pub(crate) mod prekey_batch;
pub(crate) mod prekeys;
pub(crate) mod private_data;

use super::operation::{DONE, Operation, PROGRAM_READ, Verb, WRITE, success};
use super::respond::{json, no_content};
use crate::GatewayState;
use crate::parse::extract::{Caller, DevicePath, UserPath};
use crate::routing::on;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::Base64;
use messenger_proto::ids::{DeviceId, RegistrationId};
use messenger_proto::keys::DeviceInfo;
use messenger_proto::limits::{ATTESTATION_MAX, CURVE_KEY_MAX};
use messenger_service::users;
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/users/{user_id}/devices",
        handler: |method| on(method, list),
        id: "listDevices",
        tag: "users",
        summary: "List a user's devices",
        successes: &[success::<DevicesView>(200, "All devices that have connected or published keys.")],
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Delete,
        path: "/v1/users/me/devices/{device_id}",
        handler: |method| on(method, delete),
        id: "deleteDevice",
        tag: "users",
        summary: "Delete a device",
        about: "Deletes the keys of one of your devices, revokes its existing tokens (401 `device_revoked`) and \
            closes its connections (4401). A token with a later `iat` restores the device; `iat` may include \
            fractional seconds. Deleting `~backup-device` revokes no token.",
        successes: DONE,
        ..WRITE
    },
];

/// A device that has connected or published keys.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Device")]
pub(super) struct DeviceView<'a> {
    device_id: &'a DeviceId,
    registration_id: RegistrationId,
    updated_at: Rfc3339,
    /// Whether the device has published keys. If not, `registration_id` is 0 and `updated_at` is the time of its first
    /// connection.
    has_keys: bool,
    /// The published identity key. Absent if the device has no keys.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Base64<CURVE_KEY_MAX>")]
    identity_key: Option<Base64<'a, CURVE_KEY_MAX>>,
    /// The published attestation, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Base64<ATTESTATION_MAX>")]
    attestation: Option<Base64<'a, ATTESTATION_MAX>>,
}

impl<'a> DeviceView<'a> {
    pub(super) fn of(info: &'a DeviceInfo) -> Self {
        Self {
            device_id: &info.device,
            registration_id: info.registration,
            updated_at: Rfc3339(info.updated_at),
            has_keys: !info.keyless,
            identity_key: info.identity_key.as_deref().map(Base64),
            attestation: info.attestation.as_deref().map(Base64),
        }
    }
}

/// A user's devices.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Devices")]
struct DevicesView<'a> {
    devices: Vec<DeviceView<'a>>,
}

/// `GET /v1/users/{id}/devices`
pub(crate) async fn list(
    State(state): State<GatewayState>,
    Caller(viewer): Caller,
    path: UserPath,
) -> Result<Response, ApiError> {
    let user = path.id(&viewer)?;
    let devices = users::devices(state.actor(&viewer), user).await?;
    let view = DevicesView { devices: devices.iter().map(DeviceView::of).collect() };
    json(&state, StatusCode::OK, &view, 16 + 576 * devices.len())
}

/// `DELETE /v1/users/me/devices/{device_id}`
pub(crate) async fn delete(
    State(state): State<GatewayState>,
    Caller(actor): Caller,
    path: DevicePath,
) -> Result<Response, ApiError> {
    users::delete_device(state.actor(&actor), state.revocations(), path.id()?).await?;
    Ok(no_content())
}
