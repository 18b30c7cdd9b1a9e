//! Tests of user groups, guests, deactivation and directories.

mod deactivation;
mod dismissal;
pub(crate) mod guests;
#[cfg(feature = "interop")]
mod interop;
mod ldap;
mod repair;
pub(crate) mod scim;
mod user_groups;
