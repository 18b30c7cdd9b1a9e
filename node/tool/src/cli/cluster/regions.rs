//! The lines of `messenger cluster status` about regions.
//!
//! Owns: showing the configured round trip, and whether leaders are in their zones.
//! Must not know: how leaders are moved.

use messenger_base::operator_api::{ClusterStatus, NodeStanding, RegionsRow};
use std::fmt::Write;

/// Empty with the default settings.
pub(super) fn text(status: &ClusterStatus) -> String {
    let RegionsRow { round_trip_ms, leader_zones } = &status.regions;
    let mut text = String::new();
    // Writing to a String cannot fail.
    if *round_trip_ms > 0 {
        let _ = writeln!(text, "timers allow for round trips of up to {round_trip_ms} ms");
    }
    if leader_zones.is_empty() {
        return text;
    }
    let is_inside = |leader: Option<u64>| {
        status.nodes.iter().any(|node| Some(node.id) == leader && leader_zones.contains(&node.zone))
    };
    let inside = status.shards.iter().filter(|shard| is_inside(shard.leader)).count();
    let meta = if is_inside(status.meta.leader) {
        "and the meta group are led there"
    } else {
        "are led there, but not the meta group"
    };
    let (zones, shards) = (leader_zones.join(", "), status.shards.len());
    let _ = writeln!(text, "leader zones: {zones}; {inside} of {shards} shards {meta}");
    for zone in leader_zones {
        if !status.nodes.iter().any(|node| node.zone == *zone && node.state == NodeStanding::Active) {
            let _ = writeln!(text, "leader zone {zone} has no active node; see docs/operating/regions.md");
        }
    }
    text
}
