//! Copies of [dormant](super::dormancy) threads, at the member's shard.
//!
//! Owns: storing a copy in the thread's index entry, dropping it at a mark, the rows that are derived from it, and the queries that use them.
//! Must not know: how a copy is computed, or whether the shard may have missed a mark.
//! Invariants: copies and marks can be repeated and can arrive in any order. A copy is never stored after the mark of its period, or
//! for an earlier membership. A summary row exists only for a device that its entry lists. A service account has no copies, because its
//! entries are also read from rows that no mark updates.

use super::recent::Entry;
use super::rows::dormant_listing::DormantListingKey;
use super::rows::dormant_summary::{DormantSummaryKey, DormantSummaryRow};
use super::rows::dormant_unread::DormantUnreadKey;
use super::rows::user_thread::{DormantState, UserThreadKey, UserThreadRow};
use super::{changed_threads, list};
use crate::engine::apply::Outcome;
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::rows::{self, Nothing};
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::users::deletion;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::Command;
use messenger_proto::dormancy::{
    DORMANT_DEVICES_MAX, DormantCopy, DormantPage, DormantPageRequest, DormantUnread, DormantUnreadQuery, StoreDormant,
};
use messenger_proto::event::{Event, UserEvent};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, Millis, ThreadId};
use messenger_proto::model::ThreadSummary;
use messenger_proto::query::{ThreadActivity, UserThreadsQuery};
use messenger_proto::service_accounts::ListedThreadsQuery;
use messenger_proto::unread::UnreadThread;
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;

/// The summary rows that one command deletes after a change of timeline. Log replay depends on this value.
pub(crate) const SWEPT_SUMMARIES: usize = 1_024;

fn summary_key(key: &UserThreadKey, device: &DeviceId) -> DormantSummaryKey {
    DormantSummaryKey { user: key.user.clone(), thread: key.thread, device: device.clone() }
}

fn listing_key(
    key: &UserThreadKey,
    DormantState { history, overview, .. }: &DormantState,
) -> Option<DormantListingKey> {
    let activity = ThreadActivity { thread: key.thread, at: overview.active_at };
    overview.list.map(|list| DormantListingKey::new(&key.user, *history, list, &activity))
}

fn unread_key(key: &UserThreadKey, state: &DormantState) -> Option<DormantUnreadKey> {
    let is_unread = state.overview.unread.is_some();
    is_unread.then(|| DormantUnreadKey { user: key.user.clone(), history: state.history, thread: key.thread })
}

/// Writes an index entry that was `old`, or deletes it, together with the rows that are derived from its copy.
pub(super) fn replace_entry(
    step: &mut Step<'_>,
    key: &UserThreadKey,
    old: Option<&UserThreadRow>,
    new: Option<&UserThreadRow>,
) -> Result<(), TableError> {
    match new {
        Some(new) => step.put(key, new),
        None if old.is_some() => step.delete(key),
        None => {}
    }
    if !step.has(Feature::Dormancy) {
        return Ok(());
    }
    let [before, after] = [old, new].map(|entry| entry.and_then(|entry| entry.dormant.as_deref()));
    let same_period = before.zip(after).is_some_and(|(before, after)| is_same_period(before, after));
    if let Some(before) = before {
        let kept = after.filter(|_| same_period).map_or(&[][..], |after| &after.devices);
        for dropped in before.devices.iter().filter(|old| kept.iter().all(|new| new.device != old.device)) {
            step.delete(&summary_key(key, &dropped.device));
        }
    }
    if before.map(|it| (it.history, &it.overview)) != after.map(|it| (it.history, &it.overview)) {
        if let Some(before) = before {
            if let Some(key) = &listing_key(key, before) {
                step.delete(key);
            }
            if let Some(key) = &unread_key(key, before) {
                step.delete(key);
            }
        }
        if let Some(after) = after {
            if let Some(key) = &listing_key(key, after) {
                step.put(key, &Nothing {});
            }
            if let Some(key) = &unread_key(key, after) {
                step.put(key, &after.overview);
            }
        }
    }
    changed_threads::update(step, key, new)
}

fn is_same_period(a: &DormantState, b: &DormantState) -> bool {
    a.history == b.history && a.overview.since == b.overview.since
}

impl Rule for StoreDormant {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let (mut stored, mut budget) = (BTreeMap::new(), changed_threads::REBUILD_ROWS_MAX);
        for copy in &self.copies {
            if store(step, self.history, copy)? {
                stored.insert((&copy.user, &copy.device.device), &copy.device);
            }
        }
        for ((user, _), caught_up) in stored {
            changed_threads::rebuild(step, (user, caught_up), self.history, &mut budget)?;
        }
        Ok(Outcome::done(None))
    }
}

/// Stores a copy and returns `true`, unless it is outdated.
fn store(step: &mut Step<'_>, history: u64, copy: &DormantCopy) -> Result<bool, TableError> {
    let key = UserThreadKey { user: copy.user.clone(), thread: copy.thread };
    let Some(old) = step.get(&key)? else { return Ok(false) };
    let is_outdated = old.marked >= Some(copy.overview.since) || copy.seq < old.source_seq;
    if is_outdated || old.active_at.is_some() || deletion::is_deleted(&step.rows, &copy.user)? {
        return Ok(false);
    }
    let mut state = DormantState { history, overview: copy.overview.clone(), devices: Vec::new() };
    if let Some(known) = old.dormant.as_deref().filter(|known| is_same_period(known, &state)) {
        state.devices.extend(known.devices.iter().filter(|other| other.device != copy.device.device).cloned());
    }
    if state.devices.len() == DORMANT_DEVICES_MAX {
        state.devices.remove(0);
    }
    state.devices.push(copy.device.clone());
    changed_threads::prepare(step, &copy.user, history, &copy.device)?;
    replace_entry(step, &key, Some(&old), Some(&UserThreadRow { dormant: Some(Box::new(state)), ..old.clone() }))?;
    if let Some(summary) = &copy.summary {
        step.put(&summary_key(&key, &copy.device.device), &DormantSummaryRow { summary: summary.clone() });
    }
    Ok(true)
}

/// Applies the mark that ends the dormancy which began at `since`. Its event makes the user's sessions follow the thread.
pub(super) fn mark(step: &mut Step<'_>, key: UserThreadKey, since: Millis) -> Result<(), TableError> {
    let Some(old) = step.get(&key)? else { return Ok(()) };
    if old.marked >= Some(since) || bug_injection::is(Bug::MarkLost) {
        return Ok(());
    }
    let dormant = old.dormant.clone().filter(|state| state.overview.since > since);
    replace_entry(step, &key, Some(&old), Some(&UserThreadRow { marked: Some(since), dormant, ..old }))?;
    let UserThreadKey { user, thread } = key;
    step.emit_event(Event::User(UserEvent { user, thread, present: true, source_seq: old.source_seq }));
    Ok(())
}

/// Deletes the next summary rows that may be from an earlier timeline. Their threads may have forgotten the copies, and would then not
/// report that a copied message was deleted. A page reads a missing row from its thread.
pub(crate) fn sweep_summaries(step: &mut Step<'_>) -> Result<(), TableError> {
    let Some(from) = step.shard.summaries_from.take() else { return Ok(()) };
    let range = KeyRange { from: from.into(), ..KeyWriter::of::<DormantSummaryKey>().range() };
    let found = rows::collect::<DormantSummaryKey>(&step.rows, &range, Direction::Forward, SWEPT_SUMMARIES)?;
    for (key, _) in &found {
        step.delete(key);
    }
    let last = found.last().filter(|_| found.len() == SWEPT_SUMMARIES);
    step.shard.summaries_from = last.map(|(key, _)| range.after(key).from.into());
    Ok(())
}

/// Returns the active threads among `entries`, which must include all of them, and the next dormant ones of a list.
pub(super) fn page(
    tables: &dyn Tables,
    entries: &[Entry],
    (query, request): (&ListedThreadsQuery, &DormantPageRequest),
) -> Result<DormantPage, TableError> {
    let key_of = |activity| DormantListingKey::new(&query.user, request.history, query.list, activity);
    let newest = ThreadActivity { thread: ThreadId([0; 16]), at: request.active_until };
    let (list, boundary) = (key_of(&newest).list(), key_of(&newest).encode());
    let mut rest = query.after.as_ref().map_or_else(|| list.clone(), |after| list.clone().after(&key_of(after)));
    rest.from = rest.from.max(boundary.clone());
    let listed = |range: &KeyRange, limit: usize| {
        let found = rows::collect::<DormantListingKey>(tables, range, Direction::Forward, limit);
        found.map(|found| found.into_iter().map(|(key, _)| key.activity()))
    };

    let mut page = DormantPage { dormant: listed(&rest, query.limit as usize)?.collect(), ..DormantPage::default() };
    page.active.extend(entries.iter().filter(|(_, entry)| entry.dormant_in(request.history).is_none()).map(|it| it.0));
    page.active.extend(listed(&KeyRange { to: boundary, ..list }, list::LIST_MAX)?.map(|later| later.thread));
    page.active.sort_unstable();
    for row in &page.dormant {
        let key = DormantSummaryKey { user: query.user.clone(), thread: row.thread, device: request.device.clone() };
        let Some(DormantSummaryRow { summary }) = rows::get(tables, &key)? else { continue };
        let summary = ThreadSummary::decode_from(summary);
        page.summaries.push(summary.map_err(|error| TableError(format!("corrupt summary of a thread: {error}")))?);
    }
    Ok(page)
}

impl Lookup for DormantUnreadQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<DormantUnread, Stop> {
        let query = UserThreadsQuery { user: self.user.clone(), left_since: None, accepted: false };
        let changed = self.history.map(|history| changed_threads::read(tables, &self.user, history)).transpose()?;
        let Some(changed) = changed.flatten() else {
            return Ok(DormantUnread { active: query.look_up(tables, now)?, unread: Vec::new() });
        };
        let (history, known) = (changed.history, changed_threads::entries(tables, &self.user, changed.active())?);
        let active = list::user_threads(tables, &query, known, |(_, entry)| entry.dormant_in(history).is_none())?;
        let range = KeyWriter::of::<DormantUnreadKey>().slotted_user(&self.user).part(&history).range();
        let found = rows::collect::<DormantUnreadKey>(tables, &range, Direction::Forward, list::LIST_MAX)?;
        let unread = found.into_iter().filter_map(|(_, overview)| {
            let muted = overview.muted_until.is_some_and(|until| until > now);
            overview.unread.map(|counts| UnreadThread { muted, ..counts })
        });
        Ok(DormantUnread { active, unread: unread.collect() })
    }
}
