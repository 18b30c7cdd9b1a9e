//! Readers of the exports of Slack, Mattermost and Stream, and the converter of their messages, which incoming webhooks also use.
//! [`ZipStream`] writes the archives of compliance exports and tenant exports.
//!
//! Owns: recognizing an archive, validating all of it, and presenting its conversations in the order of time.
//! Must not know: shards, accounts, HTTP.
//! Invariants: no name in an archive is ever used as a path on disk. Memory is bounded by [`Limits`], because messages are kept in a
//! scratch file. The same archive always yields the same [`Export`]. All functions block.

mod audit;
mod builder;
mod error;
mod export;
mod json;
mod markup;
mod mattermost;
mod model;
mod properties;
mod skipped;
mod slack;
mod stream;
#[cfg(test)]
mod tests;
mod writer;
mod zip;

pub use error::Error;
pub use export::Export;
pub use markup::{SlackNames, slack_markdown, slack_plain, webhook_text};
pub use markup::{TooLarge, check_message_size, check_view_size};
pub use markup::{emoji_name, emoji_named};
pub use model::{
    Attachment, Content, Conversation, ConversationKind, CustomEmoji, EarlierRoot, Format, Limits, Mention, Mentioned,
    Pin, Post, Reaction, Stamp, User, UserIndex,
};
pub use properties::{Dropped, Properties};
pub use skipped::{Reason, Skipped, Tally};
pub use writer::{ZipStream, ZipStreamEntry};
