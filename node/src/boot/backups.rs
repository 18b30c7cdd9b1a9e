//! Start of a node's scheduled and continuous backups.
//!
//! Owns: which of them the configuration turns on.
//! Must not know: when or how they run.

use super::node::Node;
use crate::control::audit_shipping::AuditShipping;
use crate::control::backups::{Backups, MakeBackup, open_store};
use crate::control::log_shipping::LogShipping;
use futures_util::FutureExt;
use messenger_admin::status::BackupLocation;
use messenger_backup::log::CopyBeforeDeletion;
use messenger_backup::{BackupStoreError, DataDisk};
use messenger_base::config::{BackupConfig, Config};
use messenger_identity::accounts::Accounts;
use messenger_raft::clock::HybridClock;
use messenger_storage::media::Media;
use tokio_util::task::AbortOnDropHandle;

/// The bytes of log that the store retains for a continuous backup.
pub(super) fn unshipped_bytes(config: &Config) -> u64 {
    config.backup.as_ref().filter(|backup| backup.is_continuous()).map_or(0, |backup| backup.continuous_max_bytes)
}

/// Starts the schedule and the shipping of the log. Each runs until its handle is dropped.
pub(super) fn start(
    config: &Config,
    make: Option<MakeBackup>,
    node: &Node,
) -> (Option<AbortOnDropHandle<()>>, Option<LogShipping>) {
    let disk = data_disk(config);
    let schedule = config.backup.clone().zip(make).map(|(config, make)| {
        let (host, clock, readiness) = (node.host.clone(), node.clock.clone(), node.readiness.clone());
        let history = std::sync::Arc::clone(&node.history);
        AbortOnDropHandle::new(messenger_erased::spawn(
            Backups { config, disk: disk.clone(), make, host, clock, readiness, history }.follow(),
        ))
    });
    let ship = |config| {
        LogShipping::start(
            (config, disk),
            (node.host.clone(), node.meta.clone()),
            node.clock.clone(),
            node.media.clone(),
        )
    };
    (schedule, config.backup.clone().filter(BackupConfig::is_continuous).map(ship))
}

fn data_disk(config: &Config) -> DataDisk {
    DataDisk { directory: config.node.data_dir.clone(), reserve_bytes: config.limits.disk_reserve_bytes }
}

/// Starts the shipping of the audit log, unless the cluster makes no backups itself.
pub(super) fn ship_audit_log(config: &Config, node: &Node) -> Option<AuditShipping> {
    let backup = config.backup.clone().filter(|backup| backup.is_continuous() || backup.every_seconds > 0)?;
    let audit = node.audit.get().filter(|_| config.audit.enabled)?.clone();
    Some(AuditShipping::start(backup, data_disk(config), node.host.clone(), node.clock.clone(), audit))
}

/// Keeps a copy of the signing secrets in the continuous backup, for a standby. It runs until its handle is dropped.
pub(super) fn escrow(config: &Config, node: &Node, accounts: Option<Accounts>) -> Option<AbortOnDropHandle<()>> {
    if !config.backup.as_ref().is_some_and(BackupConfig::is_continuous) {
        return None;
    }
    let follow = crate::control::escrow::follow(node.host.clone(), node.router.clone(), accounts);
    Some(AbortOnDropHandle::new(messenger_erased::spawn(follow)))
}

/// The location that the cluster status reports.
pub(super) fn location(config: &Config, node: &Node) -> Option<BackupLocation> {
    BackupLocation::find(config, node.history.locations())
}

/// Makes deletions from file storage wait for the continuous backup, if there is one.
pub(super) fn guard_deletions(config: &Config, media: &Media) {
    let Some(backup) = config.backup.clone().filter(BackupConfig::is_continuous) else { return };
    let copies_files = backup.files;
    let open = move || {
        let backup = backup.clone();
        async move { open_store(&backup).await.map_err(BackupStoreError::Unusable) }.boxed()
    };
    media.guard_deletions(CopyBeforeDeletion::new(Box::new(open), HybridClock::system(), copies_files));
}
