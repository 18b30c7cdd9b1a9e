//! Runs of consecutive replies that mention no one, which a count of a thread's unread messages can skip.
//!
//! Such a reply counts only in its reply thread, and its root and mentions never change. The thread's head has the start of the current
//! run, and a finished one has a row if it is long.
//!
//! Owns: recording the runs, and removing them from a scan.
//! Must not know: what the scan counts.
//! Invariants: every message in a run is such a reply. Replies outside all runs are only slower to skip.

use super::rows::message::MessageMeta;
use super::rows::reply_run::{ReplyRunKey, ReplyRunRow};
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::threads::rows::head::HeadRow;
use crate::threads::rows::member::SeqRange;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Seq, ThreadId};

/// Reading a shorter run costs less than seeking past it.
const LENGTH_MIN: u64 = 16;
/// The most finished runs that one scan skips.
const RUNS_MAX: usize = 1_000;

/// The current run, which ends with the thread's last message.
fn current(head: &HeadRow) -> Option<SeqRange> {
    Some(SeqRange { first: head.reply_run_from?, last: head.last.as_ref()?.seq })
}

/// Extends, starts or finishes the current run. Call it for each new message, before that becomes the head's last one.
pub(crate) fn record(step: &mut Step<'_>, (thread, head): (ThreadId, &mut HeadRow), seq: Seq, meta: &MessageMeta) {
    let is_plain_reply = meta.audience.as_ref().is_some_and(|to| to.root.is_some() && !to.has_mentions());
    if is_plain_reply && step.has(Feature::ReplyRuns) {
        head.reply_run_from.get_or_insert(seq);
        return;
    }
    if let Some(SeqRange { first, last }) = current(head).filter(|run| run.last.0 - run.first.0 + 1 >= LENGTH_MIN) {
        step.put(&ReplyRunKey { thread, last }, &ReplyRunRow { first });
    }
    head.reply_run_from = None;
}

/// The parts of ordered ranges that are outside the runs.
pub(crate) fn exclude(
    tables: &dyn Tables,
    (thread, head): (ThreadId, &HeadRow),
    ranges: Vec<SeqRange>,
) -> Result<Vec<SeqRange>, TableError> {
    let Some(start) = ranges.first().filter(|_| head.has_replies).map(|range| range.first) else { return Ok(ranges) };
    let keys = KeyWriter::of::<ReplyRunKey>().thread(thread).numbers(start, head.seq);
    let finished = rows::collect::<ReplyRunKey>(tables, &keys, Direction::Forward, RUNS_MAX)?;
    let runs = finished.into_iter().map(|(key, row)| SeqRange { first: row.first, last: key.last });
    let (mut runs, mut kept) = (runs.chain(current(head)).peekable(), Vec::new());
    for SeqRange { mut first, last } in ranges {
        while let Some(run) = runs.peek().filter(|run| run.first <= last) {
            if first < run.first {
                kept.push(SeqRange { first, last: Seq(run.first.0 - 1) });
            }
            first = first.max(run.last.next());
            if run.last > last {
                break;
            }
            runs.next();
        }
        kept.extend((first <= last).then_some(SeqRange { first, last }));
    }
    Ok(kept)
}
