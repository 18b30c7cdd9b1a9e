//! Routes for the bot's side of interactions: responses, form updates, private messages and the tokens of slash commands.
//!
//! Owns: their bodies, and the use case that each `action` selects.
//! Must not know: what a token contains or permits.

use super::require_read;
use super::values::{BotAction, ByBlock, required};
use crate::GatewayState;
use crate::parse::body::{JsonBody, read_body};
use crate::parse::extract::{Caller, PinPath, ThreadPath};
use crate::parse::read::request;
use crate::parse::values::Bounded;
use crate::routes::operation::{Operation, PROGRAM_WRITE, Success, Verb, body, success};
use crate::routes::respond::json_done;
use crate::routing::on;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use messenger_base::api::card::{Card, Form};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_integrations::interactions::{Content, NewForm, Outcome};
use messenger_proto::error::ErrorCode as E;
use messenger_proto::ids::{LocalUserId, MessageId};
use messenger_proto::limits::CIPHERTEXT_MAX;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// The maximum length of a token or a form id.
const TOKEN_MAX: usize = 2_048;
/// The maximum length of the error of one input, in bytes.
const ERROR_MAX: usize = 1_000;
const CALLBACK_ID_MAX: usize = NewForm::CALLBACK_ID_MAX;
const METADATA_MAX: usize = NewForm::METADATA_MAX;

const RECEIPT: &[Success] = &[success::<InteractionReceipt>(200, "The request succeeded.")];

pub(crate) const OPERATIONS: &[Operation] = &[
    Operation {
        verb: Verb::Post,
        path: "/v1/interactions/responses",
        handler: |method| on(method, respond),
        id: "respondToInteraction",
        tag: "messages",
        summary: "Respond to an interaction",
        about: "Any action acknowledges a click. A form submission is completed by `acknowledge`, `form_errors`, \
            `replace_form`, `push_form` or `close_forms`, within 3 seconds. `open_form` is valid for a minute after the \
            interaction, and the other actions for 30 minutes.",
        body: body::<InteractionResponse>(
            || json!({ "token": "dG9rZW4", "action": "update_message", "content": "Approved" }),
        ),
        successes: RECEIPT,
        errors: &[E::InteractionExpired, E::Forbidden, E::MessageDeleted, E::ChangeWindowClosed],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/interactions/form-updates",
        handler: |method| on(method, update_form),
        id: "updateForm",
        tag: "messages",
        summary: "Update an open form",
        about: "Replaces one of your forms, if its user still has it open.",
        body: body::<FormUpdate>(
            || json!({ "form_id": "Zm9ybQ", "form": { "title": "Ticket", "blocks": [{ "type": "divider" }] } }),
        ),
        successes: RECEIPT,
        errors: &[E::InteractionExpired, E::Forbidden],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/private-messages",
        handler: |method| on(method, send_private),
        id: "sendPrivateMessage",
        tag: "messages",
        summary: "Send a private message",
        about: "Shows a message to one participant of a server-readable thread, on the devices that are connected now. \
            It is not stored. The caller must use an API key.",
        body: body::<NewPrivateMessage>(|| json!({ "user_id": "bob", "content": "Only you can see this." })),
        successes: RECEIPT,
        errors: &[E::NotFound, E::NotAMember, E::Forbidden],
        ..PROGRAM_WRITE
    },
    Operation {
        verb: Verb::Post,
        path: "/v1/threads/{thread_id}/messages/{message_id}/interaction-token",
        handler: |method| on(method, command_token),
        id: "createCommandToken",
        tag: "messages",
        summary: "Get the interaction token of a slash command",
        about: "Returns a token with which the invoked bot can reply privately or open a form. Its time limits count \
            from the message. It also requires `chat.read`.",
        successes: &[success::<CommandToken>(200, "The token.")],
        errors: &[E::NotFound, E::NotAMember, E::Forbidden, E::InteractionExpired],
        ..PROGRAM_WRITE
    },
];

request! {
    /// A bot's response to an interaction. Members that its action does not use are ignored.
    struct InteractionResponse {
        /// The interaction's token.
        token: Bounded<TOKEN_MAX>,
        action: BotAction,
        /// The text for `update_message` and `private_message`. It defaults to the card's fallback.
        content: Option<Bounded<CIPHERTEXT_MAX>>,
        card: Option<Card>,
        /// Required for `open_form`, `replace_form` and `push_form`.
        form: Option<Form>,
        /// A name that is returned with the form's interactions.
        callback_id: Option<Bounded<CALLBACK_ID_MAX>>,
        /// Private data that is returned with the form's interactions. The user cannot read or change it.
        metadata: Option<Bounded<METADATA_MAX>>,
        /// Whether you receive a `cancel` interaction when the user closes the form.
        notify_on_cancel: Option<bool>,
        /// Required for `form_errors`: the error of each invalid input, by block id.
        errors: Option<ByBlock<Bounded<ERROR_MAX>>>,
    }
}

request! {
    /// The new definition of an open form. An omitted member is reset.
    struct FormUpdate {
        /// The form's id.
        form_id: Bounded<TOKEN_MAX>,
        form: Form,
        callback_id: Option<Bounded<CALLBACK_ID_MAX>>,
        metadata: Option<Bounded<METADATA_MAX>>,
        notify_on_cancel: Option<bool>,
    }
}

request! {
    /// A message for one participant. It needs `content` or `card`.
    struct NewPrivateMessage {
        user_id: LocalUserId,
        content: Option<Bounded<CIPHERTEXT_MAX>>,
        card: Option<Card>,
        /// The root of the reply thread in which to show it.
        root_id: Option<MessageId>,
    }
}

/// The result of a bot's request. It does not reveal whether the user is connected.
#[derive(Serialize, JsonSchema)]
struct InteractionReceipt {
    /// The id of the private message or form, if the request sent one.
    id: Option<String>,
}

/// The interaction token of a slash command.
#[derive(Serialize, JsonSchema)]
struct CommandToken {
    token: String,
    expires_at: Rfc3339,
}

fn or_empty<const MAX: usize>(text: Option<Bounded<MAX>>) -> String {
    text.map(|Bounded(text)| text).unwrap_or_default()
}

fn receipt(state: &GatewayState, id: Option<String>) -> Result<Response, ApiError> {
    json_done(state, StatusCode::OK, &InteractionReceipt { id }, 512)
}

/// `POST /v1/interactions/responses`
async fn respond(
    State(state): State<GatewayState>,
    Caller(bot): Caller,
    JsonBody(body): JsonBody<InteractionResponse>,
) -> Result<Response, ApiError> {
    let InteractionResponse { token, action, content, card, form, callback_id, metadata, notify_on_cancel, errors } =
        body;
    let (interactions, bot, token) = (state.interactions(), state.actor(&bot), token.0.as_str());
    let content = Content { content: or_empty(content), card };
    let form = required("form", form).map(|form| NewForm {
        form,
        callback_id: or_empty(callback_id),
        metadata: or_empty(metadata),
        notify_on_cancel: notify_on_cancel.unwrap_or_default(),
        name: None,
    });
    let outcome = match action {
        BotAction::UpdateMessage => {
            Box::pin(interactions.update_message(bot, token, content)).await?;
            return receipt(&state, None);
        }
        BotAction::DeleteMessage => {
            Box::pin(interactions.delete_message(bot, token)).await?;
            return receipt(&state, None);
        }
        BotAction::PrivateMessage => {
            let sent = Box::pin(interactions.reply_privately(bot, token, content)).await?;
            return receipt(&state, Some(sent.id));
        }
        BotAction::OpenForm => {
            let form = form?;
            let sent = Box::pin(interactions.open_form(bot, token, form)).await?;
            return receipt(&state, Some(sent.id));
        }
        BotAction::Acknowledge => Outcome::Accepted,
        BotAction::CloseForms => Outcome::CloseAll,
        BotAction::ReplaceForm => Outcome::Replace(Box::new(form?)),
        BotAction::PushForm => Outcome::Push(Box::new(form?)),
        BotAction::FormErrors => {
            let ByBlock(errors) = required("errors", errors.filter(|errors| !errors.0.is_empty()))?;
            Outcome::Errors(errors.into_iter().map(|(block, Bounded(text))| (block, text)).collect())
        }
    };
    Box::pin(interactions.acknowledge(bot, token, outcome)).await?;
    receipt(&state, None)
}

/// `POST /v1/interactions/form-updates`
async fn update_form(
    State(state): State<GatewayState>,
    Caller(bot): Caller,
    JsonBody(FormUpdate { form_id, form, callback_id, metadata, notify_on_cancel }): JsonBody<FormUpdate>,
) -> Result<Response, ApiError> {
    let form = NewForm {
        form,
        callback_id: or_empty(callback_id),
        metadata: or_empty(metadata),
        notify_on_cancel: notify_on_cancel.unwrap_or_default(),
        name: None,
    };
    let sent = Box::pin(state.interactions().update_form(state.actor(&bot), &form_id.0, form)).await?;
    receipt(&state, Some(sent.id))
}

/// `POST /v1/threads/{id}/private-messages`
async fn send_private(
    State(state): State<GatewayState>,
    Caller(bot): Caller,
    path: ThreadPath,
    request: Request,
) -> Result<Response, ApiError> {
    let thread = path.id()?;
    let NewPrivateMessage { user_id, content, card, root_id } = read_body(&state, request).await?;
    let user = bot.user.peer(&user_id);
    let (bot, content) = (state.actor(&bot), Content { content: or_empty(content), card });
    let sent = Box::pin(state.interactions().send_private(bot, thread, &user, root_id, content)).await?;
    receipt(&state, Some(sent.id))
}

/// `POST /v1/threads/{id}/messages/{id}/interaction-token`
async fn command_token(
    State(state): State<GatewayState>,
    Caller(bot): Caller,
    PinPath(thread, message): PinPath,
) -> Result<Response, ApiError> {
    require_read(&bot)?;
    let (token, expires_at) =
        Box::pin(state.interactions().token_for_command(state.actor(&bot), (thread, message))).await?;
    json_done(&state, StatusCode::OK, &CommandToken { token, expires_at: Rfc3339(expires_at) }, 512)
}
