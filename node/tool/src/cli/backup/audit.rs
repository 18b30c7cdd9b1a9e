//! The audit log in a backup location: `messenger backup audit`, and its part of `create` and `verify`.
//!
//! Owns: copying the records of running nodes, and printing stored ones.
//! Must not know: how records are stored.

use super::{PlaceArgs, key};
use crate::cli::audit::{FilterArgs, MORE_RESULTS, line};
use crate::cli::operators::{AdminArgs, Query};
use crate::cli::people::Usernames;
use crate::cli::{CliError, Output};
use clap::Args;
use http::Method;
use messenger_backup::BackupStore;
use messenger_backup::log::{AuditReader, AuditWriter};
use messenger_backup::manifest::Manifest;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{AuditBatch, ClusterStatus, NodeRow, NodeStanding};
use messenger_client::Call;
use messenger_proto::ids::{ClusterId, Millis, UserId};
use messenger_service::moderation::audit::read::fits;
use messenger_service::moderation::audit::segment::Stream;

pub(super) const EXAMPLES: &str = "Examples:
  messenger backup audit /var/backups/messenger --since 2026-05-30T17:42:11Z
  messenger backup audit s3://bucket/messenger --since 24h --status 403 --output json

Prints the audit records of all nodes, oldest first, like `messenger audit`. It needs no running cluster. Exits with
status 6 if it skipped a damaged object, and otherwise with status 2 if it skipped one whose secret key is missing.";

#[derive(Debug, Args)]
pub(super) struct StoredAuditArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Filter by cluster, if several have used the location
    #[arg(long, value_name = "ID")]
    cluster: Option<ClusterId>,
    /// Filter by the id of the acting or target user
    #[arg(long, value_name = "ID", value_parser = user_id)]
    user: Option<UserId>,
    #[command(flatten)]
    filter: FilterArgs,
}

fn user_id(text: &str) -> Result<UserId, &'static str> {
    UserId::from_internal(text).map_err(|_| "expected a user id")
}

pub(super) async fn run(args: &StoredAuditArgs) -> Result<(), CliError> {
    let (store, query) = (args.place.open().await?, args.filter.query(args.user.clone()));
    store.require_any_secret_key()?;
    let mut reader = AuditReader::open(&store, args.cluster, query.since..query.until).await?;
    warn_of_gaps(&reader);
    match reader.clusters.len() {
        0 => eprintln!("no audit records of that period found in {store}"),
        1 => {}
        _ => eprintln!("note: the records are of several clusters; --cluster selects one of {:?}", reader.clusters),
    }
    let (mut left, usernames) = (args.filter.limit, Usernames::default());
    'all: while let Some(records) = reader.read().await? {
        for record in records.iter().filter(|record| fits(&query, record.as_bytes())) {
            if left == 0 {
                eprintln!("{MORE_RESULTS}");
                break 'all;
            }
            left -= 1;
            match args.place.output {
                Output::Json => outln!("{record}"),
                Output::Text => outln!("{}", line(&serde_json::from_str(record).unwrap_or_default(), &usernames)),
            }
        }
    }
    verdict(&reader.damage).and(key::verdict(&reader.locked))
}

fn warn_of_gaps(reader: &AuditReader) {
    for gap in &reader.gaps {
        eprintln!("warning: {gap}");
    }
}

/// Reads all stored records, and returns a line for each damaged object, and one for each whose key is missing.
pub(super) async fn find_damage(store: &BackupStore) -> Result<(Vec<String>, Vec<String>), CliError> {
    let mut reader = AuditReader::open(store, None, Millis(0)..Millis(u64::MAX)).await?;
    warn_of_gaps(&reader);
    while reader.read().await?.is_some() {}
    Ok((reader.damage, reader.locked))
}

pub(super) fn verdict(damage: &[String]) -> Result<(), CliError> {
    for object in damage {
        eprintln!("warning: {object}");
    }
    if damage.is_empty() {
        return Ok(());
    }
    Err(CliError::CorruptData(format!("{} objects with audit records are damaged", damage.len())))
}

/// Copies the records that the location lacks. A failure is only a warning, because the backup is complete without them.
pub(super) async fn copy(store: &BackupStore, admin: &AdminArgs, backup: &Manifest) {
    let status = admin.ask(&Call::new(Method::GET, "/v1/cluster/status")).await;
    let nodes = match status.and_then(|said| said.read::<ClusterStatus>()) {
        Ok(status) => status.nodes,
        Err(error) => {
            eprintln!("warning: the audit log was not copied: {error}");
            return;
        }
    };
    for node in nodes.iter().filter(|node| node.state != NodeStanding::Removed) {
        let why = match Box::pin(copy_node(store, admin, backup, node)).await {
            Ok(()) => continue,
            // This is how a missing route is reported.
            Err(CliError::Usage(why)) if why.contains("is not an admin listener") => {
                "its release is too old".to_owned()
            }
            Err(error) => error.to_string(),
        };
        eprintln!("warning: the audit log of node {} was not copied: {why}", node.id);
    }
}

async fn copy_node(store: &BackupStore, admin: &AdminArgs, backup: &Manifest, node: &NodeRow) -> Result<(), CliError> {
    let (admin, Rfc3339(end)) = (admin.at_node(&node.admin_addr)?, backup.finished_at.unwrap_or(backup.made_at));
    for stream in Stream::ALL {
        let mut writer = AuditWriter::resume(store, backup.origin(), node.id, stream.name(), end).await?;
        // These requests are audited too, and a busy node keeps writing, so the copy stops at the end of the backup.
        while writer.position().0 <= end {
            let (time, n) = writer.position();
            let query = Query::default().with("log", Some(stream.name()));
            let path = query.with("after", Some(Rfc3339(time))).with("n", Some(n)).of("/admin/audit/batch");
            let batch: AuditBatch = admin.ask(&Call::new(Method::GET, path)).await?.read()?;
            let is_last = !batch.has_more || batch.lines.is_empty();
            writer.append(store, batch.lines).await?;
            if is_last {
                break;
            }
        }
    }
    Ok(())
}

/// Prints the command that lists what a restore undid. It omits `--as-of`, which would hide the later records.
pub(super) fn suggest(place: &PlaceArgs, restored: &Manifest) {
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
    let key = place.key.key_file.as_ref().map(|file| format!(" --key-file {}", quoted(&file.to_string_lossy())));
    eprintln!(
        "To list the requests that followed, run:\n  messenger backup audit {} --since {}{}",
        quoted(&place.place),
        restored.made_at,
        key.unwrap_or_default()
    );
}
