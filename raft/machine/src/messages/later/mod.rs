//! Saved messages, reminders and scheduled messages, in the shard of their user.
//!
//! Owns: what the three share: the version, due times, quotas and erasure with the user.
//! Must not know: messages and threads, which are in other shards.
//! Invariants: a waiting item has exactly one job, whose id is in its row. Rescheduling or deleting the item removes that job, and
//! a command from any other job has no effect. A deferred scheduled message has none until the messages before it have ended.

mod reminders;
mod saved;
mod scheduled;

use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::{self};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, Tables};
use messenger_proto::command::{Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, UserId};
use messenger_proto::later::{HORIZON_MS, LaterId, LaterRef, PAST_MS};
use messenger_proto::slot::Slot;
use std::ops::ControlFlow;

fn check_due(field: &str, due: Millis, now: Millis) -> Result<(), Stop> {
    if (now.0.saturating_sub(PAST_MS)..=now.0.saturating_add(HORIZON_MS)).contains(&due.0) {
        return Ok(());
    }
    refuse_field(field, "must be in the future, and at most 366 days from now")
}

fn all_of<K: Key>(user: &UserId) -> KeyRange {
    KeyWriter::of::<K>().slotted_user(user).range()
}

/// Rejects a new row if the user already has `most` rows of the family.
fn check_quota<K: Key>(tables: &dyn Tables, user: &UserId, most: usize, items: &str) -> Result<(), Stop> {
    let mut count = 0;
    rows::scan::<K>(tables, &all_of::<K>(user), Direction::Forward, |_, _| {
        count += 1;
        Ok(ControlFlow::Continue(()))
    })?;
    if count < most { Ok(()) } else { refuse(ErrorCode::QuotaExceeded, &format!("you can have up to {most} {items}")) }
}

fn new_id(step: &mut Step<'_>, user: &UserId, command: CommandId) -> Result<LaterId, Stop> {
    Ok(LaterId(step.next_message_id(Slot::of_user(user), command)?.0))
}

/// Replies with an item, and remembers its id for a repeated command.
fn reply(id: LaterId, body: ReplyBody) -> Outcome {
    Outcome {
        reply: Reply { replayed: false, body, barrier: None },
        reference: Some(Reference::Later(LaterRef { id })),
    }
}

/// Deletes the reminders and scheduled messages of a deleted user with their jobs, and releases their files.
pub(crate) fn erase_user(step: &mut Step<'_>, user: &UserId, command: CommandId) -> Result<(), Stop> {
    reminders::erase_user(step, user)?;
    scheduled::erase_user(step, user, command)
}
