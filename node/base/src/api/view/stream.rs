//! JSON views of streamed replies.
//!
//! Owns: their JSON and schemas.
//! Must not know: who may see them.

use messenger_proto::streams::{StreamState, StreamStatus};
use schemars::JsonSchema;
use serde::Serialize;

/// The state of a streamed reply.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Stream")]
pub struct StreamView {
    state: StreamState,
    /// The number of the stream's UTF-8 bytes that `content` covers. Chunks continue from this offset.
    offset: u32,
}

impl StreamView {
    /// The view of a stream's status.
    #[must_use]
    pub fn of(StreamStatus { state, offset }: StreamStatus) -> Self {
        Self { state, offset }
    }
}

/// The result of an append to a streamed reply.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "AppendResult")]
pub struct AppendedView {
    /// Stop generating text unless this is `open`.
    pub state: StreamState,
    /// The number of the stream's UTF-8 bytes that the server has.
    pub offset: u32,
    /// False if the stream is closed, or if the server lacks earlier text. In the second case, append again from `offset`.
    pub accepted: bool,
}
