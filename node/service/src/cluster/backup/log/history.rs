//! The times to which a cluster can be restored.
//!
//! Owns: which backup a restore starts from, and which entries and splits it applies.
//! Must not know: what the entries contain.
//! Invariants: a plan never crosses a gap, and its shards cover every slot exactly once.

use super::super::manifest::{Manifest, Origin};
use super::super::store::{BackupStore, BackupStoreError};
use super::NODE_SKEW_MS;
use super::progress::{Progress, Span, SplitPoint};
use messenger_proto::ids::Millis;

/// A period in which every moment can be restored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Window {
    /// The earliest time.
    pub from: Millis,
    /// The latest time.
    pub to: Millis,
}

/// The backups and the shipped log of one cluster.
#[derive(Debug)]
pub struct History {
    /// Oldest first, and never empty.
    pub(super) backups: Vec<Manifest>,
    pub(super) progress: Progress,
}

/// What a restore to a point in time applies.
#[derive(Debug, Clone)]
pub struct Plan {
    pub(super) base: Manifest,
    /// Entries with a later timestamp are not applied.
    pub(super) cutoff: Option<Millis>,
    /// The available entries of each shard, including the children of `splits`.
    pub(super) shards: Vec<Span>,
    /// The splits that followed the backup.
    pub(super) splits: Vec<SplitPoint>,
    pub(super) files: bool,
    has_gap: bool,
}

impl Plan {
    pub(super) fn new(base: &Manifest, progress: &Progress, cutoff: Option<Millis>) -> Self {
        let files = progress.files || base.files().is_some();
        let mut plan = Self { base: base.clone(), cutoff, shards: vec![], splits: vec![], files, has_gap: false };
        for entry in &base.shards {
            plan.add_shard(progress, entry.applied, base.made_at.0.0);
        }
        for (child, split) in progress.splits.range(base.shards.len() as u32..) {
            let is_next = *child as usize == plan.shards.len();
            let parent = plan.shards.get_mut(split.parent as usize);
            let Some(parent) = parent.filter(|it| it.after < split.index && split.index <= it.last) else { continue };
            if is_next && cutoff.is_none_or(|cutoff| split.time <= cutoff.0) {
                plan.splits.push(*split);
                plan.add_shard(progress, split.index, split.time);
            } else {
                // Shard ids are consecutive, so a split cannot be applied without all earlier ones.
                (parent.last, parent.through) = (split.index - 1, parent.through.min(split.time));
            }
        }
        plan
    }

    /// Adds the next shard, whose rows are complete up to the entry `after` and the time `through`.
    fn add_shard(&mut self, progress: &Progress, after: u64, through: u64) {
        let spans = progress.spans(self.shards.len() as u32);
        let span = spans.iter().find(|span| (span.after..=span.last).contains(&after));
        let (last, through) = span.map_or((after, through), |span| (span.last, span.through.max(through)));
        self.has_gap |= spans.iter().any(|span| span.after > last);
        self.shards.push(Span { after, last, through });
    }

    /// The result contains every change that was acknowledged before this time.
    #[must_use]
    pub fn time(&self) -> Millis {
        self.cutoff.unwrap_or_else(|| Millis(self.shards.iter().map(|shard| shard.through).min().unwrap_or(0)))
    }

    /// The backup that the log is applied to.
    #[must_use]
    pub fn base(&self) -> &Manifest {
        &self.base
    }

    /// The number of shards in the result.
    #[must_use]
    pub fn shard_count(&self) -> usize {
        self.shards.len()
    }

    /// Whether any shard has entries to apply. That is possible even if [`Self::time`] is the time of the backup.
    #[must_use]
    pub fn has_entries(&self) -> bool {
        self.shards.iter().any(|shard| shard.last > shard.after)
    }

    /// Whether some shipped entries cannot be applied, because earlier ones are missing.
    #[must_use]
    pub fn has_gap(&self) -> bool {
        self.has_gap
    }
}

impl History {
    /// Reads the history of every cluster that has a readable backup in the location.
    ///
    /// # Errors
    /// [`BackupStoreError`] if the location cannot be read.
    pub async fn read_all(store: &BackupStore) -> Result<Vec<Self>, BackupStoreError> {
        let mut all: Vec<Self> = Vec::new();
        for backup in store.backups().await? {
            let manifest = match store.manifest(backup).await {
                Ok(manifest) if !manifest.replayed && !manifest.recovered => manifest,
                Ok(_) | Err(BackupStoreError::Damaged(_)) => continue,
                Err(error) => return Err(error),
            };
            if let Some(known) = all.iter().position(|history| history.origin() == manifest.origin()) {
                all[known].backups.push(manifest);
            } else {
                let progress = Progress::of_cluster(store, manifest.origin()).await?;
                all.push(Self { backups: vec![manifest], progress });
            }
        }
        Ok(all)
    }

    /// The cluster.
    #[must_use]
    pub fn origin(&self) -> Origin {
        self.backups[0].origin()
    }

    fn window_of(&self, base: &Manifest) -> Option<Window> {
        let (from, to) = (base.finished_at?.0, Plan::new(base, &self.progress, None).time());
        (from < to).then_some(Window { from, to })
    }

    /// The restorable periods, oldest first.
    #[must_use]
    pub fn windows(&self) -> Vec<Window> {
        let mut windows: Vec<Window> = self.backups.iter().filter_map(|base| self.window_of(base)).collect();
        windows.sort_unstable_by_key(|window| window.from);
        windows.dedup_by(|next, kept| {
            let overlaps = next.from <= kept.to;
            if overlaps {
                kept.to = kept.to.max(next.to);
            }
            overlaps
        });
        windows
    }

    /// Plans a restore to `time`; `None` if no window contains it.
    #[must_use]
    pub fn at(&self, time: Millis) -> Option<Plan> {
        let contains = |window: Window| (window.from..=window.to).contains(&time);
        let base = self.backups.iter().rfind(|base| self.window_of(base).is_some_and(contains))?;
        let mut plan = Plan::new(base, &self.progress, Some(time));
        // Without this limit, the search for an idle shard's next entry could read the rest of the log.
        if let Some(later) = self.backups.iter().find(|later| later.made_at.0.0 > time.0 + NODE_SKEW_MS) {
            for (shard, entry) in plan.shards.iter_mut().zip(&later.shards) {
                shard.last = shard.last.min(entry.applied);
            }
        }
        Some(plan)
    }

    /// Plans a restore of everything that was shipped. A shard that stopped shipping early does not hold back the others.
    #[must_use]
    pub fn latest(&self) -> Plan {
        Plan::new(&self.backups[self.backups.len() - 1], &self.progress, None)
    }
}

/// Whether the log that is being shipped cannot be applied to this backup, so that a new one is needed.
///
/// # Errors
/// [`BackupStoreError`] if the location cannot be read.
pub async fn has_gap(store: &BackupStore, newest: &Manifest) -> Result<bool, BackupStoreError> {
    let progress = Progress::of_cluster(store, newest.origin()).await?;
    Ok(newest.finished_at.is_none() || Plan::new(newest, &progress, None).has_gap)
}
