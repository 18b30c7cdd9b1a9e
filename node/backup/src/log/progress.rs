//! The record of which log entries are in the backup location.
//!
//! Owns: the ranges of entries, and their union.
//! Must not know: which segment has an entry, or which backups exist.
//! Invariants: a shard's spans are ordered, and at least one entry is missing between any two. A lost or stale object only causes
//! entries to be shipped again, or a gap that a new backup closes.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The spans that are remembered for each shard. Every gap adds one.
const SPANS_MAX: usize = 64;

/// Consecutive entries of a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Span {
    /// The index before the first entry.
    pub(super) after: u64,
    pub(super) last: u64,
    /// No entry after `last` was acknowledged before this time, in milliseconds.
    pub(super) through: u64,
}

/// The entry that committed a split. The child's log continues from the same index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct SplitPoint {
    pub(super) index: u64,
    pub(super) time: u64,
    pub(super) parent: u32,
    /// The child's first slot.
    pub(super) at: u32,
}

/// What one node, or all nodes, have shipped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Progress {
    pub(super) shards: BTreeMap<u32, Vec<Span>>,
    /// By child.
    pub(super) splits: BTreeMap<u32, SplitPoint>,
    /// Whether new files are copied too.
    pub(super) files: bool,
    /// The files and parts that the node has yet to copy, so that it resumes after a restart.
    pub(super) pending_parts: Vec<(u128, u64)>,
}

/// The progress of each timeline; see [`super::timeline`].
pub(super) type Timelines = BTreeMap<u64, Progress>;

impl Progress {
    pub(super) fn merge(&mut self, other: &Self) {
        for (shard, spans) in &other.shards {
            for span in spans {
                self.add(*shard, *span);
            }
        }
        for (child, split) in &other.splits {
            self.add_split(*child, *split);
        }
        self.files |= other.files;
        self.pending_parts.extend(&other.pending_parts);
    }

    pub(super) fn spans(&self, shard: u32) -> &[Span] {
        self.shards.get(&shard).map_or(&[], Vec::as_slice)
    }

    /// The time through which a shard's newest entries are shipped.
    pub(super) fn through(&self, shard: u32) -> Option<u64> {
        self.spans(shard).last().map(|span| span.through)
    }

    /// The sum of the last indexes of some shards, which grows whenever one of them ships an entry.
    pub(super) fn sum_of_last(&self, includes: impl Fn(u32) -> bool) -> u64 {
        let selected = self.shards.iter().filter(|(shard, _)| includes(**shard));
        selected.filter_map(|(_, spans)| spans.last()).fold(0, |sum, span| sum.wrapping_add(span.last))
    }

    pub(super) fn add(&mut self, shard: u32, span: Span) {
        let spans = self.shards.entry(shard).or_default();
        spans.push(span);
        spans.sort_unstable_by_key(|span| span.after);
        spans.dedup_by(|next, kept| {
            let continues = next.after <= kept.last;
            if continues {
                (kept.last, kept.through) = (kept.last.max(next.last), kept.through.max(next.through));
            }
            continues
        });
        if spans.len() > SPANS_MAX {
            spans.remove(0);
        }
    }

    /// The command that commits a split can be repeated, and only the first one has an effect.
    pub(super) fn add_split(&mut self, child: u32, split: SplitPoint) {
        let known = self.splits.entry(child).or_insert(split);
        *known = split.min(*known);
    }

    /// The first unshipped entries among those that follow `after`, up to `last`: the index before them, and their last index.
    pub(super) fn first_missing(&self, shard: u32, mut after: u64, mut last: u64) -> Option<(u64, u64)> {
        for span in self.spans(shard) {
            if span.after > after {
                last = last.min(span.after);
                break;
            }
            after = after.max(span.last);
        }
        (after < last).then_some((after, last))
    }
}
