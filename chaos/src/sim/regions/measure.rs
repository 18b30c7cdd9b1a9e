//! The course of a simulation of three zones: a steady load, and then the loss of each zone in turn.
//!
//! Owns: the cluster, its network, the outages, and the count of vote requests.
//! Must not know: how clients send and receive (see [`super::load`]), or the targets.
//! Invariants: a lost zone drops all packets and resets no connection, so the others notice only through timeouts. Leaders are back
//! in place before each step.

use super::load::{Pair, deliveries, resumed_after};
use super::{Figures, Options};
use crate::links::{Links, Topology, Way};
use crate::sim::faults::ready;
use crate::sim::play::settle_metrics;
use crate::sim::world::{BASE_PORT, TURN, World};
use http::Method;
use messenger_raft::metric_names::VOTE_REQUESTS;
use messenger_tests::cluster::{Endpoints, Size, operators, ports};
use messenger_tests::http::Http;
use messenger_tests::wait;
use serde_json::Value;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};
use tokio::time::sleep;

/// One node in each zone; node `n` is in `zone-n`.
const NODES: u16 = 3;
/// The most that a packet is delayed beyond half of the round trip.
const JITTER: Duration = Duration::from_millis(5);
/// Long enough for every node to look at its leaders twice.
const SETTLE: Duration = Duration::from_secs(2);

/// Runs the simulation in a directory that the launcher has prepared.
pub(super) fn measure(home: &Path, options: Options) -> io::Result<Figures> {
    settle_metrics();
    let (mut world, cluster) = World::new(home, Size { nodes: NODES, shards: options.shards }, TURN);
    configure(&cluster, options.round_trip_ms, &options.leader_zones)?;
    let topology = Topology::full(BASE_PORT + ports::PEER_OFFSET);
    let links = Links::on(world.around.runtime(), topology, Way::default());
    world.page.lay_ways(topology)?;
    for (one, other, round_trip) in [(1, 2, options.near_ms), (1, 3, options.far_ms), (2, 3, options.far_ms)] {
        for (from, to) in [(one, other), (other, one)] {
            links.change(from, to, |way| (way.delay, way.jitter) = (Duration::from_millis(round_trip) / 2, JITTER));
        }
    }
    Ok(world.live(async move {
        settle(&cluster, &options.leader_zones).await;
        let pairs = Pair::create(&cluster, options.pairs).await;
        let at_start = votes(&cluster).await;
        let mut latencies = deliveries(&pairs, options.seconds).await;
        let after_load = votes(&cluster).await;
        let mut resumed_ms = Vec::new();
        for zone in cluster.nodes() {
            let survivors: Vec<_> =
                cluster.nodes().filter(|node| *node != zone).map(|node| cluster.client_addr(node)).collect();
            resumed_ms.push(millis(resumed_after(&pairs, &survivors, || isolate(&links, zone, true)).await));
            isolate(&links, zone, false);
            settle(&cluster, &options.leader_zones).await;
        }
        latencies.sort_unstable();
        let percentile = |rank: usize| millis(latencies[(latencies.len() * rank).div_ceil(100) - 1]);
        Figures {
            messages: latencies.len() as u64,
            votes_under_load: after_load - at_start,
            votes_in_outages: votes(&cluster).await - after_load,
            delivery_ms: [50, 95, 100].map(percentile).into(),
            resumed_ms,
        }
    }))
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Adds the settings for regions to the nodes' files.
pub(super) fn configure(cluster: &Endpoints, round_trip_ms: u64, leader_zones: &[u16]) -> io::Result<()> {
    let zones: Vec<String> = leader_zones.iter().map(|zone| format!("zone-{zone}")).collect();
    let section = format!("[cluster]\nround_trip_ms = {round_trip_ms}\nleader_zones = {zones:?}\n");
    for path in cluster.nodes().map(|node| cluster.config(node)) {
        fs::write(&path, fs::read_to_string(&path)?.replacen("[cluster]\n", &section, 1))?;
    }
    Ok(())
}

fn isolate(links: &Links, zone: u16, closed: bool) {
    for other in (1..=NODES).filter(|other| *other != zone) {
        for (from, to) in [(zone, other), (other, zone)] {
            links.change(from, to, |way| way.closed = closed);
        }
    }
}

/// Waits until every node is ready and every leader is on one of the nodes `leaders`, or else on its preferred node.
pub(super) async fn settle(cluster: &Endpoints, leaders: &[u16]) {
    let is_listed = |group: &Value| leaders.iter().any(|node| group["leader"] == *node);
    let is_in_place = |shard: &Value| shard["leader"] == shard["replicas"][0]["node"];
    let settled = || async move {
        let status = cluster.overview(1).await;
        let shards = status["shards"].as_array()?;
        let settled = if leaders.is_empty() {
            shards.iter().all(is_in_place)
        } else {
            shards.iter().all(is_listed) && is_listed(&status["meta"])
        };
        settled.then_some(())
    };
    for _ in 0..2 {
        ready(cluster).await;
        wait::eventually("all leaders are in place", settled).await;
        sleep(SETTLE).await;
    }
}

/// The vote requests of all nodes so far. The nodes of a simulation share one set of metrics.
async fn votes(cluster: &Endpoints) -> u64 {
    let credential = operators::bearer("prometheus");
    let headers = [("authorization", credential.as_str())];
    let response = Http::new(cluster.admin_addr(1)).request(Method::GET, "/metrics", &headers, "").await;
    let text = String::from_utf8_lossy(&response.expect("the node responds").body).into_owned();
    let count = text.lines().find_map(|line| line.strip_prefix(VOTE_REQUESTS)?.trim().parse().ok());
    count.expect("the metric exists from the start")
}
