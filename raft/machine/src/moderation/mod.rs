//! Rules, rows and tests of moderation: reports, suspensions, retention, legal holds and administration.
//!
//! Owns: only the list of these modules.
//! Must not know: consensus, or how rows are stored.

pub(crate) mod administration;
pub(crate) mod compliance;
pub(crate) mod preserved;
pub(crate) mod reports;
pub(crate) mod retention;
pub(crate) mod retention_delay;
pub(crate) mod retention_preview;
pub(crate) mod rows;
pub(crate) mod suspension;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod user_holds;
pub(crate) mod workspace;
