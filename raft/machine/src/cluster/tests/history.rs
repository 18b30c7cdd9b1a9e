//! Tests of a shard across runs and timelines.

use super::restore::restored_into;
use crate::cluster::history::{GAPS_MAX, messages_since};
use crate::engine::tests::*;
use crate::first_jobs;
use crate::threads::tests::group_admin::ask;
use messenger_proto::job::{JobKind, WaitingJobsQuery};
use messenger_proto::model::DeliveryState;
use messenger_proto::restore::ResumeDeletions;
use messenger_proto::retention::{SetThreadMaxAge, THREAD_RETENTION};
use messenger_proto::thread_policy::MaxAge;
use messenger_proto::timeline::{HistoryStamp, LostEventQuery};
use messenger_proto::version::Versions;

const HOUR_MS: u64 = 3_600_000;

fn empty() -> Shard {
    Shard { version: Versions::SPOKEN.newest, ..Shard::new() }
}

fn group() -> Shard {
    let mut shard = empty();
    shard.run(create(GROUP, ThreadKind::Group, "ann", &["bob"])).unwrap();
    shard
}

/// Applies the command that a leader proposes when the cluster's history has changed.
fn enter(shard: &mut Shard, stamp: HistoryStamp) {
    let commands = vec![messenger_proto::request::CommandHeader::INTERNAL.with(Op::from(ResumeDeletions {}))];
    let batch = CommandBatch {
        stamp: Millis(shard.now),
        version: shard.version,
        commands,
        traced: vec![],
        history: Some(stamp),
    };
    let mut overlay = Overlay::new(&shard.tables);
    apply(&mut overlay, LogIndex(shard.log.len() as u64), &batch).unwrap();
    let writes = overlay.into_writes();
    shard.tables.absorb(writes);
    shard.log.push(batch);
}

/// Starts a run at a time, and lets a moment pass.
fn start_at(shard: &mut Shard, now: u64) -> Millis {
    shard.now = now;
    enter(shard, HistoryStamp { run: Millis(now), ..HistoryStamp::default() });
    shard.now += 10;
    Millis(now)
}

fn lost_after(shard: &Shard, message: &Message, run: Millis) -> Option<Millis> {
    let query = LostEventQuery { slot: message.id.slot().get().into(), at: message.id.created_at(), run };
    ask(shard, query).unwrap().after
}

#[test]
fn an_old_copy_knows_which_events_it_lacks_however_far_it_has_continued() {
    let mut original = group();
    let first_run = start_at(&mut original, HOUR_MS);
    let shared = original.send(GROUP, "ann", 1);
    let mut copy = original.clone();
    let second_run = start_at(&mut original, 2 * HOUR_MS);
    let lost = original.send(GROUP, "ann", 2);
    start_at(&mut original, 3 * HOUR_MS);
    assert_eq!(lost_after(&original, &lost, second_run), None, "a restart loses nothing");

    for hour in 3..6 {
        assert_eq!(lost_after(&copy, &lost, second_run), Some(shared.id.created_at()));
        assert_eq!(lost_after(&copy, &shared, first_run), None);
        start_at(&mut copy, hour * HOUR_MS);
        copy.send(GROUP, "bob", hour);
    }
    let since = messages_since(&copy.tables, Millis(2 * HOUR_MS), None).unwrap();
    assert_eq!((since.messages.len(), since.next), (3, None));
}

#[test]
fn a_position_that_is_older_than_the_recorded_runs_counts_as_lost() {
    let mut shard = group();
    let run = start_at(&mut shard, HOUR_MS);
    let message = shard.send(GROUP, "ann", 1);
    for hour in 2..GAPS_MAX as u64 + 2 {
        start_at(&mut shard, hour * HOUR_MS);
    }
    assert_eq!(lost_after(&shard, &message, run), None);
    start_at(&mut shard, 1_000 * HOUR_MS);
    assert_eq!(lost_after(&shard, &message, run), Some(Millis(0)));
}

#[test]
fn a_position_beyond_the_head_acknowledges_nothing() {
    let mut shard = group();
    let message = shard.send(GROUP, "ann", 1);
    for (delivered, state) in [(message.seq.0 + 5, DeliveryState::Sent), (message.seq.0, DeliveryState::Delivered)] {
        shard.run(ack("bob", delivered, None)).unwrap();
        assert_eq!(shard.recipients(message.id, "ann").unwrap()[0].state, state);
    }
}

#[test]
fn numbers_grow_across_restores_of_any_backups_and_across_rollbacks() {
    let mut original = group();
    let last_night = original.tables.clone();
    original.now += 20 * HOUR_MS;
    let mut seen = original.send(GROUP, "ann", 1).seq;
    let mut now = original.now;
    for backup in [&last_night, &original.tables, &last_night] {
        now += HOUR_MS;
        let next = restored_into(empty(), backup, now).send(GROUP, "ann", 2).seq;
        assert!(next > seen, "{next:?} follows {seen:?}");
        seen = next;
    }
    original.now = now + HOUR_MS;
    let began_at = Millis(original.now);
    enter(&mut original, HistoryStamp { run: began_at, timeline: began_at, confirmed: Millis(0) });
    assert!(original.send(GROUP, "ann", 2).seq > seen);
    assert!(original.resume_one(GROUP, "bob", None, None).gap.is_none(), "skipped numbers are not a gap");
}

#[test]
fn jobs_wait_from_the_start_of_a_timeline_until_its_confirmation() {
    let (mut shard, max_age) = (group(), MaxAge { seconds: Some(60) });
    shard.send(GROUP, "ann", 1);
    let limit = SetThreadMaxAge { thread: GROUP, actor: user("ann"), max_age, as_server_admin: true, delay_s: None };
    shard.run(limit.into()).unwrap();
    let counts = |shard: &Shard, kind: JobKind| {
        let offered = first_jobs(&shard.tables, &kind, 9).unwrap().len();
        (offered, ask(shard, WaitingJobsQuery { kind, limit: 9 }).unwrap().jobs.len())
    };
    // The stamp of an outdated leader neither confirms a timeline nor revives an earlier one.
    for (timeline, confirmed, offered) in [(5, 0, 0), (0, 0, 0), (5, 5, 1), (5, 0, 1), (9, 0, 0), (5, 5, 0), (9, 9, 1)]
    {
        enter(&mut shard, HistoryStamp { run: Millis(1), timeline: Millis(timeline), confirmed: Millis(confirmed) });
        assert_eq!(counts(&shard, THREAD_RETENTION), (offered, 1), "{timeline}, {confirmed}");
    }
}

#[test]
fn a_new_timeline_deletes_the_copied_rows_of_dormant_threads_in_steps() {
    use crate::engine::rows::dormant_summary::DormantSummaryKey;
    use crate::threads::dormant_index::SWEPT_SUMMARIES;
    use crate::threads::tests::changed_threads::{copy, membership};
    use messenger_proto::dormancy::{DormantCopy, StoreDormant};

    let mut shard = group();
    let stamp = |run, timeline| HistoryStamp { run: Millis(run), timeline: Millis(timeline), confirmed: Millis(0) };
    enter(&mut shard, stamp(1, 0));
    for number in 0..=SWEPT_SUMMARIES {
        shard.run(membership(number, 1, true).into()).unwrap();
    }
    let with_text = |number| DormantCopy { summary: Some("text".into()), ..copy(number, 1, "phone", None) };
    shard.run(StoreDormant { history: 1, copies: (0..=SWEPT_SUMMARIES).map(with_text).collect() }.into()).unwrap();
    let left = [stamp(2, 0), stamp(3, 3), stamp(3, 3)].map(|stamp| {
        enter(&mut shard, stamp);
        let row = crate::engine::rows::expect(&shard.tables, &crate::engine::rows::shard::ShardKey).unwrap();
        (properties::family::<DormantSummaryKey>(&shard.tables).len(), row.summaries_from.is_some())
    });
    assert_eq!(left, [(SWEPT_SUMMARIES + 1, false), (1, true), (0, false)]);
}
