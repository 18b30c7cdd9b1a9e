//! ⑦ Hub: fans events out from shard streams to sessions.
//!
//! Owns: one subscription per shard that some session of this node is interested in, and the way from its events to
//! those sessions' mailboxes; and the way there for what is ephemeral, which comes from other nodes and not by streams.
//! Must not know: sockets, cursors, where a shard's replicas are.
//! Invariants: a subscription opens with the first interest in its shard and closes with the last; an event is encoded
//! once, whoever listens; a session's slowness never holds up the stream, which nothing here waits for and which has no
//! queue of its own. Each topic is subscribed in the shard that the hub's own slot table names, and the two change together.

mod listeners;
mod reads;
mod routes;

pub use self::listeners::Listeners;

use self::reads::{HeldReads, INTERVAL, LARGE};
use self::routes::Routes;
use super::encode;
use super::ephemeral::Relay;
use super::event::SharedEvent;
use super::mailbox::{Mail, Mailbox};
use futures_util::{StreamExt, future};
use messenger_proto::envelope::of_device;
use messenger_proto::event::{Event, ThreadEvent, ThreadEventBody};
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use messenger_proto::trace::SpanName;
use messenger_raft::send_phase::SendPhase;
use messenger_raft::trace;
use messenger_router::{Interest, Router, SlotWatch, Subscription, SubscriptionItem, Topic};
use std::cell::Cell;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Instant;
use tokio::task::AbortHandle;

/// Listeners of a node whose part in a traced event has a span.
const TRACED_LISTENERS: u32 = 8;

/// The hub of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct Hub {
    shared: Arc<Shared>,
}

struct Shared {
    router: Router,
    relay: Relay,
    subscriptions: Mutex<Subscriptions>,
    /// The task that moves topics after a split.
    mover: AbortHandle,
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.mover.abort();
    }
}

struct Subscriptions {
    /// `None` while the cluster has no shards. It can lag behind the router's table.
    slots: Option<Arc<SlotTable>>,
    shards: HashMap<ShardId, Open>,
}

struct Open {
    interest: Interest,
    routes: Arc<Mutex<Routes>>,
    /// Locked before `routes`.
    held: Arc<Mutex<HeldReads>>,
    task: AbortHandle,
}

impl Drop for Open {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Hub {
    /// A hub without subscriptions. Needs a runtime.
    #[must_use]
    pub fn new(router: Router, relay: Relay) -> Self {
        let changes = router.watch_slots();
        let shared = Arc::new_cyclic(|shared: &Weak<Shared>| {
            let subscriptions = Mutex::new(Subscriptions { slots: router.slot_table(), shards: HashMap::new() });
            let mover = messenger_erased::spawn(follow_splits(Weak::clone(shared), changes)).abort_handle();
            Shared { router, relay, subscriptions, mover }
        });
        Self { shared }
    }

    /// Subscribes a session to topics. Once it returns, every event that is applied to them reaches the mailbox, or is recorded there
    /// as lost.
    pub async fn listen(&self, topics: Vec<Topic>, mailbox: &Arc<Mailbox>) {
        let mut confirmations = Vec::new();
        {
            let mut subscriptions = lock(&self.shared.subscriptions);
            // Without any subscription there is nothing to move, so the newest table applies at once.
            if subscriptions.shards.is_empty() {
                subscriptions.slots = self.shared.router.slot_table();
            }
            for (shard, topics) in subscriptions.by_shard(topics) {
                let subscribe = || self.shared.open(shard, self.shared.router.subscribe(shard), Routes::default());
                let open = subscriptions.shards.entry(shard).or_insert_with(subscribe);
                lock(&open.routes).add(&topics, mailbox);
                confirmations.push(open.interest.add(topics));
            }
        }
        // Every shard already has its request, so these waits overlap.
        for confirmation in confirmations {
            confirmation.await;
        }
    }

    /// Unsubscribes a session from topics.
    pub fn forget(&self, topics: impl IntoIterator<Item = Topic>, mailbox: &Arc<Mailbox>) {
        let mut topics = topics.into_iter().peekable();
        if topics.peek().is_none() {
            return;
        }
        let mut subscriptions = lock(&self.shared.subscriptions);
        for (shard, mut topics) in subscriptions.by_shard(topics) {
            let Some(open) = subscriptions.shards.get(&shard) else { continue };
            let mut routes = lock(&open.routes);
            topics.retain(|topic| routes.remove(topic, mailbox));
            let is_empty = routes.is_empty();
            drop(routes);
            open.interest.remove(topics);
            if is_empty {
                subscriptions.shards.remove(&shard);
            }
        }
    }

    /// The subscribed shards whose streams have no source.
    pub(crate) fn interrupted_shards(&self) -> Vec<ShardId> {
        let subscriptions = lock(&self.shared.subscriptions);
        subscriptions.shards.iter().filter(|(_, open)| !open.interest.has_source()).map(|(shard, _)| *shard).collect()
    }

    /// The sessions that have listened to any of these threads since `time` or earlier. A thread counts only if the session's user
    /// has accepted it.
    #[must_use]
    pub fn listeners(&self, threads: &[ThreadId], time: Instant) -> Listeners {
        let mut listeners = Listeners::default();
        for &thread in threads {
            let (topic, subscriptions) = (Topic::Thread(thread), lock(&self.shared.subscriptions));
            if let Some(routes) = subscriptions.routes_of(&topic) {
                listeners.add(routes.listening_since(&topic, time).filter(|mailbox| mailbox.shows(thread)));
            }
        }
        listeners
    }

    /// The sessions of a user that have listened since `time` or earlier.
    #[must_use]
    pub fn sessions_of(&self, user: &UserId, time: Instant) -> Listeners {
        let mut listeners = Listeners::default();
        let (topic, subscriptions) = (Topic::User(user.clone()), lock(&self.shared.subscriptions));
        if let Some(routes) = subscriptions.routes_of(&topic) {
            listeners.add(routes.listening_since(&topic, time));
        }
        listeners
    }
}

impl Subscriptions {
    fn shard_of(&self, topic: &Topic) -> ShardId {
        self.slots.as_ref().map_or(ShardId(0), |slots| slots.shard_of(slot_of(topic)))
    }

    fn by_shard(&self, topics: impl IntoIterator<Item = Topic>) -> BTreeMap<ShardId, Vec<Topic>> {
        let mut shards: BTreeMap<ShardId, Vec<Topic>> = BTreeMap::new();
        for topic in topics {
            shards.entry(self.shard_of(&topic)).or_default().push(topic);
        }
        shards
    }

    fn routes_of(&self, topic: &Topic) -> Option<MutexGuard<'_, Routes>> {
        self.shards.get(&self.shard_of(topic)).map(|open| lock(&open.routes))
    }
}

impl Shared {
    fn open(&self, shard: ShardId, (interest, subscription): (Interest, Subscription), routes: Routes) -> Open {
        let (routes, held, poller) = (Arc::new(Mutex::new(routes)), Arc::default(), self.router.clone());
        let events = follow(shard, subscription, Arc::clone(&routes), Arc::clone(&held), self.relay.clone());
        let task = messenger_erased::spawn(async move { future::join(events, poller.poll_for_splits(shard)).await });
        Open { interest, routes, held, task: task.abort_handle() }
    }

    /// Switches to the router's slot table, and moves the topics of new shards to new subscriptions. Each of those starts with a
    /// reset, so the sessions resume the moved topics from storage, and no others.
    fn move_topics(&self) {
        let mut subscriptions = lock(&self.subscriptions);
        let Some(slots) = self.router.slot_table() else { return };
        let before = subscriptions.slots.replace(Arc::clone(&slots));
        let mut moved: BTreeMap<ShardId, Routes> = BTreeMap::new();
        subscriptions.shards.retain(|&shard, open| {
            if before.as_ref().is_some_and(|before| before.slots_of(shard) == slots.slots_of(shard)) {
                return true;
            }
            // Sessions have already counted the held reads, so storage would not return them again.
            let mut held = lock(&open.held);
            release(&open.routes, &mut held, Instant::now() + INTERVAL);
            let mut routes = lock(&open.routes);
            let extracted = routes.extract(|topic| slots.shard_of(slot_of(topic)) != shard);
            open.interest.remove(extracted.iter().map(|(topic, _)| topic.clone()));
            for (topic, mailboxes) in extracted {
                moved.entry(slots.shard_of(slot_of(&topic))).or_default().insert(topic, mailboxes);
            }
            !routes.is_empty()
        });
        for (shard, routes) in moved {
            let open = self.open(shard, self.router.resubscribe(shard, routes.topics()), routes);
            let replaced = subscriptions.shards.insert(shard, open);
            debug_assert!(replaced.is_none(), "a split moves slots only to a new shard");
        }
    }
}

pub(crate) fn slot_of(topic: &Topic) -> Slot {
    match topic {
        Topic::Thread(thread) => Slot::of_thread(*thread),
        Topic::User(user) => Slot::of_user(user),
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Moves topics after each split, until it is aborted.
async fn follow_splits(hub: Weak<Shared>, mut slots: SlotWatch) {
    loop {
        slots.changed().await;
        // This fails only while the hub is being created or dropped, when it has no topics.
        if let Some(hub) = hub.upgrade() {
            hub.move_topics();
        }
    }
}

/// Carries a shard's stream to its listeners until it is aborted.
async fn follow(
    shard: ShardId,
    mut subscription: Subscription,
    routes: Arc<Mutex<Routes>>,
    held: Arc<Mutex<HeldReads>>,
    relay: Relay,
) {
    loop {
        let due = lock(&held).due();
        tokio::select! {
            Some(item) = subscription.next() => match item {
                SubscriptionItem::Event(event) => deliver(&routes, &mut lock(&held), &event),
                SubscriptionItem::Reset => {
                    lock(&routes).interrupted(shard);
                    relay.request_replay(shard);
                }
            },
            () = sleep_until(due), if due.is_some() => release(&routes, &mut lock(&held), Instant::now()),
        }
    }
}

/// Delivers the held reads that are due at `now`.
fn release(routes: &Mutex<Routes>, held: &mut HeldReads, now: Instant) {
    for late in held.take(now) {
        let topic = Topic::Thread(late.thread);
        lock(routes).deliver(&topic, &Mail::Late(Arc::new(late)));
    }
}

fn deliver(routes: &Mutex<Routes>, held: &mut HeldReads, event: &Event) {
    let (topic, mail) = match event {
        Event::Thread(event) => return deliver_in_thread(routes, held, event),
        Event::ReplyThread(changed) => {
            let mail = || Mail::ReplyThread(encode::reply_thread(&changed.state));
            return lock(routes).deliver_to_user(&Topic::Thread(changed.state.thread), &changed.user, mail);
        }
        Event::Imported(_) => return,
        Event::ChannelRead(read) => {
            let mail = || Mail::Read(Arc::new(encode::own_read(read)));
            return lock(routes).deliver_to_user(&Topic::Thread(read.thread), &read.user, mail);
        }
        Event::User(event) => (Topic::User(event.user.clone()), Mail::Index(event.clone())),
        Event::Device(event) => (Topic::User(event.user.clone()), Mail::Device(event.clone())),
        Event::Suspension(event) => (Topic::User(event.user.clone()), Mail::Suspension(event.clone())),
        Event::PrekeysLow(event) => (Topic::User(event.user.clone()), Mail::Low(event.clone())),
        Event::Changed(event) => (Topic::User(event.user.clone()), Mail::Changed(event.what)),
        Event::MemberDevices(event) => (Topic::Thread(event.thread), Mail::Member(event.clone())),
        Event::Asset(kept) => (Topic::User(kept.asset.owner.clone()), Mail::Asset(Arc::new(kept.clone()))),
        Event::Profile(event) => {
            let topic = event.thread.map_or_else(|| Topic::User(event.user.clone()), Topic::Thread);
            (topic, Mail::Profile(Arc::new(event.clone())))
        }
    };
    lock(routes).deliver(&topic, &mail);
}

fn deliver_in_thread(routes: &Mutex<Routes>, held: &mut HeldReads, event: &ThreadEvent) {
    if !lock(routes).has(&Topic::Thread(event.thread)) {
        return;
    }
    let begun = matches!(event.body, ThreadEventBody::Message(_)).then(Instant::now);
    let span = event.span.as_ref().map(|cause| trace::under(cause, "fan out", vec![]));
    hand_out(routes, held, event, span.as_ref().map(trace::name_of).as_ref());
    if let Some(begun) = begun {
        SendPhase::FanOut.record(begun.elapsed());
    }
}

/// Hands an event to all listeners; to the first of them with the span that it is told under.
fn hand_out(routes: &Mutex<Routes>, held: &mut HeldReads, event: &ThreadEvent, span: Option<&SpanName>) {
    if !event.envelopes.is_empty() {
        return deliver_sealed(routes, event, span);
    }
    let topic = Topic::Thread(event.thread);
    let event = Arc::new(encode::shared(event, LARGE));
    held.hold(&event, Instant::now());
    if span.is_none() {
        return lock(routes).deliver(&topic, &Mail::Event(event));
    }
    let next = first_few(span);
    lock(routes).deliver_each(&topic, |_| match next() {
        Some(span) => Mail::Event(Arc::new(SharedEvent { span: Some(span), ..SharedEvent::clone(&event) })),
        None => Mail::Event(Arc::clone(&event)),
    });
}

/// Gives a span so many times, and then no more: a message to thousands must not fill the way to the collector.
fn first_few(span: Option<&SpanName>) -> impl Fn() -> Option<SpanName> {
    let left = Cell::new(TRACED_LISTENERS);
    move || {
        left.set(left.get().checked_sub(1)?);
        span.cloned()
    }
}

/// Hands each listener what all have in common, and what its own device has; nobody is handed another's.
fn deliver_sealed(routes: &Mutex<Routes>, event: &ThreadEvent, span: Option<&SpanName>) {
    let topic = Topic::Thread(event.thread);
    let (shared, without_envelope) = (encode::sealed(event), encode::without_envelope(event));
    let next = first_few(span);
    lock(routes).deliver_each(&topic, |listener| {
        let own = listener.owner().and_then(|owner| of_device(&event.envelopes, &owner.user, &owner.device));
        let for_device = own.map_or_else(|| without_envelope.clone(), encode::opened);
        Mail::Event(Arc::new(SharedEvent { for_device, span: next(), ..shared.clone() }))
    });
}

async fn sleep_until(due: Option<Instant>) {
    if let Some(due) = due {
        tokio::time::sleep_until(due.into()).await;
    }
}
