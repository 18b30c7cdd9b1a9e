//! The nodes that cache each user's device status, as recorded by the leader of the user's shard.
//!
//! Owns: that index, and whether it is complete for a shard.
//! Must not know: what a status contains, or how nodes are notified.
//! Invariants: the index may list too many nodes, but never too few. It is complete only once every status that an earlier leader
//! returned has expired. Its size is bounded.

use messenger_proto::ids::{NodeId, ShardId, Term, UserId};
use messenger_proto::rpc::LedShard;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;
use xxhash_rust::xxh3::xxh3_64;

/// How long a node can rely on being notified of a change after it has sent a status query.
pub const HELD_FOR: Duration = Duration::from_mins(3);
/// A connection checks its device again if it has not been a known holder for this long. The margin allows for a cached status, and for
/// a deposed leader that still confirms leases.
pub const RECHECK_AFTER: Duration = HELD_FOR.saturating_sub(Duration::from_secs(20));
/// The minimum time for which a leader remembers a holder. The margin allows for clocks that run at different rates.
pub const REMEMBERED_FOR: Duration = HELD_FOR.saturating_add(Duration::from_secs(10));
/// The maximum size of one generation. An entry has 16 bytes, plus the overhead of the tree.
const ENTRIES_MAX: usize = 1 << 20;

/// The index of a node; cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct HolderIndex(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The shards that this node leads, and since when it has recorded every query in that term.
    led: BTreeMap<(ShardId, Term), Instant>,
    /// The hashes of users, with their holders. A collision only adds a notification.
    current: BTreeSet<(u64, NodeId)>,
    previous: BTreeSet<(u64, NodeId)>,
    rotated_at: Option<Instant>,
}

fn hash(user: &UserId) -> u64 {
    xxh3_64(user.as_str().as_bytes())
}

impl HolderIndex {
    /// Sets the shards to track, and expires old entries. Call it periodically. Without shards, nothing is recorded.
    pub fn track(&self, leads: &[LedShard], now: Instant) {
        let state = &mut *self.lock();
        let terms = leads.iter().map(|led| (led.shard, led.term));
        state.led = terms.map(|term| (term, state.led.get(&term).copied().unwrap_or(now))).collect();
        if state.rotated_at.is_none_or(|at| now - at >= REMEMBERED_FOR) {
            state.previous = std::mem::take(&mut state.current);
            state.rotated_at = Some(now);
        }
    }

    /// Records a query. This must precede its execution, so that a deletion that the query misses finds the holder.
    pub fn record(&self, user: &UserId, holder: NodeId) {
        let mut state = self.lock();
        if state.current.len() >= ENTRIES_MAX {
            // The query is not recorded, so no shard is complete until it has expired.
            state.led.clear();
        } else if !state.led.is_empty() {
            state.current.insert((hash(user), holder));
        }
    }

    /// The holders of a user of this shard, or `None` if some may be missing.
    #[must_use]
    pub fn of(&self, led: LedShard, user: &UserId, now: Instant) -> Option<BTreeSet<NodeId>> {
        let (state, user) = (self.lock(), hash(user));
        let is_complete = now - *state.led.get(&(led.shard, led.term))? >= REMEMBERED_FOR;
        let range = (user, NodeId(0))..=(user, NodeId(u64::MAX));
        let entries = state.current.range(range.clone()).chain(state.previous.range(range));
        let nodes = entries.map(|(_, node)| *node).collect();
        is_complete.then_some(nodes)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LED: LedShard = LedShard { shard: ShardId(0), term: Term(1) };

    #[test]
    fn holders_are_listed_until_they_expire_and_only_by_a_long_standing_leader() {
        let (index, start) = (HolderIndex::default(), Instant::now());
        let [ann, bob] = ["ann", "bob"].map(|name| UserId::new(name).unwrap());
        let after = |led, time: Duration| {
            index.track(&[led], start + time);
            index.of(led, &ann, start + time).map(|nodes| nodes.iter().map(|node| node.0).collect::<Vec<_>>())
        };
        assert_eq!([after(LED, Duration::ZERO), after(LED, HELD_FOR)], [None, None]);
        index.record(&ann, NodeId(7));
        index.record(&bob, NodeId(8));
        assert_eq!(after(LED, REMEMBERED_FOR), Some(vec![7]));
        index.record(&ann, NodeId(9));
        assert_eq!(after(LED, 2 * HELD_FOR), Some(vec![7, 9]));
        assert_eq!(after(LED, 2 * REMEMBERED_FOR), Some(vec![9]));
        assert_eq!(after(LedShard { term: Term(3), ..LED }, 2 * REMEMBERED_FOR), None);
    }

    #[test]
    fn a_full_index_is_incomplete() {
        let (index, start, ann) = (HolderIndex::default(), Instant::now(), UserId::new("ann").unwrap());
        index.track(&[LED], start);
        index.lock().current = (0..ENTRIES_MAX as u64).map(|user| (user, NodeId(1))).collect();
        index.record(&ann, NodeId(7));
        index.track(&[LED], start + REMEMBERED_FOR);
        assert_eq!(index.of(LED, &ann, start + REMEMBERED_FOR), None);
    }
}
