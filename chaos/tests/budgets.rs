//! Budgets for the work that a message or a wake costs a simulated cluster of three nodes.
//!
//! Each budget is about 3% above the count of `messenger-chaos counts`. Lower it after an optimization.

use messenger_chaos::sim::cost::Load;
use messenger_chaos::sim::counts::{Counts, Options, run};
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

const WAKING_NAMES: [&str; 4] = ["allocations", "peer_calls", "peer_bytes", "database_reads_by_queries"];
/// The budgets of `messenger-chaos counts --waking`, by operation and number of unchanged threads. They have a wider margin, because
/// few operations share the nodes' periodic work.
const WAKING: [(&str, [f64; WAKING_NAMES.len()]); 6] = [
    ("reconnect_10", [1_000.0, 12.5, 1_400.0, 21.0]),
    ("reconnect_100", [1_300.0, 13.5, 8_800.0, 21.0]),
    ("list_10", [850.0, 12.5, 3_200.0, 11.0]),
    ("list_100", [1_300.0, 14.5, 17_500.0, 11.0]),
    ("unread_10", [700.0, 9.5, 620.0, 7.0]),
    ("unread_100", [700.0, 9.5, 4_300.0, 7.0]),
];

fn count(options: Options) -> Counts {
    crate::use_idle_time();
    run(Path::new(env!("CARGO_BIN_EXE_messenger-chaos")), options).expect("the simulation completes")
}

fn assert_within(load: Load, budgets: [f64; NAMES.len()]) {
    let counts = count(Options { waking: false, dormant: None, load });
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
    assert_within(Load { clients: 12, pause: 100, ..BUSY }, [350.0, 154_000.0, 7.2, 1.03, 1.06, 4.8, 1_485.0]);
}

#[test]
fn waking_with_unchanged_threads_is_within_its_budgets() {
    let counts = count(Options { waking: true, dormant: None, load: BUSY });
    let mut exceeded = Vec::new();
    for (operation, budgets) in WAKING {
        // Other counts can be zero, and are then missing.
        assert!(counts.contains_key(&format!("{operation}.peer_calls")), "{operation} is not in {counts:#?}");
        let names = WAKING_NAMES.map(|name| format!("{operation}.{name}"));
        let budgets = names.into_iter().zip(budgets);
        exceeded.extend(budgets.filter(|(name, budget)| counts.get(name).is_some_and(|count| count > budget)));
    }
    assert!(exceeded.is_empty(), "these budgets are exceeded: {exceeded:?}\nthe counts per operation are {counts:#?}");
}

/// The calls per operation of `messenger-chaos counts --waking --dormant`. They depend on neither the threads nor the cluster's size.
const DORMANT: [(&str, f64); 3] = [("reconnect", 3.0), ("list", 2.0), ("unread", 1.0)];
/// The user's shard sends each of the two changes of presence to its other replicas.
const PRESENCE_CALLS: f64 = 4.0;

fn assert_dormant_wakes_within_budgets(nodes: u16) {
    let counts =
        count(Options { waking: true, dormant: Some(nodes), load: Load { shards: 2 * u32::from(nodes), ..BUSY } });
    assert!(counts.contains_key("list_100.peer_calls.shard_query"), "queries are not counted: {counts:#?}");
    for (operation, budget) in DORMANT {
        for threads in [10, 100] {
            let of_kind = |kind| counts.get(&format!("{operation}_{threads}.peer_calls.{kind}")).copied();
            let calls: f64 = ["shard_query", "shard_command", "stream_interest"].into_iter().filter_map(of_kind).sum();
            assert!(calls <= budget, "{operation} with {threads} threads takes {calls} calls: {counts:#?}");
            let notices = of_kind("node_notices").unwrap_or_default();
            assert!(
                notices <= PRESENCE_CALLS,
                "{operation} with {threads} threads sends {notices} notices: {counts:#?}"
            );
        }
    }
}

#[test]
fn waking_with_dormant_threads_is_within_its_budgets_on_12_nodes() {
    assert_dormant_wakes_within_budgets(12);
}

#[test]
#[cfg(feature = "idle-machine")]
fn waking_with_dormant_threads_is_within_the_same_budgets_on_48_nodes() {
    assert_dormant_wakes_within_budgets(48);
}
