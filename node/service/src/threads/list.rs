//! Use cases of the list of a user's threads.
//!
//! Owns: asking the many shards that its rows lie in.
//! Must not know: pages and their order.

use crate::actor::Actor;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ThreadId, UserId};
use messenger_proto::inbox::ThreadList;
use messenger_proto::model::ThreadSummary;
use messenger_proto::query::{ActivityQuery, SummariesQuery, ThreadActivity, UserThreadsQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::slot::Slot;
use std::collections::HashMap;

/// The threads that a user is in, in order of id.
///
/// # Errors
/// The shard's refusal.
pub async fn of_user(actor: Actor<'_>, user: &UserId) -> Result<Vec<ThreadId>, Refusal> {
    index(actor, user, false).await
}

/// Those of them that the user has let in.
///
/// # Errors
/// The shard's refusal.
pub async fn accepted_by(actor: Actor<'_>, user: &UserId) -> Result<Vec<ThreadId>, Refusal> {
    index(actor, user, true).await
}

async fn index(actor: Actor<'_>, user: &UserId, accepted: bool) -> Result<Vec<ThreadId>, Refusal> {
    let answer = actor.ask(UserThreadsQuery { user: user.clone(), left_since: None, accepted }).await?;
    Ok(answer.threads.into_iter().map(|row| row.thread).collect())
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

/// Selects the rows of `threads`, in that order.
pub fn in_order(rows: impl IntoIterator<Item = ThreadSummary>, threads: &[ThreadId]) -> Vec<ThreadSummary> {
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
