//! Row of the name that an app has given to a view.
//!
//! Layout: `7a | slot BE16 | bot NUL | name`.
//! Owns: the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::accounts::NameId;
use messenger_proto::ids::UserId;
use messenger_proto::view_names::NamedView;

row_key! {
    pub struct ViewNameKey[0x7a, slot(bot)] => NamedView { bot: UserId, name: NameId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = ViewNameKey { bot: UserId::new("alice").unwrap(), name: NameId([7; 16]) };
        assert_eq!(key.encode(), [&[0x7a, 0x16, 0xb0], b"alice\0".as_slice(), &[7; 16]].concat());
    }
}
