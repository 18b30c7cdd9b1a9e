//! `messenger restore-threads`: restores chosen threads from a backup into the running cluster.
//!
//! Owns: its arguments, the choice of threads, and the report.
//! Must not know: which messages may return, which the cluster decides.
//! Invariants: the command keeps no state, so it can be interrupted and repeated. A rejected thread does not stop the others.

mod transfer;

use super::moment::Moment;
use super::source::build;
use super::{ClusterFiles, PlaceArgs};
use crate::cli::operators::{AdminArgs, AdminPool};
use crate::cli::{CliError, Output};
use clap::{ArgGroup, Args};
use messenger_backup::saved_threads::{Choice, SavedThreads};
use messenger_backup::{Restorer, Selected, Selection, Target, select};
use messenger_proto::ids::{BackupId, TenantId, ThreadId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::version::{Version, Versions};
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeSet;
use transfer::{Destination, Transfer};

const EXAMPLES: &str = "Examples:
  messenger restore-threads /var/backups/messenger --at 'yesterday 17:00' --thread '#finance' --dry-run
  messenger restore-threads s3://bucket/messenger --at '2026-05-30 17:42 UTC' --user alice
  messenger restore-threads /var/backups/messenger --backup 01K8ZB2M5T9Q4W7X3V6N0PRSEH --tenant clinic

Returns what a maximum age, an admin or a thread's deletion has removed since that time, and keeps newer messages. It
never returns what authors deleted or asked to have erased. If the command is interrupted, run it again. If something
that it could otherwise return was skipped, it exits with status 14. See docs/operating/backups/restore-threads.md.";

/// Restore threads from a backup into the running cluster
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group(ArgGroup::new("scope").required(true).args(["thread", "user", "tenant"])))]
pub struct RestoreThreadsArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Read a continuous backup at this time (local unless it has an offset or UTC), or at an age such as "2 hours ago"
    #[arg(long, value_name = "TIME", required_unless_present = "backup")]
    at: Option<Moment>,
    /// Read this backup; with --at, it only selects the cluster
    #[arg(long, value_name = "ID")]
    backup: Option<BackupId>,
    /// A thread's id, or # and the name that a channel outside tenants had at that time; repeatable
    #[arg(long, value_name = "THREAD", value_parser = thread_choice)]
    thread: Vec<Choice>,
    /// All threads of which this user id was a member at that time; a tenant's user is TENANT:ID
    #[arg(long, value_name = "ID", value_parser = UserId::from_internal)]
    user: Option<UserId>,
    /// All threads that this tenant had at that time
    #[arg(long, value_name = "NAME")]
    tenant: Option<TenantId>,
    /// Show what would be restored, and change nothing
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    admin: AdminArgs,
}

fn thread_choice(text: &str) -> Result<Choice, &'static str> {
    match text.strip_prefix('#') {
        Some(name) => Ok(Choice::Channel(name.to_owned())),
        None => text.parse().map(Choice::Thread).map_err(|_| "expected a thread id, or # and a channel's name"),
    }
}

/// The result for one thread.
#[derive(Debug, Default, Serialize)]
struct Report {
    thread_id: String,
    /// The title in the backup.
    title: Option<String>,
    /// `live`, `deleted` or `erased`, before the restore.
    condition: Option<&'static str>,
    members: u32,
    restored: usize,
    files: usize,
    /// Files that did not return with their messages. A dry run does not check them.
    files_deleted_by_owners: usize,
    present: u32,
    deleted_by_authors: u32,
    edited_later: u32,
    too_old: u32,
    unknown: u32,
    /// An erased public channel returned as a private one.
    name_taken: bool,
    refused: Option<String>,
}

impl Report {
    fn is_incomplete(&self) -> bool {
        self.refused.is_some() || self.edited_later + self.too_old + self.unknown > 0
    }

    fn print(&self, verb: &str) {
        let Self { thread_id, members, restored, files, present, .. } = self;
        let title = self.title.as_ref().map(|title| format!(" \"{}\"", title.escape_debug())).unwrap_or_default();
        outln!("{thread_id}{title}: {verb} {restored} messages and {files} files; {present} were still present");
        if let Some(why) = &self.refused {
            outln!("  refused: {why}");
        } else if let Some(condition) = self.condition.filter(|condition| *condition != "live") {
            outln!("  {verb} the {condition} thread, with {members} members");
        }
        if self.name_taken {
            outln!("  the channel is now private, because another public channel has its name");
        }
        if self.files_deleted_by_owners > 0 {
            outln!("  skipped {} files that were deleted by or with their owners", self.files_deleted_by_owners);
        }
        for (count, why) in [
            (self.deleted_by_authors, "were deleted by or with their authors, or have disappeared"),
            (self.edited_later, "were edited later: repeat the command with a later time"),
            (self.too_old, "would be erased again: raise the maximum age of the thread, its tenant or the cluster"),
            (self.unknown, "belong to a replaced history, or whose later edits are no longer known"),
        ] {
            if count > 0 {
                outln!("  skipped {count} that {why}");
            }
        }
    }
}

/// The chosen threads that were not deleted at the backup's time. Those of one shard are adjacent.
async fn chosen(saved: &mut SavedThreads<'_>, args: &RestoreThreadsArgs) -> Result<Vec<ThreadId>, CliError> {
    let others = args.user.clone().map(Choice::User).into_iter().chain(args.tenant.clone().map(Choice::Tenant));
    let mut threads = BTreeSet::new();
    for choice in args.thread.iter().cloned().chain(others) {
        let mut existing = Vec::new();
        for thread in saved.find(&choice).await? {
            if saved.thread(thread).await?.is_some() {
                existing.push(thread);
            }
        }
        let name = match &choice {
            Choice::Thread(thread) => format!("--thread {thread}"),
            Choice::Channel(name) => format!("--thread '#{name}'"),
            Choice::User(_) => "--user, which takes an id and not a username,".to_owned(),
            Choice::Tenant(_) => "--tenant".to_owned(),
        };
        if existing.is_empty() {
            return Err(CliError::Usage(format!(
                "{name} matches no thread at that time; for a deleted thread, choose a time before its deletion"
            )));
        }
        if existing.len() > 1 && matches!(choice, Choice::Channel(_)) {
            let ids: Vec<String> = existing.iter().map(ToString::to_string).collect();
            return Err(CliError::Usage(format!("{name} matches several channels; use an id: {}", ids.join(", "))));
        }
        threads.extend(existing.into_iter().map(|thread| (Slot::of_thread(thread), thread)));
    }
    Ok(threads.into_iter().map(|(_, thread)| thread).collect())
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: RestoreThreadsArgs) -> Result<(), CliError> {
    let (target, of_cluster) = match (args.at, args.backup) {
        (Some(Moment::Exact(time) | Moment::Relative(time)), backup) => (Target::Time(time), backup),
        (None, Some(backup)) => (Target::Backup(backup), None),
        (_, backup) => (Target::Latest, backup),
    };
    let store = args.place.open().await?;
    store.require_secret_keys()?;
    let Selection { selected, warnings, .. } = Box::pin(select(&store, target, of_cluster)).await?;
    for warning in warnings {
        eprintln!("warning: {warning}");
    }
    let (base, saved_at) = match &selected {
        Selected::Backup(manifest) => (manifest, manifest.made_at.0),
        Selected::Log(plan) => (plan.base(), plan.time()),
    };
    if !Versions::READABLE.contains(Version(base.store_format)) {
        return Err(CliError::Version(format!("this release cannot read data version {}", base.store_format)));
    }
    let destination = Destination { pool: AdminPool::new(&args.admin).await?, secret: base.secret.clone(), saved_at };
    // Checking now avoids a long replay for nothing.
    destination.check().await?;
    let (store, manifest) = match selected {
        Selected::Backup(manifest) => (store, manifest),
        Selected::Log(plan) => Box::pin(build(&store, &plan)).await?,
    };
    let (mut saved, storage) = (SavedThreads::new(&store, &manifest)?, ClusterFiles::new(&args.admin));
    let threads = Box::pin(chosen(&mut saved, &args)).await?;
    let mut transfer = Transfer { destination, saved, restorer: Restorer::new(&store, &storage, true) };
    let mut reports = Vec::new();
    for thread in threads {
        let mut report = Report { thread_id: thread.to_string(), ..Report::default() };
        match Box::pin(transfer.thread(thread, args.dry_run, &mut report)).await {
            Err(CliError::Refused(why)) => report.refused = Some(why),
            result => result?,
        }
        if args.place.output == Output::Text {
            report.print(if args.dry_run { "would restore" } else { "restored" });
        }
        reports.push(report);
    }
    let missing = &transfer.restorer.restored.damaged;
    if args.place.output == Output::Json {
        let at = manifest.made_at;
        outln!("{}", json!({ "at": at, "dry_run": args.dry_run, "threads": reports, "missing_files": missing }));
    }
    for file in missing {
        eprintln!("warning: a file was not restored: {file}");
    }
    let incomplete = reports.iter().filter(|report| report.is_incomplete()).count();
    if incomplete + missing.len() > 0 {
        let why =
            format!("{incomplete} threads were refused or lack messages, and {} files are missing", missing.len());
        return Err(CliError::Incomplete(why));
    }
    Ok(())
}
