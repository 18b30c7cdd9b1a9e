//! Schemas of the realtime frames, and the close codes.
//!
//! Owns: which there are, both ways, and what every one of them has; the close codes.
//! Must not know: what the members of each are: its type says that; when a frame is sent.
//! Invariants: every frame that a node sends has exactly the members described (the realtime tests check each they
//! receive), and every kind that it reads is described.

use super::schemas::{self, to};
use crate::parse::said::{
    AppendFrame, AuthFrame, ClientAckFrame, DeliveredMarkFrame, PongFrame, PresenceStateFrame, ReadMarkFrame,
    SendFrame, SubscribeFrame, TypingStateFrame, WatchFrame,
};
use crate::routes::operation::Shape;
use messenger_base::api::app_surfaces::{AppHomeFrame, AppPromptsFrame, AssistantFrame};
use messenger_base::api::frames::{AppendedFrame, ChunkFrame};
use messenger_base::api::frames::{
    AssetFrame, AuthenticatedFrame, CaughtUpFrame, ChangedFrame, DelFrame, DeliveredFrame, DeviceFrame, EditFrame,
    ErrorFrame, GapFrame, HelloFrame, Kind, MeFrame, MsgFrame, PingFrame, PrekeysLowFrame, PresenceFrame,
    ReactionFrame, ReadFrame, ReloadFrame, ReplyThreadFrame, RequestId, SentFrame, SubscribedFrame, ThreadFrame,
    TypingFrame, UserFrame,
};
use messenger_base::api::frames::{LinkPreviewsFrame, MembersFrame, MetadataFrame, PollFrame};
use messenger_base::api::interactions::{FormFrame, InteractionFrame, PrivateMessageFrame};
use serde_json::{Map, Value, json};
use std::borrow::Cow;

/// One kind of frame.
pub(super) struct Frame {
    /// The value of `t`.
    pub(super) kind: &'static str,
    shape: Shape,
}

const fn frame<F: Kind>() -> Frame {
    Frame { kind: F::T, shape: Shape::of::<F>() }
}

impl Frame {
    /// The name of its schema.
    pub(super) fn name(&self) -> Cow<'static, str> {
        (self.shape.name)()
    }
}

/// What a node sends.
pub(super) const FROM_NODE: &[Frame] = &[
    frame::<HelloFrame>(),
    frame::<TypingFrame>(),
    frame::<PresenceFrame>(),
    frame::<DeviceFrame>(),
    frame::<UserFrame>(),
    frame::<AssetFrame>(),
    frame::<CaughtUpFrame>(),
    frame::<ReloadFrame>(),
    frame::<GapFrame>(),
    frame::<PrekeysLowFrame>(),
    frame::<PingFrame>(),
    frame::<MsgFrame>(),
    frame::<EditFrame>(),
    frame::<ChunkFrame>(),
    frame::<AppendedFrame>(),
    frame::<DelFrame>(),
    frame::<ReactionFrame>(),
    frame::<MembersFrame>(),
    frame::<PollFrame>(),
    frame::<LinkPreviewsFrame>(),
    frame::<MetadataFrame>(),
    frame::<ThreadFrame>(),
    frame::<DeliveredFrame>(),
    frame::<ReadFrame>(),
    frame::<MeFrame>(),
    frame::<ChangedFrame>(),
    frame::<ReplyThreadFrame>(),
    frame::<InteractionFrame>(),
    frame::<FormFrame>(),
    frame::<PrivateMessageFrame>(),
    frame::<AppHomeFrame>(),
    frame::<AppPromptsFrame>(),
    frame::<AssistantFrame>(),
    frame::<SentFrame>(),
    frame::<ErrorFrame>(),
    frame::<AuthenticatedFrame>(),
    frame::<SubscribedFrame>(),
];

/// What a client sends.
pub(super) const FROM_CLIENT: &[Frame] = &[
    frame::<AuthFrame>(),
    frame::<ClientAckFrame>(),
    frame::<PongFrame>(),
    frame::<SendFrame>(),
    frame::<AppendFrame>(),
    frame::<ReadMarkFrame>(),
    frame::<DeliveredMarkFrame>(),
    frame::<TypingStateFrame>(),
    frame::<PresenceStateFrame>(),
    frame::<SubscribeFrame>(),
    frame::<WatchFrame>(),
];

/// Close codes and what they say.
pub(super) const CLOSE_CODES: [(u16, &str); 10] = [
    (1001, "The node is draining or cut off. Reconnect to another node after a random delay."),
    (1002, "The node received an invalid WebSocket frame."),
    (1003, "The node received a binary frame. Only text frames are supported."),
    (1007, "The node received text that is not valid UTF-8."),
    (1008, "The node received too many malformed frames."),
    (1009, "A frame exceeded 1 MiB or, before authentication, the size needed for a token."),
    (4401, "The token is missing or expired, the device or account was deleted, or the user or device is suspended."),
    (4408, "The node received no pong for 75 seconds."),
    (4409, "A newer connection from the same device replaced this one."),
    (
        4429,
        "The client did not read frames for too long, or its first `auth` frame hit a rate limit. Reconnect after \
        a delay.",
    ),
];

pub(super) fn from_node() -> impl Iterator<Item = Shape> {
    FROM_NODE.iter().map(|frame| frame.shape)
}

pub(super) fn from_client() -> impl Iterator<Item = Shape> {
    FROM_CLIENT.iter().map(|frame| frame.shape)
}

/// Adds what every frame has to the schema of each, and what a frame of either way may be.
pub(super) fn complete(all: &mut Map<String, Value>) {
    let number = json!({
        "type": "integer", "format": "int64", "minimum": 1,
        "description": "The sequence number of the frame on this connection. It has no gaps.",
    });
    let request_id = schemas::of(Shape::of::<RequestId>());
    for frame in FROM_NODE {
        add(all, frame, "frame_seq", &number, true);
    }
    for frame in FROM_CLIENT {
        add(all, frame, "request_id", &request_id, false);
    }
    let any = |about: &str, frames: &[Frame]| {
        let of: Vec<Value> = frames.iter().map(|frame| to(&frame.name())).collect();
        json!({ "description": about, "oneOf": of })
    };
    all.insert("ServerFrame".into(), any("A frame sent by a node.", FROM_NODE));
    all.insert("ClientFrame".into(), any("A frame sent by a client.", FROM_CLIENT));
}

/// Adds `t` and another member to a frame's schema.
fn add(all: &mut Map<String, Value>, frame: &Frame, name: &str, schema: &Value, is_required: bool) {
    let Some(described) = all.get_mut(&*frame.name()) else { return };
    described["properties"]["t"] = json!({ "type": "string", "enum": [frame.kind] });
    described["properties"][name] = schema.clone();
    let mut required = vec![json!("t")];
    required.extend(is_required.then(|| json!(name)));
    match &mut described["required"] {
        Value::Array(others) => others.extend(required),
        none => *none = required.into(),
    }
}
