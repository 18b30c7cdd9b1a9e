//! Values derived from a replica's Raft metrics.
//!
//! Owns: reading them.
//! Must not know: what is made of it.

use super::balance::Voter;
use super::members::Members;
use super::proposer::Raft;
use crate::store::StateMachine;
use crate::types::{TypeConfig, Vote};
use messenger_proto::ids::NodeId;
use messenger_proto::rpc::LearnerLag;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, RaftMetrics, ServerState};

/// Whether this replica leads, for those who sleep until they are woken for it.
///
/// The wake-up and the answer come from one source: the full metrics are a moment behind the server's, so that a new
/// leader who asked them would hear "no" and sleep on.
pub(super) fn leadership(raft: &Raft<StateMachine>) -> impl Fn() -> bool + Send + Sync + use<> {
    let metrics = raft.server_metrics();
    move || metrics.borrow_watched().state == ServerState::Leader
}

/// The vote by which this replica leads, if it does. It changes only with an election. Uses the same source as [`leadership`].
pub(super) fn mandate(raft: &Raft<StateMachine>) -> impl Fn() -> Option<Vote> + Send + Sync + use<> {
    let metrics = raft.server_metrics();
    move || {
        let metrics = metrics.borrow_watched();
        leading_vote(metrics.state, metrics.vote)
    }
}

/// The metrics contain the last vote that was synced to disk, so a new leader can still show its uncommitted vote as a candidate.
/// The change to the committed vote would look like another election, and restart the running jobs.
fn leading_vote(state: ServerState, synced: Vote) -> Option<Vote> {
    (state == ServerState::Leader && synced.is_committed()).then_some(synced)
}

/// What a leader knows of some nodes of its group.
pub(super) fn known(metrics: &RaftMetrics<TypeConfig>, nodes: Vec<u64>) -> Vec<Voter> {
    let last = metrics.last_log_index.unwrap_or(0);
    let one = |node: u64| {
        let matched = metrics.replication.as_ref().and_then(|all| Some(all.get(&node)?.as_ref()?.index())).unwrap_or(0);
        let answered = metrics.heartbeat.as_ref().and_then(|all| *all.get(&node)?);
        let silence_ms = answered.map(|at| at.elapsed().as_millis() as u64);
        Voter { node: NodeId(node), lag: last.saturating_sub(matched), silence_ms }
    };
    nodes.into_iter().map(one).collect()
}

/// What its learners lack.
pub(super) fn learners(metrics: &RaftMetrics<TypeConfig>) -> Vec<LearnerLag> {
    let learners = metrics.membership_config.membership().learner_ids().collect();
    known(metrics, learners).into_iter().map(|it| LearnerLag { node: it.node, entries: it.lag }).collect()
}

/// Who belongs to it.
pub(super) fn members_of(membership: &openraft::Membership<u64, openraft::BasicNode>) -> Members {
    Members {
        voters: membership.voter_ids().map(NodeId).collect(),
        learners: membership.learner_ids().map(NodeId).collect(),
        joint: membership.get_joint_config().len() > 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_election_yields_one_mandate() {
        let (requested, granted) = (Vote::new(1, 7), Vote::new_committed(1, 7));
        let published = [
            (ServerState::Candidate, requested),
            (ServerState::Leader, requested),
            (ServerState::Leader, granted),
            (ServerState::Follower, granted),
        ];
        assert_eq!(published.map(|(state, vote)| leading_vote(state, vote)), [None, None, Some(granted), None]);
    }
}
