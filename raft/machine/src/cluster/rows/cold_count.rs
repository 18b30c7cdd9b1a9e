//! Row of a slot's totals of offloaded messages.
//!
//! Layout: `fd | slot BE16`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::slot::Slot;

row_key! {
    pub struct ColdCountKey[0xfd] => ColdCountRow { slot: Slot }
}

messenger_proto::wire_struct! {
    /// The number of messages, and the length of their blocks.
    #[derive(Default)]
    pub struct ColdCountRow { 1 => messages: u64, 2 => bytes: u64 }
}
