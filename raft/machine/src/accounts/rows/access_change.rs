//! Row of one change of who can sign in to an account.
//!
//! Layout: `74 | slot BE16 | user NUL | id BE64`.
//! Owns: the row's key; [`AccessChange`] describes its value.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::access_changes::AccessChange;
use messenger_proto::ids::UserId;

row_key! {
    pub struct AccessChangeKey[0x74, slot(user)] => AccessChange { user: UserId, id: u32 }
}
