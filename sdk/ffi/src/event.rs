//! Events and the connection state.
//!
//! Owns: their exported form.
//! Must not know: how they are delivered or acknowledged.
//! Invariants: no variant has the name of an exported record, which Kotlin would resolve to the variant.

use crate::convert::{convert_all, optional_id, signed};
use crate::error::ErrorInfo;
use crate::message::Message;
use crate::outbox::QueuedMessage;
use messenger_client::messenger as rust;

/// The phase of the connection.
#[derive(uniffi::Enum)]
pub enum Status {
    /// `connect` has not been called.
    Idle,
    Connecting,
    Online,
    /// The client is reconnecting.
    Offline,
    /// The connection has ended permanently.
    Ended,
    Closed,
}

/// The state of the connection.
#[derive(uniffi::Record)]
pub struct ConnectionState {
    pub status: Status,
    /// Set when online.
    pub server: Option<String>,
    /// Set when offline.
    pub reason: Option<String>,
    /// Set when ended.
    pub error: Option<ErrorInfo>,
}

impl From<rust::State> for ConnectionState {
    fn from(state: rust::State) -> Self {
        let only = |status| Self { status, server: None, reason: None, error: None };
        match state {
            rust::State::Idle => only(Status::Idle),
            rust::State::Online { server, .. } => Self { server: Some(server), ..only(Status::Online) },
            rust::State::Offline { reason, .. } => Self { reason: Some(reason), ..only(Status::Offline) },
            rust::State::Ended { error, .. } => Self { error: Some(error.into()), ..only(Status::Ended) },
            rust::State::Closed => only(Status::Closed),
            _ => only(Status::Connecting),
        }
    }
}

/// How a stored message changed.
#[derive(uniffi::Enum)]
pub enum Change {
    Edited,
    /// It was deleted, or it expired.
    Deleted,
    Reaction,
    Decrypted,
    /// Only its metadata changed.
    Metadata,
    /// The server lost it, or has it again; see `is_lost`.
    Lost,
}

/// Something that happened. `Received` and `Unreadable` are durable: they are repeated after a restart until they are acknowledged.
#[derive(uniffi::Enum)]
pub enum Event {
    /// A new message with text, in thread order. The user's own messages are included.
    Received {
        message: Message,
    },
    /// A new message without text. `Received` follows if it is recovered.
    Unreadable {
        message: Message,
    },
    Changed {
        message: Message,
        change: Change,
    },
    /// Stored messages became readable.
    Recovered {
        messages: Vec<Message>,
    },
    /// A message must no longer be shown: the user deleted it for themselves, or it was the placeholder of a control message.
    Removed {
        thread_id: String,
        id: String,
    },
    /// A plain-text message was rejected, because its thread is encrypted or readable threads are not allowed.
    Ignored {
        thread_id: String,
        id: String,
        sender_id: String,
        was_encrypted: bool,
    },
    Queued {
        message: QueuedMessage,
    },
    Sent {
        client_seq: i64,
        message: Message,
    },
    /// A send failed and will be retried.
    Delayed {
        client_seq: i64,
        thread_id: String,
        error: ErrorInfo,
    },
    /// The server rejected a message. It stays in the outbox until `retry` or `discard`.
    Failed {
        message: QueuedMessage,
        error: ErrorInfo,
    },
    ThreadChanged {
        thread_id: String,
        seq: i64,
        op: String,
        details_json: String,
    },
    Delivered {
        thread_id: String,
        up_to: String,
        user_id: String,
        at: String,
    },
    Read {
        thread_id: String,
        up_to: String,
        user_id: String,
        at: String,
    },
    /// `ttl_seconds` is 0 if the user stopped typing.
    Typing {
        thread_id: String,
        user_id: String,
        ttl_seconds: i64,
    },
    Presence {
        user_id: String,
        status: String,
        last_seen: Option<String>,
    },
    /// Devices or their keys changed. After `checked`, `unverified` lists the user's unapproved devices, and `is_unsigned` reports
    /// whether this device still needs approval.
    Devices {
        name: String,
        user_id: Option<String>,
        device_id: Option<String>,
        thread_id: Option<String>,
        unverified: Vec<String>,
        is_unsigned: bool,
    },
    /// Everything that arrived while this device was offline has been delivered.
    CaughtUp,
    StateChanged {
        state: ConnectionState,
    },
    /// Any other frame.
    Other {
        json: String,
    },
    /// A background task failed and is not retried.
    BackgroundError {
        task: String,
        error: ErrorInfo,
    },
    /// Events that are not durable were dropped, because too many were unread.
    Lagged {
        dropped: i64,
    },
    /// The server's history went back, as after a restore, and `lost` stored messages were marked as lost. Nothing before
    /// `branched_at` was lost.
    HistoryChanged {
        branched_at: Option<String>,
        lost: i64,
    },
}

impl Event {
    /// Returns `None` for an event that this interface does not define.
    pub(crate) fn from_rust(event: rust::Event) -> Option<Self> {
        Some(match event {
            rust::Event::Message(message) => Self::Received { message: message.into() },
            rust::Event::Unreadable(message) => Self::Unreadable { message: message.into() },
            rust::Event::Changed { message, change, .. } => {
                let change = match change {
                    rust::Change::Deleted => Change::Deleted,
                    rust::Change::Reaction(_) => Change::Reaction,
                    rust::Change::Decrypted => Change::Decrypted,
                    rust::Change::Metadata => Change::Metadata,
                    rust::Change::Lost => Change::Lost,
                    _ => Change::Edited,
                };
                Self::Changed { message: message.into(), change }
            }
            rust::Event::Recovered(messages) => Self::Recovered { messages: convert_all(messages) },
            rust::Event::Removed { thread_id, id, .. } => {
                Self::Removed { thread_id: thread_id.to_string(), id: id.to_string() }
            }
            rust::Event::Ignored { thread_id, id, sender_id, was_encrypted, .. } => Self::Ignored {
                thread_id: thread_id.to_string(),
                id: id.to_string(),
                sender_id: sender_id.to_string(),
                was_encrypted,
            },
            rust::Event::Queued(message) => Self::Queued { message: message.into() },
            rust::Event::Sent { client_seq, message, .. } => {
                Self::Sent { client_seq: signed(client_seq.0), message: message.into() }
            }
            rust::Event::Delayed { client_seq, thread_id, error, .. } => Self::Delayed {
                client_seq: signed(client_seq.0),
                thread_id: thread_id.to_string(),
                error: error.into(),
            },
            rust::Event::Failed { message, error, .. } => Self::Failed { message: message.into(), error: error.into() },
            rust::Event::Devices(event) => Self::from_devices(&event),
            rust::Event::CaughtUp => Self::CaughtUp,
            rust::Event::HistoryChanged { branched_at, lost, .. } => {
                Self::HistoryChanged { branched_at, lost: signed(lost as u64) }
            }
            rust::Event::State(state) => Self::StateChanged { state: state.into() },
            rust::Event::Error { task, error, .. } => {
                Self::BackgroundError { task: task.as_str().to_owned(), error: error.into() }
            }
            rust::Event::Lagged { dropped, .. } => Self::Lagged { dropped: signed(dropped) },
            frame => return Self::from_frame(frame),
        })
    }

    fn from_devices(event: &rust::DeviceEvent) -> Self {
        let (unverified, is_unsigned) = match event {
            rust::DeviceEvent::Checked { unverified, is_unsigned, .. } => (unverified.as_slice(), *is_unsigned),
            _ => (&[][..], false),
        };
        Self::Devices {
            name: event.name().to_owned(),
            user_id: optional_id(event.user()),
            device_id: optional_id(event.device()),
            thread_id: optional_id(event.thread()),
            unverified: unverified.iter().map(ToString::to_string).collect(),
            is_unsigned,
        }
    }

    fn from_frame(event: rust::Event) -> Option<Self> {
        Some(match event {
            rust::Event::Thread(frame) => Self::ThreadChanged {
                thread_id: frame.thread_id.to_string(),
                seq: signed(frame.seq),
                op: frame.op,
                details_json: serde_json::Value::Object(frame.rest).to_string(),
            },
            rust::Event::Delivered(frame) => Self::Delivered {
                thread_id: frame.thread_id.to_string(),
                up_to: frame.up_to.to_string(),
                user_id: frame.by.to_string(),
                at: frame.at,
            },
            rust::Event::Read(frame) => Self::Read {
                thread_id: frame.thread_id.to_string(),
                up_to: frame.up_to.to_string(),
                user_id: frame.by.to_string(),
                at: frame.at,
            },
            rust::Event::Typing(frame) => Self::Typing {
                thread_id: frame.thread_id.to_string(),
                user_id: frame.user_id.to_string(),
                ttl_seconds: signed(frame.ttl_s),
            },
            rust::Event::Presence(frame) => {
                Self::Presence { user_id: frame.user_id.to_string(), status: frame.status, last_seen: frame.last_seen }
            }
            rust::Event::Other(frame) => Self::Other { json: frame.to_string() },
            _ => return None,
        })
    }
}
