//! Membership of threads: adding, removing, and leaving.
//!
//! Owns: adding, removing and leaving. [`succession`] chooses the next admin.
//! Must not know: the users' indexes, which the outbox tells.
//! Invariants: every change of one member is one event and one outbox row; a member
//! row is never deleted, since visibility and recipients of old messages rest on it.

use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow, SeqRange, Span, SpanEnd};
use super::rows::thread::ThreadKey;
use super::{inbox, member_snapshot, succession};
use crate::channels::{self, member_count, roster};
use crate::cold::Outlines;
use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::outbox::Word;
use crate::engine::rows;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::rows::event::{EventKey, EventRow};
use crate::messages::rows::message::{self, MessageKey};
use crate::threads;
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::channel::{LISTED_ADMINS_MAX, MemberCount, members_max};
use messenger_proto::command::{AddParticipants, Command, RemoveParticipant};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{ParticipantAdded, ParticipantRemoved, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Rev, Seq, ThreadId, UserId};
use messenger_proto::limits::{THREAD_MEMBERS_MAX, THREAD_NAMES_MAX, THREAD_STAYS_MAX};
use messenger_proto::model::{Participant, Role, ThreadKind};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

/// Up to so many stays are looked up one by one: to scan all that the thread has in its outbox costs more than that.
const LOOKED_UP: usize = 4;

/// A thread's member rows, past members included, in order of name. Must not be called for a channel; see [`roster`].
pub(crate) fn members(tables: &dyn Tables, thread: ThreadId) -> Result<Vec<(UserId, MemberRow)>, TableError> {
    let range = KeyWriter::of::<MemberKey>().thread(thread).range();
    let rows = rows::collect::<MemberKey>(tables, &range, Direction::Forward, usize::MAX)?;
    Ok(rows.into_iter().map(|(key, row)| (key.user, row)).collect())
}

/// The member row of someone who is in the thread and writes to it, or a refusal.
pub(crate) fn present(step: &Step<'_>, thread: ThreadId, user: &UserId) -> Result<MemberRow, Stop> {
    present_shared(step, thread, user).map(Arc::unwrap_or_clone)
}

/// As [`present`], without copying a cached row.
pub(crate) fn present_shared(step: &Step<'_>, thread: ThreadId, user: &UserId) -> Result<Arc<MemberRow>, Stop> {
    match rows::get_shared(&step.rows, &MemberKey { thread, user: user.clone() })? {
        Some(row) if row.present() => {
            access::check_member(step, (thread, user), &row)?;
            Ok(row)
        }
        _ => refuse(ErrorCode::NotAMember, "only participants of the thread may do this"),
    }
}

/// As [`present`], for a command that manages the thread. A backend acts as an admin.
pub(crate) fn manager(step: &Step<'_>, thread: ThreadId, actor: &UserId) -> Result<MemberRow, Stop> {
    if actor.is_backend() { Ok(MemberRow::of_backend()) } else { present(step, thread, actor) }
}

/// Whether the user's shard is yet to answer that the user joined the thread, in whichever of its stays.
pub(crate) fn is_arriving(tables: &dyn Tables, thread: ThreadId, user: &UserId) -> Result<bool, TableError> {
    let row = rows::get(tables, &MemberKey { thread, user: user.clone() })?;
    let is_channel = row.as_ref().is_some_and(|row| row.sees_history);
    let stays = row.map_or_else(Vec::new, |row| row.spans);
    if stays.len() > LOOKED_UP && !is_channel {
        return Ok(outbox::arriving(tables, thread)?.contains(user));
    }
    for span in stays.iter().rev() {
        if outbox::is_posted(tables, thread, span.joined_seq, user)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The counters of a group or a channel and its actor's row, or a refusal.
pub(crate) fn group(step: &Step<'_>, thread: ThreadId, actor: &UserId) -> Result<(HeadRow, MemberRow), Stop> {
    let head = step.head(thread)?;
    let actor = manager(step, thread, actor)?;
    if rows::expect(&step.rows, &ThreadKey { thread })?.kind == ThreadKind::OneToOne {
        return refuse(ErrorCode::NotAGroup, "a 1_TO_1 thread cannot be changed");
    }
    Ok((head, actor))
}

impl Rule for AddParticipants {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        add(step, self)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Thread(thread) => threads::replay(step, &thread, &self.actor, &self.users),
            _ => reused(),
        }
    }
}

/// Adds members.
fn add(step: &mut Step<'_>, op: &AddParticipants) -> Result<Outcome, Stop> {
    let (head, actor) = group(step, op.thread, &op.actor)?;
    super::thread_policy::permits(step, op.thread, &actor, super::thread_policy::Action::AddMembers)?;
    if op.shares_history && !head.channel {
        check_sharing(step, op, &head, &actor)?;
    }
    blocks::hidden::show(step, op.thread, &op.actor, Some(&op.users))?;
    enroll(step, op, Role::Member)?;
    let view = View::open(&step.rows, op.thread, &op.actor)?;
    // Someone else may have added them a moment ago: their rows are waited for all the same.
    Ok(threads::answer(view.thread()?, false, view.head.seq, &op.users))
}

/// Rejects sharing a group's history unless the actor sees all of it. Otherwise a member could read more through an accomplice.
fn check_sharing(step: &Step<'_>, op: &AddParticipants, head: &HeadRow, actor: &MemberRow) -> Result<(), Stop> {
    if !head.readable {
        return refuse_field("history", "can be shared only in a server-readable thread");
    }
    let messages = message::messages(op.thread, SeqRange { first: Seq(0), last: head.seq });
    let mut first = None;
    rows::scan::<MessageKey>(&Outlines(&step.rows), &messages, Direction::Forward, |key, _| {
        first = Some(key.seq);
        Ok(ControlFlow::Break(()))
    })?;
    let has_seen_all = first.is_none_or(|first| actor.current().is_some_and(|stay| stay.joined_seq <= first));
    if has_seen_all || actor.has_history {
        Ok(())
    } else {
        refuse(ErrorCode::Forbidden, "only a participant who sees the whole history may share it")
    }
}

/// Adds one member to a group or a channel within all limits, without checking the permissions of `by`.
pub(crate) fn admit(step: &mut Step<'_>, thread: ThreadId, by: &UserId, user: &UserId) -> Result<(), Stop> {
    let op = AddParticipants {
        thread,
        actor: by.clone(),
        users: vec![user.clone()],
        requests: Vec::new(),
        shares_history: false,
    };
    enroll(step, &op, Role::Member)
}

/// Rejects new members, each with its earlier stays, for whom the thread has no capacity.
fn check_capacity(
    step: &Step<'_>,
    (thread, head): (ThreadId, &HeadRow),
    new: &[(&UserId, Vec<Span>)],
) -> Result<(), Stop> {
    let count = usize::try_from(head.members).unwrap_or(usize::MAX).saturating_add(new.len());
    let may_be_large = step.has(Feature::LargeChannels);
    if head.channel && count > members_max(may_be_large) {
        let detail = if may_be_large {
            "a channel can have at most 1,000,000 members"
        } else {
            "a channel can have at most 10,000 members"
        };
        return refuse(ErrorCode::ThreadFull, detail);
    }
    if !head.channel && count > THREAD_MEMBERS_MAX {
        return refuse(ErrorCode::ThreadFull, "a thread can have at most 250 participants");
    }
    let strangers = new.iter().filter(|(_, spans)| spans.is_empty()).count();
    if !head.channel && strangers > 0 && members(&step.rows, thread)?.len() + strangers > THREAD_NAMES_MAX {
        let detail = "a thread can have at most 2,500 current and former participants; create a new thread";
        return refuse(ErrorCode::ThreadFull, detail);
    }
    if new.iter().any(|(_, spans)| spans.len() >= THREAD_STAYS_MAX) {
        return refuse(
            ErrorCode::ThreadFull,
            "a user can join the same thread at most 1,000 times; create a new thread",
        );
    }
    Ok(())
}

/// Adds those of the users who are not members yet, without checking the actor's permissions.
pub(crate) fn enroll(step: &mut Step<'_>, op: &AddParticipants, role: Role) -> Result<(), Stop> {
    let mut head = step.head(op.thread)?;
    channels::check_open(&step.rows, op.thread, &head)?;
    let mut new = Vec::new();
    for user in op.users.iter().collect::<BTreeSet<&UserId>>() {
        let row = step.get(&MemberKey { thread: op.thread, user: user.clone() })?;
        if !row.as_ref().is_some_and(MemberRow::present) {
            crate::tenants::check_member(&head, user)?;
            super::bans::check(step, op.thread, user)?;
            new.push((user, row.map_or_else(Vec::new, |row| row.spans)));
        }
    }
    check_capacity(step, (op.thread, &head), &new)?;
    if !new.is_empty() {
        succession::before_join(step, op.thread, &head, role)?;
    }
    head.members = head.members.saturating_add(u32::try_from(new.len()).unwrap_or(u32::MAX));
    let count = member_count::of_change(step, op.thread, &head, role == Role::Admin)?;
    let (changed, mut joined) = (!new.is_empty(), Vec::new());
    for (user, spans) in new {
        let settings = inbox::of_newcomer(&op.requests, user);
        let settings = inbox::with_former_deletions(step, (op.thread, &head), user, settings)?;
        let (sees_history, has_history) = (head.channel, op.shares_history && !head.channel);
        let row = MemberRow { role, spans, look_up_to: access::ALL_TOKENS, settings, sees_history, has_history };
        joined.push((user.clone(), begin_stay(step, (op.thread, &mut head), &op.actor, (user, row), count)?));
        channels::reads::start(step, op.thread, &head, user);
    }
    if changed {
        blocks::thread::joined(step, op.thread, &mut head, &joined)?;
        save(step, op.thread, &head, count)?;
    }
    Ok(())
}

/// Stores a member's row with a new stay, and announces it. Returns the event's number. The caller counts the member and stores `head`.
pub(super) fn begin_stay(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &mut HeadRow),
    by: &UserId,
    (user, mut row): (&UserId, MemberRow),
    count: Option<MemberCount>,
) -> Result<Seq, Stop> {
    let (seq, rev) = head.next_event()?;
    row.spans.push(Span { joined_seq: seq, joined_rev: rev, joined_at: step.now, end: None });
    step.put(&MemberKey { thread, user: user.clone() }, &row);
    roster::insert(step, thread, user, &row);
    let (role, requested) = (row.role, row.is_request());
    let participant = Participant { user: user.clone(), role, joined_at: step.now, requested, deactivated: false };
    let added = ParticipantAdded { by: by.clone(), participant, thread: None, count };
    record(step, thread, (seq, rev), user, Word::Joined { requested }, ThreadEventBody::ParticipantAdded(added));
    Ok(seq)
}

/// Ends a member's stay, and returns the numbers for its event. The caller records that event and stores `head`.
pub(super) fn end_stay(
    step: &mut Step<'_>,
    (thread, head): (ThreadId, &mut HeadRow),
    user: &UserId,
    mut row: MemberRow,
) -> Result<(Seq, Rev), Stop> {
    let (seq, rev) = head.next_event()?;
    roster::remove(step, thread, user, &row);
    if let Some(span) = row.spans.last_mut() {
        span.end = Some(SpanEnd { left_seq: seq.next(), rev });
    }
    row.role = Role::Member;
    step.put(&MemberKey { thread, user: user.clone() }, &row);
    member_snapshot::leave(step, thread, head, user)?;
    blocks::thread::left(step, thread, head, user, seq.next())?;
    head.members = head.members.saturating_sub(1);
    Ok((seq, rev))
}

/// Changes the role of a current member, without an event.
pub(crate) fn set_role(step: &mut Step<'_>, thread: ThreadId, user: &UserId, role: Role) -> Result<(), Stop> {
    let key = MemberKey { thread, user: user.clone() };
    let Some(mut row) = step.get(&key)?.filter(MemberRow::present) else {
        return refuse(ErrorCode::NotFound, "the user is not a participant of the thread");
    };
    roster::remove(step, thread, user, &row);
    row.role = role;
    roster::insert(step, thread, user, &row);
    step.put(&key, &row);
    if role == Role::Admin {
        succession::end_vacancy(step, thread)?;
    }
    Ok(())
}

/// The number of admins. In a channel, counting stops after [`LISTED_ADMINS_MAX`] has been exceeded.
pub(crate) fn admin_count(tables: &dyn Tables, thread: ThreadId) -> Result<usize, TableError> {
    if rows::expect(tables, &HeadKey { thread })?.channel {
        return Ok(roster::places(tables, thread, Some(Role::Admin), None, LISTED_ADMINS_MAX + 1)?.len());
    }
    Ok(members(tables, thread)?.iter().filter(|(_, row)| row.present() && row.role == Role::Admin).count())
}

impl Rule for RemoveParticipant {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        remove(step, self)
    }
}

/// Removes a member, or lets it leave. Whoever had no answer asks again: of one that is gone by then the answer is the same.
pub(crate) fn remove(step: &mut Step<'_>, op: &RemoveParticipant) -> Result<Outcome, Stop> {
    let key = MemberKey { thread: op.thread, user: op.user.clone() };
    let row = step.get(&key)?;
    let removal = row.as_ref().and_then(MemberRow::removal);
    let done = |seq| Ok(Outcome::done(Some(outbox::barrier(op.thread, seq, std::slice::from_ref(&op.user)))));
    if op.actor == op.user
        && let Some(seq) = removal
    {
        return done(seq);
    }
    let (mut head, actor) = group(step, op.thread, &op.actor)?;
    if op.actor != op.user && actor.role != Role::Admin {
        return refuse(ErrorCode::Forbidden, "only group admins may remove other participants");
    }
    if let Some(seq) = removal {
        return done(seq);
    }
    let Some(row) = row else {
        return refuse(ErrorCode::NotFound, "the user is not a participant of the thread");
    };
    let was_admin = row.role == Role::Admin;
    let (seq, rev) = end_stay(step, (op.thread, &mut head), &op.user, row)?;
    crate::integrations::incoming_webhooks::delete_of_sender(step, op.thread, &op.user)?;
    super::invites::member_left(step, op.thread, &op.user)?;
    let promoted = succession::after_removal(step, op.thread)?;
    let count = member_count::of_change(step, op.thread, &head, was_admin || promoted.is_some())?;
    let body = ParticipantRemoved { by: op.actor.clone(), user: op.user.clone(), promoted, count, is_deletion: false };
    record(step, op.thread, (seq, rev), &op.user, Word::Left, ThreadEventBody::ParticipantRemoved(body));
    save(step, op.thread, &head, count)?;
    if head.members == 0 && !head.channel {
        threads::desert(step, op.thread)?;
    }
    done(seq)
}

pub(super) fn record(
    step: &mut Step<'_>,
    thread: ThreadId,
    (seq, rev): (Seq, Rev),
    user: &UserId,
    word: Word,
    body: ThreadEventBody,
) {
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
    outbox::post(step, thread, seq, user, word);
    step.emit(thread, rev, Some(seq), step.now, body);
}

/// Stores the head. A quiet change does not move the channel in its members' lists.
fn save(step: &mut Step<'_>, thread: ThreadId, head: &HeadRow, count: Option<MemberCount>) -> Result<(), Stop> {
    step.put(&HeadKey { thread }, head);
    if count.is_some_and(|count| count.is_quiet) {
        return Ok(());
    }
    let key = ThreadKey { thread };
    let mut row = rows::expect(&step.rows, &key)?;
    row.updated_at = step.now;
    step.put(&key, &row);
    Ok(())
}
