//! Schedule of the calls that check whether a shard's leader still has this node's in-memory state.
//!
//! Owns: which shards are checked in each tick.
//! Must not know: what a check does.
//! Invariants: a shard is checked at once when it is new or gossip reports a disruption. Routine checks cover whatever gossip misses,
//! at a rate that does not depend on the number of shards.

use messenger_base::rpc::gossip::Gossip;
use messenger_proto::ids::ShardId;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The interval at which callers request the due shards.
pub(crate) const TICK: Duration = Duration::from_secs(1);
/// The most routine checks in one tick, while gossip is running.
const ROUTINE_MAX: usize = 4;

/// The reason for a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Routine,
    /// See [`Gossip::disruptions`].
    Disruption,
}

pub(crate) struct ShardChecks {
    /// The shortest time between two routine checks of a shard.
    interval: Duration,
    /// The time of each shard's last check, and its number of disruptions at that time.
    checked: BTreeMap<ShardId, (Instant, u64)>,
}

impl ShardChecks {
    pub(crate) fn new(interval: Duration) -> Self {
        Self { interval, checked: BTreeMap::new() }
    }

    /// Returns those of `shards` that are due, which then count as checked.
    pub(crate) fn take_due(&mut self, shards: Vec<ShardId>, gossip: &Gossip, now: Instant) -> Vec<(ShardId, Cause)> {
        let routine_max = if gossip.is_running() { ROUTINE_MAX } else { usize::MAX };
        self.select(shards.into_iter().map(|shard| (shard, gossip.disruptions(shard))), routine_max, now)
    }

    /// Makes a shard due in the next tick.
    pub(crate) fn retry(&mut self, shard: ShardId) {
        self.checked.remove(&shard);
    }

    fn select(
        &mut self,
        shards: impl Iterator<Item = (ShardId, u64)>,
        routine_max: usize,
        now: Instant,
    ) -> Vec<(ShardId, Cause)> {
        let (mut due, mut routine) = (Vec::new(), Vec::new());
        for (shard, disruptions) in shards {
            match self.checked.get(&shard) {
                None => due.push((shard, disruptions, Cause::Routine)),
                Some((_, known)) if *known != disruptions => due.push((shard, disruptions, Cause::Disruption)),
                Some((at, _)) if now - *at >= self.interval => routine.push((*at, shard, disruptions)),
                Some(_) => {}
            }
        }
        routine.sort_unstable();
        due.extend(routine.into_iter().take(routine_max).map(|(_, shard, known)| (shard, known, Cause::Routine)));
        self.checked.extend(due.iter().map(|(shard, disruptions, _)| (*shard, (now, *disruptions))));
        due.into_iter().map(|(shard, _, cause)| (shard, cause)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routine_checks_take_turns_and_a_disruption_does_not_wait() {
        let (mut checks, start) = (ShardChecks::new(5 * TICK), Instant::now());
        let mut due = |ticks: u32, disruptions: u64| {
            let shards = (0..100).map(|shard| (ShardId(shard), if shard == 70 { disruptions } else { 0 }));
            checks.select(shards, ROUTINE_MAX, start + ticks * TICK)
        };
        assert_eq!(due(0, 0).len(), 100);
        assert_eq!(due(1, 1), [(ShardId(70), Cause::Disruption)]);
        assert_eq!(due(4, 1), []);
        let mut checked: Vec<u32> = (5..30).flat_map(|ticks| due(ticks, 1)).map(|(shard, _)| shard.0).collect();
        checked.sort_unstable();
        assert_eq!(checked, (0..100).collect::<Vec<_>>());
    }
}
