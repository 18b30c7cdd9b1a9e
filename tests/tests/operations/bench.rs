//! Tests of `messenger bench chat`, `messenger bench day`, `messenger bench streams` and `messenger bench planner`.

use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::standalone;
use serde_json::Value;

fn reports(cluster: &Cluster, arguments: &str) -> Vec<Value> {
    let (server, data) = (format!("http://{}", cluster.client_addr(1)), cluster.data());
    let mut arguments: Vec<&str> = arguments.split(' ').collect();
    arguments.extend(["--output=json", "--server", &server, "--data", data.to_str().expect("UTF-8")]);
    let output = cluster.messenger(&arguments);
    assert!(output.status.success(), "{output:?}");
    let lines = String::from_utf8_lossy(&output.stdout);
    lines.lines().map(|line| serde_json::from_str(line).expect("one JSON object per line")).collect()
}

#[test]
fn the_chat_benchmark_delivers_every_message_to_pairs_and_groups() {
    // Its load would disturb the tests that share a cluster.
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let size = "bench chat --pairs=6 --groups=2 --group-size=4 --group-percent=50 --senders=4 --seconds=1s --warmup=0s";
    let [fixed] = &reports(&cluster, &format!("{size} --rate=20"))[..] else { panic!("expected one measurement") };
    assert_eq!((&fixed["rate"], &fixed["missing"]), (&20.into(), &0.into()), "{fixed}");
    assert!(fixed["delivery"]["max_ms"].as_f64() > Some(0.0), "{fixed}");

    let search = reports(&cluster, &format!("{size} --mode=open --steps=1 --step-seconds=1s"));
    assert!(search[0]["rate"].is_null() && search[0]["send"]["max_ms"].as_f64() > Some(0.0), "{search:?}");
    // The rate that is found depends on the machine's load.
    let passed = search.iter().find(|step| step["rate"].is_u64() && step["within_limits"] == true);
    let result = search.last().and_then(|last| last.get("highest_within_limits"));
    assert_eq!(result, Some(passed.unwrap_or(&Value::Null)), "{search:?}");
}

#[test]
fn the_day_benchmark_delivers_every_message_and_scales_its_wakes_to_a_day() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let pid = cluster.pid(1).expect("the node runs");
    let size = "--users=4 --threads=10 --wakes=4 --messages=12 --rounds=1 --unbatched --settle=0s";
    let report = reports(&cluster, &format!("bench day --pids={pid} {size} --web")).remove(0);
    let kinds = report["day"]["kinds"].as_array().expect("a day was measured");
    let per_day = |name: &str| kinds.iter().find(|cost| cost["kind"] == name).and_then(|cost| cost["per_day"].as_f64());
    assert_eq!(["reconnect", "list", "send"].map(per_day), [4.0, 3.0, 12.0].map(Some), "{report}");
    assert!(per_day("read") > Some(0.0), "{report}");
    assert_eq!(report["unbatched_day"]["kinds"][4]["per_day"], 12.0, "{report}");
    // The warm-up and the two measured rounds have 12 messages each. The sender receives its own, and other members some.
    assert!(report["deliveries"].as_u64() > Some(36), "{report}");
    assert_eq!(report["nothing_new"].as_array().map(Vec::len), Some(3), "{report}");
}

#[test]
fn the_streams_benchmark_times_every_chunk() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    let report = reports(&cluster, "bench streams --replies=3 --seconds=1s --warmup=0s").remove(0);
    assert!(report["chunks"] == 60 && report["lost"].as_u64() < Some(60), "{report}");
}

#[test]
fn the_planner_benchmark_moves_replicas_to_the_node_that_joins() {
    let output = standalone::messenger(&[], &["bench", "planner", "--nodes=6", "--output=json"]);
    let report: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    assert_eq!((&report["shards"], &report["moved"]), (&12.into(), &6.into()), "{report}");
}
