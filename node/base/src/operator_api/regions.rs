//! JSON of the settings for clusters that span regions.
//!
//! Owns: the `regions` member of the cluster status.
//! Must not know: how the settings take effect.

use serde::{Deserialize, Serialize};

/// The active settings of the node that responded. Differences between nodes are listed in [`super::SettingsRow`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegionsRow {
    /// The longest round trip between two nodes that the timers allow for; 0 within one data center.
    pub round_trip_ms: u64,
    /// The zones in which leaders should be; empty for no preference.
    pub leader_zones: Vec<String>,
}
