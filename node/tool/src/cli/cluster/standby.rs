//! `messenger cluster promote` and `messenger cluster demote`.
//!
//! Owns: their arguments, their waits and their output.
//! Must not know: how a standby follows its primary.
//! Invariants: both commands can be interrupted and repeated.

use super::ChangeArgs;
use crate::cli::backup::restore::{PATIENCE, insist};
use crate::cli::operators::Query;
use crate::cli::{CliError, Output};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{Demoted, DemotionShipped, Promoted};
use messenger_client::Call;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const PROMOTE_EXAMPLES: &str = "Examples:
  messenger cluster promote
  messenger cluster promote --force

Run this on the standby. It applies the rest of the shipped log, starts a new timeline, fences the old primary and admits
users. It cannot be undone. For a switchover that loses nothing, first run `messenger cluster demote` on the primary.

The command exits with status 9 if the primary was running in the last 22 seconds and is not demoted, or if the backup
location is unavailable. See docs/operating/backups/standby.md.";

pub(super) const DEMOTE_EXAMPLES: &str = "Examples:
  messenger cluster demote
  messenger cluster demote --cancel

Run this on the primary. The cluster then rejects all changes, and the command returns when the backup location has the
last change and all files. Run `messenger cluster promote` on the standby next.";

/// The time between two checks of whether the log is shipped.
const POLL_EVERY: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(super) struct PromoteArgs {
    /// Promote even if the primary may be running, the backup location is unavailable, or the standby has stopped following
    #[arg(long)]
    force: bool,
    /// Admit no users until `messenger cluster confirm-restore`
    #[arg(long)]
    no_confirm: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Args)]
pub(super) struct DemoteArgs {
    /// Accept changes again, unless the standby has been promoted
    #[arg(long)]
    cancel: bool,
    /// Cancel even if the backup location is unavailable, so that a promotion cannot be ruled out
    #[arg(long, requires = "cancel")]
    force: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn promote(args: &PromoteArgs) -> Result<(), CliError> {
    let query = Query::default().with("force", args.force.then_some(true));
    let query = query.with("confirm", args.no_confirm.then_some(false));
    let call = Call::new(Method::POST, query.of("/admin/standby/promote"));
    let promoted: Promoted = insist(&args.change.admin, &call, PATIENCE).await?;
    match args.change.output {
        Output::Json => outln!("{}", json!(promoted)),
        Output::Text => outln!("{}", promoted_text(&promoted)),
    }
    for warning in &promoted.warnings {
        eprintln!("warning: {warning}");
    }
    Ok(())
}

fn promoted_text(promoted: &Promoted) -> String {
    let mut lines = vec![format!("the cluster is the primary, on timeline {}", promoted.timeline.id)];
    lines.push(if promoted.is_lossless {
        format!("no change was lost: the old primary was demoted before {}", promoted.complete_until)
    } else {
        format!("changes after {} may be lost, including revocations and legal holds", promoted.complete_until)
    });
    if !promoted.is_consistent {
        lines.push(
            "the shards were at different times, so thread lists, access and file references may disagree".into(),
        );
    }
    if promoted.missing_file_parts > 0 {
        lines.push(format!(
            "{} parts of files were not copied: run `messenger files restore`",
            promoted.missing_file_parts
        ));
    }
    if !promoted.is_confirmed {
        lines.push("users cannot connect until you run `messenger cluster confirm-restore`".into());
    }
    lines.join("\n")
}

pub(super) async fn demote(args: &DemoteArgs) -> Result<(), CliError> {
    let (admin, is_text) = (&args.change.admin, args.change.output == Output::Text);
    if args.cancel {
        let path = Query::default().with("force", args.force.then_some(true)).of("/admin/standby/demote/cancel");
        let _: Value = insist(admin, &Call::new(Method::POST, path), PATIENCE).await?;
        outln!("{}", if is_text { "the cluster accepts changes" } else { r#"{"demoted":false}"# });
        return Ok(());
    }
    let Demoted { sealed_at } = insist(admin, &Call::new(Method::POST, "/admin/standby/demote"), PATIENCE).await?;
    let call = Call::new(Method::GET, Query::default().with("sealed_at", Some(sealed_at)).of("/admin/standby/demote"));
    let until = Instant::now() + PATIENCE;
    while !insist::<DemotionShipped>(admin, &call, PATIENCE).await?.is_shipped {
        if Instant::now() > until {
            return Err(CliError::TimedOut(
                "the cluster rejects changes, but has not shipped all changes and files. Check that every node is running and \
                 can reach the backup location. Then run the command again, or with --cancel"
                    .into(),
            ));
        }
        sleep(POLL_EVERY).await;
    }
    if is_text {
        outln!("the cluster has rejected changes since {sealed_at}, and has shipped all earlier ones");
        eprintln!("next: run `messenger cluster promote` on the standby");
    } else {
        outln!("{}", json!({ "demoted": true, "sealed_at": sealed_at }));
    }
    Ok(())
}
