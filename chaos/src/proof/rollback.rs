//! The scenario that exposes a follower that acknowledges entries although it has another history.
//!
//! Owns: how the two histories come about, and the observation of the replicas after an acknowledgement.
//! Must not know: whether the nodes have a bug.

use super::play::{OTHER, Play, SENDER};
use crate::history::Replica;
use crate::history::rollback::Quorum;
use crate::rollback::plan::Stop;
use crate::rollback::servers::{self, Snapshot};
use crate::rollback::traffic::within;
use messenger_tests::cluster::Cluster;
use messenger_tests::device::text;
use messenger_tests::wait::PATIENCE;
use std::time::Duration;
use tokio::time::timeout;

/// The node that starts on an old copy.
const COPIED: u16 = 1;
/// The node that keeps the lost messages.
const KNOWING: u16 = 2;
/// The node that was down while they were sent.
const OUTDATED: u16 = 3;
/// The lost messages. The new history stays shorter than this.
const LOST: usize = 60;
const ATTEMPT: Duration = Duration::from_secs(2);
/// The sends that must fail after the cluster has reported the contradiction.
const REJECTED_MIN: usize = 3;
/// How long an idle follower may take to apply an acknowledged message.
const APPLIED_WITHIN: Duration = Duration::from_secs(5);

/// An old copy and an outdated node continue the log. Then the node with the lost messages takes the place of the copy.
pub(super) async fn contradicted_follower_returns(play: &mut Play<'_>) {
    let cluster = &*play.testbed.cluster;
    let thread = play.device(COPIED, SENDER).group("a scene", &[OTHER]).await;
    servers::stop(cluster, &[COPIED, KNOWING, OUTDATED], Stop::Crash);
    let snapshot = Snapshot::take(cluster, vec![servers::disk(cluster, COPIED), servers::storage(cluster)]);
    servers::start(cluster, &[COPIED, KNOWING]);
    cluster.wait_node_ready(KNOWING);
    let sender = play.device(KNOWING, SENDER);
    for _ in 0..LOST {
        sender.send(&thread, "lost").await;
    }
    servers::stop(cluster, &[COPIED, KNOWING], Stop::Crash);

    snapshot.put_back();
    servers::start(cluster, &[COPIED, OUTDATED]);
    cluster.wait_node_ready(OUTDATED);
    let sender = sender.at(cluster.client_addr(OUTDATED));
    // Each transfer raises the term, so that the new history wins the next election.
    for leader in [COPIED, OUTDATED].repeat(3) {
        servers::transfer_leaders(cluster, leader).await;
        sender.send(&thread, "new").await;
    }
    cluster.kill(COPIED);
    cluster.start_node(KNOWING);

    let (mut acknowledged, mut rejected) = (None, 0);
    let is_decided = async || {
        let is_reported = cluster.overview(OUTDATED).await["contradictions"][0].is_object();
        let number = sender.next_client_seq();
        match timeout(ATTEMPT, sender.try_send(&thread, &format!("key-{number}"), number, "last")).await {
            Ok(Ok(answer)) if answer.status == 202 => acknowledged = Some(text(&answer.json(), "id")),
            _ => rejected += usize::from(is_reported),
        }
        acknowledged.is_some() || rejected >= REJECTED_MIN
    };
    assert!(within(PATIENCE, is_decided).await, "the shard neither accepts messages nor reports a contradiction");
    if let Some(id) = acknowledged {
        let mut running = Vec::new();
        within(APPLIED_WITHIN, async || {
            running = vec![rows(cluster, KNOWING).await, rows(cluster, OUTDATED).await];
            running[0].digest == running[1].digest
        })
        .await;
        play.record.rollbacks.quorums.push(Quorum { id, voters: 3, running });
    }
}

async fn rows(cluster: &Cluster, node: u16) -> Replica {
    let rows = cluster.rows(node, 0).await;
    let digest = rows["digest"].as_str().unwrap_or("no readable rows").to_owned();
    Replica { shard: 0, node, applied: rows["applied"].as_u64().unwrap_or(0), digest }
}
