//! System messages: messages that a back end posts into a server-readable thread without being a participant.
//!
//! A system message is sent with [`crate::command::SendMessage`] and [`ContentType::System`]. Its sender is the owner of an API key,
//! who changes it with [`crate::message_update::UpdateMessage`].
//!
//! Owns: the requests that read and delete a system message, and who the author of a message is.
//! Must not know: scopes. A node proposes these requests, and a send with that content type, only for a key that has the scope.
//! Invariants: a message's content type never changes, so it is a system message from its send on, or never.

use crate::ids::{MessageId, UserId};
use crate::incoming_webhook::PostingWebhook;
use crate::model::{ContentType, Message};

crate::wire_code! {
    /// An author that is not a user. Its message is incoming for every member, including the user who is named as the sender.
    pub enum NonUserAuthor { 1 => System = "system", 2 => IncomingWebhook = "incoming_webhook" }
}

/// Who wrote a version of a message. Its sender is the user who is accountable for it, whose rights and blocks apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Author<'a> {
    /// The sender.
    User(&'a UserId),
    /// A back end, with an API key of the sender.
    System,
    /// An incoming webhook that the sender created.
    IncomingWebhook(PostingWebhook<'a>),
}

impl<'a> Author<'a> {
    /// The id of the user or the incoming webhook.
    #[must_use]
    pub fn id(self) -> Option<&'a str> {
        match self {
            Self::User(user) => Some(user.local()),
            Self::System => None,
            Self::IncomingWebhook(webhook) => Some(webhook.id.as_str()),
        }
    }
}

impl Message {
    /// Who wrote this version of the message.
    #[must_use]
    pub fn author(&self) -> Author<'_> {
        match self.webhook_author() {
            Some(webhook) => Author::IncomingWebhook(webhook),
            None if self.is_system() => Author::System,
            None => Author::User(&self.sender),
        }
    }

    /// Whether it is a system message.
    #[must_use]
    pub fn is_system(&self) -> bool {
        self.content_type == ContentType::System
    }
}

crate::wire_struct! {
    /// Deletes a system message of `sender`. Succeeds if it is already deleted.
    pub struct DeleteSystemMessage { 1 => id: MessageId, 2 => sender: UserId }
}

crate::wire_struct! {
    /// Returns a message if it is a system message of `sender`.
    pub struct SystemMessageQuery { 1 => id: MessageId, 2 => sender: UserId }
}

crate::wire_struct! {
    /// The response to [`SystemMessageQuery`].
    pub struct SystemMessageAnswer { 1 => message: Option<Box<Message>> }
}
