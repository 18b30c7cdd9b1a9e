//! JSON view of a background task.
//!
//! Owns: the task object of responses and callbacks.
//! Must not know: what a task does.
//! Invariants: the callback secret is included only when it is explicitly set.

use crate::api::time::Rfc3339;
use messenger_proto::error::ErrorCode;
use messenger_proto::export::TaskId;
use messenger_proto::task::{Task, TaskKind, TaskState};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde_json::value::RawValue;

/// A background task that the cluster runs for a user.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Task")]
pub struct TaskView<'a> {
    id: TaskId,
    /// `export`, `thread_export`, `tenant_export`, `user_batch`, `import`, `compliance_export` or `tenant_erasure`.
    kind: &'static str,
    state: State,
    /// How much is done, and the total once it is known. The unit depends on the kind.
    progress: Progress,
    created_at: Rfc3339,
    /// When the task is deleted.
    expires_at: Rfc3339,
    /// The URL of the task's download, once there is one.
    url: Option<String>,
    #[schemars(schema_with = "result_schema")]
    result: Option<&'a RawValue>,
    /// Why the task failed.
    error: Option<Failure<'a>>,
    /// The secret that signs the callback. Returned only by a request that creates a task with a `callback_url`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    callback_secret: Option<String>,
}

fn result_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "anyOf": [{ "type": "object", "additionalProperties": true }, { "type": "null" }],
        "description": "A summary whose fields depend on the kind. It is partial unless the task is ready.",
    })
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum State {
    Running,
    Ready,
    Failed,
    Cancelled,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct Progress {
    done: u32,
    total: Option<u32>,
}

/// The cause of a task's failure.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TaskError")]
struct Failure<'a> {
    code: ErrorCode,
    /// A human-readable explanation.
    detail: &'a str,
}

impl<'a> TaskView<'a> {
    /// The view of a task, without its callback secret.
    #[must_use]
    pub fn of(task: &'a Task) -> Self {
        let count = |count: u64| u32::try_from(count).unwrap_or(u32::MAX);
        let url = match task.kind {
            TaskKind::Export | TaskKind::ThreadExport | TaskKind::TenantExport => {
                (task.state == TaskState::Ready).then(|| format!("/v1/exports/{}", task.id))
            }
            TaskKind::ComplianceExport => {
                (task.state == TaskState::Ready).then(|| format!("/v1/admin/compliance-exports/{}/archive", task.id))
            }
            TaskKind::UserBatch | TaskKind::Import => {
                (!task.is_running()).then(|| format!("/v1/tasks/{}/output", task.id))
            }
            TaskKind::TenantErasure => None,
        };
        Self {
            id: task.id,
            kind: task.kind.as_str(),
            state: match task.state {
                TaskState::Running => State::Running,
                TaskState::Ready => State::Ready,
                TaskState::Failed => State::Failed,
                TaskState::Cancelled => State::Cancelled,
            },
            progress: Progress { done: count(task.progress.done), total: task.progress.total.map(count) },
            created_at: Rfc3339(task.id.begun_at()),
            expires_at: Rfc3339(task.expires_at),
            url,
            result: serde_json::from_str(&task.result).ok(),
            error: task.error.as_ref().map(|error| Failure { code: error.code, detail: &error.detail }),
            callback_secret: None,
        }
    }

    /// The same view with the callback secret, as text.
    #[must_use]
    pub fn with_callback_secret(self, callback_secret: Option<String>) -> Self {
        Self { callback_secret, ..self }
    }

    /// The approximate size of the JSON, in bytes.
    #[must_use]
    pub fn size_hint(&self) -> usize {
        512 + self.result.map_or(0, |result| result.get().len())
    }
}
