//! The operator's confirmation of a restore, after which the cluster deletes data again.
//!
//! Owns: recording the confirmation, and passing it on to a shard.
//! Must not know: what a shard postpones, or which node leads it.
//! Invariants: the confirmation is one write to the cluster record, so a crash cannot leave it incomplete. No shard resumes before
//! that write.

use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::ShardId;
use messenger_proto::meta::{ClusterState, MetaCommand};
use messenger_proto::request::CommandHeader;
use messenger_proto::restore::{ConfirmRestore, ResumeDeletions};
use messenger_router::Router;
use tokio::time::Instant;

/// Confirms the restore, and returns whether the cluster was waiting for that.
///
/// # Errors
/// `conflict` while the restore is in progress; the meta group's refusal. The call can be repeated.
pub async fn confirm(meta: &MetaClient, deadline: Instant) -> Result<bool, Refusal> {
    let record = meta.record(deadline).await?;
    if record.restore.is_some() {
        return Err(Refusal::new(ErrorCode::Conflict, "The restore is not complete: run `messenger restore` first."));
    }
    // The flag implies that every node can read the command.
    if record.restore_unconfirmed {
        meta.decide(MetaCommand::ConfirmRestore(ConfirmRestore {}), deadline).await?;
    }
    Ok(record.restore_unconfirmed)
}

/// Whether the cluster was restored and its shards may [`resume`]. Once true, it stays true.
#[must_use]
pub fn is_confirmed(record: &ClusterState) -> bool {
    record.restored.is_some() && !record.restore_unconfirmed && record.version.has(Feature::RestoreConfirmation)
}

/// Makes a shard run its postponed work. Call it only if the restore [`is_confirmed`].
///
/// # Errors
/// The shard's refusal. The call can be repeated.
pub async fn resume(router: &Router, shard: ShardId, deadline: Instant) -> Result<(), Refusal> {
    router.run_on(shard, CommandHeader::INTERNAL, ResumeDeletions {}, deadline).await.map(drop)
}
