//! Commands, queries and values of tenants and of an application's backend.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod backend;
pub mod tenant_settings;
pub mod tenant_usage;
pub mod user_roles;
