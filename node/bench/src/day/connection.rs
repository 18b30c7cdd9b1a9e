//! The socket of a device that is awake.
//!
//! Owns: reading and acknowledging frames as the TypeScript SDK does, and the record of received messages.
//! Must not know: when the device wakes, or what it sends.
//! Invariants: one send is in flight at a time. An `error` frame, or a close by the server, ends the connection with an error.

use super::LIMIT;
use crate::fleet::FleetError;
use crate::inbox::unexpected;
use crate::send_socket::{Counted, kind};
use messenger_client::{ClientError, CloseReason, Socket, SocketConfig};
use messenger_proto::dormancy::WATCHED_THREADS_MAX;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use serde::Deserialize;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{Instant, sleep_until, timeout};

/// The SDK combines the acknowledgements within this time.
const ACK_DELAY: Duration = Duration::from_millis(20);

/// The revisions of a `caught_up` frame that can differ during a run.
#[derive(Deserialize)]
pub(super) struct Revisions {
    resume_id: String,
    pub(super) limits: Option<String>,
}

/// What a device has received.
pub(super) struct Received {
    user: UserId,
    /// The last message of each thread.
    pub(super) newest: HashMap<ThreadId, MessageId>,
    /// The last message of each thread that has unread messages.
    pub(super) unread: HashMap<ThreadId, MessageId>,
    /// The user's last message in each thread, until its receipts are requested.
    pub(super) own: HashMap<ThreadId, MessageId>,
    /// The number of different messages that arrived in frames, including the user's own.
    pub(super) count: u64,
    /// Those of the last connection, if the client requested them and the server has them.
    pub(super) revisions: Option<Revisions>,
    /// The users whose presence the current connection has reported.
    pub(super) announced: HashSet<String>,
    /// The threads that the current connection watches. `None` if the server is of an earlier release, and sends all activity.
    pub(super) watched: Option<Vec<String>>,
}

impl Received {
    pub(super) fn new(user: UserId) -> Self {
        let (newest, unread, own) = (HashMap::new(), HashMap::new(), HashMap::new());
        Self { user, newest, unread, own, count: 0, revisions: None, announced: HashSet::new(), watched: None }
    }

    /// Removes the unread thread with the most recent message, and returns both.
    pub(super) fn take_latest_unread(&mut self) -> Option<(ThreadId, MessageId)> {
        let thread = *self.unread.iter().max_by_key(|(_, last)| **last)?.0;
        self.unread.remove_entry(&thread)
    }

    /// Records a `caught_up` or a `presence` frame.
    fn note(&mut self, frame: &str) -> Result<(), FleetError> {
        #[derive(Deserialize)]
        struct Notice {
            user_id: Option<String>,
            revisions: Option<Revisions>,
        }
        let Notice { user_id, revisions } = serde_json::from_str(frame).map_err(unexpected)?;
        self.announced.extend(user_id);
        self.revisions = revisions.or(self.revisions.take());
        Ok(())
    }

    fn record(&mut self, frame: &str) -> Result<(), FleetError> {
        #[derive(Deserialize)]
        struct Message<'a> {
            id: &'a str,
            thread_id: &'a str,
            sender_id: &'a str,
        }
        let message: Message<'_> = serde_json::from_str(frame).map_err(unexpected)?;
        let thread: ThreadId = message.thread_id.parse().map_err(unexpected)?;
        let id: MessageId = message.id.parse().map_err(unexpected)?;
        if self.newest.get(&thread).is_none_or(|newest| *newest < id) {
            self.newest.insert(thread, id);
            self.count += 1;
            let messages = if message.sender_id == self.user.as_str() { &mut self.own } else { &mut self.unread };
            messages.insert(thread, id);
        }
        Ok(())
    }
}

/// A socket that has caught up, and the task that reads it.
pub(super) struct Connection {
    frames: mpsc::Sender<String>,
    /// Has an item for each `caught_up` and `sent` frame.
    confirmations: mpsc::Receiver<()>,
    task: JoinHandle<Result<(), FleetError>>,
}

impl Connection {
    /// Connects, and waits for `caught_up`.
    pub(super) async fn open(config: &SocketConfig, received: Rc<RefCell<Received>>) -> Result<Self, FleetError> {
        received.borrow_mut().announced.clear();
        let known = received.borrow().revisions.as_ref().map(|revisions| revisions.resume_id.clone());
        let resume_id = Some(known.as_deref().unwrap_or("new"));
        let socket = Counted::new(Socket::connect_watching(config, resume_id).await?);
        let ((frames, to_send), (confirm, confirmations)) = (mpsc::channel(1), mpsc::channel(1));
        let task = spawn_local(serve(socket, received, to_send, confirm));
        let mut connection = Self { frames, confirmations, task };
        connection.confirmation().await?;
        Ok(connection)
    }

    /// Writes a frame. If the connection has ended, the next wait returns its error.
    pub(super) async fn write(&self, frame: &Value) {
        let _ = self.frames.send(frame.to_string()).await;
    }

    /// Adds a thread to those that the connection watches, as the SDK does when it displays one.
    pub(super) async fn watch(&self, received: &RefCell<Received>, thread: ThreadId) {
        let frame = {
            let (mut received, thread) = (received.borrow_mut(), thread.to_string());
            let Some(watched) = received.watched.as_mut().filter(|watched| !watched.contains(&thread)) else { return };
            watched.push(thread);
            json!({"t": "watch", "thread_ids": watched[watched.len().saturating_sub(WATCHED_THREADS_MAX)..]})
        };
        self.write(&frame).await;
    }

    /// Acknowledges the remaining frames, and closes the socket.
    pub(super) async fn close(self) -> Result<(), FleetError> {
        drop(self.frames);
        self.task.await.map_err(unexpected)?
    }

    /// Waits for the `caught_up` or `sent` frame that is due.
    pub(super) async fn confirmation(&mut self) -> Result<(), FleetError> {
        match timeout(LIMIT, self.confirmations.recv()).await {
            Ok(Some(())) => Ok(()),
            // While `frames` is open, the task ends only with an error.
            Ok(None) => (&mut self.task).await.map_err(unexpected)?,
            Err(_) => Err(ClientError::TimedOut(LIMIT).into()),
        }
    }
}

async fn serve(
    mut socket: Counted,
    received: Rc<RefCell<Received>>,
    mut to_send: mpsc::Receiver<String>,
    confirm: mpsc::Sender<()>,
) -> Result<(), FleetError> {
    let closed = |reason: CloseReason| ClientError::Closed(reason.to_string());
    let mut ack_due: Option<Instant> = None;
    loop {
        tokio::select! {
            text = socket.socket.next_text() => {
                let text = text.map_err(closed)?;
                socket.count(&text).await.map_err(closed)?;
                ack_due = ack_due.or(Some(Instant::now() + ACK_DELAY));
                match kind(&text).as_ref() {
                    "msg" => received.borrow_mut().record(&text)?,
                    "hello" => {
                        let hello: Value = serde_json::from_str(&text).map_err(unexpected)?;
                        received.borrow_mut().watched = (hello["watched"] == true).then(Vec::new);
                    }
                    "presence" => received.borrow_mut().note(&text)?,
                    "caught_up" => {
                        received.borrow_mut().note(&text)?;
                        confirm.try_send(()).map_err(unexpected)?;
                    }
                    "sent" => confirm.try_send(()).map_err(unexpected)?,
                    "error" => return Err(unexpected(text.as_str())),
                    _ => {}
                }
            }
            () = sleep_until(ack_due.unwrap_or_else(Instant::now)), if ack_due.is_some() => {
                ack_due = None;
                socket.ack().await.map_err(closed)?;
            }
            frame = to_send.recv() => {
                let Some(frame) = frame else { break };
                socket.socket.send_text(frame).await.map_err(closed)?;
            }
        }
    }
    socket.ack().await.map_err(closed)?;
    socket.socket.close().await;
    Ok(())
}
