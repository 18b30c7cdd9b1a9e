//! The recent failures of file storage.
//!
//! Owns: whether a failure concerns one block, its segment or the whole store.
//! Must not know: how long readers wait.
//! Invariants: an error response concerns only its block. Only timeouts of several segments indicate an outage.

use lru::LruCache;
use messenger_proto::cold::{BlockLocation, SegmentId};
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::time::Duration;
use tokio::time::Instant;

/// How long a failure is remembered.
const REMEMBERED_FOR: Duration = Duration::from_secs(10);
const REMEMBERED_MAX: NonZeroUsize = NonZeroUsize::new(4_096).expect("it is not zero");
/// The number of segments that must time out, with no response in between, to indicate an outage.
const OUTAGE_SEGMENTS: usize = 3;

/// The result of a request for a block.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Response {
    Intact,
    Failed,
    TimedOut,
}

pub(super) struct Health {
    failed: LruCache<BlockLocation, Instant>,
    timed_out: LruCache<SegmentId, Instant>,
    /// The segments that have timed out since the latest response.
    silent: BTreeSet<SegmentId>,
}

fn is_recent(at: &Instant) -> bool {
    at.elapsed() < REMEMBERED_FOR
}

impl Health {
    pub(super) fn new() -> Self {
        Self {
            failed: LruCache::new(REMEMBERED_MAX),
            timed_out: LruCache::new(REMEMBERED_MAX),
            silent: BTreeSet::new(),
        }
    }

    pub(super) fn record(&mut self, location: BlockLocation, response: Response) {
        if response == Response::Intact {
            self.failed.pop(&location);
        } else {
            self.failed.put(location, Instant::now());
        }
        if response == Response::TimedOut {
            self.timed_out.put(location.segment, Instant::now());
            if !self.is_outage() {
                self.silent.insert(location.segment);
            }
        } else {
            self.timed_out.pop(&location.segment);
            self.silent.clear();
        }
    }

    pub(super) fn is_outage(&self) -> bool {
        self.silent.len() >= OUTAGE_SEGMENTS
    }

    pub(super) fn has_timed_out(&self, segment: SegmentId) -> bool {
        self.timed_out.peek(&segment).is_some_and(is_recent)
    }

    pub(super) fn has_failed(&self, location: &BlockLocation) -> bool {
        self.failed.peek(location).is_some_and(is_recent) || self.has_timed_out(location.segment)
    }
}
