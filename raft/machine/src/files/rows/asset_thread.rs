//! Row of a thread in which messages name an asset, or which shows it, at the asset's shard.
//!
//! Layout: `a1 | slot BE16 | id BE128 | thread`.
//! Owns: since when that is so.
//! Must not know: when the row is written or read, or which messages they are.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{Millis, ThreadId};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AssetThreadKey {
    /// The asset.
    pub asset: AssetId,
    /// The thread.
    pub thread: ThreadId,
}

impl Key for AssetThreadKey {
    const TAG: u8 = 0xa1;
    type Row = AssetThreadRow;

    fn write(&self, key: &mut KeyWriter) {
        key.asset(self.asset).bare_thread(self.thread);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { asset: key.asset()?, thread: key.bare_thread()? })
    }
}

messenger_proto::wire_struct! {
    /// When a message was last about to name it.
    pub struct AssetThreadRow { 1 => since: Millis }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a: (u128, [u8; 16]), b: (u128, [u8; 16])) {
            let key = |(id, thread)| AssetThreadKey { asset: AssetId(id), thread: ThreadId(thread) };
            keys_keep_order(&key(a), &key(b), |key| key.asset.slot().get());
        }

        #[test]
        fn rows_round_trip(since: u64) {
            row_round_trips(&AssetThreadRow { since: Millis(since) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let asset = AssetId(0x0123_4567_89ab_cdef_0123_4567_89ab_cdef);
        let slot = asset.slot().get().to_be_bytes();
        let bytes: [&[u8]; 4] = [&[0xa1], &slot, &asset.0.to_be_bytes(), &[7; 16]];
        assert_eq!(AssetThreadKey { asset, thread: ThreadId([7; 16]) }.encode(), bytes.concat());
    }
}
