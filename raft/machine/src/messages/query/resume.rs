//! Resume query: everything a device missed in a thread.
//!
//! Owns: where a device resumes each thread, and collecting the events and receipts from there.
//! Must not know: sockets, frames, the live stream.
//! Invariants: a device that follows `position` until no `more` is told has every event in its user's sight after its
//! place, in order, but for quiet imported messages and those a gap names; receipts come as state, the latest step of each member's marks; memory
//! is bounded by `max_bytes`, one event, and the members' marks.
//!
//! The place is what the session names, or else the *earlier* of what the device acknowledged and where `last_seen`
//! is; a device that acknowledged nothing in the thread begins at its user's join, whatever it says it has seen. So a
//! message that no device acknowledged is behind none of them, and needs no rule of its own: the user's delivery mark
//! plays no part, since it does not move with the user's own messages.
//!
//! What a user that left sees ends with its removal: of a message that says something else since then it is told that there
//! was one, and no more; of one that was changed since, no reactions. A session that asks for such a thread wants only what
//! its device is still to hear: a device that never was in the thread, neither by what it acknowledged nor by `last_seen`, is
//! told nothing. A user who has rejoined also receives the intervening changes to earlier messages.

use super::super::rows::event::EventKey;
use super::super::rows::message::{self, MessageKey};
use super::super::rows::message_id::MessageIdKey;
use super::super::rows::position::PositionKey;
use super::super::{positions, resend};
use super::caught_up;
use super::locate;
use super::missed_events::{self, EVENT_OVERHEAD, Item};
use super::missed_receipts;
use super::receipts::Standings;
use super::reply_threads;
use crate::channels::member_count;
use crate::cold::{self, Outlines, gaps};
use crate::engine::memo::ThreadReads;
use crate::engine::rows;
use crate::engine::rule::Lookup;
use crate::engine::step::Stop;
use crate::engine::tables::{Direction, TableError, Tables};
use crate::imports::quiet;
use crate::messages::disappear;
use crate::threads::arrival;
use crate::threads::rows::head::{HeadKey, HeadRow, Skipped};
use crate::threads::rows::member::{MemberKey, MemberRow, SeqRange};
use crate::users::blocks::hidden;
use crate::users::blocks::visibility::Visibility;
use messenger_proto::bug_injection::{self, Bug};
use messenger_proto::cold::{OpenGap, UpdateGap};
use messenger_proto::event::{ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{MessageId, Millis, Position, Rev, Seq, ThreadId};
use messenger_proto::limits::{CLOCK_OVERLAP, GAP_TAIL, RESUME_EVENTS_MAX};
use messenger_proto::query::{Gap, ResumeAnswer, ResumeFrom, ResumeQuery, ResumedThread};
use messenger_proto::slot::Slot;
use std::ops::ControlFlow;

impl Lookup for ResumeQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<ResumeAnswer, Stop> {
        resume(tables, self, now)
    }

    fn conceal(&self, answer: &mut ResumeAnswer, now: Millis) {
        for event in answer.threads.iter_mut().flat_map(|thread| &mut thread.events) {
            if let ThreadEventBody::Message(message) = &mut event.body {
                disappear::conceal(message, now);
            }
        }
    }

    /// A session asks again for threads it got no answer about.
    fn answerable(self, tables: &dyn Tables) -> Result<Option<Self>, TableError> {
        let asked = self.threads.len();
        let threads = arrival::shown(tables, self.threads, &self.user, |from| from.thread)?;
        Ok((!threads.is_empty() || asked == 0).then_some(Self { threads, ..self }))
    }
}

/// What a device missed, thread by thread.
pub(crate) fn resume(tables: &dyn Tables, query: &ResumeQuery, now: Millis) -> Result<ResumeAnswer, Stop> {
    let mut budget = Budget { left: usize::try_from(query.max_bytes).unwrap_or(usize::MAX), taken: false };
    let (mut threads, mut gaps) = (Vec::new(), Vec::new());
    for (index, from) in query.threads.iter().enumerate() {
        if let Some(unchanged) = caught_up::recall(tables, query, from) {
            threads.push(unchanged);
            continue;
        }
        let reads = ThreadReads::new(tables, from.thread);
        let resumed = match Missed::of(&reads, query, from, now)? {
            Some(missed) => missed.collect(&mut budget, &mut gaps),
            None => Ok(nothing(from)),
        };
        if let Ok(resumed) = &resumed {
            caught_up::remember(&reads, query, from, resumed)?;
        }
        // Until all nodes record gaps, a thread with an unavailable block is omitted, and the session requests it again.
        if threads.is_empty() && index + 1 == query.threads.len() {
            threads.push(resumed?);
        } else {
            threads.extend(cold::optional(tables, resumed)?);
        }
    }
    Ok(ResumeAnswer { threads, gaps })
}

/// A thread that has nothing to tell.
fn nothing(from: &ResumeFrom) -> ResumedThread {
    let position = from.position.unwrap_or_default();
    let (events, hidden, requested) = (Vec::new(), false, false);
    ResumedThread {
        thread: from.thread,
        events,
        position,
        more: false,
        gap: None,
        left: true,
        hidden,
        requested,
        channel: None,
        reply_threads: Vec::new(),
    }
}

/// The bytes an answer may still take; one event always fits, so that every answer gets further.
pub(crate) struct Budget {
    pub(crate) left: usize,
    taken: bool,
}

impl Budget {
    fn open(&self) -> bool {
        self.left > 0 || !self.taken
    }

    fn take(&mut self, bytes: usize) {
        self.left = self.left.saturating_sub(bytes);
        self.taken = true;
    }
}

/// What one device missed of one thread.
pub(crate) struct Missed<'a> {
    pub(crate) tables: &'a dyn Tables,
    pub(crate) query: &'a ResumeQuery,
    pub(crate) now: Millis,
    pub(crate) thread: ThreadId,
    pub(crate) member: MemberRow,
    pub(crate) visibility: Visibility,
    pub(crate) head: HeadRow,
    /// Everything up to here is behind the device.
    pub(crate) start: Position,
    /// Nothing of the thread after here is in the user's sight.
    pub(crate) end: Position,
    /// When the user left, if it did.
    pub(crate) left_at: Option<Millis>,
    /// A block hides the thread from the user, for now.
    hidden: bool,
    /// The device returns to a gap whose messages are available again.
    rewinds: bool,
    /// The device has skipped unavailable messages on an earlier connection.
    has_skipped: bool,
    pub(crate) behind: Option<Behind>,
}

/// What is behind both places though it is after the earlier one: it was acknowledged, and it is older than
/// `last_seen` by more than clocks differ.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Behind {
    acknowledged: Position,
    before: Millis,
}

impl Behind {
    /// Whether a receipt need not be told.
    pub(crate) fn covers_receipt(self, rev: Rev, at: Millis) -> bool {
        rev <= self.acknowledged.rev && at < self.before
    }

    fn covers(self, event: &ThreadEvent) -> bool {
        match event.seq {
            Some(seq) => seq <= self.acknowledged.seq && event.at < self.before,
            None => self.covers_receipt(event.rev, event.at),
        }
    }
}

impl<'a> Missed<'a> {
    /// `None` when the user never was in the thread, or is gone from it and its device never was.
    fn of(
        tables: &'a dyn Tables,
        query: &'a ResumeQuery,
        from: &ResumeFrom,
        now: Millis,
    ) -> Result<Option<Self>, TableError> {
        let thread = from.thread;
        let Some(head) = rows::get(tables, &HeadKey { thread })? else { return Ok(None) };
        let Some(member) = rows::get(tables, &MemberKey { thread, user: query.user.clone() })? else {
            return Ok(None);
        };
        if from.unless_new && from.position.is_none() && !member.present() && is_new(tables, query, thread, &head)? {
            return Ok(None);
        }
        let visibility = Visibility::of(tables, thread, &head, &query.user)?;
        let end = member.end().unwrap_or_else(|| head.end());
        let mut has_skipped = false;
        let (start, behind, rewinds) = if let Some(position) = from.position {
            (position, None, false)
        } else {
            let (start, behind) = place(tables, query, thread, &head)?;
            let gap = gaps::find(tables, thread, &query.user, &query.device)?;
            has_skipped = gap.as_ref().is_some_and(|gap| !gap.messages.is_empty());
            match gap {
                Some(gap) if gaps::has_recovered(tables, thread, &gap)? => (earlier(start, gap.from), None, true),
                _ => (start, behind, false),
            }
        };
        let mut start = earlier(later(start, member.start()), end);
        if head.deletion.is_some() && !member.present() {
            // Of a deleted thread, a device receives only its user's removal.
            let before_removal =
                Position { seq: Seq(end.seq.0.saturating_sub(1)), rev: Rev(end.rev.0.saturating_sub(1)) };
            start = later(start, before_removal);
        }
        let removal = EventKey { thread, seq: end.seq };
        let left_at = if member.present() { None } else { Some(rows::expect(tables, &removal)?.at) };
        let hidden =
            member.present() && (head.deletion.is_some() || hidden::is_hidden(tables, &head, thread, &query.user)?);
        Ok(Some(Self {
            tables,
            query,
            now,
            thread,
            member,
            visibility,
            head,
            start,
            end,
            left_at,
            hidden,
            rewinds,
            has_skipped,
            behind,
        }))
    }

    fn collect(self, budget: &mut Budget, gaps: &mut Vec<UpdateGap>) -> Result<ResumedThread, TableError> {
        let left = !self.member.present();
        let mut answer = ResumedThread {
            thread: self.thread,
            events: Vec::new(),
            position: self.start,
            more: false,
            gap: None,
            left,
            hidden: self.hidden,
            requested: self.member.is_request(),
            channel: crate::channels::reads::resumed(self.tables, self.thread, &self.head, &self.query.user)?,
            reply_threads: reply_threads::changed_since_dormancy(&self)?,
        };
        answer.more = self.start != self.end && !self.hidden;
        let opens = if answer.more && budget.open() { self.add_events(&mut answer, budget)? } else { None };
        if self.has_skipped || opens.is_some() {
            let (user, device) = (self.query.user.clone(), self.query.device.clone());
            gaps.push(UpdateGap { thread: self.thread, user, device, rewinds: self.rewinds, opens });
        }
        Ok(answer)
    }

    /// Adds the events that fit the budget. Returns the gap to record, if any.
    fn add_events(&self, answer: &mut ResumedThread, budget: &mut Budget) -> Result<Option<OpenGap>, TableError> {
        // The SDKs do not fill the same gap twice, so a replay starts with events, and its next response reports any gap.
        answer.gap = if self.rewinds { None } else { self.gap(&mut answer.position)? };
        let (mut items, all) = missed_events::collect(self, answer.position.seq, budget)?;
        items.extend(missed_receipts::collect(self)?.into_iter().map(|event| (Item::Event(event), EVENT_OVERHEAD)));
        items.sort_by_key(|(item, _)| item.rev());
        // A scan that stopped early took at least the budget, so the loop stops no later than it.
        answer.more = !all;
        let (mut opens, mut last_skipped) = (None, None);
        for (item, bytes) in items {
            // The gap frame precedes the events of its response, so earlier events need a separate response.
            let starts_gap = matches!(item, Item::Unavailable { .. }) && opens.is_none() && answer.gap.is_none();
            if !budget.open() || (starts_gap && !answer.events.is_empty()) {
                answer.more = true;
                break;
            }
            budget.take(bytes);
            match item {
                Item::Event(event) => {
                    answer.position = Position { seq: event.seq.unwrap_or(answer.position.seq), rev: event.rev };
                    answer.events.push(event);
                }
                Item::Withheld(at) => answer.position = at,
                Item::Unavailable { at, message } => {
                    opens.get_or_insert(OpenGap { from: self.start, messages: Vec::new() }).messages.push(message);
                    (answer.position, last_skipped) = (at, Some(at.seq));
                }
            }
        }
        if let Some(last) = last_skipped {
            answer.gap = Some(self.gap_through(last)?);
        } else if answer.gap.is_some() {
            opens = gaps::for_backlog(self.tables, self.thread, self.start)?;
        }
        if !answer.more {
            answer.position = self.end;
        }
        for event in std::mem::take(&mut answer.events) {
            if self.in_sight(&event)? && !self.behind.is_some_and(|behind| behind.covers(&event)) {
                answer.events.push(event);
            }
        }
        member_count::reduce(self.tables, (self.thread, &self.head), &self.query.user, &mut answer.events)?;
        self.count_receipts(&mut answer.events)?;
        Ok(opens)
    }

    /// Whether an event concerns the user.
    fn in_sight(&self, event: &ThreadEvent) -> Result<bool, TableError> {
        if resend::is_overtaken(self.tables, &self.head, event, &self.query.user, self.end.seq)? {
            return Ok(false);
        }
        match event.body.subject() {
            // Those it was sent to again are told the message.
            _ if matches!(event.body, ThreadEventBody::Resent(_)) => Ok(false),
            _ if matches!(event.body, ThreadEventBody::Edited(_)) && bug_injection::is(Bug::ResumeSkipsEdits) => {
                Ok(false)
            }
            // A later event has replaced the state that these announced.
            _ if matches!(&event.body, ThreadEventBody::Poll(changed) if changed.poll.is_none()) => Ok(false),
            _ if matches!(&event.body, ThreadEventBody::Previews(changed) if changed.current.is_none()) => Ok(false),
            _ if matches!(&event.body, ThreadEventBody::Metadata(changed) if changed.current.is_none()) => Ok(false),
            // It only says that the thread is told from now on.
            None if matches!(event.body, ThreadEventBody::Shown(_)) => Ok(false),
            Some(of) if !self.member.sees(of.seq) => Ok(false),
            _ => Ok(!self.visibility.hides_event(self.tables, event)?),
        }
    }

    /// Counts the receipts of the user's own messages.
    fn count_receipts(&self, events: &mut [ThreadEvent]) -> Result<(), TableError> {
        let mut standings = None;
        for event in events {
            if let ThreadEventBody::Message(message) = &mut event.body
                && message.sender == self.query.user
            {
                let known = match standings.take() {
                    Some(known) => known,
                    None => Standings::of(self.tables, self.thread)?,
                };
                standings.insert(known).count(self.tables, message)?;
            }
        }
        Ok(())
    }

    /// Beyond the limit only the newest are told, and the place jumps to just before them.
    fn gap(&self, position: &mut Position) -> Result<Option<Gap>, TableError> {
        let count = |range: &SeqRange| (range.last.0 - range.first.0).saturating_add(1);
        // Numbers that no event has are none that were missed.
        let visible = quiet::exclude(&self.head, self.member.followed(self.start.seq, self.end.seq));
        let without =
            |ranges: Vec<SeqRange>, hole: &Skipped| ranges.into_iter().flat_map(|range| hole.cut(range)).collect();
        let ranges = self.head.skipped.iter().fold(visible, without);
        if ranges.iter().map(count).fold(0, u64::saturating_add) <= RESUME_EVENTS_MAX {
            return Ok(None);
        }
        let mut wanted = GAP_TAIL;
        let mut tail = self.end.seq;
        for range in ranges.iter().rev() {
            tail = Seq(range.last.0.saturating_sub(wanted.saturating_sub(1)).max(range.first.0));
            wanted = wanted.saturating_sub(count(range));
            if wanted == 0 {
                break;
            }
        }
        position.seq = Seq(tail.0.saturating_sub(1));
        self.gap_through(position.seq).map(Some)
    }

    /// The gap from the device's position through an event.
    fn gap_through(&self, last: Seq) -> Result<Gap, TableError> {
        let after_id = self.last_message_of(&self.member.followed(Seq(0), self.start.seq))?;
        let first = self.member.followed(last, self.end.seq);
        let before_id = match self.first_message_of(&first)? {
            Some(id) => id,
            // No message follows, so whatever was left out is at most the last one.
            None => MessageId(self.head.last.as_ref().map_or(0, |last| last.id.0).saturating_add(1)),
        };
        Ok(Gap { after_seq: self.start.seq, after_id, before_id })
    }

    fn last_message_of(&self, ranges: &[SeqRange]) -> Result<Option<MessageId>, TableError> {
        ranges.iter().rev().find_map(|range| self.end_of(*range, Direction::Backward).transpose()).transpose()
    }

    fn first_message_of(&self, ranges: &[SeqRange]) -> Result<Option<MessageId>, TableError> {
        ranges.iter().find_map(|range| self.end_of(*range, Direction::Forward).transpose()).transpose()
    }

    fn end_of(&self, range: SeqRange, direction: Direction) -> Result<Option<MessageId>, TableError> {
        let mut found = None;
        rows::scan::<MessageKey>(
            &Outlines(self.tables),
            &message::messages(self.thread, range),
            direction,
            |_, row| {
                found = Some(message::meta_of(row)?.id);
                Ok(ControlFlow::Break(()))
            },
        )?;
        Ok(found)
    }
}

/// Whether nothing says that the device ever was in the thread.
fn is_new(tables: &dyn Tables, query: &ResumeQuery, thread: ThreadId, head: &HeadRow) -> Result<bool, TableError> {
    let key = PositionKey { thread, user: query.user.clone(), device: query.device.clone() };
    if positions::get(tables, head, &key)?.is_some() {
        return Ok(false);
    }
    let seen = query.last_seen.map_or(Ok(None), |id| rows::get(tables, &MessageIdKey { id }))?;
    Ok(seen.is_none_or(|at| at.thread != thread))
}

/// Where a device that names no place is.
fn place(
    tables: &dyn Tables,
    query: &ResumeQuery,
    thread: ThreadId,
    head: &HeadRow,
) -> Result<(Position, Option<Behind>), TableError> {
    let key = PositionKey { thread, user: query.user.clone(), device: query.device.clone() };
    let Some(acknowledged) = positions::get(tables, head, &key)? else { return Ok((Position::default(), None)) };
    let Some(id) = query.last_seen else { return Ok((acknowledged, None)) };
    if id.slot() == Slot::of_thread(thread)
        && let Some(at) = rows::get(tables, &MessageIdKey { id })?.filter(|at| at.thread == thread)
    {
        let key = MessageKey { thread, seq: at.seq };
        let rev = cold::expect_meta(tables, key)?.rev;
        return Ok((earlier(acknowledged, Position { seq: at.seq, rev }), None));
    }
    let overlap = u64::try_from(CLOCK_OVERLAP.as_millis()).unwrap_or(u64::MAX);
    let before = Millis(id.created_at().0.saturating_sub(overlap));
    let seen = locate::last_before(tables, thread, head, before)?;
    Ok((earlier(acknowledged, seen), Some(Behind { acknowledged, before })))
}

fn earlier(a: Position, b: Position) -> Position {
    Position { seq: a.seq.min(b.seq), rev: a.rev.min(b.rev) }
}

fn later(a: Position, b: Position) -> Position {
    Position { seq: a.seq.max(b.seq), rev: a.rev.max(b.rev) }
}
