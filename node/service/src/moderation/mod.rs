//! Use cases of moderation: reports, suspensions, retention, legal holds and administration.
//!
//! Owns: only the list of these modules.
//! Must not know: HTTP, JSON or frames.

pub mod administration;
pub mod audit;
pub mod compliance;
pub mod report_context;
pub mod reports;
pub mod retention;
pub mod retention_preview;
pub mod user_holds;
