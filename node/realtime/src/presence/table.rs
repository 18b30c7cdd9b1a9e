//! Presence of users, at their shard's leader.
//!
//! Owns: the users of the shards that this node leads, their connections, and the changes that are still to be published.
//! Must not know: tokio, clocks, how a change is published, or which of a device's connections stays.
//! Invariants: a user is online while any connection is, away when all live connections are, and offline [`GRACE`] after the last
//! one ended. A user's status is published at most once per [`CALM`]. If a lookup returns a status that turns out to be wrong, the
//! true one is published. A new leader creates an entry for a user who connects, or whom a device may display as present, and then
//! allows [`GRACE`] for reconnecting. A shard's state is discarded with its term.

mod person;

use self::person::Person;
use super::moved_to;
use crate::registry::{Leases, Verdict};
use messenger_proto::ephemeral::{Presence, PresenceStatus};
use messenger_proto::ids::{DeviceId, Millis, NodeId, ShardId, Term, ThreadId, UserId};
use messenger_proto::rpc::{LeaseOutcome, LeaseUpdate, RegisterConnection};
use messenger_proto::split::SlotTable;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::{Duration, Instant};

/// After the last device went, so that one that comes back at once never was away.
pub const GRACE: Duration = Duration::from_secs(10);
/// Between two changes of a user that others are told.
pub const CALM: Duration = Duration::from_secs(2);
/// How long a leader is new: what it does not know, others may have been told by the one before it.
pub const NEW: Duration = Duration::from_secs(20);
/// How long nodes need to register their connections with a new leader: a round of gossip, and a tick of their lease checks.
/// It is shorter than the time in which a bot must acknowledge an interaction.
const RECOVERY: Duration = Duration::from_millis(2_500);
/// The most users per shard in [`Shard::presumed_offline`]. Beyond it, every user counts as listed.
const PRESUMED_MAX: usize = 16_384;

#[derive(Debug)]
struct Shard {
    term: Term,
    since: Instant,
    people: HashMap<UserId, Person>,
    leases: Leases,
    /// Those whom something was heard of since others were last told.
    stirred: BTreeSet<UserId>,
    /// The users without an entry whom a lookup may have reported as offline. It is kept only while the leader is new.
    presumed_offline: BTreeSet<UserId>,
}

/// A change that others are to be told.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Due {
    pub(super) shard: ShardId,
    pub(super) term: Term,
    pub(super) presence: Presence,
}

/// The people of the shards that this node leads.
#[derive(Debug, Default)]
pub(crate) struct PresenceTable {
    shards: BTreeMap<ShardId, Shard>,
}

impl PresenceTable {
    /// The shard's people in this term; those of another one are forgotten.
    fn shard(&mut self, shard: ShardId, term: Term, now: Instant) -> &mut Shard {
        let fresh = || Shard {
            term,
            since: now,
            people: HashMap::new(),
            leases: Leases::default(),
            stirred: BTreeSet::new(),
            presumed_offline: BTreeSet::new(),
        };
        let shard = self.shards.entry(shard).or_insert_with(fresh);
        if shard.term != term {
            *shard = fresh();
        }
        shard
    }

    /// Applies a lease update, unless a later one has overtaken it. `grant` is a random number for a new lease. Returns the
    /// response, and the connections that the update displaced.
    pub(crate) fn update_lease(
        &mut self,
        place: (ShardId, Term),
        update: &LeaseUpdate,
        grant: u64,
        last_known: impl Fn(&UserId) -> Option<PresenceStatus>,
        at: (Instant, Millis),
    ) -> Option<(LeaseOutcome, Vec<RegisterConnection>)> {
        let shard = self.shard(place.0, place.1, at.0);
        if shard.leases.is_disowned_by(update) {
            // The response makes the node send all of its connections again.
            shard.release(&[(update.process, at)].into());
        }
        if !shard.leases.admit(update, grant, at) {
            return None;
        }
        update.closed.iter().for_each(|session| shard.unregister(session, at));
        let mut displaced = Vec::new();
        for session in &update.opened {
            let verdict = shard.register(session, update.process, last_known(&session.user), at);
            if verdict.replaced {
                shard.leases.replace(update.process, session.connection);
            }
            if let Some((process, connection)) = verdict.displaced {
                shard.leases.replace(process, connection.connection);
                displaced.push(connection);
            }
        }
        Some((shard.leases.outcome(update.process)?, displaced))
    }

    /// Renews the leases of living processes, and removes the connections of expired leases.
    pub(crate) fn expire_leases(&mut self, is_alive: impl Fn(NodeId, u64) -> bool, at: (Instant, Millis)) {
        for shard in self.shards.values_mut() {
            let expired = shard.leases.expire(&is_alive, at);
            if !expired.is_empty() {
                shard.release(&expired);
            }
        }
    }

    /// Whether a device has a connection.
    pub(crate) fn is_connected(&self, user: &UserId, device: &DeviceId) -> bool {
        let mut known = self.shards.values().filter_map(|shard| shard.people.get(user));
        known.any(|person| person.connections.iter().any(|connection| connection.device == *device))
    }

    /// When the last connection of a user ended, if this node knows the user and none is open.
    pub(super) fn disconnected_at(&self, shard: ShardId, user: &UserId) -> Option<Millis> {
        let person = self.shards.get(&shard)?.people.get(user)?;
        (person.connections.len() == 0).then_some(person.seen.1)
    }

    /// The live connections of a user.
    pub(super) fn connections_of(&self, shard: ShardId, user: &UserId) -> Vec<RegisterConnection> {
        let person = self.shards.get(&shard).and_then(|shard| shard.people.get(user));
        person.map(|person| person.connections.iter().cloned().collect()).unwrap_or_default()
    }

    /// The nodes that may have a connection of a user, including one that is no longer registered. A node can appear twice.
    pub(crate) fn connected_nodes(&self, shard: ShardId, user: &UserId) -> Vec<NodeId> {
        let mut nodes = self.shards.get(&shard).map(|shard| shard.leases.unlisted_nodes()).unwrap_or_default();
        nodes.extend(self.connections_of(shard, user).iter().map(|connection| connection.node));
        nodes
    }

    /// Whether connections that were open before this term may still be missing. The time counts from the term's first call.
    pub(super) fn is_recovering(&mut self, place: (ShardId, Term), now: Instant) -> bool {
        now.saturating_duration_since(self.shard(place.0, place.1, now).since) < RECOVERY
    }

    /// Whether a user has a connection that is not away.
    pub(crate) fn is_active(&self, user: &UserId) -> bool {
        let mut known = self.shards.values().filter_map(|shard| shard.people.get(user));
        known.any(|person| person.connections.iter().any(|connection| !connection.away))
    }

    /// Notes that a node shows these users as present. An unknown user counts as present until now, unless `last_known` has an
    /// offline status, which a node misses if it has stopped following the user's threads.
    pub(super) fn shown(
        &mut self,
        place: (ShardId, Term),
        users: Vec<UserId>,
        last_known: impl Fn(&UserId) -> Option<Presence>,
        at: (Instant, Millis),
    ) {
        let shard = self.shard(place.0, place.1, at.0);
        for user in users {
            let fresh = || match last_known(&user).filter(|known| known.status == PresenceStatus::Offline) {
                Some(left) => {
                    let mut person = Person::new((at.0, left.last_seen.unwrap_or(at.1)), PresenceStatus::Offline);
                    person.must_repeat = true;
                    person
                }
                None => Person::new(at, PresenceStatus::Online),
            };
            let person = shard.person(&user, at.0, fresh);
            person.reached = None;
            // That was lost on the way.
            if person.told == Some(PresenceStatus::Offline) && !person.must_repeat {
                person.told = None;
                shard.stirred.insert(user);
            }
        }
    }

    /// Notes that a node displays these users as offline because an earlier leader reported that.
    pub(super) fn shown_offline(&mut self, place: (ShardId, Term), users: &[UserId], now: Instant) {
        let shard = self.shard(place.0, place.1, now);
        for user in users {
            shard.note_reported(user, PresenceStatus::Offline, now);
        }
    }

    /// Looks up a user. `last_known` is the last change that this node received from any leader. A new leader trusts it for a user who
    /// has not registered yet. Later, it only provides the last-seen time.
    pub(super) fn ask(
        &mut self,
        place: (ShardId, Term),
        user: &UserId,
        last_known: Option<Presence>,
        at: (Instant, Millis),
    ) -> Presence {
        let (now, shard) = (at.0, self.shard(place.0, place.1, at.0));
        let presence = match (shard.people.get(user), last_known) {
            (Some(person), _) => person.presence(user, now),
            (None, Some(left)) if left.status == PresenceStatus::Offline => left,
            (None, Some(present)) if shard.is_new(now) => {
                shard.person(user, now, || Person::new(at, present.status)).presence(user, now)
            }
            (None, _) => Presence::unknown(user.clone()),
        };
        shard.note_reported(user, presence.status, now);
        presence
    }

    /// Whether a shard may have a change to publish before the next tick.
    pub(super) fn is_stirred(&self, shard: ShardId) -> bool {
        self.shards.get(&shard).is_some_and(|shard| !shard.stirred.is_empty())
    }

    /// Takes up to `max` changes that others are to be told now, of those whom something was heard of or, if `all`, of
    /// everyone; they count as told.
    pub(super) fn take_due(&mut self, now: Instant, all: bool, max: usize) -> Vec<Due> {
        let mut due = Vec::new();
        for (id, shard) in &mut self.shards {
            if all {
                if !shard.is_new(now) {
                    shard.presumed_offline.clear();
                }
                let unsteady = shard.people.iter().filter(|(_, person)| !person.is_steady(now));
                shard.stirred.extend(unsteady.map(|(user, _)| user.clone()));
            }
            while due.len() < max
                && let Some(user) = shard.stirred.pop_first()
            {
                due.extend(shard.take(&user, now).map(|presence| Due { shard: *id, term: shard.term, presence }));
            }
        }
        due
    }

    /// Corrects the status that a new leader has assumed to be published, if its predecessor's last change arrives late.
    pub(super) fn note_published(&mut self, user: &UserId, status: PresenceStatus) {
        let known = self.shards.values_mut().filter_map(|shard| shard.people.get_mut(user));
        for person in known.filter(|person| person.told_at.is_none()) {
            // Otherwise a connected user is about to be published anyway.
            if person.told.is_some_and(|told| told != PresenceStatus::Offline) {
                person.told = Some(status);
            }
        }
    }

    /// Others could not be told after all.
    pub(super) fn untold(&mut self, due: &Due, now: Instant) {
        let Some(shard) = self.shards.get_mut(&due.shard).filter(|shard| shard.term == due.term) else { return };
        if let Some(person) = shard.people.get_mut(&due.presence.user) {
            person.told = None;
            person.told_at = Some(now);
        }
    }

    /// Others may have to be told again how a user is, since it chose anew what to show.
    pub(super) fn look_again(&mut self, shard: ShardId, user: &UserId) {
        let Some(shard) = self.shards.get_mut(&shard) else { return };
        if let Some(person) = shard.people.get_mut(user) {
            (person.told, person.told_at, person.reached) = (None, None, None);
            shard.stirred.insert(user.clone());
        }
    }

    /// Publishes a connected user to all threads. Returns `false` if this node knows no connection of the user.
    pub(super) fn announce(&mut self, shard: ShardId, user: &UserId) -> bool {
        let is_connected = !self.connections_of(shard, user).is_empty();
        if is_connected {
            self.look_again(shard, user);
        }
        is_connected
    }

    /// The dormant threads that a user's next change must reach, among other threads. `None` means all of them.
    pub(super) fn reached(&self, shard: ShardId, user: &UserId) -> Option<Vec<ThreadId>> {
        self.shards.get(&shard)?.people.get(user)?.reached.clone()
    }

    /// Notes that the listeners of some threads may display a user as present. `None` stands for all threads.
    pub(super) fn note_reached(&mut self, shard: ShardId, user: &UserId, threads: Option<&[ThreadId]>) {
        if let Some(person) = self.shards.get_mut(&shard).and_then(|shard| shard.people.get_mut(user)) {
            let both =
                person.reached.take().zip(threads).map(|(known, new)| known.into_iter().chain(new.iter().copied()));
            person.reached = both.map(|threads| threads.collect::<BTreeSet<_>>().into_iter().collect());
        }
    }

    /// Forgets the shards that `leads` does not say this node leads in the same term.
    pub(crate) fn keep(&mut self, leads: impl Fn(ShardId) -> Option<Term>) {
        self.shards.retain(|id, shard| leads(*id) == Some(shard.term));
    }

    /// Forgets the users that a split has moved to another shard, without reporting them as offline.
    pub(super) fn forget_moved(&mut self, slots: &SlotTable) {
        for (id, shard) in &mut self.shards {
            shard.people.retain(|user, _| moved_to(slots, *id, user).is_none());
        }
    }

    /// Forgets one user without reporting it as offline.
    pub(super) fn forget(&mut self, shard: ShardId, user: &UserId) {
        if let Some(shard) = self.shards.get_mut(&shard) {
            shard.people.remove(user);
        }
    }

    /// How many people are known, and connections of theirs.
    pub(super) fn counts(&self) -> (usize, usize) {
        let people = self.shards.values().flat_map(|shard| shard.people.values());
        people.fold((0, 0), |(people, connections), person| (people + 1, connections + person.connections.len()))
    }
}

impl Shard {
    /// The entry of a user, which `create` makes if there is none.
    fn person(&mut self, user: &UserId, now: Instant, create: impl FnOnce() -> Person) -> &mut Person {
        let is_new = self.is_new(now);
        self.people.entry(user.clone()).or_insert_with(|| {
            let mut person = create();
            // An established leader reports every user without an entry as offline.
            if !is_new || self.presumed_offline.len() >= PRESUMED_MAX || self.presumed_offline.contains(user) {
                person.note_reported(PresenceStatus::Offline);
            }
            person
        })
    }

    /// Records a status that a device may display. `status` must be `Offline` if the user has no entry.
    fn note_reported(&mut self, user: &UserId, status: PresenceStatus, now: Instant) {
        if let Some(person) = self.people.get_mut(user) {
            person.note_reported(status);
            // Publishing before the next tick keeps a leader change from losing the update.
            if person.is_due(now) {
                self.stirred.insert(user.clone());
            }
        } else if self.is_new(now) && self.presumed_offline.len() < PRESUMED_MAX {
            self.presumed_offline.insert(user.clone());
        }
    }

    fn register(
        &mut self,
        session: &RegisterConnection,
        holder: u64,
        last_known: Option<PresenceStatus>,
        at: (Instant, Millis),
    ) -> Verdict {
        let now = at.0;
        // Nobody is to be told again because the leader changed: of whom was rumoured or is settled, another one told.
        let settled = session.settled.then(|| status_of(session));
        let assumed = last_known.or(settled).filter(|_| self.is_new(now)).unwrap_or(PresenceStatus::Offline);
        let person = self.person(&session.user, now, || Person::new(at, assumed));
        let verdict = person.connections.register(session, holder);
        if !verdict.replaced && person.note_registered(session.settled, at) {
            self.stirred.insert(session.user.clone());
        }
        verdict
    }

    fn unregister(&mut self, session: &RegisterConnection, at: (Instant, Millis)) {
        let Some(person) = self.people.get_mut(&session.user) else { return };
        if person.connections.unregister(session) {
            person.seen = at;
            self.stirred.insert(session.user.clone());
        }
    }

    /// Removes the connections of these processes, whose users were last seen at the given times.
    fn release(&mut self, ended: &BTreeMap<u64, (Instant, Millis)>) {
        for person in self.people.values_mut() {
            if let Some(seen) = person.connections.release(|process| ended.get(&process).copied()) {
                person.seen = person.seen.max(seen);
            }
        }
    }

    fn is_new(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.since) < NEW
    }

    fn take(&mut self, user: &UserId, now: Instant) -> Option<Presence> {
        let person = self.people.get_mut(user)?;
        let due = person.take_due(user, now);
        if person.is_gone(now) {
            self.people.remove(user);
            self.note_reported(user, PresenceStatus::Offline, now);
        }
        due
    }
}

fn status_of(session: &RegisterConnection) -> PresenceStatus {
    if session.away { PresenceStatus::Away } else { PresenceStatus::Online }
}

/// Lease updates for tests, in which each connection has its own process.
#[cfg(test)]
impl PresenceTable {
    fn empty_update(session: &RegisterConnection) -> LeaseUpdate {
        let (node, process) = (session.node, session.connection.0[0].into());
        LeaseUpdate { node, process, sequence: 0, opened: Vec::new(), closed: Vec::new(), grant: None }
    }

    fn register(
        &mut self,
        place: (ShardId, Term),
        session: &RegisterConnection,
        last_known: Option<PresenceStatus>,
        at: (Instant, Millis),
    ) -> LeaseOutcome {
        let update = LeaseUpdate { opened: vec![session.clone()], ..Self::empty_update(session) };
        self.update_lease(place, &update, 1, |_| last_known, at).unwrap().0
    }

    fn unregister(&mut self, place: (ShardId, Term), session: &RegisterConnection, at: (Instant, Millis)) {
        let update = LeaseUpdate { closed: vec![session.clone()], ..Self::empty_update(session) };
        self.update_lease(place, &update, 1, |_| None, at).unwrap();
    }
}

#[cfg(test)]
mod convergence;

#[cfg(test)]
mod tests {
    use super::*;
    use PresenceStatus::{Away, Offline, Online};
    use messenger_proto::ids::{ConnectionId, DeviceId, NodeId};
    use proptest::prelude::*;

    const HERE: (ShardId, Term) = (ShardId(1), Term(7));

    fn user() -> UserId {
        UserId::new("u").unwrap()
    }

    fn session(device: u8, away: bool, settled: bool) -> RegisterConnection {
        RegisterConnection {
            user: user(),
            device: DeviceId::new(&format!("d{device}")).unwrap(),
            connection: ConnectionId([device; 16]),
            node: NodeId(1),
            opened_at: Millis(1),
            away,
            settled,
        }
    }

    #[test]
    fn a_leader_recovers_connections_at_the_start_of_each_term() {
        let (mut table, start) = (PresenceTable::default(), Instant::now());
        assert!(table.is_recovering(HERE, start));
        assert!(!table.is_recovering(HERE, start + RECOVERY));
        assert!(table.is_recovering((HERE.0, Term(8)), start + RECOVERY));
    }

    #[test]
    fn a_parent_forgets_moved_users_without_reporting_them_offline() {
        let at = messenger_proto::slot::Slot::of_user(&user()).get().into();
        let split = messenger_proto::split::Split { number: 1, parent: ShardId(0), child: ShardId(1), at };
        let (before, after) = (SlotTable::new(1, &[]).unwrap(), SlotTable::new(2, &[split]).unwrap());
        for (shard, slots, reports) in [(split.parent, &after, 0), (split.child, &after, 1), (split.child, &before, 1)]
        {
            let (mut table, now) = (PresenceTable::default(), Instant::now());
            table.register((shard, Term(1)), &session(1, false, true), None, (now, Millis(1)));
            table.forget_moved(slots);
            table.expire_leases(|_, _| false, (now + 2 * GRACE, Millis(1)));
            assert_eq!(table.take_due(now + 2 * GRACE, true, 10).len(), reports, "shard {shard}");
        }
    }

    #[test]
    fn a_new_leader_publishes_a_connected_user_only_if_it_has_reported_that_user_as_offline() {
        for is_queried in [false, true] {
            let (mut table, now) = (PresenceTable::default(), Instant::now());
            if is_queried {
                assert_eq!(table.ask(HERE, &user(), None, (now, Millis(1))).status, Offline);
            }
            let published = [now, now + CALM].map(|now| {
                table.register(HERE, &session(1, false, true), None, (now, Millis(1)));
                table.take_due(now, true, 10).pop().map(|due| due.presence.status)
            });
            assert_eq!(published, [is_queried.then_some(Online), None]);
        }
    }

    #[test]
    fn a_new_leader_corrects_a_late_change_of_its_predecessor() {
        let (mut table, now) = (PresenceTable::default(), Instant::now());
        table.register(HERE, &session(1, false, true), Some(Online), (now, Millis(1)));
        let published = [Online, Offline].map(|late| {
            table.note_published(&user(), late);
            table.take_due(now, true, 10).pop().map(|due| due.presence.status)
        });
        assert_eq!(published, [None, Some(Online)]);
    }

    /// A table and the time that passes for it, in milliseconds since it began.
    struct World {
        table: PresenceTable,
        start: Instant,
        at: u64,
    }

    impl World {
        fn new() -> Self {
            Self { table: PresenceTable::default(), start: Instant::now(), at: 0 }
        }

        fn pass(&mut self, millis: u64) -> &mut Self {
            self.at += millis;
            self.table.expire_leases(|_, _| false, self.now());
            self
        }

        fn now(&self) -> (Instant, Millis) {
            (self.start + Duration::from_millis(self.at), Millis(self.at))
        }

        fn heartbeat(&mut self, session: &RegisterConnection) -> &mut Self {
            self.known_before(session, None)
        }

        fn known_before(&mut self, session: &RegisterConnection, last_known: Option<PresenceStatus>) -> &mut Self {
            let now = self.now();
            self.table.register(HERE, session, last_known, now);
            self
        }

        fn gone(&mut self, device: u8) -> &mut Self {
            let now = self.now();
            self.table.unregister(HERE, &session(device, false, false), now);
            self
        }

        /// What others are told now.
        fn told(&mut self) -> Vec<(PresenceStatus, Option<u64>)> {
            let now = self.now().0;
            let due = self.table.take_due(now, true, 10);
            due.into_iter().map(|due| (due.presence.status, due.presence.last_seen.map(|at| at.0))).collect()
        }
    }

    #[test]
    fn a_user_is_there_while_any_device_is_and_away_when_all_say_so() {
        let mut world = World::new();
        assert_eq!(world.heartbeat(&session(1, false, false)).told(), [(Online, None)]);
        assert_eq!(world.pass(3_000).heartbeat(&session(2, true, false)).told(), []);
        assert_eq!(world.heartbeat(&session(1, true, false)).told(), [(Away, None)]);
        assert_eq!(world.pass(3_000).heartbeat(&session(2, false, false)).told(), [(Online, None)]);
        assert_eq!(world.pass(3_000).gone(2).told(), [(Away, None)]);
        assert_eq!(world.pass(3_000).gone(2).told(), [], "it has gone already");
    }

    #[test]
    fn one_that_went_is_offline_after_the_grace_unless_it_comes_back() {
        let mut world = World::new();
        world.heartbeat(&session(1, false, false)).told();
        assert_eq!(world.pass(3_000).gone(1).pass(9_999).told(), []);
        assert_eq!(world.heartbeat(&session(2, false, false)).told(), []);
        assert_eq!(world.gone(2).pass(9_999).told(), []);
        assert_eq!(world.pass(1).told(), [(Offline, Some(12_999))]);
        let now = world.now();
        let known = world.table.ask(HERE, &user(), None, now);
        assert_eq!((known.status, known.last_seen), (Offline, Some(Millis(12_999))));
        assert_eq!((world.pass(10_000).told(), world.table.counts().0), (vec![], 0), "nobody to keep");
    }

    #[test]
    fn one_whose_node_died_is_offline_once_it_would_have_been_renewed() {
        let mut world = World::new();
        world.heartbeat(&session(1, false, false)).told();
        world.pass(5_000).heartbeat(&session(1, false, true));
        assert_eq!(world.pass(14_999).told(), []);
        assert_eq!(world.pass(1).told(), [(Offline, Some(5_000))]);
    }

    #[test]
    fn of_a_device_the_newest_connection_counts() {
        let mut world = World::new();
        let old = session(1, false, false);
        let (connection, opened_at) = (ConnectionId([9; 16]), Millis(2));
        let new = RegisterConnection { connection, opened_at, ..session(1, true, false) };
        assert_eq!(world.heartbeat(&old).told(), [(Online, None)]);
        assert_eq!(world.pass(3_000).heartbeat(&new).told(), [(Away, None)]);
        let now = world.pass(3_000).now();
        assert_eq!(world.table.register(HERE, &old, None, now).replaced, [old.connection]);
        assert_eq!(world.told(), []);
        assert_eq!(world.pass(12_000).told(), [(Offline, Some(3_000))]);
    }

    #[test]
    fn a_new_leader_tells_nobody_again_and_nobody_gone_who_may_come_back() {
        let mut world = World::new();
        assert_eq!(world.heartbeat(&session(1, true, true)).told(), [], "an earlier leader told of it");
        assert_eq!(world.heartbeat(&session(2, false, true)).told(), [], "of both");
        let mut world = World::new();
        assert_eq!(world.known_before(&session(1, false, false), Some(Online)).told(), [], "it reconnected meanwhile");
        assert_eq!(world.pass(3_000).known_before(&session(1, true, false), Some(Online)).told(), [(Away, None)]);
        let mut world = World::new();
        world.heartbeat(&session(1, false, false)).told();
        world.pass(30_000).told();
        world.pass(10_000).told();
        assert_eq!(world.table.counts().0, 0);
        assert_eq!(
            world.heartbeat(&session(1, false, true)).told(),
            [(Online, None)],
            "this leader said that it was gone"
        );
    }

    #[test]
    fn one_that_is_shown_somewhere_and_does_not_come_is_told_offline() {
        let mut world = World::new();
        let now = world.now();
        world.table.shown(HERE, vec![user()], |_| None, now);
        assert_eq!(world.pass(9_999).told(), []);
        assert_eq!(world.pass(1).told(), [(Offline, Some(0))]);
        let now = world.pass(3_000).now();
        world.table.shown(HERE, vec![user()], |_| None, now);
        assert_eq!(world.told(), [(Offline, Some(0))], "that was lost on the way");
        let mut world = World::new();
        let now = world.now();
        world.table.shown(HERE, vec![user()], |_| None, now);
        assert_eq!(world.pass(5_000).heartbeat(&session(1, false, true)).pass(9_000).told(), [], "it came");
    }

    #[test]
    fn an_outdated_list_of_shown_users_keeps_the_last_seen_time() {
        let (mut world, left) = (World::new(), Presence { user: user(), status: Offline, last_seen: Some(Millis(5)) });
        let now = world.pass(60_000).now();
        for _node in 0..2 {
            world.table.shown(HERE, vec![user()], |_| Some(left.clone()), now);
        }
        assert_eq!(world.table.ask(HERE, &user(), None, now), left);
        assert_eq!(world.pass(9_999).told(), []);
        assert_eq!(world.pass(1).told(), [(Offline, Some(5))]);
        assert_eq!((world.pass(10_000).told(), world.table.counts().0), (vec![], 0));
    }

    #[test]
    fn what_a_leader_does_not_know_it_has_by_hearsay() {
        let mut world = World::new();
        let last_known = |status, last_seen| Some(Presence { user: user(), status, last_seen });
        let now = world.now();
        world.table.shown(HERE, Vec::new(), |_| None, now);
        assert_eq!(world.table.ask(HERE, &user(), last_known(Online, None), now).status, Online);
        assert_eq!(world.pass(10_000).told(), [(Offline, Some(0))]);
        assert_eq!((world.pass(10_000).told(), world.table.counts().0), (vec![], 0));
        let now = world.now();
        assert_eq!(world.table.ask(HERE, &user(), last_known(Online, None), now).status, Offline, "it would have come");
        let known = world.table.ask(HERE, &user(), last_known(Offline, Some(Millis(5))), now);
        assert_eq!((known.status, known.last_seen), (Offline, Some(Millis(5))));
    }

    #[test]
    fn another_term_begins_with_nothing_and_a_lost_leadership_ends_it() {
        let mut world = World::new();
        world.heartbeat(&session(1, false, false)).told();
        let now = world.now();
        world.table.register((HERE.0, Term(8)), &session(1, false, true), None, now);
        assert_eq!((world.table.counts().0, world.pass(5_000).told()), (1, vec![]));
        world.table.keep(|_| Some(Term(8)));
        assert_eq!(world.table.counts().0, 1);
        world.table.keep(|_| Some(Term(9)));
        assert_eq!((world.table.counts().0, world.pass(60_000).told()), (0, vec![]));
    }

    #[test]
    fn what_could_not_be_told_is_told_later() {
        let mut world = World::new();
        world.heartbeat(&session(1, false, false));
        let now = world.now().0;
        let due = world.table.take_due(now, false, 10).pop().unwrap();
        world.table.untold(&due, now);
        assert_eq!(world.pass(1_999).told(), []);
        assert_eq!(world.pass(1).told(), [(Online, None)]);
    }

    proptest! {
        /// Whatever devices do, others are told each change at most every two seconds and never the same twice, and once
        /// all is quiet they know how the user is.
        #[test]
        fn others_know_in_the_end_and_are_told_in_measure(
            steps in prop::collection::vec((0_u64..6_000, 0_u8..3, 0_u8..3), 1..60),
        ) {
            let mut world = World::new();
            let (mut last, mut last_at) = (Offline, None);
            let mut alive: BTreeMap<u8, (bool, u64)> = BTreeMap::new();
            for (pause, device, what) in steps {
                world.pass(pause);
                if what == 2 {
                    alive.remove(&device);
                    world.gone(device);
                } else {
                    alive.insert(device, (what == 1, world.at));
                    world.heartbeat(&session(device, what == 1, false));
                }
                for (status, _) in world.told() {
                    prop_assert_ne!(status, last);
                    prop_assert!(last_at.is_none_or(|at| world.at - at >= 2_000));
                    (last, last_at) = (status, Some(world.at));
                }
            }
            let quiet = world.at + 2_000;
            world.pass(2_000);
            for (status, _) in world.told() {
                last = status;
            }
            alive.retain(|_, (_, at)| quiet - *at < 15_000);
            let expected = match alive.values().map(|(away, _)| *away).min() {
                Some(false) => Some(Online),
                Some(true) => Some(Away),
                None => None,
            };
            prop_assert!(expected.is_none_or(|expected| expected == last));
            for (status, _) in world.pass(15_000).told() {
                last = status;
            }
            prop_assert_eq!(last, Offline);
        }
    }
}
