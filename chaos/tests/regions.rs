//! Tests of a cluster whose zones are far apart, in simulated time.

use messenger_chaos::sim::regions::{Figures, Options, round_trips, run};
use std::path::Path;

fn simulate(options: &Options) -> Figures {
    crate::use_idle_time();
    run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), options).expect("the simulation completes")
}

fn short() -> Options {
    let leader_zones = Vec::new();
    Options { near_ms: 80, far_ms: 150, round_trip_ms: 150, leader_zones, seconds: 8, pairs: 9, shards: 3, seed: 1 }
}

#[test]
fn three_regions_hold_no_election_deliver_in_time_and_survive_the_loss_of_each() {
    let figures = simulate(&short());
    assert!(figures.meet_the_targets(), "{figures}");
    assert_eq!((figures.messages, figures.resumed_ms.len()), (72, 3));
    assert!(figures.delivery_ms[0] >= 80, "the network has no delay: {figures}");
    assert!(figures.votes_in_outages > 0, "elections are not counted: {figures}");
}

/// With the default timers, creating threads fails at this distance. The simulation also fails unless leaders
/// return to their zone.
#[test]
fn the_longest_supported_round_trip_keeps_its_leaders_in_their_zone() {
    let options = Options { near_ms: 290, far_ms: 290, round_trip_ms: 300, leader_zones: vec![2], ..short() };
    let figures = simulate(&options);
    assert_eq!(figures.votes_under_load, 0, "{figures}");
    // Only the loss of the leaders' zone interrupts writes.
    let [first, second, third] = figures.resumed_ms[..] else { panic!("{figures}") };
    assert!(first < 2_500 && third < 2_500 && (2_500..8_000).contains(&second), "{figures}");
}

/// The budgets are in `chaos/src/sim/regions/requests.rs`.
fn assert_round_trips(round_trip_ms: u64, zone_nodes: u16) {
    crate::use_idle_time();
    let options = round_trips::Options { round_trip_ms, zone_nodes, shards: 4, pause_seconds: 1, seed: 1 };
    let counts = round_trips::run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), options);
    let counts = counts.expect("every request succeeds");
    let report = counts.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
    println!("{report}");
    assert!(counts.iter().all(round_trips::Count::is_within_budget), "a budget is exceeded:\n{report}");
    assert!(counts.iter().all(|count| count.round_trips >= 1.0), "the network has no delay:\n{report}");
}

#[test]
fn requests_meet_their_budgets_of_round_trips_at_the_longest_distance() {
    assert_round_trips(300, 1);
}

#[test]
fn requests_meet_their_budgets_of_round_trips_through_a_node_that_lacks_replicas() {
    assert_round_trips(200, 2);
}
