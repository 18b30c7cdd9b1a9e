//! Tests of dormant threads. One shard holds both the thread and its members' indexes.

use crate::engine::rows;
use crate::engine::rows::dormant_summary::DormantSummaryKey;
use crate::engine::rows::head::HeadKey;
use crate::engine::tests::model::{NAMES, World, attempts};
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::{marks_pending, outbox_scan};
use messenger_proto::command::{IndexMembership, OutboxDelivered};
use messenger_proto::dormancy::{
    DORMANT_DEVICES_MAX, DormancyRequest, DormantCopiesQuery, DormantPageRequest, DormantUnreadQuery, IdleThread,
    MakeDormant, OmitDormant, StoreDormant,
};
use messenger_proto::feature::Feature;
use messenger_proto::inbox::ThreadList;
use messenger_proto::member_snapshot::{MemberSnapshot, UpdateMemberSnapshot};
use messenger_proto::query::{ActivityQuery, SummariesQuery};
use messenger_proto::request::ShardQuery;
use messenger_proto::service_accounts::{ListedThreads, ListedThreadsQuery};
use messenger_proto::unread::UnreadQuery;
use messenger_proto::user_state::{UserStateQuery, WakeQuery};
use proptest::prelude::*;

const HISTORY: u64 = 7;
const LATEST: Millis = Millis(MessageId::MS_MAX);
const ACTIVE_MS: u64 = 60_000;

pub(super) fn ask<Q: ShardQuery>(shard: &Shard, query: Q) -> Q::Answer {
    Q::answer_in(shard.ask(&query.into()).unwrap()).unwrap()
}

pub(super) fn new_shard() -> Shard {
    Shard { version: Feature::Dormancy.version(), ..Shard::new() }
}

/// Delivers the outbox, and returns the marks that it had.
fn deliver(shard: &mut Shard) -> Vec<IndexMembership> {
    let (rows, mut changes): (Vec<_>, Vec<_>) = outbox_scan(&shard.tables, None, 999).unwrap().into_iter().unzip();
    for change in &changes {
        shard.run(change.clone().into()).unwrap();
    }
    shard.run(OutboxDelivered { rows, members: Vec::new() }.into()).unwrap();
    changes.retain(|change| change.mark.is_some());
    changes
}

/// A group of three with one message.
fn group() -> Shard {
    let mut shard = new_shard();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob", "cid"])).unwrap();
    deliver(&mut shard);
    shard.send(GROUP, "ann", 1);
    shard
}

/// Moves a device to the end of the thread, without a receipt.
fn catch_up(shard: &mut Shard, name: &str, phone: &str) -> IdleThread {
    let head = rows::expect(&shard.tables, &HeadKey { thread: GROUP }).unwrap();
    let (user, device, position) = (user(name), device(phone), Some(head.end()));
    let items = vec![Acknowledgement { thread: GROUP, user, device, delivered: Seq(0), position }];
    shard.run(Acknowledge { items }.into()).unwrap();
    let read =
        shard.resume_one(GROUP, name, None, None).channel.and_then(|channel| channel.read).map(|read| read.up_to);
    IdleThread { thread: GROUP, rev: head.rev, read }
}

/// Executes the steps at the thread's shard, and returns the command for the user's shard.
fn prepare(shard: &mut Shard, name: &str, phone: &str, last_seen: Option<MessageId>) -> Op {
    let idle = catch_up(shard, name, phone);
    let requests = vec![DormancyRequest { idle, user: user(name), device: device(phone), last_seen }];
    shard.run(MakeDormant { requests: requests.clone() }.into()).unwrap();
    StoreDormant { history: HISTORY, copies: ask(shard, DormantCopiesQuery { requests }).copies }.into()
}

fn make_dormant(shard: &mut Shard, name: &str, phone: &str) {
    let store = prepare(shard, name, phone, None);
    shard.run(store).unwrap();
}

/// Whether a device that connects has to visit the thread.
fn is_visited(shard: &Shard, name: &str, phone: &str, omit: OmitDormant) -> bool {
    let (user, device, dormant) = (user(name), Some(device(phone)), Some(omit));
    !ask(shard, UserStateQuery { user, left_since: None, accepted: false, device, dormant }).index.threads.is_empty()
}

fn is_dormant(shard: &Shard, name: &str, phone: &str) -> bool {
    !is_visited(shard, name, phone, OmitDormant { history: HISTORY, last_seen: None })
}

/// Checks that whatever a user's shard has of the thread equals the thread's own responses.
fn check_copies(shard: &Shard, name: &str, last_seen: Option<MessageId>) {
    let (viewer, threads) = (|| user(name), || vec![GROUP]);
    if shard.thread(GROUP, name).is_ok()
        && !is_visited(shard, name, "phone", OmitDormant { history: HISTORY, last_seen })
    {
        assert_eq!(shard.resume_one(GROUP, name, None, last_seen).events, []);
    }
    let counts = ask(shard, DormantUnreadQuery { user: viewer(), history: Some(HISTORY) });
    if counts.active.threads.is_empty() {
        assert_eq!(counts.unread, ask(shard, UnreadQuery { viewer: viewer(), threads: threads() }).threads);
    }
    let (list, dormant) = (
        ThreadList::Accepted,
        Some(DormantPageRequest { history: HISTORY, device: device("phone"), active_until: LATEST }),
    );
    let ListedThreads::Divided(page) =
        ask(shard, ListedThreadsQuery { user: viewer(), list, after: None, limit: 9, dormant })
    else {
        panic!("the index was not divided")
    };
    if page.active.is_empty() {
        let activity =
            ActivityQuery { viewer: viewer(), threads: threads(), as_of: LATEST, list: Some(list), filter: None };
        assert_eq!(page.dormant, ask(shard, activity).threads);
        let summaries = SummariesQuery { viewer: viewer(), device: device("phone"), threads: threads() };
        assert_eq!(page.summaries, ask(shard, summaries).summaries);
    }
}

#[test]
fn the_first_change_marks_each_dormant_member_once_and_replies_wait_for_the_marks() {
    let mut shard = group();
    make_dormant(&mut shard, "bob", "phone");
    assert!(
        is_dormant(&shard, "bob", "phone")
            && !is_dormant(&shard, "bob", "laptop")
            && !is_dormant(&shard, "cid", "phone")
    );
    check_copies(&shard, "bob", None);

    // The last one repeats the first, and writes nothing.
    let barriers = [2, 3, 2].map(|client_seq| shard.run(send(GROUP, "ann", client_seq)).unwrap().barrier.unwrap());
    for barrier in &barriers {
        assert_eq!(marks_pending(&shard.tables, barrier).unwrap(), users(&["bob"]));
    }
    shard.events.clear();
    assert_eq!(deliver(&mut shard).len(), 1);
    assert!(matches!(&shard.events[..], [Event::User(event)] if event.user == user("bob") && event.present));
    assert!(!is_dormant(&shard, "bob", "phone") && family::<DormantSummaryKey>(&shard.tables).is_empty());
    assert_eq!(marks_pending(&shard.tables, &barriers[0]).unwrap(), []);
    assert_eq!(shard.run(send(GROUP, "ann", 4)).unwrap().barrier, None);
    assert_eq!(deliver(&mut shard), []);
}

#[test]
fn a_late_copy_or_a_repeated_mark_changes_nothing() {
    let mut shard = group();
    let late = prepare(&mut shard, "bob", "phone", None);
    shard.send(GROUP, "ann", 2);
    let [mark] = &deliver(&mut shard)[..] else { panic!("the member was not marked once") };
    shard.run(late.clone()).unwrap();
    assert!(!is_dormant(&shard, "bob", "phone"));

    make_dormant(&mut shard, "bob", "phone");
    shard.run(mark.clone().into()).unwrap();
    shard.run(late).unwrap();
    assert!(is_dormant(&shard, "bob", "phone"));
    check_copies(&shard, "bob", None);
}

#[test]
fn a_copy_from_an_earlier_membership_is_rejected() {
    let mut shard = group();
    let late = prepare(&mut shard, "bob", "phone", None);
    for change in [remove("ann", "bob"), add("ann", &["bob"])] {
        shard.run(change).unwrap();
        deliver(&mut shard);
    }
    shard.run(late).unwrap();
    assert!(!is_dormant(&shard, "bob", "phone"));
}

#[test]
fn a_copy_applies_only_to_its_history_and_not_to_a_device_that_rewinds() {
    let mut shard = group();
    make_dormant(&mut shard, "bob", "phone");
    assert!(is_visited(&shard, "bob", "phone", OmitDormant { history: HISTORY + 1, last_seen: None }));
    let last_seen = Some(MessageId::floor(Millis(shard.now)));
    assert!(is_visited(&shard, "bob", "phone", OmitDormant { history: HISTORY, last_seen }));
}

#[test]
fn a_position_or_a_member_snapshot_wakes_no_thread_but_a_receipt_does() {
    let mut shard = group();
    make_dormant(&mut shard, "bob", "phone");
    catch_up(&mut shard, "cid", "phone");
    let snapshot = MemberSnapshot { version: 5, profile_version: 5, ..MemberSnapshot::default() };
    shard.run(UpdateMemberSnapshot { user: user("cid"), snapshot, threads: vec![GROUP] }.into()).unwrap();
    assert_eq!(deliver(&mut shard), []);
    assert_eq!(shard.run(ack("cid", 2, None)).unwrap().barrier, None);
    assert_eq!(deliver(&mut shard).len(), 1);
}

#[test]
fn a_thread_is_idle_once_the_device_has_its_messages_and_not_soon_after_a_mark() {
    let is_idle = |shard: &Shard| {
        let threads = vec![ResumeFrom { thread: GROUP, position: None, unless_new: false }];
        let resume =
            ResumeQuery { user: user("bob"), device: device("phone"), threads, last_seen: None, max_bytes: 99_999 };
        !ask(shard, WakeQuery { resume, contacts_max: 0, active_ms: Some(ACTIVE_MS) }).idle.is_empty()
    };
    let mut shard = group();
    assert!(!is_idle(&shard));
    let idle = catch_up(&mut shard, "bob", "phone");
    assert!(is_idle(&shard));

    shard.send(GROUP, "ann", 2);
    let requests = vec![DormancyRequest { idle, user: user("bob"), device: device("phone"), last_seen: None }];
    shard.run(MakeDormant { requests }.into()).unwrap();
    assert_eq!(shard.run(send(GROUP, "ann", 3)).unwrap().barrier, None, "the thread had changed since the replay");

    make_dormant(&mut shard, "bob", "phone");
    shard.send(GROUP, "ann", 4);
    deliver(&mut shard);
    catch_up(&mut shard, "bob", "phone");
    assert!(!is_idle(&shard));
    shard.now += ACTIVE_MS;
    assert!(is_idle(&shard));
}

#[test]
fn a_further_device_replaces_the_oldest_and_a_removal_deletes_all_summaries() {
    let mut shard = group();
    for number in 0..=DORMANT_DEVICES_MAX {
        make_dormant(&mut shard, "bob", &format!("d{number}"));
    }
    assert!(!is_dormant(&shard, "bob", "d0") && is_dormant(&shard, "bob", "d1"));
    assert_eq!(family::<DormantSummaryKey>(&shard.tables).len(), DORMANT_DEVICES_MAX);
    shard.run(remove("ann", "bob")).unwrap();
    deliver(&mut shard);
    assert!(family::<DormantSummaryKey>(&shard.tables).is_empty());
}

#[test]
fn a_copy_does_not_reveal_a_message_that_has_expired() {
    let mut shard = group();
    shard.run(send_for("ann", 2, 60)).unwrap();
    make_dormant(&mut shard, "bob", "phone");
    shard.now += 61_000;
    assert!(is_dormant(&shard, "bob", "phone"));
    check_copies(&shard, "bob", None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// After each command, a member may become dormant. Copies and marks are delayed at random.
    #[test]
    fn copies_equal_the_thread_whenever_its_marks_are_delivered(
        attempts in attempts(30),
        choices in prop::collection::vec(
            (0..NAMES.len(), any::<[bool; 3]>(), prop::option::of(-20_000_i64..20_000), prop::option::of(-20_000_i64..20_000)),
            64,
        ),
    ) {
        let (mut shard, mut delayed) = (new_shard(), Vec::new());
        let log = World::after(&attempts).shard.log.into_iter();
        let log = log.filter(|batch| !matches!(batch.commands[0].op, Op::OutboxDelivered(_)));
        for (batch, (who, [sleeps, stores, delivers], presented, later)) in log.zip(choices) {
            shard.now = batch.stamp.0;
            shard.batch(batch.commands);
            let seen = |offset: Option<i64>| offset.map(|it| MessageId::floor(Millis(batch.stamp.0.saturating_add_signed(it))));
            if delivers {
                deliver(&mut shard);
            }
            if sleeps {
                delayed.push(prepare(&mut shard, NAMES[who], "phone", seen(presented)));
            }
            for store in delayed.drain(..if stores { delayed.len() } else { 0 }).rev() {
                shard.run(store).unwrap();
            }
            for name in NAMES.iter().filter(|_| delivers) {
                check_copies(&shard, name, seen(later));
            }
        }
    }
}

#[test]
fn a_channel_stays_active_for_a_device_that_has_missed_its_users_read() {
    use crate::channels::tests::channels::{new_channel, say};
    let mut shard = new_shard();
    shard.run(new_channel(GROUP, "General", messenger_proto::channel::ChannelVisibility::Public, &["bob"])).unwrap();
    deliver(&mut shard);
    let id = message(shard.run(say("ann", 1))).id;
    let idle = catch_up(&mut shard, "bob", "phone");
    shard.run(read_on("laptop", "bob", id)).unwrap();
    let requests = vec![DormancyRequest { idle, user: user("bob"), device: device("phone"), last_seen: None }];
    shard.run(MakeDormant { requests: requests.clone() }.into()).unwrap();
    assert_eq!(ask(&shard, DormantCopiesQuery { requests }).copies, []);
    make_dormant(&mut shard, "bob", "phone");
    assert!(is_dormant(&shard, "bob", "phone"));
}

#[test]
fn the_resume_after_a_mark_has_the_reply_threads_that_the_user_has_changed() {
    let mut shard = group();
    let root = shard.send(GROUP, "ann", 2).id;
    make_dormant(&mut shard, "bob", "phone");
    let following = Some(true);
    shard
        .run(
            messenger_proto::replies::UpdateReplyThread { id: root, user: user("bob"), following, read_up_to: None }
                .into(),
        )
        .unwrap();
    assert_eq!(deliver(&mut shard).len(), 1);
    let changed = |name| -> Vec<_> {
        shard
            .resume_one(GROUP, name, None, None)
            .reply_threads
            .iter()
            .map(|state| (state.root, state.following))
            .collect()
    };
    assert_eq!((changed("bob"), changed("cid")), (vec![(root, true)], Vec::new()));
}

#[test]
fn the_thread_of_the_last_seen_message_becomes_dormant_but_not_for_an_earlier_message() {
    let mut shard = group();
    let [earlier, last] = [2, 3].map(|client_seq| Some(shard.send(GROUP, "ann", client_seq).id));
    let behind = prepare(&mut shard, "bob", "phone", earlier);
    assert_eq!(behind, StoreDormant { history: HISTORY, copies: Vec::new() }.into());
    let store = prepare(&mut shard, "bob", "phone", last);
    shard.run(store).unwrap();
    let visits = [earlier, last]
        .map(|last_seen| is_visited(&shard, "bob", "phone", OmitDormant { history: HISTORY, last_seen }));
    assert_eq!(visits, [true, false]);
}
