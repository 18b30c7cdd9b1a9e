//! Interface between the event routes and a node's sessions.
//!
//! Owns: what a session passes to an HTTP response.
//! Must not know: how a session works, or how a response is formatted.
//! Invariants: passing an event acknowledges nothing, so a response may drop any event that it has not named in an id.

use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::ids::{Millis, Position, Seq, ThreadId};
use messenger_service::devices::history::Reload;
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

/// Starts sessions.
pub trait EventSource: Send + Sync {
    /// Starts a session at the device's stored positions. It ends when the subscription is dropped. With `reload`, its first
    /// batch has that frame.
    ///
    /// # Errors
    /// The node has reached its connection limit.
    fn subscribe(
        &self,
        identity: Arc<Identity>,
        frames: Frames,
        reload: Option<Reload>,
    ) -> Result<Subscription, ApiError>;
}

/// The frames that a subscriber wants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Frames {
    /// Everything that a WebSocket would receive.
    All,
    /// Only the stored events of threads, and gaps. Other frames repeat in every session, so each poll would end at once.
    Stored,
}

/// The output of a session.
#[derive(Debug)]
pub struct Subscription {
    /// The session produces a batch only when this channel has capacity. It closes when the session ends.
    pub batches: mpsc::Receiver<Batch>,
    /// Why the session ended.
    pub end: oneshot::Receiver<End>,
}

/// Events that are ready together.
#[derive(Debug, Default)]
pub struct Batch {
    /// The events, in order.
    pub events: Vec<Event>,
    /// Whether the replay of missed events is complete after these events.
    pub caught_up: bool,
}

/// One frame.
#[derive(Debug)]
pub struct Event {
    /// The frame's JSON text.
    pub json: String,
    /// What acknowledging the frame means. `None` if it is not a stored event.
    pub received: Option<Received>,
}

/// How much of a thread a device has received.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Received {
    /// The thread.
    pub thread: ThreadId,
    /// Other users' messages up to here are delivered; 0 if none are.
    pub delivered: Seq,
    /// Where the device resumes the thread.
    pub position: Option<Position>,
    /// The time of the event, or 0 if it has none.
    pub at: Millis,
}

/// Why a session ended.
#[derive(Debug)]
pub struct End {
    /// The close code that a WebSocket would receive.
    pub code: u16,
    /// The reason that accompanies the code.
    pub reason: &'static str,
    /// The response to a long poll. `None` if the client should simply poll again.
    pub error: Option<ApiError>,
}
