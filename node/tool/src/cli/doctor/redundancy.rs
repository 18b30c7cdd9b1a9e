//! Check of how many failures the cluster survives.
//!
//! Owns: its verdict. A single server passes, because it is not expected to survive a failure.
//! Must not know: how the tolerance is computed.

use super::node::LocalNode;
use super::report::Finding;
use messenger_base::operator_api::{ClusterStatus, NodeStanding};
use std::collections::BTreeSet;

const RESTORE_REPLICAS: &str =
    "Start or replace the nodes that are down, and wait until `messenger cluster status` shows no moves.";

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    vec![match node.get_json("/v1/cluster/status", "the cluster status").await {
        Ok(status) => verdict(&status),
        Err(skipped) => skipped,
    }]
}

fn verdict(status: &ClusterStatus) -> Finding {
    let Some(row) = &status.redundancy else {
        return Finding::skipped(
            "the node does not report its redundancy",
            "Use the same release as the running node.",
        );
    };
    let present = || status.nodes.iter().filter(|node| node.state != NodeStanding::Removed);
    let zones: BTreeSet<&str> = present().map(|node| node.zone.as_str()).collect();
    // The meta group has up to five voters, so no cluster survives more than two failures.
    let expected = (row.replicas.possible as usize / 2).min(2);
    let detail = row.to_string();
    match (row.survives, &row.replicas.advice) {
        (None, _) => Finding::warning(detail, "If this persists, see docs/troubleshooting/lost-quorum.md."),
        _ if present().count() == 1 => Finding::ok(format!("{detail}, because it has a single node")),
        (Some(survives), _) if survives.nodes < expected => Finding::warning(detail, RESTORE_REPLICAS),
        (_, Some(advice)) => Finding::warning(detail, advice),
        (Some(survives), _) if survives.zones == 0 && zones.len() > 1 => Finding::warning(
            detail,
            "Spread the nodes evenly over at least three zones, and wait for the moves to finish.",
        ),
        _ => Finding::ok(detail),
    }
}
