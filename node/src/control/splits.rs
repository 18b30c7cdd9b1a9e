//! The split driver, which runs on the meta group's leader.
//!
//! Owns: beginning automatic splits, and taking the splits in progress through their steps.
//! Must not know: the rules (see [`messenger_router::placement::splits`] and [`auto_split`]), or how rows are divided.
//! Invariants: each step follows from the cluster record and the parent's extent, so a new leader continues where the last one
//! stopped, and two drivers at once are harmless; the record changes only after the parent's log has decided.

use super::moves::Moves;
use super::statuses::{self, Statuses, hosts_of};
use futures_util::future::join_all;
use messenger_base::metric_names::SPLITS;
use messenger_base::rpc::meta::MetaClient;
use messenger_base::rpc::transport::NodeTransport;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{BeginSplit, ClusterState, EndSplit, MetaCommand};
use messenger_proto::split::Split;
use messenger_raft::group::host::Host;
use messenger_raft::setting::Setting;
use messenger_raft::types::META_GROUP;
use messenger_router::Router;
use messenger_router::placement::auto_split::{self, AutoSplit, Choice, Thresholds};
use messenger_router::placement::splits::{Step, next_step, preparation};
use messenger_service::cluster::splits::Parent;
use metrics::counter;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// The time between two checks of a split in progress. It also bounds how late a new meta leader finishes a committed split.
const STEP_EVERY: Duration = Duration::from_millis(50);
/// The time between two rounds of status requests while replicas copy their rows.
const PROGRESS_EVERY: Duration = Duration::from_millis(200);
/// The time between two checks while the cluster has too few shards for its nodes.
const GROW_EVERY: Duration = Duration::from_secs(1);
/// The time between two checks of the shards' sizes and loads.
const SAMPLE_EVERY: Duration = Duration::from_secs(5);
/// The most candidates for a split whose nodes are queried in one check of a large cluster.
const CANDIDATES_MAX: usize = 4;
/// How long a shard or the meta group may take for one step.
const STEP_WITHIN: Duration = Duration::from_secs(5);
/// No automatic split begins for this long after a cancellation, or the cancelled split would restart at once.
const REST_AFTER_CANCEL: Duration = Duration::from_mins(10);
/// The time between two warnings about a split that keeps failing.
const WARN_EVERY: Duration = Duration::from_mins(1);

/// This node's split driver.
pub(crate) struct Splits {
    host: Host,
    transport: NodeTransport,
    meta: MetaClient,
    router: Router,
    thresholds: Setting<Thresholds>,
}

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

async fn change_or_pause(records: &mut watch::Receiver<Arc<ClusterState>>, pause: Duration) {
    tokio::select! {
        biased;
        Ok(()) = records.changed() => {}
        () = sleep(pause) => {}
    }
}

fn warn_rarely(warned: &mut Instant, split: Split, refusal: &Refusal) {
    if warned.elapsed() >= WARN_EVERY {
        tracing::warn!(shard = %split.parent, %refusal, "a step of a split failed; retrying");
        *warned = Instant::now();
    }
}

fn present_except(record: &ClusterState, except: &[NodeId]) -> Vec<NodeId> {
    record.present().map(|node| node.id).filter(|node| !except.contains(node)).collect()
}

/// Whether a shard's leader is among the nodes that reported, and all of its voters are on `placed`.
fn is_in_place(shard: ShardId, placed: &[NodeId], statuses: &Statuses) -> bool {
    let replicas = statuses.values().flat_map(|status| &status.replicas).filter(|it| it.shard == Some(shard));
    let mut groups = replicas.filter_map(|replica| replica.members.as_ref()).peekable();
    groups.peek().is_some() && groups.flat_map(|it| &it.voters).all(|node| placed.contains(node))
}

impl Splits {
    /// A driver on the same node as `moves`.
    pub(crate) fn beside(moves: &Moves, router: Router, thresholds: Setting<Thresholds>) -> Self {
        let Moves { host, transport, meta, .. } = moves.clone();
        Self { host, transport, meta, router, thresholds }
    }

    /// Runs for as long as the node does. The oldest split has a separate loop, so the shard of a later one cannot delay it.
    pub(crate) async fn drive(&self) {
        tokio::join!(self.choose(), self.measure(), self.advance_oldest(), self.prepare_later());
    }

    fn leads(&self) -> bool {
        self.host.group(META_GROUP).is_some_and(|meta| meta.leads())
    }

    /// Begins automatic splits.
    async fn choose(&self) {
        let (mut records, started) = (self.host.record(), Instant::now());
        let (mut policy, mut rests_until, mut running) = (AutoSplit::default(), started, Vec::new());
        loop {
            let record = records.borrow_and_update().clone();
            let before = std::mem::replace(&mut running, record.splits_in_progress().collect());
            if before.iter().any(|split| !running.contains(split) && !record.splits.contains(split)) {
                rests_until = Instant::now() + REST_AFTER_CANCEL;
            } else if !record.auto_split {
                // Switching automatic splitting off and on again ends the rest.
                rests_until = started;
            }
            let mut pause = SAMPLE_EVERY;
            if self.leads() && auto_split::is_enabled(&record) && Instant::now() >= rests_until {
                let choice = if record.is_large() {
                    self.choose_from_gossip(&record).await
                } else {
                    let statuses = self.statuses(&present_except(&record, &[])).await;
                    policy.choose(&record, &statuses, self.thresholds.get(), started.elapsed())
                };
                if let Some(choice) = choice
                    // A split may have been cancelled meanwhile.
                    && !records.has_changed().unwrap_or(true)
                {
                    self.begin(choice).await;
                }
                if auto_split::has_too_few_shards(&record) {
                    pause = GROW_EVERY;
                }
            } else if running.is_empty() {
                policy = AutoSplit::default();
            }
            change_or_pause(&mut records, pause).await;
        }
    }

    /// The best split that gossip suggests and that the shard's nodes confirm.
    async fn choose_from_gossip(&self, record: &ClusterState) -> Option<Choice> {
        let gossip = self.transport.handler().gossip();
        let candidates = auto_split::candidates(record, &gossip.statuses(), &gossip.overloads());
        for choice in candidates.into_iter().take(CANDIDATES_MAX) {
            let placed = record.shards.get(choice.parent.0 as usize)?;
            if auto_split::is_settled(record, placed, &self.statuses(&placed.replicas).await) {
                return Some(choice);
            }
        }
        None
    }

    /// In a large cluster, publishes which of the shards that this node leads are too large or too busy.
    async fn measure(&self) {
        let (mut records, handler, started) = (self.host.record(), self.transport.handler(), Instant::now());
        let is_needed = |record: &Arc<ClusterState>| record.auto_split && record.is_large();
        let mut policy = AutoSplit::default();
        while let Ok(record) = records.wait_for(is_needed).await.map(|record| Arc::clone(&record)) {
            let own = Statuses::from([(self.host.node(), handler.status())]);
            let overloads = policy.overloads(&record, &own, self.thresholds.get(), started.elapsed());
            handler.gossip().publish_overloads(overloads);
            sleep(SAMPLE_EVERY).await;
            if !is_needed(&records.borrow()) {
                policy = AutoSplit::default();
                handler.gossip().publish_overloads(Vec::new());
            }
        }
    }

    /// Executes the steps of the oldest split in progress.
    async fn advance_oldest(&self) {
        let (mut records, mut warned) = (self.host.record(), Instant::now());
        let has_split = |record: &Arc<ClusterState>| record.splitting.is_some();
        while let Ok(record) = records.wait_for(has_split).await.map(|record| Arc::clone(&record)) {
            let mut pause = STEP_EVERY;
            if self.leads()
                && let Some(parent) = Parent::all(&self.router, &record).first()
            {
                match self.step(&record, parent).await {
                    Ok(next) => pause = next,
                    Err(refusal) => warn_rarely(&mut warned, parent.split, &refusal),
                }
            }
            change_or_pause(&mut records, pause).await;
        }
    }

    /// Starts the copies of the later splits. A started one can only be aborted until it is the oldest, so each round checks just
    /// one of those, however many there are.
    async fn prepare_later(&self) {
        let (mut records, mut warned, mut started) = (self.host.record(), Instant::now(), VecDeque::<Split>::new());
        let has_splits = |record: &Arc<ClusterState>| !record.concurrent_splits.is_empty();
        while let Ok(record) = records.wait_for(has_splits).await.map(|record| Arc::clone(&record)) {
            if self.leads() {
                started.retain(|split| record.concurrent_splits.contains(split));
                started.pop_front();
                let mut parents = Parent::all(&self.router, &record);
                parents.retain(|parent| record.splitting != Some(parent.split) && !started.contains(&parent.split));
                let steps: Vec<_> = parents.iter().map(|parent| self.step(&record, parent)).collect();
                let results = join_all(steps).await;
                for (parent, result) in parents.iter().zip(results) {
                    match result {
                        Ok(_) => started.push_back(parent.split),
                        Err(refusal) => warn_rarely(&mut warned, parent.split, &refusal),
                    }
                }
            }
            change_or_pause(&mut records, PROGRESS_EVERY).await;
        }
    }

    async fn begin(&self, Choice { parent, at, reason }: Choice) {
        let begin = MetaCommand::BeginSplit(BeginSplit { parent, at, automatic: true });
        match self.meta.decide(begin, deadline()).await {
            Ok(()) => tracing::info!(shard = %parent, at, ?reason, "splitting a shard automatically"),
            Err(refusal) => tracing::info!(shard = %parent, %refusal, "an automatic split did not begin"),
        }
    }

    /// Executes the next step, and returns the time until the one after it.
    async fn step(&self, record: &ClusterState, parent: &Parent<'_>) -> Result<Duration, Refusal> {
        let split = parent.split;
        match next_step(split, parent.extent(deadline()).await?) {
            Step::Prepare => parent.prepare(deadline()).await?,
            // Routers identify a slot table by its number of shards, so children must appear in order of id.
            Step::Commit | Step::Finish if record.splitting != Some(split) => return Ok(PROGRESS_EVERY),
            Step::Commit => {
                if !self.is_prepared(record, split).await {
                    return Ok(PROGRESS_EVERY);
                }
                // Routers look for the child in the record first, so it is listed without delay.
                parent.commit(deadline()).await?;
                self.finish(split).await?;
            }
            Step::Finish => self.finish(split).await?,
            Step::Clear => parent.clear(&self.meta, deadline()).await?,
        }
        Ok(STEP_EVERY)
    }

    async fn finish(&self, split: Split) -> Result<(), Refusal> {
        self.meta.decide(MetaCommand::FinishSplit(EndSplit { split }), deadline()).await?;
        counter!(SPLITS).increment(1);
        tracing::info!(shard = %split.parent, child = %split.child, at = split.at, "split a shard");
        Ok(())
    }

    async fn is_prepared(&self, record: &ClusterState, split: Split) -> bool {
        let placed = record.shards.get(split.parent.0 as usize).map(|placed| &placed.replicas[..]).unwrap_or_default();
        let mut statuses = self.statuses(placed).await;
        if !is_in_place(split.parent, placed, &statuses) {
            // During a move, the leader and other voters can be on any node.
            let mut others = present_except(record, placed);
            if record.is_large() {
                let hosts = hosts_of(&self.transport.handler().gossip().statuses(), split.parent);
                others.retain(|node| hosts.contains(node));
            }
            statuses.extend(self.statuses(&others).await);
        }
        preparation(split, &statuses).is_complete
    }

    /// The reports of the nodes that respond in time.
    async fn statuses(&self, nodes: &[NodeId]) -> Statuses {
        statuses::query(&self.transport, nodes.iter().copied().collect()).await
    }
}
