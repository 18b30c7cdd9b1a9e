//! Tests of the ways to bring data back from a backup.

mod standby;
