//! Outbox rows: membership changes that the users' shards have yet to apply.
//!
//! Owns: the rows a change leaves, their removal, and reading them for whoever carries them; what an answer waits for.
//! Must not know: who carries them, or when.
//! Invariants: a row stays until its receiver is known to have applied it; rows of a thread are in order of the event.

use super::apply::Outcome;
use super::rows::key::{Key, KeyWriter};
use super::rows::outbox::{OutboxRow, OutboxRowKey};
use super::rows::{self};
use super::rule::Rule;
use super::step::{Step, Stop};
use super::tables::{Direction, TableError, Tables, Writes};
use crate::devices::access;
use crate::moderation::user_holds;
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::rows::member_snapshot_due::MemberSnapshotDueKey;
use crate::threads::{activity_reports, dormancy, member_snapshot, succession};
use bytes::Bytes;
use messenger_proto::command::{Command, IndexMembership, OutboxBarrier, OutboxDelivered, OutboxKey, ThreadBarrier};
use messenger_proto::ids::{CommandId, Seq, ThreadId, UserId};
use std::collections::BTreeSet;
use std::ops::ControlFlow;

/// Leaves word that event `seq` made `user` a member, who has accepted the thread or not, or ended that.
pub(crate) fn post(step: &mut Step<'_>, thread: ThreadId, seq: Seq, user: &UserId, as_member: Word) {
    let (present, requested, accepts) = match as_member {
        Word::Joined { requested } => (true, requested, false),
        Word::Accepted => (true, false, true),
        Word::Left => (false, false, false),
    };
    step.put(
        &OutboxRowKey { thread, seq, user: user.clone() },
        &OutboxRow { present, requested, accepts, is_activity: false },
    );
}

/// What a user's shard is told of the user's place in a thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Word {
    /// It is a member.
    Joined {
        /// It has not accepted the thread.
        requested: bool,
    },
    /// A member has accepted it.
    Accepted,
    /// It is none any more.
    Left,
}

/// Whether word of an event about a user is still on its way.
pub(crate) fn is_posted(tables: &dyn Tables, thread: ThreadId, seq: Seq, user: &UserId) -> Result<bool, TableError> {
    Ok(rows::get(tables, &OutboxRowKey { thread, seq, user: user.clone() })?.is_some())
}

/// Those who joined the thread, in whichever of their stays, and whose shards are yet to answer.
pub(crate) fn arriving(tables: &dyn Tables, thread: ThreadId) -> Result<BTreeSet<UserId>, TableError> {
    let range = KeyWriter::of::<OutboxRowKey>().thread(thread).range();
    let posted = rows::collect::<OutboxRowKey>(tables, &range, Direction::Forward, usize::MAX)?;
    Ok(posted.into_iter().filter(|(_, row)| row.present && !row.accepts).map(|(key, _)| key.user).collect())
}

/// Those of them who are still there.
pub(crate) fn awaited(tables: &dyn Tables, thread: ThreadId) -> Result<BTreeSet<UserId>, TableError> {
    let mut awaited = BTreeSet::new();
    for user in arriving(tables, thread)? {
        let member = rows::get(tables, &MemberKey { thread, user: user.clone() })?;
        if member.as_ref().is_some_and(MemberRow::present) {
            awaited.insert(user);
        }
    }
    Ok(awaited)
}

/// What an answer waits for: the thread's rows up to an event, of these users, or of all where none is named. Others' shards may
/// not answer for long.
pub(crate) fn barrier(thread: ThreadId, seq: Seq, users: &[UserId]) -> OutboxBarrier {
    OutboxBarrier::Thread(ThreadBarrier { thread, seq, users: users.to_vec() })
}

impl Rule for OutboxDelivered {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        delivered(step, self, command.id)
    }
}

/// Takes what receivers answered and drops rows that arrived; those already gone are fine.
fn delivered(step: &mut Step<'_>, op: &OutboxDelivered, command: CommandId) -> Result<Outcome, Stop> {
    for new in &op.members {
        member_snapshot::enter(step, new, command)?;
    }
    let mut joined: BTreeSet<ThreadId> = op.members.iter().map(|new| new.thread).collect();
    let mut marked = BTreeSet::new();
    for OutboxKey { thread, seq, user } in &op.rows {
        let key = OutboxRowKey { thread: *thread, seq: *seq, user: user.clone() };
        let Some(row) = step.get(&key)? else { continue };
        step.delete(&key);
        if row.present {
            access::arrived(step, *thread, user)?;
            activity_reports::report_join(step, *thread, user)?;
            joined.insert(*thread);
        } else if dormancy::period_of_mark(*seq).is_some() {
            marked.insert(*thread);
        }
    }
    for thread in marked {
        dormancy::marks_delivered(step, thread)?;
    }
    for thread in joined {
        succession::ensure(step, thread)?;
        user_holds::resume_erasure(step, thread, command)?;
    }
    Ok(Outcome::done(None))
}

/// The users whose marks a barrier still waits for.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn marks_pending(tables: &dyn Tables, barrier: &OutboxBarrier) -> Result<Vec<UserId>, TableError> {
    let mut users = Vec::new();
    for &thread in barrier.parts().0 {
        users.extend(dormancy::unmarked(tables, thread)?);
    }
    Ok(users)
}

/// Whether a barrier still waits for any row other than a mark.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn outbox_pending(tables: &dyn Tables, barrier: &OutboxBarrier) -> Result<bool, TableError> {
    if let OutboxBarrier::All(_) = barrier {
        return Ok(rows::any(tables, &KeyWriter::of::<OutboxRowKey>().range())?
            || rows::any(tables, &KeyWriter::of::<MemberSnapshotDueKey>().range())?);
    }
    match barrier.parts() {
        (_, Some(barrier), _) => changes_pending(tables, barrier),
        (_, None, Some(barrier)) => member_snapshot::pending(tables, barrier),
        (_, None, None) => Ok(false),
    }
}

fn changes_pending(tables: &dyn Tables, barrier: &ThreadBarrier) -> Result<bool, TableError> {
    let ThreadBarrier { thread, seq, users } = barrier;
    let (range, mut waits) = (KeyWriter::of::<OutboxRowKey>().thread(*thread).numbers(Seq(0), *seq), false);
    rows::scan::<OutboxRowKey>(tables, &range, Direction::Forward, |key, value| {
        if users.is_empty() || users.contains(&key.user) {
            let row = rows::decode::<OutboxRowKey>(Bytes::copy_from_slice(value))?;
            waits = !activity_reports::is_of_message(&key, &row);
        }
        Ok(if waits { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok(waits)
}

/// Whether `writes` add a row to the outbox.
#[must_use]
pub fn adds_outbox_rows(writes: &Writes) -> bool {
    writes.range([OutboxRowKey::TAG]..[OutboxRowKey::TAG + 1]).any(|(_, row)| row.is_some())
}

/// Up to `limit` rows after a key, in order, each with what to tell the user's shard.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn outbox_scan(
    tables: &dyn Tables,
    after: Option<OutboxKey>,
    limit: usize,
) -> Result<Vec<(OutboxKey, IndexMembership)>, TableError> {
    let mut range = KeyWriter::of::<OutboxRowKey>().range();
    if let Some(OutboxKey { thread, seq, user }) = after {
        range = range.after(&OutboxRowKey { thread, seq, user });
    }
    let rows = rows::collect::<OutboxRowKey>(tables, &range, Direction::Forward, limit)?;
    let message = |(OutboxRowKey { thread, seq, user }, row): (OutboxRowKey, OutboxRow)| {
        let head = rows::get(tables, &rows::head::HeadKey { thread })?.unwrap_or_default();
        let active_at = row.is_activity.then(|| activity_reports::active_at(tables, (thread, &head), &user));
        let change = IndexMembership {
            user: user.clone(),
            thread,
            source_seq: seq,
            present: row.present || row.is_activity,
            requested: row.requested,
            readable: head.readable,
            channel: head.channel,
            active_at: active_at.transpose()?,
            mark: dormancy::period_of_mark(seq),
        };
        Ok((OutboxKey { thread, seq, user }, change))
    };
    rows.into_iter().map(message).collect()
}
