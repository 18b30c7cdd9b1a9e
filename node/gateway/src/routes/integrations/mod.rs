//! Routes of integrations: webhooks, bots, apps, API keys and background tasks.
//!
//! Owns: only the list of these modules.
//! Must not know: how a shard executes a request.

pub(crate) mod api_keys;
pub(crate) mod bot_commands;
pub(crate) mod incoming_webhooks;
pub(crate) mod interactions;
pub mod mcp;
pub(crate) mod oauth;
pub mod slack_api;
pub mod slack_apps;
pub(crate) mod streams;
pub(crate) mod tasks;
pub mod webhooks;
