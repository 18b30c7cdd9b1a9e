//! The search index as one read of a replica uses it.
//!
//! Owns: the limit on concurrent searches, how long a search waits for the index, and the metrics of searches.
//! Must not know: how messages are found, or whether a search is allowed.
//! Invariants: a search never waits on a reader thread, and a panic in the index fails only that search.

use super::Search;
use super::answer::{Attempt, Job};
use crate::metric_names::{SEARCH_PARTIAL, SEARCH_QUERY_SECONDS};
use crate::store::GroupReader;
use messenger_machine::cold::ColdReads;
use messenger_machine::message_search::{MessageIndex, SearchResult};
use messenger_machine::tables::TableError;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, ShardId};
use messenger_proto::message_search::SearchMessages;
use messenger_search::Query;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::{Instant, timeout_at};

/// The longest wait for the index to catch up.
const CATCH_UP_MAX: Duration = Duration::from_secs(1);

/// The state of a search that had to wait. A read keeps it between its attempts.
pub(crate) struct Waiting {
    job: Job,
    begun: Instant,
    /// After this time, the search returns a partial answer instead of waiting for the index.
    patience: Instant,
    /// The indexer's rounds, if the last attempt found the index behind.
    rounds: Option<watch::Receiver<()>>,
    permit: Option<OwnedSemaphorePermit>,
}

/// The index of one shard, for one attempt at a read.
pub(crate) struct IndexReader<'a> {
    pub(crate) search: &'a Search,
    pub(crate) shard: ShardId,
    pub(crate) rows: &'a GroupReader,
    pub(crate) reads: &'a ColdReads<'a>,
    pub(crate) deadline: Instant,
    /// The state from the previous attempt. After this attempt it is set if the read must wait with [`Search::ready`].
    pub(crate) waiting: Option<Box<Waiting>>,
}

impl IndexReader<'_> {
    fn begin(&self, message: &SearchMessages) -> Result<Box<Waiting>, Refusal> {
        let invalid = |error| Refusal::new(ErrorCode::InvalidRequest, format!("the search query {error}"));
        let text = &message.criteria.text;
        let query = if text.is_empty() { Query::ANY } else { Query::parse(text).map_err(invalid)? };
        let job = Job::new(self.search.clone(), self.shard, self.rows.clone(), query);
        let begun = Instant::now();
        let patience = begun + CATCH_UP_MAX.min(self.deadline.saturating_duration_since(begun) / 2);
        let permit = Arc::clone(&self.search.0.searches).try_acquire_owned().ok();
        Ok(Box::new(Waiting { job, begun, patience, rounds: None, permit }))
    }
}

impl MessageIndex for IndexReader<'_> {
    fn search(&mut self, message: &SearchMessages, now: Millis) -> Result<Option<SearchResult>, TableError> {
        let mut state = match self.waiting.take().map_or_else(|| self.begin(message), Ok) {
            Ok(state) => state,
            Err(refusal) => return Ok(Some(Err(refusal))),
        };
        let Some(_permit) = state.permit.take() else {
            self.waiting = Some(state);
            return Ok(None);
        };
        // Subscribing before the attempt ensures that no round is missed.
        let (rounds, can_wait) = (self.search.0.rounds.subscribe(), Instant::now() < state.patience);
        let Ok(attempt) = catch_unwind(AssertUnwindSafe(|| state.job.attempt(message, self.reads, now, can_wait)))
        else {
            self.search.suspect(&"the search panicked");
            return Ok(Some(Err(Refusal::new(ErrorCode::Internal, "the search failed"))));
        };
        Ok(match attempt? {
            Attempt::Found(answer) => {
                metrics::histogram!(SEARCH_QUERY_SECONDS).record(state.begun.elapsed());
                metrics::counter!(SEARCH_PARTIAL).increment(answer.partial.into());
                Some(Ok(answer))
            }
            Attempt::WrongShard => Some(Err(Refusal::wrong_shard())),
            Attempt::Behind => {
                state.rounds = Some(rounds);
                self.waiting = Some(state);
                None
            }
        })
    }
}

impl Search {
    /// Waits until a search can be attempted again: for the indexer's next round if the index was behind, and then for a permit.
    pub(crate) async fn ready(&self, waiting: &mut Waiting, deadline: Instant) -> Result<(), Refusal> {
        if let Some(mut rounds) = waiting.rounds.take() {
            self.0.wake.notify_one();
            let _ = timeout_at(waiting.patience, rounds.changed()).await;
        }
        let Ok(Ok(permit)) = timeout_at(deadline, Arc::clone(&self.0.searches).acquire_owned()).await else {
            return Err(Refusal::new(ErrorCode::Overloaded, "too many searches are running; try again shortly"));
        };
        waiting.permit = Some(permit);
        Ok(())
    }
}
