//! One seed's simulation, inside its process.
//!
//! Owns: building the world, and what is told of its end.
//! Must not know: who wants to know.

use super::Story;
use super::faults::{Director, ready};
use super::world::{BASE_PORT, TURN, World};
use crate::actors::Stage;
use crate::availability_probe::{self, AvailabilityProbe};
use crate::conclusion::Conclusion;
use crate::history::Thread;
use crate::links::{Links, Topology, Way};
use crate::oracle;
use crate::proof;
use crate::run;
use crate::workload::{Actor, Shape};
use messenger_proto::bug_injection::{self, Bug};
use messenger_tests::cluster::{Size, ports};
use metrics_exporter_prometheus::PrometheusBuilder;
use rand::RngExt;
use serde_json::{Value, json};
use std::fs::File;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The number of shards per three nodes. It is small, so that every shard has load.
const SHARDS: std::ops::RangeInclusive<u32> = 1..=4;
/// How long actors rest in the busiest of clusters, in milliseconds; and how often that is doubled in the quietest.
const REST: (u64, u32) = (200, 4);
/// In a long story that is doubled as often as its length was, but for so many times: the busiest hour has in it what eight of the
/// busiest minutes have.
const BUSIER: u32 = 2;
/// Between two messages by which it is felt whether a thread accepts any.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// Messages without which it means nothing.
const LEAST: usize = 50;
/// The longest story in which nothing is any rarer than that.
const SHORT: Duration = Duration::from_mins(1);
/// How often the shortest turn is doubled in the coarsest of clusters.
const COARSEST: u32 = 2;
/// And how often at most it is doubled besides in long stories, in most turns of which little happens.
const COARSER: u32 = 3;

/// Plays a story in a directory that [`super::launch`] has prepared; what came of it.
///
/// # Panics
/// When a node ends by itself, or the cluster does not become whole again.
#[must_use]
pub fn play(home: &Path, story: Story) -> Value {
    settle_metrics();
    // As nodes that are processes do.
    if let Some(bug) = std::env::var(proof::ENV).ok().and_then(|name| Bug::named(&name)) {
        bug_injection::commit(bug);
    }
    let Story { seed, nodes, length, only } = story;
    let mut random = seed.actor(Actor::Director, 0);
    let size = Size { nodes, shards: random.random_range(SHARDS) * u32::from(nodes) / 3 };
    let [delay, jitter] = [2_000, 5_000].map(|most| Duration::from_micros(random.random_range(0..most)));
    let calm = Way::taking(delay, jitter);
    // Other bugs show in a storm than in a calm, and others yet in a long one.
    let calmness = calmest(length);
    let rest =
        Duration::from_millis(REST.0 << random.random_range(calmness.saturating_sub(BUSIER)..=REST.1 + calmness));
    let turn = TURN * (1 << (random.random_range(0..=COARSEST) + calmness.min(COARSER)));
    let rarity = 1 << random.random_range(0..=calmness);
    let (mut world, endpoints) = World::new(home, size, turn);
    let topology = Topology::full(BASE_PORT + ports::PEER_OFFSET);
    let links = Links::on(world.around.runtime(), topology, calm);
    world.page.lay_ways(topology).expect("the machine's page can be written");
    let orders = world.orders.clone();
    let struck = home.join(super::launch::STRUCK);
    let record = world.live(async move {
        ready(&endpoints).await;
        let mut struck = File::create(struck).expect("the directory is writable");
        let tell = |number| writeln!(struck, "{number}").expect("the directory is writable");
        // The search index runs on its own threads in real time, which would make two runs of a seed differ.
        let shape =
            Shape { threads: 3, users: 4, readers: 1, crowd: 3, least: LEAST, rest, readable: false, presence: true };
        let (mut felt, mut calm) = (Vec::new(), Vec::new());
        let strike = async |stage: &Stage, threads: &Arc<[Thread]>| {
            let director =
                Director { endpoints: endpoints.clone(), orders, links, seed, rarity, only, clock: stage.clock };
            let probe = AvailabilityProbe::start(stage, "user-0", threads, PROBE_INTERVAL);
            calm = director.strike(length, &probe, tell).await;
            felt = probe.stop().await;
        };
        let mut record = run::record_while(&endpoints, shape, seed, strike).await;
        (record.waits, record.calm) = (availability_probe::waits(&felt), calm);
        record.sends.extend(felt);
        record
    });
    let mut hasher = DefaultHasher::new();
    format!("{record:?}").hash(&mut hasher);
    let conclusion = Conclusion::of(&record);
    if !conclusion.violations.is_empty() {
        std::fs::write(home.join("record.txt"), format!("{record:#?}\n")).expect("the directory is writable");
    }
    json!({
        "trace": format!("{:016x}", hasher.finish()),
        "seconds": world.now.as_secs_f64(),
        "splits": record.splits,
        "longest_wait": oracle::waits::longest(&record).as_secs_f64(),
        "broken": conclusion.broken(),
        "violations": conclusion.shown(),
        "idle": conclusion.idle,
        "counts": conclusion.counts.iter().map(|(what, count)| json!([what, count])).collect::<Vec<_>>(),
    })
}

/// How often rests may be doubled once more in a story of that length, so that all its time has something in it still.
fn calmest(length: Duration) -> u32 {
    (length.as_secs() / SHORT.as_secs()).checked_ilog2().unwrap_or(0)
}

/// What samples metrics learns once how fast the processor's own clock goes, and for that waits until time has passed: it does
/// so on another thread, where it passes by itself.
pub(super) fn settle_metrics() {
    let settled = std::thread::spawn(|| drop(PrometheusBuilder::new().build_recorder())).join();
    settled.expect("a recorder can be made");
}
