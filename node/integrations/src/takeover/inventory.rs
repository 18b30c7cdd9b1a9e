//! The integrations that depend on admins.
//!
//! Owns: finding them among the keys, the stopped keys and the registry, and deciding which have stopped.
//! Must not know: how one is taken over.
//! Invariants: a key that has ended is listed as stopped even before it is deleted. The keys of a Slack app, and the webhooks that a
//! bot's key created, are listed with that app or key.

use crate::slack_apps::{App, TokenKind};
use crate::webhooks::is_authorized;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{IntegrationKind, IntegrationRow};
use messenger_proto::accounts::Account;
use messenger_proto::api_key::{API_KEYS_PAGE_MAX, ApiKeysQuery, KeyScope, ListedApiKey, StoppedApiKeysQuery};
use messenger_proto::credentials::Issuer;
use messenger_proto::error::Refusal;
use messenger_proto::ids::{DeviceId, Millis, ShardId, UserId};
use messenger_proto::webhook::{DisabledReason, Webhook, WebhooksQuery};
use messenger_router::Router;
use messenger_service::access::issuers;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

/// A key that an admin created.
pub(super) struct IssuedKey {
    pub(super) listed: ListedApiKey,
    pub(super) issuer: Box<Issuer>,
    is_stopped: bool,
}

/// What an integration consists of.
pub(super) enum Parts {
    /// A key, and the webhooks that depend on it.
    Key(Box<IssuedKey>, Vec<Webhook>),
    Webhook(Box<Webhook>),
    /// An app's entry in the registry, and those of its keys that an admin created.
    SlackApp(Box<Webhook>, Vec<IssuedKey>),
}

pub(super) struct Integration {
    pub(super) row: IntegrationRow,
    pub(super) parts: Parts,
}

type Keys = BTreeMap<(UserId, DeviceId), IssuedKey>;

/// The keys of all shards that an admin created, and that have neither expired nor been replaced.
async fn issued_keys(router: &Router, now: Millis, deadline: Instant) -> Result<Keys, Refusal> {
    let (mut found, mut shard) = (Vec::new(), ShardId(0));
    // The count is read again for each shard, so that the loop also visits shards that a split creates meanwhile.
    while shard.0 < router.shard_count() {
        let mut next = Some(None);
        while let Some(after) = next {
            let query = ApiKeysQuery { user: None, after, limit: API_KEYS_PAGE_MAX };
            let page = router.ask_on(shard, query, deadline).await?;
            found.extend(page.keys.into_iter().filter(|it| it.key.issuer.is_some()).map(|listed| (listed, false)));
            next = page.next.map(Some);
        }
        // This order finds a key that stops meanwhile.
        next = Some(None);
        while let Some(after) = next {
            let page = router.ask_on(shard, StoppedApiKeysQuery { after }, deadline).await?;
            found.extend(page.keys.into_iter().map(|stopped| (stopped.listed, true)));
            next = page.next.map(Some);
        }
        shard.0 += 1;
    }
    let (mut keys, mut admins) = (Keys::new(), BTreeMap::<UserId, Option<Box<Account>>>::new());
    for (listed, is_deleted) in found {
        let is_current = !listed.key.is_replaced && listed.key.expires_at.is_none_or(|end| now < end);
        let Some(issuer) = listed.key.issuer.clone().filter(|_| is_current) else { continue };
        if !admins.contains_key(&issuer.user) {
            let account = issuers::account(router, &issuer.user, deadline).await?;
            admins.insert(issuer.user.clone(), account);
        }
        let admin = admins.get(&issuer.user).and_then(Option::as_deref);
        let is_stopped = is_deleted || !admin.is_some_and(|admin| admin.honors_as_admin(Some(&*issuer)));
        keys.insert((listed.user.clone(), listed.device.clone()), IssuedKey { listed, issuer, is_stopped });
    }
    Ok(keys)
}

fn kind_of(key: &IssuedKey) -> IntegrationKind {
    if key.listed.key.scopes.contains(&KeyScope::Scim) {
        IntegrationKind::ScimKey
    } else if key.issuer.user == key.listed.user {
        IntegrationKind::PersonalKey
    } else {
        IntegrationKind::BotKey
    }
}

fn of_key(key: IssuedKey, webhooks: Vec<Webhook>) -> Integration {
    let ListedApiKey { user, device, key: settings } = &key.listed;
    let row = IntegrationRow {
        id: device.to_string(),
        kind: kind_of(&key),
        name: settings.name.clone(),
        user_id: user.to_string(),
        admin_ids: vec![key.issuer.user.to_string()],
        admin_device_ids: vec![key.issuer.device.to_string()],
        scopes: settings.scopes.iter().map(|scope| scope.as_str().to_owned()).collect(),
        urls: webhooks.iter().filter_map(|webhook| webhook.url.clone()).collect(),
        is_stopped: key.is_stopped,
        // The text of a key names its user, so an admin's own key cannot outlive that admin.
        can_keep_secret: !key.is_stopped && key.issuer.user != *user,
        last_used_at: settings.used_at.map(Rfc3339),
    };
    Integration { row, parts: Parts::Key(Box::new(key), webhooks) }
}

fn of_app(app: &App, webhook: Webhook, keys: Vec<IssuedKey>, is_stopped: bool) -> Option<Integration> {
    let issuers = keys.iter().map(|key| &key.issuer).chain(&webhook.issuer);
    let admins: BTreeSet<_> = issuers.clone().map(|issuer| issuer.user.to_string()).collect();
    let devices: BTreeSet<_> = issuers.map(|issuer| issuer.device.to_string()).collect();
    if admins.is_empty() {
        return None;
    }
    let row = IntegrationRow {
        id: app.id().to_string(),
        kind: IntegrationKind::SlackApp,
        name: Some(app.manifest.name().to_owned()),
        user_id: app.bot.to_string(),
        admin_ids: admins.into_iter().collect(),
        admin_device_ids: devices.into_iter().collect(),
        scopes: Vec::new(),
        urls: app.manifest.urls().map(ToString::to_string).collect::<BTreeSet<_>>().into_iter().collect(),
        is_stopped,
        can_keep_secret: !is_stopped,
        last_used_at: keys.iter().filter_map(|key| key.listed.key.used_at).max().map(Rfc3339),
    };
    Some(Integration { row, parts: Parts::SlackApp(Box::new(webhook), keys) })
}

fn of_webhook(webhook: Webhook, owner: &UserId, is_stopped: bool) -> Integration {
    let row = IntegrationRow {
        id: webhook.id.to_string(),
        kind: IntegrationKind::Webhook,
        name: webhook.description.clone(),
        user_id: owner.to_string(),
        admin_ids: vec![owner.to_string()],
        admin_device_ids: webhook.issuer.iter().map(|issuer| issuer.device.to_string()).collect(),
        scopes: Vec::new(),
        urls: webhook.url.iter().cloned().collect(),
        is_stopped,
        can_keep_secret: true,
        last_used_at: None,
    };
    Integration { row, parts: Parts::Webhook(Box::new(webhook)) }
}

/// Whether a webhook was disabled because the credential on which it depends has ended.
pub(super) fn is_unauthorized(webhook: &Webhook) -> bool {
    webhook.disabled.as_ref().is_some_and(|disabled| disabled.reason == DisabledReason::Unauthorized)
}

/// All integrations that depend on an admin, the stopped ones first.
pub(super) async fn all(router: &Router, now: Millis, deadline: Instant) -> Result<Vec<Integration>, Refusal> {
    let mut keys = issued_keys(router, now, deadline).await?;
    let (mut found, mut of_keys) = (Vec::new(), BTreeMap::<_, Vec<Webhook>>::new());
    for webhook in router.ask(WebhooksQuery {}, deadline).await?.webhooks {
        // A listener ends by itself. The webhooks of tenants and backends are hidden from admins.
        let owner = webhook.owner.clone().filter(|owner| owner.is_plain() && webhook.expires_at.is_none());
        let Some(owner) = owner else { continue };
        let place = webhook.key.clone().map(|device| (owner.clone(), device));
        let key_kind = place.as_ref().and_then(|place| keys.get(place)).map(kind_of);
        if let Some(app) = App::of(webhook.clone()) {
            let places = [TokenKind::Bot, TokenKind::App].map(|kind| (owner.clone(), app.key(kind).clone()));
            let own: Vec<_> = places.iter().filter_map(|place| keys.remove(place)).collect();
            let is_stopped = is_unauthorized(&webhook) || !is_authorized(router, &webhook, now).await?;
            found.extend(of_app(&app, webhook, own, is_stopped));
        } else if webhook.password_mark.is_some()
            || key_kind.map_or(webhook.all_threads, |kind| kind == IntegrationKind::PersonalKey)
        {
            let is_stopped = is_unauthorized(&webhook) || !is_authorized(router, &webhook, now).await?;
            found.push(of_webhook(webhook, &owner, is_stopped));
        } else if let Some(place) = place {
            of_keys.entry(place).or_default().push(webhook);
        }
    }
    found.extend(keys.into_iter().map(|(place, key)| of_key(key, of_keys.remove(&place).unwrap_or_default())));
    found.sort_by_key(|integration| !integration.row.is_stopped);
    Ok(found)
}
