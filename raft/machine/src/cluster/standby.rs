//! A shard of a standby cluster, and the seal of a demoted primary.
//!
//! A following shard has exactly the rows of the primary's shard, except for the shard's own row. That one describes the standby's
//! group, and contains the primary's row. Each followed batch is applied with the primary's row in its place.
//!
//! Owns: applying the primary's entries, the changes that file storage needs, and the promotion.
//! Must not know: where entries come from, or which ones form a consistent cut.
//! Invariants: each entry is applied once, in order. A promotion reads and writes only the shard's own row.

use super::history;
use super::rows::cold_reference::ColdReferenceKey;
use super::rows::cold_segment::ColdSegmentKey;
use super::rows::escrowed_secrets::EscrowedSecretsKey;
use super::split::{self, Half};
use crate::engine::apply::{Outcome, Outputs, apply_for};
use crate::engine::rows;
use crate::engine::rows::key::Key;
use crate::engine::rows::shard::{Followed, Load, ShardKey, ShardRow};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Overlay, TableError, Tables, Writes};
use crate::files::rows::asset::AssetKey;
use bytes::Bytes;
use messenger_proto::asset::{Asset, AssetId};
use messenger_proto::command::{Command, CommandBatch, Op, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{LogIndex, Millis};
use messenger_proto::standby::{
    BeginFollowing, EscrowSecrets, EscrowedSecrets, EscrowedSecretsQuery, FILE_CHANGES_MAX, FileChange, FollowLog,
    FollowedShard, PromoteShard, SealShard,
};
use messenger_proto::wire::Wire;
use std::collections::{BTreeMap, BTreeSet};

impl ShardRow {
    /// The state of a standby's shard.
    pub(crate) fn followed(&self) -> Option<&Followed> {
        self.load.as_ref()?.followed.as_deref()
    }

    /// Whether rows of a backup are still missing. A following shard has all of them, although it serves no client.
    pub(crate) fn lacks_rows(&self) -> bool {
        self.load.as_ref().is_some_and(|load| !load.whole) && !self.followed().is_some_and(|it| it.is_loaded)
    }

    /// Whether the shard rejects the commands of its own background work.
    pub(crate) fn is_passive(&self) -> bool {
        self.is_sealed || self.followed().is_some()
    }

    fn set_followed(&mut self, followed: Followed) {
        if let Some(load) = &mut self.load {
            load.followed = Some(Box::new(followed));
        }
    }
}

impl Followed {
    /// The row of the primary's shard, unless that shard is unused.
    pub(crate) fn shard(&self) -> Result<Option<ShardRow>, TableError> {
        (!self.row.is_empty()).then(|| rows::decode::<ShardKey>(self.row.clone())).transpose()
    }

    /// Changes rows while the primary's shard row is in its place. The caller must then store its own row.
    fn with_row<T>(
        &mut self,
        rows: &mut Overlay<'_>,
        change: impl FnOnce(&mut Overlay<'_>) -> Result<T, Stop>,
    ) -> Result<T, Stop> {
        let key = ShardKey.encode();
        if self.row.is_empty() {
            rows.delete(&key);
        } else {
            rows.put_bytes(key.clone(), self.row.clone());
        }
        let result = change(rows)?;
        self.row = rows.get(&key)?.map_or_else(Bytes::new, |row| Bytes::copy_from_slice(&row));
        Ok(result)
    }
}

/// Rejects a command that a loading, following or sealed shard does not execute.
pub(crate) fn admit(shard: &ShardRow, op: &Op) -> Result<(), Stop> {
    let is_split = matches!(op, Op::PrepareSplit(_) | Op::CommitSplit(_) | Op::AbortSplit(_));
    if shard.is_sealed && !is_split && !matches!(op, Op::SealShard(_)) {
        return refuse(ErrorCode::Unavailable, "the cluster was demoted, so that its standby can take over");
    }
    let is_allowed = match op {
        Op::LoadRows(_) | Op::BeginFollowing(_) => true,
        Op::FollowLog(_) | Op::PromoteShard(_) => !shard.lacks_rows(),
        _ => shard.load.as_ref().is_none_or(|load| load.whole) || (is_split && !shard.lacks_rows()),
    };
    if is_allowed { Ok(()) } else { refuse(ErrorCode::Overloaded, "a backup is being restored") }
}

/// The primary's commands that these commands contain.
#[must_use]
pub fn followed_commands(commands: &[Command]) -> Vec<Command> {
    let mut followed = Vec::new();
    for command in commands {
        if let Op::FollowLog(op) = &command.op {
            let batches = op.batches.iter().filter_map(|batch| CommandBatch::decode_from(batch.clone()).ok());
            followed.extend(batches.flat_map(|batch| batch.commands));
        }
    }
    followed
}

fn store(step: &mut Step<'_>) -> Outcome {
    let shard = step.shard.clone();
    step.put(&ShardKey, &shard);
    Outcome { reference: None, ..Outcome::done(None) }
}

impl Rule for BeginFollowing {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let is_repeated = step.shard.load.as_ref().is_some_and(|it| it.backup == self.backup && it.followed.is_some());
        if !is_repeated {
            if !step.is_first() {
                return refuse(ErrorCode::Conflict, "the shard already has data");
            }
            let followed = Some(Box::new(Followed { applied: self.applied, ..Followed::default() }));
            step.shard.load = Some(Load { followed, ..Load::new(self.backup) });
        }
        Ok(store(step))
    }
}

impl Rule for FollowLog {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Some(mut followed) = step.shard.followed().cloned() else {
            return refuse(ErrorCode::Overloaded, "the shard is not following a primary");
        };
        let settled: BTreeSet<&FileChange> = self.settled.iter().collect();
        followed.files.retain(|change| !settled.contains(change));
        if !self.batches.is_empty() && followed.split.is_none() && followed.files.len() < FILE_CHANGES_MAX {
            apply_entries(step, self, &mut followed)?;
        }
        let body = ReplyBody::Followed(FollowedShard {
            applied: followed.applied,
            split: followed.split,
            files: followed.files.clone(),
            is_sealed: followed.shard()?.is_some_and(|shard| shard.is_sealed),
        });
        if step.shard.followed() != Some(&followed) || !step.rows.writes().is_empty() {
            step.shard.set_followed(followed);
            store(step);
        }
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

fn apply_entries(step: &mut Step<'_>, op: &FollowLog, followed: &mut Followed) -> Result<(), Stop> {
    let Some(known) = followed.applied.checked_sub(op.after) else {
        return refuse(ErrorCode::Conflict, "earlier entries are missing");
    };
    let (version, outputs) = (step.shard.version, Outputs { replies: false, ..step.outputs });
    let (mut index, mut split, mut results) = (followed.applied, None, Vec::new());
    let (mut rows, mut restored) = (Overlay::new(&step.rows), BTreeSet::new());
    followed.with_row(&mut rows, |rows| {
        for batch in op.batches.iter().skip(usize::try_from(known).unwrap_or(usize::MAX)) {
            index += 1;
            if batch.is_empty() {
                continue;
            }
            // The check precedes the decoding, whose result would depend on the replica's release.
            if CommandBatch::version_of(batch) > version {
                return refuse(ErrorCode::Conflict, "the primary has a later cluster version than the standby");
            }
            let Ok(batch) = CommandBatch::decode_from(batch.clone()) else {
                return refuse(ErrorCode::InvalidRequest, &format!("log entry {index} is not a command batch"));
            };
            for command in &batch.commands {
                if let Op::RestoreAsset(restore) = &command.op {
                    restored.insert(restore.asset);
                }
            }
            let applied = apply_for(rows, LogIndex(index), &batch, outputs)?;
            split = applied.split;
            results.push(applied);
            if split.is_some() {
                break;
            }
        }
        Ok(())
    })?;
    (followed.applied, followed.split) = (index, split);
    let writes = rows.into_writes();
    note_files(&step.rows, &writes, &mut followed.files)?;
    step.rows.absorb(writes);
    // The bytes of a restored file follow its row. The primary then repeats the command, which changes no part.
    for file in restored {
        for part in stored_parts(step.get(&AssetKey { asset: file })?) {
            followed.files.push(FileChange { file, part, is_deleted: false });
        }
    }
    followed.files.sort_unstable();
    followed.files.dedup();
    for applied in results {
        step.omitted.messages += applied.omitted.messages;
        step.omitted.receipts += applied.omitted.receipts;
        for event in applied.events {
            step.emit_event(event);
        }
    }
    Ok(())
}

fn stored_parts(asset: Option<Asset>) -> BTreeSet<u64> {
    asset.filter(|asset| !asset.is_over).into_iter().flat_map(|asset| asset.parts).collect()
}

/// Adds the changes of file storage that `writes` imply. A later change of a part replaces an earlier one.
fn note_files(before: &dyn Tables, writes: &Writes, files: &mut Vec<FileChange>) -> Result<(), TableError> {
    let family = |tag: u8| writes.range([tag]..[tag + 1]);
    let mut changes: BTreeMap<(AssetId, u64), bool> =
        files.iter().map(|change| ((change.file, change.part), change.is_deleted)).collect();
    for (key, value) in family(AssetKey::TAG) {
        let key = AssetKey::decode(key)?;
        let (old, new) = (
            stored_parts(rows::get(before, &key)?),
            stored_parts(value.clone().map(rows::decode::<AssetKey>).transpose()?),
        );
        changes.extend(old.symmetric_difference(&new).map(|part| ((key.asset, *part), old.contains(part))));
    }
    for (key, _) in family(ColdReferenceKey::TAG).filter(|(_, value)| value.is_some()) {
        changes.insert(ColdReferenceKey::decode(key)?.segment.as_part(), false);
    }
    for (key, _) in family(ColdSegmentKey::TAG).filter(|(_, value)| value.is_none()) {
        changes.insert(ColdSegmentKey::decode(key)?.segment.as_part(), true);
    }
    *files = changes.into_iter().map(|((file, part), is_deleted)| FileChange { file, part, is_deleted }).collect();
    Ok(())
}

/// Settles the primary's split in one half of a following shard. Returns false if the shard awaits no split.
pub(super) fn settle_half(rows: &mut Overlay<'_>, half: Half, shard: &mut ShardRow) -> Result<bool, TableError> {
    let Some(mut followed) = shard.followed().cloned() else { return Ok(false) };
    let Some(committed) = followed.split.take() else { return Ok(false) };
    let settled = followed.with_row(rows, |rows| Ok(split::settle_half(rows, half, committed)?));
    if let Err(Stop::Failed(error)) = settled {
        return Err(error);
    }
    followed.files.retain(|change| (u32::from(change.file.slot().get()) < committed.at) == (half == Half::Lower));
    shard.set_followed(followed);
    rows::put(rows, &ShardKey, &*shard);
    Ok(true)
}

impl Rule for PromoteShard {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let own = step.shard.clone();
        let Some((load, followed)) = own.load.as_ref().zip(own.followed()) else {
            return Ok(Outcome { reference: None, ..Outcome::done(None) });
        };
        let mut shard = followed.shard()?.unwrap_or_else(|| own.clone());
        // The primary may have handed out any stored one-time key after the last applied entry.
        let inherited = shard.load.as_ref().and_then(|load| load.keys_stale_until);
        let keys_stale_until = if self.is_lossless { inherited } else { Some(shard.last) };
        shard.load = Some(Load { whole: true, keys_stale_until, ..Load::new(load.backup) });
        (shard.last, shard.counter) = (step.now.max(Millis(shard.last.0.saturating_add(1))), 0);
        // The numbers of splits are epochs of the standby's own cluster record.
        (shard.extent, shard.child_to, shard.is_sealed) = (own.extent, own.child_to, false);
        shard.version = shard.version.max(own.version);
        shard.history.get_or_insert_default();
        history::enter(&mut shard, own.history.unwrap_or_default().merge(self.history));
        step.shard = shard;
        Ok(store(step))
    }
}

impl Rule for SealShard {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.shard.is_sealed = self.is_sealed;
        Ok(store(step))
    }
}

impl Rule for EscrowSecrets {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (stored, new) = (step.get(&EscrowedSecretsKey)?.unwrap_or_default(), &self.escrow);
        if (stored.timeline, stored.epoch) <= (new.timeline, new.epoch) {
            step.put(&EscrowedSecretsKey, new);
        }
        Ok(Outcome::done(None))
    }
}

impl Lookup for EscrowedSecretsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<EscrowedSecrets, Stop> {
        Ok(rows::get(tables, &EscrowedSecretsKey)?.unwrap_or_default())
    }
}
