//! Row families of the `moderation` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod account_invite;
pub mod cluster_retention;
pub mod custom_emoji;
pub mod emoji_image;
pub mod held_members;
pub mod legal_hold;
pub mod preserved_version;
pub mod report;
pub mod retained_thread;
pub mod suspension;
pub mod thread_retention;
pub mod user_hold;
pub mod user_report;
pub mod workspace;
