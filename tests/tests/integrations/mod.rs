//! Tests of integrations: webhooks, bots, apps, API keys and background tasks.

pub(crate) mod bots;
pub(crate) mod cards;
pub(crate) mod interactions;
pub(crate) mod machine_clients;
pub(crate) mod tasks;
pub(crate) mod webhook_delivery;
pub(crate) mod webhook_management;
