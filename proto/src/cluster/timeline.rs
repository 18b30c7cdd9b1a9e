//! Timelines and runs, which identify the history that a cluster, a shard or a position belongs to.
//!
//! A *timeline* is one line of history. Every restore, recovery and detected rollback starts a new one, which shares its parent's
//! history up to a branch point. A *run* lasts from one start of the whole cluster until the next. Disks can be replaced by older
//! copies only between two runs, so each shard remembers those periods, and an event that is dated within one was lost.
//!
//! Owns: these values, and what is derived from them in the cluster record.
//! Must not know: how a rollback is detected, or what waits for a confirmation.

use crate::ids::{ClusterId, IncarnationId, InvalidId, Millis, NodeId, ShardId, opaque_id};
use crate::meta::ClusterState;
use crate::wire::{Field, WireError};
use bytes::Bytes;
use prost::encoding::WireType;
use std::fmt;
use std::str::FromStr;

/// The number of timelines that the cluster record keeps.
pub const TIMELINES_MAX: usize = 16;

opaque_id!(
    /// Identifies a [`Timeline`].
    TimelineId
);

crate::wire_code! {
    /// Why a timeline began.
    pub enum TimelineCause {
        1 => Bootstrap = "bootstrap",
        2 => Restore = "restore",
        3 => Recovery = "recovery",
        /// Nodes started on old copies of their data directories.
        4 => Rollback = "rollback",
        /// An operator chose between two histories.
        5 => Contradiction = "contradiction",
        /// An operator promoted a standby.
        6 => Promotion = "promotion",
    }
}

crate::wire_struct! {
    /// One line of a cluster's history.
    #[derive(Copy)]
    pub struct Timeline {
        1 => id: TimelineId,
        2 => parent: Option<TimelineId>,
        3 => cause: TimelineCause,
        /// Later than that of every timeline that this one supersedes. It is 0 for a cluster's first timeline.
        4 => began_at: Millis,
        /// The parent's changes up to this time are part of this timeline. It is 0 if that time is unknown.
        5 => branched_at: Millis,
    }
}

crate::wire_struct! {
    /// The part of the cluster record that identifies its history.
    #[derive(Default)]
    pub struct ClusterHistory {
        /// The latest timelines that branched from another, oldest first.
        1 => timelines: Vec<Timeline>,
        /// When the current run began.
        2 => run: Millis,
        /// See [`crate::standby`].
        2850 => standby: Option<crate::standby::StandbyState>,
        /// See [`ClusterState::is_demoted`].
        2851 => is_demoted: bool,
    }
}

crate::wire_struct! {
    /// Starts a timeline, unless one has begun since `after`. Several nodes can thus report the same rollback.
    #[derive(Copy)]
    pub struct BeginTimeline {
        1 => id: TimelineId,
        /// `None` stands for the current timeline.
        2 => parent: Option<TimelineId>,
        3 => cause: TimelineCause,
        4 => branched_at: Millis,
        /// The latest time at which the abandoned history is known to have been active.
        5 => after: Millis,
    }
}

crate::wire_struct! {
    /// The cluster's history as a shard's leader knows it. Every field only grows, so an outdated leader cannot revert it.
    #[derive(Copy, Default)]
    pub struct HistoryStamp {
        /// When the current run began.
        1 => run: Millis,
        /// When the current timeline began.
        2 => timeline: Millis,
        /// When the latest confirmed timeline began.
        3 => confirmed: Millis,
    }
}

crate::wire_struct! {
    /// Returns whether a shard lacks an event that a device received.
    pub struct LostEventQuery {
        /// The slot of the event's thread.
        1 => slot: u32,
        /// The time of the event.
        2 => at: Millis,
        /// The run in which the device last knew the event to exist.
        3 => run: Millis,
    }
}

crate::wire_struct! {
    /// The response to a [`LostEventQuery`].
    pub struct LostEvent {
        /// The last change before the lost events. `None` if the event is part of the shard's history.
        1 => after: Option<Millis>,
    }
}

crate::wire_struct! {
    /// A replica that has stopped, because its group has two histories.
    #[derive(Copy)]
    pub struct HaltedReplica {
        /// `None` for the meta group.
        1 => shard: Option<ShardId>,
        /// The leader that lacked this replica's committed entries. `None` if an operator stopped the replica to choose a history.
        2 => contradicted_by: Option<NodeId>,
    }
}

impl Timeline {
    /// A cluster's first timeline. It is derived, so that the clusters and backups of earlier releases have one too.
    #[must_use]
    pub fn first(cluster: ClusterId, incarnation: Option<IncarnationId>) -> Self {
        let id = TimelineId(incarnation.map_or(cluster.0, |incarnation| incarnation.0));
        Self { id, parent: None, cause: TimelineCause::Bootstrap, began_at: Millis(0), branched_at: Millis(0) }
    }
}

impl HistoryStamp {
    /// The later value of each field.
    #[must_use]
    pub fn merge(self, other: Self) -> Self {
        Self {
            run: self.run.max(other.run),
            timeline: self.timeline.max(other.timeline),
            confirmed: self.confirmed.max(other.confirmed),
        }
    }

    /// Whether the timeline waits for an operator's confirmation.
    #[must_use]
    pub fn is_unconfirmed(self) -> bool {
        self.timeline > self.confirmed
    }
}

impl ClusterState {
    /// The latest timelines that branched from another, oldest first.
    #[must_use]
    pub fn timelines(&self) -> &[Timeline] {
        self.history.as_ref().map_or(&[], |history| &history.timelines)
    }

    /// The current timeline.
    #[must_use]
    pub fn timeline(&self) -> Timeline {
        self.timelines().last().copied().unwrap_or_else(|| Timeline::first(self.cluster, self.incarnation))
    }

    /// When the current run began, or 0 if the cluster has not recorded one.
    #[must_use]
    pub fn run(&self) -> Millis {
        self.history.as_ref().map_or(Millis(0), |history| history.run)
    }

    /// Whether the current timeline is being restored, or waits for an operator's confirmation.
    #[must_use]
    pub fn is_unconfirmed(&self) -> bool {
        self.restore.is_some() || self.restore_unconfirmed
    }

    /// The stamp for command batches. `None` until the cluster has recorded a run or a timeline.
    #[must_use]
    pub fn history_stamp(&self) -> Option<HistoryStamp> {
        let (run, timeline) = (self.history.as_ref()?.run, self.timeline().began_at);
        Some(HistoryStamp { run, timeline, confirmed: if self.is_unconfirmed() { Millis(0) } else { timeline } })
    }

    /// A number that changes with each run and each timeline, which are the only moments at which history can go back.
    #[must_use]
    pub fn history_id(&self) -> u64 {
        self.history_stamp().map_or(0, |stamp| stamp.run.0 ^ stamp.timeline.0.rotate_left(32))
    }
}
