//! Middleware that runs around the route handlers.
//!
//! Owns: admission, authentication, rate limits, CORS, compression, audit records and request metrics.
//! Must not know: what a handler does.

pub mod audited;
pub(crate) mod authority;
pub(crate) mod compress;
pub mod cors;
pub(crate) mod deprecation;
pub(crate) mod edge;
pub(crate) mod endpoint;
pub(crate) mod held;
pub(crate) mod history;
pub(crate) mod in_flight;
pub(crate) mod limited;
pub(crate) mod metrics;
pub mod next_link;
pub(crate) mod programs;
pub mod service_level;
pub mod shed;
