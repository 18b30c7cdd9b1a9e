//! Tests of service accounts: their designation, the order of their threads, and their costs.

use crate::channels::tests::channel_costs::{Cost, Meter};
use crate::cluster::tests::restore::restored_into;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::tables::Direction;
use crate::engine::tests::*;
use crate::threads::rows::recent_thread::RecentThreadKey;
use crate::threads::rows::user_thread::{UserThreadKey, UserThreadRow};
use crate::users::profiles;
use crate::users::rows::user::{UserKey, UserRow};
use crate::{member_snapshot_of, member_snapshots_due, outbox_pending, outbox_scan, threads_of, threads_told};
use messenger_proto::accounts::{Account, CreateAccount};
use messenger_proto::command::{IndexMembership, OutboxDelivered, OutboxKey, SetBlock};
use messenger_proto::event::UserEvent;
use messenger_proto::guests::MakeGuest;
use messenger_proto::inbox::ThreadList;
use messenger_proto::leaving::{DeleteUser, LeftMessages};
use messenger_proto::member_snapshot::{MemberSnapshotDelivered, NewMember, UpdateMemberSnapshot};
use messenger_proto::query::{ActivityQuery, SummariesQuery, ThreadActivity, ThreadCapacityQuery, UserThreadsQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::service_accounts::{
    ListedThreads, ListedThreadsQuery, RECENT_THREADS_MAX, ServiceAccountQuery, SetServiceAccount, SharedThreadsQuery,
    ThreadIndexQuery,
};
use proptest::prelude::*;
use std::collections::BTreeMap;

const SUPPORT: &str = "support";

fn thread(number: u8) -> ThreadId {
    ThreadId([0x80 + number; 16])
}

fn designate(is_service: bool) -> Op {
    SetServiceAccount { user: user(SUPPORT), is_service }.into()
}

fn query<Q: ShardQuery>(shard: &Shard, query: Q) -> Q::Answer {
    Q::answer_in(answer(&shard.tables, &query.into(), Millis(shard.now)).unwrap().unwrap()).unwrap()
}

fn outbox(shard: &Shard) -> Vec<(OutboxKey, IndexMembership)> {
    outbox_scan(&shard.tables, None, 1_000).unwrap()
}

/// Applies an outbox row, and returns the command that removes it.
fn deliver(shard: &mut Shard, (key, change): (OutboxKey, IndexMembership)) -> OutboxDelivered {
    let members = match shard.run(change.into()).unwrap().body {
        ReplyBody::MemberSnapshot(snapshot) => vec![NewMember { thread: key.thread, user: key.user.clone(), snapshot }],
        _ => Vec::new(),
    };
    OutboxDelivered { rows: vec![key], members }
}

fn send_snapshots(shard: &mut Shard) {
    for (user, version) in member_snapshots_due(&shard.tables, None, 10).unwrap() {
        let snapshot = member_snapshot_of(&shard.tables, &user).unwrap();
        let threads = threads_told(&shard.tables, &user).unwrap();
        shard.run(UpdateMemberSnapshot { user: user.clone(), snapshot, threads }.into()).unwrap();
        shard.run(MemberSnapshotDelivered { user, version }.into()).unwrap();
    }
}

fn settle(shard: &mut Shard) {
    send_snapshots(shard);
    while let Some(row) = outbox(shard).pop() {
        let removal = deliver(shard, row);
        shard.run(removal.into()).unwrap();
    }
}

/// A service account with a 1:1 for each of the customers `c0`, `c1` and so on, in that order of activity.
fn with_customers(count: u8) -> Shard {
    let mut shard = Shard::new();
    shard.run(designate(true)).unwrap();
    for number in 0..count {
        shard.now += 10;
        shard.run(create(thread(number), ThreadKind::OneToOne, SUPPORT, &[format!("c{number}").as_str()])).unwrap();
        settle(&mut shard);
    }
    shard.now += 10;
    shard
}

fn counters(shard: &Shard) -> UserRow {
    rows::expect(&shard.tables, &UserKey { user: user(SUPPORT) }).unwrap()
}

fn activity_of(threads: Vec<ThreadId>) -> ActivityQuery {
    ActivityQuery { viewer: user(SUPPORT), threads, as_of: Millis(MessageId::MS_MAX), list: None, filter: None }
}

/// Checks that the stored order has each thread once, with the time that the thread itself reports.
fn assert_ordered(shard: &Shard) {
    let range = KeyWriter::of::<RecentThreadKey>().range();
    let mut stored = Vec::new();
    for (key, copy) in rows::collect::<RecentThreadKey>(&shard.tables, &range, Direction::Forward, 100).unwrap() {
        let entry = rows::expect(&shard.tables, &UserThreadKey { user: user(SUPPORT), thread: key.thread }).unwrap();
        assert_eq!((&copy, key.requested), (&entry, entry.requested));
        stored.push(ThreadActivity { thread: key.thread, at: key.active_at() });
    }
    stored.sort_by_key(|row| row.thread);
    assert_eq!(stored, query(shard, activity_of(threads_of(&shard.tables, &user(SUPPORT)).unwrap())).threads);
    assert_eq!(counters(shard).ordered as usize, stored.len());
}

#[test]
fn only_a_message_in_the_thread_of_a_service_account_is_reported() {
    let mut shard = with_customers(1);
    shard.run(create(PAIR, ThreadKind::OneToOne, "c0", &["ann"])).unwrap();
    settle(&mut shard);
    shard.send(PAIR, "c0", 1);
    assert!(outbox(&shard).is_empty());

    shard.send(thread(0), "c0", 1);
    let last = shard.send(thread(0), SUPPORT, 1);
    let reports: Vec<_> = outbox(&shard).into_iter().map(|(key, change)| (key.seq, change.active_at)).collect();
    assert_eq!(reports, [(last.seq, Some(last.id.created_at()))], "a report replaces the previous one");
    settle(&mut shard);
    let event = UserEvent { user: user(SUPPORT), thread: thread(0), present: true, source_seq: last.seq };
    assert_eq!(shard.events.last(), Some(&Event::User(event)));

    shard.run(designate(false)).unwrap();
    settle(&mut shard);
    shard.send(thread(0), "c0", 2);
    assert!(outbox(&shard).is_empty());
}

#[test]
fn a_response_waits_for_a_first_report_but_not_for_that_of_a_message() {
    let mut shard = with_customers(1);
    let barrier = crate::engine::outbox::barrier(thread(0), shard.send(thread(0), "c0", 1).seq, &[]);
    assert!(outbox(&shard).len() == 1 && !outbox_pending(&shard.tables, &barrier).unwrap());
    for is_service in [false, true] {
        shard.run(designate(is_service)).unwrap();
        send_snapshots(&mut shard);
    }
    assert!(outbox_pending(&shard.tables, &barrier).unwrap());
}

#[test]
fn a_blocked_user_does_not_move_a_thread() {
    let mut shard = with_customers(1);
    shard.run(SetBlock { user: user(SUPPORT), other: user("c0"), present: true }.into()).unwrap();
    settle(&mut shard);
    shard.send(thread(0), "c0", 1);
    assert!(outbox(&shard).is_empty());
}

#[test]
fn a_system_message_moves_a_thread_even_if_its_sender_is_blocked() {
    let mut shard = with_customers(0);
    let Op::CreateThread(op) = create(GROUP, ThreadKind::OneToOne, SUPPORT, &["shop"]) else { unreachable!() };
    shard.run(CreateThread { encryption: messenger_proto::model::Encryption::Server, ..op }.into()).unwrap();
    settle(&mut shard);
    shard.run(SetBlock { user: user(SUPPORT), other: user("shop"), present: true }.into()).unwrap();
    settle(&mut shard);
    shard.now += 10;
    let Op::SendMessage(op) = send(GROUP, "shop", 1) else { unreachable!() };
    shard.run(SendMessage { content_type: ContentType::System, readable: true, ..op }.into()).unwrap();
    assert_eq!(outbox(&shard).len(), 1);
    settle(&mut shard);
    assert_ordered(&shard);
}

#[test]
fn a_restore_rebuilds_the_order() {
    let mut shard = with_customers(2);
    shard.send(thread(0), "c0", 1);
    let mut restored = restored_into(Shard::new(), &shard.tables, 2_000_000);
    settle(&mut restored);
    assert!(counters(&restored).is_service && counters(&restored).threads == 2);
    assert_ordered(&restored);
}

#[test]
fn the_label_follows_the_designation_and_no_guest_or_deleted_user_has_it() {
    let state = |shard: &Shard| {
        let label = profiles::of(&shard.tables, &user(SUPPORT)).unwrap().unwrap().is_service;
        assert_eq!(query(shard, ServiceAccountQuery { user: user(SUPPORT) }).is_service, label);
        label
    };
    let mut shard = with_customers(0);
    let account = Account { email: Some("support@example.org".into()), ..Account::default() };
    shard.run(CreateAccount { user: user(SUPPORT), account: account.into(), profile: Box::default() }.into()).unwrap();
    assert!(state(&shard), "the designation preceded the profile");
    for is_service in [false, true] {
        shard.run(designate(is_service)).unwrap();
        assert_eq!(state(&shard), is_service);
    }

    let mut deleted = shard.clone();
    deleted.run(DeleteUser { user: user(SUPPORT), messages: LeftMessages::Keep }.into()).unwrap();
    assert_eq!((state(&deleted), deleted.refused(designate(true))), (false, ErrorCode::NotFound));
    shard.run(MakeGuest { user: user(SUPPORT), expires_at: None }.into()).unwrap();
    assert_eq!((state(&shard), shard.refused(designate(true))), (false, ErrorCode::Conflict));
}

#[derive(Debug, Clone)]
enum Action {
    Designate(bool),
    Add {
        group: u8,
        is_request: bool,
    },
    Remove(u8),
    Send {
        group: u8,
        is_own: bool,
    },
    /// Applies an outbox row, and leaves it in the outbox.
    Deliver(usize),
    /// Removes a row that was applied.
    Confirm(usize),
    SendSnapshots,
}

fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        1 => any::<bool>().prop_map(Action::Designate),
        2 => (0..2_u8, any::<bool>()).prop_map(|(group, is_request)| Action::Add { group, is_request }),
        1 => (0..2_u8).prop_map(Action::Remove),
        2 => (0..2_u8, any::<bool>()).prop_map(|(group, is_own)| Action::Send { group, is_own }),
        3 => (0..8_usize).prop_map(Action::Deliver),
        2 => (0..8_usize).prop_map(Action::Confirm),
        1 => Just(Action::SendSnapshots),
    ]
}

fn perform(shard: &mut Shard, removals: &mut Vec<OutboxDelivered>, action: &Action) {
    shard.now += 1;
    let (actor, support) = (user("ann"), user(SUPPORT));
    let op: Op = match *action {
        Action::Designate(is_service) => designate(is_service),
        Action::Add { group, is_request } => {
            let requests = if is_request { vec![support.clone()] } else { Vec::new() };
            AddParticipants { thread: thread(group), actor, users: vec![support], requests, shares_history: false }
                .into()
        }
        Action::Remove(group) => RemoveParticipant { thread: thread(group), actor, user: support }.into(),
        Action::Send { group, is_own } => send(thread(group), if is_own { SUPPORT } else { "ann" }, shard.now),
        Action::Deliver(index) => {
            let Some(row) = outbox(shard).into_iter().cycle().nth(index) else { return };
            let (is_first_report, removal) = (row.0.seq == Seq(0), deliver(shard, row));
            if !is_first_report {
                return removals.push(removal);
            }
            // First reports share a key, so the model does not let one stay in flight across a later membership.
            removal.into()
        }
        Action::Confirm(_) if removals.is_empty() => return,
        Action::Confirm(index) => removals.remove(index % removals.len()).into(),
        Action::SendSnapshots => return send_snapshots(shard),
    };
    // Removing a user who is not a member is refused, as is a send by that user.
    drop(shard.run(op));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_order_converges_whenever_the_reports_arrive(actions in proptest::collection::vec(action(), 0..40)) {
        let (mut shard, mut removals) = (Shard::new(), Vec::new());
        for group in 0..2 {
            shard.run(create(thread(group), ThreadKind::Group, "ann", &["bob"])).unwrap();
        }
        settle(&mut shard);
        for action in &actions {
            perform(&mut shard, &mut removals, action);
        }
        shard.run(designate(true)).unwrap();
        settle(&mut shard);
        assert_ordered(&shard);
    }
}

/// The customers whose threads exist. The other entries of a large index are older, and no page reaches their threads.
const CUSTOMERS: u8 = 12;

/// A service account in `size` threads. The rows of the older entries are written directly, because commands would take minutes.
fn large_account(size: u32) -> Shard {
    let mut shard = with_customers(CUSTOMERS);
    let (support, mut overlay) = (user(SUPPORT), Overlay::new(&shard.tables));
    for number in u32::from(CUSTOMERS)..size {
        let ThreadActivity { thread, at } = older(number);
        let entry = UserThreadRow {
            source_seq: Seq(1),
            requested: false,
            readable: true,
            channel: false,
            active_at: Some(at),
            marked: None,
            dormant: None,
        };
        rows::put(&mut overlay, &UserThreadKey { user: support.clone(), thread }, &entry);
        rows::put(&mut overlay, &RecentThreadKey::new(&support, false, at, thread), &entry);
    }
    rows::put(&mut overlay, &UserKey { user: support }, &UserRow { threads: size, ordered: size, ..counters(&shard) });
    let writes = overlay.into_writes();
    shard.tables.absorb(writes);
    shard
}

fn older(number: u32) -> ThreadActivity {
    ThreadActivity { thread: ThreadId(u128::from(number).to_be_bytes()), at: Millis(number.into()) }
}

fn page_after(after: Option<ThreadActivity>) -> ListedThreadsQuery {
    ListedThreadsQuery { user: user(SUPPORT), list: ThreadList::Accepted, after, limit: 10, dormant: None }
}

fn page(shard: &Shard, after: Option<ThreadActivity>) -> Vec<ThreadId> {
    let ListedThreads::Next(next) = query(shard, page_after(after)) else { panic!("the whole index was read") };
    next.threads.into_iter().map(|row| row.thread).collect()
}

fn capacity() -> ThreadCapacityQuery {
    ThreadCapacityQuery { users: users(&[SUPPORT]), thread: PAIR, creates: true, pair: true }
}

/// Measures every step of a send, of a page and of a new thread.
fn measure(size: u32) -> Meter {
    let mut meter = Meter { shard: large_account(size), costs: BTreeMap::new() };
    for (sender, number, names) in
        [("c0", 0, ["send", "report", "removal"]), (SUPPORT, 1, ["own send", "own report", "own removal"])]
    {
        meter.shard.now += 10;
        meter.run(names[0], send(thread(number), sender, 1));
        let (key, report) = outbox(&meter.shard).remove(0);
        meter.run(names[1], report);
        meter.run(names[2], OutboxDelivered { rows: vec![key], members: Vec::new() });
    }

    let first = page(&meter.shard, None);
    assert_eq!(first[..3], [thread(1), thread(0), thread(CUSTOMERS - 1)]);
    assert_eq!(page(&meter.shard, Some(older(size / 2)))[0], older(size / 2 - 1).thread);
    meter.ask("first page", page_after(None));
    meter.ask("later page", page_after(Some(older(size / 2))));
    meter.ask("filter", activity_of(first.clone()));
    meter.ask("rows", SummariesQuery { viewer: user(SUPPORT), device: device("phone"), threads: first.clone() });

    meter.ask("shared threads", SharedThreadsQuery { user: user(SUPPORT), threads: first, accepted: true });
    meter.ask("strangers", ThreadIndexQuery { user: user(SUPPORT), accepted: false });
    meter.ask("capacity", capacity());
    meter.run("create", create(PAIR, ThreadKind::OneToOne, SUPPORT, &["zoe"]));
    let (_, join) = outbox(&meter.shard).remove(0);
    assert_eq!(join.user, user(SUPPORT));
    meter.run("join", join);
    meter
}

#[test]
fn a_send_and_a_page_cost_the_same_with_2000_and_with_100000_threads() {
    let mut meter = measure(100_000);
    assert_eq!(meter.costs, measure(2_000).costs);
    let Cost { reads, .. } = meter.costs["later page"];
    assert!(reads < 20, "a page of 10 read {reads} rows");

    let support = || user(SUPPORT);
    let recent = query(&meter.shard, UserThreadsQuery { user: support(), left_since: None, accepted: false });
    assert!(recent.is_partial && recent.threads.len() == RECENT_THREADS_MAX);
    assert_eq!(recent.threads.last().map(|row| row.thread), Some(thread(CUSTOMERS - 1)));
    assert_eq!(threads_told(&meter.shard.tables, &support()).unwrap().len(), 100_001, "a snapshot reaches them all");

    let another = || ThreadCapacityQuery { thread: GROUP, ..capacity() };
    assert!(query(&meter.shard, another()).full.is_empty());
    meter.run("undesignate", designate(false));
    assert_eq!(query(&meter.shard, another()).full, [support()]);
    assert_eq!(page(&meter.shard, None)[0], thread(1), "a former service account can still read its list");
}

#[test]
fn the_block_of_a_large_account_does_not_wait_for_all_of_its_threads() {
    for (size, waits) in [(1_000, true), (1_001, false)] {
        let mut shard = large_account(size);
        for present in [true, true, false] {
            let reply = shard.run(SetBlock { user: user(SUPPORT), other: user("c0"), present }.into()).unwrap();
            let barrier = reply.barrier.expect("a barrier wakes the outbox");
            assert_eq!(outbox_pending(&shard.tables, &barrier).unwrap(), waits);
            assert_eq!(member_snapshots_due(&shard.tables, None, 10).unwrap().len(), 1);
        }
    }
}
