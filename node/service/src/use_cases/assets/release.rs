//! Letting assets go that no message names.
//!
//! Owns: what jobs do about assets: see whether they are wanted, tell them that they are not, delete their bytes.
//! Must not know: when jobs run.
//! Invariants: what a job leaves undone, its next run does.

use super::STEP_WITHIN;
use crate::media::Media;
use messenger_proto::asset::{
    AssetCheck, AssetId, DetachAsset, EndAsset, ForgetAsset, ForgetReleasedAssets, NamesAssetQuery, ReleasedAssetsQuery,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ThreadId;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_router::Router;
use tokio::time::Instant;

pub(super) async fn run<O: Operation + Routed>(router: &Router, op: O) -> Result<O::Reply, Refusal> {
    Ok(router.run(CommandHeader::INTERNAL, op, Instant::now() + STEP_WITHIN).await?.body)
}

/// Sees whether an asset is still wanted, and lets it go if not.
///
/// # Errors
/// A refusal of a shard or the store: another run goes on from there.
pub async fn tend(router: &Router, media: Option<&Media>, id: AssetId, check: &AssetCheck) -> Result<(), Refusal> {
    if let Some(thread) = check.thread {
        let query = NamesAssetQuery { thread, asset: id, viewer: None };
        if !router.ask(query, Instant::now() + STEP_WITHIN).await?.is_named {
            run(router, DetachAsset { asset: id, thread, was_named: false }).await?;
        }
        return Ok(());
    }
    if run(router, EndAsset { asset: id }).await?.is_some() {
        let unknown = || Refusal::new(ErrorCode::StorageUnavailable, "file storage is not configured on this node");
        media.ok_or_else(unknown)?.drop_all(id).await?;
        run(router, ForgetAsset { asset: id }).await?;
    }
    Ok(())
}

/// Tells assets that no message of a thread names them any more.
///
/// # Errors
/// A shard's refusal: another run goes on from there.
pub async fn release(router: &Router, thread: ThreadId) -> Result<(), Refusal> {
    loop {
        let query = ReleasedAssetsQuery { thread };
        let assets = router.ask(query, Instant::now() + STEP_WITHIN).await?.assets;
        if assets.is_empty() {
            return Ok(());
        }
        let (mut told, mut refused) = (Vec::new(), None);
        for asset in assets {
            // One that is held back holds up no other.
            match run(router, DetachAsset { asset, thread, was_named: true }).await {
                Ok(_) => told.push(asset),
                Err(refusal) => refused = Some(refusal),
            }
        }
        run(router, ForgetReleasedAssets { thread, assets: told }).await?;
        if let Some(refusal) = refused {
            return Err(refusal);
        }
    }
}
