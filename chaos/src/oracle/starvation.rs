//! Invariant of delivery: a node does not keep a device to which it cannot deliver.
//!
//! Owns: this check and its limit.
//! Must not know: which faults were injected.
//! Invariants: a beat counts only if most devices received a message, because a shard that is down is no reason to move.

use crate::history::Record;
use crate::history::starvation::{Beat, Witness};

/// The invariant's name.
pub const PROMISE: &str = "a device that misses what other nodes deliver is disconnected within 15 seconds";
/// The most beats that an open connection may miss.
pub const MISSED_MAX: usize = 15;

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let all = &record.witnesses;
    let was_delivered = |beat: usize| {
        2 * all.iter().filter(|witness| witness.beats.get(beat) == Some(&Beat::Received)).count() > all.len()
    };
    let violation = |Witness { node, beats }: &Witness| {
        let mut missed = 0;
        let last = beats.iter().enumerate().position(|(number, beat)| {
            missed = if *beat == Beat::Silent { missed + usize::from(was_delivered(number)) } else { 0 };
            missed > MISSED_MAX
        })?;
        Some(format!("the device on node {node} was still connected at beat {last}, after {missed} s without messages"))
    };
    all.iter().filter_map(violation).collect()
}
