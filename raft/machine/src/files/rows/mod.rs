//! Row families of the `files` feature.
//!
//! Owns: only the list of these modules; [`crate::rows`] documents their tags and keys.
//! Must not know: when a row is written or read.

pub mod asset;
pub mod asset_room;
pub mod asset_thread;
pub mod deleted_asset;
pub mod released_asset;
pub mod thread_asset;
