//! The parts that all rules share.
//!
//! Owns: the execution of commands and queries, the registry of row families, deduplication, the outbox and jobs.
//! Must not know: consensus, or how rows are stored.

pub(crate) mod apply;
pub mod caching;
pub(crate) mod dedupe;
pub(crate) mod expiry;
pub(crate) mod inline_bytes;
pub(crate) mod jobs;
pub mod memo;
pub(crate) mod outbox;
pub(crate) mod query;
pub mod rows;
pub(crate) mod rule;
pub(crate) mod step;
pub mod tables;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod writes;
