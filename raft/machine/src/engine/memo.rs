//! Memos: answers about a thread that a replica keeps in memory until one of the thread's rows is written.
//!
//! A phone that wakes resumes, lists and counts all of its user's threads, and few of them have changed. For each thread, such a
//! query first calls [`recall`]. If that finds nothing, it reads the rows through [`ThreadReads`], and passes the result to
//! [`ThreadReads::remember`]. Before storage writes a row, it drops the memo of [`thread_of`] the row's key.
//!
//! Owns: which rows a memo may depend on, and the interface to the storage that keeps memos.
//! Must not know: what a memo contains, or how many are kept.
//! Invariants: a result is remembered only if every read that produced it succeeded and was confined to the thread's rows, so no rule
//! has to invalidate anything. A result that depends on the time must not be remembered.

use super::rows::key::after_prefix;
use super::tables::{Decoder, Direction, Found, TableError, Tables, Visit};
pub use crate::threads::memo::ThreadMemo;
use bytes::Bytes;
use messenger_proto::ids::ThreadId;
use std::cell::Cell;
use std::ops::Range;

/// The position of a thread's id in the keys of its rows, after the tag and the slot.
const THREAD_IN_KEY: Range<usize> = 3..19;

/// The thread whose memo a write to `key` invalidates. For a key of any other kind, the result names no thread that exists.
#[must_use]
pub fn thread_of(key: &[u8]) -> Option<ThreadId> {
    key.get(THREAD_IN_KEY)?.try_into().ok().map(ThreadId)
}

/// The memos that agree with one frozen view of a shard's rows.
pub trait Memos {
    /// Calls `read` if the thread has a memo.
    fn read(&self, thread: ThreadId, read: &mut dyn FnMut(&ThreadMemo));

    /// Calls `update` with the thread's memo or an empty one, unless the thread may have changed since the view was frozen.
    fn update(&self, thread: ThreadId, update: &mut dyn FnMut(&mut ThreadMemo));
}

/// Returns what `find` finds in the thread's memo.
pub(crate) fn recall<T>(tables: &dyn Tables, thread: ThreadId, find: impl Fn(&ThreadMemo) -> Option<T>) -> Option<T> {
    let mut found = None;
    tables.memos()?.read(thread, &mut |memo| found = find(memo));
    found
}

/// Tables that record whether all reads have succeeded and stayed within one thread.
pub(crate) struct ThreadReads<'a> {
    base: &'a dyn Tables,
    thread: ThreadId,
    is_confined: Cell<bool>,
}

impl<'a> ThreadReads<'a> {
    pub(crate) fn new(base: &'a dyn Tables, thread: ThreadId) -> Self {
        Self { base, thread, is_confined: Cell::new(true) }
    }

    /// Whether the results of these reads stay valid until a row of the thread is written.
    pub(crate) fn is_reusable(&self) -> bool {
        self.is_confined.get() && !self.base.awaits_blocks()
    }

    /// Lets `update` add a result of these reads to the thread's memo, unless it could become outdated unnoticed.
    pub(crate) fn remember(&self, mut update: impl FnMut(&mut ThreadMemo)) {
        if let Some(memos) = self.base.memos()
            && self.is_reusable()
        {
            memos.update(self.thread, &mut update);
        }
    }

    fn owns(&self, key: &[u8]) -> bool {
        thread_of(key) == Some(self.thread)
    }

    fn owns_range(&self, from: &[u8], to: &[u8]) -> bool {
        let Some(prefix) = from.get(..THREAD_IN_KEY.end) else { return from >= to };
        from >= to || (self.owns(from) && (to.starts_with(prefix) || to == after_prefix(prefix.to_vec())))
    }

    /// A failed read counts too, because a query may continue without an unavailable block.
    fn record<T>(&self, is_owned: bool, read: Result<T, TableError>) -> Result<T, TableError> {
        if !is_owned || read.is_err() {
            self.is_confined.set(false);
        }
        read
    }
}

impl Tables for ThreadReads<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.record(self.owns(key), self.base.get(key))
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.record(self.owns_range(from, to), self.base.scan(from, to, direction, visit))
    }

    fn get_decoded(&self, key: &[u8], decoder: Decoder) -> Result<Option<Found>, TableError> {
        self.record(self.owns(key), self.base.get_decoded(key, decoder))
    }

    fn get_outline(&self, key: &[u8]) -> Result<Option<Bytes>, TableError> {
        self.record(self.owns(key), self.base.get_outline(key))
    }

    fn scan_outlines(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), TableError> {
        self.record(self.owns_range(from, to), self.base.scan_outlines(from, to, direction, visit))
    }

    fn skip_missed_block(&self) -> bool {
        self.base.skip_missed_block()
    }

    fn awaits_blocks(&self) -> bool {
        self.base.awaits_blocks()
    }
}
