//! Test of the measurement of service levels, in simulated time.

use messenger_chaos::sim::day::{Options, run};
use std::path::Path;

#[test]
fn failures_and_an_upgrade_delay_some_messages_and_lose_none() {
    crate::use_idle_time();
    let options = Options { nodes: 3, failures: 2, seconds: 10, seed: 1 };
    let figures = run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), options).expect("the simulation completes");
    assert!(figures.accepted.is_complete() && figures.delivered.is_complete(), "{figures:?}");
    assert!(figures.delivered_in_time.met > 0 && !figures.delivered_in_time.is_complete(), "{figures:?}");
    assert!(figures.history_responses.met > 0, "{figures:?}");
}
