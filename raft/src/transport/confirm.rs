//! Leadership confirmation by a round of heartbeats.
//!
//! Owns: a round of heartbeats of its own, each answered after it was sent (Raft thesis, section 6.4).
//! Must not know: what is read once it is known.
//! Invariants: true means that a majority of every configuration followed this leader at some time after the call, so
//! that no later leader can have acknowledged anything before it.
//!
//! The consensus library has such a round of its own, and it can't be trusted: it takes an answer to an append for one
//! to every append behind it that ends at the same entry, so an answer from before a pause vouches for a time after it.

use super::codec::{Append, decode_append, decode_append_result, encode_parts};
use super::links::Links;
use super::method::{Lane, Method};
use crate::types::{GroupId, Vote};
use bytes::Bytes;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_proto::ids::NodeId;
use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A confirmation holds only a vote, so a longer body need not be decoded.
const CONFIRMATION_BYTES_MAX: usize = 64;

/// How long the voters that complete a majority have to respond, before the others receive a heartbeat too.
const FIRST_VOTERS_WITHIN: Duration = Duration::from_millis(10);

/// Whether a majority of each configuration follows the leader with this vote, which must be this node's own. This node counts as
/// following, so the caller must have checked its vote after the query started.
///
/// Within one data center, only as many voters as a majority needs receive a heartbeat, unless one of them fails or is slow.
pub async fn still_leads(
    links: &Links,
    group: GroupId,
    vote: Vote,
    configurations: &[BTreeSet<u64>],
    deadline: Instant,
) -> bool {
    let this = links.local().0;
    // Anybody else's is followed for reasons that say nothing about this node.
    if !vote.committed || vote.leader_id.node_id != this {
        return false;
    }
    let mut following = BTreeSet::from([this]);
    let heartbeat = Append { vote, prev_log_id: None, leader_commit: None, entries: Vec::new() };
    let Some(body) = encode_parts(0, &heartbeat, usize::MAX).pop() else { return false };
    let heartbeat = |voter: u64| {
        let body = body.clone();
        async move {
            let answer = links.call(NodeId(voter), Lane::Priority, Method::Heartbeat, group, body, deadline).await;
            let follows = answer.ok().and_then(|answer| decode_append_result(answer).ok()).is_some_and(|r| r.is_ok());
            follows.then_some(voter)
        }
    };
    let (mut first, mut spare) = divide_voters(this, group.0.into(), configurations);
    if !links.round_trip().is_zero() {
        first.append(&mut spare);
    }
    let mut answers: FuturesUnordered<_> = first.into_iter().map(heartbeat).collect();
    let mut overdue = pin!(sleep(FIRST_VOTERS_WITHIN));
    while !is_majority(&following, configurations) {
        let follower = tokio::select! {
            biased;
            answer = answers.next() => answer.flatten(),
            () = &mut overdue, if !spare.is_empty() => None,
        };
        if follower.is_none() {
            answers.extend(spare.drain(..).map(heartbeat));
            if answers.is_empty() {
                return false;
            }
        }
        following.extend(follower);
    }
    true
}

/// Divides the other voters into those that complete a majority with `leader`, and the rest. `rotation` spreads groups over voters.
fn divide_voters(leader: u64, rotation: u64, configurations: &[BTreeSet<u64>]) -> (Vec<u64>, Vec<u64>) {
    let others: BTreeSet<u64> = configurations.iter().flatten().copied().filter(|voter| *voter != leader).collect();
    let mut spare = Vec::from_iter(others);
    let by = rotation.checked_rem(spare.len() as u64).unwrap_or(0);
    spare.rotate_left(by as usize);
    let (mut majority, mut first) = (BTreeSet::from([leader]), Vec::new());
    while let Some(voter) = spare.pop_if(|_| !is_majority(&majority, configurations)) {
        majority.insert(voter);
        first.push(voter);
    }
    (first, spare)
}

/// Whether the body of a heartbeat comes from [`still_leads`], which sends no log position.
pub(super) fn is_confirmation(body: &Bytes) -> bool {
    body.len() <= CONFIRMATION_BYTES_MAX
        && decode_append(body.clone()).is_ok_and(|(_, append)| {
            append.prev_log_id.is_none() && append.leader_commit.is_none() && append.entries.is_empty()
        })
}

/// Whether `nodes` include a majority of every configuration.
pub(crate) fn is_majority(nodes: &BTreeSet<u64>, configurations: &[BTreeSet<u64>]) -> bool {
    let has = |voters: &BTreeSet<u64>| voters.intersection(nodes).count() > voters.len() / 2;
    !configurations.is_empty() && configurations.iter().all(has)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_heartbeats_go_to_a_bare_majority() {
        let divide = |rotation, lists: &[&[u64]]| {
            divide_voters(1, rotation, &lists.iter().map(|list| list.iter().copied().collect()).collect::<Vec<_>>())
        };
        assert_eq!([0, 1].map(|rotation| divide(rotation, &[&[1, 2, 3]])), [(vec![3], vec![2]), (vec![2], vec![3])]);
        assert_eq!(divide(0, &[&[1, 2, 3, 4, 5]]), (vec![5, 4], vec![2, 3]));
        assert_eq!(divide(0, &[&[1, 2, 3], &[2, 3, 4]]), (vec![4, 3], vec![2]), "the leader is being replaced");
        assert_eq!(divide(7, &[&[1]]), (vec![], vec![]));
    }

    #[test]
    fn a_majority_is_one_of_every_configuration() {
        let sets = |lists: &[&[u64]]| lists.iter().map(|list| list.iter().copied().collect()).collect::<Vec<_>>();
        let is = |nodes: &[u64], lists: &[&[u64]]| is_majority(&nodes.iter().copied().collect(), &sets(lists));
        assert!(is(&[1], &[&[1]]) && is(&[1, 3], &[&[1, 2, 3]]) && is(&[1, 2, 4, 5], &[&[1, 2, 3], &[3, 4, 5]]));
        assert!(!is(&[1], &[&[1, 2]]) && !is(&[1, 9], &[&[1, 2, 3]]) && !is(&[1, 2], &[&[1, 2, 3], &[3, 4, 5]]));
        assert!(!is(&[1], &[]), "nobody knows who the voters are");
    }
}
