//! ⑦ Hub: fans events out from shard streams to sessions.
//!
//! Owns: one subscription per shard that some session of this node is interested in, and the way from its events to
//! those sessions' mailboxes; and the way there for what is ephemeral, which comes from other nodes and not by streams.
//! Must not know: sockets, cursors, where a shard's replicas are.
//! Invariants: a subscription opens with its first topic and closes with its last, which can linger after its session.
//! An event is encoded once for all listeners. A slow session never delays the stream, which has no separate queue.
//! Each topic is subscribed in the shard that the hub's own slot table names, and the two change together.

mod counts;
mod delivery;
mod lingering;
mod listeners;
mod reads;
mod route;
mod routes;
#[cfg(test)]
mod tests;

pub use self::listeners::Listeners;

use self::counts::DELAY_MAX;
use self::delivery::{Held, deliver, deliver_held};
use self::lingering::{LINGERING_MAX, Lingering};
use self::routes::Routes;
use super::ephemeral::Relay;
use super::mailbox::Mailbox;
use futures_util::{StreamExt, future};
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::slot::Slot;
use messenger_proto::split::SlotTable;
use messenger_router::{Interest, Router, SlotWatch, Subscription, SubscriptionItem, Topic};
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::task::AbortHandle;

/// The shortest time between two steps of expiring lingering topics.
const EXPIRY_PAUSE: Duration = Duration::from_millis(1);

/// The hub of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct Hub {
    shared: Arc<Shared>,
}

struct Shared {
    router: Router,
    relay: Relay,
    subscriptions: Mutex<Subscriptions>,
    /// Notified when topics begin to linger while no others do.
    released: Arc<Notify>,
    /// The task that moves topics after a split, and expires lingering ones.
    task: AbortHandle,
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.task.abort();
    }
}

struct Subscriptions {
    /// `None` while the cluster has no shards. It can lag behind the router's table.
    slots: Option<Arc<SlotTable>>,
    shards: HashMap<ShardId, Open>,
    lingering: Lingering,
}

struct Open {
    interest: Interest,
    routes: Arc<Mutex<Routes>>,
    /// Locked before `routes`.
    held: Arc<Mutex<Held>>,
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
            let (slots, released) = (router.slot_table(), Arc::new(Notify::new()));
            let lingering = Lingering::new(LINGERING_MAX, tokio::time::Instant::now());
            let subscriptions = Mutex::new(Subscriptions { slots, shards: HashMap::new(), lingering });
            let expiring = expire_topics(Weak::clone(shared), Arc::clone(&released));
            let task = messenger_erased::spawn(future::join(follow_splits(Weak::clone(shared), changes), expiring));
            Shared { router, relay, subscriptions, released, task: task.abort_handle() }
        });
        Self { shared }
    }

    /// Subscribes a session to topics. Once it returns, every event that is applied to them reaches the mailbox, or is recorded there
    /// as lost.
    pub async fn listen(&self, topics: Vec<Topic>, mailbox: &Arc<Mailbox>) {
        self.subscribe(topics, mailbox).await;
    }

    /// As [`Self::listen`], but the session is a listener at once. The result waits for the shards' confirmations.
    pub fn subscribe(&self, topics: Vec<Topic>, mailbox: &Arc<Mailbox>) -> impl Future<Output = ()> + Send + use<> {
        let mut confirmations = Vec::new();
        {
            let mut subscriptions = lock(&self.shared.subscriptions);
            // Without any subscription there is nothing to move, so the newest table applies at once.
            if subscriptions.shards.is_empty() {
                subscriptions.slots = self.shared.router.slot_table();
            }
            for (shard, topics) in subscriptions.by_shard(topics) {
                let subscribe = || self.shared.open(shard, Routes::new(Instant::now()));
                let open = subscriptions.shards.entry(shard).or_insert_with(subscribe);
                let (added, stamp) = lock(&open.routes).add(topics, mailbox);
                open.interest.add(added, stamp);
                confirmations.push(open.interest.confirmed(stamp));
            }
        }
        // Every shard already has its request, so these waits overlap.
        async move {
            for confirmation in confirmations {
                confirmation.await;
            }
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
            subscriptions.unsubscribe(shard, |routes| {
                topics.retain(|topic| routes.remove(topic, mailbox));
                topics
            });
        }
    }

    /// Removes a session that has ended. Its topics stay subscribed for a short time, because its device may return.
    pub fn release(&self, topics: impl IntoIterator<Item = Topic>, mailbox: &Arc<Mailbox>) {
        let mut subscriptions = lock(&self.shared.subscriptions);
        let now = tokio::time::Instant::now();
        let second = subscriptions.lingering.second(now);
        if subscriptions.lingering.due().is_none() {
            self.shared.released.notify_one();
        }
        for (shard, mut topics) in subscriptions.by_shard(topics) {
            let Some(open) = subscriptions.shards.get(&shard) else { continue };
            let mut routes = lock(&open.routes);
            topics.retain(|topic| routes.release(topic, mailbox, second));
            drop(routes);
            subscriptions.lingering.push(shard, topics, second);
        }
        subscriptions.expire(now);
    }

    /// The shards that sessions listen to, and whose streams have no source.
    pub(crate) fn interrupted_shards(&self) -> Vec<ShardId> {
        let subscriptions = lock(&self.shared.subscriptions);
        let is_interrupted = |open: &Open| !open.interest.has_source() && lock(&open.routes).has_listeners();
        subscriptions.shards.iter().filter(|(_, open)| is_interrupted(open)).map(|(shard, _)| *shard).collect()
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

    /// The sessions that have listened to a user's presence, or to one of the user's `threads`, since `time` or earlier.
    #[must_use]
    pub fn audience(&self, user: &UserId, threads: &[ThreadId], time: Instant) -> Listeners {
        let mut listeners = self.listeners(threads, time);
        self.add_listeners(&Topic::Presence(user.clone()), time, &mut listeners);
        listeners
    }

    /// The sessions of a user that have listened since `time` or earlier.
    #[must_use]
    pub fn sessions_of(&self, user: &UserId, time: Instant) -> Listeners {
        let mut listeners = Listeners::default();
        self.add_listeners(&Topic::User(user.clone()), time, &mut listeners);
        listeners
    }

    fn add_listeners(&self, topic: &Topic, time: Instant, listeners: &mut Listeners) {
        if let Some(routes) = lock(&self.shared.subscriptions).routes_of(topic) {
            listeners.add(routes.listening_since(topic, time));
        }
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

    /// Unsubscribes from the topics that `remove` has removed from a shard's routes, and closes the subscription if none remain.
    fn unsubscribe(&mut self, shard: ShardId, remove: impl FnOnce(&mut Routes) -> Vec<Topic>) {
        let Some(open) = self.shards.get(&shard) else { return };
        let removed = remove(&mut lock(&open.routes));
        open.interest.remove(removed);
        if lock(&open.routes).is_empty() {
            self.shards.remove(&shard);
        }
    }

    /// Unsubscribes from the lingering topics that have expired. Returns when the next ones do.
    fn expire(&mut self, now: tokio::time::Instant) -> Option<tokio::time::Instant> {
        for (shard, entries) in self.lingering.take_expired(now) {
            self.unsubscribe(shard, |routes| {
                let expired = entries.into_iter().filter(|(topic, second)| routes.expire(topic, *second));
                expired.map(|(topic, _)| topic).collect()
            });
        }
        self.lingering.due()
    }
}

impl Shared {
    /// Opens a subscription. If `routes` has topics already, a split has moved them from another one.
    fn open(&self, shard: ShardId, routes: Routes) -> Open {
        let is_moved = !routes.is_empty();
        let (routes, held, poller) = (Arc::new(Mutex::new(routes)), Arc::default(), self.router.clone());
        let listed = Arc::clone(&routes);
        let topics = move || lock(&listed).topics();
        let (interest, subscription) =
            if is_moved { self.router.resubscribe(shard, topics) } else { self.router.subscribe(shard, topics) };
        let events = follow(shard, subscription, Arc::clone(&routes), Arc::clone(&held), self.relay.clone());
        let task = messenger_erased::spawn(async move { future::join(events, poller.poll_for_splits(shard)).await });
        Open { interest, routes, held, task: task.abort_handle() }
    }

    /// Switches to the router's slot table, and moves the topics of new shards to new subscriptions. Each of those starts with a
    /// reset, so the sessions resume the moved topics from storage, and no others. Lingering topics are dropped instead of moved.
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
            deliver_held(&open.routes, &mut held, Instant::now() + DELAY_MAX);
            let mut routes = lock(&open.routes);
            let moved_to = |topic: &Topic| Some(slots.shard_of(slot_of(topic))).filter(|owner| *owner != shard);
            open.interest.remove(routes.split(moved_to, &mut moved));
            !routes.is_empty()
        });
        for (shard, routes) in moved {
            let replaced = subscriptions.shards.insert(shard, self.open(shard, routes));
            debug_assert!(replaced.is_none(), "a split moves slots only to a new shard");
        }
    }
}

pub(crate) fn slot_of(topic: &Topic) -> Slot {
    match topic {
        Topic::Thread(thread) => Slot::of_thread(*thread),
        Topic::User(user) | Topic::Presence(user) => Slot::of_user(user),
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

/// Expires lingering topics, until it is aborted. It needs no timer while there are none.
async fn expire_topics(hub: Weak<Shared>, released: Arc<Notify>) {
    loop {
        let now = tokio::time::Instant::now();
        let due = hub.upgrade().and_then(|hub| lock(&hub.subscriptions).expire(now));
        match due {
            // The pause lets sessions take the lock between two steps of a large expiry.
            Some(due) => tokio::time::sleep_until(due.max(tokio::time::Instant::now() + EXPIRY_PAUSE)).await,
            None => released.notified().await,
        }
    }
}

/// Carries a shard's stream to its listeners until it is aborted.
async fn follow(
    shard: ShardId,
    mut subscription: Subscription,
    routes: Arc<Mutex<Routes>>,
    held: Arc<Mutex<Held>>,
    relay: Relay,
) {
    loop {
        let due = lock(&held).due();
        tokio::select! {
            Some(item) = subscription.next() => match item {
                SubscriptionItem::Event(event) => deliver(&routes, &mut lock(&held), &event),
                SubscriptionItem::Reset => {
                    lock(&routes).interrupted(shard);
                    // A session that listens later looks up presence itself.
                    if lock(&routes).has_listeners() {
                        relay.request_replay(shard);
                    }
                }
            },
            () = sleep_until(due), if due.is_some() => deliver_held(&routes, &mut lock(&held), Instant::now()),
        }
    }
}

async fn sleep_until(due: Option<Instant>) {
    if let Some(due) = due {
        tokio::time::sleep_until(due.into()).await;
    }
}
