//! Commands of `messenger cluster` for replica moves and leadership.
//!
//! Owns: having moves planned anew, cancelled, and leaders handed over; the words for them.
//! Must not know: how moves are planned or carried out.

use crate::cli::CliError;
use crate::cli::cluster::ChangeArgs;
use clap::Args;
use http::Method;
use messenger_base::operator_api::{MoveRow, MovesPlan, MovesRow, PlannedMove, ShardChanged};
use std::fmt::Write;

pub(crate) const REBALANCE_EXAMPLES: &str = "Examples:
  messenger cluster rebalance --dry-run
  messenger cluster rebalance

Moves are planned automatically when nodes join or leave. This command also replans cancelled moves. --dry-run
changes nothing.";

pub(crate) const CANCEL_EXAMPLES: &str = "Examples:
  messenger cluster cancel 12

The shard stays on its current nodes until `cluster rebalance` runs or one of those nodes leaves. A move that is
almost complete cannot be cancelled.";

pub(crate) const TRANSFER_EXAMPLES: &str = "Examples:
  messenger cluster transfer 12 3

Node 3 must have a replica of shard 12. If it already leads its share of shards, the previous leader takes over one
of them in exchange.";

#[derive(Debug, Args)]
pub(crate) struct RebalanceArgs {
    /// Only show the planned moves
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct CancelArgs {
    /// Shard id
    shard: u32,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct TransferArgs {
    /// Shard id
    shard: u32,
    /// Id of the node that becomes the leader
    node: u64,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(crate) async fn rebalance(args: &RebalanceArgs) -> Result<(), CliError> {
    let (method, path) =
        if args.dry_run { (Method::GET, "/admin/moves") } else { (Method::POST, "/admin/moves/rebalance") };
    args.change.ask(method, path, plan_text).await
}

pub(crate) async fn cancel(args: &CancelArgs) -> Result<(), CliError> {
    let text = |changed: &ShardChanged| format!("shard {} stays on nodes {}", args.shard, nodes(&changed.replicas));
    args.change.ask(Method::POST, &format!("/admin/shards/{}/cancel", args.shard), text).await
}

pub(crate) async fn transfer(args: &TransferArgs) -> Result<(), CliError> {
    let text =
        |_: &ShardChanged| format!("node {} is taking over shard {}: see `cluster status`", args.node, args.shard);
    let path = format!("/admin/shards/{}/transfer?to={}", args.shard, args.node);
    args.change.ask(Method::POST, &path, text).await
}

fn nodes(ids: &[u64]) -> String {
    if ids.is_empty() { "none".into() } else { listed(ids) }
}

/// Ids, one after another.
pub(crate) fn listed(ids: &[impl ToString]) -> String {
    ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn plan_text(plan: &MovesPlan) -> String {
    let line = |planned: &PlannedMove| {
        let PlannedMove { shard, from, to, state } = planned;
        format!("shard {shard:>5}: nodes {} -> {} ({})\n", nodes(from), nodes(to), state.as_words())
    };
    let lines: String = plan.moves.iter().map(line).collect();
    let paused = if plan.paused { "; moves are paused" } else { "" };
    match plan.moves.len() {
        0 => format!("no replicas need to move{paused}"),
        1 => format!("{lines}1 shard to move{paused}"),
        some => format!("{lines}{some} shards to move{paused}"),
    }
}

/// The moves of a status, and what is wrong with where replicas are.
pub(crate) fn text(moves: &MovesRow) -> String {
    let paused = if moves.paused { " (paused)" } else { "" };
    let MovesRow { in_flight, unknown, to_move, waits_for, .. } = moves;
    let under_way = in_flight.saturating_sub(*unknown);
    let mut text = format!("moves{paused}: {under_way} shards in progress, {to_move} replicas still to move\n");
    // Writing to a String cannot fail.
    if *unknown > 0 {
        let _ = writeln!(text, "  status unknown for {unknown} shards: no leader responded");
    }
    if !waits_for.is_empty() {
        let _ = writeln!(text, "  waiting for unresponsive nodes: {}", listed(waits_for));
    }
    moves.shards.iter().for_each(|row| text.push_str(&row_text(row)));
    if !moves.not_spread.is_empty() {
        let shards = listed(&moves.not_spread);
        let _ = writeln!(text, "not spread over all available zones: shards {shards}");
    }
    text
}

fn row_text(row: &MoveRow) -> String {
    let step = row.step.as_words();
    let mut text = format!("  shard {:>5}: from {} to {}, {step}", row.shard, nodes(&row.from), nodes(&row.to));
    if let Some(bytes) = row.bytes_left {
        let _ = write!(text, ", {} MiB left", bytes.div_ceil(1 << 20));
    }
    if let Some(entries) = row.entries_left {
        let _ = write!(text, ", {entries} entries behind");
    }
    if let Some(seconds) = row.estimate_s {
        let _ = write!(text, ", about {seconds} s");
    }
    text + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::operator_api::{MoveState, MoveStep};

    #[test]
    fn moves_are_told_with_what_is_left() {
        let row = MoveRow {
            shard: 3,
            from: vec![1],
            to: vec![4, 5],
            step: MoveStep::CatchesUp,
            entries_left: Some(900),
            bytes_left: Some(3 << 20),
            estimate_s: Some(12),
        };
        let moves = MovesRow {
            paused: true,
            in_flight: 3,
            unknown: 2,
            to_move: 5,
            waits_for: vec![6],
            shards: vec![row],
            not_spread: vec![7, 9],
        };
        let text = text(&moves);
        let whole = "moves (paused): 1 shards in progress, 5 replicas still to move\n  status unknown for 2 shards: \
                     no leader responded\n  waiting for unresponsive nodes: 6\n";
        assert!(text.starts_with(whole), "{text}");
        let told = "shard     3: from 1 to 4, 5, catches up, 3 MiB left, 900 entries behind, about 12 s\n";
        assert!(text.contains(told) && text.ends_with("shards 7, 9\n"), "{text}");
    }

    #[test]
    fn a_plan_is_told_shard_by_shard() {
        let planned = PlannedMove { shard: 2, from: vec![1, 2], to: vec![1, 3], state: MoveState::UnderWay };
        let text = plan_text(&MovesPlan { paused: false, moves: vec![planned] });
        assert_eq!(text, "shard     2: nodes 1, 2 -> 1, 3 (under way)\n1 shard to move");
        let none = plan_text(&MovesPlan { paused: true, moves: vec![] });
        assert_eq!(none, "no replicas need to move; moves are paused");
    }
}
