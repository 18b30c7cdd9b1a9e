//! Events of a shard's stream.
//!
//! Owns: the events that applying a command gives, and how they answer to a viewer.
//! Must not know: frames, sockets, JSON.
//! Invariants: a thread's events carry `rev` without gaps, in order; one with a `seq` is also stored, one without is a
//! receipt, recoverable as a watermark. So a follower that holds `rev` n takes n + 1 next and anything else is a gap.

use crate::asset::KeptAsset;
use crate::channel::MemberCount;
use crate::emoji::Emoji;
use crate::envelope::{Envelope, EnvelopeKind};
use crate::ids::{DeviceId, MessageId, Millis, Rev, Seq, ThreadId, UserId};
use crate::inbox::SettingsChanged;
use crate::keys::{DeviceEvent, MemberDevices, PrekeysLow};
use crate::model::{DeletionReason, Message, Participant, ReceiptKind, Thread};
use crate::moderation::SuspensionEvent;
use crate::pins::Pinned;
use crate::profile::ProfileEvent;
use crate::thread_update::Updated;
use crate::trace::SpanName;
use bytes::Bytes;

crate::wire_enum! {
    /// One item of a shard's stream.
    #[allow(clippy::large_enum_variant, reason = "nearly all are of threads")]
    pub enum Event {
        1 => Thread(ThreadEvent),
        2 => User(UserEvent),
        20 => Device(DeviceEvent),
        21 => PrekeysLow(PrekeysLow),
        22 => MemberDevices(MemberDevices),
        70 => Suspension(SuspensionEvent),
        110 => Profile(ProfileEvent),
        /// The cluster looked into an asset. It says neither where its bytes are nor what is in them.
        168 => Asset(KeptAsset),
        370 => ReplyThread(crate::replies::ReplyThreadChanged),
        330 => ChannelRead(crate::channel_reads::ChannelRead),
        540 => Imported(crate::import::MessagesImported),
        680 => Changed(crate::changed::Changed),
    }
}

crate::wire_struct! {
    /// Something happened in a thread.
    pub struct ThreadEvent {
        1 => thread: ThreadId,
        2 => rev: Rev,
        /// The thread's event number; `None` for receipts.
        3 => seq: Option<Seq>,
        4 => at: Millis,
        5 => body: ThreadEventBody,
        /// Members at the time who are not told: it is of a message that they may not see. Empty in what is read from
        /// storage, which is read for one viewer.
        6 => hidden_from: Vec<UserId>,
        /// What each device has for itself of a new or edited message, in order of user and device. Empty in what is read
        /// from storage, which is read for one device.
        7 => envelopes: Vec<Envelope>,
        /// What led to it, if that is traced; never in what is read from storage.
        8 => span: Option<SpanName>,
    }
}

crate::wire_enum! {
    /// What happened.
    pub enum ThreadEventBody {
        1 => Message(Message),
        2 => Created(Created),
        3 => ParticipantAdded(ParticipantAdded),
        4 => ParticipantRemoved(ParticipantRemoved),
        5 => Receipt(Receipt),
        6 => Updated(Updated),
        7 => Edited(Edited),
        8 => Deleted(Deleted),
        9 => Reacted(Reacted),
        10 => Pinned(Pinned),
        11 => Resent(Resent),
        12 => Shown(Shown),
        /// Has no `seq`, like a receipt: the member's row says so, too.
        120 => Settings(SettingsChanged),
        540 => Imported(crate::import::HistoryImported),
        640 => Poll(crate::polls::PollChanged),
        641 => Previews(crate::link_previews::PreviewsChanged),
        45 => Metadata(crate::message_update::MetadataChanged),
    }
}

crate::wire_struct! {
    /// The thread was made; the thread as of then.
    pub struct Created { 1 => thread: Thread }
}

crate::wire_struct! {
    /// A member joined.
    pub struct ParticipantAdded {
        1 => by: UserId,
        2 => participant: Participant,
        /// For the member itself: the thread as it is when the event is read. `None` in storage and in streams.
        3 => thread: Option<Box<Thread>>,
        4 [LargeChannels] => count: Option<MemberCount>,
    }
}

crate::wire_struct! {
    /// A member left or was removed; `promoted` became admin because of it.
    pub struct ParticipantRemoved {
        1 => by: UserId,
        2 => user: UserId,
        3 => promoted: Option<UserId>,
        4 [LargeChannels] => count: Option<MemberCount>,
        /// The member is removed because the thread was deleted.
        5 [ThreadDeletion] => is_deletion: bool,
    }
}

crate::wire_struct! {
    /// The message that an event changed.
    pub struct Subject {
        1 => id: MessageId,
        /// Its own number.
        2 => seq: Seq,
    }
}

crate::wire_struct! {
    /// A message says something else.
    pub struct Edited {
        1 => of: Subject,
        /// What it says when the event is read, not when it happened; `None` once it was deleted, and in storage.
        2 => ciphertext: Option<Bytes>,
        /// What that is called, if it was in an envelope.
        3 => kind: Option<EnvelopeKind>,
        /// The thread is readable by the server, and `ciphertext` holds UTF-8 text.
        4 => readable: bool,
        /// The JSON of the card that accompanies `ciphertext`; `None` in storage.
        800 => card: Option<String>,
        /// Set if the event is a checkpoint or the end of a streamed reply, not an edit. It describes `ciphertext`.
        820 => stream: Option<crate::streams::StreamStatus>,
    }
}

crate::wire_struct! {
    /// A message says nothing any more.
    pub struct Deleted { 1 => of: Subject, 2 => reason: DeletionReason }
}

crate::wire_struct! {
    /// A member put an emoji on a message, or took it off.
    pub struct Reacted {
        1 => of: Subject,
        2 => emoji: Emoji,
        3 => by: UserId,
        4 => present: bool,
        /// The event that put it on: whoever blocked its user then is told neither of that nor of its end. `None` if that was
        /// before version 7, or if nobody did.
        5 => since: Option<Seq>,
    }
}

crate::wire_struct! {
    /// A message that had failed was sent again to these. It is stored as this; they are told the message.
    /// A message that is restored from a backup has this event without any recipient.
    pub struct Resent { 1 => of: Subject, 2 => to: Vec<UserId> }
}

crate::wire_struct! {
    /// A thread is shown to these members, from whom a block hid it: they are told it from their joining on.
    pub struct Shown { 1 => to: Vec<UserId> }
}

crate::wire_struct! {
    /// A member's watermark moved.
    pub struct Receipt {
        1 => kind: ReceiptKind,
        2 => by: UserId,
        /// The highest message covered.
        3 => up_to: MessageId,
        4 => up_to_seq: Seq,
        /// Those whose messages this newly covers; `None` when they were too many to name.
        5 => senders: Option<Vec<UserId>>,
        /// Members present; in a large thread reads are told less often.
        6 => members: u32,
        /// Of a read: the member's device that read, if it is known.
        7 => device: Option<DeviceId>,
        /// A read by a member who sends no read receipts. Only the member's own devices receive it.
        8 => private: bool,
    }
}

crate::wire_struct! {
    /// A user's index changed: it joined or left a thread.
    pub struct UserEvent { 1 => user: UserId, 2 => thread: ThreadId, 3 => present: bool, 4 => source_seq: Seq }
}

impl ThreadEventBody {
    /// The number of members, if the event is a join or a departure that is announced only by that number.
    #[must_use]
    pub fn quiet_count(&self) -> Option<u32> {
        let (Self::ParticipantAdded(ParticipantAdded { count, .. })
        | Self::ParticipantRemoved(ParticipantRemoved { count, .. })) = self
        else {
            return None;
        };
        count.filter(|count| count.is_quiet).map(|count| count.members)
    }

    /// The older message that it is about, if it is about one.
    #[must_use]
    pub fn subject(&self) -> Option<&Subject> {
        match self {
            Self::Edited(edited) => Some(&edited.of),
            Self::Deleted(deleted) => Some(&deleted.of),
            Self::Reacted(reacted) => Some(&reacted.of),
            Self::Pinned(pinned) => Some(&pinned.of),
            Self::Resent(resent) => Some(&resent.of),
            Self::Poll(changed) => Some(&changed.of),
            Self::Previews(changed) => Some(&changed.of),
            Self::Metadata(changed) => Some(&changed.of),
            Self::Message(_)
            | Self::Created(_)
            | Self::ParticipantAdded(_)
            | Self::ParticipantRemoved(_)
            | Self::Receipt(_)
            | Self::Updated(_)
            | Self::Shown(_)
            | Self::Imported(_)
            | Self::Settings(_) => None,
        }
    }
}

impl ThreadEvent {
    /// An event that is hidden from nobody.
    #[must_use]
    pub fn new(thread: ThreadId, rev: Rev, seq: Option<Seq>, at: Millis, body: ThreadEventBody) -> Self {
        Self { thread, rev, seq, at, body, hidden_from: Vec::new(), envelopes: Vec::new(), span: None }
    }

    /// Whether a device of `viewer`, a member at the time, is told of it. A user's reads are news to its other devices.
    #[must_use]
    pub fn concerns(&self, viewer: &UserId, device: &DeviceId) -> bool {
        match &self.body {
            ThreadEventBody::Receipt(receipt) if receipt.by == *viewer => {
                receipt.kind == ReceiptKind::Read && receipt.device.as_ref() != Some(device)
            }
            ThreadEventBody::Receipt(Receipt { private: true, .. }) => false,
            ThreadEventBody::Receipt(Receipt { kind: ReceiptKind::Delivered, senders: Some(senders), .. }) => {
                senders.contains(viewer)
            }
            ThreadEventBody::Settings(changed) => changed.user == *viewer && changed.device.as_ref() != Some(device),
            _ => !self.hidden_from.contains(viewer),
        }
    }
}
