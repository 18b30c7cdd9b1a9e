//! Copies of [dormant](super::dormancy) threads, at the member's shard.
//!
//! Owns: storing a copy in the thread's index entry, dropping it at a mark, and the queries that use copies.
//! Must not know: how a copy is computed, or whether the shard may have missed a mark.
//! Invariants: copies and marks can be repeated and can arrive in any order. A copy is never stored after the mark of its period, or
//! for an earlier membership. A summary row exists only for a device that its entry lists.

use super::list;
use super::recent::Entry;
use super::rows::dormant_summary::{DormantSummaryKey, DormantSummaryRow};
use super::rows::user_thread::{DormantState, UserThreadKey, UserThreadRow};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop};
use crate::engine::tables::{TableError, Tables};
use crate::messages::query::caught_up;
use crate::users::deletion;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::command::Command;
use messenger_proto::dormancy::{
    DORMANT_DEVICES_MAX, DormantCopy, DormantPage, DormantPageRequest, DormantUnread, DormantUnreadQuery, OmitDormant,
    StoreDormant,
};
use messenger_proto::event::{Event, UserEvent};
use messenger_proto::ids::{DeviceId, Millis};
use messenger_proto::model::ThreadSummary;
use messenger_proto::query::{ThreadActivity, UserThreadsQuery};
use messenger_proto::service_accounts::ListedThreadsQuery;
use messenger_proto::unread::UnreadThread;
use messenger_proto::wire::Wire;
use std::cmp::Reverse;

fn summary_key(key: &UserThreadKey, device: &DeviceId) -> DormantSummaryKey {
    DormantSummaryKey { user: key.user.clone(), thread: key.thread, device: device.clone() }
}

/// Deletes the summary rows of an entry whose state is being dropped.
pub(super) fn drop_summaries(step: &mut Step<'_>, key: &UserThreadKey, state: Option<&DormantState>) {
    for caught_up in state.iter().flat_map(|state| &state.devices) {
        step.delete(&summary_key(key, &caught_up.device));
    }
}

impl Rule for StoreDormant {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        for copy in &self.copies {
            store(step, self.history, copy)?;
        }
        Ok(Outcome::done(None))
    }
}

fn store(step: &mut Step<'_>, history: u64, copy: &DormantCopy) -> Result<(), TableError> {
    let key = UserThreadKey { user: copy.user.clone(), thread: copy.thread };
    let Some(mut entry) = step.get(&key)? else { return Ok(()) };
    let is_outdated = entry.marked >= Some(copy.overview.since) || copy.seq < entry.source_seq;
    if is_outdated || entry.active_at.is_some() || deletion::is_deleted(&step.rows, &copy.user)? {
        return Ok(());
    }
    let mut devices = match entry.dormant.take() {
        Some(state) if state.history == history && state.overview.since == copy.overview.since => state.devices,
        other => {
            drop_summaries(step, &key, other.as_deref());
            Vec::new()
        }
    };
    devices.retain(|other| other.device != copy.device.device);
    if devices.len() == DORMANT_DEVICES_MAX {
        step.delete(&summary_key(&key, &devices.remove(0).device));
    }
    devices.push(copy.device.clone());
    if let Some(summary) = &copy.summary {
        step.put(&summary_key(&key, &copy.device.device), &DormantSummaryRow { summary: summary.clone() });
    }
    entry.dormant = Some(Box::new(DormantState { history, overview: copy.overview.clone(), devices }));
    step.put(&key, &entry);
    Ok(())
}

/// Applies the mark that ends the dormancy which began at `since`. Its event makes the user's sessions follow the thread.
pub(super) fn mark(step: &mut Step<'_>, key: UserThreadKey, since: Millis) -> Result<(), TableError> {
    let Some(mut entry) = step.get(&key)? else { return Ok(()) };
    if entry.marked >= Some(since) || bug_injection::is(Bug::MarkLost) {
        return Ok(());
    }
    entry.marked = Some(since);
    let outdated = entry.dormant.take_if(|state| state.overview.since <= since);
    drop_summaries(step, &key, outdated.as_deref());
    step.put(&key, &entry);
    let UserThreadKey { user, thread } = key;
    step.emit_event(Event::User(UserEvent { user, thread, present: true, source_seq: entry.source_seq }));
    Ok(())
}

/// Whether a resume of the entry's thread would return nothing to the device.
pub(crate) fn is_caught_up((thread, entry): &Entry, device: &DeviceId, omit: OmitDormant) -> bool {
    let known = entry.dormant_in(omit.history).and_then(|state| state.devices.iter().find(|it| it.device == *device));
    let presented = caught_up::seen_at(omit.last_seen, *thread);
    known.zip(presented).is_some_and(|(known, presented)| known.seen_at.unwrap_or(caught_up::NO_LAST_SEEN) <= presented)
}

/// Divides a user's whole index into the active threads and the next dormant ones of a list.
pub(super) fn page(
    tables: &dyn Tables,
    entries: &[Entry],
    (query, request): (&ListedThreadsQuery, &DormantPageRequest),
) -> Result<DormantPage, TableError> {
    let rank = |row: &ThreadActivity| (Reverse(row.at), row.thread);
    let mut page = DormantPage::default();
    for (thread, entry) in entries {
        let overview = entry.dormant_in(request.history).map(|state| &state.overview);
        match overview.filter(|overview| overview.active_at <= request.active_until) {
            None => page.active.push(*thread),
            Some(overview) if overview.list == Some(query.list) => {
                page.dormant.push(ThreadActivity { thread: *thread, at: overview.active_at });
            }
            Some(_) => {}
        }
    }
    page.dormant.retain(|row| query.after.as_ref().is_none_or(|after| rank(row) > rank(after)));
    page.dormant.sort_unstable_by_key(rank);
    page.dormant.truncate(query.limit as usize);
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
        let mut unread = Vec::new();
        let mut count = |entry: &UserThreadRow| {
            let overview = &entry.dormant_in(self.history?)?.overview;
            let muted = overview.muted_until.is_some_and(|until| until > now);
            unread.extend(overview.unread.clone().map(|counts| UnreadThread { muted, ..counts }));
            Some(())
        };
        let query = UserThreadsQuery { user: self.user.clone(), left_since: None, accepted: false };
        let active = list::user_threads(tables, &query, |(_, entry)| count(entry).is_none())?;
        Ok(DormantUnread { active, unread })
    }
}
