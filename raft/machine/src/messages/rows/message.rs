//! Row of a message, which is also its event.
//!
//! Layout: `13 | thread | seq BE64`; the value begins with [`MessageMeta`].
//! Owns: the message's row, and reading the small part of it without the large one.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change, the value only gains fields; the current ciphertext is here and
//! nowhere else, unless it was sent in envelopes, which have rows of their own; within a thread ids grow with `seq`.

use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter, row_key};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::rows::member::SeqRange;
use bytes::Bytes;
use messenger_proto::asset::AssetId;
use messenger_proto::card::CardPicture;
use messenger_proto::emoji::Emoji;
use messenger_proto::envelope::{EnvelopeKind, Enveloped};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Millis, Rev, Seq, ThreadId, UserId};
use messenger_proto::job::JobId;
use messenger_proto::link_previews::LinkPreview;
use messenger_proto::metadata::Metadata;
use messenger_proto::model::{ContentType, Message, Reaction};
use messenger_proto::polls::Poll;
use messenger_proto::replies::{Audience, MessageExtras, ReplySummary, SendExtras};
use messenger_proto::streams::StreamStatus;
use messenger_proto::system_messages::NonUserAuthor;
use messenger_proto::wake::Notify;
use messenger_proto::wire::Wire;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use std::ops::ControlFlow;

row_key! {
    #[derive(Copy)]
    pub struct MessageKey[0x13, slot(thread)] => MessageRow {
        thread: ThreadId,
        /// The event's number.
        seq: Seq,
    }
}

messenger_proto::wire_struct! {
    /// A message.
    pub struct MessageRow {
        1 => meta: MessageMeta,
        2 => device: DeviceId,
        3 => client_seq: ClientSeq,
        4 => content_type: ContentType,
        /// Each attachment's JSON object, as the sender wrote it.
        5 => attachments: Vec<String>,
        6 => reply_to: Option<MessageId>,
        7 => edited_at: Option<Millis>,
        8 => expires_at: Option<Millis>,
        /// `None` once deleted, and if the message has only envelopes.
        9 => ciphertext: Option<Bytes>,
        /// In the order in which their emoji were first used.
        10 => reactions: Vec<Reaction>,
        /// What it says is in envelopes.
        11 => enveloped: bool,
        /// Reactions that somebody may not see who blocked their user when they were put on.
        12 => guarded: Vec<GuardedReaction>,
        /// Some members see an earlier version, see [`crate::users::rows::seen_version`].
        13 => earlier_versions: bool,
        /// Those of the attachments that the cluster keeps.
        14 => assets: Vec<AssetId>,
        /// The thread is readable by the server, and `ciphertext` holds UTF-8 text.
        15 => readable: bool,
        /// The edit that wrote the current version, unless that was before version 8. Earlier versions are in
        /// [`super::message_version`].
        16 => last_edit: Option<EditRecord>,
        40 => extras: Option<Box<RowExtras>>,
    }
}

messenger_proto::wire_struct! {
    /// The parts of [`MessageExtras`] that are not in [`MessageMeta::audience`].
    #[derive(Default)]
    pub struct RowExtras {
        1 => forwarded: bool,
        2 => metadata: Option<Metadata>,
        3 => reply_number: u64,
        4 => replies: Option<ReplySummary>,
        /// The event that last replaced `metadata`.
        45 => metadata_changed: Option<Seq>,
        640 => poll: Option<Box<Poll>>,
        641 => previews: Option<StoredPreviews>,
        /// The JSON of the card.
        800 => card: Option<String>,
        820 => stream: Option<StreamRow>,
        /// The arguments of a private slash command, which no view of the message includes.
        879 => command_arguments: Option<String>,
        /// The name of the incoming webhook that posted the message.
        970 => webhook_name: Option<String>,
        /// A user sent it from a device whose id has the form of an incoming webhook's id.
        990 => imitates_webhook: bool,
        /// The JSON from which a Slack app's text and card were converted.
        1870 => slack_source: Option<String>,
        1871 => persona: Option<Box<messenger_proto::app_post::Persona>>,
        /// The reply also belongs to the main timeline.
        1872 => broadcast: bool,
    }
}

messenger_proto::wire_struct! {
    /// The stream of a streamed reply.
    #[derive(Copy)]
    pub struct StreamRow {
        1 => status: StreamStatus,
        2 => timeout_s: u32,
        3 => checkpoints: u32,
        /// The time of the start, the latest checkpoint or the end.
        4 => written_at: Millis,
        /// The job that closes it after the timeout.
        5 => job: JobId,
    }
}

messenger_proto::wire_struct! {
    /// The link previews of a message. Their pictures are also in [`MessageRow::assets`].
    #[derive(Default)]
    pub struct StoredPreviews {
        1 => list: Vec<LinkPreview>,
        /// The [`messenger_proto::link_previews::url_hash`] of each preview that the sender removed.
        2 => removed: Vec<u64>,
        3 => last_id: u32,
        /// The event that last changed `list` or `card_pictures`.
        4 => changed: Seq,
        800 => card_pictures: Vec<CardPicture>,
    }
}

messenger_proto::wire_struct! {
    /// The edit that wrote a version of a message.
    pub struct EditRecord {
        /// The number of that version. The original is 0.
        1 => number: u32,
        /// The edit's event.
        2 => event: Seq,
        3 => reason: Option<String>,
    }
}

messenger_proto::wire_struct! {
    /// A reaction, and the event that put it on.
    pub struct GuardedReaction { 1 => emoji: Emoji, 2 => by: UserId, 3 => at: Seq }
}

messenger_proto::wire_struct! {
    /// What counting and searching need of a message.
    pub struct MessageMeta {
        1 => id: MessageId,
        2 => rev: Rev,
        3 => sender: UserId,
        4 => deleted: bool,
        /// The event that changed it last; 0 while it is as it was sent.
        5 => changed: Seq,
        /// It is for devices alone, and does not count as unread.
        6 => control: bool,
        /// As its sender said.
        7 => notify: Option<Notify>,
        /// It outlives a deletion, so that the message's notifications can be withdrawn.
        40 => audience: Option<Box<Audience>>,
        /// It began as a streamed reply, and notifies only when its stream closes.
        820 => streamed: bool,
        /// Set if `sender` did not write the message, but owns the key or the incoming webhook that did.
        41 => author: Option<NonUserAuthor>,
    }
}

impl MessageMeta {
    /// Whether a user wrote the message. Compare with `sender` instead to find who is accountable for it.
    #[must_use]
    pub fn is_written_by(&self, user: &UserId) -> bool {
        self.author.is_none() && self.sender == *user
    }

    /// Whether it is a system message, which no block hides.
    #[must_use]
    pub fn is_system(&self) -> bool {
        self.author == Some(NonUserAuthor::System)
    }

    /// The root, if the message is a reply.
    #[must_use]
    pub fn root(&self) -> Option<MessageId> {
        self.audience.as_ref()?.root
    }

    /// Whether the message mentions a user.
    #[must_use]
    pub fn mentions(&self, user: &UserId) -> bool {
        self.audience.as_ref().is_some_and(|audience| audience.includes(user))
    }
}

const META_TAG: u32 = 1;
/// Fields of [`MessageMeta`].
const ID_TAG: u32 = 1;
const SENDER_TAG: u32 = 3;

/// The small part of an encoded [`MessageRow`].
///
/// # Errors
/// [`TableError`] when the bytes are none.
pub fn meta_of(row: &[u8]) -> Result<MessageMeta, TableError> {
    MessageMeta::from_wire(field(row, META_TAG)?).map_err(|error| corrupt(&error))
}

/// The id and the sender of an encoded [`MessageRow`]. Unlike [`meta_of`], it copies nothing to the heap.
///
/// # Errors
/// [`TableError`] when the row is corrupt.
pub fn sender_of(row: &[u8]) -> Result<(MessageId, UserId), TableError> {
    let meta = field(row, META_TAG)?;
    let id: [u8; 16] = field(meta, ID_TAG)?.try_into().map_err(|error| corrupt(&error))?;
    let sender = std::str::from_utf8(field(meta, SENDER_TAG)?).map_err(|error| corrupt(&error))?;
    Ok((MessageId(u128::from_be_bytes(id)), UserId::from_internal(sender).map_err(|error| corrupt(&error))?))
}

fn corrupt(error: &dyn std::fmt::Display) -> TableError {
    TableError(format!("corrupt message row: {error}"))
}

/// The content of a required length-delimited field.
fn field(mut rest: &[u8], wanted: u32) -> Result<&[u8], TableError> {
    while !rest.is_empty() {
        let (tag, wire_type) = decode_key(&mut rest).map_err(|error| corrupt(&error))?;
        if tag == wanted && wire_type == WireType::LengthDelimited {
            let length = decode_varint(&mut rest).map_err(|error| corrupt(&error))?;
            let content = usize::try_from(length).ok().and_then(|length| rest.get(..length));
            return content.ok_or_else(|| corrupt(&"length exceeds the buffer"));
        }
        skip_field(wire_type, tag, &mut rest, DecodeContext::default()).map_err(|error| corrupt(&error))?;
    }
    Err(corrupt(&"a field is missing"))
}

/// Up to so many events are looked up one by one: to begin a scan costs more than that.
const LOOKED_UP: u64 = 4;

/// Calls `visit` for the messages of a range, from the newest on, until it breaks or fails; the value is yet to be
/// decoded.
///
/// # Errors
/// [`TableError`] when storage fails, a key is corrupt, or `visit` says so.
pub fn newest_first(
    tables: &dyn Tables,
    thread: ThreadId,
    range: SeqRange,
    mut visit: impl FnMut(MessageKey, &[u8]) -> Result<ControlFlow<()>, TableError>,
) -> Result<(), TableError> {
    if range.last.0.saturating_sub(range.first.0) >= LOOKED_UP {
        return rows::scan(tables, &messages(thread, range), Direction::Backward, visit);
    }
    for seq in (range.first.0..=range.last.0).rev() {
        let key = MessageKey { thread, seq: Seq(seq) };
        let Some(row) = tables.get(key.encode_inline().as_bytes())? else { continue };
        if visit(key, &row)?.is_break() {
            break;
        }
    }
    Ok(())
}

/// The messages among a thread's events.
#[must_use]
pub fn messages(thread: ThreadId, range: SeqRange) -> KeyRange {
    let mut prefix = KeyWriter::of::<MessageKey>();
    prefix.thread(thread);
    prefix.numbers(range.first, range.last)
}

impl MessageRow {
    /// The envelope type for devices without an envelope, so that every device recognizes a control message, even a deleted one.
    #[must_use]
    pub fn shared_kind(&self) -> Option<EnvelopeKind> {
        (self.meta.control && (self.enveloped || self.meta.deleted)).then(EnvelopeKind::control)
    }

    /// The type of the shared ciphertext, for a stored copy of this version. Replicas of all releases must store the same value.
    #[must_use]
    pub fn stored_kind(&self) -> Option<EnvelopeKind> {
        self.shared_kind().filter(|_| self.enveloped && self.ciphertext.is_some())
    }

    /// The JSON of the card.
    #[must_use]
    pub fn card(&self) -> Option<&str> {
        self.extras.as_ref()?.card.as_deref()
    }

    /// The stream, unless the message was not streamed, or was edited or deleted since.
    #[must_use]
    pub fn stream(&self) -> Option<&StreamRow> {
        self.extras.as_ref()?.stream.as_ref()
    }

    /// Whether the message has an open stream.
    #[must_use]
    pub fn is_streaming(&self) -> bool {
        self.stream().is_some_and(|stream| stream.status.is_open())
    }

    fn take_extras(&mut self) -> Option<Box<MessageExtras>> {
        if self.extras.is_none() && self.meta.audience.is_none() && self.meta.notify.is_none() {
            return None;
        }
        let RowExtras {
            forwarded,
            metadata,
            reply_number,
            replies,
            metadata_changed,
            poll,
            previews,
            card,
            stream,
            command_arguments,
            webhook_name,
            imitates_webhook,
            slack_source,
            persona,
            broadcast,
        } = *self.extras.take().unwrap_or_default();
        let audience = Audience { group_members: Vec::new(), ..*self.meta.audience.take().unwrap_or_default() };
        let sent = SendExtras {
            audience,
            forwarded,
            metadata,
            card,
            command_arguments,
            webhook_name,
            slack_source,
            persona,
            broadcast,
            ..SendExtras::default()
        };
        let StoredPreviews { list: link_previews, card_pictures, .. } = previews.unwrap_or_default();
        let mut extras = MessageExtras {
            sent,
            reply_number,
            replies,
            has_changed_metadata: metadata_changed.is_some(),
            poll,
            link_previews,
            notify: self.meta.notify,
            card_pictures,
            stream: stream.map(|stream| stream.status),
            imitates_webhook,
        };
        if self.meta.deleted {
            extras.erase_content();
        }
        Some(Box::new(extras))
    }

    /// The message, without counts of receipts, and without what is in envelopes.
    #[must_use]
    pub fn into_message(mut self, key: MessageKey) -> Message {
        let (kind, extras) = (self.shared_kind(), self.take_extras());
        Message {
            extras,
            id: self.meta.id,
            thread: key.thread,
            seq: key.seq,
            sender: self.meta.sender,
            device: self.device,
            client_seq: self.client_seq,
            ciphertext: self.ciphertext,
            content_type: self.content_type,
            attachments: self.attachments,
            reply_to: self.reply_to,
            edited_at: self.edited_at,
            expires_at: self.expires_at,
            deleted: self.meta.deleted,
            receipts: None,
            reactions: self.reactions,
            enveloped: (self.enveloped || kind.is_some()).then_some(Enveloped { kind }),
            readable: self.readable,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{device, seq, thread, user};
    use crate::engine::rows::testing::row_round_trips;
    use crate::engine::tables::MemoryTables;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = MessageKey> {
        (thread(), seq()).prop_map(|(thread, seq)| MessageKey { thread, seq })
    }

    fn row() -> impl Strategy<Value = MessageRow> {
        (any::<(u128, u64, bool, u64)>(), user(), device(), any::<(u64, Option<u64>)>(), any::<Option<Vec<u8>>>())
            .prop_map(|((id, number, deleted, changed), sender, device, (client_seq, time), ciphertext)| MessageRow {
                meta: MessageMeta {
                    id: MessageId(id),
                    rev: Rev(number),
                    sender,
                    deleted,
                    changed: Seq(changed),
                    control: !deleted,
                    notify: time.map(|_| Notify::Urgent),
                    audience: None,
                    streamed: deleted,
                    author: deleted.then_some(NonUserAuthor::System),
                },
                device,
                client_seq: ClientSeq(client_seq),
                content_type: ContentType::Text,
                attachments: vec!["{}".into(), String::new()],
                reply_to: time.map(|time| MessageId(u128::from(time))),
                edited_at: time.map(Millis),
                expires_at: None,
                ciphertext: ciphertext.map(Bytes::from),
                reactions: vec![Reaction {
                    emoji: Emoji::new("+").unwrap(),
                    by: vec![UserId::new("u").unwrap()],
                    at: Vec::new(),
                }],
                enveloped: deleted,
                guarded: vec![GuardedReaction {
                    emoji: Emoji::new("+").unwrap(),
                    by: UserId::new("u").unwrap(),
                    at: Seq(changed),
                }],
                earlier_versions: deleted,
                assets: vec![AssetId(id)],
                readable: false,
                last_edit: None,
                extras: None,
            })
    }

    proptest! {
        #[test]
        fn rows_round_trip(row in row()) {
            row_round_trips(&row);
            prop_assert_eq!(meta_of(&row.to_wire()).unwrap(), row.meta);
        }

        #[test]
        fn the_small_part_of_arbitrary_bytes_never_panics(bytes in proptest::collection::vec(any::<u8>(), 0..60)) {
            let _ = meta_of(&bytes);
        }

        #[test]
        fn a_range_holds_the_messages_between_two_numbers(key in key(), first in seq(), last in seq()) {
            let range = messages(ThreadId([1; 16]), SeqRange { first, last });
            let inside = (range.from..range.to).contains(&key.encode());
            prop_assert_eq!(inside, key.thread == ThreadId([1; 16]) && (first..=last).contains(&key.seq));
        }
    }

    #[test]
    fn messages_are_found_newest_first_however_many_there_may_be() {
        let thread = ThreadId([1; 16]);
        let mut tables = MemoryTables::default();
        // Some events are no messages.
        let sent = [1, 2, 4, 5, 7, 8, 9];
        tables.0.extend(sent.map(|seq| (MessageKey { thread, seq: Seq(seq) }.encode(), Bytes::from(vec![seq as u8]))));
        let found = |first, last, most| {
            let mut found = Vec::new();
            newest_first(&tables, thread, SeqRange { first: Seq(first), last: Seq(last) }, |key, row| {
                found.push((key.seq.0, row[0]));
                Ok(if found.len() == most { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
            })
            .unwrap();
            found
        };
        for first in 0..12 {
            for last in first..12 {
                let inside = sent.iter().rev().filter(|seq| (first..=last).contains(*seq));
                let expected: Vec<_> = inside.map(|seq| (*seq, *seq as u8)).collect();
                assert_eq!(found(first, last, usize::MAX), expected);
                assert_eq!(found(first, last, 2), expected[..expected.len().min(2)]);
            }
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = MessageKey { thread: ThreadId([7; 16]), seq: Seq(5) };
        let bytes: [&[u8]; 3] = [&[0x13, 0x0a, 0x73], &[7; 16], &5u64.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
