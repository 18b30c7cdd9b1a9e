//! Use cases of retention and legal holds, and the work of the retention jobs.
//!
//! Owns: building their commands, and the pass over all shards that enforces the maximum age of the cluster or of a tenant.
//! Must not know: which messages are due, or who is a server admin, which the caller has checked.
//! Invariants: every step of a job can be repeated. That maximum age is read again before each round of batches, so a
//! change stops a pass that is in progress.

use crate::actor::Actor;
use crate::cluster::bulk::BulkWork;
use crate::cluster::pages;
use crate::threads;
use futures_util::future::join_all;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ShardId, TenantId, ThreadId};
use messenger_proto::preserved::{ErasePreserved, PreservedVersions, PreservedVersionsQuery};
use messenger_proto::request::CommandHeader;
use messenger_proto::retention::{
    ClusterMaxAgeQuery, ClusterRetentionQuery, ContinueRetention, EraseOldMessages, HeldThread, LegalHoldsQuery,
    MaxAgeSetting, OverdueThreadsQuery, RetentionRun, SetClusterMaxAge, SetLegalHold, SetThreadMaxAge, SweepCursor,
    ThreadRetentionQuery,
};
use messenger_proto::slot::Slot;
use messenger_proto::tenant_settings::{ContinueTenantRetention, SetTenantMaxAge, TenantRetentionQuery};
use messenger_proto::thread_policy::MaxAge;
use messenger_router::Router;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for one query or command of a job.
const STEP_WITHIN: Duration = Duration::from_secs(10);
/// The pause when erasure only waits for recalled blocks to be offloaded again.
const PACED_PAUSE: Duration = Duration::from_millis(500);
/// How long the cluster's job works before it stores its position.
const RUN_FOR: Duration = Duration::from_secs(20);
/// The number of batches that the cluster's job has in flight, which leaves most of a shard's log to users.
const CONCURRENT_BATCHES: usize = 4;

fn deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// Returns the cluster's maximum age.
///
/// # Errors
/// The shard's refusal.
pub async fn of_cluster(actor: Actor<'_>) -> Result<MaxAgeSetting, Refusal> {
    actor.ask(ClusterRetentionQuery {}).await
}

/// Returns the maximum age of the actor's tenant or, outside tenants, of the cluster.
///
/// # Errors
/// The shard's refusal.
pub async fn of_tenant_or_cluster(actor: Actor<'_>) -> Result<MaxAgeSetting, Refusal> {
    if actor.identity.user.tenant_name().is_some() { of_tenant(actor).await } else { of_cluster(actor).await }
}

async fn of_tenant(actor: Actor<'_>) -> Result<MaxAgeSetting, Refusal> {
    match actor.identity.user.tenant() {
        Some(tenant) => actor.ask(TenantRetentionQuery { tenant }).await,
        None => Ok(MaxAgeSetting::default()),
    }
}

/// The maximum ages that apply to a thread. The lowest one takes effect.
#[derive(Debug)]
pub struct MaxAges {
    /// The thread's.
    pub own: MaxAgeSetting,
    /// That of its tenant. Empty outside tenants.
    pub tenant: MaxAgeSetting,
    /// The cluster's.
    pub cluster: MaxAgeSetting,
}

/// Returns the maximum ages of a thread that the actor is in.
///
/// # Errors
/// A shard's refusal.
pub async fn of_thread(actor: Actor<'_>, thread: ThreadId) -> Result<MaxAges, Refusal> {
    // Reading the thread rejects a user who is not a member.
    threads::one(actor, thread).await?;
    of_any_thread(actor, thread).await
}

/// [`of_thread`] for a server admin or a backend, who need not be in the thread.
///
/// # Errors
/// A shard's refusal.
pub async fn of_any_thread(actor: Actor<'_>, thread: ThreadId) -> Result<MaxAges, Refusal> {
    let query = ThreadRetentionQuery { thread, admin: None, viewer: actor.tenant_viewer() };
    let (own, tenant, cluster) = tokio::try_join!(actor.ask(query), of_tenant(actor), of_cluster(actor))?;
    Ok(MaxAges { own, tenant, cluster })
}

/// Rejects a backend without a tenant, because the cluster's maximum age also applies to all tenants.
pub(super) fn check_sets_max_age(actor: &Actor<'_>) -> Result<(), Refusal> {
    let user = &actor.identity.user;
    if user.is_backend() && user.tenant_name().is_none() {
        let detail =
            "Only server admins manage the cluster's maximum age. Name a tenant in the Messenger-Tenant header.";
        return Err(Refusal::new(ErrorCode::Forbidden, detail));
    }
    Ok(())
}

/// Sets or removes the maximum age of the actor's tenant or, outside tenants, of the cluster. A shorter age is pending for `delay_s`
/// seconds.
///
/// # Errors
/// `forbidden` for a backend without a tenant; the shard's refusal.
pub async fn set_for_tenant_or_cluster(actor: Actor<'_>, max_age: MaxAge, delay_s: Option<u32>) -> Result<(), Refusal> {
    check_sets_max_age(&actor)?;
    check_erases_nothing(&actor, max_age.seconds.is_some())?;
    let delay_s = max_age.seconds.and(delay_s);
    match actor.identity.user.tenant() {
        Some(tenant) => actor.do_once(SetTenantMaxAge { tenant, max_age, delay_s }).await.map(drop),
        None => actor.do_once(SetClusterMaxAge { max_age, delay_s }).await.map(drop),
    }
}

/// Sets or removes a thread's maximum age. A shorter age is pending for `delay_s` seconds.
///
/// # Errors
/// The shard's refusal.
pub async fn set_for_thread(
    actor: Actor<'_>,
    thread: ThreadId,
    max_age: MaxAge,
    delay_s: Option<u32>,
    as_server_admin: bool,
) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    check_erases_nothing(&actor, max_age.seconds.is_some())?;
    let delay_s = max_age.seconds.and(delay_s);
    let op = SetThreadMaxAge { thread, actor: actor.identity.user.clone(), max_age, as_server_admin, delay_s };
    actor.do_once(op).await.map(drop)
}

/// Rejects a change that can cause erasure while the timeline is unconfirmed, because the caller may have been dismissed since its
/// branch point.
pub(super) fn check_erases_nothing(actor: &Actor<'_>, can_erase: bool) -> Result<(), Refusal> {
    if can_erase && actor.router.unconfirmed_since().is_some() {
        let detail = "Until an operator confirms the timeline, you can only place holds and remove maximum ages.";
        return Err(Refusal::new(ErrorCode::Forbidden, detail));
    }
    Ok(())
}

/// Places or releases a legal hold.
///
/// # Errors
/// The shard's refusal.
pub async fn set_hold(actor: Actor<'_>, thread: ThreadId, held: bool, reason: Option<String>) -> Result<(), Refusal> {
    check_erases_nothing(&actor, !held)?;
    actor.do_once(SetLegalHold { thread, actor: actor.identity.user.clone(), held, reason }).await.map(drop)
}

/// Returns a page of the held threads in the actor's tenant, and the id after which the next page starts.
///
/// # Errors
/// The refusal of any shard, so that no hold is silently missing.
pub async fn holds(
    actor: Actor<'_>,
    after: Option<ThreadId>,
    limit: u32,
) -> Result<(Vec<HeldThread>, Option<ThreadId>), Refusal> {
    let query = LegalHoldsQuery { after, limit: limit + 1, viewer: actor.tenant_viewer() };
    let position = |thread: ThreadId| (Slot::of_thread(thread), thread);
    let mut parts = Vec::new();
    for (_, answer) in actor.router.ask_all(&query, actor.deadline).await {
        let answer = answer?;
        parts.push((answer.threads, answer.stopped_at.map(position)));
    }
    let (threads, next) = pages::merge(parts, |held| position(held.thread), limit as usize);
    Ok((threads, next.map(|(_, thread)| thread)))
}

/// Returns a page of the message versions that a thread's hold preserves.
///
/// # Errors
/// `not_found` without a hold; the shard's refusal.
pub async fn preserved(actor: Actor<'_>, query: PreservedVersionsQuery) -> Result<PreservedVersions, Refusal> {
    actor.ask(query).await
}

/// Erases the versions that a released hold preserved, one batch at a time.
///
/// # Errors
/// The shard's refusal.
pub async fn erase_preserved(router: &Router, work: &BulkWork, thread: ThreadId) -> Result<(), Refusal> {
    while work.execute(router, ErasePreserved { thread }).await?.more {}
    Ok(())
}

/// Runs a thread's job: one batch, which also schedules the next run.
///
/// # Errors
/// The shard's refusal.
pub async fn enforce_in_thread(
    router: &Router,
    work: &BulkWork,
    thread: ThreadId,
    run: &RetentionRun,
) -> Result<(), Refusal> {
    let op = EraseOldMessages { thread, cluster_max_age_s: None, run: Some(run.due) };
    work.execute(router, op).await.map(drop)
}

/// The active maximum age of a tenant, or of the cluster.
async fn active_age(router: &Router, tenant: Option<&TenantId>) -> Result<Option<u32>, Refusal> {
    Ok(match tenant {
        Some(tenant) => router.ask(TenantRetentionQuery { tenant: tenant.clone() }, deadline()).await?.seconds,
        None => router.ask(ClusterMaxAgeQuery {}, deadline()).await?.seconds,
    })
}

/// Runs the job of a tenant, or of the cluster: continues the pass for a limited time, and schedules the next run.
///
/// # Errors
/// A shard's refusal.
pub async fn enforce_in_shards(
    router: &Router,
    work: &BulkWork,
    tenant: Option<&TenantId>,
    run: &RetentionRun,
) -> Result<(), Refusal> {
    let until = Instant::now() + RUN_FOR;
    let mut from = Some(run.from);
    while let Some(cursor) = from.filter(|_| Instant::now() < until) {
        // Without an active age, the run still ends with its command, which activates a pending one.
        let Some(max_age_s) = active_age(router, tenant).await? else { break };
        // The count is read for each page, so that the pass also visits shards that a split creates meanwhile.
        if cursor.shard >= router.shard_count() {
            from = None;
            break;
        }
        let query = OverdueThreadsQuery { max_age_s, after: cursor.after, tenant: tenant.cloned() };
        let page = work.step(|deadline| router.ask_on(ShardId(cursor.shard), query, deadline)).await?;
        if erase(router, work, tenant, page.threads.into(), until).await? {
            from = Some(SweepCursor { shard: cursor.shard + u32::from(page.next.is_none()), after: page.next });
        }
    }
    match tenant.cloned() {
        Some(tenant) => {
            let op = ContinueTenantRetention { tenant, run: run.due, from };
            router.run(CommandHeader::INTERNAL, op, deadline()).await.map(drop)
        }
        None => {
            router.run(CommandHeader::INTERNAL, ContinueRetention { run: run.due, from }, deadline()).await.map(drop)
        }
    }
}

/// Erases the overdue messages of threads in turns. Returns false if some remain at `until`.
async fn erase(
    router: &Router,
    work: &BulkWork,
    tenant: Option<&TenantId>,
    mut threads: VecDeque<ThreadId>,
    until: Instant,
) -> Result<bool, Refusal> {
    while !threads.is_empty() && Instant::now() < until {
        let round: Vec<ThreadId> = threads.drain(..threads.len().min(work.batch_size(CONCURRENT_BATCHES))).collect();
        // The age is read after the wait for admission, during which an admin may have removed it.
        let erasing = async {
            let cluster_max_age_s = active_age(router, tenant).await?;
            let batches = round.iter().copied().map(|thread| EraseOldMessages { thread, cluster_max_age_s, run: None });
            Ok::<_, Refusal>(join_all(batches.map(|op| router.run(CommandHeader::INTERNAL, op, deadline()))).await)
        };
        let replies = work.step(|_| erasing).await?;
        if replies.iter().all(|reply| matches!(reply, Err(Refusal { code: ErrorCode::RateLimited, .. }))) {
            tokio::time::sleep(PACED_PAUSE).await;
        }
        for (thread, reply) in round.into_iter().zip(replies) {
            match reply {
                // A damaged block of cold history must not delay other threads. The next pass finds this one again.
                Err(Refusal { code: ErrorCode::StorageUnavailable, .. }) => {}
                Err(Refusal { code: ErrorCode::RateLimited, .. }) => threads.push_back(thread),
                reply => threads.extend(reply?.body.more.then_some(thread)),
            }
        }
    }
    Ok(threads.is_empty())
}
