//! Commands, queries and values of messages: sending, editing, reactions, replies, receipts and history.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod activity;
pub mod custom_emoji;
pub mod edit_history;
pub mod emoji;
pub mod expiry;
pub mod later;
pub mod link_previews;
pub mod mention_text;
pub mod message_batch;
mod message_counter;
pub mod message_update;
pub mod own_deletions;
mod picked_number;
pub mod pins;
pub mod polls;
pub mod replies;
pub mod system_messages;
pub mod unread;
pub mod unread_messages;
pub mod url_text;
