//! The comparison of a cluster's stored log with the times that it lists.
//!
//! Owns: which entries are missing, and which files and blocks the others need.
//! Must not know: how a file or a block is verified.
//! Invariants: the progress is read before the segments, so a shipment in progress is never reported as damage.

use super::super::files::BackupFile;
use super::super::manifest::Manifest;
use super::super::store::{BackupStore, BackupStoreError};
use super::history::History;
use super::plan::Plan;
use super::progress::Progress;
use super::records::Records;
use super::scan::{Position, Scan};
use super::segments::Downloads;
use messenger_proto::asset::{AssetId, WholeAsset};
use messenger_proto::cold::StoredBlock;
use messenger_proto::command::Op;
use std::collections::{BTreeMap, BTreeSet};

/// Uploads that backups have as incomplete, and that the log may continue.
pub(in super::super) type Uploads = BTreeMap<AssetId, BackupFile>;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) enum CopyState {
    Shipped,
    Pending,
    /// The node was not required to copy the file.
    NotShipped,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) struct Group {
    pub(in super::super) state: CopyState,
    /// Whether the entries follow the newest backup.
    pub(in super::super) is_latest: bool,
}

#[derive(Default)]
pub(in super::super) struct Needs {
    pub(in super::super) files: Vec<BackupFile>,
    pub(in super::super) blocks: Vec<StoredBlock>,
}

#[derive(Default)]
pub(in super::super) struct Audit {
    pub(in super::super) faults: Vec<String>,
    /// The path of each fault that is an unreadable object.
    pub(in super::super) paths: Vec<(String, String)>,
    /// One line for each segment whose key is missing, and for the entries that such segments may have.
    pub(in super::super) locked: Vec<String>,
    /// Whether entries after the newest backup are missing.
    pub(in super::super) is_latest_damaged: bool,
    pub(in super::super) repaired: u64,
    pub(in super::super) needs: BTreeMap<Group, Needs>,
}

/// Reads the log that follows the backups of `recorded`. With `repairs`, it rebuilds damaged progress objects, and fails
/// if a key is missing.
pub(in super::super) async fn audit(
    store: &BackupStore,
    recorded: &History,
    uploads: &Uploads,
    repairs: bool,
) -> Result<Audit, BackupStoreError> {
    let (origin, mut audit) = (recorded.origin(), Audit::default());
    let mut downloads = Downloads::since(store, origin, recorded.backups[0].made_at.0).await?;
    downloads.locked = (!repairs).then(Vec::new);
    let scan = Scan::read(downloads).await?;
    audit.locked = scan.locked;
    let mut history = recorded.clone();
    history.merge(&scan.timelines);
    let (plans, nothing) = (history.plans(), Progress::default());
    for plan in &plans {
        let (found, before) = (scan.timelines.get(&plan.route.timeline).unwrap_or(&nothing), audit.faults.len());
        for (shard, span) in (0..).zip(&plan.shards) {
            let Some((after, last)) = found.first_missing(shard, span.after, span.last) else { continue };
            let entries = format!("shard {shard}: log entries {} to {last}", after + 1);
            if audit.locked.is_empty() {
                audit.faults.push(format!("{entries} are damaged or missing"));
            } else {
                audit.locked.push(format!("{entries} are in no segment that these keys can read"));
            }
        }
        audit.is_latest_damaged = audit.faults.len() > before;
    }
    let mut damaged = scan.damaged;
    for name in &recorded.damaged {
        let rebuilt = Progress { pending_parts: Vec::new(), ..history.timelines[&name.timeline].clone() };
        if repairs && Box::pin(Records::rebuild(store, origin, *name, &rebuilt)).await? {
            audit.repaired += 1;
        } else {
            damaged.push(name.place(origin));
        }
    }
    audit.paths = damaged.iter().map(|place| (format!("{place} in {store} is damaged"), place.to_string())).collect();
    audit.faults.extend(audit.paths.iter().map(|(line, _)| line.clone()));
    audit.needs = needs(scan.references, recorded, &plans, uploads.clone());
    Ok(audit)
}

pub(super) fn needs(
    references: BTreeMap<Position, (Vec<Op>, Option<bool>)>,
    recorded: &History,
    plans: &[Plan],
    uploads: Uploads,
) -> BTreeMap<Group, Needs> {
    let pending: BTreeSet<u128> =
        recorded.timelines.values().flat_map(|it| &it.pending_parts).map(|(file, _)| *file).collect();
    let (mut needs, mut files) = (BTreeMap::<Group, Needs>::new(), Files { uploads, complete: BTreeSet::new() });
    // The pictures and videos that are still being processed at the end of the log.
    let mut originals = BTreeMap::<AssetId, (Group, BackupFile)>::new();
    for (position, (ops, copies_files)) in references {
        let progress = recorded.timelines.get(&position.timeline);
        let is_recorded =
            progress.is_some_and(|it| it.first_missing(position.shard, position.index - 1, position.index).is_none());
        let copies_files = copies_files.unwrap_or(progress.is_some_and(|it| it.files));
        if !plans.iter().any(|plan| plan.applies(position)) {
            continue;
        }
        let is_latest = plans.last().is_some_and(|plan| plan.applies(position));
        let state_of =
            |id: u128| if is_recorded && !pending.contains(&id) { CopyState::Shipped } else { CopyState::Pending };
        for op in ops {
            // Each part repeats its block, which is needed from the first part on.
            if let Op::CommitBlocks(op) = &op
                && op.part.is_none_or(|part| op.blocks.iter().any(|block| block.span.first == part.first))
            {
                // The command has no count, and a block has at least one message.
                let blocks = op.blocks.iter().map(|&block| StoredBlock { block, messages: 1, content_last: None });
                needs.entry(Group { state: state_of(op.segment.0), is_latest }).or_default().blocks.extend(blocks);
            }
            let is_original =
                matches!(&op, Op::ExtendAsset(op) if op.whole.as_ref().is_some_and(|whole| whole.process));
            for file in files.completed_by(&op) {
                let state = if copies_files { state_of(file.id.0) } else { CopyState::NotShipped };
                if is_original {
                    // Processing can replace the original before a node copies it, so its absence is not damage.
                    let state = if state == CopyState::Pending { state } else { CopyState::NotShipped };
                    originals.insert(file.id, (Group { state, is_latest }, file));
                } else {
                    originals.remove(&file.id);
                    needs.entry(Group { state, is_latest }).or_default().files.push(file);
                }
            }
        }
    }
    for (group, file) in originals.into_values() {
        needs.entry(group).or_default().files.push(file);
    }
    needs
}

/// Follows uploads through the log. The log also has the repeated and outdated commands that their shards rejected.
struct Files {
    uploads: Uploads,
    complete: BTreeSet<AssetId>,
}

impl Files {
    /// The files that get their complete content: an upload's, or the result of processing it.
    fn completed_by(&mut self, op: &Op) -> Vec<BackupFile> {
        let file = |id, parts: &[u64], size, whole: &WholeAsset| BackupFile {
            id,
            parts: parts.to_vec(),
            size,
            sha256: Some(whole.sha256.clone()),
        };
        match op {
            Op::ExtendAsset(op) if !self.complete.contains(&op.asset) => {
                let upload = self.uploads.entry(op.asset).or_insert(BackupFile {
                    id: op.asset,
                    parts: Vec::new(),
                    size: 0,
                    sha256: None,
                });
                if upload.size != op.from {
                    return Vec::new();
                }
                upload.parts.truncate(op.keep as usize);
                upload.parts.extend(&op.parts);
                upload.size = op.to;
                let whole = op.whole.as_ref().filter(|whole| whole.process || self.complete.insert(op.asset));
                Vec::from_iter(whole.map(|whole| file(op.asset, &upload.parts, op.to, whole)))
            }
            Op::ProcessedAsset(op) if self.complete.insert(op.asset) => {
                let thumbnail =
                    op.thumbnail.as_ref().map(|made| file(made.asset, &[made.part], made.size, &made.whole));
                thumbnail.into_iter().chain([file(op.asset, &op.parts, op.size, &op.whole)]).collect()
            }
            _ => Vec::new(),
        }
    }
}

/// The files that were shipped after a backup.
pub(in super::super) async fn shipped_after(
    store: &BackupStore,
    base: &Manifest,
) -> Result<Vec<BackupFile>, BackupStoreError> {
    let mut files = Vec::new();
    for history in History::of_backups(store, std::slice::from_ref(base)).await? {
        let found = audit(store, &history, &Uploads::new(), false).await?;
        if let Some(why) = found.locked.into_iter().next() {
            return Err(BackupStoreError::MissingKey(why));
        }
        for needs in found.needs.into_values() {
            files.extend(needs.files);
        }
    }
    Ok(files)
}
