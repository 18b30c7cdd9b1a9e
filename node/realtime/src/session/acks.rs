//! Acknowledgements of a session's frames.
//!
//! Owns: translating an acknowledged frame number into the device's progress in each thread.
//! Must not know: how or when progress is stored.

use super::{AckBeyondEnd, Cursor, FrameSeq, Progress, Session};

impl Session {
    /// The client took `frame` and all before it; what that means for each thread.
    ///
    /// # Errors
    /// [`AckBeyondEnd`] when no such frame was sent.
    pub fn ack(&mut self, frame: FrameSeq) -> Result<Vec<Progress>, AckBeyondEnd> {
        let taken = self.window.ack(frame)?;
        let progress = taken.into_values().map(|taken| {
            let thread = taken.thread;
            let cursor = self.threads.get(&thread).or_else(|| self.gone.get(&thread));
            // With nothing on its way, what was stepped over silently is behind the device too.
            let all = cursor.filter(|cursor| cursor.last_frame <= frame.0);
            let position = all.map_or(taken.position, Cursor::resume_from);
            Progress { thread, delivered: taken.delivered, position }
        });
        Ok(progress.collect())
    }
}
