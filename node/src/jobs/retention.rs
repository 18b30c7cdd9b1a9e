//! Jobs that erase messages at a maximum age, preserved versions after a legal hold, and deleted threads.
//!
//! Owns: reading their payloads, and how often they are attempted.
//! Must not know: which messages are due; see [`messenger_service::moderation::retention`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::job::JobSubject;
use messenger_proto::preserved::ERASE_PRESERVED;
use messenger_proto::retention::{CLUSTER_RETENTION, PENDING_RETENTION, RetentionRun, THREAD_RETENTION};
use messenger_proto::tenant_settings::TENANT_RETENTION;
use messenger_proto::thread_deletion::THREAD_DELETION;
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::moderation::retention;
use std::sync::Arc;

/// Each run schedules the next, so a run is retried until it succeeds.
const POLICY: Policy = super::deletions::POLICY;

/// Adds their kinds.
pub(super) fn register(kinds: Kinds, cross: &Arc<RouterCross>) -> Kinds {
    let work = BulkWork::new(kinds.background(), WorkKind::Erasure);
    kinds
        .with(ERASE_PRESERVED, POLICY, super::bulk(cross, &work, erase_preserved))
        .with(THREAD_DELETION, POLICY, super::bulk(cross, &work, continue_deletion))
        .with(THREAD_RETENTION, POLICY, super::bulk(cross, &work, run))
        .with(PENDING_RETENTION, POLICY, super::bulk(cross, &work, run))
        .with(TENANT_RETENTION, POLICY, super::bulk(cross, &work, run))
        .with(CLUSTER_RETENTION, POLICY, super::bulk(cross, &work, run))
}

async fn run(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let run =
        RetentionRun::decode_from(task.payload).map_err(|_| Failure::for_good("the job has an invalid payload"))?;
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    match task.subject {
        JobSubject::Thread(subject) => retention::enforce_in_thread(&router, &work, subject.thread, &run).await,
        JobSubject::User(subject) => {
            let tenant = subject.user.tenant().ok_or_else(|| Failure::for_good("the job has no tenant"))?;
            retention::enforce_in_shards(&router, &work, Some(&tenant), &run).await
        }
        _ => retention::enforce_in_shards(&router, &work, None, &run).await,
    }
    .map_err(Failure::new)
}

async fn continue_deletion(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let JobSubject::Thread(subject) = task.subject else { return Err(Failure::for_good("the job has no thread")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    messenger_service::threads::deletion::advance(&router, &work, subject.thread).await.map_err(Failure::new)
}

async fn erase_preserved(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let JobSubject::Thread(subject) = task.subject else { return Err(Failure::for_good("the job has no thread")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    retention::erase_preserved(&router, &work, subject.thread).await.map_err(Failure::new)
}
