//! An operator who repairs a cluster by following its messages and the manual.
//!
//! Owns: confirming a timeline, resolving a contradiction, replacing a rejected node, recovering and restoring.
//! Must not know: which mistake was made, or which messages were acknowledged.

use super::plan::Stop;
use super::{Round, servers};
use messenger_tests::cluster::placement::{is_settled, state_of};
use messenger_tests::wait::{self, PATIENCE};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The longest time for a repair. It includes up to 25 s in which a node checks whether its original is still running.
const REPAIR_WITHIN: Duration = Duration::from_mins(3);
/// The pause between two looks at the cluster.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// How long a cluster must be healthy, because a returning node is ready before all its peers have checked it.
const HEALTHY_FOR: Duration = Duration::from_secs(2);
/// How long replicas may lag before the operator looks for other problems again.
const REPLICATE_WITHIN: Duration = Duration::from_secs(3);
/// The exit statuses of a node that must be replaced: it lacks the settings to join, or the cluster rejected it.
const REPLACE_ON: [i32; 2] = [3, 9];

impl Round<'_> {
    /// Repairs the cluster until it is healthy and has its original number of nodes. `broken` are nodes that were stopped permanently.
    ///
    /// # Panics
    /// If that takes too long, or a node fails in a way that the manual does not explain.
    pub(super) async fn repair(&mut self, broken: &[u16]) {
        let mut broken: BTreeSet<u16> = broken.iter().copied().collect();
        let (deadline, mut healthy_since) = (Instant::now() + REPAIR_WITHIN, Instant::now());
        while healthy_since.elapsed() < HEALTHY_FOR {
            sleep(LOOK_EVERY).await;
            if let Err(problem) = self.attend(&mut broken).await {
                assert!(Instant::now() < deadline, "the cluster is not repaired after {REPAIR_WITHIN:?}: {problem}");
                healthy_since = Instant::now();
            }
        }
    }

    /// Takes the next step of the repair. Fails with the remaining problem unless the cluster is healthy.
    async fn attend(&mut self, broken: &mut BTreeSet<u16>) -> Result<(), String> {
        self.note_exits(broken);
        let cluster = self.cluster();
        let size = usize::from(cluster.size().nodes);
        let running: Vec<u16> = cluster.nodes().filter(|node| !broken.contains(node)).collect();
        if running.len() <= size / 2 {
            self.recover();
            broken.clear();
            return Err("the cluster has been restored".into());
        }
        let mut status = Value::Null;
        for node in &running {
            status = cluster.overview(*node).await;
            // A leader has the newer history, because only its nodes could win the election.
            if let Some(leader) = status["contradictions"][0]["leader"].as_u64() {
                let saved = cluster.directory().join(format!("lost-{}.jsonl", self.traffic.now().0));
                let arguments = ["resolve", "--keep", &leader.to_string(), "--save", &saved.to_string_lossy()];
                return Err(self.operate(*node, &arguments));
            }
        }
        if let Some(node) = running.iter().find(|node| cluster.ready_status(**node) != Some(200)) {
            return Err(format!("node {node} is not ready: {}", self.last_line(*node)));
        }
        if status["restore_unconfirmed"] == true {
            return Err(self.operate(running[0], &["confirm-restore"]));
        }
        if let Some(&failed) = broken.first() {
            return Err(self.replace(failed, &running, &status, broken));
        }
        let is_healthy = is_settled(&status) && servers::replicate(cluster, REPLICATE_WITHIN).await;
        if is_healthy { Ok(()) } else { Err(format!("replicas are moving or lagging: {status}")) }
    }

    fn note_exits(&self, broken: &mut BTreeSet<u16>) {
        for node in self.cluster().nodes() {
            if let Some(exit) = self.cluster().exit_status(node)
                && broken.insert(node)
            {
                let line = format!("node {node} ended with {exit}: {}", self.last_line(node));
                assert!(exit.code().is_some_and(|code| REPLACE_ON.contains(&code)), "{line}");
                self.traffic.log(&line);
            }
        }
    }

    fn last_line(&self, node: u16) -> String {
        self.cluster().log(node).lines().last().unwrap_or_default().to_owned()
    }

    /// Runs `messenger cluster`, and describes the result. A command that fails is repeated at the next look.
    pub(super) fn operate(&self, node: u16, arguments: &[&str]) -> String {
        let (status, output) = self.cluster().operate(node, arguments);
        if status == 0 {
            self.traffic.log(&format!("messenger cluster {}", arguments.join(" ")));
        }
        format!("`cluster {}` exited with status {status}: {output}", arguments.join(" "))
    }

    /// Takes the next step of replacing a node: adding another, draining it, or removing it.
    fn replace(&self, failed: u16, running: &[u16], status: &Value, broken: &mut BTreeSet<u16>) -> String {
        let cluster = self.cluster();
        if running.len() < usize::from(cluster.size().nodes) {
            let row = status["nodes"].as_array().into_iter().flatten().find(|row| row["id"] == failed);
            let Some(zone) = row.and_then(|row| row["zone"].as_str()) else { return "the status is unknown".into() };
            let new = cluster.add(zone);
            cluster.start_joining(new, running[0]);
            self.traffic.log(&format!("node {new} joins to replace node {failed}"));
            return format!("node {new} is joining");
        }
        if state_of(status, failed) == "removed" {
            cluster.forget(failed);
            broken.remove(&failed);
            self.traffic.direct_to(&[cluster]);
            return format!("node {failed} has been removed");
        }
        // Draining is idempotent, and the removal is refused until it has finished.
        let _draining = cluster.operate(running[0], &["drain", &failed.to_string()]);
        self.operate(running[0], &["remove", &failed.to_string()])
    }

    /// Replaces a cluster that has lost its majority, from the disks that have data, or else from the last backup.
    fn recover(&mut self) {
        let cluster = self.cluster();
        let nodes: Vec<u16> = cluster.nodes().collect();
        servers::stop(cluster, &nodes, Stop::Clean);
        let survivors = nodes.iter().filter(|node| !self.emptied.contains(node));
        let disks: Vec<String> = survivors.map(|node| servers::disk(cluster, *node).display().to_string()).collect();
        let (recovered, backups) = (cluster.directory().join("recovered"), self.backups());
        if disks.is_empty() {
            return self.restore(&backups, &[]);
        }
        self.traffic.log(&format!("messenger recover, from {} disks", disks.len()));
        let (to, storage) = (recovered.to_string_lossy(), servers::storage(self.original));
        let storage = storage.to_string_lossy();
        let mut arguments = vec!["recover", "--yes", "--to", &to, "--reuse-media", &storage];
        arguments.extend(disks.iter().map(String::as_str));
        let output = cluster.messenger(&arguments);
        assert!(output.status.success(), "recover failed: {output:?}");
        self.restore(&recovered, &[]);
    }

    /// Restores a backup into a new cluster, and directs the clients there. The old cluster must be stopped.
    pub(super) fn restore(&mut self, place: &Path, options: &[&str]) {
        self.restored.push(servers::restore_target(self.original));
        self.emptied.clear();
        let cluster = self.cluster();
        self.traffic.direct_to(&[cluster]);
        self.traffic.log(format!("messenger restore {}", options.join(" ")).trim_end());
        let (place, admin) = (place.to_string_lossy(), format!("http://{}", cluster.admin_addr(1)));
        let output = wait::until("the new cluster responds", PATIENCE, || {
            let output = cluster.messenger_as("dana", &[&["restore", &place, "--admin", &admin], options].concat());
            (output.status.code() != Some(8)).then_some(output)
        });
        assert!(output.status.success(), "restore failed: {output:?}");
    }
}
