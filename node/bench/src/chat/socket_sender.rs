//! A sender of the chat benchmark who is online and sends over the socket.
//!
//! Owns: the `send` frames of one user, and matching them with their responses.
//! Must not know: when messages are sent.
//! Invariants: the socket is always read, because the user also receives receipts. A lost socket is not opened again.

use super::traffic::Message;
use crate::load::Failure;
use crate::send_socket::{Counted, kind};
use messenger_client::{CloseReason, Problem};
use messenger_proto::ids::ThreadId;
use serde::Deserialize;
use std::collections::HashMap;
use tokio::sync::{mpsc, oneshot};

/// The sends of one user that can wait to be written.
const QUEUE: usize = 16;

struct Request {
    number: u64,
    frame: String,
    done: oneshot::Sender<Result<(), Failure>>,
}

#[derive(Deserialize)]
struct Response {
    request_id: u64,
}

pub(super) struct SocketSender(mpsc::Sender<Request>);

impl SocketSender {
    /// Serves the socket in a local task, which ends with the returned handle.
    pub(super) fn start(socket: Counted) -> Self {
        let (requests, queue) = mpsc::channel(QUEUE);
        tokio::task::spawn_local(serve(socket, queue));
        Self(requests)
    }

    pub(super) async fn send(&self, thread: ThreadId, Message { number, body, .. }: &Message) -> Result<(), Failure> {
        let frame = format!(
            r#"{{"t":"send","request_id":{number},"thread_id":"{thread}","idempotency_key":"{number}","client_seq":{number},"ciphertext":"{body}"}}"#
        );
        let lost = || Failure { code: "sender_lost".into(), again: false };
        let (done, result) = oneshot::channel();
        self.0.send(Request { number: *number, frame, done }).await.map_err(|_| lost())?;
        result.await.map_err(|_| lost())?
    }
}

async fn serve(mut socket: Counted, mut queue: mpsc::Receiver<Request>) -> Result<(), CloseReason> {
    let mut waiting = HashMap::new();
    loop {
        let text = tokio::select! {
            request = queue.recv() => {
                let Some(Request { number, frame, done }) = request else { return Ok(()) };
                waiting.insert(number, done);
                socket.socket.send_text(frame).await?;
                continue;
            }
            text = socket.socket.next_text() => text?,
        };
        socket.count(&text).await?;
        let result = match kind(&text).as_ref() {
            "sent" => Ok(()),
            "error" => Err(match Problem::parse(text.as_bytes()) {
                Some(problem) => Failure { again: problem.retryable(), code: problem.code },
                None => Failure { again: false, code: "invalid_frame".into() },
            }),
            _ => continue,
        };
        if let Ok(Response { request_id }) = serde_json::from_str(&text)
            && let Some(done) = waiting.remove(&request_id)
        {
            // The attempt may have timed out.
            let _ = done.send(result);
        }
    }
}
