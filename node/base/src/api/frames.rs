//! Realtime frames that a node sends.
//!
//! Owns: the members of each kind of frame, and with them its schema.
//! Must not know: when a frame is sent, and to whom.
//! Invariants: `frame_seq` stands in every frame and here in none: it is put in when a frame is sent, as is what one device
//! alone is told. What documents a type is said of the frame.

#![allow(missing_docs, reason = "doc comments here are API descriptions, and most members are described by their type")]

use super::card::{CardPicturesView, CardView};
use super::error::{AnyProblem, ConflictProblem};
use super::schema::{always, text_or};
use super::time::Rfc3339;
use super::view::{
    AssetView, Ciphertext, ContentView, KindView, MessageView, PresenceView, ProfileView, SettingsView, Text, Told,
};
use messenger_proto::emoji::Emoji;
use messenger_proto::ids::{ConnectionId, DeviceId, MessageId, Seq, ThreadId, UserId};
use messenger_proto::limits::TYPING_TTL;
use messenger_proto::model::DeletionReason;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use std::borrow::Cow;

/// A kind of frame.
pub trait Kind: JsonSchema {
    /// The value of `t`.
    const T: &'static str;
}

/// Declares a frame: its `t`, and its other members.
macro_rules! frame {
    (
        $(#[$meta:meta])*
        $t:literal => $name:ident $(<$life:lifetime>)? {
            $($(#[$member_meta:meta])* $member:ident: $type:ty),* $(,)?
        }
    ) => {
        #[derive(Serialize, JsonSchema)]
        $(#[$meta])*
        #[serde(tag = "t", rename(serialize = $t))]
        pub struct $name $(<$life>)? {
            $($(#[$member_meta])* pub $member: $type),*
        }

        impl $(<$life>)? Kind for $name $(<$life>)? {
            const T: &'static str = $t;
        }
    };
}

mod caught_up;
mod metadata;
mod streams;
mod thread;

pub use self::caught_up::{CaughtUpFrame, ReloadFrame, RevisionsView};
pub use self::metadata::MetadataFrame;
pub use self::streams::{AppendedFrame, ChunkFrame};
pub use self::thread::{ImportedView, MembersFrame, ThreadFrame, ThreadOp};

/// What the client called its frame: a string or a number, as it came.
#[derive(Clone, Copy, Serialize)]
pub struct RequestId<'a>(pub &'a RawValue);

impl JsonSchema for RequestId<'_> {
    fn inline_schema() -> bool {
        true
    }
    fn schema_name() -> Cow<'static, str> {
        "RequestId".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // With its quotes it takes two bytes more.
        let about = "A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON.";
        text_or(json!({ "maxLength": 126 }), json_schema!({ "type": "number" }), about)
    }
}

frame! {
    /// The first frame of a connection.
    "hello" => HelloFrame<'a> {
        connection_id: Text<ConnectionId>,
        user_id: &'a UserId,
        device_id: &'a DeviceId,
        server_time: Rfc3339,
        #[schemars(with = "u32")]
        ping_interval_s: u64,
        /// The token of the server's history, from cluster version 12. Store it, unless `reload` is true, and pass it as
        /// `history` on your next connection.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "String")]
        history: Option<String>,
        /// True if the next frame is `reload`.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "bool")]
        reload: Option<bool>,
        /// True if you connected with `activity=watched`. An earlier release ignores that parameter, and rejects `watch` frames.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "bool")]
        watched: Option<bool>,
    }
}

frame! {
    /// A user started or stopped typing. A message from that user also ends the typing indicator.
    "typing" => TypingFrame<'a> {
        thread_id: ThreadId,
        user_id: &'a UserId,
        /// How long to show the indicator, in seconds, unless another frame renews it. 0 means that the user stopped
        /// typing.
        #[schemars(with = "u32", range(max = TYPING_TTL.as_secs()))]
        ttl_s: u64,
    }
}

frame! {
    /// The presence of a user.
    "presence" => PresenceFrame<'a> {
        user_id: &'a UserId,
        #[serde(flatten)]
        presence: PresenceView,
    }
}

frame! {
    /// A participant's device list changed.
    "device" => DeviceFrame<'a> { user_id: &'a UserId }
}

frame! {
    /// A profile changed: your own, or that of a user who shares a thread with you.
    "user" => UserFrame<'a> {
        #[serde(flatten)]
        profile: ProfileView<'a>,
    }
}

frame! {
    /// Processing of an unencrypted file that you uploaded has finished. Other users can now download it. It has its
    /// dimensions and a thumbnail, or its status is `failed`.
    "asset" => AssetFrame<'a> {
        #[serde(flatten)]
        asset: AssetView<'a>,
    }
}

frame! {
    /// The device missed too many events in a thread to replay them all. The newest events follow. Fetch the rest by
    /// listing the thread's messages with `changed_since` set to `after_seq`. A gap also replaces old messages that are
    /// unavailable in file storage. They are replayed when they become available.
    "gap" => GapFrame {
        thread_id: ThreadId,
        after_seq: u64,
        after_id: Option<MessageId>,
        before_id: MessageId,
    }
}

frame! {
    /// The device is running out of one-time prekeys of at least one kind.
    "prekeys_low" => PrekeysLowFrame<'a> { device_id: &'a DeviceId, remaining: u32 }
}

frame! {
    /// A keepalive. The client must reply with `pong`.
    "ping" => PingFrame {}
}

frame! {
    /// A message. Your own messages are delivered to all your devices, including the sending device. There, `msg` may
    /// arrive before `sent`; match the two by `id`.
    "msg" => MsgFrame<'a> {
        #[serde(flatten)]
        message: MessageView<'a>,
    }
}

frame! {
    /// A message was edited. With `stream`, it is a checkpoint or the end of a streamed reply instead, which replaces the
    /// content but does not mark the message as edited.
    #[schemars(transform = always("ciphertext"))]
    "edit" => EditFrame<'a> {
        id: MessageId,
        thread_id: ThreadId,
        #[schemars(with = "Seq")]
        seq: Option<Seq>,
        #[serde(skip_serializing_if = "Told::is_apart")]
        #[schemars(with = "Option<Ciphertext>")]
        ciphertext: Told<'a>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "ContentView")]
        content: Option<ContentView<'a>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "KindView")]
        envelope_type: Option<KindView<'a>>,
        /// The new card. If it is absent, the message no longer has one.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "CardView")]
        card: Option<CardView<'a>>,
        edited_at: Rfc3339,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "super::view::StreamView")]
        stream: Option<super::view::StreamView>,
    }
}

/// What most frames of a thread's events have in common.
#[derive(Serialize, JsonSchema)]
pub struct Head {
    pub thread_id: ThreadId,
    #[schemars(with = "Seq")]
    pub seq: Option<Seq>,
    pub at: Rfc3339,
}

frame! {
    /// A message was deleted.
    "del" => DelFrame {
        id: MessageId,
        #[serde(flatten)]
        head: Head,
        reason: DeletionReason,
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum ReactionOp {
    Added,
    Removed,
}

frame! {
    /// A reaction was added to or removed from a message.
    "reaction" => ReactionFrame<'a> {
        id: MessageId,
        #[serde(flatten)]
        head: Head,
        emoji: &'a Emoji,
        by: &'a UserId,
        op: ReactionOp,
    }
}

frame! {
    /// The result of a poll changed, or the poll was closed. A replay contains only the latest of these frames for each poll.
    "poll" => PollFrame<'a> {
        id: MessageId,
        #[serde(flatten)]
        head: Head,
        poll: super::view::PollView<'a>,
    }
}

frame! {
    /// The link previews of a message, or the pictures of its card, changed. The lists replace the previous ones. A replay
    /// contains only the latest of these frames for each message.
    "link_previews" => LinkPreviewsFrame<'a> {
        id: MessageId,
        #[serde(flatten)]
        head: Head,
        link_previews: super::view::LinkPreviewsView<'a>,
        /// The server's copies of the pictures that the card references by URL. Absent if there are none.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "CardPicturesView")]
        card_pictures: Option<CardPicturesView<'a>>,
    }
}

frame! {
    /// Your messages up to `id` were delivered to a recipient.
    "delivered" => DeliveredFrame<'a> {
        thread_id: ThreadId,
        id: MessageId,
        by: &'a UserId,
        at: Rfc3339,
    }
}

frame! {
    /// A user read a thread up to a message. Sent to all other participants and to the user's other devices.
    "read" => ReadFrame<'a> {
        thread_id: ThreadId,
        up_to: MessageId,
        by: &'a UserId,
        at: Rfc3339,
    }
}

frame! {
    /// Another of your devices changed your settings for a thread. Not sent when a new message restores an archived or
    /// hidden thread.
    "me" => MeFrame {
        thread_id: ThreadId,
        at: Rfc3339,
        #[serde(flatten)]
        settings: SettingsView,
    }
}

frame! {
    /// The message from a `send` frame was stored. Its `msg` frame may already have arrived.
    "sent" => SentFrame<'a> {
        request_id: Option<RequestId<'a>>,
        #[serde(flatten)]
        message: MessageView<'a>,
        /// Present and true if the message had already been sent.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        replayed: bool,
    }
}

frame! {
    /// A client frame failed. A `duplicate_client_seq` error includes the existing message. A `device_mismatch` error
    /// lists the differences, and the same `idempotency_key` and `client_seq` can then be reused with corrected
    /// envelopes.
    "error" => ErrorFrame<'a> {
        request_id: Option<RequestId<'a>>,
        #[serde(flatten)]
        #[schemars(with = "ConflictProblem")]
        problem: AnyProblem<'a>,
    }
}

frame! {
    /// The token in an `auth` frame was accepted. The connection stays open until that token expires.
    "authenticated" => AuthenticatedFrame<'a> {
        request_id: Option<RequestId<'a>>,
        expires_at: Rfc3339,
    }
}

frame! {
    /// The threads for which the device receives live frames from now on.
    "subscribed" => SubscribedFrame<'a> {
        request_id: Option<RequestId<'a>>,
        thread_ids: Vec<ThreadId>,
    }
}

frame! {
    /// One of your collections changed, possibly on another device. It is not replayed, so also reload the collections that
    /// you display after a reconnect, unless the `revisions` of `caught_up` are unchanged.
    "changed" => ChangedFrame { what: messenger_proto::changed::Collection }
}

frame! {
    /// You followed or unfollowed a reply thread, or marked its replies as read. It is sent to all your connected devices,
    /// without `root`, and is not replayed.
    "reply_thread" => ReplyThreadFrame<'a> {
        #[serde(flatten)]
        state: super::view::ReplyThreadView<'a>,
    }
}
