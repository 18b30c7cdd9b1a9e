//! Restoring threads from a backup into the running cluster.
//!
//! Owns: `/admin/restore/threads`, and the facts from other shards that each step needs: deleted users, maximum ages and channel names.
//! Must not know: how a backup is read, or how a shard merges it.
//! Invariants: every step can be repeated, and a dry run sends only queries. A member returns only with a role that the member had
//! when the thread was deleted.

use super::conflict;
use crate::AdminContext;
use crate::answer::{Problem, with_detail};
use crate::auth::Named;
use crate::users::{param, state_of};
use axum::body::Bytes;
use axum::extract::{RawPathParams, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::try_join_all;
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_erased::Opaque;
use messenger_proto::asset::{AttachAsset, KeptAsset};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::leaving::LeftMessages;
use messenger_proto::request::{CommandHeader, Operation, Routed};
use messenger_proto::retention::ClusterRetentionQuery;
use messenger_proto::tenant_settings::TenantRetentionQuery;
use messenger_proto::thread_restore::{
    FinishStep, FinishThreadRestore, MembersStep, MessagesStep, RebuildThread, RemovedMember, RemovedMembersQuery,
    RestorableMessagesQuery, RestoreAsset, RestoreMessages, RestoredMessages, SAVED_MESSAGES_MAX, SavedThread,
    SelectReturningMembers, ThreadCondition, ThreadConditionQuery, ThreadRestoreRequest, ThreadRestoreResponse,
    ThreadRestoreStep, UserDeletionQuery,
};
use messenger_proto::wire::Wire;
use messenger_service::channels::names;
use std::collections::BTreeSet;

/// `POST /admin/restore/threads/{thread_id}`
pub(super) async fn step(
    State(context): State<Opaque<AdminContext>>,
    _: Named,
    params: RawPathParams,
    body: Bytes,
) -> Result<Response, Problem> {
    let thread: ThreadId = param(&params, "thread_id")?.ok_or_else(|| ApiError::field("thread_id", "must be an id"))?;
    let ThreadRestoreRequest { secret, saved_at, dry_run, step } = ThreadRestoreRequest::decode_from(body)
        .map_err(|error| ApiError::new(ErrorCode::InvalidRequest, format!("The body is not valid: {error}")))?;
    check_cluster(&context, &secret)?;
    let restore = Restore { context: &context, thread, dry_run };
    let mut response = ThreadRestoreResponse::default();
    let (name, count) = match step {
        ThreadRestoreStep::Members(step) => {
            response = Box::pin(restore.members(step)).await?;
            ("members", response.members as usize)
        }
        ThreadRestoreStep::Files(step) => {
            response.files = Box::pin(restore.files(step.files)).await?;
            ("files", response.files.len())
        }
        ThreadRestoreStep::Messages(step) => {
            response.messages = Box::pin(restore.messages(step)).await?;
            ("messages", response.messages.restored.len())
        }
        ThreadRestoreStep::Finish(step) => {
            if !dry_run {
                response = Box::pin(restore.finish(step)).await?;
            }
            ("finish", 0)
        }
    };
    let headers = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CACHE_CONTROL, "no-store")];
    let detail = format!("step={name} count={count} at={} dry_run={dry_run}", Rfc3339(saved_at));
    Ok(with_detail((headers, response.to_wire()).into_response(), detail))
}

fn check_cluster(context: &AdminContext, secret: &str) -> Result<(), Problem> {
    let record = context.record.borrow().clone();
    if record.standby().is_some() {
        return Err(conflict("The cluster is a standby. Restore the threads on its primary.".into()));
    }
    if record.is_unconfirmed() {
        return Err(conflict(
            "The cluster is restoring a backup, or waits for `messenger cluster confirm-restore`.".into(),
        ));
    }
    record.version.require(Feature::ThreadRestore)?;
    if STANDARD.encode(&record.secret) != secret {
        return Err(conflict("The backup belongs to an unrelated cluster.".into()));
    }
    Ok(())
}

struct Restore<'a> {
    context: &'a AdminContext,
    thread: ThreadId,
    dry_run: bool,
}

impl Restore<'_> {
    async fn run<O: Operation + Routed>(&self, op: O) -> Result<O::Reply, Refusal> {
        match self.context.router.run(CommandHeader::INTERNAL, op, AdminContext::deadline()).await {
            // Cold history is being offloaded again, and the command retries an unavailable cluster.
            Err(refusal) if refusal.code == ErrorCode::RateLimited => {
                Err(Refusal { code: ErrorCode::Unavailable, ..refusal })
            }
            result => Ok(result?.body),
        }
    }

    async fn deletion_of(&self, user: UserId) -> Result<Option<LeftMessages>, Problem> {
        Ok(self.context.router.ask(UserDeletionQuery { user }, AdminContext::deadline()).await?.messages)
    }

    /// With `checks`, it rejects an erased thread whose backup lacks the roles, bans or rules that applied at the deletion.
    async fn condition(&self, saved: &SavedThread, checks: bool) -> Result<ThreadCondition, Problem> {
        let (thread, created_at, mut after, mut changed_at) = (self.thread, saved.created_at, saved.last_seq, None);
        let answer = loop {
            let query = ThreadConditionQuery { thread, created_at, after };
            let answer = self.context.router.ask(query, AdminContext::deadline()).await?;
            changed_at = answer.changed_at.or(changed_at);
            let Some(next) = answer.next.filter(|_| checks) else { break answer };
            after = next;
        };
        if answer.condition == ThreadCondition::Erased && saved.has_membership_log {
            return Err(conflict(
                "The thread is an erased encrypted group, whose signed membership cannot be rebuilt.".into(),
            ));
        }
        if let Some(changed_at) = changed_at {
            return Err(conflict(format!(
                "The thread's settings changed after the chosen time, and it is erased. First restore it from a time after {} \
                 and before {}.",
                Rfc3339(changed_at),
                Rfc3339(answer.deleted_at)
            )));
        }
        Ok(answer.condition)
    }

    /// Whether a member's user still exists and, if the thread is erased, is active.
    async fn may_return(&self, user: UserId, is_erased: bool) -> Result<bool, Problem> {
        let is_deactivated = is_erased && state_of(self.context, &user).await?.deactivation.is_some();
        Ok(!is_deactivated && self.deletion_of(user).await?.is_none())
    }

    async fn members(&self, step: MembersStep) -> Result<ThreadRestoreResponse, Problem> {
        let (MembersStep { saved, after }, thread) = (step, self.thread);
        let is_first = after.is_none();
        let condition = self.condition(&saved, is_first).await?;
        let mut response = ThreadRestoreResponse { condition: Some(condition), ..ThreadRestoreResponse::default() };
        if condition == ThreadCondition::Live {
            return Ok(response);
        }
        let is_erased = condition == ThreadCondition::Erased;
        let page = self.context.router.ask(RemovedMembersQuery { thread, after }, AdminContext::deadline()).await?;
        let checks: Vec<_> = page.members.iter().map(|it| self.may_return(it.user.clone(), is_erased)).collect();
        let allowed = try_join_all(checks).await?;
        let mut op = SelectReturningMembers { thread, members: Vec::new(), admins: Vec::new(), excluded: Vec::new() };
        for (RemovedMember { user, joined }, returns) in page.members.into_iter().zip(allowed) {
            response.members += u32::from(returns);
            // A stay that began after the backup has none of the roles that the backup records.
            if joined <= saved.last_seq && saved.admins.contains(&user) {
                op.admins.push(user.clone());
            }
            // A one-to-one thread always has both of its users.
            if returns || page.is_pair {
                op.members.push(user);
            } else {
                op.excluded.push(user);
            }
        }
        response.next = page.next;
        if !self.dry_run {
            if is_erased && is_first {
                self.run(RebuildThread { thread, saved }).await?;
            }
            self.run(op).await?;
        }
        Ok(response)
    }

    async fn finish(&self, step: FinishStep) -> Result<ThreadRestoreResponse, Problem> {
        let (thread, was_public) = (self.thread, step.public_creator.is_some());
        let permit = match step.public_creator {
            Some(creator) => names::reclaim(&self.context.router, creator, thread, AdminContext::deadline()).await?,
            None => None,
        };
        let is_name_taken = was_public && permit.is_none();
        self.run(FinishThreadRestore { thread, name_permit: permit.map(Box::new) }).await?;
        Ok(ThreadRestoreResponse { is_name_taken, ..ThreadRestoreResponse::default() })
    }

    async fn files(&self, files: Vec<KeptAsset>) -> Result<Vec<KeptAsset>, Problem> {
        if self.dry_run {
            return Ok(Vec::new());
        }
        if self.context.media.is_none() {
            return Err(conflict("This node has no file storage: add [media] to its configuration.".into()));
        }
        let mut kept = Vec::new();
        for KeptAsset { id, asset } in files {
            kept.extend(self.run(RestoreAsset { asset: id, row: asset }).await?);
        }
        Ok(kept)
    }

    /// The shortest active or pending maximum age of the cluster and of a user's tenant.
    async fn max_age(&self, user: &UserId) -> Result<Option<u32>, Problem> {
        let (router, deadline) = (&self.context.router, AdminContext::deadline());
        let mut settings = vec![router.ask(ClusterRetentionQuery {}, deadline).await?];
        if let Some(tenant) = user.tenant() {
            settings.push(router.ask(TenantRetentionQuery { tenant }, deadline).await?);
        }
        Ok(settings.into_iter().flat_map(|it| [it.seconds, it.pending.map(|pending| pending.seconds)]).flatten().min())
    }

    async fn messages(&self, step: MessagesStep) -> Result<RestoredMessages, Problem> {
        let (MessagesStep { mut batch, files }, thread, router) = (step, self.thread, &self.context.router);
        let senders: BTreeSet<UserId> = batch.messages.iter().map(|message| message.sender.clone()).collect();
        let Some(by) = senders.first().filter(|_| batch.messages.len() <= SAVED_MESSAGES_MAX).cloned() else {
            return Err(ApiError::field("messages", "must have 1 to 100 entries").into());
        };
        let max_age_s = self.max_age(&by).await?;
        batch.max_age_s = batch.max_age_s.into_iter().chain(max_age_s).min();
        if !self.dry_run {
            let attach = |asset| AttachAsset { asset, thread, by: by.clone(), may_read: true };
            let ops: Vec<AttachAsset> = files.into_iter().map(attach).collect();
            for result in router.run_all(ops, AdminContext::deadline()).await {
                match result {
                    Err(refusal) if refusal.code == ErrorCode::NotFound => {
                        return Err(conflict("A file was deleted during the restore. Repeat the command.".into()));
                    }
                    // A file that 100 other threads use must not keep the messages from returning.
                    Err(refusal) if refusal.code != ErrorCode::QuotaExceeded => return Err(refusal.into()),
                    _ => {}
                }
            }
        }
        let queries: Vec<_> = senders.iter().map(|sender| self.deletion_of(sender.clone())).collect();
        let deletions = try_join_all(queries).await?;
        let erased = senders.into_iter().zip(deletions).filter(|(_, messages)| *messages == Some(LeftMessages::Erase));
        batch.erased_senders = erased.map(|(sender, _)| sender).collect();
        if self.dry_run {
            return Ok(router.ask(RestorableMessagesQuery { thread, batch }, AdminContext::deadline()).await?);
        }
        Ok(self.run(RestoreMessages { thread, batch }).await?)
    }
}
