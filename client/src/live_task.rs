//! Background task that keeps a device connected.
//!
//! Owns: connecting to one server after the other, reading, acknowledging, sending again after a break, a fresh token before the
//! old one ends.
//! Must not know: what frames mean to the user.
//! Invariants: while the user's queue is full the socket is not read, and while too many sends wait for their answers no
//! more are taken; a silent connection is given up.

mod attempts;
mod history;
mod supervision;
mod tokens;

use crate::backoff::Backoff;
use crate::error::ClientError;
use crate::frames::{ClientFrame, Hello, Incoming, ServerFrame};
use crate::live::{AckMode, EndReason, Item, LiveConfig, LiveEvent, Taken};
use crate::outbox::{Outbox, Reply, Unsent};
use crate::socket::{CloseReason, FrameDetail, Socket, SocketItem};
use attempts::Attempts;
pub(crate) use history::ConnectionHistory;
use messenger_proto::ids::{MessageId, ThreadId};
use std::sync::Arc;
use std::time::Duration;
pub(crate) use supervision::Supervision;
use supervision::{Probe, Signal, signal, woken};
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

/// Acknowledgements within this time travel as one.
const ACK_DELAY: Duration = Duration::from_millis(20);
/// Silence of this many ping intervals, in halves, ends a connection.
const SILENCE_HALF_INTERVALS: u32 = 5;

pub(super) enum Command {
    Send { thread: ThreadId, message: Unsent, reply: Reply },
    Read { thread: ThreadId, up_to: MessageId },
    Remark(ClientFrame),
}

/// How a connection ended.
enum Over {
    /// Try again.
    Broken(String),
    /// Do not.
    Ended(EndReason),
    /// The user closed it.
    Closed,
}

impl From<CloseReason> for Over {
    fn from(reason: CloseReason) -> Self {
        match reason.code {
            Some(CloseReason::REPLACED) => Self::Ended(EndReason::Replaced),
            Some(CloseReason::POLICY) => Self::Ended(EndReason::Protocol(reason.to_string())),
            _ => Self::Broken(reason.to_string()),
        }
    }
}

pub(super) struct Task {
    config: LiveConfig,
    commands: mpsc::Receiver<Command>,
    events: mpsc::Sender<Item>,
    taken: watch::Receiver<Taken>,
    closing: Arc<Notify>,
    outbox: Outbox,
    backoff: Backoff,
    connection: u64,
    /// Refusals of the token in a row.
    refused_tokens: u32,
    /// The token of the last connection. It is shown once more before there is another, unless a deleted device may come back by
    /// itself: only a token that was issued before the deletion is told of it.
    token: Option<Arc<str>>,
    /// The token that was rejected last, until the source has been asked to replace it.
    stale_token: Option<Arc<str>>,
    /// The earliest time for the next attempt, after a rate limit.
    not_before: Option<Instant>,
    supervision: Option<Arc<Supervision>>,
    /// The history of the current connection.
    history: Arc<ConnectionHistory>,
}

/// What one connection carries along.
struct Connected {
    socket: Socket,
    server: String,
    acked: u64,
    ack_at: Option<Instant>,
    silence: Duration,
    silent_at: Instant,
    parked: Option<Item>,
    /// When the connection is given a fresh token.
    renew_at: Option<Instant>,
    token: Arc<str>,
    probe: Probe,
    attempts: Attempts,
}

impl Task {
    pub(super) fn new(
        config: LiveConfig,
        commands: mpsc::Receiver<Command>,
        events: mpsc::Sender<Item>,
        taken: watch::Receiver<Taken>,
        closing: Arc<Notify>,
        supervision: Option<Arc<Supervision>>,
    ) -> Self {
        let backoff = Backoff::new(config.pause, config.servers.count());
        let (outbox, connection, refused_tokens) = (Outbox::default(), 0, 0);
        Self {
            config,
            commands,
            events,
            taken,
            closing,
            outbox,
            backoff,
            connection,
            refused_tokens,
            token: None,
            stale_token: None,
            not_before: None,
            supervision,
            history: Arc::default(),
        }
    }

    pub(super) async fn run(mut self) {
        loop {
            let at = self.config.servers.favourite();
            let over = match self.connect(at).await {
                Ok(mut connected) => {
                    let over = self.serve(&mut connected).await;
                    if matches!(over, Over::Closed) {
                        self.flush_acks(&mut connected).await;
                        connected.socket.close().await;
                    }
                    over
                }
                Err(over) => over,
            };
            self.outbox.disconnected();
            match over {
                Over::Closed => return self.outbox.fail_all("the connection was closed"),
                Over::Ended(reason) => {
                    self.outbox.fail_all(&reason.to_string());
                    self.tell(LiveEvent::Ended(reason)).await;
                    return;
                }
                Over::Broken(reason) => {
                    self.config.servers.move_on(at);
                    if !self.tell(LiveEvent::Disconnected { reason }).await {
                        return;
                    }
                    let (events, closing) = (self.events.clone(), Arc::clone(&self.closing));
                    tokio::select! {
                        () = self.pause() => {}
                        () = events.closed() => return,
                        () = closing.notified() => return self.outbox.fail_all("the connection was closed"),
                    }
                }
            }
        }
    }

    /// Tells an event, and whether anybody listens. Commands are taken meanwhile: who gives them may be who takes events, and
    /// would wait for this as this waits for them.
    async fn tell(&mut self, event: LiveEvent) -> bool {
        let events = self.events.clone();
        let mut permit = std::pin::pin!(events.reserve());
        loop {
            tokio::select! {
                permit = &mut permit => {
                    return permit.map(|permit| permit.send(Item { event, place: None, detail: FrameDetail::default() })).is_ok();
                }
                Some(command) = self.commands.recv(), if self.outbox.has_room() => self.take(command),
            }
        }
    }

    async fn connect(&mut self, at: usize) -> Result<Connected, Over> {
        let (socket, token) = self.sign_in(at).await?;
        self.connection += 1;
        Ok(Connected {
            socket,
            server: self.config.servers.at(at).to_string(),
            acked: 0,
            ack_at: None,
            silence: self.config.handshake,
            silent_at: Instant::now() + self.config.handshake,
            parked: None,
            renew_at: self.renewal_of(&token),
            token,
            probe: Probe::default(),
            attempts: Attempts::new(),
        })
    }

    /// Waits before the next attempt to connect. Waking ends the backoff, but not the delay that a rate limit requires.
    async fn pause(&mut self) {
        tokio::select! {
            () = sleep(self.backoff.next_random()) => {}
            () = woken(self.supervision.as_deref()) => {}
        }
        if let Some(at) = self.not_before.take() {
            sleep_until(at).await;
        }
    }

    async fn serve(&mut self, connected: &mut Connected) -> Over {
        let mut greeted = false;
        let events = self.events.clone();
        loop {
            if greeted && let Err(over) = self.write_due(connected).await {
                return over;
            }
            let (retry, renewal) = (self.outbox.next_retry(), connected.renew_at);
            // The answer to a probe is not read while a frame is parked.
            let probe = connected.probe.at.filter(|_| greeted && connected.parked.is_none());
            let wake = [connected.ack_at, retry.filter(|_| greeted), renewal.filter(|_| greeted), probe];
            let wake = wake.into_iter().flatten().min();
            tokio::select! {
                (item, detail) = connected.socket.next_detailed(), if connected.parked.is_none() => match item {
                    SocketItem::Closed(reason) if reason.code == Some(CloseReason::UNAUTHENTICATED) => {
                        return self.signed_out(connected, &reason).await;
                    }
                    SocketItem::Closed(reason) => return reason.into(),
                    SocketItem::Frame(incoming) => {
                        connected.silent_at = Instant::now() + connected.silence;
                        connected.probe.heard(self.supervision.as_deref());
                        greeted |= matches!(incoming.frame, ServerFrame::Hello(_));
                        if let Some(supervision) = &self.supervision {
                            // While the queue is full, the socket is not read, so a response would be delayed.
                            let history = (greeted && events.capacity() > 0).then_some(&self.history);
                            connected.attempts.set_accepting(&supervision.socket, history);
                        }
                        if let Err(reason) = self.frame(connected, incoming, detail).await {
                            return reason.into();
                        }
                    }
                },
                permit = events.reserve(), if connected.parked.is_some() => match (permit, connected.parked.take()) {
                    (Ok(permit), Some(item)) => permit.send(item),
                    _ => return Over::Closed,
                },
                command = self.commands.recv(), if self.outbox.has_room() => match command {
                    Some(command) => self.take(command),
                    None => return Over::Closed,
                },
                Some(frame) = connected.attempts.next_frame() => {
                    if let Err(reason) = connected.socket.send_text(frame).await {
                        return reason.into();
                    }
                }
                () = self.closing.notified() => {
                    while let Ok(command) = self.commands.try_recv() {
                        self.take(command);
                    }
                    let _ = self.write_due(connected).await;
                    return Over::Closed;
                }
                changed = self.taken.changed() => match changed {
                    Ok(()) if self.config.acks == AckMode::Auto => {
                        connected.ack_at.get_or_insert_with(|| Instant::now() + ACK_DELAY);
                    }
                    Ok(()) => {}
                    Err(_) => return Over::Closed,
                },
                signal = signal(self.supervision.as_deref()), if greeted => self.signalled(connected, &signal),
                () = until(wake) => {}
                () = sleep_until(connected.silent_at), if connected.parked.is_none() => {
                    return Over::Broken("the server stopped responding".into());
                }
            }
        }
    }

    fn signalled(&mut self, connected: &mut Connected, signal: &Signal) {
        match signal {
            Signal::Wake => connected.probe.hurry(),
            Signal::Expect => connected.probe.expect(),
            Signal::Presence => {
                let status = if self.is_away() { "away" } else { "online" };
                self.outbox.remark(ClientFrame::Presence { status });
            }
        }
    }

    fn is_away(&self) -> bool {
        self.supervision.as_deref().is_some_and(Supervision::is_away)
    }

    fn take(&mut self, command: Command) {
        match command {
            Command::Send { thread, message, reply } => self.outbox.push(thread, message, reply),
            Command::Read { thread, up_to } => self.outbox.read(thread, up_to),
            Command::Remark(frame) => self.outbox.remark(frame),
        }
    }

    async fn write_due(&mut self, connected: &mut Connected) -> Result<(), Over> {
        let now = Instant::now();
        if connected.renew_at.is_some_and(|at| at <= now) {
            self.renew(connected).await?;
        }
        if connected.parked.is_none()
            && let Some(deadline) = connected.probe.take_due(self.supervision.as_deref())
        {
            connected.silent_at = connected.silent_at.min(deadline);
            // The server answers an `auth` frame, and the connection's own token changes nothing.
            connected.socket.send_text(tokens::auth_frame(&connected.token)).await?;
        }
        for frame in self.outbox.due(now) {
            connected.socket.send_text(frame).await?;
        }
        if connected.ack_at.is_some_and(|at| at <= now) {
            connected.ack_at = None;
            self.write_ack(connected).await?;
        }
        Ok(())
    }

    async fn write_ack(&mut self, connected: &mut Connected) -> Result<(), CloseReason> {
        let taken = *self.taken.borrow();
        if taken.connection == self.connection && taken.frame_seq > connected.acked {
            connected.acked = taken.frame_seq;
            connected.socket.send(&ClientFrame::ClientAck { frame_seq: taken.frame_seq }).await?;
        }
        Ok(())
    }

    async fn flush_acks(&mut self, connected: &mut Connected) {
        if self.config.acks == AckMode::Auto {
            // The connection is being left: what cannot be said is replayed next time.
            let _ = self.write_ack(connected).await;
        }
    }

    async fn frame(
        &mut self,
        connected: &mut Connected,
        incoming: Incoming,
        mut detail: FrameDetail,
    ) -> Result<(), CloseReason> {
        let Incoming { frame_seq, frame } = incoming;
        self.follow_history(&frame, &mut detail);
        match frame {
            ServerFrame::Ping => connected.socket.send(&ClientFrame::Pong).await?,
            ServerFrame::Hello(hello) => self.hello(connected, hello),
            // A fresh token was taken.
            ServerFrame::Other(kind) if kind == "authenticated" => {}
            ServerFrame::Sent { request_id, .. } if connected.attempts.contains(&request_id) => {
                connected.attempts.finish(&request_id, Ok(detail.sent));
            }
            ServerFrame::Error { request_id: Some(request_id), problem }
                if connected.attempts.contains(&request_id) =>
            {
                connected.attempts.finish(&request_id, Err(ClientError::Refused(problem)));
            }
            ServerFrame::Sent { request_id, sent } => self.outbox.sent(&request_id, *sent),
            ServerFrame::Error { request_id: Some(request_id), problem } => {
                let pause = self.config.pause;
                self.outbox.refused(&request_id, *problem, Instant::now(), |refusals| {
                    pause.first.saturating_mul(1 << refusals.min(10)).min(pause.ceiling)
                });
            }
            frame => {
                if frame == ServerFrame::CaughtUp {
                    self.backoff.reset();
                }
                let place = Some((self.connection, frame_seq));
                connected.parked = Some(Item { event: LiveEvent::Frame(frame), place, detail });
            }
        }
        Ok(())
    }

    fn hello(&mut self, connected: &mut Connected, hello: Hello) {
        self.refused_tokens = 0;
        if self.is_away() {
            self.signalled(connected, &Signal::Presence);
        }
        let half_interval = Duration::from_millis(500 * hello.ping_interval_s.clamp(1, 600));
        connected.silence = half_interval * SILENCE_HALF_INTERVALS;
        connected.silent_at = Instant::now() + connected.silence;
        let event = LiveEvent::Connected { server: connected.server.clone(), hello };
        connected.parked = Some(Item { event, place: None, detail: FrameDetail::default() });
    }
}

async fn until(at: Option<Instant>) {
    match at {
        Some(at) => sleep_until(at).await,
        None => std::future::pending().await,
    }
}
