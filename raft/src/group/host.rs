//! Host of a node's Raft groups, the meta group included.
//!
//! Owns: which replicas run here, the meta group among them.
//! Must not know: gateways; who routes a call here.
//! Invariants: a group is initialized solely with its first members, each time the same, and only while its log is
//! empty and never was destroyed here; placement is intent, so a replica that runs here is kept until its group is sure to
//! do without it (see [`retire`]); one that was destroyed here and is back is guarded (see [`super::rejoin_guard`]).

mod calls;
mod error;
mod history;
mod lead;
mod pending_ages;
mod retire;
mod split;
mod steer;

pub use super::fitness::Troubles;
pub use error::HostError;
pub use history::HaltedReplicas;

use super::disk_pressure::DiskPressure;
use super::divergence::HistoryGuard;
use super::erase::Offloaded;
use super::fitness::Fitness;
use super::hook::{self, MetaHook, ShardHook};
use super::jobs::Jobs;
use super::jobs::kinds::Kinds;
use super::leader_liveness::LeaderLiveness;
use super::outbox::{CrossShard, Outbox};
use super::port::Port;
use super::proposer::ProposalBudget;
use super::quiescence::{Quiescence, rounds};
use super::registry::Registry;
use super::rejoin_guard::RejoinGuard;
use super::replica::{Parts, Replica};
use super::rules::{MetaRules, ShardRules};
use super::stall::Stall;
use super::tail::Tail;
use super::timing::Timing;
use super::{erase, proposer, trim};
use crate::blocking;
use crate::clock::HybridClock;
use crate::search::{Search, SearchOptions};
use crate::setting::Setting;
use crate::store::{GroupReader, SnapshotProgress, StateMachine, Store, StoreError};
use crate::transport::{Agreements, GroupNetwork, Links};
use crate::types::{GroupId, META_GROUP};
use messenger_erased::boxed;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::ClusterState;
use messenger_proto::rpc::SendingSnapshot;
use messenger_proto::version::Version;
use openraft::BasicNode;
use openraft::errors::{InitializeError, RaftError};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};
use tokio_util::task::AbortOnDropHandle;

/// How long its replicas may take a node that stops: they wait for writes under way.
const REPLICAS_STOP_WITHIN: Duration = Duration::from_secs(10);
/// How long storing what is in memory may take it.
const STORE_WITHIN: Duration = Duration::from_secs(5);

/// What a host is made of.
pub struct HostParts {
    /// This node.
    pub node: NodeId,
    /// Its storage.
    pub store: Store,
    /// Its clock.
    pub clock: HybridClock,
    /// Its links to peers.
    pub links: Links,
    /// Where the transport finds groups.
    pub registry: Registry,
    /// How groups keep time.
    pub timing: Timing,
    /// Bytes of commands that may wait or be in flight.
    pub admission_bytes: u32,
    /// Bytes of disk to keep free: with less, no command is taken.
    pub disk_reserve_bytes: Setting<u64>,
    /// Bytes of recent events per shard.
    pub tail_bytes: usize,
    /// Between two rounds in which what messages said that were taken away leaves the disk.
    pub erase_every: Setting<Duration>,
    /// The location and the memory of the search index.
    pub search: SearchOptions,
    /// The way to other shards.
    pub cross: Arc<dyn CrossShard>,
    /// The kinds of jobs that it runs.
    pub jobs: Kinds,
    /// The threads that groups run on.
    pub runtime: Handle,
    /// The threads that monitor storage and execute queries. They are separate from the groups' threads, which a stalled database blocks.
    pub storage_threads: Handle,
}

/// What a replica's machine and its tasks share.
struct Around {
    group: GroupId,
    reader: GroupReader,
    tail: Tail,
    outbox: Outbox,
    jobs: Jobs,
}

/// The groups of this node; cheap to clone.
#[derive(Clone)]
pub struct Host {
    inner: Arc<Inner>,
}

struct Inner {
    parts: HostParts,
    config: Arc<openraft::Config>,
    budget: ProposalBudget,
    /// Look at storage, at the logs, and at quiet groups, and update the search index.
    watches: [AbortOnDropHandle<()>; 7],
    search: Search,
    stall: Stall,
    /// What is to leave the disk.
    offloaded: Offloaded,
    groups: RwLock<BTreeMap<GroupId, Replica>>,
    /// Held while a replica starts or halts. False once the host has stopped.
    may_start: tokio::sync::Mutex<bool>,
    record: watch::Sender<Arc<ClusterState>>,
    halted: watch::Sender<HaltedReplicas>,
    discarded: Notify,
    /// The zones in which leaders should be; empty for no preference.
    leader_zones: Mutex<Vec<String>>,
    /// When each group that this node leads, or led, was last handed over.
    moving: Mutex<BTreeMap<GroupId, Instant>>,
    /// Replicas that were destroyed and whose disk is yet to be given back; held by whoever does that.
    reclaims: Arc<tokio::sync::Mutex<BTreeSet<GroupId>>>,
}

/// The cluster's record as a data directory has it, before any replica runs; `None` if it has none.
///
/// # Errors
/// [`StoreError`] when it can't be read.
pub fn stored_record(store: &Store) -> Result<Option<ClusterState>, StoreError> {
    hook::record(&store.reader(META_GROUP)?).map_err(|error| StoreError::Corrupt(error.to_string()))
}

pub(super) fn no_record() -> ClusterState {
    ClusterState {
        cluster: messenger_proto::ids::ClusterId([0; 16]),
        epoch: 0,
        secret: bytes::Bytes::new(),
        nodes: vec![],
        shards: vec![],
        replication: 0,
        wished: 0,
        moves_paused: false,
        version: Version::FLOOR,
        restore: None,
        restored: None,
        restore_unconfirmed: false,
        restore_note: None,
        history: None,
        incarnation: None,
        signing_secrets: Vec::new(),
        splits: Vec::new(),
        splitting: None,
        concurrent_splits: Vec::new(),
        acme: None,
        auto_split: false,
    }
}

impl Host {
    /// A host without groups.
    ///
    /// # Errors
    /// [`HostError::Raft`] when the timing contradicts itself.
    pub fn new(parts: HostParts) -> Result<Self, HostError> {
        let config = parts
            .timing
            .to_config()
            .map_err(|error| HostError::Raft { group: META_GROUP, message: error.to_string() })?;
        let background = parts.jobs.background().clone();
        let budget = ProposalBudget::new(parts.admission_bytes).reporting_to(background.clone());
        let (store, reserve) = (parts.store.clone(), parts.disk_reserve_bytes.clone());
        let disk_pressure = DiskPressure::new(store, reserve, budget.clone());
        let trim = trim::follow(
            parts.store.clone(),
            parts.registry.clone(),
            parts.timing.keep_bytes,
            parts.timing.keep_entries,
        );
        let offloaded = Offloaded::default();
        let (store, registry) = (parts.store.clone(), parts.registry.clone());
        let erase = erase::follow(store, registry, offloaded.clone(), parts.erase_every.clone());
        let watch = &parts.storage_threads;
        let stall = Stall::default();
        let stalls = watch.spawn(boxed(stall.clone().follow(parts.store.clone())));
        let rounds = rounds::follow(parts.registry.clone(), parts.links.clone(), parts.timing);
        let rounds = parts.runtime.spawn(boxed(rounds));
        let (search, record) = (Search::new(parts.search.clone()), watch::Sender::new(Arc::new(no_record())));
        let index = search.clone().follow(
            parts.store.clone(),
            parts.erase_every.clone(),
            background,
            parts.jobs.blocks.clone(),
        );
        let (pressure, erase) = (watch.spawn(boxed(disk_pressure.follow())), watch.spawn(boxed(erase)));
        let sizes = watch.spawn(boxed(split::measure(parts.store.clone())));
        let watches =
            [pressure, erase, parts.runtime.spawn(boxed(trim)), stalls, rounds, watch.spawn(boxed(index)), sizes];
        let inner = Inner {
            config: Arc::new(config),
            budget,
            watches: watches.map(AbortOnDropHandle::new),
            search,
            stall,
            offloaded,
            groups: RwLock::new(BTreeMap::new()),
            record,
            halted: watch::Sender::default(),
            discarded: Notify::new(),
            leader_zones: Mutex::default(),
            may_start: tokio::sync::Mutex::new(true),
            moving: Mutex::default(),
            reclaims: Arc::default(),
            parts,
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// This node.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.inner.parts.node
    }

    /// Bytes left on this node's disk; `None` when that is unknown. Asks the disk.
    #[must_use]
    pub fn disk_free_bytes(&self) -> Option<u64> {
        self.inner.parts.store.pressure().disk_free_bytes
    }

    /// The cluster's record, as this node has applied it; epoch 0 until there is one.
    #[must_use]
    pub fn record(&self) -> watch::Receiver<Arc<ClusterState>> {
        self.inner.record.subscribe()
    }

    #[cfg(test)]
    pub(crate) fn change_record(&self, change: impl FnOnce(&mut ClusterState)) {
        self.inner.record.send_modify(|record| change(Arc::make_mut(record)));
    }

    /// Starts this node's replica of the meta group.
    ///
    /// # Errors
    /// [`HostError`].
    pub async fn start_meta(&self) -> Result<(), HostError> {
        let _no_halt = self.inner.may_start.lock().await;
        if self.is_halted(META_GROUP) {
            return Err(HostError::Halted);
        }
        let reader = self.inner.parts.store.reader(META_GROUP)?;
        let (record, format) = (self.inner.record.clone(), self.inner.parts.store.format().clone());
        let hook = Arc::new(MetaHook { reader: reader.clone(), record, format });
        hook.refresh();
        let (tail, outbox) = (Tail::new(0), Outbox::new(reader.clone()));
        let machine = self.inner.parts.store.state_machine(META_GROUP, Arc::new(MetaRules), hook)?;
        let jobs = Jobs::new(reader.clone(), Kinds::new(self.inner.parts.runtime.clone()));
        self.start(machine, Around { group: META_GROUP, reader, tail, outbox, jobs }).await.map(drop)
    }

    /// Starts this node's replica of a shard, unless it runs.
    ///
    /// # Errors
    /// [`HostError`].
    pub async fn start_shard(&self, shard: ShardId) -> Result<Replica, HostError> {
        let group = GroupId::of_shard(shard);
        let may_start = self.inner.may_start.lock().await;
        if let Some(replica) = self.group(group) {
            return Ok(replica);
        }
        if !*may_start {
            return Err(HostError::Stopped);
        }
        if self.is_halted(group) {
            return Err(HostError::Halted);
        }
        let reader = self.inner.parts.store.reader(group)?;
        let (tail, outbox) = (Tail::new(self.inner.parts.tail_bytes), Outbox::new(reader.clone()));
        let jobs = Jobs::new(reader.clone(), self.inner.parts.jobs.clone());
        let rules =
            ShardRules { tail: tail.clone(), news: Arc::default(), background: jobs.kinds.background().clone() };
        let news = Arc::clone(&rules.news);
        self.inner.search.rescan(shard);
        let hook = Arc::new(ShardHook {
            group,
            offloaded: self.inner.offloaded.clone(),
            search: self.inner.search.clone(),
            tail: tail.clone(),
            outbox: outbox.clone(),
            jobs: jobs.clone(),
            news,
            start_child: self.child_starter(),
        });
        let machine = self.inner.parts.store.state_machine(group, Arc::new(rules), hook)?;
        self.start(machine, Around { group, reader, tail, outbox, jobs }).await
    }

    async fn start(&self, machine: StateMachine, around: Around) -> Result<Replica, HostError> {
        let Around { group, reader, tail, outbox, jobs } = around;
        let parts = &self.inner.parts;
        let mut log = parts.store.log(group)?;
        let (leader_commit, log_end) = (log.leader_commit(), log.end());
        let history = Arc::new(HistoryGuard::new(log.clone(), reader.clone(), self.contradiction_handler(group)));
        let rejoin_guard = RejoinGuard(parts.store.forgotten(group)?);
        let may_campaign =
            rejoin_guard.is_lifted(reader.view().applied()?) && self.troubles().fitness() == Fitness::Fit;
        // Another one is let stand later, if need be: see [`Host::campaigns`].
        let mut config = openraft::Config { enable_elect: may_campaign, ..(*self.inner.config).clone() };
        if parts.store.ships(group) {
            // The library would purge unshipped entries, so `trim` purges instead.
            config.max_in_snapshot_log_to_keep = u64::MAX;
        }
        let agreements = Agreements::default();
        let snapshots = parts.registry.stored_snapshots();
        let network = GroupNetwork::new(parts.links.clone(), group, agreements.clone(), snapshots);
        let failed = |message: String| HostError::Raft { group, message };
        split::defer_commit(&parts.store, group, &mut log).await.map_err(|error| failed(error.to_string()))?;
        let raft = parts
            .runtime
            .spawn(proposer::Raft::new(parts.node.0, Arc::new(config), network, log, machine))
            .await
            .map_err(|error| failed(error.to_string()))?
            .map_err(|error| failed(error.to_string()))?;
        // The record's commands are few and small, and by them nodes join and replicas move away, which frees disks.
        let budget =
            if group == META_GROUP { ProposalBudget::new(parts.admission_bytes) } else { self.inner.budget.clone() };
        let _on_raft_threads = parts.runtime.enter();
        let liveness = LeaderLiveness::begin().with_timing(parts.timing);
        let quiescence = Quiescence::new(raft.clone(), liveness.clone(), agreements, parts.timing);
        let port = Port::new(
            raft.clone(),
            (rejoin_guard, Arc::clone(&history)),
            liveness.clone(),
            quiescence.clone(),
            leader_commit,
        );
        parts.registry.insert(group, port);
        let replica = Replica::start(Parts {
            log_end,
            group,
            raft,
            rejoin_guard,
            history,
            liveness,
            quiescence,
            reader,
            tail,
            outbox,
            jobs,
            clock: parts.clock.clone(),
            budget,
            cross: Arc::clone(&parts.cross),
            links: parts.links.clone(),
            store: parts.store.clone(),
            stall: self.inner.stall.clone(),
            search: self.inner.search.clone(),
            readers: self.inner.parts.storage_threads.clone(),
            record: self.record(),
        });
        self.inner.groups.write().unwrap_or_else(PoisonError::into_inner).insert(group, replica.clone());
        Ok(replica)
    }

    /// Makes a group out of its first members, unless it was made before.
    ///
    /// # Errors
    /// [`HostError`] when the group isn't hosted or its core has stopped.
    pub async fn initialize(&self, group: GroupId, members: &[(NodeId, String)]) -> Result<(), HostError> {
        let failed = |message: String| HostError::Raft { group, message };
        let replica = self.group(group).ok_or_else(|| failed("is not hosted on this node".into()))?;
        let known = replica.raft().is_initialized().await.map_err(|error| failed(error.to_string()))?;
        // One that was destroyed here began long ago.
        if known || self.inner.parts.store.forgotten(group)?.is_some() {
            return Ok(());
        }
        let members: BTreeMap<u64, BasicNode> =
            members.iter().map(|(node, address)| (node.0, BasicNode::new(address))).collect();
        match replica.raft().initialize(members).await {
            // It is not allowed where another first member was quicker, with the same members.
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
            Err(error) => Err(failed(error.to_string())),
        }
    }

    /// A replica that runs here.
    #[must_use]
    pub fn group(&self, group: GroupId) -> Option<Replica> {
        self.inner.groups.read().unwrap_or_else(PoisonError::into_inner).get(&group).cloned()
    }

    /// A shard's replica, if it runs here.
    #[must_use]
    pub fn shard(&self, shard: ShardId) -> Option<Replica> {
        self.group(GroupId::of_shard(shard))
    }

    /// Every replica that runs here, in order of group.
    #[must_use]
    pub fn replicas(&self) -> Vec<Replica> {
        self.inner.groups.read().unwrap_or_else(PoisonError::into_inner).values().cloned().collect()
    }

    /// The snapshot that is being sent to another node, if one is.
    #[must_use]
    pub fn sending(&self) -> Option<SendingSnapshot> {
        let SnapshotProgress { group, sent, whole, begun } = self.inner.parts.store.sending()?;
        Some(SendingSnapshot { shard: group.shard()?, sent, whole, elapsed_ms: begun.elapsed().as_millis() as u64 })
    }

    /// Stops every replica, and spares the next start most of its work. Ends in time, whether the disk answers or not.
    pub async fn stop(&self) {
        self.inner.watches.iter().for_each(AbortOnDropHandle::abort);
        let stop = async {
            *self.inner.may_start.lock().await = false;
            let replicas = std::mem::take(&mut *self.inner.groups.write().unwrap_or_else(PoisonError::into_inner));
            for replica in replicas.into_values() {
                self.inner.parts.registry.remove(replica.group());
                replica.stop().await;
            }
        };
        if timeout(REPLICAS_STOP_WITHIN, stop).await.is_err() {
            return tracing::warn!("replicas are still waiting for the disk; shutting down without them");
        }
        let store = self.inner.parts.store.clone();
        // What fails or is not done in time costs the next start time, and nothing else.
        let _ = timeout(STORE_WITHIN, blocking::run(move || store.flush())).await;
    }
}
