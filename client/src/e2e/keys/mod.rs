//! The keys of a device and its user, and their verification.
//!
//! Owns: only the list of these modules.
//! Must not know: messages.

pub(crate) mod account_key;
pub(crate) mod attestation;
pub(crate) mod identity;
pub(crate) mod pins;
pub(crate) mod publishing;
pub(crate) mod recovery_key;
pub(crate) mod safety;
