//! The check of file references in a restored cluster.
//!
//! A thread's shard records which assets its messages reference, and an asset's shard records those threads. A restore can lose
//! the second record, because shards are backed up at different times. Releases before version 10 could also delete it during a restore.
//!
//! Owns: the query and the command with which a shard's references are checked once.
//! Must not know: how a reference is repaired.

use crate::asset::AssetId;
use crate::ids::ThreadId;

/// The most references in [`UncheckedAssets`].
pub const UNCHECKED_ASSETS_MAX: usize = 100;

crate::wire_struct! {
    /// A thread that needs an asset.
    #[derive(Copy)]
    pub struct AssetReference { 1 => thread: ThreadId, 2 => asset: AssetId }
}

crate::wire_struct! {
    /// Requests the next references that a restored shard has not checked.
    pub struct UncheckedAssetsQuery {}
}

crate::wire_struct! {
    /// See [`UncheckedAssetsQuery`]. It is empty if the check is complete, or if the shard was not restored.
    pub struct UncheckedAssets { 1 => references: Vec<AssetReference> }
}

crate::wire_struct! {
    /// Records that all references up to this one are checked.
    pub struct MarkAssetsChecked { 1 => thread: ThreadId, 2 => asset: AssetId }
}
