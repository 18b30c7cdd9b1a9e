//! Calls that invalidate the cached status of a user's devices.
//!
//! Owns: the wire form of these calls.
//! Must not know: for how long a status is cached.

use crate::ids::{DeviceId, NodeId, ShardId, UserId};

crate::wire_struct! {
    /// See [`super::NodeCall::ForgetDevice`].
    pub struct ForgetDevice { 1 => user: UserId, 2 => device: DeviceId }
}

crate::wire_struct! {
    /// See [`super::NodeCall::ForgetUser`].
    pub struct ForgetUser { 1 => user: UserId }
}

crate::wire_struct! {
    /// See [`super::NodeCall::Holders`]. It is sent to the leader of the user's shard.
    pub struct HoldersQuery { 1 => shard: ShardId, 2 => user: UserId }
}

crate::wire_struct! {
    /// The nodes that cache a user's status or have one of the user's connections.
    pub struct Holders {
        /// If false, the caller must notify every node.
        1 => is_complete: bool,
        2 => nodes: Vec<NodeId>,
    }
}
