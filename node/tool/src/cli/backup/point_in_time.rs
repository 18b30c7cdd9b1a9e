//! The first step of `messenger restore --at`: a backup of the requested moment.
//!
//! Owns: which cluster's log is replayed, and the errors for times that cannot be restored.
//! Must not know: how the log is replayed, or how a backup is restored.
//! Invariants: the target cluster is not changed here, so a rejected time can be corrected.

use super::moment::Moment;
use crate::cli::operators::AdminArgs;
use crate::cli::{CliError, terminal};
use http::Method;
use messenger_base::api::time::Rfc3339;
use messenger_client::Call;
use messenger_proto::ids::{BackupId, Millis};
use messenger_service::cluster::backup::BackupStore;
use messenger_service::cluster::backup::log::{History, Window, replay};
use messenger_service::cluster::backup::manifest::Manifest;
use nix::sys::stat::{Mode, umask};

pub(super) fn period(window: Window) -> String {
    format!("{} to {}", Rfc3339(window.from), Rfc3339(window.to))
}

/// Builds a backup of `moment`. If the location is shared, `of_cluster` is any backup of the intended cluster.
pub(super) async fn build(
    store: &BackupStore,
    moment: Moment,
    of_cluster: Option<BackupId>,
    admin: &AdminArgs,
) -> Result<BackupId, CliError> {
    let history = history(store, of_cluster).await?;
    let plan = match moment {
        Moment::Latest => history.latest(),
        Moment::Exact(time) | Moment::Relative(time) => history.at(time).ok_or_else(|| outside(&history, time))?,
    };
    // A cluster that waits for a restore rejects this request. Checking now avoids a long replay for nothing.
    if admin.ask(&Call::new(Method::GET, "/admin/backup?splits=true")).await.is_ok() {
        let why = "the cluster already has data: a backup can only be restored into a new cluster";
        return Err(CliError::Refused(why.into()));
    }
    let time = Rfc3339(plan.time());
    if moment == Moment::Latest && plan.has_gap() {
        eprintln!("warning: the log has a gap, so some shards lack the changes after {time}");
    }
    eprintln!("replaying the log from backup {} to {time}", plan.base().backup_id);
    // As with `backup create`, only the owner may read what is written to a directory.
    umask(Mode::from_bits_truncate(0o077));
    let bar = terminal::count("shards", plan.shard_count() as u64);
    let built = Box::pin(replay(store, &plan, || bar.inc(1))).await;
    bar.finish_and_clear();
    Ok(built?.backup_id)
}

/// Checks that the backup that a cluster has started to restore is the one that an earlier run built for `moment`.
pub(super) async fn resume(store: &BackupStore, moment: Moment, started: BackupId) -> Result<BackupId, CliError> {
    if store.backups().await?.contains(&started) {
        let Manifest { replayed, made_at, .. } = store.manifest(started).await?;
        if replayed && !matches!(moment, Moment::Exact(time) if time != made_at.0) {
            if moment == Moment::Latest {
                warn_unless_latest(store, started, made_at.0).await;
            }
            eprintln!("an earlier restore of this cluster chose the time {made_at}");
            return Ok(started);
        }
    }
    Err(CliError::Refused(format!(
        "the cluster already has all or part of backup {started}: create a new cluster to restore a different time"
    )))
}

/// Warns if the started backup is older than `latest`. That is not an error, because the log can grow after an interruption.
async fn warn_unless_latest(store: &BackupStore, started: BackupId, time: Millis) {
    // The started backup no longer needs the log, so an unreadable log must not prevent the restore.
    let Ok(history) = history(store, Some(started)).await else { return };
    let latest = history.latest().time();
    if latest > time {
        let why = format!("this cluster's restore is to {}, but the log reaches {}", Rfc3339(time), Rfc3339(latest));
        eprintln!("warning: {why}: create a new cluster to restore the later changes");
    }
}

/// Warns if the location has changes that followed the backup that is about to be restored.
pub(super) async fn warn_of_later_changes(store: &BackupStore, manifest: &Manifest) {
    // This is only advice, so an unreadable log must not prevent the restore.
    let Ok(history) = history(store, Some(manifest.backup_id)).await else { return };
    if let Some(window) = history.windows().last().filter(|window| window.to > manifest.made_at.0) {
        eprintln!("warning: {store} also has the changes up to {}; `--at latest` includes them", Rfc3339(window.to));
    }
}

async fn history(store: &BackupStore, of_cluster: Option<BackupId>) -> Result<History, CliError> {
    let mut all = History::read_all(store).await?;
    if let Some(backup) = of_cluster {
        let origin = store.manifest(backup).await?.origin();
        all.retain(|history| history.origin() == origin);
    }
    if all.len() > 1 {
        let advice = "add --backup with any backup of the cluster to restore";
        return Err(CliError::Usage(format!("{store} contains backups of {} clusters: {advice}", all.len())));
    }
    all.pop().ok_or_else(|| CliError::Usage(format!("no backup found in {store}")))
}

fn outside(history: &History, time: Millis) -> CliError {
    let periods: Vec<String> = history.windows().into_iter().map(period).collect();
    let why = if periods.is_empty() {
        "no log follows the backups (see backup.continuous); omit --at to restore a backup".to_owned()
    } else {
        format!("the restorable times are {}", periods.join(", and "))
    };
    CliError::Usage(format!("cannot restore to {}: {why}", Rfc3339(time)))
}
