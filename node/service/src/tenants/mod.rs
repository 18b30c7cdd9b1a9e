//! Use cases of tenants and of an application's backend.
//!
//! Owns: only the list of these modules.
//! Must not know: which credential is a backend's. The gateway admits only a backend to these use cases.

pub mod backend_threads;
pub mod backend_users;
pub mod erasure;
pub mod exports;
pub mod settings_erasure;
pub mod usage;
