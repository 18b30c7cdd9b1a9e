//! Joins and departures that a channel announces only by its number of members.
//!
//! Such an event is *quiet*. It is stored and numbered like any other, and webhooks and the user whom it concerns receive all of it.
//!
//! Owns: which of these events are quiet, and reducing them in a replay.
//! Must not know: how a node combines the live ones.
//! Invariants: a change of the admins is never quiet, because a channel's description lists them.

use crate::engine::rows;
use crate::engine::rows::shard::ShardKey;
use crate::engine::step::Step;
use crate::engine::tables::{TableError, Tables};
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::MemberKey;
use crate::threads::rows::thread::ThreadKey;
use messenger_proto::channel::{ANNOUNCED_MEMBERS_MAX, MemberCount};
use messenger_proto::event::{ThreadEvent, ThreadEventBody};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::model::Role;

/// A larger channel announces only the profiles of its admins.
const PROFILES_MEMBERS_MAX: u32 = 10_000;

/// Whether a thread is a channel whose members only its admins can list.
pub(crate) fn hides_members(tables: &dyn Tables, thread: ThreadId) -> Result<bool, TableError> {
    Ok(rows::expect(tables, &ThreadKey { thread })?.channel.is_some_and(|channel| channel.hides_members))
}

/// Whether a thread sends a member's new profile to its other members.
pub(crate) fn announces_profile(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    user: &UserId,
) -> Result<bool, TableError> {
    if !head.channel || (head.members <= PROFILES_MEMBERS_MAX && !hides_members(tables, thread)?) {
        return Ok(true);
    }
    Ok(rows::get(tables, &MemberKey { thread, user: user.clone() })?.is_some_and(|member| member.role == Role::Admin))
}

/// The count for the event of a change that has left the thread with `head`.
pub(crate) fn of_change(
    step: &Step<'_>,
    thread: ThreadId,
    head: &HeadRow,
    changes_admins: bool,
) -> Result<Option<MemberCount>, TableError> {
    if !head.channel || !step.has(Feature::LargeChannels) {
        return Ok(None);
    }
    let is_quiet = !changes_admins && (head.members > ANNOUNCED_MEMBERS_MAX || hides_members(&step.rows, thread)?);
    Ok(Some(MemberCount { members: head.members, is_quiet }))
}

/// Replaces the quiet events of a replay by the last of them, and gives each count the current number.
///
/// Joins from before the channel became large or hid its members are quiet too, so that a new device does not receive them. That does not apply
/// to a departure, whose event does not say whether the user was an admin.
pub(crate) fn reduce(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    viewer: &UserId,
    events: &mut Vec<ThreadEvent>,
) -> Result<(), TableError> {
    let is_membership = |event: &ThreadEvent| {
        use ThreadEventBody::{Created, ParticipantAdded, ParticipantRemoved};
        matches!(event.body, Created(_) | ParticipantAdded(_) | ParticipantRemoved(_))
    };
    if !head.channel
        || !events.iter().any(is_membership)
        || !rows::get_shared(tables, &ShardKey)?.is_some_and(|shard| shard.version.has(Feature::LargeChannels))
    {
        return Ok(());
    }
    let (is_large, is_hidden) = (head.members > ANNOUNCED_MEMBERS_MAX, hides_members(tables, thread)?);
    for event in events.iter_mut() {
        let (user, count, is_quiet_now) = match &mut event.body {
            ThreadEventBody::ParticipantAdded(added) => {
                let is_quiet_now = (is_large || is_hidden) && added.participant.role != Role::Admin;
                (&added.participant.user, &mut added.count, is_quiet_now)
            }
            ThreadEventBody::ParticipantRemoved(removed) => (&removed.user, &mut removed.count, false),
            ThreadEventBody::Created(created) if is_hidden => {
                created.thread.participants.retain(|member| member.role == Role::Admin || member.user == *viewer);
                continue;
            }
            _ => continue,
        };
        let is_quiet = user != viewer && (is_quiet_now || count.is_some_and(|count| count.is_quiet));
        *count = Some(MemberCount { members: head.members, is_quiet });
    }
    let last = events.iter().rfind(|event| event.body.quiet_count().is_some()).map(|event| event.rev);
    events.retain(|event| event.body.quiet_count().is_none() || Some(event.rev) == last);
    Ok(())
}
