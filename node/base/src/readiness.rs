//! Readiness of a node, and what it waits for.
//!
//! Owns: the node's phase between start and end.
//! Must not know: who asks, or what makes a node ready, cuts it off or drains it.
//! Invariants: a node that drains never becomes ready again.

use crate::features::Features;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;

/// Whether a node takes requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Not yet.
    Starting,
    /// It has started, but its cluster is a standby, which serves no clients.
    Standby,
    /// It does.
    Ready,
    /// It does, but can do little with them: no shard that it has a replica of has a leader.
    Leaderless,
    /// It accepts requests but no realtime connections, because it cannot deliver events.
    CutOff,
    /// It is not ready, because its configuration lacks these features, which the cluster uses.
    Misconfigured(Features),
    /// No more: its leaders move away and it will end.
    Draining,
}

/// What a node says of itself that is cut off, or left with a minority.
const LEADERLESS: &str = "no shard has a known leader";
/// Why a node that is cut off is not ready.
const CUT_OFF: &str = "the node is cut off from its peers: no shard has a known leader, or some shards are unreachable";

/// Why a node that lacks these features is not ready, and the remedy.
fn misconfigured(missing: Features) -> String {
    format!(
        "the configuration lacks {missing}, which the cluster uses: copy the settings from another node, or list what \
         you removed on purpose in features.disabled (docs/operating/configuration.md)"
    )
}

#[derive(Debug)]
struct Shared {
    phase: watch::Sender<Phase>,
    waits_for: watch::Sender<&'static str>,
    restarts: AtomicBool,
}

/// A node's readiness; cheap to clone.
#[derive(Debug, Clone)]
pub struct Readiness(Arc<Shared>);

impl Default for Readiness {
    fn default() -> Self {
        let (phase, waits_for) = (watch::Sender::new(Phase::Starting), watch::Sender::new("the node is starting"));
        Self(Arc::new(Shared { phase, waits_for, restarts: AtomicBool::new(false) }))
    }
}

impl Readiness {
    /// Follows the phase.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<Phase> {
        self.0.phase.subscribe()
    }

    /// Still starting, and what it waits for.
    pub fn waiting(&self, what: &'static str) {
        tracing::info!("waiting: {what}");
        self.0.waits_for.send_replace(what);
    }

    /// Records that a node of a standby has started.
    pub fn standby(&self) {
        self.0.phase.send_if_modified(|phase| {
            let next = if *phase == Phase::Starting { Phase::Standby } else { *phase };
            std::mem::replace(phase, next) != next
        });
    }

    /// Whether it has started as a node of a standby.
    #[must_use]
    pub fn is_standby(&self) -> bool {
        *self.0.phase.borrow() == Phase::Standby
    }

    /// Ready, unless it drains already.
    pub fn ready(&self) {
        self.0.phase.send_if_modified(|phase| {
            let starting = matches!(*phase, Phase::Starting | Phase::Standby);
            if starting {
                *phase = Phase::Ready;
            }
            starting
        });
    }

    /// Whether any of its shards has a leader, as far as it knows; says nothing of a node that starts or drains.
    pub fn led(&self, is_led: bool) {
        let (from, to) = if is_led { (Phase::Leaderless, Phase::Ready) } else { (Phase::Ready, Phase::Leaderless) };
        let changed = self.0.phase.send_if_modified(|phase| {
            let changes = *phase == from;
            if changes {
                *phase = to;
            }
            changes
        });
        match (changed, is_led) {
            (true, true) => tracing::info!("ready again"),
            (true, false) => tracing::error!("{LEADERLESS}: too few replicas are reachable from this node"),
            (false, _) => {}
        }
    }

    /// Records whether a node that is serving is cut off.
    pub fn cut_off(&self, is_cut_off: bool) {
        self.0.phase.send_if_modified(|phase| {
            let next = match *phase {
                Phase::Ready | Phase::Leaderless if is_cut_off => Phase::CutOff,
                Phase::CutOff if !is_cut_off => Phase::Ready,
                other => other,
            };
            std::mem::replace(phase, next) != next
        });
    }

    /// Records which of the cluster's features a node lacks that has finished starting.
    pub fn lacks(&self, missing: Features) {
        let changed = self.0.phase.send_if_modified(|phase| {
            let next = match *phase {
                Phase::Draining => Phase::Draining,
                _ if !missing.is_empty() => Phase::Misconfigured(missing),
                Phase::Misconfigured(_) => Phase::Ready,
                other => other,
            };
            std::mem::replace(phase, next) != next
        });
        match (changed, missing.is_empty()) {
            (true, true) => tracing::info!("ready: the node has all features that the cluster uses"),
            (true, false) => tracing::error!("not ready: {}", misconfigured(missing)),
            (false, _) => {}
        }
    }

    /// On its way out, for good.
    pub fn draining(&self) {
        self.0.phase.send_replace(Phase::Draining);
    }

    /// Records that the node will start again in the same process after it has drained.
    pub fn plan_restart(&self) {
        self.0.restarts.store(true, Ordering::Release);
    }

    /// See [`Readiness::plan_restart`].
    #[must_use]
    pub fn will_restart(&self) -> bool {
        self.0.restarts.load(Ordering::Acquire)
    }

    /// Whether it is on its way out.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        *self.0.phase.borrow() == Phase::Draining
    }

    /// Whether it has started, has all features that the cluster uses, and is not draining.
    #[must_use]
    pub fn is_serving(&self) -> bool {
        matches!(*self.0.phase.borrow(), Phase::Ready | Phase::Leaderless | Phase::CutOff)
    }

    /// Whether it lacks a feature that the cluster uses.
    #[must_use]
    pub fn is_misconfigured(&self) -> bool {
        matches!(*self.0.phase.borrow(), Phase::Misconfigured(_))
    }

    /// Why the node is not in working order, if so. A standby's node is, although it serves no clients.
    #[must_use]
    pub fn why_not(&self) -> Option<String> {
        match *self.0.phase.borrow() {
            Phase::Starting => Some((*self.0.waits_for.borrow()).into()),
            Phase::Ready | Phase::Standby => None,
            Phase::Leaderless => Some(LEADERLESS.into()),
            Phase::CutOff => Some(CUT_OFF.into()),
            Phase::Misconfigured(missing) => Some(misconfigured(missing)),
            Phase::Draining => Some("the node is draining".into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_that_serves_is_ever_without_leaders() {
        let readiness = Readiness::default();
        readiness.led(false);
        assert_eq!(*readiness.subscribe().borrow(), Phase::Starting);
        readiness.ready();
        readiness.led(false);
        assert_eq!((readiness.why_not(), readiness.is_serving()), (Some(LEADERLESS.into()), true));
        readiness.led(true);
        assert_eq!((readiness.why_not(), readiness.is_serving()), (None, true));
        readiness.led(false);
        readiness.draining();
        readiness.led(true);
        assert_eq!((*readiness.subscribe().borrow(), readiness.is_serving()), (Phase::Draining, false));
    }

    #[test]
    fn a_draining_node_never_becomes_ready_again() {
        let readiness = Readiness::default();
        readiness.waiting("a leader");
        assert_eq!(readiness.why_not(), Some("a leader".into()));
        readiness.ready();
        assert_eq!(readiness.why_not(), None);
        readiness.draining();
        readiness.ready();
        readiness.cut_off(true);
        readiness.cut_off(false);
        assert!(readiness.why_not().is_some());
        assert_eq!(*readiness.subscribe().borrow(), Phase::Draining);
    }
}
