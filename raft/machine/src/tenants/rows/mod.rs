//! Row families of tenants.
//!
//! Owns: only the list of these modules.
//! Must not know: when the rows are written or read.

pub mod tenant_quota;
pub mod tenant_thread;
pub mod tenant_user;
