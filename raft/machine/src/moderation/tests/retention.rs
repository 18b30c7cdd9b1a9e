//! Tests of the maximum age of messages, and of legal holds.

use crate::cluster::tests::restore;
use crate::cluster::tests::split;
use crate::engine::tests::*;
use crate::first_jobs;
use crate::moderation::retention::BATCH_MAX;
use crate::moderation::retention_preview::{ROWS_MAX, THREADS_MAX};
use crate::threads::tests::group_admin::{ask, group};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Millis, ShardId, ThreadId};
use messenger_proto::job::{JobDone, JobKind, JobOutcome, SettleJob};
use messenger_proto::retention::{
    CLUSTER_RETENTION, ClusterRetentionQuery, ContinueRetention, ErasableQuery, EraseOldMessages, LegalHoldsQuery,
    OverdueThreadsQuery, PENDING_RETENTION, RetentionRun, SetClusterMaxAge, SetLegalHold, SetThreadMaxAge, SweepCursor,
    THREAD_RETENTION, ThreadRetentionQuery,
};
use messenger_proto::slot::Slot;
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::wire::Wire;

fn max_age(actor: &str, seconds: Option<u32>) -> SetThreadMaxAge {
    SetThreadMaxAge {
        thread: GROUP,
        actor: user(actor),
        max_age: MaxAge { seconds },
        as_server_admin: false,
        delay_s: None,
    }
}

pub(crate) fn hold(held: bool) -> Op {
    SetLegalHold { thread: GROUP, actor: user("root"), held, reason: Some("case".into()) }.into()
}

fn by_cluster(seconds: u32) -> Op {
    EraseOldMessages { thread: GROUP, cluster_max_age_s: Some(seconds), run: None }.into()
}

/// Runs and settles the jobs of a kind that are due now, each twice, and returns how many there were.
fn run_due(shard: &mut Shard, kind: &JobKind, op: impl Fn(RetentionRun) -> Op) -> usize {
    let mut jobs = first_jobs(&shard.tables, kind, 100).unwrap();
    jobs.retain(|(place, _)| place.due.0 <= shard.now + 1);
    let count = jobs.len();
    for (place, job) in jobs {
        let op = op(RetentionRun::decode_from(job.payload).unwrap());
        shard.run(op.clone()).unwrap();
        shard.run(op).unwrap();
        shard.run(SettleJob { place, outcome: JobOutcome::Done(JobDone {}) }.into()).unwrap();
    }
    count
}

/// Advances the clock, and runs the thread's jobs until none is due.
fn pass(shard: &mut Shard, ms: u64) {
    shard.now += ms;
    let erase = |run: RetentionRun| -> Op {
        EraseOldMessages { thread: GROUP, cluster_max_age_s: None, run: Some(run.due) }.into()
    };
    assert!((0..10).any(|_| run_due(shard, &THREAD_RETENTION, erase) == 0), "the jobs do not end");
}

fn jobs(shard: &Shard, kind: &JobKind) -> usize {
    first_jobs(&shard.tables, kind, 100).unwrap().len()
}

fn kept(shard: &Shard) -> usize {
    shard.history(GROUP, "bob").unwrap().iter().filter(|message| message.ciphertext.is_some()).count()
}

#[test]
fn only_an_admin_sets_a_maximum_age_within_the_limits() {
    let mut shard = group();
    assert_eq!(shard.refused(max_age("bob", Some(60)).into()), ErrorCode::Forbidden);
    assert_eq!(shard.refused(max_age("ann", Some(0)).into()), ErrorCode::InvalidRequest);
    shard.run(create(PAIR, ThreadKind::OneToOne, "ann", &["bob"])).unwrap();
    assert_eq!(
        shard.refused(SetThreadMaxAge { thread: PAIR, ..max_age("ann", Some(60)) }.into()),
        ErrorCode::NotAGroup
    );
    shard.run(SetThreadMaxAge { thread: PAIR, as_server_admin: true, ..max_age("root", Some(60)) }.into()).unwrap();
    assert_eq!(shard.thread(PAIR, "bob").unwrap().policy.unwrap().max_age_s, Some(60));
}

#[test]
fn only_a_server_admin_changes_an_age_that_a_server_admin_set() {
    let mut shard = Shard { version: messenger_proto::version::Versions::SPOKEN.newest, ..group() };
    let imposed = |seconds, delay_s| SetThreadMaxAge { as_server_admin: true, delay_s, ..max_age("root", seconds) };
    for delay_s in [Some(600), None] {
        shard.run(imposed(Some(60), delay_s).into()).unwrap();
        for seconds in [None, Some(30), Some(90)] {
            assert_eq!(shard.refused(max_age("ann", seconds).into()), ErrorCode::Forbidden);
        }
        shard.run(imposed(None, None).into()).unwrap();
        shard.run(max_age("ann", Some(90)).into()).unwrap();
        shard.run(max_age("ann", None).into()).unwrap();
    }
}

#[test]
fn existing_and_later_messages_are_erased_at_their_age_and_not_earlier() {
    let mut shard = group();
    let old: Vec<_> = (0..3 * BATCH_MAX as u64).map(|number| shard.send(GROUP, "ann", number)).collect();
    shard.run(pin("bob", old[0].id, true)).unwrap();
    shard.run(delete("ann", old[1].id)).unwrap();
    shard.now += 100_000;
    shard.send(GROUP, "bob", 1);
    shard.run(max_age("ann", Some(60)).into()).unwrap();
    pass(&mut shard, 0);
    assert_eq!((kept(&shard), shard.pins(GROUP, "bob").unwrap().len()), (1, 0));
    pass(&mut shard, 59_999);
    assert_eq!(kept(&shard), 1);
    pass(&mut shard, 1_001);
    assert_eq!((kept(&shard), jobs(&shard, &THREAD_RETENTION)), (0, 1));
    shard.send(GROUP, "bob", 2);
    pass(&mut shard, 60_000);
    assert_eq!(kept(&shard), 0);
}

#[test]
fn a_batch_is_bounded_and_the_lower_age_applies() {
    let mut shard = group();
    for number in 0..=BATCH_MAX as u64 {
        shard.send(GROUP, "ann", number);
    }
    shard.run(max_age("ann", Some(3_600)).into()).unwrap();
    shard.now += 60_000;
    let overdue = |shard: &Shard, max_age_s| {
        ask(shard, OverdueThreadsQuery { max_age_s, after: None, tenant: None }).unwrap().threads
    };
    assert_eq!((overdue(&shard, 60), overdue(&shard, 61)), (vec![GROUP], vec![]));
    for left in [1, 0] {
        let ReplyBody::RetentionProgress(progress) = shard.run(by_cluster(60)).unwrap().body else { unreachable!() };
        assert_eq!((kept(&shard), progress.more), (left, left > 0));
    }
    assert!(overdue(&shard, 60).is_empty());
}

#[test]
fn changing_the_age_leaves_one_job_and_removing_it_leaves_none() {
    let mut shard = group();
    shard.send(GROUP, "ann", 1);
    for seconds in [600, 300, 900] {
        shard.run(max_age("ann", Some(seconds)).into()).unwrap();
        pass(&mut shard, 10);
    }
    pass(&mut shard, 700_000);
    assert_eq!((kept(&shard), jobs(&shard, &THREAD_RETENTION)), (1, 1));
    shard.run(max_age("ann", None).into()).unwrap();
    pass(&mut shard, 1_000_000);
    assert_eq!((kept(&shard), jobs(&shard, &THREAD_RETENTION)), (1, 0));
}

#[test]
fn a_hold_is_silent_and_survives_a_restore_and_a_split() {
    let mut shard = group();
    shard.send(GROUP, "ann", 1);
    shard.run(max_age("ann", Some(1)).into()).unwrap();
    let events = shard.events.len();
    shard.run(hold(true)).unwrap();
    assert_eq!(shard.events.len(), events);
    let [_, upper] = split::divide(&shard, Slot::of_thread(GROUP).get().into());
    for mut shard in [restore::confirmed(&shard.tables, shard.now), upper, shard] {
        pass(&mut shard, 5_000);
        shard.run(by_cluster(1)).unwrap();
        assert_eq!(kept(&shard), 1);
        assert!(
            ask(&shard, OverdueThreadsQuery { max_age_s: 1, after: None, tenant: None }).unwrap().threads.is_empty()
        );
        assert_eq!(
            ask(&shard, LegalHoldsQuery { after: None, limit: 9, viewer: None }).unwrap().threads[0].hold.by,
            user("root")
        );
        shard.run(hold(false)).unwrap();
        pass(&mut shard, 0);
        assert_eq!(kept(&shard), 0);
    }
}

#[test]
fn the_clusters_job_has_one_successor_while_there_is_a_maximum_age() {
    let mut shard = Shard::new();
    let set = |seconds| -> Op { SetClusterMaxAge { max_age: MaxAge { seconds }, delay_s: None }.into() };
    let cursor = SweepCursor { shard: 3, after: Some(GROUP) };
    shard.run(set(Some(600))).unwrap();
    shard.run(set(Some(6_000))).unwrap();
    shard.now += 10;
    assert_eq!(
        run_due(&mut shard, &CLUSTER_RETENTION, |run| ContinueRetention { run: run.due, from: Some(cursor) }.into()),
        2
    );
    shard.now += 10;
    let finish = |run: RetentionRun| -> Op { ContinueRetention { run: run.due, from: None }.into() };
    let resumed = run_due(&mut shard, &CLUSTER_RETENTION, |run| {
        assert_eq!(run.from, cursor);
        finish(run)
    });
    assert_eq!((resumed, run_due(&mut shard, &CLUSTER_RETENTION, finish), jobs(&shard, &CLUSTER_RETENTION)), (1, 0, 1));
    shard.run(set(None)).unwrap();
    shard.now += 100_000;
    assert_eq!((run_due(&mut shard, &CLUSTER_RETENTION, finish), jobs(&shard, &CLUSTER_RETENTION)), (1, 0));
}

/// A group with one message that is 100 seconds old.
fn aged_group() -> Shard {
    let mut shard = group();
    shard.send(GROUP, "ann", 1);
    shard.now += 100_000;
    shard
}

fn delayed(seconds: Option<u32>) -> Op {
    SetThreadMaxAge { delay_s: Some(600), ..max_age("ann", seconds) }.into()
}

/// The group's active and pending age.
fn ages(shard: &Shard) -> (Option<u32>, Option<u32>) {
    let setting = ask(shard, ThreadRetentionQuery { thread: GROUP, admin: None, viewer: None }).unwrap();
    (setting.seconds, setting.pending.map(|pending| pending.seconds))
}

#[test]
fn a_shorter_age_waits_for_the_delay_and_a_longer_one_does_not() {
    let mut shard = aged_group();
    shard.run(delayed(Some(90))).unwrap();
    pass(&mut shard, 5_000);
    assert_eq!((ages(&shard), kept(&shard)), ((None, Some(90)), 1));
    shard.run(delayed(None)).unwrap();
    assert_eq!((ages(&shard), jobs(&shard, &THREAD_RETENTION)), ((None, None), 0));

    // Another value starts the delay again, and the same value does not.
    for (seconds, wait) in [(90, 500_000), (80, 500_000), (80, 99_000)] {
        shard.run(delayed(Some(seconds))).unwrap();
        pass(&mut shard, wait);
        assert_eq!((ages(&shard), kept(&shard), jobs(&shard, &THREAD_RETENTION)), ((None, Some(seconds)), 1, 1));
    }
    pass(&mut shard, 1_000);
    assert_eq!((ages(&shard), kept(&shard), jobs(&shard, &THREAD_RETENTION)), ((Some(80), None), 0, 1));

    shard.send(GROUP, "ann", 2);
    shard.run(delayed(Some(10))).unwrap();
    pass(&mut shard, 90_000);
    assert_eq!((ages(&shard), kept(&shard)), ((Some(80), Some(10)), 0), "the active age applies meanwhile");
    shard.run(delayed(Some(81))).unwrap();
    assert_eq!(ages(&shard), (Some(81), None));
}

#[test]
fn pending_ages_are_listed_until_they_take_effect_or_are_cancelled() {
    let listed = |shard: &Shard| {
        let found = crate::pending_ages(&shard.tables, ShardId(0)).unwrap();
        found.ages.iter().map(|age| (age.thread, age.seconds)).collect::<Vec<_>>()
    };
    let mut shard = aged_group();
    shard.run(delayed(Some(95))).unwrap();
    shard.version = Feature::AgeDelay.version();
    shard.run(delayed(Some(90))).unwrap();
    assert_eq!((jobs(&shard, &THREAD_RETENTION), jobs(&shard, &PENDING_RETENTION)), (0, 1));
    shard.run(SetClusterMaxAge { max_age: MaxAge { seconds: Some(7) }, delay_s: Some(900) }.into()).unwrap();
    assert_eq!(listed(&shard), [(None, 7), (Some(GROUP), 90)]);
    assert_eq!(listed(&restore::restored(&shard.tables, shard.now)), []);

    shard.now += 601_000;
    run_due(&mut shard, &PENDING_RETENTION, |run| {
        EraseOldMessages { thread: GROUP, cluster_max_age_s: None, run: Some(run.due) }.into()
    });
    assert_eq!((listed(&shard), ages(&shard), kept(&shard)), (vec![(None, 7)], (Some(90), None), 0));
    shard.run(delayed(Some(9))).unwrap();
    shard.run(delayed(Some(90))).unwrap();
    assert_eq!((listed(&shard), jobs(&shard, &PENDING_RETENTION)), (vec![(None, 7)], 0));
}

#[test]
fn a_pending_age_survives_a_split_and_a_hold_but_not_a_restore() {
    let mut shard = aged_group();
    shard.run(delayed(Some(90))).unwrap();
    let [_, upper] = split::divide(&shard, Slot::of_thread(GROUP).get().into());
    let restored = restore::restored(&shard.tables, shard.now);
    shard.run(hold(true)).unwrap();
    for (mut shard, active, messages) in [(upper, Some(90), 0), (shard, Some(90), 1), (restored, None, 1)] {
        pass(&mut shard, 601_000);
        assert_eq!((ages(&shard), kept(&shard)), ((active, None), messages));
    }
}

#[test]
fn the_clusters_pending_age_takes_effect_unless_it_is_cancelled_or_restored() {
    let set = |seconds| -> Op { SetClusterMaxAge { max_age: MaxAge { seconds }, delay_s: Some(600) }.into() };
    let after = |shard: &mut Shard, ms: u64| {
        shard.now += ms;
        run_due(shard, &CLUSTER_RETENTION, |run| ContinueRetention { run: run.due, from: None }.into());
        let setting = ask(shard, ClusterRetentionQuery {}).unwrap();
        (setting.seconds, setting.pending.is_some(), jobs(shard, &CLUSTER_RETENTION))
    };
    let mut shard = aged_group();
    shard.run(set(Some(90))).unwrap();
    assert_eq!(after(&mut shard, 599_000), (None, true, 1));
    assert_eq!(after(&mut restore::restored(&shard.tables, shard.now), 2_000), (None, false, 0));
    assert_eq!(after(&mut shard, 2_000), (Some(90), false, 1));
    shard.run(set(Some(9))).unwrap();
    assert_eq!(after(&mut shard, 5_000), (Some(90), true, 2));
    shard.run(set(Some(90))).unwrap();
    assert_eq!(after(&mut shard, 601_000), (Some(90), false, 1));
}

#[test]
fn the_pages_of_a_preview_count_each_old_message_once() {
    let mut shard = aged_group();
    let sent: Vec<_> = (0..ROWS_MAX as u64 + 5).map(|number| shard.send(GROUP, "bob", number)).collect();
    shard.run(delete("bob", sent[7].id)).unwrap();
    let (in_group, others) = (sent.len() as u64, THREADS_MAX as u64 + 3);
    for number in 0..others {
        let thread = ThreadId(u128::from(number + 1_000).to_be_bytes());
        shard.run(create(thread, ThreadKind::Group, "ann", &["bob"])).unwrap();
        shard.send(thread, "ann", 1);
    }
    let sent_until = Millis(shard.now + 5_000);
    shard.now += 10_000;
    shard.send(GROUP, "ann", 2);
    let count = |shard: &Shard, thread, includes_held| {
        let page = |from| ask(shard, ErasableQuery { thread, sent_until, from, includes_held, tenant: None }).unwrap();
        let pages: Vec<_> =
            std::iter::successors(Some(page(None)), |last| last.next.map(|next| page(Some(next)))).collect();
        assert!(pages.iter().all(|page| page.messages <= ROWS_MAX as u64));
        pages.iter().map(|page| page.messages).sum::<u64>()
    };
    assert_eq!([count(&shard, None, false), count(&shard, Some(GROUP), false)], [in_group + others, in_group]);
    shard.run(hold(true)).unwrap();
    assert_eq!([count(&shard, None, false), count(&shard, Some(GROUP), true)], [others, in_group]);
}
