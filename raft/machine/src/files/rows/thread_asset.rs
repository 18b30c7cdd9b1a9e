//! Row of an asset that messages of a thread name, or that is its picture, at the thread's shard.
//!
//! Layout: `a2 | slot BE16 | thread | id BE128`.
//! Owns: how many messages do, and whether it is the picture.
//! Must not know: when the row is written or read, or where the asset lies.
//! Invariants: the tag and the layout never change; the value only gains fields; a row exists only while the thread needs the asset.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{Seq, ThreadId};

/// The key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadAssetKey {
    /// The thread.
    pub thread: ThreadId,
    /// The asset.
    pub asset: AssetId,
}

impl Key for ThreadAssetKey {
    const TAG: u8 = 0xa2;
    type Row = ThreadAssetRow;

    fn write(&self, key: &mut KeyWriter) {
        key.thread(self.thread).bare_asset(self.asset);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { thread: key.thread()?, asset: key.bare_asset()? })
    }
}

messenger_proto::wire_struct! {
    /// What the thread needs it for.
    #[derive(Default)]
    pub struct ThreadAssetRow {
        /// Messages that name it.
        1 => messages: u32,
        /// The last one that was sent.
        2 => last: Seq,
        /// It is the thread's picture.
        3 => is_picture: bool,
        /// The number of [preserved versions](crate::moderation::rows::preserved_version) that reference it. Since version 9.
        60 => preserved: u32,
    }
}

impl ThreadAssetRow {
    /// Whether the thread needs it.
    #[must_use]
    pub fn is_needed(&self) -> bool {
        self.is_visible() || self.preserved > 0
    }

    /// Whether members can see a reference to it.
    #[must_use]
    pub fn is_visible(&self) -> bool {
        self.messages > 0 || self.is_picture
    }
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
            let key = |(thread, id)| ThreadAssetKey { thread: ThreadId(thread), asset: AssetId(id) };
            keys_keep_order(&key(a), &key(b), |key| Slot::of_thread(key.thread).get());
        }

        #[test]
        fn rows_round_trip(messages: u32, last: u64, is_picture: bool, preserved: u32) {
            row_round_trips(&ThreadAssetRow { messages, last: Seq(last), is_picture, preserved });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ThreadAssetKey { thread: ThreadId([7; 16]), asset: AssetId(5) };
        let bytes: [&[u8]; 4] = [&[0xa2], &[0x0a, 0x73], &[7; 16], &5u128.to_be_bytes()];
        assert_eq!(key.encode(), bytes.concat());
    }
}
