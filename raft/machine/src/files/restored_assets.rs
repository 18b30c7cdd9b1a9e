//! Rows of files that return from a backup.
//!
//! Owns: storing such a row unless its owner deleted the file, and keeping the file until a restored message can reference it.
//! Must not know: where the bytes come from. They are copied after the row exists, so they are never orphans.
//! Invariants: a restored file is like a finished upload: it counts toward its owner's quota, and expires unless it is attached.

use super::assets::{check, count, is_wanted, kept};
use super::processed_assets;
use super::rows::asset::AssetKey;
use super::rows::deleted_asset::DeletedAssetKey;
use crate::cluster::confirmation;
use crate::engine::apply::Outcome;
use crate::engine::rows::Nothing;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::users::rows::deleted_user::DeletedUserKey;
use messenger_proto::asset::{ASSET_KEPT_MS, Asset, AssetId, Processing};
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::Millis;
use messenger_proto::leaving::LeftMessages;
use messenger_proto::slot::Slot;
use messenger_proto::thread_restore::RestoreAsset;

/// Keeps a file that its owner deletes from being restored, and its thumbnail too.
pub(super) fn record_deletion(step: &mut Step<'_>, id: AssetId, deleted: &Asset) {
    // No message can have referenced an incomplete upload.
    if step.has(Feature::ThreadRestore) && deleted.is_whole() {
        let thumbnail = deleted.about.thumbnail.filter(|thumbnail| thumbnail.slot() == id.slot());
        for asset in std::iter::once(id).chain(thumbnail) {
            step.put(&DeletedAssetKey { asset, owner: deleted.owner.clone() }, &Nothing {});
        }
    }
}

impl Rule for RestoreAsset {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        let (id, saved) = (self.asset, &*self.row);
        if !saved.is_whole() || Slot::of_user(&saved.owner) != id.slot() {
            return refuse(ErrorCode::InvalidRequest, "a file of the backup has an invalid row");
        }
        let deleted = step.get(&DeletedUserKey { user: saved.owner.clone() })?;
        if deleted.is_some_and(|deleted| deleted.messages == LeftMessages::Erase) {
            return Ok(Outcome::done(None));
        }
        let current = step.get(&AssetKey { asset: id })?;
        // The thumbnail of a deleted picture still exists if a message references it.
        if current.as_ref().is_none_or(|asset| !is_wanted(asset))
            && step.get(&DeletedAssetKey { asset: id, owner: saved.owner.clone() })?.is_some()
        {
            return Ok(Outcome::done(None));
        }
        let mut asset = match current {
            Some(asset) if asset.is_over => return refuse(ErrorCode::Unavailable, "the file is still being deleted"),
            Some(asset) => asset,
            None => {
                let mut asset = Asset { threads: 0, holds: 0, is_shown: false, made_of: None, ..saved.clone() };
                count(step, &asset.owner, 0, asset.room(), u64::MAX)?;
                if asset.processing == Some(Processing::Due) {
                    processed_assets::wait_for(step, id, &mut asset, command.id)?;
                }
                asset
            }
        };
        // A thumbnail is deleted with its picture, so it must not name one that no longer exists.
        if let Some(picture) = saved.made_of.filter(|picture| picture.slot() == id.slot())
            && step.get(&AssetKey { asset: picture })?.is_some_and(|picture| !picture.is_over)
        {
            asset.made_of = Some(picture);
        }
        if !is_wanted(&asset) {
            asset.expires_at = Millis(step.now.0.saturating_add(ASSET_KEPT_MS));
            check(step, id, None, asset.expires_at, command.id)?;
        }
        step.put(&AssetKey { asset: id }, &asset);
        Ok(kept(id, asset))
    }
}
