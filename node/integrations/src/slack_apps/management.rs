//! Use cases of Slack apps: creating, listing, changing and deleting them.
//!
//! Owns: the order of the writes, and the session on which an app depends.
//! Must not know: HTTP; the caller has checked that it serves an admin or an operator.
//! Invariants: a token is valid only while the registry names its key, so a key that a failed request leaves behind grants nothing.
//! An app stops receiving events when the admin who last changed its endpoints loses the role or the session.

use super::{App, Manifest, SlackAppId, TokenKind, publish};
use messenger_base::auth::Identity;
use messenger_identity::accounts::flows::{AccountContext, Login, NewAccount, new_user};
use messenger_outbound::webhooks::WebhookSender;
use messenger_proto::accounts::ServerRole;
use messenger_proto::api_key::KeyScope;
use messenger_proto::bot_commands::SetBotCommands;
use messenger_proto::credentials::Issuer;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::slack_app::{PutSlackApp, SlackApp};
use messenger_proto::thread_id::ClusterSecret;
use messenger_proto::webhook::{DeleteWebhook, DisabledReason, Notices, PayloadVersion, Webhook, WebhooksQuery};
use messenger_service::access::api_keys::{self, NewApiKey};
use messenger_service::access::credentials::CreatingSession;
use messenger_service::actor::Actor;
use messenger_service::actor::idempotency::BodyHash;
use messenger_service::users::names::Username;
use messenger_service::users::profiles;

/// How long a repeated request continues with the bot that an interrupted one has created.
const RESUME_WITHIN_MS: u64 = 10 * 60 * 1_000;

/// The last four bytes of the id of a bot that is created for a manifest.
fn id_suffix(manifest: &Manifest) -> [u8; 4] {
    let mut hash = BodyHash::new("slack bot");
    hash.bytes(manifest.to_json().as_bytes());
    let [_, _, _, _, suffix @ ..] = hash.finish().to_be_bytes();
    suffix
}

/// The secrets of an app, which are shown once.
pub struct Credentials {
    /// `xoxb-…`
    pub bot_token: String,
    /// `xapp-…`
    pub app_token: String,
    /// The key of the requests' signatures.
    pub signing_secret: String,
}

/// The result of a change.
pub struct SavedApp {
    /// The app.
    pub app: App,
    /// Its secrets, if they are new.
    pub credentials: Option<Credentials>,
    /// What the admin should know.
    pub warnings: Vec<String>,
}

/// The Slack app use cases of one request.
pub struct AppManager<'a> {
    /// The accounts, the router and the deadline.
    pub context: AccountContext<'a>,
    /// The admin, or `None` for an operator.
    pub admin: Option<&'a Identity>,
    /// Has the operator's settings.
    pub sender: &'a WebhookSender,
    /// The cluster's secret.
    pub secret: ClusterSecret,
    /// When the request began.
    pub now: Millis,
}

fn invalid(field: &str, complaint: impl Into<String>) -> Refusal {
    Refusal { field: Some(field.into()), ..Refusal::new(ErrorCode::InvalidRequest, complaint.into()) }
}

/// The username that a display name suggests.
fn username_of(name: &str) -> Result<Username, Refusal> {
    let words = name.split(|char: char| !char.is_alphanumeric() && char != '_').filter(|word| !word.is_empty());
    let name: String = words.collect::<Vec<_>>().join("-").to_lowercase().chars().take(32).collect();
    Username::new(&name).map_err(|_| invalid("username", "is required, because the bot's name is not a valid username"))
}

impl AppManager<'_> {
    /// All apps, oldest first.
    ///
    /// # Errors
    /// The registry's refusal.
    pub async fn list(&self) -> Result<Vec<App>, Refusal> {
        let registry = self.context.router.ask(WebhooksQuery {}, self.context.deadline).await?;
        let mut apps: Vec<App> = registry.webhooks.into_iter().filter_map(App::of).collect();
        apps.sort_by_key(App::created_at);
        Ok(apps)
    }

    async fn get(&self, id: SlackAppId) -> Result<App, Refusal> {
        let found = App::find(self.context.router, id, self.context.deadline).await?;
        found.ok_or_else(|| Refusal::new(ErrorCode::NotFound, "The Slack app does not exist."))
    }

    /// Creates an app with a new bot account, or with the existing bot that `username` names.
    ///
    /// # Errors
    /// A refusal that names `manifest`; [`ErrorCode::UsernameTaken`]; [`ErrorCode::Conflict`] if the bot has an app, or at
    /// a limit; a shard's refusal.
    pub async fn create(&self, manifest: &str, username: Option<Username>) -> Result<SavedApp, Refusal> {
        let router = self.context.router;
        let (manifest, warnings) = self.parse(manifest)?;
        let bot = self.bot(&manifest, username).await?;
        if App::find(router, SlackAppId::of(&bot), self.context.deadline).await?.is_some() {
            return Err(Refusal::new(ErrorCode::Conflict, "The bot already has a Slack app. Update that app instead."));
        }
        self.set_commands(&bot, &manifest).await?;
        let ([bot_key, app_key], credentials) = self.credentials(&bot).await?;
        let webhook = Webhook {
            id: SlackAppId::of(&bot).webhook(),
            owner: Some(bot.clone()),
            key: None,
            all_threads: false,
            url: None,
            description: None,
            events: Vec::new(),
            version: PayloadVersion::First,
            next_version: None,
            fat: true,
            secret: credentials.signing_secret.clone().into(),
            previous_secret: None,
            disabled: None,
            created_at: self.now,
            expires_at: None,
            backlog_max: self.sender.backlog_max(),
            notices: Notices::default(),
            password_mark: None,
            issuer: None,
            slack: None,
            url_revision: None,
            replay: None,
            all_tenants: false,
            key_owner: None,
        };
        let record = SlackApp {
            revision: 0,
            manifest: String::new(),
            app_key,
            is_verified: false,
            base_url: None,
            has_short_ids: true,
        };
        let app = self.put_with_new_keys(App { bot, manifest, bot_key, record, webhook }).await?;
        Ok(SavedApp { app, credentials: Some(credentials), warnings })
    }

    /// Replaces an app's manifest, and enables the app if it was disabled for failing.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; a refusal that names `manifest`; [`ErrorCode::Conflict`] after a concurrent change.
    pub async fn update(&self, id: SlackAppId, manifest: &str) -> Result<SavedApp, Refusal> {
        let mut app = self.get(id).await?;
        let (manifest, warnings) = self.parse(manifest)?;
        if !manifest.urls().eq(app.manifest.urls()) {
            app.webhook.issuer = self.issuer().await?;
            app.record.is_verified &= manifest.request_url() == app.manifest.request_url();
        }
        app.webhook.disabled.take_if(|disabled| disabled.reason != DisabledReason::Unauthorized);
        app.manifest = manifest;
        self.put(&mut app).await?;
        publish(self.context.router, self.context.deadline).await;
        self.set_commands(&app.bot, &app.manifest).await?;
        Ok(SavedApp { app, credentials: None, warnings })
    }

    /// Replaces both tokens and the signing secret, and enables the app.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; [`ErrorCode::Conflict`] after a concurrent change, or if a person can sign in as the bot.
    pub async fn rotate(&self, id: SlackAppId) -> Result<SavedApp, Refusal> {
        let old = self.get(id).await?;
        if !self.context.is_bot(&old.bot).await? {
            return Err(Refusal::new(ErrorCode::Conflict, "The app's account is no longer a bot. Delete the app."));
        }
        let mut app = old.clone();
        let ([bot_key, app_key], credentials) = self.credentials(&app.bot).await?;
        (app.bot_key, app.record.app_key) = (bot_key, app_key);
        app.webhook.secret = credentials.signing_secret.clone().into();
        (app.webhook.disabled, app.webhook.issuer) = (None, None);
        let app = self.put_with_new_keys(app).await?;
        self.discard_keys(&old).await;
        Ok(SavedApp { app, credentials: Some(credentials), warnings: Vec::new() })
    }

    /// Sends a challenge to the endpoint of the Events API. A failure is returned as a warning.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; the registry's refusal.
    pub async fn verify(&self, id: SlackAppId) -> Result<SavedApp, Refusal> {
        let (mut app, mut warnings) = (self.get(id).await?, Vec::new());
        match app.challenge(self.sender, self.now).await {
            Ok(()) => {
                app.note_verified(self.context.router, self.context.deadline).await?;
                app.record.is_verified = true;
            }
            Err(failure) => warnings.push(format!("The verification failed: {}.", failure.error)),
        }
        Ok(SavedApp { app, credentials: None, warnings })
    }

    /// Deletes an app with its tokens and commands, and returns its bot user, which stays.
    ///
    /// # Errors
    /// [`ErrorCode::NotFound`]; a shard's refusal. The app is deleted last, so the request can be repeated.
    pub async fn delete(&self, id: SlackAppId) -> Result<UserId, Refusal> {
        let app = self.get(id).await?;
        let revoked = self.revoke_keys(&app).await;
        for result in [revoked, self.set_commands(&app.bot, &Manifest::default()).await] {
            result.or_else(|refusal| if refusal.code.status() < 500 { Ok(()) } else { Err(refusal) })?;
        }
        self.context.run_once(None, DeleteWebhook { id: id.webhook() }).await?;
        publish(self.context.router, self.context.deadline).await;
        Ok(app.bot)
    }

    fn parse(&self, text: &str) -> Result<(Manifest, Vec<String>), Refusal> {
        let (manifest, warnings) = Manifest::parse(text).map_err(|problem| invalid("manifest", problem))?;
        if let Some(problem) = manifest.urls().find_map(|url| self.sender.check_url(url).err()) {
            return Err(invalid("manifest", format!("has a request URL that {problem}")));
        }
        Ok((manifest, warnings))
    }

    /// The bot that was recently created for this manifest, if it has no app.
    async fn unfinished_bot(&self, manifest: &Manifest, username: &Username) -> Result<Option<UserId>, Refusal> {
        let suffix = format!("{:08x}", u32::from_be_bytes(id_suffix(manifest)));
        let holder = self.context.user_of(&Login::Username(username.clone())).await?;
        let Some(user) = holder.filter(|user| user.as_str().ends_with(&suffix)) else { return Ok(None) };
        let age_ms = self.now.0.saturating_sub(self.context.account(&user).await?.created_at.0);
        let is_unfinished = age_ms < RESUME_WITHIN_MS
            && self.context.is_bot(&user).await?
            && App::find(self.context.router, SlackAppId::of(&user), self.context.deadline).await?.is_none();
        Ok(is_unfinished.then_some(user))
    }

    /// The existing bot that `username` names, the bot of an interrupted request, or a new one.
    async fn bot(&self, manifest: &Manifest, username: Option<Username>) -> Result<UserId, Refusal> {
        if let Some(username) = &username
            && let Some(user) = self.context.user_of(&Login::Username(username.clone())).await?
            && self.context.is_bot(&user).await?
        {
            return Ok(user);
        }
        let username = username.map_or_else(|| username_of(manifest.bot_name()), Ok)?;
        let taken = format!(
            "The username {} is taken. Specify another username, or that of an existing bot to use that bot.",
            username.shown()
        );
        let mut seed: [u8; 16] = rand::random();
        // An id consists of the first 12 bytes.
        seed[8..12].copy_from_slice(&id_suffix(manifest));
        let user = new_user(seed);
        let account = NewAccount {
            user: user.clone(),
            profile: profiles::of_bot(Some(manifest.bot_name()), Some(&username)),
            username: Some(username.clone()),
            email: None,
            password: None,
            identity: None,
            invitation: None,
            role: ServerRole::User,
        };
        match self.context.create(account).await {
            Ok(_) => Ok(user),
            Err(refusal) if refusal.code == ErrorCode::UsernameTaken => {
                Box::pin(self.unfinished_bot(manifest, &username))
                    .await?
                    .ok_or_else(|| Refusal::new(refusal.code, taken))
            }
            Err(refusal) => Err(refusal),
        }
    }

    async fn issuer(&self) -> Result<Option<Box<Issuer>>, Refusal> {
        let Some(admin) = self.admin else { return Ok(None) };
        Ok(CreatingSession::of_admin(Actor::internal(admin, self.context.router, self.context.deadline)).await?.issuer)
    }

    async fn set_commands(&self, bot: &UserId, manifest: &Manifest) -> Result<(), Refusal> {
        let set = SetBotCommands { user: bot.clone(), commands: manifest.bot_commands() };
        self.context.run_once(None, set).await.map(drop)
    }

    /// Creates the keys of the bot token and of the app-level token.
    async fn credentials(&self, bot: &UserId) -> Result<([DeviceId; 2], Credentials), Refusal> {
        let ((bot_key, bot_token), (app_key, app_token)) =
            tokio::try_join!(self.token(bot, TokenKind::Bot), self.token(bot, TokenKind::App))?;
        let signing_secret = format!("{:032x}", rand::random::<u128>());
        Ok(([bot_key, app_key], Credentials { bot_token, app_token, signing_secret }))
    }

    async fn token(&self, bot: &UserId, kind: TokenKind) -> Result<(DeviceId, String), Refusal> {
        let (name, scopes) = match kind {
            TokenKind::Bot => ("Slack bot token", vec![KeyScope::Read, KeyScope::Write]),
            TokenKind::App => ("Slack app-level token", vec![KeyScope::Read]),
        };
        let new =
            NewApiKey { user: bot.clone(), name: Some(name.into()), scopes, networks: Vec::new(), expires_at: None };
        let shown = kind.draw(bot);
        let key = shown.derived(&self.secret.0);
        api_keys::store(self.context.router, new, &key, self.admin, self.context.deadline).await?;
        Ok((key.device, kind.text(&shown)))
    }

    /// Stores the next revision of an app.
    async fn put(&self, app: &mut App) -> Result<(), Refusal> {
        (app.record.revision, app.record.manifest) = (app.record.revision + 1, app.manifest.to_json());
        app.webhook.key = Some(app.bot_key.clone());
        app.webhook.url = app.manifest.request_url().map(str::to_owned);
        app.webhook.events = app.manifest.queued_events();
        app.webhook.notices = Notices::default();
        let webhook = Box::new(Webhook { slack: Some(Box::new(app.record.clone())), ..app.webhook.clone() });
        self.context.run_once(None, PutSlackApp { webhook }).await.map(drop)
    }

    async fn put_with_new_keys(&self, mut app: App) -> Result<App, Refusal> {
        match self.put(&mut app).await {
            Ok(()) => publish(self.context.router, self.context.deadline).await,
            Err(refusal) if refusal.code == ErrorCode::OutcomeUnknown => return Err(refusal),
            Err(refusal) => {
                self.discard_keys(&app).await;
                return Err(refusal);
            }
        }
        Ok(app)
    }

    async fn revoke_keys(&self, app: &App) -> Result<(), Refusal> {
        let AccountContext { router, revocations, deadline, .. } = self.context;
        let revoke =
            |kind| api_keys::revoke((router, revocations), None, (app.bot.clone(), app.key(kind).clone()), deadline);
        let (bot, level) = tokio::join!(revoke(TokenKind::Bot), revoke(TokenKind::App));
        bot.and(level)
    }

    /// Deletes keys that the registry does not name, and that therefore grant nothing.
    async fn discard_keys(&self, app: &App) {
        if let Err(refusal) = self.revoke_keys(app).await {
            tracing::info!(app = %app.id(), %refusal, "failed to delete the unused API keys of a Slack app");
        }
    }
}
