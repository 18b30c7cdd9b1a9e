//! Edits and deletions of messages.
//!
//! Owns: what may be done to a message after it was sent, and by whom; the event each change leaves.
//! Must not know: what a ciphertext says.
//! Invariants: a change is one event, and the message's row names the latest; what changes nothing is none. The row alone
//! holds what the message says, so a deleted message says nothing anywhere, and keeps its place and its recipients. Whoever
//! may not see the message is not told of its changes, nor whoever blocks the one that made them. Under a legal hold,
//! [`preserved`] first copies the content for server admins.

use super::disappear;
use super::edit_history;
use super::pins;
use super::query::{message, receipts};
use super::readable::Form;
use super::resend;
use super::rows::event::{EventKey, EventRow};
use super::rows::message::{MessageKey, MessageRow};
use super::{link_previews, polls, reply_counts, updates};
use crate::devices::access;
use crate::devices::envelopes::{self, Viewer};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::dedupe::{MessageRef, Reference};
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::TableError;
use crate::files::named_assets;
use crate::integrations::{app_posts, cards, streams};
use crate::moderation::preserved;
use crate::notifications::withdrawal;
use crate::threads::membership::members;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::MemberKey;
use crate::threads::thread_limits;
use crate::threads::view::View;
use crate::users::blocks;
use crate::users::blocks::versions;
use crate::users::blocks::visibility::Visibility;
use messenger_proto::command::{
    Command, CommandResult, DeleteMessage, EditMessage, MessageReply, Op, Reply, ReplyBody,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Deleted, Edited, Event, Reacted, Subject, ThreadEvent, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::limits::CIPHERTEXT_MAX;
use messenger_proto::link_previews::CurrentPreviews;
use messenger_proto::model::{DeletionReason, Role};
use messenger_proto::moderation::DeletedMessage;

impl Rule for EditMessage {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        edit(step, self)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Message(message) => {
                replay(step, &message, Viewer { user: &self.actor, device: self.device.as_ref() })
            }
            _ => reused(),
        }
    }
}

/// Executes a member's edit.
fn edit(step: &mut Step<'_>, op: &EditMessage) -> Result<Outcome, Stop> {
    let (key, row) = message::find(&step.rows, op.id, &op.actor)?;
    access::check(step, key.thread, &op.actor)?;
    check_sender(&row, &op.actor)?;
    crate::threads::thread_policy::permits_edit(step, key.thread, op)?;
    replace(step, op, key, row)
}

/// Replaces the content of a message that the actor may edit.
pub(super) fn replace(
    step: &mut Step<'_>,
    op: &EditMessage,
    key: MessageKey,
    mut row: MessageRow,
) -> Result<Outcome, Stop> {
    crate::channels::check_open(&step.rows, key.thread, &step.head(key.thread)?)?;
    check_present(step, &row)?;
    streams::check_editable(&row)?;
    let has_attachments = !row.attachments.is_empty();
    Form { is_text: op.readable, bytes: &op.ciphertext, envelopes: op.envelopes.as_ref(), has_attachments }
        .check(row.readable)?;
    cards::check(op.card.as_deref(), op.readable)?;
    app_posts::check_source(op.slack_source.as_deref(), op.readable)?;
    let shared = envelopes::shared(&op.ciphertext, op.envelopes.as_ref());
    let same = row.ciphertext == shared
        && row.card() == op.card.as_deref()
        && row.extras.as_ref().and_then(|extras| extras.slack_source.as_ref()) == op.slack_source.as_ref()
        && match &op.envelopes {
            Some(sent) => row.enveloped && envelopes::same(&step.rows, key, sent)?,
            None => !row.enveloped,
        };
    // A retry may come late, to find that its first try did it.
    let is_retry = same && row.edited_at.is_some();
    if !is_retry && !row.meta.is_system() {
        let window_s = thread_limits::effective(step, key.thread, op.cluster_limits)?.edit_s;
        thread_limits::check_window(row.meta.id, window_s, step.now, "editing")?;
    }
    if op.ciphertext.len() > CIPHERTEXT_MAX {
        return refuse(ErrorCode::CiphertextTooLarge, "a ciphertext must be at most 65536 bytes");
    }
    let actor = Viewer { user: &op.actor, device: op.device.as_ref() };
    if !same {
        polls::check_editable(&row)?;
        let sealed = match &op.envelopes {
            Some(sent) => Some(envelopes::check(step, key.thread, actor, sent)?),
            None => None,
        };
        preserved::keep(step, key, &row, None)?;
        if !row.meta.is_system() {
            versions::keep(step, key, &mut row)?;
        }
        edit_history::keep(step, key, &mut row, op.reason.clone())?;
        clear(step, key, &mut row)?;
        row.ciphertext = shared;
        cards::set(&mut row, op.card.clone());
        if op.slack_source.is_some() {
            row.extras.get_or_insert_default().slack_source.clone_from(&op.slack_source);
        }
        row.enveloped = sealed.is_some();
        row.meta.control = envelopes::are_control(op.envelopes.as_ref());
        envelopes::put(step, key, &sealed.unwrap_or_default());
        row.edited_at = Some(step.now);
        let body = |of| {
            ThreadEventBody::Edited(Edited {
                of,
                ciphertext: None,
                kind: None,
                readable: op.readable,
                card: None,
                stream: None,
            })
        };
        change(step, key, &mut row, body)?;
        link_previews::edited(step, key, &mut row)?;
    }
    answer(step, key, row, actor)
}

/// Whether a command may have brought what a message said once and says no more: a device that had no
/// answer sends again.
#[must_use]
pub fn says_again(op: &Op, result: &CommandResult) -> bool {
    let is_edit = matches!(op, Op::EditMessage(_) | Op::UpdateMessage(_));
    if !is_edit && !matches!(op, Op::SendMessage(_) | Op::SendMessages(_)) {
        return false;
    }
    match result {
        Ok(Reply { body: ReplyBody::Message(reply), .. }) => reply.message.deleted || reply.message.edited_at.is_some(),
        Ok(Reply { body: ReplyBody::SentMessages(sent), .. }) => {
            sent.items.iter().any(|item| item.message.deleted || item.message.edited_at.is_some())
        }
        Ok(_) => false,
        // A rejected batch may repeat messages that were deleted, and its refusal describes only one item.
        Err(_) if matches!(op, Op::SendMessages(_)) => true,
        Err(refusal) => matches!(refusal.code, ErrorCode::MessageDeleted | ErrorCode::ChangeWindowClosed),
    }
}

impl Rule for DeleteMessage {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        delete(step, self)
    }
}

/// Takes away what a message says.
fn delete(step: &mut Step<'_>, op: &DeleteMessage) -> Result<Outcome, Stop> {
    let (key, row) = if op.moderates {
        message::at(&step.rows, op.id)?
    } else {
        let found = message::find(&step.rows, op.id, &op.actor)?;
        access::check(step, found.0.thread, &op.actor)?;
        found
    };
    // A restore of the thread returns what a moderator deleted, unless the moderator wrote it.
    let can_restore = step.has(Feature::ThreadRestore);
    let (reason, in_time) = if op.moderates || op.actor.is_backend() {
        let is_own = can_restore && row.meta.sender == op.actor && !op.actor.is_backend() && !row.meta.is_system();
        (if is_own { DeletionReason::Sender } else { DeletionReason::Moderator }, Ok(()))
    } else if row.meta.is_system() {
        return refuse(ErrorCode::Forbidden, "participants cannot delete a system message");
    } else if row.meta.sender == op.actor {
        let window_s = thread_limits::effective(step, key.thread, op.cluster_limits)?.delete_s;
        (DeletionReason::Sender, thread_limits::check_window(row.meta.id, window_s, step.now, "deleting"))
    } else {
        check_moderator(step, key.thread, &op.actor)?;
        (DeletionReason::Moderator, Ok(()))
    };
    let is_over = row.meta.deleted || disappear::is_over(row.expires_at, step.now);
    let deleted = DeletedMessage { thread: key.thread, sender: row.meta.sender.clone() };
    match in_time {
        Err(_) if can_restore && row.meta.deleted => super::restoration::record_reason(step, key, &row, reason)?,
        // It says nothing any more, and is as good as deleted.
        Err(_) if is_over => {}
        Err(late) => return Err(late),
        Ok(()) if row.meta.deleted => super::restoration::record_reason(step, key, &row, reason)?,
        Ok(()) => take_away(step, key, row, reason)?,
    }
    if !step.has(Feature::AuditSearch) {
        return Ok(Outcome::done(None));
    }
    // A repeat finds the message deleted and has the same reply, so the command is not remembered.
    Ok(Outcome { reply: Reply { replayed: false, body: ReplyBody::Deleted(deleted), barrier: None }, reference: None })
}

/// Refuses whoever may not delete what others wrote. Admins of a group may, however long ago that was.
fn check_moderator(step: &Step<'_>, thread: ThreadId, actor: &UserId) -> Result<(), Stop> {
    let member = step.get(&MemberKey { thread, user: actor.clone() })?;
    // Nobody is an admin of a 1:1.
    if member.is_some_and(|member| member.role == Role::Admin) {
        return Ok(());
    }
    refuse(ErrorCode::Forbidden, "only the sender and group admins may delete a message")
}

/// Takes away what a message says, with the event of it.
pub(crate) fn take_away(
    step: &mut Step<'_>,
    key: MessageKey,
    row: MessageRow,
    reason: DeletionReason,
) -> Result<(), Stop> {
    preserved::keep(step, key, &row, Some(reason))?;
    erase(step, key, row, reason)
}

/// As [`take_away`], but preserves nothing for a legal hold. Use it only if the content is already lost.
pub(crate) fn erase(
    step: &mut Step<'_>,
    key: MessageKey,
    mut row: MessageRow,
    reason: DeletionReason,
) -> Result<(), Stop> {
    clear(step, key, &mut row)?;
    versions::forget(step, key, &mut row)?;
    edit_history::forget(step, key, &mut row)?;
    crate::integrations::webhooks::responses::forget(step, key)?;
    row.attachments = Vec::new();
    let assets = std::mem::take(&mut row.assets);
    named_assets::release(step, key.thread, row.meta.id, &assets)?;
    super::activity::forget(step, key.thread, &row);
    row.reactions = Vec::new();
    row.guarded = Vec::new();
    if let Some(extras) = &mut row.extras {
        (extras.forwarded, extras.metadata, extras.previews) = (false, None, None);
        extras.metadata_changed = None;
        (extras.webhook_name, extras.persona, extras.broadcast) = (None, None, false);
    }
    polls::forget(step, key, &mut row)?;
    reply_counts::set_deleted(step, key.thread, &mut row.meta, true)?;
    if reason == DeletionReason::Expired {
        resend::expired(step, key)?;
    }
    pins::forget(step, key)?;
    disappear::unschedule(step, key, &row);
    change(step, key, &mut row, |of| ThreadEventBody::Deleted(Deleted { of, reason }))?;
    withdrawal::message_deleted(step, key, &row.meta)
}

/// Takes away what a message says, in whichever form.
fn clear(step: &mut Step<'_>, key: MessageKey, row: &mut MessageRow) -> Result<(), TableError> {
    row.ciphertext = None;
    cards::set(row, None);
    streams::forget(row);
    if let Some(extras) = &mut row.extras {
        extras.command_arguments = None;
    }
    if std::mem::take(&mut row.enveloped) {
        envelopes::forget(step, key)?;
    }
    Ok(())
}

pub(super) fn check_sender(row: &MessageRow, actor: &UserId) -> Result<(), Stop> {
    if row.meta.is_system() {
        return refuse(ErrorCode::Forbidden, "participants cannot change a system message");
    }
    // A backend has no member row, and writes only system messages.
    if row.meta.sender == *actor && !actor.is_backend() {
        return Ok(());
    }
    refuse(ErrorCode::Forbidden, "only the sender may edit a message")
}

/// Refuses a message that was deleted, or has disappeared.
pub(crate) fn check_present(step: &Step<'_>, row: &MessageRow) -> Result<(), Stop> {
    if row.meta.deleted || disappear::is_over(row.expires_at, step.now) {
        return refuse(ErrorCode::MessageDeleted, "a deleted message cannot be changed");
    }
    Ok(())
}

/// Stores a changed message, and the event of it.
pub(crate) fn change(
    step: &mut Step<'_>,
    key: MessageKey,
    row: &mut MessageRow,
    body: impl FnOnce(Subject) -> ThreadEventBody,
) -> Result<(), Stop> {
    let seq = tell(step, key, row, body)?;
    row.meta.changed = seq;
    step.put(&key, row);
    Ok(())
}

/// Stores and gives an event about a message.
pub(crate) fn tell(
    step: &mut Step<'_>,
    key: MessageKey,
    row: &MessageRow,
    body: impl FnOnce(Subject) -> ThreadEventBody,
) -> Result<Seq, Stop> {
    let MessageKey { thread, seq: of } = key;
    let mut head = step.head(thread)?;
    let (seq, rev) = head.next_event()?;
    head.changes_hidden_from.get_or_insert(seq);
    step.put(&HeadKey { thread }, &head);
    let mut body = body(Subject { id: row.meta.id, seq: of });
    let at = step.now;
    let previous = step.has(Feature::ThreadRestore).then_some(row.meta.changed);
    step.put(&EventKey { thread, seq }, &EventRow { rev, at, body: body.clone(), previous });
    let mut sealed = Vec::new();
    if let ThreadEventBody::Edited(edited) = &mut body {
        edited.ciphertext.clone_from(&row.ciphertext);
        edited.kind = row.shared_kind();
        edited.card = row.card().map(str::to_owned);
        if row.enveloped {
            sealed = envelopes::all(&step.rows, key)?;
        }
    }
    match &mut body {
        ThreadEventBody::Poll(changed) => changed.poll = row.extras.as_ref().and_then(|extras| extras.poll.clone()),
        ThreadEventBody::Metadata(changed) => changed.current = Some(updates::of(row)),
        ThreadEventBody::Previews(changed) => {
            changed.current = link_previews::stored(row).map(|stored| CurrentPreviews {
                previews: stored.list.clone(),
                card_pictures: stored.card_pictures.clone(),
            });
        }
        _ => {}
    }
    let mut hidden_from = hidden_from(step, &head, key, &row.meta.sender)?;
    hidden_from.extend(blockers(step, &head, thread, (row, &body))?);
    hidden_from.sort_unstable();
    hidden_from.dedup();
    let event = ThreadEvent { hidden_from, envelopes: sealed, ..ThreadEvent::new(thread, rev, Some(seq), at, body) };
    step.emit_event(Event::Thread(event));
    Ok(seq)
}

/// Members from whom a change is hidden though they may see the message, since they block whoever made it.
fn blockers(
    step: &Step<'_>,
    head: &HeadRow,
    thread: ThreadId,
    (row, body): (&MessageRow, &ThreadEventBody),
) -> Result<Vec<UserId>, TableError> {
    let sender = &row.meta.sender;
    match body {
        ThreadEventBody::Edited(_) | ThreadEventBody::Previews(_) | ThreadEventBody::Metadata(_)
            if row.meta.is_system() =>
        {
            Ok(Vec::new())
        }
        ThreadEventBody::Edited(_) | ThreadEventBody::Metadata(_) => {
            blocks::keeping_away(&step.rows, head, thread, sender)
        }
        ThreadEventBody::Previews(_) => {
            let mut users = blocks::keeping_away(&step.rows, head, thread, sender)?;
            // Previews reveal the latest edit, which remains hidden after the block ends.
            if let Some(edit) = &row.last_edit {
                users.extend(blocks::blocking_at(&step.rows, head, thread, sender, edit.event)?);
            }
            Ok(users)
        }
        ThreadEventBody::Reacted(Reacted { by, since: Some(since), .. }) => {
            blocks::blocking_at(&step.rows, head, thread, by, *since)
        }
        _ => Ok(Vec::new()),
    }
}

/// Members who may not see the message.
fn hidden_from(step: &Step<'_>, head: &HeadRow, key: MessageKey, sender: &UserId) -> Result<Vec<UserId>, TableError> {
    let MessageKey { thread, seq } = key;
    // Beside those that a block says so of, those to whom it was not sent again.
    let mut failed = blocks::blocking_at(&step.rows, head, thread, sender, seq)?;
    if head.channel {
        // Every member sees the whole history, and no message is sent again.
        return Ok(failed);
    }
    if head.is_hidden && head.resent {
        failed.extend(resend::standings(&step.rows, thread, seq)?.into_keys());
    }
    let mut hidden = Vec::new();
    for (user, member) in members(&step.rows, thread)? {
        if !member.present() {
            continue;
        }
        let is_hidden = failed.contains(&user)
            && Visibility::of(&step.rows, thread, head, &user)?.hides(&step.rows, sender, seq)?;
        if is_hidden || !member.sees(seq) {
            hidden.push(user);
        }
    }
    Ok(hidden)
}

/// An answer with a message as `actor` sees it.
pub(crate) fn answer(step: &Step<'_>, key: MessageKey, row: MessageRow, actor: Viewer<'_>) -> Result<Outcome, Stop> {
    let visibility = Visibility::of(&step.rows, key.thread, &step.head(key.thread)?, actor.user)?;
    let mut message = [visibility.message(&step.rows, actor.device, key, row)?];
    receipts::count_own(&step.rows, actor.user, &mut message)?;
    let [message] = message;
    let body = ReplyBody::Message(MessageReply { message, duplicate: false });
    Ok(Outcome {
        reply: Reply { replayed: false, body, barrier: None },
        reference: Some(Reference::Message(MessageRef { thread: key.thread, seq: key.seq })),
    })
}

/// The answer to a repeat of a command that changed a message.
pub(crate) fn replay(step: &Step<'_>, row: &MessageRef, actor: Viewer<'_>) -> Result<Replay, Stop> {
    let view = View::open(&step.rows, row.thread, actor.user)?;
    let key = MessageKey { thread: row.thread, seq: row.seq };
    let mut message = [view.message(actor.device, key, rows::expect(&step.rows, &key)?)?];
    receipts::count_own(&step.rows, actor.user, &mut message)?;
    let [message] = message;
    Ok((ReplyBody::Message(MessageReply { message, duplicate: false }), None))
}
