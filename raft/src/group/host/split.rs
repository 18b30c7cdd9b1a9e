//! The host's part in shard splits.
//!
//! Owns: starting a child that a split created, its first election, and when a child must not start empty.
//! Must not know: how rows are divided, or who decides on a split.
//! Invariants: a child never starts empty while a replica on this node could still create it. Otherwise every node could discard
//! the rows that it holds for the child, and wait for a snapshot that nobody has.

use super::{Host, HostError};
use crate::blocking;
use crate::entry::Entry;
use crate::group::replica::Replica;
use crate::store::{LogStore, Store, StoreError};
use crate::types::GroupId;
use futures_util::TryStreamExt;
use messenger_erased::boxed;
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::ids::ShardId;
use messenger_proto::meta::ClusterState;
use messenger_proto::split::Split;
use messenger_proto::wire::Wire;
use openraft::EntryPayload;
use openraft::storage::{RaftLogReader, RaftLogStorage};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// The first wait for a child's votes. The other nodes start the child a few milliseconds after the leader does.
const FIRST_CAMPAIGN: Duration = Duration::from_millis(15);
/// The wait doubles with each campaign. After the last, ordinary election timeouts apply.
const CAMPAIGNS: u32 = 6;
/// The time between two measurements of the shards' sizes.
const MEASURE_EVERY: Duration = Duration::from_secs(5);

/// Keeps the sizes in the replicas' status current, until the task is aborted.
pub(super) async fn measure(store: Store) {
    loop {
        sleep(MEASURE_EVERY).await;
        let store = store.clone();
        // A size that is out of date only delays a split.
        let _ = blocking::run(move || store.measure()).await;
    }
}

/// Keeps the commit of a split out of the entries that a group replays while it starts, because the copy for it can take minutes or
/// wait for disk space. The replica applies those entries once its leader reports them as committed.
pub(super) async fn defer_commit(store: &Store, group: GroupId, log: &mut LogStore) -> io::Result<()> {
    let Some(committed) = log.read_committed().await? else { return Ok(()) };
    let applied = store.applied(group).map_or(0, |applied| applied.index.0);
    let commits = |entry: Entry| async move {
        let EntryPayload::Normal(batch) = entry.payload else { return false };
        let commands = CommandBatch::decode_from(batch.0).map(|batch| batch.commands).unwrap_or_default();
        commands.iter().any(|command| matches!(command.op, Op::CommitSplit(_)))
    };
    let mut reader = log.clone();
    if applied < committed.index && reader.entries_stream(applied + 1..=committed.index).await.try_any(commits).await? {
        log.save_committed(None).await?;
    }
    Ok(())
}

impl Host {
    /// Whether a replica on this node applies nothing until it has copied its rows for a split. Such a node should not lead.
    #[must_use]
    pub fn is_blocked_by_split(&self) -> bool {
        self.replicas().iter().any(|replica| self.inner.parts.store.is_blocked_by_split(replica.group()))
    }

    /// Whether a shard must not be started on this node yet, because a local replica that has not applied the split holds its rows.
    ///
    /// # Errors
    /// [`HostError`] when storage fails.
    pub fn awaits_split(&self, record: &ClusterState, shard: ShardId) -> Result<bool, HostError> {
        // A shard with first members came from a backup, even if it was split off in the original cluster.
        let origin = |shard: ShardId| {
            record.shards.get(shard.0 as usize).filter(|placed| placed.first_members.is_empty())?;
            record.splits.iter().find(|split| split.child == shard)
        };
        let Some(own) = origin(shard) else { return Ok(false) };
        let store = &self.inner.parts.store;
        if store.reader(GroupId::of_shard(shard))?.view().applied()?.is_some() {
            return Ok(false);
        }
        for split in std::iter::successors(Some(own), |split| origin(split.parent)) {
            let reader = store.reader(GroupId::of_shard(split.parent))?;
            let rows = reader.view();
            let extent = messenger_machine::split::extent(&rows).map_err(|error| StoreError::Corrupt(error.0))?;
            if rows.applied()?.is_some() && extent.is_none_or(|extent| own.at < extent.to) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// What a shard's apply hook calls once a split has created its child.
    pub(super) fn child_starter(&self) -> Box<dyn Fn(Split) + Send + Sync> {
        let inner = Arc::downgrade(&self.inner);
        Box::new(move |split| {
            if let Some(inner) = inner.upgrade() {
                inner.parts.runtime.clone().spawn(boxed(Self { inner }.start_child(split)));
            }
        })
    }

    async fn start_child(self, split: Split) {
        let led = self.shard(split.parent).as_ref().is_some_and(Replica::leads);
        let child = match Box::pin(self.start_shard(split.child)).await {
            Ok(child) => child,
            // The next start runs every stored shard.
            Err(HostError::Stopped | HostError::Halted) => return,
            Err(error) => return self.inner.parts.store.fail("starting a new shard", &error.to_string()),
        };
        let round_trip = self.inner.parts.timing.round_trip;
        drop(self);
        for attempt in (0..CAMPAIGNS).filter(|_| led) {
            // From term 1 on, an election is in progress or over, and another campaign would only disturb it.
            if child.metrics().current_term > 0 {
                return;
            }
            child.campaign().await;
            sleep(round_trip + FIRST_CAMPAIGN * 2_u32.pow(attempt)).await;
        }
    }
}
