//! The steps of a plan, executed on a cluster under load.
//!
//! Owns: the order of each mistake's actions, and which messages it may destroy.
//! Must not know: how the cluster should respond.
//! Invariants: a mistake is recorded after the affected nodes have exited, and before any of them starts again.

use super::Round;
use super::plan::{Nodes, OldCopy, Others, Step, Stop};
use super::servers::{self, Snapshot};
use super::traffic::within;
use crate::history::Tick;
use crate::history::rollback::{Boot, Mistake};
use messenger_tests::cluster::Cluster;
use messenger_tests::wait::PATIENCE;
use std::time::Duration;

/// The messages between a copy and its use. The lost log stays longer than the new one, so that a follower is ahead of its leader.
const LOST: usize = 60;
/// The age of the first of two restored backups. It exceeds the time between the restores, so the second goes back less far.
const BACKUP_AGE: Duration = Duration::from_secs(25);
/// How long nodes that neither exit nor become ready are observed, before the other nodes return.
const OBSERVE: Duration = Duration::from_secs(8);
/// How long senders try after each leader transfer.
const AFTER_TRANSFER: Duration = Duration::from_secs(1);
/// How long a superseded node may take to exit.
const FENCED_WITHIN: Duration = Duration::from_secs(40);

impl Round<'_> {
    /// Executes a step and repairs the cluster.
    pub(super) async fn execute(&mut self, step: Step) {
        match step {
            Step::Restart(how) => {
                self.stop_all(how);
                servers::start(self.cluster(), &self.nodes());
                self.cluster().wait_ready();
            }
            Step::OldCopy(copy) => self.start_on_copies(copy).await,
            Step::Empty { nodes, others, storage } => self.start_on_empty_disks(nodes, others, storage).await,
            Step::Restore { twice, old_nodes_boot } => {
                self.restore_old_backup(twice).await;
                if old_nodes_boot {
                    self.boot_superseded_nodes().await;
                }
            }
        }
    }

    fn nodes(&self) -> Vec<u16> {
        self.cluster().nodes().collect()
    }

    fn stop_all(&self, stop: Stop) {
        self.traffic.put_to_sleep();
        servers::stop(self.cluster(), &self.nodes(), stop);
    }

    fn note_mistake(&self, undoes_from: Option<Tick>, is_detectable: bool) {
        self.traffic.log("the mistake is made");
        self.traffic.shared.record().mistakes.push(Mistake { at: self.traffic.now(), undoes_from, is_detectable });
    }

    /// A time before which every acknowledged message is on every node.
    async fn replicated(&self) -> Tick {
        let now = self.traffic.now();
        assert!(servers::replicate(self.cluster(), PATIENCE).await, "the replicas do not catch up");
        now
    }

    async fn start_on_copies(&mut self, OldCopy { nodes, frozen, storage, stop, others }: OldCopy) {
        let (cluster, copied_at) = (self.cluster(), self.replicated().await);
        let (copied, mut knowing) = nodes.split(&self.nodes());
        let outdated: Vec<u16> = knowing.pop_if(|_| others == Others::OneIsOutdated).into_iter().collect();
        servers::stop(cluster, &outdated, Stop::Clean);
        let restarted = if frozen { &[][..] } else { &copied };
        servers::stop(cluster, restarted, Stop::Clean);
        let disks = copied.iter().map(|node| servers::disk(cluster, *node));
        let snapshot = Snapshot::take(cluster, disks.chain(storage.then(|| servers::storage(self.original))).collect());
        servers::start(cluster, restarted);
        for node in &copied {
            cluster.wait_node_ready(*node);
        }
        self.traffic.burst(cluster, copied[0], LOST).await;

        self.traffic.put_to_sleep();
        let stopped = if others == Others::Run { copied.clone() } else { self.nodes() };
        servers::stop(cluster, &stopped, stop);
        snapshot.put_back();
        // After a crash, file storage may not have been updated since a snapshot of the same run.
        let is_detectable = !storage && (!frozen || stop == Stop::Clean);
        // A majority that keeps running loses nothing.
        self.note_mistake((others != Others::Run || knowing.len() < copied.len()).then_some(copied_at), is_detectable);
        if matches!(others, Others::ReturnLater | Others::OneIsOutdated) {
            let first = [copied, outdated].concat();
            servers::start(cluster, &first);
            // Nothing can stop a majority whose file storage went back too, so a busy machine must not cut this phase short.
            let limit = if storage && first.len() > knowing.len() { PATIENCE } else { OBSERVE };
            self.use_without_other_nodes(&first, limit).await;
            servers::start(cluster, &knowing);
            self.observe(cluster, &knowing, OBSERVE).await;
            self.transfer_leaders(&[first, knowing].concat()).await;
        } else {
            servers::start(cluster, &stopped);
        }
        self.repair(&[]).await;
    }

    /// Puts these nodes into service, if they become ready within the limit.
    async fn use_without_other_nodes(&self, nodes: &[u16], limit: Duration) {
        let boots = self.observe(self.cluster(), nodes, limit).await;
        let Some((node, _)) = boots.iter().find(|(_, boot)| matches!(boot, Boot::Ready { .. })) else { return };
        if self.cluster().overview(*node).await["restore_unconfirmed"] == true {
            self.operate(*node, &["confirm-restore"]);
        }
        self.transfer_leaders(nodes).await;
    }

    /// Makes each running node the leader in turn, and then the first again, while the senders keep trying.
    async fn transfer_leaders(&self, nodes: &[u16]) {
        for node in nodes.iter().chain(nodes.first()).copied() {
            if self.cluster().exit_status(node).is_none() {
                servers::transfer_leaders(self.cluster(), node).await;
                self.traffic.accepts(3, AFTER_TRANSFER).await;
                self.traffic.read_back(self.cluster(), node).await;
            }
        }
    }

    /// Waits until each node has exited or is ready, or the limit has passed.
    async fn observe(&self, cluster: &Cluster, nodes: &[u16], limit: Duration) -> Vec<(u16, Boot)> {
        let is_ready = |node: u16| cluster.ready_status(node) == Some(200);
        within(limit, async || nodes.iter().all(|node| cluster.exit_status(*node).is_some() || is_ready(*node))).await;
        let mut boots = Vec::new();
        for node in nodes.iter().copied() {
            let boot = match cluster.exit_status(node) {
                Some(exit) => Boot::Exited(exit.code()),
                None if is_ready(node) => Boot::Ready { is_empty: self.traffic.is_empty(cluster, node).await },
                None => Boot::Waiting,
            };
            self.traffic.log(&format!("node {node}: {boot:?}"));
            boots.push((node, boot));
        }
        boots
    }

    async fn start_on_empty_disks(&mut self, nodes: Nodes, others: Others, storage: bool) {
        let (cluster, backed_up_at) = (self.cluster(), self.replicated().await);
        let (emptied, intact) = nodes.split(&self.nodes());
        let _backup = cluster.back_up(&self.backups().to_string_lossy());
        self.traffic.burst(cluster, emptied[0], LOST / 4).await;

        self.traffic.put_to_sleep();
        servers::stop(cluster, &if others == Others::Run { emptied.clone() } else { self.nodes() }, Stop::Clean);
        for node in &emptied {
            servers::empty(&servers::disk(cluster, *node));
        }
        if storage {
            servers::empty(&servers::storage(self.original));
        }
        self.note_mistake((intact.len() < emptied.len()).then_some(backed_up_at), true);
        let (first, later) = match others {
            Others::Run => (&[][..], &[][..]),
            Others::Restart => (&intact[..], &[][..]),
            Others::ReturnLater => (&[][..], &intact[..]),
            Others::OneIsOutdated => intact.split_at(1),
        };
        servers::start(cluster, &[&emptied, first].concat());
        if intact.is_empty() {
            // The first node either creates a cluster or exits, however busy the machine is.
            self.observe(cluster, &emptied[..1], PATIENCE).await;
        }
        let boots = self.observe(cluster, &emptied, OBSERVE).await;
        self.traffic.shared.record().emptied.extend(boots);
        servers::start(cluster, later);
        servers::stop(cluster, &emptied, Stop::Crash);
        self.emptied.clone_from(&emptied);
        self.repair(&emptied).await;
    }

    async fn restore_old_backup(&mut self, twice: bool) {
        let (backups, log) = (self.backups(), self.cluster().directory().join("continuous"));
        let cluster = self.cluster();
        if twice {
            cluster.back_up_continuously(&log.to_string_lossy(), "");
        }
        let backed_up_at = self.traffic.now();
        let _backup = cluster.back_up(&backups.to_string_lossy());
        self.traffic.burst(cluster, self.nodes()[0], LOST / 4).await;
        if twice {
            tokio::time::sleep(BACKUP_AGE).await;
        }
        let shipped_at = self.traffic.now();
        if twice {
            cluster.wait_shipped(&log.to_string_lossy());
        }
        self.stop_all(Stop::Clean);
        self.note_mistake(Some(backed_up_at), true);
        self.restore(&backups, &[]);
        self.repair(&[]).await;
        if twice {
            self.checkpoint().await;
            self.stop_all(Stop::Clean);
            self.note_mistake(Some(shipped_at), true);
            self.restore(&log, &["--at", "latest"]);
            self.repair(&[]).await;
        }
    }

    /// Starts the nodes of the cluster that the last restore replaced, while clients can still reach them.
    async fn boot_superseded_nodes(&mut self) {
        self.checkpoint().await;
        let old = self.restored.iter().rev().nth(1).unwrap_or(self.original);
        let nodes: Vec<u16> = old.nodes().collect();
        self.note_mistake(None, true);
        self.traffic.direct_to(&[self.cluster(), old]);
        servers::start(old, &nodes);
        let boots = self.observe(old, &nodes, FENCED_WITHIN).await;
        self.traffic.shared.record().superseded.extend(boots);
        self.traffic.accepts(4 * nodes.len(), OBSERVE).await;
        servers::stop(old, &nodes, Stop::Crash);
        self.traffic.direct_to(&[self.cluster()]);
    }
}
