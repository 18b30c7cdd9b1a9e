//! `messenger cluster cold-history`.
//!
//! Owns: its arguments, its output, and the wait until all messages are recalled.
//! Must not know: how messages are offloaded or recalled.
//! Invariants: a change continues however the wait ends.

use super::ChangeArgs;
use super::drain::passed;
use crate::cli::backup::size;
use crate::cli::operators::{AdminArgs, AdminPool};
use crate::cli::user::accounts::post;
use crate::cli::{CliError, Output, token};
use clap::{Args, Subcommand};
use http::Method;
use messenger_base::operator_api::{ColdDiscardReport, ColdHistoryState, ColdHistoryStatus};
use messenger_client::Call;
use serde_json::json;
use std::time::Duration;

const PATH: &str = "/admin/cold-history";
const POLL_EVERY: Duration = Duration::from_secs(1);
/// The number of polls without progress after which the wait is explained.
const STALLED_POLLS: u64 = 20;

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster cold-history on --after 90d
  messenger cluster cold-history status
  messenger cluster cold-history off --wait

Moves old messages from the nodes' disks to file storage (media.place), which then has their only copy outside backups.
Clients read and change them as before. Before you turn it off, check that the nodes have space for all messages.";

const DISCARD_EXAMPLES: &str = "Examples:
  messenger cluster cold-history discard SEGMENT
  messenger cluster cold-history discard SEGMENT --yes

Try `messenger files restore` first. The messages of the damaged or missing blocks are deleted permanently, also from
users' devices and despite legal holds. Intact blocks are kept.";

#[derive(Debug, Args)]
pub(super) struct ColdHistoryArgs {
    #[command(subcommand)]
    command: ColdHistoryCommand,
}

#[derive(Debug, Subcommand)]
enum ColdHistoryCommand {
    /// Start moving old messages to file storage, or change the age threshold
    #[command(after_help = EXAMPLES)]
    On {
        /// Age at which a message is moved, in s, m (minutes), h or d, up to 3650d
        #[arg(long, value_name = "AGE", value_parser = token::ttl)]
        after: Duration,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Move all messages back to the nodes
    #[command(after_help = EXAMPLES)]
    Off {
        /// Show progress and wait until file storage has no messages
        #[arg(long)]
        wait: bool,
        /// Maximum time to wait, such as 90s, 15m or 2h [default: no limit]
        #[arg(long, value_name = "TIME", requires = "wait", value_parser = token::ttl)]
        timeout: Option<Duration>,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// Show the setting, and how many messages are in file storage
    #[command(after_help = EXAMPLES)]
    Status(ChangeArgs),
    /// Delete the messages that a damaged or missing segment has lost
    #[command(after_help = DISCARD_EXAMPLES)]
    Discard {
        /// Id of the segment, from a node's log
        segment: String,
        /// Delete the messages instead of only listing their threads
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
}

pub(super) async fn run(args: &ColdHistoryArgs) -> Result<(), CliError> {
    let (change, call, done) = match &args.command {
        ColdHistoryCommand::Status(change) => return change.ask(Method::GET, PATH, status_text).await,
        ColdHistoryCommand::Discard { segment, yes, change } => return discard(change, segment, *yes).await,
        ColdHistoryCommand::On { after, change } => {
            let call = post(format!("{PATH}/on"), &json!({ "after_seconds": after.as_secs() }));
            (change, call, format!("messages older than {} will move to file storage", age_text(after.as_secs())))
        }
        ColdHistoryCommand::Off { change, .. } => (
            change,
            Call::new(Method::POST, format!("{PATH}/off")),
            "all messages will move back to the nodes".to_owned(),
        ),
    };
    let response = change.admin.ask(&call).await?;
    if let ColdHistoryCommand::Off { wait: true, timeout, .. } = &args.command {
        let continues = "the change continues: run the same command to resume waiting";
        let waited = tokio::select! {
            reached = until_off(&change.admin) => reached,
            Ok(()) = tokio::signal::ctrl_c() => Err(CliError::Interrupted(continues.to_owned())),
            () = passed(*timeout) => Err(CliError::TimedOut(format!("--timeout expired; {continues}"))),
        };
        waited?;
        return change.ask(Method::GET, PATH, status_text).await;
    }
    match change.output {
        Output::Json => outln!("{response}"),
        Output::Text => outln!("{done}\n`messenger cluster cold-history status` shows the progress"),
    }
    Ok(())
}

async fn discard(change: &ChangeArgs, segment: &str, confirm: bool) -> Result<(), CliError> {
    let call = post(format!("{PATH}/discard"), &json!({ "segment": segment, "confirm": confirm }));
    let mut report: ColdDiscardReport = change.admin.ask(&call).await?.read()?;
    while confirm && report.remaining > 0 {
        let next: ColdDiscardReport = change.admin.ask(&call).await?.read()?;
        report.discarded += next.discarded;
        report.remaining = next.remaining;
    }
    let threads = report.threads.join("\n  ");
    match change.output {
        Output::Json => outln!("{}", json!(report)),
        Output::Text if threads.is_empty() => outln!("all blocks of the segment are intact; nothing was discarded"),
        Output::Text if confirm => outln!("discarded blocks: {}, in these threads:\n  {threads}", report.discarded),
        Output::Text => {
            outln!("lost blocks: {}, in these threads:\n  {threads}", report.remaining);
            outln!("nothing was changed; add --yes to delete their messages permanently");
        }
    }
    Ok(())
}

async fn until_off(admin: &AdminArgs) -> Result<(), CliError> {
    let (pool, mut shown, mut unchanged) = (AdminPool::new(admin).await?, 0, 0);
    loop {
        let status: ColdHistoryStatus = pool.json(&Call::new(Method::GET, PATH)).await?;
        match status.state {
            ColdHistoryState::Off => return Ok(()),
            ColdHistoryState::On => return Err(CliError::Failed("another command has turned cold history on".into())),
            ColdHistoryState::Recalling if status.messages == shown => {}
            ColdHistoryState::Recalling => eprintln!("{} messages remain, {}", status.messages, size(status.bytes)),
        }
        unchanged = if status.messages == shown { unchanged + 1 } else { 0 };
        if unchanged == STALLED_POLLS {
            let hint = if shown == 0 {
                "the next pass deletes the segments, unless `messenger cluster status` shows an unconfirmed timeline"
            } else {
                "check the nodes' logs for a damaged segment, and see `messenger cluster cold-history discard --help`"
            };
            eprintln!("still waiting: {}", status.storage_error.as_deref().unwrap_or(hint));
        }
        shown = status.messages;
        tokio::time::sleep(POLL_EVERY).await;
    }
}

fn age_text(seconds: u64) -> String {
    let units = [(86_400, "d"), (3_600, "h"), (60, " min")];
    let (length, unit) = units.into_iter().find(|(length, _)| seconds.is_multiple_of(*length)).unwrap_or((1, "s"));
    format!("{}{unit}", seconds / length)
}

fn status_text(status: &ColdHistoryStatus) -> String {
    let state = match (status.state, status.after_seconds) {
        (ColdHistoryState::Off, _) => return "cold history is off: all messages are on the nodes".to_owned(),
        (_, Some(seconds)) => format!("on, for messages older than {}", age_text(seconds.into())),
        (_, None) => "being moved back to the nodes".to_owned(),
    };
    let folder = status.folder.as_ref().map(|folder| format!(", under {folder}")).unwrap_or_default();
    let warning = status.storage_error.as_ref().map(|text| format!("\nwarning: {text}")).unwrap_or_default();
    format!(
        "cold history is {state}\nin file storage: {} messages, {}{folder}{warning}",
        status.messages,
        size(status.bytes)
    )
}
