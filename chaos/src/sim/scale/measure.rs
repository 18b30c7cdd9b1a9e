//! The course of one simulation of `scale`: start, an idle window, a loaded window, and the optional faults.
//!
//! Owns: the cluster's configuration, and when each step begins.
//! Must not know: what clients send (see [`super::load`]), or how work is counted.
//! Invariants: no status request runs during a window, because it would add calls to every node.

use super::load::{Clients, PERIOD};
use super::{Figures, Setup, Work, outages};
use crate::links::{Links, Topology, Way};
use crate::sim::faults::ready;
use crate::sim::play::settle_metrics;
use crate::sim::recorder::NodeRecorder;
use crate::sim::world::{TURN, World};
use messenger_base::config::{Config, ConfigError, Overrides, RateLimitsConfig};
use messenger_tests::cluster::{Endpoints, Size};
use serde_json::Value;
use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const SHARDS_PER_NODE: u32 = 2;
const ZONES: u16 = 3;
/// The peer port of node 1. The usual layout has too few ports for a large cluster and its proxies.
const PEER_PORT: u16 = 10_001;
/// Long enough for delayed acknowledgements to be written, and then for groups to become quiescent.
const QUIET_AFTER: Duration = Duration::from_secs(12);
/// Long enough for unused links to close as well. They stay open longer in clusters of more than 12 nodes.
const LINKS_CLOSED_AFTER: Duration = Duration::from_secs(50);
/// How long leaders may take to move into place, in seconds.
const SETTLE_SECONDS_MAX: u32 = 120;
/// The meta group starts with every node as a voter, and then shrinks to this many.
const META_VOTERS_MAX: usize = 5;

/// Runs the simulation in a directory that the launcher has prepared.
pub(super) fn measure(home: &Path, nodes: u16, setup: Setup) -> io::Result<Figures> {
    settle_metrics();
    let recorder = NodeRecorder::default();
    let _recording = metrics::set_default_local_recorder(&recorder);
    let (mut world, cluster) = World::new(home, Size { nodes, shards: SHARDS_PER_NODE * u32::from(nodes) }, TURN);
    for node in world.nodes.values_mut() {
        node.load = configuration;
    }
    let topology = Topology { peers: PEER_PORT, nodes, proxied: if setup.faults { outages::VICTIM } else { 0 } };
    let links = Links::on(world.around.runtime(), topology, Way::default());
    world.page.lay_ways(topology)?;
    world.page.set_zones(ZONES)?;

    let endpoints = Arc::clone(&cluster);
    let clients = world.live(async move {
        settle(&endpoints).await;
        let clients = Clients::connect(&endpoints, setup).await;
        sleep(if setup.every_shard { QUIET_AFTER } else { LINKS_CLOSED_AFTER }).await;
        clients
    });
    let length = Duration::from_secs(setup.seconds.into());
    let idle = recorder.window(&mut world, length)?;
    let clients = world.live(async move {
        clients.start();
        sleep(PERIOD).await;
        clients
    });
    let loaded = recorder.window(&mut world, length)?;
    let (orders, per_message) = (world.orders.clone(), per_message(&idle, &loaded, setup));
    Ok(world.live(async move {
        let frames = clients.verify().await;
        let longest_wait_ms =
            if setup.faults { outages::measure(&cluster, &clients, &links, &orders).await } else { BTreeMap::new() };
        Figures { nodes, idle, loaded, per_message, frames, longest_wait_ms }
    }))
}

/// The traffic that the load adds for each message, including its typing frame, its receipts and its share of the visits.
fn per_message(idle: &Work, loaded: &Work, setup: Setup) -> BTreeMap<String, f64> {
    let messages_per_second = f64::from(setup.users) / PERIOD.as_secs_f64();
    let added = |name: &str| {
        let rate = |work: &Work| work.resources.get(name).map_or(0.0, |rate| rate.mean);
        (name.to_owned(), (rate(loaded) - rate(idle)) / messages_per_second)
    };
    ["peer_socket_writes", "peer_socket_bytes_written", "cross_zone_bytes_written"].map(added).into()
}

/// Starts a cluster of any size without rate limits, and waits until it has settled.
pub(in crate::sim) fn start_large(home: &Path, size: Size) -> io::Result<(World, Arc<Endpoints>)> {
    let (mut world, cluster) = World::new(home, size, TURN);
    for node in world.nodes.values_mut() {
        node.load = unvalidated;
    }
    world.page.lay_ways(Topology { peers: PEER_PORT, nodes: size.nodes, proxied: 0 })?;
    let endpoints = Arc::clone(&cluster);
    world.live(async move { settle(&endpoints).await });
    Ok((world, cluster))
}

/// Reads a node's file without validation, which allows only nine initial nodes. Joining the others would take far longer.
fn unvalidated(file: &Path) -> Result<Config, ConfigError> {
    let mut config = Config::read(file, &Overrides::default())?;
    for (peer, index) in config.cluster.nodes.iter_mut().zip(0..) {
        peer.zone = format!("zone-{}", index % ZONES + 1);
        peer.peer_addr = SocketAddr::from((Ipv4Addr::LOCALHOST, PEER_PORT + index)).into();
    }
    Ok(config)
}

/// As [`unvalidated`], with the default rate limits.
fn configuration(file: &Path) -> Result<Config, ConfigError> {
    let mut config = unvalidated(file)?;
    let mut limits = RateLimitsConfig::default();
    // All simulated clients have the same address, so its usage would grow with the cluster.
    for class in [&mut limits.sends, &mut limits.writes, &mut limits.reads, &mut limits.threads] {
        class.per_address = 0;
    }
    config.rate_limits = limits;
    Ok(config)
}

/// Waits until every node is ready, every leader is in place and the meta group has its final voters. Returns the status.
pub(in crate::sim) async fn settle(cluster: &Endpoints) -> Value {
    let is_in_place = |shard: &Value| shard["leader"] == shard["replicas"][0]["node"];
    let voters = |replicas: &[Value]| replicas.iter().filter(|replica| replica["role"] != "learner").count();
    for _ in 0..SETTLE_SECONDS_MAX {
        sleep(Duration::from_secs(1)).await;
        ready(cluster).await;
        let status = cluster.overview(1).await;
        if status["shards"].as_array().is_some_and(|shards| shards.iter().all(is_in_place))
            && status["meta"]["replicas"].as_array().is_some_and(|replicas| voters(replicas) <= META_VOTERS_MAX)
        {
            return status;
        }
    }
    panic!("the cluster did not settle within {SETTLE_SECONDS_MAX} s: {}", cluster.overview(1).await);
}
