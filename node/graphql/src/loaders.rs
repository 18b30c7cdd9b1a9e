//! Batched reads of users, conversation summaries and quoted messages.
//!
//! Owns: combining the reads of one level of a result, and how long a subscription reuses profiles.
//! Must not know: the schema's types.
//! Invariants: a batch is charged as the REST request that would read it; nothing is shared between operations.

use crate::failure::Failure;
use crate::run::Run;
use async_graphql::Context;
use async_graphql::dataloader::{DataLoader, HashMapCache, Loader};
use futures_util::future::join_all;
use messenger_base::api::view::MessageView;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use messenger_proto::limits::PROFILES_MAX;
use messenger_proto::model::{Message, ThreadSummary};
use messenger_service::users::profiles;
use messenger_service::users::profiles::SeenUser;
use messenger_service::{messages, threads};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a subscription reuses the profiles that it has read.
const PROFILES_KEPT: Duration = Duration::from_secs(5);

/// The loaders of one operation.
pub(crate) struct Loaders {
    pub(crate) users: DataLoader<Source, HashMapCache>,
    /// Without a cache, because a mutation may change a thread between two reads.
    pub(crate) rows: DataLoader<Source>,
    users_since: Mutex<Instant>,
}

impl Loaders {
    pub(crate) fn new(run: &Arc<Run>) -> Self {
        let users = DataLoader::with_cache(Source(Arc::clone(run)), tokio::spawn, HashMapCache::default());
        let rows = DataLoader::new(Source(Arc::clone(run)), tokio::spawn);
        Self {
            users: users.max_batch_size(PROFILES_MAX),
            rows: rows.max_batch_size(PROFILES_MAX),
            users_since: Mutex::new(Instant::now()),
        }
    }

    /// The loaders of a resolver. `execute` attaches them to every request.
    pub(crate) fn of<'a>(ctx: &Context<'a>) -> &'a Arc<Self> {
        ctx.data_unchecked()
    }

    /// Discards profiles that are too old for the next event.
    pub(crate) fn expire(&self) {
        let mut since = self.users_since.lock().unwrap_or_else(PoisonError::into_inner);
        if since.elapsed() >= PROFILES_KEPT {
            self.users.clear::<UserId>();
            *since = Instant::now();
        }
    }
}

/// Reads batches through the service layer.
pub(crate) struct Source(Arc<Run>);

impl Loader<UserId> for Source {
    /// `None` for a user without a profile, so that the absence is cached too.
    type Value = Option<Arc<SeenUser>>;
    type Error = Failure;

    async fn load(&self, users: &[UserId]) -> Result<HashMap<UserId, Self::Value>, Failure> {
        let _turn = self.0.begin_read("listUsers").await?;
        let seen = profiles::several(self.0.actor(), users, self.0.api.gateway.now()).await?;
        let mut found: HashMap<_, _> = users.iter().map(|user| (user.clone(), None)).collect();
        found.extend(seen.into_iter().map(|seen| (seen.user.clone(), Some(Arc::new(seen)))));
        Ok(found)
    }
}

impl Loader<ThreadId> for Source {
    type Value = Arc<ThreadSummary>;
    type Error = Failure;

    async fn load(&self, ids: &[ThreadId]) -> Result<HashMap<ThreadId, Self::Value>, Failure> {
        let _turn = self.0.begin_read("listThreads").await?;
        let summaries = threads::summaries(self.0.actor(), ids).await?;
        self.0.add_loaded(summaries.iter().map(summary_bytes).sum());
        Ok(summaries.into_iter().map(|summary| (summary.thread.id, Arc::new(summary))).collect())
    }
}

impl Loader<MessageId> for Source {
    /// Each message has its own result, so that an unavailable one does not fail the batch.
    type Value = Result<Arc<Message>, Failure>;
    type Error = Failure;

    async fn load(&self, ids: &[MessageId]) -> Result<HashMap<MessageId, Self::Value>, Failure> {
        let found = join_all(ids.iter().map(|id| visible_message(&self.0, *id))).await;
        Ok(ids.iter().zip(found).filter_map(|(id, found)| Some((*id, found.transpose()?.map(Arc::new)))).collect())
    }
}

/// Reads a message; `None` if the user may not see it.
pub(crate) async fn visible_message(run: &Run, id: MessageId) -> Result<Option<Message>, Failure> {
    let _turn = run.begin_read("getMessage").await?;
    match messages::one(run.actor(), id).await {
        Ok(message) => {
            run.add_loaded(MessageView::size_hint(&message));
            Ok(Some(message))
        }
        Err(refusal) if matches!(refusal.code, ErrorCode::NotFound | ErrorCode::NotAMember | ErrorCode::Forbidden) => {
            Ok(None)
        }
        Err(refusal) => Err(refusal.into()),
    }
}

/// The approximate memory of a summary.
pub(crate) fn summary_bytes(summary: &ThreadSummary) -> usize {
    1024 + 128 * summary.thread.participants.len() + summary.last_message.as_ref().map_or(0, MessageView::size_hint)
}
