//! Row of the legal hold on a user's one-to-one threads.
//!
//! Layout: `5b | slot BE16 | user NUL`.
//! Owns: who placed the hold, when and why.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::ids::UserId;
use messenger_proto::retention::LegalHold;

row_key! {
    pub struct UserHoldKey[0x5b, slot(user)] => LegalHold { user: UserId }
}
