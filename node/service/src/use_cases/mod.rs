//! Use cases: what users can do, whichever way they ask for it.
//!
//! Owns: one function for each. It takes who acts and typed input, and gives typed output or a refusal; REST handlers and
//! socket frames call the same one.
//! Must not know: HTTP, JSON, frames; who may do a thing and whether it fits, which the shards decide.
//! Invariants: a command is built here and nowhere else, under the bearer's token, so that its shard can refuse it.

pub mod accounts;
pub mod administration;
pub mod api_keys;
pub mod assets;
pub mod bot_commands;
pub mod channels;
pub mod contacts;
pub mod credentials;
pub mod deletion;
pub mod exports;
pub mod grants;
pub mod groups;
pub mod history;
pub mod idempotency;
pub mod imports;
pub mod inbox;
pub mod incoming_webhooks;
pub mod keys;
pub mod message_batch;
pub mod message_search;
pub mod messages;
pub mod own_deletions;
pub mod pins;
pub mod presence;
pub mod private_data;
pub mod profiles;
pub mod push;
pub mod replies;
pub mod reports;
pub mod retention;
mod screening;
pub mod send_hook;
pub mod sessions;
pub mod splits;
pub mod stored_files;
pub mod tasks;
pub mod thread_exports;
pub mod thread_invites;
pub mod threads;
pub mod unread;
pub mod users;
pub mod webhooks;
mod write_only;

use idempotency::Origin;
use messenger_base::auth::Identity;
use messenger_proto::error::Refusal;
use messenger_proto::request::{CommandHeader, Operation, Replied, Routed, ShardQuery};
use messenger_router::Router;
use std::time::Duration;
use tokio::time::Instant;

/// Who acts, by which way to the shards, and until when.
#[derive(Clone, Copy)]
pub struct Actor<'a> {
    /// Whose token it is.
    pub identity: &'a Identity,
    /// The way to the shards.
    pub router: &'a Router,
    /// When it must have ended.
    pub deadline: Instant,
}

impl Actor<'_> {
    /// The same with so much time from now on.
    #[must_use]
    pub fn within(self, time: Duration) -> Self {
        Self { deadline: Instant::now() + time, ..self }
    }

    /// Asks the shard that a question is for.
    async fn ask<Q: ShardQuery + Routed>(&self, query: Q) -> Result<Q::Answer, Refusal> {
        self.router.ask(query, self.deadline).await
    }

    /// Has the shard that an operation is for carry it out.
    async fn run<O: Operation + Routed>(
        &self,
        origin: Origin,
        body_hash: u64,
        op: O,
    ) -> Result<Replied<O::Reply>, Refusal> {
        self.router.run(self.header(origin, body_hash), op, self.deadline).await
    }

    /// [`Actor::run`] for what a repeat finds done.
    async fn do_once<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        Ok(self.run(Origin::minted(), 0, op).await?.body)
    }

    fn header(&self, origin: Origin, body_hash: u64) -> CommandHeader {
        let Origin { id, retention } = origin;
        CommandHeader { id, retention, body_hash, bearer: Some(self.identity.bearer()) }
    }
}
