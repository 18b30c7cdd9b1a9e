//! Tests of files between terminals over real nodes, which keep them and cannot read them.

use http::Method;
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::unique;
use messenger_tests::talker::Talker;
use std::fs;
use std::path::{Path, PathBuf};

/// Files below a folder that hold some bytes.
fn holding(folder: &Path, bytes: &[u8]) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = entries.flat_map(|path| match fs::read(&path) {
        Ok(held) if held.windows(bytes.len()).any(|window| window == bytes) => vec![path],
        Ok(_) => Vec::new(),
        Err(_) => holding(&path, bytes),
    });
    found.collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_is_saved_as_it_was_sent_though_the_node_that_took_it_is_dead_and_no_node_can_read_it() {
    let cluster = Cluster::start(Size { nodes: 3, shards: 4 });
    let (alice, bob, canary) = (unique("alice"), unique("bob"), unique("canary"));
    let folder = tempfile::tempdir().expect("a folder");
    let sent = folder.path().join("summer in Rome.bin");
    // Longer than what is sent at a time.
    let content: Vec<u8> = canary.bytes().cycle().take(5_000_000).collect();
    fs::write(&sent, &content).expect("a file");
    let media = cluster.node_directory(1).parent().expect("the nodes share a folder").join("media");

    let mut hers = Talker::start(&cluster, 1, &alice, "phone", &bob);
    let mut his = Talker::start(&cluster, 2, &bob, "phone", &alice);
    hers.sees("end-to-end encrypted");
    his.sees("end-to-end encrypted");
    hers.types(&format!("/send {} look", sent.display()));
    his.sees(&format!("{alice}: look"));
    his.sees("[1] summer in Rome.bin (5.0 MB)");
    assert_eq!(holding(&media, canary.as_bytes()), Vec::<PathBuf>::new());
    // The same search finds what it can read.
    let plain = cluster.device(2, &alice, "curl");
    let open = plain.try_call(Method::POST, "/v1/assets", &[], content[..1_000].to_vec()).await.expect("an answer");
    let _kept = open.expect(201);
    assert_eq!(holding(&media, canary.as_bytes()).len(), 1);

    cluster.kill(1);
    let saved = folder.path().join("saved.bin");
    his.types(&format!("/save 1 {}", saved.display()));
    his.sees("saved: ");
    assert!(fs::read(&saved).expect("it is there") == content);
    hers.leave();
    his.leave();
}
