//! Replica of a group.
//!
//! Owns: the consensus handle and the tasks around it: proposer, read gate, tail, outbox.
//! Must not know: which groups the node should have, or who calls.
//! Invariants: a call is answered by a leader only; an answer whose outbox rows are still under way waits for them, up
//! to the caller's deadline, and is unknown after it.

pub(super) mod bundles;
mod candidate;
mod commands;
mod level;
mod queries;
mod relay;
mod shipping;
mod whole;

use super::backfill;
use super::balance::Voter;
use super::divergence::HistoryGuard;
use super::jobs::{Jobs, Means};
use super::leader_liveness::LeaderLiveness;
use super::members::Members;
use super::outbox::{CrossShard, Outbox};
use super::proposer::{ProposalBudget, Proposer, Raft};
use super::quiescence::Quiescence;
use super::readers::Readers;
use super::reads::ReadGate;
use super::rejoin_guard::RejoinGuard;
use super::seen::{known, leadership, learners, mandate, members_of};
use super::stall::Stall;
use super::steadiness::Steadiness;
use super::tail::Tail;
use crate::clock::HybridClock;

use crate::search::Search;
use crate::store::{GroupReader, LogEnd, StateMachine, Store};
use crate::transport::Links;
use crate::types::{GroupId, META_GROUP, TypeConfig};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{LogIndex, NodeId, Term};
use messenger_proto::meta::ClusterState;
use messenger_proto::rpc::{GroupMembers, ReplicaRole, ReplicaStatus, VoterSet};
use messenger_proto::split::Extent;
use openraft::{RaftMetrics, ServerState, async_runtime::watch::WatchReceiver};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::watch;

/// What an answer needs to reach its caller, who counts the leader as lost when none came in time.
const ANSWER_TAKES: Duration = Duration::from_millis(100);

/// A replica; cheap to clone.
#[derive(Clone)]
pub struct Replica(Arc<Inner>);

struct Inner {
    group: GroupId,
    raft: Raft<StateMachine>,
    proposer: Proposer,
    gate: ReadGate,
    readers: Readers,
    tail: Tail,
    outbox: Outbox,
    reader: GroupReader,
    clock: HybridClock,
    store: Store,
    rejoin_guard: RejoinGuard,
    history: Arc<HistoryGuard>,
    liveness: LeaderLiveness,
    quiescence: Quiescence,
    stall: Stall,
    steadiness: Steadiness,
    search: Search,
    record: watch::Receiver<Arc<ClusterState>>,
    looks: level::Looks,
    has_stopped: AtomicBool,
    /// Dropped to stop the tasks.
    stop: watch::Sender<()>,
}

/// What a replica is made of.
pub struct Parts {
    /// The group.
    pub group: GroupId,
    /// Its consensus handle.
    pub raft: Raft<StateMachine>,
    /// What it may say, if it was destroyed here before.
    pub rejoin_guard: RejoinGuard,
    /// The check of its leader's history.
    pub(super) history: Arc<HistoryGuard>,
    /// When it heard from its leader.
    pub liveness: LeaderLiveness,
    /// Whether its timers run.
    pub quiescence: Quiescence,
    /// Its rows.
    pub reader: GroupReader,
    /// Where its events go.
    pub tail: Tail,
    /// Its rows for other shards.
    pub outbox: Outbox,
    /// Its jobs, and its messages that disappear.
    pub jobs: Jobs,
    /// The node's clock.
    pub clock: HybridClock,
    /// The node's bound on waiting commands.
    pub budget: ProposalBudget,
    /// The way to other shards.
    pub cross: Arc<dyn CrossShard>,
    /// The way to its other replicas.
    pub links: Links,
    /// Where it is kept; told when its consensus core ends by itself.
    pub store: Store,
    /// The end of its log.
    pub log_end: LogEnd,
    /// What is known of the disk.
    pub stall: Stall,
    /// The node's search index.
    pub search: Search,
    /// The runtime whose blocking threads execute queries.
    pub readers: tokio::runtime::Handle,
    /// The cluster's record.
    pub record: watch::Receiver<Arc<ClusterState>>,
}

impl Replica {
    /// Starts a replica's tasks on the current runtime.
    #[must_use]
    pub fn start(parts: Parts) -> Self {
        let Parts { group, raft, rejoin_guard, reader, tail, outbox, jobs, clock, record, .. } = parts;
        let Parts { liveness, quiescence, budget, cross, links, store, stall, search, .. } = parts;
        let mut proposer = Proposer::spawn(
            raft.clone(),
            clock.clone(),
            budget,
            store.format().clone(),
            quiescence.clone(),
            record.clone(),
        );
        proposer.blocks = jobs.kinds.blocks.clone();
        let gate = ReadGate::spawn(&raft, group, links, parts.log_end);
        let (stop, stopped) = watch::channel(());
        let replica = Self(Arc::new(Inner {
            group,
            raft,
            proposer,
            gate,
            tail,
            outbox,
            reader,
            clock,
            store: store.clone(),
            rejoin_guard,
            history: parts.history,
            liveness,
            quiescence,
            stall,
            search,
            record: record.clone(),
            steadiness: Steadiness::default(),
            looks: level::Looks::default(),
            readers: Readers::new(parts.readers),
            has_stopped: AtomicBool::new(false),
            stop,
        }));
        messenger_erased::spawn(replica.outbox_task(cross, stopped.clone()));
        if group != META_GROUP {
            messenger_erased::spawn(replica.jobs_task(jobs.clone(), record, stopped.clone()));
            messenger_erased::spawn(replica.backfill_task(stopped.clone()));
        }
        messenger_erased::spawn(replica.core_task(store, jobs, stopped));
        replica
    }

    fn outbox_task(
        &self,
        cross: Arc<dyn CrossShard>,
        mut stopped: watch::Receiver<()>,
    ) -> impl Future<Output = ()> + Send + use<> {
        let (is_leader, record) = (leadership(&self.0.raft), self.0.record.clone());
        // A standby's outbox rows are delivered by its primary, whose log then removes them.
        let leads = move || is_leader() && record.borrow().standby().is_none();
        let stopped = async move {
            // A value or the sender's end: both mean stop.
            let _ = stopped.changed().await;
        };
        self.0.outbox.clone().work(self.0.proposer.clone(), cross, self.0.quiescence.round_trip(), leads, stopped)
    }

    /// Jobs wait until a restore is complete. They would use up their attempts on shards that are still loading, and would find the
    /// users' thread lists incomplete.
    /// They start again whenever the cluster's run, timeline or confirmation changes, and stop while it is demoted.
    fn jobs_task(
        &self,
        jobs: Jobs,
        mut record: watch::Receiver<Arc<ClusterState>>,
        mut stopped: watch::Receiver<()>,
    ) -> impl Future<Output = ()> + Send + use<> {
        let leads = mandate(&self.0.raft);
        let (proposer, gate, clock) = (self.0.proposer.clone(), self.0.gate.clone(), self.0.clock.clone());
        let outbox = self.0.outbox.clone();
        let work = async move {
            let means = Means { proposer, gate, clock, leads };
            let standing =
                |state: &ClusterState| (state.history_stamp(), state.restore_unconfirmed, state.is_demoted());
            let is_active = |state: &Arc<ClusterState>| state.restore.is_none() && !state.is_demoted();
            while let Ok(current) = record.wait_for(is_active).await.map(|state| Arc::clone(&state)) {
                // The outbox of a promoted standby has waited too.
                outbox.wake();
                tokio::select! {
                    () = jobs.work(&means, &current) => return,
                    _ = record.wait_for(|state| standing(state) != standing(&current)) => {}
                }
            }
        };
        async move {
            tokio::select! {
                () = work => {}
                _ = stopped.changed() => {}
            }
        }
    }

    fn backfill_task(&self, mut stopped: watch::Receiver<()>) -> impl Future<Output = ()> + Send + use<> {
        let leads = leadership(&self.0.raft);
        let stopped = async move {
            // A value or the sender's end: both mean stop.
            let _ = stopped.changed().await;
        };
        backfill::work(self.0.reader.clone(), self.0.proposer.clone(), leads, stopped)
    }

    /// A new leader looks at the outbox and the jobs it inherited, and one that leads no more ends what it runs. When the core
    /// ends by itself, by an error or a panic, the node must end too: it would go on without this replica, and nobody would know.
    fn core_task(
        &self,
        store: Store,
        jobs: Jobs,
        mut stopped: watch::Receiver<()>,
    ) -> impl Future<Output = ()> + Send + use<> {
        let mut metrics = self.0.raft.server_metrics();
        let (raft, group, outbox) = (self.0.raft.clone(), self.0.group, self.0.outbox.clone());
        let (steadiness, vote) = (self.0.steadiness.clone(), mandate(&self.0.raft));
        async move {
            let follow = async {
                steadiness.leads_by(vote());
                while metrics.changed().await.is_ok() {
                    steadiness.leads_by(vote());
                    if metrics.borrow_watched().state == ServerState::Leader {
                        outbox.wake();
                    }
                    jobs.wake();
                }
            };
            tokio::select! {
                _ = stopped.changed() => return,
                () = follow => {}
            }
            // A stop is requested before the core ends, but both can happen between the polls of the two branches.
            if matches!(stopped.has_changed(), Ok(false)) {
                let state = raft.metrics().borrow_watched().running_state.clone();
                let why = state.err().map_or_else(|| "it panicked".to_owned(), |fatal| fatal.to_string());
                store.fail(&format!("running group {group}"), &why);
            }
        }
    }

    /// The group.
    #[must_use]
    pub fn group(&self) -> GroupId {
        self.0.group
    }

    /// The consensus handle, for the transport.
    #[must_use]
    pub fn raft(&self) -> &Raft<StateMachine> {
        &self.0.raft
    }

    /// The replica's rows, as far as it has applied.
    #[must_use]
    pub fn reader(&self) -> &GroupReader {
        &self.0.reader
    }

    /// The shard's slots, as far as this replica has applied. `None` if it has never been part of a split.
    #[must_use]
    pub fn extent(&self) -> Option<Extent> {
        self.0.store.extent(self.0.group)
    }

    /// The replica's events.
    pub(super) fn tail(&self) -> &Tail {
        &self.0.tail
    }

    /// A look at the group's state here.
    #[must_use]
    pub fn metrics(&self) -> RaftMetrics<TypeConfig> {
        self.with_metrics(RaftMetrics::clone)
    }

    /// The same without a copy. `look` must not ask for the metrics again, not even by [`Replica::leads`]: it could wait forever behind
    /// a writer that waits for this look to end.
    fn with_metrics<T>(&self, look: impl FnOnce(&RaftMetrics<TypeConfig>) -> T) -> T {
        look(&self.0.raft.metrics().borrow_watched())
    }

    /// How this replica is.
    #[must_use]
    pub fn status(&self) -> ReplicaStatus {
        let (role, leader, term, last, learners) = self.with_metrics(|metrics| {
            let role = match metrics.state {
                ServerState::Leader => ReplicaRole::Leader,
                ServerState::Follower => ReplicaRole::Follower,
                ServerState::Candidate => ReplicaRole::Candidate,
                ServerState::Learner => ReplicaRole::Learner,
                ServerState::Shutdown => ReplicaRole::Stopped,
            };
            let (term, last) = (Term(metrics.current_term), LogIndex(metrics.last_log_index.unwrap_or(0)));
            (role, self.0.liveness.leader(metrics), term, last, learners(metrics))
        });
        // Both of one moment, which the metrics may trail.
        let applied = self.0.store.applied(self.0.group);
        ReplicaStatus {
            shard: self.0.group.shard(),
            role,
            leader,
            term,
            applied: applied.map_or(LogIndex(0), |applied| applied.index),
            last,
            digest: applied.map(|applied| applied.digest),
            members: if self.leads() { self.applied_members() } else { None },
            learners: if self.leads() { learners } else { Vec::new() },
            load: self.0.store.load(self.0.group),
        }
    }

    fn applied_members(&self) -> Option<GroupMembers> {
        let membership = self.0.store.membership(self.0.group)?;
        let Members { voters, learners, joint } = members_of(membership.membership());
        let halves = membership.membership().get_joint_config().iter().filter(|_| joint);
        let halves = halves.map(|half| VoterSet { voters: half.iter().copied().map(NodeId).collect() }).collect();
        Some(GroupMembers {
            voters: voters.into_iter().collect(),
            learners: learners.into_iter().collect(),
            joint,
            halves,
        })
    }

    /// Whether anybody ever told this replica of its group.
    #[must_use]
    pub fn is_known(&self) -> bool {
        self.0.store.membership(self.0.group).is_some()
    }

    /// Who leads, as far as this replica knows.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        self.with_metrics(|metrics| metrics.current_leader.map(NodeId))
    }

    /// The index of the last entry that this replica has applied.
    #[must_use]
    pub fn applied_index(&self) -> LogIndex {
        self.0.store.applied(self.0.group).map_or(LogIndex(0), |applied| applied.index)
    }

    /// The term in which this replica leads, if it does.
    #[must_use]
    pub fn leading_term(&self) -> Option<Term> {
        self.with_metrics(|metrics| (metrics.state == ServerState::Leader).then_some(Term(metrics.current_term)))
    }

    /// Whether this replica leads.
    #[must_use]
    pub fn leads(&self) -> bool {
        self.0.raft.is_leader()
    }

    /// What this leader knows of the group's voters.
    #[must_use]
    pub fn voters(&self) -> Vec<Voter> {
        self.with_metrics(|metrics| known(metrics, metrics.membership_config.membership().voter_ids().collect()))
    }

    /// The group's membership as this leader works with it, and what it knows of each of its members.
    #[must_use]
    pub fn members(&self) -> (Members, Vec<Voter>) {
        self.with_metrics(|metrics| {
            let membership = metrics.membership_config.membership();
            let all = membership.nodes().map(|(node, _)| *node).collect();
            (members_of(membership), known(metrics, all))
        })
    }

    /// Whether exactly these belong to the group, and all of them vote.
    pub(super) fn consists_of(&self, nodes: &[NodeId]) -> bool {
        self.with_metrics(|metrics| {
            let membership = metrics.membership_config.membership();
            let [voters] = membership.get_joint_config().as_slice() else { return false };
            voters.len() == nodes.len()
                && membership.nodes().count() == nodes.len()
                && nodes.iter().all(|node| voters.contains(&node.0))
        })
    }

    /// Whether its timers are stopped, as nobody writes to the group.
    #[must_use]
    pub fn is_quiescent(&self) -> bool {
        self.0.quiescence.timers_stopped()
    }

    /// Lets its timers run, before something changes.
    pub(super) fn wake(&self) {
        self.0.quiescence.wake();
    }

    /// Asks another voter to take over.
    pub async fn transfer(&self, to: NodeId) {
        self.wake();
        if let Err(error) = self.0.raft.trigger().transfer_leader(to.0).await {
            tracing::warn!(group = %self.0.group, %to, %error, "cannot transfer leadership");
        }
    }

    /// Stops the replica's tasks and its consensus core.
    pub async fn stop(&self) {
        self.0.has_stopped.store(true, Ordering::Release);
        self.0.stop.send_replace(());
        self.0.tail.close();
        if let Err(error) = self.0.raft.shutdown().await {
            tracing::warn!(group = %self.0.group, %error, "the group did not stop cleanly");
        }
        self.0.store.stop_splitting(self.0.group);
    }
}

fn overloaded() -> Refusal {
    Refusal::new(ErrorCode::Overloaded, "too many requests are queued at the shard's leader; try again shortly")
}
