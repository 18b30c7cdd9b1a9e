//! State of a cluster that restores a backup.
//!
//! Owns: when it has its shards and its secret, when it serves, and when it may delete data.
//! Must not know: what is in the backup, or how it is taken in.
//! Invariants: only a cluster that was made for it takes a backup in, and one alone; until that has ended no node serves
//! anybody, so that no client sees a part of it; doing a step again changes nothing.

use super::{SECRET_BYTES, done, in_order, record, save, timeline};
use crate::engine::step::{Step, Stop, refuse};
use messenger_proto::command::Reply;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::meta::{BeginRestore, EndRestore, Restore};
use messenger_proto::split::SlotTable;

/// Gives a cluster that waits for a backup the shards and the secret of the one that it is of.
pub(super) fn begin(step: &mut Step<'_>, op: &BeginRestore) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    match state.restore.as_ref().map(|restore| restore.backup) {
        None if state.restored == Some(op.backup) => return Ok(Reply { replayed: true, ..done() }),
        None => {
            return refuse(
                ErrorCode::Conflict,
                "the cluster already has data: a backup can only be restored into a new cluster",
            );
        }
        Some(Some(_)) if state.standby().is_some() != op.standby.is_some() => {
            return refuse(ErrorCode::Conflict, "a restore must be resumed with --standby exactly if it began with it");
        }
        Some(Some(backup)) if backup == op.backup => return Ok(Reply { replayed: true, ..done() }),
        Some(Some(backup)) => {
            let why = format!(
                "backup {backup} is being restored: continue that restore, or create a new cluster for a different \
                 backup"
            );
            return refuse(ErrorCode::Conflict, &why);
        }
        Some(None) => {}
    }
    if op.secret.len() != SECRET_BYTES || !in_order(&op.shards) || op.replication == 0 {
        return refuse(ErrorCode::InvalidRequest, "a cluster requires a 32-byte secret and an ordered shard list");
    }
    if !op.splits.is_empty() && SlotTable::new(op.shards.len(), &op.splits).is_none() {
        return refuse(ErrorCode::InvalidRequest, "the splits do not match the shards");
    }
    state.splits.clone_from(&op.splits);
    if let Some(begin) = op.timeline.as_ref().filter(|_| state.version.has(Feature::Timelines)) {
        timeline::push(&mut state, begin, step.now);
    }
    if let Some(standby) = op.standby.as_deref() {
        state.history.get_or_insert_default().standby = Some(standby.clone());
    }
    state.secret = op.secret.clone();
    state.shards.clone_from(&op.shards);
    state.replication = op.replication;
    state.restore = Some(Restore { backup: Some(op.backup) });
    save(step, state)
}

/// Has the nodes serve.
pub(super) fn end(step: &mut Step<'_>, op: &EndRestore) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    match &state.restore {
        None => return Ok(Reply { replayed: true, ..done() }),
        Some(_) if state.standby().is_some() => {
            return refuse(ErrorCode::Conflict, "a standby serves clients only after `messenger cluster promote`");
        }
        Some(restore) if restore.backup == Some(op.backup) => {}
        Some(_) => {
            return refuse(ErrorCode::Conflict, "a different backup is being restored, or no restore has started");
        }
    }
    (state.restore, state.restored) = (None, Some(op.backup));
    state.restore_unconfirmed = true;
    save(step, state)
}

/// Records the operator's confirmation. The shards' leaders act on it afterward.
pub(super) fn confirm(step: &mut Step<'_>) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if !std::mem::take(&mut state.restore_unconfirmed) {
        return Ok(Reply { replayed: true, ..done() });
    }
    save(step, state)
}

/// Replaces the note, unless the restore that it describes has begun.
pub(super) fn note(step: &mut Step<'_>, note: &str) -> Result<Reply, Stop> {
    let mut state = record(step)?;
    if state.restore != Some(Restore { backup: None }) {
        return refuse(
            ErrorCode::Conflict,
            "the cluster already has data: a backup can only be restored into a new cluster",
        );
    }
    state.restore_note = Some(note.to_owned());
    save(step, state)
}
