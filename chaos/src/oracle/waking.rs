//! Invariant of resuming: a thread that has changed is never treated as unchanged.
//!
//! Owns: this check.
//! Must not know: which faults were injected.

use crate::history::Record;
use crate::history::waking::Wake;
use messenger_proto::limits::UNREAD_MAX;

/// The invariant's name.
pub const PROMISE: &str = "caught_up and the thread list include every message that was acknowledged before";

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let violation = |Wake { at, sent, missed, unread }: &Wake| {
        let at = at.seconds();
        if let Some(missed) = missed.as_ref().filter(|missed| !missed.is_empty()) {
            return Some(format!("the connection at {at:.1} s caught up without the messages {missed:?}"));
        }
        let unread = unread.filter(|unread| *unread < UNREAD_MAX && (*unread as usize) < *sent)?;
        Some(format!("the list at {at:.1} s counted {unread} of {sent} unread messages"))
    };
    record.wakes.iter().filter_map(violation).collect()
}
