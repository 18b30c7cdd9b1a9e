//! Publication of keys.
//!
//! Owns: what a publication replaces, adds and leaves, and who may still publish.
//! Must not know: how the keys came.
//! Invariants: a publication is carried out whole or not at all; done again it changes nothing but its time.

use super::query;
use super::{backup_device, connected, counts, has_stale_keys, pool, tell};
use crate::devices::rows::device::{DeviceKey, DeviceRow, Pool};
use crate::devices::rows::device_past::{DevicePastKey, DevicePastRow};
use crate::devices::rows::devices::DevicesKey;
use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::{DeviceRef, Reference};
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::integrations::api_keys;
use crate::threads::member_snapshot;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::CommandId;
use messenger_proto::ids::UserId;
use messenger_proto::keys::{KeyCountsQuery, KeyKind, Prekey, PublishKeys, PublishedKeys};
use messenger_proto::limits::{ATTESTATION_MAX, CURVE_KEY_MAX, FORMER_REGISTRATIONS_MAX, PQ_KEY_MAX, PREKEYS_PER_PUT};

impl Rule for PublishKeys {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        publish(step, self, command.id)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Device(DeviceRef { user, device, barrier }) => {
                let counts = query::in_store(&step.rows, &KeyCountsQuery { user, device })?;
                Ok((ReplyBody::KeyCounts(counts), barrier))
            }
            _ => reused(),
        }
    }
}

/// Takes a publication.
fn publish(step: &mut Step<'_>, op: &PublishKeys, command: CommandId) -> Result<Outcome, Stop> {
    check_bounds(&op.keys)?;
    let is_backup = backup_device::is(step, &op.device);
    if is_backup {
        backup_device::check(&op.keys)?;
    }
    let past_key = DevicePastKey { user: op.user.clone(), device: op.device.clone() };
    let past = step.get(&past_key)?.filter(|_| !is_backup);
    if past.as_ref().and_then(|past| past.revoked_at).is_some_and(|at| op.issued_at <= at) {
        return refuse(ErrorCode::DeviceRevoked, "the device was deleted after its token was issued");
    }
    if past.as_ref().is_some_and(|past| past.registrations.contains(&op.keys.registration)) {
        return stale("this registration_id was retired; the device needs a new one");
    }
    let key = DeviceKey { user: op.user.clone(), device: op.device.clone() };
    let known = step.get(&key)?;
    let same = known.as_ref().filter(|row| !is_backup && row.registration == op.keys.registration);
    if same.is_some_and(|row| row.given_up || has_stale_keys(&step.shard, row)) {
        return stale(
            "the cluster was restored from a backup and cannot determine which keys are unused; the device needs a new \
             registration_id",
        );
    }
    if known.is_none() {
        enter(step, op, past.is_some())?;
        connected::forget(step, &op.user, &op.device)?;
        api_keys::end_at_expiry(step, (&op.user, &op.device), command)?;
    }
    let list_changed = known.as_ref().is_none_or(|row| {
        row.registration != op.keys.registration
            || row.identity_key != op.keys.identity_key
            || row.attestation != op.keys.attestation
    });
    let former = match known {
        Some(row) if row.registration == op.keys.registration => Some(row),
        Some(row) => {
            give_up(step, &key, &row)?;
            if !is_backup {
                let mut past = past.unwrap_or_default();
                retire(&mut past, &row);
                step.put(&past_key, &past);
            }
            None
        }
        None => None,
    };
    let mut row = renewed(former, &op.keys);
    row.updated_at = step.now;
    for (kind, keys) in [(KeyKind::OneTime, &op.keys.one_time), (KeyKind::PqOneTime, &op.keys.pq_one_time)] {
        pool::add(step, &key, kind, pool::of(&mut row, kind), keys)?;
    }
    step.put(&key, &row);
    let barrier = if list_changed {
        tell(step, &op.user, &op.device, None);
        member_snapshot::changed(step, &op.user, member_snapshot::Change::Devices)?
    } else {
        member_snapshot::outstanding(step, &op.user)?
    };
    Ok(Outcome {
        reply: Reply { replayed: false, body: ReplyBody::KeyCounts(counts(&row)), barrier: barrier.clone() },
        reference: Some(Reference::Device(DeviceRef { user: key.user, device: key.device, barrier })),
    })
}

fn stale<R>(detail: &str) -> Result<R, Stop> {
    refuse(ErrorCode::StaleRegistration, detail)
}

/// Counts a new device, or one that was deleted and comes back.
fn enter(step: &mut Step<'_>, op: &PublishKeys, has_past: bool) -> Result<(), Stop> {
    let key = DevicesKey { user: op.user.clone() };
    let mut row = step.get(&key)?.unwrap_or_default();
    if row.devices as usize >= backup_device::device_limit(step, op)? {
        return refuse(ErrorCode::TooManyDevices, "a user can have at most 32 devices with keys");
    }
    row.devices = row.devices.saturating_add(1);
    row.deleted = row.deleted.saturating_sub(u32::from(has_past));
    step.put(&key, &row);
    Ok(())
}

/// The row of the device, less its pools' news; what a publication leaves out stays.
fn renewed(former: Option<DeviceRow>, keys: &PublishedKeys) -> DeviceRow {
    let (last_resort, pq_last_resort, one_time, pq_one_time) = match former {
        Some(row) => (row.last_resort, row.pq_last_resort, row.one_time, row.pq_one_time),
        None => (None, None, Pool::default(), Pool::default()),
    };
    DeviceRow {
        registration: keys.registration,
        identity_key: keys.identity_key.clone(),
        signed_prekey: keys.signed_prekey.clone(),
        last_resort: keys.last_resort.clone().or(last_resort),
        pq_last_resort: keys.pq_last_resort.clone().or(pq_last_resort),
        updated_at: messenger_proto::ids::Millis(0),
        one_time,
        pq_one_time,
        attestation: keys.attestation.clone(),
        given_up: false,
    }
}

/// Drops the one-time keys of a registration.
pub(super) fn give_up(step: &mut Step<'_>, key: &DeviceKey, row: &DeviceRow) -> Result<(), Stop> {
    pool::drop_all(step, key, KeyKind::OneTime, &row.one_time)?;
    pool::drop_all(step, key, KeyKind::PqOneTime, &row.pq_one_time)
}

/// Remembers the registration of a device as one that it gave up.
pub(super) fn retire(past: &mut DevicePastRow, row: &DeviceRow) {
    if past.registrations.len() >= FORMER_REGISTRATIONS_MAX {
        past.registrations.remove(0);
    }
    past.registrations.push(row.registration);
}

fn check_bounds(keys: &PublishedKeys) -> Result<(), Stop> {
    let curve = |key: &Prekey| is_within(&key.public_key, CURVE_KEY_MAX) && signature_fits(key);
    let pq = |key: &Prekey| is_within(&key.public_key, PQ_KEY_MAX) && signature_fits(key);
    let lists_fit = keys.one_time.len() <= PREKEYS_PER_PUT && keys.pq_one_time.len() <= PREKEYS_PER_PUT;
    let curves_fit = keys.one_time.iter().chain(&keys.last_resort).chain([&keys.signed_prekey]).all(curve);
    let pqs_fit = keys.pq_one_time.iter().chain(&keys.pq_last_resort).all(pq);
    let attestation_fits = keys.attestation.as_ref().is_none_or(|attestation| is_within(attestation, ATTESTATION_MAX));
    if lists_fit && curves_fit && pqs_fit && attestation_fits && is_within(&keys.identity_key, CURVE_KEY_MAX) {
        return Ok(());
    }
    refuse(ErrorCode::InvalidRequest, "there are too many keys, or a key is too long")
}

fn is_within(bytes: &[u8], max: usize) -> bool {
    (1..=max).contains(&bytes.len())
}

fn signature_fits(key: &Prekey) -> bool {
    key.signature.as_ref().is_none_or(|signature| is_within(signature, PQ_KEY_MAX))
}
