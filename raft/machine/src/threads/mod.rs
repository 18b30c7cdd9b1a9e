//! Creation of threads, and their titles, descriptions and pictures.
//!
//! Owns: creation, which is idempotent by the thread's id; the title, the description and the picture of groups.
//! Must not know: how ids are derived.
//! Invariants: one id has one thread; a thread has at most [`THREAD_MEMBERS_MAX`] members; its first event is its
//! creation. A change that changes nothing is no event.

pub(crate) mod activity_reports;
pub(crate) mod arrival;
pub(crate) mod bans;
pub(crate) mod begun;
pub(crate) mod changed_threads;
pub(crate) mod dormancy;
pub(crate) mod dormant_copies;
pub(crate) mod dormant_index;
pub(crate) mod group_admin;
pub(crate) mod inbox;
pub(crate) mod index;
pub(crate) mod invites;
pub(crate) mod list;
pub(crate) mod member_snapshot;
pub(crate) mod membership;
pub(crate) mod membership_log;
pub(crate) mod memo;
pub(crate) mod recent;
pub(crate) mod rows;
pub(crate) mod succession;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod thread_limits;
pub(crate) mod thread_policy;
pub(crate) mod view;

use super::channels::{self, directory, roster};
use crate::devices::access;
use crate::engine;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::outbox::Word;
use crate::engine::rows::dedupe::{Reference, ThreadRef};
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::Direction;
use crate::files::named_assets;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::{MemberKey, MemberRow, Span};
use crate::threads::rows::thread::{SetBy, ThreadKey, ThreadRow};
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::channel::{ChannelSettings, UpdateChannel};
use messenger_proto::command::{Command, CreateThread, Reply, ReplyBody, ThreadReply};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Created, Event, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::limits::{DESCRIPTION_MAX, PICTURE_MAX, THREAD_MEMBERS_MAX, TITLE_MAX};
use messenger_proto::model::{Role, TextChange, Thread, ThreadKind};
use messenger_proto::thread_update::{UpdateThread, Updated};
use std::collections::BTreeSet;

/// The number of the creation of a thread that is made now; those there are have none that is higher.
fn created(step: &Step<'_>) -> Seq {
    Seq(step.shard.ahead).next()
}

impl Rule for CreateThread {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        create(step, self)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Thread(thread) => replay(step, &thread, &self.creator, &[]),
            _ => reused(),
        }
    }
}

/// Makes a thread, or answers with the one there is.
fn create(step: &mut Step<'_>, op: &CreateThread) -> Result<Outcome, Stop> {
    access::check_creator(step, op)?;
    if let Some(row) = step.get(&ThreadKey { thread: op.thread })? {
        return existing(step, op, &row);
    }
    let others: BTreeSet<&UserId> = op.others.iter().filter(|user| **user != op.creator).collect();
    validate(op, others.len())?;
    let members = u32::try_from(others.len() + 1).unwrap_or(u32::MAX);
    let mut head =
        HeadRow { seq: Seq(step.shard.ahead), members, readable: op.encryption.is_readable(), ..HeadRow::default() };
    head.channel = op.channel.is_some();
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
    };
    let mut participants = Vec::new();
    for user in others.into_iter().chain([&op.creator]) {
        let role = if op.kind != ThreadKind::OneToOne && *user == op.creator { Role::Admin } else { Role::Member };
        let span = Span { joined_seq: seq, joined_rev: rev, joined_at: step.now, end: None };
        let settings = inbox::of_newcomer(&op.requests, user);
        let word = Word::Joined { requested: settings.is_some() };
        let row =
            MemberRow { role, spans: vec![span], look_up_to: access::ALL_TOKENS, settings, sees_history: head.channel };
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
    step.put(&EventKey { thread: op.thread, seq }, &EventRow { rev, at: step.now, body: body.clone() });
    step.emit(op.thread, rev, Some(seq), step.now, body);
    Ok(answer(thread, true, created(step), &[]))
}

/// A pair's thread is shared by both who make it. A group's id is that of one key, so this is a repeat of what made it, or a key
/// that was used so long ago that nothing else remembers it.
fn existing(step: &mut Step<'_>, op: &CreateThread, row: &ThreadRow) -> Result<Outcome, Stop> {
    if row.kind != op.kind || (op.kind != ThreadKind::OneToOne && row.created_by != op.creator) {
        return refuse(ErrorCode::Conflict, "the thread id is taken");
    }
    if op.kind != ThreadKind::OneToOne && !made(step, op)? {
        return refuse(ErrorCode::IdempotencyKeyReused, "the idempotency key was used for a different group");
    }
    blocks::hidden::show(step, op.thread, &op.creator, Some(std::slice::from_ref(&op.creator)))?;
    inbox::turn_to(step, op.thread, &op.creator)?;
    let thread = View::open(&step.rows, op.thread, &op.creator)?.thread()?;
    Ok(answer(thread, op.kind != ThreadKind::OneToOne, created(step), &[]))
}

/// The author of a text, if it was set.
fn set_by(is_set: bool, by: &UserId, at: Seq) -> Option<SetBy> {
    is_set.then(|| SetBy { by: by.clone(), at })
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

impl Rule for UpdateThread {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Some(if_match) = &self.if_match else { return update(step, self) };
        let before = View::open(&step.rows, self.thread, &self.actor)?.thread()?;
        // Every other error takes precedence. A refusal discards the update.
        let outcome = update(step, self)?;
        if_match.check(&[messenger_proto::precondition::of_thread(&before)])?;
        Ok(outcome)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Thread(thread) => replay(step, &thread, &self.actor, &[]),
            _ => reused(),
        }
    }
}

/// Changes what a group is called, and its picture.
fn update(step: &mut Step<'_>, op: &UpdateThread) -> Result<Outcome, Stop> {
    if crate::threads::thread_policy::update_metadata(step, op)? {
        return crate::threads::group_admin::answer(step, op.thread, &op.actor);
    }
    let (head, actor) = membership::group(step, op.thread, &op.actor)?;
    crate::threads::thread_policy::permits(
        step,
        op.thread,
        &actor,
        crate::threads::thread_policy::Action::EditDetails,
    )?;
    channels::check_open(&step.rows, op.thread, &head)?;
    bounded(new_text(op.title.as_ref()), new_text(op.description.as_ref()))?;
    if new_text(op.picture.as_ref()).is_some_and(|url| url.len() > PICTURE_MAX) {
        return refuse_field("picture", "is too long");
    }
    let (title, description, picture) = (op.title.clone(), op.description.clone(), op.picture.clone());
    let public_title = channels::names::public_title(&step.rows, op.thread)?;
    change(
        step,
        op.thread,
        head,
        Updated { by: op.actor.clone(), title, description, picture, channel: None, policy: None },
    )?;
    channels::names::check_permit(step, op.thread, public_title.as_deref(), op.name_permit.as_deref())?;
    let thread = View::open(&step.rows, op.thread, &op.actor)?.thread()?;
    // No user's index changes, so there is nothing to wait for.
    Ok(answer(thread, false, Seq(0), &[]))
}

/// Changes a channel's settings, and its title and description if the command has them.
pub(crate) fn change_channel(step: &mut Step<'_>, op: &UpdateChannel, settings: ChannelSettings) -> Result<(), Stop> {
    let (title, description) = (op.change.title.clone(), op.change.description.clone());
    bounded(new_text(title.as_ref()), new_text(description.as_ref()))?;
    let head = step.head(op.thread)?;
    change(
        step,
        op.thread,
        head,
        Updated { by: op.actor.clone(), title, description, picture: None, channel: Some(settings), policy: None },
    )
}

/// Changes what differs from what is there, and tells of that.
fn change(
    step: &mut Step<'_>,
    thread: ThreadId,
    mut head: HeadRow,
    Updated { by, title, description, picture, channel, .. }: Updated,
) -> Result<(), Stop> {
    let key = ThreadKey { thread };
    let mut row = engine::rows::expect(&step.rows, &key)?;
    let title = title.filter(|title| title.to != row.title);
    let description = description.filter(|description| description.to != row.description);
    let picture = picture.filter(|picture| picture.to != row.picture);
    let is_renamed = title.is_some() || description.is_some();
    let channel = channel.filter(|channel| Some(*channel) != row.channel);
    if head.channel && title.as_ref().is_some_and(|title| is_blank(title.to.as_deref())) {
        return refuse_field("title", TITLE_REQUIRED);
    }
    if !is_renamed && channel.is_none() && picture.is_none() {
        return Ok(());
    }
    directory::remove(step, thread, &row);
    let mut hidden_from = Vec::new();
    if !head.channel {
        if is_renamed {
            blocks::titles::keep(step, &head, thread, &row, &by)?;
        }
        hidden_from = blocks::keeping_away(&step.rows, &head, thread, &by)?;
    }
    let (seq, rev) = head.next_event()?;
    row.titled = set_by(title.is_some(), &by, seq).or(row.titled);
    row.described = set_by(description.is_some(), &by, seq).or(row.described);
    row.pictured = set_by(picture.is_some(), &by, seq).or(row.pictured);
    row.title = title.as_ref().map_or(row.title, |title| title.to.clone());
    row.description = description.as_ref().map_or(row.description, |description| description.to.clone());
    if let Some(TextChange { to }) = &picture {
        named_assets::show(step, thread, row.picture.as_ref(), to.as_ref())?;
        row.picture.clone_from(to);
    }
    row.updated_at = step.now;
    row.channel = channel.or(row.channel);
    directory::insert(step, thread, &row);
    head.changes_hidden_from.get_or_insert(seq);
    step.put(&key, &row);
    step.put(&HeadKey { thread }, &head);
    let body = ThreadEventBody::Updated(Updated { by, title, description, picture, channel, policy: None });
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone() });
    let event = ThreadEvent::new(thread, rev, Some(seq), step.now, body);
    step.emit_event(Event::Thread(ThreadEvent { hidden_from, ..event }));
    Ok(())
}

/// Takes a thread's picture away if this user set it.
pub(crate) fn forget_picture(step: &mut Step<'_>, thread: ThreadId, by: &UserId) -> Result<(), Stop> {
    let row = engine::rows::expect(&step.rows, &ThreadKey { thread })?;
    if row.picture.is_none() || row.pictured.is_none_or(|set| set.by != *by) {
        return Ok(());
    }
    let picture = Some(TextChange { to: None });
    let head = step.head(thread)?;
    change(
        step,
        thread,
        head,
        Updated { by: by.clone(), title: None, description: None, picture, channel: None, policy: None },
    )
}

/// Lets the picture go of a group that nobody is in any more: nobody can join it, either.
pub(crate) fn desert(step: &mut Step<'_>, thread: ThreadId) -> Result<(), Stop> {
    let key = ThreadKey { thread };
    let row = engine::rows::expect(&step.rows, &key)?;
    if row.picture.is_some() {
        named_assets::show(step, thread, row.picture.as_ref(), None)?;
        step.put(&key, &ThreadRow { picture: None, ..row });
    }
    Ok(())
}

fn new_text(change: Option<&TextChange>) -> Option<&str> {
    change.and_then(|change| change.to.as_deref())
}

fn bounded(title: Option<&str>, description: Option<&str>) -> Result<(), Stop> {
    let long = |text: Option<&str>, max: usize| text.is_some_and(|text| text.len() > max);
    if long(title, TITLE_MAX) || long(description, DESCRIPTION_MAX) {
        return refuse(ErrorCode::InvalidRequest, "the title or the description is too long");
    }
    Ok(())
}

const TITLE_REQUIRED: &str = "must not be empty for a channel";

fn is_blank(title: Option<&str>) -> bool {
    title.is_none_or(|title| title.trim_ascii().is_empty())
}

fn validate(op: &CreateThread, others: usize) -> Result<(), Stop> {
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
    if op.kind == ThreadKind::OneToOne && others != 1 {
        return refuse(ErrorCode::InvalidRequest, "a 1_TO_1 thread must have exactly two participants");
    }
    if others + 1 > THREAD_MEMBERS_MAX {
        return refuse(ErrorCode::InvalidRequest, "a thread can have at most 250 participants");
    }
    bounded(op.title.as_deref(), op.description.as_deref())
}

/// An answer with a thread; it waits for the outbox rows up to `barrier`, of some users or of all (see [`outbox::barrier`]).
pub(crate) fn answer(thread: Thread, created: bool, barrier: Seq, users: &[UserId]) -> Outcome {
    let id: ThreadId = thread.id;
    let body = ReplyBody::Thread(ThreadReply { thread, created });
    Outcome {
        reply: Reply { replayed: false, body, barrier: Some(outbox::barrier(id, barrier, users)) },
        reference: Some(Reference::Thread(ThreadRef { thread: id, created, barrier })),
    }
}

/// The answer to a repeat of a command that made or changed a thread.
pub(crate) fn replay(step: &Step<'_>, row: &ThreadRef, actor: &UserId, awaited: &[UserId]) -> Result<Replay, Stop> {
    let thread = View::open(&step.rows, row.thread, actor)?.thread()?;
    let barrier = outbox::barrier(row.thread, row.barrier, awaited);
    Ok((ReplyBody::Thread(ThreadReply { thread, created: row.created }), Some(barrier)))
}
