//! The attempts of one call, across leader changes and splits.
//!
//! Owns: the loop of one call: find the node, try, judge, pause, until an outcome or the deadline.
//! Must not know: what commands and queries mean, or how they travel.
//! Invariants: a call keeps one history in all the shards that it tries, so a split never turns `outcome_unknown` into
//! `unavailable`. A call is repeated after `wrong_shard` only with a newer slot table.

use crate::directory::{Destination, RouteCell};
use crate::forward::Shared;
use crate::impact::PendingWrite;
use crate::in_flight::Pass;
use crate::metric_names as names;
use crate::retry::{AttemptResult, RetryState, Verdict};
use crate::transport::CallError;
use crate::weight;
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use messenger_proto::slot::Slot;
use std::sync::Arc;
use tokio::time::{Instant, sleep_until, timeout_at};

/// Counts a refusal that is the router's own.
pub(crate) fn refuse(refusal: Refusal) -> Refusal {
    metrics::counter!(names::REFUSALS, names::CODE => refusal.code.as_str()).increment(1);
    refusal
}

impl Shared {
    /// Sends a call to the shard that owns a slot.
    pub(crate) fn forward(
        &self,
        slot: Slot,
        call: ShardCall,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<ShardOutcome, Refusal>> {
        boxed(async move {
            self.check_version(&call)?;
            let _pass = self.admit(1, weight::of_call(&call))?;
            let mut retry = self.history(&call, deadline);
            if !self.directory.ready(deadline).await {
                return Err(refuse(retry.give_up()));
            }
            let mut to = Destination::slot(slot);
            loop {
                match self.persist(&mut to, &call, &mut retry).await {
                    Err(refusal) if refusal.is_wrong_shard() => {}
                    outcome => return outcome,
                }
                if !self.learn_split(to, deadline).await {
                    return Err(refuse(retry.give_up()));
                }
            }
        })
    }

    /// Sends a call about whichever slots a shard owns when the call arrives.
    pub(crate) fn forward_to(
        &self,
        shard: ShardId,
        call: ShardCall,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<ShardOutcome, Refusal>> {
        boxed(async move {
            self.check_version(&call)?;
            let _pass = self.admit(1, weight::of_call(&call))?;
            let mut retry = self.history(&call, deadline);
            loop {
                let mut to = Destination::shard(shard, self.directory.shard_count());
                match self.persist(&mut to, &call, &mut retry).await {
                    Err(refusal) if refusal.is_wrong_shard() => {}
                    outcome => return outcome,
                }
                if !self.learn_split(to, deadline).await {
                    return Err(refuse(retry.give_up()));
                }
            }
        })
    }

    /// The history of a call that has not been tried yet.
    pub(crate) fn history(&self, call: &ShardCall, deadline: Instant) -> RetryState {
        RetryState::new(call, deadline).across(self.directory.round_trip)
    }

    /// Room for calls.
    pub(crate) fn admit(&self, calls: usize, bytes: usize) -> Result<Pass, Refusal> {
        let refusal = || refuse(Refusal::new(ErrorCode::Overloaded, "this node has too many requests in flight"));
        self.gate.admit(calls, bytes).ok_or_else(refusal)
    }

    /// Tries until there is an outcome, the shard reports a split, or no time is left. `to` is left as the last attempt used it.
    pub(crate) async fn persist(
        &self,
        to: &mut Destination,
        call: &ShardCall,
        retry: &mut RetryState,
    ) -> Result<ShardOutcome, Refusal> {
        loop {
            let Some((route, node)) = self.target(to, retry).await else {
                return Err(refuse(retry.give_up()));
            };
            let sent_at = Instant::now();
            let Some(until) = retry.begin(sent_at) else {
                return Err(refuse(retry.give_up()));
            };
            let write = PendingWrite::of(call);
            let result = self.attempt(node, *to, call, until).await;
            write.end(&result);
            if let Verdict::Done(outcome) = settle(retry, &route, node, sent_at, result) {
                return outcome;
            }
        }
    }

    /// Where to make the next attempt, and when: returns once it is time.
    async fn target(&self, to: &mut Destination, retry: &RetryState) -> Option<(Arc<RouteCell>, NodeId)> {
        if let Some(then) = retry.not_before() {
            sleep_until(then.min(retry.deadline())).await;
        }
        // Looked up every time, since this is what picks up a changed placement or slot table.
        let route = self.directory.resolve(to)?;
        let node = route.target(retry.deadline()).await?;
        Some((route, node))
    }

    async fn attempt(&self, node: NodeId, to: Destination, call: &ShardCall, until: Instant) -> AttemptResult {
        let request = request(to, call.clone(), until);
        let result = timeout_at(until, self.transport.call_one(node, &request, until)).await;
        result.unwrap_or_else(|_| Err(CallError::Lost("no response".into())))
    }
}

/// A request that may take until then.
pub(crate) fn request(to: Destination, call: ShardCall, until: Instant) -> ShardRequest {
    let remaining = until.saturating_duration_since(Instant::now()).as_millis();
    let deadline_ms = u32::try_from(remaining).unwrap_or(u32::MAX).max(1);
    ShardRequest { shard: to.shard, known_shards: to.known_shards, deadline_ms, call, witness: None }
}

/// Draws the conclusions from an attempt.
pub(crate) fn settle(
    retry: &mut RetryState,
    route: &RouteCell,
    node: NodeId,
    sent_at: Instant,
    result: AttemptResult,
) -> Verdict {
    if let Err(error) = &result {
        tracing::debug!(%node, %error, "shard call failed");
    }
    let (verdict, feedback) = retry.judge(result, Instant::now(), rand::random());
    route.learn(node, feedback, sent_at);
    if let Verdict::Again(reason) = verdict {
        metrics::counter!(names::RETRIES, names::REASON => reason).increment(1);
    }
    verdict
}
