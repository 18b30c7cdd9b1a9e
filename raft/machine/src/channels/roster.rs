//! The ordered index of a channel's members.
//!
//! Owns: maintaining the index, the members that a channel lists as participants, and pages of the members of any thread.
//! Must not know: who may join a channel or change a role.
//! Invariants: a channel has exactly one index row for each current member. Admins come first, so the first row is either an
//! admin or the longest-standing member.

use crate::channels::member_count::hides_members;
use crate::channels::rows::channel_member::ChannelMemberKey;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::membership::{is_arriving, members};
use crate::threads::rows::member::{MemberKey, MemberRow};
use crate::threads::succession;
use crate::threads::view::View;
use messenger_proto::channel::{LISTED_ADMINS_MAX, MemberPlace, MembersAnswer, MembersQuery};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::model::{Participant, Role};
use std::collections::BTreeSet;

/// The position of a current member.
pub(crate) fn place(user: &UserId, member: &MemberRow) -> Option<MemberPlace> {
    member.current().map(|span| MemberPlace { role: member.role, joined: span.joined_seq, user: user.clone() })
}

fn key(thread: ThreadId, user: &UserId, member: &MemberRow) -> Option<ChannelMemberKey> {
    place(user, member).filter(|_| member.sees_history).map(|place| ChannelMemberKey { thread, place })
}

/// Indexes a current member of a channel. Has no effect in other threads.
pub(crate) fn insert(step: &mut Step<'_>, thread: ThreadId, user: &UserId, member: &MemberRow) {
    if let Some(key) = key(thread, user, member) {
        step.put(&key, &rows::Nothing {});
    }
}

/// Reverses [`insert`]. `member` is the row before the change.
pub(crate) fn remove(step: &mut Step<'_>, thread: ThreadId, user: &UserId, member: &MemberRow) {
    if let Some(key) = key(thread, user, member) {
        step.delete(&key);
    }
}

/// Up to `limit` positions of a channel's members, optionally of one role.
pub(crate) fn places(
    tables: &dyn Tables,
    thread: ThreadId,
    role: Option<Role>,
    after: Option<MemberPlace>,
    limit: usize,
) -> Result<Vec<MemberPlace>, TableError> {
    let mut prefix = KeyWriter::of::<ChannelMemberKey>();
    prefix.thread(thread);
    if let Some(role) = role {
        prefix.part(&role);
    }
    let mut range = prefix.range();
    if let Some(place) = after.filter(|place| role.is_none_or(|role| role == place.role)) {
        range = range.after(&ChannelMemberKey { thread, place });
    }
    let found = rows::collect::<ChannelMemberKey>(tables, &range, Direction::Forward, limit)?;
    Ok(found.into_iter().map(|(key, _)| key.place).collect())
}

/// The member rows of the admins that a channel lists as participants.
pub(crate) fn listed_admins(tables: &dyn Tables, thread: ThreadId) -> Result<Vec<(UserId, MemberRow)>, TableError> {
    let mut admins = Vec::new();
    for MemberPlace { user, .. } in places(tables, thread, Some(Role::Admin), None, LISTED_ADMINS_MAX)? {
        let row = rows::expect(tables, &MemberKey { thread, user: user.clone() })?;
        admins.push((user, row));
    }
    Ok(admins)
}

/// A current member as a participant.
pub(crate) fn participant(
    tables: &dyn Tables,
    thread: ThreadId,
    user: &UserId,
    member: &MemberRow,
) -> Result<Option<Participant>, TableError> {
    let (role, requested) = (member.role, member.is_request());
    let deactivated = succession::is_deactivated(tables, thread, user, member)?;
    Ok(member.current().map(|span| Participant {
        user: user.clone(),
        role,
        joined_at: span.joined_at,
        requested,
        deactivated,
    }))
}

impl Lookup for MembersQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MembersAnswer, Stop> {
        let thread = self.thread;
        let View { head, member, .. } = View::open(tables, thread, &self.viewer)?;
        let limit = self.limit.clamp(1, PAGE_MAX) as usize;
        let mut found = if head.channel && member.role != Role::Admin && hides_members(tables, thread)? {
            admins_and_viewer(tables, self, place(&self.viewer, &member), limit + 1)?
        } else if head.channel && self.users.is_empty() {
            places(tables, thread, self.role, self.after.clone(), limit + 1)?
        } else {
            unindexed(tables, self)?
        };
        let has_more = found.len() > limit;
        found.truncate(limit);
        let mut participants = Vec::with_capacity(found.len());
        for MemberPlace { user, .. } in &found {
            let member = rows::expect(tables, &MemberKey { thread, user: user.clone() })?;
            participants.extend(participant(tables, thread, user, &member)?);
        }
        Ok(MembersAnswer { participants, members: head.members, next: found.pop().filter(|_| has_more) })
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}

/// The matching positions in a channel that hides its members from the viewer, whose own position is `own`.
fn admins_and_viewer(
    tables: &dyn Tables,
    query: &MembersQuery,
    own: Option<MemberPlace>,
    limit: usize,
) -> Result<Vec<MemberPlace>, TableError> {
    let mut found = if query.users.is_empty() {
        let mut admins = places(tables, query.thread, Some(Role::Admin), query.after.clone(), limit)?;
        admins.extend(own);
        admins
    } else {
        unindexed(tables, query)?
    };
    found.retain(|place| (place.role == Role::Admin || place.user == query.viewer) && matches(query, place));
    Ok(found)
}

fn matches(query: &MembersQuery, place: &MemberPlace) -> bool {
    query.role.is_none_or(|role| role == place.role) && Some(place) > query.after.as_ref()
}

/// The matching positions of the users that the query names, or else of all members of a thread that is not a channel.
fn unindexed(tables: &dyn Tables, query: &MembersQuery) -> Result<Vec<MemberPlace>, TableError> {
    let thread = query.thread;
    let mut found = Vec::new();
    if query.users.is_empty() {
        found.extend(members(tables, thread)?.iter().filter_map(|(user, member)| place(user, member)));
    }
    for user in query.users.iter().collect::<BTreeSet<_>>() {
        let member = rows::get(tables, &MemberKey { thread, user: user.clone() })?;
        found.extend(member.and_then(|member| place(user, &member)));
    }
    found.retain(|place| matches(query, place));
    found.sort_unstable();
    Ok(found)
}
