//! Periodic record in file storage that this cluster uses it.
//!
//! Owns: when the record is renewed.
//! Must not know: how it is stored.
//! Invariants: while any node runs, another cluster with the same storage does not delete this cluster's files as orphans.

use messenger_raft::blocking;
use messenger_raft::group::host::Host;
use messenger_service::files::media::{CLAIM_EVERY, Media};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const RETRY_AFTER: Duration = Duration::from_mins(1);

/// Renews the claim for as long as its task runs.
pub(crate) async fn follow(media: Option<Media>, host: Host) {
    // A simulation cannot wait for the store's threads.
    let Some(media) = media.filter(|_| !blocking::is_here()) else { return };
    let mut record = host.record();
    let Ok(cluster) = record.wait_for(|state| state.epoch > 0).await.map(|state| Arc::clone(&state)) else { return };
    loop {
        match media.claim(&cluster).await {
            Ok(()) => sleep(CLAIM_EVERY).await,
            Err(error) => {
                tracing::warn!(%error, "failed to record in file storage that this cluster uses it; retrying");
                sleep(RETRY_AFTER).await;
            }
        }
    }
}
