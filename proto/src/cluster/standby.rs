//! A standby cluster, which applies the shipped log of its primary until an operator promotes it.
//!
//! Owns: its state in the cluster record, the commands that follow, promote and demote, and the copy of the signing secrets.
//! Must not know: where the log is stored, or what an entry does.

use crate::asset::AssetId;
use crate::ids::{BackupId, ClusterId, IncarnationId, Millis};
use crate::meta::{ClusterState, SigningSecret};
use crate::split::Split;
use crate::timeline::{HistoryStamp, TimelineId};
use bytes::Bytes;

/// A shard applies no entries while this many changes of file storage are waiting.
pub const FILE_CHANGES_MAX: usize = 2_000;

crate::wire_struct! {
    /// The part of the cluster record that describes a standby. It remains after the promotion.
    pub struct StandbyState {
        /// The primary.
        1 => cluster: ClusterId,
        2 => incarnation: Option<IncarnationId>,
        /// The primary's timeline.
        3 => timeline: TimelineId,
        /// When the backup began that the standby was loaded from.
        4 => base_began_at: Millis,
        /// When that backup had read its last shard. Only a later cut is consistent.
        5 => base_ended_at: Millis,
        6 => progress: StandbyProgress,
        /// The promotion has begun, and `progress` is final.
        7 => is_promoted: bool,
    }
}

crate::wire_struct! {
    /// How far a standby has followed the log. It advances in rounds, each of which applies the entries before a time.
    #[derive(Default)]
    pub struct StandbyProgress {
        /// The time of the latest round that has begun. No shard has applied an entry from this time or later.
        1 => target: Millis,
        /// The time of the latest complete round, or 0 before the first.
        2 => cut: Millis,
        /// Every shard has applied the primary's [`SealShard`].
        3 => is_sealed: bool,
        /// The number of changes of file storage that wait for the primary to ship a part.
        4 => pending_files: u32,
        /// Why the standby cannot continue, and the remedy.
        5 => problem: Option<String>,
    }
}

impl StandbyState {
    /// The standby has every change that the primary acknowledged before this time.
    #[must_use]
    pub fn complete_until(&self) -> Millis {
        self.progress.cut.max(self.base_began_at)
    }

    /// Whether all shards have the state of one moment.
    #[must_use]
    pub fn is_consistent(&self) -> bool {
        self.progress.cut == self.progress.target && self.progress.cut > self.base_ended_at
    }

    /// Whether the primary was demoted, and the standby has all of its changes.
    #[must_use]
    pub fn is_lossless(&self) -> bool {
        self.progress.is_sealed && self.progress.cut == self.progress.target
    }
}

impl ClusterState {
    /// The state of a cluster that is a standby, or has been one.
    #[must_use]
    pub fn standby_state(&self) -> Option<&StandbyState> {
        self.history.as_ref()?.standby.as_ref()
    }

    /// The same, until the promotion is complete.
    #[must_use]
    pub fn standby(&self) -> Option<&StandbyState> {
        self.standby_state().filter(|_| self.restore.is_some())
    }

    /// Whether the cluster rejects changes, so that its standby can take over.
    #[must_use]
    pub fn is_demoted(&self) -> bool {
        self.history.as_ref().is_some_and(|history| history.is_demoted)
    }
}

crate::wire_struct! {
    /// Ends the following, and begins a timeline.
    pub struct BeginPromotion {
        1 => timeline: TimelineId,
        /// Otherwise the command is rejected unless [`StandbyState::is_consistent`].
        2 => allows_inconsistency: bool,
    }
}

crate::wire_struct! {
    /// Makes the nodes serve clients, after every shard has applied [`PromoteShard`].
    pub struct EndPromotion {
        /// The primary's secrets. If there are none, the cluster keeps its own.
        1 => signing_secrets: Vec<SigningSecret>,
        /// Also confirms the timeline.
        2 => confirms: bool,
        /// The primary split shards automatically.
        3 => auto_split: bool,
    }
}

crate::wire_struct! {
    /// Sets [`ClusterState::is_demoted`].
    pub struct SetDemoted { 1 => is_demoted: bool }
}

crate::wire_struct! {
    /// Makes an unused shard store the rows of a backup unchanged, so that it can apply the log that follows them.
    pub struct BeginFollowing {
        1 => backup: BackupId,
        /// The last entry of the primary's shard whose effects the backup has.
        2 => applied: u64,
    }
}

crate::wire_struct! {
    /// Applies entries of the primary's shard, and skips those that are applied already. It stops after one that commits a split.
    #[derive(Default)]
    pub struct FollowLog {
        /// The index before the first entry.
        1 => after: u64,
        /// The encoded command batch of each entry, which is empty if the entry has no commands.
        2 => batches: Vec<Bytes>,
        /// The changes of file storage that have been made.
        3 => settled: Vec<FileChange>,
    }
}

crate::wire_struct! {
    /// A part of a file, or a segment of cold history, that the followed entries have added or deleted.
    #[derive(Copy, PartialOrd, Ord)]
    pub struct FileChange { 1 => file: AssetId, 2 => part: u64, 3 => is_deleted: bool }
}

crate::wire_struct! {
    /// The reply to [`FollowLog`].
    #[derive(Default)]
    pub struct FollowedShard {
        /// The last applied entry of the primary's shard.
        1 => applied: u64,
        /// The split that this entry committed. The shard continues after it has split at the same slot.
        2 => split: Option<Split>,
        /// The changes that file storage still needs.
        3 => files: Vec<FileChange>,
        /// The primary's shard is sealed.
        4 => is_sealed: bool,
    }
}

crate::wire_struct! {
    /// Turns a following shard into an ordinary one.
    pub struct PromoteShard {
        /// The new timeline, which the shard's leader may not have received yet.
        1 => history: HistoryStamp,
        /// See [`StandbyState::is_lossless`].
        2 => is_lossless: bool,
    }
}

crate::wire_struct! {
    /// Makes a shard reject all changes, or accept them again. In the shipped log, it proves that no change follows.
    pub struct SealShard { 1 => is_sealed: bool }
}

crate::wire_struct! {
    /// The cluster's signing secrets, encrypted with a key that no backup contains. Empty if the nodes have no such key.
    #[derive(Default)]
    pub struct EscrowedSecrets {
        /// The start of the timeline, and the epoch, of the cluster record that had them.
        1 => timeline: Millis,
        2 => epoch: u64,
        3 => key_id: u64,
        /// The encrypted [`SigningSecretList`].
        4 => ciphertext: Bytes,
        /// [`ClusterState::auto_split`], which a promotion also adopts.
        5 => auto_split: bool,
    }
}

crate::wire_struct! {
    /// The content of [`EscrowedSecrets`].
    pub struct SigningSecretList { 1 => secrets: Vec<SigningSecret> }
}

crate::wire_struct! {
    /// Stores the secrets in a shard, whose log a standby follows, unless it has those of a later record.
    pub struct EscrowSecrets { 1 => escrow: EscrowedSecrets }
}

crate::wire_struct! {
    /// Returns the [`EscrowedSecrets`].
    pub struct EscrowedSecretsQuery {}
}
