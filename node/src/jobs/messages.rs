//! Jobs that fetch link previews, and that erase the votes of deleted polls.
//!
//! Owns: reading their payloads, and how often they are attempted.
//! Must not know: what they do; see [`messenger_service::messages`].

use messenger_base::rpc::cross::RouterCross;
use messenger_proto::job::JobSubject;
use messenger_proto::link_previews::{LINK_PREVIEWS, LinksQuery};
use messenger_proto::polls::ERASE_VOTES;
use messenger_proto::wire::Wire;
use messenger_raft::background::WorkKind;
use messenger_raft::group::jobs::kinds::{Failure, Kinds, Policy, Task};
use messenger_service::cluster::bulk::BulkWork;
use messenger_service::messages::link_previews::Previewer;
use messenger_service::messages::polls;
use std::sync::Arc;
use std::time::Duration;

/// A site that fails costs its link the preview, so a run is repeated only if the cluster or the file storage fails.
const PREVIEW_POLICY: Policy = Policy {
    concurrency: 8,
    deadline: Duration::from_mins(3),
    attempts: 10,
    pause: Duration::from_secs(2),
    pause_max: Duration::from_mins(5),
};

/// Adds both kinds.
pub(crate) fn register(kinds: Kinds, cross: &Arc<RouterCross>, previewer: Previewer) -> Kinds {
    let (work, fetching) = (BulkWork::new(kinds.background(), WorkKind::Erasure), Arc::clone(cross));
    kinds.with(ERASE_VOTES, super::deletions::POLICY, super::bulk(cross, &work, erase_votes)).with(
        LINK_PREVIEWS,
        PREVIEW_POLICY,
        move |task| preview(Arc::clone(&fetching), previewer.clone(), task),
    )
}

async fn erase_votes(cross: Arc<RouterCross>, work: BulkWork, task: Task) -> Result<(), Failure> {
    let JobSubject::Thread(subject) = task.subject else { return Err(Failure::for_good("the job has no thread")) };
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    polls::erase_votes(&router, &work, subject.thread).await.map_err(Failure::new)
}

async fn preview(cross: Arc<RouterCross>, previewer: Previewer, task: Task) -> Result<(), Failure> {
    let query =
        LinksQuery::decode_from(task.payload).map_err(|_| Failure::for_good("the job has an invalid payload"))?;
    let router = cross.router().ok_or_else(|| Failure::new("the node is starting"))?;
    Box::pin(previewer.update(&router, query.id)).await.map_err(Failure::new)
}
