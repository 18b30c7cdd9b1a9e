//! `messenger cluster resolve`: the choice between two histories.
//!
//! Owns: the order of the steps, the file of saved messages, and the output.
//! Must not know: how a replica is halted or discarded.
//! Invariants: every replica of a contradicted group is halted before its messages are read, the file is on disk before any replica is
//! discarded, and the chosen replicas restart last. An interrupted command can therefore be run again.

mod forks;

use self::forks::{Fork, Side};
use super::ChangeArgs;
use crate::cli::operators::{AdminArgs, Query};
use crate::cli::{CliError, Output};
use clap::Args;
use http::Method;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{
    ClusterStatus, HistoryChoice, HistoryGroups, HistoryMessages, NodeStanding, ReplicaHistories, group_name,
};
use messenger_client::Call;
use messenger_proto::ids::Millis;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fs::{File, OpenOptions};
use std::io::{BufWriter, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::{Instant, sleep};

pub(super) const EXAMPLES: &str = "Examples:
  messenger cluster resolve
  messenger cluster resolve --keep 3 --save lost-messages.jsonl

If nodes ran on old copies of their data directories, the cluster can have two histories, and the replicas with the
earlier one stop. Without --keep, the command compares the histories and changes nothing.

With --keep, it writes the messages that only the other history has to a file, deletes the replicas of that history,
and restarts the affected nodes. The cluster then waits for `messenger cluster confirm-restore`. If the command is
interrupted, run it again with the same node and another file. See docs/troubleshooting/copies.md.";

/// How long the nodes may take to restart.
const RESTART_WITHIN: Duration = Duration::from_mins(3);
const POLL_EVERY: Duration = Duration::from_millis(250);

#[derive(Debug, Args)]
pub(super) struct ResolveArgs {
    /// Continue with the history of this node
    #[arg(long, value_name = "NODE", requires = "save")]
    keep: Option<u64>,
    /// A new file for the messages of the other history, one JSON object per line
    #[arg(long, value_name = "FILE", requires = "keep")]
    save: Option<PathBuf>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// The admin listeners of the nodes that respond.
type Nodes = BTreeMap<u64, AdminArgs>;

/// One history of one group, for the comparison.
#[derive(Serialize)]
struct HistoryRow {
    shard: Option<u32>,
    history: Side,
    nodes: Vec<u64>,
    changed_at: Rfc3339,
    /// The messages and edits that the other history lacks.
    own_messages: u64,
}

async fn status(admin: &AdminArgs) -> Result<ClusterStatus, CliError> {
    admin.ask(&Call::new(Method::GET, "/v1/cluster/status")).await?.read()
}

async fn post(node: &AdminArgs, path: &str, body: &impl Serialize) -> Result<(), CliError> {
    let body = serde_json::to_vec(body).map_err(|error| CliError::Failed(error.to_string()))?;
    node.ask(&Call::new(Method::POST, path).body(body)).await.map(drop)
}

async fn find_forks(nodes: &Nodes, status: &ClusterStatus) -> Result<Vec<Fork>, CliError> {
    let mut replicas = BTreeMap::new();
    for (id, node) in nodes {
        let found: ReplicaHistories = node.ask(&Call::new(Method::GET, "/admin/histories")).await?.read()?;
        replicas.insert(*id, found.replicas);
    }
    Ok(forks::find(&status.contradictions, &replicas))
}

pub(super) async fn run(args: &ResolveArgs) -> Result<(), CliError> {
    let (admin, output) = (&args.change.admin, args.change.output);
    let before = status(admin).await?;
    let is_down = |state| matches!(state, NodeStanding::Unreachable | NodeStanding::Absent | NodeStanding::Removed);
    let running = before.nodes.iter().filter(|node| !is_down(node.state));
    let nodes =
        running.map(|node| Ok((node.id, admin.at_node(&node.admin_addr)?))).collect::<Result<Nodes, CliError>>()?;
    let forks = find_forks(&nodes, &before).await?;
    let Some((keep, path)) = args.keep.zip(args.save.as_deref()).filter(|_| !forks.is_empty()) else {
        print_comparison(&compare(&nodes, &forks).await?, output);
        return Ok(());
    };
    let side = forks::choose(&forks, keep).map_err(CliError::Usage)?;
    let file = create(path)?;
    let involved: BTreeSet<u64> = forks.iter().flat_map(Fork::nodes).collect();
    for (id, node) in nodes.iter().filter(|(id, _)| involved.contains(id)) {
        let shards = forks.iter().filter(|fork| fork.nodes().any(|it| it == *id)).map(|fork| fork.shard).collect();
        post(node, "/admin/histories/halt", &HistoryGroups { shards }).await?;
    }
    // The replicas may have changed until they stopped.
    let forks = find_forks(&nodes, &before).await?;
    let saved = save(&nodes, &forks, side.other(), (file, path)).await?;
    let discards = |id: u64| -> Vec<_> {
        forks.iter().filter(|fork| fork.replicas(side.other()).contains_key(&id)).map(|fork| fork.shard).collect()
    };
    let mut order: Vec<_> = nodes.iter().filter(|(id, _)| involved.contains(id)).collect();
    order.sort_by_key(|(id, _)| discards(**id).is_empty());
    let (branched_at, chosen_at) = forks::period(&forks, &before);
    for (id, node) in order {
        post(node, "/admin/histories/restart", &HistoryChoice { discard: discards(*id), branched_at, chosen_at })
            .await?;
    }
    wait_until_resolved(admin, &involved).await?;
    match output {
        Output::Json => outln!("{}", json!({ "kept": keep, "saved_messages": saved, "file": path })),
        Output::Text => outln!(
            "the cluster continues with the history of node {keep}; {} has {saved} messages of the other history\n\
             next: run `messenger cluster confirm-restore --dry-run`",
            path.display()
        ),
    }
    Ok(())
}

fn create(path: &Path) -> Result<File, CliError> {
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    file.map_err(|error| CliError::Usage(format!("nothing was changed: cannot create {}: {error}", path.display())))
}

/// Writes the messages that only one side has, and returns their number.
async fn save(nodes: &Nodes, forks: &[Fork], side: Side, (file, path): (File, &Path)) -> Result<u64, CliError> {
    let (mut lines, mut saved) = (BufWriter::new(file), 0);
    for fork in forks {
        saved += own_messages(nodes, fork, side, |message| writeln!(lines, "{message}")).await?;
    }
    lines.flush()?;
    lines.get_ref().sync_all()?;
    File::open(path.canonicalize()?.parent().unwrap_or(Path::new("/")))?.sync_all()?;
    Ok(saved)
}

/// Visits the messages and edits that only one side of a fork has, and returns their number.
async fn own_messages(
    nodes: &Nodes,
    fork: &Fork,
    side: Side,
    mut visit: impl FnMut(&Value) -> std::io::Result<()>,
) -> Result<u64, CliError> {
    let version = |message: &Value| format!("{}{}", message["id"], message["edited_at"]);
    let (mut shared, mut count) = (HashSet::new(), 0);
    each_message(nodes, fork, side.other(), |message| {
        shared.insert(version(message));
        Ok(())
    })
    .await?;
    each_message(nodes, fork, side, |message| {
        if shared.contains(&version(message)) {
            return Ok(());
        }
        count += 1;
        visit(message)
    })
    .await?;
    Ok(count)
}

/// Visits the messages that the most advanced replica of a side has stored since the fork.
async fn each_message(
    nodes: &Nodes,
    fork: &Fork,
    side: Side,
    mut visit: impl FnMut(&Value) -> std::io::Result<()>,
) -> Result<(), CliError> {
    let Some((shard, node)) = fork.shard.zip(fork.newest(side).and_then(|(id, _)| nodes.get(&id))) else {
        return Ok(());
    };
    let mut cursor = None;
    loop {
        let query = Query::default().with("since_ms", Some(fork.agrees_until())).with("cursor", cursor);
        let call = Call::new(Method::GET, query.of(&format!("/admin/histories/{shard}/messages")));
        let page: HistoryMessages<Value> = node.ask(&call).await?.read()?;
        page.messages.iter().try_for_each(&mut visit)?;
        cursor = page.next_cursor;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

async fn compare(nodes: &Nodes, forks: &[Fork]) -> Result<Vec<HistoryRow>, CliError> {
    let mut rows = Vec::new();
    for (fork, history) in forks.iter().flat_map(|fork| [Side::Contradicted, Side::Leading].map(|side| (fork, side))) {
        let Some((_, newest)) = fork.newest(history) else { continue };
        rows.push(HistoryRow {
            shard: fork.shard,
            history,
            nodes: fork.replicas(history).keys().copied().collect(),
            changed_at: Rfc3339(Millis(newest.changed_at)),
            own_messages: own_messages(nodes, fork, history, |_| Ok(())).await?,
        });
    }
    Ok(rows)
}

fn print_comparison(rows: &[HistoryRow], output: Output) {
    if output == Output::Json {
        return outln!("{}", json!({ "histories": rows }));
    }
    if rows.is_empty() {
        return outln!("nothing to resolve: no replica is contradicted");
    }
    outln!("{:<16}{:<14}{:<10}{:<26}MESSAGES ONLY HERE", "GROUP", "HISTORY", "NODES", "LAST CHANGE");
    for HistoryRow { shard, history, nodes, changed_at, own_messages } in rows {
        let nodes = nodes.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
        let (group, changed_at) = (group_name(*shard), changed_at.to_string());
        outln!("{group:<16}{:<14}{nodes:<10}{changed_at:<26}{own_messages}", history.name());
    }
    outln!("\nTo continue with the history of a node, run `messenger cluster resolve --keep NODE --save FILE`.");
}

async fn wait_until_resolved(admin: &AdminArgs, involved: &BTreeSet<u64>) -> Result<(), CliError> {
    let is_resolved = |status: ClusterStatus| {
        let is_active = |id: &u64| status.nodes.iter().any(|node| node.id == *id && node.state == NodeStanding::Active);
        status.contradictions.is_empty() && involved.iter().all(is_active)
    };
    let until = Instant::now() + RESTART_WITHIN;
    while !status(admin).await.is_ok_and(is_resolved) {
        if Instant::now() > until {
            let why = "the history is chosen and the messages are saved, but some nodes are not ready yet";
            return Err(CliError::Unreachable(format!("{why}: check `messenger cluster status`")));
        }
        sleep(POLL_EVERY).await;
    }
    Ok(())
}
