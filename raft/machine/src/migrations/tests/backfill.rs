//! Tests of the backfill of deletions and suspensions from before version 7.

use crate::devices::tests::access::{World, forget, suspend};
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::threads::rows::member_snapshot_due::MemberSnapshotDueKey;
use crate::users::rows::user::UserKey;
use crate::{Backfill, backfill, member_snapshot_of};
use messenger_proto::command::{IndexMembership, MemberSnapshotBarrier, OutboxBarrier};
use messenger_proto::ids::{KeyId, RegistrationId};
use messenger_proto::keys::{Prekey, PublishKeys, PublishedKeys};
use messenger_proto::member_snapshot::TellAccess;

fn tell_some() -> Op {
    Op::TellAccess(TellAccess {})
}

/// Removes the member snapshots of deletions and suspensions, which version 6 did not queue.
fn remove_snapshots(shard: &mut Shard) {
    shard.clear::<MemberSnapshotDueKey>();
    shard.rewrite::<UserKey>(|row| row.snapshot_version = 0);
}

fn world(names: &[&str]) -> World {
    let mut world = World { threads: Shard::new(), users: Shard::new() };
    world.threads.run(create(GROUP, ThreadKind::Group, names[0], &names[1..])).unwrap();
    world.arrive();
    world
}

#[test]
fn threads_hear_of_those_who_were_shut_out_before_it_was_in_force() {
    let mut world = world(&["ann", "bob", "cid", "dan"]);
    for op in [forget("ann", "phone"), suspend("bob", None, true), suspend("cid", Some("phone"), true)] {
        world.users.run(op).unwrap();
    }
    remove_snapshots(&mut world.users);
    let now = world.users.now;
    assert_eq!(backfill(&world.users.tables).unwrap(), Backfill::Due);
    assert_eq!(world.threads.clone().ask_for(send(GROUP, "ann", 1), "phone", now), Ok(()));
    world.change(tell_some());
    assert_eq!(backfill(&world.users.tables).unwrap(), Backfill::Done);
    let refusals = [("ann", ErrorCode::DeviceRevoked), ("bob", ErrorCode::Suspended), ("cid", ErrorCode::Suspended)];
    for (name, code) in refusals {
        assert_eq!(world.threads.ask_for(send(GROUP, name, 1), "phone", now), Err(code), "{name}");
    }
    assert_eq!(world.threads.ask_for(send(GROUP, "ann", 1), "desk", now), Ok(()));
    assert_eq!(world.threads.ask_for(send(GROUP, "dan", 1), "phone", now), Ok(()));
    // What happens from now on is told by itself.
    world.change(forget("dan", "phone"));
    assert_eq!(backfill(&world.users.tables).unwrap(), Backfill::Done);
}

#[test]
fn a_large_shard_has_them_told_in_pieces_and_each_once() {
    let mut shard = Shard::new();
    let names: Vec<String> = (0..600).map(|number| format!("u{number}")).collect();
    for name in &names {
        let member = IndexMembership {
            user: user(name),
            thread: GROUP,
            source_seq: Seq(1),
            present: true,
            requested: false,
            readable: false,
            channel: false,
            active_at: None,
            mark: None,
        };
        shard.run(Op::IndexMembership(member)).unwrap();
        shard.run(if name.ends_with('7') { suspend(name, None, true) } else { forget(name, "phone") }).unwrap();
    }
    remove_snapshots(&mut shard);
    let (mut told, mut steps) = (0, 0);
    while backfill(&shard.tables).unwrap() == Backfill::Due {
        let reply = shard.run(tell_some()).unwrap();
        assert!(
            matches!(reply.barrier, Some(OutboxBarrier::MemberSnapshot(MemberSnapshotBarrier { version: 1, .. }))),
            "{reply:?}"
        );
        let due = family::<MemberSnapshotDueKey>(&shard.tables).len();
        assert!((told + 1..=told + 256).contains(&due), "{told} and then {due}");
        (told, steps) = (due, steps + 1);
    }
    assert_eq!((told, steps), (600, 3));
    assert!(family::<MemberSnapshotDueKey>(&shard.tables).iter().all(|(_, due)| due.version == 1));
}

#[test]
fn a_shard_without_any_writes_nothing() {
    let mut shard = Shard::new();
    assert_eq!(backfill(&shard.tables).unwrap(), Backfill::Early);
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    assert_eq!(backfill(&shard.tables).unwrap(), Backfill::Done);
}

#[test]
fn what_a_user_s_shard_says_names_the_version_it_goes_by() {
    let key = Prekey { id: KeyId(1), public_key: "key".into(), signature: None };
    let keys = PublishedKeys {
        registration: RegistrationId(1),
        identity_key: "identity".into(),
        signed_prekey: key,
        one_time: vec![],
        pq_one_time: vec![],
        last_resort: None,
        pq_last_resort: None,
        attestation: None,
    };
    for version in [Version::FLOOR, Version(12)] {
        let mut shard = Shard::new();
        let (user, device, issued_at) = (user("ann"), device("phone"), Millis(5));
        let publish = PublishKeys { user: user.clone(), device, issued_at, keys: Box::new(keys.clone()) };
        shard.run(Op::PublishKeys(publish)).unwrap();
        shard.version = version;
        // In the very first batch, too.
        let member = IndexMembership {
            user: user.clone(),
            thread: GROUP,
            source_seq: Seq(1),
            present: true,
            requested: false,
            readable: false,
            channel: false,
            active_at: None,
            mark: None,
        };
        let ReplyBody::MemberSnapshot(snapshot) = shard.run(Op::IndexMembership(member)).unwrap().body else {
            panic!("a new member's shard says what is to be known");
        };
        assert_eq!(snapshot.in_force, version);
        assert_eq!(member_snapshot_of(&shard.tables, &user).unwrap().in_force, version);
    }
}
