//! Tests of sessions that feed an HTTP response.

use super::cluster::Cluster;
use crate::Tuning;
use crate::mailbox::MAILBOX_BYTES;
use messenger_base::api::error::ApiError;
use messenger_gateway::routes::events::{EventSource, Frames, Subscription};
use messenger_proto::error::ErrorCode;
use serde_json::Value;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::timeout;

const PATIENCE: Duration = Duration::from_secs(30);
const MESSAGE_BYTES: usize = 48 * 1024;

pub(super) async fn subscribe(cluster: &Cluster, user: &str, frames: Frames) -> Result<Subscription, ApiError> {
    let (node, token) = (&cluster.nodes[0], cluster.token(user, "phone"));
    let identity = node.bearers().identify(Ok(&token), None).await?;
    node.subscribe(identity, frames, None)
}

/// The frames of the next batch, and whether the replay is complete.
async fn next(subscription: &mut Subscription) -> (Vec<Value>, bool) {
    let batch = timeout(PATIENCE, subscription.batches.recv()).await.unwrap().expect("the session is open");
    (batch.events.iter().map(|event| serde_json::from_str(&event.json).unwrap()).collect(), batch.caught_up)
}

#[tokio::test]
async fn a_slow_reader_catches_up_from_storage_and_nothing_is_acknowledged_for_it() {
    let cluster = Cluster::start(1).await;
    let thread = cluster.group("alice", &["bob"]).await.id;
    let mut bob = subscribe(&cluster, "bob", Frames::Stored).await.unwrap();
    while !next(&mut bob).await.1 {}
    let mut witness = cluster.online(1, "alice", "phone").await;
    let resumes = cluster.shared.resumes.load(Ordering::SeqCst);
    let count = (8 * MAILBOX_BYTES / MESSAGE_BYTES) as u64;
    for client_seq in 1..=count {
        cluster.say(thread, "alice", client_seq, MESSAGE_BYTES).await;
        // Once another session of the node has the message, it was also offered to the slow one.
        witness.expect("msg").await;
    }
    for client_seq in 1..=count {
        let (frames, _) = next(&mut bob).await;
        assert!(matches!(&frames[..], [frame] if frame["client_seq"] == client_seq), "message {client_seq}");
    }
    assert!(cluster.shared.resumes.load(Ordering::SeqCst) > resumes);
    cluster.nodes[0].acks().flush(PATIENCE).await;
    assert_eq!(cluster.acknowledgements(), 0);
}

#[tokio::test]
async fn a_reader_that_stops_is_closed_with_4429() {
    let cluster = Cluster::start_with(1, Tuning { stall: Duration::from_millis(300), ..Tuning::default() }, 10).await;
    let thread = cluster.group("alice", &["bob"]).await.id;
    for client_seq in 1..=20 {
        cluster.say(thread, "alice", client_seq, MESSAGE_BYTES).await;
    }
    let bob = subscribe(&cluster, "bob", Frames::All).await.unwrap();
    assert_eq!(timeout(PATIENCE, bob.end).await.unwrap().unwrap().code, 4429);
    assert_eq!(bob.batches.len(), 1);
}

#[tokio::test]
async fn a_stream_needs_no_pong() {
    let tuning =
        Tuning { ping: Duration::from_millis(20), pong_timeout: Duration::from_millis(50), ..Tuning::default() };
    let cluster = Cluster::start_with(1, tuning, 10).await;
    let mut bob = subscribe(&cluster, "bob", Frames::All).await.unwrap();
    let mut pings = 0;
    while pings < 10 {
        pings += next(&mut bob).await.0.iter().filter(|frame| frame["t"] == "ping").count();
    }
}

#[tokio::test]
async fn a_session_counts_toward_the_connection_limit_until_its_subscriber_leaves() {
    let cluster = Cluster::start_with(1, Tuning::default(), 1).await;
    let bob = subscribe(&cluster, "bob", Frames::All).await.unwrap();
    assert_eq!(subscribe(&cluster, "carol", Frames::Stored).await.unwrap_err().code(), ErrorCode::Overloaded);
    drop(bob);
    let freed = async {
        while subscribe(&cluster, "carol", Frames::Stored).await.is_err() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(PATIENCE, freed).await.unwrap();
}

/// A node that was paused offers its output again before it decides that the client has stalled.
#[tokio::test]
async fn a_node_that_stood_still_itself_closes_no_connection_for_it() {
    let mut stall = Duration::from_millis(250);
    loop {
        let cluster = Cluster::start_with(1, Tuning { stall, ..Tuning::default() }, 10).await;
        let thread = cluster.group("alice", &["bob"]).await.id;
        let mut witness = cluster.online(1, "alice", "phone").await;
        let began = std::time::Instant::now();
        let mut bob = subscribe(&cluster, "bob", Frames::Stored).await.unwrap();
        while bob.batches.recv().await.is_some_and(|batch| !batch.caught_up) {}
        // The first message fills the channel, and the session blocks on the second.
        for client_seq in 1..=2 {
            cluster.say(thread, "alice", client_seq, MESSAGE_BYTES).await;
            witness.expect("msg").await;
        }
        let first = bob.batches.recv().await;
        if began.elapsed() >= stall {
            // The machine was so slow that the client may really have stalled.
            stall *= 2;
            continue;
        }
        assert!(first.is_some());
        // All tasks of the node share this thread. When they resume, the session also has another reason to wake.
        std::thread::sleep(stall);
        for mailbox in cluster.nodes[0].registrations().mailboxes() {
            mailbox.doubt();
        }
        assert_eq!(next(&mut bob).await.0[0]["client_seq"], 2);
        assert!(bob.end.try_recv().is_err(), "the session has ended");
        return;
    }
}
