//! Tests of the progress record, restore plans, segments and pruning.

use super::super::chunks::ChunkName;
use super::super::manifest::tests::manifest;
use super::super::manifest::{Manifest, ShardEntry};
use super::progress::{Progress, Span, SplitPoint};
use super::segments::{LogReader, LogRun, LogSegment, new_place, seal, unseal};
use super::*;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_proto::asset::{AssetId, ExtendAsset, ProcessedAsset, WholeAsset};
use messenger_proto::command::{CommandBatch, Op};
use messenger_proto::ids::UserId;
use messenger_proto::version::Version;
use messenger_proto::wire::Wire;
use proptest::prelude::*;

/// A backup that took 10 ms.
fn backup(time: u64, applied: &[u64]) -> Manifest {
    let list = ChunkName::of(b"");
    let entry = |(shard, &applied)| ShardEntry {
        shard,
        applied,
        rows: 0,
        digest: None,
        bytes: 0,
        list,
        files: None,
        missing_segments: 0,
        missing_messages: 0,
        generation: crate::Generation::Plain,
    };
    let (made_at, finished_at) = (Rfc3339(Millis(time)), Some(Rfc3339(Millis(time + 10))));
    Manifest { made_at, finished_at, ..manifest(1, (0..).zip(applied).map(entry).collect()) }
}

fn shipped(spans: &[(u32, u64, u64, u64)]) -> Progress {
    let mut progress = Progress::default();
    for &(shard, after, last, through) in spans {
        progress.add(shard, Span { after, last, through });
    }
    progress
}

fn entry(stamp: u64) -> Bytes {
    CommandBatch { stamp: Millis(stamp), version: Version::FLOOR, commands: vec![], traced: vec![], history: None }
        .to_wire()
        .into()
}

fn windows(history: &History) -> Vec<(u64, u64)> {
    history.windows().iter().map(|window| (window.from.0, window.to.0)).collect()
}

fn ends(plan: &Plan) -> Vec<u64> {
    plan.shards.iter().map(|shard| shard.last).collect()
}

proptest! {
    #[test]
    fn exactly_the_unshipped_entries_are_missing(ranges in prop::collection::vec((0u64..40, 0u64..6), 0..12)) {
        let mut progress = shipped(&ranges.iter().map(|(after, count)| (0, *after, after + count, 0)).collect::<Vec<_>>());
        let mut missing = Vec::new();
        while let Some((after, last)) = progress.first_missing(0, 5, 35) {
            missing.extend(after + 1..=last);
            progress.add(0, Span { after, last, through: 0 });
        }
        let is_missing = |index: &u64| ranges.iter().all(|(after, count)| index <= after || *index > after + count);
        prop_assert_eq!(missing, (6..=35).filter(is_missing).collect::<Vec<u64>>());
    }

    #[test]
    fn a_segment_round_trips_unless_it_is_altered(
        batches in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..4), 0..6),
        at: prop::sample::Index,
    ) {
        let run = LogRun { shard: 0, after: 7, batches: batches.into_iter().map(Bytes::from).collect() };
        let segment = LogSegment { runs: vec![run], ..LogSegment::default() };
        let sealed = seal(segment.to_wire());
        prop_assert_eq!(LogSegment::decode_from(unseal(&sealed).unwrap()).unwrap(), segment);
        let mut altered = sealed.to_vec();
        altered[at.index(sealed.len())] ^= 1;
        prop_assert!(unseal(&altered.into()).is_none());
    }
}

#[test]
fn a_gap_ends_the_window_and_the_next_backup_starts_another() {
    let progress = shipped(&[(0, 0, 20, 300), (0, 30, 50, 900), (1, 0, 9, 800)]);
    let mut history = History {
        backups: vec![backup(100, &[5, 5]), backup(200, &[8, 5])],
        timelines: [(0, progress)].into(),
        damaged: vec![],
    };
    assert_eq!(windows(&history), [(110, 300)]);
    assert!(history.latest().has_gap());
    assert_eq!(ends(&history.latest()), [20, 9]);
    history.backups.push(backup(500, &[35, 7]));
    assert_eq!(windows(&history), [(110, 300), (510, 800)]);
    assert!(!history.latest().has_gap());
    let base = |time| history.at(Millis(time)).map(|plan| plan.base.made_at.0.0);
    assert_eq!([109, 205, 300, 301, 510, 801].map(base), [None, Some(100), Some(200), None, Some(500), None]);
}

#[test]
fn a_split_is_applied_from_its_time_and_only_after_all_earlier_ones() {
    let mut progress = shipped(&[(0, 0, 30, 900), (1, 0, 30, 900), (2, 10, 15, 700), (3, 20, 25, 900)]);
    progress.add_split(2, SplitPoint { index: 10, time: 300, parent: 0, at: 100 });
    progress.add_split(2, SplitPoint { index: 12, time: 320, parent: 0, at: 100 });
    progress.add_split(3, SplitPoint { index: 20, time: 400, parent: 1, at: 9_000 });
    let mut history =
        History { backups: vec![backup(100, &[5, 5])], timelines: [(0, progress)].into(), damaged: vec![] };
    assert_eq!(windows(&history), [(110, 700)]);
    assert_eq!(ends(&history.at(Millis(299)).unwrap()), [9, 19]);
    assert_eq!(ends(&history.at(Millis(300)).unwrap()), [30, 19, 15]);
    assert_eq!(ends(&history.latest()), [30, 30, 15, 25]);
    history.timelines.get_mut(&0).unwrap().shards.insert(0, vec![Span { after: 0, last: 8, through: 250 }]);
    assert_eq!((ends(&history.latest()), history.latest().time()), (vec![8, 19], Millis(250)));
}

#[tokio::test]
async fn overlapping_segments_are_read_once_and_only_obsolete_ones_are_pruned() {
    let directory = tempfile::tempdir().unwrap();
    let store = BackupStore::open(directory.path().to_str().unwrap()).unwrap();
    let base = backup(500_000, &[3]);
    let (origin, mut places) = (base.origin(), Vec::new());
    for (time, after, last) in [(100_000, 0_u8, 2), (499_000, 2, 6), (510_000, 8, 9), (520_000, 4, 8)] {
        let batches = (after + 1..=last).map(|index| entry(index.into())).collect();
        let segment =
            LogSegment { runs: vec![LogRun { shard: 0, after: after.into(), batches }], ..LogSegment::default() };
        let place = new_place(origin, Millis(time));
        store.put(&place, seal(segment.to_wire())).await.unwrap();
        places.push(place);
    }
    records::RecordName { node: 1, timeline: 0, hour: 0, time: 0 }
        .write(&store, origin, &shipped(&[(0, 0, 9, 520_000)]))
        .await
        .unwrap();
    let (expired, _) = obsolete(&store, &BTreeMap::from([(origin, base.made_at.0)]), None).await.unwrap();
    assert_eq!(expired.into_iter().map(|object| object.location).collect::<Vec<_>>(), places[..1]);
    let history = History::of_backups(&store, &[base]).await.unwrap().remove(0);
    let faults = async || audit(&store, &history, &Uploads::new(), false).await.unwrap().faults;

    let (mut reader, mut read) = (LogReader::open(&store, &history.latest()).await.unwrap(), Vec::new());
    while let Some(batches) = reader.read(0, 3 + read.len() as u64).await.unwrap() {
        read.extend(batches);
    }
    assert_eq!(read, [4, 5, 6, 7, 8, 9].map(entry));
    assert!(faults().await.is_empty());
    store.put_shared(&places[3], Bytes::from_static(b"something else"), Bytes::new()).await.unwrap();
    assert_eq!(
        faults().await,
        ["shard 0: log entries 7 to 8 are damaged or missing", &format!("{} in {store} is damaged", places[3])]
    );
}

#[tokio::test]
async fn nodes_of_both_releases_read_each_others_progress() {
    let directory = tempfile::tempdir().unwrap();
    let store = BackupStore::open(directory.path().to_str().unwrap()).unwrap();
    let (origin, nodes, now) = (backup(0, &[]).origin(), [1, 2].into(), 5 * 3_600_000 + 600_000);
    let hourly = |node| records::RecordName { node, timeline: 0, hour: 5, time: 0 };
    let mut read = records::Records::default();
    for last in [3, 4] {
        // Release 0.5.0 overwrites its hourly object.
        store.delete(&hourly(1).place(origin)).await.unwrap();
        hourly(1).write(&store, origin, &shipped(&[(0, 0, last, now)])).await.unwrap();
        read = read.read_again(&store, origin, Some(&nodes), None, now).await.unwrap();
        assert_eq!(read.timelines()[&0].spans(0)[0].last, last);
        read.append(&store, origin, (0, 2), now, &shipped(&[(1, 0, last, now)])).await.unwrap();
    }
    assert!(store.exists(&hourly(2).place(origin)).await.unwrap(), "release 0.5.0 reads only this object");
    let all = records::Records::read(&store, origin, None).await.unwrap().timelines();
    assert_eq!(all[&0], shipped(&[(0, 0, 4, now), (1, 0, 4, now)]));
}

#[test]
fn a_picture_needs_its_original_until_the_log_has_the_processed_one() {
    let timelines = [(0, shipped(&[(0, 0, 9, 900)]))].into();
    let history = History { backups: vec![backup(100, &[0])], timelines, damaged: vec![] };
    let whole = |process| WholeAsset { sha256: Bytes::new(), about: Box::default(), process };
    let (asset, user, hashing) = (AssetId(7), UserId::new("ann").unwrap(), Bytes::new());
    let upload =
        ExtendAsset { asset, user, from: 0, to: 5, keep: 0, parts: vec![1], hashing, whole: Some(whole(true)) };
    let processed = ProcessedAsset {
        asset,
        parts: vec![2],
        size: 4,
        whole: Box::new(whole(false)),
        has_failed: false,
        thumbnail: None,
        is_withheld: false,
        is_quiet: false,
    };
    let needed_parts = |ops: Vec<Op>| {
        let references = [(scan::Position { timeline: 0, index: 1, shard: 0 }, (ops, Some(true)))].into();
        let needs = audit::needs(references, &history, &history.plans(), Uploads::new());
        needs.into_values().flat_map(|needs| needs.files).flat_map(|file| file.parts).collect::<Vec<_>>()
    };
    assert_eq!(needed_parts(vec![upload.clone().into()]), [1]);
    assert_eq!(needed_parts(vec![upload.into(), processed.into()]), [2]);
}
