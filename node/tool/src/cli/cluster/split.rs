//! `messenger cluster split` and `messenger cluster auto-split`.
//!
//! Owns: beginning, following and cancelling a split, and the text that describes one.
//! Must not know: how a shard is divided.
//! Invariants: every request names the slot to split at, so a request that is repeated on another node never splits twice; the split
//! continues however the wait ends.

use super::ChangeArgs;
use super::drain::passed;
use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, Output, moves, terminal, token};
use clap::{Args, ValueEnum};
use http::Method;
use indicatif::ProgressBar;
use messenger_base::operator_api::{AutoSplitChanged, SplitRow, SplitState, Splits, SplitsRow};
use messenger_client::Call;
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const SPLIT_EXAMPLES: &str = "Examples:
  messenger cluster split 3
  messenger cluster split 3 --at 9216 --timeout 15m --output json
  messenger cluster split 3 --no-wait
  messenger cluster split 8 --concurrent
  messenger cluster split 3 --cancel

Gives the upper half of the shard's slots to a new shard, while the shard keeps serving. Each replica needs free disk
space for a second copy of the shard. A completed split cannot be undone.

While the shard is splitting, running the command again resumes waiting. After that, it splits the shard again, unless
--at names the same slot: use --at in scripts that retry. Neither Ctrl-C (status 130) nor --timeout (status 13) cancels
the split.";

pub(super) const AUTO_SPLIT_EXAMPLES: &str = "Examples:
  messenger cluster auto-split on
  messenger cluster auto-split off

When it is on, shards split as nodes join, and when a shard exceeds `limits.shard_bytes` or
`limits.shard_commands_per_second`. It is on in clusters that were created without `cluster.shards`. Switching it off
does not cancel a split in progress.";

/// The first pause between two requests. It doubles, because most splits are quick and each request is audited.
const ASK_FIRST: Duration = Duration::from_millis(100);
/// The longest pause between two requests.
const ASK_EVERY: Duration = Duration::from_secs(2);
/// The wait ends when no node has responded for this long.
const SILENT_MAX: Duration = Duration::from_mins(2);
/// The time between two lines of progress when there is no terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub(super) struct SplitArgs {
    /// Shard id
    shard: u32,
    /// First slot of the new shard; if the shard was already split there, nothing changes [default: the middle]
    #[arg(long, value_name = "SLOT")]
    at: Option<u32>,
    /// Return as soon as the split has begun
    #[arg(long)]
    no_wait: bool,
    /// Maximum time to wait, such as 90s, 15m or 2h [default: no limit]
    #[arg(long, value_name = "TIME", conflicts_with = "no_wait", value_parser = token::ttl)]
    timeout: Option<Duration>,
    /// Begin even if shards on other nodes are splitting; splits finish in the order in which they began
    #[arg(long)]
    concurrent: bool,
    /// Cancel the shard's split in progress, and all splits that began after it
    #[arg(long, conflicts_with_all = ["at", "concurrent", "no_wait", "timeout"])]
    cancel: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Switch {
    On,
    Off,
}

#[derive(Debug, Args)]
pub(super) struct AutoSplitArgs {
    /// Whether shards split automatically
    #[arg(value_enum)]
    state: Switch,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn auto_split(args: &AutoSplitArgs) -> Result<(), CliError> {
    let path = match args.state {
        Switch::On => "/admin/splits/auto/on",
        Switch::Off => "/admin/splits/auto/off",
    };
    args.change.ask(Method::POST, path, |changed: &AutoSplitChanged| auto_text(changed.auto_split).to_owned()).await
}

pub(super) async fn split(args: &SplitArgs) -> Result<(), CliError> {
    let SplitArgs { shard, change, .. } = args;
    if args.cancel {
        return change.ask(Method::POST, &format!("/admin/shards/{shard}/split/cancel"), row_text).await;
    }
    let at = match args.at {
        Some(at) => at,
        None => default_slot(&list(&change.admin).await?, *shard),
    };
    let (flag, parameter) = if args.concurrent { (" --concurrent", "&concurrent=true") } else { ("", "") };
    let resume = format!("`messenger cluster split {shard} --at {at}{flag}`");
    let begun =
        change.admin.ask(&Call::new(Method::POST, format!("/admin/shards/{shard}/split?at={at}{parameter}"))).await;
    let mut row: SplitRow = begun.map_err(|error| with_advice(error, &resume))?.read()?;
    if !args.no_wait && row.state != SplitState::Done {
        let continues = format!("the split of shard {shard} continues: resume waiting with {resume}");
        let bar = match change.output {
            Output::Text => terminal::count(&format!("splitting shard {shard}"), 100),
            Output::Json => ProgressBar::hidden(),
        };
        let ended = tokio::select! {
            ended = until_done(change, &row, &bar) => ended.map_err(|error| with_advice(error, &resume)),
            Ok(()) = tokio::signal::ctrl_c() => Err(CliError::Interrupted(continues)),
            () = passed(args.timeout) => Err(CliError::TimedOut(format!("--timeout expired; {continues}"))),
        };
        bar.finish_and_clear();
        row = ended?;
    }
    match change.output {
        Output::Json => outln!("{}", serde_json::json!(row)),
        Output::Text => outln!("{}", row_text(&row)),
    }
    Ok(())
}

fn with_advice(error: CliError, resume: &str) -> CliError {
    match error {
        CliError::Unreachable(why) => CliError::Unreachable(format!("{why}; it is safe to retry with {resume}")),
        other => other,
    }
}

async fn list(admin: &AdminArgs) -> Result<Splits, CliError> {
    admin.ask(&Call::new(Method::GET, "/admin/splits")).await?.read()
}

/// The slot of the shard's split in progress, or else its middle. For an unknown shard, the cluster reports the error.
fn default_slot(splits: &Splits, shard: u32) -> u32 {
    let current = splits.current.iter().chain(&splits.concurrent).find(|row| row.shard == shard).map(|row| row.at);
    let middle = |[first, last]: &[u16; 2]| u32::from(*first).midpoint(u32::from(*last) + 1);
    current.or_else(|| splits.slots.get(shard as usize).map(middle)).unwrap_or(0)
}

async fn until_done(change: &ChangeArgs, begun: &SplitRow, bar: &ProgressBar) -> Result<SplitRow, CliError> {
    let admin = change.admin.with_all_nodes().await;
    let is_same = |row: &SplitRow| (row.shard, row.at) == (begun.shard, begun.at);
    let (mut pause, mut answered, mut printed) = (ASK_FIRST, Instant::now(), Instant::now());
    loop {
        match list(&admin).await {
            Ok(Splits { current, concurrent, completed, .. }) => {
                if let Some(done) = completed.into_iter().find(is_same) {
                    return Ok(done);
                }
                let cancelled = || CliError::Failed(format!("the split of shard {} was cancelled", begun.shard));
                let row = current.into_iter().chain(concurrent).find(is_same).ok_or_else(cancelled)?;
                answered = Instant::now();
                bar.set_position(row.percent.into());
                if bar.is_hidden() && change.output == Output::Text && printed.elapsed() >= LINE_EVERY {
                    eprintln!("{}", row_text(&row));
                    printed = answered;
                }
            }
            Err(CliError::Unreachable(_)) if answered.elapsed() < SILENT_MAX => {}
            Err(error) => return Err(error),
        }
        sleep(pause).await;
        pause = ASK_EVERY.min(pause * 2);
    }
}

fn auto_text(is_on: bool) -> &'static str {
    if is_on { "automatic splitting is on" } else { "automatic splitting is off" }
}

fn row_text(row: &SplitRow) -> String {
    let SplitRow { shard, child, at, state, percent, waits_for } = row;
    let progress = match state {
        SplitState::Done => return format!("shard {shard} was split: shard {child} has its slots from {at}"),
        SplitState::Cancelled => return format!("the split of shard {shard} was cancelled"),
        SplitState::Preparing if waits_for.is_empty() => format!("{percent}% copied"),
        SplitState::Preparing => {
            let nodes = if waits_for.len() == 1 { "node" } else { "nodes" };
            format!("{percent}% copied, waiting for {nodes} {}", moves::listed(waits_for))
        }
        SplitState::Finishing | SplitState::Unknown => "finishing".into(),
    };
    format!("shard {shard} is splitting at slot {at} into new shard {child}: {progress}")
}

/// The line about splits in the cluster status.
pub(super) fn status_text(splits: &SplitsRow) -> String {
    let rows = splits.current.iter().chain(&splits.concurrent).map(row_text);
    std::iter::once(auto_text(splits.auto_split).to_owned()).chain(rows).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn preparing() -> SplitRow {
        SplitRow { shard: 1, child: 2, at: 9_000, state: SplitState::Preparing, percent: 40, waits_for: vec![2, 3] }
    }

    #[test]
    fn the_default_slot_is_that_of_the_split_in_progress_or_the_middle() {
        let slots = vec![[0, 8_191], [8_192, 16_383]];
        let splits =
            Splits { auto_split: false, current: Some(preparing()), concurrent: vec![], completed: vec![], slots };
        assert_eq!([0, 1, 2].map(|shard| default_slot(&splits, shard)), [4_096, 9_000, 0]);
    }

    #[test]
    fn the_status_names_the_nodes_that_a_split_waits_for() {
        assert_eq!(status_text(&SplitsRow::default()), "automatic splitting is off");
        assert_eq!(
            status_text(&SplitsRow { auto_split: true, current: Some(preparing()), concurrent: vec![] }),
            "automatic splitting is on; shard 1 is splitting at slot 9000 into new shard 2: 40% copied, waiting for nodes 2, 3"
        );
    }
}
