//! Tests of delivering the snapshot of a user who has many threads.

use super::fixture::{Node, SHARD, World, addresses, user};
use super::leadership::leader;
use crate::group::outbox::{CrossShard, Delivered, NotArrived};
use crate::group::timing::Timing;
use crate::types::GroupId;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use messenger_proto::command::{IndexMembership, Op, SetBlock};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Seq, ShardId, ThreadId, UserId};
use messenger_proto::limits::MEMBER_SNAPSHOT_THREADS_MAX;
use messenger_proto::member_snapshot::MemberSnapshot;
use messenger_proto::request::CommandHeader;
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use messenger_proto::service_accounts::SetServiceAccount;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::watch;
use tokio::time::{Duration, timeout};

const WITHIN: Duration = Duration::from_secs(30);
const SUPPORT: &str = "support";

/// One shard of threads. The customer `cN` shares thread N with the account.
#[derive(Default)]
struct Threads {
    /// Whether a call for several threads never ends. Of the other calls, the second fails.
    is_slow: bool,
    calls: AtomicUsize,
    /// The threads of each call that succeeded, with the blocks that it carried.
    received: watch::Sender<Vec<(Vec<ThreadId>, Vec<UserId>)>>,
}

fn thread(number: usize) -> ThreadId {
    ThreadId((number as u128).to_be_bytes())
}

impl CrossShard for Threads {
    fn shard_of(&self, _: &UserId) -> Option<ShardId> {
        Some(SHARD)
    }

    fn shard_of_thread(&self, _: ThreadId) -> Option<ShardId> {
        Some(ShardId(1))
    }

    fn deliver(&self, _: IndexMembership) -> BoxFuture<'_, Delivered> {
        async { Ok(None) }.boxed()
    }

    fn shared_threads(&self, _: UserId, other: UserId) -> BoxFuture<'_, Result<Vec<ThreadId>, NotArrived>> {
        let shared = thread(other.as_str()[1..].parse().unwrap());
        async move { Ok(vec![shared]) }.boxed()
    }

    fn tell(
        &self,
        _: UserId,
        snapshot: MemberSnapshot,
        threads: Vec<ThreadId>,
    ) -> BoxFuture<'_, Result<(), NotArrived>> {
        if self.is_slow && threads.len() > 1 {
            return std::future::pending().boxed();
        }
        if self.calls.fetch_add(1, Ordering::Relaxed) == 1 {
            return async { Err(Refusal::new(ErrorCode::Overloaded, "injected").into()) }.boxed();
        }
        self.received.send_modify(|received| received.push((threads, snapshot.blocks)));
        async { Ok(()) }.boxed()
    }
}

async fn alone(directory: &Path, cross: &Arc<Threads>) -> Node {
    let (addresses, world) = (addresses().await, World { cross: Arc::clone(cross) as _, ..World::default() });
    Node::start_with(1, directory, &addresses[..1], Timing::default(), world).await
}

async fn run(node: &Node, op: Op) {
    let call = ShardCall::Command(CommandHeader::INTERNAL.with(op));
    let request = ShardRequest { shard: SHARD, known_shards: 0, deadline_ms: 60_000, call, witness: None };
    let outcome = node.host.call(GroupId::of_shard(SHARD), &request).await.expect("the leader stays");
    assert!(matches!(outcome, ShardOutcome::Reply(_)), "{outcome:?}");
}

async fn join(node: &Node, threads: &[ThreadId]) {
    let membership = |thread| IndexMembership {
        user: user(SUPPORT),
        thread,
        source_seq: Seq(1),
        present: true,
        requested: false,
        readable: false,
        channel: false,
        active_at: None,
        mark: None,
    };
    for some in threads.chunks(100) {
        let joins: Vec<_> = some.iter().map(|thread| run(node, membership(*thread).into())).collect();
        join_all(joins).await;
    }
}

fn block(other: &str, present: bool) -> Op {
    SetBlock { user: user(SUPPORT), other: user(other), present }.into()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_delivery_continues_at_the_chunk_that_failed() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(Threads::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let (node, threads) = (leader(&nodes).await, (0..=2 * MEMBER_SNAPSHOT_THREADS_MAX).map(thread).collect::<Vec<_>>());
    join(node, &threads).await;
    timeout(WITHIN, run(node, block("c0", true))).await.expect("every thread receives the snapshot");
    let received: Vec<_> = cross.received.borrow().iter().flat_map(|(threads, _)| threads.clone()).collect();
    assert_eq!(received, threads);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_account_s_block_reaches_the_shared_thread_while_an_earlier_snapshot_is_in_flight() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(Threads { is_slow: true, ..Threads::default() }));
    let nodes = [alone(directory.path(), &cross).await];
    let (node, mut received) = (leader(&nodes).await, cross.received.subscribe());
    run(node, SetServiceAccount { user: user(SUPPORT), is_service: true }.into()).await;
    join(node, &[0, 1, 2].map(thread)).await;
    for (number, present, blocks) in [(1, true, &["c1"][..]), (2, true, &["c1", "c2"][..]), (1, false, &["c2"][..])] {
        let expected = (vec![thread(number)], blocks.iter().copied().map(user).collect::<Vec<_>>());
        let wait = timeout(WITHIN, received.wait_for(|calls| calls.contains(&expected)));
        tokio::select! {
            () = run(node, block(&format!("c{number}"), present)) => panic!("the other threads have not received it"),
            arrived = wait => assert!(arrived.is_ok(), "{expected:?} did not arrive"),
        }
    }
}
