//! Per-node counts of a simulation.
//!
//! Owns: a metrics recorder that attributes each increment to the node whose turn it is, and the rates of a window.
//! Must not know: the kinds of calls; it reports whichever labels the nodes register.

use super::{PerNode, Rows, Work};
use crate::sim::machine::PARTS;
use crate::sim::part::running;
use crate::sim::world::World;
use messenger_raft::metric_names::{APPLY_ENTRIES, KIND, PEER_CALL_BYTES, PEER_CALLS};
use metrics::{
    Counter, CounterFn, Gauge, Histogram, HistogramFn, Key, KeyName, Metadata, Recorder, SharedString, Unit,
};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// One count for each part of the simulation.
struct Series([AtomicU64; PARTS]);

impl Default for Series {
    fn default() -> Self {
        Self([const { AtomicU64::new(0) }; PARTS])
    }
}

impl Series {
    fn of(&self, node: u16) -> u64 {
        self.0[usize::from(node)].load(Ordering::Relaxed)
    }
}

impl CounterFn for Series {
    fn increment(&self, value: u64) {
        self.0[usize::from(running())].fetch_add(value, Ordering::Relaxed);
    }

    fn absolute(&self, value: u64) {
        self.0[usize::from(running())].fetch_max(value, Ordering::Relaxed);
    }
}

/// Keeps only the sum of the samples.
impl HistogramFn for Series {
    #[allow(clippy::cast_sign_loss, reason = "the samples are numbers of entries")]
    fn record(&self, value: f64) {
        self.increment(value as u64);
    }
}

type ByKind = RefCell<BTreeMap<String, Arc<Series>>>;
/// For each name, one count per node.
type Counts = BTreeMap<String, Vec<u64>>;

/// Records the metrics that the report uses, and discards all others. Both directions of a kind share one series.
#[derive(Default)]
pub(super) struct NodeRecorder {
    calls: ByKind,
    bytes: ByKind,
    entries: Arc<Series>,
}

impl Recorder for NodeRecorder {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        let by_kind = match key.name() {
            PEER_CALLS => &self.calls,
            PEER_CALL_BYTES => &self.bytes,
            _ => return Counter::noop(),
        };
        let kind = key.labels().find(|label| label.key() == KIND).expect("both metrics have a kind");
        Counter::from_arc(Arc::clone(by_kind.borrow_mut().entry(kind.value().to_owned()).or_default()))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
        if key.name() == APPLY_ENTRIES { Histogram::from_arc(Arc::clone(&self.entries)) } else { Histogram::noop() }
    }
}

/// All counts at one moment.
struct Reading {
    calls: Counts,
    bytes: Counts,
    resources: Counts,
    connections: Vec<u64>,
}

impl NodeRecorder {
    /// Runs the simulation for `length`, and returns what the nodes did in that time.
    pub(super) fn window(&self, world: &mut World, length: Duration) -> io::Result<Work> {
        let before = self.read(world)?;
        world.live(async move { tokio::time::sleep(length).await });
        let after = self.read(world)?;
        let mut resources = rates(&before.resources, &after.resources, length);
        resources.insert("open_peer_connections".into(), per_node(&after.connections, 1.0));
        let calls = rates(&before.calls, &after.calls, length);
        Ok(Work { calls, bytes: rates(&before.bytes, &after.bytes, length), resources })
    }

    fn read(&self, world: &World) -> io::Result<Reading> {
        let nodes = || world.nodes.keys().copied();
        let of_nodes = |series: &Series| nodes().map(|node| series.of(node)).collect::<Vec<_>>();
        let with_total = |by_kind: &ByKind| -> Counts {
            let by_kind = by_kind.borrow();
            let total = nodes().map(|node| by_kind.values().map(|series| series.of(node)).sum()).collect();
            let kinds = by_kind.iter().map(|(kind, series)| (kind.clone(), of_nodes(series)));
            kinds.chain([("total".to_owned(), total)]).collect()
        };
        let sockets = nodes().map(|node| world.page.peer_io(node)).collect::<io::Result<Vec<_>>>()?;
        let wakeups = world.nodes.values().map(|node| node.part().map_or(0, |part| part.timer_wakeups));
        let resources = [
            ("log_entries_applied", of_nodes(&self.entries)),
            ("timer_wakeups", wakeups.collect()),
            ("peer_socket_writes", sockets.iter().map(|io| io.writes).collect()),
            ("peer_socket_bytes_written", sockets.iter().map(|io| io.bytes).collect()),
        ];
        Ok(Reading {
            calls: with_total(&self.calls),
            bytes: with_total(&self.bytes),
            resources: resources.map(|(name, counts)| (name.to_owned(), counts)).into(),
            connections: sockets.iter().map(|io| io.open).collect(),
        })
    }
}

fn rates(before: &Counts, after: &Counts, length: Duration) -> Rows {
    let rate = |(name, counts): (&String, &Vec<u64>)| {
        let added: Vec<u64> = counts.iter().zip(&before[name]).map(|(after, before)| after - before).collect();
        (name.clone(), per_node(&added, length.as_secs_f64()))
    };
    after.iter().map(rate).filter(|(_, rate)| rate.busiest > 0.0).collect()
}

#[allow(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn per_node(counts: &[u64], divisor: f64) -> PerNode {
    let (sum, most) = (counts.iter().sum::<u64>(), counts.iter().copied().max().unwrap_or_default());
    PerNode { mean: sum as f64 / counts.len() as f64 / divisor, busiest: most as f64 / divisor }
}
