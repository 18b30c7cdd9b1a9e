//! Tests of a cluster whose zones are far apart, in simulated time.

use messenger_chaos::sim::regions::{Figures, Options, run};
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
