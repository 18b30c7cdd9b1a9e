//! Row families of the `threads` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod ban;
pub mod ban_count;
pub mod begun_thread;
pub mod changed_threads;
pub mod cluster_limits;
pub mod deleted_member;
pub mod deleted_thread;
pub mod departure;
pub mod dormant_listing;
pub mod dormant_member;
pub mod dormant_summary;
pub mod dormant_unread;
pub mod former_thread;
pub mod head;
pub mod last_post;
pub mod member;
pub mod member_snapshot_due;
pub mod membership_entry;
pub mod membership_usage;
pub mod recent_thread;
pub mod thread;
pub mod thread_invites;
pub mod thread_policy;
pub mod user_thread;
