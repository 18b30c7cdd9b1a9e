//! Protection of a follower's committed entries from a leader with another history.
//!
//! Owns: recognizing an append that contradicts them, and what the consensus core receives instead.
//! Must not know: how diverged replicas are found and reported.
//! Invariants: the commit index never decreases. The core compares positions by term first, so a later leader with a shorter log would
//! otherwise lower it, and then truncate applied entries. Only a node that ran on an old copy of its data can elect such a leader.
//! The append of a deposed leader can look the same, but the core rejects its vote.

use crate::entry::LogId;
use crate::transport::{Append, AppendResult};
use std::collections::VecDeque;

/// Removes from `append` the positions that would replace `committed` without advancing its index.
///
/// If the append ends at such a position, only its vote remains for the core to check, and that position is returned. The leader must
/// receive it as matched, as it does for any entry at a committed index.
pub(super) fn protect(append: &mut Append, committed: Option<LogId>) -> Option<LogId> {
    let committed = committed?;
    let contradicts = |id: &LogId| *id > committed && id.index <= committed.index;
    append.leader_commit = append.leader_commit.filter(|id| !contradicts(id));
    let end = append.entries.last().map(|entry| entry.log_id).or(append.prev_log_id).filter(contradicts)?;
    append.prev_log_id = None;
    append.entries.clear();
    Some(end)
}

/// Applies [`protect`] to a stream, which has one result for each append, in the same order.
#[derive(Default)]
pub(super) struct ProtectedStream {
    appends: u64,
    results: u64,
    /// The number and the last position of each emptied append that awaits its result. The core's pipeline bounds them.
    emptied: VecDeque<(u64, LogId)>,
}

impl ProtectedStream {
    pub(super) fn on_append(&mut self, append: &mut Append, committed: Option<LogId>) {
        self.appends += 1;
        if let Some(end) = protect(append, committed) {
            self.emptied.push_back((self.appends, end));
        }
    }

    pub(super) fn on_result(&mut self, result: AppendResult) -> AppendResult {
        self.results += 1;
        match self.emptied.pop_front_if(|(number, _)| *number == self.results) {
            Some((_, end)) => result.map(|_| Some(end)),
            None => result,
        }
    }
}
