//! Waits for a test cluster's leaders to reach their preferred nodes.
//!
//! Owns: the two conditions that tests wait for.
//! Must not know: how leadership is transferred.

use super::Cluster;
use crate::wait;
use serde_json::Value;
use std::time::{Duration, Instant};

/// The interval between polls. Each poll starts a process, and nodes transfer leaders only once a second.
const POLL_EVERY: Duration = Duration::from_millis(200);

impl Cluster {
    /// Waits until all shards are led by their preferred nodes at once, and returns those nodes in the order of the shards. A cluster
    /// is ready a few seconds earlier.
    ///
    /// # Panics
    /// If it takes too long.
    #[must_use]
    pub fn settled_leaders(&self) -> Vec<u16> {
        self.wait_for_leaders(|_, now| now)
    }

    /// Waits until each shard has been led by its preferred node at some moment.
    ///
    /// Use this while a test saturates the processors. A node that is not scheduled for an election timeout loses its leaders and
    /// regains them over several seconds, so there may be no moment at which all shards have their preferred leaders.
    ///
    /// # Panics
    /// If it takes too long.
    pub fn wait_for_each_preferred_leader(&self) {
        self.wait_for_leaders(|before, now| now.or(before));
    }

    /// Polls until every shard has a leader. `merge` combines a shard's result so far with that of the latest poll.
    fn wait_for_leaders(&self, merge: fn(Option<u16>, Option<u16>) -> Option<u16>) -> Vec<u16> {
        let (deadline, mut leaders) = (Instant::now() + wait::PATIENCE, Vec::new());
        loop {
            let status = self.status(1);
            let shards = status["shards"].as_array().map(Vec::as_slice).unwrap_or_default();
            leaders.resize(shards.len(), None);
            for (leader, shard) in leaders.iter_mut().zip(shards) {
                *leader = merge(*leader, leader_if_preferred(shard));
            }
            if !leaders.is_empty() && !leaders.contains(&None) {
                return leaders.into_iter().flatten().collect();
            }
            assert!(Instant::now() < deadline, "some shards lack their preferred leader: {leaders:?} in {status}");
            std::thread::sleep(POLL_EVERY);
        }
    }
}

fn leader_if_preferred(shard: &Value) -> Option<u16> {
    let leader = shard["leader"].as_u64()?;
    u16::try_from(leader).ok().filter(|_| shard["replicas"][0]["node"] == leader)
}
