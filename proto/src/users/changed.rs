//! The event that tells a user's devices to reload one of the user's collections.
//!
//! Owns: the names of those collections, and the event.
//! Must not know: what a collection contains.
//! Invariants: it carries no content, and is neither stored nor replayed.

use crate::ids::UserId;

crate::wire_code! {
    /// A collection that a user's devices share.
    pub enum Collection {
        1 => NotificationPreferences = "notification_preferences",
        2 => Sidebar = "sidebar",
        3 => Saved = "saved",
        4 => Reminders = "reminders",
        5 => ScheduledMessages = "scheduled_messages",
        6 => Inbox = "inbox",
        7 [KeyDelivery] => Trust = "trust",
        8 [DeviceSync] => Blocks = "blocks",
    }
}

crate::wire_struct! {
    /// Emitted by the user's shard after a collection has changed.
    pub struct Changed { 1 => user: UserId, 2 => what: Collection }
}
