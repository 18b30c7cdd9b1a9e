//! Jobs that do what the deletion of a user leaves to do.
//!
//! Owns: how often and for how long they are tried.
//! Must not know: what is left to do; see [`messenger_service::users::deletion`].
//! Invariants: a job is tried until it is done: what it is about was promised to the user.

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::job::JobSubject;
use messenger_raft::group::jobs::kinds::{Failure, Policy, Task};
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::users::deletion;
use std::sync::Arc;
use std::time::Duration;

/// A run that ends in between has done its part.
pub(crate) const POLICY: Policy = Policy {
    concurrency: 2,
    deadline: Duration::from_mins(10),
    attempts: u32::MAX,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(5),
};

/// Runs a job of the kind [`messenger_proto::leaving::ERASE_USER`].
pub(crate) async fn run(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let JobSubject::User(subject) = task.subject else { return Err(Failure::for_good("the deletion job has no user")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    deletion::erase(&router, &work, &subject.user).await.map_err(Failure::new)
}
