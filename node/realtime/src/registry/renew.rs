//! Registration of this node's connections, and its renewal.
//!
//! Owns: which connections are open here, their renewal, and the way from a `CloseReplaced` to a session.
//! Must not know: frames; how the registry decides.
//! Invariants: a connection is registered when it opens and every [`RENEWAL`] until it closes, spread over the interval;
//! calls under way are bounded, one per connection and [`CONCURRENCY`] in all; a shard that does not answer delays nobody
//! else's until its own take up that many. After a split, the connections of the new shard's users are renewed at once.

use crate::mailbox::{CloseReason, Mailbox, Owner};
use messenger_proto::ids::{ConnectionId, DeviceId, UserId};
use messenger_proto::rpc::{RegisterConnection, SessionCall};
use messenger_proto::slot::Slot;
use messenger_router::{Router, SlotWatch};
use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Between two renewals of a connection.
pub const RENEWAL: Duration = Duration::from_secs(5);
/// Between two renewals of a connection out of turn.
const HASTE: Duration = Duration::from_secs(1);
/// Parts that the interval is divided into.
const TURNS: u8 = 20;
/// Renewals under way at a time. Those of a shard without a leader take their whole time, so there is room for many.
const CONCURRENCY: usize = 1_024;
/// How long one call may take.
const DEADLINE: Duration = Duration::from_secs(2);

struct Open {
    session: RegisterConnection,
    mailbox: Weak<Mailbox>,
    /// When its registration was first answered with its current status.
    answered: Option<Instant>,
    /// When it was last renewed out of turn.
    hastened: Option<Instant>,
    /// Its renewal is under way.
    renewing: bool,
}

/// The open connections of this node; a cheap handle to clone.
#[derive(Clone)]
pub struct Registrations {
    shared: Arc<Shared>,
}

struct Shared {
    router: Router,
    open: Mutex<HashMap<ConnectionId, Open>>,
    /// Connections that are not registered with any shard.
    attached: Mutex<HashMap<ConnectionId, Weak<Mailbox>>>,
}

impl Registrations {
    /// Starts renewing; ends when the last handle is gone.
    #[must_use]
    pub fn start(router: Router) -> Self {
        let slots = router.watch_slots();
        let shared = Arc::new(Shared { router, open: Mutex::default(), attached: Mutex::default() });
        tokio::spawn(renew_all(Arc::downgrade(&shared), slots));
        Self { shared }
    }

    /// Keeps a connection that opened, and renews it until [`Registrations::closing`].
    pub fn opened(&self, session: RegisterConnection, mailbox: &Arc<Mailbox>) {
        let connection = session.connection;
        let mailbox = Arc::downgrade(mailbox);
        let open = Open { session, mailbox, answered: None, hastened: None, renewing: false };
        self.shared.lock().insert(connection, open);
    }

    /// Registers a connection that opened for the first time, if it is still open.
    pub async fn register(&self, connection: ConnectionId) {
        let session = self.shared.lock().get(&connection).map(|open| open.session.clone());
        if let Some(session) = session {
            self.shared.register(session).await;
        }
    }

    /// A device says whether somebody looks. Its shard's leader is told at once, unless it was within [`HASTE`]: then it
    /// is with the next renewal. To be called within a runtime.
    pub fn set_away(&self, connection: ConnectionId, away: bool) {
        if let Some(session) = self.shared.set_away(connection, away) {
            let shared = Arc::clone(&self.shared);
            tokio::spawn(async move { shared.renew(session).await });
        }
    }

    /// A connection is about to close, and no longer renewed.
    #[must_use]
    pub fn closing(&self, connection: ConnectionId) -> Option<RegisterConnection> {
        self.shared.lock().remove(&connection).map(|open| open.session)
    }

    /// A connection closed; returns once its shard's leader knows, or soon after.
    pub async fn closed(&self, session: RegisterConnection) {
        let slot = Slot::of_user(&session.user);
        // If it is not reached, the entry runs out there.
        let _ = self.shared.router.session(slot, SessionCall::Unregister(session), Instant::now() + DEADLINE).await;
    }

    /// The registry says that a newer connection took this one's place.
    pub fn close_replaced(&self, session: &RegisterConnection) {
        self.shared.close(session.connection);
    }

    /// Includes a connection in [`Registrations::mailboxes`] without registering it for its device.
    pub fn attach(&self, connection: ConnectionId, mailbox: &Arc<Mailbox>) {
        self.shared.attached().insert(connection, Arc::downgrade(mailbox));
    }

    /// Removes an attached connection.
    pub fn detach(&self, connection: ConnectionId) {
        self.shared.attached().remove(&connection);
    }

    /// The mailboxes of the open connections.
    #[must_use]
    pub fn mailboxes(&self) -> Vec<Arc<Mailbox>> {
        let mut all: Vec<_> = self.shared.lock().values().filter_map(|open| open.mailbox.upgrade()).collect();
        all.extend(self.shared.attached().values().filter_map(Weak::upgrade));
        all
    }

    /// Has the connections of a user, or of one of its devices, ask whether they may go on.
    pub fn doubt(&self, user: &UserId, device: Option<&DeviceId>) {
        for mailbox in self.mailboxes() {
            let is_meant = |owner: &Owner| owner.user == *user && device.is_none_or(|device| owner.device == *device);
            if mailbox.owner().is_some_and(is_meant) {
                mailbox.doubt();
            }
        }
    }

    /// How many connections are open.
    #[must_use]
    pub fn count(&self) -> usize {
        let registered = self.shared.lock().len();
        registered + self.shared.attached().len()
    }
}

impl Shared {
    fn attached(&self) -> MutexGuard<'_, HashMap<ConnectionId, Weak<Mailbox>>> {
        self.attached.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<ConnectionId, Open>> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn close(&self, connection: ConnectionId) {
        let mailbox = self.lock().get(&connection).and_then(|open| open.mailbox.upgrade());
        if let Some(mailbox) = mailbox {
            mailbox.close(CloseReason::Replaced);
        }
    }

    async fn register(&self, session: RegisterConnection) {
        let connection = session.connection;
        let slot = Slot::of_user(&session.user);
        match self.router.session(slot, SessionCall::Register(session), Instant::now() + DEADLINE).await {
            Ok(outcome) if outcome.replaced => self.close(connection),
            Ok(_) => self.answered(connection),
            Err(refusal) => tracing::debug!(%refusal, "failed to register a connection; retrying later"),
        }
    }

    fn answered(&self, connection: ConnectionId) {
        if let Some(open) = self.lock().get_mut(&connection) {
            let first = *open.answered.get_or_insert_with(Instant::now);
            open.session.settled = first.elapsed() >= RENEWAL;
        }
    }

    /// What to register at once.
    fn set_away(&self, connection: ConnectionId, away: bool) -> Option<RegisterConnection> {
        let mut open = self.lock();
        let open = open.get_mut(&connection)?;
        if std::mem::replace(&mut open.session.away, away) == away {
            return None;
        }
        // A new leader assumes that the status of a settled connection has been published, and would skip this change.
        (open.session.settled, open.answered) = (false, None);
        if open.renewing || open.hastened.is_some_and(|hastened| hastened.elapsed() < HASTE) {
            return None;
        }
        open.hastened = Some(Instant::now());
        open.renewing = true;
        Some(open.session.clone())
    }

    /// The connections that are due, except those whose renewal is in flight. They count as in flight from now on.
    fn take_due(&self, is_due: impl Fn(&RegisterConnection) -> bool) -> Vec<RegisterConnection> {
        let mut open = self.lock();
        let due = open.values_mut().filter(|open| !open.renewing && is_due(&open.session));
        let due = due.map(|open| {
            open.renewing = true;
            open.session.clone()
        });
        due.collect()
    }

    async fn renew(&self, session: RegisterConnection) {
        let connection = session.connection;
        self.register(session).await;
        if let Some(open) = self.lock().get_mut(&connection) {
            open.renewing = false;
        }
    }
}

/// The id of a connection that opens now. Ids of one process grow, so that of two connections opened in one millisecond the later one wins.
#[must_use]
pub fn next_connection_id() -> ConnectionId {
    static OPENED: AtomicU64 = AtomicU64::new(0);
    let number = OPENED.fetch_add(1, Ordering::Relaxed);
    let mut id: [u8; 16] = rand::random();
    id[..8].copy_from_slice(&number.to_be_bytes());
    ConnectionId(id)
}

async fn renew_all(shared: Weak<Shared>, mut slots: SlotWatch) {
    let mut ticks = tokio::time::interval(RENEWAL / u32::from(TURNS));
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let room = Arc::new(Semaphore::new(CONCURRENCY));
    let mut turn = 0;
    loop {
        let known_shards = slots.known_shards();
        let table = tokio::select! {
            _ = ticks.tick() => None,
            table = slots.changed() => Some(table),
        };
        let Some(shared) = shared.upgrade() else { return };
        let due = if let Some(table) = table {
            shared.take_due(|session| table.shard_of(Slot::of_user(&session.user)).0 >= known_shards)
        } else {
            turn = (turn + 1) % TURNS;
            // An id begins with a number and ends with chance.
            shared.take_due(|session| session.connection.0[15] % TURNS == turn)
        };
        for session in due {
            let (shared, room) = (Arc::clone(&shared), Arc::clone(&room));
            tokio::spawn(async move {
                // Nobody closes the semaphore.
                let _permit = room.acquire().await;
                shared.renew(session).await;
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_fixtures::{cluster_state, shard_of};
    use messenger_proto::ids::{DeviceId, Millis, NodeId, ShardId, UserId};
    use messenger_proto::rpc::{SessionOutcome, ShardCall, ShardOutcome, ShardRequest};
    use messenger_router::{CallError, ShardStream, ShardTransport};
    use tokio::sync::{mpsc, watch};

    /// Nodes that register whoever they are asked to, but for one shard, which has no leader.
    struct Nodes {
        registered: mpsc::UnboundedSender<ConnectionId>,
        leaderless: ShardId,
    }

    #[async_trait::async_trait]
    impl ShardTransport for Nodes {
        fn local(&self) -> NodeId {
            NodeId(1)
        }
        async fn call(
            &self,
            _node: NodeId,
            requests: Vec<ShardRequest>,
            _deadline: Instant,
        ) -> Vec<Result<ShardOutcome, CallError>> {
            for request in &requests {
                if request.shard == self.leaderless {
                    return std::future::pending().await;
                }
                if let ShardCall::Session(SessionCall::Register(session)) = &request.call {
                    self.registered.send(session.connection).unwrap();
                }
            }
            requests.iter().map(|_| Ok(ShardOutcome::Session(SessionOutcome { replaced: false }))).collect()
        }
        async fn open(&self, _node: NodeId, _shard: ShardId) -> Result<ShardStream, CallError> {
            Err(CallError::NotSent("no streams here".into()))
        }
    }

    fn session(user: &str, n: u8) -> RegisterConnection {
        RegisterConnection {
            user: UserId::new(user).unwrap(),
            device: DeviceId::new("d").unwrap(),
            connection: ConnectionId([n; 16]),
            node: NodeId(1),
            opened_at: Millis(1),
            away: false,
            settled: false,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_split_renews_only_the_moved_connections_at_once() {
        let (registered, mut seen) = mpsc::unbounded_channel();
        let (cluster, record) = watch::channel(Arc::new(cluster_state()));
        let registrations = Registrations::start(Router::new(Nodes { registered, leaderless: ShardId(99) }, record));
        let slot = |user: &str| Slot::of_user(&UserId::new(user).unwrap());
        let other =
            ["bob", "carol", "dave", "eve"].into_iter().find(|user| shard_of(slot(user)) != shard_of(slot("alice")));
        let mailbox = Arc::default();
        // Their regular turns are more than two seconds away.
        registrations.opened(session("alice", 10), &mailbox);
        registrations.opened(session(other.unwrap(), 11), &mailbox);
        cluster.send_modify(|state| {
            let state = Arc::make_mut(state);
            let (parent, child) = (shard_of(slot("alice")), ShardId(state.shards.len() as u32));
            state.shards.push(state.shards[0].clone());
            state.splits.push(messenger_proto::split::Split {
                number: 1,
                parent,
                child,
                at: slot("alice").get().into(),
            });
        });
        tokio::time::sleep(Duration::from_millis(1)).await;
        assert_eq!(seen.try_recv(), Ok(ConnectionId([10; 16])));
        assert!(seen.try_recv().is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_changed_status_is_not_registered_as_settled() {
        let (registered, _seen) = mpsc::unbounded_channel();
        let (_cluster, record) = watch::channel(Arc::new(cluster_state()));
        let registrations = Registrations::start(Router::new(Nodes { registered, leaderless: ShardId(99) }, record));
        let (mailbox, connection) = (Arc::default(), ConnectionId([1; 16]));
        registrations.opened(session("alice", 1), &mailbox);
        tokio::time::sleep(4 * RENEWAL).await;
        assert!(registrations.shared.lock()[&connection].session.settled);
        assert!(!registrations.shared.set_away(connection, true).unwrap().settled);
    }

    #[tokio::test(start_paused = true)]
    async fn a_shard_without_a_leader_delays_no_other_renewal() {
        let shard = |user: &str| shard_of(Slot::of_user(&UserId::new(user).unwrap()));
        let other =
            ["bob", "carol", "dave", "eve", "fay", "gil"].into_iter().find(|user| shard(user) != shard("alice"));
        let (registered, mut seen) = mpsc::unbounded_channel();
        let (_cluster, record) = watch::channel(Arc::new(cluster_state()));
        let router = Router::new(Nodes { registered, leaderless: shard("alice") }, record);
        let registrations = Registrations::start(router);
        let mailbox = Arc::default();
        for n in 0..200 {
            registrations.opened(session("alice", n), &mailbox);
        }
        registrations.opened(session(other.unwrap(), 250), &mailbox);
        tokio::time::sleep(6 * RENEWAL).await;
        let mut renewals = 0;
        while let Ok(connection) = seen.try_recv() {
            assert_eq!(connection, ConnectionId([250; 16]));
            renewals += 1;
        }
        assert!((5..=7).contains(&renewals), "{renewals}");
    }
}
