//! The `Message` type and its parts.
//!
//! Owns: their fields.
//! Must not know: who may see a message.
//! Invariants: a message is built from the JSON that REST and realtime clients receive, so it never shows more than they do.

use super::message_parts::{CardPicture, GroupMention, LinkPreview, Poll, PostingWebhook, Stream};
use super::scalars::{BigInt, DateTime, DeliveryStatus, MessageType, Parsed};
use super::user::User;
use crate::failure::Failure;
use crate::loaders::Loaders;
use crate::run::Run;
use async_graphql::{Context, ID, Object, SimpleObject};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{ContentView, KindView, MessageView};
use messenger_proto::ids::{LocalUserId, MessageId};
use messenger_proto::model::{self, ContentType};
use messenger_service::messages;
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

#[derive(Debug, Clone)]
pub(crate) struct Message(Arc<Fields>);

/// The members of a message's JSON.
#[derive(Debug, Deserialize)]
struct Fields {
    id: Parsed<MessageId>,
    thread_id: String,
    seq: u64,
    sender_id: Parsed<LocalUserId>,
    sender_device_id: String,
    incoming_webhook: Option<PostingWebhook>,
    client_seq: u64,
    content: Option<String>,
    ciphertext: Option<String>,
    envelope_type: Option<Value>,
    content_type: String,
    attachments: Vec<MediaAttachment>,
    reply_to_msg_id: Option<Parsed<MessageId>>,
    root_id: Option<String>,
    replies: Option<Replies>,
    #[serde(default)]
    mentions: Vec<Parsed<LocalUserId>>,
    #[serde(default)]
    group_mentions: Vec<GroupMention>,
    #[serde(default)]
    mention_all: bool,
    #[serde(default)]
    forwarded: bool,
    metadata: Option<Value>,
    poll: Option<Poll>,
    stream: Option<Stream>,
    card: Option<Value>,
    #[serde(default)]
    card_pictures: Vec<CardPicture>,
    #[serde(default)]
    link_previews: Vec<LinkPreview>,
    created_at: Rfc3339,
    edited_at: Option<Rfc3339>,
    expires_at: Option<Rfc3339>,
    deleted: bool,
    reactions: Vec<Reaction>,
    receipts: Option<Receipts>,
}

#[derive(Debug, Deserialize)]
struct Replies {
    count: u64,
    last_reply_at: Rfc3339,
}

#[derive(Debug, Deserialize)]
struct Receipts {
    of: u32,
    delivered: u32,
    read: u32,
}

impl Message {
    pub(super) fn of(message: &model::Message) -> Result<Self, ApiError> {
        Self::from_json(&serde_json::to_string(&MessageView::of(message)).map_err(ApiError::internal)?)
    }

    /// Reads a `msg` frame.
    pub(super) fn from_json(text: &str) -> Result<Self, ApiError> {
        // The parser's message could quote content, so only its category is logged.
        let failed =
            |error: serde_json::Error| ApiError::internal(format!("unreadable message: {:?}", error.classify()));
        serde_json::from_str(text).map(|fields| Self(Arc::new(fields))).map_err(failed)
    }

    pub(super) fn position(&self) -> u64 {
        self.0.seq
    }
}

/// A message.
#[Object]
impl Message {
    async fn id(&self) -> ID {
        ID(self.0.id.0.to_string())
    }

    async fn conversation_id(&self) -> ID {
        ID(self.0.thread_id.clone())
    }

    /// The message's position among the events of its conversation.
    async fn seq(&self) -> BigInt {
        BigInt(self.0.seq)
    }

    async fn sender(&self) -> User {
        User::named(self.0.sender_id.0.clone())
    }

    async fn sender_device_id(&self) -> ID {
        ID(self.0.sender_device_id.clone())
    }

    /// The incoming webhook that posted the message. `sender` is then the webhook's creator, who wrote only its edits.
    async fn incoming_webhook(&self) -> Option<&PostingWebhook> {
        self.0.incoming_webhook.as_ref()
    }

    /// The sending device's own number for the message.
    async fn client_seq(&self) -> BigInt {
        BigInt(self.0.client_seq)
    }

    #[graphql(name = "type")]
    async fn kind(&self) -> MessageType {
        ContentType::parse(&self.0.content_type).map_or(MessageType::Text, MessageType::from)
    }

    /// The text. Null in an encrypted conversation, and after deletion.
    async fn content(&self) -> Option<&str> {
        self.0.content.as_deref()
    }

    /// The encrypted content for your device, in base64. Null in a server-readable conversation, and after deletion.
    async fn ciphertext(&self) -> Option<&str> {
        self.0.ciphertext.as_deref()
    }

    /// The sender's name or number for the kind of `ciphertext`.
    async fn envelope_type(&self) -> Option<Value> {
        self.0.envelope_type.clone()
    }

    async fn media_attachments(&self) -> &[MediaAttachment] {
        &self.0.attachments
    }

    async fn reactions(&self) -> &[Reaction] {
        &self.0.reactions
    }

    /// The message that this one replies to. Null if there is none or you cannot see it.
    async fn reply_to(&self, ctx: &Context<'_>) -> Result<Option<Message>, Failure> {
        let Some(Parsed(id)) = self.0.reply_to_msg_id else { return Ok(None) };
        let quoted = Loaders::of(ctx).rows.load_one(id).await?.transpose()?;
        let quoted = quoted.filter(|quoted| {
            Run::of(ctx).add_loaded(MessageView::size_hint(quoted));
            Run::of(ctx).add_to_result(0)
        });
        Ok(quoted.map(|quoted| Message::of(&quoted)).transpose()?)
    }

    /// The root of the reply thread that the message belongs to.
    async fn root_id(&self) -> Option<ID> {
        self.0.root_id.clone().map(ID)
    }

    /// The number of replies under the message, without deleted ones.
    async fn reply_count(&self) -> i32 {
        self.0.replies.as_ref().map_or(0, |replies| replies.count.try_into().unwrap_or(i32::MAX))
    }

    async fn last_reply_at(&self) -> Option<DateTime> {
        self.0.replies.as_ref().map(|replies| DateTime(replies.last_reply_at.0))
    }

    async fn mention_ids(&self) -> Vec<ID> {
        self.0.mentions.iter().map(|user| ID(user.0.to_string())).collect()
    }

    async fn group_mentions(&self) -> &[GroupMention] {
        &self.0.group_mentions
    }

    /// Whether the message mentions all participants.
    async fn mention_all(&self) -> bool {
        self.0.mention_all
    }

    /// Always false in an encrypted conversation, where the mark is part of the ciphertext.
    async fn forwarded(&self) -> bool {
        self.0.forwarded
    }

    /// The object that the sender attached. Null after deletion.
    async fn metadata(&self) -> Option<Value> {
        self.0.metadata.clone()
    }

    /// Null unless the message is a poll, and after deletion.
    async fn poll(&self) -> Option<&Poll> {
        self.0.poll.as_ref()
    }

    /// Null unless the message is a streamed reply. While it is open, `content` is its last checkpoint.
    async fn stream(&self) -> Option<&Stream> {
        self.0.stream.as_ref()
    }

    /// The structured content, in the form that REST returns. If it is set, `content` is its fallback.
    async fn card(&self) -> Option<Value> {
        self.0.card.clone()
    }

    /// The server's copies of the pictures that the card references by URL. They are added after the message is sent.
    async fn card_pictures(&self) -> &[CardPicture] {
        &self.0.card_pictures
    }

    /// Previews of up to three of the message's links. They are added after the message is sent.
    async fn link_previews(&self) -> &[LinkPreview] {
        &self.0.link_previews
    }

    async fn created_at(&self) -> DateTime {
        DateTime(self.0.created_at.0)
    }

    /// The time of the last edit, or `createdAt` if there was none.
    async fn updated_at(&self) -> DateTime {
        DateTime(self.0.edited_at.as_ref().unwrap_or(&self.0.created_at).0)
    }

    async fn edited_at(&self) -> Option<DateTime> {
        self.0.edited_at.as_ref().map(|at| DateTime(at.0))
    }

    /// When the message disappears.
    async fn expires_at(&self) -> Option<DateTime> {
        self.0.expires_at.as_ref().map(|at| DateTime(at.0))
    }

    /// Whether the content was deleted.
    async fn deleted(&self) -> bool {
        self.0.deleted
    }

    /// Only the sender sees receipts. For anyone else this is always `SENT`.
    async fn delivery_status(&self) -> DeliveryStatus {
        match self.0.receipts {
            Some(Receipts { of: of @ 1.., read, .. }) if read >= of => DeliveryStatus::Read,
            Some(Receipts { of: of @ 1.., delivered, .. }) if delivered >= of => DeliveryStatus::Delivered,
            _ => DeliveryStatus::Sent,
        }
    }

    /// The last 50 versions, oldest first, ending with the current one. Empty after deletion.
    async fn edits(&self, ctx: &Context<'_>) -> Result<Vec<MessageVersion>, Failure> {
        let run = Run::of(ctx);
        let _turn = run.begin_read("listEdits").await?;
        let answer = messages::edits(run.actor(), self.0.id.0).await?;
        let versions = answer.versions.into_iter().map(|version| {
            run.add_loaded(version.ciphertext.as_ref().map_or(0, |bytes| bytes.len() * 4 / 3));
            run.add_loaded(version.card.as_ref().map_or(0, String::len));
            let (ciphertext, content) = ContentView::split(version.ciphertext.as_deref(), answer.readable);
            let text = |value| if let Value::String(text) = value { Some(text) } else { None };
            MessageVersion {
                version: BigInt(version.number.into()),
                content: text(json!(content)),
                card: version.card.as_deref().and_then(|card| serde_json::from_str(card).ok()),
                ciphertext: text(json!(ciphertext)),
                envelope_type: version.kind.as_ref().map(|kind| json!(KindView(kind))),
                edited_at: DateTime(version.at),
                edit_reason: version.reason,
            }
        });
        Ok(versions.collect())
    }
}

/// One version of a message.
#[derive(SimpleObject)]
pub(crate) struct MessageVersion {
    /// 0 for the original.
    version: BigInt,
    content: Option<String>,
    card: Option<Value>,
    ciphertext: Option<String>,
    envelope_type: Option<Value>,
    /// For the original, the time when the message was sent.
    edited_at: DateTime,
    edit_reason: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct MediaAttachment(Value);

impl MediaAttachment {
    fn number(&self, name: &str) -> Option<i32> {
        self.0[name].as_u64().and_then(|number| number.try_into().ok())
    }
}

/// An attachment, as described by its sender. A field is null if the sender left it out.
#[Object]
impl MediaAttachment {
    async fn id(&self) -> ID {
        ID(self.0["id"].as_str().unwrap_or_default().to_owned())
    }

    async fn name(&self) -> Option<&str> {
        self.0["name"].as_str()
    }

    async fn mime_type(&self) -> Option<&str> {
        self.0["mime_type"].as_str()
    }

    /// In bytes.
    async fn size(&self) -> Option<BigInt> {
        self.0["size"].as_u64().map(BigInt)
    }

    async fn width(&self) -> Option<i32> {
        self.number("width")
    }

    async fn height(&self) -> Option<i32> {
        self.number("height")
    }

    async fn duration_ms(&self) -> Option<i32> {
        self.number("duration_ms")
    }

    /// The whole object that the sender attached.
    async fn metadata(&self) -> Value {
        self.0.clone()
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct Reaction {
    emoji: String,
    by: Vec<Parsed<LocalUserId>>,
    reacted_at: Vec<Option<Rfc3339>>,
}

/// An emoji and the users who reacted with it.
#[Object]
impl Reaction {
    async fn emoji(&self) -> &str {
        &self.emoji
    }

    async fn count(&self) -> i32 {
        self.by.len().try_into().unwrap_or(i32::MAX)
    }

    /// In the order in which they reacted.
    async fn users(&self) -> Vec<User> {
        self.by.iter().map(|user| User::named(user.0.clone())).collect()
    }

    /// When each of `users` reacted. Null for a reaction from before cluster version 8.
    async fn reacted_at(&self) -> Vec<Option<DateTime>> {
        self.reacted_at.iter().map(|at| at.as_ref().map(|at| DateTime(at.0))).collect()
    }
}
