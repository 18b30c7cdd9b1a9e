//! The steps that precede the command that creates a thread.
//!
//! Owns: which of them run concurrently, and which refusal takes precedence.
//! Must not know: how the thread's shard creates it.
//! Invariants: nothing is created or revealed before the creator's status is confirmed. A request that a check rejects leaves its
//! idempotency key free.

use super::{AsksConsent, NewThread, begin, check_encryption, check_thread_capacity, pair_exists};
use crate::actor::Actor;
use crate::actor::idempotency::Origin;
use crate::channels;
use crate::users::{contacts, mistaken_names};
use messenger_base::config::ThreadsConfig;
use messenger_erased::boxed;
use messenger_proto::channel::ChannelVisibility;
use messenger_proto::command::{ClaimKey, ReleaseKey};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::member_snapshot::KnownAccess;
use messenger_proto::query::ThreadCapacityQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_proto::user_roles::Permission;

/// The idempotency key of a 1:1 or a signed group, whose shard depends on the body. It is recorded in the slot of the plain group
/// with that key, where it conflicts with every other body.
#[derive(Clone, Copy)]
pub(super) struct KeyClaim {
    pub(super) slot: Slot,
    pub(super) origin: Origin,
    pub(super) body_hash: u64,
}

/// A request to create a thread.
pub(super) struct Creation<'a> {
    pub(super) actor: Actor<'a>,
    pub(super) asks: AsksConsent,
    pub(super) allowed: ThreadsConfig,
    pub(super) thread: ThreadId,
    pub(super) new: &'a NewThread,
    pub(super) claim: Option<KeyClaim>,
}

impl Creation<'_> {
    /// Returns the users for whom the thread is a request, and the creator's devices that may not write.
    pub(super) async fn prepare(&self) -> Result<(Vec<UserId>, Option<KnownAccess>), Refusal> {
        let checks = boxed(self.check());
        let writes = boxed(async { tokio::join!(begin(self.actor, self.thread), self.claim_key()) });
        // A first message waits for its 1:1, and the checks rarely fail, so its writes do not wait for them.
        let (requests, (access, claimed)) =
            if self.new.partner().is_some() { tokio::join!(checks, writes) } else { (Ok(checks.await?), writes.await) };
        match (requests, access) {
            (Ok(requests), Ok(access)) => claimed.map(|_| (requests, Some(access))),
            (Err(refusal), _) | (_, Err(refusal)) => {
                // After a temporary failure, a retry may already rely on the claim.
                if matches!(claimed, Ok(true)) && !refusal.code.retryable() {
                    self.release_key().await;
                }
                Err(refusal)
            }
        }
    }

    async fn check(&self) -> Result<Vec<UserId>, Refusal> {
        let Self { actor, thread, new, .. } = *self;
        let users = new.others.iter().chain([&actor.identity.user]).cloned().collect();
        let query = ThreadCapacityQuery { users, thread, creates: true, pair: new.partner().is_some() };
        let members =
            boxed(contacts::requests(actor, self.asks.0, &new.others, boxed(check_thread_capacity(actor, query))));
        let names =
            boxed(mistaken_names::reject(actor, "participants", if new.has_usernames { &new.others } else { &[] }));
        let members = async { tokio::try_join!(names, members).map(|((), requests)| requests) };
        // A refusal about a member is held back, because the creator may not be allowed to see that user.
        let ((), requests) = tokio::try_join!(boxed(self.authorize()), async { Ok::<_, Refusal>(members.await) })?;
        requests
    }

    async fn authorize(&self) -> Result<(), Refusal> {
        let Self { actor, thread, new, .. } = *self;
        actor.confirm().await?;
        match (new.partner(), new.channel) {
            (Some(other), _) if !actor.sees(other).await? => return Err(Actor::missing()),
            // Clients open an existing 1:1 by creating it again.
            (Some(_), _) => match actor.permit(Permission::StartChats).await {
                Err(refusal) if !boxed(pair_exists(actor, thread)).await? => return Err(refusal),
                _ => {}
            },
            (None, channel) => {
                actor.refuse_guest().await?;
                let permission = match channel.map(|channel| channel.visibility) {
                    None => Permission::Invite,
                    Some(ChannelVisibility::Private) => Permission::CreateChannels,
                    Some(ChannelVisibility::Public) => Permission::PublishChannels,
                };
                actor.permit(permission).await?;
            }
        }
        check_encryption(actor, self.allowed, new.encryption, new.partner().map(|_| thread)).await?;
        if new.channel.is_some_and(|channel| channel.is_default) {
            channels::check_default_limit(actor, thread).await?;
        }
        Ok(())
    }

    /// Returns whether this request is the first to claim the key.
    async fn claim_key(&self) -> Result<bool, Refusal> {
        let Some(KeyClaim { slot, origin, body_hash }) = self.claim else { return Ok(false) };
        let header = CommandHeader { bearer: None, ..self.actor.header(origin, body_hash) };
        Ok(!self.actor.router.run_at(slot, header, ClaimKey {}, self.actor.deadline).await?.replayed)
    }

    /// If this fails, the key remains valid for the same body.
    async fn release_key(&self) {
        let Some(KeyClaim { slot, origin, body_hash }) = self.claim else { return };
        let release = ReleaseKey { id: origin.id, body_hash };
        if let Err(refusal) =
            self.actor.router.run_at(slot, CommandHeader::INTERNAL, release, self.actor.deadline).await
        {
            tracing::debug!(%refusal, "failed to release an idempotency key");
        }
    }
}
