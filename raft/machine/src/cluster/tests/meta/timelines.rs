//! Tests of timelines in the cluster record.

use super::*;
use messenger_proto::restore::ConfirmRestore;
use messenger_proto::timeline::{BeginTimeline, TIMELINES_MAX, TimelineCause, TimelineId};

fn rollback(id: u8, after: Millis) -> MetaCommand {
    let (id, cause) = (TimelineId([id; 16]), TimelineCause::Rollback);
    MetaCommand::BeginTimeline(BeginTimeline { id, parent: None, cause, branched_at: Millis(2), after })
}

fn started(version: Version) -> Meta {
    let mut meta = Meta(MemoryTables::default());
    meta.run(MetaCommand::Bootstrap(ClusterState { version, ..cluster(1) })).unwrap();
    meta
}

#[test]
fn nodes_that_report_the_same_rollback_begin_one_timeline() {
    let mut meta = started(Versions::SPOKEN.newest);
    let first = meta.state().unwrap().timeline();
    // The abandoned history has a later clock than the cluster.
    assert!(!meta.run(rollback(7, Millis(100))).unwrap().replayed);
    let state = meta.state().unwrap();
    let timeline = state.timeline();
    assert_eq!((timeline.parent, timeline.began_at, state.is_unconfirmed()), (Some(first.id), Millis(101), true));

    meta.run(MetaCommand::ConfirmRestore(ConfirmRestore {})).unwrap();
    assert!(meta.run(rollback(8, Millis(90))).unwrap().replayed);
    let state = meta.state().unwrap();
    assert_eq!((state.timeline(), state.is_unconfirmed()), (timeline, false));
}

#[test]
fn the_record_keeps_the_latest_timelines() {
    let mut meta = started(Versions::SPOKEN.newest);
    for id in 10..40 {
        let after = meta.state().unwrap().timeline().began_at;
        meta.run(rollback(id, after)).unwrap();
    }
    let state = meta.state().unwrap();
    assert_eq!((state.timelines().len(), state.timeline().id), (TIMELINES_MAX, TimelineId([39; 16])));
}

#[test]
fn no_timeline_begins_before_version_12() {
    let mut meta = started(Version(11));
    assert!(meta.run(rollback(7, Millis(100))).is_err());
    assert_eq!(meta.state().unwrap().history, None);
}
