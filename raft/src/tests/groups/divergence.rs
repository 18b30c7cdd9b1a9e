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
use messenger_proto::ids::ShardId;
use openraft::EntryPayload;
use openraft::storage::RaftLogReader;
use std::ops::Range;

/// The histories of the two leaders share the entries before this index.
const FORK: u64 = 2;
/// The number of entries that the first leader commits.
const OLD: u64 = 7;
/// The number of entries that the second leader commits.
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_with_another_history_removes_no_committed_entry() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let node = Node::start(1, directory.path(), &addresses, Timing::default()).await;
    // The leader's commit index is behind each append, at its end, or beyond it.
    let cases = [1, 2, 3, 6].into_iter().flat_map(|size| [-2, -1, 0, 9].map(|lead| (size, lead)));
    for (shard, (size, lead)) in (10..).zip(cases) {
        let replica = node.host.start_shard(ShardId(shard)).await.unwrap();
        let group = GroupId(shard + 1);
        let port = node.registry.port(group).unwrap();
        assert!(port.append(append(2, 0..OLD, OLD - 1)).await.unwrap().is_success());
        applied(&replica, id(2, OLD - 1)).await;

        let (mut appends, mut expected) = (Vec::new(), Vec::new());
        for start in (FORK..NEW).filter(|index| (index - FORK).is_multiple_of(size)) {
            let end = start + size;
            let commit = (end - 1).saturating_add_signed(lead).min(NEW - 1);
            appends.extend([append(3, start..end, commit), append(3, end..end, commit)]);
            expected.extend([Some(id(3, end - 1)); 2]);
        }
        let matched = port.append_stream(stream::iter(appends)).map(|result| result.unwrap().unwrap());
        assert_eq!(matched.collect::<Vec<_>>().await, expected, "size {size}, lead {lead}");
        assert!(port.append(append(3, NEW..NEW, NEW - 1)).await.unwrap().is_success());
        applied(&replica, id(3, NEW - 1)).await;

        let log = node.store.log(group).unwrap().try_get_log_entries(..).await.unwrap();
        let kept: Vec<_> = (0..NEW).map(|index| id(if index < OLD { 2 } else { 3 }, index)).collect();
        assert_eq!(log.iter().map(|entry| entry.log_id).collect::<Vec<_>>(), kept, "size {size}, lead {lead}");
    }
    node.stop().await;
}
