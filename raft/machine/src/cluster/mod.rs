//! Rules, rows and tests of the cluster: its record, splits, backups and restores.
//!
//! Owns: only the list of these modules.
//! Must not know: consensus, or how rows are stored.

pub mod cold;
pub(crate) mod confirmation;
pub mod history;
pub mod meta;
pub mod replay;
pub(crate) mod restore;
pub(crate) mod rows;
pub mod saved_threads;
mod scrub;
pub mod split;
pub(crate) mod standby;
#[cfg(test)]
pub(crate) mod tests;
