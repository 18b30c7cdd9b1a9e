//! Raft timing: heartbeats, elections and leases.
//!
//! Owns: the timing of every group and its translation into the consensus library's configuration.
//! Must not know: which groups there are.
//! Invariants: `heartbeat + suppression + one tick + timer slack < election minimum`, so that suppressing redundant heartbeats
//! never starts an election. A leader's death opens a write gap of about `election_max + U(election_min, election_max)`.
//! Both hold for every round trip up to [`Timing::ROUND_TRIP_MAX`].

use openraft::{Config, ConfigError, SnapshotPolicy};
use std::time::Duration;

/// Entries a replica may lack beyond what the log surely holds before it is sent a snapshot instead.
const LAG_SLACK: u64 = 1_000;

/// The timing of a node's groups, and how much log they keep.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The longest round trip between two nodes that the other durations allow for. Zero within one data center.
    pub round_trip: Duration,
    /// Between two heartbeats of an idle leader.
    pub heartbeat: Duration,
    /// A follower that answered within this is not sent another.
    pub suppression: Duration,
    /// Shortest time without a leader before an election.
    pub election_min: Duration,
    /// Longest time without a leader before an election, and the leader's lease.
    pub election_max: Duration,
    /// A group to which nobody wrote for so long runs no timers; see [`super::quiescence`].
    pub quiet_after: Duration,
    /// Entries between two snapshots. A snapshot is a note of the applied position, so taking one costs nothing; only
    /// what it covers can be purged from the log.
    pub snapshot_every: u64,
    /// Covered entries kept in the log all the same, so that a replica that was away briefly catches up from it.
    pub keep_entries: u64,
    /// Bytes of a group's log above which all but half of them go, however few entries that are.
    pub keep_bytes: u64,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            round_trip: Duration::ZERO,
            heartbeat: Duration::from_millis(240),
            suppression: Duration::from_millis(80),
            election_min: Duration::from_millis(400),
            election_max: Duration::from_millis(550),
            quiet_after: Duration::from_secs(5),
            snapshot_every: 8_000,
            keep_entries: 8_000,
            keep_bytes: 64 << 20,
        }
    }
}

impl Timing {
    /// The longest supported round trip. Beyond it, a failover no longer fits into a request's deadline of five seconds, and a
    /// healthy follower can be silent for longer than leader balancing and replica moves accept.
    pub const ROUND_TRIP_MAX: Duration = Duration::from_millis(300);

    /// The timing for nodes that are up to `round_trip` apart. For zero, this is the default.
    ///
    /// The consensus library uses the heartbeat interval as the timeout of a heartbeat, so the interval must grow with the round
    /// trip. The election timeout follows the interval. The lease starts when a heartbeat is sent and is extended only when the
    /// next response arrives, so it needs one more round trip.
    #[must_use]
    pub fn for_round_trip(round_trip: Duration) -> Self {
        let local = Self::default();
        Self {
            round_trip,
            heartbeat: local.heartbeat + round_trip * 2,
            election_min: local.election_min + round_trip * 5 / 2,
            election_max: local.election_max + round_trip * 4,
            ..local
        }
    }

    /// How much longer a failover can take than in one data center: the longer lease and election timeout, a pre-vote, a vote, and
    /// the new leader's first entry.
    pub(super) fn failover_allowance(self) -> Duration {
        self.round_trip * 12
    }

    /// A member that did not answer for so long is away.
    pub(super) fn lost_after(self) -> Duration {
        2 * self.election_max
    }

    /// The library's configuration.
    ///
    /// # Errors
    /// [`ConfigError`] when the times contradict each other.
    pub fn to_config(self) -> Result<Config, ConfigError> {
        let ms = |duration: Duration| duration.as_millis() as u64;
        Config {
            cluster_name: "messenger".into(),
            heartbeat_interval: ms(self.heartbeat),
            heartbeat_min_interval: Some(ms(self.suppression)),
            election_timeout_min: ms(self.election_min),
            election_timeout_max: ms(self.election_max),
            enable_pre_vote: Some(true),
            // A restarted leader that went on in its old term would fill indexes anew that a crash took from its own log
            // and not from its followers': two entries with one log id. A new term tells them apart.
            enable_leader_restore: Some(false),
            quorum_loss_probe_interval: Some(3 * ms(self.election_max)),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_every),
            max_in_snapshot_log_to_keep: self.keep_entries,
            replication_lag_threshold: self.snapshot_every + self.keep_entries + LAG_SLACK,
            purge_batch_size: (self.keep_entries / 5).max(1),
            max_payload_entries: 256,
            install_snapshot_timeout: 600_000,
            ..Config::default()
        }
        .validate()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timer_coalescing::TIMER_SLACK;

    #[test]
    fn the_defaults_are_consistent() {
        let timing = Timing::default();
        let tick = timing.heartbeat * 13 / 64;
        assert!(timing.heartbeat + timing.suppression + tick + TIMER_SLACK < timing.election_min);
        // What a leader's death costs at most, with as much again for split votes: within the goal of three seconds.
        assert!(2 * (timing.election_max + timing.election_max) < Duration::from_secs(3));
        let config = timing.to_config().unwrap();
        assert_eq!(config.enable_leader_restore, Some(false));
        assert_eq!(config.enable_pre_vote, Some(true));
        assert_eq!(config.heartbeat_min_interval, Some(80));
        assert!(config.quorum_loss_probe_interval.is_some_and(|probe| probe >= 2 * config.election_timeout_max));
        assert_eq!(config.purge_batch_size, timing.keep_entries / 5);
        let backwards = Timing { election_min: timing.election_max * 2, ..timing };
        assert!(backwards.to_config().is_err());
    }

    #[test]
    fn every_supported_round_trip_keeps_the_margins_of_one_data_centre() {
        // The oldest that a healthy follower's last response can be.
        let silence = |timing: Timing| {
            timing.heartbeat + timing.suppression + timing.heartbeat * 13 / 64 + TIMER_SLACK + timing.round_trip
        };
        let margins = |timing: Timing| {
            let heartbeat_timeout = timing.heartbeat * 3 / 4;
            let gap = silence(timing).saturating_sub(timing.round_trip);
            [
                heartbeat_timeout.saturating_sub(timing.round_trip),
                timing.election_min.saturating_sub(gap),
                timing.election_max.saturating_sub(silence(timing)),
            ]
        };
        let failover = |timing: Timing| 2 * timing.election_max + timing.heartbeat * 13 / 64 + 3 * timing.round_trip;
        let local = Timing::default();
        assert_eq!(Timing::for_round_trip(Duration::ZERO), local);
        for round_trip in (0..).map(Duration::from_millis).take_while(|it| *it <= Timing::ROUND_TRIP_MAX) {
            let timing = Timing::for_round_trip(round_trip);
            timing.to_config().unwrap();
            assert!(margins(timing).iter().zip(margins(local)).all(|(wide, local)| *wide >= local), "{timing:?}");
            assert!(silence(timing) < Duration::from_millis(super::super::balance::SILENCE_MAX_MS), "{timing:?}");
            assert!(failover(timing) <= failover(local) + timing.failover_allowance(), "{timing:?}");
            assert!(failover(timing) < Duration::from_secs(5), "{timing:?}");
        }
    }
}
