//! Tests of channels: server-readable threads with many members.

pub(crate) mod channel_delivery;
pub(crate) mod channel_faults;
pub(crate) mod routes;
