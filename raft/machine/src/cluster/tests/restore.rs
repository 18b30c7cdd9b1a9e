//! Tests of restoring a backup.

use crate::devices::rows::device::DeviceKey;
use crate::devices::rows::member_devices::MemberDevicesKey;
use crate::devices::rows::prekey::PrekeyKey;
use crate::engine::rows;
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::messages::tests::resume::flood;
use crate::threads::rows::member::MemberKey;
use crate::users::rows::blocker::BlockerKey;
use crate::users::rows::user::UserKey;
use crate::{member_snapshot_of, member_snapshots_due, outbox_pending, outbox_scan, threads_of};
use messenger_proto::command::{AllBarrier, OutboxBarrier, OutboxDelivered, SetBlock};
use messenger_proto::ids::{BackupId, KeyId, RegistrationId};
use messenger_proto::keys::{DeleteDevice, KeyCounts, OfferedKey, Prekey, PublishKeys, PublishedKeys, TakePrekeys};
use messenger_proto::limits::{GAP_TAIL, RESUME_EVENTS_MAX};
use messenger_proto::member_snapshot::{MemberSnapshotDelivered, NewMember, UpdateMemberSnapshot};
use messenger_proto::restore::{LoadRows, Loaded, Whole, chain, push};
use proptest::prelude::*;

const NAMES: [&str; 4] = ["ann", "bob", "cy", "dee"];
const BACKUP: BackupId = BackupId(7);

/// The rows of a shard, a few in each part, and what they are together.
pub(super) fn parts(tables: &MemoryTables, rows: usize) -> (Vec<Bytes>, Whole) {
    let all: Vec<_> = tables.0.iter().collect();
    let digest = all.iter().fold(0, |digest, (key, value)| chain(digest, key, value));
    let part = |part: &[(&Vec<u8>, &Bytes)]| {
        let mut strung = Vec::new();
        for (key, value) in part {
            push(key, value, &mut strung);
        }
        strung.into()
    };
    (all.chunks(rows).map(part).collect(), Whole { rows: all.len() as u64, digest })
}

pub(super) fn load(after: u64, rows: Bytes, whole: Option<Whole>) -> Op {
    Op::LoadRows(LoadRows { backup: BACKUP, made_at: Millis(1_000_000), after, rows, whole, settled: false })
}

fn loaded(result: CommandResult) -> (u64, bool) {
    match result.unwrap().body {
        ReplyBody::Loaded(Loaded { rows, whole }) => (rows, whole),
        other => panic!("{other:?}"),
    }
}

/// A new shard at some time that took in what another one had.
pub(crate) fn restored(tables: &MemoryTables, now: u64) -> Shard {
    restored_into(Shard::new(), tables, now)
}

/// As [`restored`], after an operator has confirmed the restore.
pub(crate) fn confirmed(tables: &MemoryTables, now: u64) -> Shard {
    let mut shard = restored(tables, now);
    shard.run(messenger_proto::restore::ResumeDeletions {}.into()).unwrap();
    shard
}

/// As [`restored`], with the cluster version of `empty`.
pub(crate) fn restored_into(empty: Shard, tables: &MemoryTables, now: u64) -> Shard {
    // Nobody makes the same ids twice, as these shards would.
    let mut shard = Shard { now, minted: u128::from(now) << 80, ..empty };
    let (parts, whole) = parts(tables, 3);
    let mut rows = 0;
    for part in parts {
        rows = loaded(shard.run(load(rows, part, None))).0;
    }
    assert_eq!(loaded(shard.run(load(rows, Bytes::new(), Some(whole)))), (rows, true));
    shard
}

pub(super) fn keys(registration: u64, ids: impl IntoIterator<Item = u64>) -> PublishedKeys {
    let key = |id| Prekey { id: KeyId(id), public_key: Bytes::from(format!("{registration} {id}")), signature: None };
    PublishedKeys {
        registration: RegistrationId(registration),
        identity_key: Bytes::from_static(b"identity"),
        signed_prekey: key(0),
        one_time: ids.into_iter().map(key).collect(),
        pq_one_time: Vec::new(),
        last_resort: Some(key(0)),
        pq_last_resort: None,
        attestation: None,
    }
}

pub(super) fn publish(name: &str, keys: PublishedKeys) -> Op {
    let keys = Box::new(keys);
    Op::PublishKeys(PublishKeys { user: user(name), device: device("phone"), issued_at: Millis(u64::MAX), keys })
}

#[test]
fn a_shard_takes_each_row_once_and_nothing_else_until_it_has_all() {
    let mut shard = Shard::with_group(&["ann", "bob"]);
    shard.send(GROUP, "ann", 1);
    assert_eq!(shard.refused(load(0, Bytes::new(), None)), ErrorCode::Conflict, "it has rows of its own");
    let (parts, whole) = parts(&shard.tables, 4);
    let mut new = Shard { now: 9_000_000, ..Shard::new() };
    assert_eq!(loaded(new.run(load(0, Bytes::new(), None))), (0, false));
    assert_eq!(new.refused(load(4, parts[1].clone(), None)), ErrorCode::Conflict, "the first part is missing");
    for _ in 0..2 {
        assert_eq!(loaded(new.run(load(0, parts[0].clone(), None))), (4, false));
    }
    let joined = Bytes::from([&parts[0][..], &parts[1][..]].concat());
    assert_eq!(loaded(new.run(load(0, joined, None))), (8, false), "those it has are passed over");
    assert_eq!(new.refused(send(GROUP, "ann", 2)), ErrorCode::Overloaded);
    assert_eq!(new.history(GROUP, "ann").unwrap_err(), crate::still_restoring());
    let other =
        LoadRows { backup: BackupId(8), made_at: Millis(0), after: 8, rows: Bytes::new(), whole: None, settled: false };
    assert_eq!(new.refused(Op::LoadRows(other)), ErrorCode::Conflict);
    assert_eq!(new.refused(load(8, Bytes::from_static(b"?"), None)), ErrorCode::InvalidRequest);
    let mut unheard_of = Vec::new();
    push(b"\xf0?", b"", &mut unheard_of);
    assert_eq!(new.refused(load(8, unheard_of.into(), None)), ErrorCode::InvalidRequest);
    assert_eq!(new.refused(load(8, Bytes::new(), Some(whole.clone()))), ErrorCode::Conflict, "rows are missing");
    let rest = Bytes::from(parts[2..].concat());
    let damaged = Some(Whole { digest: whole.digest ^ 1, ..whole.clone() });
    assert_eq!(new.refused(load(8, rest.clone(), damaged)), ErrorCode::Conflict);
    assert_eq!(loaded(new.run(load(8, rest.clone(), Some(whole.clone())))), (whole.rows, true));
    assert_eq!(loaded(new.run(load(8, rest, Some(whole.clone())))), (whole.rows, true));
    assert_eq!(new.history(GROUP, "ann").unwrap(), shard.history(GROUP, "ann").unwrap());
    new.send(GROUP, "ann", 2);
}

#[test]
fn what_was_counted_after_the_backup_is_not_counted_again() {
    let mut shard = Shard::with_group(&["ann", "bob"]);
    let kept = shard.send(GROUP, "ann", 1);
    let mut new = restored(&shard.tables, shard.now + 50);
    // Lost, but not on the devices that were told.
    let lost: Vec<Message> = (2..50).map(|client_seq| shard.send(GROUP, "ann", client_seq)).collect();
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    let lost_of_pair = shard.send(PAIR, "ann", 1);
    let next = new.send(GROUP, "ann", 2);
    assert!(lost.iter().all(|lost| lost.seq < next.seq) && kept.id < next.id);
    let ids = |messages: Vec<Message>| messages.into_iter().map(|message| message.id).collect::<Vec<_>>();
    assert_eq!(ids(new.changed(GROUP, "bob", lost[47].seq.0).unwrap()), [next.id]);
    assert_eq!(ids(new.history(GROUP, "bob").unwrap()), [kept.id, next.id]);
    let answer = new.resume_one(GROUP, "bob", None, None);
    assert!(answer.gap.is_none() && !answer.more, "numbers that no event has are none that were missed");
    // The same id, as the pair is the same.
    new.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    assert!(new.send(PAIR, "ann", 1).seq > lost_of_pair.seq);
    // And once more, from a backup of what was restored.
    let mut newest = restored(&new.tables, new.now + 50);
    assert!(newest.send(GROUP, "ann", 3).seq > next.seq);
    assert!(newest.resume_one(GROUP, "bob", None, None).gap.is_none(), "nor are those of both times");
    // Who really missed too much is told the newest of what there is.
    flood(&mut new, RESUME_EVENTS_MAX);
    let mut newest = restored(&new.tables, new.now + 50);
    for client_seq in 4..4 + GAP_TAIL / 2 {
        newest.send(GROUP, "ann", client_seq);
    }
    let answer = newest.resume_one(GROUP, "bob", None, None);
    assert!(answer.gap.is_some());
    assert_eq!(answer.events.len() as u64, GAP_TAIL);
}

#[test]
fn one_time_keys_are_not_handed_out_again_and_the_device_begins_anew() {
    let mut shard = Shard::new();
    shard.run(publish("bob", keys(1, 1..=30))).unwrap();
    let mut new = restored(&shard.tables, shard.now + 50);
    assert!(family::<PrekeyKey>(&new.tables).is_empty());
    let take = || {
        let (taker, taker_device) = (user("ann"), device("phone"));
        Op::TakePrekeys(TakePrekeys { user: user("bob"), device: None, taker, taker_device })
    };
    let taken = |result: CommandResult| match result.unwrap().body {
        ReplyBody::Bundles(mut bundles) => bundles.devices.remove(0).one_time.unwrap(),
        other => panic!("{other:?}"),
    };
    let OfferedKey { last_resort, .. } = taken(new.run(take()));
    assert!(last_resort, "its lasting keys go on");
    assert_eq!(new.refused(publish("bob", keys(1, 1..=30))), ErrorCode::StaleRegistration);
    let counts = new.run(publish("bob", keys(2, 1..=30))).unwrap().body;
    assert!(matches!(counts, ReplyBody::KeyCounts(KeyCounts { one_time: 30, .. })));
    assert_eq!(taken(new.run(take())).key.public_key, "2 1");
    assert_eq!(new.refused(publish("bob", keys(1, 31..=40))), ErrorCode::StaleRegistration, "for good");
}

/// Two shards: that of the threads, and that of the users.
#[derive(Clone)]
struct World {
    threads: Shard,
    users: Shard,
}

/// What happens; users by number.
#[derive(Debug, Clone)]
enum Try {
    Add(usize),
    Remove(usize),
    Send(usize),
    Publish(usize, u64),
    Delete(usize),
    Block(usize, usize, bool),
    /// The shards hear of each other.
    Carry,
}

fn attempt() -> impl Strategy<Value = Try> {
    let who = || 0..NAMES.len();
    prop_oneof![
        (1..NAMES.len()).prop_map(Try::Add),
        (1..NAMES.len()).prop_map(Try::Remove),
        who().prop_map(Try::Send),
        (who(), 1u64..9).prop_map(|(who, registration)| Try::Publish(who, registration)),
        who().prop_map(Try::Delete),
        (who(), who(), any::<bool>()).prop_map(|(who, other, present)| Try::Block(who, other, present)),
        Just(Try::Carry),
    ]
}

impl World {
    fn new() -> Self {
        Self { threads: Shard::with_group(&["ann", "bob"]), users: Shard::new() }
    }

    /// Whatever is refused had no effect.
    fn attempt(&mut self, attempt: &Try) {
        (self.threads.now, self.users.now) = (self.threads.now + 1, self.users.now + 1);
        let (threads, users) = (&mut self.threads, &mut self.users);
        let client_seq = threads.now;
        let _ = match attempt {
            Try::Add(who) => threads.run(add("ann", &[NAMES[*who]])),
            Try::Remove(who) => threads.run(remove("ann", NAMES[*who])),
            Try::Send(who) => threads.run(send(GROUP, NAMES[*who], client_seq)),
            Try::Publish(who, registration) => users.run(publish(NAMES[*who], keys(*registration, []))),
            Try::Delete(who) => {
                users.run(Op::DeleteDevice(DeleteDevice { user: user(NAMES[*who]), device: device("phone") }))
            }
            Try::Block(who, other, present) => {
                let (user, other) = (user(NAMES[*who]), user(NAMES[*other]));
                users.run(Op::SetBlock(SetBlock { user, other, present: *present }))
            }
            Try::Carry => return self.carry(),
        };
    }

    fn carry(&mut self) {
        let Self { threads, users } = self;
        let (mut rows, mut members) = (Vec::new(), Vec::new());
        for (key, change) in outbox_scan(&threads.tables, None, 1_000).unwrap() {
            if let ReplyBody::MemberSnapshot(snapshot) = users.run(Op::IndexMembership(change)).unwrap().body {
                members.push(NewMember { thread: key.thread, user: key.user.clone(), snapshot });
            }
            rows.push(key);
        }
        threads.run(Op::OutboxDelivered(OutboxDelivered { rows, members })).unwrap();
        for (user, _) in member_snapshots_due(&users.tables, None, 1_000).unwrap() {
            let snapshot = member_snapshot_of(&users.tables, &user).unwrap();
            let (version, told) = (snapshot.version, threads_of(&users.tables, &user).unwrap());
            threads
                .run(Op::UpdateMemberSnapshot(UpdateMemberSnapshot { user: user.clone(), snapshot, threads: told }))
                .unwrap();
            users.run(Op::MemberSnapshotDelivered(MemberSnapshotDelivered { user, version })).unwrap();
        }
        for shard in [&self.threads, &self.users] {
            assert!(!outbox_pending(&shard.tables, &OutboxBarrier::All(AllBarrier {})).unwrap());
        }
    }

    /// What each shard keeps of the other is what the other has.
    fn check(&self) {
        let (threads, users) = (&self.threads.tables, &self.users.tables);
        let members = family::<MemberKey>(threads);
        for name in NAMES.map(user) {
            let member = members.iter().find(|(key, _)| key.user == name).map(|(_, row)| row.present());
            let is_there = member == Some(true);
            assert_eq!(threads_of(users, &name).unwrap(), if is_there { vec![GROUP] } else { vec![] }, "{name}");
            let counted = rows::get(users, &UserKey { user: name.clone() }).unwrap().map_or(0, |row| row.threads);
            assert_eq!(counted, u32::from(is_there));
            let snapshot = member_snapshot_of(users, &name).unwrap();
            let known = rows::get(threads, &MemberDevicesKey { thread: GROUP, user: name.clone() }).unwrap();
            let known = known.map_or_else(Vec::new, |row| row.devices);
            assert_eq!(known, if is_there { snapshot.devices } else { vec![] }, "{name}");
            for (other, _) in members.iter().filter(|(other, _)| other.user != name) {
                let pair = BlockerKey { thread: GROUP, blocker: name.clone(), blocked: other.user.clone() };
                let in_force = rows::get(threads, &pair).unwrap().is_some_and(|row| row.since.is_some());
                assert_eq!(in_force, is_there && snapshot.blocks.contains(&other.user), "{pair:?}");
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    /// Whichever of the two was backed up first, and whatever happened in between and after.
    #[test]
    fn shards_of_different_moments_agree_after_a_restore(
        before in proptest::collection::vec(attempt(), 0..20),
        between in proptest::collection::vec(attempt(), 0..12),
        lost in proptest::collection::vec(attempt(), 0..8),
        after in proptest::collection::vec(attempt(), 0..12),
        threads_first: bool,
    ) {
        let mut world = World::new();
        for it in &before {
            world.attempt(it);
        }
        let first = world.clone();
        for it in &between {
            world.attempt(it);
        }
        let (threads, users) = if threads_first { (&first, &world) } else { (&world, &first) };
        let (threads, users) = (threads.threads.tables.clone(), users.users.tables.clone());
        for it in &lost {
            world.attempt(it);
        }
        let now = world.threads.now + 1;
        let mut new = World { threads: restored(&threads, now), users: restored(&users, now) };
        new.carry();
        new.check();
        for it in &after {
            new.attempt(it);
        }
        new.carry();
        new.check();
        // A device that was deleted since is there again, and may begin anew.
        prop_assert!(family::<DeviceKey>(&new.users.tables).len() <= NAMES.len());
    }
}
