//! Row of the envelopes that an earlier version of a message had for one user's devices.
//!
//! Layout: `2d | thread | seq BE64 | number BE64 | user NUL`.
//! Owns: the key. The value is the row that the version had in [`super::envelopes`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use super::envelopes::EnvelopesRow;
use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use crate::engine::rows::of_message::OfMessage;
use crate::messages::rows::message_version::MessageVersionKey;
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionEnvelopesKey {
    /// The version.
    pub version: MessageVersionKey,
    /// The user whose devices the envelopes are for.
    pub user: UserId,
}

impl Key for VersionEnvelopesKey {
    const TAG: u8 = 0x2d;
    type Row = EnvelopesRow;

    fn write(&self, key: &mut KeyWriter) {
        self.version.write(key);
        key.user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { version: MessageVersionKey::read(key)?, user: key.user()? })
    }
}

impl OfMessage for VersionEnvelopesKey {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::{seq, thread, user};
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::ids::{Seq, ThreadId};
    use proptest::prelude::*;

    fn key() -> impl Strategy<Value = VersionEnvelopesKey> {
        let version =
            (thread(), seq(), 0..3u32).prop_map(|(thread, seq, number)| MessageVersionKey { thread, seq, number });
        (version, user()).prop_map(|(version, user)| VersionEnvelopesKey { version, user })
    }

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in key(), b in key()) {
            keys_keep_order(&a, &b, |key| messenger_proto::slot::Slot::of_thread(key.version.thread).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let version = MessageVersionKey { thread: ThreadId([7; 16]), seq: Seq(5), number: 9 };
        let key = VersionEnvelopesKey { version, user: UserId::new("u").unwrap() };
        let bytes: [&[u8]; 5] = [&[0x2d, 0x0a, 0x73], &[7; 16], &5u64.to_be_bytes(), &9u64.to_be_bytes(), b"u\0"];
        assert_eq!(key.encode(), bytes.concat());
    }
}
