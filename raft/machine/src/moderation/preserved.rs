//! The message versions that a legal hold preserves.
//!
//! Owns: copying versions before an edit or a deletion, listing them, and erasing them after the hold is released.
//! Must not know: who is a server admin, which the gateway checks.
//! Invariants: a version is copied once, in the same write as its change, and the copy emits no event. Only the queries in this
//! file and in [`super::compliance`] read the copies. Each copy keeps its files. The hold is checked when a batch is erased, so a
//! new hold stops the erasure. Until a restore is confirmed, every thread preserves versions.

use crate::cluster::confirmation;
use crate::devices::envelopes;
use crate::devices::rows::version_envelopes::VersionEnvelopesKey;
use crate::engine::apply::Outcome;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::of_message::of_message;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::engine::{jobs, rows};
use crate::files::named_assets;
use crate::files::rows::thread_asset::ThreadAssetKey;
use crate::messages::edit_history;
use crate::messages::rows::message::{EditRecord, MessageKey, MessageRow};
use crate::messages::rows::message_version::MessageVersionKey;
use crate::moderation::retention;
use crate::moderation::rows::preserved_version::PreservedVersionKey;
use crate::moderation::user_holds::may_be_held;
use crate::threads::thread_policy::is_held;
use bytes::Bytes;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::envelope::Enveloped;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, ThreadId};
use messenger_proto::job::NewJob;
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::{DeletionReason, Message};
use messenger_proto::preserved::{
    ERASE_PRESERVED, ErasePreserved, PreservedFile, PreservedFileQuery, PreservedVersion, PreservedVersions,
    PreservedVersionsQuery, VersionPosition,
};
use messenger_proto::retention::RetentionProgress;
use std::ops::ControlFlow;

/// A page, an erased batch, and a command that deletes many messages each end once their versions reach this many bytes.
const BATCH_BYTES: usize = 1 << 20;

type Batch = Vec<(PreservedVersionKey, PreservedVersion)>;

fn of_thread(thread: ThreadId) -> KeyRange {
    KeyWriter::of::<PreservedVersionKey>().thread(thread).range()
}

/// The key of the version that an edit wrote, or of the original, unless that version is already preserved.
fn vacant_key(
    tables: &dyn Tables,
    MessageKey { thread, seq }: MessageKey,
    edit: Option<&EditRecord>,
) -> Result<Option<PreservedVersionKey>, TableError> {
    let position = VersionPosition { message: seq, written: edit.map_or(seq, |edit| edit.event) };
    let key = PreservedVersionKey { thread, position };
    Ok(tables.get(&key.encode())?.is_none().then_some(key))
}

/// Whether a thread is held, or may have had a hold that a restore lost.
fn preserves(step: &Step<'_>, thread: ThreadId) -> Result<bool, TableError> {
    Ok(confirmation::is_waiting(&step.shard) || may_be_held(step, thread)?)
}

fn store(step: &mut Step<'_>, key: PreservedVersionKey, version: &PreservedVersion) -> Result<(), Stop> {
    step.put(&key, version);
    // The job runs after the confirmation, and erases the copies unless the thread is held by then.
    if confirmation::is_waiting(&step.shard) && jobs::waiting(&step.rows, &key.thread.into(), &ERASE_PRESERVED)? == 0 {
        schedule_erasure(step, key.thread, CommandId(key.thread.0))?;
    }
    let message = (key.thread, version.message.id);
    named_assets::recount(step, message, &version.assets, |row| row.preserved = row.preserved.saturating_add(1))
}

/// In a held thread, preserves a message and its edit history. Call it before an edit, or before a `deletion`.
pub(crate) fn keep(
    step: &mut Step<'_>,
    key: MessageKey,
    row: &MessageRow,
    deletion: Option<DeletionReason>,
) -> Result<(), Stop> {
    if !preserves(step, key.thread)? {
        return Ok(());
    }
    let enveloped = row.enveloped.then(|| Enveloped { kind: row.stored_kind() });
    let message = Message { enveloped, ..row.clone().into_message(key) };
    let mut next_written_at = row.edited_at;
    let history = of_message::<MessageVersionKey>(key);
    for (MessageVersionKey { number, .. }, earlier) in
        rows::collect::<MessageVersionKey>(&step.rows, &history, Direction::Backward, usize::MAX)?
    {
        let removed_at = std::mem::replace(&mut next_written_at, earlier.edited_at).unwrap_or(step.now);
        let Some(vacant) = vacant_key(&step.rows, key, earlier.edit.as_ref())? else { continue };
        let range = edit_history::envelopes_of(key, number);
        let stored = rows::collect::<VersionEnvelopesKey>(&step.rows, &range, Direction::Forward, usize::MAX)?;
        let version = PreservedVersion {
            message: Message {
                ciphertext: earlier.ciphertext,
                enveloped: earlier.enveloped.then_some(Enveloped { kind: earlier.kind }),
                edited_at: earlier.edited_at,
                // The edit history does not record which reactions a version had.
                reactions: Vec::new(),
                ..message.clone().with_card(earlier.card)
            },
            number,
            edit_reason: earlier.edit.and_then(|edit| edit.reason),
            removed_at,
            deletion: None,
            envelopes: stored.into_iter().flat_map(|(owner, row)| envelopes::of_row(owner.user, row)).collect(),
            assets: row.assets.clone(),
        };
        store(step, vacant, &version)?;
    }
    let Some(vacant) = vacant_key(&step.rows, key, row.last_edit.as_ref())? else { return Ok(()) };
    let version = PreservedVersion {
        message,
        number: edit_history::current_number(row),
        edit_reason: row.last_edit.as_ref().and_then(|edit| edit.reason.clone()),
        removed_at: step.now,
        deletion,
        envelopes: envelopes::all(&step.rows, key)?,
        assets: row.assets.clone(),
    };
    store(step, vacant, &version)
}

/// In a held thread, preserves a message whose streamed text or metadata the thread's next event replaces without an edit.
pub(crate) fn keep_superseded(step: &mut Step<'_>, key: MessageKey, row: &MessageRow, text: Bytes) -> Result<(), Stop> {
    if !preserves(step, key.thread)? {
        return Ok(());
    }
    // The position of the current version stays vacant for its final state.
    let position = VersionPosition { message: key.seq, written: step.head(key.thread)?.seq.next() };
    let version = PreservedVersion {
        message: Message { ciphertext: Some(text), ..row.clone().into_message(key) },
        number: edit_history::current_number(row),
        edit_reason: row.last_edit.as_ref().and_then(|edit| edit.reason.clone()),
        removed_at: step.now,
        deletion: None,
        envelopes: Vec::new(),
        assets: row.assets.clone(),
    };
    store(step, PreservedVersionKey { thread: key.thread, position }, &version)
}

/// Whether a command that deletes many messages has preserved so much that it must leave the rest to the next command.
pub(crate) fn is_command_full(step: &Step<'_>) -> bool {
    let KeyRange { from, to } = KeyWriter::of::<PreservedVersionKey>().range();
    let written = step.rows.writes().range(from..to).filter_map(|(_, row)| row.as_ref());
    written.map(Bytes::len).sum::<usize>() >= BATCH_BYTES
}

/// The first versions in a range, and whether more follow.
fn batch(tables: &dyn Tables, range: &KeyRange, limit: usize) -> Result<(Batch, bool), TableError> {
    let (mut found, mut bytes, mut more) = (Batch::new(), 0, false);
    rows::scan::<PreservedVersionKey>(tables, range, Direction::Forward, |key, row| {
        more = found.len() >= limit || bytes >= BATCH_BYTES;
        if more {
            return Ok(ControlFlow::Break(()));
        }
        bytes += row.len();
        found.push((key, rows::decode::<PreservedVersionKey>(Bytes::copy_from_slice(row))?));
        Ok(ControlFlow::Continue(()))
    })?;
    Ok((found, more))
}

/// Adds the job that erases a thread's preserved versions, if it has any.
pub(crate) fn schedule_erasure(step: &mut Step<'_>, thread: ThreadId, command: CommandId) -> Result<(), Stop> {
    if !rows::any(&step.rows, &of_thread(thread))? {
        return Ok(());
    }
    let job = NewJob { kind: ERASE_PRESERVED, subject: thread.into(), due: step.now, payload: Bytes::new() };
    jobs::add(step, job, command)
}

impl Rule for ErasePreserved {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        let (versions, more) = if may_be_held(step, self.thread)? {
            (Batch::new(), false)
        } else {
            batch(&step.rows, &of_thread(self.thread), retention::BATCH_MAX)?
        };
        for (key, PreservedVersion { message, assets, .. }) in versions {
            step.delete(&key);
            let message = (self.thread, message.id);
            named_assets::recount(step, message, &assets, |row| row.preserved = row.preserved.saturating_sub(1))?;
        }
        let body = ReplyBody::RetentionProgress(RetentionProgress { more });
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

impl Lookup for PreservedVersionsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<PreservedVersions, Stop> {
        let thread = self.thread;
        if !is_held(tables, thread)? {
            return refuse(ErrorCode::NotFound, "the thread does not exist or is not under a legal hold");
        }
        let mut range = of_thread(thread);
        if let Some(position) = self.after {
            range = range.after(&PreservedVersionKey { thread, position });
        }
        let (found, more) = batch(tables, &range, self.limit.clamp(1, PAGE_MAX) as usize)?;
        let next = found.last().filter(|_| more).map(|(key, _)| key.position);
        Ok(PreservedVersions { versions: found.into_iter().map(|(_, version)| version).collect(), next })
    }
}

impl Lookup for PreservedFileQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<PreservedFile, Stop> {
        let row = rows::get(tables, &ThreadAssetKey { thread: self.thread, asset: self.asset })?.unwrap_or_default();
        let is_preserved = row.preserved > 0;
        Ok(PreservedFile {
            is_held: is_preserved && is_held(tables, self.thread)?,
            is_hidden: is_preserved && !row.is_visible(),
        })
    }
}
