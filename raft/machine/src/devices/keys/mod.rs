//! Devices and their prekeys, at the user's shard.
//!
//! Owns: publishing keys, taking them, deleting devices, which others there are, and what can be asked about them.
//! Must not know: what a key means, tokens, sockets.
//! Invariants: under one registration of a device a one-time key is handed out at most once ever, and its number never
//! stored again; a registration that was given up does not come back while it is remembered, so its numbers don't either.
//! What a command took stays beside it for as long as the command is remembered, and is what its repeat is answered.
//!
//! Everything is bounded: devices of a user, keys of a device, remembered deletions and registrations
//! ([`messenger_proto::limits`]). A command touches at most a device's keys.

mod backup_device;
mod connected;
mod delete;
mod pool;
mod publish;
pub(crate) mod query;
pub(crate) mod spent;
mod take;

pub(crate) use connected::list;
pub(crate) use delete::{delete, may_have_been_used, revoke_tokens};

use super::rows::device::{DeviceKey, DeviceRow};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use messenger_proto::event::Event;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::keys::{DeviceEvent, KeyCounts};
use messenger_proto::limits::USER_DEVICES_MAX;

/// A user's devices that have keys published, in order of name. The backup device is one of them.
pub(crate) fn devices(tables: &dyn Tables, user: &UserId) -> Result<Vec<(DeviceKey, DeviceRow)>, TableError> {
    let mut all = KeyWriter::of::<DeviceKey>();
    rows::collect::<DeviceKey>(tables, &all.slotted_user(user).range(), Direction::Forward, USER_DEVICES_MAX + 1)
}

/// Whether a failover has left it unknown which of the device's one-time keys were handed out.
fn has_stale_keys(shard: &ShardRow, row: &DeviceRow) -> bool {
    shard.load.as_ref().and_then(|load| load.keys_stale_until).is_some_and(|until| row.updated_at <= until)
}

/// The device without its stale keys. Their rows remain until it publishes a new registration.
fn without_stale_keys(tables: &dyn Tables, row: DeviceRow) -> Result<DeviceRow, TableError> {
    let is_stale = rows::get_shared(tables, &ShardKey)?.is_some_and(|shard| has_stale_keys(&shard, &row));
    Ok(if is_stale { crate::cluster::restore::without_keys(row) } else { row })
}

fn counts(row: &DeviceRow) -> KeyCounts {
    KeyCounts {
        one_time: row.one_time.stored,
        pq_one_time: row.pq_one_time.stored,
        updated_at: row.updated_at,
        has_attestation: row.attestation.is_some(),
    }
}

/// Notifies the user's devices that one of them changed, or that its tokens issued up to `revoked_at` are revoked.
fn tell(step: &mut Step<'_>, user: &UserId, device: &DeviceId, revoked_at: Option<Millis>) {
    let (at, deleted) = (revoked_at.unwrap_or(step.now), revoked_at.is_some());
    step.emit_event(Event::Device(DeviceEvent { user: user.clone(), device: device.clone(), at, deleted }));
}
