//! The state of the scrubber, which checks files, segments of cold history and backups in *passes*.
//!
//! Owns: that state, and the command and query that store and read it.
//! Must not know: when a pass runs, or what its cursor means.

use crate::asset::{AssetId, KeptAsset};
use crate::ids::{BackupId, IncarnationId, Millis};
use crate::job::JobKind;
use crate::wire::{Wire, WireError};
use bytes::Bytes;

/// The job that runs a slice of a pass. Its payload identifies the pass.
pub const SCRUB: JobKind = JobKind::of("scrub");

/// The maximum encoded length of a [`ScrubState`].
pub const SCRUB_STATE_BYTES_MAX: usize = 64 << 10;

crate::wire_struct! {
    /// Damage that could not be repaired.
    #[derive(Default)]
    pub struct ScrubDamage {
        1 => files: u64,
        2 => segments: u64,
        3 => backup_objects: u64,
        /// Descriptions of the first few findings.
        4 => problems: Vec<String>,
    }
}

crate::wire_struct! {
    /// The progress of one pass.
    pub struct ScrubPass {
        1 => started_at: Millis,
        2 => finished_at: Option<Millis>,
        /// An operator started it, so it runs even if the schedule is off.
        3 => is_requested: bool,
        /// Where it continues; empty at the start.
        4 => cursor: Bytes,
        5 => bytes: u64,
        6 => repaired: u64,
        7 => damage: ScrubDamage,
    }
}

crate::wire_struct! {
    /// Everything that the scrubber stores.
    #[derive(Default)]
    pub struct ScrubState {
        /// Increases by one with each write.
        1 => revision: u64,
        /// The cluster that wrote it. A restored cluster has other storage, and ignores the state in its backup.
        2 => incarnation: Option<IncarnationId>,
        /// The number of passes that were started.
        3 => passes: u64,
        4 => first_started_at: Option<Millis>,
        /// The latest pass, which may have finished.
        5 => pass: Option<ScrubPass>,
        /// The end of the last pass that checked everything.
        6 => completed_at: Option<Millis>,
        /// Findings of earlier passes that the latest one has not superseded.
        7 => earlier_damage: ScrubDamage,
        /// Why the latest pass is waiting, or why it skipped the backups.
        8 => error: Option<String>,
        9 [ScrubBudget] => budget: Option<ScrubBudget>,
    }
}

crate::wire_struct! {
    /// The scrubber's traffic, and the reading of contents, which can take many passes.
    #[derive(Default)]
    pub struct ScrubBudget {
        /// The start of the calendar month that `used_bytes` counts, in milliseconds.
        1 => month: u64,
        2 => used_bytes: u64,
        /// Where the reading continues; empty at the start.
        3 => position: Bytes,
        /// The size of all stored data at the last listing.
        4 => stored_bytes: Option<u64>,
        /// When the reading last reached the end.
        5 => all_read_at: Option<Millis>,
    }
}

/// The maximum encoded length of a [`StorageInventory`].
pub const INVENTORY_BYTES_MAX: usize = 128 << 10;

crate::wire_struct! {
    /// A backup that should exist, and the log that follows it.
    #[derive(Default)]
    pub struct ExpectedBackup {
        1 => id: [u8; 16],
        2 => is_missing: bool,
        /// The log was counted from the start of the backup to this time, in milliseconds.
        3 => log_until: u64,
        4 => log_objects: u64,
        5 => log_bytes: u64,
        /// The location has less than was counted.
        6 => lacks_log: bool,
    }
}

impl ExpectedBackup {
    /// The backup's id.
    #[must_use]
    pub fn backup_id(&self) -> BackupId {
        BackupId(u128::from_be_bytes(self.id))
    }
}

crate::wire_struct! {
    /// An object that every pass reads again, until it is intact or no longer needed.
    pub struct DamagedObject {
        /// Its kind and name.
        1 => name: String,
        2 => problem: String,
    }
}

crate::wire_struct! {
    /// What the cluster expects in its stores, and what it knows to be damaged. Any node can change it.
    #[derive(Default)]
    pub struct StorageInventory {
        /// Increases by one with each write.
        1 => revision: u64,
        /// See [`ScrubState::incarnation`].
        2 => incarnation: Option<IncarnationId>,
        /// A hash of the backup location that `backups` describes.
        3 => place: u64,
        /// Oldest first.
        4 => backups: Vec<ExpectedBackup>,
        5 => damaged: Vec<DamagedObject>,
        /// When a failed read last added to `damaged`.
        6 => reported_at: Option<Millis>,
        /// When a node last could not determine why a read had failed, because file storage did not respond.
        7 => read_failed_at: Option<Millis>,
    }
}

impl Wire for Box<StorageInventory> {
    fn encode_to(&self, buf: &mut Vec<u8>) {
        StorageInventory::encode_to(self, buf);
    }

    fn decode_from(buf: Bytes) -> Result<Self, WireError> {
        StorageInventory::decode_from(buf).map(Self::new)
    }
}

crate::wire_struct! {
    /// Replaces the inventory. Fails with `conflict` unless its revision follows the stored one.
    pub struct SaveStorageInventory { 1 => inventory: Box<StorageInventory> }
}

impl SaveStorageInventory {
    /// The encoded length of the inventory.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.inventory.to_wire().len()
    }
}

crate::wire_struct! {
    /// Reads the inventory.
    pub struct StorageInventoryQuery {}
}

impl Wire for Box<ScrubState> {
    fn encode_to(&self, buf: &mut Vec<u8>) {
        ScrubState::encode_to(self, buf);
    }

    fn decode_from(buf: Bytes) -> Result<Self, WireError> {
        ScrubState::decode_from(buf).map(Self::new)
    }
}

crate::wire_struct! {
    /// Replaces the state. Fails with `conflict` unless its revision follows the stored one.
    pub struct SaveScrubState { 1 => state: Box<ScrubState> }
}

impl SaveScrubState {
    /// The encoded length of the state.
    #[must_use]
    pub fn weight(&self) -> usize {
        self.state.to_wire().len()
    }
}

crate::wire_struct! {
    /// Reads the state.
    pub struct ScrubStateQuery {}
}

crate::wire_struct! {
    /// Requests the next files of a shard, including incomplete and deleted ones.
    pub struct StoredFilesQuery { 1 => after: Option<AssetId> }
}

impl StoredFilesQuery {
    /// The maximum number of files in a response.
    pub const PAGE: usize = 16;
}

crate::wire_struct! {
    /// See [`StoredFilesQuery`].
    pub struct StoredFiles { 1 => files: Vec<KeptAsset> }
}
