//! Bans from groups and channels.
//!
//! Owns: banning and unbanning, the list of bans, and the check that every way into a thread performs.
//! Must not know: which ways into a thread there are.
//! Invariants: a banned user is not a member and has no pending request to join. A thread has up to [`BANS_MAX`] bans.

use super::rows::ban::{BanKey, BanRow};
use super::rows::ban_count::BanCountKey;
use super::rows::member::MemberKey;
use super::{group_admin, invites, membership, thread_policy};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use messenger_proto::command::{Command, RemoveParticipant};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::thread_policy::{BANS_MAX, Ban, BanChanged, BansAnswer, BansQuery, PolicyUpdate, SetBan};

/// Whether a user is banned from a thread.
pub(crate) fn is_banned(tables: &dyn Tables, thread: ThreadId, user: &UserId) -> Result<bool, TableError> {
    Ok(rows::get(tables, &BanKey { thread, user: user.clone() })?.is_some())
}

/// Rejects a user who is banned from a thread.
pub(crate) fn check_in(tables: &dyn Tables, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    if is_banned(tables, thread, user)? {
        let user = user.local();
        return refuse(ErrorCode::Banned, &format!("{user} is banned from the thread; an admin can lift the ban"));
    }
    Ok(())
}

/// [`check_in`], within a command.
pub(crate) fn check(step: &Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    check_in(&step.rows, thread, user)
}

/// Lifts the ban of a server admin who joins a channel, if there is one.
pub(crate) fn lift_own(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    if !is_banned(&step.rows, thread, user)? {
        return Ok(());
    }
    let mut count = step.get(&BanCountKey { thread })?.unwrap_or_default();
    count.bans = count.bans.saturating_sub(1);
    step.put(&BanCountKey { thread }, &count);
    step.delete(&BanKey { thread, user: user.clone() });
    thread_policy::announce(step, thread, user, PolicyUpdate::Ban(BanChanged { user: user.clone(), banned: false }))
}

impl Rule for SetBan {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Self { thread, ref actor, ref user, banned } = *self;
        group_admin::require_admin(step, thread, actor)?;
        if banned && user == actor {
            return refuse_field("user_id", "must not be your own user id");
        }
        let mut outcome = Outcome::done(None);
        if banned && step.get(&MemberKey { thread, user: user.clone() })?.is_some() {
            outcome =
                membership::remove(step, &RemoveParticipant { thread, actor: actor.clone(), user: user.clone() })?;
        }
        if is_banned(&step.rows, thread, user)? == banned {
            return Ok(outcome);
        }
        let key = BanKey { thread, user: user.clone() };
        let mut count = step.get(&BanCountKey { thread })?.unwrap_or_default();
        if banned {
            if count.bans >= BANS_MAX {
                return refuse(ErrorCode::QuotaExceeded, "a thread can have at most 10,000 bans");
            }
            count.bans += 1;
            step.put(&key, &BanRow { by: actor.clone(), at: step.now });
            invites::delete_request(step, thread, user)?;
        } else {
            count.bans = count.bans.saturating_sub(1);
            step.delete(&key);
        }
        step.put(&BanCountKey { thread }, &count);
        thread_policy::announce(step, thread, actor, PolicyUpdate::Ban(BanChanged { user: user.clone(), banned }))?;
        Ok(outcome)
    }
}

impl Lookup for BansQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<BansAnswer, Stop> {
        let thread = self.thread;
        group_admin::require_admin_viewer(tables, thread, &self.viewer)?;
        let mut range = KeyWriter::of::<BanKey>().thread(thread).range();
        if let Some(user) = self.after.clone() {
            range = range.after(&BanKey { thread, user });
        }
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let found = rows::collect::<BanKey>(tables, &range, Direction::Forward, limit + 1)?;
        let more = found.len() > limit;
        let bans = found.into_iter().take(limit).map(|(key, BanRow { by, at })| Ban { user: key.user, by, at });
        Ok(BansAnswer { bans: bans.collect(), more })
    }
}
