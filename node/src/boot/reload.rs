//! Configuration reload on SIGHUP.
//!
//! Owns: SIGHUP, and what of a configuration it puts in force: `[limits]` but for memory that is laid out at the start,
//! `[rate_limits]`, `[proxies]`, `[mail]`, `[push]`, `[webhooks]`, `[send_hook]`, `[web]`, `[features]`, `auth.allowed_origins`, the list of forbidden files, the keys of tokens, operators and certificates.
//! Must not know: how requests are limited, tokens verified, or connections encrypted.
//! Invariants: a configuration that a start would refuse changes nothing, and costs one line in the log.

use super::BootError;
use super::limits::Limits;
use super::secured::{Expiries, Secured};
use crate::control::settings::OwnSettings;
use messenger_admin::AdminAuth;
use messenger_admission::rates::Rates;
use messenger_base::auth;
use messenger_base::auth::{Authenticator, EncryptionKey, KeySet, Operators};
use messenger_base::config::{AuthConfig, Config, ConfigError};
use messenger_base::settings::Settings;
use messenger_gateway::middleware::cors::Origins;
use messenger_gateway::{GatewayState, InFlightLimits, Pages};
use messenger_identity::accounts::Accounts;
use messenger_outbound::mail::{Mailer, Post};
use messenger_outbound::push::{Pusher, Services};
use messenger_outbound::webhooks::SenderSettings;
use messenger_realtime::Realtime;
use messenger_service::messages::send_hook::HookEndpoint;
use messenger_storage::media::{Forbidden, Media};
use std::sync::Arc;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::interval;

/// Between two warnings of a certificate whose end is near.
const WARN_EVERY: Duration = Duration::from_hours(24);

/// Reads the configuration again, as it was read at the start.
pub type Reload = Box<dyn Fn() -> Result<Config, ConfigError> + Send + Sync>;

/// SIGHUP, and what is to be read then.
pub struct Reloads {
    signal: Signal,
    reload: Reload,
}

impl Reloads {
    /// Listens from now on; until then SIGHUP ends the process.
    ///
    /// # Errors
    /// [`BootError::Runtime`] when the system refuses.
    pub fn new(reload: Reload) -> Result<Self, BootError> {
        let failed = |error: std::io::Error| BootError::Runtime(format!("cannot listen for signals: {error}"));
        Ok(Self { signal: signal(SignalKind::hangup()).map_err(failed)?, reload })
    }

    /// Puts it in force whenever the signal comes. Two that come close together may count as one. Until then all is in force
    /// as the node `started`, and certificates are watched over.
    pub async fn follow(mut self, now: &InForce, started: &Config) {
        let (mut expiries, mut day) = (Expiries::of(&started.tls), interval(WARN_EVERY));
        loop {
            tokio::select! {
                // At once, too.
                _ = day.tick() => {
                    expiries.warn();
                    continue;
                }
                come = self.signal.recv() => if come.is_none() { return },
            }
            let taken = (self.reload)().map_err(BootError::from).and_then(|config| Ok((now.take(&config)?, config)));
            match taken {
                Ok((fresh, config)) => {
                    expiries = fresh;
                    day.reset_immediately();
                    tell(&config.needing_restart(started));
                }
                Err(error) => {
                    tracing::error!(%error, "SIGHUP: the configuration is invalid; keeping the current configuration");
                }
            }
        }
    }
}

/// Says what came of it; `waiting` are settings that were changed and need a restart.
fn tell(waiting: &[String]) {
    let what = "limits, rate_limits, proxies, mail, push, webhooks, send_hook, web, allowed_origins, forbidden files, \
                token keys, operators and certificates";
    if waiting.is_empty() {
        tracing::info!("SIGHUP: reloaded {what}");
    } else {
        let waiting = waiting.join(", ");
        tracing::warn!("SIGHUP: reloaded {what}; other changes require a restart: {waiting}");
    }
}

/// What a node goes by that may change while it runs.
pub struct InForce {
    /// How much the node takes on.
    pub limits: Limits,
    /// How much clients may ask.
    pub rates: Rates,
    /// Whose pages may use the API.
    pub origins: Origins,
    /// The web client, which is told of all nodes.
    pub pages: Pages,
    /// By which keys tokens are believed.
    pub authenticator: Arc<Authenticator>,
    /// Built-in accounts, whose encryption keys can change.
    pub accounts: Option<Accounts>,
    /// Who may operate the node.
    pub auth: AdminAuth,
    /// What listeners show.
    pub secured: Secured,
    /// How mail is sent.
    pub mailer: Mailer,
    /// How devices are woken.
    pub pusher: Pusher,
    /// The bytes of files.
    pub media: Option<Media>,
    /// Who takes requests.
    pub gateway: GatewayState,
    /// Who was let in by what was in force before.
    pub realtime: Realtime,
    /// The settings that other nodes compare with theirs.
    pub settings: Arc<OwnSettings>,
}

/// Reads the settings that nodes compare.
pub fn compared_settings(config: &Config) -> Result<Settings, BootError> {
    Settings::read(config).map_err(|error| BootError::Config(error.to_string()))
}

/// Activates the keys that encrypt TOTP secrets.
pub fn use_encryption_keys(accounts: &Accounts, keys: Vec<EncryptionKey>) {
    if keys.is_empty() {
        tracing::warn!(
            "auth.keys has no encryption_keys, so TOTP secrets are stored unencrypted; see docs/apps/two-factor.md"
        );
    }
    accounts.totp_keys().replace(keys);
}

/// Whom a node believes.
pub struct Believed {
    /// The keys of clients' tokens.
    pub keys: KeySet,
    /// The keys that encrypt stored secrets.
    pub encryption_keys: Vec<EncryptionKey>,
    /// Who may operate it, if that is configured.
    pub operators: Option<Operators>,
}

impl Believed {
    /// Reads the files that say so.
    ///
    /// # Errors
    /// [`BootError::Config`], naming the file.
    pub fn read(config: &AuthConfig) -> Result<Self, BootError> {
        let named = |field: &'static str| move |error| BootError::Config(format!("{field}: {error}"));
        Ok(Self {
            keys: auth::load_keys(&config.keys).map_err(named("auth.keys"))?.requiring_tenant(config.require_tenant),
            encryption_keys: auth::load_encryption_keys(&config.keys).map_err(named("auth.keys"))?,
            operators: auth::load_operators(config.operators.as_deref()).map_err(named("auth.operators"))?,
        })
    }
}

impl InForce {
    /// Takes all of it or nothing.
    fn take(&self, config: &Config) -> Result<Expiries, BootError> {
        let Believed { keys, encryption_keys, operators } = Believed::read(&config.auth)?;
        let post = Post::configured(config.mail.as_ref()).map_err(BootError::Config)?;
        let services = Services::configured(config.push.as_ref()).map_err(BootError::Config)?;
        let webhooks = SenderSettings::read(&config.webhooks).map_err(BootError::Config)?;
        let forbidden = config.media.as_ref().map(Forbidden::configured).transpose();
        let forbidden = forbidden.map_err(BootError::Config)?;
        let send_hook = HookEndpoint::configured(config).map_err(BootError::Config)?;
        let settings = compared_settings(config)?;
        self.secured.renew(&config.tls)?;
        if let Some(accounts) = &self.accounts {
            use_encryption_keys(accounts, encryption_keys);
        }
        self.settings.reload(settings);
        if let (Some(media), Some(forbidden)) = (&self.media, forbidden) {
            media.forbid(forbidden);
        }
        self.mailer.replace(post);
        self.pusher.replace(services);
        self.gateway.webhook_sender().replace(webhooks);
        self.gateway.send_hook().replace(send_hook);
        self.authenticator.replace(keys);
        self.realtime.disown();
        self.auth.replace(operators);
        self.rates.replace(&config.rate_limits, &config.proxies);
        self.origins.replace(&config.origins());
        self.pages.name_servers(&config.web.servers);
        self.limits.replace(&config.limits);
        self.gateway.configure_mcp(&config.mcp);
        self.gateway.resize(InFlightLimits::of(&config.limits));
        self.realtime.resize(config.limits.connections as usize);
        Ok(Expiries::of(&config.tls))
    }
}
