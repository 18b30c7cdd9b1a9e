//! The backend's use cases of threads that no user has: creation under the application's own id, and the list of all threads.
//!
//! Owns: building their requests, and merging the shards' pages.
//! Must not know: how the backend reads or changes one thread, which the ordinary use cases do.

use crate::actor::Actor;
use crate::channels;
use crate::cluster::pages;
use crate::threads::{self, NewThread};
use crate::users::mistaken_names;
use messenger_base::config::ThreadsConfig;
use messenger_erased::boxed;
use messenger_proto::backend::{BackendThread, BackendThreadsQuery, ManagedThread, ThreadPosition};
use messenger_proto::command::{CreateThread, ThreadReply};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::UserId;
use messenger_proto::model::ThreadKind;
use messenger_proto::query::ThreadCapacityQuery;
use messenger_proto::thread_id::ClusterSecret;

/// Creates a thread unless one has this id already. The members' privacy settings do not apply.
///
/// # Errors
/// [`ErrorCode::Conflict`] if the existing thread is of another kind or was deleted, or if a member is in too many threads;
/// [`ErrorCode::UserDeleted`]; a shard's refusal.
pub async fn create(
    actor: Actor<'_>,
    (secret, allowed): (&ClusterSecret, ThreadsConfig),
    managed: ManagedThread,
    new: NewThread,
) -> Result<ThreadReply, Refusal> {
    let creator = actor.identity.user.clone();
    let thread = secret.external(creator.tenant().as_ref(), &managed.external_id);
    let NewThread { kind, others, title, description, encryption, channel, metadata, has_usernames, .. } = new;
    // A repeat must succeed even if one of the first members has been deleted since.
    let exists = match threads::one(actor, thread).await {
        Ok(_) => true,
        Err(refusal) if refusal.code == ErrorCode::NotFound => false,
        Err(refusal) => return Err(refusal),
    };
    if !exists {
        threads::check_encryption(actor, allowed, encryption, None).await?;
        boxed(mistaken_names::reject(actor, "participants", if has_usernames { &others } else { &[] })).await?;
        let pair = kind == ThreadKind::OneToOne;
        let query = ThreadCapacityQuery { users: others.clone(), thread, creates: true, pair };
        boxed(threads::check_thread_capacity(actor, query)).await?;
    }
    let op = CreateThread {
        thread,
        kind,
        creator,
        others,
        title,
        description,
        access: None,
        requests: Vec::new(),
        encryption,
        channel,
        metadata,
        name_permit: None,
        membership: None,
        managed: Some(Box::new(managed)),
    };
    let run = |name_permit| actor.do_once(CreateThread { name_permit, ..op.clone() });
    channels::names::with_permit(actor, (thread, channel.is_some(), op.title.as_deref()), run).await
}

/// Returns a page of the tenant's threads, or of those of `member`, and the position after which the next page starts.
///
/// # Errors
/// [`ErrorCode::Conflict`] if there are too many threads to order by activity; a shard's refusal.
pub async fn list(
    actor: Actor<'_>,
    query: BackendThreadsQuery,
    member: Option<&UserId>,
) -> Result<(Vec<BackendThread>, Option<ThreadPosition>), Refusal> {
    let answers = if let Some(member) = member {
        let joined = threads::all_of(actor.router, member, || actor.deadline).await?;
        threads::ask_shards(actor, &joined, |among| BackendThreadsQuery { among: Some(among), ..query.clone() }).await
    } else {
        actor.router.ask_all(&query, actor.deadline).await.into_iter().map(|(_, answer)| answer).collect()
    };
    let parts = answers.into_iter().map(|answer| answer.map(|part| (part.threads, part.stopped_at)));
    Ok(pages::merge(parts.collect::<Result<_, _>>()?, |listed| listed.position, query.limit as usize))
}
