//! Hybrid logical clock: wall time that follows the cluster's, within bounds.
//!
//! Owns: this node's notion of now, and how far each peer's clock is from its own.
//! Must not know: sockets, frames, or who leads what.
//! Invariants: `wall <= now <= wall + CLOCK_SKEW_MAX`, whatever peers claim; `now` never goes back while the wall clock
//! does not; offsets are judged by peers' own wall clocks, so a clock that one mad peer pulled ahead accuses nobody. What is
//! given out as the time was shared by peers, and goes on by the monotonic clock while it is not.

use messenger_proto::ids::{Millis, NodeId};
use messenger_proto::limits::CLOCK_SKEW_MAX;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// `CLOCK_SKEW_MAX` in milliseconds: 500.
const SKEW_MS: u64 = CLOCK_SKEW_MAX.as_millis() as u64;
/// An offset is the best sample of this long, and of as long before it.
const WINDOW_MS: u64 = 10_000;
/// Hardly any stamp is on its way for longer: a connection on which nothing passes is ended soon after.
const TRAVEL_MS: i64 = 5_000;
/// How long a peer's stamps have to be that late, all of them, until its clock counts as set back.
const SETTLED_MS: u64 = 1_000;
/// A peer that was not heard of for this long has no say.
const EXPIRY_MS: u64 = 600_000;
/// Older samples are ignored while [`RECENT_PEERS_MIN`] peers have newer ones, because dormant links do not report clock steps.
const RECENT_MS: u64 = 15_000;
const RECENT_PEERS_MIN: usize = 4;

/// What the two clocks of the machine show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reading {
    /// Milliseconds since the Unix epoch; may step.
    pub wall_ms: u64,
    /// Milliseconds since some fixed instant; never steps.
    pub mono_ms: u64,
}

/// Where readings come from.
pub trait TimeSource: Send + Sync + 'static {
    /// Both clocks, now.
    fn read(&self) -> Reading;
}

/// The machine's clocks.
#[derive(Debug)]
pub struct SystemSource {
    started: Instant,
}

impl Default for SystemSource {
    fn default() -> Self {
        Self { started: Instant::now() }
    }
}

impl TimeSource for SystemSource {
    fn read(&self) -> Reading {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        // A wall clock before 1970 reads as 1970; peers will find it mad.
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Reading { wall_ms: millis(wall), mono_ms: millis(self.started.elapsed()) }
    }
}

/// How far a peer's wall clock is from a monotonic reading here.
///
/// A stamp travels forward in time, so each sample is at most the true distance: the largest is the best. Kept against
/// the monotonic clock, so that a step of the wall clock here shows at once. A peer's step ahead does, too, and one back
/// once stamps can't just be late.
#[derive(Debug, Clone, Copy)]
struct Distance {
    window_began: u64,
    current: i64,
    previous: Option<i64>,
    heard: u64,
    /// Since when all samples are further back than a stamp can be late, and the best of those.
    set_back: Option<(u64, i64)>,
}

impl Distance {
    fn first(sample: i64, mono: u64) -> Self {
        Self { window_began: mono, current: sample, previous: None, heard: mono, set_back: None }
    }

    fn add(&mut self, sample: i64, mono: u64) {
        self.heard = mono;
        self.set_back = (sample.saturating_add(TRAVEL_MS) < self.best()).then(|| {
            let (since, best) = self.set_back.unwrap_or((mono, sample));
            (since, best.max(sample))
        });
        if let Some((since, best)) = self.set_back
            && mono.saturating_sub(since) >= SETTLED_MS
        {
            *self = Self::first(best, mono);
            return;
        }
        if mono.saturating_sub(self.window_began) >= WINDOW_MS {
            self.previous = Some(self.current);
            self.current = sample;
            self.window_began = mono;
        } else {
            self.current = self.current.max(sample);
        }
    }

    fn best(&self) -> i64 {
        self.previous.map_or(self.current, |previous| previous.max(self.current))
    }
}

/// The clock's rules, without a clock.
#[derive(Debug, Default)]
pub struct ClockCore {
    highest: u64,
    /// The time when this node last went by it, with the monotonic clock's.
    steady: Option<(u64, u64)>,
    /// The last stamp, likewise.
    stamped: Option<(u64, u64)>,
    peers: BTreeMap<NodeId, Distance>,
    /// Milliseconds that each peer's stamps need to arrive. Without this correction, a distant peer appears to be behind.
    transit: BTreeMap<NodeId, i64>,
}

impl ClockCore {
    /// The hybrid time at a reading.
    pub fn now(&mut self, at: Reading) -> u64 {
        // The upper bound bites only after the wall clock stepped back.
        self.highest = self.highest.clamp(at.wall_ms, at.wall_ms.saturating_add(SKEW_MS));
        self.highest
    }

    /// Takes note of a peer's stamp: its hybrid clock and its wall clock. A zero stands for no stamp.
    pub fn observe(&mut self, at: Reading, peer: NodeId, clock_ms: u64, wall_ms: u64) {
        if clock_ms <= at.wall_ms.saturating_add(SKEW_MS) {
            self.highest = self.highest.max(clock_ms);
        }
        if wall_ms == 0 {
            return;
        }
        let sample = signed(wall_ms).saturating_sub(signed(at.mono_ms));
        self.peers
            .entry(peer)
            .and_modify(|distance| distance.add(sample, at.mono_ms))
            .or_insert_with(|| Distance::first(sample, at.mono_ms));
    }

    /// Milliseconds by which each peer heard of lately is ahead of this node's wall clock.
    pub fn offsets(&self, at: Reading) -> impl Iterator<Item = (NodeId, i64)> {
        let own = signed(at.wall_ms).saturating_sub(signed(at.mono_ms));
        let is_recent = |distance: &&Distance| at.mono_ms.saturating_sub(distance.heard) < RECENT_MS;
        let has_enough = self.peers.values().filter(is_recent).nth(RECENT_PEERS_MIN - 1).is_some();
        let expiry = if has_enough { RECENT_MS } else { EXPIRY_MS };
        self.peers.iter().filter(move |(_, distance)| at.mono_ms.saturating_sub(distance.heard) < expiry).map(
            move |(peer, distance)| {
                let transit = self.transit.get(peer).copied().unwrap_or(0);
                (*peer, distance.best().saturating_add(transit).saturating_sub(own))
            },
        )
    }

    /// Sets the time that a peer's stamps need to arrive.
    pub fn set_transit(&mut self, peer: NodeId, transit: Duration) {
        self.transit.insert(peer, i64::try_from(transit.as_millis()).unwrap_or(i64::MAX));
    }

    /// Whether this node's wall clock is neither ahead of the majority of its peers' clocks by more than the bound, nor
    /// behind it. Whatever clocks show, somebody may lead: where there is no majority, one that is behind, whose stamps
    /// can't harm, since a shard's time never goes back.
    #[must_use]
    pub fn leads_ok(&self, at: Reading) -> bool {
        let sides = self.sides(at);
        !sides.is_ahead() && !sides.is_behind()
    }

    /// Hybrid time while peers share this node's, and from then on what has passed since by the monotonic clock, whoever's wall clock
    /// it was that stepped. `None` if none ever did since this node started, or if there are none.
    fn steady(&mut self, at: Reading) -> Option<u64> {
        // Threads may come here in another order than that of their readings.
        if let Some((time, since)) = self.steady
            && at.mono_ms < since
        {
            return Some(time);
        }
        let sides = self.sides(at);
        let went_on = self.steady.map(|(time, since)| time.saturating_add(at.mono_ms.saturating_sub(since)));
        let time = if sides.known == 0 {
            None
        } else if sides.is_shared() {
            // What it gave before is not taken back within the bound.
            let (now, given) = (self.now(at), self.steady.map_or(0, |(time, _)| time));
            Some(given.clamp(now, now.saturating_add(SKEW_MS)))
        } else {
            went_on
        };
        self.steady = time.map(|time| (time, at.mono_ms));
        time
    }

    /// What time it is, for whatever depends on that and has to go on all the same: what has disappeared, whether a token has run
    /// out. A node that was off the majority's clocks from its start on goes by the middle one of its peers'.
    pub fn agreed(&mut self, at: Reading) -> u64 {
        let time = self.steady(at);
        time.unwrap_or_else(|| if self.leads_ok(at) { self.now(at) } else { self.middle(at) })
    }

    /// What the middle one of the peers' clocks shows.
    fn middle(&self, at: Reading) -> u64 {
        let mut offsets: Vec<i64> = self.offsets(at).map(|(_, offset)| offset).collect();
        offsets.sort_unstable();
        let middle = offsets.get(offsets.len() / 2).copied().unwrap_or(0);
        at.wall_ms.saturating_add_signed(middle)
    }

    /// The time to stamp commands with, unless this node is ahead of the majority of its peers: what would be stamped with that
    /// could never be undone. Peers may have been wrong one after the other, so nothing is stamped with what they show.
    pub fn stamp(&mut self, at: Reading) -> Option<u64> {
        let time = self.steady(at);
        if self.sides(at).is_ahead() {
            return None;
        }
        let time = time.unwrap_or_else(|| self.now(at));
        self.stamped = Some((time, at.mono_ms));
        Some(time)
    }

    /// The last stamp, and what has passed since; `None` if nothing was stamped since this node started. No clock that steps moves
    /// it, so what nobody else can stamp may be stamped with it.
    #[must_use]
    pub fn carried_on_from_last_stamp(&self, at: Reading) -> Option<u64> {
        self.stamped.map(|(time, since)| time.saturating_add(at.mono_ms.saturating_sub(since)))
    }

    fn sides(&self, at: Reading) -> Sides {
        let bound = signed(SKEW_MS);
        let mut sides = Sides::default();
        for (_, offset) in self.offsets(at) {
            sides.known += 1;
            sides.before += usize::from(offset < -bound);
            sides.after += usize::from(offset > bound);
        }
        sides
    }

    /// Drops what is known of a peer.
    pub fn forget(&mut self, peer: NodeId) {
        self.peers.remove(&peer);
        self.transit.remove(&peer);
    }
}

/// Peers by where their clocks are.
#[derive(Debug, Default)]
struct Sides {
    known: usize,
    /// Those whose clocks are too far behind this node's.
    before: usize,
    /// Those whose clocks are too far ahead of it.
    after: usize,
}

impl Sides {
    /// Whether at least half of them show the same as this node, and one does.
    fn is_shared(&self) -> bool {
        let same = self.known - self.before - self.after;
        same > 0 && same * 2 >= self.known
    }

    fn is_ahead(&self) -> bool {
        self.before * 2 > self.known
    }

    /// This node counts as well, so that of two halves one may lead.
    fn is_behind(&self) -> bool {
        self.after * 2 > self.known + 1
    }
}

/// Times beyond i64 are as good as the end of time.
fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

/// The node's clock; clones are one clock.
#[derive(Clone)]
pub struct HybridClock {
    source: Arc<dyn TimeSource>,
    core: Arc<Mutex<ClockCore>>,
}

impl fmt::Debug for HybridClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HybridClock").finish_non_exhaustive()
    }
}

impl HybridClock {
    /// A clock on the machine's own.
    #[must_use]
    pub fn system() -> Self {
        Self::with_source(Arc::new(SystemSource::default()))
    }

    /// A clock on any source of readings.
    #[must_use]
    pub fn with_source(source: Arc<dyn TimeSource>) -> Self {
        Self { source, core: Arc::default() }
    }

    /// The hybrid time.
    #[must_use]
    pub fn now(&self) -> Millis {
        let at = self.source.read();
        Millis(self.core().now(at))
    }

    /// The time to stamp a batch with; `None` while this node's clock is ahead of the majority's. A stamp is judged
    /// here, where it is made: what is in the log must be taken by every replica, whatever its clock shows.
    #[must_use]
    pub fn stamp(&self) -> Option<Millis> {
        let at = self.source.read();
        self.core().stamp(at).map(Millis)
    }

    /// The time to stamp a batch with where nobody else could; see [`ClockCore::carried_on_from_last_stamp`].
    #[must_use]
    pub fn carried_on_from_last_stamp(&self) -> Option<Millis> {
        let at = self.source.read();
        self.core().carried_on_from_last_stamp(at).map(Millis)
    }

    /// What time it is by the cluster's clocks; see [`ClockCore::agreed`].
    #[must_use]
    pub fn agreed(&self) -> Millis {
        let at = self.source.read();
        Millis(self.core().agreed(at))
    }

    /// This node's own wall clock.
    #[must_use]
    pub fn wall(&self) -> Millis {
        Millis(self.source.read().wall_ms)
    }

    /// Takes note of a peer's stamp; see [`ClockCore::observe`].
    pub fn observe(&self, peer: NodeId, clock: Millis, wall: Millis) {
        let at = self.source.read();
        self.core().observe(at, peer, clock.0, wall.0);
    }

    /// False while this node is more than [`CLOCK_SKEW_MAX`] off the majority of its peers' clocks: it leads nothing.
    #[must_use]
    pub fn leads_ok(&self) -> bool {
        let at = self.source.read();
        let mut core = self.core();
        // Asked all the time, and so it knows what time it was just before a clock steps.
        core.steady(at);
        core.leads_ok(at)
    }

    /// Milliseconds by which each peer heard of lately is ahead of this node's wall clock.
    #[must_use]
    pub fn offsets(&self) -> Vec<(NodeId, i64)> {
        let at = self.source.read();
        self.core().offsets(at).collect()
    }

    /// Sets the time that a peer's stamps need to arrive, which is not part of its clock's offset.
    pub fn set_transit(&self, peer: NodeId, transit: Duration) {
        self.core().set_transit(peer, transit);
    }

    /// Drops what is known of a node that left the cluster.
    pub fn forget(&self, peer: NodeId) {
        self.core().forget(peer);
    }

    fn core(&self) -> MutexGuard<'_, ClockCore> {
        // The core is a few integers, each valid by itself: a panic elsewhere cannot have broken it.
        self.core.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const NOON: u64 = 1_700_000_000_000;

    fn at(wall_ms: u64, mono_ms: u64) -> Reading {
        Reading { wall_ms, mono_ms }
    }

    #[test]
    fn dormant_peers_do_not_outvote_a_step_of_all_clocks() {
        let mut core = ClockCore::default();
        let (before, after) = (Reading { wall_ms: 1_000, mono_ms: 0 }, Reading { wall_ms: 90_000, mono_ms: RECENT_MS });
        (0..20).for_each(|peer| core.observe(before, NodeId(peer), 0, before.wall_ms));
        (0..3).for_each(|peer| core.observe(after, NodeId(peer), 0, after.wall_ms));
        assert!(!core.leads_ok(after));
        core.observe(after, NodeId(3), 0, after.wall_ms);
        assert!(core.leads_ok(after));
    }

    #[test]
    fn the_transit_time_of_a_stamp_does_not_count_as_skew() {
        // This clock is 400 ms ahead, and stamps take 150 ms to arrive.
        let (mut core, now) = (ClockCore::default(), at(NOON + 400, 0));
        for peer in [NodeId(2), NodeId(3)] {
            core.observe(now, peer, NOON - 150, NOON - 150);
        }
        assert!(!core.leads_ok(now));
        for peer in [NodeId(2), NodeId(3)] {
            core.set_transit(peer, Duration::from_millis(150));
        }
        assert!(core.leads_ok(now) && core.offsets(now).all(|(_, offset)| offset == -400));
        assert!(!core.leads_ok(at(NOON + 501, 0)));
    }

    /// What happens to a clock: time passes, the wall clock steps, a peer's stamp arrives.
    #[derive(Debug, Clone)]
    enum Step {
        Pass(u64),
        Jump(i64),
        Stamp(u64, i64),
    }

    fn steps() -> impl Strategy<Value = Vec<Step>> {
        let step = prop_oneof![
            (0_u64..400).prop_map(Step::Pass),
            (-5_000_i64..5_000).prop_map(Step::Jump),
            (1_u64..4, -3_000_i64..3_000).prop_map(|(peer, ahead)| Step::Stamp(peer, ahead)),
        ];
        proptest::collection::vec(step, 0..60)
    }

    proptest! {
        #[test]
        fn now_stays_within_the_bound_of_the_wall_clock(steps in steps()) {
            let mut core = ClockCore::default();
            let (mut wall, mut mono) = (NOON, 0);
            let mut before = 0;
            for step in steps {
                let mut back = false;
                match step {
                    Step::Pass(ms) => { wall += ms; mono += ms; }
                    Step::Jump(ms) => { wall = wall.saturating_add_signed(ms); back = ms < 0; }
                    Step::Stamp(peer, ahead) => {
                        let stamp = wall.saturating_add_signed(ahead);
                        let held = core.now(at(wall, mono));
                        core.observe(at(wall, mono), NodeId(peer), stamp, stamp);
                        if ahead > 500 {
                            prop_assert_eq!(core.now(at(wall, mono)), held, "a mad stamp moved the clock");
                        } else {
                            prop_assert!(core.now(at(wall, mono)) >= stamp);
                        }
                    }
                }
                let now = core.now(at(wall, mono));
                prop_assert!((wall..=wall + 500).contains(&now));
                prop_assert!(back || now >= before, "the clock went back");
                before = now;
            }
        }

        /// Nodes with clocks off by up to 200 ms and one mad one, stamping each other's messages with random delays.
        #[test]
        fn one_mad_clock_disqualifies_itself_alone(
            nodes in 3_usize..8,
            madness in prop_oneof![900_i64..100_000_000, -100_000_000_i64..-900],
            errors in proptest::collection::vec(-100_i64..100, 8),
            messages in proptest::collection::vec((0_usize..8, 0_usize..8, 0_u64..100), 300..400),
        ) {
            let mut cores: Vec<ClockCore> = (0..nodes).map(|_| ClockCore::default()).collect();
            let wall = |node: usize, time: u64| {
                let off = if node == 0 { madness } else { errors[node] };
                (NOON + time).saturating_add_signed(off)
            };
            let mut time = 0;
            for (from, to, delay) in messages {
                let (from, to) = (from % nodes, to % nodes);
                time += 20;
                if from == to {
                    continue;
                }
                let stamp = cores[from].now(at(wall(from, time), time));
                let arrival = time + delay;
                cores[to].observe(at(wall(to, arrival), arrival), NodeId(from as u64), stamp, wall(from, time));
            }
            let heard = |node: usize| cores[node].offsets(at(wall(node, time), time)).count();
            let heard: Vec<usize> = (0..nodes).map(heard).collect();
            let heard = |node: usize| heard[node];
            for (node, core) in cores.iter_mut().enumerate() {
                // Who has heard of nobody but the mad one cannot tell which of them it is.
                let reading = at(wall(node, time), time);
                if node == 0 && heard(0) > usize::from(madness < 0) {
                    prop_assert!(!core.leads_ok(reading));
                    prop_assert!(madness < 0 || core.stamp(reading).is_none());
                } else if node > 0 && heard(node) > 1 {
                    prop_assert!(core.leads_ok(reading), "node {} of {}", node, nodes);
                }
            }
        }
    }

    #[test]
    fn a_clock_that_is_off_goes_by_those_of_the_others() {
        const HOUR: u64 = 3_600_000;
        for wall in [NOON - HOUR, NOON + 300, NOON + HOUR] {
            let mut core = ClockCore::default();
            for (peer, ahead) in [(2, 0), (3, 20), (4, 2 * HOUR)] {
                core.observe(at(wall, 0), NodeId(peer), 0, NOON + ahead);
            }
            let (agreed, is_off) = (core.agreed(at(wall + 5, 5)), !core.leads_ok(at(wall + 5, 5)));
            assert_eq!(is_off, wall.abs_diff(NOON) == HOUR);
            assert_eq!(agreed, if is_off { NOON + 25 } else { wall + 5 });
        }
    }

    #[test]
    fn time_goes_on_when_the_own_clock_steps() {
        for step in [-3_600_000_i64, 3_600_000] {
            let mut core = ClockCore::default();
            for peer in [2, 3] {
                core.observe(at(NOON, 0), NodeId(peer), NOON + 300, NOON - 300);
            }
            assert_eq!(core.agreed(at(NOON, 0)), NOON + 300);
            for mono in [1, 400, 5_000] {
                let stepped = at((NOON + mono).saturating_add_signed(step), mono);
                assert_eq!(core.agreed(stepped), NOON + 300 + mono);
                assert_eq!(core.stamp(stepped), (step < 0).then_some(NOON + 300 + mono));
            }
            // Its clock is right again, and 300 ms behind what it gave: nothing is taken back.
            let again = [5_001, 5_200, 5_400].map(|mono| core.agreed(at(NOON + mono, mono)));
            assert_eq!(again, [NOON + 5_300, NOON + 5_300, NOON + 5_400]);
        }
    }

    #[test]
    fn a_reading_that_comes_late_moves_no_time() {
        let mut core = ClockCore::default();
        core.observe(at(NOON, 0), NodeId(2), NOON, NOON);
        assert_eq!(core.agreed(at(NOON + 36_000, 36_000)), NOON + 36_000);
        for late in [at(NOON, 0), at(0, 0)] {
            assert_eq!(core.agreed(late), NOON + 36_000);
        }
        assert_eq!(core.stamp(at(NOON - 1_000, 36_001)), Some(NOON + 36_001));
    }

    #[test]
    fn clocks_that_are_wrong_one_after_the_other_give_nobody_their_time() {
        let (first, second) = (2_878_000, 948_000);
        // One node that is right, and the second that is wrong, by as much as the third was just before.
        for own in [0, second] {
            let mut core = ClockCore::default();
            let mut hear = |mono: u64, peer: u64, ahead: u64| {
                core.observe(at(NOON + mono, mono), NodeId(peer), 0, NOON + mono + ahead);
                assert_eq!(core.agreed(at(NOON + mono, mono)), NOON + mono);
            };
            hear(0, 2, 0);
            hear(0, 3, 0);
            hear(1_000, 2, first);
            hear(2_000, 2, 0);
            let other = if own == 0 { second } else { 0 };
            core.observe(at(NOON + 3_000 + own, 3_000), NodeId(3), 0, NOON + 3_000 + other);
            let reading = at(NOON + 3_010 + own, 3_010);
            assert_eq!((core.agreed(reading), core.stamp(reading)), (NOON + 3_010, Some(NOON + 3_010)), "{own}");
        }
    }

    #[test]
    fn clocks_that_are_set_back_together_stop_nobody() {
        let mut core = ClockCore::default();
        for peer in [2, 3] {
            core.observe(at(NOON, 0), NodeId(peer), NOON, NOON);
        }
        assert_eq!(core.stamp(at(NOON, 0)), Some(NOON));
        for mono in (1_000..=30_000).step_by(1_000) {
            let reading = at(NOON + mono - 60_000, mono);
            for peer in [2, 3] {
                core.observe(reading, NodeId(peer), 0, NOON + mono - 60_000);
            }
            assert!(core.stamp(reading).is_some(), "after {mono} ms");
        }
        assert_eq!(core.agreed(at(NOON - 29_999, 30_001)), NOON - 29_999);
    }

    #[test]
    fn the_offset_is_the_sample_that_travelled_fastest() {
        let mut core = ClockCore::default();
        for (mono, delay) in [(100, 80), (200, 3), (300, 700)] {
            // The peer's clock is 40 ms ahead.
            core.observe(at(NOON + mono, mono), NodeId(2), 0, NOON + mono + 40 - delay);
        }
        assert_eq!(core.offsets(at(NOON + 300, 300)).collect::<Vec<_>>(), [(NodeId(2), 37)]);
    }

    #[test]
    fn a_step_of_the_own_clock_shows_at_once_and_heals_at_once() {
        let mut core = ClockCore::default();
        for peer in [2, 3] {
            core.observe(at(NOON, 0), NodeId(peer), NOON, NOON);
        }
        assert!(core.leads_ok(at(NOON + 1_000, 1_000)));
        assert!(!core.leads_ok(at(NOON + 61_000, 1_000)));
        assert!(!core.leads_ok(at(NOON - 59_000, 1_000)));
        assert!(core.leads_ok(at(NOON + 1_000, 1_000)));
    }

    proptest! {
        /// However far apart clocks are, somebody may lead once all have heard of all.
        #[test]
        fn there_is_always_one_that_may_lead(walls in proptest::collection::vec(0_u64..5_000, 1..6)) {
            let may_lead = |node: usize| {
                let mut core = ClockCore::default();
                let own = at(NOON + walls[node], 0);
                for (peer, wall) in walls.iter().enumerate().filter(|(peer, _)| *peer != node) {
                    core.observe(own, NodeId(peer as u64), NOON + wall, NOON + wall);
                }
                core.leads_ok(own) && core.stamp(own).is_some()
            };
            prop_assert!((0..walls.len()).any(may_lead));
        }
    }

    #[test]
    fn of_two_that_disagree_the_one_behind_leads() {
        let mut core = ClockCore::default();
        core.observe(at(NOON, 0), NodeId(2), 0, NOON + 60_000);
        assert!(core.leads_ok(at(NOON, 0)));
        core.forget(NodeId(2));
        core.observe(at(NOON, 0), NodeId(2), 0, NOON - 60_000);
        assert!(!core.leads_ok(at(NOON, 0)));
        assert_eq!(core.stamp(at(NOON, 0)), None);
    }

    #[test]
    fn a_step_ahead_ends_stamping_at_once_and_a_step_back_does_not() {
        let mut core = ClockCore::default();
        for peer in [2, 3] {
            core.observe(at(NOON, 0), NodeId(peer), NOON, NOON);
        }
        assert_eq!(core.stamp(at(NOON + 1_000, 1_000)), Some(NOON + 1_000));
        assert_eq!(core.stamp(at(NOON + 61_000, 1_000)), None);
        assert!(core.stamp(at(NOON - 59_000, 1_000)).is_some());
    }

    #[test]
    fn a_peer_that_mends_its_clock_is_believed_when_that_is_no_delay() {
        for (ahead, after) in [(60_000, 100 + SETTLED_MS), (TRAVEL_MS as u64, 2 * WINDOW_MS)] {
            let mut core = ClockCore::default();
            core.observe(at(NOON, 0), NodeId(2), 0, NOON + ahead);
            core.observe(at(NOON, 0), NodeId(3), 0, NOON + ahead);
            for mono in (100..=after).step_by(100) {
                assert!(!core.leads_ok(at(NOON + mono, mono)), "{ahead} ms, after {mono} ms");
                core.observe(at(NOON + mono, mono), NodeId(2), 0, NOON + mono);
            }
            assert!(core.leads_ok(at(NOON + after, after)), "{ahead} ms");
        }
    }

    #[test]
    fn clocks_that_step_one_after_the_other_leave_somebody_to_lead() {
        let mut cores = [1, 2, 3].map(|_| ClockCore::default());
        // The second is ahead for a while, then the third, then the first, each set right just before the next.
        let ahead = |node: usize, mono: u64| match (node, mono / 8_000) {
            (1, 0) => 3_045_000,
            (2, 1) => 319_000,
            (0, 2) => 675_000,
            _ => 0,
        };
        for mono in (0..24_000).step_by(100) {
            let reading = |node| at(NOON + mono + ahead(node, mono), mono);
            // The third hears the second later than others do, and so forgets at another time.
            let late = |pair: &(usize, usize)| *pair != (1, 2) || mono >= 5_000;
            for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)].into_iter().filter(late) {
                cores[to].observe(reading(to), NodeId(from as u64), 0, reading(from).wall_ms);
            }
            // So long it takes to see that one was set right.
            let leads =
                (0..3).any(|node| cores[node].leads_ok(reading(node)) && cores[node].stamp(reading(node)).is_some());
            assert!(leads || mono % 8_000 <= SETTLED_MS, "nobody leads after {mono} ms");
        }
    }

    #[test]
    fn the_time_since_the_last_stamp_goes_on_whoever_steps() {
        let mut core = ClockCore::default();
        assert_eq!(core.carried_on_from_last_stamp(at(NOON, 0)), None, "there was none");
        assert_eq!(core.stamp(at(NOON, 0)), Some(NOON));
        // The only other node is set back, or has not been heard for long.
        core.observe(at(NOON + 20_000, 20_000), NodeId(2), 0, NOON - 60_000);
        assert_eq!(core.stamp(at(NOON + 20_000, 20_000)), None);
        for own in [0, 3_600_000] {
            assert_eq!(core.carried_on_from_last_stamp(at(NOON + 20_000 + own, 20_000)), Some(NOON + 20_000));
        }
    }

    #[test]
    fn a_node_that_stood_still_takes_no_late_stamps_for_clocks_that_were_set_back() {
        let mut core = ClockCore::default();
        for peer in [2, 3] {
            core.observe(at(NOON, 0), NodeId(peer), 0, NOON);
        }
        // All that was said meanwhile comes at once.
        for sent in (0..60_000).step_by(200) {
            for peer in [2, 3] {
                core.observe(at(NOON + 60_000, 60_000), NodeId(peer), 0, NOON + sent);
            }
            assert!(core.leads_ok(at(NOON + 60_000, 60_000)));
        }
    }

    #[test]
    fn silent_peers_lose_their_say() {
        let mut core = ClockCore::default();
        core.observe(at(NOON, 0), NodeId(2), 0, NOON - 60_000);
        assert!(!core.leads_ok(at(NOON, 0)));
        assert!(core.leads_ok(at(NOON + EXPIRY_MS, EXPIRY_MS)));
        core.forget(NodeId(2));
        assert!(core.leads_ok(at(NOON, 0)));
    }

    #[test]
    fn the_shell_follows_a_peer_and_refuses_mad_stamps() {
        struct Fixed;
        impl TimeSource for Fixed {
            fn read(&self) -> Reading {
                at(NOON, 0)
            }
        }
        let clock = HybridClock::with_source(Arc::new(Fixed));
        assert_eq!(clock.now(), Millis(NOON));
        clock.observe(NodeId(2), Millis(NOON + 400), Millis(NOON + 400));
        assert_eq!((clock.now(), clock.wall()), (Millis(NOON + 400), Millis(NOON)));
        clock.observe(NodeId(3), Millis(NOON + 501), Millis(NOON + 400));
        assert_eq!(clock.stamp(), Some(Millis(NOON + 400)));
        assert_eq!(clock.offsets(), [(NodeId(2), 400), (NodeId(3), 400)]);
        assert!(clock.leads_ok());
    }
}
