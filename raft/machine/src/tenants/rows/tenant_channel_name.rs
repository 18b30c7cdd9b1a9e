//! Row that lists a tenant's channel by its title.
//!
//! Layout: `ab | tenant NUL | visibility u8 | name 32 | thread 16`.
//! Owns: the order of a tenant's channel directory, which is that of [`crate::channels::rows::channel_name`].
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::ids::{TenantId, ThreadId};

row_key! {
    pub struct TenantChannelNameKey[0xab] => Nothing {
        tenant: TenantId,
        visibility: ChannelVisibility,
        name: [u8; 32],
        thread: ThreadId,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let tenant = TenantId::new("a").unwrap();
        let key = TenantChannelNameKey {
            tenant,
            visibility: ChannelVisibility::Public,
            name: [3; 32],
            thread: ThreadId([7; 16]),
        };
        let bytes: [&[u8]; 3] = [&[0xab, b'a', 0, 1], &[3; 32], &[7; 16]];
        assert_eq!(key.encode(), bytes.concat());
    }
}
