//! Index of an app's view names by their expiry.
//!
//! Layout: `7b | slot BE16 | bot NUL | time BE64 | name`.
//! Owns: the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::accounts::NameId;
use messenger_proto::ids::{Millis, UserId};

row_key! {
    pub struct ViewNameExpiryKey[0x7b, slot(bot)] => Nothing { bot: UserId, at: Millis, name: NameId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = ViewNameExpiryKey { bot: UserId::new("alice").unwrap(), at: Millis(5), name: NameId([7; 16]) };
        let bytes: [&[u8]; 4] = [&[0x7b, 0x16, 0xb0], b"alice\0", &5u64.to_be_bytes(), &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
