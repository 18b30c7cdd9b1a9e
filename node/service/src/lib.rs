//! The chat use cases of a node, independent of the protocol that carries the request.
//!
//! Owns: one folder per feature; the [`actor`] that executes use cases; [`access`] checks; long-running [`tasks`].
//! Must not know: routes, frames, sign-in, directories, integrations or backups.

#![forbid(unsafe_code)]

pub mod access;
pub mod actor;
pub mod channels;
pub mod cluster;
pub mod devices;
pub mod files;
pub mod messages;
pub mod migrations;
pub mod moderation;
pub mod notifications;
pub mod organization;
pub mod search;
pub mod tasks;
pub mod tenants;
pub mod threads;
pub mod users;
