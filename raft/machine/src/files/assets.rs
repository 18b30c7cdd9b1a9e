//! Assets, at the shards of who uploaded them.
//!
//! Owns: how far an upload has come, how much room a user's assets take, in which threads messages name an asset or show it, and when it goes.
//! Must not know: an asset's bytes, or messages.
//! Invariants: what is whole never changes; an asset that a message names, or is about to, stays; the room that is counted is that
//! of the assets there are.
//!
//! A message and the asset it names lie in two shards. So the asset is told first, by [`AttachAsset`], and stays from then on; a job
//! looks later whether there is such a message. When the last one of a thread is gone, the thread's shard has a job say so
//! ([`super::named_assets`]).

use super::rows::asset::AssetKey;
use super::rows::asset_room::AssetRoomKey;
use super::rows::asset_thread::{AssetThreadKey, AssetThreadRow};
use super::{processed_assets, restored_assets};
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, Tables};
use bytes::Bytes;
use messenger_proto::asset::{
    ASSET, ASSET_BYTES_MAX, ASSET_KEPT_MS, ASSET_THREADS_MAX, ATTACHING_MS, Asset, AssetAnswer, AssetCheck, AssetId,
    AssetQuery, AssetRoomAnswer, AssetRoomQuery, AttachAsset, BeginAsset, DeleteAsset, DetachAsset, EndAsset,
    ExtendAsset, ForgetAsset, KeptAsset, WholeAsset,
};
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, ThreadId, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::scrub::{StoredFiles, StoredFilesQuery};
use messenger_proto::slot::Slot;
use messenger_proto::wire::Wire;

/// The asset that a row of a shard is about, if it is about one that can be had.
#[must_use]
pub fn in_row(key: &[u8], value: &Bytes) -> Option<KeptAsset> {
    let AssetKey { asset: id } = AssetKey::decode(key).ok()?;
    let asset = Asset::decode_from(value.clone()).ok().filter(Asset::is_whole)?;
    Some(KeptAsset { id, asset: Box::new(asset) })
}

pub(crate) fn kept(id: AssetId, asset: Asset) -> Outcome {
    let body = ReplyBody::Asset(KeptAsset { id, asset: Box::new(asset) });
    Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None }
}

/// Has somebody look whether an asset is still wanted.
pub(crate) fn check(
    step: &mut Step<'_>,
    asset: AssetId,
    thread: Option<ThreadId>,
    due: Millis,
    command: CommandId,
) -> Result<(), Stop> {
    let payload = AssetCheck { thread }.to_wire().into();
    jobs::add(step, NewJob { kind: ASSET, subject: asset.into(), due, payload }, command)
}

/// An asset that is not over.
pub(crate) fn present(step: &Step<'_>, asset: AssetId) -> Result<Asset, Stop> {
    match step.get(&AssetKey { asset })? {
        Some(asset) if !asset.is_over => Ok(asset),
        _ => missing(),
    }
}

/// As [`present`], but a file of another tenant than the user's does not exist.
pub(crate) fn present_for(step: &Step<'_>, asset: AssetId, user: &UserId) -> Result<Asset, Stop> {
    let asset = present(step, asset)?;
    if asset.owner.shares_tenant(user) { Ok(asset) } else { missing() }
}

fn missing() -> Result<Asset, Stop> {
    refuse(ErrorCode::NotFound, "the file does not exist or was deleted")
}

/// Counts what a user's assets take: `less` of it is gone, and `more` came.
pub(crate) fn count(step: &mut Step<'_>, user: &UserId, less: u64, more: u64, most: u64) -> Result<(), Stop> {
    let key = AssetRoomKey { user: user.clone() };
    let mut room = step.get(&key)?.unwrap_or_default();
    room.bytes = room.bytes.saturating_sub(less).saturating_add(more);
    if more > less && room.bytes > most {
        return refuse(ErrorCode::QuotaExceeded, "your files have reached the per-user storage quota");
    }
    match room.bytes {
        0 => step.delete(&key),
        _ => step.put(&key, &room),
    }
    Ok(())
}

impl Rule for BeginAsset {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        if self.size > ASSET_BYTES_MAX {
            return refuse(ErrorCode::BodyTooLarge, "the maximum file size is 16 GiB");
        }
        let expires_at = Millis(step.now.0.saturating_add(ASSET_KEPT_MS));
        let asset = Asset::begun(self.user.clone(), (*self.about).clone(), self.size, expires_at);
        count(step, &self.user, 0, asset.room(), self.room)?;
        let id = AssetId(step.next_message_id(Slot::of_user(&self.user), command.id)?.0);
        step.put(&AssetKey { asset: id }, &asset);
        check(step, id, None, expires_at, command.id)?;
        Ok(kept(id, asset))
    }
}

/// Whether an asset shows that this was carried out, and the answer was lost: the names of parts are random.
fn is_done(op: &ExtendAsset, asset: &Asset) -> bool {
    let whole = op.whole.as_ref().map(|whole| &whole.sha256);
    asset.received == op.to && asset.sha256.as_ref() == whole && asset.parts.get(op.keep as usize..) == Some(&op.parts)
}

impl Rule for ExtendAsset {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut asset = present_for(step, self.asset, &self.user)?;
        if asset.owner != self.user {
            return refuse(ErrorCode::NotFound, "there is no such upload");
        }
        if is_done(self, &asset) {
            return Ok(kept(self.asset, asset));
        }
        let is_next = asset.sha256.is_none() && asset.received == self.from && self.from <= self.to;
        if !is_next || self.to > asset.size || self.keep as usize > asset.parts.len() {
            return refuse(ErrorCode::Conflict, "the upload offset has changed; query the current offset");
        }
        asset.parts.truncate(self.keep as usize);
        asset.parts.extend(&self.parts);
        (asset.received, asset.hashing) = (self.to, self.hashing.clone());
        if let Some(WholeAsset { sha256, about, process }) = self.whole.clone() {
            let room = asset.room();
            (asset.size, asset.sha256, asset.about) = (self.to, Some(sha256), *about);
            asset.hashing = Bytes::new();
            count(step, &self.user, room, asset.room(), u64::MAX)?;
            processed_assets::record_source_of_thumbnail(step, self.asset, &asset)?;
            if process {
                processed_assets::wait_for(step, self.asset, &mut asset, command.id)?;
            }
        }
        step.put(&AssetKey { asset: self.asset }, &asset);
        Ok(kept(self.asset, asset))
    }
}

impl Rule for AttachAsset {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut asset = present_for(step, self.asset, &self.by)?;
        if !asset.is_whole() || !(self.may_read || asset.owner == self.by) {
            return refuse(ErrorCode::NotFound, "the file does not exist or its upload is incomplete");
        }
        let key = AssetThreadKey { asset: self.asset, thread: self.thread };
        if step.get(&key)?.is_none() {
            if asset.threads >= ASSET_THREADS_MAX {
                return refuse(ErrorCode::QuotaExceeded, "the file is already used in 100 threads; upload it again");
            }
            asset.threads += 1;
            step.put(&AssetKey { asset: self.asset }, &asset);
            let due = Millis(step.now.0.saturating_add(ATTACHING_MS));
            check(step, self.asset, Some(self.thread), due, command.id)?;
        }
        step.put(&key, &AssetThreadRow { since: step.now });
        Ok(Outcome::done(None))
    }
}

impl Rule for DetachAsset {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let key = AssetThreadKey { asset: self.asset, thread: self.thread };
        let (Some(row), Some(mut asset)) = (step.get(&key)?, step.get(&AssetKey { asset: self.asset })?) else {
            return Ok(Outcome::done(None));
        };
        if step.now.0 < row.since.0.saturating_add(ATTACHING_MS) {
            return refuse(ErrorCode::Conflict, "a message that references the file may be in flight");
        }
        step.delete(&key);
        asset.threads = asset.threads.saturating_sub(1);
        if asset.threads == 0 {
            let unnamed = Millis(self.asset.created_at().0.saturating_add(ASSET_KEPT_MS));
            asset.expires_at = if self.was_named { step.now } else { unnamed.max(step.now) };
            check(step, self.asset, None, asset.expires_at, command.id)?;
        }
        step.put(&AssetKey { asset: self.asset }, &asset);
        Ok(Outcome::done(None))
    }
}

impl Rule for DeleteAsset {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.by)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let asset = present_for(step, self.asset, &self.by)?;
        if asset.owner != self.by {
            return refuse(ErrorCode::NotFound, "you have no file with this id");
        }
        if asset.threads > 0 {
            return refuse(
                ErrorCode::Conflict,
                "messages or groups use this file; it is deleted with the last of them",
            );
        }
        if asset.holds > 0 {
            return refuse(ErrorCode::Conflict, "a scheduled message uses this file; cancel the message first");
        }
        if asset.is_shown {
            return refuse(
                ErrorCode::Conflict,
                "your profile uses this file; it is deleted when you replace the picture",
            );
        }
        restored_assets::record_deletion(step, self.asset, &asset);
        processed_assets::release(step, &asset, command.id)?;
        step.put(&AssetKey { asset: self.asset }, &Asset { is_over: true, expires_at: step.now, ..asset });
        check(step, self.asset, None, step.now, command.id)?;
        Ok(Outcome::done(None))
    }
}

/// Whether something uses an asset, so that it does not expire.
pub(crate) fn is_wanted(asset: &Asset) -> bool {
    asset.threads > 0 || asset.made_of.is_some() || asset.is_shown || asset.holds > 0
}

impl Rule for EndAsset {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let key = AssetKey { asset: self.asset };
        let Some(mut asset) = step.get(&key)? else { return Ok(Outcome::done(None)) };
        if is_wanted(&asset) || step.now < asset.expires_at {
            return Ok(Outcome::done(None));
        }
        if !asset.is_over {
            asset.is_over = true;
            processed_assets::release(step, &asset, command.id)?;
            step.put(&key, &asset);
        }
        Ok(kept(self.asset, asset))
    }
}

impl Rule for ForgetAsset {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = AssetKey { asset: self.asset };
        if let Some(asset) = step.get(&key)?.filter(|asset| asset.is_over) {
            step.delete(&key);
            count(step, &asset.owner, asset.room(), 0, u64::MAX)?;
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for AssetQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<AssetAnswer, Stop> {
        let asset = rows::get(tables, &AssetKey { asset: self.asset })?;
        let mut range = KeyWriter::of::<AssetThreadKey>();
        let range = range.asset(self.asset).range();
        let most = ASSET_THREADS_MAX as usize;
        let threads = rows::collect::<AssetThreadKey>(tables, &range, Direction::Forward, most)?;
        Ok(AssetAnswer {
            asset: asset.map(Box::new),
            threads: threads.into_iter().map(|(key, _)| key.thread).collect(),
        })
    }
}

impl Lookup for StoredFilesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<StoredFiles, Stop> {
        let mut range = KeyWriter::of::<AssetKey>().range();
        if let Some(asset) = self.after {
            range = range.after(&AssetKey { asset });
        }
        let rows = rows::collect::<AssetKey>(tables, &range, Direction::Forward, Self::PAGE)?;
        Ok(StoredFiles {
            files: rows.into_iter().map(|(key, row)| KeptAsset { id: key.asset, asset: Box::new(row) }).collect(),
        })
    }
}

impl Lookup for AssetRoomQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<AssetRoomAnswer, Stop> {
        let room = rows::get(tables, &AssetRoomKey { user: self.user.clone() })?;
        Ok(AssetRoomAnswer { bytes: room.unwrap_or_default().bytes })
    }
}
