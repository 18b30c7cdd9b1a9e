//! Fixture: an in-memory cluster of nodes with real sockets and the real state machine.

use super::device::Device;
use super::peers::{Caller, Peers};
use crate::{Realtime, RealtimeParts, Tuning};
use futures_util::StreamExt;
use messenger_admission::rates::Rates;
use messenger_base::auth::{Authenticator, Clock, Grant, Scopes, SigningKey};
use messenger_base::config::{LimitsConfig, ProxiesConfig, RateLimitsConfig};
use messenger_base::readiness::Phase;
use messenger_base::rpc::gossip::Gossip;
use messenger_fixtures::{MemoryShard, SHARDS, cluster_state, deliver, keys, plain, shard_of};
use messenger_gateway::Pages;
use messenger_gateway::middleware::cors::Origins;
use messenger_gateway::server::{ServeLimits, serve};
use messenger_gateway::{Budget, GatewayParts, GatewayState, InFlightLimits, router_with};
use messenger_outbound::push::{Pusher, Services};
use messenger_proto::command::{Command, CommandResult, CreateThread, Op, ReplyBody, Retention, SendMessage};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::event::Event;
use messenger_proto::ids::{ClientSeq, DeviceId, Millis, NodeId, ShardId, Term, ThreadId, UserId};
use messenger_proto::meta::{ClusterState, NodeInfo};
use messenger_proto::model::{ContentType, Message, Thread, ThreadKind};
use messenger_proto::query::{Answer, MessageQuery, Query, QueryResult, RecipientsQuery};
use messenger_proto::rpc::{
    InForce, InterestChange, Reset, RunOutcome, SessionCall, ShardCall, ShardOutcome, ShardRequest, StreamItem,
};
use messenger_proto::slot::Slot;
use messenger_proto::split::{Extent, ExtentAnswer, SlotTable, Split};
use messenger_proto::user_state::WakeQuery;
use messenger_router::{CallError, Router, ShardStream, ShardTransport};
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::moderation::audit::Audit;
use messenger_service::threads::AsksConsent;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_stream::wrappers::ReceiverStream;

/// Items a subscriber may be behind.
const STREAM: usize = 65_536;

#[derive(Default)]
struct Shard {
    memory: MemoryShard,
    subscribers: Vec<Subscriber>,
}

struct Subscriber {
    threads: BTreeSet<ThreadId>,
    users: BTreeSet<UserId>,
    items: mpsc::Sender<StreamItem>,
    shard: ShardId,
    /// Tells it from the others.
    id: u64,
}

impl Subscriber {
    fn wants(&self, event: &Event, slots: &SlotTable) -> bool {
        let thread = |id: ThreadId| self.threads.contains(&id) && slots.shard_of(Slot::of_thread(id)) == self.shard;
        let user = |id: &UserId| self.users.contains(id) && slots.shard_of(Slot::of_user(id)) == self.shard;
        match event {
            Event::Thread(event) => thread(event.thread),
            Event::User(event) => user(&event.user),
            Event::Device(event) => user(&event.user),
            Event::Suspension(event) => user(&event.user),
            Event::PrekeysLow(event) => user(&event.user),
            Event::ReplyThread(changed) => thread(changed.state.thread),
            Event::Changed(event) => user(&event.user),
            Event::Imported(_) => false,
            Event::ChannelRead(read) => thread(read.thread),
            Event::MemberDevices(event) => thread(event.thread),
            Event::Asset(kept) => user(&kept.asset.owner),
            Event::Profile(event) => event.thread.map_or_else(|| user(&event.user), thread),
        }
    }
}

/// What all nodes share.
pub(super) struct Shared {
    shards: Vec<Mutex<Shard>>,
    last_stamp: AtomicU64,
    next_id: AtomicU64,
    /// Nodes lead all shards in turn, from the first one in term 1.
    term: AtomicU64,
    /// Users whose connections nobody hears of.
    pub(super) forgotten: Mutex<BTreeSet<UserId>>,
    pub(super) nodes: OnceLock<Vec<Realtime>>,
    pub(super) peers: Arc<Peers>,
    /// Whether queries for what was missed are answered.
    storage: watch::Sender<bool>,
    /// Whether messages are taken.
    pub(super) taking: watch::Sender<bool>,
    /// A shard that does not answer queries for what was missed.
    stuck: watch::Sender<Option<ShardId>>,
    /// Whether streams carry anything.
    deaf: AtomicBool,
    /// Whether shards reject sends as overloaded.
    pub(super) rejects_sends: AtomicBool,
    /// Questions for what was missed.
    pub(super) resumes: AtomicU64,
    /// The number of queries of all kinds.
    pub(super) queries: AtomicU64,
    /// Whether the commands that list a new device are applied.
    pub(super) listing: watch::Sender<bool>,
    /// Whether the commands that change a resume id are applied.
    pub(super) sets_resume_ids: watch::Sender<bool>,
    acknowledgements: AtomicU64,
    /// How many commands came together.
    runs: Mutex<Vec<usize>>,
    /// A committed split. The child shares its parent's rows, and has its own stream.
    split: OnceLock<Split>,
    /// The threads that were read from storage.
    pub(super) resumed: Mutex<Vec<ThreadId>>,
}

pub(super) fn now() -> u64 {
    u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()).unwrap()
}

impl Shared {
    fn apply(&self, shard: ShardId, command: Command) -> CommandResult {
        if matches!(command.op, Op::Acknowledge(_)) {
            self.acknowledgements.fetch_add(1, Ordering::SeqCst);
        }
        let mut shard = self.shard(shard);
        let stamp = now().max(self.last_stamp.load(Ordering::SeqCst));
        self.last_stamp.store(stamp, Ordering::SeqCst);
        let (result, events) = shard.memory.apply(Millis(stamp), command);
        if !self.deaf.load(Ordering::SeqCst) {
            let splits = Vec::from_iter(self.split.get().copied());
            let slots = SlotTable::new(SHARDS as usize + splits.len(), &splits).unwrap();
            for event in events {
                for subscriber in shard.subscribers.iter().filter(|subscriber| subscriber.wants(&event, &slots)) {
                    subscriber.items.try_send(StreamItem::Event(event.clone().into())).unwrap();
                }
            }
        }
        result
    }

    fn shard(&self, shard: ShardId) -> MutexGuard<'_, Shard> {
        let shard = self.split.get().filter(|split| split.child == shard).map_or(shard, |split| split.parent);
        self.shards[shard.0 as usize].lock().unwrap()
    }

    /// The response of a parent shard to a request that does not reach its rows.
    fn after_split(&self, request: &ShardRequest) -> Option<ShardOutcome> {
        let split = *self.split.get().filter(|split| split.parent == request.shard)?;
        let extent = Extent { from: 0, to: split.at, pending: None, committed: Some(split), settled: 0 };
        let is_within = match &request.call {
            ShardCall::Query(Query::Extent(_)) => {
                return Some(ShardOutcome::Answer(Answer::Extent(ExtentAnswer { extent: Some(extent) })));
            }
            ShardCall::Query(query) => query.is_within(&extent),
            ShardCall::Command(command) => command.op.is_within(&extent),
            _ => !extent.is_newer_than(request.known_shards),
        };
        (!is_within).then(|| ShardOutcome::Refused(Refusal::wrong_shard()))
    }

    async fn carry_out(&self, request: ShardRequest) -> ShardOutcome {
        let is_send = |command: &Command| matches!(command.op, Op::SendMessage(_));
        if matches!(&request.call, ShardCall::Command(command) if is_send(command))
            || matches!(&request.call, ShardCall::Run(run) if run.commands.iter().any(is_send))
        {
            self.taking.subscribe().wait_for(|taking| *taking).await.unwrap();
            if self.rejects_sends.load(Ordering::SeqCst) {
                return ShardOutcome::Refused(Refusal::new(ErrorCode::Overloaded, "injected"));
            }
        }
        if matches!(&request.call, ShardCall::Command(command) if matches!(command.op, Op::ListDevice(_))) {
            self.listing.subscribe().wait_for(|listing| *listing).await.unwrap();
        }
        let sets_id = |command: &Command| matches!(command.op, Op::SetResumeId(_));
        if matches!(&request.call, ShardCall::Command(command) if sets_id(command))
            || matches!(&request.call, ShardCall::Run(run) if run.commands.iter().any(sets_id))
        {
            self.sets_resume_ids.subscribe().wait_for(|sets| *sets).await.unwrap();
        }
        if let Some(outcome) = self.after_split(&request) {
            return outcome;
        }
        match request.call {
            ShardCall::Command(command) => match self.apply(request.shard, command) {
                Ok(reply) => {
                    let outbox = self.shard(request.shard).memory.outbox();
                    deliver(request.shard, outbox, |shard, command| self.apply(shard, command));
                    ShardOutcome::Reply(reply)
                }
                Err(refusal) => ShardOutcome::Refused(refusal),
            },
            ShardCall::Run(run) => {
                self.runs.lock().unwrap().push(run.commands.len());
                let outcomes = run.commands.into_iter().map(|command| self.apply(request.shard, command).into());
                ShardOutcome::Run(RunOutcome { outcomes: outcomes.collect() })
            }
            ShardCall::Query(query) => {
                self.queries.fetch_add(1, Ordering::SeqCst);
                if let Query::Resume(resume) | Query::Wake(WakeQuery { resume, .. }) = &query {
                    self.resumed.lock().unwrap().extend(resume.threads.iter().map(|from| from.thread));
                    self.resumes.fetch_add(1, Ordering::SeqCst);
                    self.storage.subscribe().wait_for(|open| *open).await.unwrap();
                    self.stuck.subscribe().wait_for(|stuck| *stuck != Some(request.shard)).await.unwrap();
                }
                match self.shard(request.shard).memory.query(&query) {
                    Ok(answer) => ShardOutcome::Answer(answer),
                    Err(refusal) => ShardOutcome::Refused(refusal),
                }
            }
            ShardCall::Stream(_) => unreachable!("no test streams a reply"),
            ShardCall::Presence(call) => {
                let (leader, term) = self.leader();
                ShardOutcome::Presence(leader.presence(request.shard, term, call))
            }
            ShardCall::Session(mut call) => {
                if let SessionCall::Lease(update) = &mut call {
                    update.opened.retain(|session| !self.forgotten.lock().unwrap().contains(&session.user));
                }
                let (leader, term) = self.leader();
                ShardOutcome::Session(leader.session(request.shard, term, &call))
            }
        }
    }

    /// The node that leads all shards, and its term.
    fn leader(&self) -> (&Realtime, Term) {
        let (nodes, term) = (self.nodes.get().unwrap(), self.term.load(Ordering::SeqCst));
        (&nodes[(term as usize - 1) % nodes.len()], Term(term))
    }

    fn change_interest(&self, shard: ShardId, id: u64, change: InterestChange) {
        let mut shard = self.shard(shard);
        let Some(subscriber) = shard.subscribers.iter_mut().find(|subscriber| subscriber.id == id) else { return };
        subscriber.threads.extend(change.add_threads);
        subscriber.users.extend(change.add_users);
        subscriber.threads.retain(|thread| !change.remove_threads.contains(thread));
        subscriber.users.retain(|user| !change.remove_users.contains(user));
        let _ = subscriber.items.try_send(StreamItem::InForce(InForce { version: change.version }));
    }
}

struct Transport {
    shared: Arc<Shared>,
    node: NodeId,
}

#[async_trait::async_trait]
impl ShardTransport for Transport {
    fn local(&self) -> NodeId {
        self.node
    }

    async fn call(
        &self,
        _node: NodeId,
        requests: Vec<ShardRequest>,
        _deadline: Instant,
    ) -> Vec<Result<ShardOutcome, CallError>> {
        let mut outcomes = Vec::new();
        for request in requests {
            outcomes.push(Ok(self.shared.carry_out(request).await));
        }
        outcomes
    }

    async fn open(&self, node: NodeId, shard: ShardId) -> Result<ShardStream, CallError> {
        let (changes, wishes) = mpsc::channel(64);
        let mut wishes = self.shared.peers.subscribe(self.node, node, wishes)?;
        let (items, stream) = mpsc::channel(STREAM);
        let id = self.shared.next_id.fetch_add(1, Ordering::SeqCst);
        let subscriber = Subscriber { threads: BTreeSet::new(), users: BTreeSet::new(), items, shard, id };
        self.shared.shard(shard).subscribers.push(subscriber);
        let all = Arc::clone(&self.shared);
        tokio::spawn(async move {
            while let Some(change) = wishes.recv().await {
                all.change_interest(shard, id, change);
            }
            all.shard(shard).subscribers.retain(|subscriber| subscriber.id != id);
        });
        Ok((changes, ReceiverStream::new(stream).boxed()))
    }
}

/// The cluster under test; its nodes end with it.
pub(super) struct Cluster {
    pub(super) shared: Arc<Shared>,
    pub(super) addresses: Vec<SocketAddr>,
    pub(super) nodes: Vec<Realtime>,
    pub(super) phase: watch::Sender<Phase>,
    pub(super) routers: Vec<Router>,
    pub(super) record: watch::Sender<Arc<ClusterState>>,
    key: SigningKey,
}

/// A record of so many nodes.
fn cluster_of(count: u64) -> ClusterState {
    let mut state = cluster_state();
    let node = |id| NodeInfo { id: NodeId(id), ..state.nodes[0].clone() };
    state.nodes = (1..=count).map(node).collect();
    state
}

impl Shared {
    fn new() -> Self {
        Self {
            shards: (0..SHARDS).map(|_| Mutex::default()).collect(),
            last_stamp: AtomicU64::new(0),
            next_id: AtomicU64::new(0),
            term: AtomicU64::new(1),
            forgotten: Mutex::default(),
            nodes: OnceLock::new(),
            peers: Arc::default(),
            storage: watch::Sender::new(true),
            taking: watch::Sender::new(true),
            stuck: watch::Sender::new(None),
            deaf: AtomicBool::new(false),
            rejects_sends: AtomicBool::new(false),
            resumes: AtomicU64::new(0),
            queries: AtomicU64::new(0),
            listing: watch::Sender::new(true),
            sets_resume_ids: watch::Sender::new(true),
            acknowledgements: AtomicU64::new(0),
            runs: Mutex::default(),
            split: OnceLock::new(),
            resumed: Mutex::default(),
        }
    }
}

impl Cluster {
    pub(super) async fn start(count: u64) -> Self {
        Self::start_with(count, Tuning::default(), 10_000).await
    }

    pub(super) async fn start_with(count: u64, tuning: Tuning, sockets_max: usize) -> Self {
        Self::start_limited(count, tuning, sockets_max, &RateLimitsConfig::never_met()).await
    }

    pub(super) async fn start_limited(
        count: u64,
        tuning: Tuning,
        sockets_max: usize,
        limits: &RateLimitsConfig,
    ) -> Self {
        let shared = Arc::new(Shared::new());
        let clock: Clock = Arc::new(|| Millis(now()));
        let (phase, record) = (watch::Sender::new(Phase::Ready), watch::Sender::new(Arc::new(cluster_of(count))));
        let (mut addresses, mut nodes, mut routers) = (Vec::new(), Vec::new(), Vec::new());
        for node in (1..=count).map(NodeId) {
            let cluster = record.subscribe();
            let router = Router::new(Transport { shared: Arc::clone(&shared), node }, cluster.clone());
            let authenticator = Arc::new(Authenticator::new(keys().1, Arc::clone(&clock)));
            let rates = Rates::new(limits, &ProxiesConfig::default(), Arc::clone(&clock));
            let bearers = Bearers::new(authenticator, rates.clone(), router.clone(), Arc::clone(&clock));
            let revocations = Revocations::new(router.clone());
            let realtime = Realtime::start(RealtimeParts {
                send_hook: messenger_service::messages::send_hook::SendHook::default(),
                router: router.clone(),
                bearers: bearers.clone(),
                revocations: revocations.clone(),
                clock: Arc::clone(&clock),
                node,
                origins: Origins::new(&["https://chat.example".into()]),
                rates: rates.clone(),
                audit: Audit::default(),
                caller: Arc::new(Caller(Arc::clone(&shared))),
                leads: {
                    let shared = Arc::clone(&shared);
                    Arc::new(move |_| {
                        let term = shared.term.load(Ordering::SeqCst);
                        ((term - 1) % count == node.0 - 1).then_some(Term(term))
                    })
                },
                gossip: Gossip::new(node),
                last_seen_file: None,
                streams: shared.peers.streams(node),
                sockets_max,
                tuning,
            });
            let teller = realtime.clone();
            let gateway = GatewayState::new(GatewayParts {
                send_hook: messenger_service::messages::send_hook::SendHook::default(),
                tell: Arc::new(move |item| teller.tell(item)),
                router: router.clone(),
                bearers,
                revocations,
                cluster,
                clock: Arc::clone(&clock),
                phase: phase.subscribe(),
                deadline: Duration::from_secs(2),
                in_flight: InFlightLimits::of(&LimitsConfig::default()),
                origins: Origins::default(),
                rates,
                audit: Audit::default(),
                accounts: None,
                asks_consent: AsksConsent(false),
                allowed_threads: messenger_base::config::ThreadsConfig::default(),
                pages: Pages::default(),
                media: None,
                webhook_sender: messenger_outbound::webhooks::WebhookSender::default(),
                pusher: Pusher::new(Services::configured(None).unwrap()),
            });
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            addresses.push(listener.local_addr().unwrap());
            let app = router_with(gateway, realtime.routes());
            tokio::spawn(serve(listener, None, app, serving(), std::future::pending()));
            nodes.push(realtime);
            routers.push(router);
        }
        let _ = shared.nodes.set(nodes.clone());
        Self { shared, addresses, nodes, phase, routers, record, key: keys().0 }
    }

    pub(super) fn token(&self, user: &str, device: &str) -> String {
        self.token_with(user, device, Scopes::ALL, Duration::from_hours(1))
    }

    pub(super) fn token_with(&self, user: &str, device: &str, scopes: Scopes, lifetime: Duration) -> String {
        let grant =
            Grant { user: UserId::new(user).unwrap(), device: DeviceId::new(device).unwrap(), scopes, lifetime };
        self.key.mint(&grant, Millis(now())).unwrap()
    }

    /// Connects a device through a node and takes its frames up to `caught_up`.
    pub(super) async fn online(&self, node: usize, user: &str, device: &str) -> Device {
        let mut device = self.connect(node, user, device, "").await;
        device.caught_up().await;
        device
    }

    /// Connects a device and reads nothing but hello.
    pub(super) async fn connect(&self, node: usize, user: &str, device: &str, params: &str) -> Device {
        let mut device = Device::open(self.addresses[node - 1], &self.token(user, device), params).await.unwrap();
        let hello = device.next().await;
        assert_eq!((&hello["t"], &hello["user_id"]), (&"hello".into(), &user.into()));
        device
    }

    pub(super) async fn command(&self, thread_slot: Slot, op: Op) -> CommandResult {
        let command = Command { retention: Retention::Minted, ..plain(op) };
        self.routers[0].command(thread_slot, command, Instant::now() + Duration::from_secs(5)).await
    }

    /// A command as it is, which must succeed.
    pub(super) async fn command_as(&self, command: Command, slot: Slot) {
        self.routers[0].command(slot, command, Instant::now() + Duration::from_secs(5)).await.unwrap();
    }

    pub(super) async fn group(&self, creator: &str, others: &[&str]) -> Thread {
        let thread = ThreadId(rand::random());
        let op = Op::CreateThread(CreateThread {
            thread,
            kind: ThreadKind::Group,
            creator: UserId::new(creator).unwrap(),
            others: others.iter().map(|user| UserId::new(user).unwrap()).collect(),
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
        match self.command(Slot::of_thread(thread), op).await.unwrap().body {
            ReplyBody::Thread(reply) => reply.thread,
            other => panic!("{other:?}"),
        }
    }

    /// Stores a message as if it had come by REST.
    pub(super) async fn say(&self, thread: ThreadId, sender: &str, client_seq: u64, size: usize) -> Message {
        let op = Op::SendMessage(SendMessage {
            thread,
            sender: UserId::new(sender).unwrap(),
            device: DeviceId::new("rest").unwrap(),
            client_seq: ClientSeq(client_seq),
            ciphertext: vec![7; size].into(),
            content_type: ContentType::Text,
            attachments: Vec::new(),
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
        match self.command(Slot::of_thread(thread), op).await.unwrap().body {
            ReplyBody::Message(reply) => reply.message,
            other => panic!("{other:?}"),
        }
    }

    pub(super) async fn query(&self, slot: Slot, query: Query) -> QueryResult {
        self.routers[0].query(slot, query, Instant::now() + Duration::from_secs(5)).await
    }

    /// The message as its sender sees it: `(delivered, read)`.
    pub(super) async fn receipts(&self, message: &Message) -> (u32, u32) {
        let (viewer, device) = (message.sender.clone(), DeviceId::new("rest").unwrap());
        let query = Query::Message(MessageQuery { id: message.id, viewer, device });
        match self.query(Slot::of_message(message.id), query).await {
            Ok(Answer::Message(message)) => message.receipts.map(|counts| (counts.delivered, counts.read)).unwrap(),
            other => panic!("{other:?}"),
        }
    }

    pub(super) async fn recipients(&self, message: &Message) -> Vec<messenger_proto::model::Recipient> {
        let query = Query::Recipients(RecipientsQuery { id: message.id, viewer: message.sender.clone() });
        match self.query(Slot::of_message(message.id), query).await {
            Ok(Answer::Recipients(answer)) => answer.recipients,
            other => panic!("{other:?}"),
        }
    }

    /// Commits a split that moves `slot` and the slots above it to a new shard. The record does not show it.
    pub(super) fn commit_split(&self, slot: Slot) {
        let split = Split { number: 1, parent: shard_of(slot), child: ShardId(SHARDS), at: slot.get().into() };
        self.shared.split.set(split).unwrap();
    }

    /// Shows the split as in progress in the record, as if the meta group had failed after the commit.
    pub(super) fn announce_split(&self) {
        self.record.send_modify(|state| Arc::make_mut(state).splitting = self.shared.split.get().copied());
    }

    /// From now on, storage answers no question for what was missed, or does again.
    pub(super) fn storage(&self, open: bool) {
        self.shared.storage.send_replace(open);
    }

    /// From now on, this shard answers no question for what was missed, or all do again.
    pub(super) fn stuck(&self, shard: Option<ShardId>) {
        self.shared.stuck.send_replace(shard);
    }

    /// From now on, streams lose everything, or carry it again.
    pub(super) fn deaf(&self, deaf: bool) {
        self.shared.deaf.store(deaf, Ordering::SeqCst);
    }

    /// Ends every stream; subscribers open others.
    pub(super) fn cut_streams(&self) {
        for shard in &self.shared.shards {
            shard.lock().unwrap().subscribers.clear();
        }
    }

    /// Tells every subscriber that events were lost.
    pub(super) fn reset_streams(&self) {
        for shard in &self.shared.shards {
            for subscriber in &shard.lock().unwrap().subscribers {
                subscriber.items.try_send(StreamItem::Reset(Reset {})).unwrap();
            }
        }
    }

    /// From now on no registration of this user's connections arrives.
    pub(super) fn forget(&self, user: &str) {
        self.shared.forgotten.lock().unwrap().insert(UserId::new(user).unwrap());
    }

    /// The next node leads from now on, with nothing in its memory.
    pub(super) fn lead_elsewhere(&self) {
        self.shared.term.fetch_add(1, Ordering::SeqCst);
    }

    /// How many commands came together, each time that some did.
    pub(super) fn runs(&self) -> Vec<usize> {
        self.shared.runs.lock().unwrap().clone()
    }

    /// Commands of acknowledgements so far.
    pub(super) fn acknowledgements(&self) -> u64 {
        self.shared.acknowledgements.load(Ordering::SeqCst)
    }
}

fn serving() -> ServeLimits {
    ServeLimits::new(Budget::new("connections", 1_000))
}
