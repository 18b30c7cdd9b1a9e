//! Deleting messages for the user only.
//!
//! Owns: requesting such deletions, and applying those that the server reports.
//! Must not know: how the store erases a message.
//! Invariants: a `me` frame is acknowledged only after the deletions that it reports are applied, so a crash repeats the work.

use super::connection::FrameRetries;
use super::{Event, Inner, Messenger, Result};
use crate::text::shown;
use messenger_proto::ids::{MessageId, ThreadId};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::{Arc, PoisonError};

/// The maximum number of ids in a request.
const BATCH_MAX: usize = 100;
/// Bounds the size of a transaction when a long history is cleared.
const ERASED_PER_WRITE: usize = 1_000;

#[derive(Deserialize)]
struct Id(#[serde(with = "shown")] MessageId);

#[derive(Deserialize)]
struct DeletionPage {
    message_ids: Vec<Id>,
    /// The number of deletions up to the end of this page.
    count: u64,
}

impl Inner {
    /// Applies the deletions that a `me` frame reports.
    pub(super) async fn apply_deletions(self: &Arc<Self>, frame: &Value) -> Result<()> {
        let Some(thread) = frame["thread_id"].as_str().and_then(|id| id.parse().ok()) else { return Ok(()) };
        self.apply_cleared(thread, frame).await?;
        match frame["deleted_for_me"].as_u64() {
            Some(count) => self.sync_deletions(thread, count).await,
            None => Ok(()),
        }
    }

    /// Erases the messages that hiding a thread has deleted, according to the user's settings of that thread.
    pub(super) async fn apply_cleared(self: &Arc<Self>, thread: ThreadId, settings: &Value) -> Result<()> {
        let Some(seq) = settings["cleared_seq"].as_u64() else { return Ok(()) };
        self.write(move |inner| inner.erase_cleared(thread, seq)).await
    }

    fn erase_cleared(&self, thread: ThreadId, seq: u64) -> Result<()> {
        let Some(ids) = self.key_store.uncleared(thread, seq)? else { return Ok(()) };
        for batch in ids.chunks(ERASED_PER_WRITE) {
            self.erase(thread, batch, None)?;
        }
        Ok(self.key_store.set_cleared(thread, seq)?)
    }

    fn erase(&self, thread_id: ThreadId, ids: &[MessageId], applied: Option<u64>) -> Result<()> {
        let _erasing = self.erasing.lock().unwrap_or_else(PoisonError::into_inner);
        let erased = self.key_store.delete_for_me(thread_id, ids, applied)?;
        self.events.forget(&erased.iter().copied().collect());
        for id in erased {
            self.events.emit(Event::Removed { thread_id, id });
        }
        Ok(())
    }

    /// Fetches and applies the deletions that this device lacks.
    async fn sync_deletions(self: &Arc<Self>, thread: ThreadId, count: u64) -> Result<()> {
        let applied = self.write(move |inner| Ok(inner.key_store.applied_deletions(thread)?)).await?;
        // The server's count can be lower than the device's after the cluster was restored from a backup.
        let mut after = if count < applied { 0 } else { applied };
        let mut retries = FrameRetries::new(self);
        while after < count {
            let target = format!("/v1/threads/{thread}/deleted-for-me?after={after}");
            match self.rest.read::<DeletionPage>(target).await {
                Ok(page) if page.count > after => {
                    retries.reset();
                    // A page can be ahead of the frame. Recording its count would make the next frame look like a restore.
                    after = page.count.min(count);
                    let ids: Vec<MessageId> = page.message_ids.into_iter().map(|id| id.0).collect();
                    self.write(move |inner| inner.erase(thread, &ids, Some(after))).await?;
                }
                Ok(_) => break,
                Err(error) => {
                    if !retries.wait(error.into()).await? {
                        break;
                    }
                }
            }
        }
        Ok(())
    }
}

impl Messenger {
    /// Permanently deletes messages from all of the user's devices and from their backup. The other members still see them. Each
    /// device reports an [`Event::Removed`] for each message.
    ///
    /// # Errors
    /// A request or the store failed. Messages are deleted 100 at a time, and it is safe to repeat the call.
    pub async fn delete_for_me(&self, thread: ThreadId, ids: &[MessageId]) -> Result<()> {
        for batch in ids.chunks(BATCH_MAX) {
            let body = json!({"message_ids": batch.iter().map(ToString::to_string).collect::<Vec<_>>()});
            self.request("POST", &format!("/v1/threads/{thread}/deleted-for-me"), Some(&body)).await?;
            let batch = batch.to_vec();
            self.inner.write(move |inner| inner.erase(thread, &batch, None)).await?;
        }
        Ok(())
    }
}
