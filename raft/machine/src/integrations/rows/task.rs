//! Row of a background task.
//!
//! Layout: `c8 | slot BE16 | user NUL | task 16`.
//! Owns: the key. The value is a [`Task`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::export::TaskId;
use messenger_proto::ids::UserId;
use messenger_proto::task::Task;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskKey {
    /// The user who created the task.
    pub user: UserId,
    /// The task.
    pub id: TaskId,
}

impl Key for TaskKey {
    const TAG: u8 = 0xc8;
    type Row = Task;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user).task(self.id);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()?, id: key.task()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::{keys_keep_order, row_round_trips};
    use messenger_proto::task::{Progress, TaskKind};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = TaskKey> {
        (user(), any::<u128>()).prop_map(|(user, id)| TaskKey { user, id: TaskId(id) })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_user(&key.user).get());
        }

        #[test]
        fn rows_round_trip(id: u128, done: u64, total: Option<u64>, checkpoint: Vec<u8>, result: String) {
            let (progress, checkpoint) = (Progress { done, total }, checkpoint.into());
            row_round_trips(&Task { progress, checkpoint, result, ..Task::new(TaskId(id), TaskKind::Import) });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = TaskKey { user: UserId::new("alice").unwrap(), id: TaskId(7) };
        assert_eq!(key.encode(), [&[0xc8, 0x16, 0xb0], b"alice\0".as_slice(), &7_u128.to_be_bytes()].concat());
    }
}
