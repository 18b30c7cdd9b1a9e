//! The schedule of passes, and how their steps change the scrubber's state.
//!
//! Owns: when a pass is due or overdue, and which damage is reported.
//! Must not know: where the state is stored, or the clock.
//! Invariants: damage is reported from the step that finds it until a later pass has finished checking that kind of data.

use super::findings::{Checked, Kind, Target};
use super::inventory::OUTAGE_REPORTED_MS;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_base::config::BackupConfig;
use messenger_base::operator_api::{ExpectedBackupsRow, ScrubActivity, ScrubPassRow, ScrubStatus};
use messenger_proto::ids::{IncarnationId, Millis};
use messenger_proto::scrub::{ExpectedBackup, ScrubDamage, ScrubPass, ScrubState, StorageInventory};
use std::time::Duration;

const PROBLEMS_MAX: usize = 20;
const TEXT_BYTES_MAX: usize = 500;
/// The delay of a cluster's first scheduled pass, unless the interval is shorter.
const FIRST_PASS_AFTER_S: u32 = 600;
/// The delay of the pass that repairs what a read has found, so that one pass handles a series of failures.
const REPAIR_AFTER_S: u64 = 60;
/// Such a pass starts no sooner than this after the previous one.
const REPAIR_EVERY_S: u64 = 600;
/// However short the interval is, no check is overdue before this time.
const OVERDUE_MIN_S: u64 = 3_600;
const DAY_S: u64 = 86_400;
/// How long an expired backup can remain without a warning. It allows for a daily pruning that fails once.
const PRUNED_WITHIN_S: u64 = 3 * DAY_S;

/// Discards a state that came from another cluster's backup.
pub(super) fn of_cluster(stored: ScrubState, incarnation: Option<IncarnationId>) -> ScrubState {
    if stored.incarnation == incarnation {
        stored
    } else {
        ScrubState { revision: stored.revision, incarnation, ..ScrubState::default() }
    }
}

/// The pass that has more steps to run. Turning the schedule off suspends a scheduled pass.
pub(super) fn running(state: &ScrubState, every_s: u32) -> Option<&ScrubPass> {
    state.pass.as_ref().filter(|pass| pass.finished_at.is_none() && (pass.is_requested || every_s > 0))
}

/// Identifies the latest pass in its jobs. The number alone would not, because a restored cluster counts from 1 again.
pub(super) fn pass_id(state: &ScrubState) -> Bytes {
    let started_at = state.pass.as_ref().map_or(0, |pass| pass.started_at.0);
    [state.passes.to_be_bytes(), started_at.to_be_bytes()].concat().into()
}

fn seconds_since(time: Millis, now: Millis) -> u64 {
    now.0.saturating_sub(time.0) / 1_000
}

/// Whether a scheduled pass should start on a node that has been able to run one for `active_for`.
pub(super) fn is_due(state: &ScrubState, every_s: u32, active_for: Duration, now: Millis) -> bool {
    match &state.pass {
        _ if every_s == 0 => false,
        None => active_for.as_secs() >= u64::from(every_s.min(FIRST_PASS_AFTER_S)),
        Some(pass) => pass.finished_at.is_some() && seconds_since(pass.started_at, now) >= u64::from(every_s),
    }
}

/// Whether a pass should start early, to repair the damage that a read has found since the latest one began.
pub(super) fn is_repair_due(state: &ScrubState, inventory: &StorageInventory, every_s: u32, now: Millis) -> bool {
    let reported = inventory.reported_at.filter(|at| every_s > 0 && seconds_since(*at, now) >= REPAIR_AFTER_S);
    state.pass.as_ref().zip(reported).is_some_and(|(pass, reported)| {
        pass.finished_at.is_some()
            && pass.started_at < reported
            && seconds_since(pass.started_at, now) >= REPAIR_EVERY_S
    })
}

/// Starts a pass in place of the latest one.
pub(super) fn begin(state: &mut ScrubState, is_requested: bool, now: Millis) {
    state.earlier_damage = known_damage(state);
    state.passes += 1;
    state.first_started_at.get_or_insert(now);
    state.error = None;
    let (cursor, damage) = (Bytes::new(), ScrubDamage::default());
    state.pass =
        Some(ScrubPass { started_at: now, finished_at: None, is_requested, cursor, bytes: 0, repaired: 0, damage });
}

/// Records a step. `backup_error` is the reason why it ran without the backup location.
pub(super) fn advance(state: &mut ScrubState, checked: Checked, backup_error: Option<&str>, now: Millis) {
    let Some(pass) = &mut state.pass else { return };
    pass.repaired += checked.repaired;
    pass.damage.files += checked.damaged_files;
    pass.damage.segments += checked.damaged_segments;
    pass.damage.backup_objects += checked.damaged_backups;
    add_problems(&mut pass.damage, &checked.problems);
    state.error = backup_error.map(|error| one_line(&format!("the backups were skipped: {error}")));
    if let Some(next) = checked.next {
        pass.cursor = next.into();
        return;
    }
    pass.finished_at = Some(now);
    let earlier = std::mem::take(&mut state.earlier_damage);
    if backup_error.is_none() {
        state.completed_at = Some(now);
    } else if earlier.backup_objects > 0 {
        state.earlier_damage = ScrubDamage { files: 0, segments: 0, ..earlier };
    }
}

/// Limits a text, which can quote a remote server's response, to one short line.
pub(super) fn one_line(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].replace(char::is_control, " ")
}

fn add_problems(damage: &mut ScrubDamage, problems: &[String]) {
    for problem in problems.iter().map(|problem| one_line(problem)) {
        if damage.problems.len() < PROBLEMS_MAX && !damage.problems.contains(&problem) {
            damage.problems.push(problem);
        }
    }
}

/// A pass finds earlier damage again, so the counts are not added.
fn merge(damage: &mut ScrubDamage, earlier: &ScrubDamage) {
    damage.files = damage.files.max(earlier.files);
    damage.segments = damage.segments.max(earlier.segments);
    damage.backup_objects = damage.backup_objects.max(earlier.backup_objects);
    add_problems(damage, &earlier.problems);
}

fn known_damage(state: &ScrubState) -> ScrubDamage {
    let mut damage = state.pass.as_ref().map(|pass| pass.damage.clone()).unwrap_or_default();
    merge(&mut damage, &state.earlier_damage);
    damage
}

fn remembered_damage(inventory: &StorageInventory) -> ScrubDamage {
    let kinds: Vec<Kind> = inventory.damaged.iter().filter_map(|it| Some(Target::parse(&it.name)?.kind())).collect();
    let count = |kind: Kind| kinds.iter().filter(|it| **it == kind).count() as u64;
    ScrubDamage {
        files: count(Kind::File),
        segments: count(Kind::Segment),
        backup_objects: count(Kind::Backup),
        problems: inventory.damaged.iter().map(|object| object.problem.clone()).collect(),
    }
}

pub(super) fn expected_backups(inventory: &StorageInventory) -> ExpectedBackupsRow {
    let ids = |selects: fn(&&ExpectedBackup) -> bool| {
        inventory.backups.iter().filter(selects).map(|backup| backup.backup_id().to_string()).collect()
    };
    ExpectedBackupsRow {
        expected: inventory.backups.len() as u64,
        missing: ids(|backup| backup.is_missing),
        missing_log: ids(|backup| backup.lacks_log && !backup.is_missing),
    }
}

/// The number of backups that the schedule's retention would have deleted days ago.
pub(super) fn unpruned(inventory: &StorageInventory, config: &BackupConfig, now: Millis) -> u64 {
    if config.keep == 0 || config.every_seconds == 0 {
        return 0;
    }
    let existing = inventory.backups.iter().filter(|backup| !backup.is_missing);
    let ages: Vec<u64> = existing.map(|backup| seconds_since(crate::begun_at(backup.backup_id()), now)).collect();
    let period_s = (u64::from(config.keep_days) * DAY_S).max(u64::from(config.keep) * u64::from(config.every_seconds));
    // Each backup is paired with the one that displaced it.
    let displaced = ages.iter().zip(ages.iter().skip(config.keep as usize));
    displaced.filter(|(age, later)| **age > period_s + PRUNED_WITHIN_S && **later > PRUNED_WITHIN_S).count() as u64
}

/// The state as operators see it, without the parts that depend on the configuration.
pub(super) fn status(state: &ScrubState, inventory: &StorageInventory, every_s: u32, now: Millis) -> ScrubStatus {
    let mut damage = known_damage(state);
    merge(&mut damage, &remembered_damage(inventory));
    let unchecked_s = state.completed_at.or(state.first_started_at).map_or(0, |time| seconds_since(time, now));
    ScrubStatus {
        state: if running(state, every_s).is_some() { ScrubActivity::Running } else { ScrubActivity::Idle },
        every_seconds: every_s,
        pass: state.pass.as_ref().map(|pass| ScrubPassRow {
            started_at: Rfc3339(pass.started_at),
            finished_at: pass.finished_at.map(Rfc3339),
            bytes: pass.bytes,
            repaired: pass.repaired,
        }),
        last_complete_at: state.completed_at.map(Rfc3339),
        overdue: every_s > 0 && unchecked_s > (2 * u64::from(every_s)).max(OVERDUE_MIN_S),
        damaged_files: damage.files,
        damaged_segments: damage.segments,
        damaged_backups: damage.backup_objects,
        problems: damage.problems,
        error: state.error.clone(),
        read_failed_at: inventory.read_failed_at.filter(|at| now.0 < at.0 + OUTAGE_REPORTED_MS).map(Rfc3339),
        ..ScrubStatus::default()
    }
}
