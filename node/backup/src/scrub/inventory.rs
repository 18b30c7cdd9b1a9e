//! The cluster's expectations of its stores: which backups exist, and which objects are damaged.
//!
//! Owns: reading and changing the [`StorageInventory`], the periodic comparison with the backup location, and the examination of
//! reads that failed on this node.
//! Must not know: the phases of a pass.
//! Invariants: a change is based on the stored revision, so concurrent changes by several nodes are never lost. An unchanged
//! inventory is not written.

use super::check::PassContext;
use super::findings::{Checked, Target};
use super::media::MediaStep;
use super::progress::one_line;
use super::{REQUEST_WITHIN, Scrubber, open_backups, outage};
use crate::inventory::Comparison;
use crate::store::if_readable;
use crate::{LocalFiles, log};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{BackupId, IncarnationId, Millis};
use messenger_proto::request::CommandHeader;
use messenger_proto::scrub::{DamagedObject, SaveStorageInventory, StorageInventory, StorageInventoryQuery};
use messenger_storage::media::{Media, Pace, Suspect};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use xxhash_rust::xxh3::xxh3_64;

/// The damaged objects that are remembered. Listings and later reads find the others again.
pub(super) const DAMAGED_MAX: usize = 64;
/// How often a change is repeated after concurrent ones.
const ATTEMPTS: u32 = 8;
const COMPARE_EVERY: Duration = Duration::from_mins(1);
/// The log has many objects, so it is listed in only one of this many comparisons.
const LOG_EVERY: u32 = 60;
const COMPARE_WITHIN: Duration = Duration::from_mins(30);
const SUSPECTS_EVERY: Duration = Duration::from_secs(1);
/// The pause after a node has examined failed reads, which limits the traffic that repeated failures cause.
const SUSPECTS_PAUSE: Duration = Duration::from_secs(10);
const SEGMENT_WITHIN: Duration = Duration::from_secs(20);
const FILE_WITHIN: Duration = Duration::from_hours(1);
/// An outage is reported for this long, unless a node renews or ends the report.
pub(super) const OUTAGE_REPORTED_MS: u64 = 600_000;

/// Discards an inventory that came from another cluster's backup.
pub(super) fn of_cluster(stored: StorageInventory, incarnation: Option<IncarnationId>) -> StorageInventory {
    if stored.incarnation == incarnation {
        stored
    } else {
        StorageInventory { revision: stored.revision, incarnation, ..StorageInventory::default() }
    }
}

/// Updates the known damage with the result of a step.
pub(super) fn remember(inventory: &mut StorageInventory, checked: &Checked) {
    inventory.damaged.retain(|object| !checked.read_again.contains(&object.name));
    for (target, problem) in checked.objects.iter().take(DAMAGED_MAX) {
        let object = DamagedObject { name: target.to_string(), problem: one_line(problem) };
        if let Some(known) = inventory.damaged.iter_mut().find(|known| known.name == object.name) {
            *known = object;
        } else if inventory.damaged.len() < DAMAGED_MAX {
            inventory.damaged.push(object);
        }
    }
    inventory.damaged.sort_unstable_by(|one, other| one.name.cmp(&other.name));
}

impl Scrubber {
    pub(super) async fn load_inventory(&self) -> Result<StorageInventory, Refusal> {
        if !self.router.has(Feature::BackupInventory) {
            return Ok(StorageInventory::default());
        }
        let stored = self.router.ask(StorageInventoryQuery {}, Instant::now() + REQUEST_WITHIN).await?;
        Ok(of_cluster(*stored, self.origin().incarnation))
    }

    /// Stores `changed` in place of `read`. Returns false if another change came first.
    async fn replace_inventory(&self, read: &StorageInventory, changed: StorageInventory) -> Result<bool, Refusal> {
        if changed == *read || !self.router.has(Feature::BackupInventory) {
            return Ok(true);
        }
        let save =
            SaveStorageInventory { inventory: Box::new(StorageInventory { revision: read.revision + 1, ..changed }) };
        match self.router.run(CommandHeader::INTERNAL, save, Instant::now() + REQUEST_WITHIN).await {
            Err(refusal) if refusal.code == ErrorCode::Conflict => Ok(false),
            saved => saved.map(|_| true),
        }
    }

    pub(super) async fn change_inventory(
        &self,
        change: &(dyn Fn(&mut StorageInventory) + Sync),
    ) -> Result<(), Refusal> {
        for _ in 0..ATTEMPTS {
            let read = self.load_inventory().await?;
            let mut changed = read.clone();
            change(&mut changed);
            if self.replace_inventory(&read, changed).await? {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Compares the backup location with the expected backups, and adds new ones to them.
    pub(super) async fn compare_backups(
        &self,
        lists_log: bool,
        ignored: &mut BTreeSet<BackupId>,
    ) -> Result<(), Refusal> {
        let place = self.backup.as_ref().map_or(0, |config| xxh3_64(config.place.trim_end_matches('/').as_bytes()));
        if !self.is_active() || !self.router.has(Feature::BackupInventory) {
            return Ok(());
        }
        for _ in 0..ATTEMPTS {
            // The leader's own replica has every acknowledged change, and reading it does not wake an idle shard.
            let local = if self.leads() { self.load_local().await } else { None };
            let read = if let Some((_, inventory)) = local { inventory } else { self.load_inventory().await? };
            // The operator has chosen another location, so the backups in the previous one are no longer expected.
            let mut backups = if read.place == place { read.backups.clone() } else { Vec::new() };
            if let Some(config) = self.backup.clone() {
                let store = open_backups(config).await?;
                let comparison = Comparison { store: &store, origin: self.origin(), now: (self.clock)(), lists_log };
                backups = Box::pin(comparison.run(backups, ignored)).await.map_err(outage)?;
                if let Some(newest) = backups.last().filter(|it| lists_log && it.lacks_log && !it.is_missing) {
                    // The schedule then makes a backup that does not need the lost log.
                    if let Some(manifest) = if_readable(store.manifest(newest.backup_id()).await).map_err(outage)? {
                        log::mark_damaged(&store, &manifest).await.map_err(outage)?;
                    }
                }
            }
            let place = if backups.is_empty() { 0 } else { place };
            if self.replace_inventory(&read, StorageInventory { place, backups, ..read.clone() }).await? {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Compares the backups regularly while this node leads.
    pub(super) async fn watch_backups(&self) {
        let (mut ignored, mut rounds) = (BTreeSet::new(), 0_u32);
        loop {
            sleep(COMPARE_EVERY).await;
            if !self.leads() {
                continue;
            }
            let lists_log = rounds.is_multiple_of(LOG_EVERY);
            rounds = rounds.wrapping_add(1);
            if lists_log {
                ignored.clear();
            }
            match timeout(COMPARE_WITHIN, Box::pin(self.compare_backups(lists_log, &mut ignored))).await {
                Ok(Ok(())) => {}
                Ok(Err(refusal)) => tracing::debug!(%refusal, "failed to compare the backups with the inventory"),
                Err(_) => tracing::warn!("timed out comparing the backups with the inventory"),
            }
        }
    }

    /// Examines the files and segments that this node has failed to read, and records their damage.
    pub(super) async fn watch_reads(&self) {
        let Some(media) = &self.media else { return };
        loop {
            sleep(SUSPECTS_EVERY).await;
            let suspects = media.take_suspects();
            if suspects.is_empty() || !self.is_active() || !self.router.has(Feature::BackupInventory) {
                continue;
            }
            let mut is_idle = true;
            for suspect in &suspects {
                match Box::pin(self.examine(media, *suspect)).await {
                    Ok(has_read) => is_idle &= !has_read,
                    Err(refusal) => {
                        tracing::warn!(%refusal, "failed to examine stored data after a failed read; retrying");
                        suspects.range(*suspect..).for_each(|suspect| media.suspect(*suspect));
                        is_idle = false;
                        break;
                    }
                }
            }
            if !is_idle {
                sleep(SUSPECTS_PAUSE).await;
            }
        }
    }

    /// Returns whether the object was read without finding damage.
    async fn examine(&self, media: &Media, suspect: Suspect) -> Result<bool, Refusal> {
        let (inventory, name) = (self.load_inventory().await?, Target::Stored(suspect).to_string());
        if inventory.damaged.len() >= DAMAGED_MAX || inventory.damaged.iter().any(|object| object.name == name) {
            return Ok(false);
        }
        let files = LocalFiles(media.clone(), Pace::new(self.config.bytes_per_second));
        let (pass, mut checked) = (PassContext::default(), Checked::default());
        let examined = {
            let mut step = MediaStep::new(&self.router, &files, None, &pass, &mut checked);
            step.repairs = false;
            let within = if matches!(suspect, Suspect::Segment(_)) { SEGMENT_WITHIN } else { FILE_WITHIN };
            timeout(within, Box::pin(step.examine(suspect))).await.map_err(outage).and_then(|it| it.map_err(outage))
        };
        for problem in &checked.problems {
            tracing::error!(problem, "a read found damage");
        }
        let (now, has_failed) = ((self.clock)(), examined.is_err());
        self.change_inventory(&|inventory| note_read(inventory, &checked, has_failed, now)).await?;
        examined.map(|()| checked.objects.is_empty())
    }
}

fn note_read(inventory: &mut StorageInventory, checked: &Checked, has_failed: bool, now: Millis) {
    remember(inventory, checked);
    if !checked.objects.is_empty() {
        inventory.reported_at = Some(now);
    }
    let recent = inventory.read_failed_at.filter(|at| now.0 < at.0 + OUTAGE_REPORTED_MS / 2);
    inventory.read_failed_at = has_failed.then(|| recent.unwrap_or(now));
}

fn contended() -> Refusal {
    Refusal::new(ErrorCode::Unavailable, "The storage inventory is being changed; try again.")
}
