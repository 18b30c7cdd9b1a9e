//! Sending of messages.
//!
//! Owns: storing a message, and telling a new one from one sent before.
//! Must not know: what the ciphertext says.
//! Invariants: ids grow along a thread's order; one number of one device is one message for as long as it lives.

pub(crate) mod activity;
pub(crate) mod changes;
pub(crate) mod disappear;
pub(crate) mod edit_history;
pub(crate) mod later;
mod later_changes;
pub(crate) mod link_previews;
pub(crate) mod message_batch;
pub(crate) mod own_deletions;
pub(crate) mod pins;
pub(crate) mod polls;
pub(crate) mod positions;
pub(crate) mod query;
pub(crate) mod reactions;
pub(crate) mod readable;
pub(crate) mod receipts;
pub(crate) mod replies;
pub(crate) mod reply_counts;
pub(crate) mod reply_runs;
pub(crate) mod resend;
mod restoration;
pub(crate) mod rows;
pub(crate) mod senders;
pub(crate) mod system_messages;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod updates;
pub(crate) mod watermarks;

use crate::devices::envelopes::{self, Viewer};
use crate::engine;
use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::{MessageRef, Reference};
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::TableError;
use crate::files::named_assets;
use crate::integrations::streams;
use crate::messages::readable::Form;
use crate::messages::rows::client_seq::{ClientSeqKey, ClientSeqRow};
use crate::messages::rows::message::{MessageKey, MessageMeta, MessageRow};
use crate::messages::rows::message_id::{MessageIdKey, MessageIdRow};
use crate::notifications::wake;
use crate::threads::activity_reports;
use crate::threads::inbox;
use crate::threads::membership;
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage};
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::users::blocks;
use crate::users::blocks::visibility::Visibility;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::{Command, Done, MessageReply, Reply, ReplyBody, Retention, SendMessage};
use messenger_proto::envelope::Envelope;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{ClientSeq, MessageId, Millis, Rev, Seq, ThreadId, UserId};
use messenger_proto::limits::{CIPHERTEXT_MAX, MINTED_RETENTION, TTL_MAX};
use messenger_proto::model::{ContentType, Message};
use messenger_proto::slot::Slot;
use messenger_proto::system_messages::NonUserAuthor;

impl Rule for SendMessage {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        send(step, self, command)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Message(MessageRef { thread, seq }) => {
                let message = sent(step, self, MessageKey { thread, seq })?;
                Ok((ReplyBody::Message(MessageReply { message, duplicate: false }), None))
            }
            _ => reused(),
        }
    }
}

fn number_of(op: &SendMessage) -> ClientSeqKey {
    let (user, device) = (op.sender.clone(), op.device.clone());
    ClientSeqKey { thread: op.thread, user, device, client_seq: op.client_seq }
}

/// Stores a message.
fn send(step: &mut Step<'_>, op: &SendMessage, command: &Command) -> Result<Outcome, Stop> {
    let head = step.head(op.thread)?;
    let number = number_of(op);
    let earlier = step.get(&number)?.filter(|_| !bug_injection::is(Bug::DedupeLost));
    if let Some(row) = &earlier
        && is_same_command(step, op, command, row)?
    {
        let message = sent(step, op, MessageKey { thread: op.thread, seq: row.seq })?;
        // A send without a key has a new command id in each request, so the same id means that the router repeated it.
        // A message id ends with the low 48 bits of the id of the command that created it.
        let is_own_retry = command.nonce != 0 && message.id.0.to_be_bytes()[10..] == command.id.0[10..];
        return Ok(Outcome { reply: reply(message, !is_own_retry), reference: None });
    }
    // The sender of a system message never acts as a member, even if it is one.
    let is_system = op.content_type == ContentType::System;
    let member = if is_system { None } else { Some(membership::present_shared(step, op.thread, &op.sender)?) };
    let sender = member.as_deref();
    if let Some(row) = earlier {
        if !is_system && row.body_hash == command.body_hash && resend::attempt(step, op, command, row.seq)? {
            return again(step, op, row.seq);
        }
        return duplicate(step, op, &row, command.body_hash);
    }
    if op.lacks_asset {
        return refuse(ErrorCode::NotFound, "the file does not exist or was deleted");
    }
    validate(step, op, &head, sender)?;
    if let Some(sender) = sender {
        crate::threads::thread_limits::pace(step, (op.thread, &head), (&op.sender, sender))?;
    }
    let device = Viewer { user: &op.sender, device: Some(&op.device) };
    let sealed = match &op.envelopes {
        Some(sent) => Some(envelopes::check(step, op.thread, device, sent)?),
        None => None,
    };
    let mut head = show(step, op, head, sender)?;
    let id = step.next_message_id(Slot::of_thread(op.thread), command.id)?;
    let (seq, rev) = head.next_event()?;
    let key = MessageKey { thread: op.thread, seq };
    let extras = replies::sent(step, op, &mut head, &LastMessage { id, seq })?;
    let mut row = MessageRow { extras, ..new_row(op, meta(step, op, id, rev), head.readable) };
    if head.readable && crate::integrations::incoming_webhooks::is_imitation(step, op)? {
        row.extras.get_or_insert_default().imitates_webhook = true;
    }
    streams::start(step, op, &mut row, command.id)?;
    activity_reports::report_message(step, (op.thread, &head), seq, (!is_system).then_some(&op.sender))?;
    reply_runs::record(step, (op.thread, &mut head), seq, &row.meta);
    head.last = Some(LastMessage { id, seq });
    let sealed = sealed.unwrap_or_default();
    step.put(&key, &row);
    envelopes::put(step, key, &sealed);
    disappear::schedule(step, key, &row);
    named_assets::name(step, key, &op.assets)?;
    link_previews::schedule(step, key, &row)?;
    step.put(&MessageIdKey { id }, &MessageIdRow { thread: op.thread, seq });
    step.put(&number, &ClientSeqRow { seq, body_hash: command.body_hash });
    activity::sent(step, &mut head, key, &row.meta)?;
    wake::sent(step, (op.thread, &mut head), (seq, &row.meta), command.id)?;
    crate::notifications::missed::sent(step, (op.thread, &mut head), (seq, &row.meta), command.id)?;
    step.put(&HeadKey { thread: op.thread }, &head);
    let reply = announce(step, &head, (key, row), sealed)?;
    if let Some(bot) = &op.invokes {
        crate::integrations::webhooks::events::invoked(step, bot, command)?;
    }
    Ok(Outcome { reply, reference: Some(Reference::Message(MessageRef { thread: op.thread, seq })) })
}

/// Emits the event of a new message and builds the reply, as far as this replica uses them.
fn announce(
    step: &mut Step<'_>,
    head: &HeadRow,
    (key, row): (MessageKey, MessageRow),
    envelopes: Vec<Envelope>,
) -> Result<Reply, TableError> {
    let (rev, wants_reply) = (row.meta.rev, step.outputs.replies);
    let unused = || Reply { replayed: false, body: ReplyBody::Done(Done {}), barrier: None };
    let counts = query::receipts::initial_counts(&step.rows, (key.thread, head), &row.meta.sender)?;
    let message = || Message { receipts: (!head.channel).then_some(counts), ..row.into_message(key) };
    // Every replica indexes readable messages from their events.
    if !step.has_audience() && !head.readable {
        step.omitted.messages += 1;
        return Ok(if wants_reply { reply(message(), false) } else { unused() });
    }
    let mut message = message();
    let hidden_from = if message.is_system() {
        // The initial counts assume that the sender is a member.
        let sender = message.sender.clone();
        query::receipts::count_own(&step.rows, &sender, std::slice::from_mut(&mut message))?;
        Vec::new()
    } else {
        blocks::keeping_away(&step.rows, head, key.thread, &message.sender)?
    };
    let result = if wants_reply { reply(message.clone(), false) } else { unused() };
    let event =
        ThreadEvent::new(key.thread, rev, Some(key.seq), message.id.created_at(), ThreadEventBody::Message(message));
    step.emit_event(Event::Thread(ThreadEvent { hidden_from, envelopes, ..event }));
    Ok(result)
}

/// A member's message accepts the thread for that member, and reveals it to those from whom it was hidden. A system message does
/// neither.
fn show(step: &mut Step<'_>, op: &SendMessage, head: HeadRow, sender: Option<&MemberRow>) -> Result<HeadRow, Stop> {
    let Some(sender) = sender.filter(|sender| head.hidden > 0 || sender.is_request()) else { return Ok(head) };
    if head.hidden > 0 {
        blocks::hidden::show(step, op.thread, &op.sender, None)?;
    }
    if sender.is_request() {
        inbox::accept(step, op.thread, &op.sender)?;
    }
    step.head(op.thread)
}

fn new_row(op: &SendMessage, meta: MessageMeta, readable: bool) -> MessageRow {
    MessageRow {
        extras: None,
        device: op.device.clone(),
        client_seq: op.client_seq,
        content_type: op.content_type,
        attachments: op.attachments.clone(),
        reply_to: op.reply_to,
        edited_at: None,
        expires_at: op.ttl_s.map(|ttl| Millis(meta.id.created_at().0.saturating_add(u64::from(ttl) * 1_000))),
        ciphertext: envelopes::shared(&op.ciphertext, op.envelopes.as_ref()),
        reactions: Vec::new(),
        enveloped: op.envelopes.is_some(),
        guarded: Vec::new(),
        earlier_versions: false,
        assets: op.assets.clone(),
        readable,
        last_edit: None,
        meta,
    }
}

fn meta(step: &Step<'_>, op: &SendMessage, id: MessageId, rev: Rev) -> MessageMeta {
    let control = envelopes::are_control(op.envelopes.as_ref());
    MessageMeta {
        id,
        rev,
        sender: op.sender.clone(),
        deleted: false,
        changed: Seq(0),
        control,
        notify: op.notify,
        audience: replies::audience(op),
        streamed: false,
        author: non_user_author(step, op),
    }
}

/// The author of a new message, unless that is its sender.
fn non_user_author(step: &Step<'_>, op: &SendMessage) -> Option<NonUserAuthor> {
    if op.content_type == ContentType::System {
        return Some(NonUserAuthor::System);
    }
    let is_post = op.extras.as_ref().is_some_and(|extras| extras.webhook_name.is_some());
    (is_post && !step.is_version_10()).then_some(NonUserAuthor::IncomingWebhook)
}

fn reply(message: Message, duplicate: bool) -> Reply {
    Reply { replayed: false, body: ReplyBody::Message(MessageReply { message, duplicate }), barrier: None }
}

/// Whether a command that nothing remembers was carried out a while ago, and comes again because its answer was lost:
/// then it is answered as it was, though its sender may have left since.
fn is_same_command(
    step: &Step<'_>,
    op: &SendMessage,
    command: &Command,
    row: &ClientSeqRow,
) -> Result<bool, TableError> {
    if command.retention != Retention::None || command.body_hash != row.body_hash {
        return Ok(false);
    }
    let sent = engine::rows::expect(&step.rows, &MessageKey { thread: op.thread, seq: row.seq })?.meta.id.created_at();
    let retention = u64::try_from(MINTED_RETENTION.as_millis()).unwrap_or(u64::MAX);
    Ok(step.now.0 < sent.0.saturating_add(retention))
}

/// It failed for somebody, and was sent again.
fn again(step: &Step<'_>, op: &SendMessage, seq: Seq) -> Result<Outcome, Stop> {
    Ok(Outcome {
        reply: reply(sent(step, op, MessageKey { thread: op.thread, seq })?, false),
        reference: Some(Reference::Message(MessageRef { thread: op.thread, seq })),
    })
}

/// The number was used: with the same body that is the same message, with another one a mistake. Neither is remembered
/// under the new command's id, since nothing was done.
fn duplicate(step: &Step<'_>, op: &SendMessage, row: &ClientSeqRow, body_hash: u64) -> Result<Outcome, Stop> {
    let message = sent(step, op, MessageKey { thread: op.thread, seq: row.seq })?;
    if row.body_hash == body_hash {
        return Ok(Outcome { reply: reply(message, true), reference: None });
    }
    let detail = "the device already used this client_seq for another message in the thread";
    let refusal = Refusal::new(ErrorCode::DuplicateClientSeq, detail);
    Err(Stop::Refused(Refusal { existing: Some(Box::new(message)), ..refusal }))
}

/// A message that was sent before, as the device that sent it sees it; without what others did to it, once the sender left.
pub(crate) fn sent(step: &Step<'_>, op: &SendMessage, key: MessageKey) -> Result<Message, Stop> {
    let row = engine::rows::expect(&step.rows, &key)?;
    let visibility = Visibility::of(&step.rows, key.thread, &step.head(key.thread)?, &op.sender)?;
    let mut message = [visibility.message(&step.rows, Some(&op.device), key, row)?];
    let member = step.get(&MemberKey { thread: key.thread, user: op.sender.clone() })?;
    if message[0].is_system() || member.is_some_and(|member| member.present()) {
        query::receipts::count_own(&step.rows, &op.sender, &mut message)?;
    } else {
        // What others did since is told to those who are in the thread.
        message[0].reactions = Vec::new();
        if let Some(extras) = &mut message[0].extras {
            extras.hide_later_changes();
        }
    }
    let [message] = message;
    Ok(message)
}

/// Validates a new message. `sender` is `None` for a system message.
fn validate(step: &Step<'_>, op: &SendMessage, head: &HeadRow, sender: Option<&MemberRow>) -> Result<(), Stop> {
    super::channels::check_open(&step.rows, op.thread, head)?;
    if let Some(sender) = sender {
        crate::threads::thread_policy::permits_message(step, op.thread, sender, op.envelopes.as_ref())?;
        if head.deserted {
            return refuse(ErrorCode::UserDeleted, "the other user's account was deleted");
        }
    } else {
        system_messages::validate(op, head)?;
    }
    streams::validate(op)?;
    // A stream may begin without text, like a message with attachments.
    let has_attachments = !op.attachments.is_empty() || streams::of_sent(op).is_some();
    Form { is_text: op.readable, bytes: &op.ciphertext, envelopes: op.envelopes.as_ref(), has_attachments }
        .check(head.readable)?;
    if op.ciphertext.len() > CIPHERTEXT_MAX {
        return refuse(ErrorCode::CiphertextTooLarge, "a ciphertext must be at most 65536 bytes");
    }
    if op.client_seq.0 > ClientSeq::MAX {
        return refuse_field("client_seq", "must be at most 2^53 - 1");
    }
    if op.ttl_s.is_some_and(|ttl| ttl == 0 || u64::from(ttl) > TTL_MAX.as_secs()) {
        return refuse_field("ttl_seconds", "must be between 1 and 31536000 (one year)");
    }
    replies::validate(step, op, sender)?;
    polls::validate(op)?;
    crate::integrations::cards::validate(op)?;
    match op.reply_to {
        Some(id) if !visible(step, (op.thread, &op.sender), sender, id)? => {
            refuse_field("reply_to_msg_id", "must be a message in the thread that is visible to the sender")
        }
        _ => Ok(()),
    }
}

fn visible(
    step: &Step<'_>,
    (thread, viewer): (ThreadId, &UserId),
    member: Option<&MemberRow>,
    id: MessageId,
) -> Result<bool, Stop> {
    let place = step.get(&MessageIdKey { id })?;
    let Some(place) = place.filter(|place| place.thread == thread) else { return Ok(false) };
    let Some(member) = member else { return Ok(true) };
    Ok(member.sees(place.seq)
        && !Visibility::of(&step.rows, thread, &step.head(thread)?, viewer)?.hides_at(&step.rows, place.seq)?)
}
