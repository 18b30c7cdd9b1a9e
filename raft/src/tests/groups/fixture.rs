//! Fixture: hosts of one group over real sockets and real storage.
//!
//! Owns: starting and stopping them, calls to whichever leads, and what they hold.
//! Must not know: what is tested.

use crate::clock::HybridClock;
use crate::group::host::{Host, HostParts};
use crate::group::jobs::kinds::Kinds;
use crate::group::outbox::{CrossShard, NotArrived};
use crate::group::registry::Registry;
use crate::group::timing::Timing;
use crate::search::SearchOptions;
use crate::store::{OpenError, Store, StoreOptions};
use crate::transport::{LinkHandler, Links, Method, Parts, Peer, PeerServer, Peers, Runs, TransportConfig};
use crate::types::GroupId;
use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use messenger_proto::command::{Command, CreateThread, IndexMembership, Op, Retention, SendMessage};
use messenger_proto::ids::{ClientSeq, ClusterId, CommandId, DeviceId, NodeId, ShardId, ThreadId, UserId};
use messenger_proto::member_snapshot::MemberSnapshot;
use messenger_proto::model::{ContentType, ThreadKind};
use messenger_proto::query::{Answer, HistoryQuery, HistoryRange, Query, SeqBound};
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

pub const SHARD: ShardId = ShardId(0);
pub const WITHIN: Duration = Duration::from_mins(1);
pub const THREAD: ThreadId = ThreadId([7; 16]);

/// Every change of membership arrives at once: these tests have one shard.
pub struct Nowhere;

impl CrossShard for Nowhere {
    fn shard_of(&self, _user: &UserId) -> Option<ShardId> {
        None
    }

    fn shard_of_thread(&self, _: ThreadId) -> Option<ShardId> {
        Some(ShardId(0))
    }

    fn deliver(&self, _change: IndexMembership) -> BoxFuture<'_, Result<Option<MemberSnapshot>, NotArrived>> {
        async { Ok(None) }.boxed()
    }

    fn tell(&self, _: UserId, _: MemberSnapshot, _: Vec<ThreadId>) -> BoxFuture<'_, Result<(), NotArrived>> {
        async { Ok(()) }.boxed()
    }
}

struct BundlesOnly(Host);

impl LinkHandler for BundlesOnly {
    async fn handle(&self, _: NodeId, _: Method, _: GroupId, _: Bytes) -> Result<Bytes, String> {
        Err("nothing is called here".into())
    }
    async fn commands(
        &self,
        group: GroupId,
        bundle: Bytes,
        deadline: Instant,
        parts: &mut Parts,
    ) -> Result<(), String> {
        self.0.bundle(group, bundle, deadline, parts).await
    }
    fn subscribe(
        &self,
        _: NodeId,
        _: ShardId,
        _: mpsc::Receiver<messenger_proto::rpc::InterestChange>,
    ) -> Result<BoxStream<'static, messenger_proto::rpc::StreamItem>, String> {
        Err("nothing is streamed here".into())
    }
}

/// What a node has to do with beside its peers.
pub struct World {
    pub cross: Arc<dyn CrossShard>,
    pub clock: HybridClock,
    pub storage: StoreOptions,
    pub jobs: Kinds,
}

impl Default for World {
    fn default() -> Self {
        Self {
            cross: Arc::new(Nowhere),
            clock: HybridClock::system(),
            storage: StoreOptions::default(),
            jobs: Kinds::new(Handle::current()),
        }
    }
}

pub struct Node {
    pub host: Host,
    pub store: Store,
    pub registry: Registry,
    pub links: Links,
    stop: CancellationToken,
}

impl Node {
    pub async fn start(id: u64, directory: &Path, addresses: &[SocketAddr], timing: Timing) -> Self {
        Self::start_with(id, directory, addresses, timing, World::default()).await
    }

    pub async fn start_with(id: u64, directory: &Path, addresses: &[SocketAddr], timing: Timing, world: World) -> Self {
        let World { cross, clock, storage, jobs } = world;
        let cluster = ClusterId([9; 16]);
        let store = open_when_released(&directory.join(id.to_string()), storage).await;
        let known = store.identity().unwrap();
        let identity = known.unwrap_or_else(|| store.create_identity(cluster, NodeId(id)).unwrap());
        let peers: Peers = (1..)
            .zip(addresses)
            .map(|(node, address)| {
                (
                    NodeId(node),
                    Peer {
                        addr: address.to_string(),
                        store: None,
                        run: None,
                        on_demand: false,
                        is_in_other_zone: false,
                    },
                )
            })
            .collect();
        let (_, peers) = watch::channel(Arc::new(peers));
        let config = TransportConfig::default();
        let runs = Runs::new(Arc::new(store.begin_run().unwrap())).unwrap();
        let links = Links::start(identity, clock.clone(), peers.clone(), runs.clone(), config.clone());
        let registry = Registry::new(store.clone());
        let host = Host::new(HostParts {
            node: NodeId(id),
            store: store.clone(),
            clock: clock.clone(),
            links: links.clone(),
            registry: registry.clone(),
            timing,
            admission_bytes: 1 << 24,
            disk_reserve_bytes: 0.into(),
            tail_bytes: 1 << 20,
            search: SearchOptions { directory: directory.join(format!("{id}/search")), memory_bytes: 32 << 20 },
            cross,
            jobs,
            runtime: Handle::current(),
            storage_threads: Handle::current(),
            erase_every: Duration::from_mins(10).into(),
        })
        .unwrap();
        let (groups, calls) = (Arc::new(registry.clone()), Arc::new(BundlesOnly(host.clone())));
        let server = PeerServer::new(identity, clock, peers, groups, calls, runs, config);
        let listener = TcpListener::bind(addresses[id as usize - 1]).await.unwrap();
        let stop = CancellationToken::new();
        messenger_erased::spawn(server.serve(listener, stop.clone()));
        host.start_shard(SHARD).await.unwrap();
        let members: Vec<_> = (1..).zip(addresses).map(|(node, address)| (NodeId(node), address.to_string())).collect();
        host.initialize(GroupId::of_shard(SHARD), &members).await.unwrap();
        Self { host, store, registry, links, stop }
    }

    /// It goes on, but neither hears from others nor reaches them.
    pub fn cut_off(&self) {
        self.stop.cancel();
        self.links.shutdown();
    }

    pub async fn stop(self) {
        self.cut_off();
        self.host.stop().await;
    }
}

/// The tasks of a stopped node can hold its store for a moment longer.
async fn open_when_released(path: &Path, options: StoreOptions) -> Store {
    let deadline = Instant::now() + WITHIN;
    loop {
        match Store::open(path, options.clone()) {
            Err(OpenError::Locked(_)) if Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            opened => return opened.unwrap(),
        }
    }
}

/// Three addresses that stay free while nobody listens there: they lie below what the kernel hands to other sockets.
pub async fn addresses() -> Vec<SocketAddr> {
    const FIRST: u16 = 20_000;
    const PORTS: u16 = 12_000;
    static NEXT: OnceLock<AtomicU16> = OnceLock::new();
    // Groups of one process take turns; another process begins elsewhere.
    let next = NEXT.get_or_init(|| AtomicU16::new((std::process::id() * 97 % u32::from(PORTS)) as u16));
    let mut free = Vec::new();
    while free.len() < 3 {
        let port = FIRST + next.fetch_add(1, Ordering::Relaxed) % PORTS;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        if TcpListener::bind(address).await.is_ok() {
            free.push(address);
        }
    }
    free
}

/// Timing with which a stall of one second neither expires a lease nor starts an election.
pub fn stall_tolerant() -> Timing {
    Timing { election_min: Duration::from_millis(1_500), election_max: Duration::from_secs(2), ..Timing::default() }
}

pub fn user(name: &str) -> UserId {
    UserId::new(name).unwrap()
}

pub fn create() -> Command {
    let op = Op::CreateThread(CreateThread {
        thread: THREAD,
        kind: ThreadKind::OneToOne,
        creator: user("a"),
        others: vec![user("b")],
        title: None,
        description: None,
        access: None,
        requests: Vec::new(),
        encryption: messenger_proto::model::Encryption::E2e,
        channel: None,
        metadata: None,
        name_permit: None,
        membership: None,
        managed: None,
    });
    Command { id: CommandId([1; 16]), retention: Retention::Minted, body_hash: 1, nonce: 0, bearer: None, op }
}

pub fn send(number: u64) -> Command {
    let op = Op::SendMessage(SendMessage {
        thread: THREAD,
        sender: user("a"),
        device: DeviceId::new("d").unwrap(),
        client_seq: ClientSeq(number),
        ciphertext: number.to_be_bytes().to_vec().into(),
        content_type: ContentType::Text,
        attachments: vec![],
        reply_to: None,
        ttl_s: None,
        envelopes: None,
        assets: Vec::new(),
        lacks_asset: false,
        notify: None,
        readable: false,
        invokes: None,
        extras: None,
    });
    let mut id = [2; 16];
    id[..8].copy_from_slice(&number.to_be_bytes());
    Command { id: CommandId(id), retention: Retention::Minted, body_hash: number, nonce: 0, bearer: None, op }
}

/// Asks whichever replica leads, until one answers.
pub async fn call(nodes: &[&Node], call: ShardCall) -> ShardOutcome {
    let request = ShardRequest { shard: SHARD, known_shards: 0, deadline_ms: 5_000, call, witness: None };
    let asking = async {
        loop {
            for node in nodes {
                match node.host.call(GroupId::of_shard(SHARD), &request).await {
                    Ok(ShardOutcome::Redirect(_)) | Err(_) => {}
                    Ok(outcome) => return outcome,
                }
            }
            // Polling without a pause would take the processor from the election that this waits for.
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    timeout(WITHIN, asking).await.expect("a leader answers")
}

pub async fn store_messages(nodes: &[&Node], numbers: std::ops::Range<u64>) {
    for number in numbers {
        let outcome = call(nodes, ShardCall::Command(send(number))).await;
        assert!(matches!(outcome, ShardOutcome::Reply(_)), "{outcome:?}");
    }
}

/// Asks for the newest messages.
pub fn history(limit: u32) -> ShardCall {
    ShardCall::Query(Query::History(HistoryQuery {
        thread: THREAD,
        viewer: user("b"),
        device: DeviceId::new("d").unwrap(),
        range: HistoryRange::NewestBefore(SeqBound { seq: messenger_proto::ids::Seq(0) }),
        limit,
    }))
}

pub async fn newest(nodes: &[&Node], limit: u32) -> Vec<Vec<u8>> {
    match call(nodes, history(limit)).await {
        ShardOutcome::Answer(Answer::Messages(page)) => {
            page.messages.into_iter().map(|message| message.ciphertext.unwrap().to_vec()).collect()
        }
        other => panic!("{other:?}"),
    }
}

/// Waits until every replica has applied the same entry, and checks that they hold the same rows.
pub async fn agree(nodes: &[&Node]) {
    let deadline = Instant::now() + WITHIN;
    loop {
        let states: Vec<_> = nodes
            .iter()
            .map(|node| {
                let replica = node.host.shard(SHARD).unwrap();
                let view = replica.reader().view();
                (view.applied().unwrap(), view.full_hash().unwrap(), replica.metrics().last_log_index)
            })
            .collect();
        let (applied, hash, last) = &states[0];
        let level = states.iter().all(|state| state.0 == *applied && state.2 == *last);
        if level && applied.as_ref().map(|at| at.index) == *last {
            assert!(states.iter().all(|state| state.1 == *hash), "replicas differ at {applied:?}");
            return;
        }
        assert!(Instant::now() < deadline, "replicas do not level: {states:?}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}
