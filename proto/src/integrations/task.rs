//! Background tasks: long operations that a user starts, polls and can cancel.
//!
//! Owns: a task's stored form, the commands and queries for tasks, and their limits.
//! Must not know: what a task of any kind does, or what its parameters, input and checkpoint contain.
//! Invariants: a task is stored in the shard of the user who created it. Once it has ended, its state never changes.

use crate::error::ErrorCode;
use crate::export::{EXPORT, Export, TaskId};
use crate::ids::{Millis, UserId};
use crate::job::JobKind;
use bytes::Bytes;

/// The job that prepares the export of a thread. Like every job on this page, its payload is a [`TaskRef`].
pub const THREAD_EXPORT: JobKind = JobKind::of("thread_export");
/// The job that prepares the export of a tenant.
pub const TENANT_EXPORT: JobKind = JobKind::of("tenant_export");
/// The job that creates the accounts of a large batch.
pub const USER_BATCH: JobKind = JobKind::of("user_batch");
/// The job that imports an archive.
pub const IMPORT: JobKind = JobKind::of("import");
/// The job that plans a compliance export.
pub const COMPLIANCE_EXPORT: JobKind = JobKind::of("compliance_export");
/// The job that sends the callback of a task that has ended.
pub const TASK_CALLBACK: JobKind = JobKind::of("task_callback");
/// The job that deletes a task when it expires.
pub const EXPIRE_TASK: JobKind = JobKind::of("expire_task");

/// How long a task is kept after its creation: seven days.
pub const TASK_KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1_000;
/// The maximum number of stored tasks per user.
pub const USER_TASKS_MAX: u32 = 500;
/// The maximum number of running tasks per user.
pub const RUNNING_TASKS_MAX: usize = 10;
/// The maximum size of a task's parameters, in bytes.
pub const PARAMS_MAX: usize = 64 * 1024;
/// The maximum size of a checkpoint, and of a result, in bytes.
pub const CHECKPOINT_MAX: usize = 64 * 1024;
/// The maximum size of an error's detail, in bytes.
pub const ERROR_DETAIL_MAX: usize = 2 * 1024;
/// The maximum size of a callback URL, in bytes.
pub const CALLBACK_URL_MAX: usize = 2 * 1024;
/// The maximum size of a task's input, in bytes.
pub const INPUT_MAX: usize = 2 * 1024 * 1024;
/// The maximum size of the output that one checkpoint appends, in bytes.
pub const OUTPUT_PART_MAX: usize = 256 * 1024;
/// The maximum size of a task's output, in bytes.
pub const OUTPUT_MAX: u64 = 16 * 1024 * 1024;
/// The maximum number of parts of a task's input, and of its output. One command deletes all of them.
pub const PARTS_MAX: u32 = 2_000;
/// The limits on an import's output are this many times [`OUTPUT_MAX`] and [`PARTS_MAX`]. The lines of 100,000
/// users alone take about 15 MB.
pub const IMPORT_OUTPUT_FACTOR: u32 = 4;

crate::wire_code! {
    /// What a task does.
    pub enum TaskKind {
        /// Exports a user's data; see [`crate::export`].
        1 => Export = "export",
        2 => ThreadExport = "thread_export",
        2700 [Tenants] => TenantExport = "tenant_export",
        3 => UserBatch = "user_batch",
        4 => Import = "import",
        780 => ComplianceExport = "compliance_export",
        2680 [Tenants] => TenantErasure = "tenant_erasure",
    }
}

impl TaskKind {
    /// The job that executes a task of this kind.
    #[must_use]
    pub fn job(self) -> JobKind {
        match self {
            Self::Export => EXPORT,
            Self::ThreadExport => THREAD_EXPORT,
            Self::TenantExport => TENANT_EXPORT,
            Self::UserBatch => USER_BATCH,
            Self::TenantErasure => crate::tenant_usage::TENANT_ERASURE,
            Self::Import => IMPORT,
            Self::ComplianceExport => COMPLIANCE_EXPORT,
        }
    }
}

crate::wire_code! {
    /// Whether a task has ended, and how.
    pub enum TaskState {
        1 => Running = "running",
        2 => Ready = "ready",
        3 => Failed = "failed",
        4 => Cancelled = "cancelled",
    }
}

crate::wire_struct! {
    /// How much of a task is done, in a unit that depends on its kind.
    #[derive(Default, Copy)]
    pub struct Progress { 1 => done: u64, 2 => total: Option<u64> }
}

crate::wire_struct! {
    /// Why a task failed.
    pub struct TaskError { 1 => code: ErrorCode, 2 => detail: String }
}

crate::wire_struct! {
    /// Where the end of a task is reported, and the key that signs the request.
    pub struct Callback { 1 => url: String, 2 => secret: Bytes }
}

crate::wire_struct! {
    /// The size of a task's output.
    #[derive(Default, Copy)]
    pub struct OutputSize {
        1 => parts: u32,
        2 => bytes: u64,
        /// The output reached a limit, and the rest was dropped.
        3 => truncated: bool,
    }
}

crate::wire_struct! {
    /// A task as its shard stores it.
    pub struct Task {
        1 => id: TaskId,
        2 => kind: TaskKind,
        3 => state: TaskState,
        4 => params: Bytes,
        5 => progress: Progress,
        /// Where an interrupted run resumes. Empty at first, and after the task has ended.
        6 => checkpoint: Bytes,
        /// A JSON object, or empty.
        7 => result: String,
        8 => error: Option<TaskError>,
        9 => callback: Option<Callback>,
        10 => expires_at: Millis,
        11 => ended_at: Option<Millis>,
        /// The number of checkpoints so far; see [`AdvanceTask::based_on`].
        12 => revision: u64,
        /// The number of parts of the input, which is deleted when the task ends.
        13 => input_parts: u32,
        14 => output: OutputSize,
    }
}

impl Task {
    /// A running task without parameters or progress.
    #[must_use]
    pub fn new(id: TaskId, kind: TaskKind) -> Self {
        Self {
            id,
            kind,
            state: TaskState::Running,
            params: Bytes::new(),
            progress: Progress::default(),
            checkpoint: Bytes::new(),
            result: String::new(),
            error: None,
            callback: None,
            expires_at: Millis(id.begun_at().0.saturating_add(TASK_KEPT_MS)),
            ended_at: None,
            revision: 0,
            input_parts: 0,
            output: OutputSize::default(),
        }
    }

    /// The export of a user's data as a task.
    #[must_use]
    pub fn of_export(export: &Export) -> Self {
        let (size, is_ready) = (&export.size, export.is_ready());
        Self {
            state: if is_ready { TaskState::Ready } else { TaskState::Running },
            progress: Progress { done: size.threads.into(), total: size.of.map(u64::from) },
            result: if is_ready { format!(r#"{{"threads":{}}}"#, size.threads) } else { String::new() },
            expires_at: export.expires_at(),
            ..Self::new(export.id, TaskKind::Export)
        }
    }

    /// Whether the task has not ended yet.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.state == TaskState::Running
    }
}

crate::wire_struct! {
    /// The payload of a task's jobs, whose subject is the user.
    pub struct TaskRef { 1 => id: TaskId }
}

crate::wire_struct! {
    /// Creates a task and enqueues its job. Reply: [`TaskReply`].
    pub struct BeginTask {
        1 => user: UserId,
        2 => kind: TaskKind,
        3 => params: Bytes,
        /// Input that is too large for the parameters, in parts that the job reads one at a time.
        4 => input: Vec<Bytes>,
        5 => total: Option<u64>,
        6 => callback: Option<Callback>,
    }
}

impl BeginTask {
    /// The size of the parameters and the input, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.params.len() + self.input.iter().map(Bytes::len).sum::<usize>()
    }
}

crate::wire_struct! {
    /// Stores a checkpoint of a running task. Rejected with `conflict` if the task has ended or has another revision.
    pub struct AdvanceTask {
        1 => user: UserId,
        2 => id: TaskId,
        /// The revision that the run continues. It prevents a former leader's run from overwriting a later checkpoint.
        3 => based_on: u64,
        4 => progress: Progress,
        5 => checkpoint: Bytes,
        /// Replaces the result, if present.
        6 => result: Option<String>,
        /// What to append to the output: complete lines of JSON, or the plan of one part of a compliance export.
        7 => output: Bytes,
    }
}

impl AdvanceTask {
    /// The size of the checkpoint, the result and the output, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.checkpoint.len() + self.result.as_ref().map_or(0, String::len) + self.output.len()
    }
}

crate::wire_struct! {
    /// Ends a running task: it has failed if there is an error, and is ready otherwise. Has no effect on any other task.
    pub struct FinishTask {
        1 => user: UserId,
        2 => id: TaskId,
        /// Replaces the result, if present.
        3 => result: Option<String>,
        4 => error: Option<TaskError>,
    }
}

crate::wire_struct! {
    /// Cancels a running task. Reply: [`TaskReply`].
    pub struct CancelTask { 1 => user: UserId, 2 => id: TaskId }
}

crate::wire_struct! {
    /// Deletes a task that has expired, with its input and output.
    pub struct ExpireTask { 1 => user: UserId, 2 => id: TaskId }
}

crate::wire_struct! {
    /// A task, after the command.
    pub struct TaskReply { 1 => task: Box<Task> }
}

crate::wire_struct! {
    /// Reads a task, which may be the user's data export. Answer: [`TaskAnswer`].
    pub struct TaskQuery { 1 => user: UserId, 2 => id: TaskId }
}

crate::wire_struct! {
    /// See [`TaskQuery`]. There is no task once it has expired or its user is deleted.
    pub struct TaskAnswer { 1 => task: Option<Box<Task>> }
}

crate::wire_struct! {
    /// Reads one part of a task's input or output. Answer: [`TaskPartAnswer`].
    pub struct TaskPartQuery { 1 => user: UserId, 2 => id: TaskId, 3 => is_output: bool, 4 => index: u32 }
}

crate::wire_struct! {
    /// See [`TaskPartQuery`].
    pub struct TaskPartAnswer { 1 => bytes: Option<Bytes> }
}

crate::wire_struct! {
    /// Lists a user's tasks of one kind, newest first. Answer: [`TaskList`].
    pub struct TasksQuery { 1 => user: UserId, 2 => kind: TaskKind, 3 => before: Option<TaskId>, 4 => limit: u32 }
}

crate::wire_struct! {
    /// See [`TasksQuery`].
    pub struct TaskList {
        /// Without their checkpoints and callbacks.
        1 => tasks: Vec<Task>,
        /// The `before` of the next page, unless this is the last.
        2 => next: Option<TaskId>,
    }
}
