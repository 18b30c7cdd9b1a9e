//! The job that adds a new account to the default channels.
//!
//! Owns: its steps, and sharing one lookup of the default channels among concurrent jobs.
//! Must not know: how often the job is retried.
//! Invariants: a job uses only a lookup that started after the job did, so it misses no channel that was a default channel when
//! the account was created.

use crate::organization::guests;
use messenger_proto::accounts::AccountQuery;
use messenger_proto::channel::{DefaultChannelsQuery, JoinBasis, JoinChannel};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::request::CommandHeader;
use messenger_router::Router;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The time for one step of the job.
const STEP_WITHIN: Duration = Duration::from_secs(10);

/// The default channels of the shards that responded.
#[derive(Debug, Clone, Default)]
struct Found {
    threads: Vec<ThreadId>,
    /// The error of a shard that did not.
    failure: Option<Refusal>,
}

/// Lets a node's concurrent jobs share one query of all shards.
#[derive(Debug, Default)]
pub struct DefaultsLookup {
    /// The number of lookups that have started.
    started: AtomicU64,
    /// The number and the result of the latest finished lookup. It is locked while a lookup runs.
    latest: Mutex<(u64, Found)>,
}

impl DefaultsLookup {
    fn position(&self) -> u64 {
        self.started.load(Ordering::SeqCst)
    }

    /// Returns the result of a lookup that started after `position`, and runs `query` if there is none. Failures are shared too, so
    /// a caller waits for at most two lookups.
    async fn after(&self, position: u64, query: impl Future<Output = Found>) -> Found {
        let mut latest = self.latest.lock().await;
        if latest.0 <= position {
            let number = self.started.fetch_add(1, Ordering::SeqCst) + 1;
            let found = query.await;
            *latest = (number, found);
        }
        latest.1.clone()
    }
}

async fn query_all_shards(router: &Router) -> Found {
    let mut found = Found::default();
    for (_, result) in router.ask_all(&DefaultChannelsQuery {}, Instant::now() + STEP_WITHIN).await {
        match result {
            Ok(channels) => found.threads.extend(channels.threads),
            Err(refusal) => found.failure = Some(refusal),
        }
    }
    found
}

/// Adds a new account to every default channel that it has never been a member of. For a promoted guest, also applies the
/// user groups.
///
/// # Errors
/// A retryable refusal of a shard. The channels of the other shards have been joined.
pub async fn join_defaults(router: &Router, lookup: &DefaultsLookup, user: &UserId) -> Result<(), Refusal> {
    // Read before the first request, so that all jobs that start together can use the same lookup.
    let position = lookup.position();
    // The account may have become a guest since the job was enqueued.
    let account = router.ask(AccountQuery { user: user.clone() }, Instant::now() + STEP_WITHIN).await?.account;
    if account.as_ref().is_some_and(|account| account.is_guest) {
        return Ok(());
    }
    let mut outcome = Ok(());
    // A promotion enqueues this job in its first write, and its second write may have been interrupted.
    if account.and_then(|account| account.guest).is_some_and(|terms| terms.was_promoted) {
        outcome = guests::apply_groups(router, user, Instant::now() + STEP_WITHIN).await;
    }
    let Found { threads, failure } = lookup.after(position, Box::pin(query_all_shards(router))).await;
    for thread in threads {
        let op = JoinChannel { thread, user: user.clone(), basis: JoinBasis::NewAccount, access: None };
        match router.run(CommandHeader::INTERNAL, op, Instant::now() + STEP_WITHIN).await {
            Ok(_) => {}
            Err(refusal) if refusal.code.retryable() => outcome = Err(refusal),
            Err(refusal) if refusal.code == ErrorCode::ThreadFull => {
                tracing::warn!(%thread, "a new account was not added to a default channel, which is full");
            }
            // The channel has changed, or the user has already left it.
            Err(refusal) => tracing::debug!(%thread, %refusal, "skipped a default channel"),
        }
    }
    failure.map_or(outcome, Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::ready;

    #[tokio::test]
    async fn jobs_share_only_a_lookup_that_started_after_them() {
        let lookup = DefaultsLookup::default();
        let found = |number: u8| Found { threads: vec![ThreadId([number; 16])], failure: None };
        let (early, mut late) = (lookup.position(), 0);
        let first = async {
            late = lookup.position();
            found(1)
        };
        assert_eq!(lookup.after(early, first).await.threads, found(1).threads);
        assert_eq!(lookup.after(early, ready(found(2))).await.threads, found(1).threads);
        assert_eq!(lookup.after(late, ready(found(3))).await.threads, found(3).threads);
    }
}
