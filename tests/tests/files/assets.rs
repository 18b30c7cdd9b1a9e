//! Tests of photos and files over real nodes: through any of them, and gone from the store when they should be.

use bytes::Bytes;
use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{text, unique};
use messenger_tests::wait;
use serde_json::json;
use std::fs;
use std::path::Path;

/// Files below a folder.
fn files(folder: &Path) -> usize {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.map(|path| if path.is_dir() { files(&path) } else { 1 }).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_is_had_through_any_node_though_the_one_that_took_it_is_dead() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let (alice, bob) = (cluster.device(1, &unique("alice"), "phone"), cluster.device(2, &unique("bob"), "phone"));
    let thread = alice.one_to_one(&bob.user).await;
    let photo: Vec<u8> = (0..5_000_000u32).map(|n| (n.wrapping_mul(n) >> 7) as u8).collect();
    let upload = async |bytes: Vec<u8>| {
        alice.try_call(Method::POST, "/v1/assets", &[], bytes).await.expect("an answer").expect(201)
    };
    let (asset, unwanted) = (upload(photo.clone()).await, upload(b"unwanted".to_vec()).await);
    let media = cluster.node_directory(1).parent().expect("the nodes share a folder").join("media/assets");
    assert_eq!(files(&media), 4, "of two mebibytes each, and a small one");
    let said = json!({ "client_seq": 1, "ciphertext": "aGk=", "attachment_id": asset["id"] });
    let path = format!("/v1/threads/{thread}/messages");
    let _sent = alice.post(&path, &[("idempotency-key", &unique("key"))], &said).await.expect(202);
    let _done = alice.delete(&text(&unwanted, "url")).await.expect(204);
    wait::until("what was deleted is gone from the store", wait::PATIENCE, || (files(&media) == 3).then_some(()));

    cluster.kill(1);
    let url = text(&asset, "url");
    let got = wait::eventually("another node has it", async || {
        let got = bob.try_call(Method::GET, &url, &[], Bytes::new()).await.ok()?;
        (got.status == 200).then_some(got)
    })
    .await;
    assert!(got.body == photo, "{} bytes", got.body.len());
}
