//! The pass that erases recalled blocks from file storage.
//!
//! One pass copies the remaining blocks of a segment to a new one. The next pass drops the old segment's record and deletes its
//! object, which gives readers and backups the time between the two.
//!
//! Owns: deciding that no shard references a block or an object.
//! Must not know: why a block was recalled.
//! Invariants: objects are listed before the shards are queried. A record precedes its object and is never created again, so a listed
//! object without a record can never be referenced by this cluster. [Timelines](messenger_backup::timelines) protect its
//! copies, and [`super::damage`] the messages whose current block is lost.

use super::offload::BlockOrigin;
use super::{Pass, RUN_FOR, deadline, slots_around};
use messenger_machine::cold::codec;
use messenger_proto::cold::{
    COLD_CLEANUP, CleanupCursor, DropSegments, DueSegmentsQuery, KnownSegmentsQuery, SegmentBlocks, SegmentBlocksQuery,
    SegmentId, SegmentUse,
};
use messenger_proto::error::Refusal;
use messenger_proto::slot::Slot;
use messenger_proto::wire::Wire;
use messenger_raft::metric_names::{COLD_SEGMENTS, OUTCOME};
use messenger_router::Router;
use std::collections::BTreeSet;
use tokio::time::Instant;

/// The number of objects that one query checks.
const CHECKED_AT_ONCE: usize = 512;

/// The bytes of a segment that all shards together reference; `None` if no shard has a record of it.
///
/// # Errors
/// A shard's refusal.
pub async fn referenced_bytes(router: &Router, segment: SegmentId) -> Result<Option<u64>, Refusal> {
    let (mut next, mut total) = (u32::from(segment.first_slot().get()), None);
    while next <= u32::from(segment.last_slot().get()) {
        let slot = Slot::from_low_bits(next as u16);
        let known = router
            .ask_at(slot, KnownSegmentsQuery { slot: next, segments: vec![segment], counts: true }, deadline())
            .await?;
        if let Some(used) = known.segments.first() {
            total = Some(total.unwrap_or(0) + used.referenced_bytes);
        }
        // The shard reports a split that this node's slot table may lack.
        next = u32::from(slots_around(router, slot)?.end).min(known.end_slot.unwrap_or(u32::MAX));
    }
    Ok(total)
}

impl Pass {
    /// Runs a job of the kind [`COLD_CLEANUP`].
    ///
    /// # Errors
    /// The error of a shard or of file storage.
    pub async fn clean(&self, mut cursor: CleanupCursor) -> Result<(), Refusal> {
        self.pause_at("started").await;
        let until = Instant::now() + RUN_FOR;
        while cursor.folder.is_none() {
            if Instant::now() > until {
                return self.continue_at(COLD_CLEANUP, cursor.to_wire()).await;
            }
            cursor.after = self.clean_segments(cursor.after, until).await?;
            cursor.folder = cursor.after.is_none().then(|| SegmentId::folder_of(self.slot().get()));
        }
        let last = SegmentId::folder_of(slots_around(&self.router, self.slot())?.end - 1);
        let mut folders = self.media.segment_folders().await?;
        folders.retain(|folder| cursor.folder <= Some(*folder) && *folder <= last);
        for folder in folders {
            self.delete_unreferenced(folder).await?;
            if Instant::now() > until {
                return self
                    .continue_at(COLD_CLEANUP, CleanupCursor { after: None, folder: Some(folder + 1) }.to_wire())
                    .await;
            }
        }
        Ok(())
    }

    /// Cleans the next segments, and returns the last one that was examined unless no other follows.
    async fn clean_segments(&self, after: Option<SegmentId>, until: Instant) -> Result<Option<SegmentId>, Refusal> {
        let mut due = self.query(DueSegmentsQuery { after }).await?;
        let segments: Vec<SegmentId> =
            due.segments.iter().filter(|it| it.referenced_bytes == 0).map(|it| it.segment).collect();
        if !segments.is_empty() {
            self.execute(DropSegments { segments }).await?;
            self.pause_at("dropped").await;
        }
        due.segments.retain(|it| it.referenced_bytes > 0);
        for SegmentUse { segment, bytes, .. } in due.segments {
            // After a split, another shard may reference the rest.
            if due.recalls || referenced_bytes(&self.router, segment).await? < Some(bytes) {
                self.vacate(segment, due.recalls).await?;
            }
            if Instant::now() > until {
                return Ok(Some(segment));
            }
        }
        Ok(due.next)
    }

    /// Recalls this shard's blocks of a segment, or moves them to a new one. Damaged blocks stay, so that a backup can repair them.
    async fn vacate(&self, segment: SegmentId, recalls: bool) -> Result<(), Refusal> {
        let read = match self.transfer(Box::pin(self.media.segment(segment))).await {
            // A download can be corrupted in transit, so a second one must confirm the damage.
            Ok(Some(object)) if !codec::is_intact(segment, &object) => self.media.segment(segment).await,
            read => read,
        };
        if !matches!(read, Ok(Some(_))) {
            self.media.check_history_store().await?;
        }
        // The store works, so one unreadable object must not delay the erasure of others.
        let Ok(object) = read.map(Option::unwrap_or_default) else {
            metrics::counter!(COLD_SEGMENTS, OUTCOME => "failed").increment(1);
            return Ok(());
        };
        let SegmentBlocks { blocks, partial } = self.query(SegmentBlocksQuery { segment }).await?;
        let count = blocks.len();
        let extract = move || blocks.iter().filter_map(|block| codec::extract(&object, block)).collect::<Vec<_>>();
        let intact = self.compute(extract).await?;
        if intact.len() < count {
            tracing::error!(%segment, "a segment of cold history is damaged or missing; see `messenger files restore`");
            metrics::counter!(COLD_SEGMENTS, OUTCOME => "damaged").increment(1);
        }
        self.pause_at("downloaded").await;
        if recalls {
            return self.recall(&intact).await;
        }
        // A copy of a partial block would keep the content of later messages, which may have been erased.
        let (recalled, moved): (Vec<_>, Vec<_>) = intact.into_iter().partition(|block| partial.contains(&block.span));
        self.write_segment(&moved, BlockOrigin::Segment).await?;
        // A leader that is short of disk rejects the recall, which must not delay the erasure of other segments.
        if let Err(refusal) = self.recall(&recalled).await {
            tracing::warn!(%segment, %refusal, "failed to recall a partial block; retrying at the next pass");
            metrics::counter!(COLD_SEGMENTS, OUTCOME => "failed").increment(1);
        }
        Ok(())
    }

    async fn delete_unreferenced(&self, folder: u32) -> Result<(), Refusal> {
        let (mut objects, slots) = (self.media.segments_in(folder).await?, slots_around(&self.router, self.slot())?);
        objects.retain(|object| slots.contains(&object.segment.first_slot().get()));
        self.pause_at("listed").await;
        for objects in objects.chunks(CHECKED_AT_ONCE) {
            let segments = objects.iter().map(|object| object.segment).collect();
            let known =
                self.query(KnownSegmentsQuery { slot: self.slot().get().into(), segments, counts: false }).await?;
            let known: BTreeSet<SegmentId> = known.segments.iter().map(|it| it.segment).collect();
            for object in objects {
                if !known.contains(&object.segment) && referenced_bytes(&self.router, object.segment).await?.is_none() {
                    if !object.is_temporary() && !Box::pin(self.is_redundant(object.segment)).await? {
                        continue;
                    }
                    if !self.media.delete_segment(object).await? {
                        return Ok(());
                    }
                    metrics::counter!(COLD_SEGMENTS, OUTCOME => "deleted").increment(1);
                    self.pause_at("deleted").await;
                }
            }
        }
        Ok(())
    }
}
