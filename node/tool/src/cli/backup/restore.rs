//! `messenger restore`: restores a backup into a new cluster.
//!
//! Owns: its arguments; handing each shard its rows, in order, and going on where an earlier try ended.
//! Must not know: what becomes of a row.
//! Invariants: whatever is asked twice is done once, so the command may be killed and run again at any moment; what is read
//! is checked before it is sent.

use super::source::{At, Request, Source, Summary, warn_of_later_changes};
use super::totp_keys::TotpKeyArgs;
use crate::cli::backup::{ClusterFiles, PlaceArgs, copy_files_back, line, row, size};
use crate::cli::operators::{AdminArgs, AdminPool, Query, pause_before_retry};
use crate::cli::{CliError, Output, key, terminal};
use bytes::Bytes;
use clap::Args;
use futures_util::future::try_join;
use futures_util::{StreamExt, TryStreamExt, stream};
use http::{HeaderValue, Method, header};
use messenger_backup::manifest::{Manifest, ShardEntry};
use messenger_backup::{BackupStore, RestoredFiles, Restorer, parts};
use messenger_base::operator_api::{RestoreBegun, RestoreKnown, RestoreRequest, RowsTaken};
use messenger_client::Call;
use messenger_proto::ids::BackupId;
use messenger_proto::restore::{Rows, Whole, chain};
use messenger_proto::wire::Wire;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;

const EXAMPLES: &str = "Examples:
  messenger restore /var/backups/messenger --admin http://10.0.0.1:7601
  messenger restore s3://bucket/messenger --backup 01K8ZB2M5T9Q4W7X3V6N0PRSEH
  messenger restore /var/backups/messenger --revoke-api-keys
  messenger restore s3://bucket/messenger --at '2026-05-30 17:42 UTC'
  messenger restore s3://bucket/messenger --as-of '2026-05-30 17:42 UTC'
  messenger restore s3://bucket/messenger --standby

Without --backup or --at, it restores the latest state: the newest backup, the log that follows it, and their files.
If files or changes are missing, the restore completes, and the command lists them and exits with status 14.

The target must be a new cluster, of any size, whose first node has `restore = true` under [cluster]. It does not
serve clients until the restore is complete. If the command is interrupted, run it again to resume.

A restore undoes everything that happened after the backup, including revocations. It therefore starts a timeline that
admits no users until you run `messenger cluster confirm-restore`. See docs/operating/restore.md.";

/// Shards that take rows at once.
const SHARDS: usize = 8;
/// How long nothing may go on.
pub(in crate::cli) const PATIENCE: Duration = Duration::from_mins(3);
/// How long shards may take to tell each other who is in which thread, when all rows are there.
const AGREE_WITHIN: Duration = Duration::from_hours(1);

/// Restore a backup into a new cluster
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a flag")]
pub struct RestoreArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Restore this backup, without the log that follows it
    #[arg(long, value_name = "ID")]
    backup: Option<BackupId>,
    /// Restore a continuous backup to `latest`, a time (local unless it has an offset or UTC), or an age such as "15 minutes ago";
    /// --backup then only selects the cluster [default: latest]
    #[arg(long, value_name = "TIME")]
    at: Option<At>,
    /// Make the cluster a standby: load the newest backup, and keep following the log until `messenger cluster promote`
    #[arg(long, conflicts_with_all = ["at", "as_of", "revoke_api_keys"])]
    standby: bool,
    /// Revoke all API keys before the cluster serves clients, because the backup may contain keys that were revoked later
    #[arg(long)]
    revoke_api_keys: bool,
    /// Neither copy nor check photos and files; `messenger files restore` can copy them later
    #[arg(long)]
    no_files: bool,
    /// Restore even if segments of cold history are damaged or missing, so that their messages cannot be read
    #[arg(long)]
    allow_missing_history: bool,
    #[command(flatten)]
    totp_keys: TotpKeyArgs,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`].
pub async fn run(args: RestoreArgs) -> Result<(), CliError> {
    stop_with_parent();
    // This only reports a mistyped location before the cluster is contacted.
    BackupStore::open(&args.place.place)?;
    if args.standby {
        return Box::pin(load_standby(&args)).await;
    }
    let (admin, output) = (&args.admin, args.place.output);
    let at = args.at.clone().or_else(|| args.backup.is_none().then(At::latest));
    let (mut request, storage) = (Request::new(admin, at.as_ref(), args.backup).await?, ClusterFiles::new(admin));
    let location = Box::pin(request.open(&args.place)).await?;
    location.require_secret_keys()?;
    let (store, manifest) = match Box::pin(request.resolve(&location)).await? {
        Source::Backup(store, manifest) => (store, manifest),
        Source::Restored(summary) => return Box::pin(repeated(summary, &args, &request, &storage)).await,
    };
    if at.is_none() {
        warn_of_later_changes(&store, &manifest).await;
    }
    if begin(&store, &manifest, args.totp_keys, admin, false).await? {
        return Box::pin(repeated(Summary::of(&manifest), &args, &request, &storage)).await;
    }
    let lost_messages =
        restore_cold_history(Restorer::new(&store, &storage, false), &manifest, args.allow_missing_history).await?;
    let copy = async {
        if args.no_files {
            return Ok(None);
        }
        let mut restorer = Restorer::new(&store, &storage, false);
        copy_files_back(&mut restorer, &manifest).await.map(|()| Some(restorer.restored)).map_err(suggest_no_files)
    };
    let (files, ()) = try_join(Box::pin(copy), Box::pin(load(&store, &manifest, admin))).await?;
    let revoked = if args.revoke_api_keys { Some(key::revoke_all(admin).await?.len()) } else { None };
    let end = of(&manifest).of("/admin/restore/end");
    let ended: RestoreBegun = insist(admin, &Call::new(Method::POST, end), AGREE_WITHIN).await?;
    report(&manifest, files.as_ref(), revoked, lost_messages, request.warnings(), output);
    warn_of_undone_changes(&manifest, request.has_cutoff(), revoked.is_some());
    super::audit::suggest(&args.place, &manifest);
    print_next_step(&ended);
    completeness(files.map_or(0, |files| files.damaged.len()), request.lacks_changes())
}

/// Loads a stored backup into a standby. The files come first, because the nodes follow the log as soon as they have all rows.
async fn load_standby(args: &RestoreArgs) -> Result<(), CliError> {
    let (admin, store, storage) = (&args.admin, args.place.open().await?, ClusterFiles::new(&args.admin));
    store.require_secret_keys()?;
    let (manifest, mut damaged) = (super::standby::base(&store, args.backup, admin).await?, Vec::new());
    if !begin(&store, &manifest, args.totp_keys, admin, true).await? {
        restore_cold_history(Restorer::new(&store, &storage, false), &manifest, args.allow_missing_history).await?;
        if !args.no_files {
            let mut restorer = Restorer::new(&store, &storage, false);
            copy_files_back(&mut restorer, &manifest).await.map_err(suggest_no_files)?;
            damaged = restorer.restored.damaged;
        }
        load(&store, &manifest, admin).await?;
    }
    super::standby::report(&manifest, args.place.output);
    for damage in &damaged {
        eprintln!("warning: a file was not restored: {damage}");
    }
    completeness(damaged.len(), false)
}

/// The result of a completed restore.
fn completeness(missing_files: usize, lacks_changes: bool) -> Result<(), CliError> {
    let files = (missing_files > 0).then(|| {
        format!("{missing_files} files. If you have other copies, put them in file storage, or use `messenger files restore`")
    });
    let changes = lacks_changes.then(|| "the changes that the warnings above describe".to_owned());
    let missing: Vec<String> = changes.into_iter().chain(files).collect();
    if missing.is_empty() {
        return Ok(());
    }
    Err(CliError::Incomplete(format!("the cluster is restored, but lacks {}", missing.join(", and "))))
}

/// Reports a restore that an earlier run completed. That run may have been interrupted before it could report its result.
async fn repeated(
    summary: Summary,
    args: &RestoreArgs,
    request: &Request<'_>,
    storage: &ClusterFiles,
) -> Result<(), CliError> {
    report_unchanged(summary, args.place.output);
    completeness(if args.no_files { 0 } else { storage.count_missing().await? }, request.lacks_changes())
}

fn print_next_step(restore: &RestoreBegun) {
    if restore.unconfirmed {
        eprintln!(
            "next: run `messenger cluster confirm-restore --dry-run`, repeat the lost revocations and legal holds, and then run \
             `messenger cluster confirm-restore`. Until then, users cannot connect, and nothing is erased or sent."
        );
    }
}

/// Exits when `messenger setup` does, if that started this command. A restore can be interrupted at any point.
fn stop_with_parent() {
    if std::env::var_os(messenger_node::boot::PARENT_ENV).is_some() {
        std::thread::spawn(|| {
            let _closed = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            std::process::exit(1);
        });
    }
}

/// Returns the number of messages that have no intact copy.
async fn restore_cold_history(
    mut restorer: Restorer<'_, ClusterFiles>,
    manifest: &Manifest,
    allows_missing: bool,
) -> Result<u64, CliError> {
    Box::pin(restorer.segments_of(manifest)).await?;
    let RestoredFiles { damaged, lost_messages, .. } = restorer.restored;
    for damage in &damaged {
        eprintln!("warning: {damage}");
    }
    if damaged.is_empty() || allows_missing {
        return Ok(lost_messages);
    }
    Err(CliError::CorruptData(format!(
        "{} segments of cold history are damaged or missing, with {lost_messages} messages: copy `history/` from the old \
         file storage to the new one and run the command again, or use `messenger restore` with --allow-missing-history",
        damaged.len()
    )))
}

fn suggest_no_files(error: CliError) -> CliError {
    match error {
        CliError::Refused(why) => {
            CliError::Refused(format!("cannot restore the backup's files (--no-files skips them): {why}"))
        }
        error => error,
    }
}

fn report_unchanged(Summary { mut row, line }: Summary, output: Output) {
    if output == Output::Json {
        row["restored_files"] = json!(null);
        row["revoked_api_keys"] = json!(null);
        row["already_restored"] = json!(true);
        outln!("{row}");
    } else {
        outln!("{line}: already restored");
    }
    eprintln!(
        "warning: nothing was changed. This cluster restored the backup earlier, and keeps all changes made since then. \
         To undo them, restore into a new cluster."
    );
}

fn report(
    manifest: &Manifest,
    files: Option<&RestoredFiles>,
    revoked: Option<usize>,
    lost_messages: u64,
    warnings: &[String],
    output: Output,
) {
    if output == Output::Json {
        let mut row = row(manifest);
        row["restored_files"] =
            json!(files.map(|it| json!({ "count": it.count, "bytes": it.bytes, "damaged": it.damaged })));
        row["revoked_api_keys"] = json!(revoked);
        row["already_restored"] = json!(false);
        row["missing_messages"] = json!(lost_messages);
        row["warnings"] = json!(warnings);
        outln!("{row}");
    } else {
        outln!("{}: restored", line(manifest));
        if let Some(files) = files {
            outln!("copied {} files, {}, that file storage lacked", files.count, size(files.bytes));
        }
        if let Some(revoked) = revoked {
            outln!("revoked {revoked} API keys");
        }
    }
    for damage in files.iter().flat_map(|files| &files.damaged) {
        eprintln!("warning: a file was not restored: {damage}");
    }
    if lost_messages > 0 {
        eprintln!("warning: the restored cluster lacks {lost_messages} messages");
    }
}

fn warn_of_undone_changes(manifest: &Manifest, has_cutoff: bool, has_revoked_keys: bool) {
    if manifest.recovered {
        eprintln!("warning: the recovery may have lost changes made after {}. If it did:", manifest.made_at);
    } else if manifest.replayed && !has_cutoff {
        eprintln!(
            "warning: the restore is complete until {}, and some shards may have later changes. Where changes were lost:",
            manifest.made_at
        );
    } else {
        eprintln!("warning: the restore undid every change made after {}:", manifest.made_at);
    }
    if !has_revoked_keys {
        eprintln!("  - Revoked API keys are valid again. To revoke all keys, run `messenger key revoke --all`.");
    }
    eprintln!(
        "  - Old passwords are valid again. Ask users who changed or reset their password to do so again.
  - Deleted users exist again, with their data. Delete them again with `messenger user delete`.
  - Deleted apps, devices and messages are back, and later suspensions, blocks and role changes are lost."
    );
}

/// Starts or resumes a restore, and returns whether it is already complete.
async fn begin(
    store: &BackupStore,
    manifest: &Manifest,
    totp_keys: TotpKeyArgs,
    admin: &AdminArgs,
    standby: bool,
) -> Result<bool, CliError> {
    totp_keys
        .check(store, manifest, &insist(admin, &Call::new(Method::GET, "/admin/restore"), PATIENCE).await?)
        .await?;
    if manifest.recovered {
        require_new_id(manifest, admin).await?;
    }
    let request = RestoreRequest {
        backup_id: manifest.backup_id.to_string(),
        made_at: manifest.made_at,
        shards: manifest.shards.len() as u32,
        splits: manifest.splits.clone(),
        store_format: manifest.store_format,
        secret: manifest.secret.clone(),
        timeline: Some(manifest.timeline_id().to_string()),
        recovered: manifest.recovered,
        standby,
    };
    let request = serde_json::to_vec(&request).map_err(|error| CliError::Failed(error.to_string()))?;
    let call = Call::new(Method::POST, "/admin/restore").body(request);
    let answer: RestoreBegun = insist(admin, &call, PATIENCE).await?;
    for warning in &answer.warnings {
        eprintln!("warning: {warning}");
    }
    Ok(answer.restored)
}

/// The cluster id is what keeps the old nodes out. With the same id, they could make the new nodes exit as stale copies.
async fn require_new_id(manifest: &Manifest, admin: &AdminArgs) -> Result<(), CliError> {
    let known: RestoreKnown = insist(admin, &Call::new(Method::GET, "/admin/restore"), PATIENCE).await?;
    if known.cluster_id != manifest.cluster_id.to_string() {
        return Ok(());
    }
    let why =
        "this cluster has the id of the recovered one: create it with a new cluster.id, so that it rejects old nodes";
    Err(CliError::Refused(why.into()))
}

/// Sends every shard the rows that it does not have yet.
async fn load(store: &BackupStore, manifest: &Manifest, admin: &AdminArgs) -> Result<(), CliError> {
    let bar = terminal::count("shards", manifest.shards.len() as u64);
    let pool = &AdminPool::of_given(admin)?;
    // All of them begin before any ends: what that one has to tell others must find them waiting.
    let begin = |entry| send(manifest, entry, pool, 0, Bytes::new(), None);
    stream::iter(&manifest.shards).map(begin).buffer_unordered(SHARDS).try_collect::<Vec<RowsTaken>>().await?;
    let load = |entry| {
        let bar = &bar;
        async move {
            shard(store, manifest, entry, pool).await?;
            bar.inc(1);
            Ok::<_, CliError>(())
        }
    };
    stream::iter(&manifest.shards).map(load).buffer_unordered(SHARDS).try_collect::<()>().await?;
    bar.finish_and_clear();
    Ok(())
}

fn of(manifest: &Manifest) -> Query {
    Query::default().with("backup", Some(manifest.backup_id)).with("made_at", Some(manifest.made_at))
}

/// Asks until there is an answer.
pub(in crate::cli) async fn insist<T: DeserializeOwned>(
    admin: &AdminArgs,
    call: &Call,
    patience: Duration,
) -> Result<T, CliError> {
    let begun = Instant::now();
    loop {
        match admin.ask(call).await {
            Err(error @ CliError::Unreachable(_)) if begun.elapsed() > patience => return Err(suggest_resuming(error)),
            Err(error @ CliError::Unreachable(_)) => pause_before_retry(begun, &error).await,
            said => return said?.read(),
        }
    }
}

fn suggest_resuming(error: CliError) -> CliError {
    match error {
        CliError::Unreachable(why) => CliError::Unreachable(format!("{why}; run the same command again to resume")),
        error => error,
    }
}

/// Sends rows to a shard, and hears how far it is.
async fn send(
    manifest: &Manifest,
    entry: &ShardEntry,
    pool: &AdminPool,
    after: u64,
    rows: Bytes,
    whole: Option<Whole>,
) -> Result<RowsTaken, CliError> {
    let query = of(manifest).with("after", Some(after));
    let query = query.with("rows", whole.as_ref().map(|it| it.rows)).with("digest", whole.map(|it| it.digest));
    let call = Call::new(Method::POST, query.of(&format!("/admin/restore/shards/{}", entry.shard)));
    let octets = HeaderValue::from_static("application/octet-stream");
    Box::pin(pool.json(&call.body(rows).header(header::CONTENT_TYPE, octets))).await.map_err(suggest_resuming)
}

async fn shard(store: &BackupStore, manifest: &Manifest, entry: &ShardEntry, pool: &AdminPool) -> Result<(), CliError> {
    let known = send(manifest, entry, pool, 0, Bytes::new(), None).await?;
    if known.whole {
        return Ok(());
    }
    // A backup that took rows over from an earlier one has no digest of them all, so they are read from the first one on.
    let beyond = if entry.digest.is_some() { known.rows } else { 0 };
    let mut whole = Whole { rows: entry.rows, digest: entry.digest.unwrap_or_default() };
    let parts = parts(store, entry, beyond).await?;
    let mut parts = std::pin::pin!(parts);
    while let Some(part) = parts.try_next().await? {
        let mut end = u64::MAX;
        if entry.digest.is_none() {
            let unread =
                |error| CliError::CorruptData(format!("shard {}: cannot decode its rows: {error}", entry.shard));
            let Rows { rows } = Rows::decode_from(part.rows.clone()).map_err(unread)?;
            whole.digest = rows.iter().fold(whole.digest, |digest, row| chain(digest, &row.key, &row.value));
            end = part.after + rows.len() as u64;
        }
        if end > known.rows {
            send(manifest, entry, pool, part.after, part.rows, None).await?;
        }
    }
    send(manifest, entry, pool, entry.rows, Bytes::new(), Some(whole)).await.map(drop)
}
