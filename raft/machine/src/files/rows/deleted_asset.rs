//! Row of a file that its owner has deleted.
//!
//! Layout: `ac | slot BE16 | id BE128 | owner NUL`.
//! Owns: the record that keeps the file from being restored. It has no effect on a file of another owner.
//! Must not know: when the row is written or read.
//! Invariants: the tag and the layout never change.

use crate::engine::rows::Nothing;
use crate::engine::rows::key::row_key;
use messenger_proto::asset::AssetId;
use messenger_proto::ids::UserId;

row_key! {
    pub struct DeletedAssetKey[0xac, slot(asset)] => Nothing { asset: AssetId, owner: UserId }
}
