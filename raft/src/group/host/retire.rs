//! Removal of replicas that their group no longer needs.
//!
//! Owns: the order of steps from a replica that runs to a disk that does not hold it any more.
//! Must not know: how it is known that a group does without the replica.
//! Invariants: what is asked last is asked while the replica is stopped, so that nothing it could say afterwards counts
//! anywhere. Its log, rows and snapshots go in one step, and its vote and where its log ended stay, which is what the replica
//! that may begin here in its place goes by (see [`crate::group::rejoin_guard`]). Killed before that step the replica
//! runs again, and is asked about again; killed after it, what is left to do is to give the bytes back, and a start does
//! that again.

use super::{Host, HostError};
use crate::blocking;
use crate::store::StoreError;
use crate::types::GroupId;
use messenger_erased::boxed;
use messenger_proto::ids::ShardId;
use std::collections::BTreeSet;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

/// How long others that end are waited for, unless the disk is short: while shards move, nodes have enough to do.
const TOGETHER: Duration = Duration::from_mins(10);
/// Between two tries to give a disk back.
const TRIES: Duration = Duration::from_mins(1);
/// How often it is looked whether the disk is short.
const LOOKS: Duration = Duration::from_secs(10);
/// After it has given back what one of them took, the node rests for so many times as long as that kept it busy; not while the
/// disk is short.
const RESTS: u32 = 9;
/// How long a replica is kept for a continuous backup that stores nothing.
const SHIPPING_MAX: Duration = Duration::from_mins(5);

impl Host {
    /// Stops a shard's replica and, if it is `needless` still when it has stopped, destroys it; otherwise it runs again.
    /// Says whether it is gone.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub async fn retire(&self, shard: ShardId, needless: impl Future<Output = bool>) -> Result<bool, HostError> {
        let group = GroupId::of_shard(shard);
        if self.is_halted(group) {
            return Ok(false);
        }
        // The new replica may have started from a snapshot, so this one can have the only copy of some entries.
        let store = &self.inner.parts.store;
        if store.applied(group).is_some_and(|applied| store.awaits_shipping(group, applied.index, SHIPPING_MAX)) {
            return Ok(false);
        }
        let replica = self.inner.groups.write().unwrap_or_else(PoisonError::into_inner).remove(&group);
        if let Some(replica) = replica {
            self.inner.parts.registry.remove(group);
            replica.stop().await;
            // It may still have much to apply. Whoever starts it again must not do so beside that.
            self.inner.parts.store.settled(group).await?;
        }
        if !needless.await {
            self.start_shard(shard).await?;
            return Ok(false);
        }
        match self.inner.parts.store.destroy_group(group).await {
            Ok(()) => {}
            Err(StoreError::Misuse(why)) => {
                tracing::warn!(%shard, why, "cannot remove the replica yet");
                self.start_shard(shard).await?;
                return Ok(false);
            }
            Err(error) => return Err(error.into()),
        }
        tracing::info!(%shard, "removed a replica that its group no longer needs");
        self.inner.search.remove(shard);
        self.reclaim(vec![group]);
        Ok(true)
    }

    /// Gives back, in the background, the disk that replicas took which were destroyed before this start.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn reclaim_destroyed(&self) -> Result<(), HostError> {
        let groups = self.inner.parts.store.destroyed()?;
        if !groups.is_empty() {
            self.reclaim(groups);
        }
        Ok(())
    }

    /// After a while, together with all that ended meanwhile, as it reads and writes what is left around them.
    fn reclaim(&self, groups: Vec<GroupId>) {
        let budget = self.inner.budget.clone();
        let is_short = move || budget.is_short_of_disk();
        let (store, reclaims) = (self.inner.parts.store.clone(), self.inner.reclaims.clone());
        self.inner.parts.storage_threads.spawn(boxed(async move {
            let is_first = {
                let mut due = reclaims.lock().await;
                let is_first = due.is_empty();
                due.extend(groups);
                is_first
            };
            // Whoever is not has somebody who waits already, and takes them along.
            if !is_first {
                return;
            }
            let rest = async |time: Duration| {
                let end = Instant::now() + time;
                while Instant::now() < end && !is_short() {
                    sleep_until(end.min(Instant::now() + LOOKS)).await;
                }
            };
            loop {
                rest(TOGETHER).await;
                let mut due = reclaims.lock().await;
                let mut left = BTreeSet::new();
                for group in std::mem::take(&mut *due) {
                    let (store, begun) = (store.clone(), Instant::now());
                    match blocking::run(move || store.reclaim(group)).await {
                        Ok(Ok(())) => {}
                        Ok(Err(StoreError::Unfinished(why))) => {
                            tracing::warn!(%group, why, "cannot reclaim the disk space of a removed replica yet");
                            left.insert(group);
                        }
                        // It has stopped the node, and the next start tries again.
                        Ok(Err(_)) | Err(_) => return,
                    }
                    rest(begun.elapsed() * RESTS).await;
                }
                if left.is_empty() {
                    return;
                }
                *due = left;
                drop(due);
                sleep(TRIES).await;
            }
        }));
    }

    /// The shards that this node has data of.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn stored_shards(&self) -> Result<Vec<ShardId>, HostError> {
        Ok(self.stored_groups()?.into_iter().filter_map(GroupId::shard).collect())
    }
}
