//! Presence publisher: publishes the changes to users' presence.
//!
//! Owns: the presence table of the shards that this node leads, what it heard from other leaders, and the way from a
//! change to the relay; and the status that is published for a user who hides their presence.
//! Must not know: sockets; what a status follows from (see [`table`]).
//! Invariants: a change is told by a node that led the user's shard in one term from before the user's threads were read,
//! with a quorum, until after it: so one that was cut off tells nothing. At most [`PUBLISHING`] changes are under way; the
//! others wait in the table, one per user, so simultaneous changes are published in turn. Reading the threads also
//! reveals a split, so a parent publishes nothing about its child's users. Each change waits for admission, and is dropped if a
//! later change of its user has started meanwhile.
//!
//! [`table`]: super::table

use super::checkpoint::{Checkpoint, CheckpointFile};
use super::last_known::LastKnown;
use super::table::{Due, PresenceTable};
use super::withheld::Withheld;
use super::{masking, moved_to};
use crate::ephemeral::Relay;
use crate::{RealtimeParts, turns};
use messenger_admission::overload::Priority;
use messenger_admission::rates::Rates;
use messenger_base::auth::Clock;
use messenger_base::metric_names as names;
use messenger_base::rpc::gossip::Gossip;
use messenger_proto::ephemeral::{Ephemeral, Presence, PresenceAnswer, PresenceCall, PresenceChange, PresenceStatus};
use messenger_proto::ids::{DeviceId, NodeId, ShardId, Term, UserId};
use messenger_proto::limits::CONNECTED_DEVICES_MAX;
use messenger_proto::meta::ClusterState;
use messenger_proto::privacy::PresencePart;
use messenger_proto::query::BlocksAnswer;
use messenger_proto::rpc::{RegisterConnection, SessionCall, SessionOutcome};
use messenger_proto::slot::Slot;
use messenger_raft::blocking;
use messenger_router::{Router, SlotWatch};
use messenger_service::users::presence::{Audience, audience};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};
use tokio::sync::{Notify, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinHandle;

/// Changes that are being told at a time; of each the user's threads are read, 10,000 at most.
const PUBLISHING: usize = 64;
/// Between two looks at who was not renewed.
const TICK: Duration = Duration::from_secs(1);
/// How long reading a user's threads may take.
const READING: Duration = Duration::from_secs(3);

/// In which term this node leads a shard, if it does; it never does so twice in one.
pub type Leads = Arc<dyn Fn(ShardId) -> Option<Term> + Send + Sync>;

/// The presence publisher of a node; a cheap handle to clone.
#[derive(Clone)]
pub struct PresencePublisher {
    shared: Arc<Shared>,
}

struct Shared {
    node: NodeId,
    gossip: Gossip,
    router: Router,
    relay: Relay,
    clock: Clock,
    leads: Leads,
    rates: Rates,
    in_flight: Mutex<InFlight>,
    table: Mutex<PresenceTable>,
    last_known: Mutex<LastKnown>,
    /// Locked before `table`.
    withheld: Mutex<Withheld>,
    checkpoint: Option<Arc<tokio::sync::Mutex<CheckpointFile>>>,
    stirred: Notify,
    room: Arc<Semaphore>,
}

/// The number of each user's latest change, while it is being published.
#[derive(Default)]
struct InFlight {
    started: u64,
    latest: HashMap<UserId, u64>,
}

impl InFlight {
    fn start(&mut self, user: &UserId) -> u64 {
        self.started += 1;
        self.latest.insert(user.clone(), self.started);
        self.started
    }

    /// Returns whether the change is still the user's latest.
    fn finish(&mut self, user: &UserId, number: u64) -> bool {
        self.latest.get(user) == Some(&number) && self.latest.remove(user).is_some()
    }
}

impl PresencePublisher {
    /// A publisher, at work until its last handle is gone. Needs a runtime.
    #[must_use]
    pub fn start(parts: &RealtimeParts, relay: Relay) -> Self {
        let file = parts.last_seen_file.clone().map(CheckpointFile::new);
        let last_known = Mutex::new(LastKnown::restore(file.as_ref().map(CheckpointFile::read).unwrap_or_default()));
        let checkpoint = file.map(|file| Arc::new(tokio::sync::Mutex::new(file)));
        let (table, stirred) = (Mutex::default(), Notify::new());
        let (node, room) = (parts.gossip.process().0, Arc::new(Semaphore::new(PUBLISHING)));
        let shared = Arc::new(Shared {
            node,
            gossip: parts.gossip.clone(),
            router: parts.router.clone(),
            rates: parts.rates.clone(),
            relay,
            clock: Arc::clone(&parts.clock),
            leads: Arc::clone(&parts.leads),
            in_flight: Mutex::default(),
            table,
            last_known,
            withheld: Mutex::default(),
            checkpoint,
            stirred,
            room,
        });
        messenger_erased::spawn(brief_new_replicas(Arc::downgrade(&shared), shared.router.watch_record()));
        messenger_erased::spawn(work(Arc::downgrade(&shared), shared.router.watch_slots()));
        Self { shared }
    }

    /// Saves the last-seen times before a shutdown.
    pub(crate) async fn flush(&self) {
        if let Some(file) = &self.shared.checkpoint
            && let Some(write) = self.shared.save(Arc::clone(file).lock_owned().await, true)
        {
            let _ = write.await;
        }
    }

    /// Applies a call to a shard that this node leads in `term`. Returns the response, and the connections that were displaced.
    pub(crate) fn session(
        &self,
        shard: ShardId,
        term: Term,
        call: &SessionCall,
    ) -> (SessionOutcome, Vec<RegisterConnection>) {
        let now = (Instant::now(), (self.shared.clock)());
        match call {
            // No supported release sends these calls.
            SessionCall::Register(_) | SessionCall::Unregister(_) => (SessionOutcome::default(), Vec::new()),
            SessionCall::Lease(update) => {
                let last_known = lock(&self.shared.last_known);
                let status = |user: &UserId| last_known.of(user).map(|presence| presence.status);
                let applied = lock(&self.shared.table).update_lease((shard, term), update, rand::random(), status, now);
                if !update.opened.is_empty() {
                    self.shared.stirred.notify_one();
                }
                let (lease, displaced) = applied.unzip();
                (SessionOutcome { lease, ..SessionOutcome::default() }, displaced.unwrap_or_default())
            }
            SessionCall::Locate(locate) => {
                let mut connections = lock(&self.shared.table).connections_of(shard, &locate.user);
                connections.sort_by_key(|connection| std::cmp::Reverse(connection.opened_at));
                connections.truncate(CONNECTED_DEVICES_MAX);
                (SessionOutcome { connections, ..SessionOutcome::default() }, Vec::new())
            }
        }
    }

    /// Whether nodes may still be registering their connections with this node, which leads a shard in `term`.
    pub(crate) fn is_recovering(&self, shard: ShardId, term: Term) -> bool {
        lock(&self.shared.table).is_recovering((shard, term), Instant::now())
    }

    /// See [`PresenceTable::connected_nodes`].
    pub(crate) fn connected_nodes(&self, shard: ShardId, user: &UserId) -> Vec<NodeId> {
        lock(&self.shared.table).connected_nodes(shard, user)
    }

    /// Answers for a shard that this node leads in `term`.
    #[must_use]
    pub fn answer(&self, shard: ShardId, term: Term, call: PresenceCall) -> PresenceAnswer {
        let now = (Instant::now(), (self.shared.clock)());
        let people = match call {
            PresenceCall::Ask(ask) if ask.published => {
                let last_known = lock(&self.shared.last_known);
                ask.users.iter().filter_map(|user| last_known.latest(user).cloned()).collect()
            }
            PresenceCall::Ask(ask) => {
                let last_known = lock(&self.shared.last_known);
                let mut table = lock(&self.shared.table);
                let known = |user| {
                    let mut presence = table.ask((shard, term), user, last_known.of(user).cloned(), now);
                    if presence.status == PresenceStatus::Offline {
                        presence.last_seen = presence.last_seen.or_else(|| last_known.latest(user)?.last_seen);
                    } else if !ask.is_subscribed {
                        table.note_reached(shard, user, None);
                    }
                    presence
                };
                ask.users.iter().map(known).collect()
            }
            PresenceCall::Shown(shown) => {
                let last_known = lock(&self.shared.last_known);
                let mut table = lock(&self.shared.table);
                table.shown((shard, term), shown.users, |user| last_known.of(user).cloned(), now);
                table.shown_offline((shard, term), &shown.offline, now.0);
                Vec::new()
            }
        };
        if lock(&self.shared.table).is_stirred(shard) {
            self.shared.stirred.notify_one();
        }
        PresenceAnswer { term, leader: self.shared.node, people }
    }

    /// Whether a device has a connection, as far as this node knows; it does where it leads the user's shard.
    #[must_use]
    pub fn is_connected(&self, user: &UserId, device: &DeviceId) -> bool {
        lock(&self.shared.table).is_connected(user, device)
    }

    /// Whether a user has a connection that is not away. Only the leader of the user's shard knows.
    #[must_use]
    pub fn is_active(&self, user: &UserId) -> bool {
        lock(&self.shared.table).is_active(user)
    }

    /// A user chose anew what to show; of concern where its shard is led.
    pub fn look_again(&self, user: &UserId) {
        let shard = self.shared.router.shard_of(Slot::of_user(user));
        lock(&self.shared.table).look_again(shard, user);
        self.shared.stirred.notify_one();
    }

    /// Records a status that any leader has published.
    pub fn hear(&self, presence: Presence, omits_dormant: bool) {
        lock(&self.shared.withheld).note(&presence, omits_dormant, Instant::now());
        let (user, status) = (presence.user.clone(), presence.status);
        lock(&self.shared.last_known).hear(presence);
        lock(&self.shared.table).note_published(&user, status);
    }
}

/// Each method of what is locked leaves it whole.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn work(publisher: Weak<Shared>, mut slots: SlotWatch) {
    let mut tick = tokio::time::interval(TICK);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let Some(shared) = publisher.upgrade() else { return };
        let all = tokio::select! {
            _ = tick.tick() => true,
            () = shared.stirred.notified() => false,
            table = slots.changed() => {
                lock(&shared.table).forget_moved(&table);
                false
            }
        };
        if all {
            shared.keep();
            shared.announce_due();
            let idle = shared.checkpoint.clone().and_then(|file| file.try_lock_owned().ok());
            drop(idle.and_then(|file| shared.save(file, false)));
        }
        shared.publish_due(all);
    }
}

/// Sends the last known presence of a shard's users to each new replica, which has not received their changes and may become leader.
async fn brief_new_replicas(publisher: Weak<Shared>, mut record: watch::Receiver<Arc<ClusterState>>) {
    let mut before = Arc::clone(&record.borrow_and_update());
    while record.changed().await.is_ok() {
        let Some(shared) = publisher.upgrade() else { return };
        let after = Arc::clone(&record.borrow_and_update());
        for (old, new) in before.shards.iter().zip(&after.shards).filter(|(old, _)| (shared.leads)(old.shard).is_some())
        {
            for node in new.replicas.iter().filter(|node| !old.replicas.contains(node)) {
                let is_of_shard = |of: &&Presence| shared.router.shard_of(Slot::of_user(&of.user)) == new.shard;
                let people = lock(&shared.last_known).all().filter(is_of_shard).cloned().collect();
                shared.relay.brief(*node, people);
            }
        }
        before = after;
    }
}

impl Shared {
    /// Publishes a change, as far as the user's privacy settings allow.
    fn tell(&self, due: Due, audience: Audience) {
        let Audience { threads, omits_dormant, hides, hidden_part, away: BlocksAnswer { users: away, version } } =
            audience;
        let published = lock(&self.last_known).of(&due.presence.user).cloned();
        let Some(of) = masking::publishable(due.presence, hides, hidden_part, published.as_ref()) else { return };
        if threads.is_empty() && !omits_dormant {
            lock(&self.last_known).hear(of);
            return;
        }
        let (shard, term, leader) = (due.shard, due.term, self.node);
        let change = PresenceChange { of, threads, shard, term, leader, away, version, omits_dormant };
        self.relay.tell(&Ephemeral::Presence(change));
    }

    /// Starts to write a checkpoint if one is due. The file stays locked until the write ends.
    fn save(&self, mut file: OwnedMutexGuard<CheckpointFile>, is_last: bool) -> Option<JoinHandle<()>> {
        let last_known = lock(&self.last_known);
        let revision = last_known.revision();
        if !file.is_due(revision, is_last) {
            return None;
        }
        let (table, now, mut has_sessions) = (lock(&self.table), (self.clock)(), false);
        let people = last_known.checkpoint(|user| {
            has_sessions = true;
            table.disconnected_at(self.router.shard_of(Slot::of_user(user)), user).unwrap_or(now)
        });
        Some(blocking::run(move || file.write(Checkpoint { people, revision, has_sessions })))
    }

    fn keep(&self) {
        let mut table = lock(&self.table);
        table.keep(|shard| (self.leads)(shard));
        table.expire_leases(|node, process| self.gossip.is_alive(node, process), (Instant::now(), (self.clock)()));
        let (people, connections) = table.counts();
        metrics::gauge!(names::USERS_PRESENT).set(u32::try_from(people).unwrap_or(u32::MAX));
        metrics::gauge!(names::REGISTERED_SESSIONS).set(u32::try_from(connections).unwrap_or(u32::MAX));
    }

    /// Publishes the users whose wake is no longer short to their dormant threads.
    fn announce_due(&self) {
        let announce = |user: &UserId| lock(&self.table).announce(self.router.shard_of(Slot::of_user(user)), user);
        lock(&self.withheld).announce_due(Instant::now(), announce);
    }

    /// Begins to tell as much as there is room for.
    fn publish_due(self: &Arc<Self>, all: bool) {
        let due = lock(&self.table).take_due(Instant::now(), all, self.room.available_permits());
        for due in due {
            // There is one for each, as nobody else takes any.
            let permit = Arc::clone(&self.room).try_acquire_owned().ok();
            let number = lock(&self.in_flight).start(&due.presence.user);
            messenger_erased::spawn(publish(Arc::clone(self), due, number, permit));
        }
    }

    /// Whom to tell how a user is.
    async fn audience(&self, due: &Due) -> Option<Audience> {
        let until = tokio::time::Instant::now() + READING;
        let (user, may_withhold) = (&due.presence.user, !lock(&self.withheld).is_full());
        let reached = lock(&self.table).reached(due.shard, user).filter(|_| may_withhold);
        match audience(&self.router, user, reached, until).await {
            Ok(audience) => {
                // A user who hides the online status has no publication whose age could end the short wake.
                let is_hidden = audience.hidden_part == Some(PresencePart::OnlineStatus);
                let threads = (audience.omits_dormant && !is_hidden).then_some(&audience.threads[..]);
                lock(&self.table).note_reached(due.shard, user, threads);
                Some(audience)
            }
            Err(refusal) => {
                tracing::debug!(%refusal, "failed to read the recipients of a presence update");
                None
            }
        }
    }
}

async fn publish(shared: Arc<Shared>, due: Due, number: u64, permit: Option<OwnedSemaphorePermit>) {
    let _turn = turns::wait(&shared.rates, Priority::Resume, &due.presence.user).await;
    let audience = shared.audience(&due).await;
    let is_latest = lock(&shared.in_flight).finish(&due.presence.user, number);
    let new_shard = shared.router.slot_table().and_then(|slots| moved_to(&slots, due.shard, &due.presence.user));
    match audience {
        // A replica that applied the split late can have accepted the user after the others were forgotten.
        _ if new_shard.is_some() => lock(&shared.table).forget(due.shard, &due.presence.user),
        None if is_latest => lock(&shared.table).untold(&due, Instant::now()),
        Some(audience) if is_latest && (shared.leads)(due.shard) == Some(due.term) => shared.tell(due, audience),
        _ => {}
    }
    drop(permit);
    shared.stirred.notify_one();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overtaken_change_is_dropped_whenever_it_finishes() {
        let (mut in_flight, user) = (InFlight::default(), UserId::new("ann").unwrap());
        let [first, second, third] = [(); 3].map(|()| in_flight.start(&user));
        assert_eq!([first, third, second].map(|number| in_flight.finish(&user, number)), [false, true, false]);
        assert!(in_flight.latest.is_empty());
    }
}
