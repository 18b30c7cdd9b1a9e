//! Invariant of ordinary restarts: only a mistake causes a `reload` frame.
//!
//! Owns: this check.
//! Must not know: whether a reload after a mistake was necessary.

use crate::history::rollback::Received;
use crate::history::{Record, Tick};

/// The invariant's name.
pub const PROMISE: &str = "a device that presents its history is not told to reload after an ordinary restart";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let record = &record.rollbacks;
    // Every device has caught up at a checkpoint, so earlier mistakes explain no later reload.
    let follows_mistake = |at: Tick| {
        let checkpoint = record.checkpoints.iter().map(|checkpoint| checkpoint.at).rfind(|checked| *checked < at);
        record.mistakes.iter().any(|mistake| (checkpoint.unwrap_or_default()..=at).contains(&mistake.at))
    };
    let mut broken = Vec::new();
    for (device, received) in &record.devices {
        let needless = received.iter().filter(|(at, received)| *received == Received::Reload && !follows_mistake(*at));
        broken.extend(needless.map(|(at, _)| format!("{device} was told to reload at {:.1} s", at.seconds())));
    }
    broken
}
