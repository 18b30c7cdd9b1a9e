//! The latest report about each node.
//!
//! Owns: merging reports, refuting a suspicion of this node, and noting the shards whose leaders may have lost their state.
//! Must not know: clocks, tasks, or how reports travel.
//! Invariants: tables that have merged the same reports are equal, whatever the order. Only members of the cluster have a report.

use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::{GossipExchange, NodeReport, ReportVersion};
use messenger_proto::wire::Wire;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;
use xxhash_rust::xxh3::xxh3_64;

/// The most reports in one message. The others follow in later exchanges.
const REPORTS_MAX: usize = 256;
/// A shorter loss of contact between two nodes cannot have expired a lease.
const LONG_ABSENCE: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Table {
    pub(super) own: NodeReport,
    /// Sorted, and empty until gossip starts.
    members: Vec<NodeId>,
    /// The reports about other nodes, and when each arrived.
    others: BTreeMap<NodeId, (NodeReport, Instant)>,
    /// The XOR of the hashes of their versions.
    others_digest: u64,
    disruptions: BTreeMap<ShardId, u64>,
    /// The number of times that this node has returned from a long absence, which disrupts every shard.
    returns: u64,
    last_contact: Option<Instant>,
}

fn hash(version: ReportVersion) -> u64 {
    xxh3_64(&version.to_wire())
}

fn empty_report(version: ReportVersion) -> NodeReport {
    NodeReport { version, leads: Vec::new(), settings: None, status: None, has_relay: false, overloads: Vec::new() }
}

impl Table {
    pub(super) fn new(node: NodeId, process: u64) -> Self {
        let version = ReportVersion { node, revision: 1, process, suspected: false };
        Self {
            own: empty_report(version),
            members: Vec::new(),
            others: BTreeMap::new(),
            others_digest: 0,
            disruptions: BTreeMap::new(),
            returns: 0,
            last_contact: None,
        }
    }

    pub(super) fn members(&self) -> &[NodeId] {
        &self.members
    }

    pub(super) fn set_members(&mut self, mut members: Vec<NodeId>) {
        members.sort_unstable();
        for (_, (report, _)) in self.others.extract_if(.., |node, _| members.binary_search(node).is_err()) {
            self.others_digest ^= hash(report.version);
        }
        self.members = members;
    }

    pub(super) fn digest(&self) -> u64 {
        self.others_digest ^ hash(self.own.version)
    }

    pub(super) fn report(&self, node: NodeId) -> Option<&NodeReport> {
        if node == self.own.version.node { Some(&self.own) } else { self.others.get(&node).map(|(report, _)| report) }
    }

    pub(super) fn reports(&self) -> impl Iterator<Item = &NodeReport> {
        self.others.values().map(|(report, _)| report).chain([&self.own])
    }

    pub(super) fn disruptions(&self, shard: ShardId) -> u64 {
        self.returns + self.disruptions.get(&shard).copied().unwrap_or(0)
    }

    /// Edits this node's report. Only a real change makes a new revision.
    pub(super) fn publish(&mut self, edit: impl FnOnce(&mut NodeReport)) {
        let before = self.own.clone();
        edit(&mut self.own);
        self.own.version.revision += u64::from(self.own != before);
        for led in self.own.leads.iter().filter(|led| !before.leads.contains(led)) {
            *self.disruptions.entry(led.shard).or_default() += 1;
        }
    }

    /// Notes that another node has responded.
    pub(super) fn note_contact(&mut self, now: Instant) {
        let previous = self.last_contact.replace(now);
        self.returns += u64::from(previous.is_some_and(|previous| now - previous >= LONG_ABSENCE));
    }

    pub(super) fn suspect(&mut self, node: NodeId, now: Instant) {
        let version = ReportVersion { node, revision: 0, process: 0, suspected: true };
        let mut report = self.report(node).cloned().unwrap_or_else(|| empty_report(version));
        report.version.suspected = true;
        self.merge(report, now);
    }

    pub(super) fn merge(&mut self, report: NodeReport, now: Instant) {
        let node = report.version.node;
        // A node must refute a suspicion even before it has the metadata, because the meta leader sends nothing to a suspected node.
        let is_member = node == self.own.version.node || self.members.binary_search(&node).is_ok();
        if !is_member || !self.lacks(report.version) {
            return;
        }
        if node == self.own.version.node {
            // This supersedes a suspicion, or a report of this node's previous process.
            self.own.version.revision = report.version.revision.saturating_add(1);
            return;
        }
        let before = self.others.remove(&node);
        self.others_digest ^= hash(report.version) ^ before.as_ref().map_or(0, |(before, _)| hash(before.version));
        let continued = before.filter(|(before, since)| !before.version.suspected || now - *since < LONG_ABSENCE);
        for led in &report.leads {
            if continued.as_ref().is_none_or(|(before, _)| !before.leads.contains(led)) {
                *self.disruptions.entry(led.shard).or_default() += 1;
            }
        }
        self.others.insert(node, (report, now));
    }

    fn lacks(&self, version: ReportVersion) -> bool {
        self.report(version.node).is_none_or(|known| known.version < version)
    }

    /// Merges the reports of a request, and returns the response.
    pub(super) fn respond(&mut self, request: GossipExchange, now: Instant) -> GossipExchange {
        for report in request.reports {
            self.merge(report, now);
        }
        let mut response = GossipExchange::default();
        if request.digest.is_some_and(|digest| digest != self.digest()) {
            response.versions = self.reports().map(|report| report.version).collect();
        }
        response.reports =
            request.wanted.iter().take(REPORTS_MAX).filter_map(|node| self.report(*node)).cloned().collect();
        response
    }

    /// The request that reconciles this table with one that has these versions.
    pub(super) fn reconcile(&self, theirs: &[ReportVersion]) -> GossipExchange {
        let wanted = theirs.iter().filter(|version| self.lacks(**version)).map(|version| version.node).collect();
        let theirs: BTreeMap<_, _> = theirs.iter().map(|version| (version.node, *version)).collect();
        let is_newer =
            |report: &&NodeReport| theirs.get(&report.version.node).is_none_or(|known| *known < report.version);
        let reports = self.reports().filter(is_newer).take(REPORTS_MAX).cloned().collect();
        GossipExchange { reports, wanted, ..GossipExchange::default() }
    }
}
