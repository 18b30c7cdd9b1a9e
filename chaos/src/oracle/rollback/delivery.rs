//! Invariant of delivery after a mistake: a device has the cluster's messages and no others, unless it was told to reload.
//!
//! Owns: this check.
//! Must not know: which messages the cluster must have.
//! Invariants: a reload excuses only the messages that were sent or received before it.

use crate::history::rollback::{Checkpoint, Received, Rollbacks};
use crate::history::{Record, Tick};
use std::collections::BTreeSet;

/// The invariant's name.
pub const PROMISE: &str = "a device is told to reload, or receives every message and holds none that the cluster lost";

/// The first violation of each device.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let record = &record.rollbacks;
    let first_violation = |(device, received): (&String, &Vec<_>)| {
        record.checkpoints.iter().find_map(|checkpoint| {
            let (at, found) = (checkpoint.at.seconds(), differences(record, checkpoint, received));
            (!found.is_empty()).then(|| format!("at {at:.1} s, {device} {}", found.join(", and ")))
        })
    };
    record.devices.iter().filter_map(first_violation).collect()
}

fn differences(record: &Rollbacks, checkpoint: &Checkpoint, received: &[(Tick, Received)]) -> Vec<String> {
    let (mut ever, mut since_reload, mut reloaded) = (BTreeSet::new(), BTreeSet::new(), Tick::default());
    for (at, received) in received.iter().take_while(|(at, _)| *at <= checkpoint.at) {
        if let Received::Message(message) = received {
            ever.insert(&message.id);
            since_reload.insert(&message.id);
        } else {
            since_reload.clear();
            reloaded = *at;
        }
    }
    let is_stored = |id: &String| checkpoint.stored.values().any(|stored| stored.contains(id));
    let due = record.covered_by(checkpoint).filter(|sent| sent.during.from >= reloaded).map(|sent| &sent.message.id);
    let missed: Vec<&String> = due.filter(|id| is_stored(id) && !ever.contains(id)).collect();
    let lost: Vec<&String> = since_reload.into_iter().filter(|id| !is_stored(id)).collect();
    let describe = |(ids, verb, noun): (Vec<&String>, &str, &str)| {
        Some(format!("{verb} {} {noun}, such as {}", ids.len(), ids.first()?))
    };
    [(missed, "has missed", "messages"), (lost, "holds", "lost messages")].into_iter().filter_map(describe).collect()
}
