//! Tests of a node that is cut off.

use super::cluster::Cluster;
use super::device::{Device, PATIENCE};
use super::outlet::subscribe;
use crate::mailbox::{CloseReason, Mailbox};
use messenger_gateway::routes::events::Frames;
use messenger_proto::error::ErrorCode;
use std::future::pending;
use std::time::Duration;
use tokio::time::timeout;

async fn close_code_of_new_socket(cluster: &Cluster) -> Option<u16> {
    Device::open(cluster.addresses[0], &cluster.token("alice", "late"), "").await.unwrap().closed().await
}

#[tokio::test]
async fn a_node_keeps_no_connections_while_it_is_cut_off() {
    let cluster = Cluster::start(1).await;
    let mut socket = cluster.online(1, "alice", "phone").await;
    let poll = subscribe(&cluster, "bob", Frames::Stored).await.unwrap();
    cluster.nodes[0].set_cut_off(true);
    assert_eq!(socket.closed().await, Some(1001));
    let end = timeout(PATIENCE, poll.end).await.unwrap().unwrap();
    assert_eq!((end.code, end.error.unwrap().code()), (1001, ErrorCode::Unavailable));
    assert_eq!(close_code_of_new_socket(&cluster).await, Some(1001));
    cluster.nodes[0].set_cut_off(false);
    cluster.online(1, "alice", "phone").await;
}

#[tokio::test]
async fn the_end_of_a_cut_does_not_end_a_drain() {
    let cluster = Cluster::start(1).await;
    cluster.nodes[0].set_cut_off(true);
    cluster.nodes[0].drain(Duration::ZERO).await;
    cluster.nodes[0].set_cut_off(false);
    assert_eq!(close_code_of_new_socket(&cluster).await, Some(1001));
}

#[tokio::test]
async fn a_close_interrupts_the_wait_for_a_shard() {
    let mailbox = Mailbox::default();
    assert_eq!(mailbox.unless_closed(async { 7 }).await, Some(7));
    let waiting = timeout(PATIENCE, mailbox.unless_closed(pending::<()>()));
    let (waited, ()) = tokio::join!(biased; waiting, async { mailbox.close(CloseReason::CutOff) });
    assert_eq!(waited, Ok(None));
    assert_eq!(mailbox.unless_closed(async { 7 }).await, None);
}
