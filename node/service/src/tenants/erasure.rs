//! The task that erases a tenant.
//!
//! The task works in rounds. Each round deletes the tenant's webhooks, and visits the users and threads that the shards still list.
//! It deletes those that are not deleted yet, and the ordinary jobs of users, threads and files then erase them. The task ends after
//! two consecutive rounds that find only what a legal hold keeps. It waits between them until no node accepts a credential of the
//! tenant from its cache, so the second round finds whatever such a credential has written.
//!
//! Owns: the order of those steps, the pauses between rounds, and the task's result.
//! Must not know: what the erasure of a user or a thread removes.
//! Invariants: the shards' lists are the state, so a run can start again at any point. The task belongs to the backend's id, which is
//! never deleted, and its commands carry no credential.

use super::usage::tenant_of;
use crate::access::api_keys;
use crate::access::revocations::{BELIEVED, Revocations};
use crate::actor::Actor;
use crate::actor::idempotency::IdempotencyKey;
use crate::cluster::bulk::BulkWork;
use crate::tasks::{self, Checkpoint, Halt, NewTask, Run};
use bytes::Bytes;
use futures_util::future::try_join_all;
use messenger_proto::api_key::DeleteApiKey;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ShardId, TenantId, ThreadId, UserId};
use messenger_proto::leaving::{DeleteUser, LeftMessages};
use messenger_proto::request::Replied;
use messenger_proto::task::{Progress, Task, TaskKind};
use messenger_proto::tenant_usage::{
    ReleaseTenantUser, RemainingThread, RemainingUser, SetTenantQuota, TenantQuota, TenantRemains, TenantRemainsQuery,
    TenantScan,
};
use messenger_proto::thread_deletion::DeleteThread;
use messenger_proto::webhook::{DeleteWebhook, WebhooksQuery};
use messenger_proto::wire::Wire;
use messenger_router::Router;
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The number of users or threads that are deleted at once.
const AT_ONCE: usize = 16;
/// The maximum number of held threads whose ids the result lists.
const HELD_LISTED_MAX: usize = 1_000;
/// The pause between rounds doubles from the first value to the second.
const PAUSE_MIN: Duration = Duration::from_millis(250);
const PAUSE_MAX: Duration = Duration::from_secs(15);
/// A run without progress for this long fails, so that other tenants' erasures can start and operators see the error.
const STALLED: Duration = Duration::from_mins(10);

messenger_proto::wire_struct! {
    /// The checkpoint: how many users and threads the task has deleted. A crash can lose the counts of one page.
    #[derive(Default, Copy)]
    struct TenantErasureCounts { 1 => users: u64, 2 => threads: u64 }
}

/// What one round has found.
#[derive(Debug, Default)]
struct Round {
    /// The users and threads whose erasure is in progress.
    pending: u64,
    /// The users whose files a thread still uses.
    with_used_files: u64,
    held: u64,
    held_ids: Vec<ThreadId>,
}

impl Round {
    /// The number of users and threads to wait for. Files are not awaited beside a held thread, which may keep them indefinitely.
    fn awaited(&self) -> u64 {
        self.pending + if self.held == 0 { self.with_used_files } else { 0 }
    }
}

/// Creates the task that erases the actor's tenant, whose id the caller must repeat.
///
/// # Errors
/// As [`tenant_of`] and [`tasks::begin`]; [`ErrorCode::InvalidRequest`] if `confirmed` is another tenant.
pub async fn begin(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    confirmed: &str,
    callback_url: Option<String>,
) -> Result<Replied<Task>, Refusal> {
    if tenant_of(actor)?.as_str() != confirmed {
        let refusal = Refusal::new(ErrorCode::InvalidRequest, "must be the id of the request's tenant");
        return Err(Refusal { field: Some("tenant".into()), ..refusal });
    }
    let new =
        NewTask { kind: TaskKind::TenantErasure, params: Bytes::new(), input: Vec::new(), total: None, callback_url };
    tasks::begin(actor, key, new).await
}

/// The state of a user after a step.
#[derive(Debug, Default, Clone, Copy)]
struct UserStep {
    was_deleted: bool,
    is_pending: bool,
    has_used_files: bool,
}

async fn advance_user(router: &Router, work: &BulkWork, remaining: &RemainingUser) -> Result<UserStep, Refusal> {
    let user = &remaining.user;
    if !(remaining.is_deleted || user.is_backend()) {
        // The messages are erased with their threads, unless a hold applies.
        work.execute(router, DeleteUser { user: user.clone(), messages: LeftMessages::Keep }).await?;
        return Ok(UserStep { was_deleted: true, is_pending: true, has_used_files: false });
    }
    let (mut step, mut after) = (UserStep::default(), None);
    loop {
        let released = work.execute(router, ReleaseTenantUser { user: user.clone(), after }).await?;
        step.is_pending |= released.is_pending;
        step.has_used_files |= released.has_used_files;
        after = released.next;
        if after.is_none() {
            return Ok(step);
        }
    }
}

async fn delete_thread(
    router: &Router,
    work: &BulkWork,
    backend: &UserId,
    remaining: &RemainingThread,
) -> Result<(), Refusal> {
    if !remaining.is_due {
        let op =
            DeleteThread { thread: remaining.thread, actor: backend.clone(), as_server_admin: false, erases_now: true };
        work.execute(router, op).await?;
    }
    Ok(())
}

struct Erasure {
    run: Run,
    work: BulkWork,
    revocations: Revocations,
    tenant: TenantId,
    counts: TenantErasureCounts,
}

impl Erasure {
    async fn delete_webhooks(&self) -> Result<(), Refusal> {
        let router = &self.run.router;
        for webhook in self.work.step(|deadline| router.ask(WebhooksQuery {}, deadline)).await?.webhooks {
            if webhook.owner.as_ref().is_some_and(|owner| owner.is_in(Some(&self.tenant))) {
                self.work.execute(router, DeleteWebhook { id: webhook.id }).await?;
            }
        }
        Ok(())
    }

    /// Revokes a backend's keys on all nodes, and returns whether it had any. This precedes the backend's removal from the tenant's
    /// list, so that a run after a crash still finds the backend and notifies the nodes.
    async fn revoke_keys(&self, backend: &UserId) -> Result<bool, Refusal> {
        let router = &self.run.router;
        let keys = self.work.step(|deadline| api_keys::of_user(router, backend, deadline)).await?;
        let had_keys = !keys.is_empty();
        for key in keys {
            self.work.execute(router, DeleteApiKey { user: key.user, device: key.device }).await?;
        }
        self.revocations.forget_user_everywhere(backend).await;
        Ok(had_keys)
    }

    async fn advance_page(&mut self, page: &TenantRemains, round: &mut Round) -> Result<(), Halt> {
        for remaining in page.users.iter().filter(|remaining| remaining.user.is_backend()) {
            round.pending += u64::from(self.revoke_keys(&remaining.user).await?);
        }
        let (router, work, before) = (&self.run.router, &self.work, self.counts);
        for users in page.users.chunks(AT_ONCE) {
            let steps: Vec<_> = users.iter().map(|user| advance_user(router, work, user)).collect();
            for step in try_join_all(steps).await? {
                self.counts.users += u64::from(step.was_deleted);
                round.pending += u64::from(step.is_pending);
                round.with_used_files += u64::from(step.has_used_files);
            }
        }
        for threads in page.threads.chunks(AT_ONCE) {
            let backend = &self.run.user;
            let steps: Vec<_> = threads.iter().map(|thread| delete_thread(router, work, backend, thread)).collect();
            try_join_all(steps).await?;
        }
        for thread in &page.threads {
            self.counts.threads += u64::from(!thread.is_due);
            round.pending += u64::from(!thread.is_held);
            round.held += u64::from(thread.is_held);
            if thread.is_held && round.held_ids.len() < HELD_LISTED_MAX {
                round.held_ids.push(thread.thread);
            }
        }
        if self.counts != before {
            let progress = Progress { done: self.counts.users + self.counts.threads, total: None };
            let state = self.counts.to_wire().into();
            self.run.save(Checkpoint { progress, state, ..Checkpoint::default() }).await?;
        }
        Ok(())
    }

    /// Visits the tenant's users or threads in every shard, including any that a split adds meanwhile.
    async fn sweep(&mut self, of_threads: bool, round: &mut Round) -> Result<(), Halt> {
        let (mut shard, mut from) = (0, Bytes::new());
        while shard < self.run.router.shard_count() {
            let query = TenantRemainsQuery { scan: TenantScan { tenant: self.tenant.clone(), of_threads, from } };
            let router = &self.run.router;
            let page = self.work.step(|deadline| router.ask_on(ShardId(shard), query, deadline)).await?;
            self.advance_page(&page, round).await?;
            shard += u32::from(page.next.is_none());
            from = page.next.unwrap_or_default();
        }
        Ok(())
    }

    /// Repeats rounds until two in a row await nothing, and returns the last one.
    async fn repeat_rounds(&mut self) -> Result<Round, Halt> {
        let (mut pause, mut last_awaited, mut changed_at) = (PAUSE_MIN, 0, Instant::now());
        // This is not in the checkpoint, so a run after a crash waits again.
        let mut caches_expired = false;
        loop {
            let mut round = Round::default();
            // Webhooks go first, so that they receive no event for each deletion. Users precede threads, so that they create no more.
            self.delete_webhooks().await?;
            self.sweep(false, &mut round).await?;
            self.sweep(true, &mut round).await?;
            let awaited = round.awaited();
            if awaited == 0 {
                if caches_expired {
                    return Ok(round);
                }
                // One wait covers all deleted users. Notifying the nodes of each would take this long per user while a node is down.
                sleep(BELIEVED).await;
                caches_expired = true;
                continue;
            }
            caches_expired = false;
            if awaited != last_awaited {
                (last_awaited, changed_at) = (awaited, Instant::now());
            } else if changed_at.elapsed() > STALLED {
                return Err(Halt::Retry(format!("{awaited} users or threads of the tenant are not erased yet")));
            }
            sleep(pause).await;
            pause = (2 * pause).min(PAUSE_MAX);
        }
    }
}

/// Executes a task of the kind [`TaskKind::TenantErasure`], and returns its result.
///
/// # Errors
/// Why the run has ended early.
pub async fn run_task(run: Run, work: BulkWork, revocations: Revocations) -> Result<String, Halt> {
    let Some(tenant) = run.user.tenant().filter(|_| run.user.is_backend()) else {
        return Err(Halt::failed(ErrorCode::Forbidden, "Only a tenant's backend can erase it."));
    };
    let counts = tasks::decode(&run.task.checkpoint)?;
    let mut erasure = Erasure { run, work, revocations, tenant, counts };
    let Round { held, held_ids, .. } = erasure.repeat_rounds().await?;
    let Erasure { run, work, tenant, counts, .. } = erasure;
    super::settings_erasure::erase_settings(&run.router, &work, &tenant).await?;
    work.execute(&run.router, SetTenantQuota { tenant, quota: TenantQuota::default() }).await?;
    let held_ids: Vec<String> = held_ids.iter().map(ToString::to_string).collect();
    let TenantErasureCounts { users, threads } = counts;
    Ok(json!({ "users": users, "threads": threads, "held_threads": held, "held_thread_ids": held_ids }).to_string())
}
