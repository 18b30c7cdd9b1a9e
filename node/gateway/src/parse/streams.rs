//! Parsers for the members of streamed replies.
//!
//! Owns: an offset, a timeout, and the body of an append, which is the same over REST and realtime.
//! Must not know: whether an offset fits its stream.

#![allow(missing_docs, reason = "doc comments here are API descriptions")]

use super::envelopes::MessageText;
use super::input::integer;
use super::read::{FromJson, Wrong, request};
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::streams::STREAM_TIMEOUT_MAX_S;
use schemars::JsonSchema;
use serde_json::value::RawValue;

request! {
    /// The text to append to a streamed reply.
    pub struct NewChunk {
        /// The number of UTF-8 bytes before this text, including the content of the send. Text that the server already has is
        /// skipped. Without an offset, the text is appended at the end, and the request is not safe to retry.
        offset: Option<Offset>,
        /// An empty text only postpones the timeout.
        text: MessageText,
    }
}

impl NewChunk {
    /// The offset and the text.
    #[must_use]
    pub fn into_parts(self) -> (Option<u32>, String) {
        (self.offset.map(|Offset(offset)| offset), self.text.0)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
pub(crate) struct Offset(#[schemars(range(max = CIPHERTEXT_MAX))] pub(crate) u32);

impl FromJson for Offset {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        Ok(Self(u32::try_from(integer(value, CIPHERTEXT_MAX as u64)?).map_err(|_| "is too large")?))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema)]
#[schemars(inline)]
pub(crate) struct StreamTimeout(#[schemars(range(min = 1, max = STREAM_TIMEOUT_MAX_S))] pub(crate) u32);

impl FromJson for StreamTimeout {
    fn from_json(value: &RawValue) -> Result<Self, Wrong> {
        match u32::try_from(integer(value, STREAM_TIMEOUT_MAX_S.into())?) {
            Ok(seconds @ 1..) => Ok(Self(seconds)),
            _ => Err(format!("must be between 1 and {STREAM_TIMEOUT_MAX_S}").into()),
        }
    }
}
