//! Query for messages in the order of their latest changes.
//!
//! Owns: finding them from the thread's events, without an index: a message's row names its latest change, and an event
//! that is a change names its message.
//! Must not know: cursors' text form.
//! Invariants: a message in sight comes once, at its latest change or else where it was sent, wherever the viewer was when
//! it changed, and whether or not a block hides the change from it; pages that follow `next` give them all; a page looks at a
//! bounded number of rows, so it may be short of its limit, or empty, and yet not the last.

use super::super::rows::event::{EventKey, EventRow};
use super::super::rows::message::{self, MessageKey};
use super::history::{Page, end_before};
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::tables::{Direction, TableError};
use crate::threads::rows::member::SeqRange;
use crate::threads::view::View;
use bytes::Bytes;
use messenger_proto::cold::{OpenGap, UpdateGap};
use messenger_proto::ids::{DeviceId, Seq};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// Rows of either kind that one page looks at.
const SCAN_MAX: usize = 2_000;

/// Up to `limit` messages whose latest change is after an event. Adds the unavailable messages that it omits to `gaps`.
pub(crate) fn changed(
    view: &View<'_>,
    device: &DeviceId,
    after: Seq,
    limit: usize,
    gaps: &mut Vec<UpdateGap>,
) -> Result<Page, TableError> {
    let after = after.max(view.member.cleared().seq);
    let range = SeqRange { first: Seq(after.0.saturating_add(1)), last: view.head.seq };
    if range.first > range.last {
        return Ok(Page { messages: Vec::new(), places: Vec::new(), next: None });
    }
    let sent = unchanged(view, range, limit)?;
    let changes = changes(view, range, limit)?;
    // Beyond where either scan stopped, the other one's finds may not be the next.
    let known_to = [sent.stopped_at, changes.stopped_at].into_iter().flatten().min();
    let mut places: BTreeMap<Seq, Seq> = sent.places;
    places.extend(changes.places);
    if let Some(known_to) = known_to {
        places.retain(|place, _| *place <= known_to);
    }
    let full = places.keys().nth(limit.saturating_sub(1)).filter(|_| places.len() > limit);
    let mut page = Page { messages: Vec::new(), places: Vec::new(), next: full.copied().or(known_to) };
    // A client that fills a gap reads no frames meanwhile. If the gap is recorded, it receives the omitted messages later.
    let gap = cold::gaps::find(view.tables, view.id, view.visibility.viewer(), device)?;
    let from = gap.map(|gap| gap.from).filter(|from| from.seq <= after);
    let (mut omitted, mut unavailable) = (Vec::new(), None);
    for (place, seq) in places.into_iter().take(limit) {
        let key = MessageKey { thread: view.id, seq };
        // The rows after an unavailable one are still read, so that their blocks are fetched concurrently.
        match cold::optional(view.tables, rows::expect(view.tables, &key))? {
            Some(row) if unavailable.is_none() => {
                page.messages.push(view.message(Some(device), key, row)?);
                page.places.push(place);
            }
            None if from.is_some() => omitted.push(seq),
            None => unavailable = unavailable.or(Some(key)),
            Some(_) => {}
        }
    }
    if let Some(from) = from.filter(|_| !omitted.is_empty()) {
        let (user, opens) = (view.visibility.viewer().clone(), Some(OpenGap { from, messages: omitted }));
        gaps.push(UpdateGap { thread: view.id, user, device: device.clone(), rewinds: false, opens });
    }
    if let Some(key) = unavailable {
        page.next = Some(end_before(view, key, page.places.last().copied(), after)?);
    }
    Ok(page)
}

/// What a scan found: the places of changes, each with its message.
#[derive(Default)]
struct Found {
    places: BTreeMap<Seq, Seq>,
    /// The last row looked at, unless it was the last there is.
    stopped_at: Option<Seq>,
    looked_at: usize,
}

impl Found {
    /// Whether to look at another row after the one at `seq`.
    fn looked(&mut self, seq: Seq, end: Seq, limit: usize) -> ControlFlow<()> {
        self.looked_at += 1;
        if seq >= end || (self.places.len() <= limit && self.looked_at < SCAN_MAX) {
            return ControlFlow::Continue(());
        }
        self.stopped_at = Some(seq);
        ControlFlow::Break(())
    }
}

/// Messages in sight that are as they were sent.
fn unchanged(view: &View<'_>, range: SeqRange, limit: usize) -> Result<Found, TableError> {
    let mut found = Found::default();
    rows::scan::<MessageKey>(
        &Outlines(view.tables),
        &message::messages(view.id, range),
        Direction::Forward,
        |key, row| {
            if view.member.sees(key.seq) {
                let meta = message::meta_of(row)?;
                if meta.changed == Seq(0) && !view.visibility.hides(view.tables, &meta.sender, key.seq)? {
                    found.places.insert(key.seq, key.seq);
                }
            }
            Ok(found.looked(key.seq, range.last, limit))
        },
    )?;
    Ok(found)
}

/// The latest changes of messages in sight.
fn changes(view: &View<'_>, range: SeqRange, limit: usize) -> Result<Found, TableError> {
    let (mut found, mut latest) = (Found::default(), BTreeMap::new());
    let events = KeyWriter::of::<EventKey>().thread(view.id).numbers(range.first, range.last);
    rows::scan::<EventKey>(view.tables, &events, Direction::Forward, |key, row| {
        let EventRow { body, .. } = rows::decode::<EventKey>(Bytes::copy_from_slice(row))?;
        if let Some(of) = body.subject().map(|of| of.seq)
            && view.member.sees(of)
        {
            let known = latest.get(&of).copied();
            let changed = if let Some(changed) = known {
                changed
            } else {
                let meta = cold::expect_meta(view.tables, MessageKey { thread: view.id, seq: of })?;
                // No event has the number that one hidden from the viewer is given here.
                if view.visibility.hides(view.tables, &meta.sender, of)? { Seq(0) } else { meta.changed }
            };
            latest.insert(of, changed);
            if changed == key.seq {
                found.places.insert(key.seq, of);
            }
        }
        Ok(found.looked(key.seq, range.last, limit))
    })?;
    Ok(found)
}
