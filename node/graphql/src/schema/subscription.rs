//! The root fields of subscriptions.
//!
//! Owns: turning the frames of a realtime feed into events, and the backlog of `messageAdded(after:)`.
//! Must not know: who may see an event; the feed's session and the shards decide that.
//! Invariants: `messageAdded` delivers each message once and in order, across the change from backlog to live events; a
//! subscription that cannot deliver an event ends with an error.

use super::message::Message;
use super::scalars::{DateTime, Parsed, PresenceStatus, parse_id};
use super::user::User;
use crate::failure::Failure;
use crate::ledger::Reservation;
use crate::loaders::{Loaders, visible_message};
use crate::run::Run;
use async_graphql::{Context, ID, SimpleObject, Subscription};
use futures_util::stream::{self, BoxStream, StreamExt};
use messenger_admission::overload::{Priority, Turn};
use messenger_base::api::error::ApiError;
use messenger_base::api::view::MessageView;
use messenger_proto::ephemeral::{self, Presence};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{LocalUserId, MessageId, ThreadId, UserId};
use messenger_proto::model;
use messenger_proto::query::{HistoryRange, IdBound, SeqBound};
use messenger_proto::slot::Slot;
use messenger_realtime::{FeedItem, PresenceFeed, ThreadFeed};
use messenger_service::{messages, users};
use serde::Deserialize;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The messages in one page of a backlog. Each page is charged as one read.
const BACKLOG_PAGE: u32 = 50;
/// How long a subscription retries a read that failed temporarily.
const RETRY_FOR: Duration = Duration::from_secs(30);
/// The pause between two attempts.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

type Events<T> = BoxStream<'static, Result<T, Failure>>;

pub(crate) struct Subscription;

/// Every field requires the `chat.read` scope and a `graphql-transport-ws` connection.
#[Subscription]
impl Subscription {
    /// New messages, in order. Ends with `not_a_member` when you leave the conversation.
    async fn message_added(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
        #[graphql(desc = "The id of the last message received. The messages after it are delivered first.")]
        after: Option<ID>,
    ) -> Result<Events<Message>, Failure> {
        let thread = parse_id("conversationId", &conversation_id)?;
        let after: Option<MessageId> = after.map(|id| parse_id("after", &id)).transpose()?;
        if after.is_some_and(|id| id.slot() != Slot::of_thread(thread)) {
            return Err(ApiError::field("after", "must be the id of a message in this conversation").into());
        }
        // Without `after`, a client would miss the messages that are sent while its subscription waits.
        let priority = if after.is_some() { Priority::Resume } else { Priority::Read };
        let feed = open(ctx, thread, false, priority).await?;
        let unread = after.map(|id| HistoryRange::OldestAfterMessage(IdBound { id }));
        Ok(events(ctx, Added { feed, thread, unread, page: VecDeque::new(), reservation: None, backlog_end: 0 }))
    }

    /// The current state of a message after each edit, deletion or change of its reactions or metadata.
    async fn message_updated(&self, ctx: &Context<'_>, conversation_id: ID) -> Result<Events<Message>, Failure> {
        let feed = open(ctx, parse_id("conversationId", &conversation_id)?, false, Priority::Read).await?;
        Ok(events(ctx, Updated(feed)))
    }

    /// The user's current presence, and then each change. You must share a conversation.
    async fn presence_changed(&self, ctx: &Context<'_>, user_id: ID) -> Result<Events<PresenceUpdate>, Failure> {
        let (run, user): (_, LocalUserId) = (Run::of(ctx), parse_id("userId", &user_id)?);
        let user = run.client.identity.user.peer(&user);
        let _turn = admit(run, "getPresence", Priority::Resume).await?;
        let feed = PresenceFeed::open(&run.api.realtime, &run.client.identity, user.clone()).await?;
        let last = users::presence(run.actor(), user).await?;
        Ok(events(ctx, Presences { feed, last, is_delivered: false }))
    }

    /// Other participants starting or stopping to type.
    async fn typing_indicator(
        &self,
        ctx: &Context<'_>,
        conversation_id: ID,
    ) -> Result<Events<TypingIndicator>, Failure> {
        let feed = open(ctx, parse_id("conversationId", &conversation_id)?, true, Priority::Resume).await?;
        Ok(events(ctx, Typing(feed)))
    }
}

/// A user's presence.
#[derive(SimpleObject)]
pub(crate) struct PresenceUpdate {
    user_id: ID,
    user: User,
    /// `OFFLINE` if the status is hidden from you.
    status: PresenceStatus,
    /// Null unless the user is offline and shows when they were last seen.
    last_seen: Option<DateTime>,
}

/// A participant started or stopped typing.
#[derive(SimpleObject)]
pub(crate) struct TypingIndicator {
    conversation_id: ID,
    user_id: ID,
    user: User,
    /// True lapses after 5 seconds unless it is repeated.
    is_typing: bool,
}

/// Authorizes a read that starts a subscription as the REST operation `id`, and waits until the node admits it.
async fn admit(run: &Run, id: &str, priority: Priority) -> Result<Turn, Failure> {
    drop(run.begin_read(id).await?);
    Ok(run.api.realtime.turn(priority, &run.client.identity.user).await)
}

async fn open(
    ctx: &Context<'_>,
    thread: ThreadId,
    with_typing: bool,
    priority: Priority,
) -> Result<ThreadFeed, Failure> {
    let run = Run::of(ctx);
    let _turn = admit(run, "getThread", priority).await?;
    Ok(ThreadFeed::open(&run.api.realtime, &run.client.identity, thread, with_typing).await?)
}

/// Produces the events of one subscription.
trait EventSource: Send + 'static {
    type Event: Send;

    fn next_event(&mut self, run: &Run) -> impl Future<Output = Result<Self::Event, Failure>> + Send;
}

fn events<S: EventSource>(ctx: &Context<'_>, source: S) -> Events<S::Event> {
    let state = (source, Arc::clone(Run::of(ctx)), Arc::clone(Loaders::of(ctx)));
    let events = stream::unfold(state, |(mut source, run, loaders)| async move {
        let event = source.next_event(&run).await;
        run.begin_event();
        loaders.expire();
        Some((event, (source, run, loaders)))
    });
    events.boxed()
}

/// Repeats a read while it fails temporarily, such as during a leader election.
async fn retrying<T, F>(run: &Run, read: impl Fn() -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Failure>>,
{
    // `Run::admit` has already waited for the rate limit.
    let is_temporary = |code: ErrorCode| code.retryable() && code != ErrorCode::RateLimited;
    let until = Instant::now() + RETRY_FOR;
    loop {
        run.begin_event();
        match read().await {
            Err(failure) if is_temporary(failure.error().code()) && Instant::now() < until => {}
            outcome => return outcome,
        }
        sleep(RETRY_PAUSE).await;
    }
}

struct Added {
    /// Opened before the backlog is read, so that nothing falls between the two.
    feed: ThreadFeed,
    thread: ThreadId,
    /// The rest of the backlog.
    unread: Option<HistoryRange>,
    page: VecDeque<model::Message>,
    reservation: Option<Reservation>,
    /// The position of the backlog's last message.
    backlog_end: u64,
}

impl EventSource for Added {
    type Event = Message;

    async fn next_event(&mut self, run: &Run) -> Result<Message, Failure> {
        loop {
            if let Some(message) = self.page.pop_front() {
                self.backlog_end = message.seq.0;
                return Ok(Message::of(&message)?);
            }
            self.reservation = None;
            let Some(range) = self.unread.take() else { break };
            let (thread, range) = (self.thread, &range);
            let read = move || async move {
                let _turn = admit(run, "listMessages", Priority::Resume).await?;
                Ok(messages::history(run.actor(), thread, range.clone(), BACKLOG_PAGE).await?)
            };
            let page = retrying(run, read).await?;
            let reservation =
                self.reservation.insert(run.api.ledger.empty(&run.client.identity.user, run.client.address));
            reservation.grow(page.messages.iter().map(MessageView::size_hint).sum())?;
            self.unread = page.next.map(|seq| HistoryRange::OldestAfter(SeqBound { seq }));
            self.page = page.messages.into();
        }
        loop {
            let FeedItem::Message(frame) = self.feed.next().await? else { continue };
            let message = Message::from_json(&frame)?;
            // The backlog has delivered these. A position before the feed's start is an older message that was resent.
            if !(self.feed.start().0 + 1..=self.backlog_end).contains(&message.position()) {
                return Ok(message);
            }
        }
    }
}

struct Updated(ThreadFeed);

impl EventSource for Updated {
    type Event = Message;

    async fn next_event(&mut self, run: &Run) -> Result<Message, Failure> {
        /// The frame of a pin has no `id`.
        #[derive(Deserialize)]
        struct Change {
            id: Option<Parsed<MessageId>>,
        }
        loop {
            let FeedItem::Change(frame) = self.0.next().await? else { continue };
            let Ok(Change { id: Some(Parsed(id)) }) = serde_json::from_str(&frame) else { continue };
            if let Some(message) = retrying(run, || visible_message(run, id)).await? {
                return Ok(Message::of(&message)?);
            }
        }
    }
}

struct Typing(ThreadFeed);

impl EventSource for Typing {
    type Event = TypingIndicator;

    async fn next_event(&mut self, _: &Run) -> Result<TypingIndicator, Failure> {
        #[derive(Deserialize)]
        struct Frame {
            thread_id: String,
            user_id: Parsed<LocalUserId>,
            ttl_s: u64,
        }
        loop {
            let FeedItem::Typing(frame) = self.0.next().await? else { continue };
            let Frame { thread_id, user_id: Parsed(user_id), ttl_s } =
                serde_json::from_str(&frame).map_err(ApiError::internal)?;
            let (user_id, user) = (ID(user_id.as_str().to_owned()), User::named(user_id));
            return Ok(TypingIndicator { conversation_id: ID(thread_id), user_id, user, is_typing: ttl_s > 0 });
        }
    }
}

struct Presences {
    feed: PresenceFeed,
    last: Presence,
    is_delivered: bool,
}

impl EventSource for Presences {
    type Event = PresenceUpdate;

    async fn next_event(&mut self, run: &Run) -> Result<PresenceUpdate, Failure> {
        while self.is_delivered {
            self.feed.changed().await;
            let current = retrying(run, || read_presence(run, &self.last.user)).await?;
            self.is_delivered = current == self.last;
            self.last = current;
        }
        self.is_delivered = true;
        let Presence { user, status, last_seen } = &self.last;
        let (user_id, status) = (ID(user.local().to_owned()), (*status).into());
        Ok(PresenceUpdate { user_id, user: User::of(user), status, last_seen: last_seen.map(DateTime) })
    }
}

/// A user whose presence becomes hidden appears offline, as on the realtime socket.
async fn read_presence(run: &Run, user: &UserId) -> Result<Presence, Failure> {
    let _turn = run.begin_read("getPresence").await?;
    match users::presence(run.actor(), user.clone()).await {
        Err(refusal) if matches!(refusal.code, ErrorCode::Forbidden | ErrorCode::PresenceHidden) => {
            Ok(Presence { user: user.clone(), status: ephemeral::PresenceStatus::Offline, last_seen: None })
        }
        outcome => Ok(outcome?),
    }
}
