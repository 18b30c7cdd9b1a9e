//! JSON view of a message.
//!
//! Owns: the JSON of the contract's Message, Recipient and Pin, and of a difference between envelopes and devices, with their
//! schemas.
//! Must not know: how they were read, or who may see them.

use super::{Ciphertext, ContentView, KindView, LinkPreviewsView, MetadataView, PollView, RepliesView, Told};
use crate::api::card::{CardPicturesView, CardView};
use crate::api::schema::{always, described_as, or_null};
use crate::api::time::Rfc3339;
use messenger_proto::app_post::Persona;
use messenger_proto::emoji::Emoji;
use messenger_proto::envelope::{DeviceMismatch, DeviceName};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Seq, ThreadId, UserId};
use messenger_proto::model::{ContentType, DeliveryState, Message, Reaction, Recipient};
use messenger_proto::pins::Pin;
use messenger_proto::user_groups::{GroupId, MentionedGroup};
use messenger_proto::wake::Notify;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::ser::SerializeSeq;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use std::borrow::Cow;

/// An attachment's JSON object, as its sender wrote it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AttachmentView<'a>(&'a str);

impl Serialize for AttachmentView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw: &RawValue = serde_json::from_str(self.0).map_err(serde::ser::Error::custom)?;
        raw.serialize(serializer)
    }
}

impl JsonSchema for AttachmentView<'_> {
    fn schema_name() -> Cow<'static, str> {
        "Attachment".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object", "required": ["id"],
            "description": "An attachment, as provided by the sender. Up to 1,024 bytes of JSON.",
            "properties": { "id": { "type": "string", "minLength": 1, "maxLength": 256 } },
            "additionalProperties": true,
        })
    }
}

/// Each attachment of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AttachmentsView<'a>(pub &'a [String]);

described_as!(AttachmentsView<'_>, Vec<AttachmentView>);

impl Serialize for AttachmentsView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut seq = serializer.serialize_seq(Some(self.0.len()))?;
        for attachment in self.0 {
            seq.serialize_element(&AttachmentView(attachment))?;
        }
        seq.end()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ReactionsView<'a>(&'a [Reaction]);

described_as!(ReactionsView<'_>, Vec<ReactionView>);

impl Serialize for ReactionsView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(ReactionView::of))
    }
}

/// An emoji and the users who reacted to the message with it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Reaction")]
struct ReactionView<'a> {
    emoji: &'a Emoji,
    #[schemars(length(min = 1))]
    by: &'a [UserId],
    /// When each user in `by` reacted, in the same order. Null for a reaction from before version 8.
    reacted_at: Vec<Option<Rfc3339>>,
}

impl<'a> ReactionView<'a> {
    fn of(reaction: &'a Reaction) -> Self {
        let reacted_at = reaction.with_times().map(|(_, at)| at.map(Rfc3339)).collect();
        Self { emoji: &reaction.emoji, by: &reaction.by, reacted_at }
    }

    fn size_hint(reaction: &Reaction) -> usize {
        let by: usize = reaction.by.iter().map(|user| user.as_str().len() + 30).sum();
        40 + 2 * reaction.emoji.as_str().len() + by
    }
}

/// The incoming webhook that posted a message.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "PostingWebhook")]
struct PostingWebhookView<'a> {
    id: &'a DeviceId,
    /// Null if the message is edited or deleted, or was posted before cluster version 10.
    name: Option<&'a str>,
}

/// The name and icon that a bot chose for one message. Display them only together with a label that marks the sender as a bot.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Persona")]
struct PersonaView<'a> {
    name: Option<&'a str>,
    /// A Unicode emoji, or a custom one as `:name:`.
    icon_emoji: Option<&'a str>,
    /// The server's copy of this picture is in `card_pictures`, once it has been fetched.
    icon_url: Option<&'a str>,
}

impl<'a> PersonaView<'a> {
    fn of(message: &'a Message) -> Option<Self> {
        let Persona { name, icon_emoji, icon_url } = message.persona().filter(|it| **it != Persona::default())?;
        Some(Self { name: name.as_deref(), icon_emoji: icon_emoji.as_deref(), icon_url: icon_url.as_deref() })
    }
}

/// A message.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Message", transform = always("ciphertext"))]
#[allow(clippy::struct_excessive_bools, reason = "each is a member of the JSON")]
pub struct MessageView<'a> {
    id: MessageId,
    thread_id: ThreadId,
    seq: Seq,
    /// In a system message, the owner of the API key, who need not be a participant.
    sender_id: &'a UserId,
    sender_device_id: &'a DeviceId,
    /// Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is
    /// then the webhook's creator, who wrote only its edits.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PostingWebhookView")]
    incoming_webhook: Option<PostingWebhookView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PersonaView")]
    persona: Option<PersonaView<'a>>,
    client_seq: ClientSeq,
    #[serde(skip_serializing_if = "Told::is_apart")]
    #[schemars(schema_with = "message_ciphertext")]
    ciphertext: Told<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ContentView")]
    content: Option<ContentView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "KindView")]
    envelope_type: Option<KindView<'a>>,
    content_type: ContentType,
    attachments: AttachmentsView<'a>,
    reply_to_msg_id: Option<MessageId>,
    /// The root of the reply thread that the message belongs to. Absent unless the message is such a reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MessageId")]
    root_id: Option<MessageId>,
    /// Present and true if the reply also belongs to the main timeline.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    broadcast: bool,
    /// The reply's position under its root, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u64")]
    reply_number: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "RepliesView")]
    replies: Option<RepliesView>,
    /// The users that the message mentions. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<UserId>")]
    mentions: Option<&'a [UserId]>,
    /// The user groups that the message mentions. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<GroupMentionView>")]
    group_mentions: Option<GroupMentionsView<'a>>,
    /// Present and true if the message mentions all participants.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    mention_all: bool,
    /// `silent` or `urgent`, if the sender requested that. Absent for `normal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Notify")]
    notify: Option<Notify>,
    /// Present and true if the sender marked the message as forwarded.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    forwarded: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MetadataView")]
    metadata: Option<MetadataView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "PollView")]
    poll: Option<PollView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "CardView")]
    card: Option<CardView<'a>>,
    /// The server's copies of the pictures that the card references by URL. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "CardPicturesView")]
    card_pictures: Option<CardPicturesView<'a>>,
    /// Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "LinkPreviewsView")]
    link_previews: Option<LinkPreviewsView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "super::StreamView")]
    stream: Option<super::StreamView>,
    created_at: Rfc3339,
    edited_at: Option<Rfc3339>,
    expires_at: Option<Rfc3339>,
    /// Whether the content of the message was deleted.
    deleted: bool,
    reactions: ReactionsView<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ReceiptsView")]
    receipts: Option<ReceiptsView>,
}

fn message_ciphertext(generator: &mut SchemaGenerator) -> Schema {
    or_null::<Ciphertext>(
        generator,
        "The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent \
         with `envelopes` and none is for this device (as on the sending device), or if it was edited after this \
         user left the thread.",
    )
}

/// The delivery and read counts of a message. Visible only to the sender.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Receipts")]
pub struct ReceiptsView {
    /// The recipients who have read the message or are expected to. Bots and users who cannot sign in are not expected
    /// to, unless there is no other recipient.
    of: u32,
    delivered: u32,
    read: u32,
}

impl<'a> MessageView<'a> {
    /// The view of a message; its `receipts` are there if the message carries them.
    #[must_use]
    pub fn of(message: &'a Message) -> Self {
        let receipts = message.receipts.as_ref();
        let extras = message.extras.as_deref();
        let sent = extras.map(|extras| &extras.sent);
        let (ciphertext, content) = ContentView::split(message.ciphertext.as_deref(), message.readable);
        let webhook_name = message.webhook_author().and_then(|webhook| webhook.name);
        let closed_stream = message.stream().filter(|stream| !stream.is_open());
        Self {
            id: message.id,
            thread_id: message.thread,
            seq: message.seq,
            sender_id: &message.sender,
            sender_device_id: &message.device,
            incoming_webhook: message.incoming_webhook().map(|it| PostingWebhookView { id: it.id, name: webhook_name }),
            persona: PersonaView::of(message),
            broadcast: message.is_broadcast(),
            client_seq: message.client_seq,
            ciphertext,
            content,
            envelope_type: message.enveloped.as_ref().and_then(|own| own.kind.as_ref()).map(KindView),
            content_type: message.content_type,
            attachments: AttachmentsView(&message.attachments),
            reply_to_msg_id: message.reply_to,
            root_id: sent.and_then(|sent| sent.audience.root),
            reply_number: extras.map(|extras| extras.reply_number).filter(|number| *number > 0),
            replies: extras.and_then(|extras| extras.replies).map(RepliesView::of),
            mentions: sent.map(|sent| sent.audience.mentions.as_slice()).filter(|users| !users.is_empty()),
            group_mentions: sent.map(|sent| GroupMentionsView(&sent.audience.groups)).filter(|it| !it.0.is_empty()),
            mention_all: sent.is_some_and(|sent| sent.audience.everyone),
            notify: extras.and_then(|extras| extras.notify),
            stream: message.stream().map(super::StreamView::of),
            forwarded: sent.is_some_and(|sent| sent.forwarded),
            metadata: MetadataView::of(sent.and_then(|sent| sent.metadata.as_ref())),
            poll: message.poll().map(PollView::of),
            card: message.card().map(CardView),
            card_pictures: CardPicturesView::of(message.card_pictures()),
            link_previews: Some(LinkPreviewsView(message.link_previews())).filter(|view| !view.0.is_empty()),
            created_at: Rfc3339(message.id.created_at()),
            // A client that does not know streams has applied their checkpoints as edits, and ignores an unedited message.
            edited_at: message.edited_at.or(closed_stream.map(|_| message.id.created_at())).map(Rfc3339),
            expires_at: message.expires_at.map(Rfc3339),
            deleted: message.deleted,
            reactions: ReactionsView(&message.reactions),
            receipts: receipts.map(|counts| ReceiptsView {
                of: counts.of,
                delivered: counts.delivered,
                read: counts.read,
            }),
        }
    }

    /// The view without what differs from device to device.
    #[must_use]
    pub fn unopened(message: &'a Message) -> Self {
        Self { ciphertext: Told::Apart, envelope_type: None, ..Self::of(message) }
    }

    /// The view without the receipts and the vote of one user.
    #[must_use]
    pub fn for_all(self) -> Self {
        Self { receipts: None, poll: self.poll.map(PollView::for_all), ..self }
    }

    /// The view for a push notification, which has too little space for a card or the URL of an icon.
    #[must_use]
    pub fn without_card(self) -> Self {
        Self { card: None, card_pictures: None, persona: None, ..self }
    }

    /// The view for an export, which may be passed on and so omits the viewer's vote in an anonymous poll.
    #[must_use]
    pub fn for_export(self) -> Self {
        Self { poll: self.poll.map(PollView::for_export), ..self }
    }

    /// About how many bytes the view takes.
    #[must_use]
    pub fn size_hint(message: &Message) -> usize {
        let ciphertext = message.ciphertext.as_ref().map_or(0, |bytes| bytes.len().div_ceil(3) * 4);
        let attachments: usize = message.attachments.iter().map(|attachment| attachment.len() + 1).sum();
        let reactions: usize = message.reactions.iter().map(ReactionView::size_hint).sum();
        let extras = message.extras.as_ref().map_or(0, |extras| 192 + extras.weight());
        640 + ciphertext + attachments + reactions + extras
    }
}

/// A pinned message.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Pin")]
pub struct PinView<'a> {
    message_id: MessageId,
    by: &'a UserId,
    at: Rfc3339,
}

impl<'a> PinView<'a> {
    /// The view of a pin.
    #[must_use]
    pub fn of(pin: &'a Pin) -> Self {
        Self { message_id: pin.message, by: &pin.by, at: Rfc3339(pin.at) }
    }
}

/// The delivery state of a message for one recipient.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Recipient")]
pub struct RecipientView<'a> {
    recipient_id: &'a UserId,
    state: DeliveryState,
    delivered_at: Option<Rfc3339>,
    read_at: Option<Rfc3339>,
    /// Present if the member is a bot or cannot sign in. The message's `receipts` do not wait for such a member.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "bool")]
    passive: Option<bool>,
}

impl<'a> RecipientView<'a> {
    /// The view of a row.
    #[must_use]
    pub fn of(recipient: &'a Recipient) -> Self {
        Self {
            recipient_id: &recipient.user,
            state: recipient.state,
            delivered_at: recipient.delivered_at.map(Rfc3339),
            read_at: recipient.read_at.map(Rfc3339),
            passive: recipient.passive.then_some(true),
        }
    }
}

/// How envelopes differ from the devices there are.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MismatchView<'a> {
    /// Devices that have no envelope.
    #[serde(rename = "missing_devices")]
    missing: Vec<NameView<'a>>,
    /// Devices that have an envelope but do not belong to a participant, or that are the sending device.
    #[serde(rename = "extra_devices")]
    extra: Vec<NameView<'a>>,
    /// Devices whose registration id differs from the one in the envelope.
    #[serde(rename = "stale_devices")]
    stale: Vec<NameView<'a>>,
}

/// Identifies one device of a user.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "DeviceName")]
struct NameView<'a> {
    user_id: &'a UserId,
    device_id: &'a DeviceId,
}

impl<'a> MismatchView<'a> {
    /// The view of a difference.
    #[must_use]
    pub fn of(mismatch: &'a DeviceMismatch) -> Self {
        let name = |name: &'a DeviceName| NameView { user_id: &name.user, device_id: &name.device };
        let names = |names: &'a [DeviceName]| names.iter().map(name).collect();
        Self { missing: names(&mismatch.missing), extra: names(&mismatch.extra), stale: names(&mismatch.stale) }
    }
}

/// A user group that a message mentions.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "GroupMention")]
struct GroupMentionView<'a> {
    id: GroupId,
    /// The group's handle when the message was sent.
    handle: &'a str,
}

#[derive(Debug, Clone, Copy)]
struct GroupMentionsView<'a>(&'a [MentionedGroup]);

impl Serialize for GroupMentionsView<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|group| GroupMentionView { id: group.id, handle: &group.handle }))
    }
}
