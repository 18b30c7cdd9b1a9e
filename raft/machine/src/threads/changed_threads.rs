//! The threads that each of a user's devices has to visit, so that a wake does not read the entries of the dormant ones.
//!
//! Owns: keeping those lists in step with the index, and rebuilding a missing one.
//! Must not know: why an entry changes.
//! Invariants: a device's list includes every entry that is not dormant for it, so any list also includes every active thread. Without
//! a list, a query reads the whole index and returns the same result.

use super::list;
use super::recent::Entry;
use super::rows::changed_threads::{ChangedThreadsKey, ChangedThreadsRow, DeviceChanges};
use super::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use bytes::Bytes;
use messenger_proto::dormancy::{CaughtUpDevice, DORMANT_DEVICES_MAX};
use messenger_proto::ids::{DeviceId, MessageId, ThreadId, UserId};
use std::ops::ControlFlow;

/// The most threads in a list. It bounds the row that each mark rewrites. Log replay depends on this value.
pub(crate) const CHANGED_MAX: usize = 256;
/// The index entries that one command may read in order to rebuild lists. Log replay depends on this value.
pub(super) const REBUILD_ROWS_MAX: usize = list::LIST_MAX;

/// Returns the user's lists, if the latest copy was stored in this history. Otherwise, queries treat every thread as active.
pub(crate) fn read(tables: &dyn Tables, user: &UserId, history: u64) -> Result<Option<ChangedThreadsRow>, TableError> {
    Ok(rows::get(tables, &ChangedThreadsKey { user: user.clone() })?.filter(|row| row.history == history))
}

impl ChangedThreadsRow {
    /// A list that includes all threads that the device has to visit.
    pub(crate) fn of_device(&self, device: &DeviceId, last_seen: Option<MessageId>) -> Option<&[ThreadId]> {
        self.devices.iter().find(|it| it.caught_up.covers(device, last_seen)).map(|it| &it.threads[..])
    }

    /// A list that includes all threads that are not dormant.
    pub(crate) fn active(&self) -> Option<&[ThreadId]> {
        self.devices.iter().map(|it| &it.threads[..]).min_by_key(|threads| threads.len())
    }
}

/// Reads the index entries of a list, if there is one.
pub(crate) fn entries(
    tables: &dyn Tables,
    user: &UserId,
    threads: Option<&[ThreadId]>,
) -> Result<Option<Vec<Entry>>, TableError> {
    let Some(threads) = threads else { return Ok(None) };
    let mut entries = Vec::with_capacity(threads.len());
    for &thread in threads {
        entries.extend(rows::get(tables, &UserThreadKey { user: user.clone(), thread })?.map(|entry| (thread, entry)));
    }
    Ok(Some(entries))
}

fn is_changed(entry: &UserThreadRow, history: u64, caught_up: &CaughtUpDevice) -> bool {
    !entry.is_caught_up(history, &caught_up.device, caught_up.last_seen)
}

/// Updates the lists for an entry that is being replaced or deleted.
pub(super) fn update(step: &mut Step<'_>, key: &UserThreadKey, new: Option<&UserThreadRow>) -> Result<(), TableError> {
    let row_key = ChangedThreadsKey { user: key.user.clone() };
    let Some(mut row) = step.get(&row_key)? else { return Ok(()) };
    let (before, mut is_modified) = (row.devices.len(), false);
    for DeviceChanges { caught_up, threads } in &mut row.devices {
        match (threads.binary_search(&key.thread), new.is_some_and(|new| is_changed(new, row.history, caught_up))) {
            (Ok(index), false) => _ = threads.remove(index),
            (Err(index), true) => threads.insert(index, key.thread),
            _ => continue,
        }
        is_modified = true;
    }
    // The queries of a service account use its order of activity instead.
    let is_tracked = new.is_some_and(|new| new.active_at.is_some());
    row.devices.retain(|it| it.threads.len() <= CHANGED_MAX && !is_tracked);
    if is_modified || row.devices.len() < before {
        step.put(&row_key, &row);
    }
    Ok(())
}

/// Prepares the lists for a device's new copies. It drops those that the copies would invalidate.
pub(super) fn prepare(
    step: &mut Step<'_>,
    user: &UserId,
    history: u64,
    new: &CaughtUpDevice,
) -> Result<(), TableError> {
    let stored = read(&step.rows, user, history)?;
    let mut row = stored.clone().unwrap_or(ChangedThreadsRow { history, devices: Vec::new() });
    row.devices.retain(|it| it.caught_up.device != new.device || it.caught_up.covers(&new.device, new.last_seen));
    for changes in row.devices.iter_mut().filter(|it| it.caught_up.device == new.device) {
        changes.caught_up.last_seen = new.last_seen;
    }
    if stored.as_ref() != Some(&row) {
        step.put(&ChangedThreadsKey { user: user.clone() }, &row);
    }
    Ok(())
}

/// Creates a device's list from the index, unless it exists or would be too long. `budget` limits the entries that are read.
pub(super) fn rebuild(
    step: &mut Step<'_>,
    (user, caught_up): (&UserId, &CaughtUpDevice),
    history: u64,
    budget: &mut usize,
) -> Result<(), TableError> {
    let is_missing = |row: &ChangedThreadsRow| row.devices.iter().all(|it| it.caught_up.device != caught_up.device);
    let Some(mut row) = read(&step.rows, user, history)?.filter(is_missing) else { return Ok(()) };
    let (range, mut threads, mut fits) =
        (KeyWriter::of::<UserThreadKey>().slotted_user(user).range(), Vec::new(), true);
    rows::scan::<UserThreadKey>(&step.rows, &range, Direction::Forward, |key, value| {
        let entry = rows::decode::<UserThreadKey>(Bytes::copy_from_slice(value))?;
        threads.extend(is_changed(&entry, history, caught_up).then_some(key.thread));
        fits = *budget > 0 && threads.len() <= CHANGED_MAX && entry.active_at.is_none();
        *budget = budget.saturating_sub(1);
        Ok(if fits { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    })?;
    if fits {
        if row.devices.len() == DORMANT_DEVICES_MAX {
            row.devices.remove(0);
        }
        row.devices.push(DeviceChanges { caught_up: caught_up.clone(), threads });
        step.put(&ChangedThreadsKey { user: user.clone() }, &row);
    }
    Ok(())
}
