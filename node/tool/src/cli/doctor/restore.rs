//! Check for an unconfirmed timeline and for contradicted replicas.
//!
//! Owns: its verdict.
//! Must not know: how either arises.

use super::node::LocalNode;
use super::report::Finding;
use messenger_base::operator_api::{ClusterStatus, Level, Trouble};

pub(super) async fn check(node: &LocalNode) -> Vec<Finding> {
    let troubles = match node.get_json::<ClusterStatus>("/v1/cluster/status", "the cluster status").await {
        Ok(status) => status.history_troubles(),
        Err(skipped) => return vec![skipped],
    };
    if troubles.is_empty() {
        return vec![Finding::ok("the timeline is confirmed, and no replica is contradicted")];
    }
    let finding = |Trouble { level, what, advice }| {
        if level == Level::Bad { Finding::failed(what, advice) } else { Finding::warning(what, advice) }
    };
    troubles.into_iter().map(finding).collect()
}
