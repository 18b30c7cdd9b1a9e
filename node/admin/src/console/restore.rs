//! The console's warning about an unconfirmed restore.
//!
//! Owns: its text.
//! Must not know: how it is shown, or what the cluster postpones.

use messenger_base::operator_api::{ClusterStatus, Level, Trouble};

pub(super) fn trouble(cluster: &ClusterStatus) -> Option<Trouble> {
    cluster.restore_unconfirmed.then(|| Trouble {
        level: Level::Warn,
        what: "The restore is waiting for confirmation".into(),
        advice: "The cluster deletes no files and applies no maximum age. Place any lost legal holds again, and then \
                 confirm the restore (docs/troubleshooting/unconfirmed-restore.md)."
            .into(),
    })
}
