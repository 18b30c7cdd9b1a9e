//! JSON of a standby, its promotion, and the demotion of a primary.
//!
//! Owns: the standby's part of the cluster status, and the responses under `/admin/standby`.
//! Must not know: how a standby follows its primary.

use super::super::{ClusterStatus, Level, TimelineRow, Trouble};
use crate::api::time::Rfc3339;
use messenger_proto::ids::Millis;
use messenger_proto::standby::StandbyState;
use serde::{Deserialize, Serialize};
use std::fmt;

/// An idle primary reports its progress at least every two minutes, so a greater lag shows a fault.
const LAG_MS_MAX: u64 = 180_000;

/// The state of a standby.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StandbyRow {
    /// The id of the cluster that it follows.
    pub primary_cluster_id: String,
    /// `loading` until it can be promoted, then `following`, and `promoting` while a promotion is incomplete.
    pub state: String,
    /// It has every change that the primary acknowledged before this time.
    pub complete_until: Rfc3339,
    /// The time since then.
    pub lag_ms: u64,
    /// The primary is demoted, and the standby has all of its changes.
    pub is_primary_demoted: bool,
    /// The parts of files that are not copied yet.
    pub pending_file_parts: u32,
    /// Why it cannot follow, and the remedy.
    pub problem: Option<String>,
}

impl StandbyRow {
    /// The row at a time.
    #[must_use]
    pub fn of(standby: &StandbyState, now: Millis) -> Self {
        let state = match (standby.is_promoted, standby.progress.cut > standby.base_ended_at) {
            (true, _) => "promoting",
            (false, true) => "following",
            (false, false) => "loading",
        };
        Self {
            primary_cluster_id: standby.cluster.to_string(),
            state: state.into(),
            complete_until: Rfc3339(standby.complete_until()),
            lag_ms: now.0.saturating_sub(standby.complete_until().0),
            is_primary_demoted: standby.progress.is_sealed,
            pending_file_parts: standby.progress.pending_files,
            problem: standby.progress.problem.clone(),
        }
    }
}

impl fmt::Display for StandbyRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (state, primary, seconds) = (&self.state, &self.primary_cluster_id, self.lag_ms / 1_000);
        write!(f, "{state}; {seconds} s behind cluster {primary}, complete until {}", self.complete_until)?;
        if self.pending_file_parts > 0 {
            write!(f, "; {} parts of files are not copied yet", self.pending_file_parts)?;
        }
        if self.is_primary_demoted { f.write_str("; the primary is demoted") } else { Ok(()) }
    }
}

impl ClusterStatus {
    /// What is wrong with a standby, or that a primary is demoted.
    pub(in crate::operator_api) fn standby_trouble(&self) -> Option<Trouble> {
        let trouble = |level, what: String, advice: &str| Some(Trouble { level, what, advice: advice.into() });
        if self.demoted {
            let advice = "Promote the standby, or run `messenger cluster demote --cancel`.";
            return trouble(Level::Warn, "The cluster is demoted, and rejects all changes".into(), advice);
        }
        let standby = self.standby.as_ref()?;
        let advice = "See docs/operating/backups/standby.md.";
        if standby.state == "promoting" {
            trouble(Level::Bad, "The promotion is incomplete".into(), "Run `messenger cluster promote` again.")
        } else if let Some(problem) = &standby.problem {
            trouble(Level::Bad, format!("The standby cannot follow its primary: {problem}"), advice)
        } else if standby.lag_ms > LAG_MS_MAX {
            trouble(Level::Warn, format!("The standby is {} s behind its primary", standby.lag_ms / 1_000), advice)
        } else {
            None
        }
    }
}

/// The response of `POST /admin/standby/promote`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promoted {
    /// The new timeline.
    pub timeline: TimelineRow,
    /// The cluster has every change that the primary acknowledged before this time.
    pub complete_until: Rfc3339,
    /// The primary was demoted, so no later change exists.
    pub is_lossless: bool,
    /// False if the promotion was forced while the shards were at different times.
    pub is_consistent: bool,
    /// The parts of files that were not copied.
    pub missing_file_parts: u32,
    /// Whether the timeline is confirmed.
    pub is_confirmed: bool,
    /// What the operator must check. A repeated request does not return them again.
    pub warnings: Vec<String>,
}

/// The response of `POST /admin/standby/demote`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Demoted {
    /// No shard has accepted a change since this time.
    pub sealed_at: Rfc3339,
}

/// The response of `GET /admin/standby/demote`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemotionShipped {
    /// Whether the backup location has all changes and files.
    pub is_shipped: bool,
}
