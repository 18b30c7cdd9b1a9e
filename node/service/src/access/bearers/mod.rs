//! Authentication of bearers: by signed tokens, and by API keys.
//!
//! Owns: whose a credential is; what this node remembers of API keys.
//! Must not know: where a credential was found; whether its device was deleted since, which [`crate::access::revocations`] does.
//! Invariants: a key that was good may be gone by for [`KEPT`], as its device is held against deletions at every request. No
//! secret is remembered, but its hash. Who sends keys that are none has shards asked no more often than it may be wrong.
//! That a key is used is written beside the request, never before it.

use bytes::Bytes;
use lru::LruCache;
use messenger_admission::budgets::Claimant;
use messenger_admission::rates::{Listener, Rates, Unknown};
use messenger_base::auth::{ApiKeyText, AuthError, Authenticator, Clock, Holder, Identity, KeyMark, Scopes};
use messenger_base::config::Network;
use messenger_erased::Opaque;
use messenger_proto::accounts::{AccountQuery, ServerRole};
use messenger_proto::api_key::{API_KEY_USE_EVERY_MS, ApiKey, ApiKeyAnswer, ApiKeyQuery, KeyScope, NoteApiKeyUse};
use messenger_proto::error::Refusal;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{DeviceId, MessageId, Millis, UserId};
use messenger_proto::request::CommandHeader;
use messenger_router::Router;
use std::net::IpAddr;
use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// After this a key in use is asked for anew, beside the requests.
const FRESH: Duration = Duration::from_mins(1);
/// For so long it is gone by if no newer answer comes.
const KEPT: Duration = Duration::from_mins(10);
/// How long a question may take: longer than a shard is without a leader when one dies.
const PATIENCE: Duration = Duration::from_secs(4);
/// Keys remembered at most.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(4_096).expect("not zero");

/// Who knows whose a credential is; a cheap handle to clone.
#[derive(Clone)]
pub struct Bearers(Opaque<Inner>);

struct Inner {
    authenticator: Arc<Authenticator>,
    rates: Rates,
    router: Router,
    clock: Clock,
    keys: Mutex<LruCache<(UserId, DeviceId), Known>>,
}

/// A key that there is.
#[derive(Clone)]
struct Known {
    identity: Arc<Identity>,
    hash: Bytes,
    networks: Arc<[Network]>,
    /// When it was asked for last.
    asked: Instant,
    /// When the answer to that came last.
    answered: Instant,
}

impl Known {
    fn of(user: &UserId, device: &DeviceId, key: &ApiKey, asked: Instant) -> Option<Self> {
        let has = |scope| key.scopes.contains(&scope);
        let scopes = Scopes::of(has(KeyScope::Read), has(KeyScope::Write))
            .with_webhooks(has(KeyScope::Webhooks))
            .with_moderation(has(KeyScope::Moderation))
            .with_system(has(KeyScope::System))
            .with_scim(has(KeyScope::Scim));
        let identity = Identity {
            user: user.clone(),
            device: device.clone(),
            scopes: if has(KeyScope::Backend) { Scopes::BACKEND } else { scopes },
            issued_at: key.created_at,
            expires_at: key.expires_at.unwrap_or(Millis(MessageId::MS_MAX)),
            signed_by: KeyMark::API_KEY,
            role: ServerRole::User,
            person: None,
            holder: Holder::Key { acts: has(KeyScope::Act) || has(KeyScope::Backend) },
        };
        // A network that can't be read must not open the key to all.
        let networks: Result<Vec<Network>, _> = key.networks.iter().map(|network| network.parse()).collect();
        let (identity, hash) = (Arc::new(identity), key.hash.clone());
        Some(Self { identity, hash, networks: networks.ok()?.into(), asked, answered: asked })
    }

    /// Lets its bearer in, who is there.
    fn admit(&self, address: Option<IpAddr>, now: Millis) -> Result<Arc<Identity>, AuthError> {
        let is_near = |address: IpAddr| self.networks.iter().any(|network| network.contains(address));
        if self.identity.expires_at <= now {
            Err(AuthError::Expired)
        } else if !self.networks.is_empty() && !address.is_some_and(is_near) {
            Err(AuthError::ForeignAddress)
        } else {
            Ok(Arc::clone(&self.identity))
        }
    }
}

/// Reads a key. One that has ended with the admin who created it counts as revoked, even if it has not been deleted yet.
async fn look_up(
    router: &Router,
    user: &UserId,
    device: &DeviceId,
    deadline: Instant,
) -> Result<ApiKeyAnswer, Refusal> {
    let answer = router.ask(ApiKeyQuery { user: user.clone(), device: device.clone() }, deadline).await?;
    if let Some(issuer) = answer.key.as_ref().and_then(|row| row.issuer.as_deref()) {
        let admin = router.ask(AccountQuery { user: issuer.user.clone() }, deadline).await?.account;
        if !admin.is_some_and(|account| account.honors_as_admin(Some(issuer))) {
            return Ok(ApiKeyAnswer { key: None, revoked: true });
        }
    }
    Ok(answer)
}

impl Bearers {
    /// Believes tokens as `authenticator` does, within these limits, and asks for keys by this way.
    #[must_use]
    pub fn new(authenticator: Arc<Authenticator>, rates: Rates, router: Router, clock: Clock) -> Self {
        Self(Opaque::new(Inner { authenticator, rates, router, clock, keys: Mutex::new(LruCache::new(REMEMBERED)) }))
    }

    /// The identity of a token that has already been verified.
    #[must_use]
    pub fn recall_token(&self, token: &str) -> Option<Arc<Identity>> {
        self.0.authenticator.recall(token)
    }

    /// Whether `auth.require_tenant` is set.
    #[must_use]
    pub fn requires_tenant(&self) -> bool {
        self.0.authenticator.requires_tenant()
    }

    fn keys(&self) -> MutexGuard<'_, LruCache<(UserId, DeviceId), Known>> {
        self.0.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whose a credential is that came from there.
    ///
    /// # Errors
    /// Why it is not believed, or not looked at.
    pub async fn identify(
        &self,
        credential: Result<&str, AuthError>,
        address: Option<IpAddr>,
    ) -> Result<Arc<Identity>, Unknown> {
        let identity = self.identify_for_mcp(credential, address).await?;
        if identity.is_for_mcp_only() { Err(AuthError::McpOnly.into()) } else { Ok(identity) }
    }

    /// The same as [`Self::identify`], but also accepts a token that was issued for the MCP server.
    ///
    /// # Errors
    /// As for [`Self::identify`].
    pub async fn identify_for_mcp(
        &self,
        credential: Result<&str, AuthError>,
        address: Option<IpAddr>,
    ) -> Result<Arc<Identity>, Unknown> {
        let identity = self.authenticate(credential, address).await?;
        self.check_timeline(&identity, false)?;
        Claimant::identify(&identity.user);
        Ok(identity)
    }

    /// The same as [`Self::identify`], but also accepts a server admin while the timeline is unconfirmed. Use it only for the
    /// operations that repair legal holds and maximum ages.
    ///
    /// # Errors
    /// As for [`Self::identify`].
    pub async fn identify_for_repair(
        &self,
        credential: Result<&str, AuthError>,
        address: Option<IpAddr>,
    ) -> Result<Arc<Identity>, Unknown> {
        let identity = self.authenticate(credential, address).await?;
        self.check_timeline(&identity, true)?;
        Claimant::identify(&identity.user);
        if identity.is_for_mcp_only() { Err(AuthError::McpOnly.into()) } else { Ok(identity) }
    }

    /// Rejects a credential whose revocation an unconfirmed timeline may have lost. An admin's new token counts as one, because a
    /// restored password obtains it.
    fn check_timeline(&self, identity: &Identity, admits_admins: bool) -> Result<(), AuthError> {
        let Some(began_at) = self.0.router.unconfirmed_since() else { return Ok(()) };
        // A token's time has no milliseconds.
        let precision_ms = if identity.signed_by == KeyMark::API_KEY { 1 } else { 1_000 };
        let is_new = identity.issued_at.0 / precision_ms >= began_at.0 / precision_ms;
        if is_new && (identity.role == ServerRole::User || admits_admins) {
            Ok(())
        } else {
            Err(AuthError::UnconfirmedTimeline)
        }
    }

    async fn authenticate(
        &self,
        credential: Result<&str, AuthError>,
        address: Option<IpAddr>,
    ) -> Result<Arc<Identity>, Unknown> {
        let (rates, text) = (&self.0.rates, credential?);
        rates.pace_failures(address).await;
        if !ApiKeyText::is_one(text) {
            let identity = rates.authenticate(&self.0.authenticator, Ok(text), address)?;
            let is_plain = identity.user.is_plain() && identity.scopes.role().is_none();
            let is_usable = is_plain || self.0.router.has(Feature::Tenants);
            return if is_usable { Ok(identity) } else { Err(AuthError::TenantsInactive.into()) };
        }
        let key = ApiKeyText::read(text);
        if let Some(known) = key.as_ref().and_then(|key| self.recall(key)) {
            return Ok(known.admit(address, (self.0.clock)())?);
        }
        rates.guard(Listener::Clients, address, || Ok(()))?;
        let known = match &key {
            // Few requests ask, and all would make room for it.
            Some(key) => Box::pin(self.ask(key)).await,
            None => Err(AuthError::Malformed),
        };
        if let Err(AuthError::Unconfirmed) = known {
            return Err(AuthError::Unconfirmed.into());
        }
        rates.guard(Listener::Clients, address, || known?.admit(address, (self.0.clock)()))
    }

    /// The identity of an API key, for work that the cluster does on its behalf, or `None` if the key has ended. The caller
    /// must still check it against the revocations.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn of_key(&self, user: &UserId, device: &DeviceId) -> Result<Option<Arc<Identity>>, Refusal> {
        let (id, asked) = ((user.clone(), device.clone()), Instant::now());
        let mut known = self.keys().get(&id).filter(|known| asked.duration_since(known.answered) < FRESH).cloned();
        if known.is_none() {
            let row = look_up(&self.0.router, user, device, asked + PATIENCE).await?.key;
            known = row.and_then(|row| Known::of(user, device, &row, asked));
            // With an earlier `asked`, the next request with the key still records its use.
            let earlier = asked.checked_sub(FRESH).unwrap_or(asked);
            match &known {
                Some(known) => drop(self.keys().put(id, Known { asked: earlier, ..known.clone() })),
                None => drop(self.keys().pop(&id)),
            }
        }
        if let Some(Err(error)) = known.as_ref().map(|known| self.check_timeline(&known.identity, false)) {
            return Err(Refusal::new(error.code(), error.to_string()));
        }
        Ok(known.map(|known| known.identity).filter(|identity| (self.0.clock)() < identity.expires_at))
    }

    /// Whether what a key signed is still believed; API keys are, as nobody signs them.
    #[must_use]
    pub fn believes(&self, mark: KeyMark) -> bool {
        self.0.authenticator.believes(mark)
    }

    /// What is known of a key that was good before.
    fn recall(&self, key: &ApiKeyText) -> Option<Known> {
        let now = Instant::now();
        let mut keys = self.keys();
        let known = keys.get_mut(&(key.user.clone(), key.device.clone()))?;
        if now.duration_since(known.answered) >= KEPT || !key.has(&known.hash) {
            return None;
        }
        if now.duration_since(known.asked) >= FRESH {
            known.asked = now;
            let (bearers, key) = (self.clone(), key.clone());
            messenger_erased::spawn(async move { bearers.ask(&key).await.map(drop) });
        }
        Some(known.clone())
    }

    /// Asks for a key, and remembers it if it is good.
    async fn ask(&self, key: &ApiKeyText) -> Result<Known, AuthError> {
        let Inner { router, clock, .. } = &*self.0;
        let (user, device, asked) = (key.user.clone(), key.device.clone(), Instant::now());
        let answer = look_up(router, &user, &device, asked + PATIENCE).await;
        let answer = answer.map_err(|refusal| {
            tracing::debug!(%refusal, "API key lookup failed");
            AuthError::Unconfirmed
        })?;
        let row = answer.key.filter(|row| key.has(&row.hash));
        let known = row.as_ref().and_then(|row| Known::of(&user, &device, row, asked));
        let Some((row, known)) = row.zip(known) else {
            if answer.revoked {
                self.keys().pop(&(user, device));
            }
            return Err(if answer.revoked { AuthError::Revoked } else { AuthError::UnknownApiKey });
        };
        self.keys().put((user.clone(), device.clone()), known.clone());
        if row.used_at.is_none_or(|at| clock().0 >= at.0.saturating_add(API_KEY_USE_EVERY_MS)) {
            let router = router.clone();
            messenger_erased::spawn(async move {
                let note = NoteApiKeyUse { user, device };
                if let Err(refusal) = router.run(CommandHeader::INTERNAL, note, Instant::now() + PATIENCE).await {
                    tracing::debug!(%refusal, "failed to record API key usage");
                }
            });
        }
        Ok(known)
    }
}
