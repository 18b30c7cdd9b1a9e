//! Tests of read-only access to the data directory of a stopped node.

use super::store_support::{Rig, batch, blank, membership, open, scratch};
use crate::store::OpenError;
use crate::store::offline::OfflineStore;
use crate::types::GroupId;
use messenger_proto::ids::{ClusterId, LogIndex, NodeId};
use std::fs;

const GROUP: GroupId = GroupId(1);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unapplied_entries_are_read_up_to_any_damage_which_is_left_in_place() {
    let directory = scratch();
    let mut rig = Rig::new(&open(directory.path()), GROUP);
    rig.store.create_identity(ClusterId([1; 16]), NodeId(2)).unwrap();
    rig.vote(2).await;
    let applied = [membership(1, 0, &[1, 2]), batch(1, 1, "a=1")];
    rig.append(applied.clone()).await;
    rig.apply(applied).await;
    rig.append([blank(2, 2), batch(2, 3, "b=2"), membership(2, 4, &[1, 2, 3])]).await;
    rig.append([batch(2, 5, "c=last")]).await;
    assert!(matches!(OfflineStore::open(directory.path()), Err(OpenError::Locked(_))));
    drop(rig);

    let read = || {
        let store = OfflineStore::open(directory.path()).unwrap().unwrap();
        assert!(store.groups().unwrap().contains(&GROUP));
        let replica = store.replica(GROUP).unwrap().unwrap();
        assert!(replica.rows.get(b"a").unwrap().is_some() && replica.rows.get(b"b").unwrap().is_none());
        assert_eq!(replica.voters[0].len(), 3);
        (store.is_intact, replica.tail.iter().map(|(index, _)| *index).collect::<Vec<_>>())
    };
    assert_eq!(read(), (true, vec![LogIndex(3), LogIndex(5)]));

    let files = fs::read_dir(directory.path().join("db")).unwrap().map(|entry| entry.unwrap().path());
    let log = files.filter(|path| path.extension().is_some_and(|extension| extension == "log")).max().unwrap();
    let mut bytes = fs::read(&log).unwrap();
    let at = bytes.windows(6).position(|window| window == b"c=last").unwrap();
    bytes[at] ^= 1;
    fs::write(&log, &bytes).unwrap();
    assert_eq!(read(), (false, vec![LogIndex(3)]));
    assert_eq!(fs::read(&log).unwrap(), bytes);
}
