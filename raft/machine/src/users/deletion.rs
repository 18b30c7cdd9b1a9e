//! Deletion of users.
//!
//! Owns: what is in force at once, what is left to do and in which order, and what a thread keeps of a member who was deleted.
//! Must not know: who may delete a user; who does what is left, which is a job of the user's shard.
//! Invariants: the row that says so stays for ever, so nobody is this user again. The deletion alone ends every token, key and
//! sign-in of the user, and takes its profile and its names away; whatever dies after it, the job that it leaves goes on to the
//! end. A thread that learns of the user late is told as well.
//!
//! What the user said of itself goes first in the shard's memory, then from its disk ([`crate::engine::rows::of_user`]).

use super::profiles;
use super::rows::deleted_user::{DeletedUserKey, DeletedUserRow};
use super::rows::erased_sender::ErasedSenderKey;
use super::rows::user::{UserKey, UserRow};
use crate::accounts;
use crate::cold::{self, Outlines};
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::of_user;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::webhooks;
use crate::messages::changes;
use crate::messages::rows::activity::Feed;
use crate::messages::rows::client_seq::ClientSeqKey;
use crate::messages::rows::message::MessageKey;
use crate::messages::rows::position::PositionKey;
use crate::moderation::user_holds;
use crate::threads::forget_picture;
use crate::threads::rows::former_thread::FormerThreadKey;
use crate::threads::rows::head::{HeadKey, HeadRow};
use crate::threads::rows::member::{MemberKey, SettingsRow};
use crate::threads::rows::thread::ThreadKey;
use crate::threads::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::threads::{member_snapshot, membership};
use bytes::Bytes;
use messenger_proto::command::{Command, IndexMembership, OutboxBarrier, RemoveParticipant, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::event::Event;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, ThreadId, UserId};
use messenger_proto::job::NewJob;
use messenger_proto::leaving::{
    DeleteUser, ERASE_USER, ERASED_MESSAGES_MAX, ERASED_THREADS_MAX, EraseMember, EraseUser, LeftMessages, LeftToErase,
    MemberErased,
};
use messenger_proto::model::{DeletionReason, ThreadKind};
use messenger_proto::moderation::SuspensionEvent;
use messenger_proto::profile::Profile;
use messenger_proto::webhook::EventType;
use std::ops::ControlFlow;

/// Rows of a user that one command deletes at most.
const ROWS_MAX: usize = 512;

/// Whether a user was deleted.
pub(crate) fn is_deleted(tables: &dyn Tables, user: &UserId) -> Result<bool, TableError> {
    Ok(rows::get(tables, &DeletedUserKey { user: user.clone() })?.is_some())
}

/// Ends the user's sockets, and has every replica rid its disk of older versions of the user's rows.
fn tell(step: &mut Step<'_>, user: &UserId) {
    step.emit_event(Event::Suspension(SuspensionEvent { user: user.clone(), device: None, deleted: true }));
}

fn answer(body: ReplyBody, barrier: Option<OutboxBarrier>) -> Outcome {
    Outcome { reply: Reply { replayed: false, body, barrier }, reference: None }
}

/// Adds the job that erases what remains of a deleted user.
pub(crate) fn leave_work(step: &mut Step<'_>, user: &UserId, command: CommandId) -> Result<(), Stop> {
    let subject = user.clone().into();
    jobs::add(step, NewJob { kind: ERASE_USER, subject, due: step.now, payload: Bytes::new() }, command)
}

impl Rule for DeleteUser {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let user = &self.user;
        let key = DeletedUserKey { user: user.clone() };
        if step.get(&key)?.is_some() {
            return Ok(Outcome::done(member_snapshot::outstanding(step, user)?));
        }
        let names = accounts::abandon(step, user, command.id)?;
        step.put(&key, &DeletedUserRow { at: step.now, messages: self.messages, names });
        crate::messages::later::erase_user(step, user, command.id)?;
        crate::organization::scim::reindex(step, user, None)?;
        erase(step, of_user::at_once(user), usize::MAX)?;
        profiles::put(step, user, Profile { deleted: true, ..Profile::default() })?;
        tell(step, user);
        webhooks::events::of_user(step, EventType::UserDeleted, user, None, command.id)?;
        leave_work(step, user, command.id)?;
        Ok(Outcome::done(member_snapshot::changed(step, user, member_snapshot::Change::Devices)?))
    }
}

/// Deletes rows, so many at most; whether there may be more.
pub(crate) fn erase(step: &mut Step<'_>, places: Vec<KeyRange>, most: usize) -> Result<bool, TableError> {
    let mut left = most;
    for KeyRange { from, to } in places {
        let mut keys = Vec::new();
        if left > 0 {
            step.rows.scan(&from, &to, Direction::Forward, &mut |key, _| {
                keys.push(key.to_vec());
                if keys.len() < left { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        left -= keys.len();
        for key in keys {
            step.rows.delete(key);
        }
    }
    Ok(left == 0)
}

impl Rule for EraseUser {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = DeletedUserKey { user: self.user.clone() };
        let Some(mut row) = step.get(&key)? else {
            return refuse(ErrorCode::Conflict, "the user is not deleted");
        };
        let names = row.names.len();
        row.names.retain(|name| !self.released.contains(name));
        if row.names.len() < names {
            step.put(&key, &row);
        }
        self.left.iter().try_for_each(|thread| forget(step, &self.user, *thread))?;
        let threads = threads(&step.rows, &self.user)?;
        let barrier = member_snapshot::outstanding(step, &self.user)?;
        let mut more = !(row.names.is_empty() && threads.is_empty() && barrier.is_none());
        if !more {
            // Who is about to make a thread has it told of the deletion, so that goes last as well.
            let mut ranges = of_user::later(&self.user);
            if !user_holds::is_user_held(&step.rows, &self.user)? {
                ranges.push(user_holds::retained_range(&self.user));
            }
            more = erase(step, ranges, ROWS_MAX)?;
        }
        tell(step, &self.user);
        let left = LeftToErase { names: row.names, threads, messages: row.messages, more };
        Ok(answer(ReplyBody::LeftToErase(left), barrier))
    }
}

/// Some of the threads that the user is in or was in.
fn threads(tables: &dyn Tables, user: &UserId) -> Result<Vec<ThreadId>, TableError> {
    let there = KeyWriter::of::<UserThreadKey>().slotted_user(user).range();
    let there = rows::collect::<UserThreadKey>(tables, &there, Direction::Forward, ERASED_THREADS_MAX)?;
    let former = KeyWriter::of::<FormerThreadKey>().slotted_user(user).range();
    let rest = ERASED_THREADS_MAX - there.len();
    let former = rows::collect::<FormerThreadKey>(tables, &former, Direction::Forward, rest)?;
    Ok(there.into_iter().map(|(key, _)| key.thread).chain(former.into_iter().map(|(key, _)| key.thread)).collect())
}

/// A thread knows the user no longer.
fn forget(step: &mut Step<'_>, user: &UserId, thread: ThreadId) -> Result<(), TableError> {
    let there = UserThreadKey { user: user.clone(), thread };
    if let Some(entry) = step.get(&there)? {
        if !entry.channel {
            user_holds::retain(step, user, thread)?;
        }
        step.delete(&there);
        count(step, user, |threads| threads.saturating_sub(1))?;
    }
    let former = FormerThreadKey { user: user.clone(), thread };
    if step.get(&former)?.is_some() {
        // This may be a deleted one-to-one thread, which an export of the held user must still find.
        if step.has(Feature::ThreadDeletion) && user_holds::is_user_held(&step.rows, user)? {
            user_holds::retain(step, user, thread)?;
        }
        step.delete(&former);
    }
    Ok(())
}

fn count(step: &mut Step<'_>, user: &UserId, to: impl Fn(u32) -> u32) -> Result<(), TableError> {
    let key = UserKey { user: user.clone() };
    let row = step.get(&key)?.unwrap_or_default();
    step.put(&key, &UserRow { threads: to(row.threads), departures: 0, ..row });
    Ok(())
}

/// Takes word of a deleted user's place in a thread: one that took it in meanwhile is told, too.
pub(crate) fn index_membership(step: &mut Step<'_>, op: &IndexMembership, command: CommandId) -> Result<(), Stop> {
    let key = UserThreadKey { user: op.user.clone(), thread: op.thread };
    if !op.present || step.get(&key)?.is_some() {
        return Ok(());
    }
    step.put(
        &key,
        &UserThreadRow {
            source_seq: op.source_seq,
            requested: false,
            readable: op.readable,
            channel: op.channel,
            active_at: None,
            marked: None,
            dormant: None,
        },
    );
    count(step, &op.user, |threads| threads.saturating_add(1))?;
    match leave_work(step, &op.user, command) {
        // So many jobs wait that one of them comes across the thread.
        Err(Stop::Refused(_)) => Ok(()),
        left => left,
    }
}

impl Rule for EraseMember {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (thread, user) = (self.thread, self.user.clone());
        let key = MemberKey { thread, user };
        if self.messages == LeftMessages::Erase {
            record_erasure(step, &key)?;
        }
        let Some(member) = step.get(&key)? else {
            // The author of an imported message need not be a member.
            let erases = self.messages == LeftMessages::Erase;
            let mut more = crate::messages::replies::erase_member(step, thread, &self.user)?;
            more |= erases && cold::paced(step, thread, command.id, |step| erase_messages(step, &key))?;
            return Ok(answer(ReplyBody::MemberErased(MemberErased { more }), None));
        };
        if member.present() {
            leave(step, &key)?;
        }
        forget_settings(step, &key)?;
        crate::threads::thread_limits::erase_member(step, thread, &self.user)?;
        crate::integrations::incoming_webhooks::delete_of_sender(step, thread, &self.user)?;
        crate::messages::positions::erase_held(step, thread, &self.user)?;
        let positions = KeyWriter::of::<PositionKey>().thread(thread).user(&self.user).range();
        let [mentions, reactions] = [Feed::Mentions, Feed::Reactions].map(|feed| feed(self.user.clone()).range(thread));
        let gaps = KeyWriter::of::<rows::cold_gap::ColdGapKey>().thread(thread).user(&self.user).range();
        let mut more = erase(step, vec![positions, gaps, mentions, reactions], ROWS_MAX)?;
        more |= crate::messages::replies::erase_member(step, thread, &self.user)?;
        more |= crate::messages::own_deletions::erase_member(step, thread, &self.user)?;
        more |= crate::messages::polls::erase_member(step, thread, &self.user)?;
        if self.messages == LeftMessages::Erase {
            forget_picture(step, thread, &self.user)?;
            more |= cold::paced(step, thread, command.id, |step| erase_messages(step, &key))?;
        }
        tell(step, &self.user);
        Ok(answer(ReplyBody::MemberErased(MemberErased { more }), None))
    }
}

/// Keeps a restore from returning the user's messages, including those that the thread no longer has.
fn record_erasure(step: &mut Step<'_>, MemberKey { thread, user }: &MemberKey) -> Result<(), TableError> {
    let key = ErasedSenderKey { thread: *thread, user: user.clone() };
    if step.has(Feature::ThreadRestore)
        && step.get(&HeadKey { thread: *thread })?.is_some()
        && step.get(&key)?.is_none()
    {
        step.put(&key, &rows::Nothing {});
    }
    Ok(())
}

/// Takes a member out of a group. A 1:1 keeps its two, and ends.
fn leave(step: &mut Step<'_>, MemberKey { thread, user }: &MemberKey) -> Result<(), Stop> {
    if rows::expect(&step.rows, &ThreadKey { thread: *thread })?.kind != ThreadKind::OneToOne {
        let leave = RemoveParticipant { thread: *thread, actor: user.clone(), user: user.clone() };
        return membership::remove(step, &leave).map(drop);
    }
    let head = step.head(*thread)?;
    if !head.deserted {
        step.put(&HeadKey { thread: *thread }, &HeadRow { deserted: true, ..head });
    }
    Ok(())
}

/// Forgets what a member made of the thread for itself, but for whether it let the thread in: what others are told of it goes by
/// that.
fn forget_settings(step: &mut Step<'_>, key: &MemberKey) -> Result<(), TableError> {
    let member = rows::expect(&step.rows, key)?;
    let settings = member.is_request().then(|| SettingsRow { requested: true, ..SettingsRow::default() });
    if member.settings != settings {
        step.put(key, &rows::member::MemberRow { settings, ..member });
    }
    Ok(())
}

/// Erases some of a member's messages, which its devices' numbers lead to; whether there may be more.
fn erase_messages(step: &mut Step<'_>, MemberKey { thread, user }: &MemberKey) -> Result<bool, Stop> {
    let own = KeyWriter::of::<ClientSeqKey>().thread(*thread).user(user).range();
    let own = rows::collect::<ClientSeqKey>(&Outlines(&step.rows), &own, Direction::Forward, ERASED_MESSAGES_MAX)?;
    for (index, (number, sent)) in own.iter().enumerate() {
        let key = MessageKey { thread: *thread, seq: sent.seq };
        // Each message can be in another block. Ending here keeps the progress, and the next command recalls that block.
        if index > 0
            && step.shard.has_cold
            && step.rows.get_outline(&key.encode())?.is_some_and(|row| cold::is_outline(&row))
        {
            return Ok(true);
        }
        if let Some(message) = step.get(&key)?.filter(|message| !message.meta.deleted) {
            changes::take_away(step, key, message, DeletionReason::Sender)?;
        }
        // Nobody sends it again.
        step.delete(number);
        if crate::moderation::preserved::is_command_full(step) {
            return Ok(true);
        }
    }
    Ok(own.len() == ERASED_MESSAGES_MAX)
}
