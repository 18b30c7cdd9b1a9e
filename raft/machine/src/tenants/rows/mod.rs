//! Row families of tenants.
//!
//! Owns: only the list of these modules.
//! Must not know: when the rows are written or read.

pub mod tenant_channel_name;
pub mod tenant_directory_name;
pub mod tenant_emoji;
pub mod tenant_emoji_image;
pub mod tenant_name_word;
pub mod tenant_quota;
pub mod tenant_report;
pub mod tenant_retention;
pub mod tenant_thread;
pub mod tenant_user;
