//! Tools that read messages.
//!
//! Owns: `read_messages`, `read_replies`, `get_message`, `search_messages` and `list_mentions`.
//! Must not know: which messages a caller may see, or how a cursor is sealed.
//! Invariants: every list passes through [`Messages::of`], which drops the messages of encrypted threads.

use super::people::names;
use super::{SCANNED_PAGES_MAX, Tool, given, message_id, page_size, readable_message, readable_thread, thread_id};
use crate::call::Call;
use crate::views::{MessageView, Notice, root_of, text_share};
use messenger_base::api::error::ApiError;
use messenger_gateway::routes::graphql::{self as rest, Page};
use messenger_gateway::routes::mcp;
use messenger_proto::activity::{ActivityFilter, ActivityKind};
use messenger_proto::model::Message;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Serialize, JsonSchema)]
#[allow(clippy::struct_field_names, reason = "the fields are the members of the JSON result")]
pub(super) struct Messages {
    notice: Notice,
    messages: Vec<MessageView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
    /// Present if messages may be missing because a part of the service did not respond.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

impl Messages {
    async fn of(call: &Call, Page { mut items, next, partial }: Page<Message>) -> Result<Self, ApiError> {
        items.retain(|message| message.readable);
        let senders = items.iter().map(|message| message.sender.clone()).collect();
        let names = names(call, senders).await?;
        let share = text_share(items.iter().map(|message| message.content().map_or(0, str::len)).collect());
        let messages = items.iter().map(|message| MessageView::of(message, &names, share)).collect();
        Ok(Self { notice: Notice::default(), messages, next_cursor: next, partial })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReadMessages {
    thread_id: String,
    /// Return messages after this message id or RFC 3339 timestamp, oldest first.
    since: Option<String>,
    /// Return messages before this message id or RFC 3339 timestamp.
    until: Option<String>,
    /// The maximum number of messages. The default is 20.
    #[schemars(range(min = 1, max = 50))]
    limit: Option<u32>,
    /// The `next_cursor` of the previous page.
    cursor: Option<String>,
}

impl Tool for ReadMessages {
    const NAME: &'static str = "read_messages";
    const TITLE: &'static str = "Read a thread";
    const ABOUT: &'static str = "Returns a thread's messages and replies, newest first, or oldest first with `since`. For \
        the unread ones, pass the thread's `last_read_message_id` as `since`. Nothing is marked as read.";
    const OPERATION: &'static str = "listMessages";
    type Output = Messages;

    async fn run(self, call: &Call) -> Result<Messages, ApiError> {
        let limit = page_size(self.limit)?;
        let thread = readable_thread(call, thread_id(&self.thread_id)?).await?.id;
        let query = [("since", given(self.since)), ("until", given(self.until)), ("cursor", given(self.cursor))];
        let page = mcp::list_messages(&call.gateway, call.identity(), thread, &query, limit).await?;
        Messages::of(call, page).await
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReadReplies {
    /// The message that was replied to, or one of its replies.
    message_id: String,
    /// The maximum number of replies. The default is 20.
    #[schemars(range(min = 1, max = 50))]
    limit: Option<u32>,
    /// The `next_cursor` of the previous page.
    cursor: Option<String>,
}

impl Tool for ReadReplies {
    const NAME: &'static str = "read_replies";
    const TITLE: &'static str = "Read the replies to a message";
    const ABOUT: &'static str =
        "Returns the replies under a message, oldest first. Use get_message for the message itself.";
    const OPERATION: &'static str = "listMessages";
    type Output = Messages;

    async fn run(self, call: &Call) -> Result<Messages, ApiError> {
        let limit = page_size(self.limit)?;
        let message = readable_message(call, message_id(&self.message_id)?).await?;
        let root = root_of(&message).unwrap_or(message.id).to_string();
        // A time selects the oldest-first order, and unlike the root's id it works for a user who joined after the root.
        let since = Some("1970-01-01T00:00:00Z".to_owned());
        let query = [("root_id", Some(root)), ("since", since), ("cursor", given(self.cursor))];
        let page = mcp::list_messages(&call.gateway, call.identity(), message.thread, &query, limit).await?;
        Messages::of(call, page).await
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GetMessage {
    message_id: String,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct OneMessage {
    notice: Notice,
    message: MessageView,
}

impl Tool for GetMessage {
    const NAME: &'static str = "get_message";
    const TITLE: &'static str = "Get a message";
    const ABOUT: &'static str =
        "Returns one message with its whole text. Use it for a message that a list has truncated.";
    const OPERATION: &'static str = "getMessage";
    type Output = OneMessage;

    async fn run(self, call: &Call) -> Result<OneMessage, ApiError> {
        let message = readable_message(call, message_id(&self.message_id)?).await?;
        let names = names(call, vec![message.sender.clone()]).await?;
        Ok(OneMessage { notice: Notice::default(), message: MessageView::of(&message, &names, usize::MAX) })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SearchMessages {
    /// Words that must all occur. Use double quotes for a phrase, and a trailing `*` for a prefix. Omit it to list the
    /// newest messages that match the other arguments.
    query: Option<String>,
    /// Return only messages with an `attachment`, or with a `link`.
    has: Option<String>,
    /// Search only this thread.
    thread_id: Option<String>,
    /// Return only messages from the user with this id.
    from: Option<String>,
    /// Return only messages after this message id or RFC 3339 timestamp.
    since: Option<String>,
    /// Return only messages before this message id or RFC 3339 timestamp.
    until: Option<String>,
    /// The maximum number of messages. The default is 20.
    #[schemars(range(min = 1, max = 50))]
    limit: Option<u32>,
    /// The `next_cursor` of the previous page. Repeat the other arguments with it.
    cursor: Option<String>,
}

impl Tool for SearchMessages {
    const NAME: &'static str = "search_messages";
    const TITLE: &'static str = "Search messages";
    const ABOUT: &'static str = "Searches the text of the messages in the user's threads, best match first.";
    const OPERATION: &'static str = "searchMessages";
    type Output = Messages;

    async fn run(self, call: &Call) -> Result<Messages, ApiError> {
        let filter = [
            ("q", self.query),
            ("has", given(self.has)),
            ("thread_id", given(self.thread_id)),
            ("from", given(self.from)),
            ("since", given(self.since)),
            ("until", given(self.until)),
            ("limit", Some(page_size(self.limit)?.to_string())),
            ("cursor", given(self.cursor)),
        ];
        let Page { items, next, partial } = rest::search_messages(&call.gateway, call.identity(), &filter).await?;
        let items = items.into_iter().map(|hit| hit.message).collect();
        Messages::of(call, Page { items, next, partial }).await
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ListMentions {
    /// Also return mentions that the user has read.
    include_read: Option<bool>,
    /// The maximum number of messages. The default is 20.
    #[schemars(range(min = 1, max = 50))]
    limit: Option<u32>,
    /// The `next_cursor` of the previous page. Repeat `include_read` with it.
    cursor: Option<String>,
}

impl Tool for ListMentions {
    const NAME: &'static str = "list_mentions";
    const TITLE: &'static str = "List unread mentions";
    const ABOUT: &'static str =
        "Returns the unread messages that mention the user, newest first. Nothing is marked as read.";
    const OPERATION: &'static str = "listInbox";
    type Output = Messages;

    async fn run(self, call: &Call) -> Result<Messages, ApiError> {
        let limit = page_size(self.limit)?;
        let filter = ActivityFilter { kind: Some(ActivityKind::Mention), unread_only: self.include_read != Some(true) };
        let mut found = Page { items: Vec::new(), next: given(self.cursor), partial: false };
        for scanned in 0..SCANNED_PAGES_MAX {
            if scanned > 0 {
                call.admit(Self::OPERATION).await?;
            }
            let page = mcp::list_inbox(&call.gateway, call.identity(), filter, found.next.take(), limit).await?;
            found.items.extend(page.items.into_iter().map(|item| item.message).filter(|message| message.readable));
            (found.next, found.partial) = (page.next, found.partial || page.partial);
            if found.next.is_none() || !found.items.is_empty() {
                break;
            }
        }
        Messages::of(call, found).await
    }
}
