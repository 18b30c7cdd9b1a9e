//! Tests of imports of history from other products.

pub(crate) mod imports;
