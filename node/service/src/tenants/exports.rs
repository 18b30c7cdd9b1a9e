//! Use cases of the export of a tenant.
//!
//! Owns: creating the task, counting what the export contains, and paging through the tenant's users and threads.
//! Must not know: the format of the archive.
//! Invariants: nothing is copied. The download reads the tenant as it is at that time.

use crate::actor::Actor;
use crate::cluster::bulk::BulkWork;
use crate::cluster::pages;
use crate::tasks::{self, Halt, NewTask, Run};
use bytes::Bytes;
use messenger_proto::backend::{
    BackendThread, BackendThreadsQuery, ExportedUser, ExportedUsers, ExportedUsersQuery, ThreadPosition,
};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::request::Replied;
use messenger_proto::task::{Task, TaskKind};
use messenger_router::Router;
use serde_json::json;
use tokio::time::Instant;

/// The users or threads that each shard returns for one page.
const PER_SHARD: u32 = 50;

/// Creates the task that exports the actor's tenant.
///
/// # Errors
/// [`ErrorCode::Forbidden`] outside tenants; as for [`tasks::begin`].
pub async fn begin(actor: Actor<'_>, callback_url: Option<String>) -> Result<Replied<Task>, Refusal> {
    if actor.identity.user.tenant_name().is_none() {
        return Err(Refusal::new(ErrorCode::Forbidden, "Name the tenant to export in the Messenger-Tenant header."));
    }
    let new =
        NewTask { kind: TaskKind::TenantExport, params: Bytes::new(), input: Vec::new(), total: None, callback_url };
    tasks::begin(actor, None, new).await
}

/// Returns a page of the users of a backend's tenant.
///
/// # Errors
/// A shard's refusal.
pub async fn users(
    router: &Router,
    backend: &UserId,
    after: Option<UserId>,
    deadline: Instant,
) -> Result<ExportedUsers, Refusal> {
    let query = ExportedUsersQuery { viewer: backend.clone(), after, limit: PER_SHARD };
    let (mut users, mut ends) = (Vec::<ExportedUser>::new(), Vec::<UserId>::new());
    for (_, answer) in router.ask_all(&query, deadline).await {
        let part = answer?;
        users.extend(part.users);
        ends.extend(part.next);
    }
    let next = ends.into_iter().min_by(|a, b| a.as_str().cmp(b.as_str()));
    users.retain(|listed| next.as_ref().is_none_or(|end| listed.user.as_str() <= end.as_str()));
    Ok(ExportedUsers { users, next })
}

/// Returns a page of the threads of a backend's tenant, and the position after which the next page starts.
///
/// # Errors
/// A shard's refusal.
pub async fn threads(
    router: &Router,
    backend: &UserId,
    after: Option<ThreadPosition>,
    deadline: Instant,
) -> Result<(Vec<BackendThread>, Option<ThreadPosition>), Refusal> {
    let query = BackendThreadsQuery {
        viewer: backend.clone(),
        among: None,
        filter: None,
        active_since: None,
        active_before: None,
        by_activity: false,
        after,
        limit: PER_SHARD,
    };
    let mut parts = Vec::new();
    for (_, answer) in router.ask_all(&query, deadline).await {
        let part = answer?;
        parts.push((part.threads, part.stopped_at));
    }
    Ok(pages::merge(parts, |listed| listed.position, usize::MAX))
}

/// Counts the users and threads of an export.
///
/// # Errors
/// A shard's refusal.
pub async fn count(run: Run, work: BulkWork) -> Result<String, Halt> {
    let (mut people, mut readable, mut encrypted) = (0_usize, 0_usize, 0_usize);
    let mut position = Some(None);
    while let Some(after) = position {
        let page = work.step(|deadline| users(&run.router, &run.user, after, deadline)).await?;
        people += page.users.len();
        position = page.next.map(Some);
    }
    let mut position = Some(None);
    while let Some(after) = position {
        let (found, next) = work.step(|deadline| threads(&run.router, &run.user, after, deadline)).await?;
        let included = found.iter().filter(|listed| listed.thread.encryption.is_readable()).count();
        readable += included;
        encrypted += found.len() - included;
        position = next.map(Some);
    }
    Ok(json!({ "users": people, "threads": readable, "encrypted_threads": encrypted }).to_string())
}
