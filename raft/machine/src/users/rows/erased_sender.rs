//! Row of a user whose messages in a thread were erased with the account.
//!
//! Layout: `ad | slot BE16 | thread | user NUL`.
//! Owns: the record that keeps those messages from being restored. It outlives the thread's erasure.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct ErasedSenderKey[0xad, slot(thread)] => Nothing { thread: ThreadId, user: UserId }
}
