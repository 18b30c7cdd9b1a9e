//! Slack's Web API under `/slack/api/`, and the delivery of events to Slack apps.
//!
//! Owns: the translation between Slack's formats and the use cases.
//! Must not know: where shards are, or who may see what; the service layer decides that.

#![forbid(unsafe_code)]

mod error;
mod ids;
