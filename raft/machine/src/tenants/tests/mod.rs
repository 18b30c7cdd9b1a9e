//! Tests of tenants.

mod backend;
mod deletion;
mod fixtures;
mod indexes;
mod isolation;
mod moderation;
mod usage;
mod webhooks;
