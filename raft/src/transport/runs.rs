//! Run check between peers: rejects data directories older than what their nodes acknowledged.
//!
//! Each node tells a peer, before anything else, which run of that peer it knows and how much was on disk in it. A node whose
//! directory lacks any of it runs on an old copy: it has forgotten entries and votes that it answered for, and ends.
//!
//! Owns: the latest run of each peer, that a peer is heard in one run at a time, and the fields of a hello that tell of runs.
//! Must not know: how runs are stored, or what a node does that is outdated.
//! Invariants: a peer's run is on this node's disk before the peer takes part in anything here; a run replaces the one before it
//! only if the peer has found that in its own directory, and nobody is heard in it any more.

use super::identity::{Met, Mismatch};
use crate::blocking;
use crate::store::{RunHistory, StoreError};
use crate::types::{Run, RunProgress};
use bytes::Bytes;
use messenger_proto::ids::{NodeId, RunId, StoreId};
use messenger_proto::limits::NODES_MAX;
use messenger_proto::rpc::pb;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How often it is noted how far peers are.
const NOTE_EVERY: Duration = Duration::from_secs(3);

/// What a data directory knows of runs.
pub trait RunLog: Send + Sync + 'static {
    /// The run that goes on, and how far it is.
    fn own(&self) -> RunProgress;
    /// Whether the directory has a run, as far as it is known to have come.
    fn has(&self, known: &RunProgress) -> bool;
    /// Notes for good that the directory is outdated.
    fn condemn(&self, why: &str);
    /// The latest run that each peer was met in, with its data directory.
    ///
    /// # Errors
    /// When they can't be read.
    fn peers(&self) -> Result<Vec<(NodeId, StoreId, RunProgress)>, StoreError>;
    /// Remembers some peers' latest runs; on disk when it returns if `synced`.
    ///
    /// # Errors
    /// When storage fails.
    fn note_peers(&self, peers: &[(NodeId, StoreId, RunProgress)], synced: bool) -> Result<(), StoreError>;
}

impl RunLog for RunHistory {
    fn own(&self) -> RunProgress {
        Self::own(self)
    }
    fn has(&self, known: &RunProgress) -> bool {
        Self::has(self, known)
    }
    fn condemn(&self, why: &str) {
        Self::condemn(self, why);
    }
    fn peers(&self) -> Result<Vec<(NodeId, StoreId, RunProgress)>, StoreError> {
        Self::peers(self)
    }
    fn note_peers(&self, peers: &[(NodeId, StoreId, RunProgress)], synced: bool) -> Result<(), StoreError> {
        Self::note_peers(self, peers, synced)
    }
}

/// A run of a peer; whoever hears the peer in it holds this.
#[derive(Debug)]
pub(crate) struct Heard {
    run: Run,
    synced: AtomicU64,
}

impl Heard {
    /// The peer says how much is on its disk.
    pub(crate) fn note(&self, synced: u64) {
        self.synced.fetch_max(synced, Ordering::Relaxed);
    }

    fn progress(&self) -> RunProgress {
        RunProgress { run: self.run, synced: self.synced.load(Ordering::Relaxed) }
    }
}

#[derive(Debug)]
struct Known {
    store: StoreId,
    heard: Arc<Heard>,
    /// What was last noted of how far it is.
    noted: u64,
}

struct Inner {
    log: Arc<dyn RunLog>,
    known: Mutex<BTreeMap<NodeId, Known>>,
    /// The peers that this process has met before they were listed. Each adds a row, so their number is limited.
    unlisted: AtomicU64,
    /// Held while a peer's new run is noted.
    turn: tokio::sync::Mutex<()>,
}

/// What a node knows of its own runs and its peers'; clones are the same.
#[derive(Clone)]
pub struct Runs(Arc<Inner>);

impl std::fmt::Debug for Runs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Runs").field("own", &self.0.log.own()).finish_non_exhaustive()
    }
}

impl Runs {
    /// What a data directory knows.
    ///
    /// # Errors
    /// When it can't be read.
    pub fn new(log: Arc<dyn RunLog>) -> Result<Self, StoreError> {
        let known = |(node, store, progress): (NodeId, StoreId, RunProgress)| {
            let heard = Arc::new(Heard { run: progress.run, synced: progress.synced.into() });
            (node, Known { store, heard, noted: progress.synced })
        };
        let known = log.peers()?.into_iter().map(known).collect();
        Ok(Self(Arc::new(Inner {
            log,
            known: Mutex::new(known),
            unlisted: 0.into(),
            turn: tokio::sync::Mutex::default(),
        })))
    }

    /// The last batch of this node's log that is on disk.
    pub(crate) fn synced(&self) -> u64 {
        self.0.log.own().synced
    }

    /// The run that this node is in.
    #[must_use]
    pub fn own(&self) -> Run {
        self.0.log.own().run
    }

    /// The current run, and the last batch of the log that is on disk.
    #[must_use]
    pub fn progress(&self) -> RunProgress {
        self.0.log.own()
    }

    /// Whether the data directory contains a run up to that point.
    #[must_use]
    pub fn has(&self, known: &RunProgress) -> bool {
        self.0.log.has(known)
    }

    /// Why this node's directory is outdated, if it lacks a run that the cluster's record has.
    #[must_use]
    pub fn lacks(&self, this: NodeId, recorded: Run) -> Option<String> {
        self.look_up(this, &RunProgress { run: recorded, synced: 0 }).err().map(|outdated| outdated.to_string())
    }

    /// Completes a hello: with the run that this node is in, and those that it knows of the node that the hello is for, one of
    /// which may be `recorded`.
    pub(crate) fn introduce(&self, to: NodeId, recorded: Option<Run>, hello: pb::Hello) -> pb::Hello {
        let met = self.known().get(&to).map(|known| known.heard.progress());
        let recorded = recorded.filter(|recorded| met.is_none_or(|met| met.run != *recorded));
        let recorded = recorded.map(|run| RunProgress { run, synced: 0 });
        let known_runs = met.iter().chain(&recorded).map(encode).collect();
        pb::Hello { run: Some(encode(&self.0.log.own())), known_runs, ..hello }
    }

    /// Whether this node's directory has all that a peer knows of it; the ids of the runs that it has.
    ///
    /// # Errors
    /// [`Mismatch::Outdated`] when it has not, which is recorded permanently. [`Mismatch::Rival`] instead if the peer is suspect:
    /// copies of several nodes can find each other, and their runs must not invalidate the originals.
    pub(crate) fn find(&self, this: NodeId, theirs: &pb::Hello) -> Result<Vec<Bytes>, Mismatch> {
        for told in &theirs.known_runs {
            let known = decode(told)?;
            if !self.0.log.has(&known) && self.is_suspect(theirs) {
                return Err(Mismatch::Rival(NodeId(theirs.node_id)));
            }
            self.look_up(this, &known)?;
        }
        Ok(theirs.known_runs.iter().map(|told| told.id.clone()).collect())
    }

    /// Whether a hello may be from a copy: its node is connected in another run, or has been seen in a run that it cannot follow.
    pub(crate) fn is_suspect(&self, theirs: &pb::Hello) -> bool {
        let Some(Ok(RunProgress { run, .. })) = theirs.run.as_ref().map(decode) else { return false };
        self.known().get(&NodeId(theirs.node_id)).is_some_and(|last| {
            let is_other_run = theirs.store_id[..] == last.store.0 && last.heard.run != run;
            is_other_run && (Arc::strong_count(&last.heard) > 1 || run.number <= last.heard.run.number)
        })
    }

    fn look_up(&self, this: NodeId, known: &RunProgress) -> Result<(), Mismatch> {
        if self.0.log.has(known) {
            return Ok(());
        }
        let outdated = Mismatch::Outdated { node: this, known: known.run.number };
        self.0.log.condemn(&outdated.to_string());
        Err(outdated)
    }

    /// Takes note of the run that a peer is in, which has `found` these runs in its directory. What is returned is to be held for
    /// as long as the peer is heard in that run; `None` for a program that draws none.
    ///
    /// # Errors
    /// [`Mismatch::Rival`] while the peer is still heard in another run, or if it did not look for the one that is known here;
    /// [`Mismatch::Unnoted`] when storage fails.
    pub(crate) async fn meet(
        &self,
        peer: &Met,
        theirs: &pb::Hello,
        found: &[Bytes],
    ) -> Result<Option<Arc<Heard>>, Mismatch> {
        let Some(run) = &theirs.run else { return Ok(None) };
        let progress = decode(run)?;
        let _turn = self.0.turn.lock().await;
        if let Some(heard) = self.goes_on(peer, &progress, found)? {
            return Ok(Some(heard));
        }
        let (log, row) = (Arc::clone(&self.0.log), (peer.node, peer.store, progress));
        let noted = blocking::run(move || log.note_peers(&[row], true)).await;
        noted
            .map_err(|error| error.to_string())
            .and_then(|noted| noted.map_err(|error| error.to_string()))
            .map_err(Mismatch::Unnoted)?;
        let heard = Arc::new(Heard { run: progress.run, synced: progress.synced.into() });
        let known = Known { store: peer.store, heard: Arc::clone(&heard), noted: progress.synced };
        self.known().insert(peer.node, known);
        Ok(Some(heard))
    }

    /// The run that a peer is known in, if it is the same; `None` if it is in a new one and may be.
    fn goes_on(&self, peer: &Met, now: &RunProgress, found: &[Bytes]) -> Result<Option<Arc<Heard>>, Mismatch> {
        let known = self.known();
        let Some(last) = known.get(&peer.node) else {
            let is_admitted = peer.is_listed || self.0.unlisted.fetch_add(1, Ordering::Relaxed) < NODES_MAX as u64;
            return if is_admitted { Ok(None) } else { Err(Mismatch::Malformed("node id")) };
        };
        if last.store != peer.store {
            return Ok(None);
        }
        if last.heard.run == now.run {
            last.heard.note(now.synced);
            return Ok(Some(Arc::clone(&last.heard)));
        }
        // Held by the map alone: nobody hears it any more.
        let is_silent = Arc::strong_count(&last.heard) == 1;
        let is_found = found.iter().any(|id| id[..] == last.heard.run.id.0);
        if is_silent && is_found { Ok(None) } else { Err(Mismatch::Rival(peer.node)) }
    }

    /// Notes now and then how far peers are.
    pub(crate) async fn keep_noting(self) {
        loop {
            tokio::time::sleep(NOTE_EVERY).await;
            self.note().await;
        }
    }

    /// Notes how far peers are.
    pub(crate) async fn note(&self) {
        let _turn = self.0.turn.lock().await;
        let mut news = Vec::new();
        for (node, known) in self.known().iter_mut() {
            let progress = known.heard.progress();
            if progress.synced > known.noted {
                known.noted = progress.synced;
                news.push((*node, known.store, progress));
            }
        }
        if news.is_empty() {
            return;
        }
        let log = Arc::clone(&self.0.log);
        // Storage that fails ends the node, and says so itself.
        let _ = blocking::run(move || log.note_peers(&news, false)).await;
    }

    fn known(&self) -> MutexGuard<'_, BTreeMap<NodeId, Known>> {
        // Each change leaves a whole map.
        self.0.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn encode(progress: &RunProgress) -> pb::Run {
    let RunProgress { run: Run { number, id }, synced } = *progress;
    pb::Run { number, id: Bytes::copy_from_slice(&id.0), synced }
}

fn decode(run: &pb::Run) -> Result<RunProgress, Mismatch> {
    let id = <[u8; 16]>::try_from(&run.id[..]).map_err(|_| Mismatch::Malformed("run id"))?;
    Ok(RunProgress { run: Run { number: run.number, id: RunId(id) }, synced: run.synced })
}

#[cfg(test)]
pub(crate) mod testing {
    use super::*;

    /// A data directory's runs, in memory.
    pub(crate) struct FakeRuns {
        own: RunProgress,
        /// The runs before, and how far each came; `None` to have whatever is asked for.
        past: Option<Vec<RunProgress>>,
        pub(crate) condemned: Mutex<Option<String>>,
        pub(crate) noted: Mutex<BTreeMap<NodeId, (StoreId, RunProgress)>>,
    }

    impl FakeRuns {
        /// Run `number` of a directory with these before it.
        pub(crate) fn after(past: &[RunProgress], synced: u64) -> Arc<Self> {
            let run = Run { number: past.len() as u64 + 1, id: RunId(rand::random()) };
            Arc::new(Self {
                own: RunProgress { run, synced },
                past: Some(past.to_vec()),
                condemned: Mutex::default(),
                noted: Mutex::default(),
            })
        }

        /// The runs of a node that is no copy.
        pub(crate) fn fresh() -> Runs {
            let fake = Arc::into_inner(Self::after(&[], 0)).expect("nobody else has it");
            Runs::new(Arc::new(Self { past: None, ..fake })).expect("memory can be read")
        }
    }

    impl RunLog for FakeRuns {
        fn own(&self) -> RunProgress {
            self.own
        }
        fn has(&self, known: &RunProgress) -> bool {
            let has = |run: &RunProgress| run.run == known.run && run.synced >= known.synced;
            self.past.as_ref().is_none_or(|past| past.iter().chain([&self.own]).any(has))
        }
        fn condemn(&self, why: &str) {
            *self.condemned.lock().unwrap() = Some(why.to_owned());
        }
        fn peers(&self) -> Result<Vec<(NodeId, StoreId, RunProgress)>, StoreError> {
            Ok(self.noted.lock().unwrap().iter().map(|(node, (store, run))| (*node, *store, *run)).collect())
        }
        fn note_peers(&self, peers: &[(NodeId, StoreId, RunProgress)], _: bool) -> Result<(), StoreError> {
            self.noted.lock().unwrap().extend(peers.iter().map(|(node, store, run)| (*node, (*store, *run))));
            Ok(())
        }
    }
}
