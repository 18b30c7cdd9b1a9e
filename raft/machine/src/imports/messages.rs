//! Imported messages.
//!
//! Owns: appending messages whose ids carry their original times, with their replies and pins.
//! Must not know: how the ids are derived.
//! Invariants: ids increase with `seq`, because a message is stored only if its id is above the thread's last one and its time is
//! before the shard's, from which all later ids are made. A message that was stored once is never stored again, even after it was
//! deleted.

use super::quiet;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::files::named_assets;
use crate::messages::query::locate;
use crate::messages::replies;
use crate::messages::rows::client_seq::{ClientSeqKey, ClientSeqRow};
use crate::messages::rows::message::{MessageKey, MessageMeta, MessageRow, RowExtras};
use crate::messages::rows::message_id::{MessageIdKey, MessageIdRow};
use crate::messages::rows::watermark::Mark;
use crate::messages::watermarks;
use crate::threads::activity_reports;
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage};
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::{PinnedMessage, ThreadKey};
use crate::threads::{membership, thread_policy};
use crate::users::blocks;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Event, Receipt, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Millis, Seq, ThreadId, UserId};
use messenger_proto::import::{
    IMPORT_BATCH_MAX, IMPORT_DEVICE, ImportMessages, ImportStatus, ImportStatusQuery, ImportedMessage, StoredImport,
};
use messenger_proto::limits::{ATTACHMENTS_MAX, CIPHERTEXT_MAX, MESSAGE_REACTIONS_MAX, PINS_MAX, THREAD_MEMBERS_MAX};
use messenger_proto::metadata::Metadata;
use messenger_proto::model::{ContentType, Message, ReceiptKind};
use messenger_proto::pins::Pin;
use messenger_proto::replies::{Audience, MENTIONS_MAX};
use messenger_proto::slot::Slot;

/// The bits of a message id that follow its time, slot and counter.
const ENTROPY: u128 = (1 << 48) - 1;

/// The row by which a deleted user's messages are found. An imported message uses its `seq` as its `client_seq`.
fn number(thread: ThreadId, user: &UserId, seq: Seq) -> ClientSeqKey {
    let device = DeviceId::new(IMPORT_DEVICE).expect("the constant is a valid device id");
    ClientSeqKey { thread, user: user.clone(), device, client_seq: ClientSeq(seq.0) }
}

impl Rule for ImportMessages {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        let thread = self.thread;
        let mut head = step.head(thread)?;
        if !head.readable || self.messages.len() > IMPORT_BATCH_MAX {
            return refuse(ErrorCode::InvalidRequest, "an import stores up to 100 messages, in a readable thread");
        }
        if head.channel && !self.quiet {
            return refuse(ErrorCode::InvalidRequest, "a channel accepts only quiet imported messages");
        }
        let (before, after) = (head.last.clone(), head.seq);
        for message in &self.messages {
            if step.get(&MessageIdKey { id: message.id })?.is_none_or(|stored| stored.thread != thread) {
                check(step, thread, &head, message)?;
                append(step, self, &mut head, message)?;
            }
        }
        if head.last == before {
            return Ok(Outcome::done(None));
        }
        if self.quiet {
            quiet::record(step, thread, &mut head, (after, before.map(|last| last.id)));
        } else {
            for user in up_to_date(step, thread, before.as_ref())? {
                mark_read(step, thread, &mut head, &user)?;
            }
        }
        step.put(&HeadKey { thread }, &head);
        Ok(Outcome::done(None))
    }
}

fn check(step: &Step<'_>, thread: ThreadId, head: &HeadRow, message: &ImportedMessage) -> Result<(), Stop> {
    let is_valid = message.id.slot() == Slot::of_thread(thread)
        && step.get(&MessageIdKey { id: message.id })?.is_none()
        && message.content_type != ContentType::System
        && message.text.len() <= CIPHERTEXT_MAX
        && !(message.text.is_empty() && message.attachments.is_empty())
        && message.attachments.len() <= ATTACHMENTS_MAX
        && message.audience.as_ref().is_none_or(|audience| audience.mentions.len() <= MENTIONS_MAX)
        && message.reactions.iter().all(|reaction| !reaction.by.is_empty())
        && message.reactions.iter().map(|reaction| reaction.by.len()).sum::<usize>() <= MESSAGE_REACTIONS_MAX;
    if !is_valid {
        return refuse(
            ErrorCode::InvalidRequest,
            "an imported message has an invalid id, type, text, mention or reaction",
        );
    }
    super::check_metadata(message.metadata.as_deref())?;
    if message.id.created_at() >= step.now {
        return refuse(ErrorCode::Unavailable, "an imported message is not older than the shard's clock");
    }
    if head.last.as_ref().is_some_and(|last| last.id >= message.id) {
        return refuse(ErrorCode::Conflict, "the thread has a later message than an imported one");
    }
    Ok(())
}

fn append(step: &mut Step<'_>, op: &ImportMessages, head: &mut HeadRow, message: &ImportedMessage) -> Result<(), Stop> {
    let (thread, id, sender) = (op.thread, message.id, &message.sender);
    let reply_to = position(&step.rows, thread, message.reply_to)?.and(message.reply_to);
    let (seq, mut rev) = (head.seq.next(), head.rev);
    head.seq = seq;
    if !op.quiet {
        rev = head.next_rev()?;
    }
    let mut audience = message.audience.as_deref().cloned().unwrap_or_default();
    let root = audience.root.map(|parent| root_of(&step.rows, (thread, head), parent)).transpose()?.flatten();
    audience.root = root.as_ref().map(|root| root.id);
    let metadata = message.metadata.as_deref().and_then(Metadata::stored);
    let mut extras = metadata.map(|metadata| Box::new(RowExtras { metadata: Some(metadata), ..RowExtras::default() }));
    if let Some(root) = root {
        head.has_replies = true;
        let root = MessageKey { thread, seq: root.seq };
        extras.get_or_insert_default().reply_number =
            replies::add_imported(step, root, sender, &LastMessage { id, seq })?;
    }
    let (key, number) = (MessageKey { thread, seq }, number(thread, sender, seq));
    let sender = sender.clone();
    let row = MessageRow {
        meta: MessageMeta {
            id,
            rev,
            sender,
            deleted: false,
            changed: Seq(0),
            control: false,
            notify: None,
            streamed: false,
            author: None,
            audience: (audience != Audience::default()).then(|| Box::new(audience)),
        },
        device: number.device.clone(),
        client_seq: number.client_seq,
        content_type: message.content_type,
        attachments: message.attachments.clone(),
        reply_to,
        edited_at: message.edited_at,
        expires_at: None,
        ciphertext: Some(message.text.clone()),
        reactions: message.reactions.clone(),
        enveloped: false,
        guarded: Vec::new(),
        earlier_versions: false,
        assets: message.assets.clone(),
        readable: true,
        last_edit: None,
        extras,
    };
    activity_reports::report_message(step, (thread, &*head), seq, Some(&message.sender))?;
    crate::messages::reply_runs::record(step, (thread, &mut *head), seq, &row.meta);
    head.last = Some(LastMessage { id, seq });
    step.put(&key, &row);
    named_assets::name(step, key, &message.assets)?;
    step.put(&MessageIdKey { id }, &MessageIdRow { thread, seq });
    step.put(&number, &ClientSeqRow { seq, body_hash: op.run });
    if let Some(pin) = &message.pin {
        add_pin(step, key, Pin { message: id, ..pin.clone() })?;
    }
    if op.quiet {
        return Ok(());
    }
    let hidden_from = blocks::keeping_away(&step.rows, head, thread, &message.sender)?;
    let receipts = crate::messages::query::receipts::initial_counts(&step.rows, (key.thread, head), &row.meta.sender)?;
    let body = ThreadEventBody::Message(Message { receipts: Some(receipts), ..row.into_message(key) });
    let event = ThreadEvent::new(thread, rev, Some(seq), id.created_at(), body);
    step.emit_event(Event::Thread(ThreadEvent { hidden_from, ..event }));
    Ok(())
}

/// The position of a message, if the thread has it.
fn position(tables: &dyn Tables, thread: ThreadId, id: Option<MessageId>) -> Result<Option<Seq>, TableError> {
    let Some(id) = id else { return Ok(None) };
    Ok(rows::get(tables, &MessageIdKey { id })?.filter(|at| at.thread == thread).map(|at| at.seq))
}

/// The root of a reply to `parent`, or else to a message with the same time and counter. A root is never a reply, so a reply to a
/// reply gets that reply's root.
fn root_of(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    parent: MessageId,
) -> Result<Option<LastMessage>, TableError> {
    let seq = match position(tables, thread, Some(parent))? {
        Some(seq) => seq,
        None => locate::last_below(tables, thread, head, MessageId((parent.0 | ENTROPY).saturating_add(1)))?.seq,
    };
    let found = rows::get(tables, &MessageKey { thread, seq })?.map(|row| row.meta);
    let Some(meta) = found.filter(|meta| meta.id.0 | ENTROPY == parent.0 | ENTROPY) else { return Ok(None) };
    let id = meta.root().unwrap_or(meta.id);
    Ok(position(tables, thread, Some(id))?.map(|seq| LastMessage { id, seq }))
}

fn add_pin(step: &mut Step<'_>, message: MessageKey, pin: Pin) -> Result<(), TableError> {
    let key = ThreadKey { thread: message.thread };
    let mut row = rows::expect(&step.rows, &key)?;
    if row.pins.len() < PINS_MAX {
        row.pins.push(PinnedMessage { seq: message.seq, pin });
        step.put(&key, &row);
    }
    Ok(())
}

/// The members who have read or sent the message `last`. Moving the marker of any other member would hide unread live messages.
fn up_to_date(step: &Step<'_>, thread: ThreadId, last: Option<&LastMessage>) -> Result<Vec<UserId>, Stop> {
    let seq = last.map_or(Seq(0), |last| last.seq);
    let sender = step.get(&MessageKey { thread, seq })?.map(|row| row.meta.sender);
    let mut users = Vec::new();
    for (user, member) in membership::members(&step.rows, thread)? {
        let read = watermarks::look_up(&step.rows, thread, &user)?.read_seq();
        let has_read = read >= seq || !member.sees(seq) || sender.as_ref() == Some(&user);
        if member.present() && !member.is_request() && has_read {
            users.push(user);
        }
    }
    Ok(users)
}

/// Marks the whole thread as read by a member, for messages that are not quiet. The read is private, because the export does not
/// record who read what.
pub(super) fn mark_read(step: &mut Step<'_>, thread: ThreadId, head: &mut HeadRow, user: &UserId) -> Result<(), Stop> {
    let Some(LastMessage { id, seq }) = head.last.clone() else { return Ok(()) };
    let (at, rev) = (step.now, head.next_rev()?);
    let mut marks = watermarks::get(&step.rows, (thread, head), user)?;
    let mark = Mark { seq, id, at, rev };
    watermarks::record(step, (thread, user), &mut marks, ReceiptKind::Delivered, &mark);
    marks.delivered = Some(mark);
    marks.private_read.clone_from(&marks.delivered);
    marks.reader = None;
    watermarks::store(step, (thread, head), user, marks)?;
    let receipt = Receipt {
        kind: ReceiptKind::Read,
        by: user.clone(),
        up_to: id,
        up_to_seq: seq,
        senders: Some(Vec::new()),
        members: head.members,
        device: None,
        private: true,
    };
    step.emit(thread, rev, None, at, ThreadEventBody::Receipt(receipt));
    Ok(())
}

impl Lookup for ImportStatusQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ImportStatus, Stop> {
        let thread = self.thread;
        let Some(head) = rows::get(tables, &HeadKey { thread })? else {
            return Ok(ImportStatus::default());
        };
        let last = head.last.as_ref().map(|last| last.id);
        let mut stored = Vec::new();
        for id in self.ids.iter().copied().take(IMPORT_BATCH_MAX).filter(|id| Some(*id) <= last) {
            let Some(at) = rows::get(tables, &MessageIdKey { id })?.filter(|at| at.thread == thread) else { continue };
            let row = rows::expect(tables, &MessageKey { thread, seq: at.seq })?;
            let run = rows::get(tables, &number(thread, &row.meta.sender, at.seq))?.map_or(0, |row| row.body_hash);
            stored.push(StoredImport { id, run, attachments: row.attachments.len() as u32 });
        }
        let mut roots = Vec::new();
        for id in self.roots.iter().take(IMPORT_BATCH_MAX) {
            roots.extend(root_of(tables, (thread, &head), *id)?.map(|_| *id));
        }
        let mut strangers = Vec::new();
        for user in self.users.iter().take(THREAD_MEMBERS_MAX) {
            if rows::get(tables, &MemberKey { thread, user: user.clone() })?.is_none() {
                strangers.push(user.clone());
            }
        }
        let row = rows::expect(tables, &ThreadKey { thread })?;
        let (pins, awaits_members) = (row.pins.iter().map(|pinned| pinned.pin.message).collect(), head.awaits_members);
        let (channel, accepts_merge) = (row.channel, super::merging::accepts(tables, thread, &row)?);
        let metadata = thread_policy::of(tables, thread, &head)?.and_then(|policy| policy.metadata).map(Box::new);
        Ok(ImportStatus {
            exists: true,
            last,
            stored,
            channel,
            awaits_members,
            pins,
            strangers,
            roots,
            accepts_merge,
            metadata,
        })
    }
}
