//! Tests of cold history under the full workload and faults. `make test-cold` includes the slow ones.

#[cfg(feature = "idle-machine")]
mod slow;

use messenger_chaos::actors::Stage;
use messenger_chaos::cold::{self, PausedJob, Pauses};
use messenger_chaos::history::Thread;
use messenger_chaos::workload::{Seed, Shape};
use messenger_chaos::{conclusion, run};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{Device, text, text_of};
use messenger_tests::wait;
use std::sync::Arc;
use std::time::Duration;

const SIZE: Size = Size { nodes: 3, shards: 1 };
const REST: Duration = Duration::from_secs(1);
const LOAD: Shape = Shape { threads: 4, users: 3, readers: 1, crowd: 1, least: 30, rest: REST, ..Shape::DEFAULT };
/// The steps of offloading, and then those of cleanup.
const STEPS: [&str; 9] =
    ["opened", "stored", "partly-committed", "committed", "recalled", "downloaded", "dropped", "listed", "deleted"];

/// Threads whose first messages share a segment, and are too large to be committed by one command.
struct IdleThreads {
    device: Device,
    /// Each thread with its first message.
    threads: Vec<(String, String)>,
    deleted: usize,
}

impl IdleThreads {
    fn content(thread: &str) -> String {
        thread.repeat(1_000)
    }

    async fn create(cluster: &Cluster) -> Self {
        let (device, mut threads) = (cluster.device(1, "idle", "phone"), Vec::new());
        for _ in 0..STEPS.len() + 3 {
            let thread = device.group("idle", &["absent"]).await;
            let message = text(&device.send(&thread, &Self::content(&thread)).await, "id");
            device.send(&thread, "the newest message stays local").await;
            threads.push((thread, message));
        }
        // The first pass must find all of them old enough.
        tokio::time::sleep(cold::AGE).await;
        Self { device, threads, deleted: 0 }
    }

    /// Deletes a message, so that cleanup rewrites its segment.
    async fn delete_one(&mut self) {
        let path = format!("/v1/messages/{}", self.threads[self.deleted].1);
        wait::eventually("the message is deleted", async || {
            (self.device.delete(&path).await.status == 204).then_some(())
        })
        .await;
        self.deleted += 1;
    }

    async fn check(&self) {
        for (index, (thread, message)) in self.threads.iter().enumerate() {
            let history = self.device.history(thread).await;
            let first = history.iter().find(|it| it["id"] == *message && it["ciphertext"].is_string());
            let expected = (index >= self.deleted).then(|| Self::content(thread));
            let is_correct = first.map(text_of) == expected;
            assert!(is_correct, "message {index} is wrong after {} deletions", self.deleted);
        }
    }
}

fn kill_leader(cluster: &Cluster, job: PausedJob) {
    let node = job.node;
    cluster.kill(node);
    drop(job);
    cluster.restart(node);
}

async fn wait_until_offloaded(cluster: &Cluster) {
    cold::wait_for(cluster, "messages are offloaded", |status| status["messages"] != 0).await;
}

async fn wait_until_off(cluster: &Cluster) {
    cold::wait_for(cluster, "no segment or object remains", |status| status["state"] == "off").await;
}

/// Checks the workload with the oracle while its history is offloaded. Then recalls it, during which the leader is killed.
async fn survives(
    cluster: &Cluster,
    pauses: &Pauses,
    load: Shape,
    seed: Seed,
    faults: impl AsyncFnOnce(&mut IdleThreads),
) {
    let mut idle = IdleThreads::create(cluster).await;
    let meanwhile = async |_: &Stage, _: &Arc<[Thread]>| {
        faults(&mut idle).await;
        wait_until_offloaded(cluster).await;
    };
    let record = Box::pin(run::record_while(cluster.endpoints(), load, seed, meanwhile)).await;
    conclusion::conclude(&record);
    idle.check().await;

    kill_leader(cluster, pauses.after(cluster, "recalled", cold::turn_off(cluster)).await);
    wait_until_off(cluster).await;
    let threads: Vec<Thread> = record.told.keys().cloned().collect();
    assert_eq!(run::told(cluster, "user-0", &threads).await, record.told);
    idle.check().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_dies_with_a_partly_committed_segment() {
    let _turn = crate::LOADED.lock().await;
    let pauses = Pauses::default();
    let cluster = Cluster::start_with(SIZE, |_| pauses.environment());
    let faults = async |idle: &mut IdleThreads| {
        kill_leader(&cluster, pauses.after(&cluster, "partly-committed", cold::turn_on(&cluster)).await);
        idle.delete_one().await;
    };
    // The searches of the slow tests take long to set up.
    let load = Shape { readable: false, ..LOAD };
    Box::pin(survives(&cluster, &pauses, load, Seed::choose("cold"), faults)).await;
}
