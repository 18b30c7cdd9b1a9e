//! Row of a word of the names of a tenant's user, for search by prefix.
//!
//! Layout: `a9 | tenant NUL | word NUL | user NUL`.
//! Owns: the order of a tenant's words.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{TenantId, UserId};
use messenger_proto::profile::NameWord;

row_key! {
    pub struct TenantNameWordKey[0xa9] => Nothing { tenant: TenantId, word: NameWord, user: UserId }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::rows::key::Key;

    #[test]
    fn the_layout_is_pinned() {
        let tenant = TenantId::new("a").unwrap();
        let (word, user) = (NameWord::new("ann").unwrap(), UserId::from_internal("a:u1").unwrap());
        let key = TenantNameWordKey { tenant, word, user };
        assert_eq!(key.encode(), [&[0xa9][..], b"a\0ann\0a:u1\0"].concat());
    }
}
