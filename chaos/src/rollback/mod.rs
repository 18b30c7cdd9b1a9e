//! Fault rounds in which an operator moves a cluster of real processes back in time, and then repairs it.
//!
//! For example, in the case `single-copy`, [`mistakes`] copies a stopped server's disk, lets [`traffic`] send messages that the
//! [`devices`] receive, and puts the copy back. The server starts an unconfirmed timeline, which the [`operator`] confirms. A checkpoint
//! then records what the server stores, and the oracle compares that with what the senders and devices observed.
//!
//! Owns: the order of steps, repairs and checkpoints, and the files that a round leaves.
//! Must not know: how the cluster detects a mistake.
//! Invariants: a round that aborts is still checked up to that point.

mod devices;
mod mistakes;
mod operator;
pub mod plan;
pub(crate) mod servers;
pub(crate) mod traffic;

use self::plan::Plan;
use self::traffic::Traffic;
use crate::history::Record;
use crate::history::rollback::Rollbacks;
use crate::{oracle, testbed};
use messenger_tests::cluster::{Cluster, Size};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

const SHARDS: u32 = 2;

/// A round in progress.
struct Round<'a> {
    /// The first cluster. All later ones use its keys and file storage.
    original: &'a Cluster,
    /// The clusters that restores have created, oldest first.
    restored: Vec<Cluster>,
    /// The nodes of the current cluster whose disks were emptied last.
    emptied: Vec<u16>,
    traffic: Traffic,
    logs: &'a Path,
}

impl Round<'_> {
    /// The cluster that should serve the clients.
    fn cluster(&self) -> &Cluster {
        self.restored.last().unwrap_or(self.original)
    }

    /// The current cluster's backup location.
    fn backups(&self) -> PathBuf {
        self.cluster().directory().join("backups")
    }

    async fn checkpoint(&mut self) {
        self.traffic.checkpoint(self.restored.last().unwrap_or(self.original)).await;
        self.traffic.log("checkpoint");
    }
}

impl Drop for Round<'_> {
    fn drop(&mut self) {
        for (number, cluster) in (1..).zip(&self.restored) {
            let logs = self.logs.join(format!("restored-{number}"));
            // `keep_logs` reports a directory that is missing.
            let _created = fs::create_dir_all(&logs);
            testbed::keep_logs(cluster, &logs);
        }
    }
}

/// Runs a plan on a new cluster, and returns the violations and the reason for an abort. Saves the logs, and the record of a failed round.
#[must_use]
pub fn play(plan: &Plan, logs: &Path) -> Vec<String> {
    let observed = Arc::new(Mutex::new(Rollbacks::default()));
    let start = || Cluster::start(Size { nodes: plan.nodes, shards: SHARDS });
    let steps = async |original: &Cluster| {
        let traffic = Traffic::start(original, Arc::clone(&observed)).await;
        let mut round = Round { original, restored: Vec::new(), emptied: Vec::new(), traffic, logs };
        round.checkpoint().await;
        for step in &plan.steps {
            round.traffic.log(&format!("{step:?}, in a cluster of {}", plan.nodes));
            round.execute(*step).await;
            round.checkpoint().await;
        }
    };
    let finished = testbed::visit_any(start, |cluster| cluster, logs, steps);
    let rollbacks = std::mem::take(&mut *observed.lock().unwrap_or_else(PoisonError::into_inner));
    let record = Record { rollbacks, ..Record::default() };
    let mut complaints: Vec<String> = oracle::judge(&record).iter().map(ToString::to_string).collect();
    complaints.extend(finished.err().map(|why| format!("the round aborted: {why}")));
    if !complaints.is_empty()
        && let Err(error) = fs::write(logs.join("record.txt"), format!("{:#?}\n", record.rollbacks))
    {
        eprintln!("cannot save the record: {error}");
    }
    complaints
}
