//! Background tasks, in the shards of the users who created them.
//!
//! Owns: a task's life cycle, its input and output, the limits per user, and the jobs that each transition enqueues.
//! Must not know: what a task does, or how a callback is sent.
//! Invariants: a task is stored together with the job that runs it and the job that deletes it. It ends once, and that write
//! enqueues its callback and deletes its input. A checkpoint and its output are stored together, so no output appears twice.
//!
//! The export of a user's data has its own row ([`crate::users::exports`]). It also has a task row only if it has a callback or was
//! cancelled.

use super::rows::task::TaskKey;
use super::rows::task_part::{TaskPartKey, TaskPartRow};
use super::rows::user_tasks::{UserTasksKey, UserTasksRow};
use crate::engine::apply::Outcome;
use crate::engine::jobs;
use crate::engine::rows;
use crate::engine::rows::dedupe::Reference;
use crate::engine::rows::key::{Key, KeyWriter};
use crate::engine::rule::{Lookup, Replay, Rule, reused};
use crate::engine::step::{Step, Stop, refuse};
use crate::engine::tables::{Direction, TableError, Tables};
use crate::users::rows::export::ExportKey;
use crate::users::{deletion, exports};
use bytes::Bytes;
use messenger_proto::command::{Command, Reply, ReplyBody};
use messenger_proto::error::ErrorCode;
use messenger_proto::export::{Export, TaskId};
use messenger_proto::ids::{CommandId, Millis, UserId};
use messenger_proto::job::{JobKind, NewJob};
use messenger_proto::limits::PAGE_MAX;
use messenger_proto::slot::Slot;
use messenger_proto::task::{
    AdvanceTask, BeginTask, CALLBACK_URL_MAX, CHECKPOINT_MAX, CancelTask, ERROR_DETAIL_MAX, EXPIRE_TASK, ExpireTask,
    FinishTask, IMPORT_OUTPUT_FACTOR, INPUT_MAX, OUTPUT_MAX, OUTPUT_PART_MAX, PARAMS_MAX, PARTS_MAX, Progress,
    RUNNING_TASKS_MAX, TASK_CALLBACK, Task, TaskAnswer, TaskKind, TaskList, TaskPartAnswer, TaskPartQuery, TaskQuery,
    TaskRef, TaskReply, TaskState, TasksQuery, USER_TASKS_MAX,
};
use messenger_proto::wire::Wire;
use std::ops::ControlFlow;

const MISSING: &str = "The task does not exist or is no longer available.";

fn key_of(user: &UserId, id: TaskId) -> TaskKey {
    TaskKey { user: user.clone(), id }
}

fn part_key(user: &UserId, id: TaskId, is_output: bool, index: u32) -> TaskPartKey {
    TaskPartKey { user: user.clone(), id, is_output, index }
}

/// Returns a task, unless it has expired or its user is deleted.
fn find(tables: &dyn Tables, user: &UserId, id: TaskId, now: Millis) -> Result<Option<Task>, TableError> {
    if deletion::is_deleted(tables, user)? {
        return Ok(None);
    }
    let stored = rows::get(tables, &key_of(user, id))?;
    let task = match rows::get(tables, &ExportKey { user: user.clone() })?.filter(|export| export.id == id) {
        Some(export) => {
            let (callback, ended_at) = stored.map_or((None, None), |task| (task.callback, task.ended_at));
            Some(Task { callback, ended_at, ..Task::of_export(&export) })
        }
        // A data export that a newer one has replaced cannot be downloaded.
        None => stored.filter(|task| task.kind != TaskKind::Export || task.state == TaskState::Cancelled),
    };
    Ok(task.filter(|task| now < task.expires_at))
}

fn enqueue(
    step: &mut Step<'_>,
    (kind, due): (JobKind, Millis),
    (user, id): (&UserId, TaskId),
    command: CommandId,
) -> Result<(), Stop> {
    let (subject, payload) = (user.clone().into(), TaskRef { id }.to_wire().into());
    jobs::add(step, NewJob { kind, subject, due, payload }, command)
}

fn recount(step: &mut Step<'_>, user: &UserId, change: impl Fn(&mut UserTasksRow)) -> Result<(), Stop> {
    let key = UserTasksKey { user: user.clone() };
    let mut counts = step.get(&key)?.unwrap_or_default();
    change(&mut counts);
    if counts.stored == 0 {
        step.delete(&key);
    } else {
        step.put(&key, &counts);
    }
    Ok(())
}

/// Stores a new task as running, and schedules its deletion.
fn insert(step: &mut Step<'_>, user: &UserId, task: &Task, command: CommandId) -> Result<(), Stop> {
    let counts = step.get(&UserTasksKey { user: user.clone() })?.unwrap_or_default();
    if counts.stored >= USER_TASKS_MAX {
        let detail = format!("A user can have up to {USER_TASKS_MAX} tasks. Wait until older tasks expire.");
        return refuse(ErrorCode::QuotaExceeded, &detail);
    }
    // A user has one data export at a time, so it needs no limit.
    if task.kind != TaskKind::Export && counts.running as usize >= RUNNING_TASKS_MAX {
        let detail = format!("A user can have up to {RUNNING_TASKS_MAX} running tasks. Wait for one, or cancel it.");
        return refuse(ErrorCode::QuotaExceeded, &detail);
    }
    recount(step, user, |counts| (counts.stored, counts.running) = (counts.stored + 1, counts.running + 1))?;
    step.put(&key_of(user, task.id), &Task { state: TaskState::Running, ..task.clone() });
    enqueue(step, (EXPIRE_TASK, task.expires_at), (user, task.id), command)
}

/// Ends a task that is stored as running. `task` has the final state.
fn end(step: &mut Step<'_>, user: &UserId, task: Task, command: CommandId) -> Result<Task, Stop> {
    (0..task.input_parts).for_each(|index| step.delete(&part_key(user, task.id, false, index)));
    let task = Task { checkpoint: Bytes::new(), input_parts: 0, ended_at: Some(step.now), ..task };
    step.put(&key_of(user, task.id), &task);
    recount(step, user, |counts| counts.running = counts.running.saturating_sub(1))?;
    if task.callback.is_some() {
        enqueue(step, (TASK_CALLBACK, step.now), (user, task.id), command)?;
    }
    Ok(task)
}

fn outcome(task: Task, reference: Option<Reference>) -> Outcome {
    let body = ReplyBody::Task(TaskReply { task: task.into() });
    Outcome { reply: Reply { replayed: false, body, barrier: None }, reference }
}

impl Rule for BeginTask {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let is_too_large = self.params.len() > PARAMS_MAX
            || self.size() > INPUT_MAX
            || self.input.len() > PARTS_MAX as usize
            || self.callback.as_ref().is_some_and(|callback| callback.url.len() > CALLBACK_URL_MAX);
        if is_too_large {
            return refuse(ErrorCode::BodyTooLarge, "The task's parameters or input are too large.");
        }
        let task = match self.kind {
            TaskKind::Export => begin_export(step, self, command)?,
            _ => begin(step, self, command.id)?,
        };
        let reference = Reference::Task(TaskRef { id: task.id });
        Ok(outcome(task, Some(reference)))
    }

    fn replay(&self, step: &Step<'_>, _: &Command, done: Reference) -> Result<Replay, Stop> {
        let Reference::Task(TaskRef { id }) = done else { return reused() };
        match find(&step.rows, &self.user, id, step.now)? {
            Some(task) => Ok((ReplyBody::Task(TaskReply { task: task.into() }), None)),
            None => refuse(ErrorCode::NotFound, MISSING),
        }
    }
}

fn begin(step: &mut Step<'_>, op: &BeginTask, command: CommandId) -> Result<Task, Stop> {
    let id = TaskId(step.next_message_id(Slot::of_user(&op.user), command)?.0);
    let mut task = Task {
        params: op.params.clone(),
        progress: Progress { done: 0, total: op.total },
        callback: op.callback.clone(),
        ..Task::new(id, op.kind)
    };
    for part in &op.input {
        step.put(&part_key(&op.user, id, false, task.input_parts), &TaskPartRow { content: part.clone() });
        task.input_parts += 1;
    }
    insert(step, &op.user, &task, command)?;
    enqueue(step, (op.kind.job(), step.now), (&op.user, id), command)?;
    Ok(task)
}

/// Attaches a callback to the user's data export, which is created unless there is a recent one.
fn begin_export(step: &mut Step<'_>, op: &BeginTask, command: &Command) -> Result<Task, Stop> {
    let export = exports::recent_or_new(step, &op.user, command)?;
    if let Some(stored) = step.get(&key_of(&op.user, export.id))? {
        let [old, new] = [&stored.callback, &op.callback].map(|callback| callback.as_ref().map(|it| &it.url));
        if old != new {
            return refuse(ErrorCode::Conflict, "The current export already has a different callback URL.");
        }
        return Ok(Task { callback: stored.callback, ended_at: stored.ended_at, ..Task::of_export(&export) });
    }
    let task = Task { callback: op.callback.clone(), ..Task::of_export(&export) };
    insert(step, &op.user, &task, command.id)?;
    if task.is_running() { Ok(task) } else { end(step, &op.user, task, command.id) }
}

/// Ends the task row of a data export that has become ready, if it has one.
pub(crate) fn export_is_ready(
    step: &mut Step<'_>,
    user: &UserId,
    export: &Export,
    command: CommandId,
) -> Result<(), Stop> {
    if let Some(stored) = step.get(&key_of(user, export.id))?.filter(Task::is_running) {
        end(step, user, Task { callback: stored.callback, ..Task::of_export(export) }, command)?;
    }
    Ok(())
}

fn check_result(result: Option<&String>) -> Result<(), Stop> {
    if result.is_some_and(|result| result.len() > CHECKPOINT_MAX) {
        return refuse(ErrorCode::BodyTooLarge, "The task's result is too large.");
    }
    Ok(())
}

/// Returns a task that a job may update.
fn running(step: &Step<'_>, user: &UserId, id: TaskId) -> Result<Option<Task>, TableError> {
    Ok(find(&step.rows, user, id, step.now)?.filter(|task| task.is_running() && task.kind != TaskKind::Export))
}

impl Rule for AdvanceTask {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let Some(mut task) = running(step, &self.user, self.id)?.filter(|task| task.revision == self.based_on) else {
            return refuse(ErrorCode::Conflict, "the task has ended, or another run has advanced it");
        };
        check_result(self.result.as_ref())?;
        if self.checkpoint.len() > CHECKPOINT_MAX || self.output.len() > OUTPUT_PART_MAX {
            return refuse(ErrorCode::BodyTooLarge, "The task's checkpoint or output is too large.");
        }
        if !self.output.is_empty() {
            let is_import = task.kind == TaskKind::Import && !step.is_version_10();
            let factor = if is_import { IMPORT_OUTPUT_FACTOR } else { 1 };
            let (size, added) = (&mut task.output, self.output.len() as u64);
            size.truncated |= size.parts >= factor * PARTS_MAX || size.bytes + added > u64::from(factor) * OUTPUT_MAX;
            if !size.truncated {
                let part = TaskPartRow { content: self.output.clone() };
                step.put(&part_key(&self.user, self.id, true, size.parts), &part);
                (size.parts, size.bytes) = (size.parts + 1, size.bytes + added);
            }
        }
        let task = Task {
            revision: task.revision + 1,
            progress: self.progress,
            checkpoint: self.checkpoint.clone(),
            result: self.result.clone().unwrap_or(task.result),
            ..task
        };
        step.put(&key_of(&self.user, self.id), &task);
        Ok(Outcome::done(None))
    }
}

impl Rule for FinishTask {
    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        check_result(self.result.as_ref())?;
        let Some(mut task) = running(step, &self.user, self.id)? else { return Ok(Outcome::done(None)) };
        task.result = self.result.clone().unwrap_or(task.result);
        task.error.clone_from(&self.error);
        if let Some(error) = &mut task.error {
            error.detail.truncate(error.detail.floor_char_boundary(ERROR_DETAIL_MAX));
            task.state = TaskState::Failed;
        } else {
            let total = task.progress.total.unwrap_or(0).max(task.progress.done);
            (task.state, task.progress) = (TaskState::Ready, Progress { done: total, total: Some(total) });
        }
        end(step, &self.user, task, command.id)?;
        Ok(Outcome::done(None))
    }
}

impl Rule for CancelTask {
    fn own_user(&self) -> Option<&UserId> {
        Some(&self.user)
    }

    fn carry_out(&self, step: &mut Step<'_>, command: &Command) -> Result<Outcome, Stop> {
        let Some(task) = find(&step.rows, &self.user, self.id, step.now)? else {
            return refuse(ErrorCode::NotFound, MISSING);
        };
        match task.state {
            TaskState::Running => {}
            TaskState::Cancelled => return Ok(outcome(task, None)),
            TaskState::Ready | TaskState::Failed => return refuse(ErrorCode::Conflict, "The task has already ended."),
        }
        if task.kind == TaskKind::Export {
            step.delete(&ExportKey { user: self.user.clone() });
            if step.get(&key_of(&self.user, self.id))?.is_none() {
                insert(step, &self.user, &task, command.id)?;
            }
        }
        Ok(outcome(end(step, &self.user, Task { state: TaskState::Cancelled, ..task }, command.id)?, None))
    }
}

impl Rule for ExpireTask {
    fn carry_out(&self, step: &mut Step<'_>, _: &Command) -> Result<Outcome, Stop> {
        let key = key_of(&self.user, self.id);
        let Some(task) = step.get(&key)? else { return Ok(Outcome::done(None)) };
        if step.now < task.expires_at {
            return refuse(ErrorCode::Conflict, "the task has not expired yet");
        }
        delete(step, &self.user, &task)?;
        Ok(Outcome::done(None))
    }
}

/// Deletes a stored task with its input and output. A run of the task stops at its next checkpoint.
pub(crate) fn delete(step: &mut Step<'_>, user: &UserId, task: &Task) -> Result<(), Stop> {
    (0..task.input_parts).for_each(|index| step.delete(&part_key(user, task.id, false, index)));
    (0..task.output.parts).for_each(|index| step.delete(&part_key(user, task.id, true, index)));
    step.delete(&key_of(user, task.id));
    recount(step, user, |counts| {
        counts.stored = counts.stored.saturating_sub(1);
        counts.running = counts.running.saturating_sub(task.is_running().into());
    })
}

impl Lookup for TaskQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<TaskAnswer, Stop> {
        Ok(TaskAnswer { task: find(tables, &self.user, self.id, now)?.map(Box::new) })
    }
}

impl Lookup for TaskPartQuery {
    fn look_up(&self, tables: &dyn Tables, _: Millis) -> Result<TaskPartAnswer, Stop> {
        let part = rows::get(tables, &part_key(&self.user, self.id, self.is_output, self.index))?;
        Ok(TaskPartAnswer { bytes: part.map(|part| part.content) })
    }
}

impl Lookup for TasksQuery {
    fn look_up(&self, tables: &dyn Tables, now: Millis) -> Result<TaskList, Stop> {
        let mut list = TaskList { tasks: Vec::new(), next: None };
        if deletion::is_deleted(tables, &self.user)? {
            return Ok(list);
        }
        let mut range = KeyWriter::of::<TaskKey>().slotted_user(&self.user).range();
        if let Some(id) = self.before {
            range.to = key_of(&self.user, id).encode();
        }
        rows::scan::<TaskKey>(tables, &range, Direction::Backward, |_, row| {
            let task = rows::decode::<TaskKey>(Bytes::copy_from_slice(row))?;
            if task.kind == self.kind && now < task.expires_at {
                if list.tasks.len() == self.limit.clamp(1, PAGE_MAX) as usize {
                    list.next = list.tasks.last().map(|last| last.id);
                    return Ok(ControlFlow::Break(()));
                }
                list.tasks.push(Task { checkpoint: Bytes::new(), callback: None, ..task });
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(list)
    }
}
