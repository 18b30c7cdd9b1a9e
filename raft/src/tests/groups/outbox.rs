//! Tests of the outbox, with shards that don't answer.
//!
//! Owns: that a shard that does not answer is not tried without pause, and holds back no other.

use super::fixture::{Node, SHARD, World, addresses, send, user};
use super::leadership::leader;
use crate::group::outbox::{CrossShard, NotArrived};
use crate::group::timing::Timing;
use crate::types::GroupId;
use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use messenger_proto::command::{Command, CreateThread, IndexMembership, Op, Retention, SendMessage};
use messenger_proto::dormancy::{DormancyRequest, IdleThread, MakeDormant};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{CommandId, DeviceId, KeyId, Millis, RegistrationId, Rev, Seq, ShardId, ThreadId, UserId};
use messenger_proto::keys::{Prekey, PublishKeys, PublishedKeys};
use messenger_proto::member_snapshot::{MemberSnapshot, UpdateMemberSnapshot};
use messenger_proto::model::ThreadKind;
use messenger_proto::provider_sessions::ExpireSessions;
use messenger_proto::query::{Answer, HistoryQuery, HistoryRange, Query, ResumeFrom, ResumeQuery, SeqBound};
use messenger_proto::rpc::{ShardCall, ShardOutcome, ShardRequest};
use messenger_proto::version::{Version, Versions};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::time::{Duration, Instant, timeout};

const WITHIN: Duration = Duration::from_secs(30);

/// Two shards: one that answers, and the dead's, which refuses at once or never answers at all.
#[derive(Default)]
struct TwoShards {
    hangs: bool,
    revived: AtomicBool,
    tries_of_dead: AtomicUsize,
    /// Member snapshots that are not taken, before they are.
    deaf: AtomicUsize,
    told: Mutex<Vec<(UserId, u64, Vec<ThreadId>)>>,
    /// What the dead's shard says of them.
    snapshot: Mutex<Option<MemberSnapshot>>,
}

/// A thread of the dead's shard.
const OF_DEAD: ThreadId = ThreadId([0xdd; 16]);

fn is_dead(user: &UserId) -> bool {
    user.as_str().starts_with("dead")
}

impl CrossShard for TwoShards {
    fn shard_of(&self, user: &UserId) -> Option<ShardId> {
        Some(ShardId(u32::from(is_dead(user))))
    }

    fn shard_of_thread(&self, thread: ThreadId) -> Option<ShardId> {
        Some(ShardId(u32::from(thread == OF_DEAD)))
    }

    fn deliver(&self, change: IndexMembership) -> BoxFuture<'_, Result<Option<MemberSnapshot>, NotArrived>> {
        if !is_dead(&change.user) {
            return async { Ok(None) }.boxed();
        }
        if self.revived.load(Ordering::Relaxed) {
            let snapshot = self.snapshot.lock().unwrap().clone();
            return async { Ok(snapshot) }.boxed();
        }
        self.tries_of_dead.fetch_add(1, Ordering::Relaxed);
        if self.hangs {
            return std::future::pending().boxed();
        }
        async { Err(Refusal::new(ErrorCode::Unavailable, "no leader").into()) }.boxed()
    }

    fn tell(
        &self,
        user: UserId,
        snapshot: MemberSnapshot,
        threads: Vec<ThreadId>,
    ) -> BoxFuture<'_, Result<(), NotArrived>> {
        if threads.contains(&OF_DEAD) {
            self.tries_of_dead.fetch_add(1, Ordering::Relaxed);
            return async {
                tokio::time::sleep(Duration::from_millis(20)).await;
                Err(Refusal::new(ErrorCode::Unavailable, "no leader").into())
            }
            .boxed();
        }
        if self.deaf.load(Ordering::Relaxed) > 0 {
            self.deaf.fetch_sub(1, Ordering::Relaxed);
            return async { Err(Refusal::new(ErrorCode::Unavailable, "no leader").into()) }.boxed();
        }
        self.told.lock().unwrap().push((user, snapshot.version, threads));
        async { Ok(()) }.boxed()
    }
}

async fn alone(directory: &Path, cross: &Arc<TwoShards>) -> Node {
    let addresses = addresses().await;
    let world = World { cross: Arc::clone(cross) as _, ..World::default() };
    Node::start_with(1, directory, &addresses[..1], Timing::default(), world).await
}

/// Makes a thread; resolves once its members' shards know.
async fn create(node: &Node, number: u16, others: Vec<UserId>) -> ShardOutcome {
    let mut thread = [0; 16];
    thread[..2].copy_from_slice(&number.to_be_bytes());
    let op = Op::CreateThread(CreateThread {
        thread: ThreadId(thread),
        kind: ThreadKind::Group,
        creator: user("alice"),
        others,
        title: None,
        description: None,
        access: None,
        requests: Vec::new(),
        encryption: messenger_proto::model::Encryption::E2e,
        channel: None,
        metadata: None,
        name_permit: None,
        membership: None,
        managed: None,
    });
    let command =
        Command { id: CommandId(thread), retention: Retention::Minted, body_hash: 1, nonce: 0, bearer: None, op };
    let request = ShardRequest {
        shard: SHARD,
        known_shards: 0,
        deadline_ms: 60_000,
        call: ShardCall::Command(command),
        witness: None,
    };
    node.host.call(GroupId::of_shard(SHARD), &request).await.expect("the leader stays")
}

/// Leaves rows that can't be delivered, named so that they are read before all others.
async fn leave_dead_rows(node: &Node, threads: u16, each: u16) {
    let replica = node.host.shard(SHARD).unwrap();
    let rows = || {
        let all = messenger_machine::outbox_scan(&replica.reader().view(), None, 10_000).unwrap();
        all.iter().filter(|(key, _)| is_dead(&key.user)).count()
    };
    for thread in 0..threads {
        let others = (0..each).map(|n| user(&format!("dead{n}"))).collect();
        let expected = usize::from(thread + 1) * usize::from(each);
        let there = async {
            while rows() < expected {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        // The answer waits for rows that stay.
        tokio::select! {
            answered = create(node, thread, others) => panic!("{answered:?}"),
            there = timeout(WITHIN, there) => there.expect("the thread is made"),
        }
    }
}

async fn create_live(node: &Node, number: u16) {
    let created = timeout(WITHIN, create(node, number, vec![user("bob")])).await;
    assert!(matches!(created, Ok(ShardOutcome::Reply(_))), "held back: {created:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shard_that_fails_is_tried_ever_more_rarely_while_others_are_served() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    let begun = Instant::now();
    leave_dead_rows(node, 1, 1).await;
    for number in 100..300 {
        create_live(node, number).await;
    }
    let tries = cross.tries_of_dead.load(Ordering::Relaxed);
    // After 20, 40, 80, 160, 320, 640 ms, and then every second.
    let most = 8 + begun.elapsed().as_secs() as usize;
    assert!((1..=most).contains(&tries), "{tries} tries in {:?}", begun.elapsed());

    cross.revived.store(true, Ordering::Relaxed);
    let replica = node.host.shard(SHARD).unwrap();
    let empty = async {
        while !messenger_machine::outbox_scan(&replica.reader().view(), None, 1).unwrap().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, empty).await.expect("what waited arrives once its shard answers");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shard_that_hangs_holds_back_no_other() {
    let cross = Arc::new(TwoShards { hangs: true, ..TwoShards::default() });
    let directory = tempfile::tempdir().unwrap();
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    leave_dead_rows(node, 1, 249).await;
    for number in 100..110 {
        create_live(node, number).await;
    }
    assert_eq!(
        cross.tries_of_dead.load(Ordering::Relaxed),
        249,
        "all members of the largest group are in flight together"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn more_rows_than_are_read_at_once_hold_back_none_behind_them() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    leave_dead_rows(node, 3, 200).await;
    for number in 100..110 {
        create_live(node, number).await;
    }
}

async fn run(node: &Node, id: u8, op: Op) -> ShardOutcome {
    let command =
        Command { id: CommandId([id; 16]), retention: Retention::Minted, body_hash: 1, nonce: 0, bearer: None, op };
    let request = ShardRequest {
        shard: SHARD,
        known_shards: 0,
        deadline_ms: 60_000,
        call: ShardCall::Command(command),
        witness: None,
    };
    node.host.call(GroupId::of_shard(SHARD), &request).await.expect("the leader stays")
}

fn publish(name: &str) -> Op {
    let key = Prekey { id: KeyId(1), public_key: "key".into(), signature: None };
    let keys = PublishedKeys {
        registration: RegistrationId(1),
        identity_key: "identity".into(),
        signed_prekey: key,
        one_time: Vec::new(),
        pq_one_time: Vec::new(),
        last_resort: None,
        pq_last_resort: None,
        attestation: None,
    };
    let device = DeviceId::new(name).unwrap();
    let issued_at = Millis(u64::MAX);
    Op::PublishKeys(PublishKeys { user: user("bob"), device, issued_at, keys: Box::new(keys) })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn threads_are_told_of_a_users_devices_before_the_answer_and_as_often_as_it_takes() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    cross.deaf.store(3, Ordering::Relaxed);
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    let thread = ThreadId([7; 16]);
    let member = IndexMembership {
        user: user("bob"),
        thread,
        source_seq: Seq(1),
        present: true,
        requested: false,
        readable: false,
        channel: false,
        active_at: None,
        mark: None,
    };
    run(node, 1, Op::IndexMembership(member)).await;
    for (version, name) in [(1, "phone"), (2, "tablet")] {
        let answered = timeout(WITHIN, run(node, 1 + version, publish(name))).await;
        assert!(matches!(answered, Ok(ShardOutcome::Reply(_))), "{answered:?}");
        assert_eq!(cross.told.lock().unwrap().last(), Some(&(user("bob"), u64::from(version), vec![thread])));
    }
    let replica = node.host.shard(SHARD).unwrap();
    assert_eq!(messenger_machine::member_snapshots_due(&replica.reader().view(), None, 9).unwrap(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn threads_that_do_not_answer_keep_only_those_waiting_who_are_in_them() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let (node, alive, begun) = (leader(&nodes).await, ThreadId([7; 16]), Instant::now());
    let publish = |user: &UserId| match publish("phone") {
        Op::PublishKeys(keys) => Op::PublishKeys(PublishKeys { user: user.clone(), ..keys }),
        other => panic!("{other:?}"),
    };
    let join = |user: &UserId, thread| {
        Op::IndexMembership(IndexMembership {
            user: user.clone(),
            thread,
            source_seq: Seq(1),
            present: true,
            requested: false,
            readable: false,
            channel: false,
            active_at: None,
            mark: None,
        })
    };
    let stuck: Vec<UserId> = (0..40).map(|number| user(&format!("u{number}"))).collect();
    for (id, user) in (0..).zip(&stuck) {
        run(node, id, join(user, alive)).await;
        run(node, 50 + id, join(user, OF_DEAD)).await;
    }
    run(node, 200, join(&user("bob"), alive)).await;
    let changes = (100..).zip(&stuck).map(|(id, user)| run(node, id, publish(user)));
    let others = async {
        while cross.told.lock().unwrap().len() < stuck.len() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        run(node, 201, publish(&user("bob"))).await
    };
    tokio::select! {
        answered = join_all(changes) => panic!("{answered:?}"),
        answered = timeout(WITHIN, others) => assert!(matches!(answered, Ok(ShardOutcome::Reply(_))), "{answered:?}"),
    }
    let told: BTreeSet<UserId> = cross.told.lock().unwrap().iter().map(|(user, ..)| user.clone()).collect();
    assert_eq!((told.len(), cross.told.lock().unwrap().len()), (41, 41), "each thread is told once");
    // Those who were there first, and then one after 20, 40, 80, 160, 320, 640 ms, and every second.
    let (tries, most) = (cross.tries_of_dead.load(Ordering::Relaxed), 16 + 8 + begun.elapsed().as_secs() as usize);
    assert!((1..=most).contains(&tries), "{tries} tries in {:?}", begun.elapsed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_is_taken_by_the_version_of_the_shard_it_comes_from() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let (node, thread) = (leader(&nodes).await, ThreadId([7; 16]));
    for (id, in_force) in [(1, Version::FLOOR), (2, Versions::SPOKEN.newest)] {
        let snapshot = MemberSnapshot { version: id.into(), in_force, ..MemberSnapshot::default() };
        let update = UpdateMemberSnapshot { user: user("bob"), snapshot, threads: vec![thread] };
        let answered = run(node, id, Op::UpdateMemberSnapshot(update)).await;
        assert!(matches!(answered, ShardOutcome::Reply(_)), "{answered:?}");
        assert_eq!(node.store.format().in_force(), in_force, "its node had heard of none");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_with_stale_metadata_adopts_the_version_of_a_command() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    assert_eq!(node.store.format().in_force(), Version::FLOOR);
    run(node, 1, ExpireSessions { user: user("ann"), due: Millis(1) }.into()).await;
    assert_eq!(node.store.format().in_force(), Feature::ProviderSessions.version());
}

/// What a member reads of a thread, and what its device is told of it, within a time.
async fn reads(node: &Node, member: &str, thread: ThreadId, deadline_ms: u32) -> [ShardOutcome; 2] {
    let (viewer, device) = (user(member), DeviceId::new("phone").unwrap());
    let from = ResumeFrom { thread, position: None, unless_new: false };
    let (user, threads) = (viewer.clone(), vec![from]);
    let resume = ResumeQuery { user, device: device.clone(), threads, last_seen: None, max_bytes: 1 << 20 };
    let range = HistoryRange::NewestBefore(SeqBound { seq: Seq(0) });
    let history = HistoryQuery { thread, viewer, device, range, limit: 9 };
    let ask = |query: Query| async move {
        let request =
            ShardRequest { shard: SHARD, known_shards: 0, deadline_ms, call: ShardCall::Query(query), witness: None };
        node.host.call(GroupId::of_shard(SHARD), &request).await.expect("the leader stays")
    };
    [ask(Query::History(history)).await, ask(Query::Resume(resume)).await]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_reads_nothing_before_its_shard_has_said_whom_it_keeps_away() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let blocks = vec![user("alice")];
    *cross.snapshot.lock().unwrap() = Some(MemberSnapshot {
        version: 3,
        devices_version: 0,
        devices: Vec::new(),
        blocks,
        ..MemberSnapshot::default()
    });
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    leave_dead_rows(node, 1, 1).await;
    let thread = ThreadId([0; 16]);
    let Op::SendMessage(send) = send(1).op else { panic!("it sends") };
    let said = run(node, 50, Op::SendMessage(SendMessage { thread, sender: user("alice"), ..send })).await;
    assert!(matches!(said, ShardOutcome::Reply(_)), "{said:?}");
    for refused in reads(node, "dead0", thread, 400).await {
        let ShardOutcome::Refused(refusal) = refused else { panic!("{refused:?}") };
        assert_eq!(refusal.code, ErrorCode::Unavailable);
    }
    let [ShardOutcome::Answer(Answer::Messages(page)), _] = reads(node, "alice", thread, 60_000).await else {
        panic!("others read on");
    };
    assert_eq!(page.messages.len(), 1);
    // Those who ask meanwhile are answered as soon as it has.
    let (answers, ()) = tokio::join!(reads(node, "dead0", thread, 60_000), async {
        cross.revived.store(true, Ordering::Relaxed);
    });
    let [ShardOutcome::Refused(refusal), ShardOutcome::Answer(Answer::Resume(resumed))] = answers else {
        panic!("{answers:?}");
    };
    // A group is hidden from a member who has blocked its creator.
    let resumed = &resumed.threads[0];
    assert_eq!((refusal.code, resumed.hidden, resumed.events.len()), (ErrorCode::NotAMember, true, 0));
}

/// A shard that is too busy for the first row, and takes the others a little later.
#[derive(Default)]
struct Busy {
    has_refused: AtomicBool,
}

impl CrossShard for Busy {
    fn shard_of(&self, _: &UserId) -> Option<ShardId> {
        Some(ShardId(1))
    }

    fn shard_of_thread(&self, _: ThreadId) -> Option<ShardId> {
        Some(ShardId(0))
    }

    fn deliver(&self, _: IndexMembership) -> BoxFuture<'_, Result<Option<MemberSnapshot>, NotArrived>> {
        if !self.has_refused.swap(true, Ordering::Relaxed) {
            return async { Err(Refusal::new(ErrorCode::Overloaded, "too much").into()) }.boxed();
        }
        async {
            tokio::time::sleep(Duration::from_millis(5)).await;
            Ok(None)
        }
        .boxed()
    }

    fn tell(&self, _: UserId, _: MemberSnapshot, _: Vec<ThreadId>) -> BoxFuture<'_, Result<(), NotArrived>> {
        async { Ok(()) }.boxed()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_row_that_failed_beside_others_that_arrived_is_not_forgotten() {
    let (directory, addresses, cross) = (tempfile::tempdir().unwrap(), addresses().await, Arc::new(Busy::default()));
    let world = World { cross: Arc::clone(&cross) as _, ..World::default() };
    let nodes = [Node::start_with(1, directory.path(), &addresses[..1], Timing::default(), world).await];
    let node = leader(&nodes).await;
    let refused = async {
        while !cross.has_refused.load(Ordering::Relaxed) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    // Whoever waits for the rows would have them looked at again.
    tokio::select! {
        biased;
        refused = timeout(WITHIN, refused) => refused.expect("the thread is made"),
        answered = create(node, 1, vec![user("bob"), user("carol")]) => panic!("{answered:?}"),
    }
    let replica = node.host.shard(SHARD).unwrap();
    let empty = async {
        while !messenger_machine::outbox_scan(&replica.reader().view(), None, 10).unwrap().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, empty).await.expect("all rows arrive");
}

/// A shard of three threads that has split. The node's slot table changes after a number of lookups.
struct Splitting {
    old_lookups: AtomicUsize,
    told: Mutex<BTreeSet<ThreadId>>,
}

/// The threads of the child.
const MOVED: [ThreadId; 2] = [ThreadId([8; 16]), ThreadId([9; 16])];

impl CrossShard for Splitting {
    fn shard_of(&self, _: &UserId) -> Option<ShardId> {
        Some(SHARD)
    }

    fn shard_of_thread(&self, thread: ThreadId) -> Option<ShardId> {
        let is_old = self.old_lookups.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1));
        Some(ShardId(if is_old.is_err() && MOVED.contains(&thread) { 2 } else { 1 }))
    }

    fn deliver(&self, _: IndexMembership) -> BoxFuture<'_, Result<Option<MemberSnapshot>, NotArrived>> {
        async { Ok(None) }.boxed()
    }

    fn tell(&self, _: UserId, _: MemberSnapshot, threads: Vec<ThreadId>) -> BoxFuture<'_, Result<(), NotArrived>> {
        if threads.iter().any(|thread| MOVED.contains(thread) != MOVED.contains(&threads[0])) {
            return async { Err(Refusal::wrong_shard().into()) }.boxed();
        }
        self.told.lock().unwrap().extend(threads);
        async { Ok(()) }.boxed()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_thread_is_told_whenever_the_slot_table_changes() {
    let (directory, addresses) = (tempfile::tempdir().unwrap(), addresses().await);
    let cross = Arc::new(Splitting { old_lookups: AtomicUsize::new(0), told: Mutex::default() });
    let world = World { cross: Arc::clone(&cross) as _, ..World::default() };
    let nodes = [Node::start_with(1, directory.path(), &addresses[..1], Timing::default(), world).await];
    let (node, threads) = (leader(&nodes).await, BTreeSet::from([ThreadId([7; 16]), MOVED[0], MOVED[1]]));
    for (id, &thread) in (0..).zip(&threads) {
        let (user, source_seq) = (user("bob"), Seq(1));
        let member = IndexMembership {
            user,
            thread,
            source_seq,
            present: true,
            requested: false,
            readable: false,
            channel: false,
            active_at: None,
            mark: None,
        };
        run(node, id, Op::IndexMembership(member)).await;
    }
    for old_lookups in 0..10_u8 {
        cross.old_lookups.store(old_lookups.into(), Ordering::Relaxed);
        let answered = timeout(WITHIN, run(node, 10 + old_lookups, publish(&format!("device{old_lookups}")))).await;
        assert!(matches!(answered, Ok(ShardOutcome::Reply(_))), "{answered:?}");
        assert_eq!(std::mem::take(&mut *cross.told.lock().unwrap()), threads, "after {old_lookups} lookups");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rows_that_wait_during_a_split_are_delivered_by_the_half_that_has_them() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    let replica = |shard| node.host.shard(shard).unwrap();
    let rows = |shard| messenger_machine::outbox_scan(&replica(shard).reader().view(), None, 99).unwrap();
    leave_dead_rows(node, 30, 1).await;
    super::split::split_alone(node).await;
    let halves = [SHARD, super::split::CHILD];
    assert!(halves.iter().all(|shard| !rows(*shard).is_empty()));
    cross.revived.store(true, Ordering::Relaxed);
    let empty = async {
        while halves.iter().any(|shard| !rows(*shard).is_empty()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, empty).await.expect("all rows arrive");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_send_waits_for_its_marks_only_until_their_shard_is_found_unreachable() {
    let (directory, cross) = (tempfile::tempdir().unwrap(), Arc::new(TwoShards::default()));
    cross.revived.store(true, Ordering::Relaxed);
    let nodes = [alone(directory.path(), &cross).await];
    let node = leader(&nodes).await;
    assert!(matches!(create(node, 0, vec![user("dead")]).await, ShardOutcome::Reply(_)));
    let (thread, phone) = (ThreadId([0; 16]), DeviceId::new("phone").unwrap());
    let idle = IdleThread { thread, rev: Rev(1), read: None };
    let requests = vec![DormancyRequest { idle, user: user("dead"), device: phone, last_seen: None }];
    assert!(matches!(run(node, 1, MakeDormant { requests }.into()).await, ShardOutcome::Reply(_)));

    cross.revived.store(false, Ordering::Relaxed);
    let Op::SendMessage(message) = send(1).op else { unreachable!() };
    let sent = timeout(WITHIN, run(node, 2, SendMessage { thread, sender: user("alice"), ..message }.into())).await;
    assert!(matches!(sent, Ok(ShardOutcome::Reply(_))), "{sent:?}");
    assert!(cross.tries_of_dead.load(Ordering::Relaxed) > 3, "the response did not wait through a brief failure");

    let replica = node.host.shard(SHARD).unwrap();
    let posted = || messenger_machine::outbox_scan(&replica.reader().view(), None, 9).unwrap();
    assert!(matches!(&posted()[..], [(_, change)] if change.mark.is_some()));
    cross.revived.store(true, Ordering::Relaxed);
    let delivered = async {
        while !posted().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(WITHIN, delivered).await.expect("the mark arrives once its shard responds");
}
