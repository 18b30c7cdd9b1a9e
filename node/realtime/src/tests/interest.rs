//! Tests of delivery by interest, in a cluster that is too large for broadcasts.

use super::blocks::block;
use super::cluster::Cluster;
use super::device::{Device, PATIENCE};
use super::ephemeral::{looks, presence, privacy, shown, types};
use messenger_fixtures::shard_of;
use messenger_proto::ephemeral::{AskPresence, Ephemeral, PresenceCall, PresenceStatus};
use messenger_proto::ids::{NodeId, ShardId, Term, UserId};
use messenger_proto::model::{PresenceAudience, Thread};
use messenger_proto::rpc::NoticeCall;
use messenger_proto::slot::Slot;
use messenger_router::Topic;
use std::sync::Arc;

const ALICE: usize = 11;
const BOB: usize = 12;

/// Places shard 0 on the three nodes from `first`, shard 1 on those from the next node, and so on.
pub(super) fn place(cluster: &Cluster, first: u64) {
    cluster.record.send_modify(|state| {
        for (from, shard) in (first..).zip(&mut Arc::make_mut(state).shards) {
            shard.replicas = (from..from + 3).map(NodeId).collect();
        }
    });
}

fn replicas(cluster: &Cluster, slot: Slot) -> Vec<NodeId> {
    cluster.record.borrow().shards[shard_of(slot).0 as usize].replicas.clone()
}

async fn start() -> (Cluster, Thread) {
    let cluster = Cluster::start(12).await;
    place(&cluster, 2);
    let thread = cluster.group("alice", &["bob"]).await;
    (cluster, thread)
}

/// Connects Alice and Bob to nodes without replicas.
async fn meet(cluster: &Cluster) -> (Device, Device) {
    let mut bob = cluster.online(BOB, "bob", "phone").await;
    let mut alice = cluster.online(ALICE, "alice", "phone").await;
    assert_eq!(presence(&mut bob).await, shown("alice", "online"));
    assert_eq!(presence(&mut alice).await, shown("bob", "online"));
    (alice, bob)
}

fn carries(call: &NoticeCall, matches: impl Fn(&Ephemeral) -> bool) -> bool {
    let (NoticeCall::Deliver(batch) | NoticeCall::Forward(batch)) = call else { return false };
    batch.notices.iter().any(|notice| matches(&notice.item))
}

async fn await_call(cluster: &Cluster, matches: impl Fn(NodeId, &NoticeCall) -> bool) {
    let mut handled = cluster.shared.peers.handled.subscribe();
    let found = handled.wait_for(|calls| calls.iter().any(|(node, call)| matches(*node, call)));
    tokio::time::timeout(PATIENCE, found).await.unwrap().unwrap();
}

fn is_of(user: &str, item: &Ephemeral) -> bool {
    matches!(item, Ephemeral::Presence(change) if change.of.user.as_str() == user)
}

fn is_away(item: &Ephemeral) -> bool {
    matches!(item, Ephemeral::Presence(change) if change.of.status == PresenceStatus::Away)
}

#[tokio::test]
async fn typing_between_two_users_reaches_four_nodes() {
    let (cluster, thread) = start().await;
    let (mut alice, mut bob) = meet(&cluster).await;
    types(&mut alice, &thread, false).await;
    assert_eq!(bob.expect("typing").await["user_id"], "alice");
    let calls = cluster.shared.peers.handled.borrow();
    let typing = calls.iter().filter(|(_, call)| carries(call, |item| matches!(item, Ephemeral::Typing(_))));
    let mut reached: Vec<_> = typing.map(|(node, _)| *node).collect();
    reached.sort_unstable();
    assert_eq!(reached, [replicas(&cluster, Slot::of_thread(thread.id)), vec![NodeId(BOB as u64)]].concat());
}

#[tokio::test]
async fn a_change_arrives_once_through_threads_in_many_shards() {
    let (cluster, _) = start().await;
    for _ in 0..16 {
        cluster.group("alice", &["bob"]).await;
    }
    let (mut alice, mut bob) = meet(&cluster).await;
    looks(&mut alice, "away").await;
    assert_eq!(presence(&mut bob).await, shown("alice", "away"));
    cluster.reset_streams();
    looks(&mut alice, "online").await;
    assert_eq!(presence(&mut bob).await, shown("alice", "online"), "the replay repeats nothing");
    assert!(cluster.shared.peers.handled.borrow().iter().all(|(node, _)| !(8..=10).contains(&node.0)));
}

#[tokio::test]
async fn a_change_that_was_lost_with_a_replica_is_replayed_by_another() {
    let (cluster, thread) = start().await;
    let (mut alice, mut bob) = meet(&cluster).await;
    let peers = &cluster.shared.peers;
    let serves_bob =
        |node: &NodeId| peers.streams(*node).subscribers.of(&Topic::Thread(thread.id)).contains(&NodeId(BOB as u64));
    let source = replicas(&cluster, Slot::of_thread(thread.id)).into_iter().find(serves_bob).unwrap();
    peers.unreachable.lock().unwrap().insert(source);
    peers.not_serving.lock().unwrap().insert(source);
    looks(&mut alice, "away").await;
    await_call(&cluster, |_, call| carries(call, is_away)).await;
    cluster.cut_streams();
    assert_eq!(presence(&mut bob).await, shown("alice", "away"));
}

#[tokio::test]
async fn a_replay_does_not_reveal_an_old_status_to_a_user_who_was_blocked_since() {
    let (cluster, thread) = start().await;
    cluster.group("erin", &["bob"]).await;
    let publish = async |user: &str| {
        let device = cluster.online(ALICE, user, "phone").await;
        await_call(&cluster, |_, call| carries(call, |item| is_of(user, item))).await;
        device
    };
    let (mut alice, _erin) = (publish("alice").await, publish("erin").await);
    // Carol's second change is published two seconds after her first, so the other statuses are old by the time that Bob connects.
    // She is not Bob's contact, because a replay may repeat a recent change.
    cluster.group("carol", &["dave"]).await;
    let mut carol = publish("carol").await;
    looks(&mut carol, "away").await;
    await_call(&cluster, |_, call| carries(call, is_away)).await;
    // Without a notice, as if the replicas had evicted it.
    cluster.shared.peers.unreachable.lock().unwrap().extend((2..=7).map(NodeId));
    block(&cluster, "alice", "bob", true).await;
    let mut bob = cluster.online(BOB, "bob", "phone").await;
    assert_eq!(presence(&mut bob).await, shown("erin", "online"));
    for replica in replicas(&cluster, Slot::of_thread(thread.id)) {
        cluster.nodes[replica.0 as usize - 1].relay().replay(NodeId(BOB as u64));
    }
    await_call(&cluster, |node, call| node.0 == BOB as u64 && carries(call, |item| is_of("alice", item))).await;
    alice.send(thread.id, "marker").await;
    let (_, before) = bob.until("msg").await;
    assert!(before.iter().all(|frame| frame["t"] != "presence"), "{before:?}");
}

#[tokio::test]
async fn privacy_changes_and_blocks_reach_both_users() {
    let (cluster, _) = start().await;
    let (mut alice, mut bob) = meet(&cluster).await;
    privacy(&cluster, "alice", PresenceAudience::Nobody).await;
    assert_eq!(bob.expect("presence").await["status"], "offline");
    privacy(&cluster, "alice", PresenceAudience::Everyone).await;
    assert_eq!(presence(&mut bob).await, shown("alice", "online"));
    assert_eq!(presence(&mut alice).await, shown("bob", "online"));
    block(&cluster, "alice", "bob", true).await;
    assert_eq!(bob.expect("presence").await["status"], "offline");
    assert_eq!(alice.expect("presence").await["status"], "offline");
}

#[tokio::test]
async fn typing_arrives_while_all_replicas_of_its_shard_are_moving() {
    let (cluster, thread) = start().await;
    cluster.shared.peers.not_serving.lock().unwrap().extend(replicas(&cluster, Slot::of_thread(thread.id)));
    let (mut alice, mut bob) = meet(&cluster).await;
    types(&mut alice, &thread, false).await;
    assert_eq!(bob.expect("typing").await["user_id"], "alice");
}

#[tokio::test]
async fn a_new_replica_receives_the_last_known_presence() {
    let (cluster, _) = start().await;
    let (_devices, alice) = (meet(&cluster).await, UserId::new("alice").unwrap());
    place(&cluster, 7);
    let is_briefing =
        |call: &NoticeCall| matches!(call, NoticeCall::Remember(it) if it.people.iter().any(|of| of.user == alice));
    let replica = replicas(&cluster, Slot::of_user(&alice)).into_iter().find(|node| node.0 > 7).unwrap();
    await_call(&cluster, |node, call| node == replica && is_briefing(call)).await;
    let ask = PresenceCall::Ask(AskPresence { users: vec![alice.clone()], published: true, is_subscribed: false });
    let known = cluster.nodes[replica.0 as usize - 1].presence(ShardId(0), Term(2), ask).people;
    assert_eq!(known[0].status, PresenceStatus::Online);
}
