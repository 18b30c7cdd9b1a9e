//! The jobs that maintain the webhook registry: `webhook_sync` and the periodic `webhook_check`.
//!
//! Owns: acting on each webhook's health and authorization, repairing outdated copies, and the cluster-wide gauges.
//! Must not know: what counts as failing, or what an alert says.
//! Invariants: an alert is queued before it is recorded, so a crash can repeat it but cannot lose it. A webhook is never
//! disabled because a shard did not respond.

use super::alerts::{self, AlertKind};
use super::health::assess;
use super::registry::{Statistics, copy, statistics};
use super::{Webhooks, deadline};
use futures_util::{StreamExt, stream};
use messenger_base::metric_names::{
    WEBHOOK_BACKLOG, WEBHOOK_DEAD_LETTERS, WEBHOOK_MISSED_EVENTS, WEBHOOKS_FAILING, WEBHOOKS_OVERFLOWING,
};
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::error::Refusal;
use messenger_proto::ids::Millis;
use messenger_proto::job::JobSubject;
use messenger_proto::request::CommandHeader;
use messenger_proto::webhook::{
    ChangeWebhook, DeleteWebhook, DisabledReason, Registry, ScheduleWebhookCheck, Webhook, WebhooksQuery,
};
use messenger_raft::group::jobs::kinds::{Failure, Policy, Task};
use messenger_router::Router;
use messenger_service::access::{api_keys, issuers};
use metrics::gauge;
use std::sync::{PoisonError, Weak};
use std::time::Duration;
use tokio_util::task::AbortOnDropHandle;

/// Both jobs are retried until they succeed.
pub(super) const POLICY: Policy = Policy {
    concurrency: 1,
    deadline: Duration::from_mins(5),
    attempts: u32::MAX,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_secs(30),
};

/// Webhooks that are checked at the same time.
const CHECKS_AT_ONCE: usize = 16;
/// How long after a check was due its predecessor's gauges are still reported.
const GAUGES_GRACE: Duration = Duration::from_mins(1);

/// The cluster-wide gauges.
#[derive(Default)]
pub(super) struct Gauges {
    backlog: f64,
    dead_letters: f64,
    missed: f64,
    failing: f64,
    overflowing: f64,
}

impl Gauges {
    pub(super) fn publish(&self) {
        gauge!(WEBHOOK_BACKLOG).set(self.backlog);
        gauge!(WEBHOOK_DEAD_LETTERS).set(self.dead_letters);
        gauge!(WEBHOOK_MISSED_EVENTS).set(self.missed);
        gauge!(WEBHOOKS_FAILING).set(self.failing);
        gauge!(WEBHOOKS_OVERFLOWING).set(self.overflowing);
    }
}

/// Whether the webhook's owner could still create it with the same API key or password.
pub(crate) async fn is_authorized(router: &Router, webhook: &Webhook, now: Millis) -> Result<bool, Refusal> {
    let Some(user) = webhook.credential_owner() else { return Ok(true) };
    let known = router.ask(AccountQuery { user: user.clone() }, deadline()).await?;
    let trusted = known.account.as_ref().filter(|account| account.honors_as_admin(webhook.issuer.as_deref()));
    if webhook.password_mark.is_some() && webhook.password_mark != trusted.map(|account| account.password_mark()) {
        return Ok(false);
    }
    let is_admin = known.account.is_some_and(|account| account.role() == ServerRole::Admin);
    let needs_admin = (webhook.all_threads && webhook.key_owner.is_none()) || webhook.key.is_none();
    if known.suspended || known.profile.is_some_and(|profile| profile.deleted) || (needs_admin && !is_admin) {
        return Ok(false);
    }
    // The issuer of a Slack app is the admin who last changed its endpoints.
    if let (Some(_), Some(issuer)) = (&webhook.slack, &webhook.issuer)
        && !issuers::is_honored(router, issuer, deadline()).await?
    {
        return Ok(false);
    }
    let Some(device) = &webhook.key else { return Ok(true) };
    api_keys::is_valid(router, (user, device), now, deadline()).await
}

/// Whether a webhook must be disabled. A rotation moves it to another key and then revokes the one that the caller has read, so the
/// registry is read again.
async fn has_lost_authorization(router: &Router, webhook: &Webhook, now: Millis) -> Result<bool, Refusal> {
    if is_authorized(router, webhook, now).await? {
        return Ok(false);
    }
    let registry = router.ask(WebhooksQuery {}, deadline()).await?;
    Ok(registry.webhooks.iter().any(|current| current.id == webhook.id && current.key == webhook.key))
}

impl Webhooks {
    /// Reads the statistics and then the registry. In this order, no copy is newer than the registry unless a restore made it so.
    async fn read(&self, router: &Router) -> Result<(Statistics, Registry), Failure> {
        let (shards, tree) = (router.shard_count(), self.totals.get().and_then(Weak::upgrade));
        let statistics = if let Some(tree) = tree
            && let Some(totals) = tree.all(shards, deadline()).await
        {
            Statistics::from_totals(shards, totals)
        } else {
            statistics(router, deadline()).await
        };
        Ok((statistics, router.ask(WebhooksQuery {}, deadline()).await.map_err(Failure::new)?))
    }

    /// Runs a job of the kind [`messenger_proto::webhook::WEBHOOK_SYNC`].
    pub(super) async fn run_sync(self) -> Result<(), Failure> {
        let router = self.router()?;
        let (statistics, registry) = self.read(&router).await?;
        copy(&router, &registry, statistics.current(registry.version), deadline()).await.map_err(Failure::new)
    }

    /// Runs a job of the kind [`messenger_proto::webhook::WEBHOOK_CHECK`]. The next run repeats any step that fails.
    pub(super) async fn run_check(self, task: Task) -> Result<(), Failure> {
        let router = self.router()?;
        let (statistics, registry) = self.read(&router).await?;
        self.publish_gauges(&registry, &statistics);
        let checks: Vec<_> =
            registry.webhooks.iter().map(|webhook| self.check(&router, webhook, &statistics, &task.subject)).collect();
        let mut results: Vec<_> = stream::iter(checks).buffer_unordered(CHECKS_AT_ONCE).collect().await;
        results.push(copy(&router, &registry, statistics.current(registry.version), deadline()).await);
        if let Some(error) = results.into_iter().find_map(Result::err) {
            tracing::debug!(%error, "the webhook check is incomplete");
        }
        let due = Millis(self.now().0.saturating_add(self.sender.config().check_every_ms));
        let foreign_version = Some(statistics.newest_copy()).filter(|version| *version > registry.version);
        let next = ScheduleWebhookCheck { due, foreign_version };
        router.run(CommandHeader::INTERNAL, next, deadline()).await.map(drop).map_err(Failure::new)
    }

    /// Runs a job of the kind [`messenger_proto::deactivation::END_WEBHOOKS`], which does not wait for the periodic check.
    pub(super) async fn run_end(self, task: Task) -> Result<(), Failure> {
        let router = self.router()?;
        let registry = router.ask(WebhooksQuery {}, deadline()).await.map_err(Failure::new)?;
        for webhook in &registry.webhooks {
            let is_owned =
                webhook.credential_owner().cloned().is_some_and(|owner| task.subject == JobSubject::from(owner));
            if (is_owned || webhook.key.is_some())
                && webhook.disabled.is_none()
                && has_lost_authorization(&router, webhook, self.now()).await.map_err(Failure::new)?
            {
                if !is_owned {
                    // As in the periodic check, a failed alert does not keep the webhook enabled.
                    let alert = alerts::job(AlertKind::Unauthorized, webhook, task.subject.clone(), self.now());
                    let _ = router.run(CommandHeader::INTERNAL, alert, deadline()).await;
                }
                let disable = Some(DisabledReason::Unauthorized);
                let change = ChangeWebhook { id: webhook.id, disable, ..ChangeWebhook::default() };
                router.run(CommandHeader::INTERNAL, change, deadline()).await.map_err(Failure::new)?;
            }
        }
        Ok(())
    }

    async fn check(
        &self,
        router: &Router,
        webhook: &Webhook,
        statistics: &Statistics,
        subject: &JobSubject,
    ) -> Result<(), Refusal> {
        let (id, config, now) = (webhook.id, self.sender.config(), self.now());
        if webhook.expires_at.is_some_and(|end| end <= now) {
            return router.run(CommandHeader::INTERNAL, DeleteWebhook { id }, deadline()).await.map(drop);
        }
        if webhook.disabled.is_some() {
            return Ok(());
        }
        let unchanged = ChangeWebhook { id, ..ChangeWebhook::default() };
        let backlog_max = Some(config.backlog).filter(|limit| *limit != webhook.backlog_max);
        let (mut change, mut alerts) = (ChangeWebhook { backlog_max, ..unchanged.clone() }, Vec::new());
        if has_lost_authorization(router, webhook, now).await? {
            change.disable = Some(DisabledReason::Unauthorized);
            alerts.push(AlertKind::Unauthorized);
        } else if webhook.url.is_some() && statistics.is_complete() {
            let found = assess(&webhook.notices, &statistics.of(id).collect::<Vec<_>>(), &config, now);
            change.disable = found.alerts.contains(&AlertKind::Disabled).then_some(DisabledReason::Failing);
            change.notices = Some(found.notices).filter(|notices| *notices != webhook.notices);
            alerts = found.alerts;
        }
        for kind in alerts {
            tracing::warn!(webhook = %id, "a webhook {}", kind.summary());
            let job = alerts::job(kind, webhook, subject.clone(), now);
            let queued = router.run(CommandHeader::INTERNAL, job, deadline()).await;
            // A full mail queue must not keep events flowing to an owner who may no longer receive them.
            if kind != AlertKind::Unauthorized {
                queued?;
            }
        }
        if change != unchanged {
            router.run(CommandHeader::INTERNAL, change, deadline()).await?;
        }
        Ok(())
    }

    fn publish_gauges(&self, registry: &Registry, statistics: &Statistics) {
        let (config, now, mut gauges) = (self.sender.config(), self.now(), Gauges::default());
        for webhook in &registry.webhooks {
            let queues: Vec<_> = statistics.of(webhook.id).collect();
            gauges.backlog += queues.iter().map(|queue| f64::from(queue.waiting)).sum::<f64>();
            gauges.missed +=
                queues.iter().filter_map(|queue| queue.recovery).map(|it| f64::from(it.missed)).sum::<f64>();
            // The dead letters of a Slack app cannot be replayed.
            if webhook.slack.is_none() {
                gauges.dead_letters += queues.iter().map(|queue| f64::from(queue.dead)).sum::<f64>();
            }
            if webhook.disabled.is_none() && webhook.url.is_some() {
                let found = assess(&webhook.notices, &queues, &config, now);
                gauges.failing += f64::from(found.notices.failing_since.is_some());
                gauges.overflowing += f64::from(found.is_overflowing);
            }
        }
        // If the next check runs on another node, this node must stop reporting its old values.
        let valid_for = Duration::from_millis(config.check_every_ms) + GAUGES_GRACE;
        let reset = AbortOnDropHandle::new(messenger_erased::spawn(async move {
            tokio::time::sleep(valid_for).await;
            Gauges::default().publish();
        }));
        *self.gauge_reset.lock().unwrap_or_else(PoisonError::into_inner) = Some(reset);
        gauges.publish();
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{NOW, webhook};
    use super::*;
    use messenger_fixtures::{MemoryShard, cluster_state, plain};
    use messenger_proto::accounts::{Account, AccountChange, ChangeAccount, CreateAccount, NewRole};
    use messenger_proto::api_key::{ApiKey, CreateApiKey, KeyScope};
    use messenger_proto::command::Op;
    use messenger_proto::ids::{DeviceId, NodeId, ShardId, UserId};
    use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
    use messenger_proto::webhook::{CreateWebhook, KeyChange};
    use messenger_router::{CallError, ShardStream, ShardTransport};
    use std::sync::{Arc, Mutex};
    use tokio::time::Instant;

    /// Answers the queries of every shard from the same rows, and runs no jobs.
    #[derive(Clone, Default)]
    struct Rows(Arc<Mutex<MemoryShard>>);

    impl Rows {
        fn run(&self, op: impl Into<Op>) {
            self.0.lock().unwrap().apply(NOW, plain(op.into())).0.unwrap();
        }
    }

    #[async_trait::async_trait]
    impl ShardTransport for Rows {
        fn local(&self) -> NodeId {
            NodeId(1)
        }

        async fn call(
            &self,
            _: NodeId,
            requests: Vec<ShardRequest>,
            _: Instant,
        ) -> Vec<Result<ShardOutcome, CallError>> {
            let answer = |request: ShardRequest| match request.call {
                ShardCall::Query(query) => Ok(ShardOutcome::Answer(self.0.lock().unwrap().query(&query).unwrap())),
                other => panic!("{other:?}"),
            };
            requests.into_iter().map(answer).collect()
        }

        async fn open(&self, _: NodeId, _: ShardId) -> Result<ShardStream, CallError> {
            Err(CallError::NotSent("there are no streams".into()))
        }
    }

    #[tokio::test]
    async fn the_webhook_of_a_backend_depends_on_the_key_of_the_keys_owner() {
        let rows = Rows::default();
        let router = Router::new(rows.clone(), tokio::sync::watch::channel(Arc::new(cluster_state())).1);
        let (ops, device) = (UserId::new("ops").unwrap(), DeviceId::new("key-1").unwrap());
        let end = Millis(NOW.0 + 1_000);
        let key = ApiKey {
            hash: "h".into(),
            name: None,
            scopes: vec![KeyScope::Webhooks],
            networks: Vec::new(),
            created_at: NOW,
            expires_at: Some(end),
            used_at: None,
            issuer: None,
            by_operator: false,
            is_replaced: false,
        };
        rows.run(CreateApiKey { user: ops.clone(), device: device.clone(), key: key.into() });
        let owner = UserId::from_internal("clinic:ops!").ok();
        let webhook = Webhook { owner, key: Some(device), key_owner: Some(ops), all_threads: true, ..webhook("") };
        assert_eq!(is_authorized(&router, &webhook, NOW).await, Ok(true));
        assert_eq!(is_authorized(&router, &webhook, end).await, Ok(false));
    }

    #[tokio::test]
    async fn a_webhook_that_has_moved_to_another_key_does_not_end_with_the_old_one() {
        let rows = Rows::default();
        let router = Router::new(rows.clone(), tokio::sync::watch::channel(Arc::new(cluster_state())).1);
        let read = Webhook { key: DeviceId::new("revoked").ok(), ..webhook("https://example.com/hook") };
        rows.run(CreateWebhook { webhook: Box::new(read.clone()) });
        assert_eq!(has_lost_authorization(&router, &read, NOW).await, Ok(true));
        let key = Some(KeyChange { to: DeviceId::new("successor").ok(), password_mark: None, issuer: None });
        rows.run(ChangeWebhook { id: read.id, key, ..ChangeWebhook::default() });
        assert_eq!(has_lost_authorization(&router, &read, NOW).await, Ok(false));
    }

    #[tokio::test]
    async fn a_webhook_ends_with_the_issuer_of_its_key_before_the_key_is_deleted() {
        let rows = Rows::default();
        let router = Router::new(rows.clone(), tokio::sync::watch::channel(Arc::new(cluster_state())).1);
        let [ann, bot] = ["ann", "bot"].map(|name| UserId::new(name).unwrap());
        let [laptop, device] = ["laptop", "key-1"].map(|name| DeviceId::new(name).unwrap());
        let admin = Account { role: Some(ServerRole::Admin), ..Account::default() };
        let key = ApiKey {
            hash: "h".into(),
            name: None,
            scopes: vec![KeyScope::Webhooks],
            networks: Vec::new(),
            created_at: NOW,
            expires_at: None,
            used_at: None,
            issuer: Some(admin.issuer(&ann, &laptop)),
            by_operator: false,
            is_replaced: false,
        };
        rows.run(CreateAccount { user: ann.clone(), account: admin.into(), profile: Box::default() });
        rows.run(CreateApiKey { user: bot, device: device.clone(), key: key.into() });
        let webhook = Webhook { key: Some(device), ..webhook("https://example.com/hook") };
        assert_eq!(is_authorized(&router, &webhook, NOW).await, Ok(true));

        let based_on =
            router.ask(AccountQuery { user: ann.clone() }, deadline()).await.unwrap().account.unwrap().version;
        let change = AccountChange::Role(NewRole { role: ServerRole::User });
        rows.run(ChangeAccount { user: ann, based_on, change, names: None });
        assert_eq!(is_authorized(&router, &webhook, NOW).await, Ok(false));
    }
}
