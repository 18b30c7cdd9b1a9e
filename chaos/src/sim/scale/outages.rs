//! The faults of `scale --faults`.
//!
//! Owns: the faults, the sends that probe them, the longest wait, and the time that presence has to converge.
//! Must not know: how long a wait may be.
//! Invariants: probes enter through healthy nodes, and some go to a shard that the faulty node leads. A fault lasts until every
//! probe has been accepted or has given up. Each probe is the first request of its device, so it queries the user's shard before it
//! calls the thread's.

use super::load::{Clients, User};
use super::measure::settle;
use crate::caller::thread_id;
use crate::links::Links;
use crate::sim::world::{Order, Orders};
use messenger_proto::slot::Slot;
use messenger_raft::group::timing::Timing;
use messenger_tests::cluster::Endpoints;
use messenger_tests::device::Device;
use messenger_tests::wait;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The node that fails. A topology proxies the lowest numbers.
pub(super) const VICTIM: u16 = 1;
/// A send gives up after this time.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(30);
/// When each user sends, in milliseconds after the fault begins: at once, during the election, after it, and after the keep-alive
/// has closed the connections.
const PROBES_MS: [u64; 4] = [5, 500, 2_500, 7_000];
/// The time that connections get to reopen between two faults.
const RECOVERY: Duration = Duration::from_secs(3);
/// The duration of a complete partition, which is long enough for connection leases to expire.
const PARTITION: Duration = Duration::from_secs(20);
/// How soon a node that is cut off must disconnect its users.
const DISCONNECTED_WITHIN: Duration = Duration::from_secs(15);
/// How soon after a fault every connected user must display the true presence.
const CONVERGENCE_MAX: Duration = Duration::from_secs(15);

#[derive(Clone, Copy)]
enum Fault {
    Drop { outgoing: bool, incoming: bool },
    Pause,
    Kill,
}

/// The kill is last, because the node does not start again.
const FAULTS: [(&str, Fault); 6] = [
    ("drop_outgoing", Fault::Drop { outgoing: true, incoming: false }),
    ("drop_incoming", Fault::Drop { outgoing: false, incoming: true }),
    ("drop_incoming_when_idle", Fault::Drop { outgoing: false, incoming: true }),
    ("drop_both", Fault::Drop { outgoing: true, incoming: true }),
    ("pause", Fault::Pause),
    ("kill", Fault::Kill),
];

/// Injects each fault in turn, and returns its longest wait in milliseconds.
pub(super) async fn measure(
    cluster: &Endpoints,
    clients: &Clients,
    links: &Links,
    orders: &Orders,
) -> BTreeMap<String, Option<u64>> {
    let users: Vec<_> = clients.users.iter().filter(|user| user.node != VICTIM).cloned().collect();
    let (slots, mut waits) = (cluster.slot_table().await, BTreeMap::new());
    for (name, fault) in FAULTS {
        sleep(RECOVERY).await;
        let status = settle(cluster).await;
        let mut shards = users.iter().map(|user| slots.shard_of(Slot::of_thread(thread_id(&user.thread))));
        assert!(
            shards.any(|shard| status["shards"][shard.0 as usize]["leader"] == VICTIM),
            "node {VICTIM} leads none of the threads; use more --users or another --seed"
        );
        // Wakes the groups, and refreshes the leaders that nodes have cached.
        longest_wait(cluster, &users, name, &[0]).await.expect("a healthy cluster accepts messages");
        if name.ends_with("when_idle") {
            // An idle group stops its timers, so its leader notices the partition later.
            sleep(Timing::default().quiet_after * 3).await;
        }
        let began = Instant::now();
        match fault {
            Fault::Drop { outgoing, incoming } => {
                for other in cluster.nodes() {
                    links.change(VICTIM, other, |way| way.closed = outgoing);
                    links.change(other, VICTIM, |way| way.closed = incoming);
                }
            }
            Fault::Pause => orders.give(VICTIM, Order::Stand(true)),
            Fault::Kill => orders.give(VICTIM, Order::Crash),
        }
        let longest = longest_wait(cluster, &users, name, &PROBES_MS).await;
        waits.insert(name.to_owned(), longest.map(|wait| wait.as_millis() as u64));
        if matches!(fault, Fault::Drop { outgoing: true, incoming: true }) {
            sleep_until(began + DISCONNECTED_WITHIN).await;
            assert!(
                is_connected_except_at(clients, Some(VICTIM)),
                "only the users behind a partition are disconnected"
            );
            sleep_until(began + PARTITION).await;
            let appear_offline = async || clients.displays.wrong().is_empty().then_some(());
            wait::eventually("the users behind a partition appear offline", appear_offline).await;
        }
        links.mend();
        if matches!(fault, Fault::Pause) {
            orders.give(VICTIM, Order::Stand(false));
        }
        let deadline = Instant::now() + CONVERGENCE_MAX;
        let dead = matches!(fault, Fault::Kill).then_some(VICTIM);
        while !clients.displays.wrong().is_empty() || !is_connected_except_at(clients, dead) {
            assert!(Instant::now() < deadline, "presence is wrong after {name}: {:?}", clients.displays.wrong());
            sleep(wait::PAUSE).await;
        }
    }
    waits
}

fn is_connected_except_at(clients: &Clients, node: Option<u16>) -> bool {
    clients.users.iter().all(|user| clients.displays.is_connected(&user.device.user) != (Some(user.node) == node))
}

/// Sends one message per user and offset. Returns `None` if any was not accepted within [`WAIT_MAX`].
async fn longest_wait(cluster: &Endpoints, users: &[Arc<User>], fault: &str, offsets_ms: &[u64]) -> Option<Duration> {
    let (start, mut sending) = (Instant::now(), JoinSet::new());
    for user in users {
        for offset in offsets_ms {
            let (user, due) = (Arc::clone(user), start + Duration::from_millis(*offset));
            let device = cluster.device(user.node, &user.device.user, &format!("{fault}-{offset}"));
            sending.spawn_local(async move {
                sleep_until(due).await;
                timeout(WAIT_MAX, send(&device, &user.thread)).await.ok().map(|()| due.elapsed())
            });
        }
    }
    sending.join_all().await.into_iter().try_fold(Duration::ZERO, |longest, wait| Some(longest.max(wait?)))
}

/// Sends a message, and retries it until it is accepted.
async fn send(device: &Device, thread: &str) {
    let key = format!("{}-{}", device.user, device.device);
    loop {
        match device.try_send(thread, &key, 1, "probe").await {
            Ok(response) if response.status != 503 => return assert_eq!(response.status, 202, "{response:?}"),
            _ => sleep(wait::PAUSE).await,
        }
    }
}
