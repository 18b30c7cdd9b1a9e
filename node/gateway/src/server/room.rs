//! Resizable capacity limit.
//!
//! Owns: the bound, and changing it while some of it is taken.
//! Must not know: what is counted.
//! Invariants: what is taken stays taken; a lower bound holds once enough of it came back, and until then nothing more is given.

use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{AcquireError, OwnedSemaphorePermit, Semaphore, TryAcquireError};

/// Room for so much; clones share it.
#[derive(Debug, Clone)]
pub struct Room {
    left: Arc<Semaphore>,
    size: Arc<Mutex<usize>>,
}

impl Room {
    /// Room for so much, none of it taken.
    #[must_use]
    pub fn new(size: usize) -> Self {
        let size = size.min(Semaphore::MAX_PERMITS);
        Self { left: Arc::new(Semaphore::new(size)), size: Arc::new(Mutex::new(size)) }
    }

    /// Changes how much there is. Needs a runtime.
    pub fn resize(&self, size: usize) {
        let size = size.min(Semaphore::MAX_PERMITS);
        let mut now = self.size.lock().unwrap_or_else(PoisonError::into_inner);
        if size > *now {
            self.left.add_permits(size - *now);
        }
        let fewer = u32::try_from(now.saturating_sub(size)).unwrap_or(u32::MAX);
        if fewer > 0 {
            // First in line for whatever comes back.
            let left = Arc::clone(&self.left);
            messenger_erased::spawn(
                async move { left.acquire_many_owned(fewer).await.map(OwnedSemaphorePermit::forget) },
            );
        }
        *now = size;
    }

    /// Whether less than a quarter is left.
    pub(crate) fn is_nearly_full(&self) -> bool {
        self.left.available_permits() < *self.size.lock().unwrap_or_else(PoisonError::into_inner) / 4
    }

    /// Takes some if it is there.
    ///
    /// # Errors
    /// [`TryAcquireError`] when there is less.
    pub fn try_take(&self, some: u32) -> Result<OwnedSemaphorePermit, TryAcquireError> {
        Arc::clone(&self.left).try_acquire_many_owned(some)
    }

    /// Takes a place once there is one.
    ///
    /// # Errors
    /// Never: nobody closes it.
    pub async fn take(&self) -> Result<OwnedSemaphorePermit, AcquireError> {
        Arc::clone(&self.left).acquire_owned().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_bound_that_changes_counts_what_is_taken() {
        let room = Room::new(3);
        let mut taken: Vec<_> = (0..3).map(|_| room.try_take(1).unwrap()).collect();
        room.resize(1);
        tokio::task::yield_now().await;
        for _ in 0..2 {
            taken.pop();
            assert!(room.try_take(1).is_err(), "as many are out as there may be, or more");
        }
        taken.clear();
        let last = room.try_take(1).unwrap();
        assert!(room.try_take(1).is_err());
        room.resize(2);
        let _more = room.try_take(1).unwrap();
        drop(last);
        assert!(room.try_take(2).is_err() && room.try_take(1).is_ok());
    }
}
