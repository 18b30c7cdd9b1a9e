//! `messenger cluster status`: shows nodes, shards and moves.
//!
//! Owns: asking for the cluster's status, and showing it as tables or JSON, once or every two seconds.
//! Must not know: how the status is made.

use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, Output, moves};
use clap::Args;
use http::Method;
use messenger_base::operator_api::{
    BackupsRow, ClusterStatus, MetaRow, NodeRow, NodeStanding, PendingAgesRow, RedundancyRow, ReplicaRow, Role,
    SettingsRow, ShardRow,
};
use messenger_client::Call;
use messenger_proto::error::FINALIZE;
use messenger_proto::version::{Version, Versions};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::io::{IsTerminal, Write as _};
use std::time::Duration;

/// Between two looks.
const WATCH_EVERY: Duration = Duration::from_secs(2);
/// Clears a terminal.
const CLEAR: &str = "\x1b[2J\x1b[H";

const EXAMPLES: &str = "\
Examples:
  messenger cluster status
  messenger cluster status --watch
  messenger cluster status --admin http://127.0.0.1:7602 --output json";

/// Show nodes, shards, leaders and replication lag
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct StatusArgs {
    /// Refresh every 2 seconds until Ctrl-C
    #[arg(long)]
    watch: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    output: Output,
    #[command(flatten)]
    admin: AdminArgs,
}

/// Runs the command.
///
/// # Errors
/// [`CliError`] when no admin listener answers.
pub(super) async fn run(args: &StatusArgs) -> Result<(), CliError> {
    if args.watch {
        return watch(args).await;
    }
    out!("{}", look(args).await?);
    Ok(())
}

async fn look(args: &StatusArgs) -> Result<String, CliError> {
    let said = args.admin.ask(&Call::new(Method::GET, "/v1/cluster/status")).await?;
    match args.output {
        Output::Text => Ok(render(&said.read()?)),
        Output::Json => Ok(said.laid_out() + "\n"),
    }
}

/// Shows the status again and again; that nobody answers is shown, too, as it may be what one waits to see the end of.
async fn watch(args: &StatusArgs) -> Result<(), CliError> {
    let mut out = std::io::stdout();
    let clear = if out.is_terminal() && args.output == Output::Text { CLEAR } else { "" };
    loop {
        let text = look(args).await.unwrap_or_else(|error| format!("{error}\n"));
        // Whoever reads may be gone.
        if write!(out, "{clear}{text}").and_then(|()| out.flush()).is_err() {
            return Ok(());
        }
        tokio::select! {
            () = tokio::time::sleep(WATCH_EVERY) => {}
            _ = tokio::signal::ctrl_c() => return Ok(()),
        }
    }
}

/// The status as tables.
#[must_use]
pub fn render(status: &ClusterStatus) -> String {
    let mut text = String::new();
    // Names are longer than addresses.
    let addresses = status.nodes.iter().flat_map(|node| [&node.client_addr, &node.admin_addr]);
    let wide = addresses.map(String::len).max().unwrap_or(0);
    // Writing to a String cannot fail.
    let _ = writeln!(
        text,
        "{:>4}  {:<13} {:<11} {:<wide$}  {:<wide$} {:>8} {:>8} {:>8}",
        "node", "state", "zone", "clients", "admin", "versions", "leads", "replicas"
    );
    let mut leads: BTreeMap<u64, usize> = BTreeMap::new();
    let mut holds: BTreeMap<u64, usize> = BTreeMap::new();
    for shard in &status.shards {
        if let Some(leader) = shard.leader {
            *leads.entry(leader).or_default() += 1;
        }
        for replica in &shard.replicas {
            *holds.entry(replica.node).or_default() += 1;
        }
    }
    let count = |of: &BTreeMap<u64, usize>, node| of.get(&node).copied().unwrap_or(0);
    let (removed, present): (Vec<_>, Vec<_>) =
        status.nodes.iter().partition(|node| node.state == NodeStanding::Removed);
    for node in present {
        let NodeRow { id, zone, client_addr, admin_addr, state, versions, .. } = node;
        let [oldest, newest] = versions.map(Version);
        let speaks = Versions { oldest, newest }.to_string();
        let (leads, holds, state) = (count(&leads, *id), count(&holds, *id), state.as_str());
        let short =
            if leads > 0 { "  low on disk space: the shards it leads reject writes" } else { "  low on disk space" };
        let troubles =
            [(node.short_of_disk, short), (node.disk_stalled, "  disk stalled"), (node.clock_off, "  clock skewed")];
        let troubles: String = troubles.into_iter().filter(|(there, _)| *there).map(|(_, what)| what).collect();
        let _ = writeln!(
            text,
            "{id:>4}  {state:<13} {zone:<11} {client_addr:<wide$}  {admin_addr:<wide$} {speaks:>8} {leads:>8} {holds:>8}{troubles}"
        );
    }
    if !removed.is_empty() {
        // An id is never used again, so there will only be more of them.
        let ids: Vec<_> = removed.iter().map(|node| node.id.to_string()).collect();
        let _ = writeln!(text, "removed: {}", ids.join(", "));
    }
    text.push_str(&cluster_text(status));
    let _ = writeln!(
        text,
        "\n{:>5}  {:<12} {:>10} {:>6}  replicas (node: applied, behind)",
        "shard", "slots", "size", "leader"
    );
    for shard in &status.shards {
        let _ = writeln!(text, "{}", shard_line(shard));
    }
    let _ = writeln!(text, "\n{}", summary(status));
    if status.shards.iter().any(|shard| shard.leader.is_none()) {
        text.push_str(
            "threads in shards without a leader cannot accept messages; see docs/troubleshooting/lost-quorum.md\n",
        );
    }
    text
}

/// The lines between the table of nodes and the table of shards.
fn cluster_text(status: &ClusterStatus) -> String {
    let mut text = String::new();
    let _ = writeln!(text, "\n{}", version_text(status));
    let _ = writeln!(text, "{}", meta_text(&status.meta));
    if let Some(redundancy) = &status.redundancy {
        let _ = writeln!(text, "{}", redundancy_text(status, redundancy));
    }
    text.push_str(&super::confirm_restore::status_text(status));
    text.push_str(&super::regions::text(status));
    text.push_str(&moves::text(&status.moves));
    let _ = writeln!(text, "{}", super::split::status_text(&status.splits));
    if !status.differing.is_empty() {
        let shards = moves::listed(&status.differing);
        let _ = writeln!(text, "replicas have diverged: shards {shards}; see docs/troubleshooting/replicas-differ.md");
    }
    text.extend(status.scrub.iter().map(super::scrub::status_text));
    for trouble in status.mail.iter().flat_map(messenger_base::operator_api::MailStatus::troubles) {
        let _ = writeln!(text, "mail: {}. {}", trouble.what, trouble.advice);
    }
    text.extend(status.backup_location.iter().map(backups_text));
    text.push_str(&settings_text(&status.settings));
    text.extend(status.pending_max_ages.iter().map(PendingAgesRow::text));
    text
}

fn backups_text(location: &BackupsRow) -> String {
    let lines: Vec<String> = location.troubles().iter().map(|it| format!("{}. {}", it.what, it.advice)).collect();
    format!("backup location: {}\n", if lines.is_empty() { location.place.clone() } else { lines.join("\n  ") })
}

fn redundancy_text(status: &ClusterStatus, row: &RedundancyRow) -> String {
    match super::outage::text(&status.meta, &status.shards).filter(|_| row.survives.is_none()) {
        Some(outage) => format!("{outage}\n{}", super::replicas::count_text(&row.replicas, row.pending_shards)),
        None => super::replicas::status_text(row),
    }
}

fn shard_line(shard: &ShardRow) -> String {
    let leader = shard.leader.map_or_else(|| "none".into(), |id| id.to_string());
    let replicas: Vec<_> = shard.replicas.iter().map(|replica| replica_text(shard, replica)).collect();
    let slots = format!("{}-{}", shard.slots[0], shard.slots[1]);
    let size = shard.bytes.map_or_else(|| "-".into(), |bytes| indicatif::HumanBytes(bytes).to_string());
    format!("{:>5}  {slots:<12} {size:>10} {leader:>6}  {}", shard.id, replicas.join("  "))
}

fn version_text(status: &ClusterStatus) -> String {
    let present = status.nodes.iter().filter(|node| node.state != NodeStanding::Removed);
    let available = present.map(|node| node.versions[1]).min().filter(|newest| *newest > status.version);
    let advice = available.map(|newest| format!("; the features of version {newest} require `{FINALIZE}`"));
    format!("version {} is active{}", status.version, advice.unwrap_or_default())
}

/// Empty if all nodes have the same settings.
fn settings_text(settings: &SettingsRow) -> String {
    let mut text = String::new();
    for missing in &settings.missing {
        let _ = writeln!(text, "node {} is not ready: {missing}", missing.node);
    }
    if !settings.differences.is_empty() {
        text.push_str("settings differ between nodes; see docs/operating/configuration.md\n");
    }
    for difference in &settings.differences {
        let _ = writeln!(text, "  {difference}");
    }
    if !settings.not_compared.is_empty() {
        let nodes: Vec<String> = settings.not_compared.iter().map(ToString::to_string).collect();
        let _ = writeln!(text, "settings not compared (no response): node {}", nodes.join(", "));
    }
    text
}

fn meta_text(meta: &MetaRow) -> String {
    let leader = meta.leader.map_or_else(|| "none".into(), |id| id.to_string());
    let of = |wanted: fn(Role) -> bool| {
        let all = meta.replicas.iter().filter(|replica| wanted(replica.role));
        all.map(|replica| replica.node.to_string()).collect::<Vec<_>>().join(", ")
    };
    let silent = of(|role| role == Role::Unknown);
    let silent = if silent.is_empty() { silent } else { format!("; no response from {silent}") };
    let deciding = of(|role| !matches!(role, Role::Learner | Role::Unknown));
    // The role of a node that does not respond is unknown, so it may be a voter too.
    let label = if silent.is_empty() { "voters" } else { "responding voters" };
    format!("cluster metadata: leader {leader}, {label} {deciding}{silent}")
}

/// The furthest any replica of a shard has applied.
fn furthest(shard: &ShardRow) -> u64 {
    shard.replicas.iter().filter_map(|replica| replica.applied).max().unwrap_or(0)
}

fn replica_text(shard: &ShardRow, replica: &ReplicaRow) -> String {
    let mark = match replica.role {
        // One that too few of its group answer leads nothing.
        Role::Leader if shard.leader == Some(replica.node) => "*",
        Role::Learner => "+",
        _ => "",
    };
    match replica.applied {
        None => format!("{}{mark}: unreachable", replica.node),
        Some(applied) => match furthest(shard) - applied {
            0 => format!("{}{mark}: {applied}", replica.node),
            behind => format!("{}{mark}: {applied} (-{behind})", replica.node),
        },
    }
}

fn summary(status: &ClusterStatus) -> String {
    let leaderless = status.shards.iter().filter(|shard| shard.leader.is_none()).count();
    let replicas = || status.shards.iter().flat_map(|shard| &shard.replicas);
    let silent = replicas().filter(|replica| replica.applied.is_none()).count();
    let lag = status.shards.iter().flat_map(|shard| {
        let furthest = furthest(shard);
        shard.replicas.iter().filter_map(move |replica| replica.applied.map(|applied| furthest - applied))
    });
    format!(
        "{} nodes, {} shards, {} without a leader, {} of {} replicas unreachable, largest lag {} entries   (* leader, + learner)",
        status.nodes.iter().filter(|node| node.state != NodeStanding::Removed).count(),
        status.shards.len(),
        leaderless,
        silent,
        replicas().count(),
        lag.max().unwrap_or(0)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::operator_api::MovesRow;

    fn node(id: u64, state: NodeStanding, short_of_disk: bool) -> NodeRow {
        let address = |port: u64| format!("127.0.0.1:{}", port + id);
        let (client_addr, peer_addr, admin_addr) = (address(7_400), address(7_500), address(7_600));
        let (zone, disk_stalled, clock_off, versions) = ("a".into(), short_of_disk, false, [5, 6]);
        NodeRow {
            id,
            zone,
            client_addr,
            peer_addr,
            admin_addr,
            state,
            short_of_disk,
            disk_stalled,
            clock_off,
            versions,
        }
    }

    fn replica(node: u64, role: Role, applied: Option<u64>) -> ReplicaRow {
        ReplicaRow { node, role, applied, digest: applied.map(|applied| format!("{applied:016x}")) }
    }

    #[test]
    fn a_status_shows_leaders_lag_and_what_is_missing() {
        let first = vec![replica(1, Role::Leader, Some(12)), replica(2, Role::Follower, Some(9))];
        let second = vec![replica(1, Role::Leader, Some(4)), replica(2, Role::Unknown, None)];
        let mut status = ClusterStatus {
            version: 5,
            nodes: vec![
                node(1, NodeStanding::Active, false),
                node(2, NodeStanding::Draining, true),
                node(3, NodeStanding::Removed, false),
                node(4, NodeStanding::Removed, false),
            ],
            meta: MetaRow {
                leader: Some(1),
                replicas: vec![replica(1, Role::Leader, Some(3)), replica(2, Role::Learner, Some(3))],
            },
            redundancy: None,
            scrub: None,
            moves: MovesRow {
                paused: false,
                in_flight: 0,
                unknown: 0,
                to_move: 1,
                waits_for: vec![],
                shards: vec![],
                not_spread: vec![],
            },
            splits: messenger_base::operator_api::SplitsRow::default(),
            mail: None,
            differing: vec![1],
            settings: SettingsRow::default(),
            contradictions: Vec::new(),
            timeline: None,
            backup_location: None,
            restore_unconfirmed: false,
            standby: None,
            demoted: false,
            pending_max_ages: None,
            regions: messenger_base::operator_api::RegionsRow::default(),
            shards: vec![
                ShardRow { id: 0, slots: [0, 8_191], bytes: Some(3 << 20), leader: Some(1), replicas: first },
                ShardRow { id: 1, slots: [8_192, 16_383], bytes: None, leader: None, replicas: second },
            ],
        };
        let text = render(&status);
        let lines: Vec<_> = text.lines().collect();
        assert!(lines[1].contains("active") && lines[1].ends_with(" 5 to 6        1        2"), "{text}");
        assert!(lines[2].contains("draining"), "{text}");
        assert!(lines[2].ends_with("      0        2  low on disk space  disk stalled"), "{text}");
        assert_eq!(lines[3..5], ["removed: 3, 4", ""]);
        assert_eq!(lines[5], "version 5 is active; the features of version 6 require `messenger cluster finalize`");
        assert_eq!(lines[6], "cluster metadata: leader 1, voters 1");
        assert_eq!(lines[7], "moves: 0 shards in progress, 1 replicas still to move");
        assert_eq!(lines[8], "automatic splitting is off");
        assert_eq!(lines[9], "replicas have diverged: shards 1; see docs/troubleshooting/replicas-differ.md");
        assert!(lines[12].contains("0-8191         3.00 MiB") && lines[12].ends_with("1*: 12  2: 9 (-3)"), "{text}");
        assert!(lines[13].contains("8192-16383") && lines[13].ends_with("none  1: 4  2: unreachable"), "{text}");
        assert!(text.contains("2 shards, 1 without a leader, 1 of 4 replicas unreachable, largest lag 3"), "{text}");
        assert!(text.ends_with("see docs/troubleshooting/lost-quorum.md\n"), "{text}");
        status.nodes[0].short_of_disk = true;
        assert!(render(&status).contains("low on disk space: the shards it leads reject writes"));
    }
}
