//! Budgets for the work that a message costs a simulated cluster of three nodes.
//!
//! Each budget is about 3% above the count of `messenger-chaos counts`. Lower it after an optimization.

use messenger_chaos::sim::cost::Load;
use messenger_chaos::sim::counts::run;
use std::path::Path;

const NAMES: [&str; 7] = [
    "allocations",
    "allocated_bytes",
    "rows_written_per_replica",
    "database_reads_per_replica",
    "log_entries_per_replica",
    "peer_calls",
    "peer_bytes",
];
const BUSY: Load = Load { clients: 64, messages: 20, in_flight: None, pause: 0, payload: 256, shards: 4 };

fn assert_within(load: Load, budgets: [f64; NAMES.len()]) {
    crate::use_idle_time();
    let counts = run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), load).expect("the simulation completes");
    // Only an unoptimized build counts allocations. Any other count that is missing was zero, so its counter is broken.
    let budgets =
        NAMES.into_iter().zip(budgets).filter(|(name, _)| cfg!(debug_assertions) || !name.starts_with("alloc"));
    let exceeded: Vec<_> =
        budgets.filter(|(name, budget)| counts.get(*name).is_none_or(|count| count > budget)).collect();
    assert!(exceeded.is_empty(), "these budgets are exceeded: {exceeded:?}\nthe counts per message are {counts:#?}");
}

#[test]
fn a_message_over_http_is_within_its_budgets() {
    assert_within(BUSY, [102.0, 67_500.0, 5.35, 1.06, 0.08, 0.35, 1_120.0]);
}

#[test]
fn a_message_over_a_socket_is_within_its_budgets() {
    assert_within(Load { in_flight: Some(1), ..BUSY }, [78.0, 54_000.0, 4.25, 1.06, 0.08, 0.34, 1_115.0]);
}

#[test]
fn a_message_under_light_load_is_within_its_budgets() {
    assert_within(Load { clients: 12, pause: 100, ..BUSY }, [415.0, 178_000.0, 7.8, 1.03, 1.5, 6.1, 1_550.0]);
}
