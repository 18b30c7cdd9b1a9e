//! ② Forwarding of calls to shard leaders, with retries until a deadline.
//!
//! Owns: the router's handle, and its calls to the shard of one slot.
//! Must not know: what commands and queries mean, how they travel.
//! Invariants: a command is tried again under the same id; one attempt of a call is under way at a time; calls are one
//! to a request, since a request's answers come together and a fast one would wait for a slow one (links to peers batch
//! below the transport).

use crate::directory::{Directory, SlotWatch};
use crate::impact::{Impact, ReportedError};
use crate::in_flight::{Gate, Limits};
use crate::subscribe::{self, Interest, Subscription, Topic};
use crate::transport::ShardTransport;
use messenger_erased::{BoxFuture, Opaque, boxed};
use messenger_proto::command::{Command, CommandResult, Reply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, NodeId, ShardId};
use messenger_proto::meta::ClusterState;
use messenger_proto::query::{Query, QueryResult};
use messenger_proto::request::{CommandHeader, Operation, Replied, ReplyType, Routed, ShardQuery};
use messenger_proto::rpc::{
    CommandOutcome, CommandRun, LeaseOutcome, LeaseUpdate, SessionCall, SessionOutcome, ShardCall, ShardOutcome,
};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use messenger_proto::streams::{StreamCall, StreamOutcome};
use messenger_proto::thread_limits::Limits as ClusterLimits;
use messenger_proto::version::Version;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// The way to every shard; a cheap handle to clone.
#[derive(Clone)]
pub struct Router {
    pub(crate) shared: Opaque<Shared>,
}

/// What the clones of a router share.
pub(crate) struct Shared {
    pub(crate) transport: Arc<dyn ShardTransport>,
    pub(crate) directory: Arc<Directory>,
    pub(crate) gate: Arc<Gate>,
    last_cluster_limits: Mutex<Option<(ClusterLimits, Instant)>>,
}

impl Router {
    /// A router over a transport; placement is followed as the watch changes.
    #[must_use]
    pub fn new(transport: impl ShardTransport, cluster: watch::Receiver<Arc<ClusterState>>) -> Self {
        Self::with_limits(transport, cluster, Limits::default())
    }

    /// [`Router::new`] with other bounds of memory.
    #[must_use]
    pub fn with_limits(
        transport: impl ShardTransport,
        cluster: watch::Receiver<Arc<ClusterState>>,
        limits: Limits,
    ) -> Self {
        let directory = Arc::new(Directory::new(cluster, transport.round_trip()));
        let transport = Arc::new(transport);
        let last_cluster_limits = Mutex::new(None);
        Self { shared: Opaque::new(Shared { transport, directory, gate: Gate::new(limits), last_cluster_limits }) }
    }

    /// The values last passed to [`Router::remember_cluster_limits`].
    #[must_use]
    pub fn last_cluster_limits(&self) -> Option<(ClusterLimits, Instant)> {
        *self.shared.last_cluster_limits.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores the cluster's limits, and the start of the request that read or wrote them.
    pub fn remember_cluster_limits(&self, limits: ClusterLimits, sent_at: Instant) {
        *self.shared.last_cluster_limits.lock().unwrap_or_else(PoisonError::into_inner) = Some((limits, sent_at));
    }

    /// The shard that owns a slot; shard 0 while the cluster has none.
    #[must_use]
    pub fn shard_of(&self, slot: Slot) -> ShardId {
        self.shared.directory.shard_of(slot)
    }

    /// Every shard; none while the cluster has none.
    #[must_use]
    pub fn shards(&self) -> Vec<ShardId> {
        (0..self.shard_count()).map(ShardId).collect()
    }

    /// The number of shards. It grows with each split.
    #[must_use]
    pub fn shard_count(&self) -> u32 {
        self.shared.directory.shard_count()
    }

    /// The slots of each shard; `None` while the cluster has no shards.
    #[must_use]
    pub fn slot_table(&self) -> Option<Arc<SlotTable>> {
        self.shared.directory.slot_table()
    }

    /// Watches for slot tables that are newer than the current one.
    #[must_use]
    pub fn watch_slots(&self) -> SlotWatch {
        SlotWatch::new(&self.shared.directory, self.shard_count())
    }

    /// Who leads a shard, as far as this node knows.
    #[must_use]
    pub fn leader_of(&self, shard: ShardId) -> Option<NodeId> {
        self.shared.directory.route(shard)?.leader()
    }

    /// Has the slot's shard carry out a command, once however often it is tried.
    ///
    /// # Errors
    /// The shard's refusal; `overloaded` when it was not tried; at the deadline `unavailable` if it surely had no
    /// effect, else `outcome_unknown`.
    pub fn command(
        &self,
        slot: Slot,
        command: Command,
        deadline: Instant,
    ) -> impl Future<Output = CommandResult> + Send {
        let command = Self::with_nonce(command);
        // Called outside the block, so that the futures of the callers do not hold another copy of the command.
        let forwarded = self.shared.forward(slot, ShardCall::Command(command), deadline);
        async move {
            match forwarded.await? {
                ShardOutcome::Reply(reply) => Ok(reply),
                _ => Err(mismatch()),
            }
        }
    }

    /// Has the slot's shard carry out commands in their order, each once however often it is tried; what came of each. They go
    /// together, so that one costs little more than all.
    #[must_use]
    pub fn commands(&self, slot: Slot, commands: Vec<Command>, deadline: Instant) -> BoxFuture<'_, Vec<CommandResult>> {
        boxed(async move {
            let version = self.version();
            let commands: Vec<Command> = commands.into_iter().map(Self::with_nonce).collect();
            let mut outcomes = Vec::new();
            if commands.len() > 1 && commands.iter().all(|command| command.op.since() <= version) {
                let run = ShardCall::Run(CommandRun { commands: commands.clone() });
                match self.shared.forward(slot, run, deadline).await {
                    Ok(ShardOutcome::Run(run)) if run.outcomes.len() == commands.len() => outcomes = run.outcomes,
                    Ok(_) => return vec![Err(mismatch()); commands.len()],
                    Err(refusal) => return vec![Err(refusal); commands.len()],
                }
            }
            let mut outcomes = outcomes.into_iter();
            let mut results = Vec::with_capacity(commands.len());
            for command in commands {
                results.push(match outcomes.next() {
                    Some(CommandOutcome::Reply(reply)) => Ok(reply),
                    Some(CommandOutcome::Refused(refusal)) if !may_succeed_yet(&refusal) => Err(refusal),
                    earlier => {
                        let may_be_done = earlier.is_some_and(|outcome| is_unknown(&outcome));
                        let again = self.command(slot, command, deadline).await;
                        again.map_err(|refusal| if may_be_done { refusal.after(Impact::Change) } else { refusal })
                    }
                });
            }
            results
        })
    }

    /// Sets [`Command::nonce`], unless an earlier attempt has set it.
    pub(crate) fn with_nonce(mut command: Command) -> Command {
        if command.nonce == 0 {
            command.nonce = rand::random_range(1..=u32::MAX);
        }
        command
    }

    /// [`Router::commands`] for operations of one kind.
    pub async fn run_each<O: Operation>(
        &self,
        slot: Slot,
        run: Vec<(CommandHeader, O)>,
        deadline: Instant,
    ) -> Vec<Result<Replied<O::Reply>, Refusal>> {
        let commands = run.into_iter().map(|(header, op)| header.with(op)).collect();
        self.commands(slot, commands, deadline).await.into_iter().map(replied::<O>).collect()
    }

    /// Asks the leader of the slot's shard.
    ///
    /// # Errors
    /// The shard's refusal; `overloaded`, or `unavailable` at the deadline.
    pub fn query(&self, slot: Slot, query: Query, deadline: Instant) -> impl Future<Output = QueryResult> + Send {
        let forwarded = self.shared.forward(slot, ShardCall::Query(query), deadline);
        async move {
            match forwarded.await? {
                ShardOutcome::Answer(answer) => Ok(answer),
                _ => Err(mismatch()),
            }
        }
    }

    /// [`Router::query`] for a question that says whose shard it is for.
    ///
    /// # Errors
    /// As [`Router::query`].
    pub async fn ask<Q: ShardQuery + Routed>(&self, query: Q, deadline: Instant) -> Result<Q::Answer, Refusal> {
        let slot = query.slot();
        self.ask_at(slot, query, deadline).await
    }

    /// [`Router::ask`] in a shard that the caller names.
    ///
    /// # Errors
    /// As [`Router::query`].
    pub async fn ask_at<Q: ShardQuery>(&self, slot: Slot, query: Q, deadline: Instant) -> Result<Q::Answer, Refusal> {
        Q::answer_in(self.query(slot, query.into(), deadline).await?).ok_or_else(mismatch)
    }

    /// [`Router::command`] for an operation that says whose shard it is for.
    ///
    /// # Errors
    /// As [`Router::command`].
    pub fn run<O: Operation + Routed>(
        &self,
        header: CommandHeader,
        op: O,
        deadline: Instant,
    ) -> impl Future<Output = Result<Replied<O::Reply>, Refusal>> + Send {
        let slot = op.slot();
        self.run_at(slot, header, op, deadline)
    }

    /// [`Router::run`] in a shard that the caller names.
    ///
    /// # Errors
    /// As [`Router::command`].
    pub fn run_at<O: Operation>(
        &self,
        slot: Slot,
        header: CommandHeader,
        op: O,
        deadline: Instant,
    ) -> impl Future<Output = Result<Replied<O::Reply>, Refusal>> + Send {
        let done = self.command(slot, header.with(op), deadline);
        async move { replied::<O>(done.await) }
    }

    /// Tells the leader of a user's shard about a connection.
    ///
    /// # Errors
    /// As [`Router::command`].
    pub async fn session(&self, slot: Slot, call: SessionCall, deadline: Instant) -> Result<SessionOutcome, Refusal> {
        match self.shared.forward(slot, ShardCall::Session(call), deadline).await? {
            ShardOutcome::Session(outcome) => Ok(outcome),
            _ => Err(mismatch()),
        }
    }

    /// Reads or appends to a streamed reply at the leader of its thread's shard.
    ///
    /// # Errors
    /// As [`Router::command`].
    pub async fn stream(&self, call: StreamCall, deadline: Instant) -> Result<StreamOutcome, Refusal> {
        let slot = call.query.slot();
        match self.shared.forward(slot, ShardCall::Stream(call), deadline).await? {
            ShardOutcome::Stream(outcome) => Ok(outcome),
            _ => Err(mismatch()),
        }
    }

    /// Updates this node's lease at the leader of a shard.
    ///
    /// # Errors
    /// As [`Router::command`]. It also fails if the shard does not own all users of the update.
    pub async fn lease(&self, shard: ShardId, update: LeaseUpdate, deadline: Instant) -> Result<LeaseOutcome, Refusal> {
        let ignored = || Refusal::new(ErrorCode::Unavailable, "the leader did not apply the lease update");
        match self.shared.forward_to(shard, ShardCall::Session(SessionCall::Lease(update)), deadline).await? {
            ShardOutcome::Session(outcome) => outcome.lease.ok_or_else(ignored),
            _ => Err(mismatch()),
        }
    }

    /// The nodes that should hold a replica of a shard, starting with its preferred leader.
    #[must_use]
    pub fn replicas(&self, shard: ShardId) -> Vec<NodeId> {
        self.shared.directory.replicas(shard)
    }

    /// Watches the cluster's record.
    #[must_use]
    pub fn watch_record(&self) -> watch::Receiver<Arc<ClusterState>> {
        self.shared.directory.watch()
    }

    /// Reads the cluster's record, which cannot change meanwhile.
    pub fn with_record<T>(&self, read: impl FnOnce(&ClusterState) -> T) -> T {
        self.shared.directory.with_record(read)
    }

    /// When the current timeline began, if it waits for an operator's confirmation.
    #[must_use]
    pub fn unconfirmed_since(&self) -> Option<Millis> {
        self.with_record(|record| record.history_stamp().filter(|it| it.is_unconfirmed()).map(|it| it.timeline))
    }

    /// See [`ClusterState::is_large`].
    #[must_use]
    pub fn is_large(&self) -> bool {
        self.shared.directory.is_large()
    }

    /// The number of [`Router::nodes`], in constant time.
    #[must_use]
    pub fn node_count(&self) -> usize {
        self.shared.directory.node_count()
    }

    /// The nodes of the cluster, this one included, as far as it knows.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        self.shared.directory.nodes()
    }

    /// The version in force in the cluster, as far as this node knows: no command may say more.
    #[must_use]
    pub fn version(&self) -> Version {
        self.shared.directory.version()
    }

    /// Whether the active version includes a feature.
    #[must_use]
    pub fn has(&self, feature: Feature) -> bool {
        self.version().has(feature)
    }

    /// Checks that the active version includes a feature.
    ///
    /// # Errors
    /// `unavailable`, with the version that the feature requires.
    pub fn require(&self, feature: Feature) -> Result<(), Refusal> {
        self.version().require(feature)
    }

    /// The longest round trip between two nodes that the configuration allows for.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.shared.directory.round_trip
    }

    /// Subscribes to a shard's stream. `topics` lists the subscriber's current topics, whenever a source is opened.
    #[must_use]
    pub fn subscribe(
        &self,
        shard: ShardId,
        topics: impl Fn() -> Vec<Topic> + Send + Sync + 'static,
    ) -> (Interest, Subscription) {
        subscribe::open(self.shared.clone(), shard, Box::new(topics), false)
    }

    /// Subscribes to topics that a split has moved to `shard`. Events may have been missed, so the stream yields a
    /// [`subscribe::SubscriptionItem::Reset`] as soon as its source has confirmed the topics.
    #[must_use]
    pub fn resubscribe(
        &self,
        shard: ShardId,
        topics: impl Fn() -> Vec<Topic> + Send + Sync + 'static,
    ) -> (Interest, Subscription) {
        subscribe::open(self.shared.clone(), shard, Box::new(topics), true)
    }
}

pub(crate) fn replied<O: Operation>(result: CommandResult) -> Result<Replied<O::Reply>, Refusal> {
    let Reply { replayed, body, .. } = result?;
    Ok(Replied { replayed, body: O::Reply::reply_in(body).ok_or_else(mismatch)? })
}

/// Whether a command is tried again that its shard refused so.
fn may_succeed_yet(refusal: &Refusal) -> bool {
    matches!(refusal.code, ErrorCode::Unavailable | ErrorCode::OutcomeUnknown)
}

fn is_unknown(outcome: &CommandOutcome) -> bool {
    matches!(outcome, CommandOutcome::Refused(refusal) if refusal.code == ErrorCode::OutcomeUnknown)
}

/// An answer of another kind than the call.
pub(crate) fn mismatch() -> Refusal {
    Refusal::new(ErrorCode::Internal, "the shard returned an unexpected response type")
}
