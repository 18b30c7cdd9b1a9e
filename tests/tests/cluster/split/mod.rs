//! Tests of shard splits through real nodes.

mod backups;
mod faults;
mod state;
mod team;

use messenger_proto::ids::UserId;
use messenger_proto::slot::{SLOT_COUNT, Slot};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{Device, ids, number, text, unique};
use messenger_tests::socket::Socket;
use messenger_tests::steady::Steady;
use messenger_tests::wait;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Range;

/// The slots that stay in a cluster's only shard when it splits, and those that move to the new shard.
const LOWER: Range<u16> = 0..SLOT_COUNT / 2;
const UPPER: Range<u16> = SLOT_COUNT / 2..SLOT_COUNT;

/// A new user id in one of these slots.
fn user_in(slots: &Range<u16>) -> String {
    let fits = |user: &String| slots.contains(&Slot::of_user(&UserId::new(user).expect("a valid id")).get());
    (0..100_000).map(|_| unique("user")).find(fits).expect("some id is in the range")
}

fn slot_of(thread: &str) -> u16 {
    Slot::of_thread(thread.parse().expect("a thread id")).get()
}

/// A new encrypted or readable group in one of these slots.
async fn group_in(slots: &Range<u16>, owner: &Device, others: &[&str], readable: bool) -> String {
    for _ in 0..1_000 {
        let group = if readable { owner.readable_group("a", others).await } else { owner.group("a", others).await };
        if slots.contains(&slot_of(&group)) {
            return group;
        }
    }
    panic!("no new group is in slots {slots:?}");
}

/// A GET that is repeated while the cluster is unavailable.
async fn get(device: &Device, path: &str) -> Value {
    wait::eventually(path, async || Some(device.get(path).await).filter(|it| it.status != 503)).await.expect(200)
}

async fn lists(device: &Device, thread: &str) -> bool {
    let listed = get(device, "/v1/threads?page_size=100").await;
    ids(listed["threads"].as_array().expect("a list")).iter().any(|id| id == thread)
}

async fn online(device: &Device) -> Socket {
    let mut socket = device.connect().await;
    socket.catch_up().await;
    socket
}

/// A group that receives a steady stream of messages through every node.
struct Stream {
    sender: String,
    receiver: String,
    thread: String,
    steady: Steady,
}

impl Stream {
    /// Starts a stream to a group in these slots, from a user in the lower half to one in the upper half.
    async fn start(cluster: &Cluster, slots: &Range<u16>) -> Self {
        let (device, receiver) = (cluster.device(1, &user_in(&LOWER), "phone"), user_in(&UPPER));
        let thread = group_in(slots, &device, &[&receiver], false).await;
        let steady = Steady::start(cluster.nodes().map(|node| device.at(cluster.client_addr(node))).collect(), &thread);
        Self { sender: device.user, receiver, thread, steady }
    }

    /// Waits until the group has accepted a few more messages.
    async fn advance(&self) {
        let wanted = self.steady.so_far().len() + 3;
        wait::eventually("messages are accepted", async || (self.steady.so_far().len() >= wanted).then_some(())).await;
    }

    /// Stops, and checks that every node returns exactly the accepted messages, with consecutive `seq` and increasing ids.
    async fn finish(self, cluster: &Cluster) -> Vec<String> {
        self.advance().await;
        let accepted = self.steady.finish().await;
        assert!(accepted.windows(2).all(|pair| pair[0] < pair[1]), "{accepted:?}");
        for node in cluster.nodes() {
            for user in [&self.sender, &self.receiver] {
                assert!(lists(&cluster.device(node, user, "phone"), &self.thread).await, "through node {node}");
            }
            let history = cluster.device(node, &self.receiver, "phone").history(&self.thread).await;
            assert_eq!(ids(&history), accepted, "through node {node}");
            assert!(history.windows(2).all(|pair| number(&pair[0], "seq") + 1 == number(&pair[1], "seq")));
        }
        accepted
    }
}

/// Waits until the three replicas of each shard are at the same log index, and checks that they hold the same rows.
async fn replicas_agree(cluster: &Cluster) {
    for shard in cluster.slot_table().await.shards().map(|shard| u64::from(shard.0)) {
        let read = async || {
            let mut replicas = Vec::new();
            for node in cluster.nodes() {
                replicas.push(cluster.rows(node, shard).await);
            }
            replicas.retain(|rows| !rows.is_null());
            let is_level = replicas.len() == 3 && replicas.iter().all(|rows| rows["applied"] == replicas[0]["applied"]);
            is_level.then_some(replicas)
        };
        let replicas = wait::eventually(&format!("the replicas of shard {shard} catch up"), read).await;
        let digests: BTreeSet<String> = replicas.iter().map(|rows| text(rows, "digest")).collect();
        assert_eq!(digests.len(), 1, "{replicas:?}");
    }
}
