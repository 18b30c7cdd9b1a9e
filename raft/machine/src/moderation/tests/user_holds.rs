//! Tests of legal holds on all one-to-one threads of a user.

use crate::cluster::tests::{restore, split};
use crate::engine::tests::*;
use crate::first_jobs;
use crate::threads::tests::group_admin::ask;
use crate::users::tests::deletion::{finish, settle_outbox, tell_threads};
use messenger_proto::compliance::{ExportedThreadQuery, ExportedVersionsQuery, JoinedThreadsQuery};
use messenger_proto::ids::ThreadId;
use messenger_proto::leaving::{DeleteUser, LeftMessages};
use messenger_proto::model::Encryption;
use messenger_proto::preserved::{ERASE_PRESERVED, ErasePreserved, PreservedVersionsQuery, VersionPosition};
use messenger_proto::retention::{EraseOldMessages, SetLegalHold, SetThreadMaxAge, THREAD_RETENTION};
use messenger_proto::slot::Slot;
use messenger_proto::thread_deletion::{ContinueThreadDeletion, DeleteThread, RESTORABLE_MS};
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::user_holds::{HeldPairsQuery, SetUserHold, UserHoldsQuery};
use messenger_proto::version::Versions;

const LATER: ThreadId = ThreadId([11; 16]);

fn newest() -> Shard {
    Shard { version: Versions::SPOKEN.newest, ..Shard::new() }
}

/// Ann and bob have a one-to-one thread, and a group of two.
fn world() -> Shard {
    let mut shard = newest();
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    settle_outbox(&mut shard);
    shard
}

fn hold(name: &str, held: bool) -> Op {
    SetUserHold { user: user(name), actor: user("root"), held, reason: Some("case".into()) }.into()
}

fn hold_ann(shard: &mut Shard, held: bool) {
    assert!(shard.run(hold("ann", held)).unwrap().barrier.is_some(), "the response waits for the threads");
    tell_threads(shard);
}

fn send_and_delete(shard: &mut Shard, thread: ThreadId, sender: &str, number: u64) {
    let id = shard.send(thread, sender, number).id;
    shard.run(delete(sender, id)).unwrap();
}

/// The number of preserved versions, or `None` without a hold.
fn preserved(shard: &Shard, thread: ThreadId) -> Option<usize> {
    ask(shard, PreservedVersionsQuery { thread, after: None, limit: 50, viewer: None })
        .ok()
        .map(|page| page.versions.len())
}

fn erasures(shard: &Shard) -> usize {
    first_jobs(&shard.tables, &ERASE_PRESERVED, 9).unwrap().len()
}

/// Enforces a maximum age that every message exceeds, and returns how many keep their content.
fn kept_after_retention(shard: &mut Shard, thread: ThreadId, viewer: &str) -> usize {
    shard.now += 5_000;
    shard.run(EraseOldMessages { thread, cluster_max_age_s: Some(1), run: None }.into()).unwrap();
    shard.history(thread, viewer).unwrap().iter().filter(|message| message.ciphertext.is_some()).count()
}

#[test]
fn a_hold_covers_both_sides_of_a_users_direct_threads_and_no_group() {
    let mut shard = world();
    assert_eq!(shard.refused(hold("typo", true)), ErrorCode::NotFound);
    let max_age = MaxAge { seconds: Some(600) };
    let age = SetThreadMaxAge { thread: PAIR, actor: user("root"), max_age, as_server_admin: true, delay_s: None };
    shard.run(age.into()).unwrap();
    hold_ann(&mut shard, true);
    for thread in [PAIR, GROUP] {
        send_and_delete(&mut shard, thread, "ann", 1);
        send_and_delete(&mut shard, thread, "bob", 1);
        shard.send(thread, "bob", 2);
    }
    assert_eq!([PAIR, GROUP].map(|thread| preserved(&shard, thread)), [Some(2), None]);
    assert_eq!([PAIR, GROUP].map(|thread| kept_after_retention(&mut shard, thread, "bob")), [1, 0]);
    assert!(
        ask(&shard, ExportedThreadQuery { thread: PAIR, from: None, to: None, members: None, viewer: None })
            .unwrap()
            .is_held
    );
    let covered = |name| ask(&shard, HeldPairsQuery { user: user(name), after: None, limit: 9 }).unwrap().threads.len();
    assert_eq!((covered("ann"), covered("bob")), (1, 0));

    let jobs = first_jobs(&shard.tables, &THREAD_RETENTION, 9).unwrap().len();
    hold_ann(&mut shard, false);
    assert_eq!((preserved(&shard, PAIR), erasures(&shard)), (None, 1));
    assert_eq!(first_jobs(&shard.tables, &THREAD_RETENTION, 9).unwrap().len(), jobs + 1, "the thread's job resumes");
    assert_eq!(kept_after_retention(&mut shard, PAIR, "bob"), 0);
}

#[test]
fn a_new_thread_loses_nothing_before_it_receives_the_hold() {
    for is_held in [true, false] {
        let mut shard = world();
        shard.run(hold("ann", is_held)).unwrap();
        shard.run(create(LATER, ThreadKind::OneToOne, "cid", &["ann"])).unwrap();
        send_and_delete(&mut shard, LATER, "cid", 1);
        shard.send(LATER, "cid", 2);
        shard.now += 5_000;
        shard.run(EraseOldMessages { thread: LATER, cluster_max_age_s: Some(1), run: None }.into()).unwrap();
        shard.run(ErasePreserved { thread: LATER }.into()).unwrap();
        settle_outbox(&mut shard);
        assert_eq!((preserved(&shard, LATER), erasures(&shard)), if is_held { (Some(1), 0) } else { (None, 1) });
        assert_eq!(kept_after_retention(&mut shard, LATER, "cid"), usize::from(is_held));
    }
}

#[test]
fn erasure_waits_for_the_last_hold() {
    let of_thread = |held| Op::from(SetLegalHold { thread: PAIR, actor: user("root"), held, reason: None });
    let mut shard = world();
    hold_ann(&mut shard, true);
    send_and_delete(&mut shard, PAIR, "bob", 1);
    for op in [of_thread(true), of_thread(false), ErasePreserved { thread: PAIR }.into(), of_thread(true)] {
        shard.run(op).unwrap();
    }
    hold_ann(&mut shard, false);
    shard.run(ErasePreserved { thread: PAIR }.into()).unwrap();
    assert_eq!(preserved(&shard, PAIR), Some(1));
}

#[test]
fn a_hold_outlives_the_account_and_its_release_still_reaches_the_threads() {
    let mut shard = world();
    shard.send(PAIR, "ann", 1);
    hold_ann(&mut shard, true);
    shard.run(DeleteUser { user: user("ann"), messages: LeftMessages::Erase }.into()).unwrap();
    finish(&mut shard);
    let exported = |shard: &Shard| ask(shard, JoinedThreadsQuery { user: user("ann"), after: None }).unwrap().threads;
    assert_eq!(preserved(&shard, PAIR), Some(1));
    assert!(exported(&shard).contains(&PAIR));

    hold_ann(&mut shard, false);
    finish(&mut shard);
    assert_eq!((preserved(&shard, PAIR), erasures(&shard), exported(&shard)), (None, 1, Vec::new()));
    assert_eq!(shard.refused(hold("ann", true)), ErrorCode::NotFound);
}

#[test]
fn a_hold_survives_a_restore_and_a_split() {
    let mut shard = world();
    hold_ann(&mut shard, true);
    send_and_delete(&mut shard, PAIR, "bob", 1);
    let held = |shard: &Shard| ask(shard, UserHoldsQuery { after: None, limit: 9, viewer: None }).unwrap().users.len();

    let (of_thread, of_user) = (Slot::of_thread(PAIR).get(), Slot::of_user(&user("ann")).get());
    let [lower, upper] = split::divide(&shard, of_thread.max(of_user).into());
    let (threads, users) = if of_thread > of_user { (upper, lower) } else { (lower, upper) };
    assert_eq!((preserved(&threads, PAIR), held(&threads), held(&users)), (Some(1), 0, 1));

    let mut restored = restore::restored_into(newest(), &shard.tables, shard.now);
    restored.run(messenger_proto::restore::ResumeDeletions {}.into()).unwrap();
    settle_outbox(&mut restored);
    restored.run(ErasePreserved { thread: PAIR }.into()).unwrap();
    assert_eq!((preserved(&restored, PAIR), held(&restored)), (Some(1), 1));
    hold_ann(&mut restored, false);
    assert_eq!(preserved(&restored, PAIR), None);
}

/// Ann's only thread is a deleted one-to-one thread, with an ordinary message and one that disappears after a minute.
fn with_deleted_pair() -> (Shard, DueMessage) {
    let mut shard = newest();
    let Op::CreateThread(op) = create(PAIR, ThreadKind::OneToOne, "ann", &["bob"]) else { unreachable!() };
    shard.run(CreateThread { encryption: Encryption::Server, ..op }.into()).unwrap();
    settle_outbox(&mut shard);
    for (number, ttl_s) in [(1, None), (2, Some(60))] {
        let Op::SendMessage(op) = send(PAIR, "bob", number) else { unreachable!() };
        shard.run(SendMessage { ttl_s, readable: true, ciphertext: "hello".into(), ..op }.into()).unwrap();
    }
    shard
        .run(DeleteThread { thread: PAIR, actor: user("root"), as_server_admin: true, erases_now: false }.into())
        .unwrap();
    settle_outbox(&mut shard);
    let due = crate::due_messages(&shard.tables, 1).unwrap().remove(0);
    (shard, due)
}

/// The number of versions in a compliance export of the one-to-one thread.
fn exported_versions(shard: &Shard) -> usize {
    let query = ExportedVersionsQuery { thread: PAIR, after: VersionPosition::end_of(Seq(0)), last: Seq(99) };
    ask(shard, query).unwrap().versions.len()
}

#[test]
fn a_hold_applies_at_once_to_a_thread_that_was_deleted_earlier() {
    let (mut shard, due) = with_deleted_pair();
    hold_ann(&mut shard, true);
    let covered = ask(&shard, HeldPairsQuery { user: user("ann"), after: None, limit: 9 }).unwrap().threads;
    assert_eq!(covered.len(), 1);
    shard.now += 120_000;
    shard.run(ExpireMessages { due: vec![due] }.into()).unwrap();
    shard.run(EraseOldMessages { thread: PAIR, cluster_max_age_s: Some(1), run: None }.into()).unwrap();
    assert_eq!((preserved(&shard, PAIR), exported_versions(&shard)), (Some(1), 2));

    shard.run(DeleteUser { user: user("ann"), messages: LeftMessages::Keep }.into()).unwrap();
    finish(&mut shard);
    assert_eq!(ask(&shard, JoinedThreadsQuery { user: user("ann"), after: None }).unwrap().threads, [PAIR]);
}

#[test]
fn a_hold_that_arrives_after_the_query_of_the_deletion_job_loses_nothing() {
    let (mut shard, _) = with_deleted_pair();
    hold_ann(&mut shard, true);
    shard.now += RESTORABLE_MS;
    shard.run(ContinueThreadDeletion { thread: PAIR, held_members: Vec::new() }.into()).unwrap();
    shard.run(ContinueThreadDeletion { thread: PAIR, held_members: users(&["ann"]) }.into()).unwrap();
    let kept =
        ask(&shard, ExportedVersionsQuery { thread: PAIR, after: VersionPosition::end_of(Seq(0)), last: Seq(99) });
    assert!(kept.unwrap().versions[0].message.ciphertext.is_some());
}
