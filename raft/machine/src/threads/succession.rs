//! Succession of the admins of groups and channels.
//!
//! Owns: whether a thread needs a new admin, and who that is.
//! Must not know: the membership log of a signed group, or how member snapshots arrive.
//! Invariants: once its members' snapshots have arrived, a thread with an eligible member has an admin who is not deactivated.
//! Succession takes no one's role away. A default channel is left to the server admins, because its members did not choose each other.
//! A user who joins a channel while it has no active admin is not eligible, so no one can take over an abandoned channel.
//! The backend chooses the admins of the threads that it created.

use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow};
use super::rows::thread::{ThreadKey, ThreadRow};
use super::{group_admin, membership};
use crate::channels::roster;
use crate::devices::rows::member_access::MemberAccessKey;
use crate::devices::rows::member_devices::{MemberDevicesKey, MemberStatus};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{TableError, Tables};
use crate::engine::{outbox, rows};
use messenger_proto::channel::MemberPlace;
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, Seq, ThreadId, UserId};
use messenger_proto::model::{Role, ThreadKind};

/// The number of a channel's members that are read at a time. The first few usually decide.
const PAGE: usize = 8;

enum Successor {
    NotNeeded,
    /// No member is eligible, or the choice depends on a snapshot that has not arrived.
    Missing,
    Found(UserId),
}

/// The reasons to prefer another member, most important first.
type Drawbacks = [bool; 4];

/// Whether a current member is deactivated.
pub(crate) fn is_deactivated(
    tables: &dyn Tables,
    thread: ThreadId,
    user: &UserId,
    member: &MemberRow,
) -> Result<bool, TableError> {
    // A deactivation affects all of a user's tokens, so most members need no lookup.
    if member.look_up_to != Millis(u64::MAX) {
        return Ok(false);
    }
    let known = rows::get(tables, &MemberDevicesKey { thread, user: user.clone() })?;
    Ok(known.is_some_and(|row| row.status == Some(MemberStatus::Deactivated)))
}

/// Appoints and announces a successor if the thread needs one.
pub(crate) fn ensure(step: &mut Step<'_>, thread: ThreadId) -> Result<(), Stop> {
    // The remaining members of an import may include an admin.
    if !step.is_version_10()
        && step.get(&HeadKey { thread })?.is_some_and(|head| !head.awaits_members)
        && let Successor::Found(user) = choose(step, thread, None)?
    {
        group_admin::change_role(step, thread, &user, &user, Role::Admin)?;
    }
    Ok(())
}

/// Appoints a successor if a removal requires one, and returns that member for the removal's event.
pub(super) fn after_removal(step: &mut Step<'_>, thread: ThreadId) -> Result<Option<UserId>, Stop> {
    let Successor::Found(user) = choose(step, thread, None)? else { return Ok(None) };
    membership::set_role(step, thread, &user, Role::Admin)?;
    Ok(Some(user))
}

/// Replaces a dismissed admin if the remaining ones are deactivated. Rejects the dismissal if no one can take over.
pub(super) fn after_dismissal(step: &mut Step<'_>, thread: ThreadId, dismissed: &UserId) -> Result<(), Stop> {
    match choose(step, thread, Some(dismissed))? {
        Successor::NotNeeded => Ok(()),
        Successor::Missing => {
            refuse(ErrorCode::LastAdmin, "the other admins are deactivated; appoint another admin first")
        }
        Successor::Found(user) => group_admin::change_role(step, thread, &user, &user, Role::Admin),
    }
}

/// Records whether a channel has an active admin, before new members join it with `role`.
pub(super) fn before_join(step: &mut Step<'_>, thread: ThreadId, head: &HeadRow, role: Role) -> Result<(), Stop> {
    if !head.channel || head.awaits_members || !step.has(Feature::ChannelAuthority) {
        return Ok(());
    }
    let row = rows::expect(&step.rows, &ThreadKey { thread })?;
    let is_default = row.channel.is_some_and(|channel| channel.is_default);
    let is_vacant = role != Role::Admin && !is_default && !has_active_admin(&step.rows, thread)?;
    let vacant_after = is_vacant.then(|| row.vacant_after.unwrap_or(head.seq));
    set_vacancy(step, thread, row, vacant_after);
    Ok(())
}

/// Makes all members eligible again, because the thread has received an admin.
pub(super) fn end_vacancy(step: &mut Step<'_>, thread: ThreadId) -> Result<(), Stop> {
    let row = rows::expect(&step.rows, &ThreadKey { thread })?;
    set_vacancy(step, thread, row, None);
    Ok(())
}

fn set_vacancy(step: &mut Step<'_>, thread: ThreadId, row: ThreadRow, vacant_after: Option<Seq>) {
    if row.vacant_after != vacant_after {
        step.put(&ThreadKey { thread }, &ThreadRow { vacant_after, ..row });
    }
}

fn has_active_admin(tables: &dyn Tables, thread: ThreadId) -> Result<bool, TableError> {
    let mut after = None;
    loop {
        let page = roster::places(tables, thread, Some(Role::Admin), after, PAGE)?;
        for MemberPlace { user, .. } in &page {
            let member = rows::expect(tables, &MemberKey { thread, user: user.clone() })?;
            if !is_deactivated(tables, thread, user, &member)? {
                return Ok(true);
            }
        }
        after = page.last().cloned();
        if after.is_none() {
            return Ok(false);
        }
    }
}

/// Chooses the longest-standing of the best candidates, unless the thread has an active admin.
fn choose(step: &Step<'_>, thread: ThreadId, excluded: Option<&UserId>) -> Result<Successor, Stop> {
    let row = rows::expect(&step.rows, &ThreadKey { thread })?;
    if row.kind == ThreadKind::OneToOne
        || row.external_id.is_some()
        || row.channel.is_some_and(|channel| channel.is_default)
    {
        return Ok(Successor::NotNeeded);
    }
    let head = step.head(thread)?;
    if head.deletion.is_some() {
        return Ok(Successor::NotNeeded);
    }
    let (mut best, mut arriving) = (None::<(Drawbacks, UserId)>, None);
    let mut page = by_seniority(&step.rows, (thread, &head), None)?;
    while let Some(last) = page.last().cloned() {
        for MemberPlace { user, role, .. } in page.into_iter().filter(|place| Some(&place.user) != excluded) {
            let member = rows::expect(&step.rows, &MemberKey { thread, user: user.clone() })?;
            if role == Role::Admin {
                if is_deactivated(&step.rows, thread, &user, &member)? {
                    continue;
                }
                return Ok(Successor::NotNeeded);
            }
            if step.is_version_10() {
                return Ok(Successor::Found(user));
            }
            if row.vacant_after.zip(member.current()).is_some_and(|(vacant, stay)| stay.joined_seq > vacant) {
                // The remaining members joined even later.
                return Ok(best.map_or(Successor::Missing, |(_, user)| Successor::Found(user)));
            }
            let known = step.get(&MemberDevicesKey { thread, user: user.clone() })?;
            if known.is_none() && arriving.is_none() {
                arriving = Some(outbox::arriving(&step.rows, thread)?);
            }
            let (status, has_keys) = match known {
                Some(row) => (row.status, !row.devices.is_empty()),
                None if arriving.as_ref().is_some_and(|users| users.contains(&user)) => (None, false),
                // The role of a tenant's user is unknown until the user's first request.
                None if head.tenant.is_some() => continue,
                // A user without a profile or devices has no snapshot.
                None => (Some(MemberStatus::Person), false),
            };
            let is_bot = match status {
                None => return Ok(Successor::Missing),
                Some(MemberStatus::Person) => false,
                Some(MemberStatus::Bot) if has_keys => true,
                Some(_) => continue,
            };
            let is_suspended =
                step.get(&MemberAccessKey { user: user.clone() })?.is_some_and(|row| row.access.suspended);
            let drawbacks = [is_suspended, is_bot, member.is_request(), !head.readable && !has_keys];
            if !drawbacks.contains(&true) {
                return Ok(Successor::Found(user));
            }
            if best.as_ref().is_none_or(|(least, _)| drawbacks < *least) {
                best = Some((drawbacks, user));
            }
        }
        page = by_seniority(&step.rows, (thread, &head), Some(last))?;
    }
    Ok(best.map_or(Successor::Missing, |(_, user)| Successor::Found(user)))
}

/// A page of the current members: admins first, then in order of joining and of name. A group has only one page.
fn by_seniority(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    after: Option<MemberPlace>,
) -> Result<Vec<MemberPlace>, TableError> {
    if head.channel {
        return roster::places(tables, thread, None, after, PAGE);
    }
    let members = if after.is_none() { membership::members(tables, thread)? } else { Vec::new() };
    let mut places: Vec<_> = members.iter().filter_map(|(user, member)| roster::place(user, member)).collect();
    // The rows are in order of name, and the sort is stable.
    places.sort_by_key(|place| (place.role != Role::Admin, place.joined));
    Ok(places)
}
