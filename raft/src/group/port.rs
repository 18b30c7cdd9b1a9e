//! Port of a replica: how its peers reach it.
//!
//! Owns: what is noted or decided on the way of a peer's call to the consensus core.
//! Must not know: how calls arrive.
//! Invariants: the core hears of nothing that could change the log or who leads before the replica's timers run.

use super::divergence::HistoryGuard;
use super::leader_liveness::LeaderLiveness;
use super::proposer::Raft;
use super::quiescence::Quiescence;
use super::rejoin_guard::RejoinGuard;
use crate::store::{LeaderCommit, StateMachine};
use crate::transport::{Append, AppendResult, RaftPort};
use crate::types::{LogId, SnapshotMeta, TypeConfig, Vote};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use messenger_proto::bug_injection::{self, Bug};
use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{
    AppendEntriesResponse, TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use openraft::storage::RaftStateMachine;
use std::future::ready;
use std::sync::Arc;

/// A replica as its peers reach it.
#[derive(Clone)]
pub struct Port {
    raft: Raft<StateMachine>,
    rejoin_guard: RejoinGuard,
    history: Arc<HistoryGuard>,
    liveness: LeaderLiveness,
    quiescence: Quiescence,
    leader_commit: LeaderCommit,
}

impl Port {
    pub(super) fn new(
        raft: Raft<StateMachine>,
        (rejoin_guard, history): (RejoinGuard, Arc<HistoryGuard>),
        liveness: LeaderLiveness,
        quiescence: Quiescence,
        leader_commit: LeaderCommit,
    ) -> Self {
        Self { raft, rejoin_guard, history, liveness, quiescence, leader_commit }
    }

    pub(super) fn quiescence(&self) -> &Quiescence {
        &self.quiescence
    }

    /// A look at the replica, which must not take another one.
    pub(super) fn with_metrics<T>(&self, look: impl FnOnce(&RaftMetrics<TypeConfig>) -> T) -> T {
        look(&self.raft.metrics().borrow_watched())
    }

    /// The consensus handle, for what is this node's own affair.
    pub(super) fn raft(&self) -> &Raft<StateMachine> {
        &self.raft
    }

    fn committed(&self) -> Option<LogId> {
        self.with_metrics(|metrics| metrics.local_committed)
    }

    fn acknowledges_falsely(&self) -> bool {
        bug_injection::is(Bug::FalseMatch) && self.history.is_contradicted()
    }

    /// The answer of one that does not vote now, or not for a candidate that lacks what this replica had.
    fn withheld(&self, request: &VoteRequest<TypeConfig>) -> Option<VoteResponse<TypeConfig>> {
        if let Some(refused) = self.with_metrics(|metrics| self.quiescence.refuses(request, metrics)) {
            return Some(refused);
        }
        if self.rejoin_guard.permits(request.last_log_id) {
            return None;
        }
        let metrics = self.raft.metrics();
        let vote = metrics.borrow_watched().vote;
        Some(VoteResponse::new(vote, self.rejoin_guard.0, false))
    }
}

impl RaftPort for Port {
    type SnapshotData = <StateMachine as RaftStateMachine<TypeConfig>>::SnapshotData;

    fn append_stream(
        &self,
        input: impl Stream<Item = Append> + Send + 'static,
    ) -> BoxStream<'static, Result<AppendResult, String>> {
        if self.acknowledges_falsely() {
            return input
                .map(|append| Ok(Ok(append.entries.last().map(|entry| entry.log_id).or(append.prev_log_id))))
                .boxed();
        }
        let liveness = self.liveness.clone();
        let taken = move |result: &Result<AppendResult, String>| {
            if matches!(result, Ok(Ok(_))) {
                liveness.note();
            }
        };
        // The input ends before an append that fails the check.
        let checked = stream::unfold((Box::pin(input), self.clone(), true), |(mut input, port, is_first)| async move {
            let append = input.next().await?;
            port.history.check_append(&append, port.committed()).await.ok()?;
            port.quiescence.appended(&append);
            // The first append can be a probe, whose sync the leader waits for.
            port.leader_commit.set(append.leader_commit.filter(|_| !is_first));
            Some((append, (input, port, false)))
        });
        let history = Arc::clone(&self.history);
        let refusal = stream::once(ready(())).filter_map(move |()| ready(history.check().err().map(Err)));
        RaftPort::append_stream(&self.raft, checked).inspect(taken).chain(refusal).boxed()
    }

    async fn append(&self, request: Append) -> Result<AppendEntriesResponse<TypeConfig>, String> {
        if self.acknowledges_falsely() {
            return Ok(AppendEntriesResponse::Success);
        }
        self.history.check_append(&request, self.committed()).await?;
        self.quiescence.appended(&request);
        let answer = RaftPort::append(&self.raft, request).await?;
        if !matches!(answer, AppendEntriesResponse::HigherVote(_)) {
            self.liveness.note();
        }
        Ok(answer)
    }

    async fn vote(&self, request: VoteRequest<TypeConfig>) -> Result<VoteResponse<TypeConfig>, String> {
        match self.withheld(&request) {
            Some(answer) => Ok(answer),
            None => RaftPort::vote(&self.raft, request).await,
        }
    }

    async fn pre_vote(&self, request: VoteRequest<TypeConfig>) -> Result<VoteResponse<TypeConfig>, String> {
        match self.withheld(&request) {
            Some(answer) => Ok(answer),
            None => RaftPort::pre_vote(&self.raft, request).await,
        }
    }

    async fn transfer_leader(
        &self,
        request: TransferLeaderRequest<TypeConfig>,
    ) -> Result<TransferLeaderResponse<TypeConfig>, String> {
        // The others hear of it when the successor asks for their votes: their cores, without a recent word from the leader, would stand
        // for election as well.
        if request.to_node_id() == self.raft.node_id() {
            self.quiescence.wake();
        }
        let applied = self.raft.metrics().borrow_watched().last_applied;
        if request.to_node_id() == self.raft.node_id() && !self.rejoin_guard.is_lifted(applied) {
            let expected = request.last_log_id().copied().max(self.rejoin_guard.0);
            return Ok(Err(TransferLeaderError::LogNotFlushed { expected, actual: applied }));
        }
        RaftPort::transfer_leader(&self.raft, request).await
    }

    async fn install_snapshot(&self, vote: Vote, meta: SnapshotMeta, data: Self::SnapshotData) -> Result<Vote, String> {
        self.history.check_snapshot(&vote, (meta.last_log_id, &data), self.committed())?;
        self.quiescence.wake();
        RaftPort::install_snapshot(&self.raft, vote, meta, data).await
    }
}
