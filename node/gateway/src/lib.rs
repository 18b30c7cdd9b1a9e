//! ① The REST gateway: where a client's request enters the cluster.
//!
//! Owns: the routes of `/v1` and what each of them takes, asks the router, and answers; the JSON of the contract.
//! Must not know: where a shard lives, how it is replicated, or what sockets are open.
//! Invariants: a 2xx is given only for a shard's own answer; every limit is checked before the work it bounds; every
//! request ends by its deadline.

#![forbid(unsafe_code)]

pub mod middleware;
pub mod openapi;
pub mod parse;
pub mod routes;
pub mod routing;
pub mod server;

#[cfg(test)]
mod tests;

pub use messenger_admission::budgets::Budget;
pub use middleware::edge::HEADERS_MAX;
pub use middleware::held::TakeLimits;
pub use middleware::in_flight::InFlightLimits;
pub use middleware::limited::peer_of;
pub use middleware::programs::{ACTS_FOR, ACTS_IN};
pub use parse::extract::bearer_of;
pub use routes::cluster::health::check_not_demoted;
pub use routes::pages::Pages;

pub use messenger_service::threads::AsksConsent;

use messenger_admission::rates::Rates;
use messenger_base::api::error::ApiError;
use messenger_base::auth::Clock;
use messenger_base::auth::Identity;
use messenger_base::config::{McpConfig, ThreadsConfig};
use messenger_base::readiness::Phase;
use messenger_base::rpc::transport::NodeTransport;
use messenger_erased::Opaque;
use messenger_identity::accounts::Accounts;
use messenger_identity::accounts::flows::AccountContext;
use messenger_integrations::interactions::Interactions;
use messenger_outbound::push::Pusher;
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::ephemeral::Ephemeral;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::Millis;
use messenger_proto::meta::ClusterState;
use messenger_proto::secret_rotation::TicketKeys;
use messenger_proto::thread_id::ClusterSecret;
use messenger_router::Router;
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::actor::Actor;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::moderation::audit::Audit;
use messenger_storage::media::Media;
use middleware::compress::Compressor;
use middleware::cors::Origins;
use middleware::in_flight::InFlight;
use middleware::metrics::GatewayMetrics;
use routes::events::EventSource;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Tells every node something that is told once.
pub type Tell = Arc<dyn Fn(&Ephemeral) + Send + Sync>;

/// What the gateway is made of.
pub struct GatewayParts {
    /// The way to the shards.
    pub router: Router,
    /// Whose credentials are believed.
    pub bearers: Bearers,
    /// The cluster's record; its secret makes thread ids and seals cursors.
    pub cluster: watch::Receiver<Arc<ClusterState>>,
    /// Which devices were deleted.
    pub revocations: Revocations,
    /// What time it is.
    pub clock: Clock,
    /// Whether requests are taken.
    pub phase: watch::Receiver<Phase>,
    /// Tells every node something that is told once; never waits.
    pub tell: Tell,
    /// How long a request may take, from its body's arrival.
    pub deadline: Duration,
    /// How much may be in flight.
    pub in_flight: InFlightLimits,
    /// Whose pages may use the API.
    pub origins: Origins,
    /// How much clients may ask.
    pub rates: Rates,
    /// Where writes are recorded.
    pub audit: Audit,
    /// People who sign in here, if the cluster has accounts.
    pub accounts: Option<Accounts>,
    /// Whether what a stranger brings somebody into is a request.
    pub asks_consent: AsksConsent,
    /// The kinds of thread that may be created.
    pub allowed_threads: ThreadsConfig,
    /// The web client.
    pub pages: Pages,
    /// The bytes of files, if the cluster keeps any.
    pub media: Option<Media>,
    /// How devices are woken.
    pub pusher: Pusher,
    /// Reviews readable text before it is stored.
    pub send_hook: SendHook,
    /// Sends signed requests to webhooks and hooks.
    pub webhook_sender: WebhookSender,
}

/// How long a request may take unless the operator says otherwise.
pub const DEADLINE: Duration = Duration::from_secs(5);

struct Inner {
    parts: GatewayParts,
    in_flight: InFlight,
    rejected: middleware::shed::Rejected,
    metrics: GatewayMetrics,
    compressor: Compressor,
    events: OnceLock<Box<dyn EventSource>>,
    peers: OnceLock<NodeTransport>,
    interactions: Interactions,
    mcp: arc_swap::ArcSwap<McpConfig>,
}

/// The gateway's shared state; a cheap handle to clone.
#[derive(Clone)]
pub struct GatewayState(Opaque<Inner>);

impl GatewayState {
    /// Puts the parts together; after the metrics recorder is installed.
    #[must_use]
    pub fn new(parts: GatewayParts) -> Self {
        let (in_flight, metrics) = (InFlight::new(parts.in_flight), GatewayMetrics::new());
        parts.media.iter().for_each(Media::count);
        let (sender, hook) = (parts.webhook_sender.clone(), parts.send_hook.clone());
        let interactions = Interactions::new(parts.router.clone(), sender, hook, Arc::clone(&parts.clock));
        Self(Opaque::new(Inner {
            rejected: middleware::shed::Rejected::default(),
            parts,
            in_flight,
            metrics,
            compressor: Compressor::new(),
            events: OnceLock::new(),
            peers: OnceLock::new(),
            interactions,
            mcp: arc_swap::ArcSwap::default(),
        }))
    }

    /// The way to the shards.
    #[must_use]
    pub fn router(&self) -> &Router {
        &self.0.parts.router
    }

    fn tell(&self, item: &Ephemeral) {
        (self.0.parts.tell)(item);
    }

    /// Authenticates tokens and API keys.
    #[must_use]
    pub fn bearers(&self) -> &Bearers {
        &self.0.parts.bearers
    }

    /// Which devices were deleted.
    #[must_use]
    pub fn revocations(&self) -> &Revocations {
        &self.0.parts.revocations
    }

    /// Who acts, until when a request that begins now must have ended.
    fn actor<'a>(&'a self, identity: &'a Identity) -> Actor<'a> {
        Actor { identity, router: self.router(), revocations: Some(self.revocations()), deadline: self.deadline() }
    }

    /// What the use cases of accounts go by.
    fn accounts(&self) -> Result<AccountContext<'_>, ApiError> {
        let detail = "Built-in accounts are disabled on this cluster. Tokens come from an external issuer.";
        let accounts = self.0.parts.accounts.as_ref().ok_or_else(|| ApiError::new(ErrorCode::NotFound, detail))?;
        let (router, revocations) = (self.router(), self.revocations());
        Ok(AccountContext { accounts, router, revocations, deadline: self.deadline() })
    }

    /// The bytes of files.
    fn media(&self) -> Result<&Media, ApiError> {
        let detail = "File storage is not configured on this cluster.";
        self.0.parts.media.as_ref().ok_or_else(|| ApiError::new(ErrorCode::NotFound, detail))
    }

    /// Sets the source of `GET /v1/events`. Only the first call has an effect.
    pub fn serve_events(&self, source: impl EventSource + 'static) {
        self.0.events.get_or_init(|| Box::new(source));
    }

    fn events(&self) -> Result<&dyn EventSource, ApiError> {
        let detail = "The node does not serve events yet. Retry, or use another node.";
        self.0.events.get().map(|source| &**source).ok_or_else(|| ApiError::new(ErrorCode::Unavailable, detail))
    }

    /// Sets the transport to the other nodes, whose audit logs admins search. Only the first call has an effect.
    pub fn connect(&self, transport: NodeTransport) {
        self.0.peers.get_or_init(|| transport);
    }

    /// The transport, and the record that lists the nodes.
    fn peers(&self) -> Result<(&NodeTransport, Arc<ClusterState>), ApiError> {
        let detail = "The node is not connected to the cluster yet. Retry, or use another node.";
        let transport = self.0.peers.get().ok_or_else(|| ApiError::new(ErrorCode::Unavailable, detail))?;
        Ok((transport, Arc::clone(&self.0.parts.cluster.borrow())))
    }

    /// Applies the `[mcp]` settings to the requests that follow.
    pub fn configure_mcp(&self, config: &McpConfig) {
        self.0.mcp.store(Arc::new(config.clone()));
    }

    fn mcp(&self) -> Arc<McpConfig> {
        self.0.mcp.load_full()
    }

    fn pages(&self) -> &Pages {
        &self.0.parts.pages
    }

    /// The kinds of thread that may be created.
    #[must_use]
    pub fn allowed_threads(&self) -> ThreadsConfig {
        self.0.parts.allowed_threads
    }

    /// The seconds before a shorter maximum age of messages takes effect, or `None` if it does so immediately.
    pub(crate) fn retention_delay_s(&self) -> Option<u32> {
        self.0.parts.allowed_threads.retention_delay_s()
    }

    fn has_accounts(&self) -> bool {
        self.0.parts.accounts.is_some()
    }

    fn asks_consent(&self) -> AsksConsent {
        self.0.parts.asks_consent
    }

    /// What time it is.
    #[must_use]
    pub fn now(&self) -> Millis {
        (self.0.parts.clock)()
    }

    /// When a request that begins now must have ended.
    #[must_use]
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.0.parts.deadline
    }

    fn body_time(&self) -> Duration {
        self.0.parts.in_flight.body_time
    }

    /// Whether requests are taken.
    #[must_use]
    pub fn phase(&self) -> Phase {
        *self.0.parts.phase.borrow()
    }

    /// How devices are woken.
    /// Sends signed requests to webhooks and hooks.
    #[must_use]
    pub fn webhook_sender(&self) -> &WebhookSender {
        &self.0.parts.webhook_sender
    }

    fn pusher(&self) -> &Pusher {
        &self.0.parts.pusher
    }

    /// The use cases of clicks, forms and private messages.
    #[must_use]
    pub fn interactions(&self) -> &Interactions {
        &self.0.interactions
    }

    /// The hook that reviews readable text before it is stored.
    #[must_use]
    pub fn send_hook(&self) -> &SendHook {
        &self.0.parts.send_hook
    }

    /// The cluster's secret.
    ///
    /// # Errors
    /// [`ErrorCode::Unavailable`] before the cluster's record has reached this node.
    pub fn secret(&self) -> Result<ClusterSecret, ApiError> {
        let cluster = self.0.parts.cluster.borrow();
        let secret = <[u8; 32]>::try_from(&cluster.secret[..]);
        secret.map(ClusterSecret).map_err(|_| {
            ApiError::new(
                ErrorCode::Unavailable,
                "The node has not joined its cluster yet. Retry, or use another node.",
            )
        })
    }

    /// The keys of tickets, which unlike [`Self::secret`] change with a rotation.
    ///
    /// # Errors
    /// As [`Self::secret`].
    pub fn ticket_keys(&self) -> Result<TicketKeys, ApiError> {
        Ok(messenger_identity::accounts::ticket_keys(self.router(), self.now())?)
    }

    /// Takes on as much as this from now on.
    pub fn resize(&self, in_flight: InFlightLimits) {
        self.0.in_flight.resize(in_flight);
    }

    fn in_flight(&self) -> &InFlight {
        &self.0.in_flight
    }

    fn rejected(&self) -> &middleware::shed::Rejected {
        &self.0.rejected
    }

    fn rates(&self) -> &Rates {
        &self.0.parts.rates
    }

    fn origins(&self) -> &Origins {
        &self.0.parts.origins
    }

    fn compressor(&self) -> &Compressor {
        &self.0.compressor
    }

    fn metrics(&self) -> &GatewayMetrics {
        &self.0.metrics
    }
}

/// The REST routes, and the ones given, behind the edge.
pub fn router_with(state: GatewayState, more: axum::Router<GatewayState>) -> axum::Router {
    let router = routes::add(&state, more).with_state(state);
    middleware::deprecation::announce(router, middleware::deprecation::DEPRECATIONS)
}

/// The REST routes behind the edge.
pub fn router(state: GatewayState) -> axum::Router {
    router_with(state, axum::Router::new())
}
