//! The `Poll` and `LinkPreview` types.
//!
//! Owns: their fields, which are read from a message's JSON.
//! Must not know: who may see them.

use async_graphql::{Enum, ID, SimpleObject};
use serde::Deserialize;

/// The incoming webhook that posted a message.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct PostingWebhook {
    id: ID,
    /// Null if the message is edited or deleted, or was posted before cluster version 10.
    name: Option<String>,
}

/// The state of a streamed reply.
#[derive(Debug, Deserialize, SimpleObject)]
#[graphql(name = "MessageStream")]
pub(crate) struct Stream {
    state: StreamState,
    /// The number of the stream's UTF-8 bytes that `content` covers.
    offset: i32,
}

/// Whether a streamed reply is open, or why it was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Enum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StreamState {
    Open,
    Finished,
    Stopped,
    TimedOut,
}

/// A poll. Its question is the `content` of its message.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct Poll {
    options: Vec<PollOption>,
    /// Whether a voter may choose several options.
    multiple: bool,
    /// Whether the voters are hidden from all users.
    anonymous: bool,
    closed: bool,
    /// The number of users who have voted.
    voters: i32,
    /// The indexes of the options that you chose. Null for a new message in a subscription.
    own_votes: Option<Vec<i32>>,
}

/// An option of a poll.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct PollOption {
    text: String,
    /// The number of users who chose it.
    votes: i32,
}

/// A user group that a message mentions.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct GroupMention {
    id: ID,
    /// The group's handle when the message was sent.
    handle: String,
}

/// A summary of a linked page. Its texts come from that site, so display them as plain text.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct LinkPreview {
    /// Unique within the message.
    id: i32,
    url: String,
    title: String,
    description: Option<String>,
    site_name: Option<String>,
    image: Option<LinkPreviewImage>,
}

/// The server's copy of a picture that a card references by URL.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct CardPicture {
    /// The URL as it is written in the card.
    url: String,
    /// Download the picture from `/v1/assets/{id}`.
    id: ID,
    width: i32,
    height: i32,
}

/// The picture of a link preview.
#[derive(Debug, Deserialize, SimpleObject)]
pub(crate) struct LinkPreviewImage {
    /// Download the picture from `/v1/assets/{id}`.
    id: ID,
    width: i32,
    height: i32,
}
