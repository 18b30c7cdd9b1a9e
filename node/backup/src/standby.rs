//! The steps that create and promote a standby, and that demote a primary.
//!
//! Owns: which backup a standby can start from, when it may be promoted, and the commands that every shard receives.
//! Must not know: how the log is followed; see [`super::log::Follower`].
//! Invariants: every step can be repeated. A command for all shards also reaches the child of a concurrent split, or else it fails.

use super::log::PrimaryState;
use super::manifest::Manifest;
use super::timelines::{Location, backup_store};
use futures_util::future::try_join_all;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::feature::Feature;
use messenger_proto::ids::{BackupId, ShardId};
use messenger_proto::meta::ClusterState;
use messenger_proto::request::{CommandHeader, Operation};
use messenger_proto::split::ExtentQuery;
use messenger_proto::standby::{BeginFollowing, StandbyProgress, StandbyState};
use messenger_proto::version::Version;
use messenger_router::Router;
use tokio::time::Instant;

/// The number of shards that receive a command concurrently.
const SHARDS_AT_ONCE: usize = 64;

fn conflict(detail: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::Conflict, detail.into())
}

fn unavailable(detail: &str) -> Refusal {
    Refusal::new(ErrorCode::Unavailable, detail)
}

/// Sends each shard its command, in order of id.
async fn run_on_each<O: Operation + Clone + Sync>(
    router: &Router,
    ops: &[O],
    deadline: Instant,
) -> Result<Vec<O::Reply>, Refusal> {
    if ops.is_empty() || ops.len() != router.shard_count() as usize {
        return Err(unavailable("This node has not received the current shard map yet."));
    }
    let mut replies = Vec::new();
    for batch in ops.chunks(SHARDS_AT_ONCE) {
        let mut runs = Vec::new();
        for (shard, op) in (replies.len() as u32..).zip(batch) {
            runs.push(router.run_on(ShardId(shard), CommandHeader::INTERNAL, op.clone(), deadline));
        }
        let done = try_join_all(runs).await?;
        replies.extend(done.into_iter().map(|replied| replied.body));
    }
    Ok(replies)
}

/// Sends an idempotent command to every shard, and returns the replies in order of id.
///
/// # Errors
/// A shard's refusal; `unavailable` if a split has created a shard that may have missed the command.
pub async fn run_on_all<O: Operation + Clone + Sync>(
    router: &Router,
    op: &O,
    deadline: Instant,
) -> Result<Vec<O::Reply>, Refusal> {
    let count = router.shard_count();
    let replies = run_on_each(router, &vec![op.clone(); count as usize], deadline).await?;
    for (_, answer) in router.ask_all(&ExtentQuery {}, deadline).await {
        if answer?.extent.is_some_and(|extent| extent.is_newer_than(count)) {
            return Err(unavailable("A shard is splitting."));
        }
    }
    Ok(replies)
}

/// Reads a backup through the node's own configuration, and checks that a standby can follow the log after it. `record` must have
/// the primary's secret.
///
/// # Errors
/// `conflict`, with the remedy.
pub async fn read_base(
    locations: &[Location],
    record: &ClusterState,
    backup: BackupId,
) -> Result<(Manifest, StandbyState), Refusal> {
    let unreadable = |error: String| {
        conflict(format!(
            "The standby's nodes cannot read backup {backup}: {error}. Their backup.place must be the primary's location, \
             and backup.key_file its secret key."
        ))
    };
    let store = backup_store(locations).await.map_err(|error| unreadable(error.to_string()))?;
    store.require_secret_keys().map_err(|error| unreadable(error.to_string()))?;
    let manifest = store.manifest(backup).await.map_err(|error| unreadable(error.to_string()))?;
    let is_usable = !manifest.replayed && !manifest.recovered && Version(manifest.store_format).has(Feature::Standby);
    let Some(finished_at) = manifest.finished_at.filter(|_| is_usable) else {
        let version = Feature::Standby.version();
        return Err(conflict(format!("A standby needs a backup that the primary made at version {version} or later.")));
    };
    let standby = StandbyState {
        cluster: manifest.cluster_id,
        incarnation: manifest.incarnation,
        timeline: manifest.timeline_id(),
        base_began_at: manifest.made_at.0,
        base_ended_at: finished_at.0,
        progress: StandbyProgress::default(),
        is_promoted: false,
    };
    let owner = store.timeline_records().owner(record).await.map_err(|error| unreadable(error.to_string()))?;
    if owner.is_some_and(|owner| owner.has_superseded(&standby)) {
        return Err(conflict(format!(
            "Backup {backup} is of a timeline that has been superseded. Wait for the current primary's first backup."
        )));
    }
    Ok((manifest, standby))
}

/// Prepares the shards for the rows of a standby's backup.
///
/// # Errors
/// A shard's refusal.
pub async fn begin_following(router: &Router, base: &Manifest, deadline: Instant) -> Result<(), Refusal> {
    let ops: Vec<BeginFollowing> =
        base.shards.iter().map(|entry| BeginFollowing { backup: base.backup_id, applied: entry.applied }).collect();
    run_on_each(router, &ops, deadline).await.map(drop)
}

/// Decides whether a standby may be promoted now. `primary` is `None` if the backup location is unavailable.
///
/// # Errors
/// `unavailable` while the standby is applying changes that the location has; `conflict` if the promotion needs `force`, or is
/// impossible.
pub fn check_promotion(standby: &StandbyState, primary: Option<PrimaryState>, force: bool) -> Result<(), Refusal> {
    let progress = &standby.progress;
    if progress.target.0 == 0 {
        return Err(conflict("The standby has not begun to follow the log. `messenger cluster status` shows why."));
    }
    if primary.is_none() && !force {
        let shards = if standby.is_consistent() {
            ""
        } else {
            " The standby's shards are also at different times, so thread lists, access and file references may disagree."
        };
        return Err(conflict(format!(
            "The backup location is unavailable, so the standby can neither check nor stop the primary. Restore the connection \
             to the location, or make sure that the primary is stopped and use --force.{shards}"
        )));
    }
    if let Some(primary) = primary {
        // After the seals, the cut still advances, but only files can be missing.
        let is_behind = if progress.is_sealed && primary.demoted_at.is_none_or(|at| at >= progress.cut) {
            // The standby has not noticed yet that this demotion was cancelled.
            true
        } else if standby.is_lossless() {
            !force && progress.pending_files > 0
        } else {
            progress.cut < primary.shipped_until.max(progress.target)
        };
        match &progress.problem {
            // These changes may include the seals.
            None if is_behind => return Err(unavailable("The standby is applying the primary's last changes.")),
            _ if !force && primary.is_running && !progress.is_sealed => {
                return Err(conflict(
                    "The primary was running a few seconds ago. Run `messenger cluster demote` on it first. If it is lost, wait \
                     until it has been silent for 22 seconds, or use --force.",
                ));
            }
            Some(problem) if !force => {
                return Err(conflict(format!(
                    "The standby has stopped following: {problem}. Use --force to promote it."
                )));
            }
            _ => {}
        }
    }
    if !force && !standby.is_consistent() {
        return Err(conflict(
            "The standby's shards are at different times, so thread lists, access and file references may disagree. Wait \
             until it has applied more of the log, or use --force.",
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{ClusterId, Millis};
    use messenger_proto::timeline::TimelineId;

    /// The results without and with `force`.
    fn verdicts(progress: StandbyProgress, primary: Option<PrimaryState>) -> [Option<ErrorCode>; 2] {
        let standby = StandbyState {
            cluster: ClusterId([1; 16]),
            incarnation: None,
            timeline: TimelineId([1; 16]),
            base_began_at: Millis(10),
            base_ended_at: Millis(20),
            progress,
            is_promoted: false,
        };
        [false, true].map(|force| check_promotion(&standby, primary, force).err().map(|refusal| refusal.code))
    }

    fn at(cut: u64, target: u64) -> StandbyProgress {
        StandbyProgress { cut: Millis(cut), target: Millis(target), ..StandbyProgress::default() }
    }

    #[test]
    fn a_promotion_loses_or_risks_data_only_with_force() {
        let (rejected, waits) = (Some(ErrorCode::Conflict), Some(ErrorCode::Unavailable));
        let sealed = StandbyProgress { is_sealed: true, ..at(50, 50) };
        let stopped = StandbyProgress { problem: Some("a gap".into()), ..at(50, 50) };
        for (case, progress, primary, expected) in [
            ("the primary is down", at(50, 50), Some((50, false)), [None, None]),
            ("the location is down too", at(50, 50), None, [rejected, None]),
            ("the demotion may have been cancelled", sealed.clone(), None, [rejected, None]),
            ("the primary is running", at(50, 50), Some((50, true)), [rejected, None]),
            ("it is demoted", sealed.clone(), Some((60, true)), [None, None]),
            ("files are missing", StandbyProgress { pending_files: 1, ..sealed }, Some((50, true)), [waits, None]),
            ("more log is shipped", at(50, 50), Some((60, false)), [waits, waits]),
            ("it may have the seals", at(50, 50), Some((60, true)), [waits, waits]),
            ("a round is running", at(50, 60), Some((60, false)), [waits, waits]),
            ("the round cannot end", at(50, 60), None, [rejected, None]),
            ("the cut is within the backup", at(15, 15), Some((15, false)), [rejected, None]),
            ("it has stopped", stopped, Some((90, false)), [rejected, None]),
            ("it is loading", at(0, 0), Some((50, false)), [rejected, rejected]),
        ] {
            let demoted_at = progress.is_sealed.then_some(Millis(40));
            let primary = primary.map(|(until, is_running)| PrimaryState {
                shipped_until: Millis(until),
                is_running,
                demoted_at,
            });
            assert_eq!(verdicts(progress, primary), expected, "{case}");
        }
    }

    #[test]
    fn the_seals_of_a_cancelled_demotion_do_not_permit_a_promotion() {
        // In the second case, the primary accepted changes and was then demoted again.
        for demoted_at in [None, Some(Millis(55))] {
            let primary = PrimaryState { shipped_until: Millis(50), is_running: true, demoted_at };
            let sealed = StandbyProgress { is_sealed: true, ..at(50, 50) };
            assert_eq!(verdicts(sealed, Some(primary)), [Some(ErrorCode::Unavailable); 2]);
        }
    }
}
