//! Cluster for fault tests: nodes behind controllable disks, clocks and links.
//!
//! Owns: starting its nodes on disks that forget, on machines that can be in trouble, and with something between each two;
//! being there while something happens, and keeping the logs.
//! Must not know: what is to happen, or when.

use crate::links::Links;
use crate::power::{self, Disks};
use messenger_tests::cluster::{Cluster, Environment, Size, trouble};
use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// How long those who still act may take to end once all is done.
const END_WITHIN: Duration = Duration::from_secs(5);

/// What loads libraries into a process, several with colons between.
const PRELOAD: &str = "LD_PRELOAD";

/// The cluster, and by what it is reached from outside. The ways go last: nodes need them until their end.
#[derive(Debug)]
pub struct Testbed {
    /// Its processes.
    pub cluster: Arc<Cluster>,
    /// Their disks.
    pub disks: Disks,
    /// The ways between them.
    pub links: Links,
}

impl Testbed {
    /// Starts the cluster, its nodes in this environment and others that it needs, and waits until every node is ready.
    ///
    /// # Panics
    /// When it does not come up, or there is no C compiler.
    #[must_use]
    pub fn start(size: Size, environment: Environment) -> Self {
        let mut links = None;
        let cluster = Cluster::start_among(size, |directory, peers| {
            links = Some(Links::between(peers));
            let parts = [power::disks_in(directory), trouble::machines_in(directory), environment].concat();
            let (libraries, mut rest): (Environment, _) = parts.into_iter().partition(|(name, _)| *name == PRELOAD);
            let libraries: Vec<OsString> = libraries.into_iter().map(|(_, library)| library).collect();
            rest.push((PRELOAD, libraries.join(":".as_ref())));
            rest.push(("TROUBLE_PEERS", peers.to_string().into()));
            rest
        });
        let links = links.expect("a cluster's place is prepared before it starts");
        Self { disks: Disks::of(&cluster), cluster: Arc::new(cluster), links }
    }
}

/// Starts a testbed, does something there, and keeps the logs of all nodes.
///
/// # Errors
/// Why it broke off, if it did.
pub fn visit<T>(
    size: Size,
    environment: Environment,
    logs: &Path,
    act: impl AsyncFnOnce(&Testbed) -> T,
) -> Result<T, String> {
    visit_any(|| Testbed::start(size, environment), |testbed| &testbed.cluster, logs, act)
}

/// The same as [`visit`], for a cluster that `start` creates.
pub(crate) fn visit_any<P, T>(
    start: impl FnOnce() -> P,
    cluster_of: fn(&P) -> &Cluster,
    logs: &Path,
    act: impl AsyncFnOnce(&P) -> T,
) -> Result<T, String> {
    let visited = catch_unwind(AssertUnwindSafe(|| {
        let place = start();
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("a runtime starts");
        let done = catch_unwind(AssertUnwindSafe(|| runtime.block_on(act(&place))));
        // Ends whoever still acts: they hold the cluster.
        runtime.shutdown_timeout(END_WITHIN);
        keep_logs(cluster_of(&place), logs);
        done.map_err(|panic| said_by(panic.as_ref()))
    }));
    visited.unwrap_or_else(|panic| Err(said_by(panic.as_ref())))
}

fn said_by(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref().copied());
    text.unwrap_or("it did not say why").to_owned()
}

/// Copies the log of every node, including those that have left the cluster.
pub(crate) fn keep_logs(cluster: &Cluster, logs: &Path) {
    for node in 1..=cluster.size().nodes + cluster.added() {
        let kept = std::fs::copy(cluster.node_directory(node).join("log"), logs.join(format!("node-{node}.log")));
        if let Err(error) = kept {
            eprintln!("cannot save the log of node {node}: {error}");
        }
    }
}
