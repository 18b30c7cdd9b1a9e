//! Tests of tenants.

mod usage;
