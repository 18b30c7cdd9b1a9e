//! Replay of missed events from the shards.
//!
//! A device connects and waits for a turn in the node's admission queue. In that turn it reads its user's threads, subscribes to
//! them, and requests one batch from all their shards at once. The turn ends with the last response. If more events remain, the
//! device waits for another turn after its socket has accepted the batch.
//!
//! Owns: when the user's thread list and the missed events are read, which reads are combined, and their retries.
//! Must not know: sockets and frames, or what a response means to the session.
//! Invariants: every read starts in a turn, and no turn waits for the client. A batch has a bounded size, and is requested only
//! when nothing is left to send. An unresponsive shard delays the others by up to [`SLOW`] per step. A thread is resumed only
//! after its subscription is active.

use super::by_shard::{by_shard, shard_lookup};
use super::gaps::{self, Gaps};
use super::notices;
use super::slow_shards::{Preparation, SLOW, UnavailableShards};
use super::work::{Done, Work};
use crate::mailbox::{Losses, Mailbox};
use crate::presence::prefetch::Prefetch;
use crate::session::{Resumed, Session};
use crate::{Realtime, encode, turns};
use messenger_admission::overload::Turn;
use messenger_proto::dormancy::{DormancyRequest, OmitDormant};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, MessageId, ShardId, ThreadId, UserId};
use messenger_proto::inbox::ThreadState;
use messenger_proto::query::{ResumeAnswer, ResumeFrom, ResumeQuery, ResumedThread, UserThread, UserThreadsAnswer};
use messenger_proto::rpc::Backoff;
use messenger_router::Topic;
use messenger_service::devices::sessions::{self, Extras};
use messenger_service::threads::dormancy;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The most threads in one batch.
const THREADS: usize = 128;
/// The bytes of events in one batch. Each shard may exceed its share by one message.
const BYTES: usize = 192 * 1024;
/// The smallest share of a shard, which limits a batch to 32 shards.
const SHARD_BYTES: usize = 6 * 1024;
/// How long one question may take.
const DEADLINE: Duration = Duration::from_secs(5);
/// The delays between failed queries.
const RETRY: Backoff = Backoff { min: Duration::from_millis(100), max: Duration::from_secs(5) };

/// What was asked of one shard, and what it said.
#[derive(Debug)]
pub(super) struct Answered {
    shard: ShardId,
    threads: Vec<ThreadId>,
    outcome: Result<ResumeAnswer, Refusal>,
}

/// The session's state in the node's admission queue.
enum QueueState {
    Idle,
    Waiting {
        is_live: bool,
    },
    /// A turn is spent once its batch has been requested. It is `None` only in tests.
    Admitted {
        _turn: Option<Turn>,
        is_spent: bool,
    },
}

/// A shard that is being asked.
#[derive(Debug)]
struct Asked {
    since: Instant,
    bytes: usize,
    /// Threads of the shard that fell behind meanwhile.
    waiting: Vec<ThreadId>,
}

/// What a session has under way with the shards.
pub(super) struct Replay {
    user: UserId,
    device: DeviceId,
    last_seen: Option<MessageId>,
    index: Asking,
    dormant: DormantThreads,
    queue_state: QueueState,
    preparation: Preparation,
    /// The time of the last call to [`Replay::start`].
    started_at: Option<Instant>,
    asked: BTreeMap<ShardId, Asked>,
    unavailable: UnavailableShards,
    /// Threads whose storage could not be asked, until it is tried again.
    parked: Vec<ThreadId>,
    retry: Option<Instant>,
    failures: u32,
    pub(super) gaps: Gaps,
}

/// What a replay does about dormant threads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum DormantThreads {
    /// It follows them like any other thread.
    Followed,
    /// It requests an index without them.
    Omitted,
    /// It has received such an index, so the idle threads of the first replay are not dormant yet.
    Created,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Asking {
    /// Wanted for the first time.
    Queued,
    Wanted,
    UnderWay,
    /// Under way, and out of date already.
    Again,
    Known,
    Failed,
}

impl Replay {
    pub(super) fn new(
        user: UserId,
        device: DeviceId,
        last_seen: Option<MessageId>,
        unavailable: UnavailableShards,
    ) -> Self {
        Self {
            user,
            device,
            last_seen,
            index: Asking::Queued,
            dormant: DormantThreads::Followed,
            queue_state: QueueState::Idle,
            preparation: Preparation::default(),
            started_at: None,
            asked: BTreeMap::new(),
            unavailable,
            parked: Vec::new(),
            retry: None,
            failures: 0,
            gaps: Gaps::default(),
        }
    }

    /// Skips the dormant threads.
    pub(super) fn omit_dormant(&mut self) {
        self.dormant = DormantThreads::Omitted;
    }

    /// Records whether the user's shard has omitted the dormant threads. If it has not, any idle thread may be dormant already.
    pub(super) fn expect_idle(&mut self, is_omitted: bool) {
        if self.dormant != DormantThreads::Followed {
            self.dormant = if is_omitted { DormantThreads::Created } else { DormantThreads::Omitted };
        }
    }

    /// Whether the replay is waiting for its first turn.
    pub(super) fn is_queued(&self) -> bool {
        self.index == Asking::Queued
    }

    /// When [`Replay::retry`] and [`Replay::start`] must be called even if no response arrives.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let slow = self.asked.values().map(|asked| asked.since + SLOW).chain(self.preparation.until);
        slow.filter(|slow| Some(*slow) > self.started_at).chain(self.retry).min()
    }

    /// Tries again what failed, if it is time.
    pub(super) fn retry(&mut self, session: &mut Session, now: Instant) {
        if self.retry.is_some_and(|retry| retry <= now) {
            self.retry = None;
            for thread in std::mem::take(&mut self.parked) {
                session.unresumed(thread);
            }
            if self.index == Asking::Failed {
                self.index = Asking::Wanted;
            }
        }
    }

    /// Makes good what did not reach the mailbox.
    pub(super) fn make_good(&mut self, node: &Realtime, session: &mut Session, losses: &Losses) {
        for thread in &losses.threads {
            session.lost(*thread);
        }
        if !losses.shards.is_empty() {
            let shard_of = shard_lookup(node);
            session.lost_where(|thread| losses.shards.contains(&shard_of(thread)));
        }
        if losses.index || losses.shards.contains(&node.shard_of_user(&self.user)) {
            self.index = match self.index {
                Asking::UnderWay | Asking::Again => Asking::Again,
                Asking::Queued | Asking::Failed => self.index,
                Asking::Wanted | Asking::Known => Asking::Wanted,
            };
        }
    }

    /// Begins what is to be asked now; `idle` says that the session has nothing left to send.
    pub(super) fn start(
        &mut self,
        node: &Realtime,
        session: &mut Session,
        mailbox: &Arc<Mailbox>,
        prefetch: &Prefetch,
        idle: bool,
        work: &mut Work,
    ) {
        let now = Instant::now();
        self.started_at = Some(now);
        if let Some((pause, threads)) = self.gaps.next_probe() {
            let (user, device) = (self.user.clone(), self.device.clone());
            let query = ResumeQuery { user, device, threads, last_seen: None, max_bytes: 0 };
            work.push(Box::pin(gaps::probe(node.clone(), pause, query, Arc::clone(mailbox))));
        }
        let shard_of = shard_lookup(node);
        for (shard, threads) in by_shard(&shard_of, session.take_listen(), |thread| *thread) {
            self.preparation.start(!self.unavailable.contains(shard), now);
            work.push(Box::pin(listen(node.clone(), threads, Arc::clone(mailbox))));
        }
        node.hub().forget(session.take_forget().into_iter().map(Topic::Thread), mailbox);
        for (thread, is_request) in session.take_requests() {
            mailbox.let_in(thread, !is_request);
        }
        if matches!(self.queue_state, QueueState::Admitted { is_spent: false, .. }) {
            if idle && self.wants_batch(session, now) {
                let finds_idle = self.dormant == DormantThreads::Created && !session.is_caught_up();
                let active_ms = finds_idle.then(|| node.tuning().active.as_millis() as u64);
                let extras = Extras { contacts_max: prefetch.contacts_wanted(), active_ms };
                for (shard, query) in self.queries(&shard_of, session, now) {
                    work.push(Box::pin(resume(node.clone(), shard, query, extras)));
                }
            }
            if self.wants_index() {
                self.index = Asking::UnderWay;
                self.preparation.start(!self.unavailable.contains(node.shard_of_user(&self.user)), now);
                let (user, device) = (self.user.clone(), self.device.clone());
                let history = dormancy::history(node.router()).filter(|_| self.dormant != DormantThreads::Followed);
                let dormant = history.map(|history| OmitDormant { history, last_seen: self.last_seen });
                work.push(Box::pin(notices::ask(node.clone(), user, device, dormant, Arc::clone(mailbox))));
            }
        }
        self.release_turn(now);
        let is_live = session.is_caught_up();
        let may_queue = match self.queue_state {
            QueueState::Idle => true,
            // A session that has caught up meanwhile does not stay behind the connecting ones.
            QueueState::Waiting { is_live: was_live } => is_live && !was_live,
            QueueState::Admitted { .. } => false,
        };
        if may_queue && (self.wants_index() || (idle && self.wants_batch(session, now))) {
            self.queue_state = QueueState::Waiting { is_live };
            let (node, user) = (node.clone(), self.user.clone());
            work.push(Box::pin(async move { Done::Turn(node.turn(turns::priority(is_live), &user).await) }));
        }
    }

    fn wants_index(&self) -> bool {
        matches!(self.index, Asking::Queued | Asking::Wanted)
    }

    fn wants_batch(&self, session: &Session, now: Instant) -> bool {
        session.is_behind() && !self.preparation.is_pending(now) && self.bytes(now) == 0
    }

    /// Starts a turn.
    pub(super) fn admitted(&mut self, turn: Option<Turn>) {
        self.queue_state = QueueState::Admitted { _turn: turn, is_spent: false };
    }

    /// Ends the turn, because the connection is closing.
    pub(super) fn end(&mut self) {
        self.queue_state = QueueState::Idle;
    }

    /// Ends the turn unless a responsive shard is working for it.
    fn release_turn(&mut self, now: Instant) {
        let is_working = self.preparation.is_pending(now) || self.bytes(now) > 0;
        if !is_working && matches!(self.queue_state, QueueState::Admitted { .. }) {
            self.queue_state = QueueState::Idle;
        }
    }

    /// Records that the subscriptions to these threads are active.
    pub(super) fn listening(&mut self, session: &mut Session, threads: Vec<ThreadId>) {
        self.preparation.finish();
        for thread in threads {
            session.listening(thread);
        }
    }

    /// Bytes that are on their way.
    fn bytes(&self, now: Instant) -> usize {
        self.asked.values().filter(|asked| now < asked.since + SLOW).map(|asked| asked.bytes).sum()
    }

    /// What is asked now of the shards of those threads that are behind, as much as fits.
    fn queries(
        &mut self,
        shard_of: impl Fn(ThreadId) -> ShardId,
        session: &mut Session,
        now: Instant,
    ) -> Vec<(ShardId, ResumeQuery)> {
        let room = BYTES.saturating_sub(self.bytes(now));
        let mut shards: BTreeMap<ShardId, Vec<ResumeFrom>> = BTreeMap::new();
        // A shard that is being asked keeps its threads, so each round takes others.
        while room >= SHARD_BYTES && shards.is_empty() && session.is_behind() {
            for (shard, threads) in by_shard(&shard_of, session.take_behind(THREADS), |from| from.thread) {
                match self.asked.get_mut(&shard) {
                    Some(asked) => asked.waiting.extend(threads.iter().map(|from| from.thread)),
                    None if shards.len() < room / SHARD_BYTES => drop(shards.insert(shard, threads)),
                    None => threads.iter().for_each(|from| session.unresumed(from.thread)),
                }
            }
        }
        let bytes = room / shards.len().max(1);
        let mut queries = Vec::new();
        for (shard, threads) in shards {
            // No turn limits the queries that wait for an unavailable shard, so each gets the smallest share.
            let bytes = if self.unavailable.contains(shard) { 0 } else { bytes };
            self.asked.insert(shard, Asked { since: now, bytes, waiting: Vec::new() });
            let (user, device, max_bytes) = (self.user.clone(), self.device.clone(), bytes.max(SHARD_BYTES) as u32);
            queries.push((shard, ResumeQuery { user, device, threads, last_seen: self.last_seen, max_bytes }));
        }
        if let QueueState::Admitted { is_spent, .. } = &mut self.queue_state {
            *is_spent = true;
        }
        queries
    }

    /// The index was told.
    pub(super) fn indexed(&mut self, session: &mut Session, outcome: Result<UserThreadsAnswer, Refusal>, now: Instant) {
        self.preparation.finish();
        self.index = match outcome {
            Ok(answer) => {
                let rows = |rows: Vec<UserThread>| rows.into_iter().map(|row| (row.thread, row.source_seq)).collect();
                let (present, left): (Vec<_>, Vec<_>) = (rows(answer.threads), rows(answer.left));
                session.index(&present, &left);
                if self.index == Asking::Again { Asking::Wanted } else { Asking::Known }
            }
            Err(refusal) => {
                self.failed(Some(&refusal), now);
                Asking::Failed
            }
        };
    }

    /// Storage was asked.
    pub(super) fn resumed(&mut self, session: &mut Session, answered: Answered, now: Instant) {
        let Answered { shard, threads, outcome } = answered;
        let waiting = self.asked.remove(&shard).map(|asked| asked.waiting).unwrap_or_default();
        if self.asked.is_empty() {
            // An emptied map keeps its last node.
            self.asked = BTreeMap::new();
        }
        self.unavailable.note(shard, outcome.as_ref().err());
        match outcome {
            Ok(answer) if !answer.threads.is_empty() => {
                self.gaps.note(&answer.gaps);
                if self.parked.is_empty() {
                    self.failures = 0;
                }
                for mut thread in answer.threads {
                    let state = if thread.requested { ThreadState::Requested } else { ThreadState::Accepted };
                    session.stands(thread.thread, state);
                    if let Some(channel) = &thread.channel {
                        session.mark_channel(thread.thread, channel.read.as_ref().map(encode::own_read).as_ref());
                        session.set_archived(thread.thread, channel.archived);
                    }
                    let reply_threads = std::mem::take(&mut thread.reply_threads);
                    session.resumed(&shared(thread));
                    // Other sessions were subscribed when these changed, or fetch them after `caught_up`.
                    if session.omits_dormant() && session.is_caught_up() {
                        for state in &reply_threads {
                            session.push(encode::reply_thread(state));
                        }
                    }
                }
                // Those it had no room for, and those that it was not asked for yet.
                for thread in threads.into_iter().chain(waiting) {
                    session.unresumed(thread);
                }
            }
            other => {
                let refusal = other.err();
                self.parked.extend(threads.into_iter().chain(waiting));
                self.failed(refusal.as_ref(), now);
            }
        }
    }

    /// A question was refused, or answered with nothing.
    fn failed(&mut self, refusal: Option<&Refusal>, now: Instant) {
        match refusal {
            Some(refusal) if refusal.code.retryable() => {
                tracing::debug!(%refusal, "a session could not be resumed yet");
            }
            refusal => tracing::error!(?refusal, "a session query failed"),
        }
        // What fails together counts once.
        if self.retry.is_some() {
            return;
        }
        // The jitter keeps sessions that failed together from retrying together.
        self.retry = Some(now + RETRY.nth(self.failures, rand::random()));
        self.failures = self.failures.saturating_add(1);
    }
}

pub(super) fn shared(resumed: ResumedThread) -> Resumed {
    let ResumedThread { thread, events, position, more, gap, left, hidden, .. } = resumed;
    // What storage tells is told now, however large the thread.
    let events = events.iter().map(|event| Arc::new(encode::shared(event, u32::MAX))).collect();
    Resumed { thread, events, position, more, gap, left, hidden }
}

async fn listen(node: Realtime, threads: Vec<ThreadId>, mailbox: Arc<Mailbox>) -> Done {
    let topics = threads.iter().copied().map(Topic::Thread).collect();
    node.hub().listen(topics, &mailbox).await;
    Done::Listening(threads)
}

async fn resume(node: Realtime, shard: ShardId, query: ResumeQuery, extras: Extras) -> Done {
    let threads = query.threads.iter().map(|from| from.thread).collect();
    let (user, device, last_seen) = (query.user.clone(), query.device.clone(), query.last_seen);
    let (outcome, contacts) = match sessions::resume(node.router(), query, extras, deadline()).await {
        Ok(answer) => {
            let request = |idle| DormancyRequest { idle, user: user.clone(), device: device.clone(), last_seen };
            node.dormancy().request(answer.idle.into_iter().map(request));
            (Ok(answer.resumed), answer.contacts)
        }
        Err(refusal) => (Err(refusal), Vec::new()),
    };
    Done::Resumed(Answered { shard, threads, outcome }, contacts)
}

pub(super) fn deadline() -> tokio::time::Instant {
    tokio::time::Instant::now() + DEADLINE
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::error::ErrorCode;
    use messenger_proto::ids::{Position, Seq};
    use messenger_proto::query::ResumeAnswer;

    fn shard_of(thread: ThreadId) -> ShardId {
        ShardId(u32::from(thread.0[0]))
    }

    /// A session that is behind in `each` threads of every one of `shards` shards.
    fn behind(shards: u8, each: u8) -> (Session, Replay) {
        let user = UserId::new("u").unwrap();
        let thread = |shard: u8, n: u8| {
            let mut id = [n; 16];
            id[0] = shard;
            (ThreadId(id), Seq(1))
        };
        let index: Vec<_> = (0..each).flat_map(|n| (0..shards).map(move |shard| thread(shard, n))).collect();
        let device = DeviceId::new("d").unwrap();
        let mut session = Session::new(user.clone(), device.clone());
        session.index(&index, &[]);
        for thread in session.take_listen() {
            session.listening(thread);
        }
        (session, Replay::new(user, device, None, UnavailableShards::default()))
    }

    /// The shard has nothing for any of the threads.
    fn answered((shard, query): (ShardId, ResumeQuery)) -> Answered {
        let empty = |thread| ResumedThread {
            thread,
            events: Vec::new(),
            position: Position::default(),
            more: false,
            gap: None,
            left: false,
            hidden: false,
            requested: false,
            channel: None,
            reply_threads: Vec::new(),
        };
        let threads: Vec<_> = query.threads.iter().map(|from| from.thread).collect();
        let answer = ResumeAnswer { threads: threads.iter().map(|thread| empty(*thread)).collect(), gaps: Vec::new() };
        Answered { shard, threads, outcome: Ok(answer) }
    }

    fn unavailable((shard, query): (ShardId, ResumeQuery)) -> Answered {
        let threads = query.threads.iter().map(|from| from.thread).collect();
        Answered { shard, threads, outcome: Err(Refusal::new(ErrorCode::Unavailable, "no leader")) }
    }

    #[test]
    fn one_batch_waits_for_the_subscriptions_and_covers_all_shards() {
        let (mut session, mut replay) = behind(32, 4);
        let now = Instant::now();
        replay.admitted(None);
        replay.preparation.start(true, now);
        assert!(!replay.wants_batch(&session, now) && replay.wants_batch(&session, now + SLOW));
        assert_eq!(replay.deadline(), Some(now + SLOW));
        replay.listening(&mut session, Vec::new());
        assert!(replay.wants_batch(&session, now));
        for query in replay.queries(shard_of, &mut session, now) {
            assert!(matches!(replay.queue_state, QueueState::Admitted { is_spent: true, .. }));
            replay.resumed(&mut session, answered(query), now);
            replay.release_turn(now);
        }
        assert!(session.is_caught_up() && session.pending() > 0);
        assert!(matches!(replay.queue_state, QueueState::Idle), "the turn does not wait for the client");
    }

    #[test]
    fn what_is_asked_together_is_bounded() {
        let (mut session, mut replay) = behind(64, 3);
        let now = Instant::now();
        let (mut shards, mut rounds) = (Vec::new(), 0);
        while session.is_behind() {
            let asked = replay.queries(shard_of, &mut session, now);
            assert!((1..=BYTES / SHARD_BYTES).contains(&asked.len()));
            assert!(asked.iter().map(|(_, query)| query.max_bytes as usize).sum::<usize>() <= BYTES);
            assert!(asked.iter().all(|(_, query)| query.max_bytes as usize >= SHARD_BYTES));
            assert!(replay.queries(shard_of, &mut session, now).is_empty(), "before they answered");
            for asked in asked {
                shards.push(asked.0.0);
                replay.resumed(&mut session, answered(asked), now);
            }
            rounds += 1;
        }
        shards.sort_unstable();
        shards.dedup();
        assert_eq!(shards.len(), 64);
        assert!(rounds < 30, "{rounds}");
        assert_eq!(session.next_frame().map(|frame| frame.body), Some(crate::session::FrameBody::CaughtUp));
    }

    #[test]
    fn a_shard_that_does_not_answer_holds_no_other_back_and_fails_once() {
        let (mut session, mut replay) = behind(3, 100);
        let now = Instant::now();
        let mut first = replay.queries(shard_of, &mut session, now);
        let (stuck, others) = (first.remove(0), first);
        for asked in others {
            replay.resumed(&mut session, answered(asked), now);
        }
        let late = now + SLOW;
        assert_eq!(replay.deadline(), Some(late));
        let (mut seen, mut rounds) = (0, 0);
        while session.is_behind() {
            rounds += 1;
            assert!(rounds < 50, "the others are not asked");
            for asked in replay.queries(shard_of, &mut session, late) {
                assert_ne!(asked.0, stuck.0, "it is being asked");
                seen += asked.1.threads.len();
                replay.resumed(&mut session, answered(asked), late);
            }
        }
        assert!(seen >= 100, "{seen}");
        let again = behind(2, 1);
        let (mut other, mut both) = again;
        for asked in both.queries(shard_of, &mut other, now) {
            both.resumed(&mut other, unavailable(asked), now);
        }
        assert_eq!((both.failures, both.parked.len()), (1, 2));
        // All threads of the stuck shard are asked again.
        replay.resumed(&mut session, unavailable(stuck), late);
        replay.retry(&mut session, late + RETRY.max);
        let threads: usize = std::iter::from_fn(|| {
            let asked = replay.queries(shard_of, &mut session, late + RETRY.max);
            let count: usize = asked.iter().map(|(_, query)| query.threads.len()).sum();
            for asked in asked {
                replay.resumed(&mut session, answered(asked), late + RETRY.max);
            }
            (count > 0).then_some(count)
        })
        .sum();
        assert_eq!(threads, 100);
    }

    #[test]
    fn no_turn_is_kept_for_a_shard_that_failed_before_it_answers_again() {
        let (mut session, mut replay) = behind(1, 1);
        let now = Instant::now();
        let mut ask = |answer: fn((ShardId, ResumeQuery)) -> Answered| {
            replay.admitted(None);
            let asked = replay.queries(shard_of, &mut session, now).remove(0);
            replay.release_turn(now);
            let keeps = matches!(replay.queue_state, QueueState::Admitted { .. });
            let thread = asked.1.threads[0].thread;
            replay.resumed(&mut session, answer(asked), now);
            replay.retry(&mut session, now + RETRY.max);
            if !session.is_behind() {
                session.lost(thread);
            }
            keeps
        };
        assert_eq!([ask(unavailable), ask(unavailable), ask(answered), ask(answered)], [true, false, false, true]);
    }
}
