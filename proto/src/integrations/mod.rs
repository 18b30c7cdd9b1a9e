//! Commands, queries and values of integrations: webhooks, bots, apps, API keys and background tasks.
//!
//! Owns: only the list of these modules, which the crate exports at its root.
//! Must not know: how a shard executes them.

pub mod api_key;
pub mod app;
pub mod app_home;
pub mod app_post;
pub mod bot_commands;
pub mod card;
pub mod delivery;
pub mod incoming_webhook;
pub mod send_check;
pub mod slack_app;
pub mod streams;
pub mod task;
pub mod view_names;
pub mod webhook;
