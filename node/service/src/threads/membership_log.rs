//! Use cases of a signed group's membership log.
//!
//! Owns: reading the log and appending to it.
//! Must not know: what an entry contains.
//! Invariants: the author of an entry is the authenticated user.

use crate::actor::Actor;
use bytes::Bytes;
use messenger_proto::error::Refusal;
use messenger_proto::ids::ThreadId;
use messenger_proto::membership_log::{AppendMembership, MembershipEntry, MembershipLogPage, MembershipLogQuery};

pub(super) fn entry_of(actor: Actor<'_>, content: Bytes) -> MembershipEntry {
    MembershipEntry { author: actor.identity.user.clone(), content }
}

/// Returns a page of entries, from the position `start`.
///
/// # Errors
/// The shard's refusal.
pub async fn read(actor: Actor<'_>, thread: ThreadId, start: u32) -> Result<MembershipLogPage, Refusal> {
    actor.ask(MembershipLogQuery { thread, viewer: actor.identity.user.clone(), start }).await
}

/// Appends an entry at a position.
///
/// # Errors
/// `conflict` if that is not the end of the log; the shard's refusal.
pub async fn append(actor: Actor<'_>, thread: ThreadId, position: u32, content: Bytes) -> Result<(), Refusal> {
    actor.do_once(AppendMembership { thread, position, entry: entry_of(actor, content) }).await.map(drop)
}
