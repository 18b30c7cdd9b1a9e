//! Single attempts to send a message on the current connection.
//!
//! Owns: whether the connection accepts them, and matching responses to them.
//! Must not know: what a message contains, or how a failed attempt is retried.
//! Invariants: a frame is written once, and never on a later connection. When a connection ends, its attempts fail.

use super::ConnectionHistory;
use crate::error::ClientError;
use bytes::Bytes;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

/// The limit on a connection's unanswered and invalid frames together. A node closes a connection with code 1008 after 20 invalid
/// frames, which would end the client.
const FRAMES_MAX: usize = 16;

/// The text of the `sent` frame, or the error.
type Outcome = Result<Bytes, ClientError>;

struct Attempt {
    request_id: String,
    frame: String,
    reply: oneshot::Sender<Outcome>,
}

struct Accepting {
    sender: mpsc::Sender<Attempt>,
    history: Arc<ConnectionHistory>,
}

/// The connection that currently accepts attempts, if there is one.
#[derive(Default)]
pub(crate) struct OpenSocket(Mutex<Option<Accepting>>);

impl OpenSocket {
    fn lock(&self) -> MutexGuard<'_, Option<Accepting>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes a frame and waits up to `limit` for its response. Returns `None` if no connection accepts it. `changes`
    /// identifies the history that the message was encrypted for, which must be the connection's.
    pub(crate) async fn send(
        &self,
        changes: u64,
        request_id: String,
        frame: String,
        limit: Duration,
    ) -> Option<Outcome> {
        let (reply, response) = oneshot::channel();
        self.lock()
            .as_ref()
            .filter(|open| open.history.changes.get() == Some(&changes))?
            .sender
            .try_send(Attempt { request_id, frame, reply })
            .ok()?;
        let Ok(outcome) = timeout(limit, response).await else {
            // Later messages skip the connection until it delivers another frame.
            *self.lock() = None;
            return Some(Err(ClientError::TimedOut(limit)));
        };
        Some(outcome.unwrap_or_else(|_| Err(ClientError::Closed("the connection ended".into()))))
    }
}

/// The attempts of one connection.
pub(super) struct Attempts {
    sender: mpsc::Sender<Attempt>,
    receiver: mpsc::Receiver<Attempt>,
    unanswered: HashMap<String, oneshot::Sender<Outcome>>,
    invalid: usize,
}

impl Attempts {
    pub(super) fn new() -> Self {
        let (sender, receiver) = mpsc::channel(FRAMES_MAX);
        Self { sender, receiver, unanswered: HashMap::new(), invalid: 0 }
    }

    /// Sets whether this connection accepts new attempts through `socket`. It does if its history is given.
    pub(super) fn set_accepting(&self, socket: &OpenSocket, history: Option<&Arc<ConnectionHistory>>) {
        *socket.lock() = history.map(|history| Accepting { sender: self.sender.clone(), history: Arc::clone(history) });
    }

    /// Returns the next frame to write. It is safe to cancel.
    pub(super) async fn next_frame(&mut self) -> Option<String> {
        loop {
            let Attempt { request_id, frame, reply } = self.receiver.recv().await?;
            if self.unanswered.len() + self.invalid >= FRAMES_MAX {
                let _ = reply.send(Err(ClientError::Full));
            } else if !reply.is_closed() {
                self.unanswered.insert(request_id, reply);
                return Some(frame);
            }
        }
    }

    pub(super) fn contains(&self, request_id: &str) -> bool {
        self.unanswered.contains_key(request_id)
    }

    pub(super) fn finish(&mut self, request_id: &str, outcome: Outcome) {
        if matches!(&outcome, Err(ClientError::Refused(problem)) if matches!(problem.status, 400 | 413 | 422)) {
            self.invalid += 1;
        }
        if let Some(reply) = self.unanswered.remove(request_id) {
            // The caller may have timed out.
            let _ = reply.send(outcome);
        }
    }
}
