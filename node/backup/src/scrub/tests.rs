//! Tests of the scrubber's schedule, findings and status cache.

use super::budget;
use super::findings::{Checked, Target};
use super::inventory::{DAMAGED_MAX, remember};
use super::progress::{advance, begin, is_due, is_repair_due, of_cluster, running, unpruned};
use super::restorable::RestorableCache;
use crate::inventory::EXPECTED_MAX;
use messenger_base::config::ScrubConfig;
use messenger_base::operator_api::{RestorableRow, ScrubStatus};
use messenger_proto::asset::AssetId;
use messenger_proto::ids::{IncarnationId, Millis};
use messenger_proto::scrub::{
    ExpectedBackup, INVENTORY_BYTES_MAX, SCRUB_STATE_BYTES_MAX, ScrubBudget, ScrubState, StorageInventory,
};
use messenger_proto::wire::Wire;
use messenger_storage::media::Suspect;
use std::future::{pending, ready};
use std::time::Duration;
use tokio::time::Instant;

const DAILY: u32 = 86_400;

fn hour(number: u64) -> Millis {
    Millis(number * 3_600_000)
}

fn status(state: &ScrubState, every_s: u32, now: Millis) -> ScrubStatus {
    super::progress::status(state, &StorageInventory::default(), every_s, now)
}

/// A state whose first pass has found damage and continues.
fn damaged() -> ScrubState {
    let (mut state, next, problems) = (ScrubState::default(), Some(vec![7]), vec!["lost".to_owned()]);
    begin(&mut state, false, hour(0));
    let checked = Checked { next, damaged_files: 2, damaged_backups: 1, problems, ..Checked::default() };
    advance(&mut state, checked, None, hour(0));
    state
}

#[test]
fn the_first_pass_is_delayed_and_later_ones_follow_the_interval() {
    let first = |every_s, minutes| is_due(&ScrubState::default(), every_s, Duration::from_mins(minutes), hour(99));
    assert_eq!([first(DAILY, 9), first(DAILY, 10), first(60, 1), first(0, 99)], [false, true, true, false]);
    let mut state = damaged();
    assert!(!is_due(&state, DAILY, Duration::MAX, hour(99)), "a slow pass is not restarted");
    assert_eq!(running(&state, DAILY).unwrap().cursor[..], [7]);
    advance(&mut state, Checked::default(), None, hour(5));
    assert_eq!([23, 24].map(|now| is_due(&state, DAILY, Duration::ZERO, hour(now))), [false, true]);
    assert_eq!([53, 54].map(|now| status(&state, DAILY, hour(now)).overdue), [false, true]);
}

#[test]
fn only_requested_passes_run_without_a_schedule() {
    let mut state = damaged();
    assert!(running(&state, 0).is_none() && !status(&state, 0, hour(99)).overdue);
    begin(&mut state, true, hour(1));
    assert!(running(&state, 0).unwrap().cursor.is_empty());
}

#[test]
fn damage_is_reported_at_once_and_until_a_clean_pass_finishes() {
    let mut state = damaged();
    assert_eq!(status(&state, DAILY, hour(0)).damaged_files, 2);
    begin(&mut state, true, hour(1));
    assert_eq!(status(&state, DAILY, hour(1)).problems, ["lost"]);
    advance(&mut state, Checked { damaged_files: 1, ..Checked::default() }, None, hour(1));
    begin(&mut state, true, hour(2));
    assert_eq!(status(&state, DAILY, hour(2)).damaged_files, 1);
    advance(&mut state, Checked::default(), None, hour(2));
    assert!(status(&state, DAILY, hour(2)).troubles().is_empty());
}

#[test]
fn a_pass_without_the_backups_is_incomplete_but_keeps_the_schedule() {
    let mut state = damaged();
    begin(&mut state, false, hour(24));
    advance(&mut state, Checked::default(), Some("unreachable"), hour(25));
    let shown = status(&state, DAILY, hour(49));
    assert_eq!((shown.damaged_files, shown.damaged_backups, shown.last_complete_at), (0, 1, None));
    assert!(shown.overdue && shown.error.unwrap().contains("unreachable"));
    assert!(is_due(&state, DAILY, Duration::ZERO, hour(48)));
}

#[test]
fn a_restored_cluster_inherits_only_the_revision() {
    let (stored, incarnation) = (ScrubState { revision: 9, ..damaged() }, Some(IncarnationId([1; 16])));
    assert_eq!(of_cluster(stored.clone(), None), stored);
    assert_eq!(of_cluster(stored, incarnation), ScrubState { revision: 9, incarnation, ..ScrubState::default() });
}

#[test]
fn the_state_is_bounded_however_much_is_damaged() {
    let (mut state, long) = (ScrubState::default(), "€".repeat(1_000));
    for pass in 0..5 {
        begin(&mut state, true, hour(pass));
        let problems = (0..100).map(|number| format!("{pass} {number} {long}")).collect();
        advance(&mut state, Checked { next: Some(vec![1]), problems, ..Checked::default() }, Some(&long), hour(pass));
    }
    assert!(state.to_wire().len() < SCRUB_STATE_BYTES_MAX / 2);
}

#[tokio::test(start_paused = true)]
async fn lookups_are_cached_and_one_that_hangs_delays_requests_only_briefly() {
    let (cache, first) =
        (RestorableCache::default(), RestorableRow { error: Some("first".into()), ..RestorableRow::default() });
    assert_eq!(cache.get(ready(first.clone())).await, first);
    assert_eq!(cache.get(ready(RestorableRow::default())).await, first);
    tokio::time::advance(Duration::from_mins(1)).await;
    let started = Instant::now();
    for _ in 0..5 {
        assert_eq!(cache.get(pending()).await, first);
    }
    assert_eq!(started.elapsed().as_secs(), 1);
}

#[test]
fn daily_passes_spend_the_default_budget_evenly_and_never_exceed_it() {
    let (config, mut used, mut months) = (ScrubConfig::default(), ScrubBudget::default(), Vec::new());
    // January and February 1970.
    for days in [0..31, 31..59] {
        let mut total = 0;
        for now in days.map(|day| hour(day * 24 + 3)) {
            let allowance = budget::allowance(&used, &config, now);
            assert!((2 << 30..5 << 30).contains(&allowance.bytes), "{allowance:?}");
            assert!(allowance.covers(0, allowance.bytes) && !allowance.covers(1, allowance.bytes));
            budget::charge(&mut used, allowance.bytes, now);
            total += allowance.bytes;
        }
        months.push(total);
    }
    assert_eq!(months, [100 << 30; 2]);
    assert!(budget::allowance(&used, &config, hour(80 * 24)).covers(0, 1 << 40), "no object is too large");
    used.stored_bytes = Some(1_000 << 30);
    let shown = budget::status(&used, &config, hour(58 * 24));
    assert_eq!((shown.used_bytes, shown.full_read_seconds.map(|seconds| seconds / 86_400)), (100 << 30, Some(304)));
}

#[test]
fn damage_from_a_read_is_reported_until_it_is_read_again_and_starts_a_repair() {
    let (mut state, mut inventory, file) =
        (damaged(), StorageInventory::default(), Target::Stored(Suspect::File(AssetId(7))));
    begin(&mut state, false, hour(1));
    advance(&mut state, Checked::default(), None, hour(1));
    remember(&mut inventory, &Checked { objects: vec![(file.clone(), "lost".into())], ..Checked::default() });
    inventory.reported_at = Some(hour(2));
    assert_eq!(super::progress::status(&state, &inventory, DAILY, hour(2)).damaged_files, 1);
    let is_due = |state: &ScrubState, every_s, now| is_repair_due(state, &inventory, every_s, hour(now));
    assert_eq!([is_due(&state, DAILY, 2), is_due(&state, DAILY, 3), is_due(&state, 0, 3)], [false, true, false]);
    begin(&mut state, false, hour(3));
    advance(&mut state, Checked::default(), None, hour(3));
    assert!(!is_due(&state, DAILY, 4), "one report starts one pass");
    remember(&mut inventory, &Checked { read_again: vec![file.to_string()], ..Checked::default() });
    assert!(inventory.damaged.is_empty());
}

#[test]
fn the_inventory_is_bounded() {
    let large = 1 << 48;
    let backup = ExpectedBackup {
        id: [9; 16],
        is_missing: true,
        log_until: large,
        log_objects: large,
        log_bytes: large,
        lacks_log: true,
    };
    let mut inventory = StorageInventory { backups: vec![backup; EXPECTED_MAX], ..StorageInventory::default() };
    let objects =
        (0..2 * DAMAGED_MAX).map(|number| (Target::Backup(format!("{number:0150}")), "€".repeat(1_000))).collect();
    remember(&mut inventory, &Checked { objects, ..Checked::default() });
    assert!(inventory.damaged.len() == DAMAGED_MAX && inventory.to_wire().len() < INVENTORY_BYTES_MAX);
}

#[test]
fn backups_count_as_unpruned_three_days_after_they_expire() {
    let unpruned_on = |today: u64, last_backup: u64, every_seconds: u32| {
        let backup = |day: u64| ExpectedBackup {
            id: crate::fresh_id(hour(24 * day)).0.to_be_bytes(),
            ..ExpectedBackup::default()
        };
        let inventory =
            StorageInventory { backups: (1..=last_backup).map(backup).collect(), ..StorageInventory::default() };
        let config = serde_json::json!({ "place": "b", "every_seconds": every_seconds });
        unpruned(&inventory, &serde_json::from_value(config).unwrap(), hour(24 * today))
    };
    assert_eq!([unpruned_on(18, 18, DAILY), unpruned_on(19, 19, DAILY), unpruned_on(30, 30, DAILY)], [0, 1, 12]);
    assert_eq!(
        [unpruned_on(90, 14, DAILY), unpruned_on(30, 30, 0)],
        [0, 0],
        "none is displaced, or another job prunes"
    );
}
