//! Row that lists a user in a tenant's people directory.
//!
//! Layout: `aa | tenant NUL | name NUL | user NUL`.
//! Owns: the order of that directory.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{TenantId, UserId};
use messenger_proto::profile::NameWord;

row_key! {
    pub struct TenantDirectoryNameKey[0xaa] => Nothing { tenant: TenantId, name: NameWord, user: UserId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let tenant = TenantId::new("a").unwrap();
        let (name, user) = (NameWord::new("ann lee").unwrap(), UserId::from_internal("a:u1").unwrap());
        let key = TenantDirectoryNameKey { tenant, name, user };
        assert_eq!(key.encode(), [&[0xaa][..], b"a\0ann lee\0a:u1\0"].concat());
    }
}
