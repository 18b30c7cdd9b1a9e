//! Tests of the scrubber's schedule, findings and status cache.

use super::check::Checked;
use super::progress::{advance, begin, is_due, of_cluster, running, status};
use super::restorable::RestorableCache;
use messenger_base::operator_api::RestorableRow;
use messenger_proto::ids::{IncarnationId, Millis};
use messenger_proto::scrub::{SCRUB_STATE_BYTES_MAX, ScrubState};
use messenger_proto::wire::Wire;
use std::future::{pending, ready};
use std::time::Duration;
use tokio::time::Instant;

const DAILY: u32 = 86_400;

fn hour(number: u64) -> Millis {
    Millis(number * 3_600_000)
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
