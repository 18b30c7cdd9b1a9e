//! The statuses of other nodes, for the drivers of moves and splits.
//!
//! Owns: querying some nodes, and the summary that a node publishes through gossip.
//! Must not know: what is decided from a status.
//! Invariants: a summary does not change with the writes to a shard, so load causes no gossip.

use futures_util::future::join_all;
use messenger_base::rpc::transport::NodeTransport;
use messenger_proto::ids::{LogIndex, NodeId, ShardId, Term};
use messenger_proto::rpc::{NodeCall, NodeStatus, ReplicaRole, StatusQuery};
use messenger_proto::wire::Wire;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::timeout;

/// How long a node may take to report its status.
const RESPONSE_WITHIN: Duration = Duration::from_secs(1);

pub(crate) type Statuses = BTreeMap<NodeId, NodeStatus>;

/// The statuses of those of `nodes` that respond in time.
pub(crate) async fn query(transport: &NodeTransport, nodes: BTreeSet<NodeId>) -> Statuses {
    let one = |node: NodeId| async move {
        let response = timeout(RESPONSE_WITHIN, transport.tell(node, NodeCall::Status(StatusQuery {}))).await;
        Some((node, NodeStatus::decode_from(response.ok()?.ok()?).ok()?))
    };
    join_all(nodes.into_iter().map(one)).await.into_iter().flatten().collect()
}

/// The nodes that report a replica of a shard.
pub(super) fn hosts_of(statuses: &Statuses, shard: ShardId) -> BTreeSet<NodeId> {
    let hosts = statuses.values().filter(|status| status.replicas.iter().any(|it| it.shard == Some(shard)));
    hosts.map(|status| status.node).collect()
}

/// Keeps a node's health, its shards, and the members of the groups that it leads.
pub(super) fn summary(mut status: NodeStatus) -> NodeStatus {
    status.replicas.retain(|replica| replica.shard.is_some() && replica.role != ReplicaRole::Stopped);
    for replica in &mut status.replicas {
        (replica.applied, replica.last, replica.digest, replica.load) = (LogIndex(0), LogIndex(0), None, None);
        replica.learners.clear();
        if replica.members.is_none() {
            (replica.role, replica.leader, replica.term) = (ReplicaRole::Follower, None, Term(0));
        }
    }
    NodeStatus { sending: None, ..status }
}
