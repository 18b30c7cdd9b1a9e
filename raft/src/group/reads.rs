//! Read barriers: linearizable reads at the leader, without relying on clocks (Raft thesis, section 6.4).
//!
//! A leader may serve a query if a majority still followed it after the query had started, because no later leader can have
//! acknowledged a command before that. A round of heartbeats shows this. So does a [`Witness`] that arrives with the query, if
//! the witness and the leader are a majority. A forwarded query then takes one round trip instead of two.
//!
//! The leader must also have applied all that it has committed. A barrier requests that position from the consensus core. A query that
//! needs no heartbeats skips the barrier if the log and the vote are unchanged since an earlier one; see [`Settled`].
//!
//! Owns: the barriers that the queries of a group share, and which witnesses replace the heartbeats.
//! Must not know: what is queried.
//! Invariants: a query never joins a barrier that has already started, so it reads every command that was acknowledged before
//! it started. A witness counts only for the query that carries it. Heartbeats are sent only after the core has accepted the read:
//! they postpone elections, so a leader that is transferring its leadership or has stepped down must not send them.

use super::proposer::Raft;
use crate::store::LogEnd;
use crate::transport::{Links, is_majority, still_leads};
use crate::types::{GroupId, LogId, TypeConfig, Vote};
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::ids::{NodeId, Term};
use messenger_proto::rpc::Witness;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::raft::linearizable_read::LinearizerOption;
use openraft::storage::RaftStateMachine;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

/// The maximum number of queries that wait for the next barrier.
const QUEUE: usize = 16 * 1024;
/// The longest wait for a majority to confirm the leader.
const CONFIRM_WITHIN: Duration = Duration::from_millis(500);
/// The longest wait for the applied position to reach the read index.
const APPLY_WAIT: Duration = Duration::from_secs(5);
/// Between regions, this many rounds of heartbeats can start per round trip.
const ROUNDS_PER_ROUND_TRIP: u32 = 16;
/// Bounds the barriers of a leader that receives no responses.
const IN_FLIGHT_MAX: usize = 2 * ROUNDS_PER_ROUND_TRIP as usize;

/// Whether this replica may execute a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readable {
    /// The tables are current.
    Yes,
    /// This replica does not lead, or could not confirm that it does. Holds the leader, if it is known.
    NotLeader(Option<NodeId>),
    /// Too many queries are waiting.
    Overloaded,
}

/// The witnesses that would confirm the leadership under which a barrier was passed, or the reason for its failure.
type Passed = Result<Arc<[Witness]>, Readable>;

/// The state of a leader that had applied its log up to `applied`.
///
/// Followers receive only entries that the leader has given to its store, and a vote counts only once it is stored. So while the store
/// shows the same vote and the same last entry, this leader has committed nothing else and has voted for no other. The value is lost
/// in a restart, which can also lose the end of the log.
struct Settled {
    vote: Vote,
    applied: LogId,
    /// Whether the leader alone is a majority.
    is_sole_voter: bool,
    witnesses: Arc<[Witness]>,
}

/// The last [`Settled`] state of a group.
struct LastBarrier {
    log: LogEnd,
    settled: Mutex<Option<Arc<Settled>>>,
}

impl LastBarrier {
    /// Returns the state if it still holds.
    fn current(&self) -> Option<Arc<Settled>> {
        let settled = self.settled.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        (self.log.vote_and_last()? == (settled.vote, settled.applied)).then_some(settled)
    }

    /// Records that the leader with this vote has applied `applied`, if that is the end of its log.
    fn record(&self, vote: Vote, applied: LogId) {
        if self.log.vote_and_last() != Some((vote, applied)) {
            return;
        }
        // The core's metrics can lag behind the log. If an entry has followed meanwhile, the state is never current.
        let configurations = self.log.applied_voters();
        let witnesses = sufficient_witnesses(vote, &configurations);
        let is_sole_voter = is_majority(&BTreeSet::from([vote.leader_id.node_id]), &configurations);
        let settled = Arc::new(Settled { vote, applied, is_sole_voter, witnesses });
        *self.settled.lock().unwrap_or_else(PoisonError::into_inner) = Some(settled);
    }
}

/// The gate that a group's queries pass; cheap to clone.
#[derive(Clone)]
pub struct ReadGate {
    last: Arc<LastBarrier>,
    /// These barriers only wait for the read index, and leave the confirmation to a witness.
    unconfirmed: Barriers,
    /// These barriers include a round of heartbeats.
    confirmed: Barriers,
}

impl ReadGate {
    /// Starts the gate of a group on the current runtime; it ends with the last handle.
    #[must_use]
    pub fn spawn<S: RaftStateMachine<TypeConfig>>(raft: &Raft<S>, group: GroupId, links: Links, log: LogEnd) -> Self {
        let last = Arc::new(LastBarrier { log, settled: Mutex::new(None) });
        let barriers = |spacing: Duration, links: Option<Links>| {
            let (raft, last) = (raft.clone(), Arc::clone(&last));
            Barriers::spawn(spacing, move || boxed(barrier(raft.clone(), group, Arc::clone(&last), links.clone())))
        };
        let unconfirmed = barriers(Duration::ZERO, None);
        let confirmed = barriers(links.round_trip() / ROUNDS_PER_ROUND_TRIP, Some(links));
        Self { last, unconfirmed, confirmed }
    }

    /// Waits until the tables hold every command that was acknowledged before this call.
    pub async fn pass(&self) -> Readable {
        self.confirmed.pass().await.err().unwrap_or(Readable::Yes)
    }

    /// Waits until the tables hold every command that was acknowledged before `witness` was created. Without a sufficient witness,
    /// this is [`Self::pass`].
    pub async fn pass_with(&self, witness: Option<&Witness>) -> Readable {
        if let Some(witness) = witness {
            if self.last.current().is_some_and(|settled| settled.witnesses.contains(witness)) {
                return Readable::Yes;
            }
            match self.unconfirmed.pass().await {
                Ok(sufficient) if sufficient.contains(witness) => return Readable::Yes,
                Ok(_) => {}
                Err(unreadable) => return unreadable,
            }
        }
        self.pass().await
    }
}

/// A series of barriers. Each is shared by the queries that have arrived since the previous one started.
#[derive(Debug, Clone)]
struct Barriers(mpsc::Sender<oneshot::Sender<Passed>>);

impl Barriers {
    /// A barrier starts when no other is in flight, or `spacing` after the previous one. With zero, barriers never overlap: they are
    /// short then, and a busy node saves work by sharing each among more queries.
    fn spawn(spacing: Duration, start: impl Fn() -> BoxFuture<'static, Passed> + Send + 'static) -> Self {
        let (queue, mut waiting) = mpsc::channel::<oneshot::Sender<Passed>>(QUEUE);
        messenger_erased::spawn(async move {
            let mut in_flight = FuturesUnordered::<BoxFuture<'static, ()>>::new();
            let mut next_at = Instant::now();
            loop {
                let is_idle = in_flight.is_empty();
                let may_start = is_idle || (!spacing.is_zero() && in_flight.len() < IN_FLIGHT_MAX);
                let mut queries = Vec::new();
                let gather = async {
                    if !is_idle {
                        sleep_until(next_at).await;
                    }
                    waiting.recv_many(&mut queries, QUEUE).await
                };
                tokio::select! {
                    Some(()) = in_flight.next() => continue,
                    count = gather, if may_start => if count == 0 { return },
                }
                next_at = Instant::now() + spacing;
                let started = start();
                in_flight.push(boxed(async move {
                    let passed = started.await;
                    for query in queries {
                        // The caller may have timed out.
                        let _ = query.send(passed.clone());
                    }
                }));
            }
        });
        Self(queue)
    }

    async fn pass(&self) -> Passed {
        let (sender, receiver) = oneshot::channel();
        match self.0.try_send(sender) {
            Ok(()) => receiver.await.unwrap_or(Err(Readable::NotLeader(None))),
            Err(mpsc::error::TrySendError::Full(_)) => Err(Readable::Overloaded),
            Err(mpsc::error::TrySendError::Closed(_)) => Err(Readable::NotLeader(None)),
        }
    }
}

/// Waits until all that this leader has committed is applied. With `links`, it also confirms the leadership by heartbeats.
async fn barrier<S: RaftStateMachine<TypeConfig>>(
    raft: Raft<S>,
    group: GroupId,
    last: Arc<LastBarrier>,
    links: Option<Links>,
) -> Passed {
    if bug_injection::is(Bug::StaleRead) && raft.is_leader() {
        return Ok(Arc::default());
    }
    if let Some(settled) = last.current().filter(|settled| settled.is_sole_voter) {
        return Ok(Arc::clone(&settled.witnesses));
    }
    let linearizer = match raft.get_read_linearizer(LinearizerOption::new(None, true)).await {
        Ok(linearizer) => linearizer,
        Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
            // A leader whose lease has expired can name itself, which would not help the caller.
            let leader = forward.leader_id.filter(|leader| leader != raft.node_id());
            return Err(Readable::NotLeader(leader.map(NodeId)));
        }
        Err(_) => return Err(Readable::NotLeader(None)),
    };
    // The vote comes from the read index, because the process may have been paused and elected again since.
    let read_index = *linearizer.read_log_id().log_id();
    let vote = Vote::new_committed(linearizer.read_log_id().committed_leader_id().term, *raft.node_id());
    let configurations = raft.metrics().borrow_watched().membership_config.membership().get_joint_config().clone();
    if let Some(links) = links {
        let deadline = Instant::now() + CONFIRM_WITHIN + links.round_trip();
        if !still_leads(&links, group, vote, &configurations, deadline).await {
            return Err(Readable::NotLeader(None));
        }
    }
    if !matches!(linearizer.try_await_ready(&raft, Some(APPLY_WAIT)).await, Ok(Ok(_))) {
        return Err(Readable::NotLeader(None));
    }
    last.record(vote, read_index);
    Ok(sufficient_witnesses(vote, &configurations))
}

/// The witness of a replica that has this vote; `None` during an election.
pub(super) fn witness(replica: NodeId, vote: Vote) -> Option<Witness> {
    let (leader, term) = (NodeId(vote.leader_id.node_id), Term(vote.leader_id.term));
    vote.committed.then_some(Witness { replica, leader, term })
}

/// The witnesses that each form a majority of every configuration with the leader.
fn sufficient_witnesses(vote: Vote, configurations: &[BTreeSet<u64>]) -> Arc<[Witness]> {
    let suffices = |voter: &u64| is_majority(&BTreeSet::from([vote.leader_id.node_id, *voter]), configurations);
    configurations.iter().flatten().copied().filter(suffices).filter_map(|voter| witness(NodeId(voter), vote)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::future::join_all;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use tokio::time::sleep;

    #[test]
    fn a_witness_must_complete_a_majority_of_every_configuration() {
        let of = |lists: &[&[u64]]| {
            let sets: Vec<BTreeSet<u64>> = lists.iter().map(|list| list.iter().copied().collect()).collect();
            let witnesses = sufficient_witnesses(Vote::new_committed(7, 1), &sets);
            witnesses.iter().map(|witness| witness.replica.0).collect::<BTreeSet<_>>()
        };
        assert_eq!(of(&[&[1, 2, 3]]), BTreeSet::from([2, 3]));
        assert_eq!(of(&[&[1, 2, 3], &[1, 2, 4]]), BTreeSet::from([2]), "a follower is being replaced");
        assert!(of(&[&[1, 2, 3], &[2, 3, 4]]).is_empty(), "the leader is being replaced");
        assert!(of(&[&[2, 3, 4]]).is_empty(), "the leader no longer votes");
        assert!(of(&[&[1, 2, 3, 4]]).is_empty() && of(&[&[1, 2, 3, 4, 5]]).is_empty() && of(&[]).is_empty());
        assert_eq!(witness(NodeId(2), Vote::new(7, 1)), None);
    }

    /// The number of barriers of 160 ms that these queries share, and when each query passes. All times are milliseconds.
    async fn schedule(spacing: u64, arrivals: &[u64]) -> (usize, Vec<u128>) {
        let (count, start) = (Arc::new(AtomicUsize::new(0)), Instant::now());
        let counted = Arc::clone(&count);
        let barriers = &Barriers::spawn(Duration::from_millis(spacing), move || {
            counted.fetch_add(1, Ordering::Relaxed);
            boxed(async {
                sleep(Duration::from_millis(160)).await;
                Passed::Ok(Arc::default())
            })
        });
        let query = |arrival| async move {
            sleep(Duration::from_millis(arrival)).await;
            barriers.pass().await.unwrap();
            start.elapsed().as_millis()
        };
        let passed_at = join_all(arrivals.iter().copied().map(query)).await;
        (count.load(Ordering::Relaxed), passed_at)
    }

    #[tokio::test(start_paused = true)]
    async fn queries_share_the_next_barrier_which_overlaps_earlier_ones_between_regions() {
        assert_eq!(schedule(10, &[0, 2, 5, 50]).await, (3, vec![160, 170, 170, 210]));
        assert_eq!(schedule(0, &[0, 2, 5, 50]).await, (2, vec![160, 320, 320, 320]));
    }
}
