//! Presence of users.
//!
//! Owns: both sides of presence: the memory of a user's shard leader and what it tells others ([`PresencePublisher`]);
//! and on the side of those who are told, whom this node shows and whether that is still so, and who is there when a
//! device connects.
//! Must not know: sockets; how what is told travels (see [`super::ephemeral`]).
//! Invariants: nothing of this touches the log. A leader's memory comes from the gateways' registrations, so a new leader
//! has it after a renewal; users that are shown somewhere and don't come back by then are told offline by it.

mod checkpoint;
pub(super) mod contacts;
pub(super) mod greeting;
mod last_known;
mod masking;
pub(super) mod prefetch;
mod provisional;
mod publisher;
pub(super) mod shown_users;
pub(super) mod silent;
pub mod table;
pub(super) mod watch;
mod withheld;

pub use self::publisher::{Leads, PresencePublisher};

use messenger_proto::ids::{ShardId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;

/// The shard that a split has moved a user to from `shard`. `None` also if the table is too old to have `shard`.
fn moved_to(slots: &SlotTable, shard: ShardId, user: &UserId) -> Option<ShardId> {
    Some(slots.shard_of(Slot::of_user(user))).filter(|owner| *owner != shard && !slots.slots_of(shard).is_empty())
}
