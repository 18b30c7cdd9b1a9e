//! Replica moves: this node's part in them, and their planning on the meta group's leader.
//!
//! Owns: this node's part in moves: its leaders change their groups, its replicas come and go; and, while it leads the meta
//! group, the next change of the placement, and of what a silent node is taken for.
//! Must not know: the rules (see [`messenger_router::placement::plan`] and [`messenger_raft::group::members`]).
//! Invariants: nothing is kept in memory that matters: the record says what should be, the groups say what is. A replica
//! ends only after its group's leader, sure that it leads, and the record in force both said that it has no part any
//! more, and it was stopped before they were asked.

use super::failure_detector::FailureDetector;
use super::{move_plan, statuses};
use futures_util::future::join_all;
use messenger_base::rpc::meta::MetaClient;
use messenger_base::rpc::observed::observed;
use messenger_base::rpc::transport::NodeTransport;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ClusterState, MetaCommand, NodeState, ShardPlacement};
use messenger_proto::rpc::{GroupMembers, MembersQuery, NodeCall};
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use messenger_raft::group::balance::Voter;
use messenger_raft::group::host::Host;
use messenger_raft::group::host::HostError;
use messenger_raft::group::replica::Replica;
use messenger_raft::setting::Setting;
use messenger_raft::types::META_GROUP;
use messenger_router::placement::plan::{self, Caps, Silent};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};

/// Between two looks at what is to be done here.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Between two steps of the placement.
const PLAN_EVERY: Duration = Duration::from_millis(500);
/// How long another node may take to answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// A node that was silent for longer was not heard of.
const SILENCE_MAX_MS: u64 = 2_000;
/// How long the meta group may take.
const META_WITHIN: Duration = Duration::from_secs(2);

/// This node's part in moves; cheap to clone.
#[derive(Clone)]
pub struct Moves {
    /// Its groups.
    pub host: Host,
    /// The way to every node.
    pub transport: NodeTransport,
    /// The way to the record in force.
    pub meta: MetaClient,
    /// How many shards may be on the move.
    pub caps: Setting<Caps>,
    /// After how long of silence a node is given up; never without.
    pub replace_after: Option<Duration>,
}

impl Moves {
    /// Changes the groups that are led here, as long as the node lives.
    pub async fn steer(&self) {
        let mut tick = interval(LOOK_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tick.tick().await;
            self.host.steer_meta(|| self.transport.handler().gossip().relay_reports()).await;
            if self.host.must_steer()
                && let Some(record) = self.record().await
            {
                self.host.steer_shards(&record).await;
            }
        }
    }

    /// Has replicas come and go here, as long as the node lives.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub async fn settle(&self) -> Result<(), HostError> {
        let mut tick = interval(LOOK_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tick.tick().await;
            let record = self.host.record().borrow().clone();
            let placed = placed_on(&record, self.host.node());
            for shard in &placed {
                if self.host.shard(*shard).is_none() && !self.host.awaits_split(&record, *shard)? {
                    match self.host.start_shard(*shard).await {
                        Ok(_) => tracing::info!(%shard, "started a new, empty replica"),
                        Err(HostError::Halted) => {}
                        Err(error) => return Err(error),
                    }
                }
            }
            for replica in self.host.replicas() {
                let Some(shard) = replica.group().shard().filter(|shard| !placed.contains(shard)) else { continue };
                // The child of a split exists before the record lists it.
                let is_listed = (shard.0 as usize) < record.shards.len();
                if is_listed && self.has_no_part(&record, shard).await {
                    self.host.retire(shard, self.surely_has_no_part(shard)).await?;
                }
            }
        }
    }

    async fn record(&self) -> Option<ClusterState> {
        self.meta.record(Instant::now() + META_WITHIN).await.ok()
    }

    /// Whether a shard's leader is on one of the shard's intended nodes, and reports that this node is not a member of its group.
    async fn has_no_part(&self, record: &ClusterState, shard: ShardId) -> bool {
        let this = self.host.node();
        let Some(placed) = record.shards.get(shard.0 as usize) else { return false };
        // A running node is about to become active again, and a learner then needs the copy that it has.
        if record.state_of(this) == Some(NodeState::Absent) {
            return false;
        }
        let ask = |node: NodeId| async move { self.ask(node, NodeCall::Members(MembersQuery { shard })).await };
        let answers: Vec<Option<GroupMembers>> = join_all(placed.replicas.iter().copied().map(ask)).await;
        let mut answers = answers.into_iter().flatten().peekable();
        answers.peek().is_some()
            && answers.all(|members| !members.voters.contains(&this) && !members.learners.contains(&this))
    }

    /// The same, and by the record in force it should not be one either.
    async fn surely_has_no_part(&self, shard: ShardId) -> bool {
        let Some(record) = self.record().await else { return false };
        !placed_on(&record, self.host.node()).contains(&shard) && self.has_no_part(&record, shard).await
    }

    async fn ask<T: Wire>(&self, node: NodeId, call: NodeCall) -> Option<T> {
        let answer = timeout(ANSWER_WITHIN, self.transport.tell(node, call)).await;
        T::decode_from(answer.ok()?.ok()?).ok()
    }

    /// Changes the placement step by step, whenever this node leads the meta group.
    pub async fn plan(&self) {
        let mut tick = interval(PLAN_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        // The epoch at which nothing was left to do: what should be follows from the record alone.
        let mut done = 0;
        let mut detector = FailureDetector::default();
        loop {
            tick.tick().await;
            let record = self.host.record().borrow().clone();
            let Some(heard) = self.heard() else {
                detector.forget();
                continue;
            };
            let now = Instant::now();
            detector.look(&record, &heard, now);
            if let Some(change) = detector.change(&record, self.replace_after, now) {
                let (node, state) = (change.node, change.state.as_str());
                tracing::warn!(%node, state, "changing a node's state based on its reachability");
                self.decide(MetaCommand::Change(change)).await;
            } else if record.epoch != done && self.step(&record, &detector.silent(now)).await {
                done = record.epoch;
            }
        }
    }

    /// The nodes that follow the meta log, directly or through a relay, including this one. `None` unless this node is the leader.
    fn heard(&self) -> Option<BTreeSet<NodeId>> {
        // One that is cut off takes itself for the leader still, and all others for silent.
        let leads = |meta: &Replica| meta.leads() && meta.status().leader == Some(self.host.node());
        let meta = self.host.group(META_GROUP).filter(leads)?;
        let answered = |node: &Voter| node.silence_ms.is_some_and(|silence| silence <= SILENCE_MAX_MS);
        let (_, known) = meta.members();
        let others = known.iter().filter(|node| answered(node)).map(|node| node.node);
        let relayed = self.transport.handler().gossip().relay_reports().relayed;
        Some(others.chain(relayed).chain([self.host.node()]).collect())
    }

    async fn decide(&self, command: MetaCommand) {
        if let Err(refusal) = self.meta.decide(command, Instant::now() + META_WITHIN).await {
            // As when the record has changed since: the next look sees.
            tracing::info!(why = refusal.detail, "cluster metadata update failed");
        }
    }

    /// Takes the next step; whether all is where it should be.
    async fn step(&self, record: &Arc<ClusterState>, silent: &Silent) -> bool {
        let from = Arc::clone(record);
        let target = match blocking::run(move || plan::target(&from)).await {
            Ok(Ok(Some(target))) => target,
            Ok(Ok(None)) | Err(_) => return false,
            Ok(Err(error)) => {
                tracing::error!(%error, "cannot compute a placement");
                return true;
            }
        };
        let query = |nodes: BTreeSet<NodeId>| statuses::query(&self.transport, nodes);
        let reported = if record.is_large() {
            self.transport.handler().gossip().statuses()
        } else {
            let all = record.present().map(|node| node.id).collect();
            query(all).await
        };
        let observed = observed(reported.values().cloned());
        let moves = |placed: &ShardPlacement| plan::in_flight(record, placed, observed.get(&placed.shard));
        // Also the last ones are watched until they have arrived.
        if plan::is_reached(record, &target) && !record.shards.iter().any(moves) {
            return true;
        }
        let plan = if record.is_large() {
            move_plan::verified(record, &target, &reported, silent.clone(), self.caps.get(), query).await
        } else {
            plan::next(record, &target, &observed, silent, self.caps.get())
        };
        let Some(plan) = plan else { return false };
        self.decide(record.placement_change(plan.shards, plan.replication)).await;
        false
    }
}

/// The shards that should have a replica on a node.
pub(super) fn placed_on(record: &ClusterState, node: NodeId) -> BTreeSet<ShardId> {
    let is_member =
        |placed: &&ShardPlacement| placed.replicas.contains(&node) || record.learners_of(placed).contains(&node);
    record.shards.iter().filter(is_member).map(|placed| placed.shard).collect()
}
