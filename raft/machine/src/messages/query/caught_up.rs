//! Resumes that find nothing to replay, which are answered from the thread's [memo](crate::engine::memo) until it changes.
//!
//! Owns: which results of a resume can be repeated, and for which later queries.
//! Must not know: how a resume reads the rows.
//! Invariants: a later `last_seen`, or none, never adds events to a replay. Neither does the passage of time.

use crate::cold::gaps;
use crate::engine::memo::{self, ThreadReads};
use crate::engine::tables::{TableError, Tables};
use crate::threads::memo::CaughtUp;
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::query::{ResumeFrom, ResumeQuery, ResumedThread};
use messenger_proto::slot::Slot;

/// Stands for a device that presents no `last_seen`, and is later than any time.
const NO_LAST_SEEN: Millis = Millis(u64::MAX);

/// The time from which `last_seen` places the device in the thread. `None` if it may name an exact position.
fn seen_at_of(query: &ResumeQuery, from: &ResumeFrom) -> Option<Millis> {
    let is_exact =
        from.position.is_some() || query.last_seen.is_some_and(|id| id.slot() == Slot::of_thread(from.thread));
    (!is_exact).then(|| query.last_seen.map_or(NO_LAST_SEEN, MessageId::created_at))
}

/// Whether a resume was empty and complete, and stays so until a row of the thread is written.
pub(crate) fn has_nothing_to_replay(
    tables: &dyn Tables,
    query: &ResumeQuery,
    resumed: &ResumedThread,
) -> Result<bool, TableError> {
    let ResumedThread { thread, events, more, gap, left, .. } = resumed;
    let is_empty = events.is_empty() && gap.is_none() && !(*more || *left);
    // A gap in cold history closes when file storage recovers, which writes no row.
    Ok(is_empty && gaps::find(tables, *thread, &query.user, &query.device)?.is_none())
}

/// Returns the result of the resume, if the thread is known to have nothing for the device.
pub(super) fn recall(tables: &dyn Tables, query: &ResumeQuery, from: &ResumeFrom) -> Option<ResumedThread> {
    let seen_at = seen_at_of(query, from)?;
    memo::recall(tables, from.thread, |memo| {
        let known = memo.device(&query.user, &query.device)?.caught_up.as_ref()?;
        (known.seen_at <= seen_at).then(|| ResumedThread {
            thread: from.thread,
            events: Vec::new(),
            position: known.position,
            more: false,
            gap: None,
            left: false,
            hidden: false,
            requested: known.requested,
            channel: known.channel.as_deref().cloned(),
            reply_threads: Vec::new(),
        })
    })
}

/// Remembers the result of a resume if it is empty and complete.
pub(super) fn remember(
    reads: &ThreadReads<'_>,
    query: &ResumeQuery,
    from: &ResumeFrom,
    resumed: &ResumedThread,
) -> Result<(), TableError> {
    let ResumedThread { position, hidden, requested, channel, .. } = resumed;
    let Some(seen_at) = seen_at_of(query, from).filter(|_| !hidden && resumed.reply_threads.is_empty()) else {
        return Ok(());
    };
    if has_nothing_to_replay(reads, query, resumed)? {
        reads.remember(|memo| {
            let channel = channel.clone().map(Box::new);
            let caught_up = CaughtUp { seen_at, position: *position, requested: *requested, channel };
            memo.update_device(&query.user, &query.device, |memo| memo.caught_up = Some(caught_up));
        });
    }
    Ok(())
}
