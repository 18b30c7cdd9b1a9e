//! Pipelined sends over one socket, for benchmarks that store a fixed set of messages.
//!
//! Owns: the window of unacknowledged sends, and repeating those that the cluster rejects temporarily.
//! Must not know: what the messages contain.
//! Invariants: success means that every message is stored; the run fails if none is acknowledged for [`LIMIT`].

use super::fleet::{FleetError, device};
use super::send_socket::{Counted, kind};
use messenger_client::{ClientError, CloseReason, Problem, Rest, RestConfig, ServerUrl, Servers, SocketConfig};
use messenger_devkey::{DevKey, Grant};
use messenger_proto::ids::{ThreadId, UserId};
use serde::Deserialize;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// The deadline of a call, and of the wait for the next acknowledgement.
pub(super) const LIMIT: Duration = Duration::from_mins(1);
/// The pause before a rejected send is repeated.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// A message to send.
pub(super) struct Outgoing {
    pub(super) thread: ThreadId,
    /// Its `client_seq`, which must be unique among a sender's messages.
    pub(super) number: u64,
    /// `content` or `ciphertext`.
    pub(super) member: &'static str,
    /// The member's value, which must need no escaping in JSON.
    pub(super) value: String,
}

#[derive(Deserialize)]
struct Response {
    request_id: String,
}

/// A REST client of a benchmark's user.
pub(super) fn rest_of(servers: &Servers, key: &DevKey, user: UserId) -> Rest {
    let token = key.clone().source(Grant::full(user, device(0)));
    Rest::new(RestConfig { deadline: LIMIT, ..RestConfig::new(servers.clone(), token) })
}

/// Connects a benchmark's user, and reads what the device missed.
pub(super) async fn connect(server: &ServerUrl, key: &DevKey, user: UserId) -> Result<Counted, FleetError> {
    let token = key.mint(&Grant::full(user, device(0)))?.into();
    let config = SocketConfig { server: server.clone(), token, device: device(0), last_seen: None, limit: LIMIT };
    Ok(timeout(LIMIT, Counted::caught_up(&config)).await.map_err(|_| ClientError::TimedOut(LIMIT))??)
}

/// Sends all messages with up to `in_flight` unacknowledged, calls `stored` for each, and closes the socket.
pub(super) async fn send_all(
    mut socket: Counted,
    mut messages: impl Iterator<Item = Outgoing>,
    in_flight: usize,
    stored: impl Fn(),
) -> Result<(), ClientError> {
    let closed = |reason: CloseReason| ClientError::Closed(reason.to_string());
    let (mut waiting, mut deadline) = (HashMap::new(), Instant::now() + LIMIT);
    loop {
        for Outgoing { thread, number, member, value } in messages.by_ref().take(in_flight - waiting.len()) {
            let frame = format!(
                r#"{{"t":"send","request_id":"{number}","thread_id":"{thread}","client_seq":{number},"{member}":"{value}"}}"#
            );
            socket.socket.send_text(frame.as_str()).await.map_err(closed)?;
            waiting.insert(number.to_string(), frame);
        }
        if waiting.is_empty() {
            socket.ack().await.map_err(closed)?;
            socket.socket.close().await;
            return Ok(());
        }
        let text =
            timeout_at(deadline, socket.next()).await.map_err(|_| ClientError::TimedOut(LIMIT))?.map_err(closed)?;
        let problem = match kind(&text).as_ref() {
            "sent" => None,
            "error" => Some(Problem::parse(text.as_bytes()).ok_or_else(|| ClientError::Protocol(text.to_string()))?),
            _ => continue,
        };
        let Response { request_id } =
            serde_json::from_str(&text).map_err(|_| ClientError::Protocol(text.to_string()))?;
        // A duplicate means that an attempt with an unknown outcome was stored.
        match problem.filter(|problem| problem.code != "duplicate_client_seq") {
            None if waiting.remove(&request_id).is_some() => {
                stored();
                deadline = Instant::now() + LIMIT;
            }
            None => {}
            Some(problem) if problem.retryable() && Instant::now() < deadline => {
                sleep(RETRY_PAUSE).await;
                if let Some(frame) = waiting.get(&request_id) {
                    socket.socket.send_text(frame.as_str()).await.map_err(closed)?;
                }
            }
            Some(problem) => return Err(ClientError::Refused(Box::new(problem))),
        }
    }
}
