//! The state of the scrubber, which checks files, segments of cold history and backups in *passes*.
//!
//! Owns: that state, and the command and query that store and read it.
//! Must not know: when a pass runs, or what its cursor means.

use crate::asset::{AssetId, KeptAsset};
use crate::ids::{IncarnationId, Millis};
use crate::wire::{Wire, WireError};
use bytes::Bytes;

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
    }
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
