//! Use cases of live presence: the queries that decide who may see whose status.
//!
//! Owns: reading threads, privacy settings and blocks for that purpose.
//! Must not know: who is online, or how a status reaches a device.
//! Invariants: a function that queries several shards returns one result for each, in the order of its argument.

use crate::threads::dormancy;
use messenger_proto::dormancy::OmitDormant;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, Millis, ShardId, ThreadId, UserId};
use messenger_proto::privacy::{PresenceMembersQuery, PresencePart};
use messenger_proto::query::{ActivityQuery, BlocksAnswer, BlocksQuery, PrivacyQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::service_accounts::SharedThreadsQuery;
use messenger_proto::user_state::{UserStateAnswer, UserStateQuery};
use messenger_router::Router;
use std::collections::BTreeMap;
use tokio::time::Instant;

/// The results of one kind of query that was sent to several shards.
pub type Responses<Q> = Vec<Result<<Q as ShardQuery>::Answer, Refusal>>;

/// The recipients of a user's status changes.
pub struct Audience {
    /// The threads whose members are notified.
    pub threads: Vec<ThreadId>,
    /// Whether `threads` may omit dormant threads.
    pub omits_dormant: bool,
    /// Whether the user hides the status from everyone.
    pub hides: bool,
    /// The part that the user hides, if the other part is shown.
    pub hidden_part: Option<PresencePart>,
    /// The users who are blocked, and so are not notified.
    pub away: BlocksAnswer,
}

/// Returns the recipients of a user's status changes. If `required` is set, the result omits the dormant threads that are not in it.
///
/// # Errors
/// The shard's refusal.
pub async fn audience(
    router: &Router,
    user: &UserId,
    required: Option<Vec<ThreadId>>,
    deadline: Instant,
) -> Result<Audience, Refusal> {
    let history = required.as_ref().and_then(|_| dormancy::history(router));
    let dormant = history.map(|history| OmitDormant { history, last_seen: None });
    let query = UserStateQuery { user: user.clone(), left_since: None, accepted: true, device: None, dormant };
    let UserStateAnswer { index, privacy, blocks: away, omits_dormant, .. } = *router.ask(query, deadline).await?;
    let mut threads: Vec<ThreadId> = index.threads.into_iter().map(|row| row.thread).collect();
    let mut omitted = required.filter(|_| omits_dormant).unwrap_or_default();
    omitted.retain(|thread| threads.binary_search(thread).is_err());
    if !omitted.is_empty() {
        // The user may have left some of them.
        let query = SharedThreadsQuery { user: user.clone(), threads: omitted, accepted: true };
        threads.extend(router.ask(query, deadline).await?.threads);
    }
    let hidden_part = privacy.partly_hidden.first().map(|hidden| hidden.part);
    Ok(Audience { threads, omits_dormant, hides: !privacy.hidden.is_empty(), hidden_part, away })
}

/// Returns the users whom `user` blocks.
///
/// # Errors
/// The shard's refusal.
pub async fn blocks(router: &Router, user: &UserId, deadline: Instant) -> Result<BlocksAnswer, Refusal> {
    router.ask(BlocksQuery { user: user.clone() }, deadline).await
}

/// Returns, for each shard, which of its `users` hide their status from `viewer`, or from everyone if there is no viewer.
pub async fn hidden(
    router: &Router,
    viewer: Option<&UserId>,
    users: &BTreeMap<ShardId, Vec<UserId>>,
    deadline: Instant,
) -> Responses<PrivacyQuery> {
    let query = |users: &Vec<UserId>| PrivacyQuery { users: users.clone(), viewer: viewer.cloned() };
    router.ask_each(users.iter().map(|(shard, users)| (*shard, query(users))).collect(), deadline).await
}

/// Returns, for each shard, when its `threads` were last active.
pub async fn activity(
    router: &Router,
    viewer: &UserId,
    threads: BTreeMap<ShardId, Vec<ThreadId>>,
    deadline: Instant,
) -> Responses<ActivityQuery> {
    let query = |threads| ActivityQuery {
        viewer: viewer.clone(),
        threads,
        as_of: Millis(MessageId::MS_MAX),
        list: None,
        filter: None,
    };
    router.ask_each(threads.into_iter().map(|(shard, threads)| (shard, query(threads))).collect(), deadline).await
}

/// Returns, for each of `threads`, the other members who share presence through it. It may omit the users of earlier threads, and
/// those after the first `limit`.
pub async fn members(
    router: &Router,
    viewer: &UserId,
    threads: &[(ShardId, ThreadId)],
    limit: u32,
    deadline: Instant,
) -> Vec<Result<Vec<UserId>, Refusal>> {
    let mut queries = BTreeMap::new();
    for (shard, thread) in threads {
        let empty = || PresenceMembersQuery { viewer: viewer.clone(), threads: Vec::new(), limit };
        queries.entry(*shard).or_insert_with(empty).threads.push(*thread);
    }
    let shards: Vec<ShardId> = queries.keys().copied().collect();
    let answers = router.ask_each(queries.into_iter().collect(), deadline).await;
    let (mut found, mut failures) = (BTreeMap::new(), BTreeMap::<ShardId, Refusal>::new());
    for (shard, answer) in shards.into_iter().zip(answers) {
        match answer {
            Ok(answer) => found.extend(answer.threads.into_iter().map(|it| (it.thread, it.users))),
            Err(refusal) => drop(failures.insert(shard, refusal)),
        }
    }
    let results = threads.iter().map(|(shard, thread)| match failures.get(shard) {
        Some(refusal) => Err(refusal.clone()),
        None => Ok(found.remove(thread).unwrap_or_default()),
    });
    results.collect()
}
