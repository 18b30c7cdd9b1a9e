//! The budget of the commands that the proposers of a node hold.
//!
//! Owns: the byte limit that all groups share, and rejecting commands while storage is at a limit.
//! Must not know: how commands are batched.

use crate::background::Background;
use crate::group::disk_pressure::Limit;
use crate::group::outcome::NotDone;
use messenger_proto::command::{Command, Op};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Commands of all groups of a node that wait or are in flight, by bytes; none while storage is at its limits.
#[derive(Debug, Clone)]
pub struct ProposalBudget {
    bytes: Arc<Semaphore>,
    closed: Arc<AtomicBool>,
    short_of_disk: Arc<AtomicBool>,
    pub(super) background: Background,
}

impl ProposalBudget {
    /// Admits at most `bytes` bytes.
    #[must_use]
    pub fn new(bytes: u32) -> Self {
        let bytes = Arc::new(Semaphore::new(bytes as usize));
        Self { bytes, closed: Arc::default(), short_of_disk: Arc::default(), background: Background::default() }
    }

    /// Reports the waits of sends to the pacing of background work.
    pub(in crate::group) fn reporting_to(self, background: Background) -> Self {
        Self { background, ..self }
    }

    /// Admits nothing from now on while storage is at a limit.
    pub(in crate::group) fn shed(&self, limit: Option<Limit>) {
        self.short_of_disk.store(limit == Some(Limit::Disk), Ordering::Relaxed);
        self.closed.store(limit.is_some(), Ordering::Relaxed);
    }

    /// Whether nothing is admitted because the disk is almost full.
    #[must_use]
    pub fn is_short_of_disk(&self) -> bool {
        self.short_of_disk.load(Ordering::Relaxed)
    }

    /// Room for so many bytes, or why there is none.
    #[allow(clippy::result_large_err)] // it is the answer of whoever asks, and handed on at once
    pub(super) fn admit(&self, bytes: u32) -> Result<OwnedSemaphorePermit, NotDone> {
        if self.is_short_of_disk() {
            return Err(NotDone::ShortOfDisk);
        }
        if self.closed.load(Ordering::Relaxed) {
            return Err(NotDone::Overloaded);
        }
        self.reserve(bytes)
    }

    /// As [`Self::admit`], but a full disk does not prevent offloading or the end of a split, which free space.
    #[allow(clippy::result_large_err)] // as above
    pub(super) fn admit_commands(&self, commands: &[Command], bytes: u32) -> Result<OwnedSemaphorePermit, NotDone> {
        let frees_space = |Command { op, .. }: &Command| {
            matches!(op, Op::CommitSplit(_) | Op::AbortSplit(_))
                || (self.is_short_of_disk() && crate::cold::space::is_essential(op))
        };
        if commands.iter().all(frees_space) { self.reserve(bytes) } else { self.admit(bytes) }
    }

    /// Room for so many bytes, whatever the state of storage.
    #[allow(clippy::result_large_err)] // as above
    fn reserve(&self, bytes: u32) -> Result<OwnedSemaphorePermit, NotDone> {
        Arc::clone(&self.bytes).try_acquire_many_owned(bytes).map_err(|_| NotDone::Overloaded)
    }
}
