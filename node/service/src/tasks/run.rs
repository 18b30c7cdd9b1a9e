//! Execution of a task by its job.
//!
//! Owns: loading a task, storing its checkpoints, and recording how it ended.
//! Must not know: what the work is, or how jobs are scheduled.
//! Invariants: work starts only for a running task. The work since the last checkpoint can be repeated, so it must be idempotent.

use crate::access::api_keys;
use crate::actor::idempotency::Origin;
use bytes::Bytes;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::ids::{DeviceId, Millis, UserId};
use messenger_proto::request::CommandHeader;
use messenger_proto::task::{AdvanceTask, ExpireTask, FinishTask, Progress, Task, TaskError, TaskPartQuery, TaskQuery};
use messenger_router::Router;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long one request to a shard may take.
const STEP_WITHIN: Duration = Duration::from_secs(10);
/// How often a run checks whether its task was cancelled, since one step, such as a download, can take minutes.
const WATCH_EVERY: Duration = Duration::from_secs(2);

/// The deadline of a request to a shard that starts now.
#[must_use]
pub fn step_deadline() -> Instant {
    Instant::now() + STEP_WITHIN
}

/// One run of a task.
pub struct Run {
    /// The router to the shards.
    pub router: Router,
    /// The user who created the task.
    pub user: UserId,
    /// The task as of its last checkpoint.
    pub task: Task,
}

/// What a run stores so that a later run can continue from there.
#[derive(Debug, Default)]
pub struct Checkpoint {
    /// The progress that clients see.
    pub progress: Progress,
    /// Becomes [`Task::checkpoint`].
    pub state: Bytes,
    /// The result so far, as a JSON object. It remains if the task fails or is cancelled.
    pub result: Option<String>,
    /// What to append to the task's output; see [`AdvanceTask::output`].
    pub output: Vec<u8>,
}

/// Why a run ends before its work is done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Halt {
    /// The task was cancelled or deleted, or another run has advanced it.
    Interrupted,
    /// The task cannot succeed.
    Failed(TaskError),
    /// A temporary error occurred. Another run resumes from the last checkpoint.
    Retry(String),
}

impl Halt {
    /// Fails the task. Its creator sees the detail.
    #[must_use]
    pub fn failed(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self::Failed(TaskError { code, detail: detail.into() })
    }
}

impl From<Refusal> for Halt {
    fn from(refusal: Refusal) -> Self {
        if refusal.code.retryable() {
            Self::Retry(refusal.to_string())
        } else {
            Self::failed(refusal.code, refusal.detail)
        }
    }
}

impl Run {
    /// Stores a checkpoint.
    ///
    /// # Errors
    /// [`Halt::Interrupted`] if this run must stop; the shard's refusal.
    pub async fn save(&mut self, checkpoint: Checkpoint) -> Result<(), Halt> {
        let Checkpoint { progress, state, result, output } = checkpoint;
        let op = AdvanceTask {
            user: self.user.clone(),
            id: self.task.id,
            based_on: self.task.revision,
            progress,
            checkpoint: state.clone(),
            result: result.clone(),
            output: output.into(),
        };
        // The router's own retry must not be mistaken for another run, so the command has an id.
        let Origin { id, retention } = Origin::minted();
        match self.router.run(CommandHeader { id, retention, ..CommandHeader::INTERNAL }, op, step_deadline()).await {
            Ok(_) => {}
            Err(refusal) if refusal.code == ErrorCode::Conflict => return Err(Halt::Interrupted),
            Err(refusal) => return Err(refusal.into()),
        }
        self.task.revision += 1;
        (self.task.progress, self.task.checkpoint) = (progress, state);
        if let Some(result) = result {
            self.task.result = result;
        }
        Ok(())
    }

    /// Reads one part of the task's input.
    ///
    /// # Errors
    /// [`Halt::Interrupted`] if the task has ended, which deletes its input; the shard's refusal.
    pub async fn input(&self, index: u32) -> Result<Bytes, Halt> {
        let query = TaskPartQuery { user: self.user.clone(), id: self.task.id, is_output: false, index };
        self.router.ask(query, step_deadline()).await?.bytes.ok_or(Halt::Interrupted)
    }
}

/// Reads a task on behalf of a job.
pub(super) async fn load(router: &Router, user: &UserId, id: TaskId) -> Result<Option<Task>, Refusal> {
    Ok(router.ask(TaskQuery { user: user.clone(), id }, step_deadline()).await?.task.map(|task| *task))
}

/// Returns when a task has ended or was deleted.
async fn ended(router: &Router, user: &UserId, id: TaskId) {
    loop {
        sleep(WATCH_EVERY).await;
        if load(router, user, id).await.is_ok_and(|task| task.is_none_or(|task| !task.is_running())) {
            return;
        }
    }
}

/// Runs `work` for as long as an API key is valid. The key is checked before the work starts, and then every two seconds.
///
/// # Errors
/// [`Halt::Failed`] once the key has ended; [`Halt::Retry`] if it cannot be checked; the error of `work`.
pub async fn while_key_is_valid<T>(
    router: &Router,
    key: (&UserId, &DeviceId),
    now: impl Fn() -> Millis,
    work: impl Future<Output = Result<T, Halt>>,
) -> Result<T, Halt> {
    require_key(router, key, now()).await?;
    let key_ended = async {
        loop {
            sleep(WATCH_EVERY).await;
            if let Err(halt) = require_key(router, key, now()).await {
                return halt;
            }
        }
    };
    tokio::select! {
        biased;
        outcome = work => outcome,
        halt = key_ended => Err(halt),
    }
}

async fn require_key(router: &Router, key: (&UserId, &DeviceId), now: Millis) -> Result<(), Halt> {
    if api_keys::is_valid(router, key, now, step_deadline()).await? {
        return Ok(());
    }
    Err(Halt::failed(ErrorCode::Forbidden, "The API key that started the task was revoked or has expired."))
}

/// Runs `work` for a task unless the task has ended, and records its result, which is a JSON object, or its failure.
///
/// # Errors
/// The task is still running, and its job must be retried.
pub async fn execute<F: Future<Output = Result<String, Halt>>>(
    router: &Router,
    (user, id): (UserId, TaskId),
    work: impl FnOnce(Run) -> F,
) -> Result<(), Refusal> {
    let Some(task) = load(router, &user, id).await?.filter(Task::is_running) else { return Ok(()) };
    let outcome = tokio::select! {
        biased;
        outcome = work(Run { router: router.clone(), user: user.clone(), task }) => outcome,
        () = ended(router, &user, id) => return Ok(()),
    };
    let (result, error) = match outcome {
        Ok(result) => (Some(result), None),
        Err(Halt::Failed(error)) => (None, Some(error)),
        Err(Halt::Retry(cause)) => return Err(Refusal::new(ErrorCode::Unavailable, cause)),
        Err(Halt::Interrupted) => {
            // The other run may belong to a former leader, which abandons it.
            let is_running = load(router, &user, id).await?.is_some_and(|task| task.is_running());
            let superseded = Refusal::new(ErrorCode::Conflict, "another run has advanced the task");
            return if is_running { Err(superseded) } else { Ok(()) };
        }
    };
    router.run(CommandHeader::INTERNAL, FinishTask { user, id, result, error }, step_deadline()).await.map(drop)
}

/// Deletes a task that has expired.
///
/// # Errors
/// The shard's refusal.
pub async fn expire(router: &Router, (user, id): (UserId, TaskId)) -> Result<(), Refusal> {
    router.run(CommandHeader::INTERNAL, ExpireTask { user, id }, step_deadline()).await.map(drop)
}
