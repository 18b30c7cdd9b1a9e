//! The registry of webhooks and its copies.
//!
//! Owns: creating, changing and deleting a webhook, requesting a replay, replacing a copy, and adding the registry's jobs.
//! Must not know: who may change a webhook; which URLs are allowed.
//! Invariants: a shard's webhooks, filters and queue settings change together. Every change of the registry has a higher version
//! and adds a job that copies it, so that a crash leaves no shard behind.

use super::feed::Feed;
use super::recovery;
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse, refuse_field};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::integrations::rows::delivery_queue::{DeliveryQueueKey, DeliveryQueueRow};
use crate::integrations::rows::webhook::WebhookKey;
use crate::integrations::rows::webhook_filters::{Filter, WebhookFiltersKey, WebhookFiltersRow};
use bytes::Bytes;
use messenger_proto::command::Command;
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, TenantId};
use messenger_proto::job::{JobKind, JobSubject, NewJob, WebhooksSubject};
use messenger_proto::webhook::{
    ALL_TENANTS_WEBHOOKS_MAX, ChangeWebhook, CopyWebhooks, CreateWebhook, DESCRIPTION_MAX, DeleteWebhook, Disabled,
    Notices, OWNER_WEBHOOKS_MAX, PreviousSecret, ROTATION_MS, Registry, ReplayEvents, RequestedReplay, SECRET_MAX,
    ScheduleWebhookCheck, TENANT_WEBHOOKS_MAX, URL_MAX, WEBHOOK_CHECK, WEBHOOK_SYNC, WEBHOOKS_MAX, Webhook,
    WebhooksQuery,
};

/// The jobs of the registry run one at a time, so one of two has not started and will see the current state.
const JOBS_MAX: u32 = 2;
/// The last places in the registry are reserved for webhooks of all threads outside tenants, so that neither bots nor tenants can
/// exclude admins.
const RESERVED: usize = 20;

pub(super) fn load(tables: &dyn Tables) -> Result<Registry, TableError> {
    let version = rows::get(tables, &WebhookFiltersKey)?.unwrap_or_default().version;
    let range = KeyWriter::of::<WebhookKey>().range();
    let webhooks = rows::collect::<WebhookKey>(tables, &range, Direction::Forward, WEBHOOKS_MAX)?;
    Ok(Registry { version, webhooks: webhooks.into_iter().map(|(_, webhook)| webhook).collect() })
}

/// Replaces the shard's webhooks.
fn install(step: &mut Step<'_>, registry: &Registry) -> Result<(), Stop> {
    let before = load(&step.rows)?.webhooks;
    for old in before.iter().filter(|old| registry.webhooks.iter().all(|new| new.id != old.id)) {
        let key = DeliveryQueueKey { webhook: old.id };
        let queue = step.get(&key)?.unwrap_or_default();
        step.put(&key, &DeliveryQueueRow { sends: false, removed: true, ..queue });
        step.delete(&WebhookKey { webhook: old.id });
        let mut feed = Feed::load(&step.rows)?;
        feed.discard(old.id);
        feed.save(step)?;
    }
    for new in &registry.webhooks {
        let old = before.iter().find(|old| old.id == new.id);
        if old == Some(new) {
            continue;
        }
        let key = DeliveryQueueKey { webhook: new.id };
        let mut queue = step.get(&key)?.unwrap_or_default();
        if old.is_some_and(|old| recovery::restarts(old, new)) {
            queue.history.periods.clear();
        }
        if let Some(old) = old.filter(|_| !step.is_version_10()) {
            recovery::plan(&mut queue, old, new, step.now);
        }
        let sends = (new.url.is_some() || new.slack.is_some()) && new.disabled.is_none();
        step.put(&key, &DeliveryQueueRow { sends, removed: false, backlog_max: new.backlog_max, ..queue });
        step.put(&WebhookKey { webhook: new.id }, new);
    }
    let filters: Vec<Filter> = registry.webhooks.iter().filter_map(Filter::of).collect();
    step.shard.has_webhooks = !filters.is_empty();
    step.put(&WebhookFiltersKey, &WebhookFiltersRow { version: registry.version, filters });
    Ok(())
}

/// Marks the disabled webhooks whose events are not kept yet, and returns whether there were any. The marker is part of the
/// registry, so a copy also activates the feature in a shard whose leader has not seen the new version.
fn keep_missed_events(step: &Step<'_>, registry: &mut Registry) -> bool {
    let mut is_changed = false;
    for webhook in registry.webhooks.iter_mut().filter(|it| it.slack.is_none() && !step.is_version_10()) {
        if let Some(disabled) = webhook.disabled.as_mut().filter(|disabled| disabled.kept_since.is_none()) {
            (disabled.kept_since, is_changed) = (Some(step.now), true);
        }
    }
    is_changed
}

/// Stores a changed registry under a new version.
pub(super) fn publish(step: &mut Step<'_>, mut registry: Registry, command: CommandId) -> Result<Outcome, Stop> {
    // The time keeps versions unique after a restore, when a copy may be newer than the registry.
    registry.version = registry.version.saturating_add(1).max(step.now.0);
    registry.webhooks.sort_by_key(|webhook| webhook.id);
    keep_missed_events(step, &mut registry);
    install(step, &registry)?;
    add_job(step, WEBHOOK_SYNC, step.now, command)?;
    Ok(Outcome::done(None))
}

fn add_job(step: &mut Step<'_>, kind: JobKind, due: Millis, command: CommandId) -> Result<(), Stop> {
    let subject = JobSubject::Webhooks(WebhooksSubject {});
    if jobs::waiting(&step.rows, &subject, &kind)? < JOBS_MAX {
        jobs::add(step, NewJob { kind, subject, due, payload: Bytes::new() }, command)?;
    }
    Ok(())
}

pub(super) fn validate(webhook: &Webhook) -> Result<(), Stop> {
    let length = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    for (field, length, most) in [
        ("url", length(&webhook.url), URL_MAX),
        ("description", length(&webhook.description), DESCRIPTION_MAX),
        ("secret", webhook.secret.len(), SECRET_MAX),
    ] {
        if length > most {
            return refuse_field(field, &format!("must be at most {most} bytes"));
        }
    }
    Ok(())
}

/// Rejects another webhook in a tenant that has reached its limit, or if all tenants together have reached theirs.
fn check_tenant_limits(registry: &Registry, tenant: &TenantId) -> Result<(), Stop> {
    let tenants = || registry.webhooks.iter().filter_map(Webhook::tenant);
    if tenants().filter(|other| other == tenant).count() >= TENANT_WEBHOOKS_MAX {
        return refuse(ErrorCode::Conflict, &format!("the tenant already has {TENANT_WEBHOOKS_MAX} webhooks"));
    }
    if tenants().count() >= ALL_TENANTS_WEBHOOKS_MAX {
        return refuse(ErrorCode::Conflict, "the cluster has no capacity for another webhook of a single tenant");
    }
    Ok(())
}

/// Adds a webhook whose id is not in the registry.
pub(super) fn add(
    step: &mut Step<'_>,
    mut registry: Registry,
    new: &Webhook,
    command: CommandId,
) -> Result<Outcome, Stop> {
    let tenant = new.tenant();
    if let Some(tenant) = &tenant {
        check_tenant_limits(&registry, tenant)?;
    }
    let most = if new.all_threads && tenant.is_none() { WEBHOOKS_MAX } else { WEBHOOKS_MAX - RESERVED };
    if registry.webhooks.len() >= most {
        return refuse(ErrorCode::Conflict, &format!("the cluster already has {most} or more webhooks"));
    }
    let own = registry.webhooks.iter().filter(|webhook| !webhook.all_threads && webhook.owner == new.owner);
    if !new.all_threads && own.count() >= OWNER_WEBHOOKS_MAX {
        return refuse(ErrorCode::Conflict, &format!("the user already has {OWNER_WEBHOOKS_MAX} webhooks"));
    }
    registry.webhooks.push(Webhook { created_at: step.now, ..new.clone() });
    add_job(step, WEBHOOK_CHECK, step.now, command)?;
    publish(step, registry, command)
}

impl Rule for CreateWebhook {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let (new, registry) = (&*self.webhook, load(&step.rows)?);
        if registry.webhooks.iter().any(|webhook| webhook.id == new.id) {
            return Ok(Outcome::done(None));
        }
        validate(new)?;
        add(step, registry, new, command.id)
    }
}

impl Rule for ChangeWebhook {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut registry = load(&step.rows)?;
        let Some(webhook) = registry.webhooks.iter_mut().find(|webhook| webhook.id == self.id) else {
            return refuse(ErrorCode::NotFound, "there is no such webhook");
        };
        let mut changed = changed(webhook.clone(), self.clone(), step.now);
        validate(&changed)?;
        if changed.url != webhook.url && !step.is_version_10() {
            changed.url_revision = Some(webhook.url_revision.unwrap_or(0).wrapping_add(1));
        }
        if changed == *webhook {
            return Ok(Outcome::done(None));
        }
        *webhook = changed;
        publish(step, registry, command.id)
    }
}

fn changed(mut webhook: Webhook, change: ChangeWebhook, now: Millis) -> Webhook {
    webhook.notices = change.notices.unwrap_or(webhook.notices);
    if let Some(url) = change.url.filter(|url| webhook.url.as_ref() != Some(url)) {
        (webhook.url, webhook.notices.failing_since) = (Some(url), None);
    }
    webhook.description = change.description.map_or(webhook.description, |change| change.to);
    if !change.events.is_empty() {
        webhook.events = change.events;
    }
    webhook.version = change.version.unwrap_or(webhook.version);
    let next_version = change.next_version.map_or(webhook.next_version, |change| change.to);
    webhook.next_version = next_version.filter(|next| *next != webhook.version);
    webhook.fat = change.fat.unwrap_or(webhook.fat);
    webhook.previous_secret = webhook.previous_secret.filter(|previous| previous.until > now);
    if let Some(secret) = change.secret.filter(|secret| *secret != webhook.secret) {
        let (secret, until) = (std::mem::replace(&mut webhook.secret, secret), now.0.saturating_add(ROTATION_MS));
        webhook.previous_secret = Some(PreviousSecret { secret, until: Millis(until) });
    }
    if change.enable && webhook.disabled.take().is_some() {
        webhook.notices = Notices { failing_since: None, ..webhook.notices };
    }
    if let Some(reason) = change.disable {
        webhook.disabled.get_or_insert(Disabled { reason, at: now, kept_since: None });
    }
    webhook.expires_at = change.expires_at.or(webhook.expires_at);
    webhook.backlog_max = change.backlog_max.unwrap_or(webhook.backlog_max);
    webhook.owner = change.owner.map_or(webhook.owner, |change| change.to);
    if let Some(change) = change.key {
        (webhook.key, webhook.password_mark, webhook.issuer) = (change.to, change.password_mark, change.issuer);
    }
    webhook
}

impl Rule for ReplayEvents {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut registry = load(&step.rows)?;
        let Some(webhook) = registry.webhooks.iter_mut().find(|webhook| webhook.id == self.webhook) else {
            return refuse(ErrorCode::NotFound, "there is no such webhook");
        };
        if webhook.disabled.is_some() {
            return refuse(ErrorCode::Conflict, "the webhook is disabled; enable it first");
        }
        let earliest = webhook.replay.map_or(0, |previous| previous.requested_at.0.saturating_add(1));
        let requested_at = step.now.max(Millis(earliest));
        webhook.replay = Some(RequestedReplay { requested_at, since: self.since, dead_letters: self.dead_letters });
        publish(step, registry, command.id)
    }
}

impl Rule for DeleteWebhook {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        if step.get(&WebhookKey { webhook: self.id })?.is_none() {
            return Ok(Outcome::done(None));
        }
        let mut registry = load(&step.rows)?;
        registry.webhooks.retain(|webhook| webhook.id != self.id);
        publish(step, registry, command.id)
    }
}

impl Rule for CopyWebhooks {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        if self.registry.version > step.get(&WebhookFiltersKey)?.unwrap_or_default().version {
            install(step, &self.registry)?;
        }
        Ok(Outcome::done(None))
    }
}

impl Rule for ScheduleWebhookCheck {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let mut registry = load(&step.rows)?;
        if !registry.webhooks.is_empty() {
            add_job(step, WEBHOOK_CHECK, self.due, command.id)?;
        }
        // This finds the webhooks that were disabled before version 11.
        let is_changed = keep_missed_events(step, &mut registry);
        match self.foreign_version {
            Some(version) if version > registry.version => publish(step, Registry { version, ..registry }, command.id),
            _ if is_changed => publish(step, registry, command.id),
            _ => Ok(Outcome::done(None)),
        }
    }
}

impl Lookup for WebhooksQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<Registry, Stop> {
        Ok(load(tables)?)
    }
}
