//! Realtime frames that a client sends.
//!
//! Owns: the members of each kind of frame, how they are read, and their schema.
//! Must not know: what a frame leads to.
//! Invariants: `t` and `request_id` may stand in every frame, and are read before the others. What documents a type is said of
//! the frame.

#![allow(missing_docs, reason = "doc comments here are API descriptions, and most members are described by their type")]

use super::input::{integer, text};
use super::read::{Among, FromJson, Wrong, request};
use super::send::NewMessage;
use super::streams::NewChunk;
use super::values::List;
use messenger_base::api::frames::Kind;
use messenger_proto::dormancy::WATCHED_THREADS_MAX;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::limits::USER_THREADS_MAX_FOR_PAIRS;
use messenger_service::actor::idempotency::IdempotencyKey;
use schemars::JsonSchema;
use serde_json::value::RawValue;

/// Declares a frame: its `t`, and its other members.
macro_rules! said {
    ($(#[$meta:meta])* $t:literal => $name:ident { $($members:tt)* }) => {
        request! {
            $(#[$meta])*
            pub struct $name { $($members)* }
        }

        impl Kind for $name {
            const T: &'static str = $t;
        }
    };
}

said! {
    /// Authenticates the connection. Send it as the first frame if the token cannot be sent in a header. Send it again
    /// with a new token for the same user and device to keep the connection open after the old token expires. The node
    /// then replies with `authenticated` or `error`; a rejected token has no effect.
    "auth" => AuthFrame { pub token: String }
}

said! {
    /// Acknowledges that the device has stored this frame and all earlier frames.
    "client_ack" => ClientAckFrame { pub frame_seq: u64 }
}

said! {
    /// The reply to a `ping`.
    "pong" => PongFrame {}
}

said! {
    /// Sends a message, like `POST /v1/threads/{thread_id}/messages`. The node replies with `sent` or `error`.
    "send" => SendFrame {
        pub thread_id: ThreadId,
        /// Required if `client_seq` is omitted.
        pub idempotency_key: Option<IdempotencyKey>,
        /// The same as the `allow_mismatch` query parameter of the REST request.
        pub allow_mismatch: Option<bool>,
        #[schemars(flatten)]
        pub message: Among<NewMessage>,
    }
}

said! {
    /// Appends to a streamed reply, like `POST /v1/threads/{thread_id}/messages/{message_id}/stream`. The node replies with
    /// `appended` or `error`. The frames of one reply are executed in order, so you need not wait for each response.
    "append" => AppendFrame {
        pub thread_id: ThreadId,
        pub id: MessageId,
        #[schemars(flatten)]
        pub chunk: Among<NewChunk>,
    }
}

said! {
    /// Marks a thread as read up to a message.
    "read" => ReadMarkFrame { pub thread_id: ThreadId, pub up_to: MessageId }
}

said! {
    /// Marks messages as delivered up to one that the device received outside this connection.
    "delivered" => DeliveredMarkFrame { pub thread_id: ThreadId, pub up_to: MessageId }
}

said! {
    /// Reports that the user started or stopped typing. Forwarded at most once every 3 seconds.
    "typing" => TypingStateFrame { pub thread_id: ThreadId, pub stop: Option<bool> }
}

said! {
    /// Reports whether the device is online or away.
    "presence" => PresenceStateFrame { pub status: DeviceStatus }
}

said! {
    /// Limits live frames to these threads, replacing any earlier `subscribe`. The initial replay still covers all
    /// threads. To add threads, send a longer list; a thread that is added back resumes where the device stopped
    /// receiving it. A new connection receives all threads until it sends `subscribe`.
    "subscribe" => SubscribeFrame { pub thread_ids: List<ThreadId, 0, USER_THREADS_MAX_FOR_PAIRS> }
}

said! {
    /// Names the threads that the client displays, replacing any earlier `watch`. A connection with `activity=watched` then
    /// receives their typing indicators, and the presence of their members. Threads that you are not in are ignored. The frame has
    /// no response, and no effect on other connections.
    "watch" => WatchFrame { pub thread_ids: List<ThreadId, 0, WATCHED_THREADS_MAX> }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
#[schemars(inline, rename_all = "snake_case")]
pub enum DeviceStatus {
    Online,
    Away,
}

impl FromJson for DeviceStatus {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        match text(value)?.as_ref() {
            "online" => Ok(Self::Online),
            "away" => Ok(Self::Away),
            _ => Err("must be online or away".into()),
        }
    }
}

impl FromJson for u64 {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(integer(value, Self::MAX)?)
    }
}

impl FromJson for IdempotencyKey {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self::new(&text(value)?)?)
    }
}
