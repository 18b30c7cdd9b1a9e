//! The changes that the search index lacks.
//!
//! Owns: for each shard, the threads with events to index, and the position of a scan over all of its threads.
//! Must not know: rows, the index, or time.
//! Invariants: unless a shard is being scanned, each of its threads is either fully indexed or listed here. Memory is bounded: when
//! the list is full, a shard's entries are replaced by a scan.

use messenger_machine::message_search::rewritten;
use messenger_proto::event::{Event, ThreadEventBody};
use messenger_proto::ids::{Seq, ShardId, ThreadId};
use std::collections::BTreeMap;

/// An upper bound on the memory of one listed thread.
pub(super) const THREAD_BYTES: usize = 128;

/// Consecutive events that may have changed the text in a readable thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Change {
    thread: ThreadId,
    first: Seq,
    last: Seq,
    /// They are new messages, and the thread is known to be readable.
    is_send: bool,
}

impl Change {
    pub(super) fn of(event: &Event) -> Option<Self> {
        if let Event::Imported(imported) = event {
            return Some(Self { thread: imported.thread, first: imported.first, last: imported.last, is_send: true });
        }
        let Event::Thread(event) = event else { return None };
        let seq = event.seq?;
        let is_send = match &event.body {
            // A message that is sent again keeps its sequence number.
            ThreadEventBody::Message(message) => message.readable.then_some(message.seq == seq)?,
            ThreadEventBody::Edited(edited) => edited.readable.then_some(false)?,
            other => rewritten(other).map(|_| false)?,
        };
        Some(Self { thread: event.thread, first: seq, last: seq, is_send })
    }
}

/// The events of one thread that are not indexed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pending {
    /// The index is current up to this event. If `None`, the index must be consulted.
    pub(super) after: Option<Seq>,
    pub(super) last: Seq,
    /// None of the events changed an earlier message.
    pub(super) only_sends: bool,
}

/// What the indexer does next for a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Task {
    /// Compare the readable threads after this one with the index.
    Scan(Option<ThreadId>),
    /// Index these events.
    Threads(Vec<(ThreadId, Pending)>),
}

/// What the indexer has committed for a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Progress {
    /// The threads up to `last` are indexed. If the scan `is_complete`, no others follow.
    Scanned { last: Option<ThreadId>, is_complete: bool },
    /// Each thread is indexed up to an event.
    Threads(Vec<(ThreadId, Seq)>),
}

#[derive(Debug, Clone, Copy, Default)]
struct Scan {
    after: Option<ThreadId>,
    /// Changes were lost since the scan began. It finishes before it is repeated, so that it reaches every thread under any load.
    repeats: bool,
}

#[derive(Debug, Default)]
struct Shard {
    is_removed: bool,
    has_readable: bool,
    scan: Option<Scan>,
    pending: BTreeMap<ThreadId, Pending>,
}

#[derive(Debug)]
pub(super) struct Backlog {
    shards: BTreeMap<ShardId, Shard>,
    threads: usize,
    threads_max: usize,
}

impl Backlog {
    pub(super) fn new(bytes: usize) -> Self {
        Self { shards: BTreeMap::new(), threads: 0, threads_max: bytes / THREAD_BYTES }
    }

    /// The number of listed threads.
    pub(super) fn threads(&self) -> usize {
        self.threads
    }

    pub(super) fn is_filling(&self) -> bool {
        self.threads > self.threads_max / 2
    }

    /// The number of shards that are being scanned.
    pub(super) fn scans(&self) -> usize {
        self.shards.values().filter(|shard| shard.scan.is_some() && !shard.is_removed).count()
    }

    pub(super) fn note(&mut self, id: ShardId, Change { thread, first, last, is_send }: Change) {
        let shard = self.shards.entry(id).or_default();
        shard.has_readable |= is_send;
        if let Some(pending) = shard.pending.get_mut(&thread) {
            pending.last = pending.last.max(last);
            pending.only_sends &= is_send;
        } else if shard.has_readable || shard.scan.is_some() {
            if self.threads >= self.threads_max {
                return self.rescan(id);
            }
            let after = shard.scan.is_none().then_some(Seq(first.0.saturating_sub(1)));
            shard.pending.insert(thread, Pending { after, last, only_sends: is_send && after.is_some() });
            self.threads += 1;
        }
    }

    /// Keeps a thread listed that is indexed through `last`, except for messages whose blocks are unavailable.
    pub(super) fn defer(&mut self, id: ShardId, thread: ThreadId, last: Seq) {
        self.note(id, Change { thread, first: last.next(), last, is_send: false });
    }

    pub(super) fn rescan(&mut self, id: ShardId) {
        let shard = self.shards.entry(id).or_default();
        self.threads -= std::mem::take(&mut shard.pending).len();
        shard.is_removed = false;
        shard.scan = Some(shard.scan.map_or_else(Scan::default, |scan| Scan { repeats: true, ..scan }));
    }

    pub(super) fn remove(&mut self, id: ShardId) {
        self.rescan(id);
        self.shards.entry(id).or_default().is_removed = true;
    }

    /// Scans every shard from its start, because the index was replaced. No task may be running.
    pub(super) fn restart(&mut self) {
        for shard in self.shards.values_mut() {
            shard.pending.clear();
            shard.scan = Some(Scan::default());
        }
        self.threads = 0;
    }

    /// The work of each shard, the smallest first, with up to `threads_max` threads in each.
    pub(super) fn tasks(&self, threads_max: usize) -> Vec<(ShardId, Task)> {
        let mut tasks = Vec::new();
        for (id, shard) in self.shards.iter().filter(|(_, shard)| !shard.is_removed) {
            if let Some(scan) = shard.scan {
                tasks.push((*id, Task::Scan(scan.after)));
            } else if !shard.pending.is_empty() {
                let threads = shard.pending.iter().take(threads_max).map(|(thread, pending)| (*thread, *pending));
                tasks.push((*id, Task::Threads(threads.collect())));
            }
        }
        let events = |pending: &Pending| pending.last.0.saturating_sub(pending.after.unwrap_or_default().0);
        tasks.sort_by_cached_key(|(_, task)| match task {
            Task::Scan(_) => u64::MAX,
            Task::Threads(threads) => threads.iter().map(|(_, pending)| events(pending)).fold(0, u64::saturating_add),
        });
        tasks
    }

    pub(super) fn settle(&mut self, id: ShardId, progress: Progress) {
        let Some(shard) = self.shards.get_mut(&id) else { return };
        match progress {
            Progress::Scanned { last, is_complete } => {
                shard.has_readable |= last.is_some();
                let scan = shard.scan.unwrap_or_default();
                shard.scan =
                    if is_complete { scan.repeats.then(Scan::default) } else { Some(Scan { after: last, ..scan }) };
            }
            Progress::Threads(threads) => {
                for (thread, through) in threads {
                    let Some(pending) = shard.pending.get_mut(&thread) else { continue };
                    pending.after = Some(through);
                    if through >= pending.last {
                        shard.pending.remove(&thread);
                        self.threads -= 1;
                    }
                }
            }
        }
    }

    /// Those of `threads` whose latest events may be missing from the index.
    pub(super) fn behind(&self, id: ShardId, threads: &[ThreadId]) -> Vec<ThreadId> {
        let Some(shard) = self.shards.get(&id).filter(|shard| shard.scan.is_none()) else { return threads.to_vec() };
        threads.iter().copied().filter(|thread| shard.pending.contains_key(thread)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SHARD: ShardId = ShardId(0);
    const THREADS: [ThreadId; 4] = [ThreadId([0; 16]), ThreadId([1; 16]), ThreadId([2; 16]), ThreadId([3; 16])];

    /// A shard, an index, and an indexer whose rounds overlap with other steps.
    struct Model {
        backlog: Backlog,
        applied: [u64; 4],
        indexed: [u64; 4],
        uncommitted: Option<([u64; 4], Progress)>,
    }

    impl Model {
        /// Indexes one event, or one thread of a scan.
        fn read(&mut self) {
            let Some((_, task)) = self.backlog.tasks(1).pop() else { return };
            let mut indexed = self.indexed;
            let progress = match task {
                Task::Scan(after) => {
                    let next = after.map_or(0, |thread| usize::from(thread.0[0]) + 1);
                    indexed[next] = self.applied[next];
                    Progress::Scanned { last: Some(THREADS[next]), is_complete: next == 3 }
                }
                Task::Threads(threads) => {
                    let (thread, pending) = threads[0];
                    let at = usize::from(thread.0[0]);
                    let after = pending.after.map_or(indexed[at], |after| after.0);
                    assert!(after <= indexed[at], "events would be skipped");
                    let through = pending.last.0.min(after + 1);
                    indexed[at] = indexed[at].max(through);
                    Progress::Threads(vec![(thread, Seq(through))])
                }
            };
            self.uncommitted = Some((indexed, progress));
        }

        fn advance(&mut self) {
            let Some((indexed, progress)) = self.uncommitted.take() else { return self.read() };
            self.indexed = indexed;
            self.backlog.settle(SHARD, progress);
        }
    }

    proptest! {
        #[test]
        fn no_change_is_lost(steps in prop::collection::vec((0_u8..20, 0_usize..4), 0..200)) {
            let backlog = Backlog::new(3 * THREAD_BYTES);
            let mut model = Model { backlog, applied: [1; 4], indexed: [0; 4], uncommitted: None };
            model.backlog.rescan(SHARD);
            for (step, at) in steps {
                match step {
                    0 => {
                        model.applied[at] += 2;
                        model.backlog.rescan(SHARD);
                    }
                    1 => {
                        (model.indexed, model.uncommitted) = ([0; 4], None);
                        model.backlog.restart();
                    }
                    2..6 => {
                        let first = Seq(model.applied[at] + 1);
                        model.applied[at] += if step == 2 { 2 } else { 1 };
                        let change = Change { thread: THREADS[at], first, last: Seq(model.applied[at]), is_send: step < 5 };
                        model.backlog.note(SHARD, change);
                    }
                    _ => model.advance(),
                }
                let behind = model.backlog.behind(SHARD, &THREADS);
                prop_assert!((0..4).all(|at| model.indexed[at] == model.applied[at] || behind.contains(&THREADS[at])));
                prop_assert!(model.backlog.threads() <= 3);
            }
            (0..1_000).for_each(|_| model.advance());
            prop_assert_eq!(model.indexed, model.applied);
            prop_assert!(model.backlog.behind(SHARD, &THREADS).is_empty());
        }
    }

    #[test]
    fn deletions_in_a_shard_without_readable_threads_are_ignored() {
        let mut backlog = Backlog::new(1 << 20);
        backlog.rescan(SHARD);
        backlog.settle(SHARD, Progress::Scanned { last: None, is_complete: true });
        backlog.note(SHARD, Change { thread: THREADS[0], first: Seq(9), last: Seq(9), is_send: false });
        assert!(backlog.tasks(10).is_empty());
    }
}
