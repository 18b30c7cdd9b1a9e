//! Row families of the `users` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod block;
pub mod blocker;
pub mod blocks;
pub mod contacts;
pub mod deleted_user;
pub mod earlier_text;
pub mod erased_sender;
pub mod export;
pub mod imported_metadata;
pub mod member_blocks;
pub mod privacy;
pub mod profile;
pub mod revisions;
pub mod seen_version;
pub mod sidebar;
pub mod thread_view;
pub mod user;
