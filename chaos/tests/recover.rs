//! Test of `messenger recover` after two of three disks are destroyed under load.

use messenger_chaos::restored::{Cut, Traffic};
use messenger_chaos::workload::Seed;
use messenger_tests::cluster::{Cluster, Size, binary};
use messenger_tests::files::below;
use messenger_tests::wait;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const SIZE: Size = Size { nodes: 3, shards: 4 };

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    below(directory).into_iter().map(|path| (path.clone(), fs::read(path).expect("the file is readable"))).collect()
}

/// Runs a command, and kills it as soon as `path` exists.
fn kill_at(command: &mut Command, path: &Path) {
    let mut child = command.spawn().expect("the binary starts");
    // The steps are shorter than the pause of `wait::until`.
    while !path.exists() && child.try_wait().expect("the child exists").is_none() {
        std::thread::yield_now();
    }
    child.kill().expect("the child exists");
    println!("at {}: {}", path.display(), child.wait().expect("the child exists"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_survivor_of_three_keeps_every_acknowledged_message() {
    let _turn = crate::LOADED.lock().await;
    let old = Cluster::start(SIZE);
    let disk = |node| old.node_directory(node).join("data");
    let (place, media) = (old.directory().join("recovered"), old.data().join("media"));
    let mut recover = Command::new(binary::messenger());
    recover.arg("recover").arg(disk(2)).arg("--to").arg(&place).arg("--reuse-media").arg(&media);
    recover.arg("--yes").stdout(Stdio::null());
    let ann = old.device(1, "ann", "phone");
    let file = ann.send_file(&ann.one_to_one("ben").await, "kept").await;
    let traffic = Traffic::start(&old, Seed::choose("recover")).await;
    let _child = old.split(0).await;
    assert_eq!(recover.status().expect("the binary starts").code(), Some(5), "the directory is in use");

    // From here on, every acknowledgement requires node 2, although it may not be notified of the last commits.
    old.kill(3);
    traffic.wait_for(100).await;
    let _in_progress = old.request_split(1, 1, old.middle_of(1).await).await;
    traffic.wait_for(20).await;
    old.kill(2);
    old.kill(1);
    let cut = Cut { kept_before: traffic.now(), absent_after: None };
    let sent = traffic.stop().await;
    for node in [1, 3] {
        fs::rename(disk(node), disk(node).with_extension("lost")).expect("the directory exists");
    }

    let before = contents(&disk(2));
    kill_at(&mut recover, &media.join("fenced"));
    for step in ["running", "chunks/0000", "chunks/0002", "chunks/0004", "backups"] {
        kill_at(&mut recover, &place.join(step));
    }
    assert!(recover.status().expect("the binary starts").success());
    assert!(contents(&disk(2)) == before, "the survivor's directory was modified");
    let new = Cluster::restored_with_media(SIZE, &place.to_string_lossy(), &media.to_string_lossy());

    // The two lost nodes return, and would form a majority.
    for node in [1, 3] {
        fs::rename(disk(node).with_extension("lost"), disk(node)).expect("the directory exists");
        old.start_node(node);
    }
    for node in [1, 3] {
        let status = wait::until("the old node exits", wait::PATIENCE, || old.exit_status(node));
        assert!(status.code() == Some(9) && old.log(node).contains("began with a recovery"), "{status}");
    }
    sent.check(&new, cut).await;
    assert_eq!(new.device(2, "ben", "phone").get(&file).await.body, "kept");
}
