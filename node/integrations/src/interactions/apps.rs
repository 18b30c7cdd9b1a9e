//! Use cases of the user who opens a Slack app, runs one of its shortcuts or starts an assistant thread.
//!
//! Owns: the list of apps, and which of them a user may reach.
//! Must not know: Slack's payloads.
//! Invariants: a guest reaches only the apps whose bots the guest sees. No app receives anything from an encrypted thread, or across
//! a block. A notice is sent once, and is never queued.

use super::clicks::read_message;
use super::tokens::{Context, Token};
use super::{Handler, Interactions, bot_unavailable, invalid, is_blocked, picked};
use crate::slack_apps::{App, SlackAppId};
use messenger_base::api::app_surfaces::ShortcutType;
use messenger_base::api::card::PickerSource;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ConnectionId, MessageId, ThreadId, UserId};
use messenger_proto::model::{Message, Thread, ThreadKind};
use messenger_proto::webhook::{DisabledReason, WebhooksQuery};
use messenger_service::actor::Actor;
use messenger_service::{channels, threads};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// How long a node reuses the list of apps. Every client requests it, and a single shard holds it.
const LIST_FRESH: Duration = Duration::from_secs(2);

/// The apps that this node read last, and when.
#[derive(Default)]
pub(super) struct AppList(Mutex<Option<(Instant, Vec<Arc<App>>)>>);

/// What a user does in the direct thread with an app. A thread id is the conversation that the user wants to discuss.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UserEvent {
    /// The user opened the Home tab.
    HomeOpened,
    /// The user opened the messages.
    MessagesOpened,
    /// The user starts an assistant thread.
    AssistantStarted(Option<ThreadId>),
    /// The user changed the context of the assistant thread with this root.
    ContextChanged(MessageId, Option<ThreadId>),
}

/// The result of a [`UserEvent`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reported {
    /// The root of the assistant thread.
    pub root: Option<MessageId>,
    /// Whether the app acknowledged the event, or does not subscribe to it.
    pub is_acknowledged: bool,
}

/// What an app is notified of.
pub enum AppEvent<'a> {
    /// An event, with the root of its assistant thread.
    User(UserEvent, Option<MessageId>),
    /// A shortcut.
    Shortcut {
        /// The app's name for it.
        callback_id: &'a str,
        /// The token with which the app responds.
        token: &'a str,
        /// The subject of a message shortcut.
        message: Option<&'a Message>,
    },
}

/// An event that has passed all checks.
pub struct AppNotice<'a> {
    /// Its recipient.
    pub app: &'a App,
    /// The authenticated user.
    pub user: &'a UserId,
    /// The thread, as the user sees it.
    pub thread: &'a Thread,
    /// What happened.
    pub event: AppEvent<'a>,
}

fn not_offered() -> Refusal {
    Refusal::new(ErrorCode::NotFound, "No app offers this in the thread.")
}

/// The other participant of a direct thread.
pub(super) fn partner<'a>(thread: &'a Thread, own: &UserId) -> Option<&'a UserId> {
    let mut users = thread.participants.iter().map(|member| &member.user);
    users.find(|user| *user != own).filter(|_| thread.kind == ThreadKind::OneToOne)
}

/// The app of a bot, if the actor may use it in this thread.
async fn reachable(actor: Actor<'_>, thread: &Thread, bot: &UserId) -> Result<App, Refusal> {
    if !thread.encryption.is_readable() || !actor.sees(bot).await? {
        return Err(not_offered());
    }
    let found = App::find(actor.router, SlackAppId::of(bot), actor.deadline);
    let (app, is_blocked) = tokio::try_join!(found, is_blocked(actor, bot, &actor.identity.user))?;
    app.filter(|app| app.bot == *bot && !is_blocked).ok_or_else(not_offered)
}

/// A direct thread of the actor, and the app that it is with.
pub(super) async fn direct(actor: Actor<'_>, thread: ThreadId) -> Result<(Thread, App), Refusal> {
    let thread = threads::one(actor, thread).await?;
    let app = reachable(actor, &thread, partner(&thread, &actor.identity.user).ok_or_else(not_offered)?).await?;
    Ok((thread, app))
}

impl Interactions {
    /// The apps that the actor can use, oldest first. A tenant has none.
    ///
    /// # Errors
    /// A shard's refusal.
    pub async fn apps(&self, actor: Actor<'_>) -> Result<Vec<Arc<App>>, Refusal> {
        if actor.identity.user.tenant_name().is_some() {
            return Ok(Vec::new());
        }
        let (cache, now) = (&self.0.apps.0, Instant::now());
        let known = cache.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let mut apps = if let Some((_, apps)) = known.filter(|(read_at, _)| now < *read_at + LIST_FRESH) {
            apps
        } else {
            let registry = actor.router.ask(WebhooksQuery {}, actor.deadline).await?;
            let mut apps: Vec<Arc<App>> = registry.webhooks.into_iter().filter_map(App::of).map(Arc::new).collect();
            apps.retain(|app| app.disabled_reason() != Some(DisabledReason::Unauthorized));
            apps.sort_by_key(|app| app.created_at());
            *cache.lock().unwrap_or_else(PoisonError::into_inner) = Some((now, apps.clone()));
            apps
        };
        apps.retain(|app| app.bot.shares_tenant(&actor.identity.user));
        let bots: Vec<UserId> = apps.iter().map(|app| app.bot.clone()).collect();
        let visible = actor.visible(&bots).await?;
        apps.retain(|app| visible.contains(&app.bot));
        Ok(apps)
    }

    /// Runs a message shortcut, or a global one if there is no message. The bot need not be a member of the thread.
    ///
    /// # Errors
    /// `not_found` for an unknown shortcut or message; `forbidden` in an archived channel; `bot_unavailable`; a shard's refusal.
    pub async fn run_shortcut(
        &self,
        actor: Actor<'_>,
        (thread, message): (ThreadId, Option<MessageId>),
        (bot, callback_id): (&UserId, &str),
    ) -> Result<(), Refusal> {
        let (user, thread) = (&actor.identity.user, threads::one(actor, thread).await?);
        let app = reachable(actor, &thread, bot).await?;
        let kind = if message.is_some() { ShortcutType::Message } else { ShortcutType::Global };
        if !app.manifest.surfaces().shortcuts.iter().any(|it| it.r#type == kind && it.callback_id == callback_id) {
            return Err(not_offered());
        }
        channels::check_open(&thread)?;
        let message = match message {
            Some(id) => Some(read_message(actor, thread.id, id).await?),
            None => None,
        };
        let origin = match &message {
            Some(message) if message.deleted => {
                return Err(Refusal::new(ErrorCode::MessageDeleted, "The message was deleted."));
            }
            Some(message) => Context { bot: bot.clone(), ..Context::of_click(user, message) },
            None => Context::new(bot.clone(), user.clone(), thread.id),
        };
        let token = Token {
            context: Context { is_command: true, is_shortcut: true, ..origin },
            device: actor.identity.device.clone(),
            issued_at: self.now(),
            id: ConnectionId(rand::random()),
            node: None,
            is_from_form: false,
            is_submission: false,
        };
        let token = self.seals()?.seal(&token, token.issued_at);
        let event = AppEvent::Shortcut { callback_id, token: &token, message: message.as_ref() };
        let notice = AppNotice { app: &app, user, thread: &thread, event };
        self.notify_app(&notice, actor.deadline).await
    }

    /// Reports an event to the app of a direct thread. A new assistant thread is usable even if the app misses its start.
    ///
    /// # Errors
    /// `not_found` if the thread has no app with this feature; `invalid_request` for a hidden context; a shard's refusal.
    pub async fn report(&self, actor: Actor<'_>, thread: ThreadId, event: UserEvent) -> Result<Reported, Refusal> {
        let (thread, app) = direct(actor, thread).await?;
        let surfaces = app.manifest.surfaces();
        let (is_offered, context) = match event {
            UserEvent::HomeOpened => (surfaces.has_home(), None),
            UserEvent::MessagesOpened => (true, None),
            UserEvent::AssistantStarted(context) | UserEvent::ContextChanged(_, context) => {
                (surfaces.assistant().is_some(), context)
            }
        };
        if !is_offered {
            return Err(not_offered());
        }
        if let Some(context) = context
            && !picked::offers(actor, PickerSource::Conversations, context).await?
        {
            return Err(invalid("context_thread_id", "must be a channel or server-readable group that you can read"));
        }
        let root = match event {
            UserEvent::AssistantStarted(_) => {
                let handler = self.app_handler().ok_or_else(not_offered)?;
                Some(handler.create_root(&app, thread.id).await?)
            }
            UserEvent::ContextChanged(root, _) => Some(read_message(actor, thread.id, root).await?.id),
            UserEvent::HomeOpened | UserEvent::MessagesOpened => None,
        };
        let notice =
            AppNotice { app: &app, user: &actor.identity.user, thread: &thread, event: AppEvent::User(event, root) };
        let is_acknowledged = self.notify_app(&notice, actor.deadline).await.is_ok();
        Ok(Reported { root, is_acknowledged })
    }

    fn app_handler(&self) -> Option<Arc<dyn Handler>> {
        self.0.handler.get().and_then(Weak::upgrade)
    }

    async fn notify_app(&self, notice: &AppNotice<'_>, deadline: Instant) -> Result<(), Refusal> {
        let handler = self.app_handler().ok_or_else(bot_unavailable)?;
        self.wait_for_bot(deadline, |deadline| handler.notify(notice, deadline)).await
    }
}
