//! JSON of the scrubber's status.
//!
//! Owns: the response of `/admin/scrub`, which is also part of the cluster status, and which of its states need attention.
//! Must not know: how stored data is checked.

use super::{Level, Trouble};
use crate::api::time::Rfc3339;
use serde::{Deserialize, Serialize};

const MANUAL: &str = "docs/operating/storage/scrubbing.md";

/// What the scrubber is doing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScrubActivity {
    /// The node has neither file storage nor a backup location.
    Unused,
    /// The cluster is being restored.
    Inactive,
    /// No pass is running.
    Idle,
    /// A pass is running.
    Running,
    /// The state could not be read.
    #[default]
    #[serde(other)]
    Unknown,
}

/// The latest pass.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScrubPassRow {
    /// When it started.
    pub started_at: Rfc3339,
    /// When it finished.
    pub finished_at: Option<Rfc3339>,
    /// The bytes that it has checked.
    pub bytes: u64,
    /// The objects that it has repaired.
    pub repaired: u64,
}

/// The result of a lookup in the backup location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestorableRow {
    /// The newest time to which the cluster can be restored.
    pub newest: Option<Rfc3339>,
    /// When the location was read; `None` while the lookup is pending.
    pub checked_at: Option<Rfc3339>,
    /// Why the location could not be read.
    pub error: Option<String>,
}

/// The traffic of checking contents.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScrubBudgetRow {
    /// The configured budget.
    pub monthly_bytes: u64,
    /// What was read in this calendar month.
    pub used_bytes: u64,
    /// The size of file storage and the backups at the last listing.
    pub stored_bytes: Option<u64>,
    /// How long scheduled passes need to read that; `None` if it is unknown, or if they read nothing.
    pub full_read_seconds: Option<u64>,
    /// When the reading of all contents was last completed.
    pub last_full_read_at: Option<Rfc3339>,
}

/// The backups that should exist.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectedBackupsRow {
    /// Their number.
    pub expected: u64,
    /// Those that have disappeared without being pruned or deleted by a command.
    pub missing: Vec<String>,
    /// Those of the others whose following log has lost objects.
    pub missing_log: Vec<String>,
}

impl ExpectedBackupsRow {
    /// Whether a backup or a part of the log is missing.
    #[must_use]
    pub fn has_losses(&self) -> bool {
        !self.missing.is_empty() || !self.missing_log.is_empty()
    }
}

/// The condition of files, cold history and backups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScrubStatus {
    /// What the scrubber is doing.
    pub state: ScrubActivity,
    /// The configured interval; 0 if the schedule is off.
    pub every_seconds: u32,
    /// The latest pass.
    pub pass: Option<ScrubPassRow>,
    /// The end of the last pass that checked the existence of everything.
    pub last_complete_at: Option<Rfc3339>,
    /// Whether that is too long ago.
    pub overdue: bool,
    /// Files that could not be repaired.
    pub damaged_files: u64,
    /// Segments of cold history that could not be repaired.
    pub damaged_segments: u64,
    /// Objects in the backup location that could not be repaired.
    pub damaged_backups: u64,
    /// Descriptions of the first few of them.
    pub problems: Vec<String>,
    /// Why the latest pass is waiting, or why it skipped the backups.
    pub error: Option<String>,
    /// `None` without a backup location.
    pub restorable: Option<RestorableRow>,
    /// `None` without a backup location, or before version 12.
    pub backups: Option<ExpectedBackupsRow>,
    /// The number of backups that should have been pruned days ago.
    #[serde(default)]
    pub unpruned_backups: u64,
    /// `None` before version 12.
    pub budget: Option<ScrubBudgetRow>,
    /// When a read last failed because file storage did not respond, unless it has responded since.
    pub read_failed_at: Option<Rfc3339>,
}

impl ScrubStatus {
    /// Whether any damage is known.
    #[must_use]
    pub fn is_damaged(&self) -> bool {
        self.damaged_files > 0 || self.damaged_segments > 0 || self.damaged_backups > 0
    }

    /// Everything that needs an operator's attention, most severe first.
    #[must_use]
    pub fn troubles(&self) -> Vec<Trouble> {
        let mut found = Vec::new();
        let mut add = |level, what, advice: &str| {
            found.push(Trouble { level, what, advice: format!("{advice} ({MANUAL}).") });
        };
        if self.is_damaged() {
            let Self { damaged_files: files, damaged_segments: segments, damaged_backups: backups, .. } = self;
            let what =
                format!("Stored data is damaged (files: {files}, segments: {segments}, backup objects: {backups})");
            add(Level::Bad, what, "List the damage with messenger cluster scrub");
        }
        if let Some(backups) = self.backups.as_ref().filter(|backups| backups.has_losses()) {
            let (missing, logs) = (backups.missing.len(), backups.missing_log.len());
            let what = format!("Backups have disappeared (missing: {missing}, with missing log: {logs})");
            add(Level::Bad, what, "List them with messenger cluster scrub, and put them back or add --forget-missing");
        }
        if let Some(time) = self.read_failed_at {
            let what = format!("Old messages or files could not be read from file storage at {time}");
            add(Level::Bad, what, "Check that the nodes can reach media.place");
        }
        if let Some(error) = &self.error {
            let what = format!("The check of stored data is incomplete: {error}");
            add(Level::Warn, what, "Check that the nodes can reach file storage and the backup location");
        }
        if self.unpruned_backups > 0 {
            let what = format!("Expired backups still hold deleted content (not pruned: {})", self.unpruned_backups);
            add(Level::Warn, what, "Run messenger backup prune regularly, with the secret key and the right to delete");
        }
        if self.overdue {
            let what = "The check of stored data is overdue".to_owned();
            add(Level::Warn, what, "If it reports no error, raise scrub.bytes_per_second or scrub.every_seconds");
        }
        if let Some(error) = self.restorable.as_ref().and_then(|row| row.error.as_ref()) {
            let what = format!("The backup location cannot be read: {error}");
            add(Level::Warn, what, "Check backup.place and its credentials");
        }
        if let Some(pass) = self.pass.as_ref().filter(|pass| pass.repaired > 0) {
            let what = format!("Objects repaired by the latest check of stored data: {}", pass.repaired);
            add(Level::Note, what, "Find out what deleted or changed them");
        }
        found
    }
}
