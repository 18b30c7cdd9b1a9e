//! Resending of a message to members it had failed for.
//!
//! Owns: when a repeat of a send does that, what it does, and how far the message gets with those it is sent to again.
//! Must not know: watermarks of other messages; see [`super::receipts`].
//! Invariants: a message is sent again under a new key with the same body, up to a day after it failed for somebody; those
//! it failed for, are in the thread and don't keep the sender away have it as if it were new, from an event of its own,
//! which is a hole for all others. Its place, its id and what else is known of it stay; if it had disappeared, it says again
//! what it said at first. Whoever takes the event, or reads the message, has taken this message, whatever its marks said.

use super::disappear;
use super::query::receipts::{Failed, Standings};
use super::reactions;
use super::rows::event::{EventKey, EventRow};
use super::rows::message::{MessageKey, MessageRow};
use super::rows::resent::{self, ResentKey, ResentRow};
use super::rows::unread_resent::{self, UnreadResentKey, UnreadResentRow};
use crate::cold;
use crate::devices::envelopes::{self, Viewer};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::cards;
use crate::threads::membership::members;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::users::blocks;
use messenger_proto::command::{Command, Retention, SendMessage};
use messenger_proto::envelope::Envelopes;
use messenger_proto::event::{Deleted, Event, Resent, Subject, ThreadEvent, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{MessageId, Millis, Seq, ThreadId, UserId};
use messenger_proto::limits::RESEND_WINDOW;
use messenger_proto::member_snapshot::NewMember;
use messenger_proto::model::DeletionReason;
use std::collections::{BTreeMap, BTreeSet};

/// How a message got on with those it was sent to again.
pub(crate) fn standings(
    tables: &dyn Tables,
    thread: ThreadId,
    seq: Seq,
) -> Result<BTreeMap<UserId, ResentRow>, TableError> {
    let range = resent::resent_to(thread, seq);
    let rows = rows::collect::<ResentKey>(tables, &range, Direction::Forward, usize::MAX)?;
    Ok(rows.into_iter().map(|(key, row)| (key.user, row)).collect())
}

/// Whether an event that a device missed is told by a later one, up to the event at `end`. Somebody that a message was sent to
/// again is told it once, as it is now, by the event of that; what happened to the message before is part of it. For all
/// others the message only did not disappear. A deletion that a restore from a backup has undone is omitted as well.
pub(crate) fn is_overtaken(
    tables: &dyn Tables,
    head: &HeadRow,
    event: &ThreadEvent,
    user: &UserId,
    end: Seq,
) -> Result<bool, TableError> {
    let Some(at) = event.seq.filter(|_| head.resent || head.has_restored) else { return Ok(false) };
    let of = match (&event.body, event.body.subject()) {
        (ThreadEventBody::Message(message), _) => message.seq,
        (ThreadEventBody::Edited(_) | ThreadEventBody::Deleted(_) | ThreadEventBody::Reacted(_), Some(of)) => of.seq,
        _ => return Ok(false),
    };
    let again = rows::get(tables, &ResentKey { thread: event.thread, seq: of, user: user.clone() })?;
    if again.is_some_and(|row| at < row.event && row.event <= end) {
        return Ok(true);
    }
    if !matches!(&event.body, ThreadEventBody::Deleted(deleted) if deleted.reason == DeletionReason::Expired || head.has_restored)
    {
        return Ok(false);
    }
    // Nothing but being sent again or restored changes a message that is gone.
    let changed = cold::expect_meta(tables, MessageKey { thread: event.thread, seq: of })?.changed;
    Ok(at < changed && changed <= end)
}

/// Takes a repeat of the send of the message at `seq` for another try; whether that is what it is.
pub(crate) fn attempt(step: &mut Step<'_>, op: &SendMessage, command: &Command, seq: Seq) -> Result<bool, Stop> {
    let head = step.head(op.thread)?;
    let key = MessageKey { thread: op.thread, seq };
    let row = rows::expect(&step.rows, &key)?;
    // Or it stayed failed for somebody when it was sent again to others, and its time is a new one.
    let may_have_failed = head.is_hidden || head.resent || disappear::is_over(row.expires_at, step.now);
    // A channel does not track deliveries.
    let may_have_failed = may_have_failed && !head.channel;
    if command.retention != Retention::Keyed
        || !may_have_failed
        || was_deleted(step, key, &row)?
        || super::polls::is_erasing(&step.rows, key)?
        || crate::moderation::retention::is_erased(&step.rows, key)?
    {
        return Ok(false);
    }
    let failed = Standings::of(&step.rows, op.thread)?.failed(&step.rows, &row.clone().into_message(key), step.now)?;
    let window = u64::try_from(RESEND_WINDOW.as_millis()).unwrap_or(u64::MAX);
    if !failed.iter().any(|failed| step.now.0 < failed.since.0.saturating_add(window)) {
        return Ok(false);
    }
    let sender = rows::expect(&step.rows, &rows::member::MemberKey { thread: op.thread, user: op.sender.clone() })?;
    crate::threads::thread_policy::permits_message(step, op.thread, &sender, op.envelopes.as_ref())?;
    let blockers = blocks::keeping_away(&step.rows, &head, op.thread, &op.sender)?;
    let (to, not): (Vec<_>, Vec<_>) =
        failed.into_iter().partition(|failed| failed.present && !blockers.contains(&failed.user));
    let to: Vec<UserId> = to.into_iter().map(|failed| failed.user).collect();
    if !to.is_empty() || row.expires_at.is_some() {
        stay_failed(step, key, not, &blockers)?;
        send_again(step, op, head, (key, row), &to)?;
    }
    Ok(true)
}

/// Whether its sender took it away, rather than its time. A deleted message does not change any more.
fn was_deleted(step: &Step<'_>, key: MessageKey, row: &MessageRow) -> Result<bool, TableError> {
    if !row.meta.deleted {
        return Ok(false);
    }
    let deletion = rows::expect(&step.rows, &EventKey { thread: key.thread, seq: row.meta.changed })?.body;
    Ok(!matches!(deletion, ThreadEventBody::Deleted(Deleted { reason: DeletionReason::Expired, .. })))
}

fn send_again(
    step: &mut Step<'_>,
    op: &SendMessage,
    mut head: HeadRow,
    (key, mut row): (MessageKey, MessageRow),
    to: &[UserId],
) -> Result<(), Stop> {
    let MessageKey { thread, seq: of } = key;
    let (seq, rev) = head.next_event()?;
    head.resent = true;
    // If the message has expired, its mentions were unlisted.
    super::activity::sent(step, &mut head, key, &row.meta)?;
    step.put(&HeadKey { thread }, &head);
    disappear::unschedule(step, key, &row);
    row.expires_at = op.ttl_s.map(|ttl| Millis(step.now.0.saturating_add(u64::from(ttl) * 1_000)));
    if row.meta.deleted {
        say_again(step, op, key, &mut row)?;
        row.attachments.clone_from(&op.attachments);
        if let (Some(stored), Some(sent)) = (&mut row.extras, &op.extras) {
            (stored.forwarded, stored.metadata) = (sent.forwarded, sent.metadata.clone());
            stored.poll = super::polls::of_sent(op);
        }
        row.edited_at = None;
        super::reply_counts::set_deleted(step, thread, &mut row.meta, false)?;
    }
    let previous = step.has(Feature::ThreadRestore).then_some(row.meta.changed);
    row.meta.changed = seq;
    step.put(&key, &row);
    disappear::schedule(step, key, &row);
    for user in to {
        begin_again(step, ResentKey { thread, seq: of, user: user.clone() }, seq)?;
    }
    let at = step.now;
    let subject = Subject { id: row.meta.id, seq: of };
    let stored = ThreadEventBody::Resent(Resent { of: subject, to: to.to_vec() });
    step.put(&EventKey { thread, seq }, &EventRow { rev, at, body: stored, previous });
    let others = members(&step.rows, thread)?.into_iter().filter(|(user, row)| row.present() && !to.contains(user));
    let hidden_from = others.map(|(user, _)| user).collect();
    let envelopes = if row.enveloped { envelopes::all(&step.rows, key)? } else { Vec::new() };
    // All of them are told the same: no reaction that is hidden from any.
    for guarded in std::mem::take(&mut row.guarded) {
        reactions::take_off(&mut row.reactions, &guarded.emoji, &guarded.by);
    }
    let body = ThreadEventBody::Message(super::reply_counts::corrected(&step.rows, row.into_message(key), None)?);
    let event = ThreadEvent::new(thread, rev, Some(seq), at, body);
    step.emit_event(Event::Thread(ThreadEvent { hidden_from, envelopes, ..event }));
    Ok(())
}

/// Whatever devices there are by now: the body has to be the one that was sent at first.
fn say_again(step: &mut Step<'_>, op: &SendMessage, key: MessageKey, row: &mut MessageRow) -> Result<(), Stop> {
    row.ciphertext = envelopes::shared(&op.ciphertext, op.envelopes.as_ref());
    cards::set(row, cards::of_sent(op).map(str::to_owned));
    let Some(sent) = &op.envelopes else { return Ok(()) };
    let sender = Viewer { user: &op.sender, device: Some(&op.device) };
    let sent = Envelopes { allow_mismatch: true, ..sent.clone() };
    let sealed = envelopes::check(step, key.thread, sender, &sent)?;
    envelopes::put(step, key, &sealed);
    row.enveloped = true;
    if sent.device_list.is_some() {
        // An edit may have changed the flag, and it determines the type of the shared ciphertext.
        row.meta.control = envelopes::are_control(Some(&sent));
    }
    Ok(())
}

/// Those for whom it stays failed are noted, unless a block says so: the message's new time does not any more.
fn stay_failed(step: &mut Step<'_>, key: MessageKey, not: Vec<Failed>, blockers: &[UserId]) -> Result<(), TableError> {
    for Failed { user, since, .. } in not.into_iter().filter(|failed| !failed.blocked) {
        let key = ResentKey { thread: key.thread, seq: key.seq, user };
        let before = forget_unread(step, &key)?;
        let hidden = before.is_some_and(|row| row.hidden) || blockers.contains(&key.user);
        step.put(&key, &ResentRow { failed_at: Some(since), hidden, ..ResentRow::default() });
    }
    Ok(())
}

/// A user's list came, in order of name, that hides what was said from one event to another: what of that had failed for it
/// before, and was sent again to others, too.
pub(crate) fn hide(step: &mut Step<'_>, new: &NewMember, (from, to): (Seq, Seq)) -> Result<(), TableError> {
    let range = KeyWriter::of::<ResentKey>().thread(new.thread).numbers(from, to);
    let known = rows::collect::<ResentKey>(&step.rows, &range, Direction::Forward, usize::MAX)?;
    for (key, row) in known.into_iter().filter(|(key, row)| key.user == new.user && row.event == Seq(0)) {
        let meta = cold::expect_meta(&step.rows, MessageKey { thread: key.thread, seq: key.seq })?;
        if new.snapshot.blocks.binary_search(&meta.sender).is_ok() {
            step.put(&key, &ResentRow { failed_at: Some(meta.id.created_at()), hidden: true, ..row });
        }
    }
    Ok(())
}

fn forget_unread(step: &mut Step<'_>, key: &ResentKey) -> Result<Option<ResentRow>, TableError> {
    let before = step.get(key)?;
    if let Some(before) = &before {
        let unread = UnreadResentKey { thread: key.thread, user: key.user.clone(), event: before.event };
        if step.get(&unread)?.is_some() {
            step.delete(&unread);
        }
    }
    Ok(before)
}

/// The message has disappeared: nobody is looked for any more who has not taken it.
pub(crate) fn expired(step: &mut Step<'_>, key: MessageKey) -> Result<(), Stop> {
    if !step.head(key.thread)?.resent {
        return Ok(());
    }
    for (user, row) in standings(&step.rows, key.thread, key.seq)? {
        let unread = UnreadResentKey { thread: key.thread, user, event: row.event };
        if row.delivered_at.is_none() && step.get(&unread)?.is_some() {
            step.delete(&unread);
        }
    }
    Ok(())
}

fn begin_again(step: &mut Step<'_>, key: ResentKey, event: Seq) -> Result<(), TableError> {
    forget_unread(step, &key)?;
    step.put(&key, &ResentRow { event, ..ResentRow::default() });
    let ResentKey { thread, seq: of, user } = key;
    step.put(&UnreadResentKey { thread, user, event }, &UnreadResentRow { of });
    Ok(())
}

/// Messages that came twice and were newly taken or read.
#[derive(Debug, Default)]
pub(crate) struct Taken {
    /// The last of them.
    pub(crate) highest: Option<(Seq, MessageId)>,
    pub(crate) senders: BTreeSet<UserId>,
}

/// A member's devices took what happened after one event up to another.
pub(crate) fn delivered(
    step: &mut Step<'_>,
    head: &HeadRow,
    (thread, user): (ThreadId, &UserId),
    (after, up_to): (Seq, Seq),
) -> Result<Taken, TableError> {
    let mut taken = Taken::default();
    if !head.resent {
        return Ok(taken);
    }
    for (_, UnreadResentRow { of }) in unread(step, thread, user, (after, up_to))? {
        take(step, &mut taken, &ResentKey { thread, seq: of, user: user.clone() }, false)?;
    }
    Ok(taken)
}

/// A member read up to a message.
pub(crate) fn read(
    step: &mut Step<'_>,
    head: &HeadRow,
    (thread, user): (ThreadId, &UserId),
    up_to: Seq,
) -> Result<Taken, TableError> {
    let mut taken = Taken::default();
    if !head.resent {
        return Ok(taken);
    }
    for (key, UnreadResentRow { of }) in unread(step, thread, user, (Seq(0), up_to))? {
        step.delete(&key);
        take(step, &mut taken, &ResentKey { thread, seq: of, user: user.clone() }, true)?;
    }
    // Who names the message itself has seen it, wherever its new event stands.
    let itself = ResentKey { thread, seq: up_to, user: user.clone() };
    if let Some(row) = step.get(&itself)? {
        let key = UnreadResentKey { thread, user: user.clone(), event: row.event };
        if step.get(&key)?.is_some() {
            step.delete(&key);
            take(step, &mut taken, &itself, true)?;
        }
    }
    Ok(taken)
}

fn unread(
    step: &Step<'_>,
    thread: ThreadId,
    user: &UserId,
    (after, up_to): (Seq, Seq),
) -> Result<Vec<(UnreadResentKey, UnreadResentRow)>, TableError> {
    if after >= up_to {
        return Ok(Vec::new());
    }
    let range = unread_resent::unread_between(thread, user, after, up_to);
    rows::collect::<UnreadResentKey>(&step.rows, &range, Direction::Forward, usize::MAX)
}

/// One that has disappeared meanwhile is not taken any more.
fn take(step: &mut Step<'_>, taken: &mut Taken, key: &ResentKey, read: bool) -> Result<(), TableError> {
    let MessageRow { meta, expires_at, .. } =
        rows::expect(&step.rows, &MessageKey { thread: key.thread, seq: key.seq })?;
    let mut row = rows::expect(&step.rows, key)?;
    let (late, done) = (disappear::is_over(expires_at, step.now), row.delivered_at.is_some());
    if (done && !read) || (late && !done) {
        return Ok(());
    }
    let now = Some(step.now);
    row.delivered_at = row.delivered_at.or(now);
    row.read_at = row.read_at.or(now.filter(|_| read));
    step.put(key, &row);
    taken.highest = taken.highest.max(Some((key.seq, meta.id)));
    taken.senders.insert(meta.sender);
    Ok(())
}
