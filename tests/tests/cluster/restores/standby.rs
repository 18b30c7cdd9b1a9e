//! A standby that follows its primary, takes over without loss, and is followed in turn.

use crate::cluster::backup_files::{SMALL, download, upload};
use messenger_tests::cluster::Cluster;
use messenger_tests::device::{ids, text};
use messenger_tests::wait;

fn has_file(cluster: &Cluster, id: &str) -> bool {
    cluster.data().join("media/assets").join(&id[id.len() - 2..]).join(id).exists()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_switchover_after_a_split_loses_nothing_and_the_old_site_follows() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = directory.path().to_str().expect("a UTF-8 path");
    let primary = Cluster::start(SMALL);
    let ann = primary.device(1, "ann", "phone");
    let thread = ann.one_to_one("bob").await;
    let mut sent = vec![ann.send(&thread, "in the backup").await];
    primary.back_up_continuously(place, "");
    let standby = primary.standby(SMALL, place);
    assert_eq!(standby.ready_status(1), Some(503));

    let ann = primary.device(1, "ann", "laptop");
    let (kept, deleted) = (upload(&ann, b"kept").await, upload(&ann, b"deleted").await);
    standby.wait_followed();
    assert!(has_file(&standby, &kept) && has_file(&standby, &deleted));
    let _deleted = ann.delete(&format!("/v1/assets/{deleted}")).await.expect(204);
    primary.split(0).await;
    sent.push(ann.send(&thread, "after the split").await);
    wait::until("the standby deletes the file", wait::PATIENCE, || (!has_file(&standby, &deleted)).then_some(()));
    standby.refuses(1, &["promote"], "cluster demote");

    primary.does(1, &["demote"]);
    standby.wait_followed();
    primary.does(1, &["demote", "--cancel"]);
    sent.push(ann.send(&thread, "just before the switchover").await);
    standby.refuses(1, &["promote"], "cluster demote");
    primary.does(1, &["demote"]);
    for _ in 0..2 {
        let said = standby.does(1, &["promote"]);
        assert!(said.contains("no change was lost") && !said.contains("warning"), "{said}");
    }
    standby.wait_ready();
    let (status, ann) = (standby.status(1), standby.device(1, "ann", "tablet"));
    assert_eq!(text(&status["timeline"], "cause"), "promotion");
    assert_eq!(status["shards"].as_array().map(Vec::len), Some(3));
    sent.push(ann.send(&thread, "on the new primary").await);
    assert_eq!(ids(&ann.history(&thread).await), ids(&sent));
    assert_eq!(download(&ann, &kept).await.as_deref(), Some(&b"kept"[..]));

    // The old primary stops by itself, and its site starts again with empty directories.
    primary.wait_gone(1);
    assert!(primary.log(1).contains("has superseded this node's timeline"));
    drop(primary);
    wait::until("the new primary has a backup", wait::PATIENCE, || {
        standby.log(1).contains("scheduled backup completed").then_some(())
    });
    let followed = standby.standby(SMALL, place).status(1);
    assert!(followed["standby"]["problem"].is_null(), "{followed:#}");
    assert_eq!(followed["shards"].as_array().map(Vec::len), Some(3));
}
