//! Tests of deleted users: what ends at once, what their threads keep, and what is left of them.

use crate::accounts::rows::account::{AccountKey, AccountRow};
use crate::engine::rows::key::KeyRange;
use crate::engine::rows::{any, of_user};
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::search::rows::name_word::NameWordKey;
use crate::{first_jobs, member_snapshot_of, threads_told};
use messenger_proto::accounts::{Account, CreateAccount, NameId, SignIn, SignInId};
use messenger_proto::command::{Bearer, IndexMembership, OutboxBarrier};
use messenger_proto::ids::{KeyId, RegistrationId};
use messenger_proto::keys::{DeviceStatusQuery, Prekey, PublishKeys, PublishedKeys, TakePrekeys};
use messenger_proto::leaving::{
    DeleteUser, ERASE_USER, ERASED_MESSAGES_MAX, EraseMember, EraseUser, LeftMessages, LeftToErase, MemberErased,
};
use messenger_proto::member_snapshot::{MemberSnapshotDelivered, UpdateMemberSnapshot};
use messenger_proto::model::Role;
use messenger_proto::moderation::SuspensionEvent;
use messenger_proto::profile::{Name, NameWord, Profile, ProfilesQuery};
use messenger_proto::query::ThreadCapacityQuery;

const NAME: NameId = NameId([3; 16]);
/// Said by ann of herself, and by nobody else.
const CANARY: &str = "canary";

fn delete_ann(messages: LeftMessages) -> Op {
    Op::DeleteUser(DeleteUser { user: user("ann"), messages })
}

fn create_account() -> Op {
    let account = Account { names: vec![NAME], email: Some(CANARY.into()), ..Account::default() };
    let name = Name { text: CANARY.into(), words: vec![NameWord::new(CANARY).unwrap()], parts: vec![] };
    let profile = Profile { username: Some(name), ..Profile::default() };
    Op::CreateAccount(CreateAccount { user: user("ann"), account: account.into(), profile: profile.into() })
}

fn publish(ids: impl IntoIterator<Item = u64>) -> Op {
    let key = |id| Prekey { id: KeyId(id), public_key: CANARY.into(), signature: None };
    let keys = PublishedKeys {
        registration: RegistrationId(1),
        identity_key: CANARY.into(),
        signed_prekey: key(0),
        one_time: ids.into_iter().map(key).collect(),
        pq_one_time: Vec::new(),
        last_resort: None,
        pq_last_resort: None,
        attestation: None,
    };
    let issued_at = Millis(u64::MAX);
    Op::PublishKeys(PublishKeys { user: user("ann"), device: device("phone"), issued_at, keys: keys.into() })
}

fn sign_in() -> Op {
    let (id, device_type) = (SignInId([1; 16]), Some(CANARY.into()));
    Op::SignIn(SignIn {
        user: user("ann"),
        device: device("phone"),
        id,
        device_type,
        platform: None,
        app: None,
        password_mark: None,
        origin: None,
    })
}

/// Ann with an account, keys, a block, a group that she made, and a 1:1.
fn world() -> Shard {
    let mut shard = Shard::new();
    shard.run(create_account()).unwrap();
    shard.run(sign_in()).unwrap();
    // More than one command erases.
    for first in [1, 101, 201, 301, 401, 501] {
        shard.run(publish(first..first + 100)).unwrap();
    }
    let block = messenger_proto::command::SetBlock { user: user("ann"), other: user("eve"), present: true };
    shard.run(Op::SetBlock(block)).unwrap();
    for (thread, kind, others) in
        [(GROUP, ThreadKind::Group, &["bob", "cid"][..]), (PAIR, ThreadKind::OneToOne, &["bob"])]
    {
        shard.run(create(thread, kind, "ann", others)).unwrap();
        settle_outbox(&mut shard);
    }
    shard
}

/// Carries what shards have to tell each other, which here are one.
pub(crate) fn settle_outbox(shard: &mut Shard) {
    for (key, change) in crate::outbox_scan(&shard.tables, None, usize::MAX).unwrap() {
        let body = shard.run(Op::IndexMembership(change)).unwrap().body;
        let new = match body {
            ReplyBody::MemberSnapshot(snapshot) => {
                vec![messenger_proto::member_snapshot::NewMember {
                    thread: key.thread,
                    user: key.user.clone(),
                    snapshot,
                }]
            }
            _ => Vec::new(),
        };
        let delivered = messenger_proto::command::OutboxDelivered { rows: vec![key], members: new };
        shard.run(Op::OutboxDelivered(delivered)).unwrap();
    }
}

/// Tells ann's threads what is due.
pub(crate) fn tell_threads(shard: &mut Shard) {
    let (ann, threads) = (user("ann"), threads_told(&shard.tables, &user("ann")).unwrap());
    let snapshot = member_snapshot_of(&shard.tables, &ann).unwrap();
    let version = snapshot.version;
    shard.run(Op::UpdateMemberSnapshot(UpdateMemberSnapshot { user: ann.clone(), snapshot, threads })).unwrap();
    shard.run(Op::MemberSnapshotDelivered(MemberSnapshotDelivered { user: ann, version })).unwrap();
}

fn left_to_erase(shard: &mut Shard, released: Vec<NameId>, left: Vec<ThreadId>) -> (LeftToErase, bool) {
    let reply = shard.run(Op::EraseUser(EraseUser { user: user("ann"), released, left })).unwrap();
    let waits = matches!(reply.barrier, Some(OutboxBarrier::MemberSnapshot(_)));
    match reply.body {
        ReplyBody::LeftToErase(left) => (left, waits),
        other => panic!("{other:?}"),
    }
}

/// Does what is left to do, as the job does. How many steps it took.
pub(crate) fn finish(shard: &mut Shard) -> usize {
    let (mut released, mut left) = (Vec::new(), Vec::new());
    for steps in 1.. {
        let (next, waits) = left_to_erase(shard, released, left);
        if waits {
            tell_threads(shard);
        }
        if !next.more {
            return steps;
        }
        for thread in &next.threads {
            let erase = EraseMember { thread: *thread, user: user("ann"), messages: next.messages };
            while matches!(
                shard.run(Op::EraseMember(erase.clone())).unwrap().body,
                ReplyBody::MemberErased(MemberErased { more: true })
            ) {}
        }
        (released, left) = (next.names, next.threads);
    }
    unreachable!()
}

fn as_ann(shard: &mut Shard, op: Op) -> ErrorCode {
    let bearer = Some(Bearer { device: device("phone"), issued_at: Millis(u64::MAX) });
    let command = Command { id: CommandId([9; 16]), retention: Retention::None, body_hash: 0, nonce: 0, bearer, op };
    shard.command(command).unwrap_err().code
}

#[test]
fn a_deletion_ends_all_that_a_user_is_reached_and_signed_in_by() {
    let mut shard = world();
    let reply = shard.run(delete_ann(LeftMessages::Keep)).unwrap();
    assert!(matches!(reply.barrier, Some(OutboxBarrier::MemberSnapshot(_))), "its threads are to know first");
    let ended = Event::Suspension(SuspensionEvent { user: user("ann"), device: None, deleted: true });
    assert!(shard.events.contains(&ended));
    for place in of_user::at_once(&user("ann")) {
        assert!(!any(&shard.tables, &place).unwrap());
    }
    assert_eq!(family::<NameWordKey>(&shard.tables), []);
    let status = DeviceStatusQuery { user: user("ann"), device: device("phone"), holder: None };
    let Ok(Answer::DeviceStatus(status)) = shard.ask(&Query::DeviceStatus(status)) else { panic!() };
    assert!(status.deleted && status.suspended && !status.unknown);
    // Whatever its token, and whenever it was issued.
    assert_eq!(as_ann(&mut shard, publish([1])), ErrorCode::AccountDeleted);
    let take = TakePrekeys { user: user("ann"), device: None, taker: user("bob"), taker_device: device("phone") };
    assert_eq!(shard.refused(Op::TakePrekeys(take)), ErrorCode::NotFound);
    assert_eq!(shard.refused(sign_in()), ErrorCode::WrongCredentials);
    assert_eq!(shard.refused(create_account()), ErrorCode::Conflict, "nobody is it again");
    tell_threads(&mut shard);
    assert_eq!(as_ann(&mut shard, send(GROUP, "ann", 1)), ErrorCode::Suspended);

    let query = ProfilesQuery { users: users(&["ann"]), viewer: user("bob"), threads: vec![GROUP] };
    let Ok(Answer::Profiles(shown)) = shard.ask(&Query::Profiles(query)) else { panic!() };
    let profile = &shown.users[0].profile;
    assert_eq!(*profile, Profile { deleted: true, updated_at: profile.updated_at, ..Profile::default() });
    let room = ThreadCapacityQuery { users: users(&["bob", "ann"]), thread: PAIR, creates: true, pair: true };
    let Ok(Answer::ThreadCapacity(said)) = shard.ask(&Query::ThreadCapacity(room)) else { panic!() };
    assert_eq!(said.deleted, users(&["ann"]));
    // Once more, as its answer was lost.
    let jobs = |shard: &Shard| first_jobs(&shard.tables, &ERASE_USER, 9).unwrap().len();
    shard.run(delete_ann(LeftMessages::Erase)).unwrap();
    assert_eq!(jobs(&shard), 1);
}

#[test]
fn a_deleted_user_leaves_its_threads_and_its_messages_stay() {
    let mut shard = world();
    for thread in [GROUP, PAIR] {
        shard.send(thread, "ann", 1);
    }
    shard.run(delete_ann(LeftMessages::Keep)).unwrap();
    finish(&mut shard);
    let group = shard.thread(GROUP, "bob").unwrap();
    let there: Vec<_> = group.participants.iter().map(|it| (it.user.as_str(), it.role)).collect();
    assert_eq!(there, [("bob", Role::Admin), ("cid", Role::Member)]);
    assert!(shard.history(GROUP, "bob").unwrap()[0].ciphertext.is_some());
    // A pair stays one, or nobody would know whom it was with.
    assert_eq!(shard.thread(PAIR, "bob").unwrap().participants.len(), 2);
    assert_eq!(shard.refused(send(PAIR, "bob", 1)), ErrorCode::UserDeleted);
    shard.send(GROUP, "bob", 1);
}

#[test]
fn messages_are_erased_some_by_some_also_in_threads_that_were_left_before() {
    let mut shard = world();
    let many = ERASED_MESSAGES_MAX as u64 * 2 + 1;
    for number in 1..=many {
        shard.send(GROUP, "ann", number);
    }
    let kept = shard.send(GROUP, "bob", 1);
    shard.run(remove("ann", "ann")).unwrap();
    settle_outbox(&mut shard);
    shard.run(delete_ann(LeftMessages::Erase)).unwrap();
    finish(&mut shard);
    let said: Vec<_> = shard.history(GROUP, "bob").unwrap();
    assert_eq!(said.len() as u64, many + 1);
    let says: Vec<_> = said.iter().filter(|message| message.ciphertext.is_some()).map(|message| message.id).collect();
    assert_eq!(says, [kept.id]);
}

#[test]
fn nothing_that_a_deleted_user_said_of_itself_is_left_in_any_row() {
    let mut shard = world();
    let holds = |shard: &Shard| {
        let rows = shard.tables.0.iter();
        rows.filter(|(key, value)| {
            let has = |bytes: &[u8]| bytes.windows(CANARY.len()).any(|part| part == CANARY.as_bytes());
            has(key) || has(value)
        })
        .count()
    };
    assert!(holds(&shard) > 600);
    shard.run(delete_ann(LeftMessages::Keep)).unwrap();
    assert!(finish(&mut shard) > 2);
    assert_eq!(holds(&shard), 0);
    for KeyRange { from, to } in of_user::later(&user("ann")) {
        assert!(!any(&shard.tables, &KeyRange { from, to }).unwrap());
    }
    let account = family::<AccountKey>(&shard.tables);
    assert!(matches!(&account[..], [(_, AccountRow::Abandoned(_))]));
}

/// A thread took it in before the deletion, and word of that came late.
#[test]
fn a_thread_that_comes_late_is_left_as_well() {
    let mut shard = world();
    shard.run(delete_ann(LeftMessages::Keep)).unwrap();
    finish(&mut shard);
    let late = ThreadId([8; 16]);
    let joined = |present| {
        let (user, source_seq) = (user("ann"), Seq(1));
        Op::IndexMembership(IndexMembership {
            user,
            thread: late,
            source_seq,
            present,
            requested: false,
            readable: false,
            channel: false,
            active_at: None,
            mark: None,
        })
    };
    let jobs = |shard: &Shard| first_jobs(&shard.tables, &ERASE_USER, 9).unwrap().len();
    let before = jobs(&shard);
    shard.run(joined(false)).unwrap();
    assert_eq!((jobs(&shard), left_to_erase(&mut shard, vec![], vec![]).0.threads), (before, vec![]));
    shard.run(joined(true)).unwrap();
    assert_eq!(jobs(&shard), before + 1);
    assert_eq!(left_to_erase(&mut shard, vec![], vec![]).0.threads, [late]);
    assert!(!left_to_erase(&mut shard, vec![], vec![late]).0.more);
}
