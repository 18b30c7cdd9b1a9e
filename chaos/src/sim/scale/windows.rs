//! Per-node rates in a window of a simulation.
//!
//! Owns: reading all counts before and after the window, and their rates.
//! Must not know: the kinds of calls; it reports whichever labels the nodes register.

use super::{PerNode, Rows, Work};
use crate::sim::recorder::{ByKind, NodeRecorder, Series};
use crate::sim::world::World;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

/// For each name, one count per node.
type Counts = BTreeMap<String, Vec<u64>>;

/// All counts at one moment.
struct Reading {
    calls: Counts,
    bytes: Counts,
    link_bytes: Counts,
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
        let link_bytes = rates(&before.link_bytes, &after.link_bytes, length);
        Ok(Work { calls, bytes: rates(&before.bytes, &after.bytes, length), link_bytes, resources })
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
        let links = nodes().map(|node| world.page.link_io(node)).collect::<io::Result<Vec<_>>>()?;
        let wakeups = world.nodes.values().map(|node| node.part().map_or(0, |part| part.timer_wakeups));
        let resources = [
            ("log_entries_applied", of_nodes(&self.entries)),
            ("timer_wakeups", wakeups.collect()),
            ("peer_socket_writes", sockets.iter().map(|io| io.writes).collect()),
            ("peer_socket_bytes_written", sockets.iter().map(|io| io.bytes).collect()),
            ("keep_alive_writes", links.iter().map(|io| io.keep_alives).collect()),
            ("cross_zone_writes", links.iter().map(|io| io.cross_zone_writes).collect()),
            ("cross_zone_bytes_written", links.iter().map(|io| io.cross_zone_bytes).collect()),
        ];
        Ok(Reading {
            calls: with_total(&self.calls),
            bytes: with_total(&self.bytes),
            link_bytes: with_total(&self.link_bytes),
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
