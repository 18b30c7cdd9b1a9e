//! Queries for messages, their receipts and their events.
//!
//! Owns: only the list of these modules.
//! Must not know: how a query reaches the shard.

pub(crate) mod activity;
pub(crate) mod caught_up;
pub(crate) mod changed;
pub(crate) mod history;
pub(crate) mod locate;
pub(crate) mod message;
pub(crate) mod missed_events;
pub(crate) mod missed_receipts;
pub(crate) mod receipts;
pub(crate) mod reply_threads;
pub(crate) mod resume;
pub(crate) mod unread;
pub(crate) mod unread_messages;
