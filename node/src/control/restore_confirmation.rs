//! Passes the confirmation of a restore on to the shards that this node leads.
//!
//! Owns: when a shard is notified.
//! Must not know: what a shard postpones.
//! Invariants: a node notifies each shard that it leads once per run, so a shard that was down or splitting during the confirmation
//! also resumes. The leader has then seen the confirmation itself, so its jobs may delete files.

use messenger_raft::group::host::Host;
use messenger_router::Router;
use messenger_service::cluster::restore_confirmation::{is_confirmed, resume};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const CHECK_EVERY: Duration = Duration::from_secs(1);
const RESUME_WITHIN: Duration = Duration::from_secs(5);

/// Runs until its task is aborted.
pub(crate) async fn follow(host: Host, router: Router) {
    let (mut record, mut resumed) = (host.record(), BTreeSet::new());
    if record.wait_for(|state| is_confirmed(state)).await.is_err() {
        return;
    }
    loop {
        for replica in host.replicas() {
            let Some(shard) = replica.group().shard() else { continue };
            if resumed.contains(&shard) || !replica.leads() {
                continue;
            }
            if let Err(refusal) = resume(&router, shard, Instant::now() + RESUME_WITHIN).await {
                tracing::debug!(%shard, %refusal, "failed to resume deletions after the restore; retrying");
            } else {
                resumed.insert(shard);
            }
        }
        sleep(CHECK_EVERY).await;
    }
}
