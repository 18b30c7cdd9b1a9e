//! Tests of replica moves as nodes join and leave.

use messenger_tests::cluster::placement::{is_settled, state_of};
use messenger_tests::cluster::{Cluster, Size, binary, operators, process};
use messenger_tests::device::unique;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use serde_json::Value;
use std::io::{BufRead, BufReader, Lines};
use std::process::{Child, ChildStdout, Command, Stdio};

const SHARDS: u32 = 6;

#[test]
fn nodes_go_only_when_nothing_counts_on_them() {
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    cluster.refuses(1, &["drain", "3"], "add another node first");
    cluster.refuses(1, &["remove", "3"], "drain it first");
    cluster.refuses(1, &["drain", "7"], "no such node");

    // While moves are paused a node comes and one is to go, and nothing moves.
    cluster.does(2, &["pause"]);
    let fourth = cluster.join("d", 2);
    cluster.does(2, &["drain", "3"]);
    cluster.refuses(1, &["remove", "3"], "resume");
    // One whose leader does not answer counts as under way.
    let status = cluster
        .status_when(1, "every shard's leader says where its group is", |status| status["moves"]["in_flight"] == 0);
    let moves = &status["moves"];
    assert_eq!(moves["paused"], true);
    assert_eq!(moves["to_move"], SHARDS, "each shard has a replica on the node that goes");
    assert_eq!(state_of(&cluster.status(1), 3), "draining");
    cluster.does(2, &["drain", "3", "--undo"]);
    assert_eq!(state_of(&cluster.status(1), 3), "active");

    // It dies and is to go: what it held is made anew elsewhere.
    cluster.does(2, &["drain", "3"]);
    cluster.kill(3);
    cluster.does(fourth, &["resume"]);
    cluster.remove(1, 3);
    assert_eq!(state_of(&cluster.status(1), 3), "removed");
    cluster.status_when(1, "all is where it should be", is_settled);
    // And it does not come back.
    cluster.start_node(3);
    cluster.wait_gone(3);
    assert_eq!(cluster.exit_status(3).and_then(|status| status.code()), Some(9));
    cluster.refuses(1, &["drain", "3", "--undo"], "removed");
    let audit =
        cluster.messenger(&["audit", "--admin", &format!("http://{}", cluster.admin_addr(2)), "--output", "json"]);
    let audit = String::from_utf8_lossy(&audit.stdout).into_owned();
    assert!(audit.contains("/admin/nodes/{node_id}/drain") && audit.contains("\"target_node\":3"), "{audit}");
}

#[tokio::test(flavor = "multi_thread")]
async fn shards_on_their_way_to_a_node_that_dies_are_heard_and_go_on_when_it_is_back() {
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    let planner = cluster.status(1)["meta"]["leader"].as_u64().expect("somebody plans");
    let stays = u16::try_from(planner).expect("it is one of three");
    let [goes, dies] = [stays % 3 + 1, (stays + 1) % 3 + 1];
    let (alice, bob) =
        (cluster.device(stays, &unique("alice"), "phone"), cluster.device(stays, &unique("bob"), "phone"));
    let mut threads = Vec::new();
    // So many are in all shards.
    for n in 0..SHARDS * 4 {
        threads.push(alice.group(&format!("thread {n}"), &[&bob.user]).await);
    }
    // One replica each is left, some of them at a node of which nobody knows yet that it is no more.
    cluster.does(stays, &["pause"]);
    cluster.does(stays, &["replicas", "1", "--single-copy"]);
    cluster.does(stays, &["drain", &goes.to_string(), "--fewer-replicas"]);
    cluster.strike(dies);
    cluster.does(stays, &["resume"]);
    cluster.status_when(stays, "the dead one is waited for", |status| {
        let leads = |shard: &serde_json::Value| shard["leader"].as_u64().is_some_and(|node| node != u64::from(dies));
        let led = status["shards"].as_array().is_some_and(|shards| shards.iter().all(leads));
        led && status["moves"]["waits_for"] == serde_json::json!([dies])
    });
    let mut ear = bob.connect().await;
    ear.catch_up().await;
    for thread in &threads {
        let sent = alice.send(thread, "still here").await;
        assert_eq!(ear.next_of("msg").await["id"], sent["id"]);
    }
    cluster.restart(dies);
    cluster.status_when(stays, "all is where it should be", is_settled);
    cluster.remove(stays, goes);
}

/// `cluster drain NODE --wait --output json`, under way: what it says is read line by line.
struct Wait {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Wait {
    /// Asks one node alone.
    fn begin(cluster: &Cluster, asked: u16, node: u16) -> Self {
        let admin = format!("http://{}", cluster.admin_addr(asked));
        let mut child = Command::new(binary::messenger())
            .args(["cluster", "drain", &node.to_string(), "--wait", "--output", "json", "--admin", &admin])
            .env("MESSENGER_CREDENTIAL", operators::credential("dana"))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the binary starts");
        let lines = BufReader::new(child.stdout.take().expect("it is piped")).lines();
        Self { child, lines }
    }

    fn next(&mut self) -> Option<Value> {
        let line = self.lines.next()?.expect("it is UTF-8");
        Some(serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}")))
    }

    /// Its exit status, the last line that it printed and what it complained of.
    fn end(mut self, first: Value) -> (Option<i32>, Value, String) {
        let mut last = first;
        while let Some(line) = self.next() {
            last = line;
        }
        let output = self.child.wait_with_output().expect("it ends");
        (output.status.code(), last, String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

#[test]
fn who_waits_for_a_drain_sees_it_end_though_the_node_that_was_asked_is_gone() {
    const GOES: u16 = 3;
    let cluster = Cluster::start(Size { nodes: 3, shards: SHARDS });
    cluster.does(1, &["pause"]);
    let _fourth = cluster.join("d", 1);

    // Nothing moves: only the wait ends.
    let (status, said) = cluster.operate(1, &["drain", "3", "--wait", "--timeout", "1s"]);
    assert!(
        status == 13 && said.contains("the drain of node 3 continues") && said.contains("moves are paused"),
        "{said}"
    );
    let mut wait = Wait::begin(&cluster, GOES, GOES);
    let first = wait.next().expect("it says how far it is");
    assert_eq!((&first["shards"], &first["paused"]), (&SHARDS.into(), &true.into()), "{first}");
    let pid = i32::try_from(wait.child.id()).expect("process ids are positive 32-bit numbers");
    process::signal(Pid::from_raw(pid), Signal::SIGINT);
    let (status, _, said) = wait.end(first);
    assert!(status == Some(130) && said.contains("the drain of node 3 continues"), "{status:?}: {said}");
    assert_eq!(state_of(&cluster.status(1), GOES), "draining");

    // Somebody else has it stay.
    let mut wait = Wait::begin(&cluster, 1, GOES);
    let first = wait.next().expect("it says how far it is");
    cluster.does(2, &["drain", "3", "--undo"]);
    let (status, last, said) = wait.end(first);
    assert!(status == Some(1) && last["state"] == "active" && said.contains("was cancelled"), "{status:?}: {said}");

    // The only node that it was told of is the one that dies.
    let mut wait = Wait::begin(&cluster, GOES, GOES);
    let first = wait.next().expect("it says how far it is");
    cluster.kill(GOES);
    cluster.does(1, &["resume"]);
    let (status, last, said) = wait.end(first);
    assert!(status == Some(0) && last["shards"] == 0 && last["removal_blocked_by"].is_null(), "{last}: {said}");
    cluster.remove(1, 3);
}
