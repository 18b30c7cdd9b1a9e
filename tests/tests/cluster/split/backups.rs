//! Tests of backups and restores of clusters whose shards split.

use super::{LOWER, UPPER, group_in, lists, user_in};
use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{ids, number, text};
use serde_json::Value;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// One group in each quarter of the slots, and its messages.
struct Groups {
    users: [String; 2],
    messages: Vec<(String, Vec<String>)>,
}

impl Groups {
    async fn create(cluster: &Cluster) -> Self {
        let (users, mut messages) = ([user_in(&LOWER), user_in(&UPPER)], Vec::new());
        let (owner, width) = (cluster.device(1, &users[0], "phone"), LOWER.end / 2);
        for slots in (0..4).map(|quarter| Range { start: quarter * width, end: (quarter + 1) * width }) {
            messages.push((group_in(&slots, &owner, &[&users[1]], false).await, Vec::new()));
        }
        Self { users, messages }
    }

    /// Sends a message to each group from a new device.
    async fn send(&mut self, cluster: &Cluster, device: &str) {
        let device = cluster.device(1, &self.users[0], device);
        for (thread, messages) in &mut self.messages {
            messages.push(text(&device.send(thread, "kept").await, "id"));
        }
    }

    async fn assert_intact(&self, cluster: &Cluster) {
        for device in self.users.iter().map(|user| cluster.device(1, user, "phone")) {
            for (thread, messages) in &self.messages {
                assert_eq!(&ids(&device.history(thread).await), messages);
                assert!(lists(&device, thread).await);
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_incremental_backup_across_splits_is_restored_and_the_new_cluster_splits_further() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let [first, second] = ["first", "second"].map(|name| directory.path().join(name).display().to_string());
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let mut groups = Groups::create(&cluster).await;
    groups.send(&cluster, "before").await;
    assert_eq!(cluster.back_up(&first)["shards"], 1);
    // The shards get 1/2, 1/4 and 1/4 of the slots, which no cluster of three shards starts with.
    let child = cluster.split(0).await;
    cluster.split(child).await;
    let after_split = cluster.back_up(&first);
    assert_eq!((&after_split["shards"], &after_split["read_bytes"]), (&3.into(), &after_split["bytes"]));
    let device = cluster.device(1, &groups.users[0], "later");
    let (thread, messages) = &mut groups.messages[3];
    messages.push(text(&device.send(thread, "only one shard changes").await, "id"));
    let incremental = cluster.back_up(&first);
    assert!(number(&incremental, "read_bytes") < number(&incremental, "bytes"), "{incremental}");
    assert!(cluster.backup(&["verify", &first], &Vec::new()).status.success());
    let older_command = cluster.admin_request(1, Method::GET, "/admin/backup").await.expect("a response");
    assert!(text(&older_command.expect(409), "detail").contains("Upgrade"));
    let table = cluster.slot_table().await;
    drop(cluster);

    let restored = Cluster::restored(Size { nodes: 2, shards: 1 }, &first);
    assert_eq!(restored.slot_table().await, table);
    groups.assert_intact(&restored).await;
    restored.split(0).await;
    groups.send(&restored, "restored").await;
    assert_eq!(restored.back_up(&second)["shards"], 4);
    drop(restored);
    groups.assert_intact(&Cluster::restored(Size { nodes: 1, shards: 1 }, &second)).await;
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Gate {
    Closed,
    Reached,
    Open,
}

/// Forwards connections to an admin listener, but holds requests for the cluster's status until the gate is open. A backup
/// makes its first such request after it has read the slot table, and before it reads any shard.
async fn forward(listener: TcpListener, to: SocketAddr, gate: Arc<watch::Sender<Gate>>) {
    while let Ok((client, _)) = listener.accept().await {
        let (mut requests, mut to_client) = client.into_split();
        let (mut responses, mut to_node) = TcpStream::connect(to).await.expect("the node listens").into_split();
        tokio::spawn(async move { tokio::io::copy(&mut responses, &mut to_client).await });
        let gate = Arc::clone(&gate);
        tokio::spawn(async move {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(count @ 1..) = requests.read(&mut buffer).await {
                if buffer[..count].starts_with(b"GET /v1/cluster/status") {
                    gate.send_modify(|state| *state = if *state == Gate::Open { Gate::Open } else { Gate::Reached });
                    drop(gate.subscribe().wait_for(|state| *state == Gate::Open).await);
                }
                to_node.write_all(&buffer[..count]).await?;
            }
            std::io::Result::Ok(())
        });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_includes_the_shards_that_split_off_while_it_runs() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().join("backups").display().to_string();
    let cluster = Arc::new(Cluster::start(Size { nodes: 1, shards: 1 }));
    let mut groups = Groups::create(&cluster).await;
    groups.send(&cluster, "first").await;
    let _earlier = cluster.back_up(&place);
    groups.send(&cluster, "second").await;

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a loopback port is free");
    let admin = format!("http://{}", listener.local_addr().expect("it is bound"));
    let gate = Arc::new(watch::Sender::new(Gate::Closed));
    tokio::spawn(forward(listener, cluster.admin_addr(1), Arc::clone(&gate)));
    let (source, target) = (Arc::clone(&cluster), place.clone());
    let backup = tokio::task::spawn_blocking(move || {
        source.messenger(&["backup", "create", &target, "--output", "json", "--admin", &admin])
    });
    let is_held = async || (*gate.borrow() == Gate::Reached).then_some(());
    messenger_tests::wait::eventually("the backup has started", is_held).await;
    let child = cluster.split(0).await;
    cluster.split(child).await;
    gate.send_replace(Gate::Open);

    let output = backup.await.expect("the command ends");
    let made: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert_eq!(made["shards"], 3);
    drop(cluster);
    groups.assert_intact(&Cluster::restored(Size { nodes: 1, shards: 1 }, &place)).await;
}
