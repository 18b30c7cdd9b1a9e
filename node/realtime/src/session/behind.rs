//! Threads that a session has to read from storage.
//!
//! Owns: which threads are to be read from storage next, and the reads that were held back in large threads.
//! Must not know: how storage is read.

use super::{Cursor, Feed, LateReads, ResumeFrom, Session, SharedEvent, Stay, ThreadId};
use std::sync::Arc;

impl Session {
    /// Events of the thread may have been lost on the way.
    pub fn lost(&mut self, thread: ThreadId) {
        if self.threads.get_mut(&thread).is_some_and(Cursor::lose) {
            self.behind.push_back(thread);
        }
    }

    /// Events of any thread for which `affected` holds may have been lost on the way.
    pub fn lost_where(&mut self, affected: impl Fn(ThreadId) -> bool) {
        for (thread, cursor) in self.threads.iter_mut() {
            if affected(thread) && cursor.lose() {
                self.behind.push_back(thread);
            }
        }
    }

    /// The reads that were stepped over, as far as storage did not tell them meanwhile.
    pub fn late(&mut self, late: &LateReads) {
        let Some(cursor) = self.threads.get_mut(&late.thread) else { return };
        let Some(last) = late.reads.last() else { return };
        let at = cursor.at();
        match &mut cursor.feed {
            // They are in the stash, and would be stepped over for good when it is drained.
            Feed::Resuming { again } => *again = true,
            Feed::Live if cursor.hidden => {}
            Feed::Live if at.is_some_and(|at| last.rev <= at.rev) => {
                let Some(floor) = cursor.floor() else { return };
                let is_news = |read: &&Arc<SharedEvent>| read.rev > floor.rev && self.is_told(read);
                let mut news: Vec<_> = late.reads.iter().filter(is_news).collect();
                let last = news.pop();
                // Whoever acknowledges one of these lacks the rest: only with the last of them all is behind the device.
                for read in news {
                    self.tell(read);
                }
                if let Some(cursor) = self.threads.get_mut(&late.thread) {
                    cursor.set_floor(None);
                }
                if let Some(read) = last {
                    self.tell(read);
                }
            }
            // What they follow was lost on the way.
            Feed::Live => self.lost(late.thread),
            Feed::Unheard | Feed::Muted | Feed::Behind => {}
        }
    }

    /// Delays `caught_up` while `is_held`. The replay continues meanwhile.
    pub fn hold_caught_up(&mut self, is_held: bool) {
        self.is_held = is_held;
        self.catch_up();
    }

    /// Whether [`Session::take_behind`] may have anything to give.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        !self.behind.is_empty()
    }

    /// Storage could not be asked; it will be again.
    pub fn unresumed(&mut self, thread: ThreadId) {
        if let Some(cursor) = self.threads.get_mut(&thread)
            && matches!(cursor.feed, Feed::Resuming { .. })
        {
            cursor.switch_feed(Feed::Behind);
            self.behind.push_back(thread);
        }
    }

    /// Up to `max` threads whose storage is to be asked now; each is answered by [`Session::resumed`] or
    /// [`Session::unresumed`].
    pub fn take_behind(&mut self, max: usize) -> Vec<ResumeFrom> {
        let mut asked = Vec::with_capacity(max.min(self.behind.len()));
        while asked.len() < max
            && let Some(thread) = self.behind.pop_front()
        {
            if let Some(cursor) = self.threads.get_mut(&thread)
                && matches!(cursor.feed, Feed::Behind)
            {
                cursor.switch_feed(Feed::Resuming { again: false });
                let position = cursor.resume_from();
                asked.push(ResumeFrom { thread, position, unless_new: cursor.stay == Stay::Over });
            }
        }
        if self.behind.is_empty() {
            self.behind.shrink_to_fit();
        }
        asked
    }
}
