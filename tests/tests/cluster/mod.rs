//! Tests of the cluster: its record, splits, backups and restores.

pub(crate) mod acme;
mod addresses;
pub(crate) mod backup;
mod backup_encryption;
pub(crate) mod backup_files;
mod cold_history;
mod continuous_backup;
pub(crate) mod copies;
pub(crate) mod disk;
pub(crate) mod drain;
pub(crate) mod faults;
pub(crate) mod grow;
pub(crate) mod jobs;
pub(crate) mod leader_zones;
pub(crate) mod life;
pub(crate) mod matching_settings;
pub(crate) mod moves;
pub(crate) mod operate;
pub(crate) mod operate_splits;
mod recover;
mod redundancy;
pub(crate) mod released;
mod restore_order;
mod scrub;
pub(crate) mod split;
pub(crate) mod tls;
pub(crate) mod upgrade;
