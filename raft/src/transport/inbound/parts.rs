//! The response to a bundle, which is sent in parts.
//!
//! Owns: collecting the responses that are ready, and the size of a part.
//! Must not know: what they mean.
//! Invariants: a part is never rejected for its size, because the caller would conclude that no request had an effect.

use super::Answers;
use crate::transport::config::FRAME_MAX;
use crate::transport::traffic::Meter;
use messenger_proto::wire::write_delimited;

/// A part of this many bytes accepts no more responses.
const PART_BYTES: usize = 128 * 1024;
/// The initial capacity of a part: enough for the responses to a few sends.
const BYTES_INITIAL: usize = 512;

/// Sends the responses to the requests of a bundle.
#[derive(Debug)]
pub struct Parts {
    call: u64,
    meter: Meter,
    answers: Answers,
    full: Vec<Vec<u8>>,
    last: Vec<u8>,
}

impl Parts {
    pub(super) fn new(call: u64, meter: Meter, answers: Answers) -> Self {
        Self { call, meter, answers, full: Vec::new(), last: Vec::new() }
    }

    /// Adds the response that `write` appends, for the request at `position`. Returns false if it is too large to send.
    #[must_use]
    pub fn push(&mut self, position: usize, write: impl FnOnce(&mut Vec<u8>)) -> bool {
        if self.last.len() >= PART_BYTES {
            self.full.push(std::mem::take(&mut self.last));
        }
        let start = self.last.len();
        self.last.reserve(BYTES_INITIAL.saturating_sub(start));
        // A bundle has a few hundred requests at most.
        write_delimited(position as u32 + 1, &mut self.last, write);
        let fits = self.last.len() <= FRAME_MAX;
        if !fits {
            self.last.truncate(start);
        }
        fits
    }

    /// Queues the added responses, and waits for capacity if necessary.
    pub async fn flush(&mut self) {
        let parts = std::mem::take(&mut self.full).into_iter().chain([std::mem::take(&mut self.last)]);
        for part in parts.filter(|part| !part.is_empty()) {
            self.meter.response(&part);
            self.answers.send(self.call, Ok(part.into())).await;
        }
    }
}
