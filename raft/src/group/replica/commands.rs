//! ③ Commands to a replica: proposed, and answered once they are applied and told where they must be.
//!
//! Owns: what a command's caller is told, whatever becomes of the command.
//! Must not know: how commands are batched, or what they do.
//! Invariants: nothing that may have been done is said not to have been.

use super::{ANSWER_TAKES, Replica, overloaded};
use crate::group::outcome::{Lost, Proposed};
use futures_util::future::BoxFuture;
use messenger_erased::boxed;
use messenger_proto::cold::ColdBlock;
use messenger_proto::command::{Command, CommandResult, Reply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::rpc::{Redirect, RunOutcome, ShardOutcome};
use tokio::time::{Instant, timeout_at};

/// The outcome at a node that cannot tell which node leads.
pub(super) const NO_LEADER: ShardOutcome = ShardOutcome::Redirect(Redirect { leader: None });
pub(super) const STALLED: &str = "the disk of the shard's leader is stalled";

impl Replica {
    /// ③ Carries out a command.
    ///
    /// # Errors
    /// [`Lost`] when it may have been carried out.
    pub async fn command(&self, command: &Command, deadline: Instant) -> Result<ShardOutcome, Lost> {
        Ok(match self.proposed(self.0.proposer.propose(command), deadline).await? {
            Ok(result) => self.settle_one(result, deadline).await,
            Err(not_done) => not_done,
        })
    }

    /// ③ Carries out commands together, in their order.
    ///
    /// # Errors
    /// [`Lost`] when they may have been carried out.
    pub async fn run(&self, commands: &[Command], deadline: Instant) -> Result<ShardOutcome, Lost> {
        Ok(match self.proposed(self.0.proposer.propose_run(commands), deadline).await? {
            Ok(results) => self.settle_run(results, deadline).await,
            Err(not_done) => not_done,
        })
    }

    pub(super) async fn settle_one(&self, result: CommandResult, deadline: Instant) -> ShardOutcome {
        self.settle(result, deadline).await.map_or_else(ShardOutcome::Refused, ShardOutcome::Reply)
    }

    pub(super) async fn settle_run(&self, results: Vec<CommandResult>, deadline: Instant) -> ShardOutcome {
        let mut outcomes = Vec::with_capacity(results.len());
        for result in results {
            outcomes.push(self.settle(result, deadline).await.into());
        }
        ShardOutcome::Run(RunOutcome { outcomes })
    }

    /// What a proposal came to, or what there is to say if nothing was done.
    async fn proposed<T>(
        &self,
        proposing: impl Future<Output = Result<Proposed<T>, Lost>>,
        deadline: Instant,
    ) -> Result<Result<T, ShardOutcome>, Lost> {
        if self.0.stall.is_stuck() {
            self.0.steadiness.failed();
            // Its core may wait for the disk, and not know yet who leads instead.
            return Ok(Err(NO_LEADER));
        }
        let _timed = self.0.steadiness.timed();
        let proposed = tokio::select! {
            proposed = timeout_at(deadline, proposing) => proposed,
            () = self.0.stall.stuck() => return Err(Lost(STALLED.into())),
        };
        let proposed = proposed.map_err(|_| Lost("the command timed out before it was applied".into()))??;
        Ok(self.applied(proposed))
    }

    /// The result of a proposal, or the outcome if nothing was done.
    #[allow(clippy::result_large_err, reason = "the caller responds with it at once")]
    pub(super) fn applied<T>(&self, proposed: Proposed<T>) -> Result<T, ShardOutcome> {
        if !matches!(proposed, Proposed::Applied(_)) {
            self.0.steadiness.failed();
        }
        Err(match proposed {
            Proposed::Applied(result) => return Ok(result),
            Proposed::NotLeader(leader) => ShardOutcome::Redirect(Redirect { leader }),
            // A node that rejects writes because its disk is almost full still knows the leader.
            Proposed::Overloaded | Proposed::ShortOfDisk if !self.leads() => {
                ShardOutcome::Redirect(Redirect { leader: self.leader() })
            }
            Proposed::Overloaded => ShardOutcome::Refused(overloaded()),
            Proposed::ShortOfDisk => ShardOutcome::Refused(short_of_disk()),
        })
    }

    /// Recalls the block that a command lacked. The future is boxed, so that it does not enlarge that of every command.
    fn recall(&self, block: ColdBlock, deadline: Instant) -> BoxFuture<'_, Refusal> {
        let limit = deadline.checked_sub(ANSWER_TAKES + self.0.quiescence.round_trip()).unwrap_or(deadline);
        boxed(async move {
            timeout_at(limit, self.0.proposer.recall(block)).await.unwrap_or_else(|_| Refusal::awaits_cold(None))
        })
    }

    /// The answer to a command, once it may be given.
    async fn settle(&self, result: CommandResult, deadline: Instant) -> CommandResult {
        if let Err(Refusal { cold: Some(block), .. }) = &result {
            return Err(self.recall(**block, deadline).await);
        }
        let reply = result?;
        let answer_takes = ANSWER_TAKES + self.0.quiescence.round_trip();
        if let Reply { barrier: Some(barrier), .. } = &reply
            && timeout_at(deadline.checked_sub(answer_takes).unwrap_or(deadline), self.0.outbox.passed(barrier))
                .await
                .is_err()
        {
            let detail = "the change is stored, but not yet visible in every member's thread list";
            return Err(Refusal::new(ErrorCode::OutcomeUnknown, detail));
        }
        // The rows that it waited for may have left with a split instead of being delivered. The retry waits in the child.
        if let Some(barrier) = &reply.barrier
            && let Some(extent) = self.extent()
            && !barrier.slots().into_iter().all(|slot| extent.contains(slot))
        {
            return Err(Refusal::new(ErrorCode::OutcomeUnknown, "the change is stored, but the shard has just split"));
        }
        Ok(reply)
    }
}

fn short_of_disk() -> Refusal {
    let detail = "writes are rejected: the disk of the shard's leader is almost full, and no other node can take over";
    Refusal::new(ErrorCode::Overloaded, detail)
}
