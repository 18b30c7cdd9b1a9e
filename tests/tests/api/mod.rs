//! Tests of the rules that all routes and transports share.

pub(crate) mod api_compat;
pub(crate) mod bad_input;
pub(crate) mod events;
pub(crate) mod graphql;
pub(crate) mod idempotency;
pub(crate) mod limits;
pub(crate) mod next_links;
pub(crate) mod realtime;
pub(crate) mod rows;
pub(crate) mod scopes;
pub(crate) mod surface;
pub(crate) mod tokens;
