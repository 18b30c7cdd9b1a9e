//! Queue of frames to be sent.
//!
//! Owns: their order, and how much of them are answers.
//! Must not know: what frames say, or who takes them.
//! Invariants: what is counted is what waits.

use super::frame::{Frame, FrameBody};
use std::collections::VecDeque;

/// Places that an empty queue keeps.
const SPARE: usize = 16;

/// Frames that are no thread's and wait to be sent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Plain {
    /// How many.
    pub frames: usize,
    /// What they take.
    pub bytes: usize,
}

/// What a connection is still to be told.
#[derive(Debug, Default)]
pub(super) struct Queue {
    frames: VecDeque<Frame>,
    plain: Plain,
}

impl Queue {
    pub(super) fn push(&mut self, frame: Frame) {
        if let FrameBody::Plain(members) = &frame.body {
            self.plain.frames += 1;
            self.plain.bytes += members.len();
        }
        self.frames.push_back(frame);
    }

    pub(super) fn pop(&mut self) -> Option<Frame> {
        let frame = self.frames.pop_front();
        if let Some(Frame { body: FrameBody::Plain(members), .. }) = &frame {
            self.plain.frames -= 1;
            self.plain.bytes -= members.len();
        }
        if self.frames.is_empty() {
            self.frames.shrink_to(SPARE);
        }
        frame
    }

    pub(super) fn trim(&mut self, spare: usize) {
        if self.frames.is_empty() {
            self.frames.shrink_to(spare);
        }
    }

    pub(super) fn len(&self) -> usize {
        self.frames.len()
    }

    pub(super) fn plain(&self) -> Plain {
        self.plain
    }
}
