//! Tests of protected backups, and of the ways to restore from them.

mod asof;
mod keys;
mod standby;
mod threads;
