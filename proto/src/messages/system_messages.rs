//! System messages: messages that a back end posts into a server-readable thread without being a participant.
//!
//! A system message is sent with [`crate::command::SendMessage`] and [`ContentType::System`]. Its sender is the owner of an API key,
//! who changes it with [`crate::message_update::UpdateMessage`].
//!
//! Owns: the requests that read and delete a system message, and the kinds of author that are not users.
//! Must not know: scopes. A node proposes these requests, and a send with that content type, only for a key that has the scope.
//! Invariants: a message's content type never changes, so it is a system message from its send on, or never.

use crate::ids::{MessageId, UserId};
use crate::model::{ContentType, Message};

crate::wire_code! {
    /// An author that is not a user. Its message is incoming for every member, including the user who is named as the sender.
    pub enum NonUserAuthor { 1 => System = "system", 2 => IncomingWebhook = "incoming_webhook" }
}

impl Message {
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
