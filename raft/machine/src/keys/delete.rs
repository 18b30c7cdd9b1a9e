//! Deletion of devices.
//!
//! Owns: what goes with a device, and what is remembered of it.
//! Must not know: tokens, sockets; others end them by what is remembered here.
//! Invariants: a device may be deleted whether or not it published keys, and as often as one likes: what counts is the
//! last time. Deletions of a user are remembered up to a bound, the last ones.

use super::publish::{give_up, retire};
use super::{connected, devices, tell};
use crate::apply::Outcome;
use crate::member_snapshot;
use crate::push;
use crate::rows;
use crate::rows::api_key::ApiKeyKey;
use crate::rows::device::DeviceKey;
use crate::rows::device_past::DevicePastKey;
use crate::rows::devices::DevicesKey;
use crate::rows::key::KeyWriter;
use crate::rows::sign_in::SignInKey;
use crate::rule::Rule;
use crate::step::{Step, Stop};
use crate::tables::{Direction, Tables};
use messenger_proto::command::Command;
use messenger_proto::ids::UserId;
use messenger_proto::keys::DeleteDevice;
use messenger_proto::limits::DELETED_DEVICES_MAX;
use messenger_proto::version::Version;
use std::collections::BTreeSet;

impl Rule for DeleteDevice {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out<T: Tables>(&self, step: &mut Step<'_, T>, _: &Command) -> Result<Outcome, Stop> {
        delete(step, self)
    }
}

/// Deletes a device.
pub(crate) fn delete<T: Tables>(step: &mut Step<'_, T>, op: &DeleteDevice) -> Result<Outcome, Stop> {
    let key = DeviceKey { user: op.user.clone(), device: op.device.clone() };
    let past_key = DevicePastKey { user: op.user.clone(), device: op.device.clone() };
    let past = step.get(&past_key)?;
    let known = step.get(&key)?;
    let is_new = past.is_none();
    let mut past = past.unwrap_or_default();
    past.revoked_at = Some(step.now);
    let counts_key = DevicesKey { user: op.user.clone() };
    let mut counts = step.get(&counts_key)?.unwrap_or_default();
    if let Some(row) = &known {
        give_up(step, &key, row)?;
        retire(&mut past, row);
        step.delete(&key);
        counts.devices = counts.devices.saturating_sub(1);
    }
    connected::forget(step, &op.user, &op.device)?;
    // Or it would come back by itself.
    let api_key = ApiKeyKey { user: op.user.clone(), device: op.device.clone() };
    if step.get(&api_key)?.is_some() {
        step.delete(&api_key);
    }
    let sign_in = SignInKey { user: op.user.clone(), device: op.device.clone() };
    if step.get(&sign_in)?.is_some() {
        step.delete(&sign_in);
    }
    push::forget(step, &op.user, &op.device)?;
    if known.is_some() || is_new {
        counts.deleted = counts.deleted.saturating_add(1);
    }
    step.put(&past_key, &past);
    if counts.deleted as usize > DELETED_DEVICES_MAX {
        forget_oldest(step, &op.user)?;
        counts.deleted = counts.deleted.saturating_sub(1);
    }
    step.put(&counts_key, &counts);
    tell(step, &op.user, &op.device, true);
    let barrier = match known {
        Some(_) => member_snapshot::changed(step, &op.user, member_snapshot::Change::Devices)?,
        None if step.shard.version >= Version::SEVEN => {
            member_snapshot::changed(step, &op.user, member_snapshot::Change::Access)?
        }
        None => member_snapshot::outstanding(step, &op.user)?,
    };
    Ok(Outcome::done(barrier))
}

/// Forgets the device that was deleted first, of those that did not come back.
fn forget_oldest<T: Tables>(step: &mut Step<'_, T>, user: &UserId) -> Result<(), Stop> {
    let present: BTreeSet<_> = devices(&step.rows, user)?.into_iter().map(|(key, _)| key.device).collect();
    let mut all = KeyWriter::of::<DevicePastKey>();
    let range = all.slotted_user(user).range();
    let pasts = rows::collect::<DevicePastKey>(&step.rows, &range, Direction::Forward, usize::MAX)?;
    let gone = pasts.into_iter().filter(|(key, _)| !present.contains(&key.device));
    if let Some((key, _)) = gone.min_by_key(|(_, past)| past.revoked_at) {
        step.delete(&key);
    }
    Ok(())
}
