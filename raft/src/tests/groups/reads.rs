//! Tests of queries with a witness, at a leader whose lease is still valid.

use super::fixture::{Node, SHARD, WITHIN, addresses, agree, call, create, history, store_messages};
use super::leadership::{leader, until};
use crate::group::timing::Timing;
use crate::transport::RaftPort;
use crate::types::GroupId;
use messenger_proto::ids::{NodeId, Term};
use messenger_proto::query::Answer;
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest, Witness};
use openraft::raft::TransferLeaderRequest;
use std::time::Duration;

fn witness_of(node: &Node) -> Witness {
    node.host.witness(GroupId::of_shard(SHARD)).expect("the replica follows a leader")
}

/// The number of messages that a node returns, or `None` if it redirects the query.
async fn read(node: &Node, witness: Option<Witness>) -> Option<usize> {
    let request = ShardRequest { shard: SHARD, known_shards: 0, deadline_ms: 5_000, call: history(100), witness };
    match node.host.call(GroupId::of_shard(SHARD), &request).await.unwrap() {
        ShardOutcome::Answer(Answer::Messages(page)) => Some(page.messages.len()),
        ShardOutcome::Redirect(_) => None,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_witness_replaces_heartbeats_and_a_deposed_leader_serves_no_stale_read() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let timing =
        Timing { election_min: Duration::from_secs(3), election_max: Duration::from_secs(4), ..Timing::default() };
    let mut nodes = Vec::new();
    for id in 1..=3 {
        nodes.push(Node::start(id, directory.path(), &addresses, timing).await);
    }
    let all: Vec<&Node> = nodes.iter().collect();
    assert!(matches!(call(&all, ShardCall::Command(create())).await, ShardOutcome::Reply(_)));
    store_messages(&all, 0..1).await;
    agree(&all).await;
    let old = leader(&nodes).await;
    let others: Vec<&Node> = nodes.iter().filter(|node| node.host.node() != old.host.node()).collect();
    let (successor, follower) = (others[0], others[1]);
    let valid = witness_of(follower);
    let insufficient = [
        None,
        Some(witness_of(old)),
        Some(Witness { replica: NodeId(9), ..valid }),
        Some(Witness { leader: successor.host.node(), ..valid }),
        Some(Witness { term: Term(valid.term.0 - 1), ..valid }),
        Some(Witness { term: Term(valid.term.0 + 1), ..valid }),
    ];
    for witness in &insufficient {
        assert_eq!(read(old, witness.clone()).await, Some(1), "heartbeats replace {witness:?}");
    }
    assert_eq!(read(successor, Some(valid)).await, None, "only the leader serves reads");

    old.cut_off();
    assert_eq!(read(old, Some(witness_of(follower))).await, Some(1), "no heartbeat is needed");

    // An election for a transfer ignores leases, as would followers whose clocks run fast.
    let (metrics, replica) = (old.host.shard(SHARD).unwrap().metrics(), successor.host.shard(SHARD).unwrap());
    let transfer = TransferLeaderRequest::new(metrics.vote, successor.host.node().0, metrics.last_applied);
    RaftPort::transfer_leader(replica.raft(), transfer).await.unwrap().unwrap();
    until("another node leads", WITHIN, || others.iter().any(|node| node.host.shard(SHARD).unwrap().leads())).await;
    store_messages(&others, 1..2).await;
    for witness in others.iter().map(|node| Some(witness_of(node))).chain(insufficient) {
        assert_eq!(read(old, witness.clone()).await, None, "{witness:?}");
    }
}
