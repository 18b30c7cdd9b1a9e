//! Fixture: the APIs of a node with empty caches, in front of a cluster in memory.

use super::operator::IdleHost;
use axum::Extension;
use axum::extract::Request;
use axum::routing::{MethodRouter, any};
use messenger_admission::rates::Rates;
use messenger_base::auth::{Authenticator, Clock};
use messenger_base::config::{
    AccountsConfig, LimitsConfig, MailConfig, MediaConfig, ProxiesConfig, RateLimitsConfig, Registration, ThreadsConfig,
};
use messenger_base::readiness::Phase;
use messenger_base::rpc::gossip::Gossip;
use messenger_base::rpc::subscribers::Subscribers;
use messenger_erased::BoxFuture;
use messenger_fixtures::faults::{Transport, uptime};
use messenger_fixtures::{cluster_state, keys};
use messenger_gateway::middleware::cors::Origins;
use messenger_gateway::{AsksConsent, DEADLINE, GatewayParts, GatewayState, InFlightLimits, Pages};
use messenger_identity::accounts::{Accounts, Providers};
use messenger_integrations::interactions::{AppNotice, Handler, Interaction, InvokedCommand, Outcome, bot_unavailable};
use messenger_integrations::slack_apps::App;
use messenger_outbound::mail::{Mailer, Post};
use messenger_outbound::push::{Pusher, Services};
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, NodeId, Term, ThreadId};
use messenger_proto::meta::ClusterState;
use messenger_proto::rpc::NodeCall;
use messenger_realtime::{NodeCaller, Realtime, RealtimeParts, Streams, Tuning};
use messenger_router::Router;
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::moderation::audit::Audit;
use messenger_storage::media::Media;
use std::future::ready;
use std::sync::{Arc, LazyLock, OnceLock, Weak};
use tokio::sync::watch;
use tokio::time::Instant;
use tower::ServiceExt;

/// These are slow to create, so all requests share them.
static SENDERS: LazyLock<(Pusher, WebhookSender, Mailer)> = LazyLock::new(|| {
    let mailer = Mailer::new(Post::read(&MailConfig::put_into("mails".into(), "chat@localhost")).ok());
    (Pusher::new(Services::configured(None).unwrap()), WebhookSender::default(), mailer)
});

pub(super) struct Node {
    pub(super) transport: Transport,
    pub(super) record: watch::Receiver<Arc<ClusterState>>,
    pub(super) clock: Clock,
    pub(super) rates: Rates,
    pub(super) accounts: Accounts,
    pub(super) media: Media,
    pub(super) gateway: GatewayState,
    bot: Arc<Bot>,
}

impl Node {
    /// Needs a runtime.
    pub(super) fn new(transport: &Transport) -> Self {
        let record = watch::channel(Arc::new(cluster_state())).1;
        let (router, timed) = (Router::new(transport.clone(), record.clone()), transport.clone());
        let clock: Clock = Arc::new(move || timed.cluster().now);
        let rates = Rates::new(&RateLimitsConfig::never_met(), &ProxiesConfig::default(), Arc::clone(&clock));
        let authenticator = Arc::new(Authenticator::new(keys().1, Arc::clone(&clock)));
        let (pusher, webhook_sender, mailer) = SENDERS.clone();
        let config = AccountsConfig { registration: Registration::Open, ..AccountsConfig::default() };
        let accounts = Accounts::new(config, record.clone(), Arc::clone(&clock), mailer, Providers::default());
        let files = Arc::clone(&transport.cluster().files);
        let media = Media::unsandboxed(files, MediaConfig::kept_in(String::new()));
        media.use_record(Arc::new(OnceLock::from(record.clone())));
        let gateway = GatewayState::new(GatewayParts {
            tell: Arc::new(|_| {}),
            revocations: Revocations::new(router.clone()).with_uptime(uptime),
            bearers: Bearers::new(authenticator, rates.clone(), router.clone(), Arc::clone(&clock)),
            accounts: Some(accounts.clone()),
            router,
            cluster: record.clone(),
            rates: rates.clone(),
            clock: Arc::clone(&clock),
            phase: watch::channel(Phase::Ready).1,
            deadline: DEADLINE,
            in_flight: InFlightLimits::of(&LimitsConfig::default()),
            origins: Origins::default(),
            audit: Audit::default(),
            asks_consent: AsksConsent(false),
            allowed_threads: ThreadsConfig::default(),
            pages: Pages::default(),
            send_hook: SendHook::new(None, webhook_sender.clone(), Arc::clone(&clock)),
            media: Some(media.clone()),
            webhook_sender,
            pusher,
        });
        Self { transport: transport.clone(), record, clock, rates, accounts, media, gateway, bot: Arc::default() }
    }

    fn realtime(&self) -> Realtime {
        Realtime::start(RealtimeParts {
            router: self.gateway.router().clone(),
            bearers: self.gateway.bearers().clone(),
            revocations: self.gateway.revocations().clone(),
            clock: Arc::clone(&self.clock),
            node: NodeId(1),
            origins: Origins::default(),
            rates: self.rates.clone(),
            send_hook: self.gateway.send_hook().clone(),
            audit: Audit::default(),
            caller: Arc::new(NoPeers),
            leads: Arc::new(|_| Some(Term(1))),
            gossip: Gossip::new(NodeId(1)),
            streams: Streams { subscribers: Subscribers::default(), is_served: Arc::new(|_| true) },
            last_seen_file: None,
            sockets_max: 1,
            tuning: Tuning::default(),
        })
    }

    pub(super) fn socket_routes(&self) -> axum::Router {
        self.behind_edge(self.realtime().routes())
    }

    /// The routes of the API that serves a path.
    pub(super) fn routes(&self, host: &IdleHost, path: &str) -> axum::Router {
        let gateway = &self.gateway;
        match path {
            "/v1/graphql" => self.behind_edge(messenger_graphql::routes(gateway.clone(), self.realtime())),
            "/mcp" => self.behind_edge(messenger_mcp::routes()),
            _ if path.starts_with("/slack/") => {
                self.behind_edge(messenger_slack::routes(gateway, self.realtime(), "http://localhost"))
            }
            _ if path.starts_with("/admin/") => host.routes(self),
            _ => {
                let bot: Weak<Bot> = Arc::downgrade(&self.bot);
                gateway.interactions().set_handler(bot);
                messenger_gateway::router(gateway.clone())
            }
        }
    }

    /// The gateway's edge comes only with all REST routes, which are slow to build. It calls no shard, so all nodes share that of
    /// the first one, and a request carries its own node's routes through it.
    fn behind_edge(&self, routes: axum::Router<GatewayState>) -> axum::Router {
        static EDGE: OnceLock<axum::Router> = OnceLock::new();
        let edge = EDGE.get_or_init(|| {
            let forward: MethodRouter<GatewayState> =
                any(|Extension(own): Extension<axum::Router>, request: Request| own.oneshot(request));
            let paths = ["/v1/graphql", "/v1/realtime", "/mcp", "/slack/{*rest}"].into_iter();
            let forwarded = paths.fold(axum::Router::new(), |router, path| router.route(path, forward.clone()));
            messenger_gateway::router_with(self.gateway.clone(), forwarded)
        });
        let own: axum::Router = routes.with_state(self.gateway.clone());
        axum::Router::new().fallback_service(edge.clone()).layer(Extension(own))
    }

    /// The token of the interaction that a REST request has delivered.
    pub(super) fn grant(&self) -> Option<String> {
        self.bot.0.get().cloned()
    }
}

struct NoPeers;

impl NodeCaller for NoPeers {
    fn call(&self, _: NodeId, _: NodeCall, _: Instant) -> BoxFuture<'_, bool> {
        Box::pin(ready(true))
    }
}

/// A bot that acknowledges a click and keeps its token.
#[derive(Default)]
struct Bot(OnceLock<String>);

impl Handler for Bot {
    fn invoke<'a>(&'a self, _: &'a InvokedCommand, _: Instant) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(ready(Err(bot_unavailable())))
    }

    fn notify<'a>(&'a self, _: &'a AppNotice<'a>, _: Instant) -> BoxFuture<'a, Result<(), Refusal>> {
        Box::pin(ready(Err(bot_unavailable())))
    }

    fn create_root<'a>(&'a self, _: &'a App, _: ThreadId) -> BoxFuture<'a, Result<MessageId, Refusal>> {
        Box::pin(ready(Err(bot_unavailable())))
    }

    fn deliver<'a>(&'a self, click: &'a Interaction, _: Instant) -> BoxFuture<'a, Option<Result<Outcome, Refusal>>> {
        self.0.get_or_init(|| click.token.clone());
        Box::pin(ready(Some(Ok(Outcome::Accepted))))
    }
}
