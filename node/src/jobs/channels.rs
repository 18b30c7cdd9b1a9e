//! The job that adds a new account to the default channels.
//!
//! Owns: how often and for how long it is tried.
//! Must not know: which channels those are; see [`messenger_service::channels`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::job::JobSubject;
use messenger_raft::group::jobs::kinds::{Failure, Policy, Task};
use messenger_service::channels::{self, DefaultsLookup};
use std::sync::Arc;
use std::time::Duration;

/// The job is retried until every shard has responded.
pub(crate) const POLICY: Policy = Policy {
    concurrency: 8,
    deadline: Duration::from_mins(5),
    attempts: u32::MAX,
    pause: Duration::from_secs(1),
    pause_max: Duration::from_mins(1),
};

/// Runs a job of the kind [`messenger_proto::channel::JOIN_DEFAULT_CHANNELS`].
pub(crate) async fn run(cross: Arc<RouterCross>, lookup: Arc<DefaultsLookup>, task: Task) -> Result<(), Failure> {
    let JobSubject::User(subject) = task.subject else { return Err(Failure::for_good("the job has no user")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    channels::join_defaults(&router, &lookup, &subject.user).await.map_err(Failure::new)
}
