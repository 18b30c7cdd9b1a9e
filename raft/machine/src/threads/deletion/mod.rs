//! Deletion of threads.
//!
//! An admin deletes a group. The command marks the head, so the [gate](crate::tenants::gate) hides the thread at once, and removes
//! the members, so their devices drop it. For a day, a restore adds them again with their roles and their earlier stays. After that,
//! a job [erases](erasure) the content, unless a legal hold applies.
//!
//! Owns: who may delete and restore a thread, the order of those steps, and the reuse of an erased thread's id.
//! Must not know: who is a server admin. The command states it.
//! Invariants: a user's restore is possible exactly until the first batch of the erasure. A deleted thread that is not erased always has a
//! pending job. The head is never deleted, so the numbers of events do not repeat when the id is used again.

mod erasure;
mod members;
pub(crate) mod rebuild;

pub use erasure::places_of_thread;

use super::rows::deleted_thread::DeletedThreadKey;
use super::rows::head::{Deletion, HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow};
use super::rows::thread::{ThreadKey, ThreadRow};
use super::view::View;
use super::{creation, membership, set_by, thread_policy};
use crate::channels::{self, directory};
use crate::cluster::confirmation;
use crate::engine::apply::Outcome;
use crate::engine::rows::held_members::{HeldMembersKey, HeldMembersRow};
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, Tables};
use crate::engine::{jobs, outbox};
use crate::integrations::webhooks::events::of_lifecycle;
use crate::moderation::user_holds;
use bytes::Bytes;
use messenger_proto::command::{AddParticipants, Command, CreateThread, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, Rev, ThreadId, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::{Role, ThreadKind};
use messenger_proto::retention::RetentionProgress;
use messenger_proto::thread_deletion::{
    ContinueThreadDeletion, DeleteThread, DeletedThread, DeletedThreads, DeletedThreadsQuery, RESTORABLE_MS,
    RestoreThread, THREAD_DELETION, ThreadDeletionQuery, ThreadDeletionState, UserHoldQuery, UserHoldState,
};
use messenger_proto::webhook::EventType;
use std::ops::ControlFlow;
use std::sync::Arc;

/// The interval at which the job checks whether a legal hold has ended.
const HELD_INTERVAL_MS: u64 = 60 * 60 * 1_000;
/// The interval at which the job checks whether cold history allows its next batch.
const PACED_INTERVAL_MS: u64 = 1_000;
/// The number of deleted threads that one query examines in a shard.
const EXAMINED_MAX: usize = 2_000;

fn missing<R>() -> Result<R, Stop> {
    refuse(ErrorCode::NotFound, "there is no such thread")
}

fn may_restore(deletion: &Deletion, actor: &UserId, as_server_admin: bool) -> bool {
    as_server_admin || actor.is_backend() || deletion.by == *actor
}

fn schedule(step: &mut Step<'_>, thread: ThreadId, due: Millis, command: CommandId) -> Result<(), Stop> {
    jobs::add(step, NewJob { kind: THREAD_DELETION, subject: thread.into(), due, payload: Bytes::new() }, command)
}

fn set_deletion(step: &mut Step<'_>, thread: ThreadId, deletion: Option<Deletion>) -> Result<(), Stop> {
    let head = step.head(thread)?;
    step.put(&HeadKey { thread }, &HeadRow { deletion: deletion.map(Arc::new), ..head });
    Ok(())
}

/// The revision of the first removal or return. Webhooks do not receive that event, so their own event takes its number.
fn next_rev(step: &Step<'_>, thread: ThreadId) -> Result<Rev, Stop> {
    Ok(Rev(step.head(thread)?.rev.0.saturating_add(1)))
}

/// Replies once the members' shards have received the changes so far.
fn when_indexed(step: &Step<'_>, thread: ThreadId) -> Result<Outcome, Stop> {
    Ok(Outcome::done(Some(outbox::barrier(thread, step.head(thread)?.seq, &[]))))
}

fn authorize(step: &Step<'_>, op: &DeleteThread, row: &ThreadRow) -> Result<(), Stop> {
    if op.as_server_admin || op.actor.is_backend() {
        return Ok(());
    }
    let detail = if membership::present(step, op.thread, &op.actor)?.role != Role::Admin {
        "only admins may delete a thread"
    } else if row.external_id.is_some() {
        "only the application's backend may delete a thread that it created"
    } else if row.channel.is_some_and(|channel| channel.is_default) {
        "only server admins may delete a default channel"
    } else {
        return Ok(());
    };
    refuse(ErrorCode::Forbidden, detail)
}

impl Rule for DeleteThread {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let thread = self.thread;
        let erase_at = if self.erases_now { step.now } else { Millis(step.now.0.saturating_add(RESTORABLE_MS)) };
        match step.head(thread)?.deletion {
            Some(deletion) if !may_restore(&deletion, &self.actor, self.as_server_admin) => return missing(),
            Some(deletion) if erase_at < deletion.erase_at => {
                set_deletion(step, thread, Some(Deletion { erase_at, ..Arc::unwrap_or_clone(deletion) }))?;
                schedule(step, thread, erase_at, command.id)?;
            }
            Some(_) => {}
            None => {
                let row = rows::expect(&step.rows, &ThreadKey { thread })?;
                authorize(step, self, &row)?;
                let (by, at) = (self.actor.clone(), step.now);
                let deletion = Deletion { by, at, erase_at, blanked_to: None, is_erased: false, is_rebuilding: false };
                set_deletion(step, thread, Some(deletion))?;
                step.put(&DeletedThreadKey { thread }, &Nothing {});
                directory::remove_default(step, thread, &row);
                let sequence = next_rev(step, thread)?;
                of_lifecycle(step, EventType::ThreadDeleted, (thread, sequence), &self.actor, command.id)?;
                let due = if members::remove(step, thread, &self.actor)? { at } else { erase_at };
                schedule(step, thread, due, command.id)?;
            }
        }
        when_indexed(step, thread)
    }
}

impl Rule for RestoreThread {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let thread = self.thread;
        match step.head(thread)?.deletion {
            // This is a repeat, or the thread was never deleted.
            None if self.as_server_admin => {}
            None => drop(membership::manager(step, thread, &self.actor)?),
            Some(deletion) if !may_restore(&deletion, &self.actor, self.as_server_admin) => return missing(),
            Some(deletion) if deletion.blanked_to.is_some() || deletion.is_rebuilding => {
                return refuse(ErrorCode::Conflict, "the thread cannot be restored, because its erasure has started");
            }
            Some(_) => {
                set_deletion(step, thread, None)?;
                step.delete(&DeletedThreadKey { thread });
                directory::insert(step, thread, &rows::expect(&step.rows, &ThreadKey { thread })?);
                let sequence = next_rev(step, thread)?;
                if members::restore(step, thread, Some(&self.actor))? {
                    schedule(step, thread, step.now, command.id)?;
                }
                of_lifecycle(step, EventType::ThreadRestored, (thread, sequence), &self.actor, command.id)?;
            }
        }
        when_indexed(step, thread)
    }
}

impl Rule for ContinueThreadDeletion {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (thread, head) = (self.thread, step.head(self.thread)?);
        let more = match head.deletion.map(Arc::unwrap_or_clone) {
            None => members::restore(step, thread, None)?,
            Some(deletion) if deletion.is_erased => false,
            Some(deletion) if head.members > 0 => members::remove(step, thread, &deletion.by).map(|_| true)?,
            Some(deletion) if step.now < deletion.erase_at => {
                schedule(step, thread, deletion.erase_at, command.id).map(|()| false)?
            }
            Some(deletion) => erase_unless_held(step, self, deletion, command.id)?,
        };
        let body = ReplyBody::RetentionProgress(RetentionProgress { more });
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}

/// Executes one batch of the erasure, and returns whether more follow.
fn erase_unless_held(
    step: &mut Step<'_>,
    op: &ContinueThreadDeletion,
    mut deletion: Deletion,
    command: CommandId,
) -> Result<bool, Stop> {
    confirmation::require_confirmed(step)?;
    let thread = op.thread;
    let (key, users) = (HeldMembersKey { thread }, op.held_members.clone());
    if !users.is_empty() {
        step.put(&key, &HeldMembersRow { users });
    } else if step.get(&key)?.is_some() {
        step.delete(&key);
        crate::moderation::preserved::schedule_erasure(step, thread, command)?;
        // The hold may have arrived after the caller's query, so the caller must repeat it before anything is erased.
        return Ok(true);
    }
    if user_holds::may_be_held(step, thread)? {
        schedule(step, thread, Millis(step.now.0.saturating_add(HELD_INTERVAL_MS)), command)?;
        return Ok(false);
    }
    step.delete(&DeletedThreadKey { thread });
    let more = match erasure::advance(step, thread, &mut deletion, command) {
        // Recalled blocks are being offloaded. A refusal would make the job back off for minutes after every few blocks.
        Err(Stop::Refused(refusal)) if refusal.code == ErrorCode::RateLimited => {
            schedule(step, thread, Millis(step.now.0.saturating_add(PACED_INTERVAL_MS)), command)?;
            false
        }
        advanced => advanced.map(|()| !deletion.is_erased)?,
    };
    set_deletion(step, thread, Some(deletion))?;
    Ok(more)
}

/// Creates a thread under the id of a deleted one of the same kind. Only ids that are derived from a pair or from the application's
/// own id can recur.
pub(super) fn reuse(step: &mut Step<'_>, op: &CreateThread, command: CommandId) -> Result<Outcome, Stop> {
    let (thread, mut head) = (op.thread, step.head(op.thread)?);
    let is_erased = head.deletion.take().is_some_and(|deletion| deletion.is_erased);
    if !is_erased || (op.managed.is_none() && op.kind != ThreadKind::OneToOne) {
        return refuse(ErrorCode::Conflict, "the thread was deleted; restore it, or wait until it has been erased");
    }
    let members = creation::first_members(op)?;
    let (sequence, cleared) = (head.rev, head.end());
    crate::tenants::adopt_thread(step, (thread, &mut head), &op.creator);
    thread_policy::created(step, (thread, &mut head), &op.creator, op.metadata.as_ref())?;
    step.put(&HeadKey { thread }, &head);
    let row = ThreadRow {
        title: op.title.clone(),
        description: op.description.clone(),
        titled: set_by(op.title.is_some(), &op.creator, head.seq),
        described: set_by(op.description.is_some(), &op.creator, head.seq),
        created_at: step.now,
        created_by: op.creator.clone(),
        updated_at: step.now,
        channel: op.channel,
        external_id: op.managed.as_ref().map(|managed| managed.external_id.clone()),
        ..rows::expect(&step.rows, &ThreadKey { thread })?
    };
    step.put(&ThreadKey { thread }, &row);
    directory::insert(step, thread, &row);
    channels::names::check_permit(step, thread, None, op.name_permit.as_deref())?;
    for (user, role) in members {
        let key = MemberKey { thread, user: user.clone() };
        // The earlier stays belong to the old thread.
        if let Some(former) = step.get(&key)? {
            step.put(&key, &MemberRow { spans: Vec::new(), ..former });
        }
        let (actor, users, requests) = (op.creator.clone(), vec![user.clone()], op.requests.clone());
        membership::enroll(step, &AddParticipants { thread, actor, users, requests, shares_history: false }, role)?;
        // A device keeps a deleted thread's messages for a restore. A cleared history makes it erase them.
        let mut member = rows::expect(&step.rows, &key)?;
        member.settings.get_or_insert_default().cleared = cleared;
        step.put(&key, &member);
    }
    of_lifecycle(step, EventType::ThreadCreated, (thread, sequence), &op.creator, command)?;
    let view = View::open(&step.rows, thread, &op.creator)?;
    Ok(super::answer(view.thread()?, true, view.head.seq, &[]))
}

impl Lookup for ThreadDeletionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ThreadDeletionState, Stop> {
        let thread = self.thread;
        let Some(head) = rows::get(tables, &HeadKey { thread })? else { return missing() };
        let is_pair = rows::expect(tables, &ThreadKey { thread })?.kind == ThreadKind::OneToOne;
        // The thread can be deleted and become due before the caller's next command, which must then name its held members.
        let pair = if is_pair { membership::members(tables, thread)? } else { Vec::new() };
        Ok(ThreadDeletionState {
            pair: pair.into_iter().map(|(user, _)| user).collect(),
            is_erased: head.deletion.is_some_and(|deletion| deletion.is_erased),
            is_held: thread_policy::is_held(tables, thread)?,
        })
    }
}

impl Lookup for UserHoldQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserHoldState, Stop> {
        Ok(UserHoldState { is_held: user_holds::is_user_held(tables, &self.user)? })
    }
}

impl Lookup for DeletedThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<DeletedThreads, Stop> {
        let mut range = KeyWriter::of::<DeletedThreadKey>().range();
        if let Some(thread) = self.after {
            range = range.after(&DeletedThreadKey { thread });
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let mut answer = DeletedThreads { threads: Vec::new(), stopped_at: None };
        let (mut examined, mut last) = (0, None);
        rows::scan::<DeletedThreadKey>(tables, &range, Direction::Forward, |DeletedThreadKey { thread }, _| {
            if answer.threads.len() == limit || examined == EXAMINED_MAX {
                answer.stopped_at = last;
                return Ok(ControlFlow::Break(()));
            }
            (examined, last) = (examined + 1, Some(thread));
            let head = rows::expect(tables, &HeadKey { thread })?;
            if let Some(deletion) = head.deletion.filter(|_| self.viewer.is_in(head.tenant.as_ref()))
                && may_restore(&deletion, &self.viewer, self.as_server_admin)
            {
                let ThreadRow { kind, title, .. } = rows::expect(tables, &ThreadKey { thread })?;
                let Deletion { by, at, erase_at, .. } = Arc::unwrap_or_clone(deletion);
                answer.threads.push(DeletedThread { thread, kind, title, by, at, erase_at });
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(answer)
    }
}
