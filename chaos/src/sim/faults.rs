//! Fault schedule of a simulation.
//!
//! Owns: drawing what strikes, whom and for how long, and making all well again.
//! Must not know: what the load is, or what it should survive.
//! Invariants: whoever is struck is well again before the end; one fault in three begins while another one lasts; what a fault
//! is depends on the seed and its number alone, so that others can be left out.

use super::guest;
use super::node_health::NodeHealth;
use super::world::{Order, Orders};
use crate::availability_probe::AvailabilityProbe;
use crate::faults::{Cut, break_ways, pause};
use crate::history::{Clock, Span};
use crate::links::{self, Links};
use crate::shrink::Chosen;
use crate::workload::{Actor, Seed};
use http::Method;
use messenger_tests::cluster::Endpoints;
use messenger_tests::http::Http;
use messenger_tests::wait;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::index::sample;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

/// Between two faults where they are least rare, in milliseconds.
const REST: std::ops::Range<u64> = 200..4_000;
/// How long one lasts, in milliseconds.
const LASTING: std::ops::Range<u64> = 50..12_000;
/// The length of a partition into two groups, in milliseconds. The longer ones outlast connection leases.
const PARTITION: std::ops::Range<u64> = 5_000..30_000;
/// How long after one it is felt whether threads accept messages, if the next one leaves as much time.
const FELT: Duration = Duration::from_secs(8);
/// How often the next one waits until the cluster is whole.
const PATIENT: f64 = 0.67;
/// The ways between nodes may be cut like this.
const CUTS: [Cut; 6] = [Cut::Apart, Cut::Deaf, Cut::Mute, Cut::OneWay, Cut::Slow, Cut::Forgotten];
/// A shard splits near the start of every fault whose number is a multiple of this, unless a split is still in progress.
const SPLIT_EVERY: usize = 3;
/// A split is requested up to this long before or after its fault starts, in milliseconds.
const SPLIT_OFFSET: u64 = 600;
/// No more shards split once the cluster has this many, so that long simulations stay fast.
const SHARDS_MAX: usize = 16;
/// A node joins before every fourth fault, unless the previous guest is still there.
const GUEST_EVERY: usize = 4;
const SECOND: i64 = 1_000_000_000;

/// Whoever has things go wrong.
pub struct Director {
    /// The ways to nodes.
    pub endpoints: std::sync::Arc<Endpoints>,
    /// How nodes are struck.
    pub orders: Orders,
    /// How what is between them is.
    pub links: Links,
    /// What faults follow from.
    pub seed: Seed,
    /// How many times as long it is between two.
    pub rarity: u64,
    /// Those that strike, if not all do.
    pub only: Option<Chosen>,
    /// The run's clock.
    pub clock: Clock,
}

impl Director {
    fn say(&self, what: &str) {
        println!("{:>9.3} s  {what}", self.clock.now().seconds());
    }

    /// Strikes until some time has passed, and then makes all well again; tells the number of each fault as it begins. Returns
    /// the times in which most nodes were well, and nothing changed.
    pub async fn strike(&self, length: Duration, probe: &AvailabilityProbe, mut tell: impl FnMut(usize)) -> Vec<Span> {
        let end = Instant::now() + length;
        let mut health = NodeHealth::new(self.clock);
        let mut numbers = self.numbers();
        let (mut split, mut visit) = (None, None);
        while Instant::now() < end {
            let Some(number) = numbers.next() else { break };
            tell(number);
            let mut random = self.seed.actor(Actor::Fault, number + 1);
            // Whoever is gone is not gone for minutes: clients would give up.
            let rarity = if health.is_complete() { self.rarity } else { 1 };
            let rest = Duration::from_millis(random.random_range(REST.start * rarity..REST.end * rarity));
            if number.is_multiple_of(SPLIT_EVERY) && split.as_ref().is_none_or(JoinHandle::is_finished) {
                finish(split.replace(self.split_near(number, rest))).await;
            }
            if number % GUEST_EVERY == 1
                && self.highest() < links::NODES
                && visit.as_ref().is_none_or(JoinHandle::is_finished)
            {
                let next = tokio::spawn(guest::visit(self.endpoints.clone(), self.orders.clone(), self.clock));
                finish(visit.replace(next)).await;
            }
            sleep(rest.min(FELT)).await;
            probe.rest();
            sleep(rest.saturating_sub(FELT)).await;
            probe.go_on();
            self.blow(&mut health, &mut random).await;
            if random.random_bool(PATIENT) {
                self.start(&mut health);
                ready(&self.endpoints).await;
            }
        }
        self.start(&mut health);
        ready(&self.endpoints).await;
        finish(split).await;
        finish(visit).await;
        health.calm()
    }

    /// The highest node number, including guests.
    fn highest(&self) -> u16 {
        self.endpoints.size().nodes + self.endpoints.added()
    }

    /// Separates half of the initial nodes from the others.
    async fn partition(&self, all: &[u16], health: &mut NodeHealth, random: &mut StdRng) {
        let group: Vec<u16> = sample(random, all.len(), all.len() / 2).iter().map(|index| all[index]).collect();
        let others: Vec<u16> = (1..=links::NODES).filter(|other| !group.contains(other)).collect();
        self.say(&format!("nodes {group:?} are partitioned from the others"));
        for node in &group {
            break_ways(&self.links, *node, &others, Cut::Apart, random);
        }
        health.strike(group);
        pause(random, PARTITION).await;
        self.links.mend();
    }

    /// Splits a random shard in the background, shortly before or after the fault that starts in `rest`.
    fn split_near(&self, number: usize, rest: Duration) -> JoinHandle<()> {
        let mut random = self.seed.actor(Actor::Splitter, number);
        let delay = rest + Duration::from_millis(random.random_range(0..2 * SPLIT_OFFSET));
        let (endpoints, clock) = (self.endpoints.clone(), self.clock);
        tokio::spawn(async move {
            sleep(delay.saturating_sub(Duration::from_millis(SPLIT_OFFSET))).await;
            let table = endpoints.slot_table().await;
            let shards: Vec<_> = table.shards().collect();
            let shard = shards[random.random_range(0..shards.len())];
            if shards.len() < SHARDS_MAX && table.slots_of(shard).len() > 1 {
                println!("{:>9.3} s  shard {shard} starts to split", clock.now().seconds());
                let child = endpoints.split(shard.0).await;
                println!("{:>9.3} s  shard {shard} has split off shard {child}", clock.now().seconds());
            }
        })
    }

    fn numbers(&self) -> Box<dyn Iterator<Item = usize> + '_> {
        match &self.only {
            Some(Chosen(only)) => Box::new(only.iter().copied()),
            None => Box::new(0..),
        }
    }

    async fn blow(&self, health: &mut NodeHealth, random: &mut StdRng) {
        let all: Vec<u16> = self.endpoints.nodes().collect();
        let node = all[random.random_range(0..all.len())];
        match random.random_range(0..12) {
            0..=3 => self.fail_power(&all, node, health, random).await,
            4 => {
                self.say(&format!("node {node} stands still"));
                health.strike(Some(node));
                self.orders.give(node, Order::Stand(true));
                pause(random, LASTING).await;
                self.orders.give(node, Order::Stand(false));
            }
            5 => {
                let sync = Duration::from_millis(random.random_range(10..3_000));
                self.say(&format!("syncs of node {node} take {sync:?}"));
                health.strike(Some(node));
                self.orders.give(node, Order::Sync(Some(sync)));
                pause(random, LASTING).await;
                self.orders.give(node, Order::Sync(None));
            }
            6 => {
                health.strike(Some(node));
                self.turn_clock(node, random).await;
            }
            7 => {
                let other = all[random.random_range(0..all.len())];
                self.say(&format!("connections between nodes {node} and {other} break"));
                health.strike(None);
                self.links.sever(node, other);
            }
            10.. => self.partition(&all, health, random).await,
            _ => {
                let cut = CUTS[random.random_range(0..CUTS.len())];
                // Cuts include guests, except the one that selects a single peer.
                let highest = if cut == Cut::OneWay { self.endpoints.size().nodes } else { links::NODES };
                let others: Vec<u16> = (1..=highest).filter(|other| *other != node).collect();
                health.strike(Some(node));
                self.say(&break_ways(&self.links, node, &others, cut, random));
                pause(random, LASTING).await;
                self.links.mend();
            }
        }
        health.strike(None);
    }

    /// One node is gone, or several, or all.
    async fn fail_power(&self, all: &[u16], node: u16, health: &mut NodeHealth, random: &mut StdRng) {
        let more = if random.random_bool(0.5) { 0.0 } else { random.random_range(0.0..1.0) };
        let struck: Vec<u16> = all.iter().copied().filter(|other| *other == node || random.random_bool(more)).collect();
        self.say(&format!("the power fails at nodes {struck:?}"));
        for node in struck {
            self.orders.give(node, Order::Crash);
            health.lose(node);
        }
        pause(random, LASTING).await;
        if random.random_bool(0.8) {
            self.start(health);
        }
    }

    /// A clock is stepped, and may go wrong from then on, until it is set right.
    async fn turn_clock(&self, node: u16, random: &mut StdRng) {
        let far = if random.random_bool(0.5) { 3_600 * SECOND } else { SECOND };
        let step = random.random_range(-far..=far);
        let drift = if random.random_bool(0.5) { random.random_range(-SECOND / 50..=SECOND / 50) } else { 0 };
        self.say(&format!("the clock of node {node} is stepped by {} ms, and drifts {drift} ns/s", step / 1_000_000));
        self.orders.give(node, Order::Wall(step, drift));
        pause(random, LASTING).await;
        self.orders.give(node, Order::Wall(0, 0));
    }

    fn start(&self, health: &mut NodeHealth) {
        for node in health.bring_back() {
            self.orders.give(node, Order::Start);
        }
    }
}

/// Waits for a split or a visit, and propagates its panic.
async fn finish(task: Option<JoinHandle<()>>) {
    if let Some(task) = task
        && let Err(error) = task.await
    {
        std::panic::resume_unwind(error.into_panic());
    }
}

/// Waits until every node is ready.
pub async fn ready(endpoints: &Endpoints) {
    for node in endpoints.nodes() {
        let http = Http::new(endpoints.client_addr(node));
        wait::eventually(&format!("node {node} is ready"), || async {
            let answer = http.request(Method::GET, "/readyz", &[], "").await;
            answer.ok().filter(|answer| answer.status == 200).map(drop)
        })
        .await;
    }
}
