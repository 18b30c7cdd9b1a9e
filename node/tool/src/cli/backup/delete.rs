//! `messenger backup delete`.
//!
//! Owns: its arguments and output.
//! Must not know: how a deletion is recorded.

use super::PlaceArgs;
use crate::cli::{CliError, Output};
use clap::Args;
use messenger_proto::ids::BackupId;

pub(super) const EXAMPLES: &str = "Examples:
  messenger backup delete /var/backups/messenger --backup 01K8ZB2M5T9Q4W7X3V6N0PRSEH

Deletes the backup's manifest, even a damaged one, and records the deletion so that the cluster raises no alert. The
next pruning deletes the data that only this backup needed.";

#[derive(Debug, Args)]
pub(super) struct DeleteArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Backup to delete
    #[arg(long, value_name = "ID")]
    backup: BackupId,
}

pub(super) async fn run(DeleteArgs { place, backup }: &DeleteArgs) -> Result<(), CliError> {
    let store = place.writable()?.open().await?;
    if !store.backups().await?.contains(backup) {
        return Err(CliError::Usage(format!("backup {backup} does not exist in {store}")));
    }
    store.delete_backup(*backup).await?;
    match place.output {
        Output::Json => outln!("{}", serde_json::json!({ "backups": [backup.to_string()] })),
        Output::Text => outln!("deleted backup {backup}"),
    }
    Ok(())
}
