//! Tests of the ways to restore from a backup.

mod asof;
mod standby;
mod threads;
