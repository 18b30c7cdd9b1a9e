//! Which component rejects the request of a deactivated, suspended, deleted or signed-out caller.
//!
//! Owns: that decision for every operation of REST, GraphQL, MCP and the Slack API, and the second check after a request's body.
//! Must not know: how a status is cached, or what a handler does.
//! Invariants: an operation runs only with a current status of its caller, unless it is listed here.

use crate::GatewayState;
use crate::routes::operation::Operation;
use axum::extract::Request;
use messenger_base::auth::{AuthError, Holder, Identity};
use messenger_service::access::revocations::Decides;
use std::sync::Arc;

/// Writes that continue while the caller's own shard is unavailable. List an operation only if its whole effect is a command that
/// the thread's shard authorizes. Its use case must call `Actor::confirm` before any other effect.
#[rustfmt::skip]
const THREAD_WRITES: &[&str] = &[
    "editMessage", "deleteMessage", "deleteMessagesForMe", "addReaction", "removeReaction", "addPin", "removePin",
    "voteInPoll", "closePoll", "removeLinkPreview", "updateReplyThread", "updateThreadSettings", "updateParticipant",
    "removeParticipant", "appendToMembershipLog",
];
/// Writes like [`THREAD_WRITES`] that are too frequent to cause a query of the caller's shard.
const FREQUENT_THREAD_WRITES: &[&str] = &["sendMessage", "sendMessages", "markRead"];
/// Writes whose use case calls `Actor::confirm` concurrently with its first steps, which saves a round trip. This applies only to
/// the REST route, because other APIs also authorize reads with these ids.
const SELF_CONFIRMING: &[&str] = &["createThread"];

/// The component that authorizes an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Authority(pub(crate) Decides);

impl Authority {
    pub(crate) fn of(operation: &Operation) -> Self {
        Self(match operation.id {
            id if FREQUENT_THREAD_WRITES.contains(&id) => Decides::ThreadShard,
            id if THREAD_WRITES.contains(&id) => Decides::Shard,
            _ => Decides::Gateway,
        })
    }

    /// The authority of an operation's REST route.
    pub(crate) fn of_route(operation: &Operation) -> Self {
        if SELF_CONFIRMING.contains(&operation.id) { Self(Decides::Shard) } else { Self::of(operation) }
    }
}

/// Checks the API key of a caller that acts under another id than that of the key's user.
pub(crate) async fn check_key(state: &GatewayState, identity: &Identity) -> Result<(), AuthError> {
    if let Holder::ActsBy(owner) | Holder::Backend(owner) = &identity.holder {
        let key = Identity { user: owner.clone(), ..identity.clone() };
        state.revocations().check(&key, Decides::Gateway).await?;
    }
    Ok(())
}

/// A caller who is checked again when the body has arrived; an extension of the request. Otherwise a client could send the head of
/// a request before its access ends, and complete the request afterward.
#[derive(Debug, Clone)]
pub(crate) struct CheckAfterBody {
    identity: Arc<Identity>,
    decides: Decides,
}

impl CheckAfterBody {
    /// Returns `None` if a shard checks every credential of the request.
    pub(super) fn of(identity: &Arc<Identity>, decides: Decides) -> Option<Self> {
        let is_needed =
            decides == Decides::Gateway || matches!(identity.holder, Holder::ActsBy(_) | Holder::Backend(_));
        is_needed.then(|| Self { identity: Arc::clone(identity), decides })
    }

    /// Adds the check of an acting key to a request whose operations are not known before its body. Each of those operations checks
    /// the user itself.
    pub(crate) fn add_for_key(request: &mut Request, identity: &Arc<Identity>) {
        if let Some(check) = Self::of(identity, Decides::Shard) {
            request.extensions_mut().insert(check);
        }
    }

    pub(crate) async fn run(self, state: &GatewayState) -> Result<(), AuthError> {
        check_key(state, &self.identity).await?;
        if self.decides == Decides::Gateway {
            state.revocations().check(&self.identity, Decides::Gateway).await?;
        }
        Ok(())
    }
}
