//! Oracle tests with cold history.
//!
//! Owns: what happens in each.
//! Must not know: which bug a node has, or what is correct.

use super::play::{Play, SENDER};
use crate::{cold, run};
use messenger_proto::cold::COLD_OFFLOAD;
use messenger_tests::wait;

const MESSAGES: u64 = 5;

/// File storage rejects the first upload of a segment, and then recovers.
pub(super) async fn upload_fails(play: &mut Play<'_>) {
    let (thread, testbed) = (play.thread().await, play.testbed);
    for _ in 0..MESSAGES {
        play.insist(&thread, &[1]).await;
    }
    let cluster = &*testbed.cluster;
    // A file has the name that the folder of segments needs.
    let obstacle = cluster.data().join("media/history");
    std::fs::write(&obstacle, "").expect("the directory is writable");
    cold::turn_on(cluster).await;
    let kind = COLD_OFFLOAD.to_string();
    let has_failed = || cluster.nodes().any(|node| cluster.log(node).contains(&kind));
    cold::wait_for(cluster, "an upload is attempted", |status| status["messages"] != 0 || has_failed()).await;
    std::fs::remove_file(&obstacle).expect("the directory is writable");
    cold::wait_for(cluster, "all but the newest message are offloaded", |status| status["messages"] == MESSAGES - 1)
        .await;

    // The page ends before the first message that cannot be read.
    let path = format!("/v1/threads/{thread}/messages");
    for node in cluster.nodes() {
        let device = play.device(node, SENDER);
        let read = async || device.get(&path).await.json()["messages"].as_array().cloned();
        let page = wait::eventually("the node returns a page", read).await;
        play.record.told.entry(thread.clone()).or_default().insert(node, page.iter().rev().map(run::stored).collect());
    }
}
