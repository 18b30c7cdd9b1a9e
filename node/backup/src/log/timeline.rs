//! Detection of nodes that have returned to an earlier state, such as disk snapshots.
//!
//! Their logs then have other entries at indexes that are already backed up, and a replay would mix two histories. A node that
//! detects this makes the cluster begin a [timeline](messenger_proto::timeline). The location names it by its start time, and it
//! needs a new backup.
//!
//! Owns: the comparison of a replica's log with the location, once after each start.
//! Must not know: how entries are shipped.
//! Invariants: the location is read before a leader is confirmed, so the leader has every entry that the location proves.

use super::super::manifest::Origin;
use super::super::store::{BackupStore, BackupStoreError, if_readable};
use super::progress::Progress;
use super::scan::{Scan, inspect};
use super::segments::{Downloads, LogRun};
use super::source::ShardLog;
use messenger_proto::ids::Millis;
use std::collections::BTreeMap;

/// The number of recent backups, and of recent segments, that are compared.
const RECENT: usize = 16;
/// The number of entries that are read to find one with a timestamp.
const LOOKBACK: u64 = 8;
/// The tolerated difference between a leader's timestamps and the cluster's agreed time.
const STAMP_SKEW_MS: u64 = 2_000;

/// What the location proves about a timeline, and has not been compared with this node's logs yet.
#[derive(Debug, Clone, Default)]
pub(super) struct Evidence {
    pub(super) timeline: u64,
    /// For each shard, entries that existed by some time.
    claims: BTreeMap<u32, Vec<(u64, Millis)>>,
}

impl Evidence {
    /// A timeline that started while this node was running needs no comparison.
    pub(super) fn none(timeline: u64) -> Self {
        Self { timeline, claims: BTreeMap::new() }
    }

    /// Also reads the newest segments, because the progress of `timeline` may have been lost or not yet written.
    pub(super) async fn gather(
        store: &BackupStore,
        origin: Origin,
        timeline: u64,
        known: &Progress,
    ) -> Result<Self, BackupStoreError> {
        let since = known.shards.keys().filter_map(|shard| known.through(*shard)).min().unwrap_or(0);
        let newest = Downloads::since(store, origin, Millis(since)).await?.newest(RECENT);
        let mut found = match Scan::read(newest.clone()).await {
            Err(BackupStoreError::MissingKey(_)) => Box::pin(newest.summaries()).await?,
            scan => scan?.timelines,
        };
        found.entry(timeline).or_default().merge(known);
        let (timeline, progress) = found.pop_last().unwrap_or_default();
        let mut evidence = Self::none(timeline);
        for (shard, spans) in progress.shards {
            evidence.claims.insert(
                shard,
                spans.iter().filter(|it| it.through > 0).map(|it| (it.last, Millis(it.through))).collect(),
            );
        }
        for id in store.backups().await?.into_iter().rev().take(RECENT) {
            let Some(backup) = if_readable(store.manifest(id).await)? else { continue };
            let Some(time) = backup.finished_at.filter(|_| backup.origin() == origin && backup.made_at.0.0 >= timeline)
            else {
                continue;
            };
            for entry in backup.shards {
                evidence.claims.entry(entry.shard).or_default().push((entry.applied, time.0));
            }
        }
        Ok(evidence)
    }

    /// Starts a new timeline if a log contradicts the evidence. A follower that is behind is compared later.
    pub(super) async fn compare(
        &mut self,
        shard: u32,
        log: &dyn ShardLog,
        is_current: bool,
        now: Millis,
    ) -> Result<(), BackupStoreError> {
        for (index, time) in self.claims.remove(&shard).unwrap_or_default() {
            let is_behind = log.applied() < index;
            if is_behind && !is_current {
                self.claims.entry(shard).or_default().push((index, time));
            } else if is_behind || stamp_at(shard, log, index).await? > time.0 + STAMP_SKEW_MS {
                tracing::warn!(
                    shard,
                    "the shard has returned to an earlier state; the continuous backup needs a new base backup"
                );
                *self = Self::none(now.0.max(self.timeline + 1));
                break;
            }
        }
        Ok(())
    }

    /// The last entry that may be purged before the comparison.
    pub(super) fn purge_limit(&self, shard: u32) -> u64 {
        self.claims
            .get(&shard)
            .into_iter()
            .flatten()
            .map(|(index, _)| index.saturating_sub(LOOKBACK))
            .min()
            .unwrap_or(u64::MAX)
    }
}

/// The last timestamp up to an entry, or 0 if it has been purged.
async fn stamp_at(shard: u32, log: &dyn ShardLog, index: u64) -> Result<u64, BackupStoreError> {
    let after = index.saturating_sub(LOOKBACK).max(log.start());
    if after >= index {
        return Ok(0);
    }
    Ok(inspect(&LogRun { shard, after, batches: log.batches(after, index, usize::MAX).await? })?.last_stamp)
}
