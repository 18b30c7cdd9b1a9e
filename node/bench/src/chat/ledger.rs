//! The messages of the chat benchmark that are in flight, and the figures of the current measurement.
//!
//! Owns: matching responses and arrivals to sends, and deciding which of them a measurement counts.
//! Must not know: a system's protocol, or the clock: callers pass the time.
//! Invariants: a message arrives at most once per receiver. A rate counts the arrivals within the window. A latency counts every
//! message that was due within it, however late it arrives.

use super::workload::Workload;
use super::{ChatReport, DELIVERY_P95_MS, SEND_P95_MS};
use crate::report::Recorder;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::ops::Range;
use tokio::time::Instant;

struct InFlight {
    thread: usize,
    due: Instant,
    /// One bit for each receiver that the message has yet to reach.
    awaited: u64,
}

#[derive(Default)]
struct Tally {
    window: Option<Range<Instant>>,
    in_flight: HashMap<u64, InFlight>,
    sends: Recorder,
    deliveries: Recorder,
    delivered: u64,
    arrivals: u64,
    unsent: u64,
}

impl Tally {
    fn covers(&self, time: Instant) -> bool {
        self.window.as_ref().is_some_and(|window| window.contains(&time))
    }
}

/// Shared by the senders and receivers of a run.
pub(super) struct Ledger {
    pub(super) workload: Workload,
    numbers: Cell<u64>,
    tally: RefCell<Tally>,
}

impl Ledger {
    pub(super) fn new(workload: Workload) -> Self {
        Self { workload, numbers: Cell::new(0), tally: RefCell::default() }
    }

    /// Starts a measurement.
    pub(super) fn open(&self, window: Range<Instant>) {
        self.tally.borrow_mut().window = Some(window);
    }

    /// Registers a message before it is sent, and returns its number.
    pub(super) fn sending(&self, thread: usize, due: Instant) -> u64 {
        let number = self.numbers.replace(self.numbers.get() + 1);
        let awaited = (1_u64 << self.workload.receivers(thread).len()) - 1;
        self.tally.borrow_mut().in_flight.insert(number, InFlight { thread, due, awaited });
        number
    }

    pub(super) fn accepted(&self, due: Instant, now: Instant) {
        let mut tally = self.tally.borrow_mut();
        if tally.covers(due) {
            tally.sends.success(now.saturating_duration_since(due));
        }
    }

    /// Records that a message will not be retried.
    pub(super) fn abandoned(&self, number: u64) {
        self.tally.borrow_mut().in_flight.remove(&number);
        self.skipped(1);
    }

    /// Records scheduled messages that were not sent.
    pub(super) fn skipped(&self, count: u64) {
        self.tally.borrow_mut().unsent += count;
    }

    pub(super) fn error(&self, code: &str) {
        self.tally.borrow_mut().sends.error(code);
    }

    pub(super) fn arrived(&self, number: u64, receiver: usize, now: Instant) {
        let mut tally = self.tally.borrow_mut();
        let Some(message) = tally.in_flight.get_mut(&number) else { return };
        let position = self.workload.receivers(message.thread).position(|member| member == receiver);
        let Some(bit) = position.map(|position| 1_u64 << position).filter(|bit| message.awaited & bit != 0) else {
            return;
        };
        message.awaited &= !bit;
        let (due, is_last) = (message.due, message.awaited == 0);
        if is_last {
            tally.in_flight.remove(&number);
        }
        if tally.covers(due) {
            tally.deliveries.success(now.saturating_duration_since(due));
        }
        if tally.covers(now) {
            tally.arrivals += 1;
            tally.delivered += u64::from(is_last);
        }
    }

    pub(super) fn is_drained(&self) -> bool {
        self.tally.borrow().in_flight.is_empty()
    }

    /// Ends the measurement. Messages that are still in flight are missing.
    pub(super) fn close(&self) -> ChatReport {
        let tally = self.tally.take();
        let seconds = tally.window.map_or(0.0, |window| (window.end - window.start).as_secs_f64());
        let per_second = |count: u64| (count as f64 / seconds.max(f64::EPSILON) * 10.0).round() / 10.0;
        let (send, delivery) = (tally.sends.latencies(), tally.deliveries.latencies());
        let is_complete = tally.unsent == 0 && tally.in_flight.is_empty() && tally.sends.acked() > 0;
        ChatReport {
            seconds,
            delivered_per_s: per_second(tally.delivered),
            arrivals_per_s: per_second(tally.arrivals),
            send,
            delivery,
            unsent: tally.unsent,
            missing: tally.in_flight.len() as u64,
            errors: tally.sends.errors().clone(),
            within_limits: is_complete && send.p95_ms <= SEND_P95_MS && delivery.p95_ms <= DELIVERY_P95_MS,
            ..ChatReport::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    /// Thread 4 is a group with the receivers 0 and 1. The window is one second long.
    fn ledger() -> (Ledger, impl Fn(u64) -> Instant) {
        let ledger = Ledger::new(Workload { pairs: 4, groups: 1, group_size: 3, group_percent: 10, payload: 16 });
        let origin = Instant::now();
        let at = move |ms| origin + Duration::from_millis(ms);
        ledger.open(at(1_000)..at(2_000));
        (ledger, at)
    }

    #[test]
    fn a_group_message_is_delivered_when_every_receiver_has_it() {
        for (receivers, delivered, missing) in [([0, 0, 2], "0", 1), ([1, 0, 0], "1", 0)] {
            let (ledger, at) = ledger();
            let number = ledger.sending(4, at(1_100));
            ledger.accepted(at(1_100), at(1_110));
            for receiver in receivers {
                ledger.arrived(number, receiver, at(1_120));
            }
            let report = ledger.close();
            assert_eq!((report.delivered_per_s.to_string().as_str(), report.missing), (delivered, missing));
            assert_eq!(report.within_limits, missing == 0);
        }
    }

    #[test]
    fn a_late_arrival_counts_against_the_latency_and_not_for_the_rate() {
        let (ledger, at) = ledger();
        let number = ledger.sending(2, at(1_900));
        ledger.accepted(at(1_900), at(1_910));
        ledger.arrived(number, 2, at(2_400));
        let report = ledger.close();
        assert!(report.delivery.p95_ms > 499.0 && report.delivered_per_s < 0.1 && !report.within_limits, "{report:?}");
    }
}
