//! Use cases of the cluster: splits, and the pacing of bulk work.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod bulk;
pub(crate) mod pages;
pub mod splits;
