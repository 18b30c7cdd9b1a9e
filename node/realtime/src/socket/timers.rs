//! Timers of a connection: pings, timeouts and token expiry.
//!
//! Owns: when to ping, and when silence, a standstill or the token's end closes the connection.
//! Must not know: the clock and the socket; it is told what happened, and asked what is due.
//! Invariants: one deadline stands for all. Pings wait behind what the socket is still to take, and their answers behind what it
//! sends: a client that works off a backlog is there, however slowly it does.

use super::Tuning;
use super::wire::Close;
use crate::ticks::tick_start;
use std::time::{Duration, Instant};

/// What is due.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Due {
    Nothing,
    Ping,
    Close(Close),
}

#[derive(Debug)]
pub(super) struct Timers {
    next_ping: Instant,
    last_pong: Instant,
    expires: Instant,
    /// Since when the socket took nothing of what it was handed, and how much it had taken then.
    stuck: Option<(Instant, u64)>,
    /// Since when it did not take everything at once.
    busy: Option<Instant>,
}

/// A socket that has more than that to take is busy.
const BUSY: Duration = Duration::from_secs(1);
/// The ticks per ping interval. Fewer would save more wake-ups, but a longer burst of pings delays messages.
const PING_TICKS: u32 = 300;

impl Timers {
    pub(super) fn new(now: Instant, expires: Instant, tuning: &Tuning) -> Self {
        Self { next_ping: now + tuning.ping, last_pong: now, expires, stuck: None, busy: None }
    }

    /// Moves the pings to the start of their tick, so that one wake-up of the runtime serves many connections.
    pub(super) fn aligned(self, tuning: &Tuning) -> Self {
        Self { next_ping: tick_start(self.next_ping, tuning.ping / PING_TICKS), ..self }
    }

    pub(super) fn pong(&mut self, now: Instant) {
        self.last_pong = now;
    }

    /// A fresh token ends then.
    pub(super) fn extend(&mut self, expires: Instant) {
        self.expires = expires;
    }

    /// The socket took `written` bytes so far, and `clear` says whether that is all.
    pub(super) fn progress(&mut self, now: Instant, clear: bool, written: u64) {
        self.stuck = match self.stuck {
            _ if clear => None,
            Some((since, before)) if before == written => Some((since, before)),
            _ => Some((now, written)),
        };
        self.busy = if clear { None } else { self.busy.or(Some(now)) };
        if self.busy.is_some_and(|since| now >= since + BUSY) {
            self.last_pong = now;
        }
    }

    /// What is due by now.
    pub(super) fn due(&mut self, now: Instant, tuning: &Tuning) -> Due {
        if now >= self.expires {
            return Due::Close(Close::EXPIRED);
        }
        if self.stuck.is_some_and(|(since, _)| now >= since + tuning.stall) {
            return Due::Close(Close::STALLED);
        }
        if now >= self.last_pong + tuning.pong_timeout {
            return Due::Close(Close::NO_PONG);
        }
        if now >= self.next_ping {
            // A late ping does not shift the following ones out of their tick.
            while self.next_ping <= now {
                self.next_ping += tuning.ping;
            }
            return Due::Ping;
        }
        Due::Nothing
    }

    /// When [`Timers::due`] has something next.
    pub(super) fn deadline(&self, tuning: &Tuning) -> Instant {
        let next = self.next_ping.min(self.expires).min(self.last_pong + tuning.pong_timeout);
        self.stuck.map_or(next, |(since, _)| next.min(since + tuning.stall))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: Duration = Duration::from_secs(1);

    fn tuning() -> Tuning {
        Tuning::default()
    }

    #[test]
    fn pings_come_regularly_and_silence_ends_it() {
        let (now, tuning) = (Instant::now(), tuning());
        let mut timers = Timers::new(now, now + 1_000 * S, &tuning);
        assert_eq!(timers.deadline(&tuning), now + 30 * S);
        assert_eq!(timers.due(now + 29 * S, &tuning), Due::Nothing);
        assert_eq!(timers.due(now + 30 * S, &tuning), Due::Ping);
        timers.pong(now + 31 * S);
        assert_eq!(timers.due(now + 60 * S, &tuning), Due::Ping);
        assert_eq!(timers.due(now + 90 * S, &tuning), Due::Ping);
        assert_eq!(timers.deadline(&tuning), now + 106 * S);
        assert_eq!(timers.due(now + 105 * S, &tuning), Due::Nothing);
        assert_eq!(timers.due(now + 106 * S, &tuning), Due::Close(Close::NO_PONG));
    }

    #[test]
    fn the_pings_of_many_connections_stay_on_few_ticks() {
        let (now, tuning) = (Instant::now(), tuning());
        let second_ping = |ms| {
            let opened = now + Duration::from_millis(ms);
            let mut timers = Timers::new(opened, now + 1_000 * S, &tuning).aligned(&tuning);
            assert_eq!(timers.due(opened + 30 * S, &tuning), Due::Ping);
            timers.deadline(&tuning)
        };
        assert_eq!((0..=1_000).map(second_ping).collect::<std::collections::BTreeSet<_>>().len(), 11);
    }

    #[test]
    fn slowness_is_fine_and_a_standstill_is_not() {
        let (now, tuning) = (Instant::now(), tuning());
        let mut timers = Timers::new(now, now + 1_000 * S, &tuning);
        timers.progress(now, false, 5);
        timers.progress(now + 20 * S, false, 6);
        timers.progress(now + 40 * S, false, 6);
        timers.due(now + 30 * S, &tuning);
        assert_eq!(timers.due(now + 49 * S, &tuning), Due::Nothing);
        assert_eq!(timers.deadline(&tuning), now + 50 * S);
        assert_eq!(timers.due(now + 50 * S, &tuning), Due::Close(Close::STALLED));
        timers.progress(now + 50 * S, true, 6);
        assert_eq!(timers.due(now + 50 * S, &tuning), Due::Nothing);
    }

    #[test]
    fn who_works_off_a_backlog_need_not_answer_pings() {
        let (now, tuning) = (Instant::now(), tuning());
        let mut timers = Timers::new(now, now + 1_000 * S, &tuning);
        for second in 0..200 {
            timers.progress(now + second * S, false, u64::from(second));
            assert!(!matches!(timers.due(now + second * S, &tuning), Due::Close(_)), "{second}");
        }
        timers.progress(now + 200 * S, true, 200);
        assert!(!matches!(timers.due(now + 273 * S, &tuning), Due::Close(_)));
        assert_eq!(timers.due(now + 274 * S, &tuning), Due::Close(Close::NO_PONG));
    }

    #[test]
    fn the_token_s_end_is_the_connection_s() {
        let (now, tuning) = (Instant::now(), tuning());
        let mut timers = Timers::new(now, now + 7 * S, &tuning);
        assert_eq!(timers.deadline(&tuning), now + 7 * S);
        assert_eq!(timers.due(now + 7 * S, &tuning), Due::Close(Close::EXPIRED));
        timers.extend(now + 9 * S);
        assert_eq!((timers.due(now + 7 * S, &tuning), timers.deadline(&tuning)), (Due::Nothing, now + 9 * S));
    }
}
