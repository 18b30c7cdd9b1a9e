//! Send counts and latencies of this node.
//!
//! Owns: counts of carried-out sends since the node's start, by how long they took; the busiest threads.
//! Must not know: who sends, what is said.
//! Invariants: pure counting of records, in bounded memory.

use super::busiest::Busiest;
use super::record::Record;
use hdrhistogram::Histogram;
use messenger_proto::ids::Millis;
use messenger_proto::node_stats::{BusyThread, Took};
use std::time::Duration;

/// Longer ones count as this: no request takes so long.
const LONGEST_US: u64 = 120_000_000;
/// Busy threads that are told of.
const TOLD: usize = 32;

/// The counts of a node.
#[derive(Debug)]
pub struct Sends {
    /// In microseconds, to two digits.
    took: Histogram<u64>,
    busiest: Busiest,
}

impl Default for Sends {
    fn default() -> Self {
        let took = Histogram::new_with_bounds(1, LONGEST_US, 2);
        Self { took: took.expect("the bounds are ones that a histogram can have"), busiest: Busiest::default() }
    }
}

impl Sends {
    /// Counts a record, if it is one of a message that was taken.
    pub fn note(&mut self, record: &Record) {
        if !record.ending.took_message() {
            return;
        }
        self.took.saturating_record(micros(record.took));
        if let Some(thread) = record.target.thread {
            self.busiest.note(thread, record.at);
        }
    }

    /// How many took how long.
    #[must_use]
    pub fn took(&self) -> Vec<Took> {
        let all = self.took.iter_recorded();
        all.map(|step| Took { us: step.value_iterated_to(), count: step.count_at_value() }).collect()
    }

    /// Threads in which the most is said by now.
    pub fn threads(&mut self, now: Millis) -> Vec<BusyThread> {
        let top = self.busiest.top(TOLD, now).into_iter();
        top.map(|(thread, hourly)| BusyThread { thread, hourly }).collect()
    }
}

fn micros(took: Duration) -> u64 {
    u64::try_from(took.as_micros()).unwrap_or(LONGEST_US).max(1)
}

#[cfg(test)]
mod tests {
    use super::super::record::{Ending, tests::record};
    use super::*;
    use messenger_proto::ids::ThreadId;

    #[test]
    fn messages_that_were_taken_are_counted_by_how_long_it_took() {
        let mut sends = Sends::default();
        let sent = |ms| {
            let mut record = record("ann");
            record.ending = Ending { recipients: Some(1), ..Ending::done(202) };
            (record.took, record.target.thread) = (Duration::from_millis(ms), Some(ThreadId([1; 16])));
            record
        };
        for ms in [3, 3, 40, 999_999_999] {
            sends.note(&sent(ms));
        }
        let mut again = sent(5);
        again.ending.replayed = true;
        sends.note(&again);
        sends.note(&record("ann"));
        let took = sends.took();
        assert_eq!(took.iter().map(|step| step.count).collect::<Vec<_>>(), [2, 1, 1]);
        assert!(took[0].us.abs_diff(3_000) < 60 && took[1].us.abs_diff(40_000) < 800 && took[2].us >= LONGEST_US);
        let threads = sends.threads(record("ann").at);
        assert_eq!((threads.len(), threads[0].thread), (1, ThreadId([1; 16])));
    }
}
