//! Membership changes, carried out by each group's leader.
//!
//! Owns: carrying out the next step of each group that this node leads.
//! Must not know: which step that is (see [`crate::group::members`] and [`crate::group::meta_relays`]), or how a placement is
//! computed.
//! Invariants: nothing is remembered between two looks: the record says what should be, the group what is, and so any
//! leader goes on where another one was stopped; a step that takes too long is waited for no longer, not undone.

use super::Host;
use crate::group::members::{self, Step};
use crate::group::meta_relays::{RelayReports, intended_members};
use crate::group::proposer;
use crate::group::replica::Replica;
use crate::store::StateMachine;
use crate::types::META_GROUP;
use futures_util::future::join_all;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::ClusterState;
use openraft::{BasicNode, ChangeMembers};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// How long a look waits for a step.
const STEP_WITHIN: Duration = Duration::from_secs(5);

impl Host {
    /// Whether some shard that is led here is not, by the record as this node knows it, where it should be.
    #[must_use]
    pub fn must_steer(&self) -> bool {
        let record = self.record().borrow().clone();
        let shards = self.replicas().into_iter().filter(|replica| replica.group() != META_GROUP && replica.leads());
        shards.into_iter().any(|replica| next(self.node(), &record, &replica).is_some())
    }

    /// Takes the next step of the meta group, if it is led here. `reports` is called only in a large cluster.
    pub async fn steer_meta(&self, reports: impl FnOnce() -> RelayReports) {
        let (this, record) = (self.node(), self.record().borrow().clone());
        let Some(replica) = self.group(META_GROUP).filter(|meta| record.epoch > 0 && meta.leads()) else { return };
        let reports = if record.is_large() { reports() } else { RelayReports::default() };
        let (now, known) = replica.members();
        let level = known.iter().filter(|it| members::level(this, it)).map(|it| it.node).collect();
        let (voters, learners) = intended_members(&record, &now, &level, &reports);
        if let Some(step) = members::next(this, &voters, &learners, &now, &known) {
            take(&record, replica, step).await;
        }
    }

    /// Takes the next step of every shard that is led here, as far as there is one; `record` is the one in force, as a
    /// look at an older one could take back what was done since.
    pub async fn steer_shards(&self, record: &ClusterState) {
        let led = self.replicas().into_iter().filter(Replica::leads);
        let steps = led.filter_map(|replica| Some((next(self.node(), record, &replica)?, replica)));
        join_all(steps.map(|(step, replica)| take(record, replica, step))).await;
    }
}

/// The next step of a shard's group.
fn next(this: NodeId, record: &ClusterState, replica: &Replica) -> Option<Step> {
    let shard = replica.group().shard()?;
    let placed = record.shards.get(shard.0 as usize)?;
    let mut learners = record.learners_of(placed);
    // Nearly always the group is where it should be, and this tells so without a copy.
    if learners.is_empty() && replica.consists_of(&placed.replicas) {
        return None;
    }
    let (now, known) = replica.members();
    if record.moves_paused {
        // Adding a learner copies the shard, as a move does.
        learners.retain(|node| now.learners.contains(node) || now.voters.contains(node));
    }
    members::next(this, &placed.replicas.iter().copied().collect(), &learners, &now, &known)
}

async fn take(record: &ClusterState, replica: Replica, step: Step) {
    let group = replica.group();
    tracing::info!(%group, ?step, "changing group membership");
    let raft = replica.raft();
    replica.wake();
    let taken = async {
        match step {
            Step::HandOver(to) => {
                replica.transfer(to).await;
                Ok(())
            }
            Step::Learn(node) => learn(record, raft, node).await,
            Step::Vote { voters, retain } => change(raft, ChangeMembers::ReplaceAllVoters(ids(&voters)), retain).await,
            Step::Forget(nodes) => change(raft, ChangeMembers::RemoveNodes(ids(&nodes)), true).await,
        }
    };
    match timeout(STEP_WITHIN, taken).await {
        Ok(Ok(())) => {}
        // As when another one is under way, or leadership just went: the next look sees.
        Ok(Err(why)) => tracing::info!(%group, why, "group membership change failed"),
        Err(_) => tracing::warn!(%group, "group membership change is slow"),
    }
}

fn ids(nodes: &BTreeSet<NodeId>) -> BTreeSet<u64> {
    nodes.iter().map(|node| node.0).collect()
}

async fn learn(record: &ClusterState, raft: &proposer::Raft<StateMachine>, node: NodeId) -> Result<(), String> {
    let Some(info) = record.node(node) else { return Err(format!("node {node} is not in the cluster metadata")) };
    let added = raft.add_learner(node.0, BasicNode::new(&info.peer_addr), false).await;
    added.map(drop).map_err(|error| error.to_string())
}

async fn change(
    raft: &proposer::Raft<StateMachine>,
    members: ChangeMembers<u64, BasicNode>,
    retain: bool,
) -> Result<(), String> {
    raft.change_membership(members, retain).await.map(drop).map_err(|error| error.to_string())
}
