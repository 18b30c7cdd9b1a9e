//! Observations of devices that stay on their nodes while a message is sent every second.
//!
//! Owns: the observations.
//! Must not know: which faults are injected.

/// What a device observed during one beat, which lasts at least a second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Beat {
    /// It received a message.
    Received,
    /// Its connection stayed open and its node was live, but no message arrived.
    Silent,
    /// Its connection was closed or its node did not respond, so it had a reason to move.
    Released,
}

/// One device. All devices have the same beats.
#[derive(Debug, Clone)]
pub struct Witness {
    /// Its node.
    pub node: u16,
    /// Its observations, in order.
    pub beats: Vec<Beat>,
}
