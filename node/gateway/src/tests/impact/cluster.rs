//! Fixture: a gateway with empty caches, in front of a cluster whose shards fail at a chosen call.

use crate::middleware::cors::Origins;
use crate::middleware::endpoint::Endpoint;
use crate::routes::operation::Operation;
use crate::tests::harness::{Answer, START, in_flight};
use crate::{GatewayParts, GatewayState, Pages};
use axum::extract::Request;
use http_body_util::BodyExt;
use messenger_admission::rates::Rates;
use messenger_base::auth::{Authenticator, Clock};
use messenger_base::config::{
    AccountsConfig, MailConfig, MediaConfig, ProxiesConfig, RateLimitsConfig, Registration, ThreadsConfig,
};
use messenger_base::readiness::Phase;
use messenger_fixtures::faults::{Cluster, Fault, Transport, run_paused, uptime};
use messenger_fixtures::{cluster_state, keys};
use messenger_identity::accounts::{Accounts, Providers, Secrets};
use messenger_outbound::mail::{Mailer, Post};
use messenger_outbound::push::{Pusher, Services};
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::ids::Millis;
use messenger_router::Router;
use messenger_service::access::bearers::Bearers;
use messenger_service::access::revocations::Revocations;
use messenger_service::messages::send_hook::SendHook;
use messenger_service::moderation::audit::Audit;
use messenger_service::threads::AsksConsent;
use messenger_storage::media::Media;
use std::sync::{Arc, LazyLock};
use tokio::sync::watch;
use tower::ServiceExt;

/// These are slow to create, so all requests share them.
static SENDERS: LazyLock<(Pusher, WebhookSender, Mailer)> = LazyLock::new(|| {
    let mailer = Mailer::new(Post::read(&MailConfig::put_into("mails".into(), "chat@localhost")).ok());
    (Pusher::new(Services::configured(None).unwrap()), WebhookSender::default(), mailer)
});

/// Sends a request to a new node of a copy of a cluster, and returns the response and the copy.
pub(super) fn serve(
    cluster: &Cluster,
    operation: &'static Operation,
    request: Request,
    fault: Option<Fault>,
) -> (Answer, Cluster) {
    let transport = cluster.fork(fault);
    let answer = run_paused(async {
        let route = axum::Router::new().route(operation.path, Endpoint::new(operation).with_edge());
        let app: axum::Router = route.with_state(gateway(transport.clone()));
        let (parts, body) = app.oneshot(request).await.unwrap().into_parts();
        Answer { status: parts.status, headers: parts.headers, body: body.collect().await.unwrap().to_bytes() }
    });
    let after = transport.cluster().clone();
    (answer, after)
}

fn gateway(transport: Transport) -> GatewayState {
    let record = watch::channel(Arc::new(cluster_state())).1;
    let router = Router::new(transport.clone(), record.clone());
    let files = Arc::clone(&transport.cluster().files);
    let clock: Clock = Arc::new(move || transport.cluster().now);
    let rates = Rates::new(&RateLimitsConfig::never_met(), &ProxiesConfig::default(), Arc::clone(&clock));
    let authenticator = Arc::new(Authenticator::new(keys().1, Arc::clone(&clock)));
    authenticator.believe_own(Secrets::of(&cluster_state().signing_secrets).unwrap().believed().unwrap());
    let config = AccountsConfig { registration: Registration::Open, ..AccountsConfig::default() };
    let (pusher, webhook_sender, mailer) = SENDERS.clone();
    GatewayState::new(GatewayParts {
        tell: Arc::new(|_| {}),
        revocations: Revocations::new(router.clone()).with_uptime(uptime),
        bearers: Bearers::new(authenticator, rates.clone(), router.clone(), Arc::clone(&clock)),
        accounts: Some(Accounts::new(config, record.clone(), Arc::clone(&clock), mailer, Providers::default())),
        router,
        cluster: record,
        rates,
        clock,
        phase: watch::channel(Phase::Ready).1,
        deadline: crate::DEADLINE,
        in_flight: in_flight(),
        origins: Origins::new(&[]),
        audit: Audit::default(),
        asks_consent: AsksConsent(false),
        allowed_threads: ThreadsConfig::default(),
        pages: Pages::default(),
        send_hook: SendHook::new(None, webhook_sender.clone(), Arc::new(|| Millis(START))),
        media: Some(Media::unsandboxed(files, MediaConfig::kept_in(String::new()))),
        webhook_sender,
        pusher,
    })
}
