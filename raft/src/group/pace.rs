//! Batching rule of the proposer: when the next command batch is proposed.
//!
//! Most of a small batch's cost is fixed, so fewer batches are cheaper. The next batch fills while one is in flight. After a response,
//! sequential callers all send again, so the proposer waits briefly to keep them in one batch. A single caller, or a command for an
//! idle group, does not wait for that.
//!
//! Between regions, waiting for the previous batch would add up to a round trip to every command. There, batches leave at even
//! intervals instead, [`PIPELINED`] per round trip.
//!
//! Acknowledgements and read markers are *deferrable*. On a busy shard they share the log entry of the next other command. On a quiet
//! shard there is little to save, so they leave immediately, unless they are *holdable*. No request waits for holdable
//! acknowledgements, so they wait for the next other command even on a quiet shard.
//!
//! While the node is overloaded, its processor time is worth more than latency, so small batches leave at long intervals.
//!
//! Owns: the rule.
//! Must not know: what is batched, how time passes.
//! Invariants: while no batch is in flight, a command waits up to [`PATIENCE`], a deferrable one up to [`DEFER_MAX`], and a holdable one
//! up to [`HOLD_MAX`]. Under overload, any command can wait up to [`OVERLOAD_SPACING`].

use std::time::{Duration, Instant};

/// Batches of one group between proposal and apply, as long as what waits is large. What is less waits for the one under
/// way.
const IN_FLIGHT: usize = 3;
/// Bytes of commands that are worth a batch of their own while another is under way.
const WORTH_A_BATCH: usize = 64 * 1024;
/// How long commands may wait for others once the batch before them was answered.
const PATIENCE: Duration = Duration::from_millis(2);
/// The maximum delay of deferrable commands, measured from the previous batch.
const DEFER_MAX: Duration = Duration::from_millis(50);
/// The maximum delay of holdable commands, measured from the arrival of the oldest. With the 50 ms for which a node collects
/// acknowledgements, a sender sees "delivered" up to a quarter of a second after the device acknowledged, which still appears
/// immediate. It must stay well below the 500 ms after which a caller suspects a silent node, and the two seconds before a push.
pub(super) const HOLD_MAX: Duration = Duration::from_millis(200);
/// Deferrable commands may form one batch per this interval without waiting.
const PROMPT_EVERY: Duration = Duration::from_secs(1);
/// The burst limit for such batches.
const PROMPT_BURST: u32 = 16;

/// The shortest interval between a batch and the next small one under overload.
const OVERLOAD_SPACING: Duration = Duration::from_millis(100);
/// A batch with this many commands is not small, because they cost much more than its log entry.
const OVERLOAD_BATCH: usize = 16;

/// Batches per round trip between regions.
const PIPELINED: u32 = 4;

/// What the next batch would be.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Gathering {
    /// The commands that are not deferrable.
    pub(crate) commands: usize,
    pub(crate) deferrable: usize,
    pub(crate) bytes: usize,
    /// When the oldest command arrived, if all commands are holdable.
    pub(crate) held_since: Option<Instant>,
    /// See [`crate::background::Background::is_overloaded`].
    pub(crate) is_overloaded: bool,
}

/// What to do with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Advice {
    /// It leaves.
    Go,
    /// It leaves then, or when more has come.
    WaitUntil(Instant),
    /// It waits for what is under way, or to be more.
    Wait,
}

/// The state of the rule.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    in_flight: usize,
    /// Commands in batches since nothing was under way.
    left: usize,
    /// Commands to wait for, and how long.
    expected: Option<(usize, Instant)>,
    /// The interval between two batches in flight; zero within one data center, where they wait for each other.
    spacing: Duration,
    /// When the last batch left.
    left_at: Option<Instant>,
    /// When all of [`PROMPT_BURST`] is available again.
    refilled_at: Option<Instant>,
}

impl Pace {
    /// The rule for replicas that are up to `round_trip` apart.
    pub(crate) fn for_round_trip(round_trip: Duration) -> Self {
        Self { spacing: round_trip / PIPELINED, ..Self::default() }
    }

    /// Whether a batch of deferrable commands may leave without waiting.
    fn is_quiet(&self, now: Instant) -> bool {
        self.refilled_at.is_none_or(|at| at <= now + PROMPT_EVERY * (PROMPT_BURST - 1))
    }

    /// The advice for a small batch behind others. The limit keeps a group without a majority from filling its log.
    fn behind_others(&self, now: Instant) -> Advice {
        let may_follow = !self.spacing.is_zero() && self.in_flight <= PIPELINED as usize;
        match self.left_at.filter(|_| may_follow).map(|at| at + self.spacing) {
            Some(at) if now < at => Advice::WaitUntil(at),
            Some(_) => Advice::Go,
            None => Advice::Wait,
        }
    }

    /// Records a batch that has left. `commands` excludes the deferrable ones.
    pub(crate) fn left(&mut self, commands: usize, now: Instant) {
        self.in_flight += 1;
        self.left += commands;
        self.left_at = Some(now);
        if commands == 0 && self.is_quiet(now) {
            self.refilled_at = Some(self.refilled_at.map_or(now, |at| at.max(now)) + PROMPT_EVERY);
        }
    }

    /// A batch was answered, while so many commands wait.
    pub(crate) fn answered(&mut self, waiting: usize, now: Instant) {
        self.in_flight = self.in_flight.saturating_sub(1);
        if self.in_flight == 0 {
            let expected = std::mem::take(&mut self.left) + waiting;
            self.expected = Some((expected, now + PATIENCE));
        }
    }

    pub(crate) fn advise(&self, next: Gathering, now: Instant) -> Advice {
        if next.commands + next.deferrable == 0 {
            return Advice::Wait;
        }
        let hold_ends = next.held_since.map(|since| since + HOLD_MAX);
        if let Some(until) = hold_ends.filter(|until| next.bytes < WORTH_A_BATCH && now < *until) {
            return Advice::WaitUntil(until);
        }
        let is_small = next.is_overloaded && next.commands < OVERLOAD_BATCH && next.bytes < WORTH_A_BATCH;
        if let Some(until) = self.left_at.map(|at| at + OVERLOAD_SPACING).filter(|until| is_small && now < *until) {
            return Advice::WaitUntil(until);
        }
        let may_defer = next.commands == 0 && next.bytes < WORTH_A_BATCH && !self.is_quiet(now);
        if let Some(until) = self.left_at.map(|at| at + DEFER_MAX).filter(|until| may_defer && now < *until) {
            return Advice::WaitUntil(until);
        }
        match (self.in_flight, self.expected) {
            (0, Some((expected, until))) if next.bytes < WORTH_A_BATCH && next.commands < expected && now < until => {
                Advice::WaitUntil(until)
            }
            (0, _) => Advice::Go,
            (1..IN_FLIGHT, _) if next.bytes >= WORTH_A_BATCH => Advice::Go,
            _ => self.behind_others(now),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(commands: usize, bytes: usize) -> Gathering {
        Gathering { commands, bytes, ..Gathering::default() }
    }

    #[test]
    fn under_overload_small_batches_leave_at_long_intervals() {
        let (mut pace, began) = (Pace::default(), Instant::now());
        let overloaded = |commands, bytes| Gathering { is_overloaded: true, ..of(commands, bytes) };
        assert_eq!(pace.advise(overloaded(1, 1), began), Advice::Go);
        pace.left(1, began);
        pace.answered(0, began);
        let (now, later) = (began + PATIENCE, began + OVERLOAD_SPACING);
        assert_eq!(pace.advise(overloaded(OVERLOAD_BATCH - 1, 1), now), Advice::WaitUntil(later));
        for next in [of(1, 1), overloaded(OVERLOAD_BATCH, 1), overloaded(1, WORTH_A_BATCH)] {
            assert_eq!(pace.advise(next, now), Advice::Go, "{next:?}");
        }
        assert_eq!(pace.advise(overloaded(1, 1), later), Advice::Go);
    }

    #[test]
    fn receipts_wait_for_the_next_command_only_on_a_busy_shard() {
        let (mut pace, now) = (Pace::default(), Instant::now());
        let receipt = Gathering { deferrable: 1, ..of(0, 1) };
        for _ in 0..PROMPT_BURST {
            assert_eq!(pace.advise(receipt, now), Advice::Go);
            pace.left(0, now);
            pace.answered(0, now);
        }
        assert_eq!(pace.advise(receipt, now), Advice::WaitUntil(now + DEFER_MAX));
        assert_eq!(pace.advise(Gathering { commands: 1, ..receipt }, now), Advice::Go);
        assert_eq!(pace.advise(Gathering { bytes: WORTH_A_BATCH, ..receipt }, now), Advice::Go);
        assert_eq!(pace.advise(receipt, now + DEFER_MAX), Advice::Go);

        let later = now + PROMPT_EVERY;
        pace.left(1, later);
        pace.answered(0, later);
        assert_eq!(pace.advise(receipt, later + PATIENCE), Advice::Go);
    }

    #[test]
    fn a_large_batch_is_not_held() {
        let (pace, now) = (Pace::default(), Instant::now());
        let held = |bytes| Gathering { deferrable: 1, held_since: Some(now), ..of(0, bytes) };
        assert_eq!(pace.advise(held(WORTH_A_BATCH - 1), now), Advice::WaitUntil(now + HOLD_MAX));
        assert_eq!(pace.advise(held(WORTH_A_BATCH), now), Advice::Go);
    }

    #[test]
    fn whoever_comes_to_an_idle_group_never_waits() {
        let (mut pace, now) = (Pace::default(), Instant::now());
        assert_eq!(pace.advise(of(0, 0), now), Advice::Wait);
        assert_eq!(pace.advise(of(1, 1), now), Advice::Go);
        pace.left(9, now);
        pace.answered(0, now);
        assert_eq!(pace.advise(of(1, 1), now + PATIENCE), Advice::Go);
    }

    #[test]
    fn a_caller_on_its_own_never_waits() {
        let (mut pace, now) = (Pace::default(), Instant::now());
        for _ in 0..3 {
            assert_eq!(pace.advise(of(1, 1), now), Advice::Go);
            pace.left(1, now);
            pace.answered(0, now);
        }
    }

    #[test]
    fn those_answered_are_waited_for_with_those_behind_them() {
        let (mut pace, now) = (Pace::default(), Instant::now());
        pace.left(4, now);
        pace.answered(3, now);
        assert_eq!(pace.advise(of(3, 1), now), Advice::WaitUntil(now + PATIENCE));
        assert_eq!(pace.advise(of(6, 1), now), Advice::WaitUntil(now + PATIENCE));
        assert_eq!(pace.advise(of(7, 1), now), Advice::Go);
        assert_eq!(pace.advise(of(3, WORTH_A_BATCH), now), Advice::Go, "large enough as it is");
        assert_eq!(pace.advise(of(3, 1), now + PATIENCE), Advice::Go, "they don't come");
    }

    #[test]
    fn behind_a_batch_under_way_only_a_large_one_leaves() {
        let (mut pace, now) = (Pace::default(), Instant::now());
        pace.left(1, now);
        assert_eq!(pace.advise(of(100, WORTH_A_BATCH - 1), now), Advice::Wait);
        assert_eq!(pace.advise(of(1, WORTH_A_BATCH), now), Advice::Go);
        pace.left(1, now);
        pace.left(1, now);
        assert_eq!(pace.advise(of(1, WORTH_A_BATCH), now), Advice::Wait, "enough are under way");
        pace.answered(1, now);
        assert_eq!(pace.advise(of(1, 1), now), Advice::Wait);
    }

    #[test]
    fn between_regions_a_limited_number_of_batches_leave_at_even_intervals() {
        let spacing = Duration::from_millis(40);
        let (mut pace, mut now) = (Pace::for_round_trip(spacing * PIPELINED), Instant::now());
        for _ in 0..PIPELINED {
            pace.left(1, now);
            assert_eq!(pace.advise(of(1, 1), now), Advice::WaitUntil(now + spacing));
            now += spacing;
            assert_eq!(pace.advise(of(1, 1), now), Advice::Go);
        }
        pace.left(1, now);
        assert_eq!(pace.advise(of(1, 1), now), Advice::Wait);
        let mut local = Pace::for_round_trip(Duration::ZERO);
        local.left(1, now);
        assert_eq!(local.advise(of(1, 1), now + spacing), Advice::Wait);
    }
}
