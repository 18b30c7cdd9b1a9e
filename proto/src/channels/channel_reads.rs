//! Read markers in channels, which only the reader's own devices receive.
//!
//! Owns: the event of such a read, and the part of a resume response that is specific to channels.
//! Must not know: how markers are stored, or which devices are connected.
//! Invariants: a read takes neither a `seq` nor a `rev`, so other members' sessions never process it. A lost event is recovered
//! from the next resume response, which always has the current marker.

use crate::ids::{DeviceId, MessageId, Millis, ThreadId, UserId};

crate::wire_struct! {
    /// A member's read marker in a channel.
    pub struct ChannelRead {
        1 => thread: ThreadId,
        2 => user: UserId,
        /// The device that moved the marker, if it is known.
        3 => device: Option<DeviceId>,
        4 => up_to: MessageId,
        5 => at: Millis,
    }
}

crate::wire_struct! {
    /// Marks a resumed thread as a channel.
    pub struct ResumedChannel {
        /// The user's current read marker, if there is one.
        1 => read: Option<ChannelRead>,
        /// Whether the channel is archived now.
        2 [ArchivedTyping] => archived: bool,
    }
}
