//! The commands of a split, sent to its parent shard.
//!
//! Owns: how each step of a split reaches the parent.
//! Must not know: the order of the steps, or the cluster metadata.
//! Invariants: requests are routed by the parent's first slot, which never changes, so they reach the parent with any slot table;
//! every command can be repeated.

use messenger_proto::error::Refusal;
use messenger_proto::meta::ClusterState;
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
    /// The parent of the split in progress, if there is one.
    #[must_use]
    pub fn of(router: &'a Router, record: &ClusterState) -> Option<Self> {
        let split = record.splitting?;
        Some(Self { router, split, slots: record.slot_table()?.slots_of(split.parent) })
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
