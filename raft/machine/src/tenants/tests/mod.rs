//! Tests of tenants.

mod moderation;
