//! Thread index of a user, at the user's shard.
//!
//! Owns: taking membership changes from threads' shards, in whatever order and however often they come; and which of
//! the threads that the user left its devices are still to be told of.
//! Must not know: where a change comes from.
//! Invariants: the entry is that of the highest source event seen, so repeats and late comers change nothing; a thread has an
//! entry or a tombstone, never both, and the user's count is that of the entries. The user is a member already, so no change
//! is refused: the bound on a user's threads is checked before a thread's shard is asked.
//!
//! A tombstone is never dropped, since a change might still come late; nothing reads more than one of them. A *departure* is:
//! it only makes a device that was away ask the thread what it missed. There is one for each of the newest tombstones,
//! [`DEPARTURES_MAX`] at most; those beyond it, and those that are too old, go as new ones come, a few per command.

use super::begun;
use super::dormant_index;
use super::member_snapshot;
use super::recent;
use super::rows::departure::{DepartureKey, DepartureRow};
use super::rows::former_thread::{FormerThreadKey, FormerThreadRow};
use super::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::Direction;
use crate::notifications::withdrawal;
use crate::users::deletion;
use crate::users::rows::user::{UserKey, UserRow};
use messenger_proto::command::{Command, IndexMembership, Reply, ReplyBody};
use messenger_proto::event::{Event, UserEvent};
use messenger_proto::ids::{CommandId, Millis, Seq, UserId};
use messenger_proto::limits::{DEPARTURE_RETENTION, DEPARTURES_MAX};
use messenger_proto::member_snapshot::MemberSnapshot;

/// Departures that a new one drops at most: more than one, so that dropping catches up.
const DROPS_MAX: usize = 2;

/// What the index says of a thread.
enum Known {
    Nothing,
    There(Seq),
    Left(FormerThreadRow),
}

impl Known {
    fn is_there(&self) -> bool {
        matches!(self, Self::There(_))
    }

    /// The thread event that says so.
    fn source_seq(&self) -> Option<Seq> {
        match self {
            Self::Nothing => None,
            Self::There(seq) | Self::Left(FormerThreadRow { source_seq: seq, .. }) => Some(*seq),
        }
    }
}

impl Rule for IndexMembership {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        if let Some(since) = self.mark {
            dormant_index::mark(step, UserThreadKey { user: self.user.clone(), thread: self.thread }, since)?;
            return Ok(Outcome::done(None));
        }
        if let Some(at) = self.active_at {
            recent::record(step, self, at)?;
            return Ok(Outcome::done(None));
        }
        if deletion::is_deleted(&step.rows, &self.user)? {
            deletion::index_membership(step, self, command.id)?;
            return answer(step, self);
        }
        index_membership(step, self, command.id)
    }
}

/// Takes a change.
fn index_membership(step: &mut Step<'_>, op: &IndexMembership, command: CommandId) -> Result<Outcome, Stop> {
    let IndexMembership { user, thread, source_seq, .. } = op.clone();
    let (there, former) = (UserThreadKey { user: user.clone(), thread }, FormerThreadKey { user, thread });
    let old = step.get(&there)?;
    let known = match (&old, step.get(&former)?) {
        (Some(row), _) => Known::There(row.source_seq),
        (None, Some(row)) => Known::Left(row),
        (None, None) => Known::Nothing,
    };
    if known.source_seq().is_some_and(|known| known >= source_seq) {
        return answer(step, op);
    }
    let is_tracked = count(step, op, &known)?.is_tracked;
    begun::ended(step, &op.user, op.thread)?;
    if op.present && matches!(known, Known::Left(_)) {
        step.delete(&former);
    }
    let new = op.present.then(|| UserThreadRow {
        source_seq,
        requested: op.requested,
        readable: op.readable,
        channel: op.channel,
        active_at: old.as_ref().and_then(|old| old.active_at).or(is_tracked.then_some(Millis(0))),
        marked: old.as_ref().and_then(|old| old.marked),
        dormant: None,
    });
    dormant_index::replace_entry(step, &there, old.as_ref(), new.as_ref())?;
    recent::reorder(step, &there, old.as_ref(), new.as_ref())?;
    if new.is_none() {
        step.put(&former, &FormerThreadRow { source_seq, left_at: step.now });
        withdrawal::member_left(step, &op.user, op.thread, command)?;
    }
    // A stay that follows an unseen removal is news too: whoever saw the removal in the thread waits for it.
    if known.is_there() || op.present {
        let IndexMembership { user, thread, source_seq, present, .. } = op.clone();
        step.emit_event(Event::User(UserEvent { user, thread, present, source_seq }));
    }
    answer(step, op)
}

/// A thread that takes the user in hears what it has to know of the user, a repeat too.
fn answer(step: &Step<'_>, op: &IndexMembership) -> Result<Outcome, Stop> {
    let snapshot =
        if op.present { member_snapshot::member_snapshot_of(&step.rows, &op.user)? } else { MemberSnapshot::default() };
    if snapshot.is_blank() {
        return Ok(Outcome::done(None));
    }
    // The shard's row may not say so yet.
    let snapshot = MemberSnapshot { in_force: step.shard.version, ..snapshot };
    let reply = Reply { replayed: false, body: ReplyBody::MemberSnapshot(snapshot), barrier: None };
    Ok(Outcome { reply, reference: None })
}

/// Updates the user's counts and departures for a change of an entry, and returns the counts.
fn count(step: &mut Step<'_>, op: &IndexMembership, known: &Known) -> Result<UserRow, Stop> {
    let key = UserKey { user: op.user.clone() };
    let stored = step.get(&key)?.unwrap_or_default();
    let mut row = stored.clone();
    // The thread may know more of the user than was restored here: it is to take what it is answered.
    row.snapshot_version = row.snapshot_version.max(step.shard.ahead);
    match (known.is_there(), op.present) {
        (false, true) => row.threads = row.threads.saturating_add(1),
        (true, false) => row.threads = row.threads.saturating_sub(1),
        (false, false) | (true, true) => {}
    }
    if let Known::Left(FormerThreadRow { left_at, .. }) = known {
        drop_departure(step, &mut row, &DepartureKey { user: op.user.clone(), at: *left_at, thread: op.thread })?;
    }
    if !op.present {
        let departure = DepartureKey { user: op.user.clone(), at: step.now, thread: op.thread };
        step.put(&departure, &DepartureRow { source_seq: op.source_seq });
        row.departures = row.departures.saturating_add(1);
        drop_old(step, &mut row, &op.user)?;
    }
    if row != stored {
        step.put(&key, &row);
    }
    Ok(row)
}

/// Drops the oldest departures as far as they are too many or too old.
fn drop_old(step: &mut Step<'_>, row: &mut UserRow, user: &UserId) -> Result<(), Stop> {
    let retention = u64::try_from(DEPARTURE_RETENTION.as_millis()).unwrap_or(u64::MAX);
    let range = DepartureKey::since(user, row.departures_from);
    for (key, _) in rows::collect::<DepartureKey>(&step.rows, &range, Direction::Forward, DROPS_MAX)? {
        row.departures_from = key.at;
        let ends = Millis(key.at.0.saturating_add(retention));
        if row.departures as usize <= DEPARTURES_MAX && step.now <= ends {
            break;
        }
        drop_departure(step, row, &key)?;
    }
    Ok(())
}

fn drop_departure(step: &mut Step<'_>, row: &mut UserRow, key: &DepartureKey) -> Result<(), Stop> {
    if step.get(key)?.is_some() {
        step.delete(key);
        row.departures = row.departures.saturating_sub(1);
    }
    Ok(())
}
