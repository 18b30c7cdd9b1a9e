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
    /// The cluster is being restored, or its upgrade is not finalized.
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

/// The condition of files, cold history and backups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScrubStatus {
    /// What the scrubber is doing.
    pub state: ScrubActivity,
    /// The configured interval; 0 if the schedule is off.
    pub every_seconds: u32,
    /// The latest pass.
    pub pass: Option<ScrubPassRow>,
    /// The end of the last pass that checked everything.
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
            add(Level::Bad, what, "No intact copy was found. List the damage with messenger cluster scrub");
        }
        if let Some(error) = &self.error {
            let what = format!("The check of stored data is incomplete: {error}");
            add(Level::Warn, what, "Check that the nodes can reach file storage and the backup location");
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
