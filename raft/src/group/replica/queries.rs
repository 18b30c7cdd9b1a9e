//! The execution of queries at a replica.
//!
//! Owns: passing the read gate, and repeating a query that waits for the outbox, the search index or offloaded blocks, up to its deadline.
//! Must not know: what a query means.

use super::{ANSWER_TAKES, Replica, overloaded};
use crate::cold::{FailedBlocks, NextStep, QueryFetches};
use crate::group::reads::Readable;
use crate::group::seen::mandate;
use crate::search::{IndexReader, Waiting};
use messenger_machine::cold::ColdReads;
use messenger_machine::tables::TableError;
use messenger_proto::cold::ColdBlock;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::NodeId;
use messenger_proto::query::{Answer, Query, QueryResult};
use messenger_proto::rpc::{Redirect, ShardOutcome, Witness};
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long a query waits for consensus while the disk is stalled.
const STUCK_READ: Duration = Duration::from_millis(500);

/// The result of one attempt at a query.
#[allow(
    clippy::large_enum_variant,
    reason = "nearly every attempt is done, and boxing would cost each read an allocation"
)]
enum Attempt {
    Done(QueryResult),
    /// A thread of the query has not finished adding the viewer.
    AwaitsOutbox,
    /// The index is behind or busy.
    AwaitsIndex(Box<Waiting>),
    /// Offloaded blocks are not cached. The answer is the incomplete one without them, if the query has one.
    AwaitsBlocks(Vec<ColdBlock>, Option<Box<Answer>>),
}

impl Replica {
    /// Executes a query. Its `witness`, if it has one, can save a round of heartbeats.
    pub async fn query(&self, query: &Query, witness: Option<&Witness>, deadline: Instant) -> ShardOutcome {
        // With a stalled disk, the replica can still serve reads unless consensus waits for the disk.
        let patience = if self.0.stall.is_stuck() { deadline.min(Instant::now() + STUCK_READ) } else { deadline };
        match timeout_at(patience, self.0.gate.pass_with(witness)).await {
            Err(_) => return self.unconfirmed(None),
            Ok(Readable::NotLeader(leader)) => return self.unconfirmed(leader),
            Ok(Readable::Overloaded) => return ShardOutcome::Refused(overloaded()),
            Ok(Readable::Yes) => {}
        }
        let mut progress = self.0.outbox.progress();
        let limit = deadline.checked_sub(ANSWER_TAKES + self.0.quiescence.round_trip()).unwrap_or(deadline);
        let (mut waiting, mut fetches) = (None, None::<Box<QueryFetches>>);
        loop {
            progress.mark_unchanged();
            let (replica, mut copy, earlier) = (self.clone(), query.clone(), waiting.take());
            copy.ignore_dormant_if(|| !self.0.steadiness.is_steady(mandate(&self.0.raft)()));
            let failed = fetches.as_ref().map(|fetches| fetches.failed.clone()).unwrap_or_default();
            // Rows that are not in memory take the disk's time, and a page of them many times that.
            let attempt = match self.0.readers.run(move || replica.attempt(copy, earlier, &failed, limit)).await {
                // The rows may have been destroyed during the read, and a node that exits cancels its reads.
                Ok(Ok(_)) | Err(_) if self.0.has_stopped.load(Ordering::Acquire) => {
                    return ShardOutcome::Redirect(Redirect { leader: None });
                }
                Ok(Ok(attempt)) => attempt,
                Ok(Err(error)) => return self.unreadable(&error.to_string()),
                Err(_) => return self.unreadable("the query panicked or was cancelled"),
            };
            let ready = match attempt {
                Attempt::Done(result) => return result.map_or_else(ShardOutcome::Refused, ShardOutcome::Answer),
                Attempt::AwaitsOutbox => {
                    self.0.outbox.wake();
                    timeout_at(limit, progress.changed()).await.ok().and_then(Result::ok).ok_or_else(arriving)
                }
                Attempt::AwaitsBlocks(missed, incomplete) => {
                    let loading =
                        Box::pin(fetches.get_or_insert_default().load(&self.0.proposer.blocks, missed, limit));
                    match (loading.await, incomplete) {
                        (NextStep::Repeat, _) => Ok(()),
                        (NextStep::GiveUp(_), Some(answer)) => return ShardOutcome::Answer(*answer),
                        (NextStep::GiveUp(refusal), None) => Err(refusal),
                        (NextStep::TimedOut, _) => Err(Refusal::awaits_cold(None)),
                    }
                }
                Attempt::AwaitsIndex(state) => Box::pin(self.0.search.ready(waiting.insert(state), limit)).await,
            };
            if let Err(refusal) = ready {
                return ShardOutcome::Refused(refusal);
            }
        }
    }

    /// The outcome if the replica could not confirm that it leads. It may then have missed commands too.
    fn unconfirmed(&self, leader: Option<NodeId>) -> ShardOutcome {
        self.0.steadiness.failed();
        ShardOutcome::Redirect(Redirect { leader })
    }

    /// Executes a query once, on a reader thread.
    fn attempt(
        &self,
        query: Query,
        waiting: Option<Box<Waiting>>,
        failed: &FailedBlocks,
        deadline: Instant,
    ) -> Result<Attempt, TableError> {
        let view = self.0.reader.query_view();
        let Some(shard) = self.0.group.shard() else {
            return messenger_machine::meta::answer(&view, &query).map(Attempt::Done);
        };
        // Before its first rows arrive, only the cluster's record shows that the shard is incomplete.
        let is_restoring = self.0.record.borrow().restore.is_some();
        if is_restoring && !messenger_machine::is_restored(&view)? {
            return Ok(Attempt::Done(Err(messenger_machine::still_restoring())));
        }
        let Some(query) = messenger_machine::answerable(&view, query)? else { return Ok(Attempt::AwaitsOutbox) };
        let source = |block: &ColdBlock| self.0.proposer.blocks.get(block);
        let has_failed = |block: &ColdBlock| failed.contains(block);
        let reads = ColdReads::new(&source).excluding(&has_failed);
        let mut index =
            IndexReader { search: &self.0.search, shard, rows: &self.0.reader, reads: &reads, deadline, waiting };
        let result = messenger_machine::answer_with(&view, &reads, &mut index, &query, self.0.clock.agreed())?;
        let (waiting, missed) = (index.waiting, reads.into_missed());
        let attempt = match result {
            Some(Err(Refusal { cold: Some(_), .. })) => Some(Attempt::AwaitsBlocks(missed, None)),
            Some(result) if missed.is_empty() => Some(Attempt::Done(result)),
            Some(result) => Some(Attempt::AwaitsBlocks(missed, result.ok().map(Box::new))),
            None => waiting.map(Attempt::AwaitsIndex),
        };
        attempt.ok_or_else(|| TableError("the index returned neither a result nor a wait state".into()))
    }

    fn unreadable(&self, why: &str) -> ShardOutcome {
        self.0.reader.fail("executing a query", why);
        ShardOutcome::Refused(Refusal::new(ErrorCode::Internal, "the shard's data can't be read"))
    }
}

fn arriving() -> Refusal {
    Refusal::new(ErrorCode::Unavailable, "the thread has not finished adding its new member; try again shortly")
}
