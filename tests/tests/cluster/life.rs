//! Test of a cluster's whole life: it grows, shrinks, heals, restarts and is restored, and loses nothing.

use messenger_tests::cluster::placement::state_of;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, text};
use messenger_tests::socket::{Next, Socket};
use messenger_tests::steady::{Dialogue, Went};
use messenger_tests::wait;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;

const SHARDS: u32 = 6;
const THREADS: usize = 4;
/// Between two looks of a listener at whether it has heard enough.
const LOOK: Duration = Duration::from_millis(100);

/// The other one of a dialogue, who listens on one connection.
struct Listener {
    enough: watch::Sender<Option<String>>,
    hearing: JoinHandle<Vec<String>>,
}

impl Listener {
    async fn start(cluster: &Cluster, node: u16, user: &str) -> Self {
        let mut socket = cluster.device(node, user, "tablet").connect().await;
        // What was sent before may be more than is told at once.
        for frame in socket.catch_up().await {
            socket.ack(&frame).await;
        }
        let (enough, last) = watch::channel(None);
        Self { enough, hearing: tokio::spawn(listen(socket, last)) }
    }

    /// What it heard up to a message, or a little longer.
    async fn heard(self, last: String) -> Vec<String> {
        self.enough.send_replace(Some(last));
        let heard = timeout(wait::PATIENCE, self.hearing).await.expect("it hears what was sent");
        heard.expect("the listener does not fail")
    }
}

async fn listen(mut socket: Socket, last: watch::Receiver<Option<String>>) -> Vec<String> {
    let mut heard = Vec::new();
    loop {
        if last.borrow().as_ref().is_some_and(|last| heard.contains(last)) {
            return heard;
        }
        match socket.next_within(LOOK).await {
            Next::Frame(frame) => {
                if frame["t"] == "msg" {
                    heard.push(text(&frame, "id"));
                }
                socket.ack(&frame).await;
            }
            Next::Silence => {}
            Next::Closed(code) => panic!("the connection ended: {code:?}"),
        }
    }
}

/// Each of these writes through these nodes from now on.
fn write_through(writers: &[Dialogue], cluster: &Cluster, nodes: &[u16]) {
    for writer in writers {
        writer.change(cluster, nodes);
    }
}

/// A joiner that dies over and over while replicas come to it.
fn join_with_deaths(cluster: &Cluster, zone: &str, via: u16) -> u16 {
    let joiner = cluster.add(zone);
    for _ in 0..3 {
        let before = cluster.log(joiner).len();
        cluster.start_joining(joiner, via);
        wait::until("replicas come to the joiner", wait::PATIENCE, || {
            let log = cluster.log(joiner);
            let came = log[before..].contains("starting a new, empty replica")
                || log[before..].contains("replicas are starting");
            came.then_some(())
        });
        cluster.kill(joiner);
    }
    cluster.restart(joiner);
    joiner
}

/// Two of five nodes go, and whoever plans that is killed in the middle of it.
fn shrink(cluster: &Cluster, going: [u16; 2], staying: [u16; 3]) {
    let [asked, other, _] = staying;
    for node in going {
        assert!(cluster.does(asked, &["drain", &node.to_string()]).contains("is draining"));
    }
    let planner = cluster.status(asked)["meta"]["leader"].as_u64().and_then(|node| u16::try_from(node).ok());
    let victim = planner.filter(|node| *node != asked).unwrap_or(other);
    cluster.kill(victim);
    cluster.restart(victim);
    cluster.wait_even(asked, 3, 3);
    for node in going {
        cluster.remove(other, node);
        cluster.wait_gone(node);
        assert_eq!(cluster.exit_status(node).and_then(|status| status.code()), Some(9), "it says that it was removed");
        assert_eq!(state_of(&cluster.status(asked), node), "removed");
    }
}

/// What is there of a dialogue in a cluster that was restored from a backup.
async fn is_there(cluster: &Cluster, went: &Went, before: usize) {
    for (node, user) in [(1, &went.user), (2, &went.other)] {
        let history = ids(&cluster.device(node, user, "phone").history(&went.thread).await);
        assert!(history.len() >= before, "{} of {before} that were acknowledged before it began", history.len());
        assert_eq!(history, went.messages[..history.len()], "it ends somewhere, and lacks nothing before");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_grows_shrinks_heals_restarts_and_begins_anew_and_loses_nothing() {
    let cluster = Cluster::start_alone(SHARDS, 3);
    let mut writers = Vec::new();
    for _ in 0..THREADS {
        writers.push(Dialogue::start(&cluster, &[1]).await);
    }

    // From one node to five.
    let second = cluster.join("b", 1);
    cluster.wait_pair(1, second);
    let third = cluster.join("c", second);
    cluster.wait_even(1, 3, 3);
    write_through(&writers, &cluster, &[1, second, third]);
    let mut listeners = Vec::new();
    for writer in &writers {
        listeners.push(Listener::start(&cluster, third, writer.other()).await);
    }
    let fourth = join_with_deaths(&cluster, "a", third);
    let fifth = cluster.join("b", fourth);
    write_through(&writers, &cluster, &[1, second, third, fourth, fifth]);
    cluster.wait_even(1, 5, 3);

    // The first two go, where all began: their replicas, their leaders, their say over the record, and their sessions.
    shrink(&cluster, [1, second], [third, fourth, fifth]);
    let mut heard = Vec::new();
    for (listener, writer) in listeners.into_iter().zip(&writers) {
        let last = writer.so_far().pop().expect("something was sent");
        heard.push(listener.heard(last).await);
    }

    // One more dies for good, and another takes its place.
    cluster.kill(fourth);
    let sixth = cluster.join("a", fifth);
    cluster.does(third, &["replace", &fourth.to_string()]);
    write_through(&writers, &cluster, &[third, fourth, fifth, sixth]);
    cluster.remove(third, fourth);
    cluster.wait_even(third, 3, 3);

    // All are restarted in turn, and backed up.
    for node in [third, fifth, sixth] {
        cluster.terminate(node);
        cluster.wait_gone(node);
        cluster.restart(node);
    }
    let before: Vec<usize> = writers.iter().map(|writer| writer.so_far().len()).collect();
    let place = tempfile::tempdir().expect("a temporary directory");
    let place = place.path().to_str().expect("a path of text");
    let _made = cluster.back_up(place);

    let mut all = Vec::new();
    for (writer, heard) in writers.into_iter().zip(heard) {
        let went = writer.finish(&cluster, &[third, fifth, sixth]).await;
        let first = heard.first().and_then(|first| went.messages.iter().position(|id| id == first));
        let first = first.unwrap_or_else(|| panic!("it heard nothing that was sent: {heard:?}"));
        assert_eq!(heard, went.messages[first..first + heard.len()], "each message is heard once, in order");
        all.push(went);
    }
    for node in cluster.nodes() {
        assert!(!cluster.log(node).contains("panicked"));
    }
    drop(cluster);

    // It begins anew with two nodes.
    let cluster = Cluster::restored(Size { nodes: 2, shards: SHARDS }, place);
    for (went, before) in all.iter().zip(before) {
        is_there(&cluster, went, before).await;
    }
}
