//! `messenger cluster`: operates a cluster's nodes.
//!
//! Owns: its commands; having nodes go and versions put in force.
//! Must not know: when a node may go; how a status is shown (see [`status`]), or a drain waited for (see [`drain`]); what
//! operators say of moves (see [`super::moves`]).

mod cold_history;
mod confirm_restore;
mod copies;
mod drain;
pub mod moves;
mod outage;
mod regions;
mod replicas;
mod resolve;
mod rotate_secret;
pub(super) mod scrub;
mod split;
mod standby;
mod status;

use super::operators::{AdminArgs, Query};
use super::{CliError, Output};
use clap::{Args, Subcommand};
use http::Method;
use messenger_base::operator_api::{Finalized, MovesChanged, NodeChanged, NodeStanding};
use messenger_client::Call;
use messenger_proto::version::{Version, Versions};
use serde::de::DeserializeOwned;

const REPLACE_EXAMPLES: &str = "Examples:
  messenger cluster replace 3
  messenger cluster replace 3 --with 6
  messenger cluster replace 3 --wait && messenger cluster remove 3

Rebuilds the replicas of node 3 on other nodes, whether node 3 is running or not. With --with 6, they go to node 6 if
it has the fewest replicas, as a newly joined node does. --wait and `cluster status` show the progress. The node can
then be removed.

A node that is unresponsive for `cluster.replace_after_seconds` (600) is replaced automatically, and rejoins the
cluster when it comes back.";

const DRAIN_EXAMPLES: &str = "Examples:
  messenger cluster drain 4
  messenger cluster drain 4 --wait && messenger cluster remove 4
  messenger cluster drain 4 --wait --timeout 2h --output json
  messenger cluster drain 4 --undo
  messenger cluster drain 3 --fewer-replicas

Moves the node's replicas and leaderships to other nodes and assigns it no new ones. The node can then be removed.
With --fewer-replicas, draining one of three nodes leaves ONE voter and a learner, so the cluster no longer survives
a node failure.

--wait returns when the node can be removed. Progress goes to standard error or, with --output json, to standard
output as one object per line. Neither Ctrl-C (status 130) nor --timeout (status 13) cancels the drain; run the same
command to resume waiting. If the queried node becomes unreachable, the command queries the other nodes.";

const REMOVE_EXAMPLES: &str = "Examples:
  messenger cluster remove 4

A node can be removed when it is drained and nothing depends on it; otherwise the command reports what blocks the
removal. A permanently failed node is drained and removed like any other. Node ids are never reused.";

const FINALIZE_EXAMPLES: &str = "Examples:
  messenger cluster finalize

Run this after upgrading all nodes. It activates the new version of the log and data directory formats, and the
features that depend on it. Nodes can be downgraded until then, but not afterwards. If any node does not support the
new version, the command names that node and changes nothing; `cluster status` shows the versions that each node
supports.";

const PAUSE_EXAMPLES: &str = "Examples:
  messenger cluster pause

Moves and splits in progress finish; no new moves or automatic splits start.";

const RESUME_EXAMPLES: &str = "\
Examples:
  messenger cluster resume";

/// Manage the nodes and shards of a cluster
#[derive(Debug, Args)]
pub struct ClusterArgs {
    #[command(subcommand)]
    command: ClusterCommand,
}

#[derive(Debug, Subcommand)]
enum ClusterCommand {
    Status(status::StatusArgs),
    /// Move all replicas and leaderships off a node
    #[command(after_help = DRAIN_EXAMPLES)]
    Drain(DrainArgs),
    /// Rebuild the replicas of a running or failed node on other nodes
    #[command(after_help = REPLACE_EXAMPLES)]
    Replace(ReplaceArgs),
    /// Remove a drained node
    #[command(after_help = REMOVE_EXAMPLES)]
    Remove(RemoveArgs),
    /// Change the number of replicas per shard
    #[command(after_help = replicas::EXAMPLES)]
    Replicas(replicas::ReplicasArgs),
    /// Store old messages in file storage instead of on the nodes
    #[command(after_help = cold_history::EXAMPLES)]
    ColdHistory(cold_history::ColdHistoryArgs),
    /// Check files, cold history and backups for damage, or show the last result
    #[command(after_help = scrub::EXAMPLES)]
    Scrub(scrub::ScrubArgs),
    /// Activate the next version once every node supports it
    #[command(after_help = format!("{FINALIZE_EXAMPLES}{}", Versions::SPOKEN.newest_first().map(features).collect::<String>()))]
    Finalize(ChangeArgs),
    /// Pause shard moves
    #[command(after_help = PAUSE_EXAMPLES)]
    Pause(ChangeArgs),
    /// Resume shard moves
    #[command(after_help = RESUME_EXAMPLES)]
    Resume(ChangeArgs),
    /// Replan all shard moves, including cancelled ones, and list them
    #[command(after_help = moves::REBALANCE_EXAMPLES)]
    Rebalance(moves::RebalanceArgs),
    /// Cancel a shard move
    #[command(after_help = moves::CANCEL_EXAMPLES)]
    Cancel(moves::CancelArgs),
    /// Transfer a shard's leadership to another replica
    #[command(after_help = moves::TRANSFER_EXAMPLES)]
    Transfer(moves::TransferArgs),
    /// Split a shard in two
    #[command(after_help = split::SPLIT_EXAMPLES)]
    Split(split::SplitArgs),
    /// Switch automatic shard splits on or off
    #[command(after_help = split::AUTO_SPLIT_EXAMPLES)]
    AutoSplit(split::AutoSplitArgs),
    /// Replace the secret that signs the tokens, codes and links of built-in accounts
    #[command(after_help = rotate_secret::EXAMPLES)]
    RotateSecret(rotate_secret::RotateSecretArgs),
    /// Confirm the new timeline after a restore, a recovery or a rollback, and admit users again
    #[command(after_help = confirm_restore::EXAMPLES)]
    ConfirmRestore(confirm_restore::ConfirmArgs),
    /// Make a standby the primary, and fence the old one
    #[command(after_help = standby::PROMOTE_EXAMPLES)]
    Promote(standby::PromoteArgs),
    /// Reject all changes, so that the standby can take over without loss
    #[command(after_help = standby::DEMOTE_EXAMPLES)]
    Demote(standby::DemoteArgs),
    /// Compare the two histories of contradicted replicas, and continue with one
    #[command(after_help = resolve::EXAMPLES)]
    Resolve(resolve::ResolveArgs),
}

#[derive(Debug, Args)]
pub(super) struct ChangeArgs {
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

#[derive(Debug, Args)]
struct DrainArgs {
    /// Node id
    node: u64,
    /// Drain even if shards end up with fewer replicas; with fewer than three nodes, each shard has one voter
    #[arg(long, conflicts_with = "undo")]
    fewer_replicas: bool,
    /// Cancel the drain and keep the node
    #[arg(long, conflicts_with = "wait")]
    undo: bool,
    #[command(flatten)]
    wait: drain::WaitArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Args)]
struct ReplaceArgs {
    /// Node id
    node: u64,
    /// Id of the replacement node
    #[arg(long, value_name = "NODE")]
    with: Option<u64>,
    #[command(flatten)]
    wait: drain::WaitArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Args)]
struct RemoveArgs {
    /// Node id
    node: u64,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers.
pub async fn run(args: ClusterArgs) -> Result<(), CliError> {
    match args.command {
        ClusterCommand::Status(args) => status::run(&args).await,
        ClusterCommand::Drain(args) => {
            if args.fewer_replicas {
                copies::warn(&args.change.admin, args.node).await?;
            }
            let what = match (args.undo, args.fewer_replicas) {
                (true, _) => "undrain",
                (false, true) => "drain?fewer_replicas=true",
                (false, false) => "drain",
            };
            have_go(&args.change, args.node, what, &args.wait).await
        }
        ClusterCommand::Remove(args) => change_node(&args.change, &format!("/admin/nodes/{}/remove", args.node)).await,
        ClusterCommand::Replace(args) => {
            let with = Query::default().with("with", args.with);
            have_go(&args.change, args.node, &with.of("replace"), &args.wait).await
        }
        ClusterCommand::Replicas(args) => replicas::run(&args).await,
        ClusterCommand::ColdHistory(args) => cold_history::run(&args).await,
        ClusterCommand::Scrub(args) => scrub::run(&args).await,
        ClusterCommand::Finalize(args) => args.ask(Method::POST, "/admin/finalize", finalized_text).await,
        ClusterCommand::Rebalance(args) => moves::rebalance(&args).await,
        ClusterCommand::Cancel(args) => moves::cancel(&args).await,
        ClusterCommand::Transfer(args) => moves::transfer(&args).await,
        ClusterCommand::Split(args) => split::split(&args).await,
        ClusterCommand::AutoSplit(args) => split::auto_split(&args).await,
        ClusterCommand::RotateSecret(args) => rotate_secret::run(&args).await,
        ClusterCommand::ConfirmRestore(args) => confirm_restore::run(&args).await,
        ClusterCommand::Promote(args) => standby::promote(&args).await,
        ClusterCommand::Demote(args) => standby::demote(&args).await,
        ClusterCommand::Resolve(args) => resolve::run(&args).await,
        ClusterCommand::Pause(args) => change_moves(&args, "/admin/moves/pause").await,
        ClusterCommand::Resume(args) => change_moves(&args, "/admin/moves/resume").await,
    }
}

impl ChangeArgs {
    /// Asks for something, and shows what is answered.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        text: impl FnOnce(&T) -> String,
    ) -> Result<(), CliError> {
        let said = self.admin.ask(&Call::new(method, path)).await?;
        match self.output {
            Output::Json => outln!("{said}"),
            Output::Text => outln!("{}", text(&said.read()?)),
        }
        Ok(())
    }
}

/// Has a node drain, be replaced or stay, and waits for it if asked to.
async fn have_go(args: &ChangeArgs, node: u64, what: &str, wait: &drain::WaitArgs) -> Result<(), CliError> {
    let path = format!("/admin/nodes/{node}/{what}");
    if !wait.wait {
        return change_node(args, &path).await;
    }
    let _begun = args.admin.ask(&Call::new(Method::POST, &path)).await?;
    drain::wait(args, node, wait.timeout).await
}

async fn change_node(args: &ChangeArgs, path: &str) -> Result<(), CliError> {
    args.ask(Method::POST, path, node_text).await
}

async fn change_moves(args: &ChangeArgs, path: &str) -> Result<(), CliError> {
    args.ask(Method::POST, path, |changed| paused_text(changed).to_owned()).await
}

fn node_text(changed: &NodeChanged) -> String {
    let NodeChanged { node_id, state, shards } = changed;
    match state {
        NodeStanding::Draining => {
            format!("node {node_id} is draining; {shards} of its shards still have to move: see `cluster status`")
        }
        _ => format!("node {node_id} is {}", state.as_str()),
    }
}

fn finalized_text(Finalized { version }: &Finalized) -> String {
    format!("version {version} is active{}", features(Version(*version)))
}

/// A paragraph that lists what a version enables; empty if this program knows no feature of it.
fn features(version: Version) -> String {
    let list = version.additions().collect::<Vec<_>>().join("\n  ");
    if list.is_empty() { list } else { format!("\n\nVersion {version} enables:\n  {list}") }
}

fn paused_text(changed: &MovesChanged) -> &'static str {
    if changed.paused { "moves are paused" } else { "moves are enabled" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_changed_is_said() {
        let changed = |state, shards| node_text(&NodeChanged { node_id: 4, state, shards });
        assert!(changed(NodeStanding::Draining, 7).contains("node 4 is draining; 7 of its shards"));
        assert_eq!(changed(NodeStanding::Removed, 0), "node 4 is removed");
        assert_eq!(paused_text(&MovesChanged { paused: true }), "moves are paused");
        assert_eq!(paused_text(&MovesChanged { paused: false }), "moves are enabled");
    }

    #[test]
    fn finalize_lists_the_features_of_a_known_version() {
        let text = finalized_text(&Finalized { version: 12 });
        assert!(text.starts_with("version 12 is active\n\nVersion 12 enables:\n  - A restore"), "{text}");
        assert_eq!(finalized_text(&Finalized { version: 99 }), "version 99 is active");
    }
}
