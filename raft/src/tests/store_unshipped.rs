//! Tests of the retention of log entries for a continuous backup.

use super::store_support::{Rig, batch, options, scratch};
use crate::store::{Store, StoreOptions};
use crate::types::GroupId;
use messenger_proto::ids::LogIndex;
use std::time::Duration;

const GROUP: GroupId = GroupId(1);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unshipped_entries_are_retained_up_to_the_limits() {
    let directory = scratch();
    let store = Store::open(directory.path(), StoreOptions { unshipped_bytes: 1_000, ..options() }).unwrap();
    let mut rig = Rig::new(&store, GROUP);
    rig.append((0..=10).map(|index| batch(1, index, "a=1"))).await;
    rig.apply((0..=10).map(|index| batch(1, index, "a=1"))).await;
    store.mark_shipped(GROUP, LogIndex(3));
    assert_eq!(store.due_purges(u64::MAX, 2), [(GROUP, LogIndex(3))]);
    let waits = |index, patience| store.awaits_shipping(GROUP, LogIndex(index), patience);
    assert!(!waits(3, Duration::MAX) && waits(4, Duration::MAX) && !waits(4, Duration::ZERO));

    rig.append([batch(1, 11, &format!("a={}", "x".repeat(1_000)))]).await;
    assert_eq!(store.due_purges(u64::MAX, 2), [(GROUP, LogIndex(8))]);
}
