//! Format and storage of backups.
//!
//! Owns: how a shard's rows are cut, named and listed, where that lies, who may write and delete there, and what makes it a
//! backup.
//! Must not know: how nodes are asked, what a row says.
//! Invariants: a backup that is there is whole, until somebody damages it, and then whoever reads it says what is damaged.
//!
//! Rows of a shard come out of one view, in the order of their keys, and are cut into [`chunks`] that are called by their
//! content. So a chunk that a backup has in common with an earlier one is there already: it is neither sent nor written again,
//! and what is read is checked by its name. Where a node knows what changed since the [`prior`] backup, it reads no more than
//! that.

#![forbid(unsafe_code)]

mod catalog;
pub mod chunks;
pub mod coverage;
mod encryption;
mod files;
pub mod frames;
pub mod inventory;
mod key;
mod lease;
pub mod log;
mod make;
pub mod manifest;
pub mod offline;
pub mod prior;
mod prune;
mod read;
pub mod recovery;
mod reuse;
pub mod saved_threads;
pub mod scrub;
mod selection;
mod space;
mod spool;
pub mod standby;
mod store;
mod stored_chunks;
mod summary;
#[cfg(test)]
mod tests;
pub mod timelines;
mod totp_keys;
mod verify;

pub use files::segments::by_segment;
pub use files::{
    BackupFile, Condition, CopiedFiles, FileSink, FileSource, FileStorage, LocalFiles, RestoredFiles, Restorer, Spares,
};
pub use key::{BackupKey, Generation, KeyId};
pub use make::{MadeShard, MakeError, Making};
pub use prune::{PROTECTED_DAYS, PrunePolicy, Pruned, prune};
pub use read::{Part, parts};
pub use selection::{Selected, Selection, Target, latest_of, select};
pub use space::DataDisk;
pub use store::{BackupStore, BackupStoreError};
pub use summary::without_hidden_keys;
pub use totp_keys::count_unreadable_totp;
pub use verify::{Findings, Inspection, Scope, Verification, Verified, remove_damaged};

use messenger_proto::ids::{BackupId, Millis};

/// The id of a backup that is begun now: it comes after those of earlier times.
#[must_use]
pub fn fresh_id(now: Millis) -> BackupId {
    BackupId((u128::from(now.0) << 80) | (rand::random::<u128>() >> 48))
}

/// When the backup with this id was begun.
#[must_use]
pub fn begun_at(backup: BackupId) -> Millis {
    Millis((backup.0 >> 80) as u64)
}
