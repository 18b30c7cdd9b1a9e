//! A shard's record of the history that it belongs to.
//!
//! A server stops at 10:00, and its disk is copied. It runs from 10:05 to 11:00, and a device receives a message at 10:30. The copy
//! is put back and starts at 11:10. Its shard then has a gap from 10:00 to 11:10, and the device's message is dated within that
//! gap, so it was lost. After an ordinary restart, no event is dated within a gap.
//!
//! Owns: the gaps between runs, the lowest sequence number of a timeline, and the messages that differ between two histories.
//! Must not know: the cluster record, or how a device presents its position.
//! Invariants: a shard enters a run or a timeline in the same write as its first change in it.

pub use super::rows::run_gaps::RunGaps;

use super::rows::run_gaps::{RunGap, RunGapsKey};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, Overlay, TableError, Tables};
use crate::messages::rows::message::MessageKey;
use crate::threads::rows::dormant_summary::DormantSummaryKey;
use bytes::Bytes;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, Seq, ThreadId};
use messenger_proto::model::Message;
use messenger_proto::timeline::{HistoryStamp, LostEvent, LostEventQuery};
use std::ops::ControlFlow;

/// The number of gaps that a shard remembers.
pub(crate) const GAPS_MAX: usize = 256;
/// The most rows that one page of messages examines.
const PAGE_ROWS: usize = 50_000;
/// A page ends after this many bytes of messages.
const PAGE_BYTES: usize = 512 << 10;
/// More than the average number of events that a thread can have in a millisecond.
const NUMBERS_PER_MS: u64 = 16;

/// A number that no counter of any timeline has reached by `time`. It depends only on the clock, because a restored shard does not
/// know how far other timelines have counted.
pub(super) fn number_floor(time: Millis) -> u64 {
    time.0.saturating_mul(NUMBERS_PER_MS)
}

/// Adopts the stamp of a batch.
pub(crate) fn enter(shard: &mut ShardRow, stamp: HistoryStamp) {
    if shard.history.is_some_and(|known| known.timeline < stamp.timeline) && shard.version.has(Feature::Dormancy) {
        shard.summaries_from = Some(KeyWriter::of::<DormantSummaryKey>().range().from.into());
    }
    shard.history = Some(shard.history.unwrap_or_default().merge(stamp));
    shard.ahead = shard.ahead.max(number_floor(stamp.timeline));
}

/// Records the gap if a change is the shard's first in a run.
pub(crate) fn note_run(tables: &mut Overlay<'_>, before: &ShardRow, after: &ShardRow) -> Result<(), TableError> {
    let run = after.history.unwrap_or_default().run;
    if run <= before.history.unwrap_or_default().run || run <= before.last {
        return Ok(());
    }
    let mut row = run_gaps(tables)?;
    row.gaps.push(RunGap { after: before.last, until: run });
    if row.gaps.len() > GAPS_MAX {
        row.dropped_until = row.gaps.remove(0).until;
    }
    rows::put(tables, &RunGapsKey, &row);
    Ok(())
}

/// The time of a shard's last change, or 0 before the first.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn last_change(tables: &dyn Tables) -> Result<Millis, TableError> {
    Ok(rows::get_shared(tables, &ShardKey)?.map_or(Millis(0), |shard| shard.last))
}

/// The gaps of a shard.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub fn run_gaps(tables: &dyn Tables) -> Result<RunGaps, TableError> {
    Ok(rows::get(tables, &RunGapsKey)?.unwrap_or_default())
}

/// A page of [`messages_since`].
#[derive(Debug, Default)]
pub struct MessagePage {
    /// In order of thread and `seq`.
    pub messages: Vec<Message>,
    /// The last message that was examined, unless it is the shard's last.
    pub next: Option<(ThreadId, Seq)>,
}

/// The messages that were sent or edited at or after `since`, except those in cold history.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn messages_since(
    tables: &dyn Tables,
    since: Millis,
    after: Option<(ThreadId, Seq)>,
) -> Result<MessagePage, TableError> {
    let mut range = KeyWriter::of::<MessageKey>().range();
    if let Some((thread, seq)) = after {
        range = range.after(&MessageKey { thread, seq });
    }
    let (mut page, mut examined, mut bytes) = (MessagePage::default(), 0, 0);
    rows::scan::<MessageKey>(tables, &range, Direction::Forward, |key, value| {
        let row = rows::decode::<MessageKey>(Bytes::copy_from_slice(value))?;
        if row.edited_at.unwrap_or_else(|| row.meta.id.created_at()) >= since {
            bytes += value.len();
            page.messages.push(row.into_message(key));
        }
        examined += 1;
        page.next = (examined >= PAGE_ROWS || bytes >= PAGE_BYTES).then_some((key.thread, key.seq));
        Ok(if page.next.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok(page)
}

impl RunGaps {
    /// Whether a change at this time cannot be part of the shard's history.
    #[must_use]
    pub fn exclude(&self, time: Millis) -> bool {
        self.around(time).is_some()
    }

    fn around(&self, time: Millis) -> Option<&RunGap> {
        self.gaps.iter().find(|gap| gap.after < time && time < gap.until)
    }
}

impl Lookup for LostEventQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<LostEvent, Stop> {
        let (last, row) = (last_change(tables)?, run_gaps(tables)?);
        let after = if self.at > last {
            Some(last)
        } else if self.run < row.dropped_until {
            // The device has been away for so many runs that nothing can be proved.
            Some(Millis(0))
        } else {
            // An imported message can be dated within an earlier gap.
            row.around(self.at).filter(|gap| gap.until > self.run).map(|gap| gap.after)
        };
        Ok(LostEvent { after })
    }
}
