//! The messages of a subscription to a shard's stream.
//!
//! Owns: their encoding.
//! Must not know: how a subscription is opened, or which events it selects.

use crate::event::Event;
use crate::ids::{ThreadId, UserId};
use std::sync::Arc;

crate::wire_struct! {
    /// A change to what a subscriber wants to hear of a shard.
    #[derive(Default)]
    pub struct InterestChange {
        /// Echoed by [`StreamItem::InForce`] once the change is in force.
        1 => version: u64,
        2 => add_threads: Vec<ThreadId>,
        3 => remove_threads: Vec<ThreadId>,
        4 => add_users: Vec<UserId>,
        5 => remove_users: Vec<UserId>,
        /// The users whose changes of presence the replica forwards to the subscriber. They select no event.
        6 [Dormancy] => add_presences: Vec<UserId>,
        7 [Dormancy] => remove_presences: Vec<UserId>,
    }
}

crate::wire_enum! {
    /// One item of a shard's stream to a subscriber.
    pub enum StreamItem {
        1 => Event(Arc<Event>),
        /// Every event applied after this item is filtered by at least this version of the interest.
        2 => InForce(InForce),
        /// Events were lost: the subscriber resumes its threads from storage.
        3 => Reset(Reset),
    }
}

crate::wire_struct! {
    /// See [`StreamItem::InForce`].
    pub struct InForce { 1 => version: u64 }
}

crate::wire_struct! {
    /// See [`StreamItem::Reset`].
    pub struct Reset {}
}
