//! Query for pages of a thread's messages.
//!
//! Owns: the ranges a page is cut from, in either direction.
//! Must not know: cursors' text form.
//! Invariants: pages that follow `next` give every visible message once, in order; `next` is absent when there is no
//! more, and only where blocks or a filter hide a great many messages does it lead to a page without any. A page is bounded in bytes,
//! and so is what those take who ask for many and read none.

use super::super::rows::message::{self, MessageKey};
use super::super::rows::message_id::MessageIdKey;
use super::super::rows::reply::ReplyKey;
use super::{changed, locate, receipts};
use crate::cold::{self, Outlines};
use crate::engine::rows;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::Lookup;
use crate::engine::step::{Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::messages::disappear;
use crate::threads::membership::is_arriving;
use crate::threads::view::View;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{DeviceId, MessageId, Millis, Seq};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::model::Message;
use messenger_proto::query::{HistoryQuery, HistoryRange, MessagesAnswer};
use messenger_proto::replies::{FilteredHistoryQuery, HistoryFilter};
use messenger_proto::slot::Slot;
use messenger_proto::weight;
use std::ops::ControlFlow;

/// Events `after < seq <= up_to`, from one end or the other.
struct Window {
    after: Seq,
    up_to: Seq,
    direction: Direction,
}

/// Messages with their places: from where to go on after each.
pub(crate) struct Page {
    pub(crate) messages: Vec<Message>,
    pub(crate) places: Vec<Seq>,
    pub(crate) next: Option<Seq>,
}

impl Page {
    /// What of it may be sent at once.
    fn within(mut self, bytes: usize) -> MessagesAnswer {
        let weights = self.messages.iter().map(|message| weight::BASE + weight::of_message(message));
        let sums = weights.scan(0, |sum, weight| {
            *sum += weight;
            Some(*sum)
        });
        let fitting = sums.take_while(|sum| *sum <= bytes).count().max(1);
        if fitting < self.messages.len() {
            self.messages.truncate(fitting);
            self.next = self.places.get(fitting - 1).copied();
        }
        MessagesAnswer { messages: self.messages, next: self.next, gaps: Vec::new() }
    }
}

impl Lookup for HistoryQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MessagesAnswer, Stop> {
        history(tables, self)
    }

    fn conceal(&self, page: &mut MessagesAnswer, now: Millis) {
        page.messages.iter_mut().for_each(|message| disappear::conceal(message, now));
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}

impl Lookup for FilteredHistoryQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<MessagesAnswer, Stop> {
        let view = View::open(tables, self.thread, &self.viewer)?;
        let (window, limit) = (window(&view, &self.range)?, self.limit.clamp(1, PAGE_MAX) as usize);
        let root = self.filter.root.map(|id| root_seq(&view, id)).transpose()?;
        let mut page = page(&view, &self.device, (&window, self.filter, root), limit)?;
        receipts::count_own(tables, &self.viewer, &mut page.messages)?;
        Ok(page.within(PAGE_BYTES_MAX))
    }

    fn conceal(&self, page: &mut MessagesAnswer, now: Millis) {
        page.messages.iter_mut().for_each(|message| disappear::conceal(message, now));
    }

    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        Ok((!is_arriving(tables, self.thread, &self.viewer)?).then_some(self))
    }
}

/// The root need not be visible: the viewer may have joined after it was sent, and still sees the later replies.
fn root_seq(view: &View<'_>, id: MessageId) -> Result<Seq, Stop> {
    match rows::get(view.tables, &MessageIdKey { id })?.filter(|place| place.thread == view.id) {
        Some(place) => Ok(place.seq),
        None => refuse_field("root_id", "must be the id of a message in this thread"),
    }
}

/// A page of messages.
pub(crate) fn history(tables: &dyn Tables, query: &HistoryQuery) -> Result<MessagesAnswer, Stop> {
    let view = View::open(tables, query.thread, &query.viewer)?;
    let limit = query.limit.clamp(1, PAGE_MAX) as usize;
    let mut gaps = Vec::new();
    let mut page = match &query.range {
        HistoryRange::ChangedAfter(bound) => changed::changed(&view, &query.device, bound.seq, limit, &mut gaps)?,
        range => {
            let window = window(&view, range)?;
            self::page(&view, &query.device, (&window, HistoryFilter::default(), None), limit)?
        }
    };
    receipts::count_own(tables, &query.viewer, &mut page.messages)?;
    Ok(MessagesAnswer { gaps, ..page.within(PAGE_BYTES_MAX) })
}

fn window(view: &View<'_>, range: &HistoryRange) -> Result<Window, Stop> {
    let end = view.head.seq;
    let newest_before =
        |seq: u64| Window { after: Seq(0), up_to: Seq(seq.saturating_sub(1)).min(end), direction: Direction::Backward };
    let oldest_after = |after: Seq| Window { after, up_to: end, direction: Direction::Forward };
    Ok(match range {
        HistoryRange::NewestBefore(bound) if bound.seq == Seq(0) => newest_before(u64::MAX),
        HistoryRange::NewestBefore(bound) => newest_before(bound.seq.0),
        // Changes have a page of their own kind.
        HistoryRange::OldestAfter(bound) | HistoryRange::ChangedAfter(bound) => oldest_after(bound.seq),
        HistoryRange::NewestBeforeMessage(bound) => {
            let place = place(view, bound.id, bound.id)?;
            newest_before(place.0.saturating_add(1))
        }
        HistoryRange::OldestAfterMessage(bound) => {
            oldest_after(place(view, bound.id, MessageId(bound.id.0.saturating_add(1)))?)
        }
        HistoryRange::OldestAfterTime(bound) => {
            let later = Millis(bound.at.0.saturating_add(1));
            oldest_after(locate::last_before(view.tables, view.id, &view.head, later)?.seq)
        }
    })
}

/// The last message with an id below `below`; `id`, which the client named, must be one that the thread could have.
fn place(view: &View<'_>, id: MessageId, below: MessageId) -> Result<Seq, Stop> {
    if id.slot() != Slot::of_thread(view.id) {
        return refuse(ErrorCode::InvalidRequest, "the message id does not belong to this thread");
    }
    Ok(locate::last_below(view.tables, view.id, &view.head, below)?.seq)
}

/// Messages that a page steps over since they are hidden or filtered out; with more, it is short.
const HIDDEN_MAX: usize = 2_000;

/// The cursor of a page that ends before an unavailable message. A page that has not advanced from its `start` fails instead, unless
/// the block has just been loaded.
pub(super) fn end_before(
    view: &View<'_>,
    unavailable: MessageKey,
    reached: Option<Seq>,
    start: Seq,
) -> Result<Seq, TableError> {
    reached.map_or_else(|| rows::expect(view.tables, &unavailable).map(|_| start), Ok)
}

/// Up to `limit` visible messages of a window, and where to go on if there may be more.
fn page(
    view: &View<'_>,
    device: &DeviceId,
    (window, filter, root): (&Window, HistoryFilter, Option<Seq>),
    limit: usize,
) -> Result<Page, TableError> {
    let mut ranges = view.member.visible(window.after, window.up_to);
    if window.direction == Direction::Backward {
        ranges.reverse();
    }
    let (mut messages, mut hidden, mut next) = (Vec::new(), 0, None);
    let (mut visited, mut unavailable, mut ahead) = (None, None, 0);
    let outlines = Outlines(view.tables);
    for range in ranges {
        let mut visit = |key: MessageKey, outline: &[u8]| -> Result<ControlFlow<()>, TableError> {
            let row = cold::optional(view.tables, cold::full_row(view.tables, key, outline))?;
            let Some(row) = row.filter(|_| unavailable.is_none()) else {
                // The page ends here, but the scan continues, so that all of its blocks are fetched concurrently.
                unavailable.get_or_insert(key);
                let meta = message::meta_of(outline)?;
                let may_be_filtered = filter.with_attachments || (filter.without_replies && meta.root().is_some());
                if may_be_filtered || view.visibility.hides(view.tables, &meta.sender, key.seq)? {
                    hidden += 1;
                } else {
                    ahead += 1;
                }
                let needs_more = view.tables.awaits_blocks() && messages.len() + ahead <= limit && hidden < HIDDEN_MAX;
                return Ok(if needs_more { ControlFlow::Continue(()) } else { ControlFlow::Break(()) });
            };
            let is_broadcast = row.extras.as_ref().is_some_and(|extras| extras.broadcast);
            let is_filtered_out = (filter.without_replies && row.meta.root().is_some() && !is_broadcast)
                || (filter.with_attachments && row.attachments.is_empty());
            if is_filtered_out || view.visibility.hides(view.tables, &row.meta.sender, key.seq)? {
                hidden += 1;
                next = (hidden == HIDDEN_MAX).then_some(key.seq);
            } else if messages.len() == limit {
                next = messages.last().map(|message: &Message| message.seq);
            } else {
                messages.push(view.message(Some(device), key, row)?);
            }
            visited = Some(key.seq);
            Ok(if next.is_none() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        };
        if let Some(root) = root {
            let replies = KeyWriter::of::<ReplyKey>().thread(view.id).seq(root).numbers(range.first, range.last);
            rows::scan::<ReplyKey>(view.tables, &replies, window.direction, |ReplyKey { thread, seq, .. }, _| {
                let key = MessageKey { thread, seq };
                let row = outlines.get(&key.encode())?.ok_or_else(|| TableError("a reply is missing".into()))?;
                visit(key, &row)
            })?;
        } else {
            rows::scan::<MessageKey>(&outlines, &message::messages(view.id, range), window.direction, visit)?;
        }
        if next.is_some() {
            break;
        }
    }
    if let Some(key) = unavailable {
        let start = if window.direction == Direction::Forward { window.after } else { window.up_to.next() };
        next = Some(end_before(view, key, visited, start)?);
    }
    let places = messages.iter().map(|message| message.seq).collect();
    Ok(Page { messages, places, next })
}
