//! Activity reports: how a thread keeps its position in a service account's thread list up to date.
//!
//! An ordinary user's list is sorted when it is read, so a message writes nothing for its members. That does not scale to a service
//! account, so each of its threads posts an outbox row per message, which [`super::recent`] applies at the account's shard.
//!
//! Owns: which members of a thread are tracked, and the outbox rows for them.
//! Must not know: how the account's shard orders its threads.
//! Invariants: a thread without a tracked member reads and writes nothing here. A report never has the key of a membership change,
//! and replaces the undelivered report of the previous message. No send waits for its report.

use super::membership;
use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow};
use crate::engine::rows;
use crate::engine::rows::outbox::{OutboxRow, OutboxRowKey};
use crate::engine::step::Step;
use crate::engine::tables::{TableError, Tables};
use crate::users::blocks;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};

/// The number in the key of a member's first report. No event has it, and it precedes every barrier, so the response to a request
/// that adds the member waits for the report.
const FIRST_REPORT: Seq = Seq(0);

/// `present` is false, because the outbox treats such a row as a pending join otherwise.
const REPORT: OutboxRow = OutboxRow { present: false, requested: false, accepts: false, is_activity: true };

/// Whether a row is the report of a message. No response waits for those.
pub(crate) fn is_of_message(key: &OutboxRowKey, row: &OutboxRow) -> bool {
    row.is_activity && key.seq != FIRST_REPORT
}

/// Reports the message at `seq`. `head.last` must still be the previous message. `sender` is `None` for a system message, which no
/// block hides.
pub(crate) fn report_message(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &HeadRow),
    seq: Seq,
    sender: Option<&UserId>,
) -> Result<(), TableError> {
    if head.tracked.is_empty() {
        return Ok(());
    }
    let blockers =
        sender.map(|user| blocks::keeping_away(&step.rows, head, thread, user)).transpose()?.unwrap_or_default();
    for user in head.tracked.iter().filter(|user| !blockers.contains(user)) {
        if let Some(last) = &head.last {
            let previous = OutboxRowKey { thread, seq: last.seq, user: user.clone() };
            if step.get(&previous)?.is_some() {
                step.delete(&previous);
            }
        }
        step.put(&OutboxRowKey { thread, seq, user: user.clone() }, &REPORT);
    }
    Ok(())
}

/// Starts or stops the reports for a current member.
pub(super) fn set_tracked(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    is_tracked: bool,
) -> Result<(), TableError> {
    let mut head = rows::expect(&step.rows, &HeadKey { thread })?;
    head.tracked.retain(|tracked| tracked != user);
    head.tracked.extend(is_tracked.then(|| user.clone()));
    step.put(&HeadKey { thread }, &head);
    // The member's shard ignores a report that overtakes the join, so `report_join` posts that one.
    if is_tracked && !membership::is_arriving(&step.rows, thread, user)? {
        step.put(&OutboxRowKey { thread, seq: FIRST_REPORT, user: user.clone() }, &REPORT);
    }
    Ok(())
}

/// Posts the first report for a member whose shard has just indexed the thread, if the member is tracked.
pub(crate) fn report_join(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), TableError> {
    if rows::get_shared(&step.rows, &HeadKey { thread })?.is_some_and(|head| head.tracked.contains(user)) {
        step.put(&OutboxRowKey { thread, seq: FIRST_REPORT, user: user.clone() }, &REPORT);
    }
    Ok(())
}

/// The time that a report carries: that of the last message, or of the member's join if that is later.
pub(crate) fn active_at(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    user: &UserId,
) -> Result<Millis, TableError> {
    let member = rows::get(tables, &MemberKey { thread, user: user.clone() })?;
    let joined = member.as_ref().and_then(MemberRow::current).map_or(Millis(0), |stay| stay.joined_at);
    Ok(head.last.as_ref().map_or(joined, |last| last.id.created_at().max(joined)))
}
