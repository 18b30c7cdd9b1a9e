//! Handout of one-time keys.
//!
//! Owns: what is handed out of a user's devices, and what a repeat is answered.
//! Must not know: how often anyone may take.
//! Invariants: a device gives one key of each kind or, where none is left, its last resort of that kind; one that can
//! give neither of either kind is exhausted, and loses nothing; when all are, nothing happens at all.

use super::{devices, pool, without_stale_keys};
use crate::devices::rows::bundles::BundlesKey;
use crate::devices::rows::device::{DeviceKey, DeviceRow};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::Nothing;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use messenger_proto::command::{Command, Reply, ReplyBody, Retention};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::Event;
use messenger_proto::ids::UserId;
use messenger_proto::keys::{Bundle, Bundles, KeyKind, OfferedKey, Prekey, PrekeysLow, TakePrekeys};
use messenger_proto::limits::PREKEYS_LOW;

impl Rule for TakePrekeys {
    fn own_user(&self) -> Option<&UserId> {
        (self.user == self.taker).then_some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        take(step, self, command)
    }

    fn replay(&self, step: &Step<'_>, command: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Bundles(_) => {
                Ok((ReplyBody::Bundles(rows::expect(&step.rows, &BundlesKey { command: command.id })?), None))
            }
            _ => reused(),
        }
    }
}

/// Takes keys.
fn take(step: &mut Step<'_>, op: &TakePrekeys, command: &Command) -> Result<Outcome, Stop> {
    let mut found = devices(&step.rows, &op.user)?;
    if let Some(device) = &op.device {
        found.retain(|(key, _)| key.device == *device);
    }
    if found.is_empty() {
        return refuse(ErrorCode::NotFound, "the user has published no keys for the requested devices");
    }
    let mut bundles = Bundles { devices: Vec::new(), exhausted: Vec::new() };
    for (key, row) in found {
        if (&key.user, &key.device) == (&op.taker, &op.taker_device) {
            continue;
        }
        let row = without_stale_keys(&step.rows, row)?;
        match from_device(step, &key, row)? {
            Some(bundle) => bundles.devices.push(bundle),
            None => bundles.exhausted.push(key.device),
        }
    }
    if bundles.devices.is_empty() && !bundles.exhausted.is_empty() {
        return refuse(
            ErrorCode::PrekeysExhausted,
            "none of the user's devices has keys left; they must publish new ones",
        );
    }
    if command.retention != Retention::None {
        step.put(&BundlesKey { command: command.id }, &bundles);
    }
    Ok(Outcome {
        reply: Reply { replayed: false, body: ReplyBody::Bundles(bundles), barrier: None },
        reference: Some(Reference::Bundles(Nothing {})),
    })
}

fn from_device(step: &mut Step<'_>, key: &DeviceKey, mut row: DeviceRow) -> Result<Option<Bundle>, Stop> {
    let before = kinds_low(&row);
    let one_time = pool::hand_out(step, key, KeyKind::OneTime, &mut row.one_time)?;
    let pq = pool::hand_out(step, key, KeyKind::PqOneTime, &mut row.pq_one_time)?;
    let taken = one_time.is_some() || pq.is_some();
    let one_time = offered(one_time, row.last_resort.as_ref());
    let pq = offered(pq, row.pq_last_resort.as_ref());
    if one_time.is_none() && pq.is_none() {
        return Ok(None);
    }
    if taken {
        step.put(key, &row);
    }
    let after = kinds_low(&row);
    let fell = before.iter().zip(after).any(|(before, after)| !before && after);
    if let Some(remaining) = low(&row).filter(|_| fell) {
        let event = PrekeysLow { user: key.user.clone(), device: key.device.clone(), remaining };
        step.emit_event(Event::PrekeysLow(event));
    }
    Ok(Some(Bundle {
        device: key.device.clone(),
        registration: row.registration,
        identity_key: row.identity_key,
        signed_prekey: row.signed_prekey,
        one_time,
        pq,
    }))
}

fn offered(taken: Option<Prekey>, last_resort: Option<&Prekey>) -> Option<OfferedKey> {
    let one_time = taken.map(|key| OfferedKey { key, last_resort: false });
    one_time.or_else(|| last_resort.map(|key| OfferedKey { key: key.clone(), last_resort: true }))
}

/// Of which kinds few keys are left; a device that never had a post-quantum key is not asked for any.
fn kinds_low(row: &DeviceRow) -> [bool; 2] {
    [row.one_time.stored < PREKEYS_LOW, row.pq_one_time.used && row.pq_one_time.stored < PREKEYS_LOW]
}

/// How many keys are left of the kind that has the fewest, if few are left of any.
pub(super) fn low(row: &DeviceRow) -> Option<u32> {
    let pools = [&row.one_time, &row.pq_one_time];
    pools.into_iter().zip(kinds_low(row)).filter(|(_, is_low)| *is_low).map(|(pool, _)| pool.stored).min()
}
