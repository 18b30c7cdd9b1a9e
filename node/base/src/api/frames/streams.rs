//! Realtime frames of streamed replies.
//!
//! Owns: their members and schemas.
//! Must not know: when a frame is sent, and to whom.

use super::{Kind, RequestId};
use crate::api::view::AppendedView;
use messenger_proto::ids::{MessageId, ThreadId};
use schemars::JsonSchema;
use serde::Serialize;

frame! {
    /// Text was appended to a streamed reply. A chunk is not replayed, and may be lost or repeated, or arrive before its
    /// message or after the end of its stream. If it begins after the text that you have, get the stream's text.
    "chunk" => ChunkFrame<'a> {
        thread_id: ThreadId,
        id: MessageId,
        /// The number of the stream's UTF-8 bytes before this text.
        offset: u32,
        text: &'a str,
    }
}

frame! {
    /// The response to an `append` frame. Frames that were executed together have the same result.
    "appended" => AppendedFrame<'a> {
        request_id: Option<RequestId<'a>>,
        thread_id: ThreadId,
        id: MessageId,
        #[serde(flatten)]
        result: AppendedView,
    }
}
