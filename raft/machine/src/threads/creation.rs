//! Creation of threads.
//!
//! Owns: creation, which is idempotent by the thread's id.
//! Must not know: how ids are derived.
//! Invariants: one id has one thread; a thread starts with up to [`THREAD_MEMBERS_MAX`] members; its first event is its creation.

use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow, Span};
use super::rows::thread::{ThreadKey, ThreadRow};
use super::view::View;
use super::{TITLE_REQUIRED, answer, bounded, deletion, inbox, is_blank, membership_log, replay, set_by};
use crate::channels::{self, directory, roster};
use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::outbox::{self, Word};
use crate::engine::rows::dedupe::Reference;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::Direction;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::users::blocks;
use crate::{engine, tenants};
use messenger_proto::command::{Command, CreateThread};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Created, ThreadEventBody};
use messenger_proto::ids::{CommandId, Seq, UserId};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_proto::model::{Role, ThreadKind};
use std::collections::BTreeSet;

/// The number of the creation of a thread that is made now; those there are have none that is higher.
fn created(step: &Step<'_>) -> Seq {
    Seq(step.shard.ahead).next()
}

impl Rule for CreateThread {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        create(step, self, command.id)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Thread(thread) => replay(step, &thread, &self.creator, &[]),
            _ => reused(),
        }
    }
}

/// Makes a thread, or answers with the one there is.
fn create(step: &mut Step<'_>, op: &CreateThread, command: CommandId) -> Result<Outcome, Stop> {
    access::check_creator(step, op)?;
    if let Some(row) = step.get(&ThreadKey { thread: op.thread })? {
        return existing(step, op, &row, command);
    }
    let first = first_members(op)?;
    let members = u32::try_from(first.len()).unwrap_or(u32::MAX);
    let mut head =
        HeadRow { seq: Seq(step.shard.ahead), members, readable: op.encryption.is_readable(), ..HeadRow::default() };
    head.channel = op.channel.is_some();
    tenants::adopt_thread(step, (op.thread, &mut head), &op.creator);
    let (seq, rev) = head.next_event()?;
    head.changes_hidden_from = Some(seq);
    let set = |text: &Option<String>| set_by(text.is_some(), &op.creator, seq);
    let row = ThreadRow {
        kind: op.kind,
        title: op.title.clone(),
        description: op.description.clone(),
        created_at: step.now,
        created_by: op.creator.clone(),
        updated_at: step.now,
        pins: Vec::new(),
        titled: set(&op.title),
        described: set(&op.description),
        picture: None,
        pictured: None,
        channel: op.channel,
        vacant_after: None,
        external_id: op.managed.as_ref().map(|managed| managed.external_id.clone()),
    };
    let mut participants = Vec::new();
    for (user, role) in first {
        tenants::check_member(&head, user)?;
        let span = Span { joined_seq: seq, joined_rev: rev, joined_at: step.now, end: None };
        let settings = inbox::of_newcomer(&op.requests, user);
        let word = Word::Joined { requested: settings.is_some() };
        let row = MemberRow {
            role,
            spans: vec![span],
            look_up_to: access::ALL_TOKENS,
            settings,
            sees_history: head.channel,
            has_history: false,
        };
        step.put(&MemberKey { thread: op.thread, user: user.clone() }, &row);
        roster::insert(step, op.thread, user, &row);
        if head.channel {
            participants.extend(roster::participant(&step.rows, op.thread, user, &row)?);
        }
        outbox::post(step, op.thread, seq, user, word);
    }
    step.put(&ThreadKey { thread: op.thread }, &row);
    crate::threads::thread_policy::created(step, (op.thread, &mut head), &op.creator, op.metadata.as_ref())?;
    if let Some(entry) = &op.membership {
        membership_log::append(step, op.thread, entry, Role::Admin)?;
    }
    step.put(&HeadKey { thread: op.thread }, &head);
    directory::insert(step, op.thread, &row);
    channels::names::check_permit(step, op.thread, None, op.name_permit.as_deref())?;
    if head.readable {
        step.put(&engine::rows::readable_thread::ReadableThreadKey { thread: op.thread }, &engine::rows::Nothing {});
    }
    let mut thread = View::open(&step.rows, op.thread, &op.creator)?.thread()?;
    if head.channel {
        // All first members receive this one event, and each must be among its participants.
        thread.participants = participants;
    }
    let body = ThreadEventBody::Created(Created { thread: thread.clone() });
    step.put(&EventKey { thread: op.thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
    step.emit(op.thread, rev, Some(seq), step.now, body);
    Ok(answer(thread, true, created(step), &[]))
}

/// Validates a creation, and returns the first members with their roles.
pub(super) fn first_members(op: &CreateThread) -> Result<Vec<(&UserId, Role)>, Stop> {
    let others: BTreeSet<&UserId> = op.others.iter().filter(|user| **user != op.creator).collect();
    let admins = op.managed.as_ref().map_or(std::slice::from_ref(&op.creator), |managed| &managed.admins);
    let has_admins = op.kind != ThreadKind::OneToOne;
    let members = others.into_iter().chain(op.managed.is_none().then_some(&op.creator));
    let with_role = |user| (user, if has_admins && admins.contains(user) { Role::Admin } else { Role::Member });
    let members: Vec<(&UserId, Role)> = members.map(with_role).collect();
    validate(op, members.len())?;
    Ok(members)
}

/// A pair's thread is shared by both who make it. A group's id is that of one key, so this is a repeat of what made it, or a key
/// that was used so long ago that nothing else remembers it.
fn existing(step: &mut Step<'_>, op: &CreateThread, row: &ThreadRow, command: CommandId) -> Result<Outcome, Stop> {
    let head = step.head(op.thread)?;
    if op.managed.is_some() {
        // The id is derived from the tenant, and any of its backend keys may repeat the request.
        if row.kind != op.kind || head.readable != op.encryption.is_readable() {
            return refuse(ErrorCode::Conflict, "a thread with this id has another type or encryption");
        }
    } else if row.kind != op.kind || (op.kind != ThreadKind::OneToOne && row.created_by != op.creator) {
        return refuse(ErrorCode::Conflict, "the thread id is taken");
    }
    if head.deletion.is_some() {
        return deletion::reuse(step, op, command);
    }
    if op.managed.is_some() {
        return Ok(answer(View::open(&step.rows, op.thread, &op.creator)?.thread()?, false, head.seq, &[]));
    }
    if op.kind != ThreadKind::OneToOne && !made(step, op)? {
        return refuse(ErrorCode::IdempotencyKeyReused, "the idempotency key was used for a different group");
    }
    blocks::hidden::show(step, op.thread, &op.creator, Some(std::slice::from_ref(&op.creator)))?;
    inbox::turn_to(step, op.thread, &op.creator)?;
    let thread = View::open(&step.rows, op.thread, &op.creator)?.thread()?;
    Ok(answer(thread, op.kind != ThreadKind::OneToOne, created(step), &[]))
}

/// Whether this is what made the group, whatever has become of it since.
fn made(step: &Step<'_>, op: &CreateThread) -> Result<bool, Stop> {
    let events = KeyWriter::of::<EventKey>().thread(op.thread).range();
    let first = engine::rows::collect::<EventKey>(&step.rows, &events, Direction::Forward, 1)?.pop();
    let Some((_, EventRow { body: ThreadEventBody::Created(Created { thread }), .. })) = first else {
        return Ok(false);
    };
    let members: BTreeSet<&UserId> = thread.participants.iter().map(|participant| &participant.user).collect();
    let asked: BTreeSet<&UserId> = op.others.iter().chain([&op.creator]).collect();
    let has_same_texts = thread.title == op.title && thread.description == op.description;
    let has_same_settings = thread.channel.map(|channel| channel.settings) == op.channel;
    Ok(members == asked && has_same_texts && has_same_settings && thread.encryption == op.encryption)
}

fn validate(op: &CreateThread, members: usize) -> Result<(), Stop> {
    let is_channel = op.kind == ThreadKind::Channel;
    if is_channel != op.channel.is_some() || (is_channel && !op.encryption.is_readable()) {
        return refuse(
            ErrorCode::InvalidRequest,
            "a channel must be server-readable, and only a channel has a visibility",
        );
    }
    if is_channel && is_blank(op.title.as_deref()) {
        return refuse_field("title", TITLE_REQUIRED);
    }
    if op.kind == ThreadKind::OneToOne && members != 2 {
        return refuse(ErrorCode::InvalidRequest, "a 1_TO_1 thread must have exactly two participants");
    }
    if members > THREAD_MEMBERS_MAX {
        return refuse(ErrorCode::InvalidRequest, "a thread can have at most 250 participants");
    }
    bounded(op.title.as_deref(), op.description.as_deref())
}
