//! Routes for a node's health and the cluster's capabilities.
//!
//! Owns: only the list of these modules.
//! Must not know: the operator API, which `node/admin` serves.

pub(crate) mod capabilities;
pub(crate) mod health;
