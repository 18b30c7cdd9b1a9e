//! Short sequences for single faults, and promises that the oracle does not state.

use super::bucket::{Bucket, Harm::*};
use super::cluster::Cluster;
use super::steps::Step::{self, *};
use super::steps::Store::{Backups, Media};
use super::world::World;
use super::{run, simulate};
use crate::log::{History, SavedPlan, marked_damaged, replay};
use crate::{PrunePolicy, Scope, Target, Verification, fresh_id, prune};
use messenger_proto::ids::{NodeId, RunId};
use messenger_proto::meta::Run;
use messenger_raft::types::RunProgress;
use messenger_storage::timeline_records::RunRecord;
use std::time::Duration;

const BACKUP: Step = Backup { files: true };

macro_rules! sequences {
    ($($name:ident: $steps:expr;)*) => {$(
        #[test]
        fn $name() {
            let violation = run(&$steps);
            assert!(violation.is_none(), "{violation:?}");
        }
    )*};
}

sequences! {
    incomplete_backups_do_not_displace_the_last_complete_one:
        [Cold(true), Wait, BACKUP, React(5), Wait, Wait, Damage(Media, "history/", 0, Lose), Damage(Media, "history/", 0, Lose), Scheduled(1)];
    a_backup_uses_the_copy_in_the_log: [Continuous, Cold(true), Wait, Damage(Media, "history/", 0, Lose), BACKUP, Wait, Scheduled(1)];
    cleanup_keeps_a_segment_whose_replacement_is_missing: [Cold(true), Wait, Send, Wait, RevertBucket(Media, 1), Wait];
    cleanup_after_a_rollback_keeps_the_newer_segment: [Cold(true), Wait, React(5), Wait, Wait, RevertDisks(2), Wait];
    a_restore_to_before_a_hold_erases_nothing: [SendFile(0), MaxAge(0), BACKUP, Hold(0, true), Restore(0), Wait, Confirm, Wait];
    a_schedule_prunes_only_its_own_cluster: [BACKUP, BACKUP, Neighbor];
    damaged_progress_hides_no_message: [Continuous, BACKUP, Send, Ship, Damage(Backups, "/progress/", 0, Flip(9)), Verify(0)];
    damage_to_a_shipped_file_is_found: [Continuous, BACKUP, SendFile(0), Ship, Damage(Backups, "/files/", 0, Flip(9)), Verify(0)];
    the_latest_state_is_a_recovered_backup: [BACKUP, Send, Recover { media: true }, Verify(0)];
    a_recovery_announces_lost_history: [Cold(true), Wait, Recover { media: false }];
    a_damaged_chunk_is_not_reused: [BACKUP, Damage(Backups, "chunks/", 1, Flip(224)), Backup { files: false }];
    an_empty_segment_is_not_reused: [Cold(true), Wait, BACKUP, Damage(Backups, "history/", 0, Empty), BACKUP];
    an_archived_file_is_not_reused: [SendFile(0), BACKUP, Damage(Backups, "files/", 0, Archive), BACKUP];
    a_log_never_mixes_two_histories: [Continuous, Send, BACKUP, RevertDisks(1), Send, Send, Ship, Verify(0), BACKUP, Send, Ship, Verify(0)];
    a_location_without_the_files_is_not_intact: [SendFile(0), Backup { files: false }, Verify(0)];
    a_backup_without_files_keeps_the_last_copy_of_one: [SendFile(0), BACKUP, Damage(Media, "assets/", 0, Lose), Backup { files: false }, Prune(1)];
}

pub(super) async fn after(steps: &[Step]) -> World {
    let mut world = World::new().await;
    for step in steps {
        world.step(*step).await.unwrap();
    }
    world
}

/// Returns whether the restore warned.
pub(super) async fn assert_restores_everything(world: &World, target: Target) -> bool {
    let restored = world.live.restore(&world.store, target, &Bucket::new(&world.process)).await.unwrap();
    assert_eq!(restored.cluster.contents().readable, world.messages.iter().fold(0, |all, it| all | it.items));
    restored.has_warned
}

#[test]
fn a_file_that_was_sent_and_deleted_during_an_outage_is_restored() {
    simulate(async {
        let world = after(&[Continuous, BACKUP, Outage(Backups), SendFile(0), Delete(0), Wait, EndOutage, Wait]).await;
        assert_restores_everything(&world, Target::Time(world.past[4].time)).await;
        assert_eq!(world.live.bucket.items(|_, _| true), 0);
    });
}

#[test]
fn a_restore_falls_back_to_an_older_backup_and_the_log() {
    for folder in ["chunks/", "backups/"] {
        simulate(async {
            let world =
                after(&[Continuous, BACKUP, SendFile(0), Split(0), BACKUP, Ship, Damage(Backups, folder, 0, Empty)])
                    .await;
            if folder == "chunks/" {
                assert!(
                    assert_restores_everything(&world, Target::Backup(world.store.backups().await.unwrap()[1])).await
                );
            }
            assert_restores_everything(&world, Target::Latest).await;
        });
    }
}

#[test]
fn a_saved_plan_is_unaffected_by_later_shipments() {
    simulate(async {
        let mut world = after(&[Continuous, BACKUP, Send, Split(0), Ship]).await;
        let plan = History::read_all(&world.store).await.unwrap()[0].latest();
        let saved = serde_json::to_string(&plan.save()).unwrap();
        let (_, first) = replay(&world.store, &plan, || {}).await.unwrap();
        for step in [Send, Ship] {
            world.step(step).await.unwrap();
        }
        let plan = serde_json::from_str::<SavedPlan>(&saved).unwrap().load(&world.store).await.unwrap();
        assert_eq!(replay(&world.store, &plan, || {}).await.unwrap().1, first);
    });
}

#[test]
fn the_scrubber_rebuilds_a_segment_from_any_kind_of_copy() {
    let lose = Damage(Media, "history/", 0, Lose);
    let sources: [(&str, &[Step]); 5] = [
        ("a backup's copy", &[Cold(true), Wait, BACKUP, lose]),
        ("the log's copy", &[Continuous, Cold(true), Wait, lose]),
        ("a backup's rows", &[BACKUP, Cold(true), Wait, lose]),
        ("a shorter block and rows", &[Cold(true), Wait, Send, BACKUP, Wait, lose]),
        ("a longer block", &[Cold(true), Wait, Send, Wait, RevertDisks(1)]),
    ];
    for (source, steps) in sources {
        simulate(async {
            let world = after(steps).await;
            assert!(world.live.contents().lost_messages > 0, "{source}");
            let repaired: u64 = world.live.scrub(&world.store).await.unwrap().iter().map(|it| it.repaired).sum();
            assert_eq!((repaired, world.live.contents().lost_messages), (1, 0), "{source}");
        });
    }
}

#[test]
fn verification_names_the_newest_backup_if_its_manifest_is_damaged() {
    simulate(async {
        let world = after(&[BACKUP, Wait, BACKUP, Damage(Backups, "backups/", 0, Empty)]).await;
        let found = Verification { scope: Scope::All, media: None, repairs: false }.run(&world.store).await.unwrap();
        let newest = world.store.backups().await.unwrap().into_iter().max().unwrap();
        assert_eq!((found.backups.len(), found.unreadable_newest), (1, Some(newest)));
    });
}

#[test]
fn the_scrubber_repairs_a_backup_or_asks_for_a_new_one() {
    for (folder, is_repairable) in [
        ("history/", true),
        ("files/0", true),
        ("/files/", true),
        ("/progress/", true),
        ("/segments/", false),
        ("chunks/", false),
    ] {
        simulate(async {
            let world = after(&[
                Continuous,
                Cold(true),
                SendFile(0),
                Wait,
                BACKUP,
                SendFile(1),
                Ship,
                Ship,
                Damage(Backups, folder, 0, Flip(99)),
            ])
            .await;
            assert!(!Cluster::is_intact(&world.store).await.unwrap(), "{folder}");
            world.live.scrub(&world.store).await.unwrap();
            let marked = marked_damaged(&world.store, world.live.origin()).await.unwrap();
            assert_eq!(
                [Cluster::is_intact(&world.store).await.unwrap(), marked.is_none()],
                [is_repairable; 2],
                "{folder}"
            );
        });
    }
}

#[test]
fn a_dry_run_writes_nothing_and_reports_what_pruning_deletes() {
    simulate(async {
        let world = after(&[Continuous, SendFile(0), BACKUP, Delete(0), Wait, Wait, BACKUP]).await;
        let mut results = Vec::new();
        for is_dry_run in [true, false] {
            world.backups.state().is_read_only = is_dry_run;
            results.push(
                prune(&world.store, PrunePolicy { is_dry_run, ..PrunePolicy::default() }, fresh_id(world.live.now()))
                    .await
                    .unwrap(),
            );
        }
        assert_eq!((&results[0], results[0].backups.len(), results[0].file_parts), (&results[1], 1, 1));
    });
}

#[test]
fn an_idle_node_makes_few_requests_and_no_key_collects_many_versions() {
    simulate(async {
        let world = after(&[Continuous, BACKUP, Ship]).await;
        let round = async || {
            world.process.advance(10_000);
            world.live.ship_with(&world.store, Duration::from_secs(20)).await.unwrap();
        };
        world.backups.state().requests = 0;
        for _ in 0..4 * 360 {
            round().await;
        }
        let requests = world.backups.state().requests;
        assert!(requests < 4 * 200 && world.backups.state().versions_max < 80, "{requests} requests in four hours");
        let progress = world.backups.state().objects.keys().filter(|name| name.contains("/progress/")).count();
        assert_eq!(progress, 2 + 8, "two hourly objects, and the last versions");
        world.live.send(super::cluster::THREADS[0], 100, Vec::new()).await;
        round().await;
        assert_eq!(world.backups.items(|_, _| true) >> 100, 1, "a change is shipped in the next round");

        let (records, record, mut last) = (world.live.media.timeline_records(), world.live.shards.record(), None);
        let mut written = None;
        for synced in 1..=13_000 {
            let progress = RunProgress { run: Run { number: 1, id: RunId([1; 16]) }, synced };
            let run = RunRecord::new(progress, world.process.advance(10_000), true);
            written = Some(records.record_run((&record, NodeId(1)), &run, written).await.unwrap());
            last = Some(run);
        }
        assert_eq!(records.last_run(&record, NodeId(1)).await.unwrap(), last);
        assert_eq!(world.live.bucket.state().objects.keys().filter(|name| name.contains("/runs/")).count(), 2);
        assert!(world.live.bucket.state().versions_max < 5_000);
    });
}
