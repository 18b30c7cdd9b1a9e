//! `messenger cluster scrub`.
//!
//! Owns: its arguments, output and exit status, and the scrubber's lines in `cluster status`.
//! Must not know: how stored data is checked.
//! Invariants: a pass continues however the wait ends.

use super::ChangeArgs;
use super::drain::passed;
use crate::cli::backup::size;
use crate::cli::operators::{AdminArgs, AdminPool};
use crate::cli::{CliError, Output, token};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{RestorableRow, ScrubActivity, ScrubBudgetRow, ScrubStatus};
use messenger_client::Call;
use std::time::Duration;

const PATH: &str = "/admin/scrub";
const POLL_EVERY: Duration = Duration::from_millis(500);

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster scrub
  messenger cluster scrub --now --wait
  messenger cluster scrub --now --quick
  messenger cluster scrub --wait --timeout 2h --output json
  messenger cluster scrub --forget-missing

The cluster regularly checks that files, cold history and backups exist, reads their contents within a monthly budget
(scrub.monthly_bytes), and repairs them from any intact copy. Without options, the command shows the result. It exits
with status 6 if damage remains or a backup is missing, and with status 7 if the latest pass could not check
everything. --now without --wait only starts a pass.";

#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "they are command-line flags")]
pub(super) struct ScrubArgs {
    /// Start a pass now, in place of a running one; it reads everything, regardless of the budget
    #[arg(long)]
    now: bool,
    /// Keep that pass within the budget, like a scheduled one
    #[arg(long, requires = "now")]
    quick: bool,
    /// Accept the loss of the backups and the log that are reported as missing, which ends their alert
    #[arg(long, conflicts_with = "now")]
    forget_missing: bool,
    /// Wait until the running pass has finished
    #[arg(long)]
    wait: bool,
    /// Maximum time to wait, such as 90s, 15m or 2h [default: no limit]
    #[arg(long, value_name = "TIME", requires = "wait", value_parser = token::ttl)]
    timeout: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn run(args: &ScrubArgs) -> Result<(), CliError> {
    let ChangeArgs { output, admin } = &args.change;
    let call = if args.now {
        Call::new(Method::POST, format!("{PATH}/start{}", if args.quick { "?quick=true" } else { "" }))
    } else if args.forget_missing {
        Call::new(Method::POST, format!("{PATH}/backups/forget"))
    } else {
        Call::new(Method::GET, PATH)
    };
    let mut status: ScrubStatus = admin.ask(&call).await?.read()?;
    if args.wait {
        let continues = "the pass continues: `messenger cluster scrub --wait` resumes waiting";
        let waited = tokio::select! {
            finished = until_finished(admin, status) => finished,
            Ok(()) = tokio::signal::ctrl_c() => Err(CliError::Interrupted(continues.to_owned())),
            () = passed(args.timeout) => Err(CliError::TimedOut(format!("--timeout expired; {continues}"))),
        };
        status = waited?;
    }
    match output {
        Output::Json => outln!("{}", serde_json::json!(status)),
        Output::Text => print(&status),
    }
    if (args.now || args.forget_missing) && !args.wait {
        return Ok(());
    }
    if status.is_damaged() {
        return Err(CliError::CorruptData("stored data is damaged; see docs/operating/storage/scrubbing.md".into()));
    }
    if status.backups.is_some_and(|backups| backups.has_losses()) {
        return Err(CliError::CorruptData("backups are missing; see docs/operating/storage/scrubbing.md".into()));
    }
    status.error.map_or(Ok(()), |error| Err(CliError::Storage(error)))
}

async fn until_finished(admin: &AdminArgs, mut status: ScrubStatus) -> Result<ScrubStatus, CliError> {
    let (pool, mut shown) = (AdminPool::new(admin).await?, None);
    // With a short interval, the next pass can start between two polls.
    let completed = status.last_complete_at;
    while status.state == ScrubActivity::Running && status.last_complete_at == completed {
        let bytes = status.pass.map_or(0, |pass| pass.bytes);
        let progress = status.error.or_else(|| (bytes > 0).then(|| format!("{} checked", size(bytes))));
        if let Some(line) = progress.filter(|line| shown.as_ref() != Some(line)) {
            eprintln!("still waiting: {line}");
            shown = Some(line);
        }
        tokio::time::sleep(POLL_EVERY).await;
        status = pool.json(&Call::new(Method::GET, PATH)).await?;
    }
    Ok(status)
}

fn print(status: &ScrubStatus) {
    out!("{}", status_text(status));
    if let Some(pass) = &status.pass {
        outln!("latest pass: started at {}, {} checked", pass.started_at, size(pass.bytes));
    }
    for problem in &status.problems {
        outln!("damage: {problem}");
    }
    let backups = status.backups.clone().unwrap_or_default();
    for backup in backups.missing {
        outln!("missing: backup {backup}");
    }
    for backup in backups.missing_log {
        outln!("missing: some of the log after backup {backup}");
    }
}

fn budget_text(row: &ScrubBudgetRow) -> String {
    let duration = match (row.stored_bytes, row.full_read_seconds) {
        (Some(stored), Some(seconds)) => {
            let days = seconds.div_ceil(86_400);
            format!("; reading all {} takes {days} day{}", size(stored), if days == 1 { "" } else { "s" })
        }
        (Some(_), None) => "; contents are read only on request".to_owned(),
        (None, _) => String::new(),
    };
    let last = row.last_full_read_at.map(|time| format!("; last read completely at {time}")).unwrap_or_default();
    format!("scrub budget: {} of {} used this month{duration}{last}", size(row.used_bytes), size(row.monthly_bytes))
}

/// The last complete check, and what the scrubber is doing.
pub(in crate::cli) fn check_text(status: &ScrubStatus) -> String {
    let activity = match status.state {
        ScrubActivity::Unused => return "no file storage or backup location to check".to_owned(),
        ScrubActivity::Inactive => {
            return "not checked until the restore is complete".to_owned();
        }
        ScrubActivity::Unknown => return "the result of the last check is unavailable".to_owned(),
        ScrubActivity::Running => "; a pass is running",
        ScrubActivity::Idle if status.every_seconds == 0 => "; scheduled checks are off",
        ScrubActivity::Idle => "",
    };
    match status.last_complete_at {
        None => format!("no complete check yet{activity}"),
        Some(time) if status.is_damaged() => format!("last complete check at {time}{activity}"),
        Some(time) => format!("no known damage; last complete check at {time}{activity}"),
    }
}

pub(in crate::cli) fn restorable_text(row: &RestorableRow) -> String {
    let time = match (row.newest, row.checked_at) {
        _ if row.error.is_some() => "unknown".to_owned(),
        (_, None) => "unknown; the backup location is still being read".to_owned(),
        (None, Some(checked)) => format!("none (as of {checked})"),
        (Some(newest), Some(checked)) => format!("{newest} (as of {checked})"),
    };
    format!("newest restorable time: {time}")
}

/// The lines of `cluster status`.
pub(super) fn status_text(status: &ScrubStatus) -> String {
    let mut lines = vec![format!("stored data: {}", check_text(status))];
    lines.extend(status.troubles().into_iter().map(|trouble| format!("  {}", trouble.what)));
    lines.extend(status.budget.iter().map(budget_text));
    lines.extend(status.restorable.iter().map(restorable_text));
    lines.join("\n") + "\n"
}
