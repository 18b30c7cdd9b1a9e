//! Tests of the list of forbidden files: how commands read it, and which files it blocks.

use crate::files::file_safety::{photo, upload, upload_picture};
use messenger_tests::cluster::{Cluster, Size};
use messenger_tests::device::{base64, text, unique};
use std::fs;
use std::path::PathBuf;

/// Starts a node, and adds a list with these contents to its configuration file, which the node does not reload.
fn with_list(contents: &str) -> (Cluster, PathBuf) {
    let cluster = Cluster::start(Size { nodes: 1, shards: 1 });
    let list = cluster.directory().join("forbidden.txt");
    fs::write(&list, contents).expect("the directory is writable");
    let mut config: toml::Table =
        fs::read_to_string(cluster.config(1)).expect("it exists").parse().expect("it is TOML");
    let media = config["media"].as_table_mut().expect("the node stores files");
    media.insert("forbidden".into(), list.to_string_lossy().as_ref().into());
    fs::write(cluster.config(1), config.to_string()).expect("the file is writable");
    (cluster, list)
}

#[test]
fn an_invalid_list_is_reported_under_its_own_key_and_an_empty_one_is_valid() {
    let (cluster, list) = with_list("not a hash\n");
    cluster.kill(1);
    let config = cluster.config(1).to_string_lossy().into_owned();
    for command in [&["config", "check"][..], &["serve"]] {
        let output = cluster.messenger(&[command, &["--config", &config]].concat());
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{output:?}");
        assert!(
            errors.contains("media.forbidden: ") && errors.contains("line 1") && !errors.contains("media.place"),
            "{errors}"
        );
    }
    fs::write(list, "").expect("the file is writable");
    assert!(cluster.messenger(&["config", "check", "--config", &config]).status.success());
    cluster.restart(1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_and_thumbnails_of_a_listed_file_are_blocked() {
    let (cluster, list) = with_list("# none yet\n");
    cluster.kill(1);
    cluster.restart(1);
    let alice = cluster.device(1, &unique("alice"), "phone");
    let own_thumbnail = upload(&alice, "", b"a thumbnail".to_vec()).await.expect(201);
    let with_thumbnail = format!("thumbnail_id {}", base64(&text(&own_thumbnail, "id")));
    let by_original = upload_picture(&alice, "", photo(16, 16, &[])).await;
    let by_copy = upload_picture(&alice, "", photo(32, 32, &[])).await;
    let with_own = upload_picture(&alice, &with_thumbnail, photo(32, 32, &[0])).await;
    let allowed = upload_picture(&alice, "", photo(48, 48, &[])).await;
    // The cluster does not change an encrypted file, so this is the hash of the original.
    let original = upload(&alice, "encrypted=true", photo(16, 16, &[])).await.expect(201);

    let entries = format!("{}  a.jpg\r{}  b.jpg\r", text(&original, "sha256"), text(&by_copy, "sha256"));
    fs::write(list, entries).expect("the file is writable");
    let _logged = cluster.reload(1, |_| {});
    let mut statuses = Vec::new();
    for asset in [&by_original, &by_copy, &with_own, &allowed] {
        for field in ["url", "thumbnail_url"] {
            statuses.push(alice.get(&text(asset, field)).await.status.as_u16());
        }
    }
    assert_eq!(statuses, [404, 404, 404, 404, 404, 404, 200, 200]);
    upload(&alice, "", photo(32, 32, &[0, 0])).await.expect_problem(422, "forbidden_file");
}
