//! Clicks and forms of Slack apps.
//!
//! The service checks a user's click or submission, and passes it to [`Handler::deliver`]. It is sent to the app as `block_actions`,
//! `view_submission` or `view_closed`. The interaction's token serves as the `trigger_id` and is part of the `response_url`.
//!
//! Owns: those payloads, and the meaning of the app's acknowledgement.
//! Must not know: who may click, or what a token allows.

pub(crate) mod assistant;
pub(crate) mod pickers;
pub(crate) mod responses;
pub(crate) mod views;

use crate::apps::Kind as Request;
use crate::render::{self, Authors};
use crate::{Slack, ids};
use messenger_base::api::card::{Card, Element};
use messenger_erased::{BoxFuture, boxed};
use messenger_gateway::routes::graphql::actor;
use messenger_integrations::cards::block_kit;
use messenger_integrations::interactions::{
    Action, AppNotice, HOME_ID, Handler, Interaction, InvokedCommand, Kind, Outcome, Source, bot_unavailable,
};
use messenger_integrations::slack_apps::{App, LEGACY_TOKEN, TokenKind, app_id};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{MessageId, Millis, ThreadId, UserId};
use messenger_proto::model::{Message, Thread, ThreadKind};
use messenger_service::actor::Actor;
use messenger_service::threads;
use messenger_service::users::profiles;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

impl Handler for Slack {
    fn invoke<'a>(&'a self, command: &'a InvokedCommand, deadline: Instant) -> BoxFuture<'a, Result<(), Refusal>> {
        boxed(crate::events::commands::invoke(self, command, deadline))
    }

    fn notify<'a>(&'a self, notice: &'a AppNotice<'a>, deadline: Instant) -> BoxFuture<'a, Result<(), Refusal>> {
        boxed(crate::events::surfaces::notify(self, notice, deadline))
    }

    fn create_root<'a>(&'a self, app: &'a App, thread: ThreadId) -> BoxFuture<'a, Result<MessageId, Refusal>> {
        boxed(assistant::create_root(self, app, thread))
    }

    fn deliver<'a>(
        &'a self,
        interaction: &'a Interaction,
        deadline: Instant,
    ) -> BoxFuture<'a, Option<Result<Outcome, Refusal>>> {
        boxed(async move {
            // If the registry does not respond, a native bot must still receive its interactions.
            let halfway = Instant::now() + deadline.saturating_duration_since(Instant::now()) / 2;
            let app = timeout_at(halfway, self.app(&interaction.bot, |_| false)).await.ok()?.ok()??;
            Some(self.interact(&app, interaction, deadline).await)
        })
    }
}

impl Slack {
    async fn interact(&self, app: &App, interaction: &Interaction, deadline: Instant) -> Result<Outcome, Refusal> {
        let identity = self.identity(app, TokenKind::Bot).await?;
        let identity = identity.filter(|_| app.manifest.is_interactive()).ok_or_else(bot_unavailable)?;
        let bot = Actor { deadline, ..actor(&self.gateway, &identity) };
        let payload = payload(self, app, bot, interaction).await.map_err(|_| bot_unavailable())?;
        let response =
            self.send((app, app.manifest.interactivity_url()), Request::Interaction, &payload, deadline).await;
        let response = response.map_err(|_| bot_unavailable())?;
        if !matches!(interaction.kind, Kind::Submit { .. }) {
            return Ok(Outcome::Accepted);
        }
        views::outcome(actor(&self.gateway, &identity), &response).await.map_err(|error| {
            tracing::info!(app = %app.id(), error = error.code(), "a Slack app returned an invalid response to a form");
            bot_unavailable()
        })
    }
}

/// A user's username, or the user id if there is none.
pub(crate) async fn username(bot: Actor<'_>, user: &UserId) -> Result<String, Refusal> {
    let seen = profiles::without_presence(bot, std::slice::from_ref(user)).await?.pop();
    Ok(seen.and_then(|seen| seen.profile.username).map_or_else(|| user.to_string(), |name| name.text))
}

/// The name of a thread in the payload of a command or a click.
pub(crate) fn channel_name(thread: &Thread) -> String {
    match (&thread.title, render::channel_type(thread)) {
        (_, "im") => "directmessage".to_owned(),
        (Some(title), _) => render::channel_name(title),
        (None, _) => "privategroup".to_owned(),
    }
}

fn state_of(app: &App, element: &Element, values: &[String]) -> Value {
    let mut state = block_kit::element_state(element, values);
    pickers::translate(app, &mut state);
    state
}

fn action(app: &App, element: Option<&Element>, action: &Action, at: Millis) -> Value {
    let mut entry = element.map_or_else(|| json!({}), |element| state_of(app, element, &action.values));
    entry["block_id"] = json!(action.block_id);
    entry["action_id"] = json!(action.element_id);
    entry["action_ts"] = ids::ts_at(at).into();
    entry
}

/// The members that all interactions and shortcuts have.
pub(crate) async fn base_payload(bot: Actor<'_>, kind: &str, user: &UserId, token: &str) -> Result<Value, Refusal> {
    let name = username(bot, user).await?;
    Ok(json!({
        "type": kind,
        "token": LEGACY_TOKEN,
        "api_app_id": app_id(&bot.identity.user),
        "team": { "id": ids::TEAM, "domain": "messenger" },
        "user": { "id": ids::user(user), "username": name, "name": name, "team_id": ids::TEAM },
        "enterprise": null,
        "is_enterprise_install": false,
        "trigger_id": token,
    }))
}

async fn payload(slack: &Slack, app: &App, bot: Actor<'_>, interaction: &Interaction) -> Result<Value, Refusal> {
    let Interaction { token, user, source, kind, created_at, .. } = interaction;
    let (kind_name, click, inputs) = match kind {
        Kind::Click { action, values } => ("block_actions", Some(action), values.as_slice()),
        Kind::Submit { values } => ("view_submission", None, values.as_slice()),
        Kind::Cancel => ("view_closed", None, [].as_slice()),
    };
    let (thread, payload) =
        tokio::join!(threads::one(bot, interaction.thread), base_payload(bot, kind_name, user, token));
    let mut payload = payload?;
    let (card, message_ts) = match source {
        Source::Form(open) => {
            payload["view"] = if open.id == HOME_ID {
                views::render_home(app, user, &open.form, inputs)
            } else {
                views::render(app, &open.id, &open.form, inputs)
            };
            match (click, kind) {
                (Some(click), _) => {
                    let element = open.form.form.element(&click.block_id, &click.element_id);
                    payload["actions"] = json!([action(app, element, click, *created_at)]);
                    payload["container"] = json!({ "type": "view", "view_id": payload["view"]["id"] });
                }
                (None, Kind::Cancel) => payload["is_cleared"] = false.into(),
                (None, _) => payload["response_urls"] = json!([]),
            }
            return Ok(payload);
        }
        Source::Message(message) => {
            let authors =
                Authors::load(bot, app, std::slice::from_ref::<Message>(message), slack.base_url(app)).await?;
            payload["message"] = render::message(message, &authors.in_thread(thread.as_ref().map_err(Refusal::clone)?));
            (Card::of(message), ids::ts(message.id))
        }
        Source::Private(private) => (private.card.clone(), ids::ts_at(*created_at)),
    };
    let (thread_kind, name) = match thread {
        Ok(thread) => (thread.kind, channel_name(&thread)),
        // The private reply to a shortcut can be in a thread that the bot cannot read.
        Err(refusal) if refusal.code.status() < 500 => (ThreadKind::Group, "privategroup".to_owned()),
        Err(refusal) => return Err(refusal),
    };
    let channel = ids::channel(app, interaction.thread, thread_kind);
    let is_ephemeral = matches!(source, Source::Private(_));
    payload["container"] =
        json!({ "type": "message", "message_ts": message_ts, "channel_id": channel, "is_ephemeral": is_ephemeral });
    if let Some(root) = payload["message"].get("thread_ts").cloned() {
        payload["container"]["thread_ts"] = root;
    }
    payload["channel"] = json!({ "id": channel, "name": name });
    payload["response_url"] = responses::url(slack, app, token).into();
    payload["state"] = json!({ "values": {} });
    if let Some(click) = click {
        let element = card.as_ref().and_then(|card| card.element(&click.block_id, &click.element_id));
        if let Some(element) = element.filter(|element| !matches!(element, Element::Button(_))) {
            let state = state_of(app, element, &click.values);
            payload["state"]["values"][&click.block_id][&click.element_id] = state;
        }
        payload["actions"] = json!([action(app, element, click, *created_at)]);
    }
    Ok(payload)
}
