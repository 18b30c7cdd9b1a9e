//! Jobs by which channels and roles follow user groups.
//!
//! Owns: reading their payloads, and how often they are attempted.
//! Must not know: what they change; see [`messenger_service::organization::groups::sync`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::group_sync::{END_GROUP_ROLE, SYNC_USER_GROUPS, SyncRound};
use messenger_proto::job::JobSubject;
use messenger_proto::wire::Wire;
use messenger_raft::background::Background;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_service::organization::groups::sync;
use std::sync::Arc;
use std::time::Duration;

/// One job serves all groups, so it is retried soon and until it succeeds. Its deadline allows for the largest item.
const SYNC_POLICY: Policy = Policy {
    concurrency: 1,
    deadline: Duration::from_mins(30),
    attempts: u32::MAX,
    pause: Duration::from_millis(500),
    pause_max: Duration::from_secs(5),
};

/// Each attempt searches all accounts for another admin, so attempts are rare.
const ROLE_POLICY: Policy = Policy { pause: Duration::from_secs(30), pause_max: Duration::from_mins(5), ..SYNC_POLICY };

/// Adds the two kinds.
pub(super) fn register(kinds: Kinds, cross: &Arc<RouterCross>) -> Kinds {
    let [rounds, roles] = [cross; 2].map(Arc::clone);
    let background = kinds.background().clone();
    kinds
        .with(SYNC_USER_GROUPS, SYNC_POLICY, move |task| run_round(Arc::clone(&rounds), background.clone(), task))
        .with(END_GROUP_ROLE, ROLE_POLICY, move |task| end_role(Arc::clone(&roles), task))
}

async fn run_round(cross: Arc<RouterCross>, background: Background, task: Task) -> Result<(), Failure> {
    let payload =
        SyncRound::decode_from(task.payload).map_err(|_| Failure::for_good("the job has an invalid payload"))?;
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    sync::run_round(&router, &background, payload.round).await.map_err(Failure::new)
}

async fn end_role(cross: Arc<RouterCross>, task: Task) -> Result<(), Failure> {
    let JobSubject::User(subject) = task.subject else { return Err(Failure::for_good("the job has no user")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    sync::end_role(&router, subject.user).await.map_err(Failure::new)
}
