//! Tools that write.
//!
//! Owns: `send_message`, `reply_to_message`, `add_reaction` and `remove_reaction`.
//! Must not know: the limits of a message; the REST parser applies them.
//! Invariants: a result has only ids, because the caller may lack `chat.read`.

use super::{Access, Tool, given, message_id, readable_message, readable_thread, thread_id};
use crate::call::Call;
use crate::views::root_of;
use messenger_base::api::error::ApiError;
use messenger_gateway::parse::send::SendRequest;
use messenger_gateway::routes::graphql as rest;
use messenger_proto::emoji::Emoji;
use messenger_proto::ids::{MessageId, ThreadId};
use messenger_proto::model::Message;
use messenger_proto::request::Replied;
use messenger_service::actor::idempotency::IdempotencyKey;
use messenger_service::messages;
use messenger_service::moderation::audit::Ending;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The message that was sent or reacted to.
#[derive(Serialize, JsonSchema)]
pub(super) struct Written {
    message_id: String,
    thread_id: String,
}

impl Written {
    /// Also completes the audit record.
    fn of(call: &Call, message: &Message, ending: Ending) -> Self {
        let mut state = call.state();
        (state.target.thread, state.target.message) = (Some(message.thread), Some(message.id));
        state.ending = ending;
        Self { message_id: message.id.to_string(), thread_id: message.thread.to_string() }
    }
}

/// A message to send.
struct Outgoing {
    thread: ThreadId,
    root: Option<MessageId>,
    text: String,
    mentions: Option<Vec<String>>,
    key: Option<String>,
}

impl Outgoing {
    fn request(&self) -> Result<SendRequest, ApiError> {
        let mentions = self.mentions.as_ref().filter(|users| !users.is_empty());
        let body = json!({ "content": self.text, "root_id": self.root, "mentions": mentions });
        SendRequest::parse(body.to_string().as_bytes())
    }

    async fn send(mut self, call: &Call) -> Result<Written, ApiError> {
        let key = given(self.key.take()).map(|key| IdempotencyKey::new(&key)).transpose();
        let key = key.map_err(|complaint| ApiError::field("idempotency_key", complaint))?;
        let draft = self
            .request()?
            .numbered(&call.identity().user, self.thread, key.as_ref())
            .into_draft(&call.identity().user);
        let (rates, hook) = (rest::rates(&call.gateway), call.gateway.send_hook());
        let Replied { replayed, body: reply } =
            messages::send(call.actor(), rates, hook, key.as_ref(), self.thread, draft).await?;
        let recipients = reply.message.receipts.as_ref().map(|receipts| receipts.of);
        let ending = Ending { replayed: replayed || reply.duplicate, recipients, ..Ending::done(202) };
        Ok(Written::of(call, &reply.message, ending))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SendMessage {
    thread_id: String,
    /// The message, in Markdown.
    text: String,
    /// The ids of up to 50 users to notify. Also write `@username` in the text, which alone notifies no one.
    mentions: Option<Vec<String>>,
    /// A random string that is unique to this message. A retry with the same key does not send it twice.
    idempotency_key: Option<String>,
}

impl Tool for SendMessage {
    const NAME: &'static str = "send_message";
    const TITLE: &'static str = "Send a message";
    const ABOUT: &'static str = "Sends a message to a thread as the user. All members of the thread can read it.";
    const OPERATION: &'static str = "sendMessage";
    const ACCESS: Access = Access::Sends("/mcp#send_message");
    type Output = Written;

    async fn run(self, call: &Call) -> Result<Written, ApiError> {
        let thread = thread_id(&self.thread_id)?;
        call.state().target.thread = Some(thread);
        readable_thread(call, thread).await?;
        let Self { text, mentions, idempotency_key: key, .. } = self;
        Outgoing { thread, root: None, text, mentions, key }.send(call).await
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReplyToMessage {
    /// The message to reply to, or one of its replies.
    message_id: String,
    /// The reply, in Markdown.
    text: String,
    /// The ids of up to 50 users to notify. Also write `@username` in the text, which alone notifies no one.
    mentions: Option<Vec<String>>,
    /// A random string that is unique to this reply. A retry with the same key does not send it twice.
    idempotency_key: Option<String>,
}

impl Tool for ReplyToMessage {
    const NAME: &'static str = "reply_to_message";
    const TITLE: &'static str = "Reply to a message";
    const ABOUT: &'static str = "Sends a reply under a message as the user. All members of the thread can read it.";
    const OPERATION: &'static str = "sendMessage";
    const ACCESS: Access = Access::Sends("/mcp#reply_to_message");
    type Output = Written;

    async fn run(self, call: &Call) -> Result<Written, ApiError> {
        let parent = target(call, &self.message_id).await?;
        let root = Some(root_of(&parent).unwrap_or(parent.id));
        let Self { text, mentions, idempotency_key: key, .. } = self;
        Outgoing { thread: parent.thread, root, text, mentions, key }.send(call).await
    }
}

/// Reads the message that a write refers to, and names it in the audit record.
async fn target(call: &Call, id: &str) -> Result<Message, ApiError> {
    let id = message_id(id)?;
    call.state().target.message = Some(id);
    readable_message(call, id).await
}

fn emoji(text: &str) -> Result<Emoji, ApiError> {
    Emoji::new(text).map_err(|_| ApiError::field("emoji", "must be 1 to 64 bytes without control characters"))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AddReaction {
    message_id: String,
    /// The emoji character itself, such as 👍. Use `:name:` only for a custom emoji of this server.
    emoji: String,
}

impl Tool for AddReaction {
    const NAME: &'static str = "add_reaction";
    const TITLE: &'static str = "React to a message";
    const ABOUT: &'static str = "Adds an emoji reaction to a message as the user.";
    const OPERATION: &'static str = "addReaction";
    const ACCESS: Access = Access::Reacts("/mcp#add_reaction");
    type Output = Written;

    async fn run(self, call: &Call) -> Result<Written, ApiError> {
        let message = target(call, &self.message_id).await?;
        messages::react(call.actor(), None, message.id, emoji(&self.emoji)?).await?;
        Ok(Written::of(call, &message, Ending::done(200)))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RemoveReaction {
    message_id: String,
    /// The emoji, as the message's `reactions` list it.
    emoji: String,
}

impl Tool for RemoveReaction {
    const NAME: &'static str = "remove_reaction";
    const TITLE: &'static str = "Remove a reaction";
    const ABOUT: &'static str = "Removes one of the user's own reactions from a message.";
    const OPERATION: &'static str = "removeReaction";
    const ACCESS: Access = Access::Reacts("/mcp#remove_reaction");
    type Output = Written;

    async fn run(self, call: &Call) -> Result<Written, ApiError> {
        let message = target(call, &self.message_id).await?;
        messages::unreact(call.actor(), message.id, emoji(&self.emoji)?).await?;
        Ok(Written::of(call, &message, Ending::done(204)))
    }
}
