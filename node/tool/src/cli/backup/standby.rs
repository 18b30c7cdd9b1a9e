//! The parts of `messenger restore --standby` that differ from a restore.
//!
//! Owns: which backup a standby is loaded from, and the command's output.
//! Must not know: how rows are loaded, or how the log is followed.

use super::restore::{PATIENCE, insist};
use super::{line, row};
use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, Output};
use http::Method;
use messenger_backup::BackupStore;
use messenger_backup::manifest::Manifest;
use messenger_base::operator_api::RestoreKnown;
use messenger_client::Call;
use messenger_proto::ids::BackupId;
use serde_json::json;

/// The named backup, the one that the cluster has begun to load, or the newest. Unlike a restore, a standby needs a stored backup,
/// because it continues from the log positions of that backup's shards.
pub(super) async fn base(
    store: &BackupStore,
    named: Option<BackupId>,
    admin: &AdminArgs,
) -> Result<Manifest, CliError> {
    let known: RestoreKnown = insist(admin, &Call::new(Method::GET, "/admin/restore"), PATIENCE).await?;
    if let Some(backup) = named.or_else(|| known.backup_id?.parse().ok()) {
        return Ok(store.manifest(backup).await?);
    }
    let mut backups = store.catalog().await?.backups;
    backups.retain(|backup| !backup.replayed && !backup.recovered);
    let newest = backups.pop().ok_or_else(|| CliError::Refused(format!("no backup found in {store}")))?;
    // A cluster that replaces another keeps its secret.
    if backups.iter().any(|other| other.secret != newest.secret) {
        let advice = "add --backup with the primary's newest backup";
        return Err(CliError::Refused(format!("{store} contains backups of unrelated clusters: {advice}")));
    }
    Ok(newest)
}

/// Reports a standby that has all rows of its backup.
pub(super) fn report(manifest: &Manifest, output: Output) {
    if output == Output::Json {
        let mut row = row(manifest);
        row["standby"] = json!(true);
        outln!("{row}");
    } else {
        outln!("{}: loaded", line(manifest));
    }
    eprintln!("The cluster is a standby, and follows the log. `messenger cluster status` shows its lag.");
}
