//! The restrictions of an actor who is a guest.
//!
//! Owns: whether the actor is a guest, which people a guest sees, and the refusal for what a guest does not see.
//! Must not know: which operations a guest may call; each use case and the gateway's table decide that.
//! Invariants: the status comes from the revocation cache, so a member pays no query for it. To a guest, a hidden thread or person
//! is the same as one that does not exist.

use super::Actor;
use crate::access::revocations::Decides;
use crate::threads;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::guests::SharingQuery;
use messenger_proto::ids::UserId;
use messenger_proto::slot::Slot;
use std::collections::BTreeSet;
use tokio::time::timeout_at;

const MISSING: &str = "The resource does not exist, or is not available to guests.";

impl Actor<'_> {
    /// Whether the actor is a guest.
    ///
    /// # Errors
    /// [`ErrorCode::Unavailable`] if the user's shard has not confirmed the status recently; the reason why the token has ended.
    pub async fn is_guest(&self) -> Result<bool, Refusal> {
        Ok(self.restrictions().await?.is_guest)
    }

    /// Rejects a guest.
    ///
    /// # Errors
    /// [`ErrorCode::Forbidden`]; as [`Self::is_guest`].
    pub async fn refuse_guest(&self) -> Result<(), Refusal> {
        if self.is_guest().await? { Err(Refusal::new(ErrorCode::Forbidden, "Guests cannot do this.")) } else { Ok(()) }
    }

    /// The refusal that a guest receives for anything that is hidden or does not exist.
    pub(crate) fn missing() -> Refusal {
        Refusal::new(ErrorCode::NotFound, MISSING)
    }

    /// Removes from a shard's refusal whether the thread exists, if the actor is a guest. It is boxed, so that the future of every
    /// request does not grow.
    #[must_use]
    pub fn conceal(&self, refusal: Refusal) -> BoxFuture<'_, Refusal> {
        async move {
            let is_revealing = matches!(refusal.code, ErrorCode::NotFound | ErrorCode::NotAMember);
            let Some(revocations) = self.revocations.filter(|_| is_revealing) else { return refusal };
            // A write must not wait for the user's shard, so this accepts an older status.
            let is_guest =
                match timeout_at(self.deadline, revocations.restrictions(self.identity, Decides::ThreadShard)).await {
                    Ok(Ok(Some(restrictions))) => Ok(restrictions.is_guest),
                    _ => self.is_guest().await,
                };
            match is_guest {
                Ok(true) => Refusal { code: ErrorCode::NotFound, detail: MISSING.into(), ..refusal },
                Ok(false) => refusal,
                Err(unconfirmed) => unconfirmed,
            }
        }
        .boxed()
    }

    /// [`Self::conceal`] for an outcome.
    pub async fn conceal_in<T>(&self, outcome: &mut Result<T, Refusal>) {
        if let Err(refusal) = outcome {
            *refusal = self.conceal(refusal.clone()).await;
        }
    }

    /// Those of `users` whom the actor sees, in the same order. See [`Self::sees_only_members`].
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn visible(&self, users: &[UserId]) -> Result<Vec<UserId>, Refusal> {
        let own = &self.identity.user;
        if users.iter().all(|user| user == own) || !self.sees_only_members().await? {
            return Ok(users.to_vec());
        }
        let sharing = Box::pin(self.sharing(users.to_vec())).await?;
        Ok(users.iter().filter(|user| *user == own || sharing.contains(*user)).cloned().collect())
    }

    /// Whether the actor sees a user.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn sees(&self, user: &UserId) -> Result<bool, Refusal> {
        Ok(!self.visible(std::slice::from_ref(user)).await?.is_empty())
    }

    async fn sharing(&self, users: Vec<UserId>) -> Result<BTreeSet<UserId>, Refusal> {
        let threads = threads::of_user(*self, &self.identity.user).await?;
        let query = |users| SharingQuery { users, threads: threads.clone() };
        let mut sharing = BTreeSet::new();
        for answer in self.router.ask_grouped(users, Slot::of_user, query, self.deadline).await {
            sharing.extend(answer?.users);
        }
        Ok(sharing)
    }
}
