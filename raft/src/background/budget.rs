//! The budget of a node's background work.
//!
//! Owns: the share of the node that background work may use, how it follows the delays of sends, and its division between kinds.
//! Must not know: the clock, tasks, or what a step does.
//! Invariants: the share stays between the minimum and 100%, and at 100% nothing waits. The share's time is divided equally
//! between the kinds that are in debt, and none of it is lost while one is.

use super::WorkKind;
use super::cores::Cores;
use std::time::Duration;

/// The interval at which the share changes.
pub(super) const PERIOD: Duration = Duration::from_millis(100);
/// The share, in percent, at which background work is not limited.
pub(super) const FULL: u32 = 100;
/// The percentage points that the share gains in a period without pressure.
const RECOVERY: u32 = 5;
/// A period is under pressure if more than one in this many sends was delayed. This protects the 99th percentile.
const DELAYED_ONE_IN: u64 = 100;
/// A kind may start a step with this much debt, so that small steps do not each wait for a timer.
const ALLOWANCE: Duration = Duration::from_millis(5);
/// The maximum debt of a kind. A step that took longer was probably waiting for an election or another service.
const DEBT_MAX: Duration = Duration::from_secs(1);

/// Numbers of sends.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct SendCounts {
    pub(super) all: u64,
    pub(super) delayed: u64,
}

/// The share and the debts. A step is charged after it ran, because its cost is not known before.
#[derive(Debug)]
pub(super) struct Budget {
    share: u32,
    minimum: u32,
    debts: [Duration; WorkKind::ALL.len()],
    /// The time and the sends since the share last changed.
    age: Duration,
    sends: SendCounts,
}

impl Budget {
    /// A budget that limits nothing until it gets a lower minimum.
    pub(super) fn new() -> Self {
        Self {
            share: FULL,
            minimum: FULL,
            debts: Default::default(),
            age: Duration::ZERO,
            sends: SendCounts::default(),
        }
    }

    /// The current share, in percent.
    pub(super) fn share(&self) -> u32 {
        self.share
    }

    pub(super) fn set_minimum(&mut self, percent: u32) {
        self.minimum = percent.clamp(1, FULL);
        self.set_share(self.share);
    }

    fn set_share(&mut self, share: u32) {
        self.share = share.clamp(self.minimum, FULL);
        if self.share == FULL {
            self.debts.fill(Duration::ZERO);
        }
    }

    /// The share of these cores, in ten-thousandths of a core.
    fn rate(&self, cores: Cores) -> u32 {
        cores.0.saturating_mul(self.share)
    }

    /// Accounts for the time and the sends since the previous call.
    pub(super) fn advance(&mut self, elapsed: Duration, sends: SendCounts, cores: Cores) {
        self.repay(elapsed.saturating_mul(self.rate(cores)) / (FULL * Cores::ONE.0));
        self.age = self.age.saturating_add(elapsed);
        self.sends.all += sends.all;
        self.sends.delayed += sends.delayed;
        let periods = u32::try_from(self.age.as_millis() / PERIOD.as_millis()).unwrap_or(u32::MAX);
        if periods > 0 {
            let SendCounts { all, delayed } = std::mem::take(&mut self.sends);
            self.age = Duration::ZERO;
            self.set_share(if delayed.saturating_mul(DELAYED_ONE_IN) > all {
                self.share.checked_shr(periods).unwrap_or(0)
            } else {
                self.share.saturating_add(periods.saturating_mul(RECOVERY))
            });
        }
    }

    /// Divides time equally between the debts, smallest first, so that what one does not need goes to the others.
    fn repay(&mut self, mut credit: Duration) {
        let mut debts = self.debts.each_mut();
        debts.sort_unstable();
        for (left, debt) in (1..=debts.len() as u32).rev().zip(debts) {
            let paid = (credit / left).min(*debt);
            (*debt, credit) = (debt.saturating_sub(paid), credit.saturating_sub(paid));
        }
    }

    /// Records the cost of a step.
    pub(super) fn charge(&mut self, kind: WorkKind, cost: Duration) {
        if self.share < FULL {
            let debt = &mut self.debts[kind as usize];
            *debt = debt.saturating_add(cost).min(DEBT_MAX);
        }
    }

    /// Zero if a step may start. Otherwise, the time until that can next be the case.
    pub(super) fn wait(&self, kind: WorkKind, cores: Cores) -> Duration {
        let excess = self.debts[kind as usize].saturating_sub(ALLOWANCE);
        if excess.is_zero() {
            return Duration::ZERO;
        }
        (excess * (FULL * Cores::ONE.0) / self.rate(cores).max(1)).clamp(Duration::from_millis(1), PERIOD)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const TICK: Duration = Duration::from_millis(1);
    const PRESSURE: SendCounts = SendCounts { all: 10, delayed: 1 };

    fn budget(minimum: u32) -> Budget {
        let mut budget = Budget::new();
        budget.set_minimum(minimum);
        budget
    }

    /// Runs one worker for each of the first kinds, whose steps take these times. Returns the milliseconds that each has worked.
    fn simulate(budget: &mut Budget, steps_ms: &[u32], sends: SendCounts, ticks: u32) -> Vec<u32> {
        let (mut left, mut worked) = (vec![0; steps_ms.len()], vec![0; steps_ms.len()]);
        for _ in 0..ticks {
            budget.advance(TICK, sends, Cores::ONE);
            for (index, (kind, step)) in WorkKind::ALL.into_iter().zip(steps_ms).enumerate() {
                if left[index] == 0 && budget.wait(kind, Cores::ONE).is_zero() {
                    left[index] = *step;
                }
                if left[index] > 0 {
                    (left[index], worked[index]) = (left[index] - 1, worked[index] + 1);
                    if left[index] == 0 {
                        budget.charge(kind, TICK * *step);
                    }
                }
            }
        }
        worked
    }

    #[test]
    fn the_share_halves_under_pressure_and_recovers_within_two_seconds() {
        let mut budget = budget(10);
        let mut after = |elapsed, sends| {
            budget.advance(elapsed, sends, Cores::ONE);
            budget.share()
        };
        assert_eq!([(); 5].map(|()| after(PERIOD, PRESSURE)), [50, 25, 12, 10, 10]);
        assert_eq!(after(PERIOD, SendCounts { all: 100, delayed: 1 }), 15);
        assert_eq!(after(PERIOD * 17, SendCounts::default()), FULL);
        assert_eq!(after(Duration::MAX, PRESSURE), 10);
    }

    #[test]
    fn more_cores_repay_a_debt_sooner_and_a_stalled_step_is_not_charged_in_full() {
        for (cores, periods) in [(Cores::ONE, 100), (Cores(250), 40), (Cores(2_000), 5)] {
            let mut budget = budget(10);
            budget.advance(PERIOD * 10, PRESSURE, cores);
            budget.charge(WorkKind::Import, Duration::from_hours(1));
            for _ in 0..periods {
                assert!(!budget.wait(WorkKind::Import, cores).is_zero());
                budget.advance(PERIOD, PRESSURE, cores);
            }
            assert_eq!(budget.wait(WorkKind::Import, cores), Duration::ZERO);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]

        #[test]
        fn nothing_waits_without_pressure(steps_ms in prop::collection::vec(1..200_u32, 1..=4), all in 0..100_u64) {
            let worked = simulate(&mut budget(1), &steps_ms, SendCounts { all, delayed: 0 }, 2_000);
            prop_assert_eq!(worked, vec![2_000; steps_ms.len()]);
        }

        #[test]
        fn under_permanent_pressure_the_kinds_divide_the_minimum_share(
            steps_ms in prop::collection::vec(1..40_u32, 1..=4),
            minimum in 5..=20_u32,
        ) {
            let mut budget = budget(minimum);
            budget.advance(PERIOD * 10, PRESSURE, Cores::ONE);
            let worked = simulate(&mut budget, &steps_ms, PRESSURE, 20_000);
            let (total, fair) = (200 * minimum, 200 * minimum / steps_ms.len() as u32);
            // A kind is not in debt during its own step, which takes up to `minimum` percent of the time.
            let least = fair * (FULL - minimum) / FULL;
            prop_assert!(worked.iter().all(|ms| (least..=fair * 5 / 4 + 45).contains(ms)), "{:?} of {}", worked, total);
            prop_assert!(worked.iter().sum::<u32>() <= total + 4 * 45);
        }

        #[test]
        fn the_share_and_each_wait_are_bounded(
            minimum in 1..=FULL,
            steps in prop::collection::vec((0..400_u64, 0..3_u64, 0..4_usize, any::<u64>()), 0..100),
        ) {
            let mut budget = budget(minimum);
            for (elapsed_ms, delayed, kind, cost_ms) in steps {
                budget.advance(Duration::from_millis(elapsed_ms), SendCounts { all: 50, delayed }, Cores(200));
                budget.charge(WorkKind::ALL[kind], Duration::from_millis(cost_ms));
                let wait = budget.wait(WorkKind::ALL[kind], Cores(200));
                prop_assert!((minimum..=FULL).contains(&budget.share()) && wait <= PERIOD);
                prop_assert!(budget.share() < FULL || wait.is_zero());
            }
        }
    }
}
