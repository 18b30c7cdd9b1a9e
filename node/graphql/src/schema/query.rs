//! The root fields of queries.
//!
//! Owns: their arguments, and the REST operation that each counts as.
//! Must not know: how lists are ordered or how searches match.

use super::channel::Channel;
use super::connection::{
    ChannelConnection, ConversationConnection, Highlight, MessageConnection, MessageEdge, UserConnection, Window,
};
use super::conversation::Conversation;
use super::message::Message;
use super::scalars::{DateTime, parse_id};
use super::user::User;
use crate::failure::Failure;
use crate::loaders::summary_bytes;
use crate::run::Run;
use async_graphql::{Context, Enum, ID, Object};
use messenger_base::api::error::ApiError;
use messenger_base::api::time::Rfc3339;
use messenger_base::api::view::{ChannelView, MessageView};
use messenger_gateway::routes::graphql as rest;
use messenger_proto::inbox::ThreadList;
use messenger_service::users::profiles;
use messenger_service::{channels, messages, threads};
use std::sync::Arc;

/// Something that a message contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Enum)]
enum MessageFeature {
    Attachment,
    Link,
}

pub(crate) struct Query;

/// Every field requires the `chat.read` scope.
#[Object]
impl Query {
    /// Your own profile.
    async fn me(&self, ctx: &Context<'_>) -> Result<User, Failure> {
        let run = Run::of(ctx);
        let _turn = run.begin_read("getMe").await?;
        Ok(profiles::own(run.actor(), run.api.gateway.now()).await?.into())
    }

    /// Null if the user does not exist or has never signed in.
    async fn user(&self, ctx: &Context<'_>, id: ID) -> Result<Option<User>, Failure> {
        let user = User::named(parse_id("id", &id)?);
        Ok(user.seen(ctx).await?.map(|_| user))
    }

    /// Your conversations, most recently active first.
    async fn conversations(
        &self,
        ctx: &Context<'_>,
        first: Option<i32>,
        after: Option<String>,
        #[graphql(desc = "List the message requests that you have not accepted instead.")] requested: Option<bool>,
    ) -> Result<ConversationConnection, Failure> {
        let (run, window) = (Run::of(ctx), Window::new(first, after.as_deref())?);
        let list = if requested == Some(true) { ThreadList::Requested } else { ThreadList::Accepted };
        let _turn = run.begin_read("listThreads").await?;
        let (gateway, viewer) = (&run.api.gateway, &run.client.identity);
        let page = rest::list_threads(gateway, viewer, list, window.cursor.clone(), window.limit).await?;
        run.add_loaded(page.items.iter().map(summary_bytes).sum());
        Ok(ConversationConnection::new(&window, page, |summary| Conversation::Listed(Arc::new(summary))))
    }

    /// Null, with an error, if the conversation does not exist or you are not a participant.
    async fn conversation(&self, ctx: &Context<'_>, id: ID) -> Result<Option<Conversation>, Failure> {
        let (run, id) = (Run::of(ctx), parse_id("id", &id)?);
        let _turn = run.begin_read("getThread").await?;
        Ok(Some(Conversation::Plain(Arc::new(threads::one(run.actor(), id).await?))))
    }

    /// The public channels, sorted by title.
    async fn channels(
        &self,
        ctx: &Context<'_>,
        #[graphql(desc = "Words that must each occur in the title or the description.")] query: Option<String>,
        #[graphql(desc = "Include archived channels.")] archived: Option<bool>,
        first: Option<i32>,
        after: Option<String>,
    ) -> Result<ChannelConnection, Failure> {
        let (run, window) = (Run::of(ctx), Window::new(first, after.as_deref())?);
        let _turn = run.begin_read("listChannels").await?;
        let (gateway, viewer) = (&run.api.gateway, &run.client.identity);
        let filter = (query.as_deref().unwrap_or_default(), archived == Some(true));
        let page = rest::list_channels(gateway, viewer, filter, window.cursor.clone(), window.limit).await?;
        run.add_loaded(page.items.iter().map(ChannelView::size_hint).sum());
        Ok(ChannelConnection::new(&window, page, |entry| Channel(Arc::new(entry))))
    }

    /// Null, with an error, if the channel does not exist, or is private and you are not a member.
    async fn channel(&self, ctx: &Context<'_>, id: ID) -> Result<Option<Channel>, Failure> {
        let (run, id) = (Run::of(ctx), parse_id("id", &id)?);
        let _turn = run.begin_read("getChannel").await?;
        Ok(Some(Channel(Arc::new(channels::preview(run.actor(), id, 0).await?.entry))))
    }

    /// Null, with an error, if the message does not exist or you cannot see it.
    async fn message(&self, ctx: &Context<'_>, id: ID) -> Result<Option<Message>, Failure> {
        let (run, id) = (Run::of(ctx), parse_id("id", &id)?);
        let _turn = run.begin_read("getMessage").await?;
        let message = messages::one(run.actor(), id).await?;
        run.add_loaded(MessageView::size_hint(&message));
        Ok(Some(Message::of(&message)?))
    }

    /// Finds users by prefixes of their names.
    async fn search_users(
        &self,
        ctx: &Context<'_>,
        query: String,
        first: Option<i32>,
        after: Option<String>,
    ) -> Result<UserConnection, Failure> {
        let (run, window) = (Run::of(ctx), Window::new(first, after.as_deref())?);
        let _turn = run.begin_read("searchUsers").await?;
        let (gateway, viewer) = (&run.api.gateway, &run.client.identity);
        let page = rest::search_users(gateway, viewer, &query, window.cursor.clone(), window.limit).await?;
        Ok(UserConnection::new(&window, page, User::from))
    }

    /// Searches your server-readable conversations and public channels, best match first. Supports `"phrases"` and `prefixes*`.
    async fn search_messages(
        &self,
        ctx: &Context<'_>,
        #[graphql(desc = "Optional if a filter is set.")] query: Option<String>,
        conversation_id: Option<ID>,
        first: Option<i32>,
        after: Option<String>,
        #[graphql(desc = "The id of the author: a user or an incoming webhook.")] from: Option<ID>,
        since: Option<DateTime>,
        until: Option<DateTime>,
        has: Option<MessageFeature>,
    ) -> Result<MessageConnection, Failure> {
        let (run, window) = (Run::of(ctx), Window::new(first, after.as_deref())?);
        let time = |at: DateTime| Rfc3339(at.0).to_string();
        let has = has.map(|has| if has == MessageFeature::Link { "link" } else { "attachment" });
        let filter = [
            ("q", query),
            ("thread_id", conversation_id.map(|id| id.0)),
            ("from", from.map(|id| id.0)),
            ("since", since.map(time)),
            ("until", until.map(time)),
            ("has", has.map(str::to_owned)),
            ("limit", Some(window.limit.to_string())),
            ("cursor", window.cursor.clone()),
        ];
        let _turn = run.begin_read("searchMessages").await?;
        let page = rest::search_messages(&run.api.gateway, &run.client.identity, &filter).await?;
        run.add_loaded(page.items.iter().map(|hit| MessageView::size_hint(&hit.message)).sum());

        let partial = page.partial;
        let (hits, page_info) = window.edges(page);
        let edges = hits.into_iter().map(|(cursor, hit)| {
            let highlights = hit.highlights.iter().map(|it| Highlight { start: it.start, end: it.end }).collect();
            Ok(MessageEdge { cursor, node: Message::of(&hit.message)?, score: Some(hit.relevance()), highlights })
        });
        Ok(MessageConnection::new(edges.collect::<Result<_, ApiError>>()?, page_info, partial))
    }
}
