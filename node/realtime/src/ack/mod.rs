//! Acknowledgements of this node's devices, batched by shard.
//!
//! Owns: batching acknowledgements into one command per shard, and retrying it.
//! Must not know: frames and windows; what an acknowledgement means was decided by the session.
//! Invariants: a failed command is merged with newer acknowledgements and retried after [`RETRY`]; the operation is idempotent,
//! so its outcome need not be known. A batch that was collected before a split is written to both halves.

mod pending;
mod shard;

use self::pending::{DELIVERY_LINGER, Key, PendingAcks};
use self::shard::{Batch, ShardAcks};
use super::session::Progress;
use super::ticks::tick_start;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use messenger_base::metric_names as names;
use messenger_proto::ids::{DeviceId, ShardId, ThreadId, UserId};
use messenger_proto::slot::Slot;
use messenger_router::{Group, Router};
use messenger_service::devices::sessions;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::Notify;

/// How long one try may take.
const DEADLINE: Duration = Duration::from_secs(5);
/// Between two tries for a shard.
const RETRY: Duration = Duration::from_millis(500);

/// The acknowledgements of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct Acks {
    shared: Arc<Shared>,
}

struct Shared {
    router: Router,
    shards: Mutex<HashMap<ShardId, ShardAcks>>,
    /// Something became due sooner than was known.
    wake: Notify,
    /// Nothing is left.
    emptied: Notify,
}

impl Acks {
    /// Starts writing; ends with the runtime or when the last handle is gone.
    #[must_use]
    pub fn start(router: Router) -> Self {
        let shards = Mutex::default();
        let shared = Arc::new(Shared { router, shards, wake: Notify::new(), emptied: Notify::new() });
        messenger_erased::spawn(write_all(Arc::clone(&shared)));
        Self { shared }
    }

    /// Records a device's acknowledgements.
    pub fn note(&self, user: &UserId, device: &DeviceId, progress: &[Progress], is_channel: impl Fn(ThreadId) -> bool) {
        // The acknowledgements of one tick are due together. Those for a shard share a log entry, and the link sends the commands for
        // a node's shards in one message.
        let (now, mut sooner) = (tick_start(Instant::now(), DELIVERY_LINGER), false);
        let mut shards = self.shared.lock();
        for Progress { thread, delivered, position } in progress {
            let key = Key { thread: *thread, user: user.clone(), device: device.clone() };
            let acks = shards.entry(self.shared.shard_of(*thread)).or_default();
            let before = acks.pending.due();
            let note = if is_channel(*thread) { PendingAcks::note_in_channel } else { PendingAcks::note };
            if !note(&mut acks.pending, key, *delivered, *position, now) {
                metrics::counter!(names::ACKS_DROPPED).increment(1);
            }
            sooner |= acks.may_send() && (before.is_none() || acks.pending.due() < before);
        }
        drop(shards);
        if sooner {
            self.shared.wake.notify_one();
        }
    }

    /// Writes the acknowledgements of a leaving device now, including those that a leader is holding.
    pub fn hasten(&self, user: &UserId, device: &DeviceId, threads: impl Iterator<Item = ThreadId>) {
        let now = Instant::now();
        let mut shards = self.shared.lock();
        for thread in threads {
            if let Some(acks) = shards.get_mut(&self.shared.shard_of(thread)) {
                acks.hasten(&Key { thread, user: user.clone(), device: device.clone() }, now);
            }
        }
        drop(shards);
        self.shared.wake.notify_one();
    }

    /// Writes everything now, and returns once it is written or `patience` is over.
    pub async fn flush(&self, patience: Duration) {
        self.shared.hasten_all();
        self.shared.wake.notify_one();
        let emptied = async {
            loop {
                let emptied = self.shared.emptied.notified();
                if self.shared.is_empty() {
                    return;
                }
                emptied.await;
            }
        };
        // Events whose acknowledgements were not written are delivered again.
        let _ = tokio::time::timeout(patience, emptied).await;
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, HashMap<ShardId, ShardAcks>> {
        self.shards.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn shard_of(&self, thread: ThreadId) -> ShardId {
        self.router.shard_of(Slot::of_thread(thread))
    }

    fn hasten_all(&self) {
        let now = Instant::now();
        self.lock().values_mut().for_each(|acks| acks.hasten_all(now));
    }

    fn is_empty(&self) -> bool {
        self.lock().is_empty()
    }

    /// Takes the batches that can be sent, and returns when the next one is due.
    fn take(&self, now: Instant) -> (Vec<(ShardId, Batch)>, Option<Instant>) {
        let (mut batches, mut next) = (Vec::new(), None::<Instant>);
        for (shard, acks) in self.lock().iter_mut().filter(|(_, acks)| acks.may_send()) {
            if let Some(batch) = acks.take(now) {
                batches.push((*shard, batch));
            } else if let Some(due) = acks.pending.due() {
                next = Some(next.map_or(due, |next| next.min(due)));
            }
        }
        (batches, next)
    }

    /// Writes a batch; what could not be written goes back to what is pending.
    async fn write(&self, shard: ShardId, batch: Batch) {
        let deadline = tokio::time::Instant::now() + DEADLINE;
        let groups = sessions::acknowledge(&self.router, batch.items, batch.is_holdable, deadline).await;
        let mut shards = self.lock();
        for Group { shard, keys: items, result } in groups {
            match result {
                Ok(()) => metrics::counter!(names::ACKS_WRITTEN).increment(items.len() as u64),
                Err(refusal) if refusal.code.retryable() => {
                    shards.entry(shard).or_default().pending.give_back(items, Instant::now() + RETRY);
                }
                Err(refusal) => tracing::error!(%refusal, "acknowledgements were rejected"),
            }
        }
        let Some(acks) = shards.get_mut(&shard) else { return };
        acks.finish();
        if acks.is_idle() {
            shards.remove(&shard);
        }
        if shards.is_empty() {
            drop(shards);
            self.emptied.notify_waiters();
        }
    }
}

async fn write_all(shared: Arc<Shared>) {
    let (mut under_way, mut slots) = (FuturesUnordered::new(), shared.router.watch_slots());
    // Ours is the last handle: nobody can note or wait any more.
    while Arc::strong_count(&shared) > 1 || !shared.is_empty() {
        let now = Instant::now();
        let (batches, next) = shared.take(now);
        for (shard, batch) in batches {
            under_way.push(shared.write(shard, batch));
        }
        // The fallback notices that the last handle is gone. It uses the runtime's clock, or it would spin while a test has paused that.
        let due = next.map_or_else(|| tokio::time::Instant::now() + Duration::from_secs(1), Into::into);
        tokio::select! {
            () = shared.wake.notified() => {}
            // Entries under a parent shard could no longer be found when their device leaves.
            _ = slots.changed() => shared.hasten_all(),
            Some(()) = under_way.next() => {}
            () = tokio::time::sleep_until(due) => {}
        }
    }
}
