//! Verification of a backup location, for `messenger backup verify`, pruning and the scrubber.
//!
//! Owns: what "intact" means: every listed backup and time has all of its rows, log entries, blocks and files.
//! Must not know: how the result is reported.
//! Invariants: every needed object is read and compared with its checksum. An object that several backups share is read once.

mod contents;
mod copies;
mod inspection;
mod messages;
mod removal;

pub use inspection::{Findings, Inspection};
pub(super) use messages::{check_rows, has_all_messages};
pub use removal::remove_damaged;

use super::catalog::Catalog;
use super::chunks::ChunkName;
use super::files::segments::{block_in_row, by_segment};
use super::files::{self, BackupFile, LocalFiles, Spares};
use super::key::Generation;
use super::log::{self, History, Uploads};
use super::manifest::{Manifest, Origin, ShardEntry};
use super::store::{BackupStore, BackupStoreError, unless_damaged};
use copies::{Checker, Finding, Requirement};
use futures_util::future::{join_all, try_join_all};
use messenger_machine::assets;
use messenger_proto::asset::{AssetId, KeptAsset};
use messenger_proto::cold::BlockLocation;
use messenger_proto::ids::BackupId;
use messenger_proto::restore::{Row, Whole, chain};
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The number of objects that are read concurrently.
const CONCURRENCY: usize = 8;

/// The backups to verify, each with the log that follows it.
#[derive(Debug, Clone, Copy)]
pub enum Scope {
    /// All in the location.
    All,
    /// Those of one cluster.
    Cluster(Origin),
    /// One.
    Backup(BackupId),
}

/// What a verification found.
#[derive(Debug, Default)]
pub struct Verified {
    /// The readable backups in the scope, oldest first.
    pub backups: Vec<Manifest>,
    /// One line for each damaged or missing manifest or chunk.
    pub faults: Vec<String>,
    /// One line for each damaged or missing part of the log.
    pub log_faults: Vec<String>,
    /// One line for each damaged or missing copy of a file or a segment.
    pub damaged_files: Vec<String>,
    /// One line for each backup or part of the log that was not verified, because its secret key is missing.
    pub locked: Vec<String>,
    /// The path of the object that each line of damage is about, if there is a single one.
    pub paths: BTreeMap<String, String>,
    /// The files that were never copied, for example because file storage had lost them.
    pub omitted_files: BTreeSet<AssetId>,
    /// The number of new files and segments that nodes have yet to copy.
    pub pending_files: u64,
    /// Whether the newest backup or the log that follows it is damaged.
    pub is_newest_damaged: bool,
    /// The newest backup, if its manifest is damaged. It is then not among `backups`.
    pub unreadable_newest: Option<BackupId>,
    /// Whether any backup is followed by a log.
    pub has_log: bool,
    /// The number of files that the newest backup references.
    pub files: u64,
    /// Their bytes.
    pub file_bytes: u64,
    /// One line for each of them that the given file storage lacks.
    pub missing_files: Vec<String>,
    /// The number of objects that were repaired.
    pub repaired: u64,
}

impl Verified {
    /// All damage in the location.
    pub fn damage(&self) -> impl Iterator<Item = &String> {
        self.faults.iter().chain(&self.damaged_files).chain(&self.log_faults)
    }

    /// Whether every listed backup and time restores whole.
    #[must_use]
    pub fn is_intact(&self) -> bool {
        self.damage().next().is_none()
            && self.locked.is_empty()
            && self.omitted_files.is_empty()
            && self.pending_files == 0
    }

    fn record(&mut self, findings: Vec<Finding>) {
        for finding in findings {
            match finding {
                Finding::Intact => {}
                Finding::Repaired => self.repaired += 1,
                Finding::Pending => self.pending_files += 1,
                Finding::Omitted(file) => drop(self.omitted_files.insert(file)),
                Finding::Damaged(line, place) => {
                    self.paths.extend(place.map(|place| (line.clone(), place.to_string())));
                    self.damaged_files.push(line);
                }
            }
        }
    }
}

/// A request to verify a location.
pub struct Verification<'a> {
    /// The backups.
    pub scope: Scope,
    /// File storage: a source for repairs, or else a store that must have the newest backup's files.
    pub media: Option<&'a LocalFiles>,
    /// Whether damaged copies are replaced. Otherwise nothing is written.
    pub repairs: bool,
}

impl Verification<'_> {
    /// Reads everything in the scope.
    ///
    /// # Errors
    /// [`BackupStoreError`] if a store is unavailable, or if there is no secret key, which implies nothing about the backups.
    /// Repairs need all secret keys.
    pub async fn run(&self, store: &BackupStore) -> Result<Verified, BackupStoreError> {
        if self.repairs {
            store.require_secret_keys()?;
        }
        store.require_any_secret_key()?;
        let mut found = Verified::default();
        let Catalog { backups, unreadable, .. } = self.unlocked(store, &mut found.locked).await?;
        let histories = History::of_backups(store, &backups).await?;
        let checker = Checker { spares: Spares::new(store), media: self.media, repairs: self.repairs };
        let mut walk =
            Walk { store, checker, found: Verified::default(), uploads: Uploads::new(), seen: Seen::default() };
        let newest = backups.last().map(|backup| backup.backup_id);
        for shard in 0..backups.iter().map(|backup| backup.shards.len()).max().unwrap_or(0) {
            walk.seen = Seen::default();
            for backup in backups.iter().rev() {
                let Some(entry) = backup.shards.get(shard) else { continue };
                let is_newest = newest == Some(backup.backup_id);
                let ships_files = histories.iter().any(|history| history.ships_files_after(backup));
                Box::pin(walk.shard(entry, ships_files, is_newest)).await?;
                walk.found.is_newest_damaged = is_newest && walk.found.damage().next().is_some();
                walk.conclude(backup.backup_id, &mut found).await?;
            }
        }
        for origin in histories.iter().map(History::origin).collect::<Vec<_>>() {
            // Each repetition has fewer backups, which bounds the loop.
            loop {
                let remaining = store.backups().await?;
                let own: Vec<_> = backups
                    .iter()
                    .filter(|it| it.origin() == origin && remaining.contains(&it.backup_id))
                    .cloned()
                    .collect();
                let Some(history) = History::of_backups(store, &own).await?.pop() else { break };
                Box::pin(walk.log(&history, newest)).await?;
                if walk.conclude(own[0].backup_id, &mut found).await? {
                    break;
                }
            }
        }
        found.backups = backups;
        found.unreadable_newest = unreadable.iter().map(|(id, _)| *id).max().filter(|id| Some(*id) > newest);
        found.is_newest_damaged |= found.unreadable_newest.is_some();
        found.faults.extend(unreadable.into_iter().map(|(_, why)| why));
        for lines in [&mut found.faults, &mut found.damaged_files, &mut found.log_faults, &mut found.locked] {
            lines.sort_unstable();
            lines.dedup();
        }
        Ok(found)
    }

    /// The manifests in the scope, except those whose secret key is missing. Each of those adds a line to `skipped`.
    async fn unlocked(&self, store: &BackupStore, skipped: &mut Vec<String>) -> Result<Catalog, BackupStoreError> {
        let all = match self.scope {
            Scope::Backup(id) => Catalog { backups: vec![store.manifest(id).await?], ..Catalog::default() },
            _ => store.catalog().await?,
        };
        let mut catalog = Catalog::default();
        for (id, why) in all.unreadable {
            if all.locked.contains(&id) {
                skipped.push(why);
            } else {
                catalog.unreadable.push((id, why));
            }
        }
        for backup in all.backups {
            if matches!(self.scope, Scope::Cluster(origin) if origin != backup.origin()) {
                continue;
            }
            if store.of(backup.generation()).reads_content() {
                catalog.backups.push(backup);
            } else {
                let what = format!("backup {}", backup.backup_id);
                skipped.push(store.encryption.missing_key(&what, backup.generation().key()).to_string());
            }
        }
        Ok(catalog)
    }
}

/// What has been checked for the current shard.
#[derive(Default)]
struct Seen {
    generation: Generation,
    /// Each with the requirement and the list of omissions that its files were checked with.
    chunks: HashSet<(ChunkName, Option<Requirement>, Option<ChunkName>)>,
    files: HashSet<(AssetId, Option<u64>, Requirement)>,
    blocks: HashSet<BlockLocation>,
}

struct Walk<'a> {
    store: &'a BackupStore,
    checker: Checker<'a>,
    /// The findings since the last call to [`Self::conclude`].
    found: Verified,
    uploads: Uploads,
    seen: Seen,
}

impl Walk<'_> {
    /// Adds the latest findings to `total`. Returns false, and drops them, if their backup has been pruned meanwhile.
    async fn conclude(&mut self, backup: BackupId, total: &mut Verified) -> Result<bool, BackupStoreError> {
        let found = std::mem::take(&mut self.found);
        total.repaired += found.repaired;
        if found.damage().next().is_some() && !self.store.backups().await?.contains(&backup) {
            return Ok(false);
        }
        total.faults.extend(found.faults);
        total.log_faults.extend(found.log_faults);
        total.damaged_files.extend(found.damaged_files);
        total.locked.extend(found.locked);
        total.paths.extend(found.paths);
        total.omitted_files.extend(found.omitted_files);
        total.missing_files.extend(found.missing_files);
        total.pending_files += found.pending_files;
        total.files += found.files;
        total.file_bytes += found.file_bytes;
        total.is_newest_damaged |= found.is_newest_damaged;
        total.has_log |= found.has_log;
        Ok(true)
    }

    /// Records damage as a fault.
    fn readable<T>(&mut self, result: Result<T, BackupStoreError>) -> Result<Option<T>, BackupStoreError> {
        if let Err(BackupStoreError::Damaged(what)) = &result {
            self.found.faults.push(what.clone());
        }
        unless_damaged(result)
    }

    async fn shard(&mut self, entry: &ShardEntry, ships_files: bool, is_newest: bool) -> Result<(), BackupStoreError> {
        let (store, shard) = (&self.store.of(entry.generation), entry.shard);
        if self.seen.generation != entry.generation {
            self.seen = Seen { generation: entry.generation, ..Seen::default() };
        }
        let listed = store.listed(entry).await;
        if let Err(BackupStoreError::Damaged(line)) = &listed {
            self.found.paths.insert(line.clone(), store.chunk_place(shard, entry.list).to_string());
        }
        let Some(mut chunks) = self.readable(listed)? else { return Ok(()) };
        // A restore uses any copy of a file, even if it starts from a backup without files.
        let optional = (ships_files || self.checker.reports_omissions()).then_some(Requirement::Optional);
        let requirement = entry.files.map(|_| Requirement::Own).or(optional);
        let (mut unread, omitted) = (chunks.len(), files::omitted(store, entry).await?);
        chunks.retain(|chunk| {
            self.seen.chunks.insert((chunk.name, requirement, entry.files.and_then(|it| it.missing_list)))
        });
        let (mut whole, mut blocks) = (Whole { rows: 0, digest: 0 }, Vec::new());
        for batch in chunks.chunks(CONCURRENCY) {
            let reads: Vec<_> = batch.iter().map(|chunk| files::rows_in(store, shard, chunk)).collect();
            for (rows, chunk) in join_all(reads).await.into_iter().zip(batch) {
                if let Err(BackupStoreError::Damaged(line)) = &rows {
                    self.found.paths.insert(line.clone(), store.chunk_place(shard, chunk.name).to_string());
                }
                let Some(rows) = self.readable(rows)? else { continue };
                unread -= 1;
                whole.rows += rows.len() as u64;
                whole.digest = rows.iter().fold(whole.digest, |digest, row| chain(digest, &row.key, &row.value));
                blocks.extend(rows.iter().filter_map(|row| block_in_row(&row.key, &row.value)));
                if is_newest {
                    self.count_files(&rows).await?;
                }
                let needed = self.unchecked_files(rows, requirement, &omitted);
                self.found.record(self.checker.files(store, &files::folder(entry.generation, shard), &needed).await?);
            }
        }
        if unread == 0 && !entry.is_of(&whole) {
            self.found.faults.push(format!("shard {shard}: its rows do not match the rows that were backed up"));
        }
        blocks.retain(|it| self.seen.blocks.insert(it.block.location));
        self.found.record(self.checker.segments(store, None, &by_segment(blocks), Requirement::Own).await?);
        Ok(())
    }

    fn unchecked_files(
        &mut self,
        rows: Vec<Row>,
        requirement: Option<Requirement>,
        omitted: &BTreeSet<AssetId>,
    ) -> Vec<(BackupFile, Requirement)> {
        let mut needed = Vec::new();
        for file in rows.into_iter().filter_map(BackupFile::in_row) {
            if file.sha256.is_none() {
                self.uploads.insert(file.id, file);
            } else if let Some(requirement) =
                if omitted.contains(&file.id) { Some(Requirement::Optional) } else { requirement }
                && self.seen.files.insert((file.id, file.parts.first().copied(), requirement))
            {
                needed.push((file, requirement));
            }
        }
        needed
    }

    /// Counts the files of some rows, and looks for them in file storage.
    async fn count_files(&mut self, rows: &[Row]) -> Result<(), BackupStoreError> {
        let files: Vec<_> = rows.iter().filter_map(|row| assets::in_row(&row.key, &row.value)).collect();
        self.found.files += files.len() as u64;
        self.found.file_bytes += files.iter().map(|file| file.asset.size).sum::<u64>();
        let Some(LocalFiles(media, _)) = self.checker.media.filter(|_| !self.checker.repairs) else { return Ok(()) };
        for batch in files.chunks(CONCURRENCY) {
            let lookups: Vec<_> = batch.iter().map(|file| media.has(file)).collect();
            let present = try_join_all(lookups).await?;
            for (KeptAsset { id, asset }, _) in batch.iter().zip(present).filter(|(_, has)| !has) {
                self.found
                    .missing_files
                    .push(format!("{id} ({} bytes, owned by {}) is missing", asset.size, asset.owner));
            }
        }
        Ok(())
    }

    /// Records the findings about the log's copies. Those can have any key, and one that needs a missing key is not damaged.
    async fn record_shipped(&mut self, findings: Vec<Finding>) -> Result<(), BackupStoreError> {
        let mut others = Vec::new();
        for finding in findings {
            if let Finding::Damaged(_, Some(place)) = &finding
                && !self.checker.repairs
                && let Err(error) = self.store.find(place).await
            {
                let BackupStoreError::MissingKey(why) = error else { return Err(error) };
                self.found.locked.push(why);
            } else {
                others.push(finding);
            }
        }
        self.found.record(others);
        Ok(())
    }

    async fn log(&mut self, history: &History, newest: Option<BackupId>) -> Result<(), BackupStoreError> {
        let audit = log::audit(self.store, history, &self.uploads, self.checker.repairs).await?;
        let (folder, has_newest) =
            (log::file_folder(history.origin()), newest == Some(history.latest().base().backup_id));
        self.found.has_log |= !history.windows().is_empty();
        self.found.is_newest_damaged |= has_newest && audit.is_latest_damaged;
        self.found.repaired += audit.repaired;
        self.found.log_faults.extend(audit.faults);
        self.found.locked.extend(audit.locked);
        self.found.paths.extend(audit.paths);
        for (group, needs) in audit.needs {
            let requirement = match group.state {
                log::CopyState::Shipped => Requirement::Any,
                log::CopyState::Pending => Requirement::Pending,
                log::CopyState::NotShipped if self.checker.reports_omissions() => Requirement::Optional,
                log::CopyState::NotShipped => continue,
            };
            let (files, before): (Vec<_>, _) =
                (needs.files.into_iter().map(|file| (file, requirement)).collect(), self.found.damaged_files.len());
            let mut findings = self.checker.files(self.store, &folder, &files).await?;
            findings.extend(
                self.checker.segments(self.store, Some(&folder), &by_segment(needs.blocks), requirement).await?,
            );
            Box::pin(self.record_shipped(findings)).await?;
            self.found.is_newest_damaged |= has_newest && group.is_latest && self.found.damaged_files.len() > before;
        }
        Ok(())
    }
}
