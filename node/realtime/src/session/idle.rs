//! The limit on the threads that a session follows.
//!
//! Only a service account reaches it. Each message in one of its threads is announced on its user's stream, so a session can drop an
//! idle thread and follow it again with the next message.
//!
//! Owns: following a thread that the user's stream announces, and which threads are dropped in exchange.
//! Must not know: whether the user is a service account.
//! Invariants: a thread is dropped only after the session has sent every announced event of it.

use super::{Cursor, Feed, Seq, Session, Stay, ThreadId};
use messenger_proto::service_accounts::RECENT_THREADS_MAX;

/// More than an ordinary user has, including the threads that the user has recently left.
pub(super) const FOLLOWED_MAX: usize = RECENT_THREADS_MAX + 5_000;
/// If too few threads were idle, the next attempt waits until this many have been added.
const RETRY_EVERY: usize = 1_000;

impl Session {
    /// The user joined a thread, or a thread of a service account has a new message.
    pub fn joined(&mut self, thread: ThreadId, source_seq: Seq) {
        let is_new = !self.threads.contains_key(&thread);
        self.enter(thread, source_seq, false);
        if is_new && self.threads.len().is_multiple_of(RETRY_EVERY) {
            self.drop_idle();
        }
    }

    /// At the limit, drops the threads that have been idle longest, down to [`RECENT_THREADS_MAX`].
    pub(super) fn drop_idle(&mut self) {
        let followed = self.threads.len();
        if followed < FOLLOWED_MAX {
            return;
        }
        let idle = self.threads.iter_mut().filter(|(_, cursor)| cursor.is_idle());
        let mut idle: Vec<_> = idle.map(|(thread, cursor)| (cursor.last_frame, thread)).collect();
        idle.sort_unstable();
        for (_, thread) in idle.into_iter().take(followed - RECENT_THREADS_MAX) {
            self.remove(thread);
        }
    }
}

impl Cursor {
    fn is_idle(&self) -> bool {
        let is_current = self.hidden || self.at().is_some_and(|at| at.seq >= self.source_seq);
        let has_nothing_due = match self.feed {
            Feed::Live => is_current && self.floor().is_none(),
            Feed::Muted => true,
            Feed::Unheard | Feed::Behind | Feed::Resuming { .. } => false,
        };
        has_nothing_due && !self.initial && self.stay == Stay::Present
    }
}
