//! Realtime gateway: devices on sockets that follow their users' threads.
//!
//! Owns: sessions and their frames, the hub between shard streams and sessions, acknowledgements on their way back,
//! and the registry that keeps one connection per device.
//! Must not know: how shards are replicated or found (see the router), nor how tokens are checked (see [`messenger_base::auth`]).
//! Invariants: everything a device is told comes from a shard's stream or from its storage, in each thread's order; every
//! queue here is bounded, and what does not fit is read from storage again.

#![forbid(unsafe_code)]

pub mod ack;
mod dismissal;
mod dormancy;
pub mod encode;
mod endpoint;
pub mod ephemeral;
pub mod event;
pub mod hub;
pub mod mailbox;
pub mod presence;
pub mod registry;
pub mod session;
mod shard_checks;
mod signals;
mod socket;
mod ticks;
mod turns;

pub use self::endpoint::Endpoint;
pub use self::ephemeral::routing::Streams;
pub use self::registry::NodeCaller;
pub use self::signals::PRESENCE_LEASE;
pub use self::socket::{Channel, ChannelEvent, Close, FeedItem, FrameMeter, PresenceFeed, ThreadFeed, Tuning};

use self::ack::Acks;
use self::dormancy::Dormancy;
use self::ephemeral::{Relay, show::Show};
use self::hub::Hub;
use self::mailbox::CloseReason;
use self::presence::shown_users::ShownUsers;
use self::presence::silent::Silent;
use self::presence::{Leads, PresencePublisher};
use self::registry::Registrations;
use self::socket::UnavailableShards;
use axum::extract::Request;
use messenger_admission::budgets::Claimant;
use messenger_admission::overload::{Priority, Turn};
use messenger_admission::rates::Rates;
use messenger_base::auth::{Clock, Identity};
use messenger_base::rpc::gossip::Gossip;
use messenger_erased::Opaque;
use messenger_gateway::GatewayState;
use messenger_gateway::middleware::cors::Origins;
use messenger_gateway::routes::connect;
use messenger_proto::audit::{SendersAnswer, SendersQuery};
use messenger_proto::ephemeral::{Ephemeral, PresenceAnswer, PresenceCall};
use messenger_proto::ids::{DeviceId, Millis, NodeId, ShardId, Term, ThreadId, UserId};
use messenger_proto::rpc::{ForgetDevice, NoticeCall, RegisterConnection, SessionCall, SessionOutcome};
use messenger_proto::slot::Slot;
use messenger_router::Router;
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::{Lapses, Revocations};
use messenger_service::actor::Actor;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::moderation::audit::Audit;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::watch;
use tokio_util::task::TaskTracker;

/// What the realtime side is made of.
pub struct RealtimeParts {
    /// The way to the shards.
    pub router: Router,
    /// Whose credentials are believed; the gateway's.
    pub bearers: Bearers,
    /// Which devices were deleted.
    pub revocations: Revocations,
    /// What time it is, by the hybrid clock.
    pub clock: Clock,
    /// This node.
    pub node: NodeId,
    /// Whose pages may open connections, beside those of the host itself; the gateway's list.
    pub origins: Origins,
    /// How much clients may ask; the gateway's.
    pub rates: Rates,
    /// Reviews readable text before it is stored; shared with the gateway.
    pub send_hook: SendHook,
    /// Where writes are recorded; the gateway's.
    pub audit: Audit,
    /// The way to other nodes.
    pub caller: Arc<dyn NodeCaller>,
    /// Which shards the node leads.
    pub leads: Leads,
    /// The liveness and leaderships of all nodes.
    pub gossip: Gossip,
    /// The shard streams that the node serves.
    pub streams: Streams,
    /// The file that preserves last-seen times over a restart.
    pub last_seen_file: Option<std::path::PathBuf>,
    /// Connections at a time, at most.
    pub sockets_max: usize,
    /// Connections' patience.
    pub tuning: Tuning,
}

/// The realtime side of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct Realtime(Opaque<Inner>);

struct Inner {
    parts: RealtimeParts,
    hub: Hub,
    acks: Acks,
    dormancy: Dormancy,
    relay: Relay,
    publisher: PresencePublisher,
    shown_users: Arc<Mutex<ShownUsers>>,
    silent: Silent,
    unavailable: UnavailableShards,
    registrations: Registrations,
    budgets: socket::SocketBudgets,
    /// Why the node keeps no connections, if so.
    dismissal: watch::Sender<Option<CloseReason>>,
    tasks: TaskTracker,
    lapses: Lapses,
}

impl Realtime {
    /// Puts the parts together and starts what runs beside connections. Needs a runtime.
    #[must_use]
    pub fn start(parts: RealtimeParts) -> Self {
        let acks = Acks::start(parts.router.clone());
        let dormancy = Dormancy::start(parts.router.clone(), parts.rates.clone(), parts.tuning.idle);
        let registrations = Registrations::start(parts.router.clone(), parts.gossip.clone());
        let (relay, heard) =
            Relay::new(parts.router.clone(), Arc::clone(&parts.caller), parts.node, parts.streams.clone());
        let hub = Hub::new(parts.router.clone(), relay.clone());
        let publisher = PresencePublisher::start(&parts, relay.clone());
        let shown_users = Arc::default();
        messenger_erased::spawn(Show::new(hub.clone(), publisher.clone(), Arc::clone(&shown_users)).run(heard));
        messenger_erased::spawn(presence::watch::watch(
            parts.router.clone(),
            parts.gossip.clone(),
            Arc::downgrade(&shown_users),
        ));
        let budgets = socket::SocketBudgets::new(parts.sockets_max);
        let open = registrations.clone();
        parts.revocations.listen(move |user, device| open.doubt(user, device));
        Self(Opaque::new(Inner {
            parts,
            hub,
            acks,
            dormancy,
            relay,
            publisher,
            shown_users,
            silent: Silent::default(),
            unavailable: UnavailableShards::default(),
            registrations,
            budgets,
            dismissal: watch::Sender::new(None),
            tasks: TaskTracker::new(),
            lapses: Lapses::watch(),
        }))
    }

    /// `GET /v1/realtime`, to stand beside the REST routes behind the gateway's edge.
    pub fn routes(&self) -> axum::Router<GatewayState> {
        let node = self.clone();
        let handler = move |request: Request| {
            let node = node.clone();
            async move { socket::upgrade(node, request).await }
        };
        connect::route(handler)
    }

    /// Closes a connection that a newer one of its device replaced.
    pub fn close_replaced(&self, session: &RegisterConnection) {
        self.0.registrations.close_replaced(session);
    }

    /// Publishes an ephemeral item to the nodes that need it. Needs a runtime.
    pub fn tell(&self, item: &Ephemeral) {
        self.0.relay.tell(item);
    }

    /// Handles another node's call about notices. Needs a runtime.
    pub fn notices(&self, call: NoticeCall) {
        match call {
            NoticeCall::Deliver(batch) => self.0.relay.deliver(batch),
            NoticeCall::Forward(batch) => self.0.relay.forward(batch),
            NoticeCall::Replay(request) => self.0.relay.replay(request.subscriber),
            NoticeCall::Remember(known) => known.people.into_iter().for_each(|of| self.0.publisher.hear(of, false)),
        }
    }

    /// Handles a session call as the shard's leader in `term`. To be called within a runtime.
    #[must_use]
    pub fn session(&self, shard: ShardId, term: Term, call: &SessionCall) -> SessionOutcome {
        let (outcome, displaced) = self.0.publisher.session(shard, term, call);
        for displaced in displaced {
            messenger_erased::spawn(registry::tell(Arc::clone(&self.0.parts.caller), displaced));
        }
        outcome
    }

    /// Whether nodes may still be registering their connections with this node, which leads a shard in `term`.
    #[must_use]
    pub fn is_recovering(&self, shard: ShardId, term: Term) -> bool {
        self.0.publisher.is_recovering(shard, term)
    }

    /// The nodes that may have a connection of a user, whose shard this node leads.
    #[must_use]
    pub fn connected_nodes(&self, shard: ShardId, user: &UserId) -> Vec<NodeId> {
        self.0.publisher.connected_nodes(shard, user)
    }

    /// Says who is there, as a shard's leader in `term`.
    #[must_use]
    pub fn presence(&self, shard: ShardId, term: Term, call: PresenceCall) -> PresenceAnswer {
        self.0.publisher.answer(shard, term, call)
    }

    /// Whether a device has a connection, as far as this node knows; it does where it leads the user's shard.
    #[must_use]
    pub fn is_connected(&self, user: &UserId, device: &DeviceId) -> bool {
        self.0.publisher.is_connected(user, device)
    }

    /// Whether a user has a connection that is not away. Only the leader of the user's shard knows.
    #[must_use]
    pub fn is_active(&self, user: &UserId) -> bool {
        self.0.publisher.is_active(user)
    }

    /// Has this node ask again whether a device was deleted.
    pub fn forget_device(&self, device: &ForgetDevice) {
        self.revocations().forget(&device.user, &device.device);
    }

    /// Has this node ask again how a user's devices stand.
    pub fn forget_user(&self, user: &UserId) {
        self.revocations().forget_user(user);
    }

    /// Who sends the most through this node.
    #[must_use]
    pub fn senders(&self, query: &SendersQuery) -> SendersAnswer {
        SendersAnswer { senders: self.audit().senders(query, self.now()) }
    }

    /// Closes every connection whose token would not be believed any more, with 4401.
    pub fn disown(&self) {
        for mailbox in self.0.registrations.mailboxes() {
            if mailbox.proof().is_some_and(|proof| !self.bearers().believes(proof.signed_by)) {
                mailbox.close(CloseReason::Disowned);
            }
        }
    }

    /// Takes so many connections at a time from now on. Those that are open stay.
    pub fn resize(&self, sockets_max: usize) {
        self.0.budgets.resize(sockets_max);
    }

    /// Waits until the node admits one step of work for an open connection. Drop the turn before waiting for the client or for
    /// another turn. Cancel-safe.
    pub async fn turn(&self, priority: Priority, user: &UserId) -> Turn {
        Box::pin(turns::wait(self.rates(), priority, user)).await
    }

    /// How many connections are open.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.0.registrations.count()
    }

    /// The meter for the frames of a socket that another crate serves.
    #[must_use]
    pub fn frame_meter(&self, claimant: Claimant) -> FrameMeter {
        self.0.budgets.meter(claimant)
    }

    fn budgets(&self) -> &socket::SocketBudgets {
        &self.0.budgets
    }

    fn router(&self) -> &Router {
        &self.0.parts.router
    }

    /// Who acts, until then.
    fn actor<'a>(&'a self, identity: &'a Identity, deadline: tokio::time::Instant) -> Actor<'a> {
        Actor { identity, router: self.router(), revocations: Some(self.revocations()), deadline }
    }

    fn bearers(&self) -> &Bearers {
        &self.0.parts.bearers
    }

    fn revocations(&self) -> &Revocations {
        &self.0.parts.revocations
    }

    /// How often the node may have missed what others were told.
    fn lapses(&self) -> &Lapses {
        &self.0.lapses
    }

    fn id(&self) -> NodeId {
        self.0.parts.node
    }

    fn now(&self) -> Millis {
        (self.0.parts.clock)()
    }

    fn tuning(&self) -> &Tuning {
        &self.0.parts.tuning
    }

    /// Where writes are recorded.
    #[must_use]
    pub fn audit(&self) -> &Audit {
        &self.0.parts.audit
    }

    fn send_hook(&self) -> &SendHook {
        &self.0.parts.send_hook
    }

    fn rates(&self) -> &Rates {
        &self.0.parts.rates
    }

    fn origins(&self) -> &Origins {
        &self.0.parts.origins
    }

    fn hub(&self) -> &Hub {
        &self.0.hub
    }

    /// What goes on though the connection that asked for it may be gone.
    fn tasks(&self) -> &TaskTracker {
        &self.0.tasks
    }

    fn acks(&self) -> &Acks {
        &self.0.acks
    }

    fn dormancy(&self) -> &Dormancy {
        &self.0.dormancy
    }

    fn relay(&self) -> &Relay {
        &self.0.relay
    }

    fn shown_users(&self) -> MutexGuard<'_, ShownUsers> {
        // Each method leaves the shown users whole.
        self.0.shown_users.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn unavailable(&self) -> &UnavailableShards {
        &self.0.unavailable
    }

    fn silent(&self) -> &Silent {
        &self.0.silent
    }

    fn registrations(&self) -> &Registrations {
        &self.0.registrations
    }

    fn shard_of_thread(&self, thread: ThreadId) -> ShardId {
        self.router().shard_of(Slot::of_thread(thread))
    }

    fn shard_of_user(&self, user: &UserId) -> ShardId {
        self.router().shard_of(Slot::of_user(user))
    }
}

#[cfg(test)]
mod tests;
