//! Jobs that count what an export will have.
//!
//! Owns: how often and for how long they are tried.
//! Must not know: what is counted; see [`messenger_service::users::exports`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::export::Export;
use messenger_proto::job::JobSubject;
use messenger_proto::wire::Wire;
use messenger_raft::group::jobs::kinds::{Failure, Policy, Task};
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::users::exports;
use std::sync::Arc;
use std::time::Duration;

/// Tries for as long as an export is kept.
pub(crate) const POLICY: Policy = Policy {
    concurrency: 2,
    // A run has no checkpoint, so it must finish even if each step waits for admission.
    deadline: Duration::from_hours(1),
    attempts: 1_000,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(5),
};

/// Runs a job of the kind [`messenger_proto::export::EXPORT`].
pub(crate) async fn run(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let JobSubject::User(subject) = task.subject else { return Err(Failure::for_good("the export job has no user")) };
    let export = Export::decode_from(task.payload).map_err(Failure::for_good)?;
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    exports::count(&router, &work, &subject.user, export.id).await.map_err(Failure::new)
}
