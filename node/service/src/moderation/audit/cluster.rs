//! Queries over the audit logs of all nodes.
//!
//! Owns: sending a query to every node, and merging the responses into one page.
//! Must not know: who may read the log, or how a position is encoded for a client.
//! Invariants: a node that does not respond is reported and keeps its position, so a later page has its records if it responds then.

use super::read::{Position, merge};
use futures_util::future::join_all;
use messenger_base::operator_api::AuditEnd;
use messenger_base::rpc::transport::NodeTransport;
use messenger_proto::audit::{AuditPage, AuditPart, AuditQuery};
use messenger_proto::ids::NodeId;
use messenger_proto::meta::{ClusterState, NodeState};
use messenger_proto::rpc::NodeCall;
use messenger_proto::wire::Wire;
use std::time::Duration;

/// How long a node may take to respond.
const NODE_WITHIN: Duration = Duration::from_millis(1_900);
/// The maximum difference between nodes' clocks, in ms. A list includes what any node recorded before it began.
pub const CLOCKS_DIFFER_MS: u64 = 1_000;

/// A page of the records of all nodes.
pub struct ClusterPage {
    /// Each record's JSON, in order.
    pub records: Vec<String>,
    /// Where the next page starts, unless this is the last.
    pub next: Option<Position>,
    /// The nodes whose records are missing.
    pub unanswered: Vec<NodeId>,
    /// The last record of each log. It is empty if no node keeps a log.
    pub ends: Vec<AuditEnd>,
}

fn end(node: NodeId, part: &AuditPart) -> AuditEnd {
    let log = if part.refused { "refused" } else { "writes" };
    AuditEnd { node: node.0, log: log.to_owned(), n: part.head, chain: part.chain.clone() }
}

/// Reads up to `query.limit` records that follow a position.
pub async fn page(
    transport: &NodeTransport,
    cluster: &ClusterState,
    query: &AuditQuery,
    seen: Position,
) -> ClusterPage {
    let ask = |node: NodeId| {
        let [writes_after, refused_after] = seen.get(&node).copied().unwrap_or_default();
        let call = NodeCall::Audit(AuditQuery { writes_after, refused_after, ..query.clone() });
        async move {
            let response = tokio::time::timeout(NODE_WITHIN, transport.tell(node, call)).await;
            (node, response.ok().and_then(Result::ok).and_then(|bytes| AuditPage::decode_from(bytes).ok()))
        }
    };
    let nodes = cluster.nodes.iter().filter(|node| node.state != NodeState::Removed);
    let requests: Vec<_> = nodes.map(|node| ask(node.id)).collect();
    let (mut parts, mut unanswered) = (Vec::new(), Vec::new());
    for (node, page) in join_all(requests).await {
        match page {
            Some(page) => parts.extend(page.parts.into_iter().map(|part| (node, part))),
            None => unanswered.push(node),
        }
    }
    let ends = parts.iter().map(|(node, part)| end(*node, part)).collect();
    let (records, seen, has_more) = merge(parts, seen, query.limit as usize);
    let records = records.into_iter().map(|(.., line)| line.json).collect();
    ClusterPage { records, next: has_more.then_some(seen), unanswered, ends }
}
