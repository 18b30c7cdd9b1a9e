//! The interface of [admission control](crate::overload) for routes and sockets.
//!
//! Owns: the client that a request counts for, the error of a rejected request, and its metric.
//! Must not know: how the queue decides.

use super::{Class, Rates, network_of};
use crate::overload::{Client, Priority, Turn};
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_raft::background::Background;
use messenger_raft::send_phase::SendPhase;
use std::net::IpAddr;
use tokio::time::Instant;

const OVERLOADED: &str = "This node is overloaded. Retry later, or use another node.";

impl Class {
    /// The priority of this class under overload.
    #[must_use]
    pub fn priority(self) -> Priority {
        match self {
            Self::Reads | Self::Searches | Self::Exports | Self::Scim => Priority::Read,
            // Sending an encrypted message can require a key fetch.
            Self::Sends
            | Self::Appends
            | Self::KeyFetches
            | Self::Writes
            | Self::Threads
            | Self::Reports
            | Self::Codes
            | Self::SignIns => Priority::Send,
        }
    }
}

impl Rates {
    fn count_rejected(&self, priority: Priority, count: u32) {
        match priority {
            Priority::Send => self.0.rejected_sends.increment(count.into()),
            Priority::Read => self.0.rejected_reads.increment(count.into()),
            // The session retries, so its client sees no rejection.
            Priority::Resume => {}
        }
    }

    fn rejection(&self, priority: Priority) -> ApiError {
        self.count_rejected(priority, 1);
        ApiError::new(ErrorCode::Overloaded, OVERLOADED)
    }

    /// Checks whether a request would be rejected immediately. If the node `is_crowded`, which means near its limit on requests in
    /// flight, the heaviest users are rejected however short the queue is.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub fn check_load(&self, priority: Priority, identity: &Identity, is_crowded: bool) -> Result<(), ApiError> {
        let rejects = self.0.admission.rejects(priority, Client::user(&identity.user), is_crowded);
        if rejects { Err(self.rejection(priority)) } else { Ok(()) }
    }

    /// Slows this background work while requests are delayed.
    pub fn govern(&self, background: Background) {
        self.0.admission.govern(background);
    }

    /// The node's budget for background work.
    #[must_use]
    pub fn background(&self) -> Background {
        self.0.admission.background()
    }

    /// Waits for a user's turn to run a request. The wait is bounded, and safe to cancel.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub async fn enter(&self, priority: Priority, identity: &Identity) -> Result<Turn, ApiError> {
        self.enter_user(priority, &identity.user).await
    }

    /// [Paces](Self::pace) a request and waits for its turn. Call it immediately before charging the identity, with no `await` in
    /// between. For `is_crowded`, see [`Self::check_load`].
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub async fn enter_paced(&self, class: Class, identity: &Identity, is_crowded: bool) -> Result<Turn, ApiError> {
        self.pace(class, Some(identity), None).await;
        if is_crowded {
            self.check_load(class.priority(), identity, true)?;
        }
        let turn = self.enter(class.priority(), identity).await?;
        // Queued requests are not charged yet, so a whole burst can have passed the first check.
        if turn.has_waited() {
            self.pace(class, Some(identity), None).await;
        }
        Ok(turn)
    }

    /// Like [`Self::enter`], for work that belongs to no device.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub async fn enter_user(&self, priority: Priority, user: &UserId) -> Result<Turn, ApiError> {
        let turn = self.0.admission.enter(priority, Client::user(user)).await;
        turn.ok_or_else(|| self.rejection(priority))
    }

    /// Like [`Self::enter`], for a request without a token.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub async fn enter_from(&self, priority: Priority, address: Option<IpAddr>) -> Result<Turn, ApiError> {
        let network = address.map(network_of).unwrap_or_default();
        self.0.admission.enter(priority, Client::named(&network)).await.ok_or_else(|| self.rejection(priority))
    }

    /// Like [`Self::enter`], for `count` sends from a socket that run together and have been waiting since `since`.
    ///
    /// # Errors
    /// [`ErrorCode::Overloaded`].
    pub async fn enter_sends(&self, identity: &Identity, count: usize, since: Instant) -> Result<Turn, Refusal> {
        let count = u32::from(u16::try_from(count).unwrap_or(u16::MAX));
        let turn = self.0.admission.enter_sends(Client::user(&identity.user), count, since).await;
        turn.ok_or_else(|| {
            self.count_rejected(Priority::Send, count);
            Refusal::new(ErrorCode::Overloaded, OVERLOADED)
        })
    }

    /// Records the outcomes of sends that were routed at `since`.
    pub fn record_sends<T>(&self, outcomes: &[Result<T, Refusal>], since: Instant) {
        let took = since.elapsed();
        SendPhase::Route.record_many(took, outcomes.len());
        if outcomes.iter().any(Result::is_ok) {
            self.0.admission.record_send(took);
        }
    }
}
