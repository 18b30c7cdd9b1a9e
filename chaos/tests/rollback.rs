//! The quickest cases of `messenger-chaos rollback`; `make chaos` runs all of them, and random rounds.

use messenger_chaos::rollback::{self, plan::Case};
use std::path::Path;

#[track_caller]
fn holds(case: &str) {
    let _turn = crate::LIGHT.blocking_lock();
    let logs = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("rollback-{case}"));
    std::fs::create_dir_all(&logs).expect("the directory is writable");
    let complaints = rollback::play(&Case::named(case).expect("the case exists").plan(), &logs);
    assert!(complaints.is_empty(), "{}\nthe node logs are in {}", complaints.join("\n"), logs.display());
}

#[test]
fn devices_reload_after_a_server_starts_on_an_old_copy_but_not_after_a_restart() {
    holds("single-copy");
}

#[test]
fn devices_reload_after_disk_and_file_storage_go_back_together() {
    holds("single-snapshot");
}

#[test]
fn a_server_on_an_emptied_disk_creates_no_cluster_and_is_restored() {
    holds("single-empty");
}

#[test]
fn messages_that_an_old_copy_and_an_outdated_node_acknowledge_are_kept() {
    holds("old-majority");
}
