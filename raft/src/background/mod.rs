//! Admission control for a node's background work.
//!
//! Shard leaders report how long each send waited for its log entry, and the node's queue of client requests reports each one that
//! waited or was slow. While requests are delayed, the [`budget`] lowers the share of
//! background work to a minimum. An import, for example, passes each command to [`Background::run`], which waits until imports are
//! within their budget, runs it, and charges the time that it took.
//!
//! Owns: the reported state of the node's load, waiting for the budget, and the metrics.
//! Must not know: what the work does, or which shard it concerns.
//! Invariants: reporting sends takes no lock and allocates nothing. A step waits up to [`WAIT_MAX`], and admission reserves
//! nothing, so a step that is stuck or canceled blocks no other. There is no task and no timer while nothing waits.

mod budget;
mod cores;

use crate::blocking;
use crate::metric_names::{BACKGROUND_SHARE, BACKGROUND_WAIT_SECONDS, BACKGROUND_WORK_SECONDS, KIND};
use budget::{Budget, FULL, SendCounts};
use cores::{AvailableCores, Cores};
use metrics::{gauge, histogram};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The longest wait of one step. Job deadlines and leases must allow for it.
pub const WAIT_MAX: Duration = Duration::from_secs(2);
/// A send is delayed if it waits longer than this, plus the round trip between regions, for its log entry.
const SEND_WAIT_TARGET: Duration = Duration::from_millis(5);

/// The kinds of background work. Those that are busy get equal parts of the share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkKind {
    /// Deliveries to webhooks and Slack apps.
    Webhooks,
    /// LDAP synchronization, and the channels and roles that follow user groups.
    Directory,
    /// Imports.
    Import,
    /// Builds of the search index.
    Index,
    /// Offloading, rewriting and recalling cold history.
    ColdHistory,
    /// Removal of expired and deleted data.
    Erasure,
    /// Exports.
    Export,
    /// Backups.
    Backup,
    /// Push notifications.
    Notifications,
}

impl WorkKind {
    const ALL: [Self; 9] = [
        Self::Webhooks,
        Self::Directory,
        Self::Import,
        Self::Index,
        Self::ColdHistory,
        Self::Erasure,
        Self::Export,
        Self::Backup,
        Self::Notifications,
    ];

    fn label(self) -> &'static str {
        match self {
            Self::Webhooks => "webhooks",
            Self::Directory => "directory",
            Self::Import => "import",
            Self::Index => "index",
            Self::ColdHistory => "cold_history",
            Self::Erasure => "erasure",
            Self::Export => "export",
            Self::Backup => "backup",
            Self::Notifications => "notifications",
        }
    }
}

/// The admission control of one node. Cheap to clone. The default has a minimum share of 100%, so it delays nothing.
#[derive(Debug, Clone, Default)]
pub struct Background(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    sends: AtomicU64,
    delayed_sends: AtomicU64,
    is_overloaded: AtomicBool,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    budget: Budget,
    cores: AvailableCores,
    updated_at: Option<Instant>,
    transit: Duration,
}

impl Default for State {
    fn default() -> Self {
        Self { budget: Budget::new(), cores: AvailableCores::default(), updated_at: None, transit: Duration::ZERO }
    }
}

static APPLIED_MESSAGES: AtomicU64 = AtomicU64::new(0);

pub(crate) fn count_applied_messages(count: usize) {
    APPLIED_MESSAGES.fetch_add(count as u64, Ordering::Relaxed);
}

/// The number of messages that the replicas of this process have applied. It is zero in simulations, which share a process.
#[must_use]
pub fn applied_messages() -> u64 {
    if blocking::is_here() { 0 } else { APPLIED_MESSAGES.load(Ordering::Relaxed) }
}

/// Runs a future, and returns its output and the time spent polling it. That time is zero in a simulation.
pub async fn measured<T>(work: impl Future<Output = T>) -> (T, Duration) {
    let (mut work, mut spent) = (std::pin::pin!(work), Duration::ZERO);
    let output = std::future::poll_fn(|context| {
        let began = Instant::now();
        let polled = work.as_mut().poll(context);
        spent += began.elapsed();
        polled
    })
    .await;
    (output, spent)
}

impl Background {
    /// Sets the percentage of the node's [available cores](cores) that background work gets even while sends are delayed.
    pub fn set_minimum_share(&self, percent: u32) {
        self.with_budget(|budget, _| budget.set_minimum(percent));
    }

    /// Sets the time that a command spends between regions, which [`Self::run`] does not charge.
    pub fn set_transit(&self, transit: Duration) {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner).transit = transit;
    }

    /// Reports the sends of a log entry, as waiting times with the number of sends that had each.
    pub(crate) fn record_sends(&self, waits: impl Iterator<Item = (Duration, usize)>, round_trip: Duration) {
        let (mut all, mut delayed) = (0, 0);
        for (wait, sends) in waits {
            all += sends as u64;
            delayed += if wait > SEND_WAIT_TARGET + round_trip { sends as u64 } else { 0 };
        }
        self.0.sends.fetch_add(all, Ordering::Relaxed);
        self.0.delayed_sends.fetch_add(delayed, Ordering::Relaxed);
    }

    /// Reports a client request of this node.
    pub fn record_request(&self, is_delayed: bool) {
        self.0.sends.fetch_add(1, Ordering::Relaxed);
        self.0.delayed_sends.fetch_add(is_delayed.into(), Ordering::Relaxed);
    }

    /// Reports whether client requests wait or are rejected because the node's threads are saturated.
    pub fn set_overloaded(&self, is_overloaded: bool) {
        self.0.is_overloaded.store(is_overloaded, Ordering::Relaxed);
    }

    /// The last value that was passed to [`Self::set_overloaded`].
    #[must_use]
    pub fn is_overloaded(&self) -> bool {
        self.0.is_overloaded.load(Ordering::Relaxed)
    }

    /// Brings the budget up to date, and passes it to `act` with the available cores.
    fn with_budget<T>(&self, act: impl FnOnce(&mut Budget, Cores) -> T) -> T {
        let mut state = self.0.state.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        let elapsed = state.updated_at.replace(now).map_or(Duration::ZERO, |at| now.saturating_duration_since(at));
        let [all, delayed] = [&self.0.sends, &self.0.delayed_sends].map(|count| count.swap(0, Ordering::Relaxed));
        let cores = state.cores.measure(now);
        state.budget.advance(elapsed, SendCounts { all, delayed }, cores);
        act(&mut state.budget, cores)
    }

    /// Waits until a step may start, for up to [`WAIT_MAX`]. Pass its cost to [`Self::charge`] afterward.
    pub async fn admit(&self, kind: WorkKind) {
        let began = Instant::now();
        loop {
            let (wait, share) = self.with_budget(|budget, cores| (budget.wait(kind, cores), budget.share()));
            let now = Instant::now();
            if wait.is_zero() || now >= began + WAIT_MAX {
                gauge!(BACKGROUND_SHARE).set(f64::from(share) / f64::from(FULL));
                histogram!(BACKGROUND_WAIT_SECONDS, KIND => kind.label()).record(now - began);
                return;
            }
            sleep_until((now + wait).min(began + WAIT_MAX)).await;
        }
    }

    /// Whether [`Self::admit`] would wait.
    #[must_use]
    pub fn is_exhausted(&self, kind: WorkKind) -> bool {
        !self.with_budget(|budget, cores| budget.wait(kind, cores)).is_zero()
    }

    /// Records the cost of a step, as the time for which it kept one processor busy.
    pub fn charge(&self, kind: WorkKind, cost: Duration) {
        self.with_budget(|budget, _| budget.charge(kind, cost));
        histogram!(BACKGROUND_WORK_SECONDS, KIND => kind.label()).record(cost);
    }

    /// Runs a step when it is admitted, and charges its duration. The step must compute its deadlines when it is first polled.
    pub async fn run<T>(&self, kind: WorkKind, step: impl Future<Output = T>) -> T {
        self.admit(kind).await;
        let began = Instant::now();
        let result = step.await;
        let (took, transit) = (began.elapsed(), self.0.state.lock().unwrap_or_else(PoisonError::into_inner).transit);
        // A step takes up to two round trips; a local one takes none.
        self.charge(kind, took.checked_sub(transit).or(took.checked_sub(transit / 2)).unwrap_or(took));
        result
    }

    /// Whether requests are delayed, or were delayed within about two seconds.
    #[must_use]
    pub fn is_limited(&self) -> bool {
        self.with_budget(|budget, _| budget.share() < FULL)
    }

    /// The number of items for the next step, from `most` at the full share down to 1. Sends wait behind a large command however
    /// rare it is, so commands also become smaller.
    #[must_use]
    pub fn batch_size(&self, most: usize) -> usize {
        let share = self.with_budget(|budget, _| budget.share());
        (most.saturating_mul(share as usize) / FULL as usize).max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::{sleep, timeout};

    const STEP: Duration = Duration::from_millis(10);

    /// A node with one core on which a send with this wait occurs every 10 ms.
    async fn node(wait_ms: u64, round_trip_ms: u64) -> Background {
        blocking::work_here(Duration::ZERO);
        let background = Background::default();
        background.set_minimum_share(10);
        let leader = background.clone();
        tokio::spawn(async move {
            loop {
                let waits = std::iter::once((Duration::from_millis(wait_ms), 1));
                leader.record_sends(waits, Duration::from_millis(round_trip_ms));
                sleep(STEP).await;
            }
        });
        background.admit(WorkKind::Import).await;
        sleep(Duration::from_secs(1)).await;
        background
    }

    /// The number of steps that an import completes in ten seconds.
    async fn steps(background: &Background) -> u32 {
        let (end, mut count) = (Instant::now() + Duration::from_secs(10), 0);
        while Instant::now() < end {
            background.run(WorkKind::Import, async { sleep(STEP).await }).await;
            count += 1;
        }
        count
    }

    #[tokio::test(start_paused = true)]
    async fn delayed_sends_slow_background_work_to_its_minimum_share() {
        for prompt in [node(5, 0).await, node(40, 80).await] {
            assert_eq!((steps(&prompt).await, prompt.batch_size(100)), (1_000, 100));
        }
        let busy = node(6, 0).await;
        let count = steps(&busy).await;
        assert!((95..=105).contains(&count), "{count}");
        assert_eq!([busy.batch_size(100), busy.batch_size(1)], [10, 1]);
        busy.set_minimum_share(100);
        assert_eq!(steps(&busy).await, 1_000);
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_is_bounded_and_neither_debts_nor_canceled_steps_block_another_kind() {
        let background = node(50, 0).await;
        background.charge(WorkKind::Index, Duration::from_hours(1));
        let stuck = background.run(WorkKind::Webhooks, std::future::pending::<()>());
        assert!(timeout(STEP, stuck).await.is_err());
        let began = Instant::now();
        background.admit(WorkKind::Webhooks).await;
        assert_eq!(began.elapsed(), Duration::ZERO);
        background.admit(WorkKind::Index).await;
        assert_eq!(began.elapsed(), WAIT_MAX);
    }
}
