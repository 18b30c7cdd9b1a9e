//! Use cases of assets: photos, voice, video and files.
//!
//! Owns: finding out who may have one, having messages name it and groups show it, and deleting it.
//! Must not know: HTTP; how bytes are kept.
//! Invariants: a message that names an asset is sent, and a group shows it, only once the asset knows.

mod download;
mod large_picture;
mod preserved;
mod processing;
mod readable;
mod release;
mod repair;
mod upload;

pub use download::{find_attached, find_download, read};
pub use preserved::find_preserved;
pub use processing::process_due;
pub use readable::check_readable;
pub use release::{release, tend};
pub use repair::repair;
pub use upload::{Check, Ended, Upload, begin, own};

use crate::actor::Actor;
use futures_util::StreamExt;
use futures_util::future::join_all;
use messenger_proto::asset::{
    Asset, AssetAnswer, AssetId, AssetQuery, AttachAsset, DeleteAsset, KeptAsset, NO_PICTURE, NamesAssetQuery,
    Processing,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ThreadId;
use preserved::check_not_hidden;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long one step may take.
const STEP_WITHIN: Duration = Duration::from_secs(10);
/// Threads that are asked at once whether somebody may have an asset.
const ASKED_AT_ONCE: usize = 10;
/// Maximum number of pixels of a profile or group picture, which every viewer's device decodes. A 64-megapixel photo fits.
const PICTURE_PIXELS_MAX: u64 = 65_000_000;

fn missing() -> Refusal {
    Refusal::new(ErrorCode::NotFound, "The file does not exist or was deleted.")
}

fn still_processing() -> Refusal {
    Refusal::new(ErrorCode::AssetProcessing, "Metadata is being removed from the file; try again shortly.")
}

/// Rejects a file whose metadata could not be removed.
fn check_shareable(asset: &Asset) -> Result<(), Refusal> {
    if !asset.is_withheld {
        return Ok(());
    }
    let detail = "The image or video is damaged, so its metadata, such as the location, could not be removed. Only the \
                  uploader can download it. Save it again with an editor, or send it in an archive.";
    Err(Refusal::new(ErrorCode::MetadataNotRemoved, detail))
}

/// Every use case finds a file here, so a file of another tenant has the error of an unknown one.
async fn look_up(actor: Actor<'_>, id: AssetId) -> Result<(KeptAsset, Vec<ThreadId>), Refusal> {
    let AssetAnswer { asset, threads } = actor.ask(AssetQuery { asset: id }).await?;
    let asset =
        asset.filter(|asset| !asset.is_over && asset.owner.shares_tenant(&actor.identity.user)).ok_or_else(missing)?;
    Ok((KeptAsset { id, asset }, threads))
}

/// A whole asset that the actor may have: its own, one that a message names which it may see, or the picture of a profile or of a group
/// that it is in.
async fn find_visible(actor: Actor<'_>, id: AssetId) -> Result<KeptAsset, Refusal> {
    let (kept, threads) = look_up(actor, id).await?;
    if !kept.asset.is_whole() {
        return Err(missing());
    }
    if kept.asset.owner == actor.identity.user {
        check_not_hidden(actor, &kept, &threads).await?;
        return Ok(kept);
    }
    if !is_shown(actor, &kept.asset).await? && !is_named(actor, id, threads).await? {
        // Who may have a picture may have what was made of it.
        let of = kept.asset.made_of.ok_or_else(missing)?;
        let (picture, threads) = look_up(actor, of).await?;
        if !is_shown(actor, &picture.asset).await? && !is_named(actor, of, threads).await? {
            return Err(missing());
        }
    }
    Ok(kept)
}

/// Whether an asset is the profile picture of a user whom the actor sees.
async fn is_shown(actor: Actor<'_>, asset: &Asset) -> Result<bool, Refusal> {
    Ok(asset.is_shown && actor.sees(&asset.owner).await?)
}

/// Whether a message names an asset that the actor may see, in one of these threads, or one of them that the actor is in shows it.
async fn is_named(actor: Actor<'_>, asset: AssetId, threads: Vec<ThreadId>) -> Result<bool, Refusal> {
    let viewer = &actor.identity.user;
    let ask = |thread| actor.ask(NamesAssetQuery { thread, asset, viewer: Some(viewer.clone()) });
    let mut answers = futures_util::stream::iter(threads).map(ask).buffer_unordered(ASKED_AT_ONCE);
    let mut failure = None;
    while let Some(answer) = answers.next().await {
        match answer {
            Ok(answer) if answer.is_named => return Ok(true),
            Ok(_) => {}
            Err(refusal) => failure = Some(refusal),
        }
    }
    failure.map_or(Ok(false), Err)
}

/// Has assets know that a message of a thread is about to name them, and the smaller pictures that belong to them; gives all of them.
///
/// # Errors
/// [`ErrorCode::NotFound`] for one that the actor may not have, [`ErrorCode::MetadataNotRemoved`]; a shard's refusal.
pub async fn attach(
    actor: Actor<'_>,
    thread: ThreadId,
    mut assets: BTreeSet<AssetId>,
) -> Result<BTreeSet<AssetId>, Refusal> {
    // A file's shard does not check the sender's device.
    actor.confirm().await?;
    let mut thumbnails = BTreeSet::<AssetId>::new();
    let files: Vec<_> = assets.iter().map(|asset| attach_checked(actor, thread, *asset)).collect();
    for thumbnail in join_all(files).await {
        thumbnails.extend(thumbnail?.filter(|thumbnail| !assets.contains(thumbnail)));
    }
    let pictures: Vec<_> = thumbnails.iter().map(|thumbnail| attach_one(actor, thread, *thumbnail)).collect();
    for (attached, thumbnail) in join_all(pictures).await.into_iter().zip(thumbnails) {
        match attached {
            Ok(()) => drop(assets.insert(thumbnail)),
            // It was never theirs, or is gone: the asset does without.
            Err(refusal) if refusal.code == ErrorCode::NotFound => {}
            Err(refusal) => return Err(refusal),
        }
    }
    Ok(assets)
}

/// Attaches a file, and returns the thumbnail that its client uploaded. One that the cluster made needs no attachment.
async fn attach_checked(actor: Actor<'_>, thread: ThreadId, asset: AssetId) -> Result<Option<AssetId>, Refusal> {
    let (found, threads) = look_up(actor, asset).await?;
    check_not_hidden(actor, &found, &threads).await?;
    attach_one(actor, thread, asset).await?;
    let kept = found.asset;
    check_shareable(&kept)?;
    Ok(kept.about.thumbnail.filter(|_| !kept.has_made))
}

/// Checks that the actor could attach a file to a message now, without attaching it.
pub(crate) async fn check_attachable(actor: Actor<'_>, id: AssetId) -> Result<(), Refusal> {
    check_shareable(&find_visible(actor, id).await?.asset)
}

/// Checks that a file can be the picture of a profile or a group: the actor uploaded it, and devices can display it.
///
/// # Errors
/// [`ErrorCode::InvalidRequest`], [`ErrorCode::AssetProcessing`]; a shard's refusal.
pub async fn check_picture(actor: Actor<'_>, picture: AssetId) -> Result<(), Refusal> {
    let invalid =
        |detail: &str| Refusal { field: Some("picture".into()), ..Refusal::new(ErrorCode::InvalidRequest, detail) };
    let AssetAnswer { asset, threads } = actor.ask(AssetQuery { asset: picture }).await?;
    let asset = asset.filter(|asset| asset.is_picture_of(&actor.identity.user)).ok_or_else(|| invalid(NO_PICTURE))?;
    let kept = KeptAsset { id: picture, asset };
    // The response must be the same as for a deleted file, or it would reveal the legal hold.
    check_not_hidden(actor, &kept, &threads).await.map_err(|_| invalid(NO_PICTURE))?;
    let asset = kept.asset;
    let pixels = asset.about.width.zip(asset.about.height).map(|(width, height)| u64::from(width) * u64::from(height));
    match asset.processing {
        Some(Processing::Due) => Err(still_processing()),
        None if pixels.is_some_and(|pixels| pixels <= PICTURE_PIXELS_MAX) => Ok(()),
        _ => Err(invalid("must be an undamaged image of up to 65 million pixels and 64 MiB")),
    }
}

/// Has a picture of the actor's know that a thread is about to show it.
///
/// # Errors
/// As [`check_picture`].
pub async fn attach_picture(actor: Actor<'_>, thread: ThreadId, picture: AssetId) -> Result<(), Refusal> {
    check_picture(actor, picture).await?;
    actor
        .do_once(AttachAsset { asset: picture, thread, by: actor.identity.user.clone(), may_read: false })
        .await
        .map(drop)
}

async fn attach_one(actor: Actor<'_>, thread: ThreadId, asset: AssetId) -> Result<(), Refusal> {
    let by = actor.identity.user.clone();
    let attach = |may_read| AttachAsset { asset, thread, by: by.clone(), may_read };
    match actor.do_once(attach(false)).await {
        // Somebody else's, which may have been forwarded.
        Err(refusal) if refusal.code == ErrorCode::NotFound => {
            if find_visible(actor, asset).await?.asset.processing == Some(Processing::Due) {
                return Err(still_processing());
            }
            actor.do_once(attach(true)).await.map(drop)
        }
        done => done.map(drop),
    }
}

/// Lets an asset of the actor's go that no message names.
///
/// # Errors
/// [`ErrorCode::Conflict`] while one does, [`ErrorCode::NotFound`]; the shard's refusal.
pub async fn delete(actor: Actor<'_>, id: AssetId) -> Result<(), Refusal> {
    own(actor, id).await?;
    actor.do_once(DeleteAsset { asset: id, by: actor.identity.user.clone() }).await.map(drop)
}
