//! Tests of messages: sending, editing, reactions, replies, receipts and history.

pub(crate) mod activity;
mod app_posts;
pub(crate) mod cards;
pub(crate) mod changes;
pub(crate) mod compact_rows;
pub(crate) mod disappear;
pub(crate) mod edit_history;
pub(crate) mod later;
pub(crate) mod link_previews;
pub(crate) mod message_batch;
mod own_deletions;
pub(crate) mod pages;
mod passive_members;
pub(crate) mod pins;
pub(crate) mod polls;
pub(crate) mod private_reads;
pub(crate) mod reactions;
pub(crate) mod readable;
pub(crate) mod receipts;
pub(crate) mod replies;
pub(crate) mod resend;
pub(crate) mod resume;
pub(crate) mod row_counts;
pub(crate) mod sending;
mod system_messages;
pub(crate) mod unread;
mod updates;
