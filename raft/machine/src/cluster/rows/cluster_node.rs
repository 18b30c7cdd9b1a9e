//! Row of a node, in the meta group.
//!
//! Layout: `03 | index BE64`, where the index is the position in the cluster record's list.
//! Owns: its key.
//! Must not know: when the row is written or read.

use crate::engine::rows::key::row_key;
use messenger_proto::meta::NodeInfo;

row_key! {
    pub struct ClusterNodeKey[0x03] => NodeInfo { index: u64 }
}
