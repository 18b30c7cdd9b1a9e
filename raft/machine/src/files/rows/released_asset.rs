//! Row of an asset that messages of a thread named, and none does any more.
//!
//! Layout: `a4 | slot BE16 | thread | id BE128`.
//! Owns: that the asset is yet to be told.
//! Must not know: when the row is written or read, or where the asset lies.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{Millis, ThreadId};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReleasedAssetKey {
    /// The thread.
    pub thread: ThreadId,
    /// The asset.
    pub asset: AssetId,
}

impl Key for ReleasedAssetKey {
    const TAG: u8 = 0xa4;
    type Row = ReleasedAssetRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).bare_asset(self.asset);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, asset: key.bare_asset()? })
    }
}

messenger_proto::wire_struct! {
    /// Since when.
    pub struct ReleasedAssetRow { 1 => at: Millis }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a: ([u8; 16], u128), b: ([u8; 16], u128)) {
            let key = |(thread, id)| ReleasedAssetKey { thread: ThreadId(thread), asset: AssetId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
        }

        #[test]
        fn rows_round_trip(at: u64) {
            row_round_trips(&ReleasedAssetRow { at: Millis(at) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ReleasedAssetKey { thread: ThreadId([7; 16]), asset: AssetId(5) };
        let bytes: [&[u8]; 4] = [&[0xa4], &[0x0a, 0x73], &[7; 16], &5u128.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
