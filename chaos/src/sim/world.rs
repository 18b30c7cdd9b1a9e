//! Scheduler of a simulation: the order in which nodes and clients run.
//!
//! Owns: the order in which all that runs gets its time, leaving out turns in which nothing would happen, and carrying out what
//! is ordered in between.
//! Must not know: what runs, or why something is ordered.
//! Invariants: everybody has lived through a turn before anybody begins the next; what one says in a turn is heard in the next
//! at the earliest by nodes that ran before, and in the same by those after it.

use super::machine::Page;
use super::node::Node;
use super::part::Part;
use super::{guest, launch};
use messenger_tests::cluster::{Endpoints, Size, operators};
use messenger_tool::cli::dev::Layout;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::task::LocalSet;

/// How long a turn lasts at least: what clocks of tasks can tell apart.
pub const TURN: Duration = Duration::from_millis(1);

/// Where clients reach the first node. No other process sees these ports.
pub const BASE_PORT: u16 = 7_401;

const READABLE: &str = "the machine's page can be read and written";

/// What is to happen to a node.
#[derive(Debug, Clone, Copy)]
pub enum Order {
    /// It starts.
    Start,
    /// The node is new, and joins through the initial nodes.
    Join,
    /// The node is about to be removed.
    Leave,
    /// The node shuts down gracefully, and starts again with support for all versions.
    Upgrade,
    /// It is gone, with what it had not synced.
    Crash,
    /// It stands still, or goes on.
    Stand(bool),
    /// Syncs take so long; `None` for as long as they should.
    Sync(Option<Duration>),
    /// Its clock is wrong by so many nanoseconds, and by so many more each second.
    Wall(i64, i64),
}

/// Orders that wait for the end of a turn; cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Orders(Arc<Mutex<Vec<(u16, Order)>>>);

impl Orders {
    /// Orders something for a node.
    pub fn give(&self, node: u16, order: Order) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push((node, order));
    }

    fn take(&self) -> Vec<(u16, Order)> {
        std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// All that there is.
pub struct World {
    /// What the machine goes by.
    pub page: Arc<Page>,
    /// Clients, and the ways between nodes.
    pub around: Part,
    /// The nodes, by their numbers.
    pub nodes: BTreeMap<u16, Node>,
    /// What is to happen to them.
    pub orders: Orders,
    /// Records of what disks are sure of.
    pub synced: PathBuf,
    /// How long ago it began.
    pub now: Duration,
    /// How long a turn lasts.
    pub turn: Duration,
    /// By how much the clocks of nodes go wrong each second, in nanoseconds, and since when; and by how much they were then.
    pub drifts: BTreeMap<u16, (i64, i64, Duration)>,
    endpoints: Arc<Endpoints>,
}

impl World {
    /// A new cluster in a directory that [`super::launch`] has prepared; its nodes start in the first turn.
    ///
    /// # Panics
    /// When the directory can't be written to.
    #[must_use]
    pub fn new(home: &Path, size: Size, turn: Duration) -> (Self, Arc<Endpoints>) {
        let page = Arc::new(Page::open(&home.join(launch::PAGE)).expect("the machine has a page"));
        let data = home.join("data");
        operators::introduce(&data);
        let layout = Layout::prepare(&data, size.nodes, size.shards, BASE_PORT, false);
        let layout = layout.expect("the directory is writable");
        let endpoints = Arc::new(Endpoints::new(size, BASE_PORT, &data));
        let orders = Orders::default();
        endpoints.nodes().for_each(|node| orders.give(node, Order::Start));
        let world = Self {
            around: Part::new(0, &page),
            page,
            nodes: endpoints.nodes().map(|node| (node, Node::new(layout.config_path(node.into())))).collect(),
            orders,
            synced: home.join(launch::SYNCED),
            now: Duration::ZERO,
            turn,
            drifts: BTreeMap::new(),
            endpoints: Arc::clone(&endpoints),
        };
        (world, endpoints)
    }

    /// Lives until something has come to its end.
    ///
    /// # Panics
    /// When that panics, or a node ends that was not told to.
    pub fn live<T: 'static>(&mut self, until: impl Future<Output = T> + 'static) -> T {
        let scene = LocalSet::new();
        let mut until = scene.spawn_local(until);
        self.around.rouse();
        while !until.is_finished() {
            self.turn(&scene);
        }
        let ended = scene.block_on(self.around.runtime(), &mut until);
        ended.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
    }

    fn turn(&mut self, scene: &LocalSet) {
        self.now += self.turn * self.idle_turns();
        let end = self.now + self.turn;
        if self.around.wakes() < end {
            self.around.live(self.now, end, Some(scene));
        }
        for (node, order) in self.orders.take() {
            self.carry_out(node, order);
        }
        self.nodes_turn(end);
        self.now = end;
    }

    /// What Valgrind counts, which knows it by its name ([`super::cost`]).
    #[inline(never)]
    fn nodes_turn(&mut self, end: Duration) {
        for (number, node) in &mut self.nodes {
            let sync = node.sync;
            let Some(part) = node.part_mut().filter(|part| part.wakes() < end) else { continue };
            if let Some((ahead, drift, since)) = self.drifts.get(number) {
                let drifted = self.now.saturating_sub(*since).as_millis() as i64 * drift / 1_000;
                self.page.set_wall(*number, ahead + drifted).expect(READABLE);
            }
            messenger_raft::blocking::work_here(sync);
            part.live(self.now, end, None);
            if let Some(why) = node.ended() {
                if node.is_upgrading {
                    self.orders.give(*number, Order::Start);
                }
                if std::mem::take(&mut node.is_upgrading) || node.is_leaving && why.contains("removed") {
                    node.crash(&self.synced).expect("a node's files can be changed");
                    continue;
                }
                self.page.turn(0, end, end).expect(READABLE);
                panic!("node {number} has ended: {why}");
            }
        }
    }

    /// In how many turns from now on nothing would happen.
    fn idle_turns(&self) -> u32 {
        let nodes = self.nodes.values().filter_map(Node::part);
        let first = nodes.chain([&self.around]).map(Part::wakes).min().unwrap_or_default();
        let turns = first.saturating_sub(self.now).as_nanos() / self.turn.as_nanos();
        u32::try_from(turns).expect("somebody always has something to do soon")
    }

    fn carry_out(&mut self, number: u16, order: Order) {
        if matches!(order, Order::Join) {
            self.nodes.insert(number, guest::node(&self.endpoints, number));
        }
        let Some(node) = self.nodes.get_mut(&number) else { return };
        self.page.turn(number, self.now, self.now).expect(READABLE);
        match order {
            Order::Upgrade => node.stop_for_upgrade(),
            Order::Leave => node.is_leaving = true,
            Order::Start | Order::Join => {
                messenger_raft::blocking::work_here(node.sync);
                node.start(number, &self.page);
            }
            Order::Crash => {
                let lost = node.crash(&self.synced).expect("a node's files can be changed");
                println!("{:13}node {number} has lost {lost}", "");
            }
            Order::Stand(still) => node.still = still,
            Order::Sync(Some(time)) => node.sync = time,
            Order::Sync(None) => node.heal(),
            Order::Wall(ahead, drift) => {
                self.drifts.insert(number, (ahead, drift, self.now));
            }
        }
    }
}
