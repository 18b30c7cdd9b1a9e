//! Background tasks.
//!
//! Owns: reading, awaiting and cancelling a task, downloading its output, and starting a thread export.
//! Must not know: what a task's result or output contains.
//! Invariants: a wait ends by its timeout; the token is sent only to the configured servers, whatever a task's `url` is.

use super::post;
use crate::backoff::{Backoff, Pause};
use crate::call::{Call, from_json};
use crate::endpoints::encoded;
use crate::error::ClientError;
use crate::rest::Rest;
use bytes::Bytes;
use http::Method;
use messenger_proto::ids::ThreadId;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{sleep, timeout};

const POLL: Pause = Pause { first: Duration::from_millis(100), ceiling: Duration::from_secs(2) };

/// The state of a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TaskState {
    /// The task has not ended.
    Running,
    /// The task succeeded.
    Ready,
    /// The task failed; see [`Task::error`].
    Failed,
    /// The user cancelled the task.
    Cancelled,
    /// A state of a later release.
    #[serde(other)]
    Unknown,
}

/// How much of its work a task has done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TaskProgress {
    /// The completed units.
    pub done: u64,
    /// All units, once their number is known.
    #[serde(default)]
    pub total: Option<u64>,
}

/// Why a task failed.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TaskError {
    /// An error code of the API.
    pub code: String,
    /// An explanation for people.
    #[serde(default)]
    pub detail: String,
}

/// Work that the cluster does in the background.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Task {
    /// The task's id.
    pub id: String,
    /// `export`, `thread_export`, `user_batch` or `import`.
    pub kind: String,
    /// Whether and how the task has ended.
    pub state: TaskState,
    /// How much is done.
    pub progress: TaskProgress,
    /// The path of the output, once there is one.
    #[serde(default)]
    pub url: Option<String>,
    /// A summary, whose members depend on `kind`.
    #[serde(default)]
    pub result: Option<Value>,
    /// Why the task failed.
    #[serde(default)]
    pub error: Option<TaskError>,
    /// The secret that signs the callback. Only the response that creates a task with a callback has it.
    #[serde(default)]
    pub callback_secret: Option<String>,
}

/// The format of a thread export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExportFormat {
    /// One JSON object per line.
    JsonLines,
    /// A page that a browser displays.
    Html,
}

fn path(task: &str) -> String {
    format!("/v1/tasks/{}", encoded(task))
}

impl Rest {
    /// Starts the export of a thread. If `callback_url` is given, the cluster sends a signed request to it when the task ends.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn export_thread(
        &self,
        thread: ThreadId,
        format: ExportFormat,
        callback_url: Option<&str>,
        key: &str,
    ) -> Result<Task, ClientError> {
        let mut body = json!({"format": match format {
            ExportFormat::JsonLines => "jsonl",
            ExportFormat::Html => "html",
        }});
        if let Some(url) = callback_url {
            body["callback_url"] = url.into();
        }
        from_json(&self.call(post(format!("/v1/threads/{thread}/exports"), key, &body)?).await?)
    }

    /// Returns one of the user's tasks.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn task(&self, task: &str) -> Result<Task, ClientError> {
        self.read(path(task)).await
    }

    /// Polls a task until it has ended, and returns it, also if it failed or was cancelled. Retryable errors do not end the wait.
    ///
    /// # Errors
    /// [`ClientError::TimedOut`] after `limit`, which does not stop the task; otherwise [`ClientError`].
    pub async fn wait_for_task(&self, task: &str, limit: Duration) -> Result<Task, ClientError> {
        let poll = async {
            let mut backoff = Backoff::new(POLL, 1);
            loop {
                match self.task(task).await {
                    Ok(task) if task.state != TaskState::Running => return Ok(task),
                    Err(error) if !error.retryable() => return Err(error),
                    _ => sleep(backoff.next_random()).await,
                }
            }
        };
        timeout(limit, poll).await.unwrap_or(Err(ClientError::TimedOut(limit)))
    }

    /// Cancels a task, and returns it. Work that is already done is not undone.
    ///
    /// # Errors
    /// [`ClientError`]; the code `conflict` if the task has succeeded or failed.
    pub async fn cancel_task(&self, task: &str) -> Result<Task, ClientError> {
        from_json(&self.call(Call::new(Method::DELETE, path(task))).await?)
    }

    /// Downloads a task's output of up to 65 MiB, or returns `None` if it has none.
    ///
    /// # Errors
    /// Returns [`ClientError`] if the request fails.
    pub async fn task_output(&self, task: &Task) -> Result<Option<Bytes>, ClientError> {
        let Some(url) = &task.url else { return Ok(None) };
        if !url.starts_with("/v1/") {
            return Err(ClientError::Protocol("the task's url is not a path of the API".into()));
        }
        Ok(Some(self.patient().call(Call::new(Method::GET, url)).await?.body))
    }
}
