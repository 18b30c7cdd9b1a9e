//! The copy of a [dormant](super::dormancy) thread for a member's device.
//!
//! Owns: computing a copy with the lookups that it replaces.
//! Must not know: where a copy is stored.
//! Invariants: a copy is returned only while the thread must mark the member, and only if it depends on no row outside the thread.

use super::list;
use super::memo::Unread;
use super::rows::dormant_member::DormantMemberKey;
use super::rows::head::HeadKey;
use crate::engine::memo::ThreadReads;
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::Tables;
use crate::messages::query::{caught_up, resume, unread};
use messenger_proto::dormancy::{
    CaughtUpDevice, DORMANT_SUMMARY_BYTES_MAX, DormancyRequest, DormantCopies, DormantCopiesQuery, DormantCopy,
    ThreadOverview,
};
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::query::{ActivityQuery, ResumeFrom, ResumeQuery, SummariesQuery};
use messenger_proto::slot::Slot;
use messenger_proto::unread::UNREAD_ROWS_MAX;
use messenger_proto::wire::Wire;

/// The events after the device's position that are examined. A replay can skip them all, for example because of a block.
const SCAN_BYTES: u32 = 64 * 1024;

impl Lookup for DormantCopiesQuery {
    /// Threads beyond the budget for counting are omitted. A later wake requests them again.
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<DormantCopies, Stop> {
        let (mut copies, mut budget) = (Vec::new(), UNREAD_ROWS_MAX);
        for request in &self.requests {
            let thread = request.idle.thread;
            // Finding the message of an exact position reads a row outside the thread, although only a change of the thread removes it.
            let exact = request.last_seen.filter(|id| id.slot() == Slot::of_thread(thread));
            if exact.is_some() && !is_caught_up(tables, request, exact, now)? {
                continue;
            }
            let (reads, last_seen) = (ThreadReads::new(tables, thread), request.last_seen.filter(|_| exact.is_none()));
            if is_caught_up(&reads, request, last_seen, now)? {
                copies.extend(copy(&reads, request, &mut budget)?.filter(|_| reads.is_reusable()));
            }
        }
        Ok(DormantCopies { copies })
    }
}

/// Whether the thread must mark the member, and has nothing to replay to the device if it presents `last_seen`.
fn is_caught_up(
    tables: &dyn Tables,
    DormancyRequest { idle, user, device, .. }: &DormancyRequest,
    last_seen: Option<MessageId>,
    now: Millis,
) -> Result<bool, Stop> {
    if rows::get(tables, &DormantMemberKey { thread: idle.thread, user: user.clone() })?.is_none() {
        return Ok(false);
    }
    let threads = vec![ResumeFrom { thread: idle.thread, position: None, unless_new: false }];
    let query = ResumeQuery { user: user.clone(), device: device.clone(), threads, last_seen, max_bytes: SCAN_BYTES };
    let [resumed] = &resume::resume(tables, &query, now)?.threads[..] else { return Ok(false) };
    Ok(caught_up::has_nothing_to_replay(tables, &query, resumed)?)
}

fn copy(tables: &dyn Tables, request: &DormancyRequest, budget: &mut u32) -> Result<Option<DormantCopy>, Stop> {
    let DormancyRequest { idle, user, device, last_seen } = request.clone();
    let thread = idle.thread;
    let head = rows::expect(tables, &HeadKey { thread })?;
    let Some(dormancy) = &head.dormancy else { return Ok(None) };
    let Some(counted) = unread::count_thread(tables, thread, &user, budget)? else { return Ok(None) };
    let (unread, muted_until) = match counted {
        Unread::Nothing => (None, None),
        Unread::Counted(counted) => (Some(counted.0), counted.1),
    };
    let as_of = Millis(MessageId::MS_MAX);
    let activity = ActivityQuery { viewer: user.clone(), threads: Vec::new(), as_of, list: None, filter: None };
    let (list, active_at) =
        list::listing(tables, &activity, thread)?.map_or((None, Millis(0)), |it| (it.list, it.active_at));
    let summaries = SummariesQuery { viewer: user.clone(), device: device.clone(), threads: Vec::new() };
    let summary =
        list::summary(tables, &summaries, thread)?.filter(|_| list.is_some()).map(|summary| summary.to_wire());
    Ok(Some(DormantCopy {
        user,
        thread,
        seq: head.seq,
        overview: ThreadOverview { since: dormancy.since, list, active_at, unread, muted_until },
        device: CaughtUpDevice { device, last_seen },
        summary: summary.filter(|summary| summary.len() <= DORMANT_SUMMARY_BYTES_MAX).map(Into::into),
    }))
}
