//! An operator's restore of a deleted or erased thread.
//!
//! An erased thread keeps its head, its tombstones, its events and its members' stays. Rebuilding adds its settings from a backup,
//! and makes it a deleted thread again. Its messages and its list of members are then restored while it is hidden, and the ordinary
//! restore ends the deletion.
//!
//! Owns: those steps, and finding the members that a deletion removed.
//! Must not know: which users still exist, or how a backup is read.
//! Invariants: a rebuilt channel is private until the last step, which needs a permit for its name. An abandoned rebuild is erased again by the thread's job.

use super::{missing, schedule, set_deletion, when_indexed};
use crate::channels::names;
use crate::cluster::confirmation;
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, Tables};
use crate::messages::rows::event::EventKey;
use crate::moderation::retention;
use crate::moderation::rows::thread_retention::ThreadRetentionKey;
use crate::organization::rows::group_join::GroupJoinKey;
use crate::threads::rows::ban::{BanKey, BanRow};
use crate::threads::rows::ban_count::{BanCountKey, BanCountRow};
use crate::threads::rows::deleted_member::{DeletedMemberKey, DeletedMemberRow};
use crate::threads::rows::head::{Deletion, HeadKey};
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::{ThreadKey, ThreadRow};
use crate::threads::rows::thread_policy::{ThreadPolicyKey, ThreadPolicyRow};
use crate::users::rows::deleted_user::DeletedUserKey;
use messenger_proto::channel::{ChannelSettings, ChannelVisibility};
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::event::ThreadEventBody;
use messenger_proto::ids::{CommandId, Millis, ThreadId};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_proto::model::{Role, ThreadKind};
use messenger_proto::thread_deletion::{RESTORABLE_MS, RestoreThread};
use messenger_proto::thread_restore::{
    FinishThreadRestore, RebuildThread, RemovedMember, RemovedMembers, RemovedMembersQuery, SavedThread,
    SelectReturningMembers, ThreadCondition, ThreadConditionAnswer, ThreadConditionQuery, UserDeletionQuery,
    UserDeletionState,
};
use messenger_proto::wire::Wire;
use std::sync::Arc;

pub(crate) const BEING_ERASED: &str = "the thread is being erased; repeat the command when that has finished";
/// The number of events that one query examines.
const EVENTS_MAX: usize = 2_000;

fn invalid<R>() -> Result<R, Stop> {
    refuse(ErrorCode::InvalidRequest, "the thread has invalid rows in the backup")
}

/// Returns a thread's row, unless its id now belongs to a later thread, whose members must not see the earlier one.
pub(crate) fn same_thread(tables: &dyn Tables, thread: ThreadId, created_at: Millis) -> Result<ThreadRow, Stop> {
    match rows::get(tables, &ThreadKey { thread })? {
        Some(row) if row.created_at == created_at => Ok(row),
        Some(_) => refuse(ErrorCode::Conflict, "the thread was erased, and a new thread has been created with its id"),
        None => missing(),
    }
}

fn condition_of(deletion: Option<&Deletion>) -> Result<ThreadCondition, Stop> {
    match deletion {
        None => Ok(ThreadCondition::Live),
        Some(deletion) if deletion.blanked_to.is_some() && !deletion.is_erased => {
            refuse(ErrorCode::Conflict, BEING_ERASED)
        }
        Some(deletion) if deletion.is_erased || deletion.is_rebuilding => Ok(ThreadCondition::Erased),
        Some(_) => Ok(ThreadCondition::Deleted),
    }
}

impl Lookup for ThreadConditionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ThreadConditionAnswer, Stop> {
        let thread = self.thread;
        same_thread(tables, thread, self.created_at)?;
        let deletion = rows::expect(tables, &HeadKey { thread })?.deletion;
        let condition = condition_of(deletion.as_deref())?;
        let deleted_at = deletion.map_or(Millis(0), |deletion| deletion.at);
        let mut answer = ThreadConditionAnswer { condition, deleted_at, changed_at: None, next: None };
        if condition == ThreadCondition::Erased {
            let range = KeyWriter::of::<EventKey>().thread(thread).range().after(&EventKey { thread, seq: self.after });
            let mut events = rows::collect::<EventKey>(tables, &range, Direction::Forward, EVENTS_MAX)?;
            answer.next = events.get(EVENTS_MAX - 1).filter(|(_, last)| last.at <= deleted_at).map(|(key, _)| key.seq);
            events.retain(|(_, event)| event.at <= deleted_at && matches!(event.body, ThreadEventBody::Updated(_)));
            answer.changed_at = events.last().map(|(_, event)| event.at);
        }
        Ok(answer)
    }
}

impl Lookup for RemovedMembersQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<RemovedMembers, Stop> {
        let thread = self.thread;
        let Some(head) = rows::get(tables, &HeadKey { thread })? else { return missing() };
        let is_pair = rows::expect(tables, &ThreadKey { thread })?.kind == ThreadKind::OneToOne;
        let mut answer = RemovedMembers { members: Vec::new(), next: None, is_pair };
        let Some(deletion) = head.deletion else { return Ok(answer) };
        let mut range = KeyWriter::of::<MemberKey>().thread(thread).range();
        if let Some(user) = self.after.clone() {
            range = range.after(&MemberKey { thread, user });
        }
        let page = rows::collect::<MemberKey>(tables, &range, Direction::Forward, THREAD_MEMBERS_MAX)?;
        answer.next = page.get(THREAD_MEMBERS_MAX - 1).map(|(key, _)| key.user.clone());
        for (MemberKey { user, .. }, row) in page {
            let Some((seq, stay)) = row.removal().zip(row.spans.last()) else { continue };
            let event = rows::get(tables, &EventKey { thread, seq })?.filter(|event| event.at >= deletion.at);
            if matches!(event.map(|event| event.body), Some(ThreadEventBody::ParticipantRemoved(it)) if it.is_deletion)
            {
                let (joined, by_group) = (stay.joined_seq, GroupJoinKey { thread, user: user.clone() });
                if rows::get(tables, &by_group)?.is_none_or(|join| join.joined != joined || !join.is_revoked) {
                    answer.members.push(RemovedMember { user, joined });
                }
            }
        }
        Ok(answer)
    }
}

impl Lookup for UserDeletionQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<UserDeletionState, Stop> {
        let row = rows::get(tables, &DeletedUserKey { user: self.user.clone() })?;
        Ok(UserDeletionState { messages: row.map(|row| row.messages) })
    }
}

impl Rule for RebuildThread {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        let thread = self.thread;
        let erased = same_thread(&step.rows, thread, self.saved.created_at)?;
        let deletion = step.head(thread)?.deletion.map(Arc::unwrap_or_clone);
        let is_erased = condition_of(deletion.as_ref())? == ThreadCondition::Erased;
        let Some(deletion) = deletion.filter(|_| is_erased) else { return Ok(Outcome::done(None)) };
        if deletion.is_erased {
            restore_settings(step, (thread, erased), &self.saved, command.id)?;
        }
        let erase_at = Millis(step.now.0.saturating_add(RESTORABLE_MS));
        let deletion = Deletion { erase_at, blanked_to: None, is_erased: false, is_rebuilding: true, ..deletion };
        set_deletion(step, thread, Some(deletion))?;
        schedule(step, thread, erase_at, command.id)?;
        Ok(Outcome::done(None))
    }
}

fn restore_settings(
    step: &mut Step<'_>,
    (thread, erased): (ThreadId, ThreadRow),
    saved: &SavedThread,
    command: CommandId,
) -> Result<(), Stop> {
    let row = ThreadRow::decode_from(saved.row.clone()).ok();
    let Some(row) = row.filter(|row| row.channel.is_some() == erased.channel.is_some()) else { return invalid() };
    let ThreadRow { title, description, external_id, vacant_after, channel, .. } = row;
    let visibility = ChannelVisibility::Private;
    let channel = channel.map(|channel| ChannelSettings { visibility, is_default: false, ..channel });
    let row = ThreadRow { title, description, channel, vacant_after, external_id, ..erased };
    step.put(&ThreadKey { thread }, &row);
    let mut head = step.head(thread)?;
    crate::tenants::adopt_thread(step, (thread, &mut head), &row.created_by);
    if !saved.policy.is_empty() {
        let Ok(policy) = ThreadPolicyRow::decode_from(saved.policy.clone()) else { return invalid() };
        step.put(&ThreadPolicyKey { thread }, &policy);
        head.has_policy = true;
    }
    step.put(&HeadKey { thread }, &head);
    for ban in &saved.bans {
        let key = BanKey::decode(&ban.key).ok().filter(|key| key.thread == thread);
        let Some((key, ban)) = key.zip(BanRow::decode_from(ban.value.clone()).ok()) else { return invalid() };
        step.put(&key, &ban);
    }
    if !saved.bans.is_empty() {
        step.put(&BanCountKey { thread }, &BanCountRow { bans: saved.bans.len() as u32 });
    }
    if saved.is_age_imposed {
        let mut progress = step.get(&ThreadRetentionKey { thread })?.unwrap_or_default();
        progress.is_imposed = true;
        step.put(&ThreadRetentionKey { thread }, &progress);
    }
    retention::resume(step, thread, command)
}

impl Rule for SelectReturningMembers {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let thread = self.thread;
        let Some(deletion) = step.head(thread)?.deletion else { return Ok(Outcome::done(None)) };
        if deletion.blanked_to.is_some() {
            return refuse(ErrorCode::Conflict, BEING_ERASED);
        }
        for user in &self.excluded {
            step.delete(&DeletedMemberKey { thread, user: user.clone() });
            // Otherwise a group would treat the user as having left, and never add the user again.
            step.delete(&GroupJoinKey { thread, user: user.clone() });
        }
        for user in self.members.iter().filter(|_| deletion.is_rebuilding) {
            if step.get(&MemberKey { thread, user: user.clone() })?.is_some() {
                let role = if self.admins.contains(user) { Role::Admin } else { Role::Member };
                step.put(&DeletedMemberKey { thread, user: user.clone() }, &DeletedMemberRow { role });
            }
        }
        Ok(Outcome::done(None))
    }
}

impl Rule for FinishThreadRestore {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        confirmation::require_confirmed(step)?;
        let thread = self.thread;
        let Some(deletion) = step.head(thread)?.deletion else { return when_indexed(step, thread) };
        if let Some(permit) = self.name_permit.as_deref().filter(|_| deletion.is_rebuilding) {
            let mut row = rows::expect(&step.rows, &ThreadKey { thread })?;
            if let Some(channel) = &mut row.channel {
                channel.visibility = ChannelVisibility::Public;
            }
            step.put(&ThreadKey { thread }, &row);
            names::check_permit(step, thread, None, Some(permit))?;
        }
        let actor = deletion.by.clone();
        set_deletion(step, thread, Some(Deletion { is_rebuilding: false, ..Arc::unwrap_or_clone(deletion) }))?;
        RestoreThread { thread, actor, as_server_admin: true }.carry_out(step, command)
    }
}
