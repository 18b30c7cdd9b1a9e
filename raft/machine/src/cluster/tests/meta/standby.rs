//! Tests of a standby in the cluster record.

use super::*;
use messenger_proto::meta::{BeginSplit, SecretBytes, SigningSecret};
use messenger_proto::standby::{BeginPromotion, EndPromotion, StandbyProgress, StandbyState};
use messenger_proto::timeline::{ClusterHistory, TimelineCause, TimelineId};

const FOLLOWED: TimelineId = TimelineId([3; 16]);

fn standby() -> Meta {
    let standby = StandbyState {
        cluster: ClusterId([3; 16]),
        incarnation: None,
        timeline: FOLLOWED,
        base_began_at: Millis(10),
        base_ended_at: Millis(20),
        progress: StandbyProgress::default(),
        is_promoted: false,
    };
    let history = Some(Box::new(ClusterHistory { standby: Some(standby), ..ClusterHistory::default() }));
    let (mut meta, restore) = (Meta(MemoryTables::default()), Some(Restore { backup: Some(BackupId(1)) }));
    meta.run(MetaCommand::Bootstrap(ClusterState { restore, history, ..cluster(1) })).unwrap();
    meta
}

fn report(cut: u64, target: u64) -> MetaCommand {
    MetaCommand::ReportStandby(StandbyProgress {
        cut: Millis(cut),
        target: Millis(target),
        ..StandbyProgress::default()
    })
}

#[test]
fn a_standby_is_promoted_only_between_rounds_and_then_begins_none() {
    let mut meta = standby();
    let begin =
        MetaCommand::BeginPromotion(BeginPromotion { timeline: TimelineId([4; 16]), allows_inconsistency: false });
    let signing_secrets = vec![SigningSecret::new(5, Millis(1), SecretBytes(vec![7; 32].into()))];
    let end = MetaCommand::EndPromotion(EndPromotion {
        signing_secrets: signing_secrets.clone(),
        confirms: true,
        auto_split: true,
    });
    for (step, (command, is_accepted)) in [
        (report(15, 15), true),
        (begin.clone(), false),
        (report(15, 30), true),
        (begin.clone(), false),
        (report(15, 25), false),
        (report(30, 30), true),
        (end.clone(), false),
        (MetaCommand::EndRestore(EndRestore { backup: BackupId(1) }), false),
        (begin.clone(), true),
        (report(30, 40), false),
        (end.clone(), true),
        (begin, true),
        (end, true),
    ]
    .into_iter()
    .enumerate()
    {
        assert_eq!(meta.run(command).is_ok(), is_accepted, "step {step}");
    }
    let state = meta.state().unwrap();
    let [timeline] = state.timelines() else { panic!("{:?}", state.timelines()) };
    assert_eq!((timeline.cause, timeline.parent), (TimelineCause::Promotion, Some(FOLLOWED)));
    assert_eq!((timeline.branched_at, timeline.began_at), (Millis(30), Millis(31)));
    assert!(state.standby().is_none() && !state.is_unconfirmed());
    assert_eq!(state.signing_secrets, signing_secrets);
    assert!(state.auto_split);
}

#[test]
fn a_standby_splits_only_as_its_primary_does() {
    let (mut meta, begin) = (standby(), BeginSplit { parent: ShardId(0), at: 100, automatic: false });
    assert_eq!(meta.run(MetaCommand::BeginSplit(begin.clone())).unwrap_err().code, ErrorCode::Conflict);
    meta.run(MetaCommand::FollowSplit(begin)).unwrap();
    assert!(meta.state().unwrap().splitting.is_some());
}
