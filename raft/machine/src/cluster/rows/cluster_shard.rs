//! Row of a shard's placement, in the meta group.
//!
//! Layout: `04 | index BE64`, where the index is the position in the cluster record's list.
//! Owns: its key.
//! Must not know: when the row is written or read.

use crate::engine::rows::key::row_key;
use messenger_proto::meta::ShardPlacement;

row_key! {
    pub struct ClusterShardKey[0x04] => ShardPlacement { index: u64 }
}
