//! Tests of the run history: a copied data directory is detected, and an interrupted start makes no copy.
//!
//! Owns: a model of what others were told of a directory, held against what the directory has.
//! Must not know: the inside of the store.
use super::store_support::{Rig, batch, copy_dir, open, options, scratch};
use crate::store::{Moment, Observer, RunHistory, Store, StoreOptions};
use crate::types::{GroupId, Run, RunProgress};
use messenger_proto::ids::{NodeId, RunId, StoreId};
use openraft::storage::RaftLogStorage;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

const GROUP: GroupId = GroupId(1);

/// An open directory in a run.
struct Node {
    rig: Rig,
    runs: RunHistory,
    next: u64,
}

impl Node {
    async fn start(path: &Path) -> Self {
        let store = open(path);
        let runs = store.begin_run().unwrap();
        let mut rig = Rig::new(&store, GROUP);
        let last = rig.log.get_log_state().await.unwrap().last_log_id;
        Self { rig, runs, next: last.map_or(0, |id| id.index) + 1 }
    }

    async fn write(&mut self) {
        self.rig.append([batch(1, self.next, "a=1")]).await;
        self.next += 1;
    }
}

#[tokio::test]
async fn only_a_copy_lacks_what_others_were_told() {
    for seed in 0..12 {
        let mut random = StdRng::seed_from_u64(seed);
        let root = scratch();
        let (live, copy) = (root.path().join("live"), root.path().join("copy"));
        let mut node = Node::start(&live).await;
        // What others know last, and what the copy has of it.
        let mut told = node.runs.own();
        let mut copied: Option<RunProgress> = None;
        for step in 0..12 {
            match random.random_range(0..6) {
                0..=2 => {
                    node.write().await;
                    told = node.runs.own();
                }
                3 => {
                    drop(node);
                    node = Node::start(&live).await;
                    assert!(node.runs.has(&told), "seed {seed}, step {step}: it is no copy");
                    told = node.runs.own();
                }
                4 => {
                    let _gone = fs::remove_dir_all(&copy);
                    copy_dir(&live, &copy);
                    copied = Some(node.runs.own());
                }
                _ => {
                    let Some(had) = copied else { continue };
                    let trial = root.path().join(format!("trial-{step}"));
                    copy_dir(&copy, &trial);
                    let is_latest = had.run == told.run && had.synced >= told.synced;
                    let put_back = Node::start(&trial).await;
                    assert_eq!(put_back.runs.has(&told), is_latest, "seed {seed}, step {step}: {had:?}, {told:?}");
                    // What it says in its own run the original has not.
                    assert!(!node.runs.has(&put_back.runs.own()), "seed {seed}, step {step}");
                }
            }
        }
    }
}

/// Copies the directory as a death at each moment would leave it.
struct Camera {
    root: PathBuf,
    taken: Mutex<Vec<(Moment, PathBuf)>>,
}

impl Observer for Camera {
    fn at(&self, moment: Moment) -> io::Result<()> {
        let mut taken = self.taken.lock().unwrap();
        let picture = self.root.join(format!("picture-{}", taken.len()));
        copy_dir(&self.root.join("live"), &picture);
        taken.push((moment, picture));
        Ok(())
    }
}

#[tokio::test]
async fn a_start_may_be_cut_off_anywhere() {
    let root = scratch();
    let live = root.path().join("live");
    let mut node = Node::start(&live).await;
    node.write().await;
    let before = node.runs.own();
    drop(node);
    let camera = Arc::new(Camera { root: root.path().to_owned(), taken: Mutex::default() });
    let observer: Arc<dyn Observer> = Arc::clone(&camera) as _;
    let store = Store::open(&live, StoreOptions { observer: Some(observer), ..options() }).unwrap();
    let begun = store.begin_run().unwrap().own();
    drop(store);
    let taken = std::mem::take(&mut *camera.taken.lock().unwrap());
    assert!(taken.iter().any(|(moment, _)| *moment == Moment::Written), "{taken:?}");
    for (moment, picture) in taken {
        let again = Node::start(&picture).await;
        assert!(again.runs.has(&before), "{moment:?}: it is no copy");
        assert!(again.runs.own().run.number > before.run.number);
    }
    let again = Node::start(&live).await;
    assert!(again.runs.has(&before) && again.runs.has(&begun), "others may have heard of a run that did nothing else");
}

#[test]
fn what_is_known_of_others_and_of_a_copy_stays_known() {
    let root = scratch();
    let progress = |number, id, synced| RunProgress { run: Run { number, id: RunId([id; 16]) }, synced };
    let peers = [(NodeId(2), StoreId([2; 16]), progress(7, 1, 300)), (NodeId(3), StoreId([3; 16]), progress(1, 2, 0))];
    let store = open(root.path());
    store.begin_run().unwrap().note_peers(&peers, true).unwrap();
    drop(store);
    let store = open(root.path());
    let runs = store.begin_run().unwrap();
    assert_eq!((runs.peers().unwrap(), store.outdated().unwrap()), (peers.to_vec(), None));
    assert!(store.groups().unwrap().is_empty(), "none of it is a group's");
    runs.condemn("it is old");
    drop(store);
    assert!(runs.note_peers(&peers, true).is_err(), "it does not keep the directory open");
    assert_eq!(open(root.path()).outdated().unwrap().as_deref(), Some("it is old"));
}
