//! The JSON of interactions, forms and private messages, and their frames.
//!
//! Owns: their members, and with them their schemas.
//! Must not know: who receives them, or what a token or a state contains.

#![allow(missing_docs, reason = "doc comments here are API descriptions, and most members are described by their type")]

use super::card::{Card, Form};
use super::frames::Kind;
use super::time::Rfc3339;
use super::view::MessageView;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum InteractionType {
    Click,
    Submit,
    Cancel,
}

/// An element of a card or form, and its values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "InteractionAction")]
pub struct Action {
    pub block_id: String,
    pub element_id: String,
    /// A button's value if it has one, the values of the chosen options, or the entered text.
    pub values: Vec<String>,
}

/// A click or a form submission, as the bot receives it.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Interaction")]
pub struct InteractionView<'a> {
    pub id: &'a str,
    pub r#type: InteractionType,
    /// Lets the bot respond for 30 minutes.
    pub token: &'a str,
    pub created_at: Rfc3339,
    pub bot_id: &'a UserId,
    /// The authenticated user who interacted.
    pub user_id: &'a UserId,
    pub thread_id: ThreadId,
    /// The stored message that the user clicked, or that led to the form or private message.
    pub message_id: Option<MessageId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Action")]
    pub action: Option<&'a Action>,
    /// The values of a form's inputs, by block id.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "BTreeMap<String, Vec<String>>")]
    pub inputs: Option<BTreeMap<&'a str, &'a [String]>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "MessageView")]
    pub message: Option<MessageView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "ClickedPrivateMessage")]
    pub private_message: Option<ClickedPrivateMessage<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "FormReference")]
    pub form: Option<FormReference<'a>>,
}

/// The private message that a user clicked.
#[derive(Serialize, JsonSchema)]
pub struct ClickedPrivateMessage<'a> {
    pub id: &'a str,
    pub content: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Card")]
    pub card: Option<&'a Card>,
}

/// The form that an interaction came from, with the values that the bot attached to it.
#[derive(Serialize, JsonSchema)]
pub struct FormReference<'a> {
    pub id: &'a str,
    pub callback_id: &'a str,
    pub metadata: &'a str,
}

/// A form to show to the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "OpenForm")]
pub struct FormView {
    /// It stays the same when the form is updated or replaced.
    pub id: String,
    pub thread_id: ThreadId,
    pub bot_id: UserId,
    pub form: Form,
    /// An opaque value for `POST /v1/interactions`.
    pub state: String,
    /// Whether the bot wants a `cancel` interaction when the user closes the form.
    pub notify_on_cancel: bool,
}

/// A user clicked one of your cards or submitted one of your forms. Acknowledge it within 3 seconds with
/// `POST /v1/interactions/responses`. It is sent to one of your connections, and is not replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "interaction"))]
pub struct InteractionFrame<'a> {
    #[serde(flatten)]
    pub interaction: InteractionView<'a>,
}

impl Kind for InteractionFrame<'_> {
    const T: &'static str = "interaction";
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum FormOp {
    Open,
    Push,
    Update,
}

/// A bot opened or updated a form after an interaction on this device. `open` replaces all open forms, `push` covers the
/// current one, and `update` replaces the form with the same `id` if it is still open. It is not replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "form"))]
pub struct FormFrame<'a> {
    pub op: FormOp,
    #[serde(flatten)]
    pub form: FormView,
    /// The interaction that opened the form.
    pub interaction_id: &'a str,
}

impl Kind for FormFrame<'_> {
    const T: &'static str = "form";
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum PrivateMessageOp {
    Created,
    Updated,
    Deleted,
}

/// A bot sent, updated or deleted a message that only you can see. It is not stored or replayed.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "t", rename(serialize = "private_message"))]
pub struct PrivateMessageFrame<'a> {
    pub op: PrivateMessageOp,
    pub id: &'a str,
    pub thread_id: ThreadId,
    pub sender_id: &'a UserId,
    /// The root of the reply thread in which to show it.
    pub root_id: Option<MessageId>,
    /// The text, or the card's fallback. It is empty after a deletion.
    pub content: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Card")]
    pub card: Option<&'a Card>,
    /// An opaque value for `POST /v1/interactions`, present with `card`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub state: Option<String>,
    pub at: Rfc3339,
}

impl Kind for PrivateMessageFrame<'_> {
    const T: &'static str = "private_message";
}
