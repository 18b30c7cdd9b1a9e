//! Cluster status, collected from all nodes.
//!
//! Owns: asking each node of its own replicas, and putting together what all say.
//! Must not know: how it is shown.
//! Invariants: a node that doesn't answer within the bound is listed as unreachable, and delays nobody longer.

mod backups;
mod pending_ages;
pub(crate) mod redundancy;
pub(crate) mod scrub;

pub use backups::BackupLocation;

use super::progress::{self, Pace};
use super::splits;
use futures_util::future::join_all;
use messenger_backup::scrub::Scrubber;
use messenger_base::operator_api::{
    ClusterStatus, ContradictionRow, MetaRow, MissingSections, MoveRow, MovesRow, NodeRow, NodeStanding, RegionsRow,
    ReplicaRow, Role, SettingsRow, ShardRow, StandbyRow, TimelineRow,
};
use messenger_base::readiness::Readiness;
use messenger_base::rpc::handler::NodeHandler;
use messenger_base::rpc::observed::observed;
use messenger_base::rpc::settings;
use messenger_base::rpc::transport::NodeTransport;
use messenger_base::settings::differences;
use messenger_erased::Opaque;
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::meta::{ClusterState, NodeInfo, NodeState};
use messenger_proto::node_settings::NodeSettings;
use messenger_proto::rpc::{NodeCall, NodeStatus, ReplicaRole, ReplicaStatus, StatusQuery};
use messenger_proto::wire::Wire;
use messenger_raft::blocking;
use messenger_raft::group::fitness::Troubles;
use messenger_router::placement::plan::{self, Progress};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long a node may take to answer; a busy one takes a moment, and one that is gone is mostly known to be.
const WITHIN: Duration = Duration::from_secs(3);
/// The status is needed most when shards have no leader, so it waits only briefly for the mail ledger.
const MAIL_WITHIN: Duration = Duration::from_millis(500);

/// Where cluster status comes from.
pub struct StatusSource {
    handler: NodeHandler,
    transport: NodeTransport,
    readiness: Readiness,
    scrubber: Opaque<Scrubber>,
    pace: Mutex<Pace>,
    backups: Option<BackupLocation>,
}

impl StatusSource {
    /// A source over this node and its links.
    #[must_use]
    pub fn new(
        handler: NodeHandler,
        transport: NodeTransport,
        readiness: Readiness,
        scrubber: Opaque<Scrubber>,
    ) -> Self {
        Self { handler, transport, readiness, scrubber, pace: Mutex::default(), backups: None }
    }

    /// Also reports the backup location.
    #[must_use]
    pub fn with_backups(self, backups: Option<BackupLocation>) -> Self {
        Self { backups, ..self }
    }

    /// Why this node isn't ready, if so.
    #[must_use]
    pub fn why_not_ready(&self) -> Option<String> {
        self.readiness.why_not()
    }

    /// What is wrong with it though it is ready, and what follows, a line for each.
    #[must_use]
    pub fn troubles(&self) -> Vec<String> {
        let host = self.handler.host();
        let led = host.replicas().iter().filter(|replica| replica.group().shard().is_some() && replica.leads()).count();
        let mut lines = told(host.troubles(), led);
        lines.extend(
            self.readiness.is_standby().then(|| "its cluster is a standby, so it serves no clients".to_owned()),
        );
        lines
    }

    /// Asks every node and puts the answers together.
    pub async fn collect(&self) -> ClusterStatus {
        let record = self.handler.host().record().borrow().clone();
        let ask = |node: &NodeInfo| {
            let id = node.id;
            async move { (id, self.ask(id).await) }
        };
        let (scrub, answers, reports, pending_max_ages) = tokio::join!(
            self.scrubber.summary(),
            join_all(record.nodes.iter().map(ask)),
            settings::collect(&self.transport, &record),
            pending_ages::collect(&self.transport, &record)
        );
        let answers: BTreeMap<NodeId, NodeStatus> =
            answers.into_iter().filter_map(|(id, answer)| answer.map(|answer| (id, answer))).collect();
        let (from, seen) = (Arc::clone(&record), observed(answers.values().cloned()));
        let silent = record.present().map(|node| node.id).filter(|node| !answers.contains_key(node)).collect();
        // A placement of thousands of shards takes its time.
        let progress = blocking::run(move || match plan::target(&from) {
            Ok(Some(target)) => plan::progress(&from, &target, &seen, &silent),
            Ok(None) | Err(_) => Progress::default(),
        });
        let under_way = progress::moves(&record, &answers);
        let under_way = self.pace.lock().unwrap_or_else(PoisonError::into_inner).estimate(under_way, Instant::now());
        let mut status = assemble(&record, &answers, progress.await.unwrap_or_default(), under_way);
        if let Some(backups) = &self.backups {
            status.backup_location = Some(Box::pin(backups.row(&record, &status.nodes)).await);
        }
        let status = ClusterStatus { scrub: Some(scrub), ..with_settings(status, &reports, &record) };
        let host = self.handler.host();
        let round_trip_ms = host.round_trip().as_millis() as u64;
        let regions = RegionsRow { round_trip_ms, leader_zones: host.leader_zones() };
        let standby = record.standby().map(|standby| StandbyRow::of(standby, host.now()));
        ClusterStatus { standby, pending_max_ages, regions, ..status }
    }

    /// [`Self::collect`], with the results of recent email.
    pub async fn collect_with_mail(&self, router: &messenger_router::Router) -> ClusterStatus {
        let read = timeout(MAIL_WITHIN, messenger_outbound::mail::status(router));
        let (status, mail) = tokio::join!(self.collect(), read);
        ClusterStatus { mail: mail.ok().flatten(), ..status }
    }

    async fn ask(&self, node: NodeId) -> Option<NodeStatus> {
        let call = self.transport.tell(node, NodeCall::Status(StatusQuery {}));
        let bytes = timeout(WITHIN, call).await.ok()?.ok()?;
        NodeStatus::decode_from(bytes).ok()
    }
}

/// What is told of a node with these troubles that leads so many shards.
fn told(troubles: Troubles, led: usize) -> Vec<String> {
    let Troubles { short_of_disk, disk_stalled, clock_off } = troubles;
    let all = [
        (short_of_disk, "its disk is almost full", "all writes to them are rejected"),
        (disk_stalled, "its disk is stalled", "writes to them are blocked"),
        (clock_off, "its clock is out of sync with the majority", "they continue from its last known cluster time"),
    ];
    let line = |what, so| match led {
        0 => format!("{what}, so other nodes lead its shards"),
        _ => format!("{what}, and no other node can lead {led} of its shards: {so}"),
    };
    all.into_iter().filter(|(there, ..)| *there).map(|(_, what, so)| line(what, so)).collect()
}

fn assemble(
    record: &ClusterState,
    answers: &BTreeMap<NodeId, NodeStatus>,
    progress: Progress,
    under_way: Vec<MoveRow>,
) -> ClusterStatus {
    let nodes = record.nodes.iter().map(|node| node_row(node, answers.get(&node.id))).collect();
    let slots = splits::slots(record);
    let meta = MetaRow {
        leader: leader(answers, None),
        replicas: record.present().map(|node| replica_row(node.id, replica_of(answers, node.id, None))).collect(),
    };
    let shards = record.shards.iter().map(|placed| {
        let of = |node: &NodeId| replica_of(answers, *node, Some(placed.shard));
        let learners = record.learners_of(placed);
        ShardRow {
            id: placed.shard.0,
            slots: slots.get(placed.shard.0 as usize).copied().unwrap_or_default(),
            bytes: placed.replicas.iter().filter_map(|node| Some(of(node)?.load?.bytes)).max(),
            leader: leader(answers, Some(placed.shard)),
            replicas: placed.replicas.iter().chain(&learners).map(|node| replica_row(*node, of(node))).collect(),
        }
    });
    let Progress { in_flight, unknown, to_move, waits_for } = progress;
    let waits_for = waits_for.into_iter().map(|node| node.0).collect();
    let not_spread = plan::not_spread(record).into_iter().map(|shard| shard.0).collect();
    let paused = record.moves_paused;
    let moves = MovesRow { paused, in_flight, unknown, to_move, waits_for, shards: under_way, not_spread };
    let differing: BTreeSet<u32> = answers.values().flat_map(|status| &status.differing).map(|shard| shard.0).collect();
    let differing = differing.into_iter().collect();
    ClusterStatus {
        version: record.version.0,
        nodes,
        meta,
        redundancy: Some(redundancy::summary(record, answers)),
        scrub: None,
        moves,
        splits: splits::summary(record, answers),
        mail: None,
        differing,
        contradictions: answers.values().flat_map(contradictions).collect(),
        timeline: (record.epoch > 0).then(|| TimelineRow::of(record)),
        restore_unconfirmed: record.restore_unconfirmed,
        standby: None,
        demoted: record.is_demoted(),
        backup_location: None,
        settings: SettingsRow::default(),
        pending_max_ages: None,
        regions: RegionsRow::default(),
        shards: shards.collect(),
    }
}

fn contradictions(status: &NodeStatus) -> impl Iterator<Item = ContradictionRow> {
    status.halted.iter().map(|halted| ContradictionRow {
        node: status.node.0,
        shard: halted.shard.map(|shard| shard.0),
        leader: halted.contradicted_by.map(|leader| leader.0),
    })
}

/// Adds the comparison of the settings that nodes reported.
fn with_settings(
    mut status: ClusterStatus,
    reports: &BTreeMap<NodeId, NodeSettings>,
    record: &ClusterState,
) -> ClusterStatus {
    status.settings.differences = differences(reports, record);
    for node in status.nodes.iter_mut().filter(|node| node.state != NodeStanding::Removed) {
        match reports.get(&NodeId(node.id)) {
            None => status.settings.not_compared.push(node.id),
            Some(report) if node.state == NodeStanding::Starting && !report.missing.is_empty() => {
                node.state = NodeStanding::Misconfigured;
                status.settings.missing.push(MissingSections { node: node.id, sections: report.missing.clone() });
            }
            Some(_) => {}
        }
    }
    status
}

fn replica_of(answers: &BTreeMap<NodeId, NodeStatus>, node: NodeId, shard: Option<ShardId>) -> Option<&ReplicaStatus> {
    answers.get(&node)?.replicas.iter().find(|replica| replica.shard == shard)
}

/// The leader of a shard's group, or of the meta group, unless it says itself that too few of the group answer it: others may
/// hear it all the same.
fn leader(answers: &BTreeMap<NodeId, NodeStatus>, shard: Option<ShardId>) -> Option<u64> {
    let all = answers.values().flat_map(|status| &status.replicas).filter(|replica| replica.shard == shard);
    let leader = all.filter_map(ReplicaStatus::leadership).max()?.leader;
    let own = replica_of(answers, leader, shard);
    own.is_none_or(|own| own.leader.is_some()).then_some(leader.0)
}

fn node_row(node: &NodeInfo, answer: Option<&NodeStatus>) -> NodeRow {
    let state = match answer {
        _ if node.state == NodeState::Removed => NodeStanding::Removed,
        None if node.state == NodeState::Absent => NodeStanding::Absent,
        None => NodeStanding::Unreachable,
        Some(answer) if answer.draining => NodeStanding::Draining,
        Some(answer) if !answer.ready => NodeStanding::Starting,
        Some(_) => standing(node.state),
    };
    NodeRow {
        id: node.id.0,
        zone: node.zone.clone(),
        client_addr: node.client_addr.clone(),
        peer_addr: node.peer_addr.clone(),
        admin_addr: node.admin_addr.clone(),
        state,
        short_of_disk: answer.is_some_and(|answer| answer.short_of_disk),
        disk_stalled: answer.is_some_and(|answer| answer.disk_stalled),
        clock_off: answer.is_some_and(|answer| answer.clock_off),
        versions: [node.versions.oldest.0, node.versions.newest.0],
    }
}

/// How a node stands by the record.
pub(super) fn standing(state: NodeState) -> NodeStanding {
    match state {
        NodeState::Active => NodeStanding::Active,
        NodeState::Draining => NodeStanding::Draining,
        NodeState::Removed => NodeStanding::Removed,
        NodeState::Absent => NodeStanding::Absent,
    }
}

fn role(role: ReplicaRole) -> Role {
    match role {
        ReplicaRole::Leader => Role::Leader,
        ReplicaRole::Follower => Role::Follower,
        ReplicaRole::Candidate => Role::Candidate,
        ReplicaRole::Learner => Role::Learner,
        ReplicaRole::Stopped => Role::Stopped,
    }
}

fn replica_row(node: NodeId, replica: Option<&ReplicaStatus>) -> ReplicaRow {
    ReplicaRow {
        node: node.0,
        role: replica.map_or(Role::Unknown, |replica| role(replica.role)),
        applied: replica.map(|replica| replica.applied.0),
        digest: replica.and_then(|replica| replica.digest).map(|digest| format!("{digest:016x}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{LogIndex, Term};
    use messenger_proto::meta::ShardPlacement;
    use messenger_proto::version::{Version, Versions};

    #[test]
    fn a_node_that_leads_on_with_a_full_disk_says_that_writes_are_refused() {
        let short = Troubles { short_of_disk: true, ..Troubles::default() };
        assert_eq!(told(short, 0), ["its disk is almost full, so other nodes lead its shards"]);
        let alone = told(Troubles { clock_off: true, ..short }, 4);
        assert!(alone[0].contains("no other node can lead 4") && alone[0].contains("writes to them are rejected"));
        assert!(alone.len() == 2 && told(Troubles::default(), 4).is_empty());
    }

    #[test]
    #[allow(clippy::too_many_lines)] // most of them are the members of what nodes say
    fn the_leader_is_the_newest_anyone_knows_and_silent_nodes_are_named() {
        let node = |id: u64| NodeInfo {
            id: NodeId(id),
            zone: String::new(),
            client_addr: String::new(),
            peer_addr: String::new(),
            admin_addr: String::new(),
            state: NodeState::Active,
            store: None,
            versions: Versions::SPOKEN,
            run: None,
            files: None,
        };
        let replicas = vec![NodeId(1), NodeId(2), NodeId(3)];
        let record = ClusterState {
            cluster: messenger_proto::ids::ClusterId([0; 16]),
            epoch: 1,
            secret: bytes::Bytes::new(),
            nodes: vec![node(1), node(2), node(3)],
            shards: vec![ShardPlacement {
                shard: ShardId(0),
                replicas: replicas.clone(),
                first_members: replicas,
                moved: false,
                held: false,
            }],
            replication: 3,
            wished: 3,
            moves_paused: false,
            version: Version::FLOOR,
            restore: None,
            restored: None,
            restore_unconfirmed: false,
            restore_note: None,
            history: None,
            incarnation: None,
            signing_secrets: Vec::new(),
            splits: Vec::new(),
            splitting: None,
            concurrent_splits: Vec::new(),
            acme: None,
            auto_split: false,
        };
        let says = |id: u64, term: u64, leader: u64, role: ReplicaRole| {
            let replica = ReplicaStatus {
                load: None,
                shard: Some(ShardId(0)),
                role,
                leader: Some(NodeId(leader)),
                term: Term(term),
                applied: LogIndex(7),
                last: LogIndex(9),
                digest: Some(0xab),
                members: None,
                learners: vec![],
            };
            let (node, draining) = (NodeId(id), id == 2);
            let (ready, replicas) = (!draining, vec![replica]);
            let (disk_stalled, clock_off) = (false, false);
            let short_of_disk = id == 1;
            (
                node,
                NodeStatus {
                    node,
                    ready,
                    replicas,
                    short_of_disk,
                    draining,
                    disk_stalled,
                    clock_off,
                    sending: None,
                    differing: vec![],
                    halted: Vec::new(),
                },
            )
        };
        let answers = [says(1, 4, 1, ReplicaRole::Leader), says(2, 5, 2, ReplicaRole::Leader)].into();
        let progress = Progress { in_flight: 1, unknown: 1, to_move: 2, waits_for: [NodeId(3)].into() };
        let status = assemble(&record, &answers, progress, vec![]);
        assert_eq!((status.moves.in_flight, status.moves.unknown, status.moves.to_move), (1, 1, 2));
        assert!(!status.moves.paused);
        assert_eq!(status.moves.waits_for, [3]);
        assert_eq!(status.shards[0].leader, Some(2));
        assert_eq!(status.shards[0].slots, [0, 16_383]);
        let told: Vec<_> = status.nodes.iter().map(|node| (node.state.as_str(), node.short_of_disk)).collect();
        assert_eq!(told, [("active", true), ("draining", false), ("unreachable", false)]);
        let given_up = NodeInfo { state: NodeState::Absent, ..node(3) };
        assert_eq!(node_row(&given_up, None).state, NodeStanding::Absent);
        assert_eq!(status.shards[0].replicas[2].role, Role::Unknown);
        let digests: Vec<_> = status.shards[0].replicas.iter().map(|replica| replica.digest.as_deref()).collect();
        assert_eq!(digests, [Some("00000000000000ab"), Some("00000000000000ab"), None]);

        // The second is left with one that only listens, and knows that it has lost the others.
        let mut left: BTreeMap<_, _> = [says(2, 5, 2, ReplicaRole::Leader), says(3, 5, 2, ReplicaRole::Learner)].into();
        assert_eq!(leader(&left, Some(ShardId(0))), Some(2));
        left.get_mut(&NodeId(2)).unwrap().replicas[0].leader = None;
        assert_eq!(leader(&left, Some(ShardId(0))), None);
    }
}
