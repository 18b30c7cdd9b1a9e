//! Row of the threads that a user's devices have to visit when they connect.
//!
//! Layout: `8a | slot BE16 | user NUL`.
//! Owns: those lists.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::dormancy::CaughtUpDevice;
use messenger_proto::ids::{ThreadId, UserId};

row_key! {
    pub struct ChangedThreadsKey[0x8a, slot(user)] => ChangedThreadsRow { user: UserId }
}

messenger_proto::wire_struct! {
    /// The lists of one user.
    pub struct ChangedThreadsRow {
        /// The history of the latest copy.
        1 => history: u64,
        /// Oldest first. A device with too many changed threads is omitted.
        2 => devices: Vec<DeviceChanges>,
    }
}

messenger_proto::wire_struct! {
    /// The list of one device.
    pub struct DeviceChanges {
        /// Every thread that is not listed is dormant for this device and this `last_seen`.
        1 => caught_up: CaughtUpDevice,
        /// In order of id.
        2 => threads: Vec<ThreadId>,
    }
}
