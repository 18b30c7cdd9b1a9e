//! `messenger cluster confirm-restore`.
//!
//! Owns: the command, and the line of `cluster status` that asks for it.
//! Must not know: how the cluster postpones deletions.

use super::ChangeArgs;
use crate::cli::CliError;
use http::Method;
use messenger_base::operator_api::{ClusterStatus, RestoreConfirmed};

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster confirm-restore

A restore loses later legal holds and changes of the maximum age. Until you confirm it, the cluster deletes nothing in
file storage, applies no maximum age, and preserves edited, deleted and expired messages.

Repeat those changes first, because the confirmation cannot be undone. Never confirm a trial restore that shares its
file storage with another cluster.";

pub(super) async fn run(args: &ChangeArgs) -> Result<(), CliError> {
    let text = |confirmed: &RestoreConfirmed| {
        if confirmed.was_waiting {
            "the restore is confirmed: retention and file deletion resume".to_owned()
        } else {
            "nothing was changed: no restore is waiting for confirmation".to_owned()
        }
    };
    args.ask(Method::POST, "/admin/restore/confirm", text).await
}

pub(super) fn status_text(status: &ClusterStatus) -> &'static str {
    if !status.restore_unconfirmed {
        return "";
    }
    "restore: waiting for confirmation, so no file is deleted and no maximum age applies; place any lost legal holds \
     again, then run `messenger cluster confirm-restore`, unless this is a trial\n"
}
