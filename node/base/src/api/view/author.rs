//! JSON view of a message's author.
//!
//! Owns: that JSON, for reports, preserved messages, inbox items and notifications.
//! Must not know: how the author is determined; see [`messenger_proto::model::Message::author`].

use messenger_proto::ids::UserId;
use messenger_proto::model::Message;
use messenger_proto::system_messages::Author;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The kind of an author.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AuthorType {
    /// A person or a bot.
    User,
    /// A back end that posted a system message.
    System,
    /// An incoming webhook.
    IncomingWebhook,
}

/// Who wrote a version of a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "MessageAuthor")]
pub struct AuthorView {
    /// The kind of the author.
    #[serde(rename = "type")]
    pub kind: AuthorType,
    /// The id of the user or the incoming webhook. For a system message, the owner of the API key.
    pub id: String,
    /// The name of the incoming webhook, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The user who created the incoming webhook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_by: Option<String>,
}

impl AuthorView {
    /// The view of an author, for whom `sender` is accountable.
    #[must_use]
    pub fn new(author: Author<'_>, sender: &UserId) -> Self {
        let (kind, name, created_by) = match author {
            Author::User(_) => (AuthorType::User, None, None),
            Author::System => (AuthorType::System, None, None),
            Author::IncomingWebhook(webhook) => {
                (AuthorType::IncomingWebhook, webhook.name, Some(sender.local().to_owned()))
            }
        };
        Self { kind, id: author.id().unwrap_or(sender.local()).to_owned(), name: name.map(str::to_owned), created_by }
    }

    /// The author of a message.
    #[must_use]
    pub fn of(message: &Message) -> Self {
        Self::new(message.author(), &message.sender)
    }

    /// The author of a message, unless that is its sender.
    #[must_use]
    pub fn unless_sender(message: &Message) -> Option<Self> {
        (!matches!(message.author(), Author::User(_))).then(|| Self::of(message))
    }
}
