//! Input types of mutations.
//!
//! Owns: their translation into the JSON bodies of the equivalent REST requests.
//! Must not know: the bounds of their fields.
//! Invariants: the REST parsers validate and hash those bodies, so an idempotency key means the same in both APIs.

use super::scalars::{BigInt, ChannelVisibility, ConversationType, Encryption, MessageType};
use async_graphql::{ID, InputObject};
use messenger_proto::model::{self, ContentType, ThreadKind};
use serde_json::{Value, json};

/// A message to send. Set `content` in a server-readable conversation, and `ciphertext` or `envelopes` in an encrypted one.
#[derive(InputObject)]
pub(crate) struct SendMessageInput {
    pub(super) conversation_id: ID,
    /// Up to 65,536 bytes of UTF-8.
    content: Option<String>,
    /// Structured content, in the form that REST accepts. `content` is then its fallback, and may be omitted.
    card: Option<Value>,
    /// In base64.
    ciphertext: Option<String>,
    /// One envelope for each device, in the form that REST accepts.
    envelopes: Option<Vec<Value>>,
    device_list_version: Option<String>,
    /// `TEXT` if omitted.
    #[graphql(name = "type")]
    kind: Option<MessageType>,
    /// Objects with an `id`, in the form that REST accepts.
    media_attachments: Option<Vec<Value>>,
    reply_to_id: Option<ID>,
    /// Makes the message a reply in the reply thread under this message.
    root_id: Option<ID>,
    /// Up to 50 users to notify even if they have muted the conversation.
    mention_ids: Option<Vec<ID>>,
    /// Up to 10 user groups, whose members in the conversation are treated like `mentionIds`.
    group_mention_ids: Option<Vec<ID>>,
    /// Mentions all participants, if the conversation's rules allow it.
    mention_all: Option<bool>,
    /// Server-readable conversations only.
    forwarded: Option<bool>,
    /// An object with your application's own data. Server-readable conversations only.
    metadata: Option<Value>,
    /// The message disappears after this many seconds.
    ttl_seconds: Option<i32>,
    /// Your device's own number for the message in this conversation. If omitted, the server picks one from 2^52 upward.
    client_seq: Option<BigInt>,
    /// Makes a retry safe: a repeated key returns the first message.
    pub(super) idempotency_key: Option<String>,
}

impl SendMessageInput {
    pub(super) fn body(&self) -> String {
        let body = json!({
            "client_seq": self.client_seq.map(|number| number.0),
            "content": self.content,
            "card": self.card,
            "ciphertext": self.ciphertext,
            "envelopes": self.envelopes,
            "device_list_version": self.device_list_version,
            "content_type": self.kind.map(|kind| ContentType::from(kind).as_str()),
            "attachments": self.media_attachments,
            "reply_to_msg_id": self.reply_to_id.as_ref().map(|id| id.as_str()),
            "ttl_seconds": self.ttl_seconds,
            "root_id": self.root_id.as_ref().map(|id| id.as_str()),
            "mentions": self.mention_ids.as_ref().map(|ids| ids.iter().map(|id| id.as_str()).collect::<Vec<_>>()),
            "group_mentions": self.group_mention_ids.as_ref().map(|ids| ids.iter().map(|id| id.as_str()).collect::<Vec<_>>()),
            "mention_all": self.mention_all,
            "forwarded": self.forwarded,
            "metadata": self.metadata,
        });
        body.to_string()
    }
}

/// The new content of a message in an encrypted conversation.
#[derive(InputObject)]
pub(crate) struct EncryptedContentInput {
    /// In base64.
    ciphertext: Option<String>,
    /// One envelope for each device, in the form that REST accepts.
    envelopes: Option<Vec<Value>>,
    device_list_version: Option<String>,
}

impl EncryptedContentInput {
    pub(super) fn body(&self, edit_reason: Option<&str>) -> String {
        let body = json!({
            "ciphertext": self.ciphertext,
            "envelopes": self.envelopes,
            "device_list_version": self.device_list_version,
            "edit_reason": edit_reason,
        });
        body.to_string()
    }
}

/// A conversation to create.
#[derive(InputObject)]
pub(crate) struct CreateConversationInput {
    #[graphql(name = "type")]
    kind: ConversationType,
    /// You are always a participant. For `DIRECT`, the other user.
    participant_ids: Vec<ID>,
    title: Option<String>,
    description: Option<String>,
    /// `E2E` if omitted, except for a channel, which is always `SERVER`.
    encryption: Option<Encryption>,
    /// Only for a channel. `PRIVATE` if omitted.
    visibility: Option<ChannelVisibility>,
    /// Makes a retry safe: a repeated key returns the first conversation.
    pub(super) idempotency_key: Option<String>,
}

impl CreateConversationInput {
    pub(super) fn body(&self) -> String {
        let participants: Vec<&str> = self.participant_ids.iter().map(|id| id.as_str()).collect();
        let body = json!({
            "type": ThreadKind::from(self.kind).as_str(),
            "participants": participants,
            "visibility": self.visibility.map(|it| messenger_proto::channel::ChannelVisibility::from(it).as_str()),
            "title": self.title,
            "description": self.description,
            "encryption": self.encryption.map(|encryption| model::Encryption::from(encryption).as_str()),
        });
        body.to_string()
    }
}
