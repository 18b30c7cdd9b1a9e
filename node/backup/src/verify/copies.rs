//! The check and repair of a location's copies of files and segments.
//!
//! Owns: what the state of one copy means.
//! Must not know: which copies are needed.

use super::super::files::segments::{self, NeededBlocks};
use super::super::files::{self, BackupFile, Condition, Folders, LocalFiles, Spares};
use super::super::store::{BackupStore, BackupStoreError, unless_damaged};
use super::CONCURRENCY;
use futures_util::future::try_join_all;
use messenger_machine::cold::salvage::Salvage;
use messenger_proto::asset::AssetId;
use messenger_proto::cold::{SegmentId, StoredBlock};
use object_store::path::Path as Place;

/// What the location must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Requirement {
    /// A copy in the given folder.
    Own,
    /// A copy anywhere.
    Any,
    /// Nothing yet, because a node is still copying it.
    Pending,
    /// Nothing, but a restore lacks the file without a copy.
    Optional,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Finding {
    Intact,
    Repaired,
    Pending,
    Omitted(AssetId),
    /// The description, and the damaged object's path unless the caller already has it.
    Damaged(String, Option<Place>),
}

pub(super) struct Checker<'a> {
    pub(super) spares: Spares,
    pub(super) media: Option<&'a LocalFiles>,
    pub(super) repairs: bool,
}

impl Checker<'_> {
    /// Whether the location must have every referenced file. With file storage, the files can be backed up by other means.
    pub(super) fn reports_omissions(&self) -> bool {
        self.media.is_none() && !self.repairs
    }

    /// `store` has the generation of the folder.
    pub(super) async fn files(
        &self,
        store: &BackupStore,
        folder: &str,
        files: &[(BackupFile, Requirement)],
    ) -> Result<Vec<Finding>, BackupStoreError> {
        let mut findings = Vec::new();
        for batch in files.chunks(CONCURRENCY) {
            let checks: Vec<_> =
                batch.iter().map(|(file, requirement)| self.file(store, folder, file, *requirement)).collect();
            findings.extend(try_join_all(checks).await?);
        }
        Ok(findings)
    }

    async fn file(
        &self,
        store: &BackupStore,
        folder: &str,
        file: &BackupFile,
        requirement: Requirement,
    ) -> Result<Finding, BackupStoreError> {
        let own = Folders(store, vec![folder.to_owned()]);
        let condition = file.condition(&own).await?;
        if condition == Condition::Intact
            || (condition == Condition::Absent && requirement != Requirement::Own && self.spares.has_file(file).await?)
        {
            return Ok(Finding::Intact);
        }
        if requirement == Requirement::Optional {
            return Ok(Finding::Omitted(file.id));
        }
        // A repair fails as damage if the credentials cannot overwrite the copy.
        let is_copied = match self.media.filter(|_| self.repairs) {
            Some(media) => unless_damaged(file.replace::<_, _, BackupStoreError>(media, &own).await)? == Some(true),
            None => false,
        };
        let is_repaired =
            is_copied || (self.repairs && unless_damaged(self.spares.repair_file(file, &own).await)? == Some(true));
        let is_pending = requirement == Requirement::Pending && condition == Condition::Absent;
        let place = file.parts.first().map(|part| files::place_in(folder, file.id, *part));
        Ok(Finding::of(is_repaired, is_pending, files::damage(own.0, folder, file.id), place))
    }

    /// Checks the copies in a folder of the log, or else those of the backups in the store's generation.
    pub(super) async fn segments(
        &self,
        store: &BackupStore,
        log: Option<&str>,
        needed: &NeededBlocks,
        requirement: Requirement,
    ) -> Result<Vec<Finding>, BackupStoreError> {
        let mut findings = Vec::new();
        for batch in needed.chunks(CONCURRENCY) {
            let checks: Vec<_> =
                batch.iter().map(|(segment, blocks)| self.segment(store, log, *segment, blocks, requirement)).collect();
            findings.extend(try_join_all(checks).await?);
        }
        Ok(findings)
    }

    async fn segment(
        &self,
        store: &BackupStore,
        log: Option<&str>,
        segment: SegmentId,
        blocks: &[StoredBlock],
        requirement: Requirement,
    ) -> Result<Finding, BackupStoreError> {
        let (file, part) = segment.as_part();
        let place = log
            .map_or_else(|| segments::place(store.generation(), segment), |folder| files::place_in(folder, file, part));
        let mut existing = store.find_copy(&place).await?;
        let is_pending = requirement == Requirement::Pending && existing.is_none();
        for other in segments::places(store, segment) {
            if existing.is_none() && requirement != Requirement::Own {
                existing = store.find_copy(&other).await?;
            }
        }
        let mut salvage = Salvage::new(segment, blocks, existing);
        if salvage.is_sound() {
            return Ok(Finding::Intact);
        }
        let mut is_repaired = false;
        if self.repairs {
            if let Some(media) = self.media {
                segments::search(media, &mut salvage).await?;
            }
            self.spares.search(&mut salvage).await?;
            is_repaired = segments::store_repaired(store, &place, &salvage).await?.is_some() && salvage.is_complete();
        }
        Ok(Finding::of(is_repaired, is_pending, segments::damage(store, &place), Some(place)))
    }
}

impl Finding {
    /// The finding for a copy that was not intact.
    fn of(is_repaired: bool, is_pending: bool, damage: String, place: Option<Place>) -> Self {
        match (is_repaired, is_pending) {
            (true, true) => Self::Intact,
            (true, false) => Self::Repaired,
            (false, true) => Self::Pending,
            (false, false) => Self::Damaged(damage, place),
        }
    }
}
