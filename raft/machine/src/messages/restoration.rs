//! Returning the content of messages from a backup.
//!
//! Every removal leaves a tombstone with the message's id and position, and events with the reason and the earlier changes. The
//! current rows therefore decide what may return, and the backup only supplies the content.
//!
//! Owns: that decision, and reversing [`changes::erase`].
//! Must not know: how a backup is read, or whether the thread has members.
//! Invariants: only a tombstone changes, so a batch can be repeated. Invalid rows are refused before they are stored. No message
//! causes a frame, a notification or a webhook event; one event announces the batch.

use super::later_changes::LaterChanges;
use super::rows::client_seq::{ClientSeqKey, ClientSeqRow};
use super::rows::event::{EventKey, EventRow};
use super::rows::message::{self, MessageKey, MessageRow};
use super::rows::vote::VoteKey;
use super::rows::voted_poll::VotedPollKey;
use super::{activity, changes, disappear, polls, reply_counts};
use crate::cluster::confirmation;
use crate::cluster::rows::cold_thread::ColdThreadKey;
use crate::cold::{self, Outlines};
use crate::devices::rows::envelopes::EnvelopesKey;
use crate::engine::apply::Outcome;
use crate::engine::rows::key::Key;
use crate::engine::rows::{self, Nothing, families};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::Tables;
use crate::files::named_assets;
use crate::files::rows::thread_asset::ThreadAssetKey;
use crate::moderation::retention_delay;
use crate::moderation::rows::thread_retention::ThreadRetentionKey;
use crate::threads::deletion::rebuild;
use crate::threads::rows::deleted_member::DeletedMemberKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::{MemberKey, SeqRange};
use crate::threads::rows::thread::{PinnedMessage, ThreadKey};
use crate::users::rows::earlier_text::EarlierTextKey;
use crate::users::rows::erased_sender::ErasedSenderKey;
use crate::users::rows::seen_version::SeenVersionKey;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Resent, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId};
use messenger_proto::import::{HistoryImported, ImportedSpan};
use messenger_proto::model::DeletionReason;
use messenger_proto::pins::Pin;
use messenger_proto::restore::Row;
use messenger_proto::thread_limits::PIN_LIMIT_MAX;
use messenger_proto::thread_restore::{
    RestorableMessagesQuery, RestoreMessages, RestoredMessages, SAVED_MESSAGES_MAX, SavedBatch, SavedMessage,
};
use messenger_proto::wire::Wire;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

/// The families of [`SavedMessage::related`].
const RELATED: [u8; 4] = [EnvelopesKey::TAG, SeenVersionKey::TAG, EarlierTextKey::TAG, VoteKey::TAG];

/// A message that returns.
struct Content {
    /// The row to store, which is still marked as deleted.
    row: MessageRow,
    /// Whether the backup's votes return with it.
    has_votes: bool,
}

enum Verdict {
    Restore(Box<Content>),
    Present,
    DeletedByAuthor,
    EditedLater,
    TooOld,
    Unknown,
}

/// The messages that return, each with the row to store.
type Returning<'a> = Vec<(&'a SavedMessage, Box<Content>)>;

fn number_of(thread: ThreadId, row: &MessageRow) -> ClientSeqKey {
    ClientSeqKey { thread, user: row.meta.sender.clone(), device: row.device.clone(), client_seq: row.client_seq }
}

fn judge(
    tables: &dyn Tables,
    key: MessageKey,
    saved: MessageRow,
    (batch, max_age_s): (&SavedBatch, Option<u32>),
    now: Millis,
) -> Result<Verdict, Stop> {
    let Some(meta) = cold::meta_at(tables, key)?.filter(|meta| meta.id == saved.meta.id) else {
        return Ok(Verdict::Unknown);
    };
    if !meta.deleted {
        return Ok(Verdict::Present);
    }
    let event = rows::get(tables, &EventKey { thread: key.thread, seq: meta.changed })?.map(|event| event.body);
    let Some(ThreadEventBody::Deleted(deleted)) = event else { return Ok(Verdict::DeletedByAuthor) };
    // The batch names the users whose erasure has begun. It may have finished in this thread since the batch was made.
    let is_erased = batch.erased_senders.contains(&meta.sender)
        || rows::get(tables, &ErasedSenderKey { thread: key.thread, user: meta.sender.clone() })?.is_some();
    if deleted.reason == DeletionReason::Sender || is_erased || disappear::is_over(saved.expires_at, now) {
        return Ok(Verdict::DeletedByAuthor);
    }
    if max_age_s.is_some_and(|age_s| meta.id.created_at().0.saturating_add(u64::from(age_s) * 1_000) <= now.0) {
        return Ok(Verdict::TooOld);
    }
    let tombstone = rows::expect(tables, &key)?;
    let later = LaterChanges::read(tables, key.thread, saved.meta.changed, meta.changed)?;
    if later.has_edit(&saved) || saved.is_streaming() {
        return Ok(Verdict::EditedLater);
    }
    // Discarding a block deletes its messages as a moderator would, and loses the times of their edits.
    let may_be_discarded = tombstone.edited_at.is_none()
        && deleted.reason == DeletionReason::Moderator
        && rows::get(tables, &ColdThreadKey { thread: key.thread })?.is_some();
    if may_be_discarded && !later.is_complete {
        return Ok(Verdict::Unknown);
    }
    if !may_be_discarded && tombstone.edited_at != saved.edited_at {
        return Ok(Verdict::EditedLater);
    }
    let number = number_of(key.thread, &saved);
    match rows::get(&Outlines(tables), &number)? {
        Some(sent) if sent.seq != key.seq => return Ok(Verdict::Unknown),
        // Erasing a user deletes this row. Erasing the thread does too, but it also replaces the tombstone's device.
        None if number == number_of(key.thread, &tombstone) => return Ok(Verdict::DeletedByAuthor),
        _ => {}
    }
    let mut row = MessageRow { meta: tombstone.meta, readable: tombstone.readable, ..saved };
    // A deleted root can still receive replies.
    if let Some(replies) = tombstone.extras.and_then(|extras| extras.replies) {
        row.extras.get_or_insert_default().replies = Some(replies);
    }
    let has_votes = later.withdraw(&mut row);
    Ok(Verdict::Restore(Box::new(Content { row, has_votes })))
}

/// Records another deletion of a tombstone. A message that has disappeared can be sent again, unless someone also deletes it. One
/// that its sender deletes cannot be restored.
pub(super) fn record_reason(
    step: &mut Step<'_>,
    key: MessageKey,
    row: &MessageRow,
    reason: DeletionReason,
) -> Result<(), Stop> {
    let at = EventKey { thread: key.thread, seq: row.meta.changed };
    let mut event = rows::expect(&step.rows, &at)?;
    let is_final = reason == DeletionReason::Sender && step.has(Feature::ThreadRestore);
    if let ThreadEventBody::Deleted(deleted) = &mut event.body
        && (deleted.reason == DeletionReason::Expired || is_final)
    {
        deleted.reason = reason;
        step.put(&at, &event);
    }
    Ok(())
}

fn is_related(key: MessageKey, row: &Row) -> bool {
    row.key.split_first().is_some_and(|(tag, rest)| RELATED.contains(tag) && rest.starts_with(&key.encode()[1..]))
        && families::check(&row.key, row.value.clone()).is_ok()
}

fn plan<'a>(
    tables: &dyn Tables,
    thread: ThreadId,
    batch: &'a SavedBatch,
    now: Millis,
) -> Result<(RestoredMessages, Returning<'a>), Stop> {
    rebuild::same_thread(tables, thread, batch.created_at)?;
    if batch.messages.len() > SAVED_MESSAGES_MAX || !batch.messages.is_sorted_by(|a, b| a.seq < b.seq) {
        return refuse(ErrorCode::InvalidRequest, "a batch has up to 100 messages, in order");
    }
    let own = retention_delay::of_thread(tables, thread)?;
    let max_age_s = [own.seconds, own.pending.map(|it| it.seconds), batch.max_age_s].into_iter().flatten().min();
    let (mut result, mut returning) = (RestoredMessages::default(), Vec::new());
    for message in &batch.messages {
        let key = MessageKey { thread, seq: message.seq };
        let saved = MessageRow::decode_from(message.row.clone()).ok().filter(|saved| !saved.meta.deleted);
        let Some(saved) = saved.filter(|_| message.related.iter().all(|row| is_related(key, row))) else {
            return refuse(ErrorCode::InvalidRequest, "a message of the backup has invalid rows");
        };
        match judge(tables, key, saved, (batch, max_age_s), now)? {
            Verdict::Restore(content) => {
                result.restored.push(message.seq);
                returning.push((message, content));
            }
            Verdict::Present => result.present += 1,
            Verdict::DeletedByAuthor => result.deleted_by_authors += 1,
            Verdict::EditedLater => result.edited_later += 1,
            Verdict::TooOld => result.too_old += 1,
            Verdict::Unknown => result.unknown += 1,
        }
    }
    Ok((result, returning))
}

impl Lookup for RestorableMessagesQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<RestoredMessages, Stop> {
        Ok(plan(tables, self.thread, &self.batch, now)?.0)
    }
}

impl Rule for RestoreMessages {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        step.mute_webhooks();
        let thread = self.thread;
        if step.head(thread)?.deletion.is_some_and(|deletion| deletion.blanked_to.is_some()) {
            return refuse(ErrorCode::Conflict, rebuild::BEING_ERASED);
        }
        let result = cold::paced(step, thread, command.id, |step| {
            let (result, returning) = plan(&step.rows, thread, &self.batch, step.now)?;
            let first = returning.first().map(|(message, _)| message.seq);
            let last = returning.last().map(|(_, content)| content.row.meta.id);
            for (message, content) in returning {
                restore(step, MessageKey { thread, seq: message.seq }, message, *content)?;
            }
            if let Some((first, last)) = first.zip(last) {
                finish(step, thread, first, last)?;
            }
            Ok(result)
        })?;
        let body = ReplyBody::RestoredMessages(result);
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

fn restore(step: &mut Step<'_>, key: MessageKey, message: &SavedMessage, content: Content) -> Result<(), Stop> {
    let (MessageKey { thread, seq }, Content { mut row, has_votes }) = (key, content);
    if polls::is_erasing(&step.rows, key)? {
        return refuse(ErrorCode::Unavailable, "the votes of a deleted poll are still being erased");
    }
    let mut head = step.head(thread)?;
    head.has_restored = true;
    activity::sent(step, &mut head, key, &row.meta)?;
    step.put(&HeadKey { thread }, &head);
    for related in &message.related {
        if related.key[0] == VoteKey::TAG {
            // Members are the only users who are known not to have been deleted.
            let user = VoteKey::decode(&related.key)?.user;
            let is_member = step.get(&MemberKey { thread, user: user.clone() })?.is_some_and(|it| it.present())
                || step.get(&DeletedMemberKey { thread, user: user.clone() })?.is_some();
            if !has_votes || !is_member || head.deserted {
                continue;
            }
            step.put(&VotedPollKey { thread, user, seq }, &Nothing {});
        }
        step.put_raw(related.key.to_vec(), related.value.clone());
    }
    let number = number_of(thread, &row);
    if step.get(&number)?.is_none() {
        step.put(&number, &ClientSeqRow { seq, body_hash: 0 });
    }
    for asset in row.assets.iter().copied().collect::<BTreeSet<_>>() {
        // Access to a file follows the last message that has it.
        let last = step.get(&ThreadAssetKey { thread, asset })?.map_or(seq, |named| named.last.max(seq));
        named_assets::name(step, MessageKey { thread, seq: last }, &[asset])?;
    }
    if let Some(pin) = &message.pin {
        let mut stored = rows::expect(&step.rows, &ThreadKey { thread })?;
        if stored.pins.len() < PIN_LIMIT_MAX as usize {
            stored.pins.push(PinnedMessage { seq, pin: Pin { message: row.meta.id, ..pin.clone() } });
            step.put(&ThreadKey { thread }, &stored);
        }
    }
    reply_counts::set_deleted(step, thread, &mut row.meta, false)?;
    disappear::schedule(step, key, &row);
    // The search index and the list of changed messages follow this event. It has no recipient, so it causes no frame.
    changes::change(step, key, &mut row, |of| ThreadEventBody::Resent(Resent { of, to: Vec::new() }))
}

/// Subjects the restored messages to retention again, and announces them.
fn finish(step: &mut Step<'_>, thread: ThreadId, first: Seq, last: MessageId) -> Result<(), Stop> {
    let before = Seq(first.0.saturating_sub(1));
    if let Some(mut progress) = step.get(&ThreadRetentionKey { thread })?.filter(|row| row.erased_to > before) {
        progress.erased_to = before;
        step.put(&ThreadRetentionKey { thread }, &progress);
    }
    let mut after = None;
    message::newest_first(&Outlines(&step.rows), thread, SeqRange { first: Seq(0), last: before }, |_, row| {
        after = Some(message::meta_of(row)?.id);
        Ok(ControlFlow::Break(()))
    })?;
    let (by, at) = (rows::expect(&step.rows, &ThreadKey { thread })?.created_by, step.now);
    let mut head = step.head(thread)?;
    let (seq, rev) = head.next_event()?;
    let body = ThreadEventBody::Imported(HistoryImported { by, span: ImportedSpan { after, last }, is_restored: true });
    step.put(&HeadKey { thread }, &head);
    step.put(&EventKey { thread, seq }, &EventRow { rev, at, body: body.clone(), previous: None });
    step.emit(thread, rev, Some(seq), at, body);
    Ok(())
}
