//! Row of a bot's slash commands.
//!
//! Layout: `c1 | slot BE16 | user NUL`.
//! Owns: the list of the commands that a user has registered.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields. Since version 8.

use crate::engine::rows::key::{Key, KeyReader, KeyWriter};
use messenger_proto::bot_commands::BotCommand;
use messenger_proto::ids::UserId;

/// The key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct BotCommandsKey {
    /// The bot.
    pub user: UserId,
}

impl Key for BotCommandsKey {
    const TAG: u8 = 0xc1;
    type Row = BotCommandsRow;

    fn write(&self, key: &mut KeyWriter) {
        key.slotted_user(&self.user);
    }

    fn read(key: &mut KeyReader<'_>) -> Option<Self> {
        Some(Self { user: key.slotted_user()? })
    }
}

messenger_proto::wire_struct! {
    /// The commands, in the order of their registration.
    pub struct BotCommandsRow { 1 => commands: Vec<BotCommand> }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::tests::user;
    use crate::engine::rows::testing::keys_keep_order;
    use messenger_proto::slot::Slot;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn keys_round_trip_in_order(a in user(), b in user()) {
            let [a, b] = [a, b].map(|user| BotCommandsKey { user });
            keys_keep_order(&a, &b, |key| Slot::of_user(&key.user).get());
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = BotCommandsKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0xc1, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
