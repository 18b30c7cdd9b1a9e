//! The preview of a maximum age: how many messages it would erase, and when.
//!
//! Owns: the limits of a count.
//! Must not know: which messages count, or who is a server admin, which the caller has checked.
//! Invariants: a count that reaches a limit is reported as a lower bound. Only server admins can infer a legal hold from it.

use super::retention;
use crate::actor::Actor;
use futures_util::future::try_join_all;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Millis, ShardId, ThreadId};
use messenger_proto::retention::{ErasableQuery, ThreadRetentionQuery};
use messenger_proto::slot::Slot;
use messenger_router::Router;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The time after which a count requests no further page.
const COUNT_FOR: Duration = Duration::from_secs(2);
/// The maximum number of pages for one thread. It is low because any user can create a group and preview it.
const THREAD_PAGES_MAX: usize = 25;
/// The number of shards that count concurrently.
const CONCURRENT_SHARDS: usize = 8;

/// The maximum age that a preview is for.
#[derive(Debug, Clone, Copy)]
pub enum PreviewScope {
    /// That of the actor's tenant or, outside tenants, of the cluster.
    Cluster,
    /// A thread's, for a server admin.
    AnyThread(ThreadId),
    /// That of a group or channel, for one of its admins.
    OwnThread(ThreadId),
}

/// The effect that a maximum age would have.
#[derive(Debug, Clone, Copy)]
pub struct Preview {
    /// The number of existing messages that exceed the age when it takes effect.
    pub messages: u64,
    /// False if `messages` is a lower bound.
    pub is_complete: bool,
    /// When the age takes effect, or `None` if it does so immediately.
    pub delayed_until: Option<Millis>,
}

/// Previews a maximum age of `seconds` that is set at `now`.
///
/// # Errors
/// The refusal of any shard.
pub async fn preview(
    actor: Actor<'_>,
    scope: PreviewScope,
    seconds: u32,
    delay_s: Option<u32>,
    now: Millis,
) -> Result<Preview, Refusal> {
    let (thread, admin) = match scope {
        PreviewScope::Cluster => (None, None),
        PreviewScope::AnyThread(thread) => (Some(thread), None),
        PreviewScope::OwnThread(thread) => (Some(thread), Some(actor.identity.user.clone())),
    };
    let includes_held = admin.is_some();
    if thread.is_none() {
        retention::check_sets_max_age(&actor)?;
    }
    // The count names no user, so this query must reject a thread of another tenant.
    let setting = match thread {
        Some(thread) => actor.ask(ThreadRetentionQuery { thread, admin, viewer: actor.tenant_viewer() }).await?,
        None => retention::of_tenant_or_cluster(actor).await?,
    };
    let delayed_until = setting.delayed_until(seconds, delay_s.unwrap_or(0), now);
    let sent_until = Millis(delayed_until.unwrap_or(now).0.saturating_sub(u64::from(seconds) * 1_000));
    let query = ErasableQuery { thread, sent_until, from: None, includes_held, tenant: actor.identity.user.tenant() };
    let (messages, is_complete) = match thread {
        Some(thread) => count_in_thread(actor.router, thread, query, actor.deadline).await?,
        None => count_in_cluster(actor.router, &query, actor.deadline).await?,
    };
    Ok(Preview { messages, is_complete, delayed_until })
}

async fn count_in_thread(
    router: &Router,
    thread: ThreadId,
    mut query: ErasableQuery,
    deadline: Instant,
) -> Result<(u64, bool), Refusal> {
    let (mut messages, until) = (0, Instant::now() + COUNT_FOR);
    for _ in 0..THREAD_PAGES_MAX {
        let page = router.ask_at(Slot::of_thread(thread), query.clone(), deadline).await?;
        messages += page.messages;
        query.from = page.next;
        if page.next.is_none() || Instant::now() >= until {
            break;
        }
    }
    Ok((messages, query.from.is_none()))
}

async fn count_in_cluster(router: &Router, query: &ErasableQuery, deadline: Instant) -> Result<(u64, bool), Refusal> {
    let (mut messages, until, shards) = (0, Instant::now() + COUNT_FOR, router.shard_count());
    let mut unfinished: VecDeque<_> = (0..shards).map(|shard| (ShardId(shard), None)).collect();
    while !unfinished.is_empty() && Instant::now() < until {
        let round: Vec<_> = unfinished.drain(..unfinished.len().min(CONCURRENT_SHARDS)).collect();
        let ask = |(shard, from)| router.ask_on(shard, ErasableQuery { from, ..query.clone() }, deadline);
        let pages = try_join_all(round.iter().copied().map(ask)).await?;
        for ((shard, _), page) in round.into_iter().zip(pages) {
            messages += page.messages;
            unfinished.extend(page.next.map(|next| (shard, Some(next))));
        }
    }
    // A split moves threads to a shard that was not counted.
    Ok((messages, unfinished.is_empty() && shards == router.shard_count()))
}
