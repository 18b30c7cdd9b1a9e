//! Observations of a phone that connects several times between two messages.
//!
//! Owns: the observations.
//! Must not know: which faults are injected.

use super::Tick;

/// One connection of the phone, and the thread list that it requested afterward.
#[derive(Debug, Clone)]
pub struct Wake {
    /// When it began.
    pub at: Tick,
    /// The number of messages that had been acknowledged to their sender by then.
    pub sent: usize,
    /// The numbers of those that the phone had never received when `caught_up` arrived. `None` if that frame did not arrive.
    pub missed: Option<Vec<u64>>,
    /// The sum of the threads' unread counts. `None` if the request failed.
    pub unread: Option<u32>,
}
