//! Assets that messages name or groups show, at the shards of their threads.
//!
//! Owns: how many messages of a thread name an asset, whether it is the thread's picture, and that the asset hears when it is needed
//! no more.
//! Must not know: what is kept of the asset; see [`super::assets`].
//! Invariants: the count is that of the messages; an asset that the thread does not need any more is noted until it knows.

use super::rows::released_asset::{ReleasedAssetKey, ReleasedAssetRow};
use super::rows::thread_asset::{ThreadAssetKey, ThreadAssetRow};
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, Tables};
use crate::messages::rows::message::MessageKey;
use crate::threads::rows::member::{MemberKey, MemberRow};
use bytes::Bytes;
use messenger_proto::asset::{
    AssetId, ForgetReleasedAssets, NamesAssetAnswer, NamesAssetQuery, RELEASED_ASSETS, RELEASED_ASSETS_MAX,
    ReleasedAssetsAnswer, ReleasedAssetsQuery,
};
use messenger_proto::command::Command;
use messenger_proto::ids::{CommandId, MessageId, Millis, ThreadId};
use messenger_proto::job::NewJob;
use std::collections::BTreeSet;

/// A message that names these assets was stored.
pub(crate) fn name(step: &mut Step<'_>, at: MessageKey, assets: &[AssetId]) -> Result<(), Stop> {
    let MessageKey { thread, seq } = at;
    for asset in assets.iter().copied().collect::<BTreeSet<_>>() {
        need(step, ThreadAssetKey { thread, asset }, |row| {
            (row.messages, row.last) = (row.messages.saturating_add(1), seq);
        })?;
    }
    Ok(())
}

/// A message that named these assets says nothing any more.
pub(crate) fn release(
    step: &mut Step<'_>,
    thread: ThreadId,
    message: MessageId,
    assets: &[AssetId],
) -> Result<(), Stop> {
    recount(step, (thread, message), assets, |row| row.messages = row.messages.saturating_sub(1))
}

/// Changes the counts of a message's assets, and releases the assets that the thread then does not need.
pub(crate) fn recount(
    step: &mut Step<'_>,
    (thread, message): (ThreadId, MessageId),
    assets: &[AssetId],
    change: fn(&mut ThreadAssetRow),
) -> Result<(), Stop> {
    let mut is_last = false;
    for asset in assets.iter().copied().collect::<BTreeSet<_>>() {
        is_last |= need(step, ThreadAssetKey { thread, asset }, change)?;
    }
    if is_last { tell(step, thread, CommandId(message.0.to_be_bytes())) } else { Ok(()) }
}

/// A thread's picture is what is `now` there, and not what was there `before`: URLs, of which some are those of assets.
pub(crate) fn show(
    step: &mut Step<'_>,
    thread: ThreadId,
    before: Option<&String>,
    now: Option<&String>,
) -> Result<(), Stop> {
    let [before, now] = [before, now].map(|url| url.and_then(|url| AssetId::at(url)));
    if before == now {
        return Ok(());
    }
    if let Some(asset) = now {
        need(step, ThreadAssetKey { thread, asset }, |row| row.is_picture = true)?;
    }
    if let Some(asset) = before
        && need(step, ThreadAssetKey { thread, asset }, |row| row.is_picture = false)?
    {
        tell(step, thread, CommandId(asset.0.to_be_bytes()))?;
    }
    Ok(())
}

/// Changes what a thread needs an asset for. Whether that was the last thing.
fn need(step: &mut Step<'_>, key: ThreadAssetKey, change: impl FnOnce(&mut ThreadAssetRow)) -> Result<bool, Stop> {
    let ThreadAssetKey { thread, asset } = key;
    let (row, released) = (step.get(&key)?, ReleasedAssetKey { thread, asset });
    let was_needed = row.is_some();
    let mut row = row.unwrap_or_default();
    change(&mut row);
    if row.is_needed() {
        if !was_needed && step.get(&released)?.is_some() {
            step.delete(&released);
        }
        step.put(&key, &row);
    } else if was_needed {
        step.delete(&key);
        step.put(&released, &ReleasedAssetRow { at: step.now });
    }
    Ok(was_needed && !row.is_needed())
}

/// Has assets told that the thread does not need them any more.
fn tell(step: &mut Step<'_>, thread: ThreadId, command: CommandId) -> Result<(), Stop> {
    let job = NewJob { kind: RELEASED_ASSETS, subject: thread.into(), due: step.now, payload: Bytes::new() };
    match jobs::add(step, job, command) {
        // There are so many that one of them will see this, too.
        Err(Stop::Refused(_)) => Ok(()),
        added => added,
    }
}

impl Lookup for NamesAssetQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<NamesAssetAnswer, Stop> {
        let row = rows::get(tables, &ThreadAssetKey { thread: self.thread, asset: self.asset })?;
        let Some(row) = row.filter(ThreadAssetRow::is_needed) else { return Ok(NamesAssetAnswer { is_named: false }) };
        let Some(viewer) = &self.viewer else { return Ok(NamesAssetAnswer { is_named: true }) };
        let member = if viewer.is_backend() {
            Some(MemberRow::of_backend())
        } else {
            rows::get(tables, &MemberKey { thread: self.thread, user: viewer.clone() })?
        };
        // Everybody there may have the picture, whenever it was set.
        let sees = |member: MemberRow| member.present() && (row.is_picture || member.sees(row.last));
        Ok(NamesAssetAnswer { is_named: row.is_visible() && member.is_some_and(sees) })
    }
}

impl Lookup for ReleasedAssetsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ReleasedAssetsAnswer, Stop> {
        let mut range = KeyWriter::of::<ReleasedAssetKey>();
        let range = range.thread(self.thread).range();
        let rows = rows::collect::<ReleasedAssetKey>(tables, &range, Direction::Forward, RELEASED_ASSETS_MAX)?;
        Ok(ReleasedAssetsAnswer { assets: rows.into_iter().map(|(key, _)| key.asset).collect() })
    }
}

impl Rule for ForgetReleasedAssets {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        for asset in &self.assets {
            // If it was sent again meanwhile, there is none.
            step.delete(&ReleasedAssetKey { thread: self.thread, asset: *asset });
        }
        Ok(Outcome::done(None))
    }
}
