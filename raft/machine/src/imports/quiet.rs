//! Quiet messages: imported history that is not news.
//!
//! Owns: the record of which messages are quiet, excluding them from replays, unread counts and notifications, and announcing them.
//! Must not know: how a message is stored.
//! Invariants: a quiet message has a `seq` but takes no `rev`, so a session has nothing to receive and detects no gap. Excluding them
//! costs the same for any number of messages and members.

use crate::cold::{self, Outlines};
use crate::engine::apply::Outcome;
use crate::engine::rows;
use crate::engine::rule::Rule;
use crate::engine::step::{Step, Stop};
use crate::engine::tables::TableError;
use crate::messages::rows::event::{EventKey, EventRow};
use crate::messages::rows::message::{self, MessageKey};
use crate::threads::rows::head::{HeadKey, HeadRow, LastMessage, Skipped};
use crate::threads::rows::member::SeqRange;
use crate::threads::view::View;
use messenger_proto::command::Command;
use messenger_proto::event::{Event, ThreadEventBody};
use messenger_proto::ids::{MessageId, Seq, ThreadId};
use messenger_proto::import::{AnnounceImport, HistoryImported, ImportedSpan, MessagesImported};

/// The maximum number of ranges in a thread's head row, which every message rewrites. An import usually adds one. Beyond the limit,
/// the messages of the shortest range become ordinary messages.
const RANGES_MAX: usize = 256;

/// Records that the events after `after` are quiet messages, which follow the message `previous`. The caller stores `head`.
pub(super) fn record(
    step: &mut Step<'_>,
    thread: ThreadId,
    head: &mut HeadRow,
    (after, previous): (Seq, Option<MessageId>),
) {
    let Some(last) = head.last.as_ref().map(|last| last.id) else { return };
    head.unannounced = Some(ImportedSpan { after: head.unannounced.map_or(previous, |span| span.after), last });
    let numbers = head.seq.0.saturating_sub(after.0);
    if let Some(range) = head.quiet.last_mut().filter(|range| range.last() == after) {
        range.numbers += numbers;
    } else {
        let shortest = head.quiet.iter().enumerate().min_by_key(|(_, range)| range.numbers).map(|(at, _)| at);
        if let Some(at) = shortest.filter(|_| head.quiet.len() >= RANGES_MAX) {
            head.quiet.remove(at);
        }
        head.quiet.push(Skipped { after, numbers });
    }
    step.emit_event(Event::Imported(MessagesImported { thread, first: after.next(), last: head.seq }));
}

/// Whether an event is a quiet message.
pub(crate) fn contains(head: &HeadRow, seq: Seq) -> bool {
    head.quiet.iter().any(|range| range.after < seq && seq <= range.last())
}

/// The parts of ordered ranges that are not quiet messages.
pub(crate) fn exclude(head: &HeadRow, ranges: Vec<SeqRange>) -> Vec<SeqRange> {
    let start = ranges.first().map_or(Seq(u64::MAX), |range| range.first);
    let holes = head.quiet.iter().filter(|hole| hole.last() >= start);
    holes.fold(ranges, |ranges, hole| ranges.into_iter().flat_map(|range| hole.cut(range)).collect())
}

/// A member's read marker, moved past the quiet messages that directly follow it.
pub(crate) fn extend_read(view: &View<'_>, read: Option<LastMessage>) -> Result<Option<LastMessage>, TableError> {
    let marked = read.as_ref().map_or(Seq(0), |read| read.seq);
    let mut seq = marked;
    for range in view.head.quiet.iter().filter(|range| range.last() > marked && view.member.sees(range.last())) {
        let between = SeqRange { first: seq.next(), last: range.after };
        if seq < range.after && rows::any(&Outlines(view.tables), &message::messages(view.id, between))? {
            break;
        }
        seq = range.last();
    }
    if seq == marked {
        return Ok(read);
    }
    let meta = cold::meta_at(view.tables, MessageKey { thread: view.id, seq })?;
    Ok(meta.map(|meta| LastMessage { id: meta.id, seq }).or(read))
}

impl Rule for AnnounceImport {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        step.mute_webhooks();
        let (thread, at) = (self.thread, step.now);
        let mut head = step.head(thread)?;
        if let Some(span) = head.unannounced.take() {
            let (seq, rev) = head.next_event()?;
            let body = ThreadEventBody::Imported(HistoryImported { by: self.by.clone(), span, is_restored: false });
            step.put(&HeadKey { thread }, &head);
            step.put(&EventKey { thread, seq }, &EventRow { rev, at, body: body.clone(), previous: None });
            step.emit(thread, rev, Some(seq), at, body);
        }
        Ok(Outcome::done(None))
    }
}
