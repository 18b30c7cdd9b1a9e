//! Legal holds on all one-to-one threads of a user.
//!
//! An admin places a hold on Ann. Her shard stores it and changes her member snapshot, and the response waits until all of her
//! threads have the snapshot. Each one-to-one thread among them records her as a held member, and then behaves as if it had a hold
//! itself. When Ben later creates a thread with her, it receives the snapshot as she joins. Until then, that thread cannot know
//! whether it is held, so it preserves versions and erases nothing.
//!
//! Owns: the hold at the user's shard, its copy at a thread's shard, and the threads of a held user who was deleted.
//! Must not know: who is a server admin, or what a hold preserves; see [`super::preserved`].
//! Invariants: a thread's own hold and those of its members are independent, and erasure resumes after the last one ends. Deleting
//! the user does not end the hold.

use super::retention;
use super::rows::held_members::HeldMembersKey;
use super::rows::retained_thread::RetainedThreadKey;
use super::rows::user_hold::UserHoldKey;
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::rows::key::{KeyRange, KeyWriter};
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::member_snapshot::{self, Change};
use crate::threads::membership;
use crate::threads::rows::former_thread::FormerThreadKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member_snapshot_due::MemberSnapshotDueKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::thread_policy;
use crate::users::deletion;
use crate::users::rows::user::UserKey;
use bytes::Bytes;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::ThreadKind;
use messenger_proto::retention::{HOLD_REASON_MAX, LegalHold};
use messenger_proto::user_holds::{
    HeldPair, HeldPairs, HeldPairsQuery, HeldUser, SetUserHold, UserHolds, UserHoldsQuery,
};
use std::ops::ControlFlow;

/// The maximum number of threads that one query examines.
const EXAMINED_MAX: usize = 2_000;

/// Whether a user's one-to-one threads are under a legal hold. Call it at the user's shard.
pub(crate) fn is_user_held(tables: &dyn Tables, user: &UserId) -> Result<bool, TableError> {
    Ok(rows::get(tables, &UserHoldKey { user: user.clone() })?.is_some())
}

impl Rule for SetUserHold {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let user = &self.user;
        if self.reason.as_ref().is_some_and(|reason| reason.len() > HOLD_REASON_MAX) {
            return refuse_field("reason", "is too long");
        }
        let key = UserHoldKey { user: user.clone() };
        let (before, is_deleted) = (step.get(&key)?, deletion::is_deleted(&step.rows, user)?);
        let changes = before.is_some() != self.held;
        if self.held {
            if changes && (is_deleted || !is_known(step, user)?) {
                return refuse(ErrorCode::NotFound, "the user does not exist or was deleted");
            }
            let (by, at) = before.map_or_else(|| (self.actor.clone(), step.now), |hold| (hold.by, hold.at));
            step.put(&key, &LegalHold { by, at, reason: self.reason.clone() });
        } else if changes {
            step.delete(&key);
            if is_deleted {
                // The job deletes the retained threads after they have received the release.
                deletion::leave_work(step, user, command.id)?;
            }
        }
        let barrier = if changes {
            member_snapshot::changed(step, user, Change::Hold)?
        } else {
            member_snapshot::outstanding(step, user)?
        };
        Ok(Outcome::done(barrier))
    }
}

/// Whether a user has an account, a profile, a device or a thread. A hold on a mistyped id would preserve nothing.
fn is_known(step: &Step<'_>, user: &UserId) -> Result<bool, TableError> {
    Ok(step.get(&UserKey { user: user.clone() })?.is_some()
        || step.get(&rows::account::AccountKey { user: user.clone() })?.is_some()
        || (user.tenant_name().is_some() && crate::users::profiles::of(&step.rows, user)?.is_some()))
}

/// The rows of [`retain`].
pub(crate) fn retained_range(user: &UserId) -> KeyRange {
    KeyWriter::of::<RetainedThreadKey>().slotted_user(user).range()
}

/// Keeps a thread that is removed from a deleted user's index, if the user is held or the thread may have yet to receive a release.
pub(crate) fn retain(step: &mut Step<'_>, user: &UserId, thread: ThreadId) -> Result<(), TableError> {
    if step.has(Feature::UserHolds)
        && (is_user_held(&step.rows, user)? || step.get(&MemberSnapshotDueKey { user: user.clone() })?.is_some())
    {
        step.put(&RetainedThreadKey { user: user.clone(), thread }, &Nothing {});
    }
    Ok(())
}

/// Up to `limit` of a deleted user's retained threads, in order of id.
pub(crate) fn retained(
    tables: &dyn Tables,
    user: &UserId,
    after: Option<ThreadId>,
    limit: usize,
) -> Result<Vec<ThreadId>, TableError> {
    let mut range = retained_range(user);
    if let Some(thread) = after {
        range = range.after(&RetainedThreadKey { user: user.clone(), thread });
    }
    let found = rows::collect::<RetainedThreadKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, _)| key.thread).collect())
}

/// Up to `limit` of the threads that a held user has left, which include the user's deleted one-to-one threads. Without a hold, it
/// returns none: a deleted thread's job queries for the release.
pub(crate) fn former_if_held(tables: &dyn Tables, user: &UserId, limit: usize) -> Result<Vec<ThreadId>, TableError> {
    if !is_user_held(tables, user)? {
        return Ok(Vec::new());
    }
    let range = KeyWriter::of::<FormerThreadKey>().slotted_user(user).range();
    let found = rows::collect::<FormerThreadKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, _)| key.thread).collect())
}

fn is_pair(tables: &dyn Tables, thread: ThreadId) -> Result<bool, TableError> {
    // The head is usually cached, and rules out most groups.
    let is_small = rows::get(tables, &HeadKey { thread })?.is_some_and(|head| !head.channel && head.members <= 2);
    Ok(is_small && rows::expect(tables, &ThreadKey { thread })?.kind == ThreadKind::OneToOne)
}

/// Whether a thread is held, or is a one-to-one thread that has yet to receive a member's snapshot, which may report a hold.
pub(crate) fn may_be_held(step: &Step<'_>, thread: ThreadId) -> Result<bool, TableError> {
    Ok(thread_policy::is_held(&step.rows, thread)?
        || (step.has(Feature::UserHolds)
            && is_pair(&step.rows, thread)?
            && !outbox::arriving(&step.rows, thread)?.is_empty()))
}

/// Applies the hold in a member's snapshot to a thread.
pub(crate) fn update_member(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    is_held: bool,
    command: CommandId,
) -> Result<(), Stop> {
    if !(is_held || step.has(Feature::UserHolds)) || !is_pair(&step.rows, thread)? {
        return Ok(());
    }
    let key = HeldMembersKey { thread };
    let mut row = step.get(&key)?.unwrap_or_default();
    if row.users.contains(user) == is_held {
        return Ok(());
    }
    row.users.retain(|held| held != user);
    row.users.extend(is_held.then(|| user.clone()));
    if row.users.is_empty() {
        step.delete(&key);
        return resume_erasure(step, thread, command);
    }
    step.put(&key, &row);
    Ok(())
}

/// Resumes erasure in a one-to-one thread for which [`may_be_held`] may just have become false.
pub(crate) fn resume_erasure(step: &mut Step<'_>, thread: ThreadId, command: CommandId) -> Result<(), Stop> {
    if !step.has(Feature::UserHolds) || !is_pair(&step.rows, thread)? || may_be_held(step, thread)? {
        return Ok(());
    }
    match retention::resume(step, thread, command) {
        // The thread already has the maximum number of these jobs. A refusal would block the snapshots of other threads.
        Err(Stop::Refused(_)) => Ok(()),
        resumed => resumed,
    }
}

impl Lookup for UserHoldsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserHolds, Stop> {
        let mut range = KeyWriter::of::<UserHoldKey>().range();
        if let Some(user) = self.after.clone() {
            range = range.after(&UserHoldKey { user });
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let (mut answer, mut examined) = (UserHolds { users: Vec::new(), next: None }, 0);
        rows::scan::<UserHoldKey>(tables, &range, Direction::Forward, |UserHoldKey { user }, row| {
            if self.viewer.as_ref().is_none_or(|viewer| viewer.shares_tenant(&user)) {
                if answer.users.len() == limit {
                    answer.next = answer.users.last().map(|last| last.user.clone());
                    return Ok(ControlFlow::Break(()));
                }
                let hold = rows::decode::<UserHoldKey>(Bytes::copy_from_slice(row))?;
                answer.users.push(HeldUser { user: user.clone(), hold });
            }
            examined += 1;
            if examined == retention::HOLDS_EXAMINED_MAX {
                answer.next = Some(user);
                return Ok(ControlFlow::Break(()));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(answer)
    }
}

impl Lookup for HeldPairsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<HeldPairs, Stop> {
        let mut range = KeyWriter::of::<HeldMembersKey>().range();
        if let Some(thread) = self.after {
            range = range.after(&HeldMembersKey { thread });
        }
        let examined = rows::collect::<HeldMembersKey>(tables, &range, Direction::Forward, EXAMINED_MAX)?;
        let mut next = examined.last().filter(|_| examined.len() == EXAMINED_MAX).map(|(key, _)| key.thread);
        let mut threads: Vec<HeldPair> = Vec::new();
        for (HeldMembersKey { thread }, _) in examined.into_iter().filter(|(_, row)| row.users.contains(&self.user)) {
            if threads.len() == self.limit.clamp(1, PAGE_MAX) as usize {
                next = threads.last().map(|last| last.thread);
                break;
            }
            threads.push(HeldPair {
                thread,
                participants: membership::members(tables, thread)?.into_iter().map(|(user, _)| user).collect(),
                is_readable: rows::expect(tables, &HeadKey { thread })?.readable,
                created_at: rows::expect(tables, &ThreadKey { thread })?.created_at,
            });
        }
        Ok(HeldPairs { threads, next })
    }
}
