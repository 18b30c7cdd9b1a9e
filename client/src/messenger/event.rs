//! The events of a [`Messenger`](super::Messenger).
//!
//! Owns: their types and names.
//! Must not know: how they are queued.

use super::{Error, Message, QueuedMessage};
use crate::e2e::{News, Notice};
use crate::{DeviceRef, EndReason, PresenceFrame, ReactionFrame, ReceiptFrame, ThreadFrame, TypingFrame};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, ThreadId, UserId};

/// An event of the client. `Message` and `Unreadable` are stored until they are acknowledged; the others are kept in memory.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the fields of variants are described by their names and types")]
pub enum Event {
    /// A new message with its text, including the user's own. Each is reported once, in the order of its thread.
    Message(Message),
    /// A new message without text: it cannot be decrypted yet, or is already deleted. If the sender resends it, a `Message`
    /// with [`was_unreadable`](Message::was_unreadable) follows.
    Unreadable(Message),
    /// A stored message changed.
    Changed { before: Box<Message>, message: Message, change: Change },
    /// Stored messages became readable.
    Recovered(Vec<Message>),
    /// A message must no longer be shown: the user deleted it for themselves, or it was the placeholder of a control message.
    Removed { thread_id: ThreadId, id: MessageId },
    /// A plain-text message was not accepted, because its thread is known as encrypted or readable threads are not allowed.
    Ignored { thread_id: ThreadId, id: MessageId, sender_id: UserId, was_encrypted: bool },
    /// A message entered the outbox.
    Queued(QueuedMessage),
    /// A queued message was committed. Its `Message` event can come earlier or later.
    Sent { client_seq: ClientSeq, message: Message },
    /// A queued message could not be sent, and will be retried. It is reported again only if the error code changes.
    Delayed { client_seq: ClientSeq, thread_id: ThreadId, error: Error },
    /// A queued message was rejected. The later messages of its thread are still sent.
    Failed { message: QueuedMessage, error: Error },
    /// A thread was created or changed.
    Thread(ThreadFrame),
    /// Messages were delivered to a user.
    Delivered(ReceiptFrame),
    /// A user read messages.
    Read(ReceiptFrame),
    /// A user started or stopped typing.
    Typing(TypingFrame),
    /// A user's presence changed.
    Presence(PresenceFrame),
    /// Devices or keys changed.
    Devices(DeviceEvent),
    /// Everything that was missed while offline has been received.
    CaughtUp,
    /// The server's history went back, as after a restore from a backup, and the store has been reconciled with it. `lost` messages
    /// were marked as [lost](Message::is_lost). Nothing before `branched_at` (RFC 3339) was lost. Reload any server state that you cache.
    HistoryChanged { branched_at: Option<String>, lost: usize },
    /// The state of the connection changed.
    State(State),
    /// Any other frame of the realtime API.
    Other(serde_json::Value),
    /// A background task failed and is not retried until it is needed again.
    Error { task: Task, error: Error },
    /// Events were not read in time, and the oldest were dropped. `Message` and `Unreadable` are never dropped.
    Lagged { dropped: u64 },
    /// Progress of background work, if [`Options::reports_activity`](super::Options::reports_activity) is set.
    Activity(Activity),
}

/// How a message changed.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// Its sender edited it on another device, or its stream reached a checkpoint or ended.
    Edited,
    /// It was deleted or has expired.
    Deleted,
    /// A reaction was added or removed.
    Reaction(ReactionFrame),
    /// It was stored earlier, and has now been decrypted. No `Message` event reports it.
    Decrypted,
    /// Its metadata was replaced, and nothing else changed.
    Metadata,
    /// The server lost it, or has it again; see [`Message::is_lost`].
    Lost,
}

/// Progress of background work.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Activity {
    /// A control message arrived. It is not shown, and the read marker may pass it.
    Control {
        /// Its thread.
        thread_id: ThreadId,
        /// Its id.
        id: MessageId,
    },
    /// A page of missed messages was stored. The messages are reported after the last page.
    GapPage,
    /// A round of requesting and serving resends ended.
    RecoveryEnded,
    /// [`Messenger::is_idle`](super::Messenger::is_idle) became true.
    Idle,
}

/// A background task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Task {
    /// The realtime connection, when the server rejects a frame or the request for a gap.
    Connection,
    /// Publishing this device's keys.
    Keys,
    /// Requesting and serving resends of unreadable messages.
    Recovery,
    /// Checking the user's own devices.
    DeviceCheck,
    /// Updating or restoring the backup.
    Backup,
    /// Sending queued messages.
    Outbox,
    /// Verifying a signed group after its members changed.
    Membership,
    /// Comparing the stored messages with the server's after its history changed.
    History,
}

impl Task {
    /// The name in snake case.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Connection => "connection",
            Self::Keys => "keys",
            Self::Recovery => "recovery",
            Self::DeviceCheck => "device_check",
            Self::Backup => "backup",
            Self::Outbox => "outbox",
            Self::Membership => "membership",
            Self::History => "history",
        }
    }
}

/// The state of the connection.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum State {
    /// `connect` has not been called.
    Idle,
    /// The first attempt is in progress. This is not reported as an event.
    Connecting,
    /// Connected. Missed events are delivered next.
    Online {
        /// The node.
        server: String,
    },
    /// The connection was lost or an attempt failed. The client reconnects automatically.
    Offline {
        /// The cause.
        reason: String,
    },
    /// The client stopped permanently. Queued messages stay in the store.
    Ended {
        /// The cause.
        error: Error,
        /// The same cause, if the server ended the connection.
        reason: Option<EndReason>,
    },
    /// `close` was called. This is not reported as an event.
    Closed,
}

impl State {
    /// The name in lower case.
    #[must_use]
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Connecting => "connecting",
            Self::Online { .. } => "online",
            Self::Offline { .. } => "offline",
            Self::Ended { .. } => "ended",
            Self::Closed => "closed",
        }
    }
}

/// The user's presence on this device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// The user is active.
    Online,
    /// The user is connected but inactive.
    Away,
}

/// A change of devices or keys. A program that shows conversations should show these.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
pub enum DeviceEvent {
    /// A device is new, has new keys, was removed, or has invalid keys.
    News(News),
    /// The recipients of a thread changed, or a device was signed.
    Notice(Notice),
    /// A device could not decrypt messages from this one.
    ResendRequested {
        /// The requesting device.
        by: DeviceRef,
        /// The number of messages.
        count: usize,
        /// Whether the resend waits for the user's consent, because the device's keys are not verified.
        is_held: bool,
    },
    /// The cluster no longer had this device's keys, so new ones were published.
    KeysReplaced,
    /// The user's own devices were checked.
    Checked {
        /// The devices that were neither linked nor approved.
        unverified: Vec<DeviceId>,
        /// Whether this device lacks the account key.
        is_unsigned: bool,
    },
    /// A restore that an earlier run left unfinished has completed.
    Restored {
        /// The number of messages that it added.
        count: usize,
    },
    /// Such a restore failed, and will be retried.
    RestoreDelayed(Error),
}

impl DeviceEvent {
    /// The name in snake case.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::News(News::NewDevice(_)) => "new_device",
            Self::News(News::NewKeys(_)) => "new_keys",
            Self::News(News::Gone(_)) => "gone",
            Self::News(News::NotBelieved(..)) => "not_believed",
            Self::News(News::Joined(_)) | Self::Notice(Notice::RecipientAdded(..)) => "recipient_added",
            Self::Notice(Notice::RecipientRemoved(..)) => "recipient_removed",
            Self::Notice(Notice::MemberUnverified(..)) => "member_unverified",
            Self::Notice(Notice::DeviceSigned(_)) => "device_signed",
            Self::ResendRequested { is_held: false, .. } => "resend_requested",
            Self::ResendRequested { is_held: true, .. } => "resend_held",
            Self::KeysReplaced => "keys_replaced",
            Self::Checked { .. } => "checked",
            Self::Restored { .. } => "restored",
            Self::RestoreDelayed(_) => "restore_delayed",
        }
    }

    fn subject(&self) -> Option<&DeviceRef> {
        match self {
            Self::News(News::NewDevice(it) | News::NewKeys(it) | News::Gone(it) | News::NotBelieved(it, _))
            | Self::Notice(Notice::DeviceSigned(it))
            | Self::ResendRequested { by: it, .. } => Some(it),
            _ => None,
        }
    }

    /// The user that it concerns, if it names one.
    #[must_use]
    pub fn user(&self) -> Option<&UserId> {
        match self {
            Self::News(News::Joined(user))
            | Self::Notice(
                Notice::RecipientAdded(_, user) | Notice::RecipientRemoved(_, user) | Notice::MemberUnverified(_, user),
            ) => Some(user),
            _ => self.subject().map(|device| &device.user_id),
        }
    }

    /// The device that it concerns, if it names one.
    #[must_use]
    pub fn device(&self) -> Option<&DeviceId> {
        self.subject().map(|device| &device.device_id)
    }

    /// The thread that it concerns, if it names one.
    #[must_use]
    pub fn thread(&self) -> Option<ThreadId> {
        match self {
            Self::Notice(
                Notice::RecipientAdded(thread, _)
                | Notice::RecipientRemoved(thread, _)
                | Notice::MemberUnverified(thread, _),
            ) => Some(*thread),
            _ => None,
        }
    }
}
