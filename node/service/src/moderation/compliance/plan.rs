//! The task of a compliance export, which finds its threads, counts their messages and divides them into parts.
//!
//! Owns: the order of the threads, the size of a part, the limits of an export, and the checkpoint.
//! Must not know: the format of the archive.
//! Invariants: threads are visited once each, in order of id, so memory holds one batch of ids and one page of messages. Each part
//! is one part of the task's output, stored with the checkpoint that follows it. An export that exceeds a limit fails.

use super::{Criteria, attachments};
use crate::access::issuers;
use crate::cluster::bulk::BulkWork;
use crate::tasks::{Checkpoint, Halt, Run, decode, step_deadline};
use futures_util::future::try_join_all;
use messenger_proto::asset::{AssetId, AssetQuery};
use messenger_proto::compliance::{
    ExportedThreadQuery, ExportedVersions, ExportedVersionsQuery, JOINED_THREADS_MAX, JoinedThreadsQuery,
};
use messenger_proto::error::ErrorCode;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Seq, ThreadId, UserId};
use messenger_proto::preserved::VersionPosition;
use messenger_proto::task::Progress;
use messenger_proto::wire::Wire;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeSet;

/// The maximum number of threads in an export, not counting readable threads without messages in its period.
const THREADS_MAX: u64 = 100_000;
/// The maximum number of parts. With [`THREADS_MAX`], it keeps the plan within the limits of a task's output.
const PARTS_MAX: u32 = 1_000;
/// The maximum number of threads in a part, whose list must fit in a checkpoint.
const PART_THREADS_MAX: usize = 1_000;
/// A part ends once it has this many message versions.
const PART_VERSIONS: u64 = 500_000;
/// A part ends once it has this many attachments, which bounds the memory for its directory and manifest.
const PART_ATTACHMENTS: u64 = 5_000;
/// A part ends once its files have this many bytes.
const PART_FILE_BYTES: u64 = 2 << 30;
/// The number of threads and pages that are read between two checkpoints.
const STEPS_PER_CHECKPOINT: u32 = 100;
/// The number of files that are looked up concurrently.
const CONCURRENT_FILES: usize = 16;

messenger_proto::wire_struct! {
    /// What an export or one of its parts contains.
    #[derive(Default, Copy, Serialize)]
    pub struct Counts {
        /// Readable threads with messages in the period.
        1 => threads: u64,
        /// Current messages, and deleted or expired messages that a hold preserves.
        2 => messages: u64,
        /// Versions that an edit replaced.
        3 => earlier_versions: u64,
        /// Those of the messages and earlier versions that a hold preserves.
        4 => preserved_versions: u64,
        /// Messages that are omitted because they were deleted or have expired without a hold.
        5 => deleted_messages: u64,
        6 => attachments: u64,
        7 => file_bytes: u64,
        8 => encrypted_threads: u64,
        /// Users and threads that could not be exported. A download also counts files.
        9 => skipped: u64,
    }
}

impl Counts {
    /// Counts the messages and attachments of a page.
    pub fn add_page(&mut self, page: &ExportedVersions) {
        self.deleted_messages += page.deleted;
        for version in &page.versions {
            self.preserved_versions += u64::from(version.is_preserved);
            if version.is_replaced() {
                self.earlier_versions += 1;
            } else {
                self.messages += 1;
                self.attachments += version.message.attachments.len() as u64;
            }
        }
    }
}

messenger_proto::wire_struct! {
    /// The messages `after < seq <= last` of a readable thread.
    #[derive(Copy)]
    pub struct Segment { 1 => thread: ThreadId, 2 => after: Seq, 3 => last: Seq }
}

messenger_proto::wire_struct! {
    /// What one archive covers.
    #[derive(Default)]
    pub struct Part {
        1 => segments: Vec<Segment>,
        2 => encrypted_threads: Vec<ThreadId>,
        3 => missing_threads: Vec<ThreadId>,
        /// Users whose threads are unknown because they were deleted. Later parts repeat them.
        4 => deleted_users: Vec<UserId>,
        /// Users who were never in a thread. Later parts repeat them.
        5 => users_without_threads: Vec<UserId>,
        /// What the part contained when it was planned.
        6 => counts: Option<Counts>,
    }
}

impl Part {
    fn is_full(&self) -> bool {
        let counts = self.counts.unwrap_or_default();
        self.segments.len() + self.encrypted_threads.len() + self.missing_threads.len() >= PART_THREADS_MAX
            || counts.messages + counts.earlier_versions >= PART_VERSIONS
            || counts.attachments >= PART_ATTACHMENTS
            || counts.file_bytes >= PART_FILE_BYTES
    }
}

messenger_proto::wire_struct! {
    /// The checkpoint.
    #[derive(Default)]
    struct State {
        /// The last thread that was started.
        1 => thread: Option<ThreadId>,
        /// The position in the part's last segment, unless all of it is counted.
        2 => position: Option<VersionPosition>,
        3 => part: Box<Part>,
        /// The number of stored parts.
        4 => parts: u32,
        5 => totals: Counts,
        6 => is_complete: bool,
    }
}

impl State {
    fn count(&mut self, add: impl Fn(&mut Counts)) {
        add(&mut self.totals);
        add(self.part.counts.get_or_insert_default());
    }

    fn result(&self) -> String {
        let mut result = json!(self.totals);
        result["parts"] = json!(self.parts);
        result.to_string()
    }
}

/// Plans an export, starting at the task's checkpoint, and returns its totals as JSON.
///
/// # Errors
/// The task fails if its creator is no longer an active admin, or if the export exceeds a limit.
pub async fn run_task(run: Run, work: BulkWork) -> Result<String, Halt> {
    let criteria = Criteria::of(&run.task)?;
    let state: State = if run.task.checkpoint.is_empty() { State::default() } else { decode(&run.task.checkpoint)? };
    let mut planner = Planner { run, work, criteria, state, steps: 0 };
    planner.require_admin().await?;
    // An interrupted run may have stopped within a thread.
    planner.count_messages().await?;
    while !planner.state.is_complete {
        let threads = planner.next_threads().await?;
        if threads.is_empty() {
            planner.state.is_complete = true;
            let part = planner.end_part()?;
            planner.save(part).await?;
        }
        for thread in threads {
            planner.start_thread(thread).await?;
            planner.count_messages().await?;
        }
    }
    Ok(planner.state.result())
}

fn too_large() -> Halt {
    let detail = format!(
        "An export can have up to {THREADS_MAX} threads and {PARTS_MAX} parts. Choose fewer users or a shorter period."
    );
    Halt::failed(ErrorCode::QuotaExceeded, detail)
}

struct Planner {
    run: Run,
    work: BulkWork,
    criteria: Criteria,
    state: State,
    /// The steps since the last checkpoint.
    steps: u32,
}

impl Planner {
    async fn require_admin(&self) -> Result<(), Halt> {
        // A backend has no account. Its key is checked when it downloads the export.
        if self.run.user.is_backend() {
            return Ok(());
        }
        Ok(issuers::require_admin(&self.run.router, &self.run.user, step_deadline()).await?)
    }

    async fn save(&mut self, output: Vec<u8>) -> Result<(), Halt> {
        self.require_admin().await?;
        self.steps = 0;
        let progress = Progress { done: self.state.totals.messages, total: None };
        let (state, result) = (self.state.to_wire().into(), Some(self.state.result()));
        self.run.save(Checkpoint { progress, state, result, output }).await
    }

    /// Stores a checkpoint if one is due.
    async fn step(&mut self) -> Result<(), Halt> {
        self.steps += 1;
        if self.steps < STEPS_PER_CHECKPOINT { Ok(()) } else { self.save(Vec::new()).await }
    }

    /// Starts a new part, and returns the output that the next checkpoint must store.
    fn end_part(&mut self) -> Result<Vec<u8>, Halt> {
        if self.state.parts == PARTS_MAX {
            return Err(too_large());
        }
        self.state.parts += 1;
        let mut ended = std::mem::take(&mut *self.state.part);
        // A task does not store empty output, so an empty part must also have counts.
        ended.counts.get_or_insert_default().skipped =
            (ended.missing_threads.len() + ended.deleted_users.len() + ended.users_without_threads.len()) as u64;
        let output = ended.to_wire();
        self.state.part.deleted_users = ended.deleted_users;
        self.state.part.users_without_threads = ended.users_without_threads;
        Ok(output)
    }

    /// The next threads of the export. The first ids of a union are among the first ids of each of its lists.
    async fn next_threads(&mut self) -> Result<Vec<ThreadId>, Halt> {
        let after = self.state.thread;
        let mut threads: BTreeSet<ThreadId> = self.criteria.threads.iter().copied().collect();
        threads.retain(|thread| Some(*thread) > after);
        for user in &self.criteria.users {
            let joined = self.run.router.ask(JoinedThreadsQuery { user: user.clone(), after }, step_deadline()).await?;
            let part = &mut *self.state.part;
            let is_reported = part.deleted_users.contains(user) || part.users_without_threads.contains(user);
            if !is_reported && (joined.is_deleted || (after.is_none() && joined.threads.is_empty())) {
                let list = if joined.is_deleted { &mut part.deleted_users } else { &mut part.users_without_threads };
                list.push(user.clone());
                self.state.totals.skipped += 1;
            }
            threads.extend(joined.threads);
        }
        Ok(threads.into_iter().take(JOINED_THREADS_MAX).collect())
    }

    /// Adds a thread to the plan, unless it is readable and has no messages in the period.
    async fn start_thread(&mut self, thread: ThreadId) -> Result<(), Halt> {
        // A thread of another tenant is reported as missing, so no part of the export covers it.
        let viewer = self.run.router.has(Feature::Tenants).then(|| self.run.user.clone());
        let query =
            ExportedThreadQuery { thread, from: self.criteria.from, to: self.criteria.to, members: None, viewer };
        let found = match self.work.step(|deadline| self.run.router.ask(query, deadline)).await {
            Ok(found) => Some(found),
            Err(refusal) if refusal.code == ErrorCode::NotFound => None,
            Err(refusal) => return Err(refusal.into()),
        };
        let is_empty = found.as_ref().is_some_and(|found| found.is_readable && found.last <= found.after);
        if !is_empty && self.state.part.is_full() {
            let part = self.end_part()?;
            self.save(part).await?;
        }
        self.state.thread = Some(thread);
        match found {
            Some(_) if is_empty => {}
            Some(found) if found.is_readable => {
                self.state.part.segments.push(Segment { thread, after: found.after, last: found.last });
                self.state.position = Some(VersionPosition::end_of(found.after));
                self.state.count(|counts| counts.threads += 1);
            }
            Some(_) => {
                self.state.part.encrypted_threads.push(thread);
                self.state.count(|counts| counts.encrypted_threads += 1);
            }
            None => {
                self.state.part.missing_threads.push(thread);
                self.state.totals.skipped += 1;
            }
        }
        if self.state.totals.threads + self.state.totals.encrypted_threads > THREADS_MAX {
            return Err(too_large());
        }
        self.step().await
    }

    /// Counts the rest of the last segment, and continues it in a new part whenever the current part is full.
    async fn count_messages(&mut self) -> Result<(), Halt> {
        while let (Some(after), Some(segment)) = (self.state.position, self.state.part.segments.last().copied()) {
            if after.is_end() && after.message > segment.after && self.state.part.is_full() {
                self.state.part.segments.pop();
                self.state.part.segments.push(Segment { last: after.message, ..segment });
                let part = self.end_part()?;
                self.state.part.segments.push(Segment { after: after.message, ..segment });
                self.state.part.counts = Some(Counts { threads: 1, ..Counts::default() });
                self.save(part).await?;
            }
            let query = ExportedVersionsQuery { thread: segment.thread, after, last: segment.last };
            let page = self.work.step(|deadline| self.run.router.ask(query, deadline)).await?;
            let file_bytes = self.file_bytes(&page).await?;
            self.state.count(|counts| {
                counts.add_page(&page);
                counts.file_bytes += file_bytes;
            });
            self.state.position = page.next;
            self.step().await?;
        }
        Ok(())
    }

    /// The size of a page's files. An edit does not change the attachments, so earlier versions add none.
    async fn file_bytes(&self, page: &ExportedVersions) -> Result<u64, Halt> {
        let mut assets: Vec<AssetId> = Vec::new();
        for version in &page.versions {
            if !version.is_replaced() {
                assets.extend(attachments(version).into_iter().filter_map(|attached| attached.asset));
            }
        }
        let mut bytes = 0;
        for some in assets.chunks(CONCURRENT_FILES) {
            let mut queries = Vec::new();
            for &asset in some {
                queries.push(self.run.router.ask(AssetQuery { asset }, step_deadline()));
            }
            for answer in try_join_all(queries).await? {
                bytes += answer.asset.map_or(0, |asset| asset.size);
            }
        }
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::compliance::{EXPORT_THREADS_MAX, EXPORT_USERS_MAX};
    use messenger_proto::task;

    #[test]
    fn the_largest_plan_fits_the_limits_of_a_task() {
        let segment = Segment { thread: ThreadId([1; 16]), after: Seq(u64::MAX), last: Seq(u64::MAX) };
        let deleted_users = vec![UserId::new(&"u".repeat(64)).unwrap(); EXPORT_USERS_MAX];
        let empty = Part { deleted_users, ..Part::default() };
        let full = Part { segments: vec![segment; PART_THREADS_MAX], ..empty.clone() };
        // The counts and positions take less than this.
        let (fixed, rest) = (empty.to_wire().len() + 512, full.to_wire().len() - empty.to_wire().len());
        assert!(fixed + rest <= task::CHECKPOINT_MAX);
        let (parts, threads) = (PARTS_MAX as usize, usize::try_from(THREADS_MAX).unwrap() + EXPORT_THREADS_MAX);
        let output = parts * fixed + (threads + parts) * rest / PART_THREADS_MAX;
        assert!(output as u64 <= task::OUTPUT_MAX && parts <= task::PARTS_MAX as usize, "{output}");
        assert!(!Part { counts: Some(Counts::default()), ..Part::default() }.to_wire().is_empty());
    }
}
