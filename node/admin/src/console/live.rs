//! Live rates and latency percentiles of the cluster.
//!
//! Owns: rates and percentiles between two moments, over all nodes.
//! Must not know: how nodes are asked, what time it is.
//! Invariants: a pure rule. Each node's counts are held against its own clock, so that a late answer changes no rate; one
//! that started anew counts from there. Percentiles are of all nodes' messages together, never a mean of percentiles.

use messenger_base::operator_api::{Live, NodeLive, ShardRow, ThreadRow};
use messenger_proto::ids::NodeId;
use messenger_proto::node_stats::NodeStats;
use messenger_proto::slot::Slot;
use std::collections::BTreeMap;

/// Busy threads that are shown.
const THREADS: usize = 12;

/// What all nodes that answered said at a moment.
pub(super) type Sample = BTreeMap<NodeId, NodeStats>;

/// Microseconds, and how many messages took about as long.
type Steps = BTreeMap<u64, u64>;

/// What a node did in between.
struct Between {
    ms: u64,
    requests: u64,
    failed: u64,
    file_bytes: u64,
    file_errors: u64,
    sends: Steps,
}

impl Between {
    /// From a moment, if the node was there then, to another.
    fn of(then: Option<&NodeStats>, now: &NodeStats) -> Option<Self> {
        let before = then?;
        // One that started anew has counted from nothing.
        let before = (before.up_ms <= now.up_ms).then_some(before);
        let less = |now: u64, of: fn(&NodeStats) -> u64| now.saturating_sub(before.map_or(0, of));
        let mut sends: Steps = now.sends.iter().map(|took| (took.us, took.count)).collect();
        for took in before.into_iter().flat_map(|before| &before.sends) {
            sends.entry(took.us).and_modify(|count| *count = count.saturating_sub(took.count));
        }
        let ms = less(now.up_ms, |before| before.up_ms);
        let (requests, failed) =
            (less(now.requests, |before| before.requests), less(now.failed, |before| before.failed));
        let (file_bytes, file_errors) =
            (less(now.file_bytes, |before| before.file_bytes), less(now.file_errors, |before| before.file_errors));
        (ms > 0).then_some(Self { ms, requests, failed, file_bytes, file_errors, sends })
    }

    fn per_second(&self, count: u64) -> f64 {
        number(count) * 1_000.0 / number(self.ms)
    }

    fn sent(&self) -> u64 {
        self.sends.values().sum()
    }
}

#[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
fn number(value: u64) -> f64 {
    value as f64
}

/// Within how many milliseconds so many of a thousand messages were taken.
fn within(steps: &Steps, of_thousand: u64) -> Option<f64> {
    let wanted = (steps.values().sum::<u64>() * of_thousand).div_ceil(1_000).max(1);
    let mut seen = 0;
    let step = steps.iter().find(|(_, count)| {
        seen += **count;
        seen >= wanted
    });
    step.map(|(us, _)| number(*us) / 1_000.0)
}

/// What goes on in the cluster and at each node.
pub(super) fn live(then: &Sample, now: &Sample) -> (Live, Vec<NodeLive>) {
    let mut all = Live { devices: now.values().map(|stats| stats.devices).sum(), ..Live::default() };
    let (mut steps, mut nodes) = (Steps::new(), Vec::new());
    for (node, stats) in now {
        let between = Between::of(then.get(node), stats);
        let sends_per_s = between.as_ref().map_or(0.0, |between| between.per_second(between.sent()));
        nodes.push(NodeLive { id: node.0, sends_per_s, disk_free_bytes: stats.disk_free_bytes });
        let Some(between) = between else { continue };
        all.over_s = all.over_s.max(number(between.ms) / 1_000.0);
        all.sends_per_s += sends_per_s;
        all.requests_per_s += between.per_second(between.requests);
        all.failed_per_s += between.per_second(between.failed);
        all.file_bytes_per_s += between.per_second(between.file_bytes);
        all.file_errors_per_s += between.per_second(between.file_errors);
        for (us, count) in between.sends {
            *steps.entry(us).or_default() += count;
        }
    }
    (all.p50_ms, all.p99_ms) = (within(&steps, 500), within(&steps, 990));
    (all, nodes)
}

/// Where the most is said: what a thread's messages came to at each node, added up.
pub(super) fn threads(now: &Sample, shards: &[ShardRow]) -> Vec<ThreadRow> {
    let mut sums = BTreeMap::new();
    for busy in now.values().flat_map(|stats| &stats.threads) {
        *sums.entry(busy.thread).or_insert(0_u64) += busy.hourly;
    }
    let mut all: Vec<_> = sums.into_iter().collect();
    all.sort_by(|(a, more), (b, less)| less.cmp(more).then(a.cmp(b)));
    let row = |(thread, hourly): (messenger_proto::ids::ThreadId, u64)| {
        let slot = Slot::of_thread(thread).get();
        let shard = shards.iter().find(|shard| (shard.slots[0]..=shard.slots[1]).contains(&slot))?;
        Some(ThreadRow { thread_id: thread.to_string(), shard: shard.id, per_minute: number(hourly) / 60.0 })
    };
    all.into_iter().take(THREADS).filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::ThreadId;
    use messenger_proto::node_stats::{BusyThread, Took};

    fn stats(up_ms: u64, sends: &[(u64, u64)]) -> NodeStats {
        NodeStats {
            up_ms,
            requests: up_ms,
            failed: up_ms / 100,
            devices: 2,
            disk_free_bytes: None,
            certificates: vec![],
            sends: sends.iter().map(|(us, count)| Took { us: *us, count: *count }).collect(),
            threads: vec![BusyThread { thread: ThreadId([1; 16]), hourly: 120 }],
            file_bytes: 10 * up_ms,
            file_errors: 0,
        }
    }

    #[test]
    fn percentiles_are_of_all_messages_together_and_rates_of_each_node_s_own_time() {
        let then = Sample::from([(NodeId(1), stats(1_000, &[(3_000, 7)])), (NodeId(2), stats(9_000, &[(90_000, 5)]))]);
        let now = Sample::from([
            (NodeId(1), stats(3_000, &[(3_000, 104), (4_000, 1)])),
            // It started anew.
            (NodeId(2), stats(500, &[(90_000, 2)])),
            (NodeId(3), stats(70_000, &[(1, 1_000_000)])),
        ]);
        let (live, nodes) = live(&then, &now);
        assert_eq!((live.p50_ms, live.p99_ms), (Some(3.0), Some(90.0)), "97, 1 and 2 messages");
        assert_eq!((live.sends_per_s, live.requests_per_s, live.over_s), (53.0, 2_000.0, 2.0));
        assert_eq!(nodes.iter().map(|node| node.sends_per_s).collect::<Vec<_>>(), [49.0, 4.0, 0.0]);
        assert_eq!(live.devices, 6);
        assert_eq!((live.file_bytes_per_s, live.file_errors_per_s), (20_000.0, 0.0));
        assert_eq!(super::live(&Sample::new(), &now).0, Live { devices: 6, ..Live::default() }, "of a first look");
        let slot = Slot::of_thread(ThreadId([1; 16])).get();
        let shard = |id, slots| ShardRow { id, slots, bytes: None, leader: None, replicas: vec![] };
        let threads = threads(&now, &[shard(0, [0, slot - 1]), shard(1, [slot + 1, 16_383]), shard(2, [slot, slot])]);
        assert_eq!((threads.len(), threads[0].shard, threads[0].per_minute), (1, 2, 6.0));
    }
}
