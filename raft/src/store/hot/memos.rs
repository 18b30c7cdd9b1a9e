//! The cache of [memos](messenger_machine::memo), which queries fill and applied writes invalidate.
//!
//! Each memo records the applied index of the view that created it. Before a thread's row is written, the writer records the entry's
//! index for the thread and removes its memo. A view from before that entry can then no longer create one, and a view from before a
//! memo's own index ignores it, so a query never mixes two states of a thread.
//!
//! Owns: that protocol.
//! Must not know: what a memo contains.
//! Invariants: a view reads only memos that agree with its rows. Nothing is carried over to another generation, which a snapshot or a
//! split starts, or to another process. All groups together stay within one byte limit.

use super::Owner;
use super::pool::{Pool, Weighted};
use crate::store::keys::Generation;
use messenger_machine::memo::{Memos, ThreadMemo, thread_of};
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::ids::ThreadId;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The threads of a group share this many records of their last write. A collision only keeps a concurrent query from storing a memo.
const BUCKETS: usize = 256;

#[derive(Clone)]
struct Entry {
    /// The thread has not changed since this applied index.
    since: u64,
    memo: ThreadMemo,
}

impl Weighted for Entry {
    fn heap_bytes(&self) -> usize {
        size_of::<Self>() + self.memo.heap_bytes()
    }
}

/// The memos of all groups of a node.
pub(crate) struct MemoCache {
    owners: AtomicU64,
    entries: Pool<Entry>,
}

impl MemoCache {
    pub(crate) fn new(bytes: usize) -> Self {
        Self { owners: AtomicU64::new(0), entries: Pool::new(bytes) }
    }

    fn new_owner(&self) -> u64 {
        self.owners.fetch_add(1, Ordering::Relaxed)
    }
}

/// One group's access to the cache.
pub(crate) struct GroupMemos {
    cache: Arc<MemoCache>,
    owner: AtomicU64,
    /// The index of the last entry that wrote to a thread of each bucket. The pool's lock orders these accesses.
    written: Box<[AtomicU64; BUCKETS]>,
}

fn key_of(generation: Generation, thread: ThreadId) -> [u8; 20] {
    let mut key = [0; 20];
    key[..4].copy_from_slice(&generation.0.to_be_bytes());
    key[4..].copy_from_slice(&thread.0);
    key
}

impl GroupMemos {
    pub(crate) fn new(cache: &Arc<MemoCache>) -> Self {
        let written = Box::new([const { AtomicU64::new(0) }; BUCKETS]);
        Self { cache: Arc::clone(cache), owner: AtomicU64::new(cache.new_owner()), written }
    }

    fn owner(&self) -> Owner {
        Owner(self.owner.load(Ordering::Acquire))
    }

    fn last_write(&self, thread: ThreadId) -> &AtomicU64 {
        &self.written[usize::from(thread.0[15]) % BUCKETS]
    }

    /// Abandons all memos, after the group's rows have been destroyed.
    pub(crate) fn clear(&self) {
        self.owner.store(self.cache.new_owner(), Ordering::Release);
    }

    /// Drops the memos that depend on these rows. Call it before the rows of the entries up to `index` are written.
    pub(crate) fn invalidate<'k>(&self, generation: Generation, index: u64, keys: impl Iterator<Item = &'k [u8]>) {
        if bug_injection::is(Bug::ResumeSkipsThread) {
            return;
        }
        let (owner, mut previous) = (self.owner(), None);
        for thread in keys.filter_map(thread_of) {
            if previous.replace(thread) != Some(thread) {
                self.last_write(thread).fetch_max(index, Ordering::Relaxed);
                self.cache.entries.update(owner, &key_of(generation, thread), |_| None);
            }
        }
    }

    /// The memos for a view of the rows as of the entry at `index`.
    pub(crate) fn view(self: &Arc<Self>, generation: Generation, index: u64) -> MemoView {
        MemoView { group: Arc::clone(self), owner: self.owner(), generation, index }
    }
}

/// The memos that agree with one view of a group's rows.
pub(crate) struct MemoView {
    group: Arc<GroupMemos>,
    owner: Owner,
    generation: Generation,
    index: u64,
}

impl Memos for MemoView {
    fn read(&self, thread: ThreadId, read: &mut dyn FnMut(&ThreadMemo)) {
        self.group.cache.entries.read(self.owner, &key_of(self.generation, thread), |entry| {
            if entry.since <= self.index {
                read(&entry.memo);
            }
        });
    }

    fn update(&self, thread: ThreadId, update: &mut dyn FnMut(&mut ThreadMemo)) {
        self.group.cache.entries.replace(self.owner, &key_of(self.generation, thread), |entry| {
            if self.group.last_write(thread).load(Ordering::Relaxed) > self.index {
                return entry;
            }
            let mut entry = entry.unwrap_or_else(|| Entry { since: self.index, memo: ThreadMemo::default() });
            update(&mut entry.memo);
            Some(entry)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const FIRST: Generation = Generation::FIRST;

    /// The first two share a bucket.
    const THREADS: [ThreadId; 3] = [ThreadId([1; 16]), ThreadId(1_u128.to_be_bytes()), ThreadId([2; 16])];

    fn group() -> Arc<GroupMemos> {
        Arc::new(GroupMemos::new(&Arc::new(MemoCache::new(1 << 20))))
    }

    fn write(group: &GroupMemos, index: u64, thread: ThreadId) {
        let key = [&[0x11, 0, 0][..], &thread.0].concat();
        group.invalidate(FIRST, index, [&b"short"[..], &key].into_iter());
    }

    fn has_memo(view: &MemoView, thread: ThreadId) -> bool {
        let mut found = false;
        view.read(thread, &mut |_| found = true);
        found
    }

    #[test]
    fn a_memo_lasts_until_its_thread_changes_and_belongs_to_one_group_and_generation() {
        let (group, [thread, neighbour, _]) = (group(), THREADS);
        group.view(FIRST, 1).update(thread, &mut |_| ());
        write(&group, 2, neighbour);
        assert!(has_memo(&group.view(FIRST, 2), thread));
        assert!(!has_memo(&group.view(Generation(FIRST.0 + 1), 2), thread));
        assert!(!has_memo(&Arc::new(GroupMemos::new(&group.cache)).view(FIRST, 2), thread));
        write(&group, 3, thread);
        assert!(!has_memo(&group.view(FIRST, 3), thread));
        group.view(FIRST, 3).update(thread, &mut |_| ());
        group.clear();
        assert!(!has_memo(&group.view(FIRST, 3), thread));
    }

    proptest! {
        /// Views of any age read and update memos between the two steps of a write.
        #[test]
        fn a_view_reads_only_what_views_of_the_same_state_stored(
            steps in prop::collection::vec((0_u8..4, 0..THREADS.len(), 0_usize..4), 1..200),
        ) {
            let group = group();
            // For each applied index, the index of each thread's last write.
            let (mut states, mut pending) = (vec![[0; THREADS.len()]], None);
            // The states from which each thread's memo was filled.
            let mut sources = [const { Vec::new() }; THREADS.len()];
            for (step, which, age) in steps {
                let index = (states.len() - 1).saturating_sub(age);
                let (view, thread, state) = (group.view(FIRST, index as u64), THREADS[which], states[index][which]);
                match (step, pending.take_if(|_| step == 0)) {
                    (0, None) => {
                        write(&group, states.len() as u64, thread);
                        sources[which].clear();
                        pending = Some(which);
                    }
                    (0, Some(written)) => {
                        let mut next = states[states.len() - 1];
                        next[written] = states.len();
                        states.push(next);
                    }
                    (1, _) => view.update(thread, &mut |_| sources[which].push(state)),
                    _ if has_memo(&view, thread) => {
                        prop_assert!(!sources[which].is_empty() && sources[which].iter().all(|source| *source == state));
                    }
                    _ => {}
                }
            }
        }
    }
}
