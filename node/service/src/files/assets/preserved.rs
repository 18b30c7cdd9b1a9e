//! Files that a legal hold keeps after their messages were deleted.
//!
//! Owns: finding such a file for an admin, and hiding it from its uploader.
//! Must not know: who is a server admin, which the caller has checked.

use super::download::find_attached;
use super::{look_up, missing};
use crate::actor::Actor;
use messenger_proto::asset::{Asset, AssetId, KeptAsset};
use messenger_proto::error::Refusal;
use messenger_proto::ids::ThreadId;
use messenger_proto::preserved::PreservedFileQuery;
use messenger_storage::media::Media;
use std::time::Duration;

/// The time limit for finding out whether a file is hidden.
const CHECK_WITHIN: Duration = Duration::from_secs(2);

/// Returns a file that a preserved version in a held thread references.
///
/// # Errors
/// As [`super::find_download`].
pub async fn find_preserved(
    actor: Actor<'_>,
    media: &Media,
    thread: ThreadId,
    asset: AssetId,
) -> Result<KeptAsset, Refusal> {
    if !actor.ask(PreservedFileQuery { thread, asset, viewer: actor.tenant_viewer() }).await?.is_held {
        return Err(missing());
    }
    find_attached(actor, media, asset).await
}

/// Returns `not_found` if only preserved versions keep the actor's own file, which without a hold would have been deleted.
/// `threads` are those that reference it. The file stays visible while one of them does not respond.
pub(super) async fn check_not_hidden(actor: Actor<'_>, kept: &KeptAsset, threads: &[ThreadId]) -> Result<(), Refusal> {
    if kept.asset.owner != actor.identity.user {
        return Ok(());
    }
    let actor = actor.within(CHECK_WITHIN);
    let is_hidden = match kept.asset.made_of.filter(|_| threads.is_empty()) {
        // A generated thumbnail is deleted with its picture.
        Some(source) => match look_up(actor, source).await {
            Ok((picture, threads)) => is_hidden(actor, source, &picture.asset, &threads).await,
            Err(_) => false,
        },
        None => is_hidden(actor, kept.id, &kept.asset, threads).await,
    };
    if is_hidden { Err(missing()) } else { Ok(()) }
}

async fn is_hidden(actor: Actor<'_>, id: AssetId, asset: &Asset, threads: &[ThreadId]) -> bool {
    if asset.is_shown || threads.is_empty() {
        return false;
    }
    for &thread in threads {
        if !actor.ask(PreservedFileQuery { thread, asset: id, viewer: None }).await.is_ok_and(|file| file.is_hidden) {
            return false;
        }
    }
    true
}
