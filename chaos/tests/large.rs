//! Tests of a simulated cluster that relays its metadata. `make test-large` includes the slow ones.

use messenger_chaos::sim::large::{Scenario, run};
use std::path::Path;

fn passes(scenario: Scenario) {
    crate::use_idle_time();
    run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), scenario).expect("the scenario passes");
}

#[test]
fn metadata_reaches_every_node_despite_failed_relays_and_a_leader_change() {
    passes(Scenario::Faults);
}

#[test]
#[cfg(feature = "idle-machine")]
fn an_upgraded_cluster_splits_grows_shrinks_and_replaces_nodes() {
    passes(Scenario::Operations);
}

#[test]
#[cfg(feature = "idle-machine")]
fn a_deletion_notifies_only_the_holders_and_applies_on_every_node() {
    passes(Scenario::Deletions);
}
