//! Use cases of the cluster: its record, splits, backups and restores.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod acme;
pub mod backup;
pub mod bulk;
pub mod cold;
pub mod scrub;
pub mod splits;
pub mod timelines;
