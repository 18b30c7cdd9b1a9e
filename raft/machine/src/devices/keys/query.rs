//! Queries about devices.
//!
//! Owns: the list of a user's devices, what one has in store, and whether it may speak.
//! Must not know: who asks.
//! Invariants: a question takes no keys.

use super::{connected, counts, devices, take, without_stale_keys};
use crate::devices::rows::device::DeviceKey;
use crate::devices::rows::device_past::DevicePastKey;
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse};
use crate::engine::tables::Tables;
use crate::moderation::suspension;
use crate::users::deletion;
use crate::users::profiles;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::keys::{
    DeviceInfo, DeviceStatus, DeviceStatusQuery, DevicesAnswer, DevicesQuery, KeyCounts, KeyCountsQuery,
};

impl Lookup for DevicesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DevicesAnswer, Stop> {
        list(tables, self)
    }
}

/// A user's devices.
pub(crate) fn list(tables: &dyn Tables, query: &DevicesQuery) -> Result<DevicesAnswer, Stop> {
    let devices = devices(tables, &query.user)?.into_iter().map(|(key, row)| DeviceInfo {
        device: key.device,
        registration: row.registration,
        updated_at: row.updated_at,
        keyless: false,
        identity_key: Some(row.identity_key),
        attestation: row.attestation,
    });
    let mut devices: Vec<DeviceInfo> = devices.chain(connected::listed(tables, &query.user)?).collect();
    devices.sort_by(|a, b| a.device.cmp(&b.device));
    Ok(DevicesAnswer { devices })
}

impl Lookup for KeyCountsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<KeyCounts, Stop> {
        in_store(tables, self)
    }
}

/// What a device has in store.
pub(crate) fn in_store(tables: &dyn Tables, query: &KeyCountsQuery) -> Result<KeyCounts, Stop> {
    let key = DeviceKey { user: query.user.clone(), device: query.device.clone() };
    match rows::get(tables, &key)? {
        Some(row) => Ok(counts(&without_stale_keys(tables, row)?)),
        None => refuse(ErrorCode::NotFound, "the device has published no keys"),
    }
}

impl Lookup for DeviceStatusQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DeviceStatus, Stop> {
        status(tables, self)
    }
}

/// Whether a device may speak, and whether it runs out of keys.
pub(crate) fn status(tables: &dyn Tables, query: &DeviceStatusQuery) -> Result<DeviceStatus, Stop> {
    let DeviceStatusQuery { user, device, .. } = query;
    let past = rows::get(tables, &DevicePastKey { user: user.clone(), device: device.clone() })?;
    let deleted = deletion::is_deleted(tables, user)?;
    let suspension = suspension::of(tables, user)?;
    let suspended = deleted || suspension.covers(device);
    let revoked_at = past.and_then(|past| past.revoked_at).max(suspension.revoked_at);
    let row = rows::get(tables, &DeviceKey { user: user.clone(), device: device.clone() })?;
    let unlisted = row.is_none() && !connected::is_listed(tables, user, device)?;
    let low = row.map(|row| without_stale_keys(tables, row)).transpose()?.as_ref().and_then(take::low);
    let profile = profiles::of(tables, user)?;
    let (unknown, role) = (profile.is_none(), profile.and_then(|profile| profile.role));
    let guest = crate::organization::guests::is_guest(tables, user)?;
    Ok(DeviceStatus { revoked_at, low, suspended, guest, unlisted, unknown, deleted, role })
}
