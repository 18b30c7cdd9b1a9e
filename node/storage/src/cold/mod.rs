//! Use cases of cold history: its setting, its status and its jobs.
//!
//! Owns: starting the passes of all shards, and deciding when the feature is completely off.
//! Must not know: which messages are due; see [`messenger_machine::cold`].
//! Invariants: a job can be interrupted at any step, and can run on two nodes at once.

mod cleanup;
mod damage;
mod discard;
mod offload;
mod pause;

pub use cleanup::referenced_bytes;
pub use damage::{
    CheckedSegment, DamagedBlocks, SegmentCursor, cursors_before, damaged_blocks, next_referenced, next_segment,
};
pub use discard::{discard, lost_blocks};

use crate::media::Media;
use futures_util::future::join_all;
use messenger_proto::cold::{
    ColdPolicy, ColdPolicyQuery, ColdUsageQuery, ContinueColdPass, ContinueColdSchedule, SetColdPolicy, StartColdPasses,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{CommandId, ShardId, ThreadId};
use messenger_proto::job::{JobId, JobKind};
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_raft::background::Background;
use messenger_raft::blocking;
use messenger_raft::cold::BlockCache;
use messenger_router::Router;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// The deadline of one request to a shard.
const STEP_WITHIN: Duration = Duration::from_secs(10);
/// How long an operator's request waits for a check of file storage, whose client retries for much longer.
const CHECK_WITHIN: Duration = Duration::from_secs(2);
/// After this time, a job stores its position in a successor.
const RUN_FOR: Duration = Duration::from_mins(1);
/// The number of shards whose passes are started concurrently.
const STARTED_AT_ONCE: usize = 32;

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// The header of a command that may be executed twice. Its id makes the ids of segments unique among clusters.
fn header() -> CommandHeader {
    CommandHeader { id: CommandId(rand::random()), ..CommandHeader::INTERNAL }
}

fn starting() -> Refusal {
    Refusal::new(ErrorCode::Unavailable, "the node is starting")
}

fn no_response() -> Refusal {
    Refusal::new(ErrorCode::StorageUnavailable, "File storage (media.place) did not respond.")
}

/// The slots of the shard that owns a slot, as far as this node knows.
fn slots_around(router: &Router, slot: Slot) -> Result<Range<u16>, Refusal> {
    let table = router.slot_table().ok_or_else(starting)?;
    Ok(table.slots_of(table.shard_of(slot)))
}

/// The lowest thread id of each slot.
fn subjects_in(mut slots: BTreeSet<u16>) -> Vec<ThreadId> {
    let count = slots.len();
    let ids = (0..u128::MAX).map(|number| ThreadId(number.to_be_bytes()));
    ids.filter(|id| slots.remove(&Slot::of_thread(*id).get())).take(count).collect()
}

/// The state of the whole cluster.
#[derive(Debug, Default)]
pub struct Status {
    /// The setting.
    pub policy: ColdPolicy,
    /// The number of offloaded messages.
    pub messages: u64,
    /// The length of their blocks.
    pub bytes: u64,
    /// The feature is off in every shard, and no segment remains.
    pub is_drained: bool,
}

/// Sets the age at which messages are offloaded, or turns the feature off.
///
/// # Errors
/// The shard's refusal.
pub async fn set(router: &Router, after_s: Option<u32>, deadline: Instant) -> Result<(), Refusal> {
    let header = CommandHeader { retention: messenger_proto::command::Retention::Minted, ..header() };
    router.run(header, SetColdPolicy { after_s }, deadline).await.map(drop)
}

/// Designates file storage for cold history, unless the cluster already has messages in another store.
///
/// # Errors
/// The error of a shard or of file storage.
pub async fn prepare_store(router: &Router, media: &Media, deadline: Instant) -> Result<(), Refusal> {
    let checked = timeout(2 * CHECK_WITHIN, media.check_history_store()).await.map_err(|_| no_response())?;
    let Err(refusal) = checked else { return Ok(()) };
    if status(router, None, deadline).await?.messages > 0 {
        return Err(refusal);
    }
    media.claim_history_store().await
}

/// Checks that this node can reach the cluster's history.
///
/// # Errors
/// [`ErrorCode::StorageUnavailable`].
pub async fn check_store(media: Option<&Media>) -> Result<(), Refusal> {
    let media = media.ok_or_else(|| Refusal::new(ErrorCode::StorageUnavailable, "The node has no [media] section."))?;
    timeout(CHECK_WITHIN, media.check_history_store()).await.map_err(|_| no_response())?
}

/// Designates the file storage of a restored cluster, if the feature was on. Its backup may have had no segment yet.
///
/// # Errors
/// The error of the shard or of file storage.
pub async fn resume_after_restore(router: &Router, media: &Media, deadline: Instant) -> Result<(), Refusal> {
    if router.ask(ColdPolicyQuery {}, deadline).await?.after_s.is_some() {
        media.claim_history_store().await?;
    }
    Ok(())
}

/// Queries all shards.
///
/// # Errors
/// The error of a shard or of file storage.
pub async fn status(router: &Router, media: Option<&Media>, deadline: Instant) -> Result<Status, Refusal> {
    let policy = router.ask(ColdPolicyQuery {}, deadline).await?;
    let mut status = Status { policy, is_drained: policy.after_s.is_none(), ..Status::default() };
    for (_, usage) in router.ask_all(&ColdUsageQuery {}, deadline).await {
        let usage = usage?;
        status.messages += usage.messages;
        status.bytes += usage.bytes;
        status.is_drained &= usage.policy.after_s.is_none() && !usage.has_segments;
    }
    if let Some(media) = media.filter(|_| status.is_drained && policy != ColdPolicy::default()) {
        for folder in media.segment_folders().await? {
            status.is_drained = status.is_drained && media.segments_in(folder).await?.is_empty();
        }
    }
    Ok(status)
}

/// Runs a job of the kind [`messenger_proto::cold::COLD_SCHEDULE`].
///
/// # Errors
/// The refusal of the shard that stores the setting.
pub async fn schedule(router: &Router, media: Option<&Media>, job: JobId, starts_passes: bool) -> Result<(), Refusal> {
    if !starts_passes {
        return router.run(header(), ContinueColdSchedule { job }, deadline()).await.map(drop);
    }
    let policy = router.ask(ColdPolicyQuery {}, deadline()).await?;
    let table = router.slot_table().ok_or_else(starting)?;
    let slots = table.shards().map(|shard| table.slots_of(shard).start).collect();
    let subjects = blocking::run(move || subjects_in(slots)).await.map_err(|_| starting())?;
    let mut has_reached_all = true;
    for subjects in subjects.chunks(STARTED_AT_ONCE) {
        let starts: Vec<_> = subjects
            .iter()
            .map(|&thread| router.run(header(), StartColdPasses { thread, policy }, deadline()))
            .collect();
        for refusal in join_all(starts).await.into_iter().filter_map(Result::err) {
            tracing::warn!(%refusal, "a shard did not start its pass over cold history; retrying at the next pass");
            has_reached_all = false;
        }
    }
    if policy.after_s.is_none()
        && has_reached_all
        && status(router, media, deadline()).await.is_ok_and(|it| it.is_drained)
    {
        return Ok(());
    }
    router.run(header(), ContinueColdSchedule { job }, deadline()).await.map(drop)
}

/// Whether a shard has work that needs file storage.
///
/// # Errors
/// The shard's refusal.
pub async fn needs_storage(router: &Router, subject: ThreadId) -> Result<bool, Refusal> {
    let usage = router.ask_on(router.shard_of(Slot::of_thread(subject)), ColdUsageQuery {}, deadline()).await?;
    Ok(usage.has_segments || usage.policy.after_s.is_some())
}

/// One run of a shard's job.
pub struct Pass {
    /// The connection to the shards.
    pub router: Arc<Router>,
    /// File storage.
    pub media: Media,
    /// The node's cache.
    pub blocks: BlockCache,
    /// The node's admission control.
    pub background: Background,
    /// The job's subject, which is in the shard's first slot.
    pub subject: ThreadId,
}

impl Pass {
    fn slot(&self) -> Slot {
        Slot::of_thread(self.subject)
    }

    fn shard(&self) -> ShardId {
        self.router.shard_of(self.slot())
    }

    async fn continue_at(&self, kind: JobKind, cursor: Vec<u8>) -> Result<(), Refusal> {
        let successor = ContinueColdPass { thread: self.subject, kind, payload: cursor.into() };
        self.router.run(header(), successor, deadline()).await.map(drop)
    }
}
