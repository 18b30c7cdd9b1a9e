//! Test cluster of real processes on loopback ports.
//!
//! Owns: starting it as a user would, killing, stopping and restarting its nodes, its logs, and its end.
//! Must not know: what its nodes do; it sees ports, processes and exit statuses.
//! Invariants: two clusters share nothing; none outlives the process that started it; a failing test prints its logs.

mod admission;
mod backups;
pub mod binary;
mod disks;
mod endpoints;
mod leaders;
mod mail;
mod newcomer;
pub mod operators;
pub mod placement;
pub mod ports;
pub mod preload;
pub mod process;
mod reload;
mod relocation;
mod shared;
mod splits;
pub mod trouble;

pub use endpoints::Endpoints;

use crate::http::status_of;
use crate::{released, wait};
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::net::TcpListener;
use std::ops::Deref;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a cluster may take to serve, from nothing or after a crash.
const READY_WITHIN: Duration = Duration::from_mins(1);
/// Lines of each log that a failing test shows.
const LOG_TAIL: usize = 40;

/// How large a cluster is.
#[derive(Debug, Clone, Copy)]
pub struct Size {
    /// Nodes, from 1.
    pub nodes: u16,
    /// Shards, from 1.
    pub shards: u32,
}

impl Size {
    /// Two shards per node, as in `messenger dev`. Every shard uses processor time, even when it is idle.
    pub const COMPACT: Self = Self { nodes: 3, shards: 6 };
}

impl Default for Size {
    fn default() -> Self {
        Self { nodes: 3, shards: 16 }
    }
}

/// The size of the clusters in `tests/released`.
const RELEASED: Size = Size { nodes: 3, shards: 4 };

/// Environment variables that every node is started with, each time.
pub type Environment = Vec<(&'static str, OsString)>;

/// A running cluster. Nodes are numbered from 1.
#[derive(Debug)]
pub struct Cluster {
    endpoints: Arc<Endpoints>,
    environment: Environment,
    directory: tempfile::TempDir,
    dev: Mutex<Child>,
    /// The processes that `dev` started.
    first: BTreeMap<u16, Pid>,
    /// Nodes this fixture started again; the others are children of `dev`.
    restarted: Mutex<Vec<(u16, Child)>>,
    _guard: process::Guard,
}

impl Cluster {
    /// Starts a cluster with `messenger dev` and waits until every node is ready.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn start(size: Size) -> Self {
        Self::start_with(size, |_| Environment::new())
    }

    /// The same, its nodes in an environment that is prepared in the cluster's own directory.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn start_with(size: Size, prepare: impl FnOnce(&Path) -> Environment) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &[], |directory, _| prepare(directory))
    }

    /// The same, where the environment also depends on the port at which the first node hears others.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn start_among(size: Size, prepare: impl FnOnce(&Path, u16) -> Environment) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &[], prepare)
    }

    /// A cluster that keeps photos and files at a place.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn keeping_files_in(size: Size, place: &str, environment: Environment) -> Self {
        Self::launch(size, ports::free_base(size.nodes), &["--media", place], |_, _| environment)
    }

    /// Starts a cluster from a copy of the data that a release wrote. Run one at a time, because the data fixes the ports.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn released(release: &str) -> Self {
        wait::until("the released cluster's ports are free", READY_WITHIN, || {
            ports::are_free(ports::RELEASED, RELEASED.nodes).then_some(())
        });
        Self::launch(RELEASED, ports::RELEASED, &[], |directory, _| {
            released::unpack(release, "data", directory);
            // Its owner is made known again, beside those whom tests know.
            std::fs::remove_file(directory.join("data/keys/operator")).expect("it had an owner");
            Environment::new()
        })
    }

    fn launch(size: Size, base_port: u16, more: &[&str], prepare: impl FnOnce(&Path, u16) -> Environment) -> Self {
        admission::enter();
        let directory = tempfile::Builder::new().prefix("messenger-test-").tempdir().expect("a temporary directory");
        let guard = process::Guard::over(directory.path());
        let environment = prepare(directory.path(), base_port + ports::PEER_OFFSET);
        operators::introduce(&directory.path().join("data"));
        let log = File::create(directory.path().join("dev.log")).expect("the directory is writable");
        let dev = Command::new(binary::messenger())
            .arg("dev")
            .args(["--nodes", &size.nodes.to_string(), "--shards", &size.shards.to_string()])
            .args(["--base-port", &base_port.to_string()])
            .args(more)
            .arg("--data")
            .arg(directory.path().join("data"))
            .envs(environment.iter().cloned())
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a file handle can be cloned"))
            .stderr(log)
            .spawn()
            .expect("the binary starts");
        let (dev, restarted) = (Mutex::new(dev), Mutex::default());
        let endpoints = Arc::new(Endpoints::new(size, base_port, &directory.path().join("data")));
        let first = BTreeMap::new();
        let mut cluster = Self { endpoints, environment, directory, dev, first, restarted, _guard: guard };
        if !more.contains(&"--standby") {
            cluster.wait_ready();
        }
        // It asks the nodes itself, one by one: until it has said so, a node that a test kills is one that did not start.
        wait::until("messenger dev says so", READY_WITHIN, || {
            cluster.dev_output().contains("nodes are ready").then_some(())
        });
        cluster.first = cluster.nodes().filter_map(|node| Some((node, cluster.pid(node)?))).collect();
        cluster
    }

    /// The ways into it.
    #[must_use]
    pub fn endpoints(&self) -> &Arc<Endpoints> {
        &self.endpoints
    }

    /// The cluster's own directory, which goes with it.
    #[must_use]
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// The process of `messenger dev`.
    #[must_use]
    pub fn dev_pid(&self) -> Pid {
        pid_of(&self.dev.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Waits until `messenger dev` has ended, and says how.
    #[must_use]
    pub fn wait_dev(&self) -> ExitStatus {
        let mut dev = self.dev.lock().unwrap_or_else(PoisonError::into_inner);
        wait::until("messenger dev ends", wait::PATIENCE, || dev.try_wait().ok().flatten())
    }

    /// What `messenger dev` said so far.
    #[must_use]
    pub fn dev_output(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("dev.log")).unwrap_or_default()
    }

    /// A node's process, while it runs.
    #[must_use]
    pub fn pid(&self, node: u16) -> Option<Pid> {
        process::with_argument(&self.config(node).to_string_lossy()).first().copied()
    }

    /// `kill -9`, without waiting for anything.
    pub fn strike(&self, node: u16) {
        if let Some(pid) = self.pid(node) {
            process::signal(pid, Signal::SIGKILL);
        }
    }

    /// `kill -9`, and the process is gone.
    pub fn kill(&self, node: u16) {
        self.strike(node);
        self.wait_gone(node);
    }

    /// `SIGTERM`, without waiting for anything.
    pub fn terminate(&self, node: u16) {
        if let Some(pid) = self.pid(node) {
            process::signal(pid, Signal::SIGTERM);
        }
    }

    /// Waits until a node's process has ended.
    pub fn wait_gone(&self, node: u16) {
        wait::until(&format!("node {node} ends"), wait::PATIENCE, || {
            // A process on its way out has no arguments any more, and yet its files.
            let has_ended = || self.first.get(&node).is_none_or(|pid| process::has_ended(*pid));
            let runs = if self.is_own(node) { self.exit_status(node).is_none() } else { !has_ended() };
            (!runs && self.pid(node).is_none() && self.is_unbound(node)).then_some(())
        });
    }

    /// Whether nobody listens where a node does: one that `dev` started may have no arguments any more, and yet its sockets.
    fn is_unbound(&self, node: u16) -> bool {
        let addresses = [self.client_addr(node), self.peer_addr(node), self.admin_addr(node)];
        addresses.into_iter().all(|address| TcpListener::bind(address).is_ok())
    }

    /// Whether this fixture, and not `dev`, started a node last.
    fn is_own(&self, node: u16) -> bool {
        let restarted = self.restarted.lock().unwrap_or_else(PoisonError::into_inner);
        restarted.iter().any(|(own, _)| *own == node)
    }

    /// How a node that this fixture restarted has ended; `None` while it runs, or when `dev` started it.
    #[must_use]
    pub fn exit_status(&self, node: u16) -> Option<ExitStatus> {
        let mut restarted = self.restarted.lock().unwrap_or_else(PoisonError::into_inner);
        let (_, child) = restarted.iter_mut().rev().find(|(own, _)| *own == node)?;
        child.try_wait().ok().flatten()
    }

    /// Starts a node again from the arguments `messenger dev` gave it, without waiting until it is ready.
    ///
    /// # Panics
    /// When it runs.
    pub fn start_node(&self, node: u16) {
        self.start_node_with(node, &[]);
    }

    /// The same with more arguments.
    ///
    /// # Panics
    /// When it runs.
    pub fn start_node_with(&self, node: u16, arguments: &[&str]) {
        self.start_node_from(binary::messenger(), node, arguments);
    }

    /// The same with another binary.
    ///
    /// # Panics
    /// If the node is running.
    pub fn start_node_from(&self, binary: &Path, node: u16, arguments: &[&str]) {
        assert!(self.pid(node).is_none(), "node {node} runs");
        let log = File::options().append(true).create(true).open(self.node_directory(node).join("log"));
        let log = log.expect("the node's directory is writable");
        let child = Command::new(binary)
            .args(["serve", "--config"])
            .arg(self.config(node))
            .args(arguments)
            .envs(self.environment.iter().cloned())
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a file handle can be cloned"))
            .stderr(log)
            .spawn()
            .expect("the binary starts");
        self.restarted.lock().unwrap_or_else(PoisonError::into_inner).push((node, child));
    }

    /// Starts a node again and waits until it is ready.
    pub fn restart(&self, node: u16) {
        self.start_node(node);
        self.wait_node_ready(node);
    }

    /// Kills all nodes, starts them again and waits until they are ready. This is the quickest way to apply a changed configuration.
    pub fn restart_all(&self) {
        self.nodes().for_each(|node| self.strike(node));
        self.nodes().for_each(|node| self.wait_gone(node));
        self.nodes().for_each(|node| self.start_node(node));
        self.wait_ready();
    }

    /// Waits until every node is ready.
    pub fn wait_ready(&self) {
        for node in self.nodes() {
            self.wait_node_ready(node);
        }
    }

    /// Waits until a node is ready.
    ///
    /// # Panics
    /// On a timeout, with the last line of the node's log.
    pub fn wait_node_ready(&self, node: u16) {
        let deadline = Instant::now() + READY_WITHIN;
        while self.ready_status(node) != Some(200) {
            let last_line = || self.log(node).lines().last().unwrap_or_default().to_owned();
            assert!(Instant::now() < deadline, "node {node} is not ready after {READY_WITHIN:?}: {}", last_line());
            std::thread::sleep(wait::PAUSE);
        }
    }

    /// The status of a node's `/readyz`; `None` when it doesn't answer.
    #[must_use]
    pub fn ready_status(&self, node: u16) -> Option<u16> {
        status_of(self.client_addr(node), "/readyz")
    }

    /// Runs a command of the binary in the cluster's directory.
    ///
    /// # Panics
    /// When the binary does not start.
    #[must_use]
    pub fn messenger(&self, arguments: &[&str]) -> Output {
        self.run(arguments, &[])
    }

    fn run(&self, arguments: &[&str], environment: &[(&str, &str)]) -> Output {
        Command::new(binary::messenger())
            .args(arguments)
            .env("MESSENGER_HOME", self.data())
            .envs(environment.iter().copied())
            .current_dir(self.directory.path())
            .stdin(Stdio::null())
            .output()
            .expect("the binary starts")
    }

    /// What `messenger cluster status --output json` prints, asked of one node.
    ///
    /// # Panics
    /// When it is no JSON.
    #[must_use]
    pub fn status(&self, node: u16) -> Value {
        let admin = format!("http://{}", self.admin_addr(node));
        let output = self.messenger(&["cluster", "status", "--output", "json", "--admin", &admin]);
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"))
    }

    /// The node that leads a shard, as far as `asked` knows.
    #[must_use]
    pub fn leader_of(&self, asked: u16, shard: u32) -> Option<u16> {
        let status = self.status(asked);
        let shards = status["shards"].as_array()?;
        let row = shards.iter().find(|row| row["id"] == shard)?;
        u16::try_from(row["leader"].as_u64()?).ok()
    }

    /// Prints the end of every log.
    pub fn print_logs(&self) {
        print_tail(&self.directory.path().join("dev.log"));
        for node in self.nodes() {
            print_tail(&self.node_directory(node).join("log"));
        }
    }
}

impl Deref for Cluster {
    type Target = Endpoints;

    fn deref(&self) -> &Endpoints {
        &self.endpoints
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_logs();
        }
        process::kill_all(self.directory.path());
        let _reaped = self.dev.lock().unwrap_or_else(PoisonError::into_inner).wait();
        for (_, child) in self.restarted.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            let _reaped = child.wait();
        }
    }
}

fn pid_of(child: &Child) -> Pid {
    Pid::from_raw(i32::try_from(child.id()).expect("process ids are positive 32-bit numbers"))
}

fn print_tail(log: &Path) {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    eprintln!("--- {}", log.display());
    for line in &lines[lines.len().saturating_sub(LOG_TAIL)..] {
        eprintln!("{line}");
    }
}
