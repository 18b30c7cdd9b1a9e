//! Fair waiting for a resource that serves its waiters in order, such as a semaphore.
//!
//! A client takes its [`Place`], waits for the resource, and drops the place. Its other requests wait for that place, so the
//! resource serves the clients in rotation, and a client that is alone can use all of it. A tenant has one place, for which its
//! users wait in rotation.
//!
//! Owns: the place of each client.
//! Must not know: the resource, or how long a caller may wait.
//! Invariants: a client without a waiting request has no entry.

use super::Claimant;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard};

/// A queue in which each client has one place.
#[derive(Debug, Default)]
pub struct FairQueue(Mutex<HashMap<u64, Line>>);

/// The requests of one client.
#[derive(Debug, Default)]
struct Line {
    front: Arc<AsyncMutex<()>>,
    requests: usize,
}

/// A client's place in a [`FairQueue`], until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Place<'a> {
    _tenant: Option<LinePlace<'a>>,
    _client: LinePlace<'a>,
}

/// A request in one line, until it is dropped.
#[derive(Debug)]
struct LinePlace<'a> {
    queue: &'a FairQueue,
    key: Option<u64>,
    front: Option<OwnedMutexGuard<()>>,
}

impl FairQueue {
    fn lock(&self) -> MutexGuard<'_, HashMap<u64, Line>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until the earlier requests of the client, and then those of its tenant, have left their place. Cancel-safe; the caller
    /// must bound the wait.
    pub async fn enter(&self, claimant: Claimant) -> Place<'_> {
        let [client, _, tenant] = claimant.share_keys();
        let client = self.join(client).await;
        Place { _tenant: Some(self.join(tenant).await), _client: client }
    }

    /// Like [`Self::enter`], but does not wait for the tenant's other users. Use it for a place that is held while the work runs.
    pub async fn enter_alone(&self, claimant: Claimant) -> Place<'_> {
        let [client, _] = claimant.keys();
        Place { _tenant: None, _client: self.join(client).await }
    }

    async fn join(&self, key: Option<u64>) -> LinePlace<'_> {
        let mut place = LinePlace { queue: self, key, front: None };
        if let Some(key) = key {
            let front = {
                let mut lines = self.lock();
                let line = lines.entry(key).or_default();
                line.requests += 1;
                Arc::clone(&line.front)
            };
            place.front = Some(front.lock_owned().await);
        }
        place
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.lock().is_empty()
    }
}

impl Drop for LinePlace<'_> {
    fn drop(&mut self) {
        let Some(key) = self.key else { return };
        drop(self.front.take());
        let mut lines = self.queue.lock();
        match lines.get_mut(&key) {
            Some(line) if line.requests > 1 => line.requests -= 1,
            _ => drop(lines.remove(&key)),
        }
    }
}
