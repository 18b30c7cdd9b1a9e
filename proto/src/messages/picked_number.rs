//! The `client_seq` that the server picks for a send that has none.
//!
//! Owns: the range of those numbers, and how one is derived.
//! Must not know: how a command id is derived from an idempotency key.
//! Invariants: the derivation never changes, so a retry has the same number on a node of any release.

use crate::ids::{ClientSeq, CommandId};

/// The lowest number that the server picks. Clients that count from 1 never reach it.
const PICKED_MIN: u64 = 1 << 52;

impl ClientSeq {
    /// The number for the send with this command id.
    #[must_use]
    pub fn picked(command: CommandId) -> Self {
        Self(PICKED_MIN + u128::from_be_bytes(command.0) as u64 % PICKED_MIN)
    }

    /// Whether the number is in the server's range, and so does not indicate the order of a device's sends.
    #[must_use]
    pub fn is_picked(self) -> bool {
        self.0 >= PICKED_MIN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_derivation_is_pinned() {
        let picked = |id: u128| ClientSeq::picked(CommandId(id.to_be_bytes()));
        assert_eq!([0, 7, u128::MAX].map(picked), [1 << 52, (1 << 52) + 7, ClientSeq::MAX].map(ClientSeq));
        assert!(picked(0).is_picked() && !ClientSeq((1 << 52) - 1).is_picked());
    }
}
