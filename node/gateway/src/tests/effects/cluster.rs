//! Fixture: a cluster whose state can be copied, and whose shards fail at a chosen call.

use crate::middleware::cors::Origins;
use crate::middleware::endpoint::Endpoint;
use crate::routes::operation::Operation;
use crate::tests::harness::{Answer, START, admission};
use crate::{GatewayParts, GatewayState, Pages};
use axum::extract::Request;
use http_body_util::BodyExt;
use messenger_base::auth::{Authenticator, Clock};
use messenger_base::config::{
    AccountsConfig, MailConfig, MediaConfig, ProxiesConfig, RateLimitsConfig, Registration, ThreadsConfig,
};
use messenger_base::readiness::Phase;
use messenger_fixtures::{MemoryShard, SHARDS, cluster_state, deliver, keys};
use messenger_proto::command::{Command, CommandResult, Op};
use messenger_proto::ephemeral::PresenceAnswer;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Millis, NodeId, ShardId, Term};
use messenger_proto::rpc::{RunOutcome, SessionOutcome, ShardCall, ShardOutcome, ShardRequest};
use messenger_router::{CallError, Router, ShardStream, ShardTransport};
use messenger_service::access::bearers::Bearers;
use messenger_service::access::rates::Rates;
use messenger_service::access::revocations::Revocations;
use messenger_service::accounts::{Accounts, Providers, Secrets};
use messenger_service::files::media::Media;
use messenger_service::integrations::send_hook::SendHook;
use messenger_service::integrations::webhooks::WebhookSender;
use messenger_service::moderation::audit::Audit;
use messenger_service::notifications::mail::{Mailer, Post};
use messenger_service::notifications::push::{Pusher, Services};
use messenger_service::threads::AsksConsent;
use object_store::memory::InMemory;
use std::cell::RefCell;
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use tower::ServiceExt;

/// These are slow to create, so all requests share them.
static SENDERS: LazyLock<(Pusher, WebhookSender, Mailer)> = LazyLock::new(|| {
    let mailer = Mailer::new(Post::read(&MailConfig::put_into("mails".into(), "chat@localhost")).ok());
    (Pusher::new(Services::configured(None).unwrap()), WebhookSender::default(), mailer)
});

/// A failure at the call with this index.
#[derive(Debug, Clone, Copy)]
pub(super) enum Fault {
    /// Only this call is rejected.
    Overloaded(usize),
    /// Neither this call nor a later one reaches a shard.
    Outage(usize),
    /// This call is executed, and then its response is lost in an outage.
    Lost(usize),
}

#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) shards: Vec<MemoryShard>,
    pub(super) now: Millis,
    /// The number of shard calls of the last request.
    pub(super) calls: usize,
    /// The indexes of those that applied a command.
    pub(super) writes: Vec<usize>,
    files: Arc<InMemory>,
}

impl Cluster {
    pub(super) fn new() -> Self {
        let shards = vec![MemoryShard::default(); SHARDS as usize];
        Self { shards, now: Millis(START), calls: 0, writes: Vec::new(), files: Arc::default() }
    }

    /// Sends a request to a new node of a copy of this cluster, and returns the response and the copy.
    pub(super) fn serve(
        &self,
        operation: &'static Operation,
        request: Request,
        fault: Option<Fault>,
    ) -> (Answer, Self) {
        let copy = Self { calls: 0, writes: Vec::new(), files: Arc::new(self.files.fork()), ..self.clone() };
        let cluster = Arc::new(Mutex::new(copy));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
        let answer = runtime.block_on(async {
            let route = axum::Router::new().route(operation.path, Endpoint::new(operation).with_edge());
            let app: axum::Router = route.with_state(gateway(&cluster, fault));
            let (parts, body) = app.oneshot(request).await.unwrap().into_parts();
            Answer { status: parts.status, headers: parts.headers, body: body.collect().await.unwrap().to_bytes() }
        });
        let after = cluster.lock().unwrap().clone();
        (answer, after)
    }

    pub(super) fn apply(&mut self, shard: ShardId, command: Command) -> CommandResult {
        self.now.0 += 1;
        self.shards[shard.0 as usize].apply(self.now, command).0
    }

    fn write(&mut self, shard: ShardId, command: Command) -> CommandResult {
        // The last use of a key and a first profile are stored whatever the request does.
        let is_of_request = !matches!(command.op, Op::NoteApiKeyUse(_) | Op::BeginProfile(_));
        let reply = self.apply(shard, command)?;
        self.writes.extend(is_of_request.then_some(self.calls));
        let outbox = self.shards[shard.0 as usize].outbox();
        let cluster = RefCell::new(self);
        deliver(shard, outbox, |shard, command| cluster.borrow_mut().apply(shard, command));
        Ok(reply)
    }

    fn execute(&mut self, ShardRequest { shard, call, .. }: ShardRequest) -> ShardOutcome {
        let result = match call {
            ShardCall::Command(command) => self.write(shard, command).map(ShardOutcome::Reply),
            ShardCall::Run(run) => {
                let outcomes = run.commands.into_iter().map(|command| self.write(shard, command).into()).collect();
                Ok(ShardOutcome::Run(RunOutcome { outcomes }))
            }
            ShardCall::Query(query) => self.shards[shard.0 as usize].query(&query).map(ShardOutcome::Answer),
            ShardCall::Stream(_) => Err(Refusal::new(ErrorCode::NotFound, "this shard buffers no streams")),
            ShardCall::Presence(_) => {
                Ok(ShardOutcome::Presence(PresenceAnswer { term: Term(1), leader: NodeId(1), people: Vec::new() }))
            }
            ShardCall::Session(_) => Ok(ShardOutcome::Session(SessionOutcome::default())),
        };
        result.unwrap_or_else(ShardOutcome::Refused)
    }

    fn receive(&mut self, request: ShardRequest, fault: Option<Fault>) -> Result<ShardOutcome, CallError> {
        let result = match fault {
            Some(Fault::Overloaded(at)) if self.calls == at => {
                Ok(ShardOutcome::Refused(Refusal::new(ErrorCode::Overloaded, "injected")))
            }
            Some(Fault::Lost(at)) if self.calls == at => {
                self.execute(request);
                Err(CallError::Lost("injected".into()))
            }
            Some(Fault::Outage(at) | Fault::Lost(at)) if self.calls >= at => Err(CallError::NotSent("injected".into())),
            _ => Ok(self.execute(request)),
        };
        self.calls += 1;
        result
    }
}

struct Transport(Arc<Mutex<Cluster>>, Option<Fault>);

#[async_trait::async_trait]
impl ShardTransport for Transport {
    fn local(&self) -> NodeId {
        NodeId(1)
    }

    async fn call(&self, _: NodeId, requests: Vec<ShardRequest>, _: Instant) -> Vec<Result<ShardOutcome, CallError>> {
        let results = requests.into_iter().map(|request| self.0.lock().unwrap().receive(request, self.1)).collect();
        // The call stays in flight while concurrent steps begin or fail.
        tokio::task::yield_now().await;
        results
    }

    async fn open(&self, _: NodeId, _: ShardId) -> Result<ShardStream, CallError> {
        Err(CallError::NotSent("this cluster has no streams".into()))
    }
}

/// The paused clock of the current runtime. With the real one, a status check would wait for seconds in an outage.
fn uptime() -> Duration {
    static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);
    EPOCH.elapsed()
}

fn gateway(cluster: &Arc<Mutex<Cluster>>, fault: Option<Fault>) -> GatewayState {
    let record = watch::channel(Arc::new(cluster_state())).1;
    let router = Router::new(Transport(Arc::clone(cluster), fault), record.clone());
    let (files, cluster) = (Arc::clone(&cluster.lock().unwrap().files), Arc::clone(cluster));
    let clock: Clock = Arc::new(move || cluster.lock().unwrap().now);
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
        admission: admission(),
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
