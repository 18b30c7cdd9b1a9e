//! `messenger cluster replicas`: changes the number of replicas per shard.
//!
//! Owns: the request, the wait for its result, and the replica count in `cluster status`.
//! Must not know: which replicas are added or removed.
//! Invariants: the change continues however the wait ends.

use super::ChangeArgs;
use super::drain::{SILENT_MAX, passed};
use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, Output, moves, token};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{ClusterStatus, RedundancyRow, ReplicaCount};
use messenger_client::Call;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_EVERY: Duration = Duration::from_secs(1);
/// How long a node's status may still show the previous number.
const STALE_MAX: Duration = Duration::from_secs(10);

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster replicas 5 --wait
  messenger cluster replicas 3

Adds or removes replicas while the cluster serves clients. Three replicas survive one node failure, and five survive
two. If there are too few nodes, the missing replicas are added when more nodes join.

Neither Ctrl-C (status 130) nor --timeout (status 13) cancels the change; run the same command to resume waiting.";

#[derive(Debug, Args)]
pub(super) struct ReplicasArgs {
    /// Replicas per shard: 1, 3, 5, 7 or 9
    count: u32,
    /// Confirm a count of 1, with which the failure of any disk loses messages
    #[arg(long)]
    single_copy: bool,
    /// Show progress and wait until every shard has that many replicas
    #[arg(long)]
    wait: bool,
    /// Maximum time to wait, such as 90s, 15m or 2h [default: no limit]
    #[arg(long, value_name = "TIME", requires = "wait", value_parser = token::ttl)]
    timeout: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) async fn run(args: &ReplicasArgs) -> Result<(), CliError> {
    let path = format!("/admin/replicas?count={}&single_copy={}", args.count, args.single_copy);
    if !args.wait {
        let text =
            |count: &ReplicaCount| format!("{}\n`messenger cluster status` shows the progress", count_text(count, 0));
        return args.change.ask(Method::POST, &path, text).await;
    }
    let _accepted = args.change.admin.ask(&Call::new(Method::POST, &path)).await?;
    let continues = "the change continues: run the same command to resume waiting";
    let reached = tokio::select! {
        reached = until_reached(&args.change.admin, args.count) => reached,
        Ok(()) = tokio::signal::ctrl_c() => Err(CliError::Interrupted(continues.to_owned())),
        () = passed(args.timeout) => Err(CliError::TimedOut(format!("--timeout expired; {continues}"))),
    }?;
    match args.change.output {
        Output::Json => outln!("{}", serde_json::json!(reached.replicas)),
        Output::Text => outln!("{}", status_text(&reached)),
    }
    Ok(())
}

async fn until_reached(admin: &AdminArgs, count: u32) -> Result<RedundancyRow, CliError> {
    let (admin, request) = (admin.with_all_nodes().await, Call::new(Method::GET, "/v1/cluster/status"));
    let (mut confirmed, mut shown) = (Instant::now(), String::new());
    loop {
        sleep(POLL_EVERY).await;
        let status: ClusterStatus = match admin.ask(&request).await {
            Err(CliError::Unreachable(_)) if confirmed.elapsed() < SILENT_MAX => continue,
            response => response?.read()?,
        };
        let Some(row) = status.redundancy.filter(|row| row.replicas.requested == count) else {
            if confirmed.elapsed() > STALE_MAX {
                return Err(CliError::Failed("another command has changed the number of replicas".into()));
            }
            continue;
        };
        confirmed = Instant::now();
        if row.replicas.possible == count && row.pending_shards == 0 {
            return Ok(row);
        }
        let mut lines = vec![count_text(&row.replicas, row.pending_shards)];
        if status.moves.paused {
            lines.push("moves are paused (`messenger cluster resume`)".to_owned());
        }
        if !status.moves.waits_for.is_empty() {
            lines.push(format!("no response from nodes {}", moves::listed(&status.moves.waits_for)));
        }
        let progress = lines.join("\n");
        if progress != shown {
            eprintln!("{progress}");
            shown = progress;
        }
    }
}

/// The lines of `cluster status` about redundancy.
pub(super) fn status_text(row: &RedundancyRow) -> String {
    format!("{row}\n{}", count_text(&row.replicas, row.pending_shards))
}

pub(super) fn count_text(count: &ReplicaCount, pending_shards: usize) -> String {
    let ReplicaCount { requested, possible, advice } = count;
    let limited = if possible < requested { format!(" of {requested} requested") } else { String::new() };
    let pending = if pending_shards > 0 { format!(" (shards pending: {pending_shards})") } else { String::new() };
    let advice = advice.as_ref().map(|advice| format!(". {advice}")).unwrap_or_default();
    format!("voting replicas per shard: {possible}{limited}{pending}{advice}")
}
