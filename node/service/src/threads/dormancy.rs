//! Use cases of dormant threads.
//!
//! Owns: the three steps that make threads dormant, and the history in which their copies are valid.
//! Must not know: which threads are idle, or when a node proposes them.
//! Invariants: a thread records a member before the member's shard stores a copy, so a failure between two steps only leaves the thread
//! active for that member.

use crate::actor::idempotency::Origin;
use messenger_proto::dormancy::{DormancyRequest, DormantCopiesQuery, DormantCopy, MakeDormant, StoreDormant};
use messenger_proto::feature::Feature;
use messenger_proto::meta::ClusterState;
use messenger_proto::request::CommandHeader;
use messenger_proto::slot::Slot;
use messenger_router::Router;
use tokio::time::Instant;

/// The history whose copies are valid. `None` while the cluster's version has no dormant threads.
#[must_use]
pub fn history(router: &Router) -> Option<u64> {
    router.has(Feature::Dormancy).then(|| router.with_record(ClusterState::history_id))
}

/// Makes threads dormant for some devices, and returns how many copies were sent to the users' shards. The requests of a shard that
/// fails are dropped. Each step has the deadline that `deadline` returns.
pub async fn make_dormant(
    router: &Router,
    requests: Vec<DormancyRequest>,
    deadline: impl Fn() -> Instant + Send,
) -> usize {
    let Some(history) = history(router) else { return 0 };
    let header = || CommandHeader { id: Origin::minted().id, ..CommandHeader::INTERNAL };
    let of_thread = |request: &DormancyRequest| Slot::of_thread(request.idle.thread);

    let until = deadline();
    let recorded =
        router.run_grouped(requests, of_thread, |requests| header().with(MakeDormant { requests }), until).await;
    let requests = recorded.into_iter().filter(|group| group.result.is_ok()).flat_map(|group| group.keys).collect();

    let until = deadline();
    let answers = router.ask_grouped(requests, of_thread, |requests| DormantCopiesQuery { requests }, until).await;
    let copies = answers.into_iter().flatten().flat_map(|answer| answer.copies).collect();

    let (until, of_user) = (deadline(), |copy: &DormantCopy| Slot::of_user(&copy.user));
    let stored =
        router.run_grouped(copies, of_user, |copies| header().with(StoreDormant { history, copies }), until).await;
    stored.iter().filter(|group| group.result.is_ok()).map(|group| group.keys.len()).sum()
}
