//! Check for a restore that is waiting for confirmation.
//!
//! Owns: its verdict.
//! Must not know: how the cluster postpones deletions.

use super::node::LocalNode;
use super::report::Finding;
use messenger_base::operator_api::ClusterStatus;

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    vec![match node.get_json("/v1/cluster/status", "the cluster status").await {
        Ok(ClusterStatus { restore_unconfirmed: true, .. }) => Finding::warning(
            "the restore is waiting for confirmation, so no file is deleted and no maximum age applies",
            "Place any lost legal holds again, and then run `messenger cluster confirm-restore`. \
             Never confirm a trial restore that shares file storage.",
        ),
        Ok(_) => Finding::ok("no restore is waiting for confirmation"),
        Err(skipped) => skipped,
    }]
}
