//! Session that follows a single thread from a known position.
//!
//! Owns: the initial state of such a session, and detecting that its thread has ended for the user.
//! Must not know: the user's other threads, or what the device has acknowledged.

use super::Session;
use super::cursor::{Cursor, Feed};
use messenger_proto::ids::{DeviceId, Position, Seq, ThreadId, UserId};

impl Session {
    /// A session that delivers the events after `position`. The thread's stream must already be listened to.
    #[must_use]
    pub fn of_thread(user: UserId, device: DeviceId, thread: ThreadId, position: Position) -> Self {
        let mut session = Self::new(user, device);
        session.began = true;
        let mut cursor = Cursor::new(Seq(0), Feed::Behind, false);
        cursor.move_to(position);
        session.threads.insert(thread, cursor);
        session.behind.push_back(thread);
        session
    }

    /// Whether the session has stopped following the thread. A thread that a block hides is still followed.
    #[must_use]
    pub fn known_to_have_left(&self, thread: ThreadId) -> bool {
        !self.threads.contains_key(&thread)
    }
}
