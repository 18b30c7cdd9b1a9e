//! Positions that name the history which a device has seen.
//!
//! Owns: their text, and the decision whether a position is part of the cluster's history.
//! Must not know: how a position is presented, or what a device reloads.
//! Invariants: a position of the current run costs no query. A position changes nothing on the server, because any client can forge
//! one.

use messenger_base::metric_names::HISTORY_LOST;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{MessageId, Millis};
use messenger_proto::meta::ClusterState;
use messenger_proto::slot::Slot;
use messenger_proto::timeline::{LostEventQuery, TimelineId};
use messenger_router::Router;
use std::fmt;
use std::str::FromStr;
use std::sync::Once;
use tokio::time::Instant;

/// A timeline and one of its runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryToken {
    /// The timeline.
    pub timeline: TimelineId,
    /// When the run began.
    pub run: Millis,
}

/// What a device has seen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryPosition {
    /// The history in which the position was last valid.
    pub token: HistoryToken,
    /// The time of the newest event, and the slot of its thread.
    pub newest: Option<(Millis, Slot)>,
}

/// A position belongs to another history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reload {
    /// The time up to which both histories agree, if it is known.
    pub branched_at: Option<Millis>,
}

/// The text is not a position.
#[derive(Debug, thiserror::Error)]
#[error("must be a history token, optionally followed by a dot and a message id")]
pub struct InvalidPosition;

impl HistoryToken {
    /// The cluster's token, unless some nodes may be unable to check it.
    #[must_use]
    pub fn current(router: &Router) -> Option<Self> {
        router.with_record(|record| record.version.has(Feature::Timelines).then(|| Self::of(record)))
    }

    fn of(record: &ClusterState) -> Self {
        Self { timeline: record.timeline().id, run: record.run() }
    }
}

impl fmt::Display for HistoryToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.timeline, self.run.0)
    }
}

impl FromStr for HistoryPosition {
    type Err = InvalidPosition;

    fn from_str(text: &str) -> Result<Self, InvalidPosition> {
        let (token, newest) = text.split_once('.').map_or((text, None), |(token, newest)| (token, Some(newest)));
        let (timeline, run) = token.split_once('-').ok_or(InvalidPosition)?;
        let (timeline, run) = timeline.parse().ok().zip(run.parse().ok().map(Millis)).ok_or(InvalidPosition)?;
        let newest = newest.map(str::parse::<MessageId>).transpose().map_err(|_| InvalidPosition)?;
        Ok(Self { token: HistoryToken { timeline, run }, newest: newest.map(|id| (id.created_at(), id.slot())) })
    }
}

/// The earliest branch point between a timeline and the current one, if it is an ancestor that the record still names.
fn branch_point(record: &ClusterState, ancestor: TimelineId) -> Option<Millis> {
    let descendants = record.timelines().iter().skip_while(|timeline| timeline.parent != Some(ancestor));
    descendants.map(|timeline| timeline.branched_at).min().filter(|time| time.0 > 0)
}

impl HistoryPosition {
    /// Returns `None` if the position is part of the cluster's history.
    ///
    /// # Errors
    /// The shard's refusal.
    pub async fn check(&self, router: &Router, deadline: Instant) -> Result<Option<Reload>, Refusal> {
        let Some(current) = HistoryToken::current(router).filter(|current| *current != self.token) else {
            return Ok(None);
        };
        if current.timeline != self.token.timeline {
            let branched_at = router.with_record(|record| branch_point(record, self.token.timeline));
            return Ok(Some(Reload { branched_at }));
        }
        let Some((at, slot)) = self.newest else { return Ok(None) };
        let query = LostEventQuery { slot: slot.get().into(), at, run: self.token.run };
        Ok(Box::pin(router.ask_at(slot, query, deadline)).await?.after.map(|after| {
            report_loss();
            Reload { branched_at: Some(after).filter(|time| time.0 > 0) }
        }))
    }

    /// The same for a device that connects. An unavailable shard causes a reload, so that it does not block the device's other threads.
    ///
    /// # Errors
    /// Any other refusal of the shard.
    pub async fn check_or_reload(&self, router: &Router, deadline: Instant) -> Result<Option<Reload>, Refusal> {
        match self.check(router, deadline).await {
            Err(refusal) if refusal.code == ErrorCode::Unavailable => Ok(Some(Reload { branched_at: None })),
            checked => checked,
        }
    }
}

fn report_loss() {
    static LOGGED: Once = Once::new();
    metrics::counter!(HISTORY_LOST).increment(1);
    LOGGED.call_once(|| {
        tracing::warn!("a device has seen an event that this cluster lacks: see docs/troubleshooting/copies.md");
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_fixtures::cluster_state;
    use messenger_proto::timeline::{ClusterHistory, Timeline, TimelineCause};
    use proptest::prelude::*;

    #[test]
    fn the_branch_point_is_the_earliest_since_the_ancestor() {
        let id = |number| TimelineId([number; 16]);
        let timeline = |number, branched_at| Timeline {
            id: id(number),
            parent: Some(id(number - 1)),
            cause: TimelineCause::Rollback,
            began_at: Millis(1_000),
            branched_at: Millis(branched_at),
        };
        let timelines = vec![timeline(1, 0), timeline(2, 30), timeline(3, 20), timeline(4, 40)];
        let record = ClusterState {
            history: Some(Box::new(ClusterHistory { timelines, ..ClusterHistory::default() })),
            ..cluster_state()
        };
        let points = [0, 1, 2, 3, 9].map(|ancestor| branch_point(&record, id(ancestor)).map(|time| time.0));
        assert_eq!(points, [None, Some(20), Some(20), Some(40), None]);
    }

    proptest! {
        #[test]
        fn a_position_round_trips(timeline: [u8; 16], run: u64, newest: Option<u128>) {
            let (token, id) = (HistoryToken { timeline: TimelineId(timeline), run: Millis(run) }, newest.map(MessageId));
            prop_assert!(token.to_string().len() <= 64);
            let text = id.map_or_else(|| token.to_string(), |id| format!("{token}.{id}"));
            let newest = id.map(|id| (id.created_at(), id.slot()));
            prop_assert_eq!(text.parse::<HistoryPosition>().unwrap(), HistoryPosition { token, newest });
        }

        #[test]
        fn other_text_is_rejected(text in "\\PC{0,30}") {
            prop_assert!(text.parse::<HistoryPosition>().is_err());
        }
    }
}
