//! The members of a deleted thread.
//!
//! Owns: removing and restoring them in batches.
//! Must not know: when a thread is deleted or restored.
//! Invariants: one batch covers a whole group. A removal keeps the member's invites, incoming webhooks and settings, so a restore
//! loses nothing.

use crate::channels::{member_count, roster};
use crate::devices::access;
use crate::engine::outbox::Word;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::Direction;
use crate::integrations::incoming_webhooks;
use crate::organization::rows::group_join::{GroupJoinKey, GroupJoinRow};
use crate::threads::rows::ban::BanKey;
use crate::threads::rows::deleted_member::{DeletedMemberKey, DeletedMemberRow};
use crate::threads::rows::head::HeadKey;
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::{invites, membership};
use crate::users::blocks;
use messenger_proto::event::{ParticipantRemoved, ThreadEventBody};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::limits::THREAD_MEMBERS_MAX;
use messenger_proto::model::Role;

/// Removes a batch of members, and returns whether some remain.
pub(super) fn remove(step: &mut Step<'_>, thread: ThreadId, by: &UserId) -> Result<bool, Stop> {
    let mut head = step.head(thread)?;
    let users: Vec<UserId> = if head.channel {
        roster::places(&step.rows, thread, None, None, THREAD_MEMBERS_MAX)?
            .into_iter()
            .map(|place| place.user)
            .collect()
    } else {
        let members = membership::members(&step.rows, thread)?.into_iter();
        members.filter(|(_, row)| row.present()).map(|(user, _)| user).collect()
    };
    if users.is_empty() {
        // A wrong count must not keep the job running.
        head.members = 0;
    }
    for user in users {
        let row = rows::expect(&step.rows, &MemberKey { thread, user: user.clone() })?;
        step.put(&DeletedMemberKey { thread, user: user.clone() }, &DeletedMemberRow { role: row.role });
        let was_admin = row.role == Role::Admin;
        let numbers = membership::end_stay(step, (thread, &mut head), &user, row)?;
        // The count stays quiet to the end, because the remaining members are about to be removed too.
        let count = member_count::of_change(step, thread, &head, was_admin)?;
        let count = count.map(|count| messenger_proto::channel::MemberCount { is_quiet: !was_admin, ..count });
        let body = ParticipantRemoved { by: by.clone(), user: user.clone(), promoted: None, count, is_deletion: true };
        membership::record(step, thread, numbers, &user, Word::Left, ThreadEventBody::ParticipantRemoved(body));
    }
    step.put(&HeadKey { thread }, &head);
    Ok(head.members > 0)
}

/// Adds a batch of the removed members again, and returns whether more may follow. Without `by`, each appears to have joined.
pub(super) fn restore(step: &mut Step<'_>, thread: ThreadId, by: Option<&UserId>) -> Result<bool, Stop> {
    let range = KeyWriter::of::<DeletedMemberKey>().thread(thread).range();
    let removed = rows::collect::<DeletedMemberKey>(&step.rows, &range, Direction::Forward, THREAD_MEMBERS_MAX)?;
    let (mut head, mut joined) = (step.head(thread)?, Vec::new());
    for (key, DeletedMemberRow { role }) in &removed {
        step.delete(key);
        let user = &key.user;
        let row = rows::expect(&step.rows, &MemberKey { thread, user: user.clone() })?;
        // A large channel is in use again before its last batch.
        if row.present() || step.get(&BanKey { thread, user: user.clone() })?.is_some() {
            continue;
        }
        let previous = row.spans.last().map(|stay| stay.joined_seq);
        let by_group = GroupJoinKey { thread, user: user.clone() };
        let group_join = step.get(&by_group)?.filter(|join| Some(join.joined) == previous);
        if group_join.as_ref().is_some_and(|join| join.is_revoked) {
            step.delete(&by_group);
            incoming_webhooks::delete_of_sender(step, thread, user)?;
            invites::member_left(step, thread, user)?;
            continue;
        }
        head.members = head.members.saturating_add(1);
        let count = member_count::of_change(step, thread, &head, *role == Role::Admin)?;
        let row = MemberRow { role: *role, look_up_to: access::ALL_TOKENS, ..row };
        let seq = membership::begin_stay(step, (thread, &mut head), by.unwrap_or(user), (user, row), count)?;
        // A user group ends only a stay that it began, so the new stay must count as one.
        if group_join.is_some() {
            step.put(&by_group, &GroupJoinRow { joined: seq, is_revoked: false });
        }
        joined.push((user.clone(), seq));
    }
    if !joined.is_empty() {
        blocks::thread::joined(step, thread, &mut head, &joined)?;
        step.put(&HeadKey { thread }, &head);
    }
    Ok(removed.len() == THREAD_MEMBERS_MAX)
}
