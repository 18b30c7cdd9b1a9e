//! Cluster record, kept by the meta group: nodes, placement and epoch.
//!
//! Owns: nodes, placement, epoch, and the commands that change them.
//! Must not know: how a placement is computed (see the router) or carried out (see the raft crate).
//! Invariants: placement is intent, a group's own membership is truth; the epoch grows with every change.

mod location;

pub use location::{JoinNode, RelocateNode};

use crate::ids::{BackupId, ClusterId, IncarnationId, Millis, NodeId, RunId, ShardId, StoreId};
use crate::secret_rotation::{RetireSigningSecrets, RotateSigningSecret};
use crate::split::Split;
use crate::timeline::{BeginTimeline, ClusterHistory};
use crate::version::{Version, Versions};
use crate::wire::{Field, Wire, WireError};
use bytes::Bytes;
use prost::encoding::WireType;

/// What a refusal names as wrong that is about the versions a node speaks.
pub const VERSIONS_FIELD: &str = "versions";
/// The most shards that a cluster can be created with or split into.
pub const SHARDS_MAX: u32 = 4_096;
/// The most removed nodes that the record keeps.
pub const REMOVED_MAX: usize = 100;

crate::wire_code! {
    /// Where a node is in its life.
    pub enum NodeState {
        1 => Active = "active",
        2 => Draining = "draining",
        3 => Removed = "removed",
        /// It was silent for so long that what it held is made anew elsewhere; active again once it answers.
        4 => Absent = "absent",
    }
}

crate::wire_struct! {
    /// One run of a node on its data directory, from a start to the end of the process.
    #[derive(Copy)]
    pub struct Run {
        /// Counts the starts of the directory, from 1.
        1 => number: u64,
        /// Drawn at the start, so that a copy of the directory that starts as well has another one.
        2 => id: RunId,
    }
}

crate::wire_struct! {
    /// A node of the cluster.
    pub struct NodeInfo {
        1 => id: NodeId,
        2 => zone: String,
        /// `host:port` for clients.
        3 => client_addr: String,
        /// `host:port` for other nodes.
        4 => peer_addr: String,
        /// `host:port` for operators.
        5 => admin_addr: String,
        6 => state: NodeState,
        /// The data directory the node was registered with; `None` until it first checked in.
        7 => store: Option<StoreId>,
        /// What it spoke when it last started.
        8 => versions: Versions,
        /// The run in which it last checked in.
        9 => run: Option<Run>,
        /// The store in which it keeps photos and files, if it does.
        10 => files: Option<StoreId>,
    }
}

crate::wire_struct! {
    /// Where a shard should live.
    pub struct ShardPlacement {
        1 => shard: ShardId,
        /// In preference order; the first is the preferred leader.
        2 => replicas: Vec<NodeId>,
        /// The members the group was, or is to be, initialized with.
        3 => first_members: Vec<NodeId>,
        /// It is, or was, meant to live elsewhere than on its first members: nobody initializes its group any more.
        90 => moved: bool,
        /// An operator cancelled its move: it does not begin to move again until one says so, or a node it is on goes.
        91 => held: bool,
    }
}

crate::wire_struct! {
    /// Everything the meta group knows.
    pub struct ClusterState {
        1 => cluster: ClusterId,
        /// Grows by one with every change; 0 before the bootstrap.
        2 => epoch: u64,
        /// 32 bytes; see [`crate::thread_id::ClusterSecret`].
        3 => secret: Bytes,
        4 => nodes: Vec<NodeInfo>,
        /// One per shard, in order; none while the cluster waits for a backup.
        5 => shards: Vec<ShardPlacement>,
        /// Replicas of each shard, as many as there can be now.
        6 => replication: u32,
        /// Replicas that each shard should have once there are nodes enough; 0 in a record from before there was a wish,
        /// and means [`ClusterState::replication`].
        90 => wished: u32,
        /// No shard begins to move; those that move arrive.
        91 => moves_paused: bool,
        /// The version in force: what logs and rows may hold.
        92 => version: Version,
        /// The cluster was made to take a backup in, and has not done so yet: it serves nobody.
        95 => restore: Option<Restore>,
        /// The backup that it began with.
        96 => restored: Option<BackupId>,
        /// Drawn when the cluster was made, so that one that is made anew under the same id is another one; clusters of the first
        /// release have none.
        97 => incarnation: Option<IncarnationId>,
        /// What the cluster signs with for people who have accounts here, the newest last. A restore replaces it.
        98 => signing_secrets: Vec<SigningSecret>,
        /// The completed splits, oldest first. They created the last shards.
        99 => splits: Vec<Split>,
        /// The oldest split in progress. Its child is not in `shards` yet.
        100 => splitting: Option<Split>,
        /// Whether shards split without an operator's command.
        101 => auto_split: bool,
        /// The splits that began after `splitting`, oldest first. They copy their rows, but commit in turn.
        102 => concurrent_splits: Vec<Split>,
        /// The ACME account and certificate that all nodes share. Backups omit them.
        103 => acme: Option<Box<AcmeRevision>>,
        /// The cluster is on a new timeline, which waits for [`MetaCommand::ConfirmRestore`].
        1900 => restore_unconfirmed: bool,
        /// See [`crate::restore::NoteRestore`].
        1901 => restore_note: Option<String>,
        /// See [`crate::timeline`].
        2300 [Timelines] => history: Option<Box<ClusterHistory>>,
    }
}

crate::wire_struct! {
    /// One revision of the cluster's ACME account and certificate.
    pub struct AcmeRevision {
        /// Counts from 1.
        1 => number: u64,
        /// Up to 64 KiB, which the meta group does not interpret.
        2 => state: SecretBytes,
    }
}

/// Secret bytes, which are never shown.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretBytes(pub Bytes);

impl std::fmt::Debug for SecretBytes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SecretBytes(..)")
    }
}

impl Field for SecretBytes {
    fn write(&self, tag: u32, buf: &mut Vec<u8>) {
        self.0.write(tag, buf);
    }
    fn merge(slot: &mut Option<Self>, wire_type: WireType, buf: &mut Bytes) -> Result<(), WireError> {
        let mut inner = None;
        Bytes::merge(&mut inner, wire_type, buf)?;
        *slot = inner.map(Self);
        Ok(())
    }
    fn missing() -> Option<Self> {
        Bytes::missing().map(Self)
    }
}

crate::wire_struct! {
    /// A secret that tokens and one-time codes of accounts are made with.
    pub struct SigningSecret {
        /// From 1; the next one has the next number.
        1 => number: u32,
        2 => since: Millis,
        /// 32 random bytes.
        3 => secret: SecretBytes,
        /// The end of its grace period, if a rotation has replaced it.
        920 => retires_at: Option<Millis>,
        /// Whether it replaces the cluster secret in [`crate::secret_rotation::TicketKeys`].
        921 => signs_tickets: bool,
    }
}

impl SigningSecret {
    /// A secret that signs no tickets and has not been replaced.
    #[must_use]
    pub fn new(number: u32, since: Millis, secret: SecretBytes) -> Self {
        Self { number, since, secret, retires_at: None, signs_tickets: false }
    }
}

crate::wire_struct! {
    /// What a cluster takes in before it serves.
    pub struct Restore {
        /// `None` until an operator names one.
        1 => backup: Option<BackupId>,
    }
}

crate::wire_enum! {
    /// A change to the cluster's record.
    pub enum MetaCommand {
        /// Makes the record; refused when it exists.
        1 => Bootstrap(ClusterState),
        /// A node names the data directory it runs on; refused when another one is registered under its id.
        2 => CheckIn(CheckIn),
        /// Replaces nodes and placement; refused unless `based_on` is the epoch in force.
        3 => Replace(ReplacePlacement),
        /// A new node asks for an id; one that asked before, by its data directory, has the id it was given then.
        90 => Join(JoinNode),
        /// Changes the addresses and the zone of the node that sends it.
        925 => Relocate(RelocateNode),
        /// A node is to go, or to stay after all, or is gone.
        91 => Change(ChangeNode),
        /// Shards may move, or not.
        92 => Moves(ChangeMoves),
        /// A version is to be in force; refused while some node does not speak it.
        4 => Finalize(Finalize),
        /// A cluster that waits for a backup takes this one in.
        95 => BeginRestore(BeginRestore),
        /// All of it is in.
        96 => EndRestore(EndRestore),
        /// Confirms the current timeline.
        1900 => ConfirmRestore(crate::restore::ConfirmRestore),
        /// Starts an unconfirmed timeline after a rollback.
        2300 [Timelines] => BeginTimeline(BeginTimeline),
        2850 [Standby] => ReportStandby(crate::standby::StandbyProgress),
        2851 [Standby] => FollowSplit(BeginSplit),
        2852 [Standby] => BeginPromotion(crate::standby::BeginPromotion),
        2853 [Standby] => EndPromotion(crate::standby::EndPromotion),
        2854 [Standby] => SetDemoted(crate::standby::SetDemoted),
        /// Replaces the note of a restore that has not begun.
        1901 => NoteRestore(crate::restore::NoteRestore),
        /// A new secret to sign with; the one before the last is worth nothing any more.
        98 => AddSigningSecret(AddSigningSecret),
        /// Starts a split.
        200 => BeginSplit(BeginSplit),
        /// Lists the child. Sent only after the parent's log has committed the split.
        201 => FinishSplit(EndSplit),
        /// Removes the split in progress. Sent only after the parent's log has aborted it.
        202 => ClearSplit(EndSplit),
        /// Switches automatic splitting on or off.
        203 => AutoSplit(ChangeAutoSplit),
        /// Changes the placement of some shards, if `based_on` is the current epoch.
        204 => Place(PlaceShards),
        /// Replaces the ACME state, if this is its next revision.
        205 => StoreAcme(AcmeRevision),
        /// Changes the number of replicas that each shard should have.
        206 => SetReplicas(SetReplicas),
        /// Adds a signing secret, and limits how long the earlier ones are accepted.
        920 => RotateSigningSecret(RotateSigningSecret),
        /// Deletes the signing secrets whose grace period has ended.
        921 => RetireSigningSecrets(RetireSigningSecrets),
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::Place`].
    pub struct PlaceShards {
        1 => based_on: u64,
        /// Only the shards that change.
        2 => shards: Vec<ShardPlacement>,
        /// The new number of replicas per shard, or 0 to keep it.
        3 => replication: u32,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::SetReplicas`].
    pub struct SetReplicas {
        /// One of [`crate::redundancy::REPLICA_COUNTS`].
        1 => count: u32,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::BeginSplit`].
    pub struct BeginSplit {
        1 => parent: ShardId,
        /// The child's first slot. Together with `parent`, it identifies a repeated command.
        2 => at: u32,
        /// The command is rejected if automatic splitting has been switched off.
        3 => automatic: bool,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::FinishSplit`] and [`MetaCommand::ClearSplit`].
    pub struct EndSplit { 1 => split: Split }
}

crate::wire_struct! {
    /// See [`MetaCommand::AutoSplit`].
    pub struct ChangeAutoSplit { 1 => enabled: bool }
}

crate::wire_struct! {
    /// See [`MetaCommand::BeginRestore`].
    pub struct BeginRestore {
        1 => backup: BackupId,
        /// The secret of the cluster that it is of.
        2 => secret: Bytes,
        /// As many shards as that cluster had.
        3 => shards: Vec<ShardPlacement>,
        4 => replication: u32,
        /// The splits that created the last of `shards`.
        5 => splits: Vec<Split>,
        /// The timeline that the restore starts.
        6 [Timelines] => timeline: Option<BeginTimeline>,
        /// Makes the cluster a standby, which starts no timeline until it is promoted.
        2850 [Standby] => standby: Option<Box<crate::standby::StandbyState>>,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::AddSigningSecret`].
    pub struct AddSigningSecret {
        /// One above the newest there is; nothing happens if that is there.
        1 => number: u32,
        2 => secret: SecretBytes,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::EndRestore`].
    pub struct EndRestore { 1 => backup: BackupId }
}

crate::wire_struct! {
    /// See [`MetaCommand::CheckIn`].
    pub struct CheckIn {
        1 => node: NodeId,
        2 => store: StoreId,
        3 => versions: Versions,
        /// The run that the node is in.
        4 => run: Option<Run>,
        /// The run that the record had, which the node has found in its own data directory.
        5 => found: Option<RunId>,
        /// The store in which it keeps photos and files, if it does, as far as that is known.
        6 => files: Option<StoreId>,
        /// No other node was ready when this one started, so the cluster begins a run.
        7 [Timelines] => begins_run: bool,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::Finalize`].
    pub struct Finalize { 1 => version: Version }
}

crate::wire_struct! {
    /// See [`MetaCommand::Replace`].
    pub struct ReplacePlacement {
        1 => based_on: u64,
        2 => nodes: Vec<NodeInfo>,
        3 => shards: Vec<ShardPlacement>,
        /// Replicas of each shard from now on; 0 for as before.
        90 => replication: u32,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::Change`].
    pub struct ChangeNode {
        1 => node: NodeId,
        2 => state: NodeState,
        /// Also if shards have fewer replicas without it.
        3 => fewer_replicas: bool,
    }
}

crate::wire_struct! {
    /// See [`MetaCommand::Moves`].
    pub struct ChangeMoves { 1 => paused: bool }
}

impl NodeInfo {
    /// Where it listens.
    #[must_use]
    pub fn addresses(&self) -> [&str; 3] {
        [&self.client_addr, &self.peer_addr, &self.admin_addr]
    }
}

impl ClusterState {
    /// A node of the cluster, be it one that was removed.
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&NodeInfo> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// A hash of the record. The epoch is not enough to compare two copies: a node that starts on old data can make them diverge.
    #[must_use]
    pub fn digest(&self) -> u64 {
        xxhash_rust::xxh3::xxh3_64(&self.to_wire())
    }

    /// The state of a node, including a removed one that the record no longer lists.
    #[must_use]
    pub fn state_of(&self, id: NodeId) -> Option<NodeState> {
        self.node(id).map(|node| node.state).or_else(|| {
            let forgets = self.nodes.len() - self.present().count() >= REMOVED_MAX;
            (forgets && self.nodes.iter().any(|node| node.id > id)).then_some(NodeState::Removed)
        })
    }

    /// Whether a node was removed, even if the record no longer lists it.
    #[must_use]
    pub fn was_removed(&self, id: NodeId) -> bool {
        self.state_of(id) == Some(NodeState::Removed)
    }

    /// The command that gives this record a new placement of all shards. It contains only the differences.
    #[must_use]
    pub fn placement_change(&self, mut shards: Vec<ShardPlacement>, replication: u32) -> MetaCommand {
        let based_on = self.epoch;
        shards.retain(|new| self.shards.get(new.shard.0 as usize) != Some(new));
        MetaCommand::Place(PlaceShards { based_on, shards, replication })
    }

    /// The nodes that were not removed.
    pub fn present(&self) -> impl Iterator<Item = &NodeInfo> {
        self.nodes.iter().filter(|node| node.state != NodeState::Removed)
    }

    /// The highest version that every node speaks; if that is in force, the highest one that any does. So who asks for it is
    /// told who does not speak it yet.
    #[must_use]
    pub fn next_version(&self) -> Version {
        let newest = || self.present().map(|node| node.versions.newest);
        let by_all = newest().min().unwrap_or(self.version);
        if by_all > self.version { by_all } else { newest().max().unwrap_or(self.version).max(self.version) }
    }

    /// The split of a shard at a slot, whether it is complete or in progress.
    #[must_use]
    pub fn split_at(&self, parent: ShardId, at: u32) -> Option<Split> {
        self.splits.iter().copied().chain(self.splits_in_progress()).find(|it| it.parent == parent && it.at == at)
    }

    /// The node that was registered with a data directory.
    #[must_use]
    pub fn node_on(&self, store: StoreId) -> Option<&NodeInfo> {
        self.nodes.iter().find(|node| node.store == Some(store))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tags_are_pinned() {
        let join = JoinNode {
            cluster: ClusterId([1; 16]),
            store: StoreId([2; 16]),
            zone: "b".into(),
            client_addr: "h:1".into(),
            peer_addr: "h:2".into(),
            admin_addr: "h:3".into(),
            versions: Versions::FIRST,
        };
        let mut inner = vec![0x0a, 16];
        inner.extend([1; 16]);
        inner.extend([0x12, 16]);
        inner.extend([2; 16]);
        inner.extend(b"\x1a\x01b\x22\x03h:1\x2a\x03h:2\x32\x03h:3");
        let command = MetaCommand::Join(join);
        let bytes = command.to_wire();
        // Tag 90, of a message.
        assert_eq!(bytes, [&[0xd2, 0x05, inner.len() as u8], &inner[..]].concat());
        assert_eq!(MetaCommand::from_wire(&bytes), Ok(command));
        let change = ChangeNode { node: NodeId(4), state: NodeState::Draining, fewer_replicas: true };
        assert_eq!(MetaCommand::Change(change).to_wire(), [0xda, 0x05, 6, 0x08, 4, 0x10, 2, 0x18, 1]);
        assert_eq!(MetaCommand::Moves(ChangeMoves { paused: true }).to_wire(), [0xe2, 0x05, 2, 0x08, 1]);
        let placed =
            ShardPlacement { shard: ShardId(0), replicas: vec![], first_members: vec![], moved: true, held: true };
        assert!(placed.to_wire().ends_with(&[0xd0, 0x05, 1, 0xd8, 0x05, 1]));
        let absent = ChangeNode { node: NodeId(4), state: NodeState::Absent, fewer_replicas: false };
        assert_eq!(absent.to_wire(), [0x08, 4, 0x10, 4]);
        let replace = ReplacePlacement { based_on: 0, nodes: vec![], shards: vec![], replication: 3 };
        assert_eq!(replace.to_wire(), [0xd0, 0x05, 3]);
        let place = PlaceShards { based_on: 7, shards: vec![], replication: 3 };
        assert_eq!(MetaCommand::Place(place).to_wire(), [0xe2, 0x0c, 4, 0x08, 7, 0x18, 3]);
        let begin = BeginSplit { parent: ShardId(1), at: 9, automatic: true };
        assert_eq!(MetaCommand::BeginSplit(begin).to_wire(), [0xc2, 0x0c, 6, 0x08, 1, 0x10, 9, 0x18, 1]);
        let end = EndSplit { split: Split { number: 7, parent: ShardId(1), child: ShardId(2), at: 9 } };
        assert_eq!(MetaCommand::FinishSplit(end.clone()).to_wire()[..2], [0xca, 0x0c]);
        assert_eq!(MetaCommand::ClearSplit(end).to_wire()[..2], [0xd2, 0x0c]);
        assert_eq!(MetaCommand::AutoSplit(ChangeAutoSplit { enabled: true }).to_wire(), [0xda, 0x0c, 2, 0x08, 1]);
    }
}
