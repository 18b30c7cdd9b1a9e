//! ③ Proposer of a group: batches waiting commands into log entries.
//!
//! Owns: the queue of commands at a leader, how they are batched, and the way back of each result.
//! Must not know: what a command does.
//! Invariants: a command is answered exactly once; one that was refused for want of leadership surely had no effect:
//! the core says so only of what it did not append, and anything after that may have one; batches leave in the order their
//! commands came, but for a device's sends that wait together, which are ordered by its numbers; the queue is bounded by
//! count and by bytes; in an idle group, only holdable acknowledgements wait.

mod budget;

pub use self::budget::ProposalBudget;
use super::caller::{Answer, Caller, distribute, settle, stopped};
use super::outcome::{Lost, NotDone, Proposed};
use super::pace::{Advice, Gathering, Pace};
use super::quiescence::Quiescence;
use super::sequence::{self, Place};
use crate::background::Background;
use crate::clock::HybridClock;
use crate::cold::BlockCache;
use crate::forwarded::write_commands;
use crate::send_phase::SendPhase;
use crate::store::Format;
use crate::trace;
use crate::types::{BatchBytes, TypeConfig};
use bytes::Bytes;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::{Command, CommandResult, Op, Retention, TracedCommand};
use messenger_proto::delivery::BATCH_MAX;
use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::limits::PACK_MAX;
use messenger_proto::meta::ClusterState;
use messenger_proto::timeline::HistoryStamp;
use messenger_proto::trace::SpanName;
use messenger_proto::version::Version;
use messenger_proto::wire::Field;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use openraft::type_config::alias::OneshotReceiverOf;
use opentelemetry::trace::SpanKind;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot, watch};
use tokio::time::MissedTickBehavior;

/// Commands that may wait at one group.
const QUEUE: usize = 16 * 1024;
/// How often a batch that can't leave is looked through for those whose callers have given up.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// The most bytes of a batch's time stamp, version and history, with their tags.
const STAMP_MAX: usize = 52;

/// Elements of `CommandBatch::commands`, ready to be concatenated.
enum Encoded {
    /// Encoded on this node. Converting it to [`Bytes`] would cost another allocation.
    Local(Vec<u8>),
    /// A part of another node's call.
    Forwarded(Bytes),
}

impl std::ops::Deref for Encoded {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Local(bytes) => bytes,
            Self::Forwarded(bytes) => bytes,
        }
    }
}

struct Waiting {
    encoded: Encoded,
    place: Option<Place>,
    caller: Caller,
    admitted: OwnedSemaphorePermit,
    /// If it is traced.
    span: Option<SpanName>,
    /// How many of its commands send a message.
    sends: usize,
    is_deferrable: bool,
    is_holdable: bool,
    queued: Instant,
}

/// The handle to a group's proposer; cheap to clone.
#[derive(Debug, Clone)]
pub struct Proposer {
    pub(crate) blocks: BlockCache,
    queue: mpsc::Sender<Waiting>,
    budget: ProposalBudget,
    format: Format,
}

/// The consensus handle that batches are proposed to.
pub type Raft<S> = openraft::Raft<TypeConfig, S>;

impl Proposer {
    /// Starts the proposer of a group on the current runtime; it ends with the last handle.
    #[must_use]
    pub fn spawn<S>(
        raft: Raft<S>,
        clock: HybridClock,
        budget: ProposalBudget,
        format: Format,
        quiescence: Quiescence,
        record: watch::Receiver<Arc<ClusterState>>,
    ) -> Self
    where
        S: openraft::storage::RaftStateMachine<TypeConfig>,
    {
        let (queue, waiting) = mpsc::channel(QUEUE);
        let (in_flight, pace) = (FuturesUnordered::new(), Pace::for_round_trip(quiescence.round_trip()));
        let background = budget.background.clone();
        messenger_erased::spawn(
            Worker { raft, clock, format: format.clone(), waiting, in_flight, pace, quiescence, background, record }
                .run(),
        );
        Self { blocks: BlockCache::default(), queue, budget, format }
    }

    /// Proposes a command and waits until it is applied.
    ///
    /// # Errors
    /// [`Lost`] when the outcome can't be known here.
    pub async fn propose(&self, command: &Command) -> Result<Proposed, Lost> {
        let (answer, answered) = oneshot::channel();
        self.wait(std::slice::from_ref(command), Caller::One(answer), answered).await
    }

    /// Proposes commands together and waits until they are applied, in their order: all of them, or none.
    ///
    /// # Errors
    /// [`Lost`] when the outcome can't be known here.
    pub async fn propose_run(&self, commands: &[Command]) -> Result<Proposed<Vec<CommandResult>>, Lost> {
        let (answer, answered) = oneshot::channel();
        self.wait(commands, Caller::Run(commands.len(), answer), answered).await
    }

    async fn wait<T>(
        &self,
        commands: &[Command],
        caller: Caller,
        answered: oneshot::Receiver<Answer<T>>,
    ) -> Result<Proposed<T>, Lost> {
        let mut encoded = Vec::with_capacity(commands.iter().map(|command| command.op.weight()).sum());
        write_commands(commands, &mut encoded);
        // From the queue to the answer.
        let proposing = trace::child("propose", SpanKind::Internal, Vec::new);
        match self.submit(commands, Encoded::Local(encoded), caller, proposing.as_ref().map(trace::name_of)) {
            Ok(()) => answered.await.map_err(stopped)?,
            Err(not_done) => Ok(not_done.of()),
        }
    }

    /// Queues commands that another node has encoded.
    #[allow(clippy::result_large_err, reason = "the caller responds with it at once")]
    pub(super) fn submit_encoded(&self, commands: &[Command], encoded: Bytes, caller: Caller) -> Result<(), NotDone> {
        self.submit(commands, Encoded::Forwarded(encoded), caller, None)
    }

    #[allow(clippy::result_large_err, reason = "as above")]
    fn submit(
        &self,
        commands: &[Command],
        encoded: Encoded,
        caller: Caller,
        span: Option<SpanName>,
    ) -> Result<(), NotDone> {
        // The sender may have seen a new version before this node, and its commands must follow that version's rules.
        if let Err(error) = commands.iter().try_for_each(|command| self.format.admit(command.in_force())) {
            tracing::error!(%error, "cannot record the cluster version");
            return Err(NotDone::NotLeader(None));
        }
        let bytes = u32::try_from(encoded.len()).unwrap_or(u32::MAX);
        let admitted = self.budget.admit_commands(commands, bytes)?;
        let place = commands.first().and_then(Place::of);
        let sends = commands.iter().filter(|command| matches!(command.op, Op::SendMessage(_))).count();
        let is_deferrable = commands.iter().all(is_deferrable);
        let (is_holdable, queued) = (commands.iter().all(Command::is_holdable), Instant::now());
        let waiting = Waiting { encoded, place, caller, admitted, span, sends, is_deferrable, is_holdable, queued };
        self.queue.try_send(waiting).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => NotDone::Overloaded,
            mpsc::error::TrySendError::Closed(_) => NotDone::NotLeader(None),
        })
    }
}

/// Whether a command can wait for another one. A read marker from REST has a retention, and is not deferred.
fn is_deferrable(command: &Command) -> bool {
    // A full batch of webhook outcomes indicates a backlog, whose next batch waits for this command.
    let settles_few = matches!(&command.op, Op::SettleDeliveries(op) if op.outcomes.len() < BATCH_MAX);
    command.retention == Retention::None && (settles_few || matches!(command.op, Op::Acknowledge(_) | Op::MarkRead(_)))
}

type InFlight = std::pin::Pin<Box<dyn Future<Output = ()> + Send>>;

/// Commands that will be one batch, those of one caller together.
#[derive(Default)]
struct Gathered {
    commands: Vec<Waiting>,
    deferrable: usize,
    bytes: usize,
}

impl Gathered {
    /// Takes one in, unless its caller has given up: what nobody waits for is not worth a place in the log.
    fn push(&mut self, waiting: Waiting) {
        if !waiting.caller.has_left() {
            self.bytes += waiting.encoded.len();
            self.deferrable += usize::from(waiting.is_deferrable);
            self.commands.push(waiting);
        }
    }

    /// Lets go of those whose callers have given up meanwhile: what they take is missing elsewhere.
    fn tidy(&mut self) {
        for waiting in std::mem::take(self).commands {
            self.push(waiting);
        }
    }

    fn is_full(&self) -> bool {
        self.bytes >= PACK_MAX
    }

    fn size(&self) -> Gathering {
        let Self { commands, deferrable, bytes } = self;
        let is_held = commands.iter().all(|waiting| waiting.is_holdable);
        let held_since = commands.first().filter(|_| is_held).map(|oldest| oldest.queued);
        Gathering {
            commands: commands.len() - deferrable,
            deferrable: *deferrable,
            bytes: *bytes,
            held_since,
            is_overloaded: false,
        }
    }

    /// Records how long the sends have waited, and returns their number.
    fn end_queue_phase(&self, now: Instant) -> usize {
        for waiting in &self.commands {
            SendPhase::Queue.record_many(now.saturating_duration_since(waiting.queued), waiting.sends);
        }
        self.commands.iter().map(|waiting| waiting.sends).sum()
    }

    /// The commands strung together behind stamp and version, and whom to answer; without those whose callers left meanwhile.
    fn batch(
        mut self,
        stamp: Millis,
        version: Version,
        history: Option<HistoryStamp>,
    ) -> (Vec<u8>, Vec<Caller>, Vec<OwnedSemaphorePermit>) {
        sequence::by_number(&mut self.commands, |waiting| waiting.place);
        let mut batch = Vec::with_capacity(self.bytes + STAMP_MAX);
        stamp.write(1, &mut batch);
        version.write(3, &mut batch);
        history.write(5, &mut batch);
        let (mut callers, mut admitted) =
            (Vec::with_capacity(self.commands.len()), Vec::with_capacity(self.commands.len()));
        let (mut traced, mut position) = (Vec::new(), 0);
        for waiting in self.commands.into_iter().filter(|waiting| !waiting.caller.has_left()) {
            batch.extend_from_slice(&waiting.encoded);
            let next = position + waiting.caller.commands() as u32;
            if let Some(span) = waiting.span {
                traced.extend((position..next).map(|position| TracedCommand { position, span: span.clone() }));
            }
            position = next;
            callers.push(waiting.caller);
            admitted.push(waiting.admitted);
        }
        (trace::prefix(batch, &traced), callers, admitted)
    }

    fn settle(self, outcome: impl Fn() -> Result<NotDone, Lost>) {
        settle(self.commands.into_iter().map(|waiting| waiting.caller), outcome);
    }
}

struct Worker<S: openraft::storage::RaftStateMachine<TypeConfig>> {
    raft: Raft<S>,
    clock: HybridClock,
    format: Format,
    waiting: mpsc::Receiver<Waiting>,
    in_flight: FuturesUnordered<InFlight>,
    pace: Pace,
    quiescence: Quiescence,
    background: Background,
    record: watch::Receiver<Arc<ClusterState>>,
}

impl<S: openraft::storage::RaftStateMachine<TypeConfig>> Worker<S> {
    async fn run(mut self) {
        let mut gathered = Gathered::default();
        let mut role = self.raft.server_metrics();
        let mut patience = pin!(tokio::time::sleep(Duration::ZERO));
        let mut look = tokio::time::interval(LOOK_EVERY);
        look.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut waits = false;
        loop {
            let mut is_answered = false;
            tokio::select! {
                Some(()) = self.in_flight.next() => is_answered = true,
                () = &mut patience, if waits => {}
                // A group without a majority answers nobody, and must not take up the room of all others.
                _ = look.tick(), if !gathered.commands.is_empty() => gathered.tidy(),
                // What was gathered behind a batch that is stuck must not wait for it once another node leads.
                changed = role.changed() => if changed.is_err() { break },
                first = self.waiting.recv(), if !gathered.is_full() => {
                    let Some(first) = first else { break };
                    gathered.push(first);
                }
            }
            while !gathered.is_full()
                && let Ok(next) = self.waiting.try_recv()
            {
                gathered.push(next);
            }
            if is_answered {
                self.pace.answered(gathered.size().commands, Instant::now());
            }
            let next = Gathering { is_overloaded: self.background.is_overloaded(), ..gathered.size() };
            let advice = self.pace.advise(next, Instant::now());
            waits = false;
            if let Advice::WaitUntil(until) = advice {
                if patience.deadline() != until.into() {
                    patience.as_mut().reset(until.into());
                }
                waits = true;
            }
            if advice == Advice::Go || (!gathered.commands.is_empty() && !role.borrow_watched().state.is_leader()) {
                self.propose(std::mem::take(&mut gathered)).await;
            }
        }
        // Nobody is left who could be answered late, or the core has ended and took none of these.
        gathered.settle(|| Ok(NotDone::NotLeader(None)));
        while self.in_flight.next().await.is_some() {}
    }

    /// Whether nobody else could lead.
    fn is_alone(&self) -> bool {
        self.raft.server_metrics().borrow_watched().membership_config.voter_ids().count() == 1
    }

    /// Hands a batch to consensus.
    async fn propose(&mut self, gathered: Gathered) {
        let this = *self.raft.node_id();
        if !self.raft.is_leader() {
            let leader = self.raft.current_leader().await;
            return gathered.settle(|| Ok(not_leader(leader, this)));
        }
        let by_wall = bug_injection::is(Bug::IdsGoBack) || bug_injection::is(Bug::IdsCollide);
        let stamp = if by_wall { Some(self.clock.wall()) } else { self.clock.stamp() };
        let stamp = stamp.or_else(|| if self.is_alone() { self.clock.carried_on_from_last_stamp() } else { None });
        let Some(stamp) = stamp else {
            // Whoever is next has a clock that others share; this node is about to hand over.
            return gathered.settle(|| Ok(not_leader(None, this)));
        };
        let proposed = Instant::now();
        let (sends, size) = (gathered.end_queue_phase(proposed), gathered.size());
        let waits = gathered.commands.iter().map(|it| (proposed.saturating_duration_since(it.queued), it.sends));
        self.background.record_sends(waits, self.quiescence.round_trip());
        let history = self.record.borrow().history_stamp();
        let (batch, callers, admitted) = gathered.batch(stamp, self.format.in_force(), history);
        if callers.is_empty() {
            return;
        }
        self.quiescence.wake();
        let (responder, done) = ProgressResponder::complete_only();
        match self.raft.client_write_ff(BatchBytes(batch.into()), Some(responder)).await {
            Ok(()) => {
                self.pace.left(size.commands, proposed);
                self.in_flight.push(Box::pin(finish(done, callers, admitted, this, (sends, proposed))));
            }
            Err(fatal) => settle(callers, || Err(Lost(fatal.to_string()))),
        }
    }
}

async fn finish(
    done: OneshotReceiverOf<TypeConfig, ClientWriteResult<TypeConfig>>,
    callers: Vec<Caller>,
    _admitted: Vec<OwnedSemaphorePermit>,
    this: u64,
    (sends, proposed): (usize, Instant),
) {
    match done.await {
        Ok(Ok(response)) => {
            SendPhase::Commit.record_many(proposed.elapsed(), sends);
            distribute(callers, response.data.0);
        }
        // Said before anything is appended, and never after.
        Ok(Err(ClientWriteError::ForwardToLeader(forward))) => {
            settle(callers, || Ok(not_leader(forward.leader_id, this)));
        }
        // Leadership went while the entry was in flight (`LogEntryDiscarded`): another leader may have committed it.
        Ok(Err(other)) => settle(callers, || Err(Lost(other.to_string()))),
        Err(_) => settle(callers, || Err(Lost("the group stopped".into()))),
    }
}

/// A leader that is about to go, or whose lease ran out, may still name itself: that helps nobody.
fn not_leader(leader: Option<u64>, this: u64) -> NotDone {
    NotDone::NotLeader(leader.filter(|leader| *leader != this).map(NodeId))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::disk_pressure::Limit;
    use crate::group::pace::HOLD_MAX;
    use messenger_proto::command::Acknowledge;
    use messenger_proto::request::CommandHeader;

    fn waiting(budget: &ProposalBudget, bytes: usize) -> (Waiting, oneshot::Receiver<Result<Proposed, Lost>>) {
        let (answer, answered) = oneshot::channel();
        (
            Waiting {
                encoded: Encoded::Local(vec![7; bytes]),
                place: None,
                is_deferrable: false,
                is_holdable: false,
                caller: Caller::One(answer),
                admitted: budget.admit(bytes as u32).unwrap(),
                span: None,
                sends: 0,
                queued: Instant::now(),
            },
            answered,
        )
    }

    /// Adds a command whose encoding is the byte `tag`. It stays until the result is dropped.
    fn add(gathered: &mut Gathered, command: &Command, tag: u8, queued: Instant) -> impl Sized + use<> {
        let (waiting, answered) = waiting(&ProposalBudget::new(1), 1);
        let (is_deferrable, is_holdable) = (is_deferrable(command), command.is_holdable());
        gathered.push(Waiting { encoded: Encoded::Local(vec![tag]), is_deferrable, is_holdable, queued, ..waiting });
        answered
    }

    fn acknowledge(header: CommandHeader) -> Command {
        header.with(Acknowledge { items: Vec::new() })
    }

    #[test]
    fn held_acknowledgements_are_proposed_alone_at_the_bound_of_the_oldest() {
        let (pace, mut gathered, start) = (Pace::default(), Gathered::default(), Instant::now());
        let (held, later, bound) = (acknowledge(CommandHeader::HOLDABLE), start + HOLD_MAX / 2, start + HOLD_MAX);
        let _callers = [add(&mut gathered, &held, 1, start), add(&mut gathered, &held, 2, later)];
        gathered.tidy();
        assert_eq!(pace.advise(gathered.size(), later), Advice::WaitUntil(bound));
        assert_eq!(pace.advise(gathered.size(), bound), Advice::Go);
    }

    #[test]
    fn held_acknowledgements_share_the_entry_of_the_next_command_without_delaying_it() {
        use messenger_proto::cold::RecallBlocks;
        let recall = || RecallBlocks { blocks: Vec::new(), is_awaited: false };
        // An ordinary command, one whose body hash equals the marker, and acknowledgements that a request waits for.
        let others = [
            CommandHeader::INTERNAL.with(recall()),
            CommandHeader::HOLDABLE.with(recall()),
            acknowledge(CommandHeader::INTERNAL),
        ];
        for other in others {
            let (pace, mut gathered, now) = (Pace::default(), Gathered::default(), Instant::now());
            let _held = add(&mut gathered, &acknowledge(CommandHeader::HOLDABLE), 1, now);
            assert_eq!(pace.advise(gathered.size(), now), Advice::WaitUntil(now + HOLD_MAX));
            let _other = add(&mut gathered, &other, 2, now);
            assert_eq!(pace.advise(gathered.size(), now), Advice::Go, "{other:?}");
            let _behind = add(&mut gathered, &acknowledge(CommandHeader::HOLDABLE), 3, now);
            assert_eq!(pace.advise(gathered.size(), now), Advice::Go, "{other:?}");
            let (batch, ..) = gathered.batch(Millis(1), Version::FIRST, None);
            assert_eq!(batch[gathered_batch_of_nothing().len()..], [1, 2, 3]);
        }
    }

    #[test]
    fn commands_whose_callers_left_are_not_batched() {
        let budget = ProposalBudget::new(100);
        let mut gathered = Gathered::default();
        let (stays, _answer) = waiting(&budget, 3);
        let (leaves_later, late) = waiting(&budget, 5);
        let (has_left, left) = waiting(&budget, 9);
        drop(left);
        for each in [stays, leaves_later, has_left] {
            gathered.push(each);
        }
        assert_eq!((gathered.commands.len(), gathered.bytes), (2, 8));
        let (impatient, gone) = waiting(&budget, 80);
        gathered.push(impatient);
        assert!(budget.admit(20).is_err());
        drop(gone);
        gathered.tidy();
        assert_eq!((gathered.commands.len(), gathered.bytes), (2, 8));
        assert!(budget.admit(20).is_ok(), "there is room again while these wait");
        drop(late);
        let stamp = Millis(1);
        let mut expected = Vec::new();
        stamp.write(1, &mut expected);
        expected.extend([7; 3]);
        let (batch, answers, admitted) = gathered.batch(stamp, Version::FIRST, None);
        assert_eq!((&batch, answers.len(), admitted.len()), (&expected, 1, 1));
        drop(admitted);
        assert!(budget.admit(100).is_ok(), "what was left out is not counted any more");
    }

    #[test]
    fn a_node_that_is_short_of_disk_offloads_but_does_not_recall() {
        use messenger_proto::cold::{CommitBlocks, RecallBlocks, SegmentId};
        let budget = ProposalBudget::new(100);
        budget.shed(Some(Limit::Disk));
        let admits = |op: Op| budget.admit_commands(&[CommandHeader::INTERNAL.with(op)], 1).is_ok();
        assert!(admits(CommitBlocks { segment: SegmentId(1), blocks: Vec::new(), is_last: true, part: None }.into()));
        assert!(!admits(RecallBlocks { blocks: Vec::new(), is_awaited: false }.into()));
    }

    #[test]
    fn nothing_is_admitted_while_storage_is_at_its_limits() {
        let budget = ProposalBudget::new(100);
        for (limit, refused) in [(Limit::Disk, NotDone::ShortOfDisk), (Limit::Writes, NotDone::Overloaded)] {
            budget.shed(Some(limit));
            assert_eq!(budget.clone().admit(1).err(), Some(refused));
        }
        budget.shed(None);
        assert!(budget.admit(100).is_ok() && budget.admit(101).is_err());
    }

    #[test]
    fn a_device_s_sends_that_wait_together_leave_in_order_of_their_numbers() {
        let budget = ProposalBudget::new(1 << 20);
        let mut gathered = Gathered::default();
        let mut answers = Vec::new();
        for number in [3_u8, 1, 2] {
            let (mut waiting, answered) = waiting(&budget, 1);
            waiting.encoded = Encoded::Local(vec![number]);
            waiting.place = Some(Place::of_number(number.into()));
            gathered.push(waiting);
            answers.push(answered);
        }
        let stamp_bytes = gathered_batch_of_nothing().len();
        let (batch, ..) = gathered.batch(Millis(1), Version::FIRST, None);
        assert_eq!(batch[stamp_bytes..], [1, 2, 3]);
    }

    fn gathered_batch_of_nothing() -> Vec<u8> {
        Gathered::default().batch(Millis(1), Version::FIRST, None).0
    }
}
