//! Files that scheduled messages keep from expiring.
//!
//! Owns: the count of those messages in a file's row.
//! Must not know: when a message is sent.
//! Invariants: a user holds only their own files, which are in the same shard as their scheduled messages.

use super::assets;
use super::rows::asset::AssetKey;
use crate::engine::step::{Step, Stop};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{CommandId, UserId};
use messenger_proto::slot::Slot;

/// Holds those of the files that the user owns, and the thumbnails that the user uploaded for them. Returns the held files.
pub(crate) fn hold(step: &mut Step<'_>, user: &UserId, ids: &[AssetId]) -> Result<Vec<AssetId>, Stop> {
    let (mut held, mut thumbnails) = (Vec::new(), Vec::new());
    let is_local = |id: &AssetId| id.slot() == Slot::of_user(user);
    for &id in ids.iter().filter(|id| is_local(id)) {
        let asset = assets::present_for(step, id, user)?;
        thumbnails.extend(asset.about.thumbnail.filter(|id| !asset.has_made && is_local(id)));
    }
    for id in ids.iter().copied().filter(is_local).chain(thumbnails) {
        let key = AssetKey { asset: id };
        if let Some(mut asset) = step.get(&key)?.filter(|asset| asset.owner == *user && !asset.is_over) {
            asset.holds = asset.holds.saturating_add(1);
            step.put(&key, &asset);
            held.push(id);
        }
    }
    Ok(held)
}

/// Releases the files that [`hold`] returned.
pub(crate) fn release(step: &mut Step<'_>, held: &[AssetId], command: CommandId) -> Result<(), Stop> {
    for &id in held {
        let key = AssetKey { asset: id };
        let Some(mut asset) = step.get(&key)? else { continue };
        asset.holds = asset.holds.saturating_sub(1);
        step.put(&key, &asset);
        // The job for an expiry that has passed found the file held. The job for a later expiry is still queued.
        if asset.holds == 0 && asset.expires_at <= step.now {
            assets::check(step, id, None, step.now, command)?;
        }
    }
    Ok(())
}
