//! Tests for a follower whose leader contradicts its committed entries.
//!
//! Owns: the sequences of appends that such a leader can send.
//! Must not know: how the histories came to differ.

use super::fixture::{Node, WITHIN, addresses};
use crate::entry::{Entry, LogId, log_id};
use crate::group::replica::Replica;
use crate::group::timing::Timing;
use crate::transport::{Append, Groups, RaftPort};
use crate::types::{GroupId, Vote};
use futures_util::{StreamExt, stream};
use messenger_proto::ids::{NodeId, ShardId};
use openraft::EntryPayload;
use openraft::storage::RaftLogReader;
use std::ops::Range;
use tokio::time::timeout;

/// The histories of the two leaders share the entries before this index.
const FORK: u64 = 2;
/// The number of entries that the first leader commits.
const OLD: u64 = 7;
/// The number of entries that the second leader has.
const NEW: u64 = 14;

fn id(term: u64, index: u64) -> LogId {
    log_id(if index < FORK { 1 } else { term }, 2, index)
}

fn append(term: u64, indexes: Range<u64>, commit: u64) -> Append {
    Append {
        vote: Vote::new_committed(term, 2),
        prev_log_id: indexes.start.checked_sub(1).map(|index| id(term, index)),
        entries: indexes.map(|index| Entry { log_id: id(term, index), payload: EntryPayload::Blank }).collect(),
        leader_commit: Some(id(term, commit)),
    }
}

async fn applied(replica: &Replica, last: LogId) {
    let wait = replica.raft().wait(Some(WITHIN));
    wait.metrics(|metrics| metrics.last_applied == Some(last), "the committed entries are applied").await.unwrap();
}

/// Starts a replica that has committed the history of the leader of `term`.
async fn follower(node: &Node, shard: u32, term: u64) -> (GroupId, impl RaftPort + use<>) {
    let replica = node.host.start_shard(ShardId(shard)).await.unwrap();
    let group = GroupId(shard + 1);
    let port = node.registry.port(group).unwrap();
    assert!(port.append(append(term, 0..OLD, OLD - 1)).await.unwrap().is_success());
    applied(&replica, id(term, OLD - 1)).await;
    (group, port)
}

/// Checks that the replica stops with its log unchanged.
async fn assert_halts(node: &Node, group: GroupId, term: u64) {
    let mut halted = node.host.halted();
    let found = timeout(WITHIN, halted.wait_for(|halted| halted.contains_key(&group))).await.unwrap().unwrap()[&group];
    assert_eq!(found.contradicted_by, Some(NodeId(2)));
    assert!(node.registry.port(group).is_none());
    let log = node.store.log(group).unwrap().try_get_log_entries(..).await.unwrap();
    let ids: Vec<_> = log.iter().map(|entry| entry.log_id).collect();
    assert_eq!(ids, (0..OLD).map(|index| id(term, index)).collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_acknowledges_no_entry_of_another_history() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses, Timing::default()).await;
    // The leader's commit index is behind each append, at its end, or beyond it.
    let cases = [1, 2, 3, 6].into_iter().flat_map(|size| [-2, -1, 0, 9].map(|lead| (size, lead)));
    for (shard, (size, lead)) in (10..).zip(cases) {
        let (group, port) = follower(&node, shard, 2).await;
        let appends = (FORK..NEW).filter(move |index| (index - FORK).is_multiple_of(size)).map(move |start| {
            append(3, start..start + size, (start + size - 1).saturating_add_signed(lead).min(NEW - 1))
        });
        let results: Vec<_> = port.append_stream(stream::iter(appends)).collect().await;
        assert!(matches!(results[..], [Err(_)]), "size {size}, lead {lead}: {results:?}");
        assert!(port.append(append(3, NEW..NEW, NEW - 1)).await.is_err());
        assert_halts(&node, group, 2).await;
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_leader_whose_entries_have_a_lower_term_contradicts_too() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses, Timing::default()).await;
    for (shard, indexes) in (10..).zip([FORK..FORK + 1, OLD..OLD, NEW..NEW]) {
        let (group, port) = follower(&node, shard, 3).await;
        let request = Append { vote: Vote::new_committed(4, 2), ..append(2, indexes, FORK - 1) };
        assert!(port.append(request).await.is_err());
        assert_halts(&node, group, 3).await;
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deposed_leader_contradicts_nobody() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses, Timing::default()).await;
    let (_, port) = follower(&node, 10, 3).await;
    assert!(!port.append(append(2, FORK..NEW, FORK - 1)).await.unwrap().is_success());
    assert!(port.append(append(3, OLD..NEW, NEW - 1)).await.unwrap().is_success());
    assert!(node.host.halted().borrow().is_empty());
    node.stop().await;
}
