//! Actions on the processes, disks and file storage of a cluster.
//!
//! Owns: stopping nodes, copying and replacing directories, leader transfers, and setting up the target of a restore.
//! Must not know: why they are done.

use super::plan::Stop;
use super::traffic::within;
use crate::run;
use http::Method;
use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, process};
use messenger_tests::files;
use messenger_tests::http::Http;
use messenger_tests::wait::{self, PATIENCE};
use nix::sys::signal::Signal;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::timeout;

/// The longest wait for one leader transfer.
const TRANSFER_WITHIN: Duration = Duration::from_secs(2);

/// A node's data directory.
pub(crate) fn disk(cluster: &Cluster, node: u16) -> PathBuf {
    cluster.node_directory(node).join("data")
}

/// The file storage that a cluster was created with.
pub(crate) fn storage(cluster: &Cluster) -> PathBuf {
    cluster.data().join("media")
}

/// Stops nodes at the same time, and waits until they have exited.
pub(crate) fn stop(cluster: &Cluster, nodes: &[u16], how: Stop) {
    for node in nodes {
        match how {
            Stop::Clean => cluster.terminate(*node),
            Stop::Crash => cluster.strike(*node),
        }
    }
    for node in nodes {
        cluster.wait_gone(*node);
    }
}

/// Starts nodes without waiting for them.
pub(crate) fn start(cluster: &Cluster, nodes: &[u16]) {
    for node in nodes {
        cluster.start_node(*node);
    }
}

/// Deletes everything in a directory.
pub(super) fn empty(directory: &Path) {
    fs::remove_dir_all(directory).expect("the directory exists");
    fs::create_dir(directory).expect("its parent is writable");
}

/// Copies of directories, all from one moment.
pub(crate) struct Snapshot {
    copies: tempfile::TempDir,
    originals: Vec<PathBuf>,
}

impl Snapshot {
    /// Copies the directories while the cluster's running nodes are frozen.
    pub(crate) fn take(cluster: &Cluster, originals: Vec<PathBuf>) -> Self {
        let copies = tempfile::tempdir_in(cluster.directory()).expect("the directory is writable");
        let running: Vec<_> = cluster.nodes().filter_map(|node| cluster.pid(node)).collect();
        running.iter().copied().for_each(process::freeze);
        for (index, original) in originals.iter().enumerate() {
            files::copy(original, &copies.path().join(index.to_string()));
        }
        for pid in running {
            process::signal(pid, Signal::SIGCONT);
        }
        Self { copies, originals }
    }

    /// Replaces the directories with their copies.
    pub(crate) fn put_back(self) {
        for (index, original) in self.originals.iter().enumerate() {
            empty(original);
            files::copy(&self.copies.path().join(index.to_string()), original);
        }
    }
}

/// Whether every replica on the cluster's nodes applies, within the limit, what any replica has applied so far.
pub(super) async fn replicate(cluster: &Cluster, limit: Duration) -> bool {
    let nodes: Vec<u16> = cluster.nodes().collect();
    let before = run::replicas(&cluster.overview(nodes[0]).await);
    let has_caught_up = async || {
        let now = run::replicas(&cluster.overview(nodes[0]).await);
        before.iter().all(|target| {
            let reached =
                now.iter().filter(|replica| replica.shard == target.shard && replica.applied >= target.applied);
            reached.filter(|replica| nodes.contains(&replica.node)).count() == nodes.len()
        })
    };
    !before.is_empty() && within(limit, has_caught_up).await
}

/// Requests that a node lead every shard, and waits briefly for that. The cluster may be unable to comply.
pub(crate) async fn transfer_leaders(cluster: &Cluster, to: u16) {
    let (admin, operator) = (Http::new(cluster.admin_addr(to)), bearer("dana"));
    for shard in 0..cluster.size().shards {
        let (path, headers) = (format!("/admin/shards/{shard}/transfer?to={to}"), [("authorization", &*operator)]);
        let _outcome = timeout(TRANSFER_WITHIN, admin.request(Method::POST, &path, &headers, "")).await;
    }
    let leads_all = async || {
        let status = cluster.overview(to).await;
        status["shards"].as_array().is_some_and(|shards| shards.iter().all(|shard| shard["leader"] == to))
    };
    let _outcome = timeout(TRANSFER_WITHIN, within(TRANSFER_WITHIN, leads_all)).await;
}

/// Starts a cluster that waits for a restore. It has the size, keys and file storage of `original`, and a new id and new addresses.
pub(super) fn restore_target(original: &Cluster) -> Cluster {
    let new = Cluster::start(original.size());
    let nodes: Vec<u16> = new.nodes().collect();
    stop(&new, &nodes, Stop::Crash);
    let keys = |cluster: &Cluster| cluster.data().join("keys/dev.json");
    fs::copy(keys(original), keys(&new)).expect("the key file can be copied");
    for node in new.nodes() {
        empty(&disk(&new, node));
        let config = fs::read_to_string(new.config(node)).expect("the configuration is readable");
        let config = config
            .replace(&*storage(&new).to_string_lossy(), &storage(original).to_string_lossy())
            .replace("bootstrap = true\n", "bootstrap = true\nrestore = true\n");
        fs::write(new.config(node), config).expect("the configuration is writable");
    }
    start(&new, &nodes);
    for node in nodes {
        wait::until("the node listens", PATIENCE, || new.ready_status(node));
    }
    new
}
