//! Channels: server-readable threads whose operations cost the same for any number of members.
//!
//! Owns: joining a channel without an invitation, changing its settings, and the read-only state of an archived channel.
//! Must not know: who is a server admin. The command states it.
//! Invariants: nothing scans a channel's member rows or watermarks; [`roster`] has the ordered
//! index. To a user who is not a member, a private channel is indistinguishable from one that does not exist.

pub(crate) mod bots;
pub(crate) mod directory;
pub(crate) mod member_count;
pub(crate) mod names;
pub(crate) mod preview;
pub(crate) mod reads;
pub(crate) mod roster;
pub(crate) mod rows;
#[cfg(test)]
pub(crate) mod tests;

use crate::devices::access;
use crate::engine::apply::Outcome;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rule::{Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::Tables;
use crate::engine::{self, jobs};
use crate::integrations::webhooks;
use crate::threads;
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::view::View;
use crate::threads::{inbox, membership};
use crate::users::blocks;
use bytes::Bytes;
use messenger_proto::account_kind::AccountKind;
use messenger_proto::accounts::Account;
use messenger_proto::channel::{
    ChannelSettings, ChannelVisibility, JOIN_DEFAULT_CHANNELS, JoinBasis, JoinChannel, UpdateChannel,
};
use messenger_proto::command::{AddParticipants, Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, ThreadId, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::model::Role;
use std::slice;

fn missing<R>() -> Result<R, Stop> {
    refuse(ErrorCode::NotFound, "there is no such channel")
}

fn settings(step: &Step<'_>, thread: ThreadId) -> Result<ChannelSettings, Stop> {
    step.get(&ThreadKey { thread })?.and_then(|row| row.channel).map_or_else(missing, Ok)
}

/// Rejects a write to an archived channel.
pub(crate) fn check_open(tables: &dyn Tables, thread: ThreadId, head: &HeadRow) -> Result<(), Stop> {
    if head.channel
        && engine::rows::expect(tables, &ThreadKey { thread })?.channel.is_some_and(|channel| channel.archived)
    {
        return refuse(ErrorCode::Forbidden, "the channel is archived");
    }
    Ok(())
}

/// Whether a person can sign in to an account, or obtain a password for it by mail. This excludes bots and imported former users.
pub(crate) fn can_sign_in(account: &Account) -> bool {
    account.has_sign_in_method() || (account.email.is_some() && account.kind != Some(AccountKind::Bot))
}

/// Enqueues the job that adds an account to the default channels, in the write that first lets a person sign in to it. A guest
/// joins none.
pub(crate) fn welcome(step: &mut Step<'_>, user: &UserId, account: &Account, command: CommandId) -> Result<(), Stop> {
    if !can_sign_in(account) || account.is_guest {
        return Ok(());
    }
    let subject = user.clone().into();
    jobs::add(step, NewJob { kind: JOIN_DEFAULT_CHANNELS, subject, due: step.now, payload: Bytes::new() }, command)
}

impl Rule for JoinChannel {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (thread, user) = (self.thread, &self.user);
        let settings = settings(step, thread)?;
        access::check_outsider(step, user, self.access.as_ref())?;
        let member = step.get(&MemberKey { thread, user: user.clone() })?;
        if member.as_ref().is_some_and(engine::rows::member::MemberRow::present) {
            if self.basis != JoinBasis::NewAccount {
                blocks::hidden::show(step, thread, user, Some(slice::from_ref(user)))?;
                inbox::turn_to(step, thread, user)?;
            }
            if self.basis == JoinBasis::ServerAdmin {
                threads::group_admin::change_role(step, thread, user, user, Role::Admin)?;
            }
        } else {
            let role = match self.basis {
                JoinBasis::ServerAdmin => {
                    crate::threads::bans::lift_own(step, thread, user)?;
                    Role::Admin
                }
                // The job can run again after the user has left the channel.
                JoinBasis::NewAccount if settings.is_default && member.is_none() => Role::Member,
                JoinBasis::Public if settings.visibility == ChannelVisibility::Public => {
                    let is_abandoned = step.head(thread)?.members == 0 && !settings.is_default;
                    if is_abandoned && !step.has(Feature::ChannelAuthority) { Role::Admin } else { Role::Member }
                }
                JoinBasis::NewAccount | JoinBasis::Public => return missing(),
            };
            let op = AddParticipants {
                thread,
                actor: user.clone(),
                users: vec![user.clone()],
                requests: Vec::new(),
                shares_history: false,
            };
            membership::enroll(step, &op, role)?;
        }
        let view = View::open(&step.rows, thread, user)?;
        Ok(threads::answer(view.thread()?, false, view.head.seq, slice::from_ref(user)))
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        match done {
            Reference::Thread(thread) => threads::replay(step, &thread, &self.user, slice::from_ref(&self.user)),
            _ => reused(),
        }
    }
}

impl Rule for UpdateChannel {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (thread, change) = (self.thread, &self.change);
        let before = settings(step, thread)?;
        authorize(step, self, before)?;
        let after = ChannelSettings {
            visibility: change.visibility.unwrap_or(before.visibility),
            is_default: change.is_default.unwrap_or(before.is_default),
            archived: change.archived.unwrap_or(before.archived),
            hides_members: change.hides_members.unwrap_or(before.hides_members),
        };
        let title = names::public_title(&step.rows, thread)?;
        threads::change_channel(step, self, after)?;
        if after.archived != before.archived {
            webhooks::workspace::archived(step, after.archived, command)?;
        }
        if before.is_default && !after.is_default {
            threads::succession::ensure(step, thread)?;
        }
        names::check_permit(step, thread, title.as_deref(), self.name_permit.as_deref())?;
        let entry = directory::entry(&step.rows, thread, &self.actor)?;
        // A repeat sets the same values, so the command is not remembered.
        let reply = Reply { replayed: false, body: ReplyBody::Channel(entry), barrier: None };
        Ok(Outcome { reply, reference: None })
    }
}

fn authorize(step: &Step<'_>, op: &UpdateChannel, settings: ChannelSettings) -> Result<(), Stop> {
    if op.as_server_admin {
        return access::check_outsider(step, &op.actor, op.access.as_ref());
    }
    if settings.visibility == ChannelVisibility::Private && View::find(&step.rows, op.thread, &op.actor)?.is_none() {
        return missing();
    }
    if membership::manager(step, op.thread, &op.actor)?.role != Role::Admin {
        return refuse(ErrorCode::Forbidden, "only admins of the channel may change it");
    }
    if op.change.is_default.is_some_and(|is_default| is_default != settings.is_default) {
        return refuse(ErrorCode::Forbidden, "only server admins may change the default channels");
    }
    Ok(())
}
