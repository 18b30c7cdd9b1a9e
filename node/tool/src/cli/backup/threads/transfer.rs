//! The steps of restoring one thread.
//!
//! Owns: their order, and their requests.
//! Must not know: which threads were chosen, or how the result is printed.
//! Invariants: a file is stored before the message that references it. A deleted thread stays hidden until all its messages are back.

use super::Report;
use crate::cli::CliError;
use crate::cli::backup::ClusterFiles;
use crate::cli::operators::AdminPool;
use http::{HeaderValue, Method, header};
use messenger_backup::saved_threads::SavedThreads;
use messenger_backup::{BackupFile, Restorer};
use messenger_base::operator_api::Hidden;
use messenger_client::Call;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{Millis, Seq, ThreadId};
use messenger_proto::request::UNKNOWN_THREAD;
use messenger_proto::thread_restore::{
    FilesStep, FinishStep, MembersStep, MessagesStep, RestoredMessages, SavedBatch, SavedMessage, SavedThread,
    ThreadCondition, ThreadRestoreRequest, ThreadRestoreResponse, ThreadRestoreStep,
};
use messenger_proto::wire::Wire;
use std::collections::BTreeSet;

/// The number of files, each with its thumbnail, in one request.
const FILES_MAX: usize = 8;

/// The running cluster.
pub(super) struct Destination {
    pub(super) pool: AdminPool,
    pub(super) secret: Hidden,
    pub(super) saved_at: Millis,
}

impl Destination {
    async fn send(
        &self,
        thread: ThreadId,
        dry_run: bool,
        step: ThreadRestoreStep,
    ) -> Result<ThreadRestoreResponse, CliError> {
        let request = ThreadRestoreRequest { secret: self.secret.0.clone(), saved_at: self.saved_at, dry_run, step };
        let octets = HeaderValue::from_static("application/octet-stream");
        let call = Call::new(Method::POST, format!("/admin/restore/threads/{thread}"));
        let call = call.body(request.to_wire()).header(header::CONTENT_TYPE, octets);
        let body = Box::pin(self.pool.send(&call)).await?;
        let body = body.ok_or_else(|| CliError::Refused("the cluster's history does not have this thread".into()))?;
        ThreadRestoreResponse::decode_from(body)
            .map_err(|error| CliError::Failed(format!("the cluster returned an invalid response: {error}")))
    }

    /// Fails unless the cluster accepts threads from this backup.
    pub(super) async fn check(&self) -> Result<(), CliError> {
        self.send(UNKNOWN_THREAD, true, ThreadRestoreStep::Finish(FinishStep { public_creator: None })).await.map(drop)
    }

    /// Returns the thread's condition, and the number of members who return.
    async fn members(
        &self,
        thread: ThreadId,
        saved: &SavedThread,
        dry_run: bool,
    ) -> Result<(ThreadCondition, u32), CliError> {
        let (mut after, mut members) = (None, 0);
        loop {
            let step = ThreadRestoreStep::Members(MembersStep { saved: Box::new(saved.clone()), after });
            let response = self.send(thread, dry_run, step).await?;
            members += response.members;
            after = response.next;
            if after.is_none() {
                return Ok((response.condition.unwrap_or(ThreadCondition::Live), members));
            }
        }
    }

    async fn messages(
        &self,
        thread: ThreadId,
        step: MessagesStep,
        dry_run: bool,
    ) -> Result<RestoredMessages, CliError> {
        Ok(self.send(thread, dry_run, ThreadRestoreStep::Messages(step)).await?.messages)
    }
}

pub(super) struct Transfer<'a> {
    pub(super) destination: Destination,
    pub(super) saved: SavedThreads<'a>,
    pub(super) restorer: Restorer<'a, ClusterFiles>,
}

impl Transfer<'_> {
    pub(super) async fn thread(
        &mut self,
        thread: ThreadId,
        dry_run: bool,
        report: &mut Report,
    ) -> Result<(), CliError> {
        let Some(saved) = self.saved.thread(thread).await? else { return Ok(()) };
        report.title = messenger_backup::saved_threads::title(&saved);
        let (condition, members) = self.destination.members(thread, &saved, true).await?;
        (report.condition, report.members) = (Some(condition.as_str()), members);
        // This also keeps the command from reviving a thread of an erased tenant that a legal hold has preserved.
        if condition != ThreadCondition::Live && members == 0 {
            let why = format!("the thread is {}, and none of its members can return", condition.as_str());
            return Err(CliError::Refused(why));
        }
        let ends_deletion = condition != ThreadCondition::Live && !dry_run;
        if ends_deletion {
            self.destination.members(thread, &saved, false).await?;
        }
        // An erased thread gets its own maximum age back.
        let max_age_s = saved.max_age_s.filter(|_| condition == ThreadCondition::Erased);
        let empty = SavedBatch { created_at: saved.created_at, messages: vec![], erased_senders: vec![], max_age_s };
        let (mut after, mut files, mut deleted) = (Seq(0), BTreeSet::new(), BTreeSet::new());
        loop {
            let mut messages = self.saved.messages(thread, after).await?;
            let Some(last) = messages.last() else { break };
            after = last.seq;
            let brief = messages.iter().map(|it| SavedMessage { related: Vec::new(), ..it.clone() }).collect();
            let step = MessagesStep { batch: SavedBatch { messages: brief, ..empty.clone() }, files: Vec::new() };
            let mut result = self.destination.messages(thread, step, true).await?;
            messages.retain(|message| result.restored.contains(&message.seq));
            let named: BTreeSet<AssetId> = messages.iter().flat_map(|it| it.assets.iter().copied()).collect();
            if !dry_run && !messages.is_empty() {
                count_skipped(report, &result);
                let stored = Box::pin(self.files(thread, &named, &mut deleted)).await?;
                let step = MessagesStep { batch: SavedBatch { messages, ..empty.clone() }, files: stored };
                result = self.destination.messages(thread, step, false).await?;
            }
            count_skipped(report, &result);
            files.extend(named);
            report.restored += result.restored.len();
            (report.files, report.files_deleted_by_owners) = (files.difference(&deleted).count(), deleted.len());
        }
        if ends_deletion {
            let public_creator = saved.public_creator.filter(|_| condition == ThreadCondition::Erased);
            let step = ThreadRestoreStep::Finish(FinishStep { public_creator });
            report.name_taken = self.destination.send(thread, false, step).await?.is_name_taken;
        }
        Ok(())
    }

    /// Restores the rows and then the bytes of files, and returns those that the cluster accepted. It adds the others to `deleted`.
    async fn files(
        &mut self,
        thread: ThreadId,
        named: &BTreeSet<AssetId>,
        deleted: &mut BTreeSet<AssetId>,
    ) -> Result<Vec<AssetId>, CliError> {
        let all: Vec<AssetId> = named.iter().copied().collect();
        let mut stored = Vec::new();
        for ids in all.chunks(FILES_MAX) {
            let mut files = Vec::new();
            for id in ids {
                files.extend(self.saved.file(*id).await?);
            }
            let offered: Vec<AssetId> = files.iter().map(|file| file.id).filter(|id| ids.contains(id)).collect();
            let step = ThreadRestoreStep::Files(FilesStep { files });
            let kept = self.destination.send(thread, false, step.clone()).await?.files;
            stored.extend(kept.iter().map(|file| file.id).filter(|id| ids.contains(id)));
            deleted.extend(offered.into_iter().filter(|id| kept.iter().all(|file| file.id != *id)));
            let files: Vec<BackupFile> = kept.into_iter().filter_map(|it| BackupFile::of(it.id, *it.asset)).collect();
            Box::pin(self.restorer.referenced(&files)).await?;
            // The continuous backup copies a file when it ships this command, and the first one preceded the bytes.
            self.destination.send(thread, false, step).await?;
        }
        Ok(stored)
    }
}

fn count_skipped(report: &mut Report, result: &RestoredMessages) {
    report.present += result.present;
    report.deleted_by_authors += result.deleted_by_authors;
    report.edited_later += result.edited_later;
    report.too_old += result.too_old;
    report.unknown += result.unknown;
}
