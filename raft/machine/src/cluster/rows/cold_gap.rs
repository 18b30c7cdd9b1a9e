//! Row of the events that a device has skipped, because their block was unavailable.
//!
//! Layout: `06 | thread | user NUL | device NUL`.
//! Owns: the key.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::cold::OpenGap;
use messenger_proto::ids::{DeviceId, ThreadId, UserId};

row_key! {
    pub struct ColdGapKey[0x06, slot(thread)] => OpenGap { thread: ThreadId, user: UserId, device: DeviceId }
}
