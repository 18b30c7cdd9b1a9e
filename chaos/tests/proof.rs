//! Tests of the oracle on nodes with injected bugs: the quickest ones; `messenger-chaos prove` runs all.

use messenger_chaos::proof;
use messenger_proto::bug_injection::Bug;
use std::path::{Path, PathBuf};

fn logs(name: &str) -> PathBuf {
    let logs = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::create_dir_all(&logs).expect("the directory is writable");
    logs
}

#[track_caller]
fn is_noticed(bug: Bug) {
    let logs = logs(&format!("proof-{bug}"));
    match proof::scene(bug).expect("every mistake has a scene").catches(&logs) {
        Ok((found, after)) => println!("{bug} was noticed after {after:?}: {found}"),
        Err(why) => panic!("{bug}: {why}"),
    }
}

#[test]
fn a_read_mark_that_goes_back_is_noticed() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::WatermarkGoesBack);
}

#[test]
fn a_key_that_is_handed_out_twice_is_noticed() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::PrekeyTwice);
}

#[test]
fn a_deleted_device_that_writes_is_noticed() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::DeletedDeviceWrites);
}

#[test]
fn a_leader_that_was_replaced_and_answers_is_noticed() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::StaleRead);
}

#[test]
fn ids_that_go_back_with_a_clock_are_noticed() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::IdsGoBack);
}

#[test]
fn a_split_that_loses_idempotency_records_is_detected_and_a_correct_one_passes() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::SplitLosesDedupe);
    let scene = proof::scene(Bug::SplitLosesDedupe).expect("every bug has a scenario");
    scene.passes(&logs("sound-split")).expect("correct nodes satisfy every invariant");
}

#[test]
fn rows_dropped_before_their_upload_are_detected_and_a_retried_upload_passes() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::DropBeforeUpload);
    let scene = proof::scene(Bug::DropBeforeUpload).expect("every bug has a scenario");
    scene.passes(&logs("sound-upload")).expect("correct nodes satisfy every invariant");
}

/// A sound one once did what is a mistake on purpose above.
#[test]
fn a_leader_that_was_replaced_answers_nothing_that_is_out_of_date() {
    let _turn = crate::LIGHT.blocking_lock();
    let scene = proof::scene(Bug::StaleRead).expect("every mistake has a scene");
    scene.passes(&logs("sound-stale-read")).expect("sound nodes keep every promise");
}

#[test]
fn a_lost_mark_is_detected() {
    let _turn = crate::LIGHT.blocking_lock();
    is_noticed(Bug::MarkLost);
}
