//! Row of the Home tab that an app has published for a user.
//!
//! Layout: `c7 | slot BE16 | user NUL | bot NUL`.
//! Owns: the key.
//! Must not know: the structure of a view.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::app_home::AppHome;
use messenger_proto::ids::UserId;

row_key! {
    pub struct AppHomeKey[0xc7, slot(user)] => AppHome { user: UserId, bot: UserId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = AppHomeKey { user: UserId::new("alice").unwrap(), bot: UserId::new("ci").unwrap() };
        assert_eq!(key.encode(), [&[0xc7, 0x16, 0xb0], b"alice\0ci\0".as_slice()].concat());
    }
}
