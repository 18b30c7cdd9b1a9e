//! Liveness of a group's leader, as seen by one replica.
//!
//! Owns: when this replica last heard from a leader that it follows, and for how long that counts.
//! Must not know: who asks, or what a leader says.
//! Invariants: a leader counts for [`SILENCE`] after its last sign of life, and longer between regions. The consensus library
//! names the last one for ever, though it may have died with the majority of its group.

use crate::group::seen::members_of;
use crate::group::timing::Timing;
use crate::types::TypeConfig;
use messenger_proto::ids::NodeId;
use openraft::{Instant as _, RaftMetrics, ServerState};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// How long nothing may be heard of a leader: some heartbeats, and an election or two.
const SILENCE: Duration = Duration::from_secs(3);
/// How long a relay's response is valid. It covers an election, or trying every other relay.
const RELAY_SILENCE: Duration = Duration::from_secs(5);

/// When a replica last heard from its leader; cheap to clone.
#[derive(Debug, Clone)]
pub struct LeaderLiveness {
    begun: Instant,
    /// Milliseconds after that.
    last_ms: Arc<AtomicU64>,
    /// Like `last_ms`, for the last response of a relay that has a path to the leader; 0 if there was none.
    relayed_ms: Arc<AtomicU64>,
    /// The part of a silence that the distance between nodes explains.
    allowance: Duration,
}

impl LeaderLiveness {
    /// Of a replica that begins, and has yet to hear anything.
    #[must_use]
    pub fn begin() -> Self {
        Self { begun: Instant::now(), last_ms: Arc::default(), relayed_ms: Arc::default(), allowance: Duration::ZERO }
    }

    /// Allows for the longer elections of this timing.
    #[must_use]
    pub fn with_timing(self, timing: Timing) -> Self {
        Self { allowance: timing.failover_allowance(), ..self }
    }

    /// Something was taken from the leader.
    pub(crate) fn note(&self) {
        self.last_ms.store(self.now_ms(), Ordering::Relaxed);
    }

    /// Records that a relay has a path to the leader.
    pub(crate) fn note_relay(&self) {
        self.relayed_ms.store(self.now_ms().max(1), Ordering::Relaxed);
    }

    /// Whether the leader itself has sent a message within `time`.
    pub(crate) fn is_direct_within(&self, time: Duration) -> bool {
        self.is_within(&self.last_ms, time)
    }

    /// Whether [`Self::note_relay`] was called within `time`.
    pub(crate) fn is_relayed_within(&self, time: Duration) -> bool {
        self.is_within(&self.relayed_ms, time)
    }

    /// Whether the replica follows its leader through a relay.
    pub(crate) fn has_relay(&self) -> bool {
        self.is_relayed_within(RELAY_SILENCE + self.allowance)
    }

    fn is_within(&self, event_ms: &AtomicU64, time: Duration) -> bool {
        let at = event_ms.load(Ordering::Relaxed);
        at != 0 && Duration::from_millis(self.now_ms().saturating_sub(at)) < time
    }

    fn now_ms(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// The time since the last message from a leader, less the allowance, so that callers can compare it with the duration of an
    /// election in one data center.
    pub(crate) fn silence(&self) -> Duration {
        let silence = Duration::from_millis(self.now_ms().saturating_sub(self.last_ms.load(Ordering::Relaxed)));
        silence.saturating_sub(self.allowance)
    }

    fn is_recent(&self) -> bool {
        self.silence() < SILENCE
    }

    /// Who leads the group of the replica that these metrics are of, unless that was too long ago.
    pub(crate) fn leader(&self, metrics: &RaftMetrics<TypeConfig>) -> Option<NodeId> {
        let is_alone = || members_of(metrics.membership_config.membership()).voters.len() == 1;
        // A new one is believed as long as the last sign of the one before.
        let answered = metrics.last_quorum_acked.as_ref();
        let is_answered =
            || answered.map_or_else(|| self.is_recent(), |answered| answered.elapsed() < SILENCE + self.allowance);
        let counts = match metrics.state {
            ServerState::Leader => is_alone() || is_answered(),
            _ => self.is_recent() || self.has_relay(),
        };
        metrics.current_leader.filter(|_| counts).map(NodeId)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn a_leader_counts_until_it_was_silent_for_too_long() {
        let liveness = LeaderLiveness::begin();
        let metrics = RaftMetrics { current_leader: Some(2), ..RaftMetrics::new_initial(1) };
        advance(SILENCE / 2).await;
        assert_eq!(liveness.leader(&metrics), Some(NodeId(2)));
        liveness.note();
        advance(SILENCE.saturating_sub(Duration::from_millis(1))).await;
        assert_eq!(liveness.leader(&metrics), Some(NodeId(2)));
        advance(Duration::from_millis(1)).await;
        assert_eq!(liveness.leader(&metrics), None);
        liveness.note();
        assert_eq!(liveness.leader(&metrics), Some(NodeId(2)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_distant_leader_counts_for_as_long_as_its_replacement_can_take() {
        let timing = Timing::for_round_trip(Timing::ROUND_TRIP_MAX);
        let liveness = LeaderLiveness::begin().with_timing(timing);
        let metrics = RaftMetrics { current_leader: Some(2), ..RaftMetrics::new_initial(1) };
        advance(2 * timing.election_max + 3 * timing.round_trip).await;
        assert_eq!(liveness.leader(&metrics), Some(NodeId(2)));
        advance(SILENCE).await;
        assert_eq!(liveness.leader(&metrics), None);
    }
}
