//! Thread event with its encoded frame, shared by all sessions of a node.
//!
//! Owns: the facts a session decides by, beside the frame's body, which is encoded once.
//! Must not know: who is connected, sockets, storage.
//! Invariants: `body` is the same for every viewer; what differs (`frame_seq`, the sender's counts, what is in a device's
//! envelope) is not in it.

use bytes::Bytes;
use messenger_proto::ids::{DeviceId, MessageId, Millis, Position, Rev, Seq, ThreadId, UserId};
use messenger_proto::inbox::ThreadState;
use messenger_proto::trace::SpanName;
use messenger_proto::weight::ITEM;

/// An event, and the JSON members of its frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedEvent {
    /// The thread it happened in.
    pub thread: ThreadId,
    /// Its place among events and receipts.
    pub rev: Rev,
    /// Its place among events; `None` for receipts.
    pub seq: Option<Seq>,
    /// When it happened.
    pub at: Millis,
    /// What a session needs to know of it.
    pub kind: EventKind,
    /// The frame's members as JSON text, with neither the outer braces nor `frame_seq`.
    pub body: Bytes,
    /// Members for the sender of a message only, as `body`; empty when there are none.
    pub for_sender: Bytes,
    /// Members for the viewer's device only, likewise; what it has in an envelope.
    pub for_device: Bytes,
    /// What it is told because of, if that is traced.
    pub span: Option<SpanName>,
}

/// What a session needs to know of an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventKind {
    /// A message.
    Message {
        /// Who sent it.
        sender: UserId,
        /// Members for whom it failed, or who have it already.
        hidden_from: Vec<UserId>,
    },
    /// Something about an older message changed.
    Change {
        /// Members who may not see the message.
        hidden_from: Vec<UserId>,
    },
    /// The thread, or its membership, changed.
    Thread {
        /// The member that it took out, if any.
        removed: Option<UserId>,
        /// Members who block whoever changed it, where that hides the change.
        hidden_from: Vec<UserId>,
        /// Whether the channel is archived, if the event changed a channel's settings.
        archived: Option<bool>,
    },
    /// One or more consecutive joins and departures, of which a channel announces only the number of members.
    Members {
        /// The revision before the first of them.
        after: Rev,
        /// The users who left, sorted. Their sessions must read the thread instead.
        left: Vec<UserId>,
    },
    /// The thread was hidden from members until now. It is no frame, and has their sessions read the thread.
    Shown {
        /// The members.
        to: Vec<UserId>,
    },
    /// A member's devices took messages.
    Delivered {
        /// The member.
        by: UserId,
        /// Whose messages; `None` when they were too many to name.
        senders: Option<Vec<UserId>>,
    },
    /// A member read messages.
    Read {
        /// The member.
        by: UserId,
        /// The member's device that read, if it is known.
        device: Option<DeviceId>,
        /// Not to be told now: a gathering of such reads follows, see [`LateReads`].
        deferred: bool,
    },
    /// A member who sends no read receipts read messages. Only the member's other devices receive it.
    PrivateRead {
        /// The member.
        by: UserId,
        /// The member's device that read, if it is known.
        device: Option<DeviceId>,
    },
    /// A member changed its own settings of the thread.
    Settings {
        /// The member; nobody else is told.
        of: UserId,
        /// The member's device that did, if it is known.
        device: Option<DeviceId>,
        /// Whether it has let the thread in.
        state: ThreadState,
    },
}

/// A user's read marker in a channel, encoded for the user's other devices.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnRead {
    /// The channel.
    pub thread: ThreadId,
    /// The device that moved the marker, if it is known.
    pub device: Option<DeviceId>,
    /// The newest message that was read.
    pub up_to: MessageId,
    /// The members of the `read` frame, in the format of [`SharedEvent::body`].
    pub body: Bytes,
}

/// Something that is told once and stored nowhere.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EphemeralFrame {
    /// Whom it is about, and comes from.
    pub from: UserId,
    /// What it is about.
    pub kind: EphemeralKind,
    /// As [`SharedEvent::body`].
    pub body: Bytes,
    /// Whom that user keeps away.
    pub away: Vec<UserId>,
    /// Of [`EphemeralKind::Blocked`]: the version of the list of the session's own user that says so.
    pub version: u64,
    /// The user has stopped typing, or is offline.
    pub stops: bool,
}

/// A chunk of a streamed reply, with the members of its frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedChunk {
    /// The reply's thread.
    pub thread: ThreadId,
    /// The reply's sender.
    pub sender: UserId,
    /// The device that appended it, which does not receive it.
    pub device: DeviceId,
    /// The members who may see it.
    pub readers: messenger_proto::streams::Readers,
    /// As [`SharedEvent::body`].
    pub body: Bytes,
}

/// What an [`EphemeralFrame`] is about; of the same kind and user, a later one takes the place of an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum EphemeralKind {
    /// The session's own user changed who may see its presence. It is no frame, and tells the session to look again.
    Privacy,
    /// The session's own user keeps the user away from now on, who is shown as not being there.
    Blocked,
    /// The user keeps the session's own away from now on, and is shown as not being there.
    BlockedBy,
    /// The user came, went or is away.
    Presence,
    /// The user types in the thread, or stopped: see [`EphemeralFrame::stops`].
    Typing(ThreadId),
}

/// The reads of one thread that were held back, the latest of each member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LateReads {
    /// The thread.
    pub thread: ThreadId,
    /// In order of `rev`.
    pub reads: Vec<std::sync::Arc<SharedEvent>>,
}

impl SharedEvent {
    /// Whether a device of `viewer`, a member at the time, is told of it.
    #[must_use]
    pub fn concerns(&self, viewer: &UserId, device: &DeviceId) -> bool {
        match &self.kind {
            EventKind::Shown { .. } => false,
            EventKind::Members { .. } => true,
            EventKind::Message { hidden_from, .. }
            | EventKind::Change { hidden_from }
            | EventKind::Thread { hidden_from, .. } => !hidden_from.contains(viewer),
            EventKind::Read { by, device: reader, .. } => by != viewer || reader.as_ref() != Some(device),
            EventKind::PrivateRead { by, device: reader } => by == viewer && reader.as_ref() != Some(device),
            EventKind::Settings { of, device: changed_on, .. } => of == viewer && changed_on.as_ref() != Some(device),
            EventKind::Delivered { by, senders } => {
                by != viewer && senders.as_ref().is_none_or(|senders| senders.contains(viewer))
            }
        }
    }

    /// Whether nothing is missing between an earlier revision and this event.
    #[must_use]
    pub fn follows(&self, earlier: Rev) -> bool {
        match self.kind {
            EventKind::Members { after, .. } => (after..self.rev).contains(&earlier),
            _ => self.rev == earlier.next(),
        }
    }

    /// The position of a device that was at `before` and took this event.
    #[must_use]
    pub fn position_after(&self, before: Position) -> Position {
        Position { seq: self.seq.unwrap_or(before.seq), rev: self.rev }
    }

    /// About how much memory it holds.
    #[must_use]
    pub fn weight(&self) -> usize {
        let names = match &self.kind {
            EventKind::Message { hidden_from: names, .. }
            | EventKind::Change { hidden_from: names }
            | EventKind::Thread { hidden_from: names, .. }
            | EventKind::Members { left: names, .. }
            | EventKind::Shown { to: names } => names.len(),
            EventKind::Delivered { senders, .. } => senders.as_ref().map_or(0, Vec::len),
            EventKind::Read { .. } | EventKind::PrivateRead { .. } | EventKind::Settings { .. } => 0,
        };
        size_of::<Self>() + self.body.len() + self.for_sender.len() + self.for_device.len() + names * ITEM
    }
}
