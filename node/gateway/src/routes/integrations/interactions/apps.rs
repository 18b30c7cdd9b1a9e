//! Routes for the user's side of Slack apps: their list, Home tabs, shortcuts and assistant threads.
//!
//! Owns: their bodies and responses.
//! Must not know: who may reach an app, or Slack's payloads.

use super::require_read;
use super::values::{AppEventType, BLOCK_ID_MAX, required};
use crate::GatewayState;
use crate::parse::body::read_body;
use crate::parse::extract::{Caller, ThreadPath};
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{DONE, OF_THREAD, Operation, PROGRAM_READ, PROGRAM_WRITE, Verb, body, success};
use crate::routes::respond::{json, json_done, no_content};
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::app_surfaces::{Shortcut, SuggestedPrompt};
use messenger_base::api::card::Block;
use messenger_base::api::error::ApiError;
use messenger_integrations::interactions::UserEvent;
use messenger_integrations::slack_apps::App;
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, MessageId, ThreadId, UserId};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        path: "/v1/slack-apps",
        handler: |method| on(method, list),
        id: "listInstalledApps",
        tag: "users",
        summary: "List the Slack apps that you can use",
        about: "Returns the shortcuts of each app, and whether it has a Home tab and an assistant. The list can be 2 \
            seconds old. A guest receives only the apps whose bots are in the guest's threads.",
        successes: &[success::<InstalledApps>(200, "The apps, oldest first.")],
        ..PROGRAM_READ
    },
    Operation {
        path: "/v1/threads/{thread_id}/app-home",
        handler: |method| on(method, home),
        id: "getAppHome",
        tag: "threads",
        summary: "Get an app's Home tab",
        about: "Returns the view that a Slack app has published for you. The thread is your server-readable 1:1 with \
            its bot.",
        successes: &[success::<AppHome>(200, "The view.")],
        errors: OF_THREAD,
        ..PROGRAM_READ
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/app-events",
        handler: |method| on(method, report),
        id: "reportAppEvent",
        tag: "threads",
        summary: "Open an app or start an assistant thread",
        about: "Notifies the Slack app of a server-readable 1:1, and waits up to 3 seconds for the acknowledgement. It \
            also requires `chat.read`. Do not retry `assistant_started` automatically, because each request creates a \
            root message.",
        body: body::<NewAppEvent>(|| json!({ "type": "home_opened" })),
        successes: &[success::<AppEventResult>(200, "The result.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/shortcuts",
        handler: |method| on(method, run_shortcut),
        id: "runShortcut",
        tag: "threads",
        summary: "Run an app's shortcut",
        about: "Delivers a shortcut from a server-readable thread, and waits up to 3 seconds for the acknowledgement. A \
            message shortcut sends the message to the app, even if its bot is not a member. It also requires \
            `chat.read`. Do not retry automatically.",
        body: body::<ShortcutRun>(|| json!({ "bot_id": "tickets", "callback_id": "new_ticket" })),
        successes: DONE,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::MessageDeleted, E::BotUnavailable],
        ..PROGRAM_WRITE
    },
];

request! {
    /// What the user did in the 1:1 with an app.
    struct NewAppEvent {
        r#type: AppEventType,
        /// Required for `context_changed`: the root of the assistant thread.
        root_id: Option<MessageId>,
        /// For `assistant_started` and `context_changed`: the channel or group to discuss. The app receives its id.
        context_thread_id: Option<ThreadId>,
    }
}

request! {
    /// A shortcut to run.
    #[allow(clippy::struct_field_names, reason = "these are the names in JSON")]
    struct ShortcutRun {
        bot_id: LocalUserId,
        callback_id: Bounded<BLOCK_ID_MAX>,
        /// Required for a message shortcut, and omitted for a global one.
        message_id: Option<MessageId>,
    }
}

/// The Slack apps that a user can use.
#[derive(Serialize, JsonSchema)]
struct InstalledApps<'a> {
    apps: Vec<InstalledApp<'a>>,
}

/// What a Slack app offers to users.
#[derive(Serialize, JsonSchema)]
struct InstalledApp<'a> {
    bot_id: &'a UserId,
    name: &'a str,
    description: Option<&'a str>,
    has_home: bool,
    /// Whether the app has assistant threads. Unless it is an agent, it responds to each direct message in a reply thread.
    is_assistant: bool,
    /// Whether the app is an agent, which offers its prompts in the 1:1 itself, and chooses where it responds.
    is_agent: bool,
    /// The suggested prompts, until an `assistant` or `app_prompts` frame has others.
    prompts: &'a [SuggestedPrompt],
    shortcuts: &'a [Shortcut],
}

impl<'a> InstalledApp<'a> {
    fn of(app: &'a App) -> Self {
        let (manifest, surfaces) = (&app.manifest, app.manifest.surfaces());
        let (description, prompts) = surfaces.assistant().unwrap_or_default();
        Self {
            bot_id: &app.bot,
            name: manifest.name(),
            description: description.or_else(|| manifest.description()),
            has_home: surfaces.has_home(),
            is_assistant: surfaces.assistant().is_some(),
            is_agent: surfaces.is_agent(),
            prompts,
            shortcuts: if manifest.is_interactive() { surfaces.shortcuts.as_slice() } else { &[] },
        }
    }
}

/// The Home tab of an app.
#[derive(Serialize, JsonSchema)]
struct AppHome {
    /// The blocks of a form.
    blocks: Vec<Block>,
    /// An opaque value for clicks with `POST /v1/interactions`, or null if the app has published no view.
    state: Option<String>,
}

/// The result of an event.
#[derive(Serialize, JsonSchema)]
struct AppEventResult {
    /// False if the app subscribes to the event, but did not acknowledge it. The event is not retried.
    acknowledged: bool,
    /// The root of the assistant thread.
    root_id: Option<MessageId>,
}

/// `GET /v1/slack-apps`
async fn list(State(state): State<GatewayState>, Caller(user): Caller) -> Result<Response, ApiError> {
    let apps = Box::pin(state.interactions().apps(state.actor(&user))).await?;
    let view = InstalledApps { apps: apps.iter().map(|app| InstalledApp::of(app)).collect() };
    json(&state, StatusCode::OK, &view, 16 + 512 * apps.len())
}

/// `GET /v1/threads/{id}/app-home`
async fn home(State(state): State<GatewayState>, Caller(user): Caller, path: ThreadPath) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let home = Box::pin(state.interactions().home(state.actor(&user), thread)).await?;
    let (blocks, sealed) = home.map(|home| (home.blocks, home.state)).unzip();
    let size = 32 + 2 * sealed.as_ref().map_or(0, String::len);
    json(&state, StatusCode::OK, &AppHome { blocks: blocks.unwrap_or_default(), state: sealed }, size)
}

/// `POST /v1/threads/{id}/app-events`
async fn report(
    State(state): State<GatewayState>,
    Caller(user): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let NewAppEvent { r#type, root_id, context_thread_id } = read_body(&state, request).await?;
    require_read(&user)?;
    let event = match r#type {
        AppEventType::HomeOpened => UserEvent::HomeOpened,
        AppEventType::MessagesOpened => UserEvent::MessagesOpened,
        AppEventType::AssistantStarted => UserEvent::AssistantStarted(context_thread_id),
        AppEventType::ContextChanged => UserEvent::ContextChanged(required("root_id", root_id)?, context_thread_id),
    };
    let reported = Box::pin(state.interactions().report(state.actor(&user), thread, event)).await?;
    let result = AppEventResult { acknowledged: reported.is_acknowledged, root_id: reported.root };
    json_done(&state, StatusCode::OK, &result, 64)
}

/// `POST /v1/threads/{id}/shortcuts`
async fn run_shortcut(
    State(state): State<GatewayState>,
    Caller(user): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let ShortcutRun { bot_id, callback_id, message_id } = read_body(&state, request).await?;
    require_read(&user)?;
    let bot = user.user.peer(&bot_id);
    let shortcut = (&bot, callback_id.0.as_str());
    Box::pin(state.interactions().run_shortcut(state.actor(&user), (thread, message_id), shortcut)).await?;
    Ok(no_content())
}
