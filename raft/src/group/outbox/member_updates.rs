//! Member updates: delivers changed member snapshots to the shards of a user's threads.
//!
//! Owns: the passes over the users of whom threads are yet to be told something, and noting what was told.
//! Must not know: what a member snapshot says, how often one changes; how often a shard that fails is tried (see
//! [`super::backoff`]).
//! Invariants: the member snapshot is read before the threads it is told to, so that whatever joins meanwhile was
//! answered with that one or a newer; what is noted is the version that was told, so a change meanwhile stays due; a
//! shard that fails continues at the chunk that failed, and delays no user who has no thread there.

use super::backoff::{Backoffs, PAUSES, Target, Turn, at, patience};
use super::block_updates::DueAccounts;
use super::{CrossShard, NotArrived, Outbox, Recorded, record};
use crate::blocking;
use crate::group::proposer::Proposer;

use futures_util::stream::{self, FuturesUnordered, StreamExt};
use messenger_machine::tables::TableError;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::MEMBER_SNAPSHOT_THREADS_MAX;
use messenger_proto::member_snapshot::{MemberSnapshot, MemberSnapshotDelivered};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::pin::pin;
use std::time::Duration;
use tokio::task::yield_now;
use tokio::time::Instant;

/// Users read at once.
const PAGE: usize = 64;
/// Users that are being told of at once.
const CONCURRENCY: usize = 16;
/// Users that are being told of at once at shards which did not answer.
const PROBES: usize = 8;
/// The maximum number of shards that receive one user's snapshot concurrently.
const CALLS: usize = 64;

/// For each shard, the thread up to which it has received a snapshot.
type Reached = BTreeMap<Target, ThreadId>;

/// Some threads of a user, all of one shard and in order of id.
struct Part {
    target: Target,
    /// Whether it is the only one that tries a shard which did not answer.
    probe: bool,
    threads: Vec<ThreadId>,
}

/// A user to tell of.
struct Update {
    user: UserId,
    snapshot: MemberSnapshot,
    parts: Vec<Part>,
    /// Shards that receive all or the rest of their threads later, because they are backing off.
    backing_off: BTreeSet<Target>,
}

/// What came of it.
struct Told {
    user: UserId,
    version: u64,
    /// What each shard said, and whether it was tried alone.
    answers: Vec<(Target, bool, Result<(), NotArrived>)>,
    reached: Reached,
    backing_off: BTreeSet<Target>,
    /// Whether it is in the log that all threads have it; `None` if some don't.
    noted: Option<bool>,
}

/// The shards that do not have a version of a user's member snapshot, though others do; none if only the log does not say
/// so yet.
struct Missing {
    version: u64,
    shards: BTreeSet<Target>,
    /// Only these threads are skipped, because the others may move to a new shard.
    reached: Reached,
    /// The number of the last pass in which the user was due.
    pass: u64,
}

/// One walk over those who are due, from the first to the last.
#[derive(Default)]
struct Pass {
    after: Option<UserId>,
    page: VecDeque<(UserId, u64)>,
    all_read: bool,
    /// Users of whom nobody can be told now.
    passed_over: usize,
    /// How long it took to read who is due.
    reading: Duration,
}

/// Tells while its replica leads.
pub(super) struct MemberUpdates<'a> {
    outbox: &'a Outbox,
    proposer: &'a Proposer,
    cross: &'a dyn CrossShard,
    accounts: &'a DueAccounts,
    backoffs: Backoffs,
    pass: Option<Pass>,
    /// There may be somebody whom the pass under way, or the last one, has not seen.
    again: bool,
    /// No new pass before.
    not_before: Instant,
    /// When the last one ended.
    ended: Instant,
    /// Consecutive failures to write to the log.
    failures: u32,
    /// Passes that were begun.
    passes: u64,
    under_way: HashSet<UserId>,
    /// Those of them that try a shard which did not answer.
    probes: usize,
    /// One for each user at most who is due and has threads in shards that fail.
    missing: HashMap<UserId, Missing>,
}

impl<'a> MemberUpdates<'a> {
    pub(super) fn new(
        outbox: &'a Outbox,
        proposer: &'a Proposer,
        cross: &'a dyn CrossShard,
        accounts: &'a DueAccounts,
    ) -> Self {
        Self {
            outbox,
            proposer,
            cross,
            accounts,
            backoffs: Backoffs::default(),
            pass: None,
            again: true,
            not_before: Instant::now(),
            ended: Instant::now(),
            failures: 0,
            passes: 0,
            under_way: HashSet::new(),
            probes: 0,
            missing: HashMap::new(),
        }
    }

    /// Never ends.
    pub(super) async fn run(mut self, leads: &impl Fn() -> bool) {
        let mut telling = FuturesUnordered::new();
        loop {
            let leading = leads();
            if !leading {
                (self.pass, self.again) = (None, true);
                self.missing.clear();
            }
            while leading && telling.len() < CONCURRENCY {
                let (update, told) = beside(&mut telling, self.next()).await;
                for told in told {
                    self.note(told);
                }
                let Some(update) = update else { break };
                self.under_way.insert(update.user.clone());
                self.probes += usize::from(update.parts.iter().any(|part| part.probe));
                telling.push(tell(self.cross, self.proposer, update));
            }
            let look = if leading && telling.len() < CONCURRENCY { self.next_look() } else { None };
            tokio::select! {
                Some(told) = telling.next() => self.note(told),
                () = self.outbox.member_updates_wake().notified() => self.again = true,
                () = at(look) => self.again = true,
            }
        }
    }

    /// When to look again at who is due, unless something happens before.
    fn next_look(&self) -> Option<Instant> {
        if self.again {
            return Some(self.not_before);
        }
        // Whoever is to try a shard may be under way: it is not looked for all the time.
        let next = self.backoffs.next().filter(|_| self.probes < PROBES);
        next.map(|next| next.max(self.not_before).max(self.ended + PAUSES.min))
    }

    /// The next user of whom some shard can be told now.
    async fn next(&mut self) -> Option<Update> {
        loop {
            let now = Instant::now();
            if self.pass.is_none() {
                if !self.again || now < self.not_before {
                    return None;
                }
                (self.again, self.pass) = (false, Some(Pass::default()));
                self.passes += 1;
            }
            let pass = self.pass.as_mut()?;
            let Some((user, version)) = pass.page.pop_front() else {
                self.turn_page();
                // Consensus runs on this thread, too.
                yield_now().await;
                continue;
            };
            let waits_for = |target: &Target| turn(&self.backoffs, self.probes, *target, now) == Turn::Wait;
            let waits = self.missing.get_mut(&user).is_some_and(|missing| {
                missing.pass = self.passes;
                missing.version == version && !missing.shards.is_empty() && missing.shards.iter().all(waits_for)
            });
            // Whoever is being told of is looked at again after that.
            if waits || self.under_way.contains(&user) {
                pass.passed_over += 1;
                continue;
            }
            let (snapshot, threads) = match self.read(user.clone()).await {
                Ok(read) => read,
                Err(error) => {
                    self.fail(&error);
                    continue;
                }
            };
            let update = self.update(user, snapshot, &threads, now);
            if !update.parts.is_empty() || update.backing_off.is_empty() {
                return Some(update);
            }
            let Update { user, snapshot, backing_off, .. } = update;
            self.note_missing(user, snapshot.version, backing_off, Reached::new());
        }
    }

    /// Records the shards that lack a version of a user's member snapshot, and how far each has come.
    fn note_missing(&mut self, user: UserId, version: u64, shards: BTreeSet<Target>, progress: Reached) {
        let earlier = self.missing.remove(&user).filter(|earlier| earlier.version == version);
        let mut reached = earlier.map(|earlier| earlier.reached).unwrap_or_default();
        reached.extend(progress);
        self.missing.insert(user, Missing { version, shards, reached, pass: self.passes });
    }

    /// Reads more of the pass, or ends it.
    fn turn_page(&mut self) {
        let Some(mut pass) = self.pass.take() else { return };
        if pass.all_read {
            // Another leader may have told of some meanwhile.
            self.missing.retain(|_, missing| missing.pass == self.passes);
            self.backoffs.keep(&self.missing.values().flat_map(|missing| missing.shards.iter().copied()).collect());
            self.ended = Instant::now();
            if pass.passed_over >= PAGE {
                self.not_before = self.ended + patience(pass.reading);
            }
            return;
        }
        let begun = Instant::now();
        match messenger_machine::member_snapshots_due(&self.outbox.reader.view(), pass.after.take(), PAGE) {
            Ok(users) => {
                pass.all_read = users.len() < PAGE;
                pass.after = users.last().map(|(user, _)| user.clone());
                pass.page = users.into();
                pass.reading += begun.elapsed();
                self.pass = Some(pass);
            }
            Err(error) => self.fail(&error),
        }
    }

    /// Storage fails, which ends the node.
    fn fail(&mut self, error: &TableError) {
        self.outbox.reader.fail("reading the outbox", &error.to_string());
        (self.pass, self.again, self.not_before) = (None, true, Instant::now() + PAUSES.max);
    }

    /// Reads the snapshot, and the threads in order of id. That blocks, because there may be a million.
    async fn read(&self, user: UserId) -> Result<(MemberSnapshot, Vec<ThreadId>), TableError> {
        let (reader, accounts) = (self.outbox.reader.clone(), self.accounts.clone());
        let read = move || {
            let view = reader.view();
            let snapshot = messenger_machine::member_snapshot_of(&view, &user)?;
            // This comes first, so that a block does not wait for the threads to be read.
            if snapshot.is_tracked {
                accounts.send_if_modified(|users| users.insert(user.clone()));
            }
            let mut threads = messenger_machine::threads_told(&view, &user)?;
            threads.sort_unstable();
            Ok((snapshot, threads))
        };
        blocking::run(read).await.unwrap_or_else(|error| Err(TableError(error.to_string())))
    }

    /// Chooses the shards that are told now.
    fn update(&mut self, user: UserId, snapshot: MemberSnapshot, threads: &[ThreadId], now: Instant) -> Update {
        let mut shards = by_shard(self.cross, threads);
        if let Some(missing) = self.missing.get(&user).filter(|missing| missing.version == snapshot.version) {
            shards.retain(|target, threads| {
                let reached = missing.reached.get(target);
                threads.retain(|thread| Some(thread) > reached);
                !threads.is_empty()
            });
        }
        let (mut parts, mut backing_off) = (Vec::new(), BTreeSet::new());
        for (target, mut threads) in shards {
            let turn = turn(&self.backoffs, self.probes, target, now);
            if turn == Turn::Wait {
                backing_off.insert(target);
                continue;
            }
            let probe = turn == Turn::Probe;
            if probe {
                self.backoffs.probing(target);
            }
            // Other users wait for a probe, so it is a single call.
            if probe && threads.len() > MEMBER_SNAPSHOT_THREADS_MAX {
                threads.truncate(MEMBER_SNAPSHOT_THREADS_MAX);
                backing_off.insert(target);
            }
            parts.push(Part { target, probe, threads });
        }
        Update { user, snapshot, parts, backing_off }
    }

    fn note(&mut self, told: Told) {
        let Told { user, version, answers, reached, backing_off: mut shards, noted } = told;
        self.probes -= usize::from(answers.iter().any(|(_, probe, _)| *probe));
        for (target, probe, answer) in answers {
            let Err(error) = answer else {
                self.backoffs.arrived(target);
                continue;
            };
            if error.is_strange() {
                tracing::warn!(%user, %error, "threads rejected a member update; retrying");
            } else {
                tracing::debug!(%user, %error, "member update not delivered to threads yet");
            }
            if error.is_wrong_shard() {
                self.backoffs.has_split(target, Instant::now());
            } else {
                self.backoffs.failed(target, probe, Instant::now());
            }
            shards.insert(target);
        }
        self.under_way.remove(&user);
        if let Some(pass) = &mut self.pass {
            pass.page.retain(|(due, _)| *due != user);
        }
        // It may have changed meanwhile, and others may wait for a shard that answers again.
        self.again = true;
        if noted == Some(true) {
            self.failures = 0;
            self.missing.remove(&user);
            return;
        }
        if noted == Some(false) {
            self.not_before = Instant::now() + PAUSES.step(self.failures);
            self.failures = self.failures.saturating_add(1);
        }
        self.note_missing(user, version, shards, reached);
    }
}

/// Groups threads by one slot table. If the table changed partway, a child's threads would be in two groups, and reaching the
/// child with one of them would skip the other. Each repetition needs another change of the table.
pub(super) fn by_shard(cross: &dyn CrossShard, threads: &[ThreadId]) -> BTreeMap<Target, Vec<ThreadId>> {
    loop {
        let mut shards: BTreeMap<Target, Vec<ThreadId>> = BTreeMap::new();
        for &thread in threads {
            shards.entry(cross.shard_of_thread(thread)).or_default().push(thread);
        }
        if shards.iter().all(|(target, group)| group.iter().all(|thread| cross.shard_of_thread(*thread) == *target)) {
            return shards;
        }
    }
}

/// Whether a shard may be told now, where so many others are being tried.
fn turn(backoffs: &Backoffs, probes: usize, target: Target, now: Instant) -> Turn {
    match backoffs.turn(target, now) {
        Turn::Probe if probes == PROBES => Turn::Wait,
        turn => turn,
    }
}

/// What `next` comes to, and what was told until then.
async fn beside<T>(
    telling: &mut FuturesUnordered<impl Future<Output = Told>>,
    next: impl Future<Output = T>,
) -> (T, Vec<Told>) {
    let (mut next, mut told) = (pin!(next), Vec::new());
    loop {
        tokio::select! {
            biased;
            next = &mut next => return (next, told),
            Some(one) = telling.next() => told.push(one),
        }
    }
}

/// Tells some shards of a user, and notes it once all have been told.
async fn tell(cross: &dyn CrossShard, proposer: &Proposer, update: Update) -> Told {
    let Update { user, snapshot, parts, backing_off } = update;
    let (version, of) = (snapshot.version, (&user, &snapshot));
    let tell = |Part { target, probe, threads }: Part| async move {
        (target, probe, tell_in_chunks(cross, of.0, of.1, threads).await)
    };
    // All are told, whichever of them can't be.
    let outcomes: Vec<_> = stream::iter(parts).map(tell).buffer_unordered(CALLS).collect().await;
    let (mut answers, mut reached) = (Vec::new(), Reached::new());
    for (target, probe, (last, answer)) in outcomes {
        reached.extend(last.map(|thread| (target, thread)));
        answers.push((target, probe, answer));
    }
    if !backing_off.is_empty() || answers.iter().any(|(_, _, answer)| answer.is_err()) {
        return Told { user, version, answers, reached, backing_off, noted: None };
    }
    // A user who has moved to a child shard is no longer due here.
    let noted = record(proposer, MemberSnapshotDelivered { user: user.clone(), version }).await != Recorded::No;
    Told { user, version, answers, reached, backing_off, noted: Some(noted) }
}

/// Sends a snapshot to threads of one shard, until a call fails. Also returns the last thread that received it.
pub(super) async fn tell_in_chunks(
    cross: &dyn CrossShard,
    user: &UserId,
    snapshot: &MemberSnapshot,
    threads: Vec<ThreadId>,
) -> (Option<ThreadId>, Result<(), NotArrived>) {
    let mut last = None;
    for chunk in threads.chunks(MEMBER_SNAPSHOT_THREADS_MAX) {
        if let Err(error) = cross.tell(user.clone(), snapshot.clone(), chunk.to_vec()).await {
            return (last, Err(error));
        }
        last = chunk.last().copied();
    }
    (last, Ok(()))
}
