//! A session whose index omits the dormant threads.
//!
//! Such a thread has nothing to replay. The user's stream announces its next change, and the session then follows it like a thread
//! that the user has just joined.
//!
//! Owns: the user's removal from a thread that the session does not follow.
//! Must not know: when a thread is dormant.

use super::{Cursor, Feed, Seq, Session, Stay, ThreadId};

impl Session {
    /// Declares that the user can be in threads that [`Session::index`] does not list.
    pub fn omit_dormant(&mut self) {
        self.omits_dormant = true;
    }

    /// Whether [`Session::omit_dormant`] was called.
    #[must_use]
    pub fn omits_dormant(&self) -> bool {
        self.omits_dormant
    }

    /// Reads the events up to the user's removal from a thread that may have been dormant. The removal can overtake the mark.
    pub(super) fn left_unfollowed(&mut self, thread: ThreadId, source_seq: Seq) {
        if self.omits_dormant && !self.follows(thread) && !self.gone.contains_key(&thread) {
            let mut cursor = Cursor::new(source_seq, Feed::Behind, false);
            cursor.stay = Stay::Over;
            self.threads.insert(thread, cursor);
            self.behind.push_back(thread);
        }
    }

    pub(super) fn note_changed(&mut self, thread: ThreadId) {
        if self.omits_dormant && self.changed.last() != Some(&thread) {
            self.changed.push(thread);
        }
    }

    /// Removes and returns the threads whose members may have changed, or that the session no longer follows. Only a session that
    /// omits dormant threads records them.
    pub fn take_changed(&mut self) -> Vec<ThreadId> {
        std::mem::take(&mut self.changed)
    }

    /// Whether the session has a position in the thread, or is reading one.
    #[must_use]
    pub fn follows(&self, thread: ThreadId) -> bool {
        self.threads.contains_key(&thread)
    }

    /// Whether the session is still subscribing to the thread, or reading it from storage.
    #[must_use]
    pub fn is_catching_up(&self, thread: ThreadId) -> bool {
        self.threads.get(&thread).is_some_and(|cursor| !matches!(cursor.feed, Feed::Live | Feed::Muted))
    }
}
