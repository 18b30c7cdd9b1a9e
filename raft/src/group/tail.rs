//! ⑥ Live tail of a shard's stream.
//!
//! Owns: the last events that apply gave, in a ring bounded by bytes, and the subscribers that follow it.
//! Must not know: storage (a subscriber that fell behind resumes there itself), sessions, sockets.
//! Invariants: a subscriber sees every event published after its interest was in force, in order, or a
//! [`StreamItem::Reset`] in place of what it missed; it holds a place in the ring and no events, so a slow one costs no
//! memory; its interest is in force with the next item it takes, however many wait; publishing never waits, and
//! an event that no subscriber wants is neither kept nor wakes one.

mod interest;

use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use interest::{Interest, Wanted};
use messenger_proto::event::Event;
use messenger_proto::rpc::{InForce, InterestChange, Reset, StreamItem};
use messenger_proto::weight;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::{mpsc, watch};

/// Changes of interest that may wait at a subscriber.
const INTEREST_QUEUE: usize = 256;
/// Events that a subscriber looks at in one go: publishing waits for so many at most.
const LOOK: usize = 256;

/// A shard's live tail; cheap to clone.
#[derive(Debug, Clone)]
pub struct Tail {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    ring: Mutex<Ring>,
    /// The ring's end, to wake subscribers.
    end: watch::Sender<u64>,
}

#[derive(Debug)]
struct Ring {
    /// Number of the first event held.
    first: u64,
    events: VecDeque<(Arc<Event>, usize)>,
    bytes: usize,
    capacity: usize,
    /// Bumped when events were skipped for everyone, as by an installed snapshot.
    generation: u64,
    /// Nothing comes any more.
    closed: bool,
    /// Bumped when everyone who listened was sent away.
    audience: u64,
    wanted: Wanted,
}

impl Ring {
    fn end(&self) -> u64 {
        self.first + self.events.len() as u64
    }

    fn push(&mut self, event: Event) {
        if !self.wanted.includes(&event) {
            return;
        }
        let size = weight::of_event(&event);
        self.events.push_back((Arc::new(event), size));
        self.bytes += size;
        while self.bytes > self.capacity
            && let Some((_, size)) = self.events.pop_front()
        {
            self.bytes -= size;
            self.first += 1;
        }
    }
}

/// Both ends of a subscription: changes of interest in, items out.
pub type Subscriber = (mpsc::Sender<InterestChange>, BoxStream<'static, StreamItem>);

impl Tail {
    /// A tail that holds at most about `capacity` bytes of events.
    #[must_use]
    pub fn new(capacity: usize) -> Self {
        let ring = Ring {
            first: 0,
            events: VecDeque::new(),
            bytes: 0,
            capacity,
            generation: 0,
            closed: false,
            audience: 0,
            wanted: Wanted::default(),
        };
        Self { shared: Arc::new(Shared { ring: Mutex::new(ring), end: watch::Sender::new(0) }) }
    }

    fn ring(&self) -> std::sync::MutexGuard<'_, Ring> {
        // A ring is consistent between any two statements.
        self.shared.ring.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether any subscriber follows the tail.
    #[must_use]
    pub fn has_subscribers(&self) -> bool {
        self.shared.end.receiver_count() > 0
    }

    /// Reports that events were not built because there was no subscriber. Call it after their rows are written.
    ///
    /// A subscriber that arrived between that decision and the write may have read storage too early, so it receives a reset. A later
    /// subscriber finds the rows in storage.
    pub fn report_omission(&self) {
        if self.has_subscribers() {
            self.reset();
        }
    }

    /// Appends events, in order.
    pub fn publish(&self, events: Vec<Event>) {
        if events.is_empty() || self.shared.end.receiver_count() == 0 {
            return;
        }
        let (start, end) = {
            let mut ring = self.ring();
            let start = ring.end();
            for event in events {
                ring.push(event);
            }
            (start, ring.end())
        };
        if end > start {
            self.shared.end.send_replace(end);
        }
    }

    /// Tells every subscriber that it may have missed events.
    pub fn reset(&self) {
        let end = {
            let mut ring = self.ring();
            ring.first = ring.end();
            ring.events.clear();
            ring.bytes = 0;
            ring.generation += 1;
            ring.end()
        };
        self.shared.end.send_replace(end);
    }

    /// Ends every subscription, and all to come: subscribers look for another replica.
    pub fn close(&self) {
        self.end(|ring| ring.closed = true);
    }

    /// Ends every subscription there is.
    pub fn dismiss(&self) {
        self.end(|ring| ring.audience += 1);
    }

    fn end(&self, change: impl FnOnce(&mut Ring)) {
        let end = {
            let mut ring = self.ring();
            change(&mut ring);
            ring.end()
        };
        self.shared.end.send_replace(end);
    }

    /// Follows the tail from here on.
    #[must_use]
    pub fn subscribe(&self) -> Subscriber {
        let (interest, changes) = mpsc::channel(INTEREST_QUEUE);
        (interest, self.follow(changes))
    }

    /// [`Tail::subscribe`] for a caller that has the channel for changes.
    #[must_use]
    pub fn follow(&self, changes: mpsc::Receiver<InterestChange>) -> BoxStream<'static, StreamItem> {
        let mut woken = self.shared.end.subscribe();
        // It may have been closed a moment ago.
        woken.mark_changed();
        let (next, generation, audience, interest) = {
            let mut ring = self.ring();
            (ring.end(), ring.generation, ring.audience, Interest::new(&mut ring.wanted))
        };
        let follower = Follower { tail: self.clone(), next, generation, audience, interest, changes, woken };
        stream::unfold(follower, |mut follower| async move { Some((follower.next().await?, follower)) }).boxed()
    }
}

/// A subscriber's place in the ring.
struct Follower {
    tail: Tail,
    next: u64,
    generation: u64,
    audience: u64,
    interest: Interest,
    changes: mpsc::Receiver<InterestChange>,
    woken: watch::Receiver<u64>,
}

impl Drop for Follower {
    fn drop(&mut self) {
        self.interest.withdraw(|apply| apply(&mut self.tail.ring().wanted));
    }
}

/// The tail has ended for a subscriber.
struct Ended;

impl Follower {
    /// The next item; `None` when either side has ended.
    async fn next(&mut self) -> Option<StreamItem> {
        loop {
            tokio::select! {
                biased;
                change = self.changes.recv() => {
                    let change = change?;
                    let version = change.version;
                    // Under the ring's lock, so that every event that is published after the confirmation is kept.
                    self.interest.change(change, &mut self.tail.ring().wanted);
                    return Some(StreamItem::InForce(InForce { version }));
                }
                _ = self.woken.changed() => {}
            }
            if let Some(item) = self.take().ok()? {
                return Some(item);
            }
        }
    }

    /// Takes the next item that is wanted, as far as it looks.
    fn take(&mut self) -> Result<Option<StreamItem>, Ended> {
        let ring = self.tail.ring();
        if ring.closed || self.audience != ring.audience {
            return Err(Ended);
        }
        if self.generation != ring.generation || self.next < ring.first {
            self.generation = ring.generation;
            self.next = ring.end();
            return Ok(Some(StreamItem::Reset(Reset {})));
        }
        // The difference is at most the ring's length.
        let ahead = ring.events.range((self.next - ring.first) as usize..);
        let mut looked = ahead.take(LOOK).map(|(event, _)| event).inspect(|_| self.next += 1);
        let wanted = looked.find(|event| self.interest.wants(event, &ring.wanted));
        let wanted = wanted.map(|event| StreamItem::Event(Arc::clone(event)));
        if self.next < ring.end() {
            self.woken.mark_changed();
        }
        Ok(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::event::UserEvent;
    use messenger_proto::ids::{Seq, ThreadId, UserId};

    fn event(user: &str, seq: u64) -> Event {
        Event::User(UserEvent {
            user: UserId::new(user).unwrap(),
            thread: ThreadId([1; 16]),
            present: true,
            source_seq: Seq(seq),
        })
    }

    fn interest(version: u64, user: &str) -> InterestChange {
        InterestChange { version, add_users: vec![UserId::new(user).unwrap()], ..InterestChange::default() }
    }

    #[tokio::test]
    async fn a_subscriber_hears_what_it_asked_for_in_order() {
        let tail = Tail::new(1 << 20);
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        assert_eq!(items.next().await, Some(StreamItem::InForce(InForce { version: 1 })));
        tail.publish(vec![event("a", 1), event("b", 2), event("a", 3)]);
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 1).into())));
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 3).into())));
    }

    #[tokio::test]
    async fn an_event_is_kept_and_wakes_subscribers_only_while_one_wants_it() {
        let tail = Tail::new(1 << 20);
        let mut woken = tail.shared.end.subscribe();
        let mut is_kept = |user| {
            let before = tail.ring().end();
            tail.publish(vec![event(user, 1)]);
            let is_kept = tail.ring().end() > before;
            assert_eq!(woken.borrow_and_update().has_changed(), is_kept);
            is_kept
        };
        let ((first, mut first_items), (second, mut second_items)) = (tail.subscribe(), tail.subscribe());
        for version in 1..=2 {
            first.send(interest(version, "a")).await.unwrap();
            first_items.next().await.unwrap();
        }
        second.send(interest(1, "a")).await.unwrap();
        second_items.next().await.unwrap();
        assert!(is_kept("a") && !is_kept("b"));

        let remove_users = vec![UserId::new("a").unwrap(); 2];
        first.send(InterestChange { remove_users, ..interest(3, "b") }).await.unwrap();
        first_items.next().await.unwrap();
        assert!(is_kept("a") && is_kept("b"), "a repeated removal does not affect the other subscriber");
        drop(second_items);
        assert!(!is_kept("a") && is_kept("b"));
    }

    #[tokio::test]
    async fn subscribers_keep_their_topics_when_the_primary_one_is_replaced() {
        let tail = Tail::new(1 << 20);
        let subscribe = async |user: &str| {
            let (changes, mut items) = tail.subscribe();
            changes.send(interest(1, user)).await.unwrap();
            items.next().await.unwrap();
            (changes, items)
        };
        let (first, mut second) = (subscribe("a").await, subscribe("b").await);
        drop(first);
        let mut third = subscribe("c").await;
        tail.publish(vec![event("a", 1), event("c", 2), event("b", 3), event("c", 4)]);
        assert_eq!(tail.ring().events.len(), 3);
        assert_eq!(second.1.next().await, Some(StreamItem::Event(event("b", 3).into())));
        for seq in [2, 4] {
            assert_eq!(third.1.next().await, Some(StreamItem::Event(event("c", seq).into())));
        }
    }

    #[tokio::test]
    async fn one_that_fell_behind_or_was_skipped_is_told_so() {
        let tail = Tail::new(1024); // four events
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        tail.publish((0..20).map(|seq| event("a", seq)).collect());
        assert_eq!(items.next().await, Some(StreamItem::Reset(Reset {})));
        tail.publish(vec![event("a", 20)]);
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 20).into())));
        tail.reset();
        assert_eq!(items.next().await, Some(StreamItem::Reset(Reset {})));
    }

    #[tokio::test]
    async fn a_subscriber_that_arrives_while_events_are_omitted_is_reset() {
        let tail = Tail::new(1 << 20);
        assert!(!tail.has_subscribers());
        tail.report_omission();
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        tail.publish(vec![event("a", 1)]);
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 1).into())), "it came after the write");
        tail.report_omission();
        assert_eq!(items.next().await, Some(StreamItem::Reset(Reset {})));
        drop(items);
        assert!(!tail.has_subscribers());
    }

    #[tokio::test]
    async fn one_that_takes_nothing_holds_no_events() {
        let tail = Tail::new(1024); // four events
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        let mut published = Vec::new();
        for seq in 0..100 {
            tail.publish(vec![event("a", seq)]);
            published.push(Arc::downgrade(&tail.ring().events.back().unwrap().0));
            tokio::task::yield_now().await;
        }
        assert_eq!(published.iter().filter(|event| event.strong_count() > 0).count(), 4);
        assert_eq!(items.next().await, Some(StreamItem::Reset(Reset {})));
    }

    #[tokio::test]
    async fn interest_is_in_force_ahead_of_all_that_waits() {
        let tail = Tail::new(1 << 20);
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        tail.publish((0..1_000).map(|seq| event("a", seq)).collect());
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 0).into())));
        changes.send(interest(2, "b")).await.unwrap();
        assert_eq!(items.next().await, Some(StreamItem::InForce(InForce { version: 2 })));
        for seq in 1..1_000 {
            assert_eq!(items.next().await, Some(StreamItem::Event(event("a", seq).into())));
        }
    }

    #[tokio::test]
    async fn a_tail_that_ends_ends_its_subscriptions() {
        let tail = Tail::new(1024);
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        tail.dismiss();
        assert_eq!(items.next().await, None);
        let (changes, mut items) = tail.subscribe();
        changes.send(interest(1, "a")).await.unwrap();
        items.next().await.unwrap();
        tail.publish(vec![event("a", 1)]);
        assert_eq!(items.next().await, Some(StreamItem::Event(event("a", 1).into())), "who comes after that is served");
        tail.close();
        assert_eq!(items.next().await, None);
        let (_changes, mut items) = tail.subscribe();
        tail.close();
        assert_eq!(items.next().await, None);
    }

    #[tokio::test]
    async fn the_follower_ends_with_its_subscriber() {
        let tail = Tail::new(1024);
        let (changes, items) = tail.subscribe();
        drop(items);
        changes.closed().await;
        let (changes, mut items) = tail.subscribe();
        drop(changes);
        assert_eq!(items.next().await, None);
    }
}
