//! Start of a node's scheduled and continuous backups.
//!
//! Owns: which of them the configuration turns on.
//! Must not know: when or how they run.

use super::node::Node;
use crate::control::backups::{Backups, MakeBackup};
use crate::control::log_shipping::LogShipping;
use messenger_base::config::Config;
use tokio_util::task::AbortOnDropHandle;

/// The bytes of log that the store retains for a continuous backup.
pub(super) fn unshipped_bytes(config: &Config) -> u64 {
    config.backup.as_ref().filter(|backup| backup.continuous).map_or(0, |backup| backup.continuous_max_bytes)
}

/// Starts the schedule and the shipping of the log. Each runs until its handle is dropped.
pub(super) fn start(
    config: &Config,
    make: Option<MakeBackup>,
    node: &Node,
) -> (Option<AbortOnDropHandle<()>>, Option<LogShipping>) {
    let schedule = config.backup.clone().zip(make).map(|(config, make)| {
        let (host, clock, readiness) = (node.host.clone(), node.clock.clone(), node.readiness.clone());
        AbortOnDropHandle::new(messenger_erased::spawn(Backups { config, make, host, clock, readiness }.follow()))
    });
    let ship = |config| LogShipping::start(config, node.host.clone(), node.clock.clone(), node.media.clone());
    (schedule, config.backup.clone().filter(|backup| backup.continuous).map(ship))
}
