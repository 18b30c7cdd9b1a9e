//! Ephemeral frames of a session.
//!
//! Owns: whether this session's device is shown it, and whether its user may say it.
//! Must not know: how it came, or whom else it reaches.
//! Invariants: such a frame moves no cursor, and its acknowledgement means nothing; of a thread that the user is not in, or
//! that the device does not want to hear, nothing is shown.

use super::{Feed, Session, Stay, ThreadId, UserId};
use crate::ephemeral::audience;
use crate::ephemeral::audience::Viewer;
use crate::event::{EphemeralFrame, EphemeralKind, EventKind, SharedChunk, SharedEvent};
use messenger_proto::inbox::ThreadState;

impl Session {
    /// Appends the frame, if the device is to be shown it; whether it is.
    pub fn show(&mut self, frame: &EphemeralFrame) -> bool {
        let viewer = Viewer { user: &self.user, away: &self.away };
        let shown = match frame.kind {
            EphemeralKind::Privacy => false,
            // It takes back what was shown before.
            EphemeralKind::BlockedBy => true,
            EphemeralKind::Blocked => self.away.blocked(&frame.from, frame.version),
            EphemeralKind::Presence => audience::shows(&frame.from, &frame.away, viewer),
            // The recipient checks for an archived channel, because the typist's session may not be subscribed to its events.
            EphemeralKind::Typing(thread) => {
                self.hears(thread)
                    && (frame.stops || !self.is_archived(thread))
                    && audience::shows(&frame.from, &frame.away, viewer)
            }
        };
        if shown {
            self.push(frame.body.clone());
            self.note_shown(frame);
        }
        shown
    }

    /// Appends the frame of a chunk, if the device may see it and did not write it.
    pub fn chunk(&mut self, chunk: &SharedChunk) {
        let is_own = chunk.sender == self.user && chunk.device == self.device;
        let is_reader = chunk.readers.includes(&self.user) && !self.away.contains(&chunk.sender);
        if is_reader && !is_own && self.hears(chunk.thread) {
            self.push(chunk.body.clone());
        }
    }

    /// Whom the user keeps away, as its shard tells it, and in which version of its list.
    pub fn keep_away(&mut self, users: Vec<UserId>, version: u64) {
        self.away.told(users, version);
    }

    /// Whom the user keeps away, and the version up to which that is complete.
    #[must_use]
    pub fn kept_away(&self) -> (Vec<UserId>, u64) {
        self.away.list()
    }

    /// Whether the device receives the thread's typing indicators and presence.
    #[must_use]
    pub fn hears(&self, thread: ThreadId) -> bool {
        let cursor =
            self.threads.get(&thread).filter(|cursor| cursor.stay != Stay::Over && !cursor.hidden && !cursor.requested);
        cursor.is_some_and(|cursor| !matches!(cursor.feed, Feed::Muted))
    }

    /// Records that the user accepted or declined a thread, or that a channel was archived or restored.
    pub(super) fn heed(&mut self, event: &SharedEvent) {
        match &event.kind {
            EventKind::Settings { of, state, .. } if *of == self.user => self.stands(event.thread, *state),
            EventKind::Thread { archived: Some(archived), .. } => self.set_archived(event.thread, *archived),
            _ => {}
        }
    }

    /// Whether the user has let the thread in, as storage or its stream says. Before it does, neither side is shown typing and
    /// presence.
    pub fn stands(&mut self, thread: ThreadId, state: ThreadState) {
        let Some(cursor) = self.threads.get_mut(&thread) else { return };
        cursor.hidden |= state == ThreadState::Declined;
        let requested = state != ThreadState::Accepted;
        if std::mem::replace(&mut cursor.requested, requested) != requested {
            self.requests.push((thread, requested));
        }
    }

    /// Threads that became requests, or are none any more.
    pub fn take_requests(&mut self) -> Vec<(ThreadId, bool)> {
        std::mem::take(&mut self.requests)
    }

    /// Whether the thread is a request that the user has not accepted.
    #[must_use]
    pub fn is_request(&self, thread: ThreadId) -> bool {
        self.threads.get(&thread).is_some_and(|cursor| cursor.requested)
    }

    /// The replay is over: the device knows what it missed.
    #[must_use]
    pub fn is_caught_up(&self) -> bool {
        self.began && self.replaying.is_none()
    }

    /// The threads that the device hears.
    #[must_use]
    pub fn heard_threads(&self) -> Vec<ThreadId> {
        self.threads.keys().copied().filter(|thread| self.hears(*thread)).collect()
    }

    /// Whether the user is in the thread, as far as its index and the thread's stream have told; `None` before they did.
    #[must_use]
    pub fn is_in(&self, thread: ThreadId) -> Option<bool> {
        match self.threads.get(&thread) {
            Some(cursor) => Some(cursor.stay != Stay::Over && !cursor.hidden),
            None if self.began => Some(false),
            None => None,
        }
    }
}
