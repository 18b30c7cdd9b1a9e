//! The state that every replica of a group has after a migration.
//!
//! Owns: the checks of the directories, the choice of each group's rows and entries, and the trial run of those entries.
//! Must not know: how the state is written.
//! Invariants: the directories are only read. The rows come from the replica that has applied the most, so that as few entries as
//! possible are applied with newer rules. The entries come from the newest log, which has every acknowledged one.

use super::old_entries::is_old;
use super::{Migrated, MigrationError, Skipped, original};
use crate::entry::Entry;
use crate::store::codec::AppliedRow;
use crate::store::offline::{OfflineStore, StoredReplica};
use crate::store::{OpenError, StoredMembership, Vote};
use crate::types::{BatchBytes, GroupId, META_GROUP};
use messenger_machine::replay::Replay;
use messenger_machine::tables::{Direction, TableError, Tables};
use messenger_proto::command::CommandBatch;
use messenger_proto::ids::{LogIndex, NodeId};
use messenger_proto::meta::ClusterState;
use messenger_proto::version::Version;
use messenger_proto::wire::Wire;
use openraft::EntryPayload;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// The origin of a group's rows.
pub(super) enum Rows {
    /// The directory at this position in the list.
    Directory(usize),
    /// The migration has computed these keys and values.
    Computed(Vec<(Vec<u8>, Vec<u8>)>),
}

pub(super) struct GroupPlan {
    pub(super) group: GroupId,
    pub(super) rows: Rows,
    pub(super) applied: AppliedRow,
    pub(super) membership: StoredMembership,
    /// The entries after `applied`. None of them is old.
    pub(super) entries: Vec<Entry>,
    pub(super) vote: Vote,
    /// The positions of the directories that receive the replica.
    pub(super) holders: Vec<usize>,
}

pub(super) struct Plan {
    pub(super) groups: Vec<GroupPlan>,
    pub(super) report: Migrated,
}

struct Directory<'a> {
    position: usize,
    root: &'a Path,
    store: OfflineStore,
}

impl From<TableError> for MigrationError {
    fn from(TableError(why): TableError) -> Self {
        Self::Unusable(why)
    }
}

impl Plan {
    /// Returns `None` if no directory needs a migration.
    pub(super) fn read(roots: &[PathBuf], lost: &[NodeId]) -> Result<Option<Self>, MigrationError> {
        let (directories, from) = open_all(roots)?;
        let mut groups = BTreeSet::new();
        for Directory { root, store, .. } in &directories {
            groups.extend(store.groups().map_err(|error| OpenError::of(root, &error))?);
        }
        let mut plan = Self { groups: Vec::new(), report: Migrated { from, entries: 0, skipped: Vec::new() } };
        let (mut is_needed, mut record) = (from < Version::FLOOR, None);
        for group in groups {
            let mut replicas = Vec::new();
            for directory in &directories {
                let replica = directory.store.stored(group).map_err(|error| OpenError::of(directory.root, &error))?;
                is_needed |= replica.entries.iter().any(is_old);
                replicas.push(replica);
            }
            let Some((mut chosen, rows)) = choose(group, &directories, &replicas)? else { continue };
            let rows = plan.try_entries(&mut chosen, rows)?;
            if group == META_GROUP {
                record = finish_metadata(&mut chosen, rows)?;
            }
            plan.groups.push(chosen);
        }
        if is_needed && !plan.groups.is_empty() {
            check_complete(record.as_ref(), &directories, lost, &plan.groups)?;
        }
        if is_needed {
            roots.iter().try_for_each(|root| original::check(root))?;
        }
        Ok(is_needed.then_some(plan))
    }

    /// Gives a group's entries a version that nodes run, and applies them to a copy of the rows to find those that have no effect.
    fn try_entries(&mut self, plan: &mut GroupPlan, mut rows: Replay) -> Result<Replay, MigrationError> {
        for entry in &mut plan.entries {
            let EntryPayload::Normal(BatchBytes(bytes)) = &mut entry.payload else { continue };
            let (group, index) = (plan.group, LogIndex(entry.log_id.index));
            self.report.entries += 1;
            let batch = match CommandBatch::decode_from(bytes.clone()) {
                Ok(batch) => CommandBatch { version: batch.version.max(Version::FLOOR), ..batch },
                Err(error) => {
                    self.report.skipped.push(Skipped { group, index, reason: format!("it cannot be read: {error}") });
                    entry.payload = EntryPayload::Blank;
                    continue;
                }
            };
            *bytes = batch.to_wire().into();
            let results =
                if group == META_GROUP { rows.meta_results(index, &batch)? } else { rows.results(index, &batch)? };
            for refusal in results.into_iter().filter_map(Result::err) {
                let reason = format!("a command was rejected: {}", refusal.detail);
                self.report.skipped.push(Skipped { group, index, reason });
            }
        }
        Ok(rows)
    }
}

/// Returns the directories that belong to a node, and the oldest format.
fn open_all(roots: &[PathBuf]) -> Result<(Vec<Directory<'_>>, Version), MigrationError> {
    let (mut directories, mut oldest) = (Vec::<Directory<'_>>::new(), Version(u32::MAX));
    let mut first_incarnation = None;
    for (position, root) in roots.iter().enumerate() {
        let unusable = |why: String| Err(MigrationError::Unusable(format!("{} {why}", root.display())));
        let Some(format) = crate::store::format::read(root)? else {
            return unusable(
                "does not exist or is not a data directory: specify the node's `data_dir`, which contains `format` and `db`".into(),
            );
        };
        oldest = oldest.min(format);
        let Some(store) = OfflineStore::open(root)? else { continue };
        let (cluster, node) = (store.identity.cluster, store.identity.node);
        if !store.is_intact {
            let reason =
                format!("its log is damaged. In a cluster of several nodes, migrate the others with --without {node}");
            return Err(OpenError::Corrupt { path: root.clone(), reason }.into());
        }
        for other in &directories {
            if other.store.identity.cluster != cluster {
                return unusable(format!("belongs to a different cluster than {}", other.root.display()));
            } else if other.store.identity.node == node {
                return unusable(format!("and {} both belong to node {node}", other.root.display()));
            }
        }
        let metadata = store.replica(META_GROUP).map_err(|error| OpenError::of(root, &error))?;
        if let Some(record) = metadata.map(|replica| Replay::new(replica.rows).record()).transpose()?.flatten() {
            let (other, incarnation) = *first_incarnation.get_or_insert((root, record.incarnation));
            if incarnation != record.incarnation {
                return unusable(format!("and {} belong to different clusters that have the same id", other.display()));
            }
        }
        directories.push(Directory { position, root, store });
    }
    Ok((directories, oldest))
}

/// Combines the replicas of a group, of which there is one per directory. Returns `None` if all are empty.
fn choose(
    group: GroupId,
    directories: &[Directory<'_>],
    replicas: &[StoredReplica],
) -> Result<Option<(GroupPlan, Replay)>, MigrationError> {
    let all = || directories.iter().zip(replicas).filter(|(_, replica)| replica.last().is_some());
    let furthest = all().max_by_key(|(_, replica)| replica.applied.log_id);
    let newest = all().map(|(_, replica)| replica).max_by_key(|replica| replica.last());
    let (Some((source, base)), Some(newest)) = (furthest, newest) else { return Ok(None) };
    let applied = base.applied.log_id;
    if newest.applied.log_id != applied && !newest.entries.iter().any(|entry| Some(entry.log_id) == applied) {
        let why = format!(
            "the logs of group {group} contradict each other: a directory is from another history of the cluster"
        );
        return Err(MigrationError::Unusable(why));
    }
    let entries: Vec<Entry> = newest.entries.iter().filter(|entry| Some(entry.log_id) > applied).cloned().collect();
    let voted =
        replicas.iter().filter_map(|replica| replica.vote).map(|vote| (vote.leader_id.term, vote.leader_id.node_id));
    let led = newest.last().map(|last| (last.leader_id.term, last.leader_id.node_id));
    let (term, node) = voted.chain(led).max().unwrap_or_default();
    // A member lacks its replica if it has not applied the split that created the group, and now it never will.
    let holders = directories.iter().zip(replicas).filter(|(directory, replica)| {
        replica.last().is_some() || base.membership.membership().get_node(&directory.store.identity.node.0).is_some()
    });
    let plan = GroupPlan {
        group,
        rows: Rows::Directory(source.position),
        applied: base.applied,
        membership: base.membership.clone(),
        entries,
        vote: Vote::new(term, node),
        holders: holders.map(|(directory, _)| directory.position).collect(),
    };
    Ok(Some((plan, Replay::new(source.store.rows(group, base.applied.generation)))))
}

/// Replaces the meta group's entries with their result, in which a version that nodes run is active. Returns the record.
fn finish_metadata(plan: &mut GroupPlan, mut rows: Replay) -> Result<Option<ClusterState>, MigrationError> {
    for entry in plan.entries.drain(..) {
        plan.applied.log_id = Some(entry.log_id);
        if let EntryPayload::Membership(membership) = entry.payload {
            plan.membership = StoredMembership::new(Some(entry.log_id), membership);
        }
    }
    rows.activate_floor()?;
    let mut computed = Vec::new();
    rows.scan(&[], &[u8::MAX], Direction::Forward, &mut |key, value| {
        computed.push((key.to_vec(), value.to_vec()));
        ControlFlow::Continue(())
    })?;
    plan.rows = Rows::Computed(computed);
    Ok(rows.record()?)
}

/// Checks that no other directory can have an acknowledged entry that these lack, or can be migrated separately.
fn check_complete(
    record: Option<&ClusterState>,
    directories: &[Directory<'_>],
    lost: &[NodeId],
    groups: &[GroupPlan],
) -> Result<(), MigrationError> {
    let Some(record) = record else {
        return Err(MigrationError::Unusable(
            "no directory has the cluster's metadata: specify those of all nodes".into(),
        ));
    };
    let is_here = |node: NodeId| directories.iter().any(|directory| directory.store.identity.node == node);
    if let Some(node) = lost.iter().find(|node| is_here(**node) || record.node(**node).is_none()) {
        let why = if is_here(*node) { "its directory is specified too" } else { "the cluster has no such node" };
        return Err(MigrationError::Unusable(format!("--without names node {node}, but {why}")));
    }
    let started = record.present().filter(|node| node.store.is_some()).map(|node| node.id);
    let missing: Vec<NodeId> = started.filter(|node| !is_here(*node) && !lost.contains(node)).collect();
    if !missing.is_empty() {
        return Err(MigrationError::MissingNodes(missing));
    }
    let voters = groups.iter().flat_map(|plan| plan.membership.membership().get_joint_config());
    let voters = voters.map(|voters| voters.iter().copied().map(NodeId).collect());
    let is_lost = |nodes: Vec<NodeId>| 2 * nodes.iter().filter(|node| !is_here(**node)).count() > nodes.len();
    if voters.chain(record.shards.iter().map(|shard| shard.replicas.clone())).any(is_lost) {
        let why =
            "a shard has lost the majority of its replicas: use `messenger recover`, which also reads old formats";
        return Err(MigrationError::Unusable(why.into()));
    }
    Ok(())
}
