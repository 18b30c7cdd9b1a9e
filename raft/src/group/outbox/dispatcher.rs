//! Outbox dispatcher: delivers membership changes to the users' shards, at least once.
//!
//! Owns: the passes over the outbox, grouping its rows into concurrent calls by shard, and the removal of delivered rows.
//! Must not know: how often a shard that fails is tried (see [`super::backoff`]).
//! Invariants: no row is under way twice; a shard that does not answer holds back only its own rows, and one of them at most is
//! under way, in a place apart from the others'; what is held in memory is bounded, however many rows there are.

use super::backoff::{Backoffs, PAUSES, Target, Turn, at, patience};
use super::{CrossShard, Delivered, Outbox, Recorded, record};
use crate::group::proposer::Proposer;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::{IndexMembership, OutboxDelivered, OutboxKey};
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_proto::member_snapshot::{MemberSnapshot, NewMember};
use std::collections::{BTreeMap, HashSet, VecDeque};
use std::time::Duration;
use tokio::task::yield_now;
use tokio::time::Instant;

/// Rows read or removed at once.
const BATCH: usize = 256;
/// The maximum number of rows in flight to responsive shards. All members of the largest group fit, beside other threads' rows.
const CONCURRENCY: usize = 2 * THREAD_MEMBERS_MAX;
/// The maximum number of rows in a call. Its response must fit into a frame, even if every member has the largest snapshot.
const CALL_ROWS: usize = 64;
/// Devices and blocked users that removals carry at most, in all they answer with: some 256 KiB.
const NAMES: usize = 4_096;
/// The maximum number of removals in flight.
const REMOVALS: u32 = 8;

type Name = (ThreadId, Seq, UserId);

fn name(key: &OutboxKey) -> Name {
    (key.thread, key.seq, key.user.clone())
}

/// A row that may go.
struct ReadyRow {
    key: OutboxKey,
    change: IndexMembership,
    target: Target,
    probe: bool,
}

/// How a row's delivery ended.
struct Delivery {
    key: OutboxKey,
    target: Target,
    probe: bool,
    is_mark: bool,
    began: Instant,
    result: Delivered,
}

/// One walk over the rows, from the first to the last.
#[derive(Default)]
struct Pass {
    after: Option<OutboxKey>,
    page: VecDeque<(OutboxKey, IndexMembership)>,
    all_read: bool,
    passed_over: usize,
    /// Targets that are backing off and have rows.
    backing_off: HashSet<Target>,
    /// How long it took to read them.
    reading: Duration,
}

/// Carries rows while its replica leads.
pub(super) struct Dispatcher<'a> {
    outbox: &'a Outbox,
    proposer: &'a Proposer,
    cross: &'a dyn CrossShard,
    backoffs: Backoffs,
    pass: Option<Pass>,
    /// There may be rows that the pass under way, or the last one, has not seen.
    again: bool,
    /// No new pass before.
    not_before: Instant,
    /// Consecutive failures of storage or the log.
    failures: u32,
    under_way: HashSet<Name>,
    /// Rows under way to shards that answer.
    plain: usize,
    /// Arrived, and not yet being removed, with what was answered.
    arrived: Vec<(OutboxKey, Option<MemberSnapshot>)>,
    /// How long delivered rows wait for the calls that are still in flight. Between regions, the removal of the first shard's rows
    /// would otherwise delay the log entry that removes the others.
    linger: Duration,
    /// When that wait ends for `arrived`.
    remove_at: Instant,
}

impl<'a> Dispatcher<'a> {
    pub(super) fn new(
        outbox: &'a Outbox,
        proposer: &'a Proposer,
        cross: &'a dyn CrossShard,
        round_trip: Duration,
    ) -> Self {
        Self {
            outbox,
            proposer,
            cross,
            backoffs: Backoffs::default(),
            pass: None,
            again: true,
            not_before: Instant::now(),
            failures: 0,
            under_way: HashSet::new(),
            plain: 0,
            arrived: Vec::new(),
            linger: round_trip / REMOVALS,
            remove_at: Instant::now(),
        }
    }

    /// Never ends.
    pub(super) async fn run(mut self, leads: &impl Fn() -> bool) {
        let mut deliveries: FuturesUnordered<BoxFuture<'a, Vec<Delivery>>> = FuturesUnordered::new();
        let mut removals: FuturesUnordered<BoxFuture<'a, (Vec<OutboxKey>, Recorded)>> = FuturesUnordered::new();
        loop {
            let leading = leads();
            if !leading {
                self.pass = None;
                self.again = true;
                self.outbox.unreachable().clear();
                if bug_injection::is(Bug::OutboxDropped) {
                    self.take_for_delivered();
                }
            }
            if leading {
                let cross = self.cross;
                deliveries.extend(self.next_calls().await.into_iter().map(|rows| deliver(cross, rows).boxed()));
            }
            let lingers = self.plain > 0 && (1..BATCH).contains(&self.arrived.len()) && Instant::now() < self.remove_at;
            while !lingers && !self.arrived.is_empty() && removals.len() < REMOVALS as usize {
                let some = self.batch();
                removals.push(remove(self.proposer, self.arrived.drain(..some).collect()).boxed());
            }
            let look = if leading { self.next_look() } else { None };
            tokio::select! {
                Some(mut ended) = deliveries.next() => {
                    // Rows that arrived together are removed together.
                    while let Some(Some(more)) = deliveries.next().now_or_never() {
                        ended.extend(more);
                    }
                    for delivery in ended {
                        self.note(delivery);
                    }
                }
                Some((rows, recorded)) = removals.next() => self.removed(&rows, recorded),
                () = self.outbox.dispatcher_wake().notified() => self.again = true,
                () = at(lingers.then_some(self.remove_at)) => {}
                () = at(look) => self.again = true,
            }
        }
    }

    /// For [`Bug::OutboxDropped`]: whatever another leader has left is under way for good.
    fn take_for_delivered(&mut self) {
        let rows = messenger_machine::outbox_scan(&self.outbox.reader.view(), None, BATCH).unwrap_or_default();
        self.under_way.extend(rows.iter().map(|(key, _)| name(key)));
    }

    /// How many of those that arrived are removed together.
    fn batch(&self) -> usize {
        let mut names = 0;
        let fits = |(_, snapshot): &&(OutboxKey, Option<MemberSnapshot>)| {
            names += snapshot.as_ref().map_or(0, |snapshot| snapshot.devices.len() + snapshot.blocks.len());
            names <= NAMES
        };
        self.arrived.iter().take(BATCH).take_while(fits).count().max(1)
    }

    /// Whether no row may go before one has arrived, or was removed.
    fn is_full(&self) -> bool {
        self.plain >= CONCURRENCY || self.arrived.len() >= BATCH
    }

    /// When to look at the rows again, unless something happens before.
    fn next_look(&self) -> Option<Instant> {
        if self.is_full() {
            return None;
        }
        match (self.again && self.pass.is_none(), self.backoffs.next()) {
            (true, _) => Some(self.not_before),
            (false, next) => next.filter(|_| self.pass.is_none()).map(|next| next.max(self.not_before)),
        }
    }

    async fn next_row(&mut self) -> Option<ReadyRow> {
        let now = Instant::now();
        while !self.is_full() {
            if self.pass.is_none() {
                if !self.again || now < self.not_before {
                    return None;
                }
                (self.again, self.pass) = (false, Some(Pass::default()));
            }
            let pass = self.pass.as_mut()?;
            let Some((key, change)) = pass.page.pop_front() else {
                self.turn_page();
                // Consensus runs on this thread, too.
                yield_now().await;
                continue;
            };
            if self.under_way.contains(&name(&key)) {
                continue;
            }
            let target = self.cross.shard_of(&change.user);
            let turn = self.backoffs.turn(target, now);
            if turn != Turn::Go {
                pass.backing_off.insert(target);
            }
            if change.mark.is_some() && self.backoffs.is_unreachable(target, now) {
                self.outbox.skip_marks_of(&change.user);
            }
            if turn == Turn::Wait {
                pass.passed_over += 1;
                continue;
            }
            let probe = turn == Turn::Probe;
            return Some(ReadyRow { key, change, target, probe });
        }
        None
    }

    /// Reads more of the pass, or ends it.
    fn turn_page(&mut self) {
        let Some(mut pass) = self.pass.take() else { return };
        if pass.all_read {
            if self.backoffs.keep(&pass.backing_off) {
                // A split has moved those rows or their users. The next pass adds the users of other failing shards again.
                self.outbox.unreachable().clear();
                self.again = true;
            }
            // Rows that can't go are read again whenever others may: many of them not all the time.
            if pass.passed_over >= BATCH {
                self.not_before = Instant::now() + patience(pass.reading);
            }
            return;
        }
        let begun = Instant::now();
        match messenger_machine::outbox_scan(&self.outbox.reader.view(), pass.after.take(), BATCH) {
            Ok(rows) => {
                pass.all_read = rows.len() < BATCH;
                pass.after = rows.last().map(|(key, _)| key.clone());
                pass.page = rows.into();
                pass.reading += begun.elapsed();
                self.pass = Some(pass);
            }
            Err(error) => {
                self.outbox.reader.fail("reading the outbox", &error.to_string());
                self.back_off(begun);
            }
        }
    }

    /// Begins anew after a growing pause.
    fn back_off(&mut self, now: Instant) {
        self.again = true;
        self.not_before = now + PAUSES.step(self.failures);
        self.failures = self.failures.saturating_add(1);
    }

    /// Marks all rows that may be sent as in flight, and groups them into calls.
    async fn next_calls(&mut self) -> Vec<Vec<ReadyRow>> {
        let (mut calls, mut by_target) = (Vec::new(), BTreeMap::<Target, Vec<ReadyRow>>::new());
        while let Some(row) = self.next_row().await {
            self.under_way.insert(name(&row.key));
            if row.probe {
                self.backoffs.probing(row.target);
            } else {
                self.plain += 1;
            }
            let rows = by_target.entry(row.target).or_default();
            if rows.len() == CALL_ROWS {
                calls.push(std::mem::take(rows));
            }
            rows.push(row);
        }
        calls.extend(by_target.into_values());
        calls
    }

    fn note(&mut self, delivery: Delivery) {
        let Delivery { key, target, probe, is_mark, began, result } = delivery;
        self.plain -= usize::from(!probe);
        match result {
            Ok(snapshot) => {
                // The rows that were passed over may go, and those that failed.
                let has_recovered = self.backoffs.arrived(target);
                self.again |= has_recovered || probe;
                if has_recovered {
                    // The next pass adds the users of other failing shards again.
                    self.outbox.unreachable().clear();
                }
                if self.arrived.is_empty() {
                    self.remove_at = Instant::now() + self.linger;
                }
                self.arrived.push((key, snapshot));
            }
            Err(error) => {
                if error.is_strange() {
                    tracing::warn!(thread = %key.thread, user = %key.user, %error, "an outbox row was rejected and \
                        will be retried");
                } else {
                    tracing::debug!(thread = %key.thread, user = %key.user, %error, "outbox row not delivered yet");
                }
                self.under_way.remove(&name(&key));
                self.backoffs.failed(target, probe, Instant::now());
                self.backoffs.has_failed_since(target, began);
                if is_mark && self.backoffs.is_unreachable(target, Instant::now()) {
                    self.outbox.skip_marks_of(&key.user);
                }
                // Read already: the pass does not come by it again.
                if let Some(pass) = &mut self.pass {
                    pass.backing_off.insert(target);
                }
            }
        }
    }

    fn removed(&mut self, rows: &[OutboxKey], recorded: Recorded) {
        for key in rows {
            self.under_way.remove(&name(key));
        }
        match recorded {
            Recorded::Yes => self.failures = 0,
            // The current page may hold more of the child's rows. A new pass repeats only those that remain here.
            Recorded::Moved => (self.pass, self.again) = (None, true),
            Recorded::No => self.back_off(Instant::now()),
        }
    }
}

/// Sends rows to their shard.
async fn deliver(cross: &dyn CrossShard, rows: Vec<ReadyRow>) -> Vec<Delivery> {
    let changes = rows.iter().map(|row| row.change.clone()).collect();
    let began = Instant::now();
    let results = cross.deliver_all(changes).await;
    debug_assert_eq!(results.len(), rows.len(), "a row without a result would stay in flight");
    let delivery = |(ReadyRow { key, change, target, probe }, result)| Delivery {
        key,
        target,
        probe,
        is_mark: change.mark.is_some(),
        began,
        result,
    };
    rows.into_iter().zip(results).map(delivery).collect()
}

/// Takes delivered rows out of the group's rows, and what was answered into them.
async fn remove(proposer: &Proposer, arrived: Vec<(OutboxKey, Option<MemberSnapshot>)>) -> (Vec<OutboxKey>, Recorded) {
    let (mut rows, mut members) = (Vec::with_capacity(arrived.len()), Vec::new());
    for (key, snapshot) in arrived {
        if let Some(snapshot) = snapshot {
            members.push(NewMember { thread: key.thread, user: key.user.clone(), snapshot });
        }
        rows.push(key);
    }
    let recorded = record(proposer, OutboxDelivered { rows: rows.clone(), members }).await;
    (rows, recorded)
}
