//! Acknowledgements of a session's frames.
//!
//! Owns: translating an acknowledged frame number into the device's progress in each thread, and releasing the capacity of past frames.
//! Must not know: how or when progress is stored.

use super::{AckBeyondEnd, FrameSeq, Progress, Session};

/// The entries that the window keeps once the replay is acknowledged.
const SPARE_AFTER_REPLAY: usize = 8;

impl Session {
    /// The client took `frame` and all before it; what that means for each thread.
    ///
    /// # Errors
    /// [`AckBeyondEnd`] when no such frame was sent.
    pub fn ack(&mut self, frame: FrameSeq) -> Result<Vec<Progress>, AckBeyondEnd> {
        let mut progress = self.window.ack(frame)?;
        for Progress { thread, position, .. } in &mut progress {
            let cursor = self.threads.get(thread).or_else(|| self.gone.get(thread));
            // If no frame is in flight, the device is also past the events that were skipped.
            if let Some(cursor) = cursor.filter(|cursor| cursor.last_frame <= frame.0) {
                *position = cursor.resume_from();
            }
        }
        if !self.is_replay_acked && self.is_caught_up() && self.window.is_empty() {
            self.is_replay_acked = true;
            self.window.trim(SPARE_AFTER_REPLAY);
        }
        Ok(progress)
    }

    /// Releases the capacity that a replay or a burst has left in empty queues, except for `spare` entries in each.
    pub fn trim(&mut self, spare: usize) {
        self.frames.trim(spare);
        self.window.trim(spare);
    }
}
