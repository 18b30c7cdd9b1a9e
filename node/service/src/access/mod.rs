//! Access checks that precede every use case.
//!
//! Owns: verification of bearer credentials, revocation of devices and users, and rate limits.
//! Must not know: which route or frame a request arrived by.

pub mod bearers;
pub(crate) mod issuers;
pub mod rates;
pub mod revocations;
