//! Messages that carry typing, presence and setting changes to the nodes that need them.
//!
//! Owns: the wire form of these notices.
//! Must not know: how their recipients are chosen.

use crate::ephemeral::{Ephemeral, Presence};
use crate::ids::NodeId;

crate::wire_enum! {
    /// See [`super::NodeCall::Notices`].
    pub enum NoticeCall {
        /// Delivers notices to the receiver's sessions.
        1 => Deliver(Notices),
        /// The same, and the receiver also forwards them to the nodes that subscribe to their topics at its replicas.
        2 => Forward(Notices),
        /// Requests the recent notices about the topics that a node subscribes to at the receiver.
        3 => Replay(ReplayNotices),
        /// Gives a new replica the last known presence of its shard's users.
        4 => Remember(KnownPresence),
    }
}

crate::wire_struct! {
    /// A batch of notices.
    pub struct Notices { 1 => sender: NodeId, 2 => notices: Vec<NumberedNotice> }
}

crate::wire_struct! {
    /// A notice that can reach a node late, and along several paths.
    pub struct NumberedNotice {
        /// Increases within the publishing process, from a random start.
        1 => number: u64,
        /// The time since its publication.
        2 => age_ms: u32,
        3 => item: Ephemeral,
    }
}

crate::wire_struct! {
    /// See [`NoticeCall::Replay`].
    pub struct ReplayNotices { 1 => subscriber: NodeId }
}

crate::wire_struct! {
    /// See [`NoticeCall::Remember`].
    pub struct KnownPresence { 1 => people: Vec<Presence> }
}
