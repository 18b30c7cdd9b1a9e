//! ③ Bundles of commands from another node.
//!
//! Owns: proposing all requests of a bundle from one task, and responding to each as soon as its outcome is known.
//! Must not know: how bundles travel, or what commands do.
//! Invariants: each request has the outcome that it would have alone. A request that waits for other shards delays no other.

use super::Replica;
use super::commands::{NO_LEADER, STALLED};
use crate::forwarded::{Commands, Received, write_outcome};
use crate::group::caller::{Applied, Awaited, Caller};
use crate::group::outcome::{Lost, Proposed};
use crate::transport::Parts;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::rpc::{RunOutcome, ShardOutcome};
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use tokio::time::Instant;

/// Outcomes that wait for other shards, with the positions of their requests.
type Settling<'a> = FuturesUnordered<BoxFuture<'a, (usize, ShardOutcome)>>;

/// Adds the response to the request at `position`.
pub(in crate::group) fn respond(parts: &mut Parts, requests: &[Received], position: usize, outcome: ShardOutcome) {
    let commands = requests[position].commands.as_slice();
    if !parts.push(position, |buf| write_outcome(commands, outcome, buf)) {
        let outcome = unknown(Lost("the response is too large".into()));
        let _always_fits = parts.push(position, |buf| write_outcome(commands, outcome, buf));
    }
}

fn unknown(Lost(why): Lost) -> ShardOutcome {
    ShardOutcome::Refused(Refusal::new(ErrorCode::OutcomeUnknown, why))
}

impl Replica {
    /// Executes the requests of a bundle. The caller drops the future at `deadline`.
    pub(in crate::group) async fn bundle(&self, requests: &[Received], deadline: Instant, parts: &mut Parts) {
        let mut proposed = self.propose_all(requests, parts);
        let mut settling: Option<Settling<'_>> = None;
        let mut stuck = pin!(self.0.stall.stuck());
        let mut timed = Some(self.0.steadiness.timed());
        loop {
            drop(timed.take_if(|_| proposed.is_empty()));
            parts.flush().await;
            if proposed.is_empty() && settling.as_ref().is_none_or(FuturesUnordered::is_empty) {
                return;
            }
            poll_fn(|context| {
                let waiting = proposed.len();
                proposed.retain_mut(|(position, awaited)| {
                    let Poll::Ready(result) = awaited.poll(context) else { return true };
                    let position = *position;
                    match result {
                        Ok(Proposed::Applied(applied)) if applied.has_barrier() => {
                            let settled = async move { (position, self.settle_all(applied, deadline).await) };
                            settling.get_or_insert_default().push(boxed(settled));
                        }
                        result => respond(parts, requests, position, self.immediate(result)),
                    }
                    false
                });
                // After it has resolved, nothing is left in `proposed`, so it is not polled again.
                if !proposed.is_empty() && stuck.as_mut().poll(context).is_ready() {
                    for (position, _) in proposed.drain(..) {
                        respond(parts, requests, position, unknown(Lost(STALLED.into())));
                    }
                }
                let mut has_progressed = proposed.len() < waiting;
                while let Some(Poll::Ready(Some((position, outcome)))) =
                    settling.as_mut().map(|settling| settling.poll_next_unpin(context))
                {
                    respond(parts, requests, position, outcome);
                    has_progressed = true;
                }
                if has_progressed { Poll::Ready(()) } else { Poll::Pending }
            })
            .await;
        }
    }

    /// Queues every request, and responds to those that are rejected.
    fn propose_all(&self, requests: &[Received], parts: &mut Parts) -> Vec<(usize, Awaited)> {
        let mut proposed = Vec::with_capacity(requests.len());
        let is_stuck = self.0.stall.is_stuck();
        for (position, Received { commands, encoded }) in requests.iter().enumerate() {
            if is_stuck {
                self.0.steadiness.failed();
                respond(parts, requests, position, NO_LEADER);
                continue;
            }
            let (caller, awaited) = match commands {
                Commands::One(_) => Caller::of_one(),
                Commands::Run(commands) => Caller::of_run(commands.len()),
            };
            match self.0.proposer.submit_encoded(commands.as_slice(), encoded.clone(), caller) {
                Ok(()) => proposed.push((position, awaited)),
                Err(not_done) => respond(parts, requests, position, self.immediate(Ok(not_done.of()))),
            }
        }
        proposed
    }

    /// The outcome of a request that waits for no other shard.
    fn immediate(&self, result: Result<Proposed<Applied>, Lost>) -> ShardOutcome {
        let proposed = match result {
            Ok(proposed) => proposed,
            Err(lost) => return unknown(lost),
        };
        match self.applied(proposed) {
            Ok(Applied::One(result)) => result.map_or_else(ShardOutcome::Refused, ShardOutcome::Reply),
            Ok(Applied::Run(results)) => {
                ShardOutcome::Run(RunOutcome { outcomes: results.into_iter().map(Into::into).collect() })
            }
            Err(not_done) => not_done,
        }
    }

    async fn settle_all(&self, applied: Applied, deadline: Instant) -> ShardOutcome {
        match applied {
            Applied::One(result) => self.settle_one(result, deadline).await,
            Applied::Run(results) => self.settle_run(results, deadline).await,
        }
    }
}
