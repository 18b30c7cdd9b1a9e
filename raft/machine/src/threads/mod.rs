//! Titles, descriptions and pictures of threads.
//!
//! Owns: the title, the description and the picture of groups and channels.
//! Must not know: how a thread is created.
//! Invariants: an update that changes nothing has no event.

pub(crate) mod activity_reports;
pub(crate) mod arrival;
pub(crate) mod bans;
pub(crate) mod begun;
pub(crate) mod changed_threads;
mod creation;
pub(crate) mod deletion;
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

use super::channels::{self, directory};
use crate::engine;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::rows::dedupe::{Reference, ThreadRef};
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::files::named_assets;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::thread::{SetBy, ThreadKey, ThreadRow};
use crate::threads::view::View;
use crate::users::blocks;
use messenger_proto::channel::{ChannelSettings, UpdateChannel};
use messenger_proto::command::{Command, Reply, ReplyBody, ThreadReply};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::limits::{DESCRIPTION_MAX, PICTURE_MAX, TITLE_MAX};
use messenger_proto::model::{TextChange, Thread};
use messenger_proto::thread_update::{UpdateThread, Updated};

/// The author of a text, if it was set.
fn set_by(is_set: bool, by: &UserId, at: Seq) -> Option<SetBy> {
    is_set.then(|| SetBy { by: by.clone(), at })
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
    step.put(&EventKey { thread, seq }, &EventRow { rev, at: step.now, body: body.clone(), previous: None });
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
