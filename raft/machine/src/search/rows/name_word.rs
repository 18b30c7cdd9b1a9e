//! Row of a word of a user's names, for search by prefix.
//!
//! Layout: `79 | word NUL | user NUL`.
//! Owns: the words of a shard's users in order, whichever slot a user has.
//! Must not know: how words are folded; who may find whom.
//! Invariants: the tag and the layout never change; the value only gains fields; the user's profile names the word.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::ids::UserId;
use messenger_proto::profile::NameWord;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct NameWordKey {
    /// The word.
    pub word: NameWord,
    /// Whose name has it.
    pub user: UserId,
}

impl Key for NameWordKey {
    const TAG: u8 = 0x79;
    type Row = Nothing;

    fn write(&self, key: &mut KeyWriter) {
        key.name_word(&self.word).user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { word: key.name_word()?, user: key.user()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{name_word, user};
    use crate::engine::rows::testing::keys_keep_order;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = NameWordKey> {
        (name_word(), user()).prop_map(|(word, user)| NameWordKey { word, user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |_| 0);
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = NameWordKey { word: NameWord::new("ann").unwrap(), user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), b"\x79ann\0alice\0");
    }
}
