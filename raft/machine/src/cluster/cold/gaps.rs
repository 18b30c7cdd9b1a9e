//! The gaps that unavailable blocks leave in a device's events.
//!
//! Owns: recording a gap, and when the device returns to it.
//! Must not know: how events are collected or sent.
//! Invariants: a gap is deleted only in the write that moves its device back to its start.

use super::optional;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::cold_gap::ColdGapKey;
use crate::engine::rows::message::MessageKey;
use crate::engine::rows::position::PositionKey;
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{TableError, Tables};
use crate::messages::positions;
use messenger_proto::cold::{OpenGap, UpdateGap};
use messenger_proto::command::Command;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Position, ThreadId, UserId};

/// As [`optional`], once all nodes record gaps.
pub(crate) fn skippable<T>(tables: &dyn Tables, read: Result<T, TableError>) -> Result<Option<T>, TableError> {
    if read.is_err() && rows::get(tables, &ShardKey)?.is_some_and(|shard| shard.version.has(Feature::ColdGaps)) {
        return optional(tables, read);
    }
    read.map(Some)
}

/// A device's gap in a thread.
pub(crate) fn find(
    tables: &dyn Tables,
    thread: ThreadId,
    user: &UserId,
    device: &DeviceId,
) -> Result<Option<OpenGap>, TableError> {
    rows::get(tables, &ColdGapKey { thread, user: user.clone(), device: device.clone() })
}

/// The start of a device's gap, if its first message can be read again.
pub(crate) fn recovered(
    tables: &dyn Tables,
    thread: ThreadId,
    user: &UserId,
    device: &DeviceId,
) -> Result<Option<Position>, TableError> {
    let Some(gap) = find(tables, thread, user, device)? else { return Ok(None) };
    Ok(optional(tables, rows::get(tables, &MessageKey { thread, seq: gap.message }))?.map(|_| gap.from))
}

impl Rule for UpdateGap {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Self { thread, user, device, rewinds, opens } = self.clone();
        let key = ColdGapKey { thread, user: user.clone(), device: device.clone() };
        let mut recorded = step.get(&key)?;
        if let Some(gap) = recorded.take_if(|_| rewinds) {
            positions::rewind(step, &PositionKey { thread, user, device }, gap.from)?;
            step.delete(&key);
        }
        if let Some(gap) = opens.filter(|gap| recorded.is_none_or(|recorded| gap.from.seq < recorded.from.seq)) {
            step.put(&key, &gap);
        }
        Ok(Outcome::done(None))
    }
}
