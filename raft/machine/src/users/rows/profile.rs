//! Row of a user's profile.
//!
//! Layout: `78 | slot BE16 | user NUL`.
//! Owns: what the user says of itself.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::UserId;
use messenger_proto::profile::Profile;

row_key! {
    pub struct ProfileKey[0x78, slot(user)] => Profile { user: UserId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;
    use crate::engine::rows::key::tests::name_word;
    use crate::engine::rows::testing::row_round_trips;
    use messenger_proto::ids::Millis;
    use messenger_proto::profile::Name;
    use proptest::prelude::*;

    fn name() -> impl Strategy<Value = Option<Name>> {
        let words = proptest::collection::vec(name_word(), 0..3);
        proptest::option::of((".{0,4}", words).prop_map(|(text, words)| Name { text, parts: words.clone(), words }))
    }

    proptest! {
        #[test]
        fn rows_round_trip(names in (name(), name(), name(), name()), picture: Option<String>, status: Option<String>, at: u64) {
            let (username, display_name, first_name, last_name) = names;
            let (status_message, updated_at) = (status, Millis(at));
            let deleted = at % 2 == 0;
            row_round_trips(&Profile {
                role: None, locked: Vec::new(),
                username, display_name, first_name, last_name, picture, status_message, updated_at, deleted, metadata: None,
                is_guest: deleted, is_service: deleted,
                is_bot: deleted, deactivated_at: deleted.then_some(updated_at), status_emoji: None, status_expires_at: Some(updated_at),
            });
        }
    }

    #[test]
    fn the_layout_is_pinned() {
        let key = ProfileKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x78, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
