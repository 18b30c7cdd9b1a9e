//! Tests of reads while a segment of cold history is missing, and after it returns.

use super::cold_history::{cold, conversation, offload};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::text;
use messenger_tests::wait;
use serde_json::json;
use std::fs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_segment_affects_only_its_messages() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let ann = cluster.device(1, "ann", "phone");
    let (_, history) = conversation(&ann, "apple").await;
    for message in &history {
        let _saved = ann.put(&format!("/v1/users/me/saved/{}", text(message, "id")), &json!({})).await.expect(204);
    }
    offload(&cluster, 2);
    cold(&cluster, &["on", "--after", "90d"]);
    let (segments, aside) = (cluster.data().join("media/history"), cluster.data().join("aside"));
    cluster.kill(1);
    fs::rename(&segments, &aside).expect("the folder exists");
    fs::remove_dir_all(cluster.node_directory(1).join("data/search")).expect("the node has an index");
    cluster.restart(1);

    let (ann, bob) = (cluster.device(1, "ann", "phone"), cluster.device(1, "bob", "new"));
    for is_missing in [true, false] {
        let saved = ann.get("/v1/users/me/saved").await.expect(200);
        assert_eq!(saved["partial"] == true, is_missing);
        let frames = json!(bob.connect().await.catch_up().await).to_string();
        assert_eq!(frames.contains("\"gap\""), is_missing);
        for content in [saved.to_string(), frames] {
            assert_eq!((content.contains("apple0"), content.contains("apple2")), (!is_missing, true), "{content}");
        }
        let message = &history[if is_missing { 2 } else { 0 }];
        let search = format!("/v1/search/messages?q={}", text(message, "content"));
        wait::eventually("the message is found", async || {
            ann.get(&search).await.expect(200).to_string().contains(&text(message, "id")).then_some(())
        })
        .await;
        if is_missing {
            fs::rename(&aside, &segments).expect("the folder exists");
        }
    }
}
