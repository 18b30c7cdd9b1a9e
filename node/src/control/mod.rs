//! Background loops that keep the cluster balanced and observable.
//!
//! Owns: leader balancing, replica moves, shard splits, failure detection, scheduled backups, peer addresses,
//! gauges, the comparison of settings, and the statistics and session calls that other nodes request.
//! Must not know: the order in which a node starts and stops.
//! Invariants: work that can be a job is not a loop; see `docs/internals/background.md`.

pub(crate) mod audit_shipping;
pub(crate) mod backups;
pub(crate) mod cut_off;
pub(crate) mod digest_window;
pub(crate) mod escrow;
pub(crate) mod failure_detector;
pub(crate) mod file_claim;
pub(crate) mod free_addresses;
pub(crate) mod gauges;
pub(crate) mod gossip;
pub(crate) mod history_watch;
pub(crate) mod ldap_schedule;
pub(crate) mod leaders;
pub(crate) mod led;
pub(crate) mod log_shipping;
pub(crate) mod move_plan;
pub(crate) mod moves;
pub(crate) mod node_stats;
pub(crate) mod peers;
pub(crate) mod pools;
pub(crate) mod rate_sharing;
pub(crate) mod sessions;
pub(crate) mod settings;
pub(crate) mod splits;
pub(crate) mod statuses;

use messenger_proto::ids::ShardId;
use messenger_raft::group::host::Host;
use messenger_raft::group::replica::Replica;

/// The shards that a loop on this node may change: those that it leads, but none before it has joined or during a restore.
pub(crate) fn led_shards(host: &Host) -> Vec<(ShardId, Replica)> {
    let state = host.record().borrow().clone();
    let led =
        host.replicas().into_iter().filter(|replica| state.epoch > 0 && state.restore.is_none() && replica.leads());
    led.filter_map(|replica| Some((replica.group().shard()?, replica))).collect()
}
