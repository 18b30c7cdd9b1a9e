//! The commands of a split, sent to its parent shard.
//!
//! Owns: how each step of a split reaches the parent, and the removal of aborted splits.
//! Must not know: when a step is due.
//! Invariants: requests are routed by the parent's first slot, which never changes, so they reach the parent with any slot table;
//! every command can be repeated.

use messenger_base::rpc::meta::MetaClient;
use messenger_proto::error::Refusal;
use messenger_proto::meta::{ClusterState, EndSplit, MetaCommand};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_proto::split::{AbortSplit, CommitSplit, Extent, ExtentQuery, PrepareSplit, Split};
use messenger_router::Router;
use std::ops::Range;
use tokio::time::Instant;

/// The shard that is being split.
pub struct Parent<'a> {
    router: &'a Router,
    /// The split in progress.
    pub split: Split,
    /// The parent's slots before the split.
    slots: Range<u16>,
}

impl<'a> Parent<'a> {
    /// The parents of the splits in progress, oldest first.
    #[must_use]
    pub fn all(router: &'a Router, record: &ClusterState) -> Vec<Self> {
        let Some(table) = record.splitting.and_then(|_| record.slot_table()) else { return Vec::new() };
        record.splits_in_progress().map(|split| Self { router, split, slots: table.slots_of(split.parent) }).collect()
    }

    /// Removes this split, which was aborted, from the record. Later splits are cancelled too, because child ids must be consecutive.
    ///
    /// # Errors
    /// The refusal of a later split's shard, or of the meta group.
    pub async fn clear(&self, meta: &MetaClient, deadline: Instant) -> Result<(), Refusal> {
        let parents = Self::all(self.router, &meta.record(deadline).await?);
        let Some(position) = parents.iter().position(|parent| parent.split == self.split) else { return Ok(()) };
        for parent in parents[position..].iter().rev() {
            if parent.split != self.split {
                parent.abort(deadline).await?;
            }
            meta.decide(MetaCommand::ClearSplit(EndSplit { split: parent.split }), deadline).await?;
        }
        Ok(())
    }

    fn slot(&self) -> Slot {
        Slot::from_low_bits(self.slots.start)
    }

    /// Reads what the parent's log has decided.
    ///
    /// # Errors
    /// `unavailable` if the parent has no leader by the deadline.
    pub async fn extent(&self, deadline: Instant) -> Result<Option<Extent>, Refusal> {
        Ok(self.router.ask_at(self.slot(), ExtentQuery {}, deadline).await?.extent)
    }

    /// Makes the replicas start copying their rows.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn prepare(&self, deadline: Instant) -> Result<(), Refusal> {
        let op = PrepareSplit { split: self.split, from: self.slots.start.into(), to: self.slots.end.into() };
        self.router.run_at(self.slot(), CommandHeader::INTERNAL, op, deadline).await.map(drop)
    }

    /// Divides the shard.
    ///
    /// # Errors
    /// The shard's refusal, such as when the split was aborted.
    pub async fn commit(&self, deadline: Instant) -> Result<(), Refusal> {
        let op = CommitSplit { split: self.split };
        self.router.run_at(self.slot(), CommandHeader::INTERNAL, op, deadline).await.map(drop)
    }

    /// Ends the split permanently.
    ///
    /// # Errors
    /// The shard's refusal: `conflict` if the split was committed.
    pub async fn abort(&self, deadline: Instant) -> Result<(), Refusal> {
        let op = AbortSplit { split: self.split };
        self.router.run_at(self.slot(), CommandHeader::INTERNAL, op, deadline).await.map(drop)
    }
}
