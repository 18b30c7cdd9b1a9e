//! Directory of shard routes, rebuilt as the cluster record changes.
//!
//! Owns: the table of routes, rebuilt as the cluster's record changes, and the queue of calls that wait for a leader.
//! Must not know: what is called.
//! Invariants: a shard keeps its route object through every change of placement; all waiting calls wake when the leader
//! is found, and one at a time for a question of the search. The slot table includes committed splits that the record lacks so
//! far. Shards are only added, so their number identifies the slot table.

use crate::route::{Next, Route, RouteFeedback};
use arc_swap::ArcSwap;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ClusterState, NodeState};
use messenger_proto::slot::Slot;
use messenger_proto::split::{SlotTable, Split};
use messenger_proto::version::Version;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, sleep_until, timeout_at};

/// One shard's route and those who wait on it.
#[derive(Debug)]
pub(crate) struct RouteCell {
    route: Mutex<Route>,
    found: Notify,
    /// Held by the one call that sleeps until the next question is due.
    asking: Semaphore,
    /// Held by the one call that checks whether the shard has split.
    pub(crate) confirming: Semaphore,
}

impl RouteCell {
    fn new(route: Route) -> Self {
        Self {
            route: Mutex::new(route),
            found: Notify::new(),
            asking: Semaphore::new(1),
            confirming: Semaphore::new(1),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Route> {
        // Each method of a route leaves it whole.
        self.route.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The known leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.lock().leader()
    }

    /// Where to send a call now, if anywhere.
    pub(crate) fn poll_target(&self) -> Option<NodeId> {
        match self.next() {
            Next::Send(node) => Some(node),
            Next::WaitUntil(_) | Next::Nobody => None,
        }
    }

    /// Where to send a call; `None` at the deadline, or if there is no node at all.
    pub(crate) async fn target(&self, deadline: Instant) -> Option<NodeId> {
        timeout_at(deadline, async {
            loop {
                let found = self.found.notified();
                tokio::pin!(found);
                // Registers, so that a leader found from here on is not missed.
                found.as_mut().enable();
                match self.next() {
                    Next::Send(node) => return Some(node),
                    Next::Nobody => return None,
                    Next::WaitUntil(_) => {}
                }
                tokio::select! {
                    () = &mut found => {}
                    node = self.ask_in_turn() => return node,
                }
            }
        })
        .await
        .ok()
        .flatten()
    }

    /// Waits for this call's turn to ask, then for the time of the next question.
    async fn ask_in_turn(&self) -> Option<NodeId> {
        // Never closed; without a permit the pace is kept all the same.
        let _turn = self.asking.acquire().await;
        loop {
            match self.next() {
                Next::Send(node) => return Some(node),
                Next::WaitUntil(then) => sleep_until(then).await,
                Next::Nobody => return None,
            }
        }
    }

    /// Takes note of what an attempt at `node` that began at `sent_at` taught.
    pub(crate) fn learn(&self, node: NodeId, feedback: RouteFeedback, sent_at: Instant) {
        if self.lock().learn(node, feedback, sent_at, Instant::now()) {
            self.found.notify_waiters();
        }
    }

    fn next(&self) -> Next {
        self.lock().next(Instant::now(), rand::random())
    }

    fn relocate(&self, replicas: Vec<NodeId>, others: Vec<NodeId>) {
        self.lock().relocate(replicas, others, Instant::now());
        self.found.notify_waiters();
    }
}

/// The routes of one state of the cluster.
#[derive(Debug)]
struct Table {
    state: Arc<ClusterState>,
    /// The record's splits, followed by later ones that their parents reported.
    splits: Vec<Split>,
    slots: Option<Arc<SlotTable>>,
    /// Indexed by shard. A child that the record lacks has its parent's replicas.
    replicas: Vec<Vec<NodeId>>,
    routes: Vec<Arc<RouteCell>>,
    node_count: usize,
}

impl Table {
    /// The table of a state and of those `committed` splits that follow it. Shards that were there before keep their routes.
    fn of(state: Arc<ClusterState>, committed: &[Split], before: &[Arc<RouteCell>], round_trip: Duration) -> Self {
        let mut replicas: Vec<_> = state.shards.iter().map(|shard| shard.replicas.clone()).collect();
        let mut splits = state.splits.clone();
        for split in committed {
            if split.child.0 as usize == replicas.len()
                && let Some(of_parent) = replicas.get(split.parent.0 as usize).cloned()
            {
                replicas.push(of_parent);
                splits.push(*split);
            }
        }
        let nodes = nodes_of(&state);
        let route = |(index, replicas): (usize, &Vec<NodeId>)| {
            let others = nodes.iter().copied().filter(|node| !replicas.contains(node)).collect();
            if let Some(cell) = before.get(index) {
                cell.relocate(replicas.clone(), others);
                return Arc::clone(cell);
            }
            // The parent's leader campaigns in the child at once.
            let origin = splits.iter().rfind(|split| split.child.0 as usize == index);
            let guess = origin.and_then(|split| before.get(split.parent.0 as usize)?.leader());
            let route = Route::new(replicas.clone(), others, Instant::now()).across(round_trip).guessing(guess);
            Arc::new(RouteCell::new(route))
        };
        let routes = replicas.iter().enumerate().map(route).collect();
        let slots = SlotTable::new(replicas.len(), &splits).map(Arc::new);
        Self { state, splits, slots, replicas, routes, node_count: nodes.len() }
    }

    fn shard_of(&self, slot: Slot) -> ShardId {
        self.slots.as_ref().map_or(ShardId(0), |slots| slots.shard_of(slot))
    }

    fn shard_count(&self) -> u32 {
        self.routes.len() as u32
    }
}

/// The shard that a call is sent to, and the slot table that it was chosen by.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Destination {
    /// If set, the shard is looked up again for each attempt.
    slot: Option<Slot>,
    pub(crate) shard: ShardId,
    pub(crate) known_shards: u32,
}

impl Destination {
    /// The shard that owns `slot` at the time of each attempt.
    pub(crate) fn slot(slot: Slot) -> Self {
        Self { slot: Some(slot), shard: ShardId(0), known_shards: 0 }
    }

    /// One shard of the slot table that has `known_shards` shards.
    pub(crate) fn shard(shard: ShardId, known_shards: u32) -> Self {
        Self { slot: None, shard, known_shards }
    }
}

/// Reports changes of the slot table. It does not keep the router's transport alive.
#[derive(Debug)]
pub struct SlotWatch {
    directory: Arc<Directory>,
    known_shards: u32,
    record: watch::Receiver<Arc<ClusterState>>,
    adopted: watch::Receiver<()>,
}

impl SlotWatch {
    pub(crate) fn new(directory: &Arc<Directory>, known_shards: u32) -> Self {
        let (record, adopted) = (directory.watch(), directory.adopted.subscribe());
        Self { directory: Arc::clone(directory), known_shards, record, adopted }
    }

    /// The number of shards in the table that was returned last, or that was current when the watch was created.
    #[must_use]
    pub fn known_shards(&self) -> u32 {
        self.known_shards
    }

    /// Waits for a newer slot table, and returns it. Cancel-safe.
    pub async fn changed(&mut self) -> Arc<SlotTable> {
        loop {
            self.record.mark_unchanged();
            self.adopted.mark_unchanged();
            let table = self.directory.table();
            if let Some(slots) = table.slots.as_ref().filter(|_| table.shard_count() != self.known_shards) {
                self.known_shards = table.shard_count();
                return Arc::clone(slots);
            }
            tokio::select! {
                Ok(()) = self.record.changed() => {}
                // The directory holds the sender, so this never fails.
                _ = self.adopted.changed() => {}
            }
        }
    }
}

/// The nodes that were not removed.
fn nodes_of(state: &ClusterState) -> Vec<NodeId> {
    state.nodes.iter().filter(|node| node.state != NodeState::Removed).map(|node| node.id).collect()
}

/// The way to every shard.
#[derive(Debug)]
pub(crate) struct Directory {
    cluster: watch::Receiver<Arc<ClusterState>>,
    table: ArcSwap<Table>,
    rebuild: Mutex<()>,
    /// Signals a split that was added ahead of the record.
    adopted: watch::Sender<()>,
    pub(crate) round_trip: Duration,
}

impl Directory {
    pub(crate) fn new(cluster: watch::Receiver<Arc<ClusterState>>, round_trip: Duration) -> Self {
        let state = Arc::clone(&cluster.borrow());
        let table = ArcSwap::from_pointee(Table::of(state, &[], &[], round_trip));
        Self { cluster, table, rebuild: Mutex::new(()), adopted: watch::Sender::new(()), round_trip }
    }

    fn table(&self) -> Arc<Table> {
        let table = self.table.load_full();
        if Arc::ptr_eq(&table.state, &self.cluster.borrow()) {
            return table;
        }
        let _one_at_a_time = self.rebuild.lock().unwrap_or_else(PoisonError::into_inner);
        let (table, state) = (self.table.load_full(), Arc::clone(&self.cluster.borrow()));
        if Arc::ptr_eq(&table.state, &state) {
            return table;
        }
        let table = Arc::new(Table::of(state, &table.splits, &table.routes, self.round_trip));
        self.table.store(Arc::clone(&table));
        table
    }

    /// Adds a split that its parent reports as committed, if it is the next one that the table lacks.
    pub(crate) fn adopt(&self, split: Split) {
        let _one_at_a_time = self.rebuild.lock().unwrap_or_else(PoisonError::into_inner);
        let (table, state) = (self.table.load_full(), Arc::clone(&self.cluster.borrow()));
        if split.child.0 < table.shard_count() {
            return;
        }
        let committed = [&table.splits[..], &[split]].concat();
        let table = Table::of(state, &committed, &table.routes, self.round_trip);
        if table.slots.is_some() {
            self.table.store(Arc::new(table));
            self.adopted.send_replace(());
        }
    }

    /// The slot table; `None` while the cluster has no shards.
    pub(crate) fn slot_table(&self) -> Option<Arc<SlotTable>> {
        self.table().slots.clone()
    }

    /// The shard that owns a slot; shard 0 while the cluster has none.
    pub(crate) fn shard_of(&self, slot: Slot) -> ShardId {
        self.table().shard_of(slot)
    }

    /// The number of shards.
    pub(crate) fn shard_count(&self) -> u32 {
        self.table().shard_count()
    }

    /// Groups keys by shard, and returns the number of shards in the table that was used.
    pub(crate) fn group<K>(&self, keys: Vec<K>, slot_of: fn(&K) -> Slot) -> (BTreeMap<ShardId, Vec<K>>, u32) {
        let (table, mut groups) = (self.table(), BTreeMap::<ShardId, Vec<K>>::new());
        for key in keys {
            groups.entry(table.shard_of(slot_of(&key))).or_default().push(key);
        }
        (groups, table.shard_count())
    }

    /// Brings a destination up to date, and returns its route.
    pub(crate) fn resolve(&self, to: &mut Destination) -> Option<Arc<RouteCell>> {
        let table = self.table();
        if let Some(slot) = to.slot {
            (to.shard, to.known_shards) = (table.shard_of(slot), table.shard_count());
        }
        table.routes.get(to.shard.0 as usize).map(Arc::clone)
    }

    /// The route of a shard; `None` while there is no such shard.
    pub(crate) fn route(&self, shard: ShardId) -> Option<Arc<RouteCell>> {
        self.table().routes.get(shard.0 as usize).map(Arc::clone)
    }

    /// Waits until the cluster has shards; false at the deadline.
    pub(crate) async fn ready(&self, deadline: Instant) -> bool {
        if self.table().slots.is_some() {
            return true;
        }
        let mut cluster = self.cluster.clone();
        let ready = timeout_at(deadline, cluster.wait_for(|state| !state.shards.is_empty())).await;
        matches!(ready, Ok(Ok(_)))
    }

    /// The nodes that should hold a replica of a shard.
    pub(crate) fn replicas(&self, shard: ShardId) -> Vec<NodeId> {
        self.table().replicas.get(shard.0 as usize).cloned().unwrap_or_default()
    }

    /// The nodes of the cluster.
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        nodes_of(&self.cluster.borrow())
    }

    /// Whether two nodes are in the same zone.
    pub(crate) fn share_zone(&self, one: NodeId, other: NodeId) -> bool {
        let state = self.cluster.borrow();
        state.node(one).zip(state.node(other)).is_some_and(|(one, other)| one.zone == other.zone)
    }

    /// The number of nodes.
    pub(crate) fn node_count(&self) -> usize {
        self.table().node_count
    }

    /// The version in force.
    pub(crate) fn version(&self) -> Version {
        self.cluster.borrow().version
    }

    pub(crate) fn with_record<T>(&self, read: impl FnOnce(&ClusterState) -> T) -> T {
        read(&self.cluster.borrow())
    }

    pub(crate) fn is_large(&self) -> bool {
        self.cluster.borrow().is_large()
    }

    /// Whether every node supports a version, which need not be active. A node's versions are unknown until it first checks in.
    pub(crate) fn all_support(&self, version: Version) -> bool {
        self.cluster.borrow().present().all(|node| node.store.is_none() || node.versions.contains(version))
    }

    /// A receiver of the cluster's record, to hear of changes.
    pub(crate) fn watch(&self) -> watch::Receiver<Arc<ClusterState>> {
        self.cluster.clone()
    }
}
