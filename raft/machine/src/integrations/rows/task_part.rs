//! Row of one part of a task's input or output.
//!
//! Layout: `c9 | slot BE16 | user NUL | task 16 | 0 for input, 1 for output | index BE64`.
//! Owns: the key and the value.
//! Must not know: what a part contains.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use bytes::Bytes;
use messenger_proto::export::TaskId;
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskPartKey {
    /// The user who created the task.
    pub user: UserId,
    /// The task.
    pub id: TaskId,
    /// Whether the part belongs to the output rather than the input.
    pub is_output: bool,
    /// The position of the part, from 0.
    pub index: u32,
}

impl Key for TaskPartKey {
    const TAG: u8 = 0xc9;
    type Row = TaskPartRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).task(self.id).byte(self.is_output.into()).number(self.index.into());
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        let (user, id) = (key.slotted_user()?, key.task()?);
        let is_output = key.byte().filter(|byte| *byte <= 1)? == 1;
        Some(Self { user, id, is_output, index: key.number()?.try_into().ok()? })
    }
}

messenger_proto::wire_struct! {
    /// The part.
    pub struct TaskPartRow { 1 => content: Bytes }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = TaskPartKey> {
        (user(), 0..3_u128, any::<bool>(), any::<u32>()).prop_map(|(user, id, is_output, index)| TaskPartKey {
            user,
            id: TaskId(id),
            is_output,
            index,
        })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(content: Vec<u8>) {
            row_round_trips(&TaskPartRow { content: content.into() });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = TaskPartKey { user: UserId::new("alice").unwrap(), id: TaskId(7), is_output: true, index: 2 };
        let parts: [&[u8]; 5] = [&[0xc9, 0x16, 0xb0], b"alice\0", &7_u128.to_be_bytes(), &[1], &2_u64.to_be_bytes()];
        assert_eq!(key.encode(), parts.concat());
    }
}
