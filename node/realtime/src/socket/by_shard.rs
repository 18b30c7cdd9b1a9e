//! Grouping of a batch of threads by shard.
//!
//! Owns: the use of one slot table for the whole batch.
//! Must not know: what is requested from the shards.

use crate::Realtime;
use messenger_proto::ids::{ShardId, ThreadId};
use messenger_proto::slot::Slot;
use std::cell::LazyCell;
use std::collections::BTreeMap;

/// Finds the shards of a batch of threads in one slot table, which is loaded at the first call.
pub(super) fn shard_lookup(node: &Realtime) -> impl Fn(ThreadId) -> ShardId {
    let slots = LazyCell::new(move || node.router().slot_table());
    move |thread| slots.as_ref().map_or(ShardId(0), |slots| slots.shard_of(Slot::of_thread(thread)))
}

pub(super) fn by_shard<T>(
    shard_of: impl Fn(ThreadId) -> ShardId,
    items: Vec<T>,
    thread: impl Fn(&T) -> ThreadId,
) -> BTreeMap<ShardId, Vec<T>> {
    let mut shards: BTreeMap<ShardId, Vec<T>> = BTreeMap::new();
    for item in items {
        shards.entry(shard_of(thread(&item))).or_default().push(item);
    }
    shards
}
