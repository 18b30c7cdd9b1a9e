//! The steps of a tenant's erasure that the deletions of users and threads do not cover.
//!
//! Owns: listing what remains, and when a user leaves the tenant's list.
//! Must not know: the order of the steps, which the erasure's task decides.
//! Invariants: a user leaves the list only when it has no files, no legal hold and no pending erasure, so the list is the task's
//! whole state. A backend loses its keys but is never deleted, because it owns that task.

use super::rows::tenant_thread::TenantThreadKey;
use super::rows::tenant_user::TenantUserKey;
use super::usage;
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::key::KeyWriter;
use crate::engine::rule::{Lookup, Rule};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::files::assets;
use crate::files::rows::asset::AssetKey;
use crate::files::rows::asset_room::AssetRoomKey;
use crate::integrations::rows::task::TaskKey;
use crate::integrations::{api_keys, tasks};
use crate::moderation::user_holds;
use crate::threads::rows::head::HeadKey;
use crate::threads::thread_policy;
use crate::users::deletion;
use messenger_proto::asset::{Asset, AssetId};
use messenger_proto::command::{Command, Op, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::ids::{CommandId, Millis, UserId};
use messenger_proto::job::JobSubject;
use messenger_proto::leaving::ERASE_USER;
use messenger_proto::slot::Slot;
use messenger_proto::task::{TaskKind, USER_TASKS_MAX};
use messenger_proto::tenant_usage::{
    REMAINS_MAX, ReleaseTenantUser, RemainingThread, RemainingUser, TenantRemains, TenantRemainsQuery,
    TenantUserReleased,
};

/// The number of files that one command examines.
const FILES_MAX: usize = 256;
/// One command deletes no further task once it has deleted this many rows of tasks.
const TASK_ROWS_MAX: u32 = 512;

/// Whether a command adds its user to the tenant's list. Work that continues after an erasure must not add one again.
pub(super) fn may_list(step: &Step<'_>, user: &UserId, op: &Op) -> Result<bool, TableError> {
    if user.is_backend() {
        return Ok(matches!(op, Op::BeginAsset(_) | Op::BeginTask(_) | Op::CreateApiKey(_)));
    }
    Ok(matches!(op, Op::DeleteUser(_)) || !deletion::is_deleted(&step.rows, user)?)
}

impl Lookup for TenantRemainsQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<TenantRemains, Stop> {
        let mut remains = TenantRemains::default();
        if self.scan.of_threads {
            let (keys, next) = usage::threads(tables, &self.scan, REMAINS_MAX)?;
            for TenantThreadKey { thread, .. } in keys {
                let deleted = rows::get(tables, &HeadKey { thread })?.and_then(|head| head.deletion);
                let is_due = deleted.is_some_and(|deleted| deleted.erase_at <= now);
                remains.threads.push(RemainingThread {
                    thread,
                    is_due,
                    is_held: thread_policy::is_held(tables, thread)?,
                });
            }
            return Ok(TenantRemains { next, ..remains });
        }
        let (keys, next) = usage::users(tables, &self.scan, REMAINS_MAX)?;
        for TenantUserKey { user } in keys {
            let is_deleted = deletion::is_deleted(tables, &user)?;
            remains.users.push(RemainingUser { user, is_deleted });
        }
        Ok(TenantRemains { next, ..remains })
    }
}

/// Deletes a batch of a backend's tasks, and returns whether more remain. Erasures are kept: they contain only counts and ids, and
/// two that deleted each other would both stop.
fn delete_tasks(step: &mut Step<'_>, user: &UserId) -> Result<bool, Stop> {
    let range = KeyWriter::of::<TaskKey>().slotted_user(user).range();
    let stored = rows::collect::<TaskKey>(&step.rows, &range, Direction::Forward, USER_TASKS_MAX as usize)?;
    let mut deleted_rows = 0;
    for (_, task) in stored.iter().filter(|(_, task)| task.kind != TaskKind::TenantErasure) {
        if deleted_rows >= TASK_ROWS_MAX {
            return Ok(true);
        }
        deleted_rows += 1 + task.input_parts + task.output.parts;
        tasks::delete(step, user, task)?;
    }
    Ok(false)
}

/// Expires the unused files in a batch of the user's slot. The jobs of the files then delete them.
fn expire_files(
    step: &mut Step<'_>,
    user: &UserId,
    after: Option<AssetId>,
    command: CommandId,
) -> Result<TenantUserReleased, Stop> {
    let mut range = KeyWriter::of::<AssetKey>().part(&Slot::of_user(user)).range();
    if let Some(asset) = after.filter(|asset| asset.slot() == Slot::of_user(user)) {
        range = range.after(&AssetKey { asset });
    }
    let found = rows::collect::<AssetKey>(&step.rows, &range, Direction::Forward, FILES_MAX)?;
    let next = found.get(FILES_MAX - 1).map(|(key, _)| key.asset);
    let (mut released, now) = (TenantUserReleased { next, ..TenantUserReleased::default() }, step.now);
    for (key, asset) in found.into_iter().filter(|(_, asset)| asset.owner == *user) {
        if assets::is_wanted(&asset) {
            released.has_used_files = true;
            continue;
        }
        released.is_pending = true;
        if now < asset.expires_at {
            step.put(&key, &Asset { expires_at: now, ..asset });
            assets::check(step, key.asset, None, now, command)?;
        }
    }
    Ok(released)
}

impl Rule for ReleaseTenantUser {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let user = &self.user;
        if user.tenant_name().is_none() || !(user.is_backend() || deletion::is_deleted(&step.rows, user)?) {
            return refuse(ErrorCode::Conflict, "the user is not a deleted user or a backend of a tenant");
        }
        let has_files = step.get(&AssetRoomKey { user: user.clone() })?.is_some();
        let mut released =
            if has_files { expire_files(step, user, self.after, command.id)? } else { TenantUserReleased::default() };
        released.is_pending |= if user.is_backend() {
            // A backend is in no thread, so there is no barrier to wait for.
            api_keys::delete_where(step, user, |_| true)?;
            delete_tasks(step, user)?
        } else {
            let subject: JobSubject = user.clone().into();
            jobs::waiting(&step.rows, &subject, &ERASE_USER)? > 0
        };
        if !(has_files || released.is_pending || user_holds::is_user_held(&step.rows, user)?) {
            step.delete(&TenantUserKey { user: user.clone() });
        }
        let body = ReplyBody::TenantUserReleased(released);
        Ok(Outcome { reply: Reply { replayed: false, body, barrier: None }, reference: None })
    }
}
