//! Row of the cluster's limits on edits, deletions and pins.
//!
//! Layout: `f4 | slot BE16`, with the slot of the cluster's registries.
//! Owns: the limits.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::thread_limits::Limits;
use messenger_proto::webhook::registry_slot;

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClusterLimitsKey;

impl Key for ClusterLimitsKey {
    const TAG: u8 = 0xf4;
    type Row = Limits;

    fn write(&self, key: &mut KeyWriter) {
        key.slot(registry_slot());
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        key.slot(registry_slot()).map(|()| Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;

    #[test]
    fn the_key_is_the_tag_and_the_slot() {
        keys_keep_order(&ClusterLimitsKey, &ClusterLimitsKey, |_| registry_slot().get());
        let [high, low] = registry_slot().get().to_be_bytes();
        assert_eq!(ClusterLimitsKey.encode(), [0xf4, high, low]);
    }
}
