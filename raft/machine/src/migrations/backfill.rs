//! Backfills of what threads did not record about their members in earlier versions.
//!
//! Version 7 added deletions and suspensions, and version 11 the status of each account.
//!
//! Owns: finding the affected users of a shard and queueing their member snapshots, a few rows per command.
//! Must not know: when the next command is proposed, or how member snapshots are delivered.
//! Invariants: the shard's row stores the position of each pass, so it survives restarts and leader changes. New changes reach
//! the threads without a pass. Sending a snapshot twice has no effect.

use crate::devices::rows::device_past::DevicePastKey;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::shard::{ALL_INDEXED, ShardKey, ShardRow};
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::moderation::rows::suspension::SuspensionKey;
use crate::threads::member_snapshot;
use crate::users::rows::user::UserKey;
use bytes::Bytes;
use messenger_proto::command::Command;
use messenger_proto::member_snapshot::{RefreshMembers, TellAccess};
use std::collections::BTreeSet;

/// The number of rows that one command examines. Logs rely on it, so a change requires a new version.
const ROWS: usize = 256;

/// The progress of a shard's pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Backfill {
    /// Rows remain to be examined.
    Due,
    /// The shard is empty, so a backup may still be restored into it, or it is following or sealed.
    Early,
    /// The pass is complete.
    Done,
}

/// Whether a shard has deletions or suspensions from before version 7 that its threads may lack.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn backfill(tables: &dyn Tables) -> Result<Backfill, TableError> {
    let shard = rows::get(tables, &ShardKey)?;
    if shard.as_ref().is_some_and(ShardRow::is_passive) {
        return Ok(Backfill::Early);
    }
    let from = shard.as_ref().map_or(&[][..], |shard| &shard.access_from);
    if rows::any(tables, &rest::<DevicePastKey>(from))? || rows::any(tables, &rest::<SuspensionKey>(from))? {
        return Ok(Backfill::Due);
    }
    Ok(if shard.is_some() { Backfill::Done } else { Backfill::Early })
}

impl Rule for TellAccess {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        tell(step)
    }
}

/// Examines the next rows, and queues the member snapshots of their users.
fn tell(step: &mut Step<'_>) -> Result<Outcome, Stop> {
    let from = step.shard.access_from.clone();
    let pasts = rows::collect::<DevicePastKey>(&step.rows, &rest::<DevicePastKey>(&from), Direction::Forward, ROWS)?;
    let left = ROWS - pasts.len();
    let suspensions = rest::<SuspensionKey>(&from);
    let suspended = rows::collect::<SuspensionKey>(&step.rows, &suspensions, Direction::Forward, left)?;
    let last = match (suspended.last(), pasts.last()) {
        _ if suspended.len() < left => None,
        (Some((key, _)), _) => Some(suspensions.clone().after(key)),
        (None, Some((key, _))) => Some(rest::<DevicePastKey>(&from).after(key)),
        (None, None) => None,
    };
    step.shard.access_from = Bytes::from(last.map_or(suspensions.to, |rest| rest.from));
    // The position is stored even if no snapshot is queued.
    let shard = step.shard.clone();
    step.put(&ShardKey, &shard);
    let deleted = pasts.into_iter().filter(|(_, past)| past.revoked_at.is_some()).map(|(key, _)| key.user);
    let users: BTreeSet<_> = deleted.chain(suspended.into_iter().map(|(key, _)| key.user)).collect();
    let mut barrier = None;
    for user in users {
        barrier = member_snapshot::changed(step, &user, member_snapshot::Change::Access)?.or(barrier);
    }
    Ok(Outcome::done(barrier))
}

/// Whether a shard has users whose threads may lack the status of their accounts.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn status_backfill(tables: &dyn Tables) -> Result<Backfill, TableError> {
    // An empty shard must stay empty, so that a backup can be restored into it.
    Ok(match rows::get(tables, &ShardKey)? {
        None => Backfill::Early,
        Some(shard) if shard.is_passive() => Backfill::Early,
        Some(shard) if shard.members_from == ALL_INDEXED => Backfill::Done,
        Some(_) => Backfill::Due,
    })
}

impl Rule for RefreshMembers {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if step.shard.members_from == ALL_INDEXED {
            return Ok(Outcome::done(None));
        }
        let range = rest::<UserKey>(&step.shard.members_from);
        let users = rows::collect::<UserKey>(&step.rows, &range, Direction::Forward, ROWS)?;
        let last = users.last().filter(|_| users.len() == ROWS);
        step.shard.members_from = last.map_or(ALL_INDEXED, |(key, _)| range.after(key).from.into());
        let shard = step.shard.clone();
        step.put(&ShardKey, &shard);
        let mut barrier = None;
        for (key, _) in users.iter().filter(|(_, row)| row.snapshot_version > 0) {
            barrier = member_snapshot::changed(step, &key.user, member_snapshot::Change::Access)?.or(barrier);
        }
        Ok(Outcome::done(barrier))
    }
}

/// The rows of a family that remain to be examined.
fn rest<K: Key>(from: &[u8]) -> KeyRange {
    let all = KeyWriter::of::<K>().range();
    KeyRange { from: all.from.max(from.to_vec()), to: all.to }
}
