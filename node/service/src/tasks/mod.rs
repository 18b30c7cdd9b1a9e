//! Use cases of background tasks.
//!
//! Owns: creating, reading and cancelling a task. [`Run`] is how a job executes one.
//! Must not know: what a task of any kind does.

mod callback;
mod run;

pub use callback::{check_callback_url, send_callback};
pub use run::step_deadline;
pub use run::{Checkpoint, Halt, Run, execute, expire, while_key_is_valid};

use crate::actor::Actor;
use crate::actor::idempotency::{BodyHash, IdempotencyKey, Origin, PostPath};
use bytes::Bytes;
use messenger_outbound::webhooks::signing;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::export::TaskId;
use messenger_proto::request::Replied;
use messenger_proto::task::{BeginTask, Callback, CancelTask, Task, TaskKind, TaskPartQuery, TaskQuery};
use messenger_proto::wire::Wire;

/// A task to create.
pub struct NewTask {
    /// What it does.
    pub kind: TaskKind,
    /// The parameters that its job reads.
    pub params: Bytes,
    /// Larger input, in parts.
    pub input: Vec<Bytes>,
    /// The total of its progress, if that is known.
    pub total: Option<u64>,
    /// Where its end is reported. The caller has checked that the URL is allowed.
    pub callback_url: Option<String>,
}

fn missing() -> Refusal {
    Refusal::new(ErrorCode::NotFound, "The task does not exist or is no longer available.")
}

/// Decodes a task's parameters, checkpoint or output.
///
/// # Errors
/// [`ErrorCode::Internal`] if the bytes are corrupt.
pub fn decode<T: Wire>(bytes: &Bytes) -> Result<T, Refusal> {
    T::decode_from(bytes.clone()).map_err(|error| Refusal::new(ErrorCode::Internal, format!("corrupt task: {error}")))
}

/// Creates a task. A request with a known key returns the current state of the task that the key created.
///
/// # Errors
/// [`ErrorCode::QuotaExceeded`], [`ErrorCode::IdempotencyKeyReused`]; the shard's refusal.
pub async fn begin(actor: Actor<'_>, key: Option<&IdempotencyKey>, new: NewTask) -> Result<Replied<Task>, Refusal> {
    let mut hash = BodyHash::new("task");
    hash.bytes(&new.params);
    for part in &new.input {
        hash.bytes(part);
    }
    begin_hashed(actor, key, hash, new).await
}

/// [`begin`] for parameters that can differ between repetitions of a request. `hash` covers what the client sent.
pub(crate) async fn begin_hashed(
    actor: Actor<'_>,
    key: Option<&IdempotencyKey>,
    mut hash: BodyHash,
    new: NewTask,
) -> Result<Replied<Task>, Refusal> {
    let NewTask { kind, params, input, total, callback_url } = new;
    hash.optional(callback_url.as_deref());
    let user = actor.identity.user.clone();
    let origin = Origin::of(&user, PostPath::Tasks(kind), key);
    let callback = callback_url.map(|url| Callback { url, secret: signing::new_secret() });
    let op = BeginTask { user, kind, params, input, total, callback };
    let Replied { replayed, body } = actor.run(origin, hash.finish(), op).await?;
    Ok(Replied { replayed, body: *body.task })
}

/// Returns one of the actor's tasks.
///
/// # Errors
/// [`ErrorCode::NotFound`]; the shard's refusal.
pub async fn one(actor: Actor<'_>, id: TaskId) -> Result<Task, Refusal> {
    let answer = actor.ask(TaskQuery { user: actor.identity.user.clone(), id }).await?;
    answer.task.map(|task| *task).ok_or_else(missing)
}

/// Cancels one of the actor's tasks. Cancelling it again has no effect.
///
/// # Errors
/// [`ErrorCode::NotFound`], [`ErrorCode::Conflict`] if it is ready or has failed; the shard's refusal.
pub async fn cancel(actor: Actor<'_>, id: TaskId) -> Result<Task, Refusal> {
    let op = CancelTask { user: actor.identity.user.clone(), id };
    Ok(*actor.run(Origin::unremembered(), 0, op).await?.body.task)
}

/// Returns one part of the output of one of the actor's tasks.
///
/// # Errors
/// [`ErrorCode::NotFound`] if the task has expired in the meantime; the shard's refusal.
pub async fn output(actor: Actor<'_>, id: TaskId, index: u32) -> Result<Bytes, Refusal> {
    let query = TaskPartQuery { user: actor.identity.user.clone(), id, is_output: true, index };
    actor.ask(query).await?.bytes.ok_or_else(missing)
}
