//! Tests of machine faults: full, stalled and read-only disks, and wrong clocks.

use messenger_tests::cluster::trouble::{self, Trouble};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text, unique};
use messenger_tests::steady::Dialogue;
use messenger_tests::wait;
use serde_json::Value;

const SHARDS: u32 = 6;
/// The node whose machine is in trouble.
const ILL: u16 = 2;
const HOUR: i64 = 3_600;

fn start() -> Cluster {
    let cluster = Cluster::start_with(Size { nodes: 3, shards: SHARDS }, trouble::machines_in);
    let _leaders = cluster.settled_leaders();
    cluster
}

fn leads(cluster: &Cluster, node: u16) -> usize {
    let status = cluster.status(1);
    let shards = status["shards"].as_array().expect("shards are a list");
    shards.iter().filter(|shard| shard["leader"] == node).count()
}

/// The trouble is told in the log once, as a metric, by `/readyz` and by `cluster status`.
fn is_told(cluster: &Cluster, offset: usize, line: &str, metric: &str, reason: &str, status: &str) {
    wait::until(line, wait::PATIENCE, || cluster.log(ILL)[offset..].contains(line).then_some(()));
    wait::until(metric, wait::PATIENCE, || {
        cluster.told(ILL, "/metrics").contains(&format!("{metric} 1\n")).then_some(())
    });
    let ready = cluster.told(ILL, "/readyz");
    assert!(ready.starts_with("HTTP/1.1 200") && ready.contains(reason), "{ready}");
    assert_eq!(cluster.status(1)["nodes"][usize::from(ILL) - 1][status], Value::Bool(true));
    assert_eq!(cluster.log(ILL)[offset..].matches(line).count(), 1, "it is logged once");
}

/// A message to each of some threads through a node, and what a device of the other hears there.
async fn all_goes_on_through(cluster: &Cluster, node: u16) {
    let (alice, bob) = (unique("alice"), unique("bob"));
    let (hers, his) = (cluster.device(node, &alice, "phone"), cluster.device(node, &bob, "tablet"));
    let mut socket = his.connect().await;
    socket.catch_up().await;
    let thread = hers.one_to_one(&bob).await;
    for n in 0..3 {
        let sent = hers.send(&thread, &n.to_string()).await;
        assert_eq!(socket.next_of("msg").await["id"], sent["id"]);
    }
    assert_eq!(hers.history(&thread).await.len(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_in_trouble_leads_nothing_and_its_clients_notice_nothing() {
    let cluster = start();
    let cases = [
        (Trouble::Free(1 << 20), "the disk is almost full", "messenger_short_of_disk", "almost full", "short_of_disk"),
        (Trouble::Stalled, "the disk is stalled", "messenger_disk_stalled", "is stalled", "disk_stalled"),
        (
            Trouble::Ahead(HOUR),
            "clock is out of sync with the majority",
            "messenger_clock_off",
            "clock is out of sync",
            "clock_off",
        ),
        (Trouble::Ahead(-HOUR), "", "", "", ""),
    ];
    for (trouble, line, metric, reason, status) in cases {
        println!("{trouble:?}");
        let own = cluster.settled_leaders().into_iter().filter(|leader| *leader == ILL).count();
        assert!(own > 0, "it has something to lose");
        let steady = Dialogue::start(&cluster, &[1, ILL, 3]).await;
        let through_it = Dialogue::start(&cluster, &[ILL]).await;
        // A busy machine can cause a real disk stall before the injected one.
        let offset = cluster.log(ILL).rfind("the disk has recovered").unwrap_or(0);
        trouble::begin(&cluster, ILL, trouble);
        wait::until("others lead", wait::PATIENCE, || (leads(&cluster, ILL) == 0).then_some(()));
        if !line.is_empty() {
            is_told(&cluster, offset, line, metric, reason, status);
        }
        all_goes_on_through(&cluster, ILL).await;
        trouble::end(&cluster, ILL);
        wait::until("it leads again", wait::PATIENCE, || (leads(&cluster, ILL) == own).then_some(()));
        for steady in [steady, through_it] {
            let _went = steady.finish(&cluster, &[1, 2, 3]).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_cannot_write_stops_and_loses_nothing() {
    let cluster = start();
    cluster.kill(ILL);
    cluster.restart(ILL);
    let mut starts = 0;
    let mut ends = |reason: &str| {
        starts += 1;
        cluster.wait_gone(ILL);
        assert_eq!(cluster.exit_status(ILL).and_then(|status| status.code()), Some(7), "storage failed");
        let log = cluster.log(ILL);
        let said: Vec<&str> = log.lines().filter(|line| line.starts_with("messenger: ")).collect();
        assert_eq!(said.len(), starts, "{said:?}");
        assert!(said[starts - 1].contains(reason), "{said:?}");
    };
    for (trouble, reason) in [(Trouble::ReadOnly, "Read-only file system"), (Trouble::Full, "No space left on device")]
    {
        println!("{trouble:?}");
        let _leaders = cluster.settled_leaders();
        let steady = Dialogue::start(&cluster, &[1, 3]).await;
        trouble::begin(&cluster, ILL, trouble);
        ends(reason);
        wait::until("others lead", wait::PATIENCE, || (leads(&cluster, ILL) == 0).then_some(()));
        all_goes_on_through(&cluster, 1).await;
        // As long as nothing can be written it does not start, for the same reason.
        cluster.start_node(ILL);
        ends(reason);
        trouble::end(&cluster, ILL);
        cluster.restart(ILL);
        let _went = steady.finish(&cluster, &[1, 2, 3]).await;
    }
    let hers = cluster.device(ILL, &unique("alice"), "phone");
    let thread = hers.one_to_one(&unique("bob")).await;
    let sent = text(&hers.send(&thread, "well again").await, "id");
    assert_eq!(ids(&hers.history(&thread).await), [sent]);
}
