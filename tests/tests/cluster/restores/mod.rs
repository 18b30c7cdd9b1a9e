//! Tests of the ways to restore.

mod asof;
