//! The background task that updates the search index from rows.
//!
//! Owns: the index writer, the rounds in which it works, and recovery from its failures.
//! Must not know: who searches.
//! Invariants: a thread's events are indexed in order, and each step ends with a document or a marker at its last event. The index
//! therefore records where to resume after a crash. A round reads a bounded number of bytes and ends with a commit.

use super::backlog::{Pending, Progress, THREAD_BYTES, Task};
use super::{Search, documents};
use crate::background::{Background, WorkKind};
use crate::blocking;
use crate::cold::BlockCache;
use crate::metric_names::{
    SEARCH_DOCUMENTS, SEARCH_FAILURES, SEARCH_INDEX_BYTES, SEARCH_MEMORY_BYTES, SEARCH_PENDING, SEARCH_ROUND_SECONDS,
    SEARCH_SCANS,
};
use crate::setting::Setting;
use crate::store::{Store, StoreError};
use crate::types::GroupId;
use messenger_machine::cold::{self, ColdReads, ColdTables};
use messenger_machine::message_search::{self as rows, ROW_COST};
use messenger_machine::rows::member::SeqRange;
use messenger_machine::tables::TableError;
use messenger_proto::cold::ColdBlock;
use messenger_proto::ids::{Seq, ShardId, ThreadId};
use messenger_proto::slot::SLOT_COUNT;
use messenger_search::{Index, IndexError};
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

/// The time between rounds. A commit is expensive, and searches read newer changes from the rows.
const ROUND_EVERY: Duration = Duration::from_secs(2);
/// The wait after a failure. It doubles with each further failure.
const RETRY_MIN: Duration = Duration::from_millis(100);
const RETRY_MAX: Duration = Duration::from_mins(5);
/// The number of threads that a scan lists at a time.
const SCAN_PAGE: usize = 256;
/// The number of offloaded blocks that are fetched ahead of the one that is needed.
const READ_AHEAD: usize = 16;

#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Index(#[from] IndexError),
    #[error(transparent)]
    Rows(#[from] TableError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Search {
    /// Keeps the index current until the task is aborted.
    pub(crate) async fn follow(
        self,
        store: Store,
        erase_every: Setting<Duration>,
        background: Background,
        blocks: BlockCache,
    ) {
        let (mut index, mut retry, mut failed_at) = (None, RETRY_MIN, None::<Instant>);
        let mut is_bulk = false;
        loop {
            let mut indexer = Indexer {
                search: self.clone(),
                store: store.clone(),
                blocks: blocks.clone(),
                index: index.take(),
                deferred: Vec::new(),
            };
            let erase_after = erase_every.get();
            let round = move || (indexer.round(erase_after), indexer.index);
            // Work that takes more than one round is a rebuild or an import, which must not delay sends.
            let outcome = if is_bulk {
                background.run(WorkKind::Index, async { blocking::run_patiently(round).await }).await
            } else {
                blocking::run(round).await
            };
            is_bulk = matches!(outcome, Ok((Ok(true), _)));
            let (why, broken) = match outcome {
                Ok((Ok(has_more), open)) => {
                    index = open;
                    if has_more {
                        // A scan that defers more threads than the backlog holds starts again.
                        if blocks.is_failing() {
                            sleep(RETRY_MIN).await;
                        }
                        continue;
                    }
                    if index.is_some() {
                        let _ = timeout(ROUND_EVERY.min(erase_after), self.0.wake.notified()).await;
                    } else {
                        self.0.wake.notified().await;
                    }
                    continue;
                }
                Ok((Err(Failure::Index(error)), broken)) => (error.to_string(), broken),
                Ok((Err(error), _)) => return store.fail("indexing messages", &error.to_string()),
                Err(panic) => (panic.to_string(), None),
            };
            if failed_at.replace(Instant::now()).is_some_and(|at| at.elapsed() > 2 * RETRY_MAX) {
                retry = RETRY_MIN;
            }
            tracing::warn!(why, "the search index failed; rebuilding it from the stored messages");
            metrics::counter!(SEARCH_FAILURES).increment(1);
            self.discard(broken).await;
            sleep(retry).await;
            retry = RETRY_MAX.min(retry * 2);
        }
    }

    /// Makes searches use the rows, until the index is open and has been compared with them.
    fn withdraw_snapshot(&self) {
        let mut state = self.state();
        state.backlog.restart();
        state.withdrawals += 1;
        // Dropping a snapshot can close files, which the apply path must not wait for.
        let snapshot = state.snapshot.take();
        drop(state);
        drop(snapshot);
    }

    async fn discard(&self, index: Option<Index>) {
        self.withdraw_snapshot();
        let directory = self.0.options.directory.clone();
        let deleted = blocking::run(move || {
            if let Some(index) = index {
                index.close();
            }
            Index::delete(&directory)
        });
        if let Ok(Err(error)) = deleted.await {
            tracing::error!(%error, "cannot delete the search index");
        }
    }
}

struct Indexer {
    search: Search,
    store: Store,
    blocks: BlockCache,
    index: Option<Index>,
    /// The threads of this round that have placeholders, each with its last indexed event.
    deferred: Vec<(ShardId, ThreadId, Seq)>,
}

impl Indexer {
    /// Returns whether work remains that the round had no budget for.
    fn round(&mut self, erase_after: Duration) -> Result<bool, Failure> {
        let (begun, search) = (Instant::now(), self.search.clone());
        let is_suspect = std::mem::take(&mut search.state().is_suspect);
        self.index.as_ref().map(Index::check).transpose()?;
        if let Some(index) = self.index.take_if(|_| is_suspect) {
            search.withdraw_snapshot();
            index.close();
        }
        // An index whose replicas have all left must still be opened, so that their words are erased.
        if self.index.is_none() && search.0.options.directory.exists() {
            self.index()?;
        }
        let mut budget = search.0.options.round_bytes();
        // The apply path needs the same lock.
        let shared = search.clone();
        let tasks = blocking::at_normal_priority(move || shared.state().backlog.tasks(budget / ROW_COST));
        let (mut progress, mut has_more) = (Vec::new(), false);
        for (left, (shard, task)) in (1..=tasks.len()).rev().zip(tasks) {
            let share = (budget / left).max(1);
            let mut unused = share;
            let reader = self.store.reader(GroupId::of_shard(shard))?;
            let (local, blocks) = (reader.view(), self.blocks.clone());
            let source = |block: &ColdBlock| {
                blocks.get(block).or_else(|| {
                    let ahead = if blocks.is_failing() { 0 } else { READ_AHEAD };
                    for next in cold::readable_blocks_after(&local, block, ahead).unwrap_or_default() {
                        blocks.prefetch(&next);
                    }
                    blocks.fetch_blocking(block)
                })
            };
            let reads = ColdReads::new(&source);
            let view = ColdTables::open(&local, &reads)?;
            let done = match task {
                Task::Scan(after) => self.scan(shard, &view, after, &mut unused)?,
                Task::Threads(threads) => self.threads(shard, &view, threads, &mut unused, &mut has_more)?,
            };
            progress.push((shard, done));
            budget = budget.saturating_sub(share - unused);
        }
        self.sweep()?;
        if let Some(index) = &mut self.index {
            index.commit()?;
            index.maintain(Instant::now(), erase_after)?;
            if !progress.is_empty() {
                metrics::histogram!(SEARCH_ROUND_SECONDS).record(begun.elapsed());
            }
        }
        Ok(self.publish(progress) || has_more)
    }

    /// Lets searches see what the round has committed. Returns whether a scan is unfinished.
    #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
    fn publish(&mut self, progress: Vec<(ShardId, Progress)>) -> bool {
        let deferred = std::mem::take(&mut self.deferred);
        let (has_worked, options) = (!progress.is_empty(), &self.search.0.options);
        let (search, snapshot) = (self.search.clone(), self.index.as_ref().map(Index::snapshot));
        let (previous, threads, scans) = blocking::at_normal_priority(move || {
            let mut state = search.state();
            for (shard, progress) in progress {
                state.backlog.settle(shard, progress);
            }
            for (shard, thread, through) in deferred {
                state.backlog.defer(shard, thread, through);
            }
            (std::mem::replace(&mut state.snapshot, snapshot), state.backlog.threads(), state.backlog.scans())
        });
        // Dropping a snapshot can close files, which the apply path must not wait for.
        drop(previous);
        self.search.0.rounds.send_replace(());
        if let Some(index) = &self.index {
            let reserved = if has_worked { options.buffer_bytes() + options.round_bytes() } else { 0 };
            metrics::gauge!(SEARCH_MEMORY_BYTES).set((reserved + threads * THREAD_BYTES) as f64);
            metrics::gauge!(SEARCH_INDEX_BYTES).set(index.disk_bytes() as f64);
            metrics::gauge!(SEARCH_DOCUMENTS).set(index.snapshot().documents() as f64);
            metrics::gauge!(SEARCH_PENDING).set(threads as f64);
            metrics::gauge!(SEARCH_SCANS).set(scans as f64);
        }
        scans > 0
    }

    /// The index, which is opened or created on first use.
    fn index(&mut self) -> Result<&mut Index, Failure> {
        let index = if let Some(index) = self.index.take() {
            index
        } else {
            let options = &self.search.0.options;
            let owner = format!("store {:032x}", u128::from_be_bytes(self.store.draw_id()?.0));
            Index::open(&options.directory, &owner, options.buffer_bytes())?
        };
        Ok(self.index.insert(index))
    }

    /// Removes the slots in which this node stores no readable thread. The rows decide this, because the cluster record can be
    /// behind a replica or ahead of it. A thread that arrives after they were read is indexed in a later round.
    fn sweep(&mut self) -> Result<(), Failure> {
        let Some(index) = &mut self.index else { return Ok(()) };
        if !std::mem::take(&mut self.search.state().needs_sweep) {
            return Ok(());
        }
        let (mut read, mut kept) = (BTreeSet::new(), Vec::new());
        // The groups are listed twice, to find a child that was created before its parent's rows were read.
        for _ in 0..2 {
            for group in self.store.groups()?.into_iter().filter(|group| read.insert(*group)) {
                kept.extend(rows::readable_slots(&self.store.reader(group)?.view())?);
            }
        }
        gaps(kept).into_iter().try_for_each(|slots| index.remove_slots(slots))?;
        Ok(())
    }

    /// Indexes what is missing of the readable threads that follow `last`.
    fn scan(
        &mut self,
        shard: ShardId,
        view: &ColdTables<'_>,
        mut last: Option<ThreadId>,
        budget: &mut usize,
    ) -> Result<Progress, Failure> {
        loop {
            let threads = rows::readable_threads(view, last, SCAN_PAGE)?;
            if threads.is_empty() {
                return Ok(Progress::Scanned { last, is_complete: true });
            }
            for thread in threads {
                let head = rows::last_event(view, thread)?.unwrap_or_default();
                let pending = Pending { after: None, last: head, only_sends: false };
                if *budget == 0 {
                    return Ok(Progress::Scanned { last, is_complete: false });
                }
                if self.thread(shard, view, thread, pending, budget)? < head {
                    return Ok(Progress::Scanned { last, is_complete: false });
                }
                *budget = budget.saturating_sub(ROW_COST);
                last = Some(thread);
            }
        }
    }

    fn threads(
        &mut self,
        shard: ShardId,
        view: &ColdTables<'_>,
        threads: Vec<(ThreadId, Pending)>,
        budget: &mut usize,
        has_more: &mut bool,
    ) -> Result<Progress, Failure> {
        let mut indexed = Vec::with_capacity(threads.len());
        for (thread, pending) in threads {
            if *budget == 0 {
                break;
            }
            // The thread may be encrypted, or the replica may have been destroyed since the event.
            let is_there = pending.only_sends || rows::last_event(view, thread)? >= Some(pending.last);
            let through = if is_there { self.thread(shard, view, thread, pending, budget)? } else { pending.last };
            *has_more |= through < pending.last;
            indexed.push((thread, through));
        }
        *has_more |= *budget == 0;
        Ok(Progress::Threads(indexed))
    }

    /// Indexes a thread's pending events until the budget is spent. Returns the last event that is indexed.
    fn thread(
        &mut self,
        shard: ShardId,
        view: &ColdTables<'_>,
        thread: ThreadId,
        pending: Pending,
        budget: &mut usize,
    ) -> Result<Seq, Failure> {
        let blocks = self.blocks.clone();
        let index = self.index()?;
        let after = match pending.after {
            Some(after) => after,
            None => index.snapshot().indexed_through(thread)?,
        };
        let mut is_incomplete =
            !pending.only_sends && documents::retry_deferred(index, (view, &blocks), (thread, pending.last), budget)?;
        let mut through = pending.last;
        if after < pending.last {
            let range = SeqRange { first: after.next(), last: pending.last };
            let changes = rows::changes(view, thread, range, pending.only_sends, budget)?;
            documents::apply(index, thread, &changes, pending.only_sends)?;
            is_incomplete |= !changes.unavailable.is_empty();
            through = changes.through;
        }
        self.deferred.extend(is_incomplete.then_some((shard, thread, through)));
        Ok(through)
    }
}

/// The slots that are in none of the ranges.
fn gaps(mut ranges: Vec<Range<u16>>) -> Vec<Range<u16>> {
    ranges.push(SLOT_COUNT..SLOT_COUNT);
    ranges.sort_unstable_by_key(|range| range.start);
    let (mut gaps, mut next) = (Vec::new(), 0);
    for range in ranges {
        gaps.extend((next < range.start).then_some(next..range.start));
        next = next.max(range.end);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_slot_is_swept_exactly_if_no_replica_has_it(
            ends in prop::collection::vec((0..SLOT_COUNT, 0..SLOT_COUNT), 0..6),
        ) {
            let kept: Vec<_> = ends.iter().map(|&(a, b)| Range { start: a.min(b), end: a.max(b) + 1 }).collect();
            let swept = gaps(kept.clone());
            let edges = ends.iter().flat_map(|&(a, b)| [a, b]).flat_map(|end| [end.saturating_sub(1), end, end + 1]);
            for slot in edges.chain([0, SLOT_COUNT - 1]).filter(|slot| *slot < SLOT_COUNT) {
                let is_in = |ranges: &[Range<u16>]| ranges.iter().any(|range| range.contains(&slot));
                prop_assert_ne!(is_in(&kept), is_in(&swept));
            }
        }
    }
}
