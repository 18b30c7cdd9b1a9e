//! `messenger bench planner`.
//!
//! Owns: timing the placement rule on a synthetic cluster, and printing the times.
//! Must not know: how the rule works. It contacts no node.

use super::print_json;
use crate::cli::{CliError, Output};
use clap::Args;
use messenger_proto::ids::NodeId;
use messenger_proto::meta::{NodeInfo, NodeState, ShardPlacement};
use messenger_proto::version::Versions;
use messenger_router::placement::place;
use serde::Serialize;
use std::time::Instant;

const EXAMPLES: &str = "\
The cluster has three zones and three replicas. The command needs no running node.

Examples:
  messenger bench planner --nodes 10,100,1000";

const REPLICAS: u32 = 3;
const ZONES: u64 = 3;

/// Measure the time to compute the placement of a large cluster
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PlannerArgs {
    /// Number of nodes; comma-separated values run in sequence
    #[arg(long, default_value = "10,100,1000", value_delimiter = ',', value_parser = clap::value_parser!(u32).range(4..=1_000))]
    nodes: Vec<u32>,
    /// Number of shards per node
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u32).range(1..=16))]
    shards_per_node: u32,
    /// Output format; json prints one object per line
    #[arg(long, value_enum, default_value_t)]
    output: Output,
}

#[derive(Debug, Serialize)]
struct Report {
    nodes: u32,
    shards: u32,
    /// Placing all shards on all nodes but the last.
    first_s: f64,
    /// Planning again after the last node has joined.
    join_s: f64,
    /// Replicas that this plan moves.
    moved: usize,
}

fn node(id: u64) -> NodeInfo {
    NodeInfo {
        id: NodeId(id),
        zone: format!("zone-{}", id % ZONES),
        client_addr: String::new(),
        peer_addr: String::new(),
        admin_addr: String::new(),
        state: NodeState::Active,
        store: None,
        versions: Versions::SPOKEN,
        run: None,
        files: None,
    }
}

fn measure(count: u32, shards: u32) -> Result<Report, CliError> {
    let nodes: Vec<NodeInfo> = (1..=u64::from(count)).map(node).collect();
    let timed = |nodes: &[NodeInfo], previous: &[ShardPlacement]| {
        let began = Instant::now();
        let placed = place(nodes, shards, REPLICAS, previous).map_err(|error| CliError::Failed(error.to_string()))?;
        Ok::<_, CliError>((placed, began.elapsed().as_secs_f64()))
    };
    let (before, first_s) = timed(&nodes[..nodes.len() - 1], &[])?;
    let (after, join_s) = timed(&nodes, &before)?;
    let gained = |(old, new): (&ShardPlacement, &ShardPlacement)| {
        new.replicas.iter().filter(|node| !old.replicas.contains(node)).count()
    };
    Ok(Report { nodes: count, shards, first_s, join_s, moved: before.iter().zip(&after).map(gained).sum() })
}

/// Runs the command.
pub(super) fn planner(args: &PlannerArgs) -> Result<(), CliError> {
    for &count in &args.nodes {
        let report = measure(count, count * args.shards_per_node)?;
        let Report { nodes, shards, first_s, join_s, moved } = &report;
        match args.output {
            Output::Json => print_json(&report)?,
            Output::Text => outln!(
                "{nodes} nodes, {shards} shards: first placement {first_s:.3} s; a join {join_s:.3} s, moving {moved} replicas"
            ),
        }
    }
    Ok(())
}
