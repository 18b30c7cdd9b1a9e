//! Tests of tenants.

mod backend;
mod deletion;
mod fixtures;
mod imports;
mod indexes;
mod isolation;
mod moderation;
mod usage;
mod webhooks;
