//! The tasks that send queued messages.
//!
//! Owns: one lane per thread, retries, and the request fields for roots and mentions.
//! Must not know: how a message is encrypted.
//! Invariants: a thread's messages are sent one at a time, oldest first, and a stuck thread delays only its continuation.
//! A message leaves its lane only when it is committed, rejected or discarded, and the store shows that first.

use super::message::content_of;
use super::transport::Transport;
use super::{Error, ErrorKind, Event, Inner, Message, QueuedMessage, Result};
use crate::e2e::{E2eError, SealError, StoredSend};
use crate::{Answer, Backoff, Call, Caller, ClientError, EndReason};
use http::Method;
use messenger_proto::ids::{ClientSeq, ThreadId};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, sleep, timeout};

/// The number of threads that have a request in flight.
const IN_FLIGHT_MAX: usize = 32;
/// Consecutive authentication failures that end the client. Each has already tried a new token.
const AUTH_FAILURES_MAX: u32 = 3;
/// The number of rejected messages that are kept. Older ones are deleted, so that a peer who causes rejections cannot fill the store.
const REJECTED_MAX: usize = 1_000;
/// The committed copy of a message is searched for among this many pages of its thread's newest messages.
const SEARCHED_PAGES_MAX: usize = 512;
/// The number of successive groups that are searched.
const CONTINUATIONS_MAX: usize = 16;
const SEARCHED_PAGE: usize = 32;

#[derive(Default)]
pub(super) struct Lane {
    pub(super) numbers: BTreeSet<ClientSeq>,
    pub(super) is_running: bool,
}

#[derive(Default)]
pub(super) struct Lanes {
    pub(super) by_thread: HashMap<ThreadId, Lane>,
    /// The rejected messages, each with its error.
    pub(super) failed: BTreeMap<ClientSeq, Error>,
}

impl Lanes {
    /// The number of messages that are still to be sent.
    pub(super) fn len(&self) -> usize {
        self.by_thread.values().map(|lane| lane.numbers.len()).sum::<usize>()
    }

    pub(super) fn contains(&self, thread: ThreadId, number: ClientSeq) -> bool {
        self.by_thread.get(&thread).is_some_and(|lane| lane.numbers.contains(&number))
    }

    pub(super) fn add(&mut self, thread: ThreadId, number: ClientSeq) {
        self.failed.remove(&number);
        self.by_thread.entry(thread).or_default().numbers.insert(number);
    }

    pub(super) fn remove(&mut self, thread: ThreadId, number: ClientSeq) {
        self.failed.remove(&number);
        if let Some(lane) = self.by_thread.get_mut(&thread) {
            lane.numbers.remove(&number);
        }
    }
}

pub(super) struct Outbox {
    pub(super) lanes: watch::Sender<Lanes>,
    hurried: watch::Sender<()>,
    in_flight: Semaphore,
}

impl Outbox {
    pub(super) fn new(stored: Vec<StoredSend>) -> Self {
        let mut lanes = Lanes::default();
        for StoredSend { number, thread, details, .. } in stored {
            if details.failure_code.is_empty() {
                lanes.add(thread, number);
            } else {
                let error = Error::new(ErrorKind::InvalidRequest, &details.failure_code, details.failure_text);
                lanes.failed.insert(number, error);
            }
        }
        Self {
            lanes: watch::Sender::new(lanes),
            hurried: watch::Sender::new(()),
            in_flight: Semaphore::new(IN_FLIGHT_MAX),
        }
    }

    /// Ends the backoff of every lane.
    pub(super) fn hurry(&self) {
        self.hurried.send_replace(());
    }

    /// Returns a lane's oldest message, or else removes the lane.
    fn next_of(&self, thread: ThreadId) -> Option<ClientSeq> {
        let mut next = None;
        self.lanes.send_modify(|lanes| {
            next = lanes.by_thread.get(&thread).and_then(|lane| lane.numbers.first().copied());
            if next.is_none() {
                lanes.by_thread.remove(&thread);
            }
        });
        next
    }
}

/// Counts the consecutive authentication failures of a task that must not give up its work because of them.
#[derive(Default)]
pub(super) struct AuthFailures(u32);

impl AuthFailures {
    pub(super) fn reset(&mut self) {
        self.0 = 0;
    }

    /// Returns whether to retry after an error. Fails if the error must end the client.
    pub(super) fn allows_retry(&mut self, error: &Error) -> Result<bool> {
        match error.kind() {
            ErrorKind::Storage | ErrorKind::Closed if error.client_error().is_none() => Err(error.clone()),
            ErrorKind::Authentication if self.0 + 1 >= AUTH_FAILURES_MAX => {
                Err(EndReason::Unauthenticated(error.to_string()).into())
            }
            ErrorKind::Authentication => {
                self.0 += 1;
                Ok(true)
            }
            kind => {
                self.reset();
                Ok(error.retryable() || kind == ErrorKind::Closed)
            }
        }
    }
}

/// Adds the optional fields to the request that sends one message. They follow from the stored message, so every attempt has
/// the same body.
#[derive(Clone)]
struct WithFields {
    transport: Transport,
    number: ClientSeq,
    fields: Map<String, Value>,
}

impl WithFields {
    fn new(transport: Transport, send: &StoredSend) -> Self {
        let (_, _, extras) = content_of(send);
        let mut fields = Map::new();
        if let Some(root) = extras.root_id {
            fields.insert("root_id".into(), root.to_string().into());
        }
        if !extras.mentions.is_empty() {
            fields.insert("mentions".into(), extras.mentions.iter().map(ToString::to_string).collect());
        }
        if extras.mention_all {
            fields.insert("mention_all".into(), true.into());
        }
        if send.details.is_forwarded {
            fields.insert("forwarded".into(), true.into());
        }
        if let Ok(metadata) = serde_json::from_str(&send.details.metadata) {
            fields.insert("metadata".into(), metadata);
        }
        if let Ok(card) = serde_json::from_str(&send.details.card) {
            fields.insert("card".into(), card);
        }
        if send.details.is_streaming {
            fields.insert("streaming".into(), true.into());
        }
        Self { transport, number: send.number, fields }
    }
}

impl Caller for WithFields {
    async fn call(&self, mut call: Call) -> Result<Answer, ClientError> {
        if !self.fields.is_empty()
            && call.method == Method::POST
            && let Ok(Value::Object(mut body)) = serde_json::from_slice(&call.body)
            && body.get("client_seq").and_then(Value::as_u64) == Some(self.number.0)
        {
            body.extend(self.fields.clone());
            call.body = Value::Object(body).to_string().into();
        }
        self.transport.call(call).await
    }
}

impl Inner {
    /// Starts sending the queued messages of one thread, or of all.
    pub(super) fn start_lanes(self: &Arc<Self>, only: Option<ThreadId>) {
        let mut started = Vec::new();
        self.outbox.lanes.send_modify(|lanes| {
            for (thread, lane) in &mut lanes.by_thread {
                if only.is_none_or(|only| only == *thread) && !std::mem::replace(&mut lane.is_running, true) {
                    started.push(*thread);
                }
            }
        });
        for thread in started {
            let inner = Arc::clone(self);
            self.spawn(async move {
                if let Err(error) = inner.run_lane(thread).await {
                    inner.end(error);
                }
            });
        }
    }

    async fn run_lane(self: &Arc<Self>, thread: ThreadId) -> Result<()> {
        let mut hurried = self.outbox.hurried.subscribe();
        let mut backoff = Backoff::new(self.options.timeouts.task_backoff(), 1);
        let (mut failures, mut reported) = (AuthFailures::default(), None);
        while let Some(number) = self.outbox.next_of(thread) {
            self.wait_for_earlier_groups(thread, number).await?;
            hurried.mark_unchanged();
            match self.attempt(number).await {
                Ok(()) => self.committed(thread, number)?,
                Err(error) if failures.allows_retry(&error)? => {
                    let (started, required) = (Instant::now(), error.required_pause());
                    let cause = Some((number, error.code().to_owned()));
                    if reported != cause {
                        reported = cause;
                        self.events.emit(Event::Delayed { client_seq: number, thread_id: thread, error });
                    }
                    // Either outcome ends the backoff, but not the delay that the server required.
                    let _ = timeout(backoff.next_random(), hurried.changed()).await;
                    sleep(required.saturating_sub(started.elapsed())).await;
                    continue;
                }
                Err(error) => self.rejected(thread, number, error)?,
            }
            backoff.reset();
            failures.reset();
        }
        Ok(())
    }

    /// Waits for the earlier messages to the closed groups that `thread` continues, because they are sent to `thread` too.
    async fn wait_for_earlier_groups(self: &Arc<Self>, thread: ThreadId, number: ClientSeq) -> Result<()> {
        if !thread.is_signed_group() {
            return Ok(());
        }
        let has_earlier = |lane: &Lane| lane.numbers.first().is_some_and(|first| *first < number);
        let others: Vec<ThreadId> = {
            let lanes = self.outbox.lanes.borrow();
            lanes.by_thread.iter().filter(|(id, lane)| **id != thread && has_earlier(lane)).map(|(id, _)| *id).collect()
        };
        for other in others {
            if self.leads_to(other, thread)? {
                self.start_lanes(Some(other));
                let mut lanes = self.outbox.lanes.subscribe();
                // The sender is part of `self`, so the channel stays open.
                let _ = lanes.wait_for(|lanes| !lanes.by_thread.get(&other).is_some_and(has_earlier)).await;
            }
        }
        Ok(())
    }

    /// Whether `group` is continued in `thread`, directly or through other groups.
    fn leads_to(&self, mut group: ThreadId, thread: ThreadId) -> Result<bool> {
        for _ in 0..CONTINUATIONS_MAX {
            match self.key_store.continued_in(group)? {
                Some(next) if next != thread => group = next,
                next => return Ok(next.is_some()),
            }
        }
        Ok(false)
    }

    /// Succeeds if the message is no longer queued.
    async fn attempt(self: &Arc<Self>, number: ClientSeq) -> Result<()> {
        let Some(send) = self.key_store.stored_send(number)? else { return Ok(()) };
        if !send.is_readable && !self.key_store.is_published()? {
            // Recipients look up the sender's keys, and need them to reply.
            self.start_upkeep();
            self.upkeep.keys_attempted().await;
        }
        let _permit = self.outbox.in_flight.acquire().await;
        let caller = WithFields::new(Transport::new(self), &send);
        let (e2e, members) = (self.e2e.with_caller(caller.clone()), self.members.of(send.thread));
        let outcome = if send.is_readable {
            e2e.deliver_readable(number).await
        } else {
            e2e.deliver(&caller, send.thread, number, members).await
        };
        match outcome {
            Ok(Some(message)) if send.is_readable && message.edited_at.is_some() => {
                // An earlier attempt was committed and has been edited since, so the queued text was not stored.
                if let Ok(current) = self.rest.message(message.id).await {
                    self.take_page(&[current])?;
                }
            }
            // The message's own frame, or a discard, removed it from the store during the attempt.
            Ok(_) | Err(E2eError::Seal(SealError::NotWaiting)) => {}
            Err(error) => return Err(error.into()),
        }
        if send.details != crate::e2e::SendRow::default() {
            self.key_store.delete_send(number)?;
        }
        Ok(())
    }

    /// Finds a committed message of this device. The frame of a message can arrive although the response to its request is lost.
    pub(super) fn own_message(&self, mut thread: ThreadId, number: ClientSeq) -> Result<Option<Message>> {
        // A message for a closed group is committed in its continuation.
        for _ in 0..CONTINUATIONS_MAX {
            match (self.own_message_in(thread, number)?, self.key_store.continued_in(thread)?) {
                (None, Some(successor)) => thread = successor,
                (found, _) => return Ok(found),
            }
        }
        Ok(None)
    }

    fn own_message_in(&self, thread: ThreadId, number: ClientSeq) -> Result<Option<Message>> {
        let store = &self.key_store;
        let mut page = store.history(thread, SEARCHED_PAGE)?;
        for _ in 0..SEARCHED_PAGES_MAX {
            let Some(oldest) = page.first().map(|record| record.id) else { break };
            let is_it = |record: &crate::e2e::Record| {
                record.number == number && record.sender == *store.user() && record.sender_device == *store.device()
            };
            if let Some(record) = page.into_iter().find(is_it) {
                return self.load(record).map(Some);
            }
            page = store.history_before(thread, oldest, SEARCHED_PAGE)?;
        }
        Ok(None)
    }

    fn committed(&self, thread: ThreadId, number: ClientSeq) -> Result<()> {
        if let Some(message) = self.own_message(thread, number)? {
            if !self.key_store.is_announced(message.thread_id, message.id)? {
                self.supervision.expect();
            }
            self.events.emit(Event::Sent { client_seq: number, message });
        }
        self.outbox.lanes.send_modify(|lanes| lanes.remove(thread, number));
        Ok(())
    }

    fn rejected(&self, thread: ThreadId, number: ClientSeq, error: Error) -> Result<()> {
        let Some(send) = self.key_store.stored_send(number)? else { return self.committed(thread, number) };
        self.key_store.set_failure(number, error.code(), &error.to_string())?;
        let message = QueuedMessage { failure: Some(error.code().to_owned()), ..QueuedMessage::of(&send) };
        let mut expired = None;
        // The event is emitted under the lock, so that a `retry` or `discard` in response to it finds the message rejected.
        self.outbox.lanes.send_modify(|lanes| {
            if lanes.contains(thread, number) {
                lanes.remove(thread, number);
                lanes.failed.insert(number, error.clone());
                self.events.emit(Event::Failed { message, error });
            }
            if lanes.failed.len() > REJECTED_MAX {
                expired = lanes.failed.pop_first();
            }
        });
        expired.map_or(Ok(()), |(number, _)| Ok(self.key_store.delete_send(number)?))
    }
}
