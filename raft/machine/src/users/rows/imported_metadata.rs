//! Row of the metadata that an import has for a user without a profile.
//!
//! Layout: `7c | slot BE16 | user NUL`.
//! Owns: the key.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::UserId;
use messenger_proto::metadata::Metadata;

row_key! {
    pub struct ImportedMetadataKey[0x7c, slot(user)] => Metadata { user: UserId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let key = ImportedMetadataKey { user: UserId::new("alice").unwrap() };
        assert_eq!(key.encode(), [&[0x7c, 0x16, 0xb0], b"alice\0".as_slice()].concat());
    }
}
