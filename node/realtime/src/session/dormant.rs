//! A session whose index omits the dormant threads.
//!
//! Such a thread has nothing to replay. The user's stream announces its next change, and the session then follows it like a thread
//! that the user has just joined.
//!
//! Owns: the user's removal from a thread that the session does not follow, and the state that its subscriptions to presence need.
//! Must not know: when a thread is dormant.

use super::{Cursor, Feed, Seq, Session, Stay, ThreadId, UserId};
use crate::event::{EphemeralFrame, EphemeralKind};
use std::collections::BTreeSet;

/// The most users in [`Partial::present`].
const PRESENT_MAX: usize = 4_096;

/// The additional state of such a session.
#[derive(Debug, Default)]
pub(super) struct Partial {
    /// See [`Session::take_changed`].
    changed: Vec<ThreadId>,
    /// The users whom the device has last received as online or away.
    present: BTreeSet<UserId>,
}

impl Session {
    /// Declares that the user can be in threads that [`Session::index`] does not list.
    pub fn omit_dormant(&mut self) {
        self.partial = Some(Box::default());
    }

    /// Whether [`Session::omit_dormant`] was called.
    #[must_use]
    pub fn omits_dormant(&self) -> bool {
        self.partial.is_some()
    }

    /// Reads the events up to the user's removal from a thread that may have been dormant. The removal can overtake the mark.
    pub(super) fn left_unfollowed(&mut self, thread: ThreadId, source_seq: Seq) {
        if self.omits_dormant() && !self.follows(thread) && !self.gone.contains_key(&thread) {
            let mut cursor = Cursor::new(source_seq, Feed::Behind, false);
            cursor.stay = Stay::Over;
            self.threads.insert(thread, cursor);
            self.behind.push_back(thread);
        }
    }

    pub(super) fn note_changed(&mut self, thread: ThreadId) {
        if let Some(partial) = self.partial.as_mut().filter(|partial| partial.changed.last() != Some(&thread)) {
            partial.changed.push(thread);
        }
    }

    pub(super) fn note_forgotten(&mut self) {
        if let Some(partial) = &mut self.partial {
            partial.changed.extend(&self.forget);
        }
    }

    /// Removes and returns the threads whose members may have changed, or that the session no longer follows. It includes those whose
    /// events the session has missed, so a device cannot keep a former member's presence by not reading.
    pub fn take_changed(&mut self) -> Vec<ThreadId> {
        let mut changed = self.partial.as_mut().map(|partial| std::mem::take(&mut partial.changed)).unwrap_or_default();
        if self.is_caught_up() {
            changed.extend(self.behind.iter().filter(|thread| self.is_catching_up(**thread)));
        }
        changed
    }

    pub(super) fn note_shown(&mut self, frame: &EphemeralFrame) {
        let Some(partial) = self.partial.as_mut().filter(|_| !matches!(frame.kind, EphemeralKind::Typing(_))) else {
            return;
        };
        if frame.stops {
            partial.present.remove(&frame.from);
        } else if partial.present.len() < PRESENT_MAX {
            partial.present.insert(frame.from.clone());
        }
    }

    /// Whether the device has last received a user as online or away. Only a session that omits dormant threads records that.
    #[must_use]
    pub fn displays(&self, user: &UserId) -> bool {
        self.partial.as_ref().is_some_and(|partial| partial.present.contains(user))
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
