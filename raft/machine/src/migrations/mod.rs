//! Support for data of earlier versions.
//!
//! Owns: the rules that upgrade rows of earlier formats, and the test for the rules of version 10.
//! Must not know: when an upgrade runs.
//! Invariants: other modules of this crate use only `Step::is_version_10`, in the rules that a continuous backup of format 10 replays.

mod accounts;
pub(crate) mod backfill;
mod keywords;
mod names;
mod record;
#[cfg(test)]
mod tests;
mod version_10;

pub use version_10::REPLAYABLE;
