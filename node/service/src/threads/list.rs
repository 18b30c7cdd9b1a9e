//! Use cases of the list of a user's threads.
//!
//! Owns: reading a user's thread index within the bounds that service accounts need, and querying the shards of its threads.
//! Must not know: cursors, or how an ordinary user's list is sorted.

use super::{dormancy, groups};
use crate::actor::Actor;
use messenger_erased::boxed;
use messenger_proto::compliance::{JOINED_THREADS_MAX, JoinedThreadsQuery};
use messenger_proto::dormancy::{DormantPage, DormantPageRequest};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::metadata::ThreadFilter;
use messenger_proto::model::ThreadSummary;
use messenger_proto::query::{ActivityQuery, SummariesQuery, ThreadActivity, UserThreadsAnswer, UserThreadsQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::service_accounts::{
    ListedThreads, ListedThreadsQuery, SORTED_THREADS_MAX, SharedThreadsQuery, ThreadIndex, ThreadIndexQuery,
};
use messenger_proto::slot::Slot;
use messenger_router::Router;
use std::collections::{HashMap, HashSet};
use tokio::time::Instant;

/// The threads of a user.
pub(crate) struct WorkingSet {
    /// In order of id.
    pub(crate) threads: Vec<ThreadId>,
    /// The user is a service account with too many threads, and these are the most recently active.
    pub(crate) is_partial: bool,
}

impl WorkingSet {
    pub(crate) fn of(answer: UserThreadsAnswer) -> Self {
        Self { is_partial: answer.is_partial, threads: ids(answer) }
    }
}

/// The actor's threads, for a result that reports whether it is partial.
pub(crate) async fn working_set(actor: Actor<'_>) -> Result<WorkingSet, Refusal> {
    read(actor, &actor.identity.user, false).await
}

/// The threads that a user is in, in order of id. Of a service account with too many, only the most recently active.
///
/// # Errors
/// The shard's refusal.
pub async fn of_user(actor: Actor<'_>, user: &UserId) -> Result<Vec<ThreadId>, Refusal> {
    Ok(read(actor, user, false).await?.threads)
}

/// As [`of_user`], without message requests and channels.
///
/// # Errors
/// The shard's refusal.
pub async fn accepted_by(actor: Actor<'_>, user: &UserId) -> Result<Vec<ThreadId>, Refusal> {
    Ok(read(actor, user, true).await?.threads)
}

async fn read(actor: Actor<'_>, user: &UserId, accepted: bool) -> Result<WorkingSet, Refusal> {
    let answer = actor.ask(UserThreadsQuery { user: user.clone(), left_since: None, accepted }).await?;
    Ok(WorkingSet::of(answer))
}

fn ids(answer: UserThreadsAnswer) -> Vec<ThreadId> {
    answer.threads.into_iter().map(|row| row.thread).collect()
}

/// Every thread that a user is in, in order of id, however many there are. Each query has the deadline that `deadline` returns.
///
/// # Errors
/// The shard's refusal.
pub async fn all_of(
    router: &Router,
    user: &UserId,
    deadline: impl Fn() -> Instant + Send,
) -> Result<Vec<ThreadId>, Refusal> {
    let query = UserThreadsQuery { user: user.clone(), left_since: None, accepted: false };
    let until = deadline();
    let index = router.ask(query, until).await?;
    if !index.is_partial {
        return Ok(ids(index));
    }
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let until = deadline();
        let threads = router.ask(JoinedThreadsQuery { user: user.clone(), after }, until).await?.threads;
        after = threads.last().copied().filter(|_| threads.len() == JOINED_THREADS_MAX);
        // The page includes threads that the user has left.
        let current = SharedThreadsQuery { user: user.clone(), threads, accepted: false };
        all.extend(router.ask(current, until).await?.threads);
        if after.is_none() {
            return Ok(all);
        }
    }
}

/// A user's threads, unless the account is large.
pub(crate) async fn index(actor: Actor<'_>, user: &UserId, accepted: bool) -> Result<ThreadIndex, Refusal> {
    actor.ask(ThreadIndexQuery { user: user.clone(), accepted }).await
}

/// The threads that the actor shares with `other`, in order of id. With `accepted`, only those that share presence. If both are
/// large service accounts, only the actor's recent threads are compared.
///
/// # Errors
/// A shard's refusal.
pub async fn shared(actor: Actor<'_>, other: &UserId, accepted: bool) -> Result<Vec<ThreadId>, Refusal> {
    let me = &actor.identity.user;
    let (own, mut theirs) = tokio::try_join!(index(actor, me, accepted), index(actor, other, accepted))?;
    let (user, threads) = match (own.is_large, theirs.is_large) {
        (false, false) => {
            theirs.threads.retain(|thread| own.threads.binary_search(thread).is_ok());
            return Ok(theirs.threads);
        }
        (false, true) => (other, own.threads),
        (true, false) => (me, theirs.threads),
        (true, true) => (other, read(actor, me, accepted).await?.threads),
    };
    Ok(actor.ask(SharedThreadsQuery { user: user.clone(), threads, accepted }).await?.threads)
}

/// The threads from which a page of the actor's list is made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listed {
    /// All active threads and the next dormant ones. The caller filters the active ones, and sorts both.
    All(DormantPage),
    /// The page of a large service account. It can be short or empty without being the last.
    Page {
        /// Most recently active first.
        threads: Vec<ThreadId>,
        /// Where the page ends, unless it is the last.
        end: Option<ThreadActivity>,
    },
}

/// Where a page of the list starts.
#[derive(Debug, Clone)]
pub struct PageStart {
    /// The end of the previous page.
    pub after: Option<ThreadActivity>,
    /// The position of a thread with later activity may differ from its position when the first page was read.
    pub settled_until: Millis,
}

/// Returns the threads for a page of up to `limit` rows.
///
/// # Errors
/// A shard's refusal.
pub async fn listed(
    actor: Actor<'_>,
    selection: (ThreadList, Option<&ThreadFilter>),
    PageStart { after, settled_until }: PageStart,
    limit: usize,
) -> Result<Listed, Refusal> {
    let user = &actor.identity.user;
    let examined = if selection.1.is_some() { SORTED_THREADS_MAX } else { SORTED_THREADS_MAX.min(limit + 1) };
    let dormant = dormancy::history(actor.router).filter(|_| selection.1.is_none()).map(|history| DormantPageRequest {
        history,
        device: actor.identity.device.clone(),
        active_until: settled_until,
    });
    let query = ListedThreadsQuery { user: user.clone(), list: selection.0, after, limit: examined as u32, dormant };
    let mut next = match actor.ask(query).await? {
        ListedThreads::All(all) => return Ok(Listed::All(DormantPage { active: ids(all), ..DormantPage::default() })),
        ListedThreads::Divided(page) => return Ok(Listed::All(page)),
        ListedThreads::Next(next) => next.threads,
    };
    let mut end = next.last().filter(|_| next.len() == examined).cloned();
    // Only a thread's shard knows whether the thread is hidden or matches the filter.
    let candidates: Vec<ThreadId> = next.iter().map(|row| row.thread).collect();
    let matching = boxed(groups::active_matching(actor, selection, &candidates, Millis(MessageId::MS_MAX))).await?;
    let matching: HashSet<ThreadId> = matching.into_iter().map(|row| row.thread).collect();
    next.retain(|row| matching.contains(&row.thread));
    if next.len() > limit {
        next.truncate(limit);
        end = next.last().cloned();
    }
    Ok(Listed::Page { threads: next.into_iter().map(|row| row.thread).collect(), end })
}

/// When each of some threads was last active, as of an instant; of those that are on one of the actor's lists.
///
/// # Errors
/// A shard's refusal.
pub async fn active(
    actor: Actor<'_>,
    list: ThreadList,
    threads: &[ThreadId],
    as_of: Millis,
) -> Result<Vec<ThreadActivity>, Refusal> {
    let viewer = &actor.identity.user;
    let ask = |threads| ActivityQuery { viewer: viewer.clone(), threads, as_of, list: Some(list), filter: None };
    Ok(each(actor, threads, ask).await?.into_iter().flat_map(|answer| answer.threads).collect())
}

/// Rows of the list in the order asked for; a thread that was left in between has none.
///
/// # Errors
/// A shard's refusal.
pub async fn summaries(actor: Actor<'_>, threads: &[ThreadId]) -> Result<Vec<ThreadSummary>, Refusal> {
    let (viewer, device) = (&actor.identity.user, &actor.identity.device);
    let ask = |threads| SummariesQuery { viewer: viewer.clone(), device: device.clone(), threads };
    let answers = each(actor, threads, ask).await?.into_iter().flat_map(|answer| answer.summaries);
    Ok(in_order(answers, threads))
}

/// As [`summaries`], but reads only the rows that are not in `known`.
///
/// # Errors
/// A shard's refusal.
pub async fn complete_rows(
    actor: Actor<'_>,
    threads: &[ThreadId],
    mut known: Vec<ThreadSummary>,
) -> Result<Vec<ThreadSummary>, Refusal> {
    let have: HashSet<ThreadId> = known.iter().map(|row| row.thread.id).collect();
    let missing: Vec<ThreadId> = threads.iter().copied().filter(|thread| !have.contains(thread)).collect();
    if !missing.is_empty() {
        known.extend(summaries(actor, &missing).await?);
    }
    Ok(in_order(known, threads))
}

/// Selects the rows of `threads`, in that order.
fn in_order(rows: impl IntoIterator<Item = ThreadSummary>, threads: &[ThreadId]) -> Vec<ThreadSummary> {
    let mut found: HashMap<_, _> = rows.into_iter().map(|row| (row.thread.id, row)).collect();
    threads.iter().filter_map(|thread| found.remove(thread)).collect()
}

/// Asks each thread's shard for its part; any refusal is the answer.
async fn each<Q: ShardQuery>(
    actor: Actor<'_>,
    threads: &[ThreadId],
    ask: impl Fn(Vec<ThreadId>) -> Q,
) -> Result<Vec<Q::Answer>, Refusal> {
    ask_shards(actor, threads, ask).await.into_iter().collect()
}

/// Sends each shard a query about its part of `threads`, and returns one result for each shard.
pub(crate) async fn ask_shards<Q: ShardQuery>(
    actor: Actor<'_>,
    threads: &[ThreadId],
    ask: impl Fn(Vec<ThreadId>) -> Q,
) -> Vec<Result<Q::Answer, Refusal>> {
    actor.router.ask_grouped(threads.to_vec(), |thread| Slot::of_thread(*thread), ask, actor.deadline).await
}
