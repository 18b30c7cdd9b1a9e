//! Tests of the cluster: its record, splits, backups and restores.

mod history;
pub(crate) mod meta;
pub(crate) mod restore;
pub(crate) mod restore_confirmation;
pub(crate) mod split;
pub(crate) mod split_model;
mod standby;
