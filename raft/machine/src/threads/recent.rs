//! A service account's threads in order of activity, at the account's shard.
//!
//! While a user is *tracked*, each entry of the index has a copy whose key sorts by the thread's latest activity. The threads supply
//! those times as [`super::activity_reports`]. Each report also becomes an event, from which the account's sessions start to follow
//! the thread.
//!
//! Owns: that order, when it replaces the index, and the queries that read it.
//! Must not know: how a report reaches the shard.
//! Invariants: an entry has a copy exactly if it has `active_at`, which only increases during a membership. No query here reads a
//! number of rows that depends on the size of a large account, and an ordinary user's thread list reads no additional row.

use super::changed_threads;
use super::dormant_index;
use super::list;
use super::rows::changed_threads::ChangedThreadsRow;
use super::rows::recent_thread::RecentThreadKey;
use super::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::Lookup;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::users::rows::user::{UserKey, UserRow};
use bytes::Bytes;
use messenger_proto::command::IndexMembership;
use messenger_proto::dormancy::{DormantPage, DormantPageRequest};
use messenger_proto::event::{Event, UserEvent};
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::limits::COMPARED_THREADS_MAX;
use messenger_proto::query::{ActivityAnswer, ThreadActivity, UserThread, UserThreadsAnswer};
use messenger_proto::service_accounts::{
    ListedThreads, ListedThreadsQuery, RECENT_THREADS_MAX, SORTED_THREADS_MAX, SharedThreads, SharedThreadsQuery,
    ThreadIndex, ThreadIndexQuery,
};
use std::ops::ControlFlow;

/// A thread and its entry in a user's index.
pub(crate) type Entry = (ThreadId, UserThreadRow);

fn counters(tables: &dyn Tables, user: &UserId) -> Result<UserRow, TableError> {
    Ok(rows::get(tables, &UserKey { user: user.clone() })?.unwrap_or_default())
}

/// Whether the user has more threads than one query returns.
pub(crate) fn exceeds_recent(user: &UserRow) -> bool {
    user.is_tracked && user.threads as usize > RECENT_THREADS_MAX
}

/// Whether the thread list is read in stored order. After a designation, that waits until the existing threads have reported.
pub(crate) fn is_large(user: &UserRow) -> bool {
    let is_complete = user.is_tracked && user.ordered >= user.threads;
    (is_complete && user.threads as usize > SORTED_THREADS_MAX) || exceeds_recent(user)
}

/// Moves the copy of an entry that changes from `old` to `new`. The caller stores the entry itself.
pub(super) fn reorder(
    step: &mut Step<'_>,
    UserThreadKey { user, thread }: &UserThreadKey,
    old: Option<&UserThreadRow>,
    new: Option<&UserThreadRow>,
) -> Result<(), TableError> {
    let key_of = |row: &UserThreadRow| row.active_at.map(|at| RecentThreadKey::new(user, row.requested, at, *thread));
    let (from, to) = (old.and_then(key_of), new.and_then(key_of));
    if let Some(key) = &from {
        step.delete(key);
    }
    if let Some((key, row)) = to.as_ref().zip(new) {
        step.put(key, row);
    }
    if from.is_some() != to.is_some() {
        let mut row = counters(&step.rows, user)?;
        row.ordered = if to.is_some() { row.ordered.saturating_add(1) } else { row.ordered.saturating_sub(1) };
        step.put(&UserKey { user: user.clone() }, &row);
    }
    Ok(())
}

/// Applies a thread's report that it was active at `at`. Reports can be repeated, and can arrive in any order. A report also
/// applies to a user who is no longer tracked, because tracking can resume before the thread has noticed the interruption.
pub(super) fn record(step: &mut Step<'_>, report: &IndexMembership, at: Millis) -> Result<(), TableError> {
    let key = UserThreadKey { user: report.user.clone(), thread: report.thread };
    let Some(old) = step.get(&key)? else { return Ok(()) };
    if old.active_at < Some(at) {
        let new = UserThreadRow { active_at: Some(at), dormant: None, ..old };
        dormant_index::replace_entry(step, &key, Some(&old), Some(&new))?;
        reorder(step, &key, Some(&old), Some(&new))?;
    }
    // Two messages can have the same time, so a report that moves nothing is an event too.
    let source_seq = old.source_seq.max(report.source_seq);
    step.emit_event(Event::User(UserEvent { user: key.user, thread: key.thread, present: true, source_seq }));
    Ok(())
}

/// Returns the whole index in order of id, or `None` if `is_too_large` holds. Only a user who has been tracked has an entry with
/// `active_at`, so the counters of other users are not read.
fn index_unless(
    tables: &dyn Tables,
    user: &UserId,
    is_too_large: fn(&UserRow) -> bool,
) -> Result<Option<Vec<Entry>>, TableError> {
    let range = KeyWriter::of::<UserThreadKey>().slotted_user(user).range();
    let (mut entries, mut too_large) = (Vec::new(), None);
    rows::scan::<UserThreadKey>(tables, &range, Direction::Forward, |key, value| {
        let row = rows::decode::<UserThreadKey>(Bytes::copy_from_slice(value))?;
        if row.active_at.is_some() && too_large.is_none() {
            too_large = Some(is_too_large(&counters(tables, user)?));
        }
        entries.push((key.thread, row));
        let is_done = too_large == Some(true) || entries.len() == list::LIST_MAX;
        Ok(if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    Ok((too_large != Some(true)).then_some(entries))
}

/// Returns the user's threads in order of id, and whether they are only the most recently active. With `accepted`, it omits requests
/// and channels. Those callers compare presence, for which [`COMPARED_THREADS_MAX`] recent threads suffice.
pub(crate) fn working_set(
    tables: &dyn Tables,
    user: &UserId,
    accepted: bool,
) -> Result<(Vec<Entry>, bool), TableError> {
    let (mut entries, is_partial) = match index_unless(tables, user, exceeds_recent)? {
        Some(entries) => (entries, false),
        None => (most_recent(tables, user, if accepted { COMPARED_THREADS_MAX } else { RECENT_THREADS_MAX })?, true),
    };
    entries.retain(|(_, row)| !accepted || row.shares_presence());
    Ok((entries, is_partial))
}

/// The `limit` most recently active threads of both lists, in order of id.
fn most_recent(tables: &dyn Tables, user: &UserId, limit: usize) -> Result<Vec<Entry>, TableError> {
    let mut found = Vec::new();
    for requested in [false, true] {
        let range = RecentThreadKey::list(user, requested);
        found.extend(rows::collect::<RecentThreadKey>(tables, &range, Direction::Forward, limit)?);
    }
    found.sort_by_key(|(key, _)| key.inverted_time);
    let mut entries: Vec<Entry> = found.into_iter().take(limit).map(|(key, row)| (key.thread, row)).collect();
    entries.sort_unstable_by_key(|(thread, _)| *thread);
    Ok(entries)
}

impl Lookup for ListedThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ListedThreads, Stop> {
        let read = |request: &DormantPageRequest| changed_threads::read(tables, &self.user, request.history);
        let changed = self.dormant.as_ref().map(read).transpose()?.flatten();
        let known = changed_threads::entries(tables, &self.user, changed.as_ref().and_then(ChangedThreadsRow::active))?;
        if let Some(entries) = if known.is_some() { known } else { index_unless(tables, &self.user, is_large)? } {
            if let Some(request) = &self.dormant {
                let page = match changed {
                    Some(_) => dormant_index::page(tables, &entries, (self, request))?,
                    None => DormantPage { active: entries.iter().map(|it| it.0).collect(), ..DormantPage::default() },
                };
                return Ok(ListedThreads::Divided(page));
            }
            let threads = entries.into_iter().map(|(thread, row)| UserThread { thread, source_seq: row.source_seq });
            let all = UserThreadsAnswer { threads: threads.collect(), left: Vec::new(), is_partial: false };
            return Ok(ListedThreads::All(all));
        }
        let requested = self.list == ThreadList::Requested;
        let mut range = RecentThreadKey::list(&self.user, requested);
        if let Some(after) = &self.after {
            range = range.after(&RecentThreadKey::new(&self.user, requested, after.at, after.thread));
        }
        let limit = SORTED_THREADS_MAX.min(self.limit as usize);
        let next = rows::collect::<RecentThreadKey>(tables, &range, Direction::Forward, limit)?;
        let threads = next.iter().map(|(key, _)| ThreadActivity { thread: key.thread, at: key.active_at() }).collect();
        Ok(ListedThreads::Next(ActivityAnswer { threads }))
    }

    fn conceal(&self, listed: &mut ListedThreads, now: Millis) {
        if let ListedThreads::Divided(page) = listed {
            list::conceal(&mut page.summaries, now);
        }
    }
}

impl Lookup for ThreadIndexQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<ThreadIndex, Stop> {
        let user = counters(tables, &self.user)?;
        let mut index = ThreadIndex { threads: Vec::new(), is_large: is_large(&user), is_service: user.is_service };
        if !index.is_large {
            let (entries, _) = working_set(tables, &self.user, self.accepted)?;
            index.threads = entries.into_iter().map(|(thread, _)| thread).collect();
        }
        Ok(index)
    }
}

impl Lookup for SharedThreadsQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<SharedThreads, Stop> {
        let mut threads = Vec::new();
        for &thread in &self.threads {
            let entry = rows::get(tables, &UserThreadKey { user: self.user.clone(), thread })?;
            if entry.is_some_and(|row| !self.accepted || row.shares_presence()) {
                threads.push(thread);
            }
        }
        Ok(SharedThreads { threads })
    }
}
