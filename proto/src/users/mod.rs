//! Commands, queries and values of users: profiles, privacy, blocks, exports and deletion.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod changed;
pub mod export;
pub mod leaving;
pub mod mutual_contacts;
pub mod privacy;
pub mod profile;
pub mod service_accounts;
pub mod sidebar;
