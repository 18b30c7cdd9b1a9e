//! Row of the `client_seq` numbers of a device's offloaded messages.
//!
//! Layout: `fa | thread | user NUL | device NUL | up_to BE64`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use bytes::Bytes;
use messenger_proto::ids::{ClientSeq, DeviceId, ThreadId, UserId};

row_key! {
    pub struct ColdNumbersKey[0xfa, slot(thread)] => ColdNumbersRow {
        thread: ThreadId,
        user: UserId,
        device: DeviceId,
        /// The row has the numbers up to this one that no earlier row has. It is `u64::MAX` in the device's last row.
        up_to: ClientSeq,
    }
}

messenger_proto::wire_struct! {
    /// Pairs of varints: the differences in `client_seq` and in `seq` from the previous pair.
    pub struct ColdNumbersRow { 1 => packed: Bytes }
}
