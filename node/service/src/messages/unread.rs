//! Use case of unread counts for badges.
//!
//! Owns: querying the shards of the user's threads, and the totals.
//! Must not know: how a thread's messages are counted.
//! Invariants: the totals cover every counted thread, including those that are cut from the list. If a shard is missing from
//! them, the summary is marked as partial; if no shard responds, the request fails.

use crate::actor::Actor;
use crate::threads::{self, WorkingSet};
use messenger_proto::dormancy::{DormantUnread, DormantUnreadQuery};
use messenger_proto::error::Refusal;
use messenger_proto::ids::ThreadId;
use messenger_proto::inbox::ThreadState;
use messenger_proto::request::ShardQuery;
use messenger_proto::unread::{UNREAD_THREADS_MAX, UnreadAnswer, UnreadQuery, UnreadThread};
use std::cmp::Reverse;
use std::time::Duration;
use tokio::time::Instant;

/// How long the summary waits for a shard before it is returned without that shard.
const SHARD_TIME: Duration = Duration::from_secs(3);

/// What a user has not read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnreadSummary {
    /// Unread messages in accepted threads that are neither muted nor archived.
    pub unread_count: u32,
    /// The number of those threads.
    pub unread_threads: u32,
    /// The number of message requests with unread messages that are neither muted nor archived.
    pub unread_requests: u32,
    /// Unread messages that mention the user, in accepted threads, even if they are muted or archived.
    pub unread_mentions: u32,
    /// Unread replies in followed reply threads, in accepted threads that are neither muted nor archived.
    pub unread_replies: u32,
    /// Up to [`UNREAD_THREADS_MAX`] threads with unread messages, most recently active first.
    pub threads: Vec<UnreadThread>,
    /// Whether more threads have unread messages than are listed.
    pub has_more: bool,
    /// Whether some threads were not counted completely.
    pub partial: bool,
}

/// Counts the actor's unread messages.
///
/// # Errors
/// The refusal of the actor's shard, or of a thread's shard if none of them responds.
pub async fn summary(actor: Actor<'_>) -> Result<UnreadSummary, Refusal> {
    let viewer = &actor.identity.user;
    let (own, dormant) = if let history @ Some(_) = threads::dormancy::history(actor.router) {
        let DormantUnread { active, unread } = actor.ask(DormantUnreadQuery { user: viewer.clone(), history }).await?;
        (WorkingSet::of(active), unread)
    } else {
        (threads::working_set(actor).await?, Vec::new())
    };
    let actor = Actor { deadline: actor.deadline.min(Instant::now() + SHARD_TIME), ..actor };
    let query = |threads| UnreadQuery { viewer: viewer.clone(), threads };
    let mut answers = threads::ask_shards(actor, &own.threads, query).await;
    answers.extend((!dormant.is_empty()).then_some(Ok(UnreadAnswer { threads: dormant, partial: false })));
    let summary = combine(answers)?;
    Ok(UnreadSummary { partial: summary.partial || own.is_partial, ..summary })
}

/// The answers of the shards that responded, and whether any is missing. Fails if no shard responded.
fn responded<A>(answers: Vec<Result<A, Refusal>>) -> Result<(Vec<A>, bool), Refusal> {
    if let Some(Err(refusal)) = answers.first()
        && answers.iter().all(Result::is_err)
    {
        return Err(refusal.clone());
    }
    let partial = answers.iter().any(Result::is_err);
    Ok((answers.into_iter().flatten().collect(), partial))
}

/// Queries the shards of `threads`. Returns the answers that arrive within [`SHARD_TIME`], and whether any is missing.
pub(super) async fn ask_responsive<Q: ShardQuery>(
    actor: Actor<'_>,
    threads: &[ThreadId],
    query: impl Fn(Vec<ThreadId>) -> Q,
) -> Result<(Vec<Q::Answer>, bool), Refusal> {
    let actor = Actor { deadline: actor.deadline.min(Instant::now() + SHARD_TIME), ..actor };
    responded(threads::ask_shards(actor, threads, query).await)
}

fn combine(answers: Vec<Result<UnreadAnswer, Refusal>>) -> Result<UnreadSummary, Refusal> {
    let (answers, is_missing) = responded(answers)?;
    let is_lower_bound = |thread: &UnreadThread| thread.attention.is_some_and(|attention| attention.partial);
    let partial =
        is_missing || answers.iter().any(|answer| answer.partial || answer.threads.iter().any(is_lower_bound));
    let mut threads: Vec<_> = answers.into_iter().flat_map(|answer| answer.threads).collect();
    let mut summary = UnreadSummary { partial, has_more: threads.len() > UNREAD_THREADS_MAX, ..Default::default() };
    for thread in threads.iter().filter(|thread| thread.state == ThreadState::Accepted) {
        let attention = thread.attention.unwrap_or_default();
        summary.unread_mentions = summary.unread_mentions.saturating_add(attention.mentions);
        if !thread.muted && !thread.archived {
            summary.unread_replies = summary.unread_replies.saturating_add(attention.replies);
        }
    }
    let is_unread = |thread: &&UnreadThread| thread.unread > 0 || thread.marked_unread;
    for thread in threads.iter().filter(is_unread).filter(|thread| !thread.muted && !thread.archived) {
        if thread.state == ThreadState::Accepted {
            summary.unread_count = summary.unread_count.saturating_add(thread.unread);
            summary.unread_threads += 1;
        } else {
            summary.unread_requests += 1;
        }
    }
    threads.sort_unstable_by_key(|thread| Reverse((thread.active_at, thread.thread)));
    threads.truncate(UNREAD_THREADS_MAX);
    Ok(UnreadSummary { threads, ..summary })
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::error::ErrorCode;
    use messenger_proto::ids::Millis;

    fn answer(threads: u64, partial: bool) -> UnreadAnswer {
        let thread = |number: u64| UnreadThread {
            thread: ThreadId(u128::from(number).to_be_bytes()),
            unread: 2,
            active_at: Millis(number),
            muted: false,
            archived: false,
            state: ThreadState::Accepted,
            attention: None,
            marked_unread: false,
        };
        UnreadAnswer { threads: (0..threads).map(thread).collect(), partial }
    }

    #[test]
    fn totals_include_threads_that_are_cut_from_the_list() {
        let summary = combine(vec![Ok(answer(1_001, false))]).unwrap();
        assert_eq!((summary.unread_count, summary.unread_threads), (2_002, 1_001));
        assert_eq!((summary.threads.len(), summary.has_more, summary.partial), (1_000, true, false));
        assert_eq!(summary.threads[0].active_at, Millis(1_000));
    }

    #[test]
    fn a_missing_shard_makes_the_summary_partial_and_no_shard_makes_it_fail() {
        let failed = || Err(Refusal::new(ErrorCode::Unavailable, "no leader"));
        let summary = combine(vec![failed(), Ok(answer(1, false))]).unwrap();
        assert_eq!((summary.unread_count, summary.partial), (2, true));
        assert!(combine(vec![Ok(answer(1, true))]).unwrap().partial);
        assert_eq!(combine(vec![failed(), failed()]).unwrap_err().code, ErrorCode::Unavailable);
        assert_eq!(combine(Vec::new()).unwrap(), UnreadSummary::default());
    }
}
