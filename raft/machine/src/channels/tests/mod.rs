//! Tests of channels: server-readable threads with many members.

pub(crate) mod channel_costs;
pub(crate) mod channels;
mod member_count;
pub(crate) mod names;
pub(crate) mod notification_costs;
