//! Use cases of saved messages, reminders and scheduled messages.
//!
//! Owns: reading the messages that the lists refer to.
//! Must not know: how the lists are stored.
//! Invariants: a message is read from its own shard with the user's current rights every time that it is shown.

pub mod reminders;
pub mod saved;
pub mod scheduled;
pub mod sending;

use crate::actor::Actor;
use futures_util::future::join_all;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::MessageId;
use messenger_proto::model::Message;
use messenger_proto::query::MessageQuery;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for one step of a job.
const STEP_WITHIN: Duration = Duration::from_secs(10);

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// Returns a message that the actor wants to save or be reminded of.
async fn target(actor: Actor<'_>, id: MessageId) -> Result<Message, Refusal> {
    let message = super::one(actor, id).await?;
    if message.deleted { Err(Refusal::new(ErrorCode::MessageDeleted, "The message was deleted.")) } else { Ok(message) }
}

/// A page of entries with their messages.
pub struct Page<T, Cursor> {
    /// The entries whose messages could be read.
    pub entries: Vec<(T, Message)>,
    /// The position of the next page.
    pub next: Option<Cursor>,
    /// The error of file storage, if it has caused entries to be omitted.
    pub unavailable: Option<Refusal>,
}

impl<T, Cursor> Page<T, Cursor> {
    /// Requires that no entry was omitted.
    ///
    /// # Errors
    /// The error of file storage.
    pub fn complete(mut self) -> Result<Self, Refusal> {
        self.unavailable.take().map_or(Ok(self), Err)
    }
}

/// Reads the messages of a page concurrently. Also returns the entries whose messages are deleted or no longer visible to the actor.
async fn read_each<T, Cursor>(
    actor: Actor<'_>,
    entries: Vec<T>,
    id_of: fn(&T) -> MessageId,
    next: Option<Cursor>,
) -> Result<(Page<T, Cursor>, Vec<T>), Refusal> {
    let reads: Vec<_> = entries.iter().map(|entry| super::one(actor, id_of(entry))).collect();
    let results = join_all(reads).await;
    let (mut page, mut unreadable) = (Page { entries: Vec::new(), next, unavailable: None }, Vec::new());
    for (entry, result) in entries.into_iter().zip(results) {
        match MessageQuery::readable(result) {
            Ok(Some(message)) => page.entries.push((entry, message)),
            Ok(None) => unreadable.push(entry),
            Err(refusal) if refusal.code == ErrorCode::StorageUnavailable => page.unavailable = Some(refusal),
            Err(refusal) => return Err(refusal),
        }
    }
    Ok((page, unreadable))
}

/// Removes entries whose messages are unreadable. They would otherwise count toward a quota, and the user cannot see them.
async fn prune(actor: Actor<'_>, op: impl Operation + Routed) {
    if let Err(error) = actor.router.run(CommandHeader::INTERNAL, op, actor.deadline).await {
        tracing::debug!(%error, "failed to remove entries of unreadable messages; the next read retries");
    }
}
