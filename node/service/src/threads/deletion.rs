//! Use cases of deleting a thread.
//!
//! Owns: building their requests, and running the job that continues a deletion.
//! Must not know: who may delete a thread or what is erased, which the thread's shard decides.

use crate::actor::Actor;
use crate::cluster::bulk::BulkWork;
use crate::cluster::pages;
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::ThreadId;
use messenger_proto::thread_deletion::{
    ContinueThreadDeletion, DeleteThread, DeletedThread, DeletedThreadsQuery, RestoreThread, ThreadDeletionQuery,
    UserHoldQuery,
};
use messenger_router::Router;

/// Deletes a thread, which can then be restored for a day.
///
/// # Errors
/// The shard's refusal.
pub async fn delete(actor: Actor<'_>, thread: ThreadId, as_server_admin: bool) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    let op = DeleteThread { thread, actor: actor.identity.user.clone(), as_server_admin, erases_now: false };
    actor.do_once(op).await.map(drop)
}

/// Restores a deleted thread.
///
/// # Errors
/// The shard's refusal.
pub async fn restore(actor: Actor<'_>, thread: ThreadId, as_server_admin: bool) -> Result<(), Refusal> {
    actor.refuse_guest().await?;
    actor.do_once(RestoreThread { thread, actor: actor.identity.user.clone(), as_server_admin }).await.map(drop)
}

/// Returns a page of the threads that the actor can restore, and the id after which the next page starts.
///
/// # Errors
/// A shard's refusal.
pub async fn list(
    actor: Actor<'_>,
    as_server_admin: bool,
    after: Option<ThreadId>,
    limit: u32,
) -> Result<(Vec<DeletedThread>, Option<ThreadId>), Refusal> {
    actor.require(Feature::ThreadDeletion)?;
    let query = DeletedThreadsQuery { viewer: actor.identity.user.clone(), as_server_admin, after, limit };
    // Shards order threads by slot first.
    let position = |thread| (messenger_proto::slot::Slot::of_thread(thread), thread);
    let mut parts = Vec::new();
    for (_, answer) in actor.router.ask_all(&query, actor.deadline).await {
        let answer = answer?;
        parts.push((answer.threads, answer.stopped_at.map(position)));
    }
    let (threads, next) = pages::merge(parts, |deleted| position(deleted.thread), limit as usize);
    Ok((threads, next.map(|(_, thread)| thread)))
}

/// Runs a thread's job until its next step has to wait.
///
/// # Errors
/// A shard's refusal.
pub async fn advance(router: &Router, work: &BulkWork, thread: ThreadId) -> Result<(), Refusal> {
    let pair = work.step(|deadline| router.ask(ThreadDeletionQuery { thread }, deadline)).await?.pair;
    loop {
        let mut held_members = Vec::new();
        for user in &pair {
            if work.step(|deadline| router.ask(UserHoldQuery { user: user.clone() }, deadline)).await?.is_held {
                held_members.push(user.clone());
            }
        }
        // If the thread was deleted after the first query, its erasure is not due before the next run.
        if !work.execute(router, ContinueThreadDeletion { thread, held_members }).await?.more {
            return Ok(());
        }
    }
}
