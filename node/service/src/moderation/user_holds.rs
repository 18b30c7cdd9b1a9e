//! Use cases of legal holds on all one-to-one threads of a user.
//!
//! Owns: building their command, and their lists, which span all shards.
//! Must not know: who is a server admin, which the caller has checked.

use super::administration::{self, ListPosition, Page};
use super::retention::check_erases_nothing;
use crate::actor::Actor;
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::user_holds::{HeldPair, HeldPairsQuery, HeldUser, SetUserHold, UserHoldsQuery};

messenger_proto::wire_struct! {
    /// The last user that was read from a shard.
    struct UserPosition { 1 => user: UserId }
}

messenger_proto::wire_struct! {
    /// The last thread that was read from a shard.
    struct ThreadPosition { 1 => thread: ThreadId }
}

/// Places or releases a user's hold, and waits until all of the user's threads have received the change.
///
/// # Errors
/// `not_found` for an unknown or deleted user; the shard's refusal.
pub async fn set(actor: Actor<'_>, user: UserId, held: bool, reason: Option<String>) -> Result<(), Refusal> {
    check_erases_nothing(&actor, !held)?;
    administration::run(actor, SetUserHold { user, actor: actor.identity.user.clone(), held, reason }).await
}

/// Returns a page of the held users.
///
/// # Errors
/// The refusal of any shard, so that no hold is silently missing.
pub async fn users(actor: Actor<'_>, from: (ListPosition, u32)) -> Result<Page<HeldUser>, Refusal> {
    if !actor.router.has(Feature::UserHolds) {
        return Ok((Vec::new(), None));
    }
    let query = |after: Option<UserPosition>, limit| UserHoldsQuery {
        after: after.map(|at| at.user),
        limit,
        viewer: actor.tenant_viewer(),
    };
    administration::page((actor.router, actor.deadline), from, query, |found| {
        (found.users, found.next.map(|user| UserPosition { user }))
    })
    .await
}

/// Returns a page of the threads that a user's hold covers.
///
/// # Errors
/// The refusal of any shard.
pub async fn threads(actor: Actor<'_>, user: &UserId, from: (ListPosition, u32)) -> Result<Page<HeldPair>, Refusal> {
    let query = |after: Option<ThreadPosition>, limit| HeldPairsQuery {
        user: user.clone(),
        after: after.map(|at| at.thread),
        limit,
    };
    administration::page((actor.router, actor.deadline), from, query, |found| {
        (found.threads, found.next.map(|thread| ThreadPosition { thread }))
    })
    .await
}
