//! Cursor of a session in one thread.
//!
//! Owns: the rule by which live events and resumed ones become one sequence.
//! Must not know: other threads, frames, tokio, clocks, JSON.
//! Invariants: the cursor never goes back; an event is taken when it is the next by `rev`, dropped when it is behind,
//! and anything else means that storage is asked. So replicas are interchangeable and nothing is lost silently.

use super::stash::Stash;
use crate::event::{EventKind, SharedEvent};
use messenger_proto::ids::{Position, Seq};
use std::sync::Arc;

/// How a thread's events reach the session.
#[derive(Debug)]
pub(super) enum Feed {
    /// Waiting until the shard's stream carries the thread.
    Unheard,
    /// The device does not want to hear it.
    Muted,
    /// Storage is to be asked.
    Behind,
    /// Storage is being read. The cursor stashes live events meanwhile.
    Resuming {
        /// An event was lost meanwhile, so storage must be read again.
        again: bool,
    },
    /// The stream carries on from the cursor.
    Live,
}

/// Whether the user is in the thread, as far as its index says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stay {
    /// It is.
    Present,
    /// It left while the device was away: storage is asked for the rest, and no stream carries the thread.
    Over,
    /// It came back while storage was being asked for the rest, so that the answer may be older than that.
    Back,
}

/// What to do with a live event.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// It is the next one.
    Next,
    /// It is old, or storage will tell it.
    Drop,
    /// Something before it is missing.
    Missing,
}

/// The parts of a cursor that are usually empty.
#[derive(Debug, Default)]
struct Deferred {
    /// The position before the first read receipt that was skipped, to be sent later.
    floor: Option<Position>,
    /// The live events that arrived during [`Feed::Resuming`].
    stash: Stash,
}

/// A session's position in one thread.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent, and share one word")]
pub(super) struct Cursor {
    /// The event that made the user a member, or no member, as far as its index says.
    pub(super) source_seq: Seq,
    /// Valid if `has_position`. An `Option` would take another word.
    position: Position,
    has_position: bool,
    /// `None` while both parts are empty.
    deferred: Option<Box<Deferred>>,
    pub(super) feed: Feed,
    /// The last frame that was of this thread.
    pub(super) last_frame: u64,
    /// One of those that `caught_up` waits for.
    pub(super) initial: bool,
    /// Times that storage contradicted the index in a row.
    pub(super) contradictions: u8,
    /// A block hides the thread, as storage said last, or the user declined it.
    pub(super) hidden: bool,
    /// The thread is a request that the user has not accepted.
    pub(super) requested: bool,
    pub(super) stay: Stay,
}

impl Cursor {
    pub(super) fn new(source_seq: Seq, feed: Feed, initial: bool) -> Self {
        Self {
            source_seq,
            position: Position::default(),
            has_position: false,
            deferred: None,
            feed,
            last_frame: 0,
            initial,
            contradictions: 0,
            hidden: false,
            requested: false,
            stay: Stay::Present,
        }
    }

    /// Continues from the cursor of an earlier membership in the thread.
    pub(super) fn continue_from(&mut self, earlier: &Self) {
        (self.position, self.has_position) = (earlier.position, earlier.has_position);
        self.last_frame = earlier.last_frame;
        self.set_floor(earlier.floor());
    }

    /// The position up to which everything was sent. It is `None` until storage has returned the device's position.
    pub(super) fn at(&self) -> Option<Position> {
        self.has_position.then_some(self.position)
    }

    pub(super) fn move_to(&mut self, position: Position) {
        (self.position, self.has_position) = (position, true);
    }

    /// The position before the first read receipt that was skipped, to be sent later.
    pub(super) fn floor(&self) -> Option<Position> {
        self.deferred.as_ref()?.floor
    }

    pub(super) fn set_floor(&mut self, floor: Option<Position>) {
        if floor.is_some() || self.deferred.is_some() {
            self.deferred.get_or_insert_default().floor = floor;
            self.deferred.take_if(|deferred| floor.is_none() && deferred.stash.is_empty());
        }
    }

    /// Switches to another feed, and returns the live events that were stashed until now.
    pub(super) fn switch_feed(&mut self, feed: Feed) -> Stash {
        self.feed = feed;
        let stash = self.deferred.as_mut().map(|deferred| std::mem::take(&mut deferred.stash));
        self.deferred.take_if(|deferred| deferred.floor.is_none());
        stash.unwrap_or_default()
    }

    /// Whether live events are stepped over; they are kept while storage is being asked, which may say something else.
    pub(super) fn is_hidden(&self) -> bool {
        self.hidden && matches!(self.feed, Feed::Live)
    }

    /// Where storage is asked to go on from.
    pub(super) fn resume_from(&self) -> Option<Position> {
        self.floor().or(self.at())
    }

    /// Something may have been lost; whether storage is newly to be asked.
    pub(super) fn lose(&mut self) -> bool {
        match &mut self.feed {
            Feed::Live => {
                self.feed = Feed::Behind;
                true
            }
            Feed::Resuming { again } => {
                *again = true;
                false
            }
            Feed::Unheard | Feed::Muted | Feed::Behind => false,
        }
    }

    /// Judges a live event, and keeps it if storage is being asked.
    pub(super) fn judge(&mut self, event: &Arc<SharedEvent>) -> Verdict {
        let at = self.at();
        match (&mut self.feed, at) {
            (Feed::Live, Some(at)) if event.rev <= at.rev => Verdict::Drop,
            (Feed::Live, Some(at)) if event.follows(at.rev) => Verdict::Next,
            (Feed::Live, _) => Verdict::Missing,
            (Feed::Resuming { again }, _) => {
                *again |= !self.deferred.get_or_insert_default().stash.keep(event);
                Verdict::Drop
            }
            // What is asked of storage from now on includes the event.
            (Feed::Unheard | Feed::Muted | Feed::Behind, _) => Verdict::Drop,
        }
    }

    /// Takes the next live event, which may concern the viewer.
    pub(super) fn advance(&mut self, event: &SharedEvent, concerns: bool) {
        let before = self.at().unwrap_or_default();
        if concerns && matches!(event.kind, EventKind::Read { deferred: true, .. }) {
            self.deferred.get_or_insert_default().floor.get_or_insert(before);
        }
        self.move_to(event.position_after(before));
    }

    /// Whether an event that storage told is news to the device.
    pub(super) fn is_news(&self, event: &SharedEvent) -> bool {
        let known = self.at().is_some_and(|at| event.rev <= at.rev);
        // A read that was stepped over lies behind the cursor and is news all the same.
        !known || (self.floor().is_some() && event.seq.is_none())
    }

    /// Takes over the end of what storage told.
    pub(super) fn settle_at(&mut self, end: Position) {
        let at = self.at().map_or(end, |at| if end.rev > at.rev { end } else { at });
        self.set_floor((end.rev < at.rev && self.floor().is_some()).then_some(end));
        self.move_to(at);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use messenger_proto::ids::{Rev, ThreadId, UserId};

    #[test]
    fn a_thread_takes_64_bytes_of_a_session() {
        assert_eq!(size_of::<(ThreadId, Cursor)>(), 64);
    }

    #[test]
    fn the_floor_and_the_stash_are_independent_and_freed_with_the_last() {
        let event = Arc::new(SharedEvent {
            at: messenger_proto::ids::Millis(0),
            thread: ThreadId([1; 16]),
            rev: Rev(1),
            seq: Some(Seq(1)),
            kind: EventKind::Message { sender: UserId::new("u").unwrap(), hidden_from: Vec::new() },
            body: Bytes::new(),
            for_sender: Bytes::new(),
            for_device: Bytes::new(),
            span: None,
        });
        let floor = Some(Position::default());
        let stashing = || {
            let mut cursor = Cursor::new(Seq(0), Feed::Resuming { again: false }, false);
            cursor.set_floor(floor);
            assert_eq!(cursor.judge(&event), Verdict::Drop);
            cursor
        };

        let mut cursor = stashing();
        cursor.set_floor(None);
        assert_eq!(cursor.switch_feed(Feed::Live).into_events().len(), 1);
        assert!(cursor.deferred.is_none());

        let mut cursor = stashing();
        assert_eq!(cursor.switch_feed(Feed::Live).into_events().len(), 1);
        assert_eq!(cursor.floor(), floor);
        cursor.set_floor(None);
        assert!(cursor.deferred.is_none());
    }
}
