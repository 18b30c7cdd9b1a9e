//! Invariant of presence: after faults end, every connected device displays the true status of its contacts.
//!
//! Owns: this check, and the time that presence has to converge.
//! Must not know: which faults were injected.

use crate::history::Record;
use std::time::Duration;

/// The invariant's name.
pub const PROMISE: &str = "after faults end, every device displays the true presence of its contacts";
/// A dead node's leases expire after 15 s, its users have 10 s to reconnect, and updates are 2 s apart.
pub const CONVERGES_WITHIN: Duration = Duration::from_secs(40);

/// The violations.
#[must_use]
pub fn check(record: &Record) -> Vec<String> {
    let describe = |((viewer, contact), is_online): (&(String, String), &bool)| {
        let (shown, truth) = if *is_online { ("online", "offline") } else { ("offline", "online") };
        format!("{viewer} displays {contact} as {shown}, but that user is {truth}")
    };
    record.presence.wrong.iter().map(describe).collect()
}
