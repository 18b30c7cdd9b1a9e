//! Handle of a device's realtime connection, which survives reconnects.
//!
//! Owns: the handle: events out, sends and read marks in, what was taken.
//! Must not know: how the connection is kept up; see the task beside it.
//! Invariants: a frame counts as taken when the next one is asked for, and only then is it acknowledged; a message id
//! is given once.

use crate::address::Servers;
use crate::backoff::Pause;
use crate::call::Sender;
use crate::dedupe::Seen;
use crate::error::{ClientError, Problem};
use crate::frames::{ClientFrame, Hello, ServerFrame};
use crate::live_task::{Command, Supervision, Task};
use crate::model::{Draft, Message, Readers, Sent};
use crate::outbox::Unsent;
use crate::readable::{Readable, TextDraft};
use crate::socket::FrameDetail;
use crate::token::TokenSource;
use messenger_proto::asset::AssetId;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, MessageId, ThreadId};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout, timeout_at};

/// Frames that wait for the user at most; beyond, the socket is not read.
const EVENTS_MAX: usize = 256;
/// Commands that wait for the task at most.
pub(super) const COMMANDS_MAX: usize = 256;
/// Message ids remembered against repeats.
const SEEN_MAX: usize = 65_536;

/// Whether a [`Live`] connection acknowledges frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AckMode {
    /// A frame is acknowledged when the application requests the next event or calls [`Live::close`].
    Auto,
    /// Frames are never acknowledged. This is intended for tests of replay.
    Never,
}

/// The settings of a [`Live`] connection.
#[derive(Debug, Clone)]
pub struct LiveConfig {
    /// One or more nodes of the same cluster.
    pub servers: Servers,
    /// The source of the bearer tokens that authenticate the connection.
    pub token: TokenSource,
    /// The device to connect as. It must be the device that the tokens were issued for.
    pub device: DeviceId,
    /// Whether frames are acknowledged. Default: [`AckMode::Auto`].
    pub acks: AckMode,
    /// The last message that an earlier run processed. If later messages were already acknowledged, the server replays
    /// them too. Default: `None`, which replays only unacknowledged events.
    pub last_seen: Option<MessageId>,
    /// The timeout for opening a connection. Default: 5 s.
    pub handshake: Duration,
    /// The timeout of a send, including its retries. With `None`, a send waits until the connection ends permanently.
    /// Default: 30 s.
    pub send_deadline: Option<Duration>,
    /// The delay between reconnects and between retries of a send.
    pub pause: Pause,
}

impl LiveConfig {
    /// Creates a configuration with the default settings.
    #[must_use]
    pub fn new(servers: Servers, token: TokenSource, device: DeviceId) -> Self {
        Self {
            servers,
            token,
            device,
            acks: AckMode::Auto,
            last_seen: None,
            handshake: Duration::from_secs(5),
            send_deadline: Some(Duration::from_secs(30)),
            pause: Pause::default(),
        }
    }
}

/// Why a [`Live`] connection ended permanently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndReason {
    /// The same device connected elsewhere.
    Replaced,
    /// The server rejected the token, or the token source failed to provide one.
    Unauthenticated(String),
    /// The server rejected the connection with another error that is not retryable.
    Refused(Box<Problem>),
    /// The server closed the connection because of a protocol violation.
    Protocol(String),
}

impl EndReason {
    /// Whether the device was deleted. The user must then sign in again to obtain a new token.
    #[must_use]
    pub fn is_deletion(&self) -> bool {
        let named = format!("({})", ErrorCode::DeviceRevoked.as_str());
        matches!(self, Self::Unauthenticated(detail) if detail.contains(&named))
    }
}

impl fmt::Display for EndReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Replaced => f.write_str("this device connected elsewhere"),
            Self::Unauthenticated(detail) => write!(f, "the token was rejected: {detail}"),
            Self::Refused(problem) => problem.fmt(f),
            Self::Protocol(detail) => f.write_str(detail),
        }
    }
}

/// An event of a [`Live`] connection.
#[derive(Debug, Clone, PartialEq)]
pub enum LiveEvent {
    /// The connection was established or re-established.
    Connected {
        /// The URL of the server.
        server: String,
        /// The server's `hello` frame.
        hello: Hello,
    },
    /// The connection was lost or an attempt to connect failed. The client reconnects automatically.
    Disconnected {
        /// A description of the failure.
        reason: String,
    },
    /// A frame from the server. `ping`, `hello` and responses to sends are handled internally and not reported.
    Frame(ServerFrame),
    /// The connection ended permanently. This is the last event.
    Ended(EndReason),
}

/// What travels from the task to the handle.
pub(super) struct Item {
    pub(super) event: LiveEvent,
    /// Connection and frame number; `None` for what is no frame.
    pub(super) place: Option<(u64, u64)>,
    pub(super) detail: FrameDetail,
}

/// What the user has taken.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Taken {
    pub(super) connection: u64,
    pub(super) frame_seq: u64,
    pub(super) last_seen: Option<MessageId>,
}

/// A realtime connection that reconnects automatically, acknowledges frames and drops duplicate messages.
///
/// Dropping it closes the socket. Call [`Live::close`] instead to acknowledge the last event first.
///
/// # Examples
///
/// ```no_run
/// use messenger_client::{Live, LiveConfig, LiveEvent, ServerFrame, Servers, TokenSource};
///
/// # async fn example(token: &str) -> Result<(), Box<dyn std::error::Error>> {
/// let servers = Servers::new(vec!["https://chat.example".parse()?])?;
/// let mut live = Live::connect(LiveConfig::new(servers, TokenSource::fixed(token), "laptop".parse()?));
/// while let Some(event) = live.next().await {
///     match event {
///         // Store the message here, because the next call to `next` acknowledges it.
///         LiveEvent::Frame(ServerFrame::Message(message)) => println!("message from {}", message.sender_id),
///         LiveEvent::Ended(reason) => eprintln!("the connection ended: {reason}"),
///         _ => {}
///     }
/// }
/// # Ok(())
/// # }
/// ```
pub struct Live {
    sender: LiveSender,
    events: mpsc::Receiver<Item>,
    taken: watch::Sender<Taken>,
    given: Option<(u64, u64, Option<MessageId>)>,
    seen: Seen,
    closing: Arc<Notify>,
    task: JoinHandle<()>,
}

/// A handle that sends messages through a [`Live`] connection. Clones are cheap.
#[derive(Clone)]
pub struct LiveSender {
    commands: mpsc::Sender<Command>,
    deadline: Option<Duration>,
}

impl Live {
    /// Starts connecting in the background. It must be called within a Tokio runtime.
    #[must_use]
    pub fn connect(config: LiveConfig) -> Self {
        Self::start(config, None)
    }

    /// The same, and with `supervision` the connection is also probed and can be woken.
    pub(crate) fn start(config: LiveConfig, supervision: Option<Arc<Supervision>>) -> Self {
        let (commands, commands_in) = mpsc::channel(COMMANDS_MAX);
        let (events_out, events) = mpsc::channel(EVENTS_MAX);
        let (taken, taken_in) = watch::channel(Taken { last_seen: config.last_seen, ..Taken::default() });
        let sender = LiveSender { commands, deadline: config.send_deadline };
        let closing = Arc::new(Notify::new());
        let task =
            tokio::spawn(Task::new(config, commands_in, events_out, taken_in, Arc::clone(&closing), supervision).run());
        Self { sender, events, taken, given: None, seen: Seen::new(SEEN_MAX), closing, task }
    }

    /// Returns a handle with which other tasks can send.
    #[must_use]
    pub fn sender(&self) -> LiveSender {
        self.sender.clone()
    }

    /// Acknowledges the previous event and waits for the next one. Returns `None` after [`LiveEvent::Ended`]. It is
    /// cancel-safe.
    pub async fn next(&mut self) -> Option<LiveEvent> {
        self.next_full().await.map(|(event, _)| event)
    }

    /// Like [`Live::next`], but also returns the text if the event is a message or an edit in a readable thread.
    pub async fn next_full(&mut self) -> Option<(LiveEvent, Option<Readable>)> {
        self.next_detailed().await.map(|(event, detail)| (event, detail.readable))
    }

    pub(crate) async fn next_detailed(&mut self) -> Option<(LiveEvent, FrameDetail)> {
        loop {
            self.take_given();
            let Item { event, place, detail } = self.events.recv().await?;
            let id = match &event {
                LiveEvent::Frame(ServerFrame::Message(message)) => Some(message.id),
                _ => None,
            };
            self.given = place.map(|(connection, frame_seq)| (connection, frame_seq, id));
            if id.is_none_or(|id| self.seen.insert(id)) {
                return Some((event, detail));
            }
        }
    }

    /// Closes the connection without acknowledging the last event, so that the server replays it.
    pub(crate) async fn abandon(mut self) {
        self.given = None;
        self.close().await;
    }

    fn take_given(&mut self) {
        if let Some((connection, frame_seq, id)) = self.given.take() {
            self.taken.send_modify(|taken| {
                taken.connection = connection;
                taken.frame_seq = frame_seq;
                taken.last_seen = taken.last_seen.max(id);
            });
        }
    }

    /// Sends a message; see [`LiveSender::send`].
    ///
    /// # Errors
    /// The same as for [`LiveSender::send`].
    pub async fn send(&self, thread: ThreadId, draft: Draft) -> Result<Sent, ClientError> {
        self.sender.send(thread, draft).await
    }

    /// Marks a thread as read up to a message; see [`LiveSender::read`].
    pub async fn read(&self, thread: ThreadId, up_to: MessageId) {
        self.sender.read(thread, up_to).await;
    }

    /// Acknowledges the last event and closes the connection. It waits up to three seconds for that to finish.
    pub async fn close(mut self) {
        self.take_given();
        let Self { mut events, taken, closing, task, .. } = self;
        closing.notify_one();
        // The task may stand before a full queue.
        let drain = async { while events.recv().await.is_some() {} };
        let _ = timeout(Duration::from_secs(3), async { tokio::join!(drain, task) }).await;
        drop(taken);
    }
}

impl LiveSender {
    /// Sends a message and waits until it is committed. After a reconnect, it is resent with the same idempotency key.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the message is permanently rejected, [`LiveConfig::send_deadline`] passes, or the
    /// connection ends permanently.
    pub async fn send(&self, thread: ThreadId, draft: Draft) -> Result<Sent, ClientError> {
        self.commit(thread, Unsent::Draft { draft, readers: Readers::People, files: Vec::new() }).await
    }

    /// Like [`LiveSender::send`], for plain text in a readable thread.
    ///
    /// # Errors
    /// The same as for [`LiveSender::send`].
    pub async fn send_text(&self, thread: ThreadId, draft: TextDraft) -> Result<Sent, ClientError> {
        self.commit(thread, Unsent::Text(draft)).await
    }

    async fn commit(&self, thread: ThreadId, message: Unsent) -> Result<Sent, ClientError> {
        let sent = async { self.enqueue(thread, message).await?.committed().await };
        match self.deadline {
            Some(limit) => timeout(limit, sent).await.map_err(|_| ClientError::TimedOut(limit))?,
            None => sent.await,
        }
    }

    /// Queues a message without waiting until it is committed. Messages are sent in the order of the calls.
    ///
    /// # Errors
    /// Returns [`ClientError::Closed`] if the connection was closed or has ended permanently.
    pub async fn begin(&self, thread: ThreadId, draft: Draft) -> Result<Sending, ClientError> {
        self.begin_for(Readers::People, thread, draft, Vec::new()).await
    }

    /// Like [`LiveSender::begin`], for plain text in a readable thread.
    ///
    /// # Errors
    /// Returns [`ClientError::Closed`] if the connection was closed or has ended permanently.
    pub async fn begin_text(&self, thread: ThreadId, draft: TextDraft) -> Result<Sending, ClientError> {
        self.enqueue(thread, Unsent::Text(draft)).await
    }

    /// The same for whoever is to read it, and with the files that it names.
    pub(crate) async fn begin_for(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
        files: Vec<AssetId>,
    ) -> Result<Sending, ClientError> {
        self.enqueue(thread, Unsent::Draft { draft, readers, files }).await
    }

    async fn enqueue(&self, thread: ThreadId, message: Unsent) -> Result<Sending, ClientError> {
        let (reply, answer) = oneshot::channel();
        let sending = Sending { answer, limit: self.deadline.map(|limit| (limit, Instant::now() + limit)) };
        self.commands.send(Command::Send { thread, message, reply }).await.map_err(|_| closed())?;
        Ok(sending)
    }

    /// Reports that the user is typing or, with `stop`, has stopped. The report may be dropped if the connection is
    /// down or its queue is full.
    pub fn typing(&self, thread_id: ThreadId, stop: bool) {
        // Whoever does not hear of it misses nothing.
        let _ = self.commands.try_send(Command::Remark(ClientFrame::Typing { thread_id, stop }));
    }

    /// Marks a thread as read up to a message. If the connection is down, the position is sent after the reconnect.
    pub async fn read(&self, thread: ThreadId, up_to: MessageId) {
        // Without a task there is nobody to tell.
        let _ = self.commands.send(Command::Read { thread, up_to }).await;
    }
}

impl Sender for LiveSender {
    async fn send(&self, readers: Readers, thread: ThreadId, draft: Draft) -> Result<Message, ClientError> {
        self.send_naming(readers, thread, draft, Vec::new()).await
    }

    async fn send_naming(
        &self,
        readers: Readers,
        thread: ThreadId,
        draft: Draft,
        files: Vec<AssetId>,
    ) -> Result<Message, ClientError> {
        self.begin_for(readers, thread, draft, files).await?.committed().await.map(|sent| sent.message)
    }
}

/// A queued send, from [`LiveSender::begin`]. Dropping it stops the retries, but the message may still be committed.
#[derive(Debug)]
pub struct Sending {
    answer: oneshot::Receiver<Result<Sent, ClientError>>,
    limit: Option<(Duration, Instant)>,
}

impl Sending {
    /// Waits until the message is committed.
    ///
    /// # Errors
    /// The same as for [`LiveSender::send`].
    pub async fn committed(self) -> Result<Sent, ClientError> {
        let answer = match self.limit {
            Some((limit, deadline)) => {
                timeout_at(deadline, self.answer).await.map_err(|_| ClientError::TimedOut(limit))?
            }
            None => self.answer.await,
        };
        answer.map_err(|_| closed())?
    }
}

fn closed() -> ClientError {
    ClientError::Closed("the connection ended".into())
}
