//! Row of a custom emoji, without its image.
//!
//! Layout: `e9 | slot BE16 | registry 16 | name NUL`.
//! Owns: the row's key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::custom_emoji::{CustomEmoji, EMOJI_REGISTRY};
use messenger_proto::private_data::DataName;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CustomEmojiKey {
    /// The name of the emoji.
    pub name: DataName,
}

impl Key for CustomEmojiKey {
    const TAG: u8 = 0xe9;
    type Row = CustomEmoji;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_name_id(EMOJI_REGISTRY).data_name(&self.name);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        key.slotted_name_id().filter(|registry| *registry == EMOJI_REGISTRY)?;
        Some(Self { name: key.data_name()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key(name: &str) -> CustomEmojiKey {
        CustomEmojiKey { name: DataName::new(name).unwrap() }
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in "[a-c_-]{2,4}", b in "[a-c_-]{2,4}") {
            keys_keep_order(&key(&a), &key(&b), |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let bytes = key("ok").encode();
        assert_eq!((bytes[0], &bytes[3..]), (0xe9, b"custom emoji\0\0\0\0ok\0".as_slice()));
    }
}
