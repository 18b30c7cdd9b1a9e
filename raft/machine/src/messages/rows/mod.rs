//! Row families of the `messages` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod activity;
pub mod client_seq;
pub mod deleted_poll;
pub mod due;
pub mod event;
pub mod followed_root;
pub mod history;
pub mod message;
pub mod message_id;
pub mod message_version;
pub mod own_deletion;
pub mod own_deletion_log;
pub mod position;
pub mod reactions_seen;
pub mod reminder;
pub mod reply;
pub mod reply_run;
pub mod reply_thread;
pub mod resent;
pub mod root_follower;
pub mod saved_message;
pub mod scheduled_message;
pub mod unread_resent;
pub mod vote;
pub mod voted_poll;
pub mod watermark;
