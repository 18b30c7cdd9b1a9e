//! Row of a completed split, in the meta group.
//!
//! Layout: `05 | index BE64`, where the index is the position in the cluster record's list.
//! Owns: its key.
//! Must not know: when the row is written or read.

use crate::engine::rows::key::row_key;
use messenger_proto::split::Split;

row_key! {
    pub struct ClusterSplitKey[0x05] => Split { index: u64 }
}
