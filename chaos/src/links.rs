//! Network links between nodes, with delays, limits and partitions in each direction.
//!
//! Owns: what lies between every two nodes of a cluster, and what it does to the bytes that pass.
//! Must not know: what the bytes mean, or which node is to be troubled when.
//! Invariants: what a closed way holds back comes late and in order, or never, and is never changed; a connection begins
//! only while both its ways are open, as a handshake does; buffers are bounded, so a sender feels what stands in its way.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

/// Bytes that are taken from a sender at once.
const CHUNK: usize = 16 << 10;
/// Chunks that are on their way at most.
const QUEUE: usize = 64;
/// Ports that each node has for the ways from it; as `trouble.c` reckons.
const PORTS: u16 = 10;
/// Nodes that there are ways between, whether they are there from the beginning, come later, or never do.
pub(crate) const NODES: u16 = PORTS - 1;

/// Which connections between nodes pass through a proxy.
#[derive(Debug, Clone, Copy)]
pub struct Topology {
    /// The peer port of node 1. The other nodes' ports follow it, and then a block of proxy ports for each node.
    pub peers: u16,
    /// The highest node number.
    pub nodes: u16,
    /// Connections from and to the nodes up to this number are proxied. The others are direct.
    pub proxied: u16,
}

impl Topology {
    /// Proxies all connections of up to nine nodes.
    #[must_use]
    pub const fn full(peers: u16) -> Self {
        Self { peers, nodes: NODES, proxied: NODES }
    }
}

/// How the way from one node to another is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Way {
    /// Nothing passes.
    pub closed: bool,
    /// How long everything takes.
    pub delay: Duration,
    /// How much longer some of it takes, at most: so what goes by one connection may overtake what goes by another.
    pub jitter: Duration,
    /// How much passes in a second; 0 for no bound.
    pub bytes_per_second: u32,
    /// Connections that began before this number went up are forgotten on the way: neither end hears of it.
    forgotten: u32,
    /// Those that began before this one went up break, with all that is on its way.
    broken: u32,
}

impl Way {
    /// One on which everything takes so long, and some of it longer, by `jitter` at most.
    #[must_use]
    pub fn taking(delay: Duration, jitter: Duration) -> Self {
        Self { delay, jitter, ..Self::default() }
    }
}

type Ways = Arc<BTreeMap<(u16, u16), watch::Sender<Way>>>;

/// The ways between the nodes of a cluster that was started with [`crate::testbed::Testbed`].
#[derive(Debug)]
pub struct Links {
    ways: Ways,
    /// How a way is that is well.
    calm: Way,
    /// Its own, so that nothing else a test does holds up what passes between nodes; none in a simulation.
    runtime: Option<Runtime>,
}

impl Links {
    /// Opens all ways; `peers` is the port at which the first node hears others.
    ///
    /// # Panics
    /// When a port is taken.
    #[must_use]
    pub fn between(peers: u16) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.expect("a runtime starts");
        let mut links = Self::on(&runtime, Topology::full(peers), Way::default());
        links.runtime = Some(runtime);
        links
    }

    /// The same on a runtime that is there, with ways that are `calm` as long as they are well.
    ///
    /// # Panics
    /// When a port is taken.
    #[must_use]
    pub fn on(runtime: &Runtime, Topology { peers, nodes, proxied }: Topology, calm: Way) -> Self {
        let pairs = (1..=nodes).flat_map(|from| (1..=nodes).map(move |to| (from, to)));
        let pairs = pairs.filter(|&(from, to)| from != to && from.min(to) <= proxied);
        let ways: Ways = Arc::new(pairs.map(|pair| (pair, watch::Sender::new(calm))).collect());
        for (from, to) in ways.keys().copied() {
            let port = peers + (nodes + 1) * from + to - 1;
            let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port)));
            let listener = listener.expect("a cluster's ports are its own");
            runtime.spawn(accept(listener, (Ipv4Addr::LOCALHOST, peers + to - 1).into(), (from, to), ways.clone()));
        }
        Self { ways, calm, runtime: None }
    }

    /// Changes the way from one node to another, and no other.
    pub fn change(&self, from: u16, to: u16, change: impl Fn(&mut Way)) {
        if let Some(way) = self.ways.get(&(from, to)) {
            way.send_modify(change);
        }
    }

    /// Forgets all connections between two nodes, as a firewall does that was restarted: both ends have them still, and
    /// hear nothing more. New ones are as good as ever.
    pub fn forget(&self, one: u16, other: u16) {
        for (from, to) in [(one, other), (other, one)] {
            self.change(from, to, |way| way.forgotten += 1);
        }
    }

    /// Breaks all connections between two nodes: both ends hear of it, and not what of theirs had arrived.
    pub fn sever(&self, one: u16, other: u16) {
        for (from, to) in [(one, other), (other, one)] {
            self.change(from, to, |way| way.broken += 1);
        }
    }

    /// All ways are as they were in the beginning.
    pub fn mend(&self) {
        for way in self.ways.values() {
            way.send_modify(|way| *way = Way { forgotten: way.forgotten, broken: way.broken, ..self.calm });
        }
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

async fn accept(listener: TcpListener, to: SocketAddr, (near_node, far_node): (u16, u16), ways: Ways) {
    loop {
        let Ok((near, _)) = listener.accept().await else {
            sleep(Duration::from_millis(10)).await;
            continue;
        };
        let there = ways[&(near_node, far_node)].subscribe();
        let back = ways[&(far_node, near_node)].subscribe();
        tokio::spawn(join(near, to, there, back));
    }
}

/// Joins a connection with one to where it was meant to go, until either end's end has reached the other.
async fn join(near: TcpStream, to: SocketAddr, mut there: watch::Receiver<Way>, mut back: watch::Receiver<Way>) {
    // Whoever changes one of the two while the other is waited for is looked at again.
    while there.borrow().closed || back.borrow().closed {
        pass(&mut there, |way| !way.closed).await;
        pass(&mut back, |way| !way.closed).await;
    }
    // Both ends may use it as soon as there is the other half, and from then on what happens to the ways happens to it.
    let (mut news, born) = (there.clone(), there.borrow().broken);
    let forgotten = [&there, &back].map(|way| way.borrow().forgotten);
    let Ok(far) = TcpStream::connect(to).await else { return };
    let _delayed_at_most = (near.set_nodelay(true), far.set_nodelay(true));
    let ((from_near, to_near), (from_far, to_far)) = (near.into_split(), far.into_split());
    tokio::select! {
        () = carry(from_near, to_far, there, forgotten[0]) => {}
        () = carry(from_far, to_near, back, forgotten[1]) => {}
        () = pass(&mut news, |way| way.broken != born) => {}
    }
}

/// Waits until a way is as wanted; for ever, if all of it is gone.
async fn pass(way: &mut watch::Receiver<Way>, wanted: impl Fn(&Way) -> bool) {
    if way.wait_for(wanted).await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Carries bytes one way, on which connections were forgotten `born` times before this one began; returns when their end has
/// arrived.
async fn carry(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut way: watch::Receiver<Way>, born: u32) {
    let (queue, mut under_way) = mpsc::channel::<(Instant, Vec<u8>)>(QUEUE);
    let departures = way.clone();
    let take = async move {
        let mut chunk = vec![0; CHUNK];
        loop {
            // A connection that broke has ended.
            let count = from.read(&mut chunk).await.unwrap_or(0);
            let bytes = chunk[..count].to_vec();
            let Way { delay, jitter, .. } = *departures.borrow();
            let due = Instant::now() + delay + jitter.mul_f64(rand::random());
            if queue.send((due, bytes)).await.is_err() || count == 0 {
                break;
            }
        }
        std::future::pending::<()>().await;
    };
    let give = async move {
        while let Some((due, bytes)) = under_way.recv().await {
            sleep_until(due).await;
            pass(&mut way, |way| !way.closed && way.forgotten == born).await;
            if bytes.is_empty() {
                return;
            }
            // A chunk is no longer than that.
            let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
            if to.write_all(&bytes).await.is_err() {
                // That end is gone, which the other hears by the way back.
                break;
            }
            let rate = way.borrow().bytes_per_second;
            if rate > 0 {
                sleep(Duration::from_secs_f64(f64::from(length) / f64::from(rate))).await;
            }
        }
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = take => {}
        () = give => {}
    }
}
