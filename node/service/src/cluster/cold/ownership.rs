//! Detection of another copy of the cluster, such as one that was started from disk snapshots. Copies share a folder, and each would
//! delete segments that the other needs.
//!
//! The cluster periodically commits a heartbeat, and then writes it to file storage. A copy that finds one which it has not committed
//! records a conflict there, which stops the deletions of all copies until an operator claims the folder for one.
//!
//! Owns: this protocol.
//! Must not know: which segments are unreferenced.
//! Invariants: file storage is read before the shard, so concurrent jobs and delayed writes of one cluster never cause a conflict.

use super::{Pass, STEP_WITHIN, deadline, header, no_response};
use crate::files::media::Media;
use messenger_proto::cold::{AdvanceColdHeartbeat, ColdHeartbeat, ColdHeartbeatQuery};
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_raft::metric_names::{COLD_SEGMENTS, OUTCOME};
use messenger_router::Router;
use std::time::Duration;
use tokio::time::timeout;

/// A node deletes nothing for this many periods after it starts. A copy with the latest heartbeat appears to be the only cluster, so
/// the original needs time to write the next one or to record the conflict.
const STARTUP_PERIODS: u64 = 5;

fn is_foreign(stored: ColdHeartbeat, own: ColdHeartbeat) -> bool {
    stored.number > own.number || (stored.number == own.number && stored != own)
}

/// Commits a heartbeat, and writes it to file storage. A concurrent job may have committed that number first.
async fn advance(router: &Router, media: &Media, number: u64) -> Result<(), Refusal> {
    let heartbeat = ColdHeartbeat { number, nonce: rand::random() };
    router.run(header(), AdvanceColdHeartbeat { heartbeat }, deadline()).await?;
    let own = router.ask(ColdHeartbeatQuery {}, deadline()).await?;
    media.put_heartbeat(own.heartbeat, router.has(Feature::ObjectGenerations)).await
}

/// Returns whether there is a conflict.
async fn try_renew(router: &Router, media: &Media) -> Result<bool, Refusal> {
    if router.ask(ColdHeartbeatQuery {}, deadline()).await?.period_ms == 0 {
        return Ok(false);
    }
    media.check_history_store().await?;
    if media.has_history_conflict().await? {
        return Ok(true);
    }
    let stored = media.heartbeat().await?;
    let own = router.ask(ColdHeartbeatQuery {}, deadline()).await?.heartbeat;
    if is_foreign(stored, own) {
        return media.record_history_conflict().await.map(|()| true);
    }
    // The number must not grow while writes fail, or an outdated copy could overtake the original.
    advance(router, media, own.number.saturating_add(u64::from(stored == own))).await.map(|()| false)
}

/// Writes the next heartbeat, and reports a failure to the operator. Returns whether a conflict was found.
pub(super) async fn renew(router: &Router, media: &Media) -> bool {
    let result = timeout(STEP_WITHIN, try_renew(router, media)).await.unwrap_or_else(|_| Err(no_response()));
    match &result {
        Ok(false) => return false,
        Ok(true) => tracing::error!(
            "another copy of this cluster has used its cold history; see `messenger cluster cold-history claim --help`"
        ),
        Err(refusal) => tracing::warn!(%refusal, "failed to write the heartbeat of cold history; retrying"),
    }
    metrics::counter!(COLD_SEGMENTS, OUTCOME => "failed").increment(1);
    result.is_ok()
}

/// Resolves a conflict in favor of this cluster. Any other copy records a new one when it next runs.
///
/// # Errors
/// The error of the shard or of file storage.
pub async fn claim(router: &Router, media: &Media) -> Result<(), Refusal> {
    router.require(Feature::ColdHistory)?;
    media.check_history_store().await?;
    let stored = media.heartbeat().await?;
    let own = router.ask(ColdHeartbeatQuery {}, deadline()).await?.heartbeat;
    // The other copy may have committed one more heartbeat than it wrote.
    advance(router, media, stored.number.max(own.number).saturating_add(2)).await?;
    media.clear_history_conflict().await
}

impl Pass {
    /// Whether no other copy of the cluster is known to need the objects that were listed before this call.
    pub(super) async fn may_delete(&self) -> Result<bool, Refusal> {
        // The deletion would be rejected, and the job would count as failing. A later pass finds the objects again.
        if self.media.check_restore_confirmed().is_err() {
            return Ok(false);
        }
        let (uptime, stored) = (self.node_started.elapsed(), self.media.heartbeat().await?);
        let own = self.router.ask(ColdHeartbeatQuery {}, deadline()).await?;
        if uptime < Duration::from_millis(own.period_ms.saturating_mul(STARTUP_PERIODS)) {
            return Ok(false);
        }
        let is_shared = is_foreign(stored, own.heartbeat) || self.media.has_history_conflict().await?;
        if is_shared {
            tracing::warn!("keeping unreferenced segments, because another copy of this cluster may need them");
        }
        Ok(!is_shared)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_or_concurrent_heartbeat_is_foreign_and_a_delayed_one_is_not() {
        let own = ColdHeartbeat { number: 5, nonce: 1 };
        let stored = [(4, 9), (5, 1), (5, 9), (6, 1)].map(|(number, nonce)| ColdHeartbeat { number, nonce });
        assert_eq!(stored.map(|stored| is_foreign(stored, own)), [false, false, true, true]);
    }
}
