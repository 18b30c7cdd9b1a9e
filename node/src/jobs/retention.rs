//! Jobs that erase messages at a maximum age, and preserved versions after a legal hold.
//!
//! Owns: reading their payloads, and how often they are attempted.
//! Must not know: which messages are due; see [`messenger_service::moderation::retention`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::job::JobSubject;
use messenger_proto::preserved::ERASE_PRESERVED;
use messenger_proto::retention::{CLUSTER_RETENTION, RetentionRun, THREAD_RETENTION};
use messenger_proto::wire::Wire;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_service::moderation::retention;
use std::sync::Arc;

/// Each run schedules the next, so a run is retried until it succeeds.
const POLICY: Policy = super::deletions::POLICY;

/// Adds the three kinds.
pub(super) fn register(kinds: Kinds, cross: &Arc<RouterCross>) -> Kinds {
    let erasing = Arc::clone(cross);
    let kinds = kinds.with(ERASE_PRESERVED, POLICY, move |task| erase_preserved(Arc::clone(&erasing), task));
    [THREAD_RETENTION, CLUSTER_RETENTION].into_iter().fold(kinds, |kinds, kind| {
        let cross = Arc::clone(cross);
        kinds.with(kind, POLICY, move |task| run(Arc::clone(&cross), task))
    })
}

async fn run(cross: Arc<RouterCross>, task: Task) -> Result<(), Failure> {
    let run =
        RetentionRun::decode_from(task.payload).map_err(|_| Failure::for_good("the job has an invalid payload"))?;
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    match task.subject {
        JobSubject::Thread(subject) => retention::enforce_in_thread(&router, subject.thread, &run).await,
        _ => retention::enforce_in_cluster(&router, &run).await,
    }
    .map_err(Failure::new)
}

async fn erase_preserved(cross: Arc<RouterCross>, task: Task) -> Result<(), Failure> {
    let JobSubject::Thread(subject) = task.subject else { return Err(Failure::for_good("the job has no thread")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    retention::erase_preserved(&router, subject.thread).await.map_err(Failure::new)
}
