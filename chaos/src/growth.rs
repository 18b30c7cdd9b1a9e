//! `messenger-chaos grow`: real processes grow from three nodes under load, lose a zone, and recover.
//!
//! Owns: these steps, and the periods in which threads must be available.
//! Must not know: the workload or the invariants.
//! Invariants: clients know every node's address from the start, so they use a node as soon as it has joined.

use crate::actors::Stage;
use crate::availability_probe::{self, AvailabilityProbe};
use crate::history::{Clock, Record, Span, Thread, Tick};
use crate::report::Verdict;
use crate::workload::{Seed, Shape};
use crate::{conclusion, oracle, run, testbed};
use messenger_tests::cluster::placement::is_settled;
use messenger_tests::cluster::{Cluster, Size};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The cluster starts with one node in each zone.
const ZONES: u16 = 3;
const SECOND: Duration = Duration::from_secs(1);
/// A load that leaves two cores enough capacity for 16 unoptimized nodes.
const SHAPE: Shape =
    Shape { threads: 4, users: 3, readers: 1, crowd: 2, least: 50, rest: SECOND, readable: true, presence: true };
/// How long the zone is down. Its connection leases expire, and its users are reported offline.
const OUTAGE: Duration = Duration::from_secs(30);
const SPREAD_WITHIN: Duration = Duration::from_mins(5);

/// Runs the test, prints its result, and saves the nodes' logs.
#[must_use]
pub fn run(nodes: u16, seed: Seed, logs: &Path) -> Verdict {
    let start = || Cluster::start(Size { nodes: ZONES, shards: nodes.into() });
    let result = testbed::visit_any(
        start,
        |cluster| cluster,
        logs,
        async |cluster| {
            let record = record(cluster, nodes, seed).await;
            println!("longest unavailability of a thread: {:.1} s", oracle::waits::longest(&record).as_secs_f64());
            conclusion::conclude(&record);
        },
    );
    if result.is_ok() {
        println!("all invariants held");
        return Verdict::Kept;
    }
    println!("the test failed; the nodes' logs are in {}", logs.display());
    Verdict::Broken
}

fn zone_of(node: u16) -> u16 {
    (node - 1) % ZONES + 1
}

async fn record(cluster: &Cluster, nodes: u16, seed: Seed) -> Record {
    let joining: Vec<u16> = (ZONES + 1..=nodes).map(|node| cluster.add(&format!("zone-{}", zone_of(node)))).collect();
    let mut probed = Vec::new();
    let steps = async |stage: &Stage, threads: &Arc<[Thread]>| {
        let probe = AvailabilityProbe::start(stage, "user-0", threads, SECOND);
        for node in joining {
            cluster.start_joining(node, 1);
            cluster.wait_node_ready(node);
        }
        report(stage.clock, &format!("{nodes} nodes are ready"));
        spread(cluster).await;
        lose_zone(cluster, stage.clock).await;
        probed = probe.stop().await;
    };
    let mut record = run::record_while(cluster.endpoints(), SHAPE, seed, steps).await;
    // Every shard keeps a majority throughout.
    record.calm = vec![Span { from: Tick::default(), to: Tick(u64::MAX) }];
    record.waits = availability_probe::waits(&probed);
    record.sends.extend(probed);
    record
}

/// Waits until no shard moves and every node has a replica.
async fn spread(cluster: &Cluster) {
    let deadline = Instant::now() + SPREAD_WITHIN;
    loop {
        let status = cluster.overview(1).await;
        let used: BTreeSet<u16> = run::replicas(&status).iter().map(|replica| replica.node).collect();
        if is_settled(&status) && used.len() == cluster.nodes().count() {
            return;
        }
        assert!(Instant::now() < deadline, "the replicas have not spread: {status}");
        sleep(SECOND).await;
    }
}

async fn lose_zone(cluster: &Cluster, clock: Clock) {
    let lost: Vec<u16> = cluster.nodes().filter(|node| zone_of(*node) == 1).collect();
    report(clock, &format!("the replicas have spread; killing nodes {lost:?}"));
    for node in &lost {
        cluster.strike(*node);
    }
    sleep(OUTAGE).await;
    for node in lost {
        cluster.wait_gone(node);
        cluster.start_node(node);
    }
    cluster.wait_ready();
    spread(cluster).await;
    report(clock, "the zone has recovered; reading all data from every node");
}

fn report(clock: Clock, what: &str) {
    println!("{:>7.1} s  {what}", clock.now().seconds());
}
