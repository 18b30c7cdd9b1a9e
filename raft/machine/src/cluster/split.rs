//! Splitting a shard: the rules of its three commands, and the division of its rows.
//!
//! Owns: a shard's extent, the half that gets each row, and the corrections that make each half a complete shard.
//! Must not know: how rows are copied, Raft groups, or the cluster record.
//! Invariants: a split is committed or aborted, never both, and cannot be prepared again afterward. Repeating a command changes
//! nothing. From the commit on, no request that names one of the child's slots is executed or answered by the parent. A counter's
//! sum over the halves equals its value before the split.

use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows::dedupe::DedupeKey;
use crate::engine::rows::key::Key;
use crate::engine::rows::shard::{ShardKey, ShardRow};
use crate::engine::rows::{self, families};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Overlay, TableError, Tables};
use crate::integrations::webhooks;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::slot::SLOT_COUNT;
use messenger_proto::split::{AbortSplit, CommitSplit, Extent, ExtentAnswer, ExtentQuery, PrepareSplit, Split};

/// The halves that get a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The parent.
    Lower,
    /// The child.
    Upper,
    /// The parent and the child.
    Both,
}

/// One of the two shards that result from a split.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Half {
    /// The parent.
    Lower,
    /// The child.
    Upper,
}

/// The extent of a shard that has not been told its slots: it accepts whatever is routed to it.
const UNKNOWN: Extent = Extent { from: 0, to: SLOT_COUNT as u32, pending: None, committed: None, settled: 0 };

/// The halves that get a row when its shard splits at slot `at`. The result may depend on the value, so a deletion must be applied to
/// both halves.
///
/// # Errors
/// [`TableError`] when the row is corrupt or belongs to no family.
pub fn side_of(key: &[u8], value: &[u8], at: u32) -> Result<Side, TableError> {
    Ok(match families::division(key)?.slot_of(key, value)? {
        Some(slot) if u32::from(slot.get()) < at => Side::Lower,
        Some(_) => Side::Upper,
        None if bug_injection::is(Bug::SplitLosesDedupe) && key.first() == Some(&DedupeKey::TAG) => Side::Lower,
        None => Side::Both,
    })
}

/// Turns the rows that [`side_of`] gave to one half into a complete shard. Call it once for each half, with the rows as of the end
/// of the entry that committed the split. It reads a bounded number of rows for each job kind and webhook.
///
/// # Errors
/// [`TableError`] when storage fails, a row is corrupt, or the rows have not just committed `split`.
pub fn settle_half(rows: &mut Overlay<'_>, half: Half, split: Split) -> Result<(), TableError> {
    let mut shard = rows::expect(rows, &ShardKey)?;
    let is_committed = shard.extent.is_some_and(|extent| extent.committed == Some(split));
    let Some(to) = shard.child_to.take().filter(|_| is_committed) else {
        return Err(TableError(format!("split {} was not committed, or is already settled", split.number)));
    };
    if half == Half::Upper {
        shard.extent = Some(Extent { from: split.at, to, settled: split.number, ..UNKNOWN });
    }
    if super::standby::settle_half(rows, half, &mut shard)? { Ok(()) } else { store_half(rows, half, &shard) }
}

/// Stores the shard's row with its new extent, and corrects the counters of the remaining rows.
pub(super) fn store_half(rows: &mut Overlay<'_>, half: Half, shard: &ShardRow) -> Result<(), TableError> {
    // The clock, the id counter and the cursors are positions in key order or in time, which are valid in both halves.
    rows::put(rows, &ShardKey, shard);
    jobs::recount_dead(rows)?;
    webhooks::recount::after_split(rows, half)
}

/// The slots that a shard owns, or `None` if no split has involved it.
///
/// # Errors
/// [`TableError`] when storage fails or the shard's row is corrupt.
pub fn extent(tables: &dyn Tables) -> Result<Option<Extent>, TableError> {
    Ok(rows::get(tables, &ShardKey)?.and_then(|shard| shard.extent))
}

impl Lookup for ExtentQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ExtentAnswer, Stop> {
        Ok(ExtentAnswer { extent: extent(tables)? })
    }
}

/// The extent that a split command starts from.
fn current(step: &Step<'_>) -> Extent {
    step.shard.extent.unwrap_or(UNKNOWN)
}

fn store(step: &mut Step<'_>, extent: Extent) -> Outcome {
    step.shard.extent = Some(extent);
    // The step stores the shard's row by itself only if it wrote another row.
    let shard = step.shard.clone();
    step.put(&ShardKey, &shard);
    Outcome::done(None)
}

impl Rule for PrepareSplit {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (extent, &Self { split, from, to }) = (current(step), self);
        if [extent.pending, extent.committed].contains(&Some(split)) {
            return Ok(Outcome::done(None));
        }
        if !(from < split.at && split.at < to && to <= UNKNOWN.to) || split.child <= split.parent {
            return refuse(ErrorCode::InvalidRequest, "the split does not divide the shard's slots");
        }
        let newest = extent.pending.map_or(extent.settled, |pending| pending.number);
        if split.number <= newest {
            return refuse(ErrorCode::Conflict, "the split was canceled or replaced by a later one");
        }
        if ![(from, to), (UNKNOWN.from, UNKNOWN.to)].contains(&(extent.from, extent.to)) {
            return refuse(ErrorCode::Conflict, "the shard owns different slots than the split expects");
        }
        // The rows are divided at the end of an entry, so an entry can commit only one split.
        if step.shard.child_to.is_some() {
            return refuse(ErrorCode::Unavailable, "the shard is completing its previous split; try again");
        }
        Ok(store(step, Extent { from, to, pending: Some(split), settled: newest, ..extent }))
    }
}

impl Rule for CommitSplit {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (extent, split) = (current(step), self.split);
        if extent.committed == Some(split) {
            return Ok(Outcome::done(None));
        }
        if extent.pending != Some(split) {
            return refuse(ErrorCode::Conflict, "the split is not prepared, or was canceled");
        }
        step.shard.child_to = Some(extent.to);
        Ok(store(step, Extent { to: split.at, pending: None, committed: Some(split), settled: split.number, ..extent }))
    }
}

impl Rule for AbortSplit {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (extent, number) = (current(step), self.split.number);
        // Only the last commit is known, so an earlier split may have been committed too.
        if extent.committed.is_some_and(|committed| number <= committed.number) {
            return refuse(ErrorCode::Conflict, "the split, or a later one, is already committed");
        }
        if number <= extent.settled {
            return Ok(Outcome::done(None));
        }
        let pending = extent.pending.filter(|pending| pending.number > number);
        Ok(store(step, Extent { pending, settled: number, ..extent }))
    }
}
