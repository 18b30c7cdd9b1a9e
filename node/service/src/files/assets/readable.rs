//! Keeping the files of encrypted threads from programs that may use only server-readable ones.
//!
//! Owns: whether an actor has access to a file other than through an encrypted thread.
//! Must not know: which programs have this restriction.
//! Invariants: the threads decide, because an uploader need not mark the attachment of an encrypted thread as encrypted.

use super::{ASKED_AT_ONCE, is_named, is_shown, look_up, missing};
use crate::actor::Actor;
use futures_util::future::try_join_all;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::compliance::ExportedThreadQuery;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ThreadId;

/// Rejects a file that is encrypted, or that the actor can access only through encrypted threads.
///
/// # Errors
/// [`ErrorCode::NotFound`]; a shard's refusal.
pub async fn check_readable(actor: Actor<'_>, id: AssetId) -> Result<(), Refusal> {
    let (mut kept, mut threads) = look_up(actor, id).await?;
    if kept.asset.about.encrypted {
        return Err(missing());
    }
    // A generated thumbnail has the access rules of its picture, unless a message names it.
    if let Some(picture) = kept.asset.made_of {
        if !threads.is_empty() && is_available(actor, &kept, threads).await? {
            return Ok(());
        }
        (kept, threads) = look_up(actor, picture).await?;
    }
    if is_available(actor, &kept, threads).await? { Ok(()) } else { Err(missing()) }
}

/// Whether a file that these threads reference is a profile picture, an upload that the actor has not sent, or in a readable thread.
async fn is_available(actor: Actor<'_>, kept: &KeptAsset, threads: Vec<ThreadId>) -> Result<bool, Refusal> {
    let is_own = kept.asset.owner == actor.identity.user;
    if (is_own && threads.is_empty()) || is_shown(actor, &kept.asset).await? {
        return Ok(true);
    }
    let mut readable = Vec::new();
    for some in threads.chunks(ASKED_AT_ONCE) {
        let mut queries = Vec::new();
        for thread in some {
            queries.push(if_readable(actor, *thread));
        }
        readable.extend(try_join_all(queries).await?.into_iter().flatten());
    }
    if is_own { Ok(!readable.is_empty()) } else { is_named(actor, kept.id, readable).await }
}

/// The query needs no membership, because a file's owner keeps access to it after leaving the thread.
async fn if_readable(actor: Actor<'_>, thread: ThreadId) -> Result<Option<ThreadId>, Refusal> {
    let query = ExportedThreadQuery { thread, from: None, to: None, members: None, viewer: actor.tenant_viewer() };
    match actor.router.ask(query, actor.deadline).await {
        Ok(found) => Ok(found.is_readable.then_some(thread)),
        Err(refusal) if refusal.code == ErrorCode::NotFound => Ok(None),
        Err(refusal) => Err(refusal),
    }
}
