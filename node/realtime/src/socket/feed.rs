//! Feeds: the events of one thread, or the presence changes of one user, for a consumer that pulls them.
//!
//! Owns: driving a [`Session`] that follows a single thread, and listening for the signals that a presence has changed.
//! Must not know: how the consumer encodes or sends what it pulls.
//! Invariants: the session decides what is delivered, so a feed hides exactly what a realtime connection hides; a feed never
//! acknowledges; a consumer that falls behind holds one mailbox and one batch, and the rest is read from storage.

use super::replay::{deadline, shared};
use super::typists::Typists;
use crate::event::{EphemeralKind, EventKind};
use crate::mailbox::{Mail, Mailbox, Owner, Proof};
use crate::session::{Frame, FrameBody, Session};
use crate::{Realtime, encode, turns};
use messenger_base::auth::Identity;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{Position, Seq, ThreadId, UserId};
use messenger_proto::inbox::ThreadState;
use messenger_proto::query::ResumeQuery;
use messenger_router::Topic;
use messenger_service::devices::sessions;
use messenger_service::threads;
use messenger_service::users::presence;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout_at};

/// The bytes of events that are read from storage at a time. A batch may exceed it by one event.
const BATCH_BYTES: u32 = 64 * 1024;
/// How long a feed retries a query before it fails.
const RETRY_FOR: Duration = Duration::from_secs(30);
/// The pause between two attempts.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The shared threads that a presence feed listens to. One is enough; the others cover a user who leaves it.
const SHARED_THREADS_MAX: usize = 4;
/// How often a presence feed signals without a cause, because presence notifications can be lost.
const PRESENCE_REFRESH: Duration = Duration::from_secs(30);

/// A frame of a thread, as the JSON that a realtime connection would receive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FeedItem {
    /// A `msg` frame.
    Message(String),
    /// A frame about a change to an earlier message: an edit, a deletion, a reaction or a pin.
    Change(String),
    /// A `typing` frame.
    Typing(String),
}

/// A mailbox and the topics that it listens to until it is dropped.
struct Listener {
    node: Realtime,
    identity: Arc<Identity>,
    mailbox: Arc<Mailbox>,
    topics: Vec<Topic>,
}

impl Listener {
    fn new(node: &Realtime, identity: &Arc<Identity>) -> Self {
        let owner = Owner { user: identity.user.clone(), device: identity.device.clone() };
        let mailbox = Arc::new(Mailbox::of(owner, Proof::of(identity)));
        Self { node: node.clone(), identity: Arc::clone(identity), mailbox, topics: Vec::new() }
    }

    async fn listen(&mut self, topic: Topic) -> Result<(), Refusal> {
        self.topics.push(topic.clone());
        let listening = timeout_at(deadline(), self.node.hub().listen(vec![topic], &self.mailbox));
        listening.await.map_err(|_| Refusal::new(ErrorCode::Unavailable, "timed out subscribing to a shard"))
    }

    async fn listen_to_thread(&mut self, thread: ThreadId) -> Result<(), Refusal> {
        self.listen(Topic::Thread(thread)).await
    }

    /// Changes to the user's blocks and privacy settings are delivered on this topic.
    async fn listen_to_user(&mut self) -> Result<(), Refusal> {
        let user = self.identity.user.clone();
        self.listen(Topic::User(user)).await
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.node.hub().release(self.topics.drain(..), &self.mailbox);
    }
}

/// The events of one thread, as one device may see them.
pub struct ThreadFeed {
    listener: Listener,
    thread: ThreadId,
    start: Seq,
    session: Session,
    /// `None` if the consumer does not want typing frames.
    typists: Option<Typists>,
    must_read_blocks: bool,
    /// Whether the first read from storage has succeeded.
    is_live: bool,
}

impl ThreadFeed {
    /// Starts at the thread's latest event.
    ///
    /// # Errors
    /// The thread does not exist, the user is not a member, or a shard does not respond.
    pub async fn open(
        node: &Realtime,
        identity: &Arc<Identity>,
        thread: ThreadId,
        with_typing: bool,
    ) -> Result<Self, Refusal> {
        let current = threads::one(node.actor(identity, deadline()), thread).await?;
        let mut listener = Listener::new(node, identity);
        listener.listen_to_thread(thread).await?;
        if with_typing {
            listener.listen_to_user().await?;
        }
        let position = Position { seq: current.last_seq, rev: current.rev };
        let session = Session::of_thread(identity.user.clone(), identity.device.clone(), thread, position);
        let typists = with_typing.then(Typists::default);
        Ok(Self {
            listener,
            thread,
            start: position.seq,
            session,
            typists,
            must_read_blocks: with_typing,
            is_live: false,
        })
    }

    /// The sequence number of the last event before the feed's first one.
    #[must_use]
    pub fn start(&self) -> Seq {
        self.start
    }

    /// Waits for the next frame. Not cancel-safe.
    ///
    /// # Errors
    /// [`ErrorCode::NotAMember`] after the last frame before the user's removal; [`ErrorCode::Conflict`] if the consumer is
    /// so far behind that events would be skipped; a shard's error if it persists.
    pub async fn next(&mut self) -> Result<FeedItem, Refusal> {
        let mailbox = Arc::clone(&self.listener.mailbox);
        loop {
            if let Some(frame) = self.session.next_frame() {
                if let Some(item) = self.item(&frame)? {
                    return Ok(item);
                }
                continue;
            }
            if self.session.known_to_have_left(self.thread) {
                return Err(Refusal::new(ErrorCode::NotAMember, "You are no longer a participant in this thread."));
            }
            if mailbox.take_losses().is_some() {
                self.session.lost(self.thread);
                self.must_read_blocks = self.typists.is_some();
            }
            if self.session.is_behind() || self.must_read_blocks {
                Box::pin(self.catch_up()).await?;
            } else if let Some(mail) = mailbox.pop() {
                match mail {
                    Mail::Event(event) => self.session.live(&event),
                    Mail::Late(late) => self.session.late(&late),
                    _ => {}
                }
            } else if let Some(frame) = mailbox.pop_ephemeral() {
                let Some(typists) = &mut self.typists else { continue };
                match frame.kind {
                    EphemeralKind::Typing(_) if self.session.show(&frame) => typists.note(&frame, Instant::now()),
                    EphemeralKind::Privacy | EphemeralKind::Blocked => self.must_read_blocks = true,
                    _ => {}
                }
            } else {
                mailbox.woken().await;
            }
        }
    }

    fn item(&mut self, frame: &Frame) -> Result<Option<FeedItem>, Refusal> {
        // This only frees the session's window. The progress is discarded, so no shard records a delivery.
        let _ = self.session.ack(frame.seq);
        if let Some(typists) = &mut self.typists {
            if let Some(stop) = typists.stopped_by(&frame.body, Instant::now()) {
                self.session.push(stop);
            }
            return Ok(matches!(frame.body, FrameBody::Plain(_)).then(|| FeedItem::Typing(encode::text(frame))));
        }
        Ok(match &frame.body {
            FrameBody::Event { event, .. } => match event.kind {
                EventKind::Message { .. } => Some(FeedItem::Message(encode::text(frame))),
                EventKind::Change { .. } => Some(FeedItem::Change(encode::text(frame))),
                _ => None,
            },
            FrameBody::Gap { .. } => {
                let detail = "The subscription fell too far behind. Subscribe again from the last message received.";
                return Err(Refusal::new(ErrorCode::Conflict, detail));
            }
            FrameBody::CaughtUp | FrameBody::Plain(_) => None,
        })
    }

    /// Reads the block list and the next batch of missed events, with retries.
    async fn catch_up(&mut self) -> Result<(), Refusal> {
        let mut first_attempt = None;
        loop {
            let turn = self.listener.node.turn(turns::priority(self.is_live), &self.listener.identity.user).await;
            let until = *first_attempt.get_or_insert_with(Instant::now) + RETRY_FOR;
            let outcome = self.read_storage().await;
            drop(turn);
            self.is_live |= outcome.is_ok();
            match outcome {
                Err(refusal) if refusal.code.retryable() && Instant::now() < until => sleep(RETRY_PAUSE).await,
                outcome => return outcome,
            }
        }
    }

    async fn read_storage(&mut self) -> Result<(), Refusal> {
        let Listener { node, identity, .. } = &self.listener;
        if self.must_read_blocks {
            let blocks = presence::blocks(node.router(), &identity.user, deadline()).await?;
            self.session.keep_away(blocks.users, blocks.version);
            self.must_read_blocks = false;
        }
        let threads = self.session.take_behind(1);
        if threads.is_empty() {
            return Ok(());
        }
        let (user, device) = (identity.user.clone(), identity.device.clone());
        let query = ResumeQuery { user, device, threads, last_seen: None, max_bytes: BATCH_BYTES };
        let answer = sessions::missed(node.router(), query, deadline()).await.and_then(|answer| {
            // A feed has no stored position, so it could not return to a gap.
            if answer.gaps.iter().any(|gap| gap.opens.as_ref().is_some_and(|gap| !gap.messages.is_empty())) {
                return Err(Refusal::new(
                    ErrorCode::StorageUnavailable,
                    "Older messages are unavailable in file storage.",
                ));
            }
            Ok(answer)
        });
        let missing = || Refusal::new(ErrorCode::Unavailable, "the shard returned no events for the thread");
        match answer.and_then(|answer| answer.threads.into_iter().next().ok_or_else(missing)) {
            Ok(resumed) => {
                let state = if resumed.requested { ThreadState::Requested } else { ThreadState::Accepted };
                self.session.stands(self.thread, state);
                if let Some(channel) = &resumed.channel {
                    self.session.set_archived(self.thread, channel.archived);
                }
                self.session.resumed(&shared(resumed));
                // The mailbox does not need them: the session itself hides typing in a thread that is a request.
                self.session.take_requests();
                Ok(())
            }
            Err(refusal) => {
                self.session.unresumed(self.thread);
                Err(refusal)
            }
        }
    }
}

/// Signals that a user's presence may have changed. The consumer then reads it, which applies the privacy rules.
pub struct PresenceFeed {
    listener: Listener,
    user: UserId,
}

impl PresenceFeed {
    /// Listens to threads that the two users share, because presence changes are published there.
    ///
    /// # Errors
    /// A shard does not respond.
    pub async fn open(node: &Realtime, identity: &Arc<Identity>, user: UserId) -> Result<Self, Refusal> {
        let actor = node.actor(identity, deadline());
        let mut common = threads::shared(actor, &user, true).await?;
        common.truncate(SHARED_THREADS_MAX);
        let mut listener = Listener::new(node, identity);
        listener.listen_to_user().await?;
        for thread in common {
            listener.listen_to_thread(thread).await?;
        }
        Ok(Self { listener, user })
    }

    /// Waits for the next signal.
    pub async fn changed(&self) {
        let (mailbox, until) = (&self.listener.mailbox, tokio::time::Instant::now() + PRESENCE_REFRESH);
        loop {
            let _ = mailbox.take_losses();
            while mailbox.pop().is_some() {}
            let mut has_changed = false;
            while let Some(frame) = mailbox.pop_ephemeral() {
                has_changed |= match frame.kind {
                    EphemeralKind::Typing(_) => false,
                    EphemeralKind::Privacy => true,
                    _ => frame.from == self.user,
                };
            }
            if has_changed || timeout_at(until, mailbox.woken()).await.is_err() {
                return;
            }
        }
    }
}
