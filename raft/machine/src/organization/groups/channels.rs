//! The members that user groups add to a channel.
//!
//! Owns: joining and leaving through a group, and the queries about users and threads that groups need.
//! Must not know: which groups are attached to a channel. The command lists the users.
//! Invariants: a group ends only a stay that a group began. A user who has left such a stay, or was removed from it, is not added
//! again while in an attached group. Bans and limits apply as to any other join.

use super::{members, reply};
use crate::engine::apply::Outcome;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::engine::{outbox, rows};
use crate::organization::rows::group_join::{GroupJoinKey, GroupJoinRow};
use crate::organization::rows::group_revision::{GroupRevisionKey, GroupRevisionRow};
use crate::threads::membership;
use crate::threads::rows::deleted_member::DeletedMemberKey;
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::ThreadKey;
use crate::threads::rows::user_thread::UserThreadKey;
use crate::users::deletion;
use crate::users::rows::user::UserKey;
use messenger_proto::command::{Command, RemoveParticipant, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::group_sync::{
    ChannelTitle, ChannelTitles, ChannelTitlesQuery, FollowGroups, GroupJoinsQuery, GroupsFollowed, JoinCandidates,
    JoinCandidatesQuery, SYNC_USERS_MAX,
};
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::user_groups::{MENTIONED_MEMBERS_MAX, MENTIONED_PARTICIPANTS_MAX, MemberPage, ParticipantsAmong};

/// The event that began a participant's current stay.
fn joined_at(tables: &dyn Tables, thread: ThreadId, user: &UserId) -> Result<Option<Seq>, TableError> {
    let member = rows::get(tables, &MemberKey { thread, user: user.clone() })?;
    Ok(member.and_then(|member| member.current().map(|span| span.joined_seq)))
}

/// Whether a restore of the deleted channel may still add a user again. A large channel is in use before all members have returned.
fn awaits_restore(step: &Step<'_>, thread: ThreadId, user: &UserId) -> Result<bool, Stop> {
    Ok(step.head(thread)?.deletion.is_some() || step.get(&DeletedMemberKey { thread, user: user.clone() })?.is_some())
}

/// Removes a user whom no group entitles to the channel. If that is its last admin, another member becomes admin.
fn leave(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<(), Stop> {
    let key = GroupJoinKey { thread, user: user.clone() };
    let Some(row) = step.get(&key)? else { return Ok(()) };
    if awaits_restore(step, thread, user)? {
        step.put(&key, &GroupJoinRow { is_revoked: true, ..row });
        return Ok(());
    }
    step.delete(&key);
    if joined_at(&step.rows, thread, user)? == Some(row.joined) {
        membership::remove(step, &RemoveParticipant { thread, actor: user.clone(), user: user.clone() })?;
    }
    Ok(())
}

/// Adds a user. Returns false if a limit or the channel's archiving prevents it.
fn join(step: &mut Step<'_>, thread: ThreadId, user: &UserId) -> Result<bool, Stop> {
    let key = GroupJoinKey { thread, user: user.clone() };
    let row = step.get(&key)?;
    if awaits_restore(step, thread, user)? {
        if let Some(row) = row {
            step.put(&key, &GroupJoinRow { is_revoked: false, ..row });
        }
        return Ok(true);
    }
    if row.is_some_and(|row| !row.is_revoked) || joined_at(&step.rows, thread, user)?.is_some() {
        return Ok(true);
    }
    // A refusal precedes every write of `admit`, so the command can continue.
    match membership::admit(step, thread, user, user) {
        Err(Stop::Refused(refusal)) => return Ok(refusal.code == ErrorCode::Banned),
        result => result?,
    }
    if let Some(joined) = joined_at(&step.rows, thread, user)? {
        step.put(&key, &GroupJoinRow { joined, is_revoked: false });
    }
    Ok(true)
}

impl Rule for FollowGroups {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let thread = self.thread;
        // After a restore, a group can have a channel that the backup lacks.
        let Some(before) = step.get(&HeadKey { thread })?.filter(|head| head.channel) else {
            return Ok(reply(ReplyBody::GroupsFollowed(GroupsFollowed { skipped: 0 })));
        };
        if before.deletion.is_some() && before.members > 0 {
            return refuse(ErrorCode::Unavailable, "the members of the deleted channel are still being removed");
        }
        if self.revision < step.get(&GroupRevisionKey { thread })?.unwrap_or_default().revision {
            return refuse(ErrorCode::Conflict, "the channel has applied a later revision of the user groups");
        }
        step.put(&GroupRevisionKey { thread }, &GroupRevisionRow { revision: self.revision });
        for user in &self.leave {
            leave(step, thread, user)?;
        }
        let mut skipped = 0;
        for user in &self.join {
            skipped += u32::from(!join(step, thread, user)?);
        }
        let mut outcome = reply(ReplyBody::GroupsFollowed(GroupsFollowed { skipped }));
        // The job waits for the users' shards, so that it cannot fill the outbox faster than they apply it.
        let seq = step.head(thread)?.seq;
        outcome.reply.barrier = (seq > before.seq).then(|| outbox::barrier(thread, seq, &[]));
        Ok(outcome)
    }
}

impl Lookup for GroupJoinsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MemberPage, Stop> {
        let mut range = KeyWriter::of::<GroupJoinKey>().thread(self.thread).range();
        if let Some(user) = self.after.clone() {
            range = range.after(&GroupJoinKey { thread: self.thread, user });
        }
        let found = rows::collect::<GroupJoinKey>(tables, &range, Direction::Forward, SYNC_USERS_MAX + 1)?;
        Ok(members::page_of(found.into_iter().map(|(key, _)| key.user).collect(), SYNC_USERS_MAX))
    }
}

impl Lookup for JoinCandidatesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<JoinCandidates, Stop> {
        let mut found = JoinCandidates { users: Vec::new(), full: 0 };
        for user in &self.users {
            if deletion::is_deleted(tables, user)? || crate::accounts::of(tables, user)?.is_some_and(|it| it.is_guest) {
                continue;
            }
            if !rows::get(tables, &UserKey { user: user.clone() })?.unwrap_or_default().is_full(false) {
                found.users.push(user.clone());
            } else if rows::get(tables, &UserThreadKey { user: user.clone(), thread: self.channel })?.is_none() {
                found.full += 1;
            }
        }
        Ok(found)
    }
}

impl Lookup for ChannelTitlesQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ChannelTitles, Stop> {
        let mut channels = Vec::new();
        for thread in self.threads.iter().copied() {
            // User groups exist only outside tenants.
            let head = rows::get_shared(tables, &HeadKey { thread })?;
            if head.is_none_or(|head| head.tenant.is_some() || head.deletion.is_some()) {
                continue;
            }
            let row = rows::get(tables, &ThreadKey { thread })?.filter(|row| row.channel.is_some());
            channels.extend(row.map(|row| ChannelTitle { thread, title: row.title }));
        }
        Ok(ChannelTitles { channels })
    }
}

impl Lookup for ParticipantsAmong {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MemberPage, Stop> {
        let mut page = MemberPage::default();
        if joined_at(tables, self.thread, &self.viewer)?.is_none() {
            return Ok(page);
        }
        for user in self.users.iter().take(MENTIONED_MEMBERS_MAX) {
            if page.users.len() > MENTIONED_PARTICIPANTS_MAX {
                break;
            }
            page.users.extend(joined_at(tables, self.thread, user)?.map(|_| user.clone()));
        }
        Ok(page)
    }
}
