//! Listeners for clients and operators.
//!
//! Owns: what is served where, and how serving ends.
//! Must not know: what a route does.

use super::BootError;
use super::listeners::admin_limits;
use super::node::Node;
use super::reload::{Believed, InForce, use_encryption_keys};
use super::secured::Secured;
use crate::control::cut_off::CutOffWatch;
use crate::control::node_stats::StatsSource;
use crate::control::sessions::{Caller, Others};
use crate::control::{free_addresses, gossip, ldap_schedule, rate_sharing};
use crate::jobs::ldap::LdapRunner;
use crate::migrations::accounts::AccountUpgrade;
use crate::migrations::names::NameUpgrade;
use axum::http::HeaderValue;
use messenger_admin::status::StatusSource;
use messenger_admin::{AdminAuth, AdminContext, AdminState, Comparison, READS};
use messenger_admission::rates::Rates;
use messenger_base::auth;
use messenger_base::auth::{Authenticator, KeySet, Operators};
use messenger_base::config::Config;
use messenger_base::metric_names;
use messenger_base::traces::Exporting;
use messenger_erased::{Opaque, spawn};
use messenger_gateway::middleware::cors::Origins;
use messenger_gateway::server::{Balancers, ServeLimits, Shedder, serve};
use messenger_gateway::{AsksConsent, DEADLINE, GatewayParts, GatewayState, InFlightLimits, Pages};
use messenger_identity::accounts::ldap::Directory;
use messenger_identity::accounts::{self, Accounts, Providers};
use messenger_raft::metric_names::SEND_PHASE_SECONDS;
use messenger_raft::{blocking, send_phase};
use messenger_realtime::{Realtime, RealtimeParts, Streams, Tuning};
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::messages::send_hook::{HookEndpoint, SendHook};
use messenger_service::moderation::audit::{Audit, AuditParts, service_level};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Notify, Semaphore};
use tokio::task::JoinHandle;
use tokio::time::interval;
use tokio_util::sync::CancellationToken;

/// Between two foldings of the metrics' samples.
const UPKEEP_EVERY: Duration = Duration::from_secs(5);
/// How long the last records of writes may take.
const LAST_RECORDS: Duration = Duration::from_secs(2);

/// What is being served.
pub struct Serving {
    realtime: Realtime,
    audit: Audit,
    in_force: InForce,
    traces: Option<Exporting>,
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

/// What those who serve have in common.
struct Shared {
    send_hook: SendHook,
    clock: auth::Clock,
    authenticator: Arc<Authenticator>,
    bearers: Bearers,
    revocations: Revocations,
    origins: Origins,
    rates: Rates,
    audit: Audit,
    accounts: Option<Accounts>,
}

/// Begins to serve; requests are answered 503 until the node is ready.
///
/// # Errors
/// [`BootError`] when the metrics can't be set up, the audit log can't be opened, or a provider's secret can't be read.
pub fn start(
    config: &Config,
    believed: Believed,
    node: &Node,
    secured: Secured,
    (client, admin): (TcpListener, TcpListener),
    pages: Pages,
) -> Result<Serving, BootError> {
    let metrics = record_metrics()?;
    let audit = open_audit(config, node)?;
    let traces = Exporting::start(&config.traces, config.cluster.id.clone(), node.host.node().0);
    let traces = traces.map_err(|error| BootError::Config(format!("traces.collector: {error}")))?;
    let shared = Shared::new(config, believed.keys, node, audit)?;
    node.send_parts.get_or_init(|| (shared.rates.clone(), shared.send_hook.clone()));
    let auth = auth(config, believed.operators, &shared.rates)?;
    node.sessions.count(StatsSource::new(metrics.clone(), shared.audit.clone(), Arc::clone(&shared.clock)));
    let realtime = shared.realtime(config, node);
    pages.name_servers(&config.web.servers);
    let stop = CancellationToken::new();
    let gateway = shared.gateway(config, node, &realtime, pages.clone(), &stop);
    let scrubber = super::scrub::start(config, node, Arc::clone(&shared.clock), &stop);
    let status = StatusSource::new(node.handler.clone(), node.transport.clone(), node.readiness.clone(), scrubber);
    let status = status.with_backups(super::backups::location(config, node));
    let context = Opaque::new(shared.context(node));
    let comparison = Comparison::new(context.clone());
    node.sessions.compare(Arc::clone(&comparison));
    spawn(stop.clone().run_until_cancelled_owned(comparison.follow()));
    if let Some(accounts) = shared.accounts.clone() {
        use_encryption_keys(&accounts, believed.encryption_keys);
        shared.follow_accounts(node, accounts, &realtime, &stop);
    }
    let retiring = accounts::retire_secrets(node.host.record(), node.meta.clone(), Arc::clone(&shared.clock));
    spawn(stop.clone().run_until_cancelled_owned(retiring));
    spawn(stop.clone().run_until_cancelled_owned(shared.name_upgrade(node).follow()));
    node.audit.get_or_init(|| shared.audit.clone());
    spawn(stop.clone().run_until_cancelled_owned(shared.ldap_schedule(node)));
    update_led_shards(node, &stop);
    watch_for_cuts(node, &realtime, &stop);
    spawn(stop.clone().run_until_cancelled_owned(shared.share_rates(node)));
    spawn(stop.clone().run_until_cancelled_owned(node.meta.clone().follow_relays()));
    spawn(stop.clone().run_until_cancelled_owned(gossip::follow(node.transport.clone())));
    spawn(stop.clone().run_until_cancelled_owned(webhook_totals(node)));
    let folded = metrics.clone();
    spawn(stop.clone().run_until_cancelled_owned(keep_up(move || folded.run_upkeep())));
    let operators =
        messenger_admin::routes(AdminState { status: Opaque::new(status), metrics, context, auth: auth.clone() });
    let clients = client_routes(config, &gateway, &realtime)?;
    let client_limits = ServeLimits {
        hsts: hsts(config),
        balancers: Balancers::of(&shared.rates),
        shedder: Shedder::of(&gateway),
        ..ServeLimits::new(node.limits.connections.clone())
    };
    let tasks = vec![
        spawn(serve(client, secured.client.clone(), clients, client_limits, stop.clone().cancelled_owned())),
        spawn(serve(admin, secured.admin.clone(), operators, admin_limits(), stop.clone().cancelled_owned())),
    ];
    let Shared { audit, rates, authenticator, origins, accounts, .. } = shared;
    let (limits, mailer, pusher) = (node.limits.clone(), node.mailer.clone(), node.pusher.clone());
    let in_force = InForce {
        limits,
        rates,
        authenticator,
        accounts,
        origins,
        pages,
        auth,
        secured,
        mailer,
        pusher,
        media: node.media.clone(),
        gateway,
        realtime: realtime.clone(),
        settings: Arc::clone(&node.settings),
    };
    Ok(Serving { realtime, audit, in_force, traces, stop, tasks })
}

fn watch_for_cuts(node: &Node, realtime: &Realtime, stop: &CancellationToken) {
    let watch = CutOffWatch {
        transport: node.transport.clone(),
        links: node.links.clone(),
        router: node.router.clone(),
        realtime: realtime.clone(),
        readiness: node.readiness.clone(),
    };
    spawn(stop.clone().run_until_cancelled_owned(watch.run()));
}

fn update_led_shards(node: &Node, stop: &CancellationToken) {
    let digests = crate::control::digest_window::follow(node.host.clone(), node.router.clone(), node.mailer.clone());
    spawn(stop.clone().run_until_cancelled_owned(digests));
}

/// The REST API, with the routes of the crates above the gateway.
fn client_routes(
    config: &Config,
    gateway: &messenger_gateway::GatewayState,
    realtime: &Realtime,
) -> Result<axum::Router, BootError> {
    gateway.serve_events(realtime.clone());
    gateway.configure_mcp(&config.mcp);
    let scheme = if config.tls.client.is_some() { "https" } else { "http" };
    let node_url = format!("{scheme}://{}", config.this_node()?.client_addr);
    let routes = realtime
        .routes()
        .merge(messenger_graphql::routes(gateway.clone(), realtime.clone()))
        .merge(messenger_mcp::routes())
        .merge(messenger_slack::routes(gateway, realtime.clone(), &node_url));
    Ok(messenger_gateway::router_with(gateway.clone(), routes))
}

/// Who may operate the node. That others can reach it and nobody may is most likely not what is wanted.
fn auth(config: &Config, operators: Option<Operators>, rates: &Rates) -> Result<AdminAuth, BootError> {
    let address = config.this_node()?.admin_addr;
    if operators.is_none() && !address.ip().is_some_and(|ip| ip.is_loopback()) {
        tracing::warn!(%address, "no operators are configured (auth.operators): the admin address accepts only local \
                                  requests");
    }
    Ok(AdminAuth::new(operators, rates.clone(), address))
}

/// The header that makes browsers require TLS (RFC 6797), if the client listener uses it.
fn hsts(config: &Config) -> Option<HeaderValue> {
    let seconds = config.tls.client.as_ref().map_or(0, |client| client.hsts_seconds);
    HeaderValue::try_from(format!("max-age={seconds}")).ok().filter(|_| seconds > 0)
}

/// Installs the recorder, before anybody takes handles of it. A process has one, whatever runs in it.
fn record_metrics() -> Result<PrometheusHandle, BootError> {
    static INSTALLED: OnceLock<PrometheusHandle> = OnceLock::new();
    if let Some(handle) = INSTALLED.get() {
        return Ok(handle.clone());
    }
    let installed = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Full(SEND_PHASE_SECONDS.to_owned()), &send_phase::BUCKETS)
        .and_then(PrometheusBuilder::install_recorder);
    let handle = installed.map_err(|error| BootError::Runtime(format!("metrics can't be recorded: {error}")))?;
    metric_names::describe();
    messenger_integrations::webhooks::register_metrics();
    messenger_integrations::takeover::register_metrics();
    messenger_outbound::mail::register_metrics();
    send_phase::register();
    messenger_raft::transport::traffic::register();
    service_level::register();
    Ok(INSTALLED.get_or_init(|| handle).clone())
}

fn webhook_totals(node: &Node) -> impl Future<Output = ()> + use<> {
    node.webhooks.serve_totals(node.router.clone(), node.transport.clone())
}

impl Shared {
    fn new(config: &Config, keys: KeySet, node: &Node, audit: Audit) -> Result<Self, BootError> {
        let clock = node.clock.clone();
        // Nobody's token has run out because this node's clock is wrong.
        let clock: auth::Clock = Arc::new(move || clock.agreed());
        let others = Others { transport: node.transport.clone(), router: node.router.clone() };
        let authenticator = Arc::new(Authenticator::new(keys, Arc::clone(&clock)));
        let rates = Rates::new(&config.rate_limits, &config.proxies, Arc::clone(&clock));
        rates.govern(node.limits.background.clone());
        let (believed, router) = (Arc::clone(&authenticator), node.router.clone());
        let providers = Providers::read(config.accounts.as_ref()).map_err(BootError::Config)?;
        let ldap = config.accounts.as_ref().and_then(|accounts| accounts.ldap.as_deref());
        ldap.map(Directory::check).transpose().map_err(BootError::Config)?;
        let accounts = config.accounts.clone().map(|config| {
            if let Some(warning) = config.lockout_warning() {
                tracing::warn!("{warning}");
            }
            Accounts::new(config, node.host.record(), Arc::clone(&clock), node.mailer.clone(), providers)
        });
        let hook = HookEndpoint::configured(config).map_err(BootError::Config)?;
        Ok(Self {
            send_hook: SendHook::new(hook, node.webhooks.sender().clone(), Arc::clone(&clock)),
            bearers: Bearers::new(believed, rates.clone(), router, Arc::clone(&clock)),
            authenticator,
            revocations: node
                .revocations
                .get_or_init(|| Revocations::new(node.router.clone()).with_peers(Arc::new(others)))
                .clone(),
            origins: Origins::new(&config.origins()),
            rates,
            accounts,
            clock,
            audit,
        })
    }

    fn realtime(&self, config: &Config, node: &Node) -> Realtime {
        let (hybrid, host, source) = (node.clock.clone(), node.host.clone(), node.host.clone());
        let realtime = Realtime::start(RealtimeParts {
            router: node.router.clone(),
            bearers: self.bearers.clone(),
            revocations: self.revocations.clone(),
            clock: Arc::new(move || hybrid.agreed()),
            node: node.host.node(),
            origins: self.origins.clone(),
            rates: self.rates.clone(),
            send_hook: self.send_hook.clone(),
            audit: self.audit.clone(),
            caller: Arc::new(Caller(node.transport.clone())),
            leads: Arc::new(move |shard| host.shard(shard)?.leading_term()),
            gossip: node.handler.gossip().clone(),
            streams: Streams {
                subscribers: node.handler.subscribers().clone(),
                is_served: Arc::new(move |shard| source.accepts_subscribers(shard)),
            },
            last_seen_file: Some(config.node.data_dir.join("last-seen")),
            sockets_max: config.limits.connections as usize,
            tuning: Tuning::default(),
        });
        node.sessions.connect(realtime.clone());
        realtime
    }

    fn gateway(
        &self,
        config: &Config,
        node: &Node,
        realtime: &Realtime,
        pages: Pages,
        stop: &CancellationToken,
    ) -> GatewayState {
        let teller = realtime.clone();
        let gateway = GatewayState::new(GatewayParts {
            tell: Arc::new(move |item| teller.tell(item)),
            router: node.router.clone(),
            bearers: self.bearers.clone(),
            revocations: self.revocations.clone(),
            cluster: node.host.record(),
            clock: Arc::clone(&self.clock),
            phase: node.readiness.subscribe(),
            deadline: DEADLINE,
            in_flight: InFlightLimits::of(&config.limits),
            origins: self.origins.clone(),
            rates: self.rates.clone(),
            send_hook: self.send_hook.clone(),
            audit: self.audit.clone(),
            accounts: self.accounts.clone(),
            allowed_threads: config.threads,
            asks_consent: AsksConsent(config.consent.asks()),
            pages,
            media: node.media.clone(),
            pusher: node.pusher.clone(),
            webhook_sender: node.webhooks.sender().clone(),
        });
        gateway.connect(node.transport.clone());
        let connections = gateway.interactions().connections().clone();
        connections.connect(node.transport.clone());
        spawn(stop.clone().run_until_cancelled_owned(connections.serve_as_standby()));
        gateway
    }

    fn share_rates(&self, node: &Node) -> impl Future<Output = ()> + use<> {
        node.sessions.limit(self.rates.clone());
        self.rates.allow_for(node.host.round_trip());
        rate_sharing::follow(self.rates.clone(), node.transport.clone(), node.host.record())
    }

    /// Enables the LDAP job on this node, and returns the loop that schedules it.
    fn ldap_schedule(&self, node: &Node) -> impl Future<Output = ()> + use<> {
        let finished = Arc::new(Notify::new());
        if let Some(accounts) = self.accounts.clone() {
            let (revocations, audit, finished) = (self.revocations.clone(), self.audit.clone(), Arc::clone(&finished));
            node.ldap_parts.get_or_init(|| LdapRunner { accounts, revocations, audit, finished });
        }
        let directory = self.accounts.as_ref().and_then(Accounts::directory);
        let interval_s = directory.map(|directory| directory.config().sync_interval_seconds);
        ldap_schedule::follow(node.host.clone(), node.router.clone(), interval_s, finished)
    }

    /// Starts the background loops of a node with accounts.
    fn follow_accounts(&self, node: &Node, accounts: Accounts, realtime: &Realtime, stop: &CancellationToken) {
        let (held, clock) = (accounts.clone(), Arc::clone(&self.clock));
        spawn(stop.clone().run_until_cancelled_owned(async move { held.providers().follow(&clock).await }));
        let (host, router, revocations) = (node.host.clone(), node.router.clone(), self.revocations.clone());
        let addresses = free_addresses::follow(host, router, accounts.clone(), revocations);
        spawn(stop.clone().run_until_cancelled_owned(addresses));
        spawn(stop.clone().run_until_cancelled_owned(self.account_upgrade(node, accounts).follow()));
        let (authenticator, sockets) = (Arc::clone(&self.authenticator), realtime.clone());
        let following =
            accounts::follow(node.host.record(), authenticator, node.meta.clone(), move || sockets.disown());
        spawn(stop.clone().run_until_cancelled_owned(following));
    }

    fn name_upgrade(&self, node: &Node) -> NameUpgrade {
        let (accounts, revocations) = (self.accounts.clone(), self.revocations.clone());
        NameUpgrade { host: node.host.clone(), router: node.router.clone(), accounts, revocations }
    }

    fn account_upgrade(&self, node: &Node, accounts: Accounts) -> AccountUpgrade {
        let (host, router, transport) = (node.host.clone(), node.router.clone(), node.transport.clone());
        AccountUpgrade { host, router, transport, accounts, revocations: self.revocations.clone() }
    }

    fn context(&self, node: &Node) -> AdminContext {
        AdminContext {
            transport: node.transport.clone(),
            record: node.host.record(),
            router: node.router.clone(),
            meta: node.meta.clone(),
            webhook_sender: node.webhooks.sender().clone(),
            revocations: self.revocations.clone(),
            audit: self.audit.clone(),
            clock: Arc::clone(&self.clock),
            accounts: self.accounts.clone(),
            files_bytes_max: node.media.as_ref().map(|media| media.config().user_bytes),
            media: node.media.clone(),
            locations: node.history.locations(),
            host: node.host.clone(),
            reads: Arc::new(Semaphore::new(READS)),
            read_bytes_per_second: node.limits.move_bytes_per_second.clone(),
            background: node.limits.background.clone(),
        }
    }
}

fn open_audit(config: &Config, node: &Node) -> Result<Audit, BootError> {
    let parts = AuditParts {
        config: config.audit.clone(),
        data: config.node.data_dir.clone(),
        node: node.host.node().0,
        disk_reserve_bytes: node.limits.disk_reserve_bytes.clone(),
    };
    let failed = |error: std::io::Error| BootError::Storage(format!("the audit log can't be opened: {error}"));
    let clock = node.clock.clone();
    Audit::start(parts, Arc::new(move || clock.agreed())).map_err(failed)
}

/// Folds what histograms have taken in since the last time: otherwise they keep every sample until someone scrapes.
async fn keep_up(fold: impl Fn()) {
    let mut tick = interval(UPKEEP_EVERY);
    loop {
        tick.tick().await;
        fold();
    }
}

impl Serving {
    /// What it goes by that may change.
    #[must_use]
    pub fn in_force(&self) -> &InForce {
        &self.in_force
    }

    /// Sends devices elsewhere, spread over time.
    pub async fn drain(&self, within: Duration) {
        self.realtime.drain(within).await;
    }

    /// Lets requests under way finish, and ends.
    pub async fn stop(self) {
        self.stop.cancel();
        for task in self.tasks {
            // One that panicked has been reported.
            let _ = task.await;
        }
        // What was answered is recorded before the process ends.
        let audit = self.audit;
        let _ = tokio::time::timeout(LAST_RECORDS, blocking::run(move || audit.close())).await;
        if let Some(traces) = self.traces {
            traces.finish().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[tokio::test(start_paused = true)]
    async fn samples_are_folded_as_long_as_the_node_serves() {
        let folded = Cell::new(0);
        let within = UPKEEP_EVERY * 10 + UPKEEP_EVERY / 2;
        let ended = tokio::time::timeout(within, keep_up(|| folded.set(folded.get() + 1))).await;
        assert!(ended.is_err() && folded.get() == 11, "{}", folded.get());
    }
}
