//! The schedule of passes, and how their steps change the scrubber's state.
//!
//! Owns: when a pass is due or overdue, and which damage is reported.
//! Must not know: where the state is stored, or the clock.
//! Invariants: damage is reported from the step that finds it until a later pass has finished checking that kind of data.

use super::check::Checked;
use bytes::Bytes;
use messenger_base::api::time::Rfc3339;
use messenger_base::operator_api::{ScrubActivity, ScrubPassRow, ScrubStatus};
use messenger_proto::ids::{IncarnationId, Millis};
use messenger_proto::scrub::{ScrubDamage, ScrubPass, ScrubState};
use std::time::Duration;

const PROBLEMS_MAX: usize = 20;
const TEXT_BYTES_MAX: usize = 500;
/// The delay of a cluster's first scheduled pass, unless the interval is shorter.
const FIRST_PASS_AFTER_S: u32 = 600;
/// However short the interval is, no check is overdue before this time.
const OVERDUE_MIN_S: u64 = 3_600;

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
    pass.bytes += checked.bytes;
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
fn known_damage(state: &ScrubState) -> ScrubDamage {
    let mut damage = state.pass.as_ref().map(|pass| pass.damage.clone()).unwrap_or_default();
    let earlier = &state.earlier_damage;
    damage.files = damage.files.max(earlier.files);
    damage.segments = damage.segments.max(earlier.segments);
    damage.backup_objects = damage.backup_objects.max(earlier.backup_objects);
    add_problems(&mut damage, &earlier.problems);
    damage
}

/// The state as operators see it, without the newest restorable time.
pub(super) fn status(state: &ScrubState, every_s: u32, now: Millis) -> ScrubStatus {
    let damage = known_damage(state);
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
        restorable: None,
    }
}
