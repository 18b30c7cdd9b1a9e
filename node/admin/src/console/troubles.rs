//! Problems of the cluster, with severity and remedy.
//!
//! Owns: what of a cluster's state wants somebody, how much, and what to do.
//! Must not know: how the state is found out, or shown.
//! Invariants: a pure rule; the worst comes first; a thing that follows from another is told with it.

use super::super::answer::a_few;
use super::live::Sample;
use messenger_base::operator_api::{
    BackupsRow, ClusterStatus, Level, Live, NodeRow, NodeStanding, PendingAgesRow, ScrubStatus, ShardRow, Trouble,
};
use messenger_proto::ids::{Millis, NodeId};

/// With less the disk is soon short.
const DISK_LOW: u64 = 2 << 30;
/// A certificate that ends within so many days wants a new one.
const CERTIFICATE_DAYS: u64 = 14;
/// Entries by which a replica may lag for a moment.
const BEHIND: u64 = 10_000;

fn trouble(level: Level, what: impl Into<String>, advice: impl Into<String>) -> Trouble {
    Trouble { level, what: what.into(), advice: advice.into() }
}

/// Names some things by their ids: `Shard 3`, `Shards 3, 7 and 12 more`.
fn named(one: &str, ids: &[u64]) -> String {
    format!("{one}{} {}", if ids.len() == 1 { "" } else { "s" }, a_few(ids.iter().copied()))
}

fn megabytes(bytes: u64) -> String {
    format!("{} MB", bytes / 1_000_000)
}

/// All that is wrong.
pub(super) fn troubles(cluster: &ClusterStatus, now: &Sample, live: &Live, at: Millis) -> Vec<Trouble> {
    let nodes = cluster.nodes.iter().filter(|node| node.state != NodeStanding::Removed);
    let mut found: Vec<Trouble> = leaders(cluster)
        .into_iter()
        .chain(nodes.filter_map(|node| of_node(cluster, node)))
        .chain(settings(cluster))
        .chain(disks(cluster, now))
        .chain(clocks(cluster))
        .chain(certificates(now, at.0 / 1_000))
        .chain(replicas(cluster))
        .chain(redundancy(cluster))
        .chain(failures(live))
        .chain(files(live))
        .chain(cluster.scrub.iter().flat_map(ScrubStatus::troubles))
        .chain(cluster.history_troubles())
        .chain(cluster.standby.iter().map(|standby| Trouble {
            level: Level::Note,
            what: format!("The cluster is a standby: {standby}"),
            advice: "It serves no clients until `messenger cluster promote`.".into(),
        }))
        .chain(cluster.pending_max_ages.as_ref().and_then(PendingAgesRow::trouble))
        .chain(cluster.mail.iter().flat_map(messenger_base::operator_api::MailStatus::troubles))
        .chain(cluster.backup_location.iter().flat_map(BackupsRow::troubles))
        .chain(moves(cluster))
        .chain(version(cluster))
        .collect();
    found.sort_by_key(|trouble| trouble.level);
    found
}

fn ids<'a>(shards: impl Iterator<Item = &'a ShardRow>) -> Vec<u64> {
    shards.map(|shard| shard.id.into()).collect()
}

/// Whether a group's leader responded. Followers continue to name a dead leader until an election starts.
fn is_led(cluster: &ClusterStatus, leader: Option<u64>) -> bool {
    let is_up = |node: &NodeRow| !matches!(node.state, NodeStanding::Unreachable | NodeStanding::Absent);
    cluster.nodes.iter().any(|node| Some(node.id) == leader && is_up(node))
}

/// What a fault of a node means for the shards that it leads.
fn leadership(cluster: &ClusterStatus, node: &NodeRow) -> String {
    match cluster.shards.iter().filter(|shard| shard.leader == Some(node.id)).count() {
        0 => "The node leads no shards.".to_owned(),
        led => format!("No other node has taken over {led} of its shards."),
    }
}

fn leaders(cluster: &ClusterStatus) -> Vec<Trouble> {
    let mut found = Vec::new();
    let lost = ids(cluster.shards.iter().filter(|shard| !is_led(cluster, shard.leader)));
    if !lost.is_empty() {
        let advice = "Data on these shards cannot be read or written. If this persists, a majority of the replicas is \
                      down: start the nodes that hold them (docs/troubleshooting/lost-quorum.md).";
        found.push(trouble(Level::Bad, named("No leader for shard", &lost), advice));
    }
    if !is_led(cluster, cluster.meta.leader) {
        let subject = if lost.is_empty() { "Messaging continues, but nodes" } else { "Nodes" };
        let advice =
            format!("{subject} cannot join or leave and shards cannot move (docs/troubleshooting/lost-quorum.md).");
        found.push(trouble(Level::Bad, "The meta group has no leader", advice));
    }
    found
}

fn of_node(cluster: &ClusterStatus, node: &NodeRow) -> Option<Trouble> {
    let id = node.id;
    let holds = |shard: &&ShardRow| shard.replicas.iter().any(|replica| replica.node == id);
    let held = cluster.shards.iter().filter(holds).count();
    match node.state {
        NodeStanding::Unreachable => {
            let next = ids(cluster.shards.iter().filter(holds).filter(|shard| is_last_but_one(shard)));
            let mut advice = format!(
                "{held} shards are missing a replica. Restart or replace the node (docs/troubleshooting/dead-node.md)."
            );
            if !next.is_empty() {
                advice = format!("{} would lose quorum if one more replica failed. {advice}", named("Shard", &next));
            }
            Some(trouble(Level::Bad, format!("Node {id} is unreachable"), advice))
        }
        NodeStanding::Absent => {
            let advice = format!(
                "{held} of its replicas have not been rebuilt on other nodes. Restart the node, or remove it with \
                 messenger cluster remove."
            );
            Some(trouble(Level::Warn, format!("Node {id} is marked absent"), advice))
        }
        NodeStanding::Starting => {
            let advice = format!("GET /readyz on {} reports what the node is waiting for.", node.admin_addr);
            Some(trouble(Level::Warn, format!("Node {id} is not ready yet"), advice))
        }
        NodeStanding::Draining => {
            let advice = format!("{held} shards still have a replica on this node.");
            Some(trouble(Level::Note, format!("Node {id} is draining"), advice))
        }
        NodeStanding::Active | NodeStanding::Misconfigured | NodeStanding::Removed | NodeStanding::Unknown => None,
    }
}

fn settings(cluster: &ClusterStatus) -> Vec<Trouble> {
    let missing = cluster.settings.missing.iter().map(|missing| {
        let advice = "Copy the settings from another node, and restart this one (docs/operating/configuration.md).";
        trouble(Level::Bad, format!("Node {} is not ready: {missing}", missing.node), advice)
    });
    let differences = &cluster.settings.differences;
    let differing = (!differences.is_empty()).then(|| {
        let list: Vec<String> = differences.iter().map(ToString::to_string).collect();
        let advice =
            format!("{}. Use the same settings on every node (docs/operating/configuration.md).", list.join(". "));
        trouble(Level::Warn, "Settings differ between nodes", advice)
    });
    missing.chain(differing).collect()
}

/// Whether a shard that has lost replicas has just a majority left.
fn is_last_but_one(shard: &ShardRow) -> bool {
    let there = shard.replicas.iter().filter(|replica| replica.applied.is_some()).count();
    shard.leader.is_some() && there == shard.replicas.len() / 2 + 1
}

fn disks(cluster: &ClusterStatus, now: &Sample) -> Vec<Trouble> {
    let of = |node: &NodeRow| {
        let free = now.get(&NodeId(node.id)).and_then(|stats| stats.disk_free_bytes);
        if node.disk_stalled {
            let advice = format!(
                "{} Find out what is blocking the disk (docs/troubleshooting/disk-stalled.md).",
                leadership(cluster, node)
            );
            return Some(trouble(Level::Bad, format!("The disk of node {} is stalled", node.id), advice));
        }
        let left = free.map_or_else(String::new, |free| format!(", {} left", megabytes(free)));
        if node.short_of_disk {
            let led = cluster.shards.iter().filter(|shard| shard.leader == Some(node.id)).count();
            let advice = match led {
                0 => "The node rejects writes and leads no shards. Free disk space \
                      (docs/troubleshooting/disk-full.md)."
                    .to_owned(),
                _ => format!(
                    "No other node can lead {led} shards, so sends to them fail. Free disk space \
                     (docs/troubleshooting/disk-full.md)."
                ),
            };
            return Some(trouble(Level::Bad, format!("The disk of node {} is full{left}", node.id), advice));
        }
        free.filter(|free| *free < DISK_LOW).map(|_| {
            let advice =
                "The node rejects writes once free space falls below its reserve (docs/troubleshooting/disk-full.md).";
            trouble(Level::Warn, format!("The disk of node {} is filling up{left}", node.id), advice)
        })
    };
    cluster.nodes.iter().filter_map(of).collect()
}

fn clocks(cluster: &ClusterStatus) -> impl Iterator<Item = Trouble> {
    let off = cluster.nodes.iter().filter(|node| node.clock_off);
    off.map(|node| {
        let advice = format!(
            "{} Correct the clock and keep it synchronized (docs/troubleshooting/wrong-clock.md).",
            leadership(cluster, node)
        );
        trouble(Level::Bad, format!("The clock of node {} is out of sync with the majority", node.id), advice)
    })
}

fn certificates(now: &Sample, at_s: u64) -> Vec<Trouble> {
    let all = now.iter().flat_map(|(node, stats)| stats.certificates.iter().map(move |end| (node, end)));
    let of = |(node, end): (&NodeId, &messenger_proto::node_stats::CertificateEnd)| {
        let listener = &end.listener;
        let advice = if listener == "acme" {
            "The certificate has not been renewed yet. Run `messenger doctor`."
        } else {
            "Replace the certificate and send SIGHUP to the node."
        };
        let days = end.at_s.saturating_sub(at_s) / 86_400;
        if end.at_s <= at_s {
            let what = format!("The certificate of node {node} has expired ({listener})");
            return Some(trouble(Level::Bad, what, advice));
        }
        let what = format!("The certificate of node {node} expires in {days} days ({listener})");
        (days < CERTIFICATE_DAYS).then(|| trouble(Level::Warn, what, advice))
    };
    all.filter_map(of).collect()
}

fn replicas(cluster: &ClusterStatus) -> Vec<Trouble> {
    let mut found = Vec::new();
    let apart: Vec<u64> = cluster.differing.iter().copied().map(u64::from).collect();
    if !apart.is_empty() {
        let advice = "The replicas applied the same log entries, but clients get inconsistent results \
                      (docs/troubleshooting/replicas-differ.md).";
        found.push(trouble(Level::Bad, format!("{} hold different rows", named("Replicas of shard", &apart)), advice));
    }
    let lag = |shard: &&ShardRow| {
        let applied = || shard.replicas.iter().filter_map(|replica| replica.applied);
        applied().max().unwrap_or(0) - applied().min().unwrap_or(0) > BEHIND
    };
    let late = ids(cluster.shards.iter().filter(lag));
    if !late.is_empty() {
        let advice = "The replica is catching up, or its node cannot keep up: check the node's disk and CPU.";
        found.push(trouble(Level::Warn, format!("A replica is far behind: {}", named("shard", &late)), advice));
    }
    found
}

/// Reports missing replicas, except on a single server, which is not expected to have any.
fn redundancy(cluster: &ClusterStatus) -> Option<Trouble> {
    let advice = cluster.redundancy.as_ref()?.replicas.advice.as_ref()?.replace('`', "");
    let nodes = cluster.nodes.iter().filter(|node| node.state != NodeStanding::Removed).count();
    (nodes > 1).then(|| trouble(Level::Warn, "Shards have too few voting replicas", advice))
}

fn files(live: &Live) -> Option<Trouble> {
    let advice = "Photos and files cannot be uploaded or downloaded. For the cause, search the node logs for \"file \
                  storage request failed\" (docs/operating/files.md).";
    (live.file_errors_per_s > 0.0).then(|| trouble(Level::Bad, "File storage is failing", advice))
}

fn failures(live: &Live) -> Option<Trouble> {
    let share = live.failed_per_s / live.requests_per_s.max(f64::MIN_POSITIVE);
    let advice =
        "The node logs show which requests fail and why. The usual causes are a shard without a leader or a slow disk.";
    (share > 0.05).then(|| trouble(Level::Bad, format!("{:.0} % of all requests are failing", share * 100.0), advice))
}

fn moves(cluster: &ClusterStatus) -> Vec<Trouble> {
    let mut found = Vec::new();
    if cluster.moves.paused {
        let advice = "No new shard moves start until you run messenger cluster resume.";
        found.push(trouble(Level::Note, "Moves are paused", advice));
    }
    if !cluster.moves.waits_for.is_empty() {
        let what = format!("Moves are waiting for {}", named("node", &cluster.moves.waits_for));
        found.push(trouble(
            Level::Warn,
            what,
            "Restart or replace each unreachable node (docs/troubleshooting/dead-node.md).",
        ));
    }
    let close: Vec<u64> = cluster.moves.not_spread.iter().copied().map(u64::from).collect();
    if !close.is_empty() {
        let advice = "A zone failure could make these shards unavailable. Replicas are spread automatically once \
                      enough nodes are available.";
        found.push(trouble(
            Level::Warn,
            format!("Replicas are in fewer zones than possible: {}", named("shard", &close)),
            advice,
        ));
    }
    found
}

/// A version that all nodes speak and that is not in force.
fn version(cluster: &ClusterStatus) -> Option<Trouble> {
    let present = cluster.nodes.iter().filter(|node| node.state != NodeStanding::Removed);
    let newest = present.map(|node| node.versions[1]).min().filter(|newest| *newest > cluster.version)?;
    let advice = "Run messenger cluster finalize to activate it. After that, nodes running an older release cannot \
                  rejoin (docs/operating/upgrade.md).";
    Some(trouble(Level::Note, format!("Version {newest} can be activated"), advice))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::operator_api::{MetaRow, MovesRow, ReplicaRow, Role, SettingsRow};
    use messenger_proto::node_stats::{CertificateEnd, NodeStats};

    fn replica(node: u64, applied: Option<u64>) -> ReplicaRow {
        ReplicaRow { node, role: Role::Follower, applied, digest: applied.map(|applied| format!("{applied:x}")) }
    }

    fn shard(id: u32) -> ShardRow {
        let replicas = (1..=3).map(|node| replica(node, Some(9))).collect();
        ShardRow { id, slots: [0, 1], bytes: None, leader: Some(1), replicas }
    }

    fn good() -> ClusterStatus {
        let node = |id: u64| NodeRow {
            id,
            zone: String::new(),
            client_addr: String::new(),
            peer_addr: String::new(),
            admin_addr: "h:1".into(),
            state: NodeStanding::Active,
            short_of_disk: false,
            disk_stalled: false,
            clock_off: false,
            versions: [11, 11],
        };
        ClusterStatus {
            version: 11,
            nodes: (1..=3).map(node).collect(),
            meta: MetaRow { leader: Some(1), replicas: vec![] },
            redundancy: None,
            scrub: None,
            moves: MovesRow {
                paused: false,
                in_flight: 0,
                unknown: 0,
                to_move: 0,
                waits_for: vec![],
                shards: vec![],
                not_spread: vec![],
            },
            splits: messenger_base::operator_api::SplitsRow::default(),
            mail: None,
            differing: vec![],
            settings: SettingsRow::default(),
            contradictions: Vec::new(),
            timeline: None,
            backup_location: None,
            restore_unconfirmed: false,
            standby: None,
            demoted: false,
            pending_max_ages: None,
            regions: messenger_base::operator_api::RegionsRow::default(),
            shards: (0..12).map(shard).collect(),
        }
    }

    const NOW: Millis = Millis(1_000_000_000_000);

    fn told(change: impl FnOnce(&mut ClusterStatus, &mut NodeStats, &mut Live)) -> Vec<(Level, String)> {
        let (mut cluster, mut live) = (good(), Live { requests_per_s: 100.0, ..Live::default() });
        let mut stats = NodeStats {
            up_ms: 1,
            requests: 0,
            failed: 0,
            devices: 0,
            disk_free_bytes: Some(50 << 30),
            certificates: vec![CertificateEnd { listener: "client".into(), at_s: NOW.0 / 1_000 + 90 * 86_400 }],
            sends: vec![],
            threads: vec![],
            file_bytes: 0,
            file_errors: 0,
        };
        change(&mut cluster, &mut stats, &mut live);
        let found = troubles(&cluster, &Sample::from([(NodeId(2), stats)]), &live, NOW);
        found.into_iter().map(|trouble| (trouble.level, format!("{}: {}", trouble.what, trouble.advice))).collect()
    }

    #[test]
    fn a_good_cluster_has_none() {
        assert_eq!(told(|_, _, _| {}), []);
        let told = told(|cluster, _, _| cluster.shards[4].replicas[1].digest = Some("other".into()));
        assert_eq!(told, [], "their rows are the same");
    }

    #[test]
    fn each_thing_that_is_wrong_is_said_plainly() {
        let one = |level, words: &str, change: fn(&mut ClusterStatus, &mut NodeStats, &mut Live)| {
            let found = told(change);
            assert!(matches!(&found[..], [(at, said)] if *at == level && said.contains(words)), "{words}: {found:?}");
        };
        one(Level::Bad, "No leader for shards 0, 1, 2, 3, 4, 5, 6, 7 and 4 more", |cluster, _, _| {
            cluster.shards.iter_mut().for_each(|shard| shard.leader = None);
        });
        one(Level::Bad, "The meta group has no leader", |cluster, _, _| cluster.meta.leader = None);
        one(Level::Bad, "Node 3 is unreachable: Shard 5 would lose quorum", |cluster, _, _| {
            cluster.nodes[2].state = NodeStanding::Unreachable;
            cluster.shards[5].replicas[2].applied = None;
        });
        one(Level::Bad, "node 2 is full, 53687 MB left: The node rejects", |cluster, _, _| {
            cluster.nodes[1].short_of_disk = true;
        });
        one(Level::Bad, "No other node can lead 12 shards", |cluster, _, _| cluster.nodes[0].short_of_disk = true);
        one(Level::Bad, "disk of node 2 is stalled", |cluster, _, _| cluster.nodes[1].disk_stalled = true);
        one(Level::Bad, "clock of node 3 is out of sync", |cluster, _, _| cluster.nodes[2].clock_off = true);
        one(Level::Warn, "node 2 is filling up, 1 MB left", |_, stats, _| stats.disk_free_bytes = Some(1_900_000));
        one(Level::Bad, "node 2 has expired (client)", |_, stats, _| stats.certificates[0].at_s = NOW.0 / 1_000);
        one(Level::Warn, "expires in 3 days (client)", |_, stats, _| {
            stats.certificates[0].at_s = NOW.0 / 1_000 + 3 * 86_400 + 60;
        });
        one(Level::Bad, "Replicas of shard 4 hold different rows", |cluster, _, _| cluster.differing = vec![4]);
        one(Level::Warn, "far behind: shard 4", |cluster, _, _| cluster.shards[4].replicas[0].applied = Some(20_000));
        one(Level::Bad, "12 % of all requests are failing", |_, _, live| live.failed_per_s = 12.0);
        one(Level::Warn, "timeline is waiting", |cluster, _, _| cluster.restore_unconfirmed = true);
        one(Level::Note, "Moves are paused", |cluster, _, _| cluster.moves.paused = true);
        one(Level::Note, "Version 12 can", |cluster, _, _| {
            cluster.nodes.iter_mut().for_each(|node| node.versions[1] = 12);
        });
        one(Level::Warn, "than possible: shards 1, 2", |cluster, _, _| cluster.moves.not_spread = vec![1, 2]);
        one(Level::Warn, "Node 1 is not ready yet: GET /readyz on h:1", |cluster, _, _| {
            cluster.nodes[0].state = NodeStanding::Starting;
        });
    }

    #[test]
    fn messaging_continues_only_while_every_shard_has_a_leader_that_responds() {
        let continues = |change: fn(&mut ClusterStatus)| {
            let found = told(|cluster, _, _| {
                cluster.meta.leader = None;
                change(cluster);
            });
            found.iter().any(|(_, text)| text.contains("Messaging continues"))
        };
        assert!(continues(|_| {}));
        assert!(!continues(|cluster| cluster.shards[3].leader = None));
        assert!(!continues(|cluster| cluster.nodes[0].state = NodeStanding::Unreachable));
    }

    #[test]
    fn a_faulty_node_that_still_leads_is_not_reported_as_replaced() {
        let found = told(|cluster, _, _| (cluster.nodes[0].disk_stalled, cluster.nodes[0].clock_off) = (true, true));
        assert_eq!(found.iter().filter(|(_, text)| text.contains("No other node has taken over 12")).count(), 2);
    }

    #[test]
    fn the_worst_comes_first() {
        let found = told(|cluster, _, _| {
            cluster.moves.paused = true;
            cluster.moves.not_spread = vec![1];
            cluster.nodes[0].short_of_disk = true;
        });
        assert_eq!(found.iter().map(|(level, _)| *level).collect::<Vec<_>>(), [Level::Bad, Level::Warn, Level::Note]);
    }
}
