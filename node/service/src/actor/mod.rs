//! The user on whose behalf a use case runs.
//!
//! Owns: what all use cases share. A use case is a function that takes an [`Actor`] and typed input, and returns typed output or a
//! refusal. REST handlers, GraphQL fields and socket frames call the same one.
//! Must not know: HTTP, JSON, frames; who may do a thing and whether it fits, which the shards decide.
//! Invariants: only use cases build commands, under the bearer's token, so that its shard can refuse it.

mod guest;
pub mod idempotency;
mod roles;
mod write_only;

pub use roles::Restrictions;

use crate::access::revocations::Revocations;
use idempotency::Origin;
use messenger_base::auth::Identity;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::request::{CommandHeader, Operation, Replied, Routed, ShardQuery};
use messenger_proto::wire::Wire;
use messenger_router::Router;
use std::time::Duration;
use tokio::time::Instant;

/// Who acts, by which way to the shards, and until when.
#[derive(Clone, Copy)]
pub struct Actor<'a> {
    /// Whose token it is.
    pub identity: &'a Identity,
    /// The way to the shards. A refusal from a direct call must pass `conceal`, or it shows a guest that a thread exists.
    pub router: &'a Router,
    /// The cache that knows whether the user is a guest. `None` for work that the cluster does, which is not restricted.
    pub revocations: Option<&'a Revocations>,
    /// When it must have ended.
    pub deadline: Instant,
}

impl<'a> Actor<'a> {
    /// The actor of a job, or of a step of a request that has already been authorized. No restriction of guests applies to it.
    #[must_use]
    pub fn internal(identity: &'a Identity, router: &'a Router, deadline: Instant) -> Self {
        Self { identity, router, revocations: None, deadline }
    }

    /// The same with so much time from now on.
    #[must_use]
    pub fn within(self, time: Duration) -> Self {
        Self { deadline: Instant::now() + time, ..self }
    }

    /// Rejects an actor whose credential has ended, or whose status cannot be confirmed. It precedes an effect that no shard
    /// authorizes, and costs no query if the gateway has just checked the request.
    ///
    /// # Errors
    /// The reason why the credential has ended; a shard's refusal.
    pub async fn confirm(&self) -> Result<(), Refusal> {
        // The guest flag is part of the current status, which is returned only for a valid credential.
        self.is_guest().await.map(drop)
    }

    /// Rejects a request unless a feature is active.
    ///
    /// # Errors
    /// The feature is not active yet.
    pub fn require(&self, feature: Feature) -> Result<(), Refusal> {
        self.router.require(feature)
    }

    /// The user to name in a query that is hidden from other tenants. `None` until the cluster's version has tenants.
    #[must_use]
    pub fn tenant_viewer(&self) -> Option<messenger_proto::ids::UserId> {
        self.router.has(Feature::Tenants).then(|| self.identity.user.clone())
    }

    /// Asks the shard that a question is for.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn ask<Q: ShardQuery + Routed>(&self, query: Q) -> Result<Q::Answer, Refusal> {
        self.check_tenant(&query)?;
        let refusal = match self.router.ask(query, self.deadline).await {
            Ok(answer) => return Ok(answer),
            Err(refusal) => refusal,
        };
        Err(self.conceal(refusal).await)
    }

    /// Has the shard that an operation is for carry it out.
    pub(crate) async fn run<O: Operation + Routed>(
        &self,
        origin: Origin,
        body_hash: u64,
        op: O,
    ) -> Result<Replied<O::Reply>, Refusal> {
        self.check_tenant(&op)?;
        let refusal = match self.router.run(self.header(origin, body_hash), op, self.deadline).await {
            Ok(replied) => return Ok(replied),
            Err(refusal) => refusal,
        };
        Err(self.conceal(refusal).await)
    }

    /// [`Actor::run`] for what a repeat finds done.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn do_once<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        Ok(self.run(Origin::minted(), 0, op).await?.body)
    }

    /// Rejects a request that names a user of another tenant. The APIs cannot express such a user, so this catches only a mistake.
    fn check_tenant(&self, request: &impl Wire) -> Result<(), Refusal> {
        if request.names_user(&|user| !user.shares_tenant(&self.identity.user)) {
            return Err(Refusal::new(ErrorCode::Internal, "the request names a user of another tenant"));
        }
        Ok(())
    }

    pub(crate) fn header(&self, origin: Origin, body_hash: u64) -> CommandHeader {
        let Origin { id, retention } = origin;
        CommandHeader { id, retention, body_hash, bearer: Some(self.identity.bearer()) }
    }
}
