//! Row of a shard's copy of the setting for cold history.
//!
//! Layout: `f7`.
//! Owns: the key and the value.
//! Must not know: when the row is written or read; see [`crate::cold`].
//! Invariants: the tag and the layout never change; the value only gains fields.

use crate::engine::rows::key::row_key;
use messenger_proto::cold::ColdPolicy;

row_key! {
    pub struct ColdShardKey[0xf7] => ColdPolicy;
}
