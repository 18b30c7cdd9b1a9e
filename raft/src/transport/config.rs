//! Limits and timeouts of the transport.
//!
//! Owns: every time, count and size bound of links, and why each is what it is.
//! Must not know: where the values are configured.

use super::discovery::DiscoveryConfig;
use super::tls::PeerTls;
use messenger_proto::limits::NODES_MAX;
use messenger_proto::rpc::Backoff;
use messenger_proto::version::Versions;
use std::time::Duration;

/// Bytes of one call or answer at most: a full append of several batches, a page of the largest messages.
pub(crate) const FRAME_MAX: usize = 16 * 1024 * 1024;
/// Bytes of one message on the wire at most: the largest frame, in a batch that was almost full.
pub(crate) const MESSAGE_MAX: usize = FRAME_MAX + 4 * 1024 * 1024;
/// What a queued frame costs beside its body.
pub(crate) const FRAME_OVERHEAD: usize = 64;

/// Bounds of a node's links. The defaults suit a data centre and a laptop.
#[derive(Debug, Clone)]
pub struct TransportConfig {
    /// The longest round trip to a peer that the other bounds allow for. Zero within one data center.
    pub round_trip: Duration,
    /// To a TCP connection, a handshake and open lanes.
    pub connect_timeout: Duration,
    /// Between pings on a connection; a reset shows at once, this is for hosts that vanish.
    pub keepalive_interval: Duration,
    /// To the answer of a ping; longer than a saturated node may stall.
    pub keepalive_timeout: Duration,
    /// The interval between two checks of a link that opens on demand. It closes if it was not used in between. With `None`,
    /// all links stay open.
    pub idle_after: Option<Duration>,
    /// The delays between attempts to connect.
    pub backoff: Backoff,
    /// Frames that wait to be sent, per lane.
    pub queued_frames: usize,
    /// Bytes that wait to be sent, per lane; at least `FRAME_MAX` (16 MiB).
    pub queued_bytes: usize,
    /// Calls without an answer yet, per lane.
    pub in_flight: usize,
    /// Frames in one message.
    pub batch_frames: usize,
    /// Bytes in one message, unless a single frame is larger.
    pub batch_bytes: usize,
    /// Calls being worked on, per incoming lane; beyond it they are refused.
    pub serve_in_flight: usize,
    /// Bytes of calls being worked on and of answers that wait, each, per incoming lane; at least `FRAME_MAX`.
    pub serve_bytes: usize,
    /// Appends of one group on their way to one follower.
    pub append_window: usize,
    /// Bytes of them.
    pub append_window_bytes: usize,
    /// Bytes of entries in one append, unless one entry is larger; a longer one is sent in parts.
    pub append_bytes: usize,
    /// How long news of a commit waits at most for entries that it can travel with.
    pub commit_delay: Duration,
    /// How long entries wait for their commit before they are sent to a follower that the majority has not needed lately.
    pub trail_delay: Duration,
    /// Without any answer for this long, appends under way are given up and sent again.
    pub append_stall: Duration,
    /// Without progress for this long, a snapshot under way is given up.
    pub snapshot_stall: Duration,
    /// Before a peer that could not take a snapshot is offered it again: its disk is full, mostly.
    pub snapshot_pause: Duration,
    /// HTTP/2 window of one lane.
    pub lane_window: u32,
    /// The bytes of one subscription that can wait at a slow subscriber.
    pub subscription_window: u32,
    /// HTTP/2 window of a connection: more than its lanes' together, so that none can starve another; subscriptions,
    /// which may be left lying by the hundred, have a connection of their own.
    pub connection_window: u32,
    /// What the node speaks.
    pub versions: Versions,
    /// Mutual TLS; without it the wire is readable, and whoever reaches the port and knows the cluster is believed.
    pub tls: Option<PeerTls>,
    /// Where to look for peers that are not at their listed addresses.
    pub discovery: DiscoveryConfig,
    /// Connections accepted at a time.
    pub connections: usize,
    /// A connection that has not agreed on TLS and said the HTTP/2 preface by then is closed.
    pub preface_timeout: Duration,
}

impl Default for TransportConfig {
    fn default() -> Self {
        Self {
            round_trip: Duration::ZERO,
            connect_timeout: Duration::from_secs(3),
            keepalive_interval: Duration::from_secs(2),
            keepalive_timeout: Duration::from_secs(4),
            idle_after: Some(Duration::from_secs(20)),
            backoff: Backoff { min: Duration::from_millis(20), max: Duration::from_millis(500) },
            queued_frames: 8_192,
            queued_bytes: 32 * 1024 * 1024,
            in_flight: 16_384,
            batch_frames: 512,
            batch_bytes: 256 * 1024,
            serve_in_flight: 8_192,
            serve_bytes: 64 * 1024 * 1024,
            append_window: 64,
            append_window_bytes: 4 * 1024 * 1024,
            append_bytes: 2 * 1024 * 1024,
            commit_delay: Duration::from_millis(2),
            trail_delay: Duration::from_millis(10),
            append_stall: Duration::from_secs(5),
            snapshot_stall: Duration::from_secs(30),
            snapshot_pause: Duration::from_secs(10),
            lane_window: 4 * 1024 * 1024,
            subscription_window: 256 * 1024,
            connection_window: 32 * 1024 * 1024,
            versions: Versions::SPOKEN,
            tls: None,
            discovery: DiscoveryConfig::default(),
            // Each peer opens two, and can replace them before the old ones have closed.
            connections: 4 * NODES_MAX,
            preface_timeout: Duration::from_secs(5),
        }
    }
}

impl TransportConfig {
    /// The bounds for peers that are up to `round_trip` away. For zero, these are the defaults.
    #[must_use]
    pub fn for_round_trip(round_trip: Duration) -> Self {
        let local = Self::default();
        // A stream carries one window per round trip. The cap bounds memory, and keeps a window of appends within a lane's queue.
        let windows = 1 + round_trip.as_millis().div_ceil(100).min(3) as u32;
        Self {
            round_trip,
            // TCP, TLS, the HTTP/2 settings, the handshake and three lanes, one after the other.
            connect_timeout: local.connect_timeout + round_trip * 8,
            // Between distant regions, opening a link would take longer than the deadline of a vote or a notice.
            idle_after: local.idle_after.filter(|_| round_trip <= Duration::from_millis(50)),
            preface_timeout: local.preface_timeout + round_trip * 2,
            keepalive_timeout: local.keepalive_timeout + round_trip,
            append_stall: local.append_stall + round_trip,
            append_window_bytes: local.append_window_bytes * windows as usize,
            lane_window: local.lane_window * windows,
            subscription_window: local.subscription_window * windows,
            connection_window: local.connection_window * windows,
            ..local
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_grow_with_the_round_trip_and_stay_within_their_queues() {
        let of = |ms| TransportConfig::for_round_trip(Duration::from_millis(ms));
        assert_eq!(format!("{:?}", of(0)), format!("{:?}", TransportConfig::default()));
        assert!(of(150).lane_window > of(80).lane_window && of(80).lane_window > of(0).lane_window);
        for config in [0, 1, 150, 300, 10_000].map(of) {
            assert!(config.connection_window > 3 * config.lane_window);
            assert!(config.append_window_bytes <= config.queued_bytes);
        }
    }
}
