//! Row of a name that one account alone can have.
//!
//! Layout: `70 | slot BE16 | name 16`.
//! Owns: who holds the name, and since when.
//! Must not know: when the row is written or read, or whether its holder lists the name.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::accounts::{NameHolder, NameId};

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct LoginNameKey {
    /// The name.
    pub name: NameId,
}

impl Key for LoginNameKey {
    const TAG: u8 = 0x70;
    type Row = NameHolder;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_name_id(self.name);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { name: key.slotted_name_id()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::ids::{Millis, UserId};
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = LoginNameKey> {
        any::<[u8; 16]>().prop_map(|name| LoginNameKey { name: NameId(name) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| Slot::of(&key.name.0).get());
        }

        #[test]
        fn rows_round_trip(since: u64) {
            row_round_trips(&NameHolder { user: UserId::new("alice").unwrap(), since: Millis(since) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        assert_eq!(LoginNameKey { name: NameId([7; 16]) }.encode(), [&[0x70, 0x0a, 0x73][..], &[7; 16]].concat());
    }
}
