//! Attribution of the nodes' processor time to the phases of a run.
//!
//! Owns: the time of each phase, and subtracting the idle rate from it.
//! Must not know: what happens in a phase.
//! Invariants: a phase begins where the previous one ended, so work that a node defers is never lost between two phases.

use crate::fleet::FleetError;
use crate::processes::processor_time;
use std::ops::AddAssign;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// What one or more phases used.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) operations: u64,
    processor: Duration,
    elapsed: Duration,
}

impl Usage {
    /// The mean number of busy cores.
    pub(super) fn cores(self) -> f64 {
        self.processor.as_secs_f64() / self.elapsed.as_secs_f64().max(f64::EPSILON)
    }

    /// The processor time in milliseconds, without what idle nodes use in the same time.
    pub(super) fn net_ms(self, idle: Self) -> f64 {
        1_000.0 * (self.processor.as_secs_f64() - idle.cores() * self.elapsed.as_secs_f64()).max(0.0)
    }

    /// [`Self::net_ms`] for one operation.
    pub(super) fn operation_ms(self, idle: Self) -> f64 {
        self.net_ms(idle) / self.operations.max(1) as f64
    }
}

impl AddAssign for Usage {
    fn add_assign(&mut self, other: Self) {
        self.operations += other.operations;
        self.processor += other.processor;
        self.elapsed += other.elapsed;
    }
}

/// Measures consecutive phases.
pub(super) struct Meter<'a> {
    pids: &'a [u32],
    processor: Duration,
    since: Instant,
}

impl<'a> Meter<'a> {
    /// Begins the first phase.
    pub(super) fn start(pids: &'a [u32]) -> Result<Self, FleetError> {
        let read = |pid: &u32| {
            let unreadable =
                || FleetError::Invalid(format!("cannot read the processor time of process {pid} in --pids"));
            processor_time(&[*pid]).ok_or_else(unreadable)
        };
        Ok(Self { pids, processor: pids.iter().map(read).sum::<Result<_, _>>()?, since: Instant::now() })
    }

    /// Whether the processes have used no processor time since the phase began.
    pub(super) fn is_unused(&self) -> bool {
        processor_time(self.pids) == Some(self.processor)
    }

    /// Allows `deferred` for the work that the nodes postpone, then ends the phase and begins the next.
    pub(super) async fn lap(&mut self, operations: u64, deferred: Duration) -> Result<Usage, FleetError> {
        sleep(deferred).await;
        let next = Self::start(self.pids)?;
        let before = std::mem::replace(self, next);
        let processor = self.processor.saturating_sub(before.processor);
        Ok(Usage { operations, processor, elapsed: self.since - before.since })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn usage(operations: u64, processor_ms: u64, seconds: u64) -> Usage {
        Usage { operations, processor: Duration::from_millis(processor_ms), elapsed: Duration::from_secs(seconds) }
    }

    #[test]
    fn the_idle_rate_is_subtracted_for_the_length_of_the_phases() {
        let (idle, mut work) = (usage(0, 100, 10), usage(30, 200, 1));
        work += usage(20, 340, 3);
        assert!((work.operation_ms(idle) - 10.0).abs() < 1e-9);
        assert!(usage(1, 10, 5).net_ms(idle).abs() < 1e-9);
    }
}
