//! Foundations of a node: configuration, tokens, TLS, API types, peer RPC and traces.
//!
//! Owns: the types and settings that every other crate of the node shares.
//! Must not know: use cases, routes, sockets or start-up.

#![forbid(unsafe_code)]

pub mod api;
pub mod auth;
pub mod config;
pub mod features;
pub mod files;
pub mod metric_names;
pub mod operator_api;
pub mod readiness;
pub mod rpc;
pub mod settings;
pub mod tls;
pub mod traces;
pub mod variables;
