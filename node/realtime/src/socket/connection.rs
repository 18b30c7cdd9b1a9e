//! Event loop of an authenticated connection.
//!
//! Owns: the loop that carries mail and answers to the socket and client frames to what they ask for.
//! Must not know: how a WebSocket is spoken, what a session tells whom, how shards are found.
//! Invariants: one task; mail is taken and storage asked only when the socket took everything before, so a slow reader
//! holds no more than a mailbox and a batch; frames leave in the order of their numbers.

mod appends;
mod frames;
mod greeting;
mod recorded;
mod renewal;
mod requests;
mod standing;
mod watching;

use super::hints::Hints;
use super::notices::Told;
use super::pace::Pace;
use super::replay::Replay;
use super::resumption::Resumption;
use super::sends::Sends;
use super::timers::{Due, Timers};
use super::transport::Transport;
use super::typists::Typists;
use super::watched::Watched;
use super::wire::{BURST, Close, Heard, WireEvent};
use super::work::{Done, Work};
use crate::mailbox::{CloseReason, Mail, Mailbox, Owner, Proof};
use crate::registry::next_connection_id;
use crate::session::Session;
use crate::{Realtime, encode};
use futures_util::{FutureExt, StreamExt};
use messenger_base::auth::Identity;
use messenger_base::metric_names as names;
use messenger_proto::ids::{ConnectionId, MessageId};
use messenger_proto::rpc::RegisterConnection;
use messenger_raft::trace;
use messenger_router::Topic;
use messenger_service::devices::history::Reload;
use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Answers that wait to be sent beyond which the socket is not read. What a replay brings is bounded by itself, and is to be
/// acknowledged meanwhile.
const ANSWERS_MAX: usize = 256;
/// Bytes of them beyond which it is not, either; the last may be longer.
const ANSWER_BYTES_MAX: usize = 256 * 1024;
/// Futures under way beyond which the socket is not read.
const WORK_MAX: usize = 128;
/// The entries that an empty queue keeps after the replay and after a ping, so that occasional messages need no allocation.
const IDLE_SPARE: usize = 4;

pub(super) struct Connection {
    node: Realtime,
    identity: Arc<Identity>,
    /// Where the client is.
    address: Option<IpAddr>,
    id: ConnectionId,
    mailbox: Arc<Mailbox>,
    session: Session,
    replay: Replay,
    pub(super) resumption: Resumption,
    wire: Transport,
    work: Work,
    sends: Sends,
    appends: appends::Appends,
    timers: Timers,
    hints: Hints,
    /// Set if the client has connected with `activity=watched`.
    watched: Option<Box<Watched>>,
    typists: Typists,
    told: Told,
    pace: Pace,
    /// Until when mail waits for more.
    held: Option<Instant>,
    /// Tokens that were given after the first.
    renewals: u32,
    /// Which of them the connection has.
    renewed: u32,
    tally: frames::Tally,
    last_strike: Instant,
    /// The node's lapses when it was last made sure that the device may go on.
    lapses: u64,
    is_replay_trimmed: bool,
}

#[allow(clippy::large_enum_variant)] // one at a time, and never kept
enum Step {
    Wire(WireEvent),
    Done(Done),
    Mail,
    Time,
}

/// When a connection with this token must end.
fn expiry(node: &Realtime, identity: &Identity) -> Instant {
    let left = identity.valid_until().0.saturating_sub(node.now().0);
    // A year is as good as for ever, and always fits.
    Instant::now() + Duration::from_millis(left.min(365 * 24 * 3600 * 1000))
}

/// The connection is over: close it like this, or the peer is gone.
struct Over(Option<Close>);

impl Connection {
    pub(super) fn new(
        node: Realtime,
        identity: Arc<Identity>,
        address: Option<IpAddr>,
        last_seen: Option<MessageId>,
        wire: Transport,
    ) -> Self {
        let now = Instant::now();
        let (user, device) = (identity.user.clone(), identity.device.clone());
        let expires = expiry(&node, &identity);
        Self {
            id: next_connection_id(),
            mailbox: Arc::new(Mailbox::of(Owner { user: user.clone(), device: device.clone() }, Proof::of(&identity))),
            session: Session::new(user.clone(), device.clone()),
            replay: Replay::new(user, device, last_seen, node.unavailable().clone()),
            resumption: Resumption::default(),
            wire,
            work: Work::new(),
            sends: Sends::default(),
            appends: appends::Appends::default(),
            timers: Timers::new(now, expires, node.tuning()).aligned(node.tuning()),
            hints: Hints::default(),
            watched: None,
            typists: Typists::default(),
            told: Told::default(),
            pace: Pace::new(now),
            held: None,
            renewals: 0,
            renewed: 0,
            tally: frames::Tally::default(),
            last_strike: now,
            lapses: 0,
            is_replay_trimmed: false,
            address,
            identity,
            node,
        }
    }

    /// Serves the connection to its end. In its box: a future that owns what it works on has room for it more than once.
    pub(super) async fn run(mut self: Box<Self>, reload: Option<Reload>) {
        self.open(reload);
        let Over(close) = self.serve().await;
        // Others wait for its turn to read storage, and the peer may take its time to close.
        self.replay.end();
        self.work.clear();
        let registered = self.node.registrations().closing(self.id);
        if let Some(close) = close {
            metrics::counter!(names::SOCKETS_CLOSED, names::CODE => close.code.to_string()).increment(1);
        }
        self.wire.close(close, self.node.tuning().close).await;
        let node = self.node.clone();
        drop(self);
        if let Some(session) = registered {
            // In a box of its own, for which an idle connection needs no room.
            Box::pin(node.registrations().closed(session)).await;
        }
    }

    fn open(&mut self, reload: Option<Reload>) {
        self.send_hello(reload);
        let registration = RegisterConnection {
            user: self.identity.user.clone(),
            device: self.identity.device.clone(),
            connection: self.id,
            node: self.node.id(),
            opened_at: self.node.now(),
            away: false,
            settled: false,
        };
        let connection = self.id;
        self.node.registrations().opened(registration, &self.mailbox);
        // Either a drain finds it there, or it finds the drain.
        self.node.close_if_dismissing(&self.mailbox);
        // The same with keys that are replaced.
        if !self.node.bearers().believes(self.identity.signed_by) {
            self.mailbox.close(CloseReason::Disowned);
        }
        let (node, mailbox) = (self.node.clone(), Arc::clone(&self.mailbox));
        let topics = vec![Topic::User(self.identity.user.clone())];
        // Neither waits for a turn: both are sent in batches, and the events of the user's topic are not replayed.
        self.work.push(Box::pin(async move {
            tokio::join!(node.registrations().register(connection), node.hub().listen(topics, &mailbox));
            Done::Registered
        }));
    }

    async fn serve(&mut self) -> Over {
        let mut timer = std::pin::pin!(tokio::time::sleep_until(self.deadline().into()));
        loop {
            if let Err(over) = self.advance() {
                return over;
            }
            let deadline = self.deadline().into();
            if timer.deadline() != deadline {
                timer.as_mut().reset(deadline);
            }
            let listen = self.listens();
            let Self { wire, work, mailbox, held, .. } = self;
            // The socket first: only one that was just offered its bytes, and took none, stands still.
            let step = tokio::select! {
                biased;
                event = poll_fn(|cx| wire.poll(cx, listen)) => Step::Wire(event),
                Some(done) = work.next() => Step::Done(done),
                () = mailbox.woken(), if held.is_none() => Step::Mail,
                () = timer.as_mut() => Step::Time,
            };
            if self.held.is_some() {
                // Whatever woke it meanwhile is looked at now.
                let _ = self.mailbox.woken().now_or_never();
            }
            if let Err(over) = self.assure().await {
                return over;
            }
            let outcome = match step {
                // It is about to be closed: nothing is taken from it any more.
                Step::Wire(WireEvent::Heard(Heard::Text(_))) if self.mailbox.closing().is_some() => Ok(()),
                Step::Wire(WireEvent::Heard(heard)) => self.hear(heard).await,
                Step::Done(done) => {
                    self.done(done);
                    Ok(())
                }
                Step::Wire(WireEvent::Flushed) | Step::Mail | Step::Time => Ok(()),
            };
            if let Err(over) = outcome {
                return over;
            }
        }
    }

    fn deadline(&self) -> Instant {
        let timers = self.timers.deadline(self.node.tuning());
        let others = [self.replay.deadline(), self.held];
        others.into_iter().flatten().fold(timers, Instant::min)
    }

    /// When what the client asks for now must have ended.
    fn until(&self) -> tokio::time::Instant {
        tokio::time::Instant::now() + self.node.tuning().request
    }

    fn listens(&self) -> bool {
        let answers = self.session.answers();
        let is_behind = answers.frames >= ANSWERS_MAX || answers.bytes >= ANSWER_BYTES_MAX;
        self.sends.has_room() && self.appends.has_room() && self.work.len() < WORK_MAX && !is_behind
    }

    /// Does everything that can be done without waiting.
    fn advance(&mut self) -> Result<(), Over> {
        match self.mailbox.closing() {
            Some(CloseReason::Replaced) => return Err(Over(Some(Close::REPLACED))),
            Some(CloseReason::Draining) => return Err(Over(Some(Close::DRAINING))),
            Some(CloseReason::CutOff) => return Err(Over(Some(Close::CUT_OFF))),
            Some(CloseReason::Rewound) => return Err(Over(Some(Close::REWOUND))),
            Some(CloseReason::Disowned) => return Err(Over(Some(Close::UNAUTHENTICATED))),
            Some(CloseReason::Revoked) => {
                self.node.revocations().forget(&self.identity.user, &self.identity.device);
                return Err(Over(Some(Close::REVOKED)));
            }
            Some(CloseReason::Suspended) => {
                self.node.revocations().forget(&self.identity.user, &self.identity.device);
                return Err(Over(Some(Close::SUSPENDED)));
            }
            Some(CloseReason::Deleted) => {
                self.node.revocations().forget(&self.identity.user, &self.identity.device);
                return Err(Over(Some(Close::DELETED)));
            }
            None => {}
        }
        self.begin_sends();
        let now = Instant::now();
        self.replay.retry(&mut self.session, now);
        self.send_out();
        self.check_watched();
        let idle = self.wire.is_clear() && self.session.pending() == 0;
        self.replay.start(&self.node, &mut self.session, &self.mailbox, &self.hints.prefetch, idle, &mut self.work);
        if self.session.is_caught_up()
            && self.wire.wants_presence()
            && let Some(greeting) = self.hints.begin_greeting()
        {
            self.greet(greeting, self.presence_threads());
        }
        self.greet_watched();
        self.publish_deferred_typing();
        if let Some(greeting) = self.hints.begin_completion() {
            self.complete_greeting(greeting);
        }
        if idle && !self.is_replay_trimmed && self.session.is_caught_up() && self.work.is_empty() {
            self.is_replay_trimmed = true;
            self.trim();
        }
        if !self.wire.is_duplex() {
            self.timers.pong(now);
        }
        self.timers.progress(now, self.wire.is_clear(), self.wire.written());
        match self.timers.due(now, self.node.tuning()) {
            Due::Nothing => Ok(()),
            Due::Close(close) => Err(Over(Some(close))),
            Due::Ping => {
                self.trim();
                self.session.push(encode::ping());
                self.send_out();
                Ok(())
            }
        }
    }

    fn trim(&mut self) {
        self.session.trim(IDLE_SPARE);
        self.mailbox.trim(IDLE_SPARE);
        self.wire.trim();
    }

    /// Hands frames to the socket as long as it takes them, and mail to the session as long as frames are short.
    fn send_out(&mut self) {
        self.held = None;
        if !self.wire.is_clear() {
            return;
        }
        let (mut handed, mut telling, mut took_mail, now) = (0, None, false, Instant::now());
        while handed < BURST {
            if let Some(mut frame) = self.session.next_frame() {
                self.resumption.complete(&self.node, &mut frame);
                handed += self.wire.send(&frame, &mut self.session);
                if let Some(stop) = self.typists.stopped_by(&frame.body, now) {
                    self.session.push(stop);
                }
                continue;
            }
            // What came of the last mail is with the socket.
            drop(telling.take());
            // What is written anyway takes mail along.
            if handed == 0
                && let Some(until) = self.pace.holds(now)
            {
                self.held = Some(until);
                break;
            }
            if let Some(losses) = self.mailbox.take_losses() {
                self.replay.make_good(&self.node, &mut self.session, &losses);
            }
            let mail = self.mailbox.pop();
            took_mail |= mail.is_some();
            match mail {
                Some(Mail::Event(event)) => {
                    telling = event.span.as_ref().map(|cause| trace::under(cause, "deliver", vec![]));
                    self.session.live(&event);
                }
                Some(Mail::Chunk(chunk)) => self.session.chunk(&chunk),
                Some(Mail::Late(late)) => self.session.late(&late),
                Some(Mail::Read(read)) => self.session.own_read(&read),
                // The thread list will include this change, and no thread may be followed before the blocks are read.
                Some(Mail::Index(_)) if self.replay.is_queued() => {}
                Some(Mail::Index(event)) if event.present => self.session.joined(event.thread, event.source_seq),
                Some(Mail::Index(event)) => self.session.left(event.thread, event.source_seq),
                Some(
                    mail @ (Mail::Device(_)
                    | Mail::Low(_)
                    | Mail::Suspension(_)
                    | Mail::Member(_)
                    | Mail::Profile(_)
                    | Mail::ReplyThread(_)
                    | Mail::Changed(_)
                    | Mail::Direct(_)
                    | Mail::Asset(_)),
                ) => {
                    if let Some(frame) = self.told.frame(&mail, &self.identity) {
                        self.session.push(frame);
                    }
                }
                None => match self.mailbox.pop_ephemeral() {
                    Some(frame) => {
                        took_mail = true;
                        if let Some(frame) = self.hints.take(frame)
                            && self.session.show(&frame)
                        {
                            self.typists.note(&frame, now);
                        }
                    }
                    None => break,
                },
            }
        }
        if took_mail && handed > 0 {
            self.pace.wrote(now, handed >= BURST);
        }
    }

    fn done(&mut self, done: Done) {
        let now = Instant::now();
        match done {
            Done::Probed => self.replay.gaps.is_probing = false,
            Done::Registered | Done::Noted { outcome: Ok(()), .. } => {}
            Done::Indexed(state) => self.indexed(state, now),
            Done::Listed => self.session.hold_caught_up(false),
            Done::Checked(threads) => self.checked(threads),
            Done::Listening(threads) => self.replay.listening(&mut self.session, threads),
            Done::Turn(turn) => self.replay.admitted(Some(turn)),
            Done::Resumed(answered, contacts) => {
                self.hints.prefetch.add(contacts);
                self.replay.resumed(&mut self.session, answered, now);
            }
            Done::Greeted(greeting, found) => self.hints.greet(&mut self.session, greeting, found),
            Done::Completed(greeting, found) => self.hints.complete(&mut self.session, greeting, &found),
            Done::Noted { request_id, outcome: Err(error) } => self.refuse(&request_id, &error),
            Done::Renewed { request_id, number, outcome } => self.renewed(&request_id, number, outcome),
            Done::Appended { at, request_ids, outcome } => self.appended(at, &request_ids, outcome),
            Done::Sent { thread, bytes, request_ids, outcomes, admitted } => {
                self.sends.ended(thread, outcomes.len(), bytes);
                self.sends.adapt(admitted);
                for (request_id, outcome) in request_ids.iter().zip(outcomes) {
                    self.answer_send(request_id, outcome);
                }
            }
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let Self { node, identity, mailbox, session, .. } = self;
        node.acks().hasten(&identity.user, &identity.device, session.known());
        let threads = session.take_heard().into_iter().map(Topic::Thread);
        node.hub().release(threads.chain([Topic::User(identity.user.clone())]), mailbox);
    }
}
