//! Tests of the queue in front of a model of a node, with generated arrivals.

use super::super::queue::{Arrival, Grant, Priority, Queue, Request, Ticket};
use super::super::window::{Sample, Window};
use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::time::Duration;

const MS: Duration = Duration::from_millis(1);
const DEADLINE: Duration = Duration::from_secs(5);

/// Users who together offer `rate` requests per second, whatever the responses.
#[derive(Clone, Copy)]
struct Crowd {
    priority: Priority,
    users: u64,
    rate: u64,
    /// Their shard has no leader.
    is_stuck: bool,
    tenant: Option<NonZeroU64>,
}

fn senders(users: u64, rate: u64) -> Crowd {
    Crowd { priority: Priority::Send, users, rate, is_stuck: false, tenant: None }
}

/// Senders in the tenant with this number.
fn tenant_senders(tenant: u64, users: u64, rate: u64) -> Crowd {
    Crowd { tenant: NonZeroU64::new(tenant.wrapping_mul(0x9e37_79b9_7f4a_7c15)), ..senders(users, rate) }
}

#[derive(Debug, Clone, Copy, Default)]
struct Outcome {
    served: u64,
    rejected: u64,
    rejected_at_once: u64,
    slowest: Duration,
}

/// The crowd of a request, and its time of arrival.
type Origin = (usize, Duration);

/// A node that serves `capacity` requests per second in their order, and none faster than `latency`.
struct Node {
    queue: Queue<Origin>,
    capacity: u64,
    latency: Duration,
    now: Duration,
    seed: u64,
    waiting: VecDeque<(Duration, Ticket)>,
    /// The requests that are being served, and those that are stuck.
    running: [VecDeque<(Origin, Grant)>; 2],
}

impl Node {
    fn new(capacity: u64, latency: Duration, seed: u64) -> Self {
        let (waiting, running) = Default::default();
        Self { queue: Queue::new(2), capacity, latency, now: Duration::ZERO, seed, waiting, running }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.seed >> 33) % bound
    }

    fn run<const N: usize>(&mut self, crowds: [Crowd; N], seconds: u64) -> [Outcome; N] {
        let mut outcomes = [Outcome::default(); N];
        for tick in 0..seconds * 1_000 {
            self.now += MS;
            let now = self.now;
            for (index, crowd) in crowds.iter().enumerate() {
                for _ in 0..(crowd.rate + self.below(1_000)) / 1_000 {
                    let client = 1 + index as u64 * 100_000 + self.below(crowd.users);
                    match self.queue.arrive(
                        Request { priority: crowd.priority, client, tenant: crowd.tenant, count: 1, is_paced: false },
                        now,
                        || (index, now),
                    ) {
                        Arrival::Started(grant) => {
                            self.running[usize::from(crowd.is_stuck)].push_back(((index, now), grant));
                        }
                        Arrival::Waiting(ticket) => self.waiting.push_back((now + crowd.priority.wait_max(), ticket)),
                        Arrival::Rejected => {
                            outcomes[index].rejected += 1;
                            outcomes[index].rejected_at_once += 1;
                        }
                    }
                }
            }
            for _ in tick * self.capacity / 1_000..(tick + 1) * self.capacity / 1_000 {
                let done = self.running[0].pop_front_if(|(_, grant)| grant.at + self.latency <= now);
                let Some(((index, arrived), grant)) = done else { break };
                self.queue.finish(grant, true, now);
                outcomes[index].served += 1;
                outcomes[index].slowest = outcomes[index].slowest.max(now.saturating_sub(arrived));
            }
            while let Some((_, grant)) = self.running[1].pop_front_if(|(_, grant)| grant.at + DEADLINE <= now) {
                self.queue.finish(grant, true, now);
            }
            while let Some((_, ticket)) = self.waiting.pop_front_if(|(until, _)| *until <= now) {
                if let Some((_, (index, _))) = self.queue.time_out(ticket, now) {
                    outcomes[index].rejected += 1;
                }
            }
            while let Some((origin, grant)) = self.queue.decide(now) {
                match grant {
                    Some(grant) => self.running[usize::from(crowds[origin.0].is_stuck)].push_back((origin, grant)),
                    None => outcomes[origin.0].rejected += 1,
                }
            }
        }
        outcomes
    }
}

#[test]
fn overload_costs_only_the_heavy_users_and_ends_with_their_load() {
    for seed in 0..12 {
        let mut node = Node::new(0, MS, seed);
        (node.capacity, node.latency) = (200 + node.below(800), MS * (1 + node.below(300) as u32));
        let (capacity, users, factor) = (node.capacity, 1 + node.below(20), 2 + node.below(2));
        let priority = if seed % 2 == 0 { Priority::Send } else { Priority::Read };
        let crowds = |rate| {
            [
                Crowd { priority, ..senders(users, rate) },
                senders(30, 15),
                Crowd { priority: Priority::Read, ..senders(30, 5) },
            ]
        };
        assert_eq!(node.run(crowds(capacity / 2), 3).map(|outcome| outcome.rejected), [0; 3], "seed {seed}");
        let [_, quiet, _] = node.run(crowds(capacity * factor), 10);
        assert!(quiet.rejected == 0 && quiet.slowest < DEADLINE, "seed {seed}: {quiet:?}");
        let all @ [heavy, quiet, readers] = node.run(crowds(capacity * factor), 10);
        assert!(heavy.served + quiet.served + readers.served > capacity * 10 * 95 / 100, "seed {seed}: {all:?}");
        assert!(
            quiet.rejected + readers.rejected == 0 && quiet.slowest < node.latency + 700 * MS,
            "seed {seed}: {all:?}"
        );
        assert!(heavy.rejected_at_once > heavy.rejected / 2, "seed {seed}: {all:?}");
        node.run(crowds(capacity / 2), 3);
        assert_eq!(node.run(crowds(capacity / 2), 3).map(|outcome| outcome.rejected), [0; 3], "seed {seed}");
    }
}

#[test]
fn quiet_users_succeed_beside_many_busy_users() {
    let [busy, quiet] = Node::new(1_000, MS, 1).run([senders(500, 2_000), senders(100, 20)], 30);
    assert!(busy.served > 28_000 && quiet.rejected * 100 < quiet.served, "{busy:?} {quiet:?}");
}

#[test]
fn a_tenant_that_offers_twice_the_capacity_through_many_users_does_not_displace_another() {
    // Each user of the other tenant sends less, as much, or far more than each of the 1,000.
    for (seed, users, rate) in [(1, 100, 20), (2, 100, 200), (3, 5, 100), (4, 1, 300)] {
        let crowds = [tenant_senders(1, 1_000, 2_000), tenant_senders(2, users, rate)];
        let all @ [busy, other] = Node::new(1_000, MS, seed).run(crowds, 30);
        assert!(other.rejected * 100 < other.served, "{users} users: {all:?}");
        assert!(busy.served + other.served > 28_000, "{users} users: {all:?}");
    }
}

#[test]
fn a_busy_tenant_does_not_displace_a_user_outside_tenants() {
    let [_, outsider] = Node::new(1_000, MS, 1).run([tenant_senders(1, 1_000, 2_000), senders(1, 100)], 30);
    assert!(outsider.rejected * 100 < outsider.served, "{outsider:?}");
}

#[test]
fn a_lone_tenant_can_use_the_whole_node() {
    assert_eq!(Node::new(1_000, MS, 1).run([tenant_senders(1, 1_000, 950)], 20)[0].rejected, 0);
    assert!(Node::new(1_000, MS, 1).run([tenant_senders(1, 1_000, 2_000)], 20)[0].served > 19_000);
}

#[test]
fn heavy_users_do_not_displace_the_quiet_users_of_their_own_tenant() {
    for heavy_users in [1, 10] {
        let crowds = [tenant_senders(1, heavy_users, 2_000), tenant_senders(1, 200, 100)];
        let [_, quiet] = Node::new(1_000, MS, 1).run(crowds, 30);
        assert!(quiet.rejected * 100 < quiet.served, "{heavy_users} heavy users: {quiet:?}");
    }
}

#[test]
fn among_equal_users_reads_are_rejected_before_sends() {
    let readers = Crowd { priority: Priority::Read, ..senders(5_000, 1_300) };
    let [sends, reads] = Node::new(1_000, MS, 1).run([senders(5_000, 700), readers], 30);
    assert!(sends.rejected * 20 < sends.served && reads.rejected > 20_000, "{sends:?} {reads:?}");
}

#[test]
fn slow_disks_and_distance_cause_no_rejection() {
    for latency in [100, 400, 900] {
        let [outcome] = Node::new(1_000, latency * MS, 1).run([senders(100, 900)], 30);
        assert_eq!(outcome.rejected, 0, "{latency} ms");
    }
}

#[test]
fn a_node_recovers_its_throughput_after_its_disk_becomes_slow() {
    let mut node = Node::new(1_000, MS, 1);
    node.run([senders(100, 700)], 5);
    node.latency = 700 * MS;
    node.run([senders(100, 700)], 30);
    assert_eq!(node.run([senders(100, 700)], 10)[0].rejected, 0);
}

#[test]
fn a_pause_causes_no_rejection() {
    let mut node = Node::new(0, MS, 1);
    for (capacity, seconds) in [(1_000, 5), (0, 2), (1_000, 5), (0, 1), (1_000, 5)] {
        node.capacity = capacity;
        assert_eq!(node.run([senders(100, 400)], seconds)[0].rejected, 0);
    }
}

#[test]
fn a_shard_without_a_leader_delays_no_other_request() {
    let stuck = Crowd { is_stuck: true, ..senders(100, 600) };
    let [healthy, _] = Node::new(1_000, MS, 1).run([senders(100, 300), stuck], 30);
    assert!(healthy.rejected == 0 && healthy.slowest < 10 * MS, "{healthy:?}");
}

#[test]
fn a_lasting_wait_for_a_thread_rejects_heavy_users_but_one_pause_does_not() {
    let mut queue = Queue::new(2);
    let [heavy, quiet] =
        [1, 2].map(|client| Request { priority: Priority::Send, client, tenant: None, count: 1, is_paced: false });
    let mut now = Duration::ZERO;
    for (wait_ms, is_rejected) in
        [(2_000, false), (1, false), (400, false), (400, false), (400, true), (1, false), (200, true)]
    {
        for _ in 0..100 {
            assert!(matches!(queue.arrive(heavy, now, || ()), Arrival::Started(_)));
            queue.starts_probe(1, now);
        }
        now += wait_ms * MS;
        assert_eq!([heavy, quiet].map(|request| queue.rejects(request, false, now)), [is_rejected, false], "{now:?}");
        assert!(!queue.rejects(Request { is_paced: true, ..heavy }, false, now), "a socket is slowed instead");
        queue.lag.end_probe(now);
    }
}

#[test]
fn busy_threads_are_not_measured_as_latency_without_load() {
    let mut node = Node::new(50, MS, 1);
    node.queue.window.lag = 50 * MS;
    let crowds = [senders(10, 100), senders(30, 10)];
    node.run(crowds, 15);
    let [busy, quiet] = node.run(crowds, 20);
    assert!(
        busy.served + quiet.served > 950 && quiet.rejected == 0 && quiet.slowest < 1_000 * MS,
        "{busy:?} {quiet:?}"
    );
}

#[test]
fn a_backlog_before_the_handlers_limits_the_running_requests() {
    for (lag_ms, is_limited) in [(100, false), (400, true)] {
        let mut window = Window::default();
        window.lag = lag_ms * MS;
        for tick in 1..=10 {
            window.record(Sample { count: 64, took: 300 * MS, running: 128 }, 128, tick * 100 * MS);
        }
        assert_eq!(window.limit(1_000 * MS).is_finite(), is_limited, "{lag_ms} ms");
    }
}
