//! Member snapshots: what a thread's shard knows of its members' devices, access and blocks.
//!
//! Owns: at the user's shard, the version of the member snapshot, the queue of users whose threads are to be told, and who is
//! told when a thread takes the user in; at a thread's shard, what it was told of its members.
//! Must not know: who carries a member snapshot, or when; what a thread does with it.
//! Invariants: the highest version is kept, so repeats and late comers change nothing. A thread that takes a user in is
//! answered with the member snapshot of that moment, and a change is told to all that the index names at some moment
//! after it: no order of the two leaves a thread behind. The answer to a change waits until it was told.

use super::rows::head::{HeadKey, HeadRow};
use super::rows::member::{MemberKey, MemberRow};
use super::rows::member_snapshot_due::{MemberSnapshotDueKey, MemberSnapshotDueRow};
use super::{activity_reports, begun, succession};
use crate::devices::access;
use crate::devices::keys;
use crate::devices::rows::member_devices::{MemberDevicesKey, MemberDevicesRow, MemberStatus};
use crate::engine::apply::Outcome;
use crate::engine::outbox;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rows::shard::ShardKey;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::moderation::user_holds;
use crate::notifications::push;
use crate::notifications::{subscribers, wake};
use crate::threads::list::threads_of;
use crate::users::blocks;
use crate::users::privacy;
use crate::users::profiles;
use crate::users::revisions;
use crate::users::rows::user::UserKey;
use messenger_proto::changed::Collection;
use messenger_proto::command::{Command, MemberSnapshotBarrier, OutboxBarrier};
use messenger_proto::event::Event;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, ThreadId, UserId};
use messenger_proto::keys::MemberDevices;
use messenger_proto::member_snapshot::{
    Access, MemberSnapshot, MemberSnapshotDelivered, NewMember, SnapshotDevice, UpdateMemberSnapshot,
};
use messenger_proto::profile::ProfileEvent;

/// What changed of a member snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    /// The devices.
    Devices,
    /// Whom the user blocks.
    Blocks,
    /// Which devices may not write.
    Access,
    /// Which devices can be woken.
    Pushes,
    /// What it says of itself.
    Profile,
    /// Whether the user sends read receipts.
    ReadReceipts,
    /// Whether the user has slash commands.
    Commands,
    /// The default notification levels or the keywords.
    Filter,
    /// Whether the user's threads report their activity.
    Tracking,
    /// Whether the user's one-to-one threads are under a legal hold.
    Hold,
}

/// Counts a change, and has the user's threads told; the answer waits for what is returned.
pub(crate) fn changed(step: &mut Step<'_>, user: &UserId, change: Change) -> Result<Option<OutboxBarrier>, Stop> {
    let key = UserKey { user: user.clone() };
    let mut row = step.get(&key)?.unwrap_or_default();
    row.snapshot_version = row.snapshot_version.max(step.shard.ahead).saturating_add(1);
    let version = row.snapshot_version;
    match change {
        Change::Devices => row.devices_version = version,
        Change::Profile => row.profile_version = version,
        Change::Blocks
        | Change::Access
        | Change::Pushes
        | Change::ReadReceipts
        | Change::Commands
        | Change::Filter
        | Change::Tracking
        | Change::Hold => {}
    }
    step.put(&key, &row);
    let is_announced = change == Change::Blocks && step.has(Feature::DeviceSync);
    if row.threads == 0
        && (!step.has(Feature::ThreadDeletion) || user_holds::former_if_held(&step.rows, user, 1)?.is_empty())
        && !begun::any(&step.rows, user)?
        && !rows::any(&step.rows, &user_holds::retained_range(user))?
    {
        if is_announced {
            revisions::collection_changed(step, user, Collection::Blocks)?;
        }
        return Ok(None);
    }
    let due = MemberSnapshotDueKey { user: user.clone() };
    let (told, blocks) = step.get(&due)?.map_or((0, 0), |row| (row.told, row.blocks));
    step.put(&due, &MemberSnapshotDueRow { version, told, blocks: if is_announced { version } else { blocks } });
    Ok(Some(OutboxBarrier::MemberSnapshot(MemberSnapshotBarrier { user: user.clone(), version })))
}

/// What an answer waits for that changes nothing itself: a change before it may not have been told yet.
pub(crate) fn outstanding(step: &Step<'_>, user: &UserId) -> Result<Option<OutboxBarrier>, Stop> {
    let row = step.get(&MemberSnapshotDueKey { user: user.clone() })?;
    let barrier = |row: MemberSnapshotDueRow| MemberSnapshotBarrier { user: user.clone(), version: row.version };
    Ok(row.map(|row| OutboxBarrier::MemberSnapshot(barrier(row))))
}

/// A user's member snapshot as it is now.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn member_snapshot_of(tables: &dyn Tables, user: &UserId) -> Result<MemberSnapshot, TableError> {
    let row = rows::get(tables, &UserKey { user: user.clone() })?.unwrap_or_default();
    if row.snapshot_version == 0 {
        return Ok(MemberSnapshot::default());
    }
    let device = |(key, row): (rows::device::DeviceKey, rows::device::DeviceRow)| SnapshotDevice {
        device: key.device,
        registration: row.registration,
    };
    let devices = keys::devices(tables, user)?.into_iter().map(device).collect();
    let (blocks, access) = (blocks::own::of(tables, user)?, access::of(tables, user)?);
    let access = (access != Access::default()).then_some(access);
    let in_force = rows::get(tables, &ShardKey)?.map(|shard| shard.version).unwrap_or_default();
    Ok(MemberSnapshot {
        version: row.snapshot_version,
        devices_version: row.devices_version,
        devices,
        blocks,
        access,
        in_force,
        profile_version: row.profile_version,
        profile: profiles::of(tables, user)?.map(Box::new),
        pushes: push::targets(tables, user)?.into_iter().map(|found| found.device).collect(),
        hides_reads: privacy::of(tables, user)?.hides_reads,
        has_commands: rows::get(tables, &rows::bot_commands::BotCommandsKey { user: user.clone() })?.is_some(),
        filter: push::preferences(tables, user)?.filter,
        is_tracked: row.is_tracked,
        is_held: user_holds::is_user_held(tables, user)?,
    })
}

/// The threads that are to be told of a user: those that its index names, those it is about to make, and those that a
/// legal hold retains or may cover.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn threads_told(tables: &dyn Tables, user: &UserId) -> Result<Vec<ThreadId>, TableError> {
    let mut threads = threads_of(tables, user)?;
    threads.extend(begun::of(tables, user)?);
    threads.extend(user_holds::retained(tables, user, None, usize::MAX)?);
    threads.extend(user_holds::former_if_held(tables, user, usize::MAX)?);
    Ok(threads)
}

impl Rule for MemberSnapshotDelivered {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        told(step, self)
    }
}

/// Takes word that all threads have a version.
fn told(step: &mut Step<'_>, op: &MemberSnapshotDelivered) -> Result<Outcome, Stop> {
    let key = MemberSnapshotDueKey { user: op.user.clone() };
    if let Some(mut row) = step.get(&key)? {
        // An earlier notification would make the devices list threads that the block has not changed yet.
        if row.told < row.blocks && row.blocks <= op.version {
            revisions::collection_changed(step, &op.user, Collection::Blocks)?;
        }
        row.told = row.told.max(op.version);
        if row.told >= row.version {
            step.delete(&key);
        } else {
            step.put(&key, &row);
        }
    }
    Ok(Outcome::done(None))
}

/// Up to `limit` users after one whose threads are yet to be told something, each with the version of its member snapshot
/// that is due.
///
/// # Errors
/// [`TableError`] when storage fails or a row is corrupt.
pub fn member_snapshots_due(
    tables: &dyn Tables,
    after: Option<UserId>,
    limit: usize,
) -> Result<Vec<(UserId, u64)>, TableError> {
    let mut range = KeyWriter::of::<MemberSnapshotDueKey>().range();
    if let Some(user) = after {
        range = range.after(&MemberSnapshotDueKey { user });
    }
    let rows = rows::collect::<MemberSnapshotDueKey>(tables, &range, Direction::Forward, limit)?;
    Ok(rows.into_iter().map(|(key, row)| (key.user, row.version)).collect())
}

/// Whether some thread may not have a version yet.
///
/// # Errors
/// [`TableError`] when storage fails or the row is corrupt.
pub(crate) fn pending(tables: &dyn Tables, barrier: &MemberSnapshotBarrier) -> Result<bool, TableError> {
    let row = rows::get(tables, &MemberSnapshotDueKey { user: barrier.user.clone() })?;
    Ok(row.is_some_and(|row| row.told < barrier.version))
}

impl Rule for UpdateMemberSnapshot {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        update(step, self, command.id)
    }
}

/// Takes a member snapshot for threads here.
fn update(step: &mut Step<'_>, op: &UpdateMemberSnapshot, command: CommandId) -> Result<Outcome, Stop> {
    access::learn(step, &op.user, &op.snapshot)?;
    for thread in &op.threads {
        let Some(former) = take(step, (*thread, &op.user), &op.snapshot, command)? else { continue };
        if former.devices < op.snapshot.devices_version && !step.head(*thread)?.channel {
            let (thread, user, version) = (*thread, op.user.clone(), op.snapshot.devices_version);
            step.emit_event(Event::MemberDevices(MemberDevices { thread, user, version }));
        }
        if former.profile < op.snapshot.profile_version {
            tell_profile(step, *thread, op)?;
        }
        if former.status != Some(MemberStatus::of(&op.snapshot)) || former.had_keys == op.snapshot.devices.is_empty() {
            succession::ensure(step, *thread)?;
        }
    }
    Ok(Outcome::done(None))
}

/// Tells a thread's members what one of them says of itself now.
fn tell_profile(step: &mut Step<'_>, thread: ThreadId, op: &UpdateMemberSnapshot) -> Result<(), Stop> {
    let head = step.head(thread)?;
    if !crate::channels::member_count::announces_profile(&step.rows, (thread, &head), &op.user)? {
        return Ok(());
    }
    let hidden_from = blocks::keeping_away(&step.rows, &head, thread, &op.user)?;
    let away = blocks::kept_away(&step.rows, thread, &op.user)?;
    let (user, version) = (op.user.clone(), op.snapshot.profile_version);
    let profile = op.snapshot.profile.clone().unwrap_or_default();
    step.emit_event(Event::Profile(ProfileEvent { user, thread: Some(thread), version, profile, away, hidden_from }));
    Ok(())
}

/// What a thread knew of a member before a snapshot.
#[derive(Default)]
struct Former {
    devices: u64,
    profile: u64,
    status: Option<MemberStatus>,
    had_keys: bool,
}

/// Takes the member snapshot that a new member's shard answered with.
pub(crate) fn enter(step: &mut Step<'_>, new: &NewMember, command: CommandId) -> Result<(), Stop> {
    take(step, (new.thread, &new.user), &new.snapshot, command)?;
    // Stays that were over before anybody answered: what was said in them is hidden like what is said now.
    let member = step.get(&MemberKey { thread: new.thread, user: new.user.clone() })?;
    for span in member.iter().flat_map(|member| &member.spans) {
        let Some(end) = &span.end else { continue };
        if outbox::is_posted(&step.rows, new.thread, span.joined_seq, &new.user)? {
            blocks::thread::passed(step, new, (span.joined_seq, end.left_seq))?;
        }
    }
    Ok(())
}

/// Deletes the snapshot of a member who has left. The caller stores `head`.
pub(crate) fn leave(step: &mut Step<'_>, thread: ThreadId, head: &mut HeadRow, user: &UserId) -> Result<(), Stop> {
    head.tracked.retain(|tracked| tracked != user);
    let devices = MemberDevicesKey { thread, user: user.clone() };
    if let Some(known) = step.get(&devices)? {
        step.delete(&devices);
        head.passive = head.passive.saturating_sub(known.is_passive().into());
        subscribers::reindex(step, thread, user, &known.keywords)?;
        crate::channels::bots::set(step, thread, user, false)?;
    }
    Ok(())
}

/// Keeps a member snapshot that is newer than what is known; what was known until now, if it was kept.
fn take(
    step: &mut Step<'_>,
    (thread, user): (ThreadId, &UserId),
    snapshot: &MemberSnapshot,
    command: CommandId,
) -> Result<Option<Former>, Stop> {
    let member = step.get(&MemberKey { thread, user: user.clone() })?;
    let Some(joined) = member.as_ref().and_then(MemberRow::current).map(|stay| stay.joined_seq) else {
        // A deleted thread stores no snapshot versions, so it ignores a release, which could be older than the hold.
        if snapshot.is_held && member.is_some() && step.head(thread)?.deletion.is_some_and(|it| !it.is_erased) {
            user_holds::update_member(step, (thread, user), true, command)?;
        }
        return Ok(None);
    };
    let key = MemberDevicesKey { thread, user: user.clone() };
    let known = step.get(&key)?;
    if snapshot.version <= known.as_ref().map_or(0, |row| row.version) {
        return Ok(None);
    }
    let former = known.as_ref().map_or_else(Former::default, |row| Former {
        devices: row.devices_version,
        profile: row.profile_version,
        status: row.status,
        had_keys: !row.devices.is_empty(),
    });
    let MemberSnapshot { version, devices_version, devices, profile_version, pushes, hides_reads, .. } =
        snapshot.clone();
    let can_be_woken = !pushes.is_empty();
    let head = step.head(thread)?;
    let (default_level, keywords) = match snapshot.filter.as_deref() {
        Some(filter) => (
            filter.chosen(rows::expect(&step.rows, &super::rows::thread::ThreadKey { thread })?.kind),
            if head.readable { filter.keywords.clone() } else { Vec::new() },
        ),
        None => (None, Vec::new()),
    };
    let row = MemberDevicesRow {
        version,
        devices_version,
        devices,
        profile_version,
        pushes,
        hides_reads,
        default_level,
        keywords,
        status: (!step.is_version_10()).then(|| MemberStatus::of(snapshot)),
        suspended: !step.is_version_10() && snapshot.access.as_ref().is_some_and(|access| access.suspended),
    };
    step.put(&key, &row);
    if head.channel {
        crate::channels::bots::set(step, thread, user, snapshot.has_commands)?;
    }
    let others = head.passive.saturating_sub(known.as_ref().is_some_and(MemberDevicesRow::is_passive).into());
    let passive = others + u32::from(row.is_passive() && !head.channel);
    let was_tracked = head.tracked.contains(user);
    if (can_be_woken && !head.pushes) || passive != head.passive {
        step.put(&HeadKey { thread }, &HeadRow { pushes: head.pushes || can_be_woken, passive, ..head });
    }
    if snapshot.is_tracked != was_tracked {
        activity_reports::set_tracked(step, (thread, user), snapshot.is_tracked)?;
    }
    user_holds::update_member(step, (thread, user), snapshot.is_held, command)?;
    subscribers::reindex(step, thread, user, known.as_ref().map_or(&[][..], |row| &row.keywords))?;
    access::learn(step, user, snapshot)?;
    access::told(step, thread, user)?;
    // Until its user's shard has answered that it joined, what comes first was so when it did.
    let enters = known.is_none() && outbox::is_posted(&step.rows, thread, joined, user)?;
    if enters && can_be_woken {
        wake::arrived(step, thread, joined, command)?;
    }
    blocks::thread::told(step, thread, user, snapshot, enters.then_some(joined))?;
    Ok(Some(former))
}
