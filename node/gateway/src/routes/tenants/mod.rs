//! Routes of an application's backend, and the rules of all operations in a tenant.
//!
//! Owns: the templates of the backend's operations.
//! Must not know: how a request names its tenant; see [`crate::middleware::programs`].

pub(crate) mod access;
pub(crate) mod backend_threads;
pub(crate) mod backend_users;
pub(crate) mod exports;
pub(crate) mod usage;

use super::operation::{Operation, Programs, READ, WRITE};

/// A read that only a backend key may call.
const BACKEND_READ: Operation = Operation { programs: Programs::BackendKeys, tag: "backend", ..READ };

/// A write that only a backend key may call.
const BACKEND_WRITE: Operation = Operation { programs: Programs::BackendKeys, tag: "backend", ..WRITE };
