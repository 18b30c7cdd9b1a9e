//! `messenger files`: maintenance of a cluster's file storage.
//!
//! Owns: its arguments, and what is printed.
//! Must not know: what makes an object an orphan; the nodes decide that, and decide it again before each deletion.
//! Invariants: all orphans are listed before the first is deleted.

use super::backup::{ClusterFiles, PlaceArgs, copy_files_back, size};
use super::operators::{AdminArgs, AdminPool, Query};
use super::{CliError, Output, terminal};
use clap::{Args, Subcommand};
use http::Method;
use messenger_backup::manifest::Manifest;
use messenger_backup::{BackupStore, RestoredFiles, Restorer, by_segment};
use messenger_base::operator_api::{
    FILES_PER_REQUEST, OrphanDeletion, OrphanPage, OrphanRow, OrphansDeleted, RestoreKnown,
};
use messenger_client::Call;
use messenger_proto::ids::BackupId;
use serde_json::json;
use std::time::Duration;

const ORPHANS_EXAMPLES: &str = "Examples:
  messenger files orphans
  messenger files orphans --delete
  messenger files orphans --older-than 7d --output json | jq -r .id

An orphan is an object in file storage that the cluster does not reference, such as a file that was uploaded after
the backup that the cluster was restored from. Uploads in progress are never orphans. Nothing is deleted without
--delete, or while another running cluster uses the same storage.";

const RESTORE_EXAMPLES: &str = "Examples:
  messenger files restore /var/backups/messenger
  messenger files restore s3://bucket/messenger

Compares the files and segments of cold history that a running cluster references with its file storage, and replaces
missing or damaged ones from any copies in the location. Deleted files stay deleted. Exits with status 6 if a file has
no intact copy. If the command is interrupted, run it again to resume.";

/// Find orphaned files, and recover lost files from a backup
#[derive(Debug, Args)]
pub struct FilesArgs {
    #[command(subcommand)]
    command: FilesCommand,
}

#[derive(Debug, Subcommand)]
enum FilesCommand {
    /// List, and optionally delete, stored objects that the cluster does not reference
    #[command(after_help = ORPHANS_EXAMPLES)]
    Orphans(OrphansArgs),
    /// Copy missing files from a backup into the cluster's file storage
    #[command(after_help = RESTORE_EXAMPLES)]
    Restore(RestoreArgs),
}

#[derive(Debug, Args)]
struct OrphansArgs {
    /// Delete the orphans after listing them
    #[arg(long)]
    delete: bool,
    /// Ignore files that were written more recently: a number with the unit s, m, h or d
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = super::token::ttl)]
    older_than: Duration,
    /// Confirm that no other cluster needs the files in this storage
    #[arg(long, requires = "delete")]
    exclusive: bool,
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct RestoreArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// The backup that lists the files, if the cluster's release cannot [default: the cluster's newest backup]
    #[arg(long, value_name = "ID")]
    backup: Option<BackupId>,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: FilesArgs) -> Result<(), CliError> {
    match args.command {
        FilesCommand::Orphans(args) => orphans(&args).await,
        FilesCommand::Restore(args) => restore(&args).await,
    }
}

fn print(orphan: &OrphanRow, output: Output) {
    let OrphanRow { id, file_exists, bytes, modified_at, .. } = orphan;
    let kind = if *file_exists { "unused parts of an existing file" } else { "unknown file" };
    match output {
        Output::Json => outln!("{}", json!(orphan)),
        Output::Text => outln!("{id}  {modified_at}  {:>10}  {kind}", size(*bytes)),
    }
}

/// Prints all orphans, and returns all pages as one.
async fn list(pool: &AdminPool, args: &OrphansArgs) -> Result<OrphanPage, CliError> {
    let mut all = OrphanPage { orphans: Vec::new(), checked: 0, shared: None, next_cursor: None };
    loop {
        let query = Query::default().with("older_than_seconds", Some(args.older_than.as_secs()));
        let path = query.with("cursor", all.next_cursor.take()).of("/admin/files/orphans");
        let page: OrphanPage = pool.json(&Call::new(Method::GET, path)).await?;
        for orphan in page.orphans {
            print(&orphan, args.output);
            all.orphans.push(orphan);
        }
        all.checked += page.checked;
        (all.shared, all.next_cursor) = (page.shared, page.next_cursor);
        if all.next_cursor.is_none() {
            return Ok(all);
        }
    }
}

async fn orphans(args: &OrphansArgs) -> Result<(), CliError> {
    let pool = AdminPool::new(&args.admin).await?;
    let OrphanPage { orphans, checked, shared, .. } = list(&pool, args).await?;
    let bytes: u64 = orphans.iter().map(|orphan| orphan.bytes).sum();
    eprintln!("checked {checked} files and found {} orphans, {}", orphans.len(), size(bytes));
    if orphans.is_empty() {
        return Ok(());
    }
    if !args.delete {
        match shared {
            Some(reason) => eprintln!("warning: these files may belong to another cluster: {reason}"),
            None => eprintln!("add --delete to delete them"),
        }
        return Ok(());
    }
    // A cluster of an earlier release leaves no record in the storage, so its files are the only evidence of it.
    let unknown = orphans.iter().filter(|orphan| !orphan.file_exists).count() as u64;
    if shared.is_none() && !args.exclusive && unknown * 2 > checked {
        return Err(CliError::Refused(
            "nothing was deleted: most files in this storage are unknown to the cluster, so they may belong to \
             another cluster. If no other cluster needs them, add --exclusive"
                .into(),
        ));
    }
    let (bar, mut count, mut bytes) = (terminal::count("orphans", orphans.len() as u64), 0, 0);
    for batch in orphans.chunks(FILES_PER_REQUEST) {
        let files = batch.iter().map(|orphan| orphan.id.clone()).collect();
        let request =
            OrphanDeletion { files, older_than_seconds: args.older_than.as_secs(), exclusive: args.exclusive };
        let OrphansDeleted { deleted } = pool.post("/admin/files/orphans/delete", &request).await?;
        count += deleted.len();
        bytes += deleted.iter().map(|orphan| orphan.bytes).sum::<u64>();
        bar.inc(batch.len() as u64);
    }
    bar.finish_and_clear();
    eprintln!("deleted {count} orphans, {}", size(bytes));
    Ok(())
}

/// The named backup, or else the cluster's newest. A cluster that has made none may have been restored from one.
async fn own_backup(store: &BackupStore, args: &RestoreArgs) -> Result<Manifest, CliError> {
    if let Some(backup) = args.backup {
        return Ok(store.manifest(backup).await?);
    }
    let known: RestoreKnown =
        AdminPool::new(&args.admin).await?.json(&Call::new(Method::GET, "/admin/restore")).await?;
    let newest = match store.newest(|backup| backup.cluster_id.to_string() == known.cluster_id).await? {
        None => store.newest(|_| true).await?,
        own => own,
    };
    newest.ok_or_else(|| CliError::Usage(format!("no backup found in {store}")))
}

/// Restores the files that the cluster lists. Returns false if it is too old to list them.
async fn restore_listed(restorer: &mut Restorer<'_, ClusterFiles>, storage: &ClusterFiles) -> Result<bool, CliError> {
    let mut cursor = None;
    while let Some((files, next)) = storage.referenced(cursor.take()).await? {
        Box::pin(restorer.referenced(&files)).await?;
        let Some(next) = next else { return Ok(true) };
        cursor = Some(next);
    }
    Ok(false)
}

async fn restore(args: &RestoreArgs) -> Result<(), CliError> {
    let store = args.place.open().await?;
    store.require_secret_keys()?;
    let manifest = own_backup(&store, args).await?;
    let backup_id = manifest.backup_id.to_string();
    let storage = ClusterFiles::new(&args.admin);
    let (mut restorer, blocks) = (Restorer::new(&store, &storage, true), storage.damaged_blocks().await?);
    let spinner = terminal::spinner("checking the files");
    let is_listed = restore_listed(&mut restorer, &storage).await;
    spinner.finish_and_clear();
    if !is_listed? {
        eprintln!(
            "note: this cluster cannot list its files, so only those of backup {backup_id} and its log are checked"
        );
        Box::pin(restorer.shipped_after(&manifest)).await?;
        copy_files_back(&mut restorer, &manifest).await?;
    }
    Box::pin(restorer.blocks(&by_segment(blocks))).await?;
    let RestoredFiles { count, bytes, damaged, lost_messages } = restorer.restored;
    if args.place.output == Output::Json {
        let files = json!({ "count": count, "bytes": bytes, "damaged": damaged });
        outln!("{}", json!({ "backup_id": backup_id, "restored_files": files, "missing_messages": lost_messages }));
    } else {
        for line in &damaged {
            outln!("{line}");
        }
        outln!("restored {count} files, {}, from {store}", size(bytes));
    }
    if damaged.is_empty() {
        return Ok(());
    }
    let messages =
        if lost_messages > 0 { format!(", including segments with {lost_messages} messages") } else { String::new() };
    Err(CliError::CorruptData(format!(
        "{} files are damaged or missing, and have no intact copy in {store}{messages}",
        damaged.len()
    )))
}
