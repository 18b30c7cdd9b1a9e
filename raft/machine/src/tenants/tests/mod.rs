//! Tests of tenants.

mod webhooks;
