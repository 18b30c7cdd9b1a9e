//! Use cases of devices: their keys, their access, and the data that they share.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod history;
pub mod keys;
pub mod private_data;
pub mod sessions;
