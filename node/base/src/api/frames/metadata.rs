//! The realtime frame of a message's changed metadata.
//!
//! Owns: its members and schema.
//! Must not know: when it is sent, and to whom.

use super::{Head, Kind};
use crate::api::view::MetadataView;
use messenger_proto::ids::MessageId;
use schemars::JsonSchema;
use serde::Serialize;

frame! {
    /// The metadata of a message was replaced, and is empty if it was removed. The message does not count as edited. A replay
    /// contains only the latest of these frames for each message.
    "metadata" => MetadataFrame<'a> {
        id: MessageId,
        #[serde(flatten)]
        head: Head,
        metadata: MetadataView<'a>,
    }
}
