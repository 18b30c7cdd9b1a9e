//! The queue between the background tasks and the application.
//!
//! Owns: merging the durable log with the events in memory, and acknowledging.
//! Must not know: where events come from.
//! Invariants: producers never wait, and memory is bounded. A durable event is deleted only after the application has acknowledged
//! it. Events keep their order, except that those in memory pass a message that waits for the end of a replay.

use super::{DeviceEvent, Event, Message, MessageId, Messenger, Result, State, blocking};
use crate::e2e::{KeyStore, News};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// The number of events in memory.
pub(super) const VOLATILE_MAX: usize = 4_096;
/// The number of durable events that are kept as they arrived. Others show their message as it is when they are read.
const SNAPSHOTS_MAX: usize = 256;

#[derive(Default)]
struct Queue {
    /// Each with the last position of the log at the time when it happened.
    volatile: VecDeque<(u64, Event)>,
    dropped: u64,
    snapshots: BTreeMap<u64, Message>,
    /// The last position that was returned or skipped.
    cursor: u64,
    last: u64,
    /// The event that is not acknowledged, and its position if it is durable.
    in_hand: Option<(Option<u64>, Event)>,
    /// No more events are accepted.
    is_sealed: bool,
    /// No more events are returned.
    is_finished: bool,
}

pub(super) struct EventQueue {
    key_store: Arc<KeyStore>,
    queue: Mutex<Queue>,
    changed: Notify,
}

fn event_of(message: Message) -> Event {
    if message.has_text() { Event::Message(message) } else { Event::Unreadable(message) }
}

/// Whether an event is dropped only after all others. Warnings about devices, in particular, are not repeated.
fn is_important(event: &Event) -> bool {
    matches!(
        event,
        Event::State(_)
            | Event::CaughtUp
            | Event::HistoryChanged { .. }
            | Event::Devices(_)
            | Event::Failed { .. }
            | Event::Error { .. }
    )
}

impl EventQueue {
    pub(super) fn open(key_store: Arc<KeyStore>) -> Result<Self> {
        let (cursor, last) = key_store.event_bounds()?;
        Ok(Self { key_store, queue: Mutex::new(Queue { cursor, last, ..Queue::default() }), changed: Notify::new() })
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn emit(&self, event: Event) {
        let mut queue = self.lock();
        if queue.is_sealed {
            return;
        }
        queue.is_sealed = matches!(event, Event::State(State::Ended { .. }));
        if queue.volatile.len() >= VOLATILE_MAX {
            let oldest = queue.volatile.iter().position(|(_, event)| !is_important(event));
            queue.volatile.remove(oldest.unwrap_or(0));
            queue.dropped += 1;
        }
        let last = queue.last;
        queue.volatile.push_back((last, event));
        self.changed.notify_waiters();
    }

    pub(super) fn emit_news(&self, news: News) {
        // `Notice::RecipientAdded` reports the same, with the thread.
        if !matches!(news, News::Joined(_)) {
            self.emit(Event::Devices(DeviceEvent::News(news)));
        }
    }

    /// Makes the log available up to a position, whose message is `snapshot`.
    pub(super) fn logged(&self, position: u64, snapshot: Option<Message>) {
        let mut queue = self.lock();
        queue.last = queue.last.max(position);
        if let Some(message) = snapshot.filter(|_| position > queue.cursor && queue.snapshots.len() < SNAPSHOTS_MAX) {
            queue.snapshots.insert(position, message);
        }
        self.changed.notify_waiters();
    }

    /// Makes available the entries that the store added when messages became readable.
    pub(super) fn refresh(&self) -> Result<()> {
        self.logged(self.key_store.event_bounds()?.1, None);
        Ok(())
    }

    /// Removes erased messages from the unread changes and recoveries.
    pub(super) fn forget(&self, ids: &BTreeSet<MessageId>) {
        self.lock().volatile.retain_mut(|(_, event)| match event {
            Event::Changed { message, .. } => !ids.contains(&message.id),
            Event::Recovered(messages) => {
                messages.retain(|message| !ids.contains(&message.id));
                !messages.is_empty()
            }
            _ => true,
        });
    }

    pub(super) fn close(&self) {
        let mut queue = self.lock();
        (queue.is_sealed, queue.is_finished) = (true, true);
        queue.volatile.clear();
        queue.snapshots.clear();
        self.changed.notify_waiters();
    }

    fn pop(&self, queue: &mut Queue) -> Result<Option<(Option<u64>, Event)>> {
        if queue.dropped > 0 {
            return Ok(Some((None, Event::Lagged { dropped: std::mem::take(&mut queue.dropped) })));
        }
        while queue.cursor < queue.volatile.front().map_or(queue.last, |(after, _)| *after) {
            let position = queue.cursor + 1;
            let message = match queue.snapshots.remove(&position) {
                Some(message) if self.key_store.is_deleted_for_me(message.thread_id, message.id)? => None,
                Some(message) => Some(message),
                None => match self.key_store.logged(position)? {
                    Some(logged) if logged.record.waits() => break,
                    Some(logged) => {
                        let mut message = Message::load(&self.key_store, logged.record)?;
                        message.was_unreadable = logged.is_late;
                        Some(message)
                    }
                    None => None,
                },
            };
            queue.cursor = position;
            if let Some(message) = message {
                return Ok(Some((Some(position), event_of(message))));
            }
        }
        Ok(queue.volatile.pop_front().map(|(_, event)| (None, event)))
    }

    /// Returns the unacknowledged event, or else the next one.
    fn poll(&self) -> Polled {
        let mut queue = self.lock();
        if queue.is_finished {
            return Polled::Finished;
        }
        if queue.in_hand.is_none() {
            let failed = |error| Some((None, Event::State(State::Ended { error, reason: None })));
            queue.in_hand = self.pop(&mut queue).unwrap_or_else(failed);
        }
        queue.in_hand.as_ref().map_or(Polled::Empty, |(_, event)| Polled::Ready(Box::new(event.clone())))
    }

    async fn acknowledge(&self) -> Result<()> {
        let (position, delivered) = {
            let mut queue = self.lock();
            let Some((Some(position), event)) = &queue.in_hand else {
                let event = queue.in_hand.take();
                queue.is_finished |= matches!(event, Some((_, Event::State(State::Ended { .. }))));
                return Ok(());
            };
            (*position, if let Event::Message(message) = event { Some((message.thread_id, message.id)) } else { None })
        };
        let key_store = Arc::clone(&self.key_store);
        // If the caller is cancelled here, the event stays unacknowledged, and the next call repeats the write.
        blocking(move || Ok(key_store.mark_handled(position, delivered)?)).await?;
        self.lock().in_hand.take_if(|(held, _)| *held == Some(position));
        Ok(())
    }

    /// Replaces the current event with the end of the client, because its acknowledgement cannot be stored.
    fn fail(&self, error: super::Error) {
        self.lock().in_hand = Some((None, Event::State(State::Ended { error, reason: None })));
    }
}

enum Polled {
    Ready(Box<Event>),
    Empty,
    Finished,
}

impl Messenger {
    /// Acknowledges the previous event and waits for the next one. Returns `None` after [`close`](Self::close), and after
    /// [`State::Ended`] was returned. It is cancel-safe. Only one task may read events.
    ///
    /// If the process stops before an [`Event::Message`] is acknowledged, the next run receives that event again.
    pub async fn next_event(&self) -> Option<Event> {
        self.advance().await;
        self.peek_event().await
    }

    /// The same as [`next_event`](Self::next_event), but returns `None` instead of waiting.
    pub async fn try_next_event(&self) -> Option<Event> {
        self.advance().await;
        match self.poll_event() {
            Polled::Ready(event) => Some(*event),
            Polled::Empty | Polled::Finished => None,
        }
    }

    /// Waits for an event without acknowledging anything. It returns the same event until that is acknowledged.
    pub async fn peek_event(&self) -> Option<Event> {
        loop {
            let changed = self.inner.events.changed.notified();
            match self.poll_event() {
                Polled::Ready(event) => return Some(*event),
                Polled::Finished => return None,
                Polled::Empty => changed.await,
            }
        }
    }

    /// Marks the last returned event as handled. Call it before [`close`](Self::close), which does not acknowledge.
    ///
    /// # Errors
    /// The store failed or was closed, so the event is returned again by the next run.
    pub async fn acknowledge(&self) -> Result<()> {
        self.inner.events.acknowledge().await
    }

    async fn advance(&self) {
        if let Err(error) = self.acknowledge().await {
            self.inner.events.fail(error);
        }
    }

    fn poll_event(&self) -> Polled {
        let polled = self.inner.events.poll();
        if let Polled::Ready(event) = &polled
            && let Event::State(State::Ended { error, .. }) = &**event
        {
            self.inner.end(error.clone());
        }
        polled
    }
}
