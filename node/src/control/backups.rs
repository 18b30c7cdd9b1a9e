//! Scheduled backups.
//!
//! Owns: when a backup is due, which node makes it, which backups are kept, and their metrics.
//! Must not know: how a backup is made.
//! Invariants: the meta group's leader makes each backup, and abandons it if it loses leadership. The schedule depends only on the
//! stored backups, so a new leader continues it. A failed backup is retried with backoff. Unrelated clusters' backups are never pruned.

use super::history_watch::HistoryWatch;
use futures_util::future::BoxFuture;
use messenger_backup::manifest::{Manifest, Origin};
use messenger_backup::{BackupStore, BackupStoreError, DataDisk, PrunePolicy, fresh_id, log, prune};
use messenger_base::config::BackupConfig;
use messenger_base::metric_names::{BACKUP_EVERY, BACKUP_FAILURES, BACKUP_LAST, BACKUP_LOG_GAP};
use messenger_base::readiness::Readiness;
use messenger_proto::ids::Millis;
use messenger_proto::rpc::Backoff;
use messenger_raft::blocking;
use messenger_raft::clock::HybridClock;
use messenger_raft::group::host::Host;
use messenger_raft::types::META_GROUP;
use metrics::{counter, gauge};
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Between two looks at which backups there are, at most.
const LOOKS_MAX: Duration = Duration::from_mins(1);
/// Between two looks at whether this node leads still.
const LEADS_EVERY: Duration = Duration::from_millis(500);
/// Before a backup that failed is tried again, the first time; then twice as long, and so on.
const PAUSE: Duration = Duration::from_mins(1);
/// At most.
const PAUSE_MAX: Duration = Duration::from_hours(1);
/// The number of shipments between two checks for a gap in a continuous backup.
const GAP_CHECK_SHIPMENTS: u32 = 3;
/// An idle node checks the location in one of this many rounds.
const IDLE_ROUNDS: u32 = 20;
/// More than the size of any object that a backup writes.
const OBJECT_BYTES_MAX: u64 = 64 << 20;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// Makes a backup of the cluster in a place, through nodes' listeners for operators at these addresses, unless the last argument
/// says why not; what there is to say of it.
pub type MakeBackup = Box<
    dyn Fn(BackupStore, Vec<String>, BoxFuture<'static, String>) -> BoxFuture<'static, Result<String, String>>
        + Send
        + Sync,
>;

/// When to make the next one.
#[derive(Debug)]
struct Rule {
    every: Duration,
    /// Looks that failed one after the other.
    failures: u32,
    /// Whether the last check found that the shipped log does not continue from the newest backup.
    has_gap: bool,
    /// Whether the last backup failed because the data disk is almost full.
    lacks_space: bool,
    /// The time of the newest backup at the last check.
    newest: Option<Millis>,
    /// This node's role, and the sum of its applied indexes, in the last round.
    activity: (bool, u64),
    rounds: log::IdleRounds,
}

impl Rule {
    fn new(every: Duration) -> Self {
        Self {
            every,
            failures: 0,
            has_gap: false,
            lacks_space: false,
            newest: None,
            activity: (false, 0),
            rounds: log::IdleRounds::default(),
        }
    }

    /// Whether this round needs no request to the location.
    fn skips(&mut self, activity: (bool, u64), now: Millis) -> bool {
        let is_unchanged = std::mem::replace(&mut self.activity, activity) == activity;
        self.rounds
            .skips(is_unchanged && self.failures == 0 && !self.has_gap && !self.is_due(self.newest, now), IDLE_ROUNDS)
    }

    fn is_due(&self, newest: Option<Millis>, now: Millis) -> bool {
        let age = newest.map(|newest| Duration::from_millis(now.0.saturating_sub(newest.0)));
        !self.every.is_zero() && age.is_none_or(|age| age >= self.every)
    }

    /// How long until the next look, after one that went well or failed.
    fn pause(&mut self, went_well: bool) -> Duration {
        let most = if self.every.is_zero() { PAUSE_MAX } else { self.every.min(PAUSE_MAX) };
        if went_well {
            self.failures = 0;
            return (most / 4).min(LOOKS_MAX);
        }
        self.failures += 1;
        Backoff { min: PAUSE, max: most }.step(self.failures - 1)
    }
}

/// Which backups are kept; `None` for all.
fn kept(config: &BackupConfig, cluster: Origin, now: Millis) -> Option<PrunePolicy> {
    // Without a schedule, the command that makes the regular backups also prunes them.
    if config.keep == 0 || config.every_seconds == 0 {
        return None;
    }
    let mut period = u64::from(config.keep_days).saturating_mul(DAY_MS);
    if config.is_continuous() {
        // The extra backups that close gaps must not shorten the restorable period.
        period = period.max(u64::from(config.keep) * u64::from(config.every_seconds) * 1_000);
    }
    let since = (period > 0).then(|| Millis(now.0.saturating_sub(period)));
    // A node that can prune has no need to forge a backup in order to delete one.
    Some(PrunePolicy {
        keep: config.keep as usize,
        since,
        only: Some(cluster),
        trusts_recent: true,
        ..PrunePolicy::default()
    })
}

/// The schedule of a node.
pub(crate) struct Backups {
    pub(crate) config: BackupConfig,
    pub(crate) disk: DataDisk,
    pub(crate) make: MakeBackup,
    pub(crate) host: Host,
    pub(crate) clock: HybridClock,
    pub(crate) readiness: Readiness,
    pub(crate) history: Arc<HistoryWatch>,
}

impl Backups {
    /// Makes backups for as long as its task runs.
    pub(crate) async fn follow(self) {
        let mut rule = Rule::new(Duration::from_secs(self.config.every_seconds.into()));
        gauge!(BACKUP_EVERY).set(self.config.every_seconds);
        gauge!(BACKUP_LAST).set(0);
        counter!(BACKUP_FAILURES).increment(0);
        loop {
            while !(self.readiness.is_serving() || self.readiness.is_misconfigured()) {
                sleep(LEADS_EVERY).await;
            }
            let activity = (self.leads(), self.host.replicas().iter().map(|replica| replica.applied_index().0).sum());
            let looked =
                if rule.skips(activity, self.clock.agreed()) { Ok(()) } else { Box::pin(self.look(&mut rule)).await };
            let mut pause = rule.pause(looked.is_ok());
            if self.config.is_continuous() && !std::mem::take(&mut rule.lacks_space) {
                // No later time can be restored until a gap is closed, so checks and retries are frequent.
                let shipments = GAP_CHECK_SHIPMENTS << rule.failures.min(2);
                pause = pause.min(Duration::from_secs(self.config.continuous_seconds.into()) * shipments);
            }
            match looked {
                Ok(()) => {}
                Err(why) if self.leads() => {
                    counter!(BACKUP_FAILURES).increment(1);
                    tracing::error!(why, place = self.config.place, again_in = ?pause, "scheduled backup failed");
                }
                Err(why) => tracing::warn!(why, again_in = ?pause, "this node cannot access the backups"),
            }
            sleep(pause).await;
        }
    }

    fn leads(&self) -> bool {
        self.host.group(META_GROUP).is_some_and(|replica| replica.leads())
    }

    async fn look(&self, rule: &mut Rule) -> Result<(), String> {
        let had_gap = std::mem::take(&mut rule.has_gap);
        let store = open_store(&self.config).await?;
        let cluster = Origin::of(&self.host.record().borrow());
        let newest = find_newest(&store, cluster).await.map_err(one_line)?;
        let known = newest.as_ref().map(|newest| newest.made_at.0);
        rule.newest = known;
        if self.config.is_continuous() {
            rule.has_gap = match &newest {
                // The check reads every node's progress, so only one node runs it.
                Some(newest) => self.leads() && log::has_gap(&store, newest).await.map_err(one_line)?,
                None => true,
            };
            gauge!(BACKUP_LOG_GAP).set(u8::from(rule.has_gap));
        }
        // A new gap gets time to close, because another replica may have the missing entries.
        let needs_base = rule.has_gap && (had_gap || known.is_none());
        let timeline = self.host.record().borrow().timeline().id;
        let is_abandoned = newest.as_ref().is_some_and(|it| it.timeline_id() != timeline && !rule.every.is_zero());
        let is_damaged = match newest.filter(|_| self.leads() && (self.config.is_continuous() || !rule.every.is_zero()))
        {
            Some(newest) => log::marked_damaged(&store, cluster).await.map_err(one_line)? == Some(newest.backup_id),
            None => false,
        };
        // The backups of the abandoned history must stay the newest until the operator has decided against restoring them.
        if self.host.record().borrow().is_unconfirmed() {
            return Ok(());
        }
        if !self.leads() || !(needs_base || is_damaged || is_abandoned || rule.is_due(known, self.clock.agreed())) {
            return Ok(());
        }
        self.history.check_owns_backups().await?;
        if needs_base && known.is_some() {
            tracing::warn!("the shipped log does not continue from the newest backup; making a new one");
        }
        tracing::info!(place = self.config.place, "starting scheduled backup");
        let limited = store.sparing(&self.disk);
        let made = (self.make)(limited.clone(), self.listeners(), Box::pin(superseded(self.host.clone()))).await;
        // The objects of the failed backup would otherwise keep the disk almost full until one succeeds.
        rule.lacks_space = made.is_err() && limited.check_space(OBJECT_BYTES_MAX).await.is_err();
        if rule.lacks_space
            && let Err(why) = self.prune(&store, cluster).await
        {
            tracing::warn!(why, "failed to delete the objects of a failed backup");
        }
        let made = made?;
        tracing::info!(made, "scheduled backup completed");
        rule.has_gap = false;
        if let Some(newest) = find_newest(&store, cluster).await.map_err(one_line)? {
            rule.newest = Some(newest.made_at.0);
            counter!(BACKUP_FAILURES).increment((newest.missing_segments() > 0).into());
            self.prune(&store, cluster).await?;
        }
        Ok(())
    }

    /// Where nodes listen for operators, this one first.
    fn listeners(&self) -> Vec<String> {
        let record = self.host.record().borrow().clone();
        let (own, others): (Vec<_>, Vec<_>) = record.present().partition(|node| node.id == self.host.node());
        own.into_iter().chain(others).map(|node| node.admin_addr.clone()).collect()
    }

    /// Fails only if another timeline owns the location.
    async fn prune(&self, store: &BackupStore, cluster: Origin) -> Result<(), String> {
        self.history.check_owns_backups().await?;
        let now = self.clock.agreed();
        let Some(policy) = kept(&self.config, cluster, now) else { return Ok(()) };
        if store.require_secret_keys().is_err() || store.may_delete().await.is_ok_and(|may_delete| !may_delete) {
            tracing::info!(
                "this node lacks the secret key or the right to delete, so another host must prune the backups"
            );
            return Ok(());
        }
        match prune(store, policy, fresh_id(now)).await {
            Ok(pruned) => {
                for warning in &pruned.warnings {
                    tracing::warn!("{warning}");
                }
                if !pruned.backups.is_empty() {
                    let bytes = pruned.bytes + pruned.file_bytes + pruned.log_bytes;
                    tracing::info!(backups = pruned.backups.len(), bytes, "deleted old backups");
                }
            }
            Err(BackupStoreError::Busy(why)) => tracing::info!(why, "deletion of old backups postponed"),
            Err(error) => tracing::warn!(%error, "failed to delete old backups; retrying after the next backup"),
        }
        Ok(())
    }
}

/// Opens the backup location.
pub(crate) async fn open_store(config: &BackupConfig) -> Result<BackupStore, String> {
    let config = config.clone();
    // A directory may be on a disk that does not respond.
    blocking::run(move || BackupStore::configured(&config)).await.map_err(one_line)?.map_err(one_line)
}

fn one_line(error: impl Display) -> String {
    format!("{error}").replace('\n', " ")
}

/// A time as the value of a gauge.
pub(super) fn seconds(time: Millis) -> u32 {
    u32::try_from(time.0 / 1_000).unwrap_or(u32::MAX)
}

/// Returns the newest backup, and publishes the time of the newest one that has all messages.
async fn find_newest(store: &BackupStore, cluster: Origin) -> Result<Option<Manifest>, BackupStoreError> {
    let newest = store.newest_of(cluster).await?;
    let complete = match &newest {
        Some(backup) if backup.missing_segments() > 0 => {
            store.newest(|it| it.origin() == cluster && it.missing_segments() == 0).await?
        }
        newest => newest.clone(),
    };
    gauge!(BACKUP_LAST).set(complete.map_or(0, |backup| seconds(backup.made_at.0)));
    Ok(newest)
}

/// Resolves once another node is to make backups.
async fn superseded(host: Host) -> String {
    while host.group(META_GROUP).is_some_and(|replica| replica.leads()) {
        sleep(LEADS_EVERY).await;
    }
    "another node has taken over scheduled backups".into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_due_when_the_newest_is_old_enough() {
        let (rule, now) = (Rule::new(Duration::from_hours(2)), Millis(DAY_MS));
        let aged = |hours: u64| Some(Millis(now.0 - hours * DAY_MS / 24));
        assert!(rule.is_due(None, now) && rule.is_due(aged(2), now) && !rule.is_due(aged(1), now));
        assert!(!rule.is_due(Some(Millis(now.0 + 1)), now), "by a clock that is ahead");
        assert!(!Rule::new(Duration::ZERO).is_due(None, now), "nodes only watch");
    }

    #[test]
    fn pauses_grow_with_failures_and_end_with_a_success() {
        let minutes = |rule: &mut Rule| (0..8).map(|_| rule.pause(false).as_secs() / 60).collect::<Vec<_>>();
        let mut rule = Rule::new(Duration::from_hours(24));
        assert_eq!((minutes(&mut rule), rule.pause(true)), (vec![1, 2, 4, 8, 16, 32, 60, 60], LOOKS_MAX));
        assert_eq!(rule.pause(false), PAUSE);
        assert_eq!(minutes(&mut Rule::new(Duration::from_mins(3))), [1, 2, 3, 3, 3, 3, 3, 3], "as often as it is due");
        assert!(Rule::new(Duration::ZERO).pause(false) >= PAUSE);
    }

    #[test]
    fn as_many_are_kept_as_either_bound_wants() {
        let now = Millis(100 * DAY_MS);
        let cluster = Origin::of(&messenger_fixtures::cluster_state());
        let kept = |keep: u32, keep_days: u32| {
            let config = serde_json::json!({ "place": "b", "keep": keep, "keep_days": keep_days, "continuous": false });
            let policy = kept(&serde_json::from_value(config).unwrap(), cluster, now)?;
            assert_eq!(policy.only, Some(cluster));
            Some((policy.keep, policy.since.map(|since| since.0 / DAY_MS)))
        };
        assert_eq!(
            [kept(3, 0), kept(3, 7), kept(8, 7), kept(0, 7)],
            [Some((3, None)), Some((3, Some(93))), Some((8, Some(93))), None]
        );
        let default = serde_json::from_value(serde_json::json!({ "place": "b" })).unwrap();
        assert_eq!(super::kept(&default, cluster, now).unwrap().since, Some(Millis(86 * DAY_MS)));
    }
}
