//! Limits on how long a replay holds its turn for a slow shard.
//!
//! Owns: the wait for the steps before a batch, and the node's list of unavailable shards.
//! Must not know: what is read.
//! Invariants: no turn waits for a shard that is known to be unavailable, so the retries of its sessions do not delay other devices.

use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::ShardId;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A shard that takes longer no longer holds the turn or its share of the batch. It is distant, or has no leader.
pub(super) const SLOW: Duration = Duration::from_millis(300);

/// The shards whose last read for any of the node's sessions failed as unavailable. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct UnavailableShards(Arc<Mutex<BTreeSet<ShardId>>>);

impl UnavailableShards {
    fn lock(&self) -> MutexGuard<'_, BTreeSet<ShardId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn contains(&self, shard: ShardId) -> bool {
        self.lock().contains(&shard)
    }

    /// Records the outcome of a read.
    pub(super) fn note(&self, shard: ShardId, failure: Option<&Refusal>) {
        if failure.is_some_and(|refusal| refusal.code == ErrorCode::Unavailable) {
            self.lock().insert(shard);
        } else {
            self.lock().remove(&shard);
        }
    }
}

/// The reads of the thread list and the subscriptions that are in flight. The next batch waits for them, so that it covers all
/// shards in one round trip.
#[derive(Default)]
pub(super) struct Preparation {
    steps: usize,
    pub(super) until: Option<Instant>,
}

impl Preparation {
    pub(super) fn start(&mut self, is_available: bool, now: Instant) {
        self.steps += 1;
        if is_available {
            self.until.get_or_insert(now + SLOW);
        }
    }

    pub(super) fn finish(&mut self) {
        self.steps = self.steps.saturating_sub(1);
        if self.steps == 0 {
            self.until = None;
        }
    }

    pub(super) fn is_pending(&self, now: Instant) -> bool {
        self.until.is_some_and(|until| now < until)
    }
}
