//! Tests of the rows that let a wake skip the index entries of dormant threads. The shard has only the user's side.

use super::dormancy::{ask, new_shard};
use crate::engine::rows::changed_threads::ChangedThreadsKey;
use crate::engine::rows::key::Key;
use crate::engine::rows::user_thread::UserThreadKey;
use crate::engine::tests::properties::family;
use crate::engine::tests::*;
use crate::threads::changed_threads::CHANGED_MAX;
use messenger_proto::command::IndexMembership;
use messenger_proto::dormancy::{
    CaughtUpDevice, DormantCopy, DormantPageRequest, DormantUnreadQuery, OmitDormant, StoreDormant, ThreadOverview,
};
use messenger_proto::inbox::{ThreadList, ThreadState};
use messenger_proto::query::ThreadActivity;
use messenger_proto::service_accounts::{ListedThreads, ListedThreadsQuery};
use messenger_proto::unread::UnreadThread;
use messenger_proto::user_state::UserStateQuery;
use proptest::prelude::*;
use std::cmp::Reverse;

fn thread(number: usize) -> ThreadId {
    ThreadId((number as u128).to_be_bytes())
}

fn seen(time: Option<u64>) -> Option<MessageId> {
    time.map(|time| MessageId::floor(Millis(time)))
}

pub(crate) fn membership(number: usize, seq: u64, present: bool) -> IndexMembership {
    let (user, thread, source_seq) = (user("bob"), thread(number), Seq(seq));
    let (requested, readable, channel) = (false, false, false);
    IndexMembership { user, thread, source_seq, present, requested, readable, channel, active_at: None, mark: None }
}

pub(crate) fn copy(number: usize, since: u64, phone: &str, last_seen: Option<u64>) -> DormantCopy {
    let (thread, active_at) = (thread(number), Millis(since % 5));
    let state = ThreadState::Accepted;
    let unread = UnreadThread {
        thread,
        unread: 1,
        active_at,
        muted: false,
        archived: false,
        state,
        attention: None,
        marked_unread: false,
    };
    let list =
        [Some(ThreadList::Accepted), Some(ThreadList::Accepted), Some(ThreadList::Requested), None][since as usize % 4];
    let unread = since.is_multiple_of(3).then_some(unread);
    let overview = ThreadOverview { since: Millis(since), list, active_at, unread, muted_until: None };
    let device = CaughtUpDevice { device: device(phone), last_seen: seen(last_seen) };
    DormantCopy { user: user("bob"), thread, seq: Seq(u64::MAX), overview, device, summary: None }
}

fn visited(shard: &Shard, history: u64, phone: Option<&str>, last_seen: Option<u64>) -> Vec<ThreadId> {
    let (device, dormant) = (phone.map(device), Some(OmitDormant { history, last_seen: seen(last_seen) }));
    let query = UserStateQuery { user: user("bob"), left_since: None, accepted: false, device, dormant };
    ask(shard, query).index.threads.iter().map(|row| row.thread).collect()
}

/// Compares every query with a calculation from the index entries alone.
fn check(shard: &Shard, history: u64) {
    let mut entries = family::<UserThreadKey>(&shard.tables);
    // Only the history of the latest copy counts.
    if family::<ChangedThreadsKey>(&shard.tables).iter().all(|(_, row)| row.history != history) {
        for (_, entry) in &mut entries {
            entry.dormant = None;
        }
    }
    for phone in ["phone", "laptop"] {
        for last_seen in [None, Some(0), Some(1), Some(2)] {
            let behind = entries.iter().filter(|(_, it)| !it.is_caught_up(history, &device(phone), seen(last_seen)));
            assert_eq!(
                visited(shard, history, Some(phone), last_seen),
                behind.map(|it| it.0.thread).collect::<Vec<_>>()
            );
        }
    }
    let overviews: Vec<_> =
        entries.iter().map(|(key, entry)| (key.thread, entry.dormant_in(history).map(|it| &it.overview))).collect();
    let counts = ask(shard, DormantUnreadQuery { user: user("bob"), history: Some(history) });
    assert!(
        counts
            .active
            .threads
            .iter()
            .map(|it| it.thread)
            .eq(overviews.iter().filter(|it| it.1.is_none()).map(|it| it.0))
    );
    assert!(counts.unread.iter().eq(overviews.iter().filter_map(|it| it.1?.unread.as_ref())));

    let (list, active_until) = (ThreadList::Accepted, Millis(3));
    let listed = overviews.iter().filter_map(|(thread, overview)| {
        overview.filter(|it| it.list == Some(list)).map(|it| ThreadActivity { thread: *thread, at: it.active_at })
    });
    let (later, mut expected): (Vec<_>, Vec<_>) = listed.partition(|row| row.at > active_until);
    expected.sort_by_key(|row| (Reverse(row.at), row.thread));
    let mut active: Vec<_> =
        counts.active.threads.iter().map(|it| it.thread).chain(later.iter().map(|it| it.thread)).collect();
    active.sort_unstable();
    let mut after = None;
    for rows in expected.chunks(2).chain([&[][..]]) {
        let dormant = Some(DormantPageRequest { history, device: device("phone"), active_until });
        let query = ListedThreadsQuery { user: user("bob"), list, after, limit: 2, dormant };
        let ListedThreads::Divided(page) = ask(shard, query) else { panic!("the index was not divided") };
        assert_eq!((&page.active, &page.dormant[..]), (&active, rows));
        after = rows.last().cloned();
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_derived_rows_give_the_results_of_the_whole_index(
        steps in prop::collection::vec((0_u8..10, 0_usize..6, 0_u64..3, any::<bool>(), prop::option::of(0_u64..3)), 1..60),
    ) {
        let mut shard = new_shard();
        for (seq, (kind, number, age, is_phone, last_seen)) in (3..).zip(steps) {
            let op: Op = match kind {
                0..=2 => membership(number, seq, kind > 0).into(),
                3 => IndexMembership { mark: Some(Millis(seq - age)), ..membership(number, 0, false) }.into(),
                _ => {
                    let phone = if is_phone { "phone" } else { "laptop" };
                    let copies = (number..6).map(|number| copy(number, seq / 4 + number as u64, phone, last_seen)).collect();
                    StoreDormant { history: u64::from(kind == 4 && age == 0), copies }.into()
                }
            };
            shard.run(op).unwrap();
            check(&shard, 0);
            check(&shard, 1);
        }
    }
}

#[test]
fn a_wake_reads_only_the_changed_entries_unless_there_are_too_many() {
    let (mut shard, count) = (new_shard(), CHANGED_MAX + 10);
    let has_list = |shard: &Shard| !family::<ChangedThreadsKey>(&shard.tables)[0].1.devices.is_empty();
    let store = |shard: &mut Shard, numbers: std::ops::Range<usize>, since| {
        let copies = numbers.map(|number| copy(number, since, "phone", None)).collect();
        shard.run(StoreDormant { history: 0, copies }.into()).unwrap();
    };
    for number in 0..count {
        shard.run(membership(number, 1, true).into()).unwrap();
    }
    store(&mut shard, 0..9, 1);
    assert!(!has_list(&shard));
    store(&mut shard, 9..10, 1);
    assert!(has_list(&shard));
    shard.run(IndexMembership { mark: Some(Millis(1)), ..membership(0, 0, false) }.into()).unwrap();
    assert!(!has_list(&shard));
    check(&shard, 0);

    store(&mut shard, 1..count, 2);
    // A query that read this entry would fail.
    shard.tables.0.insert(UserThreadKey { user: user("bob"), thread: thread(7) }.encode(), vec![0xff].into());
    assert_eq!([Some("phone"), None].map(|phone| visited(&shard, 0, phone, None)), [[thread(0)]; 2].map(Vec::from));
    assert_eq!(ask(&shard, DormantUnreadQuery { user: user("bob"), history: Some(0) }).active.threads.len(), 1);
    let dormant = Some(DormantPageRequest { history: 0, device: device("phone"), active_until: Millis(9) });
    let query = ListedThreadsQuery { user: user("bob"), list: ThreadList::Requested, after: None, limit: 9, dormant };
    assert!(matches!(ask(&shard, query), ListedThreads::Divided(page) if page.dormant.len() == 9));
}
