//! Tests of protected backups, and of the ways to restore them.

mod keys;
