//! Roles and rules of groups and channels.
//!
//! Owns: appointing and dismissing admins, and changing the rules.
//! Must not know: where the rules are enforced; see [`super::thread_policy`].
//! Invariants: the last admin cannot be dismissed. The write that takes away a member's right to add members also deletes that
//! member's invites.

use super::rows::member::MemberKey;
use super::rows::thread::ThreadKey;
use super::{invites, membership, succession, thread_policy};
use crate::channels::roster;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::Tables;
use crate::threads;
use crate::threads::view::View;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::model::{Participant, Role, ThreadKind};
use messenger_proto::thread_policy::{PolicyUpdate, Rules, SetRole, SetRules};

const ADMINS_ONLY: &str = "only admins of the thread may do this";

/// Rejects a command unless its actor is an admin of the group or channel.
pub(crate) fn require_admin(step: &Step<'_>, thread: ThreadId, actor: &UserId) -> Result<(), Stop> {
    let (_, member) = membership::group(step, thread, actor)?;
    if member.role == Role::Admin { Ok(()) } else { refuse(ErrorCode::Forbidden, ADMINS_ONLY) }
}

/// The role of a query's viewer in a group or channel.
pub(crate) fn role_of(tables: &dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<Role, Stop> {
    let role = View::open(tables, thread, viewer)?.member.role;
    if rows::expect(tables, &ThreadKey { thread })?.kind == ThreadKind::OneToOne {
        return refuse(ErrorCode::NotAGroup, "a 1_TO_1 thread has no admins or invites");
    }
    Ok(role)
}

/// Rejects a query unless its viewer is an admin of the group or channel.
pub(crate) fn require_admin_viewer(tables: &dyn Tables, thread: ThreadId, viewer: &UserId) -> Result<(), Stop> {
    if role_of(tables, thread, viewer)? == Role::Admin { Ok(()) } else { refuse(ErrorCode::Forbidden, ADMINS_ONLY) }
}

/// Replies with the thread as the actor sees it.
pub(crate) fn answer(step: &Step<'_>, thread: ThreadId, actor: &UserId) -> Result<Outcome, Stop> {
    Ok(threads::answer(View::open(&step.rows, thread, actor)?.thread()?, false, Seq(0), &[]))
}

fn replay(step: &Step<'_>, done: &Reference, actor: &UserId) -> Result<Replay, Stop> {
    match done {
        Reference::Thread(thread) => threads::replay(step, thread, actor, &[]),
        _ => reused(),
    }
}

/// Changes and announces the role of a current member, without checking the permissions of `by`.
pub(crate) fn change_role(
    step: &mut Step<'_>,
    thread: ThreadId,
    by: &UserId,
    user: &UserId,
    role: Role,
) -> Result<(), Stop> {
    let member = rows::expect(&step.rows, &MemberKey { thread, user: user.clone() })?;
    if let Some(before) = roster::participant(&step.rows, thread, user, &member)?.filter(|before| before.role != role) {
        membership::set_role(step, thread, user, role)?;
        thread_policy::announce(step, thread, by, PolicyUpdate::Role(Participant { role, ..before }))?;
    }
    Ok(())
}

impl Rule for SetRole {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Self { thread, ref actor, ref user, role } = *self;
        require_admin(step, thread, actor)?;
        let member = step.get(&MemberKey { thread, user: user.clone() })?;
        let Some((member, stay)) = member.as_ref().and_then(|member| Some((member, member.current()?))) else {
            return refuse(ErrorCode::NotFound, "the user is not a participant of the thread");
        };
        if member.role != role {
            // A backend can appoint an admin at any time.
            let needs_admin = !actor.is_backend();
            if needs_admin && member.role == Role::Admin && membership::admin_count(&step.rows, thread)? <= 1 {
                return refuse(ErrorCode::LastAdmin, "appoint another admin first");
            }
            membership::set_role(step, thread, user, role)?;
            invites::delete_unauthorized(step, thread)?;
            let (joined_at, requested) = (stay.joined_at, member.is_request());
            let deactivated = succession::is_deactivated(&step.rows, thread, user, member)?;
            let participant = Participant { user: user.clone(), role, joined_at, requested, deactivated };
            thread_policy::announce(step, thread, actor, PolicyUpdate::Role(participant))?;
            if needs_admin && role != Role::Admin {
                succession::after_dismissal(step, thread, user)?;
            }
        }
        answer(step, thread, actor)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        replay(step, &done, &self.actor)
    }
}

impl Rule for SetRules {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Self { thread, ref actor, change } = *self;
        require_admin(step, thread, actor)?;
        let before = thread_policy::rules(&step.rows, thread)?;
        let rules = Rules {
            post: change.post.unwrap_or(before.post),
            add_members: change.add_members.unwrap_or(before.add_members),
            pin: change.pin.unwrap_or(before.pin),
            edit_details: change.edit_details.unwrap_or(before.edit_details),
            mention_all: change.mention_all.unwrap_or(before.mention_all),
        };
        if rules != before {
            thread_policy::change(step, thread, actor, PolicyUpdate::Rules(rules))?;
            invites::delete_unauthorized(step, thread)?;
        }
        answer(step, thread, actor)
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        replay(step, &done, &self.actor)
    }
}
