//! Gossip: every node's liveness, leaderships and settings, without polling between all pairs of nodes.
//!
//! For example, node 7 dies. Node 6, which precedes it in the ring of node ids, gets no response for two seconds and marks its
//! report as suspected. Node 6's digest now differs from those of the nodes that it calls, so they copy the report and pass it on.
//!
//! Owns: which nodes are called and when, and when a node is suspected.
//! Must not know: what follows from a report.
//! Invariants: while nothing changes, a node makes up to two small calls per second, whatever the size of the cluster. A false
//! suspicion lasts only until its subject receives it. One exchange per peer is in flight.

mod table;

use self::table::Table;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::node_settings::NodeSettings;
use messenger_proto::rpc::{GossipExchange, LedShard, NodeStatus, Overload};
use messenger_raft::group::meta_relays::RelayReports;
use rand::seq::IndexedRandom;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};

/// The time in which all nodes normally suspect a node that has died.
pub const DETECTION: Duration = Duration::from_secs(5);
/// The interval between two probes.
const PROBE_EVERY: Duration = Duration::from_secs(1);
/// How long calls to a node must fail until it is suspected.
const SUSPECT_AFTER: Duration = Duration::from_secs(2);
/// The most successors that are probed at once, when many consecutive nodes fail.
const PROBES_MAX: usize = 64;
/// The number of random nodes to which a change is passed on without waiting for the next probe.
const FANOUT: usize = 2;
/// The shortest time between two such rounds.
const SPREAD_PAUSE: Duration = Duration::from_millis(200);
/// The number of healthy nodes that a process calls besides its successor. Each process has a different, stable choice.
const NEIGHBORS: usize = 5;

/// A node's view of the cluster; cheap to clone.
#[derive(Debug, Clone)]
pub struct Gossip {
    table: Arc<Mutex<Table>>,
    changed: Arc<Notify>,
}

impl Gossip {
    /// The view of a new process, which knows only itself.
    #[must_use]
    pub fn new(node: NodeId) -> Self {
        Self { table: Arc::new(Mutex::new(Table::new(node, rand::random()))), changed: Arc::default() }
    }

    /// This node, and the random number that identifies its process.
    #[must_use]
    pub fn process(&self) -> (NodeId, u64) {
        let version = self.table().own.version;
        (version.node, version.process)
    }

    /// Whether [`Self::run`] has started. Until then, callers must poll.
    #[must_use]
    pub fn is_running(&self) -> bool {
        !self.table().members().is_empty()
    }

    /// Whether a process was alive about [`DETECTION`] ago, or later.
    #[must_use]
    pub fn is_alive(&self, node: NodeId, process: u64) -> bool {
        self.table().report(node).is_some_and(|report| report.version.process == process && !report.version.suspected)
    }

    /// The nodes that are suspected to have failed.
    #[must_use]
    pub fn suspected_nodes(&self) -> Vec<NodeId> {
        self.table().reports().filter(|report| report.version.suspected).map(|report| report.version.node).collect()
    }

    /// A counter that increases when a shard gets a new leader, and when contact with its leader resumes after a long absence.
    #[must_use]
    pub fn disruptions(&self, shard: ShardId) -> u64 {
        self.table().disruptions(shard)
    }

    /// The settings of the nodes that are not suspected.
    #[must_use]
    pub fn settings(&self) -> BTreeMap<NodeId, NodeSettings> {
        let table = self.table();
        let alive = table.reports().filter(|report| !report.version.suspected);
        alive.filter_map(|report| Some((report.version.node, report.settings.clone()?))).collect()
    }

    /// Publishes this node's settings.
    pub fn publish_settings(&self, settings: Option<NodeSettings>) {
        self.edit(|table| table.publish(|own| own.settings = settings));
    }

    /// In a large cluster, the summarized statuses of the nodes that are not suspected. They can be a few seconds old.
    #[must_use]
    pub fn statuses(&self) -> BTreeMap<NodeId, NodeStatus> {
        let table = self.table();
        let alive = table.reports().filter(|report| !report.version.suspected);
        alive.filter_map(|report| Some((report.version.node, report.status.clone()?))).collect()
    }

    /// Which nodes have a relay for the meta log, and which are suspected.
    #[must_use]
    pub fn relay_reports(&self) -> RelayReports {
        let (table, mut reports) = (self.table(), RelayReports::default());
        for report in table.reports() {
            if report.version.suspected {
                reports.suspected.insert(report.version.node);
            } else if report.has_relay {
                reports.relayed.insert(report.version.node);
            }
        }
        reports
    }

    /// Publishes this node's summarized status, and whether it has a relay.
    pub fn publish_status(&self, status: Option<NodeStatus>, has_relay: bool) {
        self.edit(|table| table.publish(|own| (own.status, own.has_relay) = (status, has_relay)));
    }

    /// The shards that their leaders report as too large or too busy.
    #[must_use]
    pub fn overloads(&self) -> Vec<Overload> {
        let table = self.table();
        let alive = table.reports().filter(|report| !report.version.suspected);
        alive.flat_map(|report| report.overloads.iter().copied()).collect()
    }

    /// Publishes the overloads of the shards that this node leads.
    pub fn publish_overloads(&self, overloads: Vec<Overload>) {
        self.edit(|table| table.publish(|own| own.overloads = overloads));
    }

    /// Handles another node's request.
    #[must_use]
    pub fn respond(&self, request: GossipExchange) -> GossipExchange {
        self.edit(|table| table.respond(request, Instant::now()))
    }

    /// Exchanges reports with other nodes, and never returns. `observe` returns the cluster's nodes and the shards that this node
    /// leads. `call` must return `None` after a failure or a timeout.
    pub async fn run<F: Future<Output = Option<GossipExchange>>>(
        &self,
        observe: impl Fn() -> (Vec<NodeId>, Vec<LedShard>),
        call: impl Fn(NodeId, GossipExchange) -> F,
    ) {
        let mut tick = interval(PROBE_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (this, mut probes, mut next_spread) = (self.process().0, Probes::default(), Instant::now());
        let (mut exchanges, mut in_flight) = (FuturesUnordered::new(), BTreeSet::new());
        loop {
            let has_changed = async {
                sleep_until(next_spread).await;
                self.changed.notified().await;
            };
            let peers = tokio::select! {
                biased;
                Some((peer, responded)) = exchanges.next() => {
                    in_flight.remove(&peer);
                    self.edit(|table| probes.settle(table, peer, responded));
                    continue;
                }
                now = tick.tick() => {
                    let (members, leads) = observe();
                    let successors = self.edit(|table| {
                        table.set_members(members);
                        table.publish(|own| own.leads = leads);
                        probes.next(table, now)
                    });
                    // The random node may be a suspected one, which is how the sides of a partition meet again.
                    [successors, self.random_nodes(1)].concat()
                }
                () = has_changed => {
                    next_spread = Instant::now() + SPREAD_PAUSE;
                    self.random_nodes(FANOUT)
                }
            };
            for peer in peers.into_iter().filter(|peer| *peer != this && in_flight.insert(*peer)) {
                let exchange = self.exchange(peer, &call);
                exchanges.push(async move { (peer, exchange.await.is_some()) });
            }
        }
    }

    async fn exchange<F: Future<Output = Option<GossipExchange>>>(
        &self,
        peer: NodeId,
        call: &impl Fn(NodeId, GossipExchange) -> F,
    ) -> Option<()> {
        let digest = Some(self.table().digest());
        let theirs = call(peer, GossipExchange { digest, ..GossipExchange::default() }).await?.versions;
        if !theirs.is_empty() {
            let request = self.table().reconcile(&theirs);
            for report in call(peer, request).await?.reports {
                self.edit(|table| table.merge(report, Instant::now()));
            }
        }
        Some(())
    }

    /// Draws from all nodes, and replaces the healthy ones with neighbors, so that a healthy cluster needs few links.
    fn random_nodes(&self, count: usize) -> Vec<NodeId> {
        let (table, random) = (self.table(), &mut rand::rng());
        let own = table.own.version;
        let is_healthy = |node: &NodeId| table.report(*node).is_some_and(|it| !it.version.suspected);
        let mut others: Vec<NodeId> = table.members().iter().copied().filter(|node| *node != own.node).collect();
        let mut drawn: Vec<NodeId> = others.sample(random, count).copied().filter(|node| !is_healthy(node)).collect();
        others.retain(is_healthy);
        others.sort_by_cached_key(|node| BuildHasherDefault::<DefaultHasher>::new().hash_one((own.process, node.0)));
        others.truncate(NEIGHBORS);
        drawn.extend(others.sample(random, count - drawn.len()));
        drawn
    }

    fn edit<T>(&self, edit: impl FnOnce(&mut Table) -> T) -> T {
        let mut table = self.table();
        let (before, result) = (table.digest(), edit(&mut table));
        if table.digest() != before {
            self.changed.notify_one();
        }
        result
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The successors that have not responded to a probe yet, with the time of the first such probe.
#[derive(Default)]
struct Probes(BTreeMap<NodeId, Instant>);

impl Probes {
    /// The nearest successor that is not suspected, and more if probes get no response, because a dead node probes no successor.
    fn next(&mut self, table: &Table, now: Instant) -> Vec<NodeId> {
        let (this, members) = (table.own.version.node, table.members());
        let (before, after) = members.split_at(members.partition_point(|node| *node <= this));
        let is_trusted = |node: &NodeId| *node != this && table.report(*node).is_none_or(|it| !it.version.suspected);
        let successors = after.iter().chain(before).copied().filter(is_trusted);
        let successors = successors.take((8 * self.0.len()).clamp(1, PROBES_MAX));
        self.0 = successors.map(|node| (node, self.0.get(&node).copied().unwrap_or(now))).collect();
        self.0.keys().copied().collect()
    }

    fn settle(&mut self, table: &mut Table, peer: NodeId, responded: bool) {
        let now = Instant::now();
        if responded {
            self.0.remove(&peer);
            table.note_contact(now);
        } else if self.0.get(&peer).is_some_and(|since| now - *since >= SUSPECT_AFTER) {
            self.0.remove(&peer);
            table.suspect(peer, now);
        }
    }
}

#[cfg(test)]
mod tests;
