//! Tests of tenants.

mod imports;
