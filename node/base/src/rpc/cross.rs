//! Cross-shard delivery of outbox rows through the router.
//!
//! Owns: how a change of membership becomes a command at the user's shard, and a member snapshot commands at its threads'
//! shards.
//! Must not know: outbox rows.
//! Invariants: the commands are idempotent, by their source event or version, so they carry no remembered id.

use arc_swap::ArcSwapOption;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use messenger_proto::command::IndexMembership;
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::member_snapshot::{MemberSnapshot, UpdateMemberSnapshot};
use messenger_proto::query::UserThreadsQuery;
use messenger_proto::request::CommandHeader;
use messenger_proto::service_accounts::SharedThreadsQuery;
use messenger_proto::slot::Slot;
use messenger_raft::group::outbox::{CrossShard, Delivered, NotArrived};
use messenger_router::Router;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// One delivery's deadline; the outbox tries again after it.
const WITHIN: Duration = Duration::from_secs(3);

/// The deadline outlasts the router's first attempt, which grows with the round trip.
fn deadline(router: &Router) -> Instant {
    Instant::now() + WITHIN + 4 * router.round_trip()
}

/// Delivers through the router, which is made after the groups that need it.
#[derive(Default)]
pub struct RouterCross {
    router: ArcSwapOption<Router>,
}

impl RouterCross {
    /// Connects it.
    pub fn connect(&self, router: Router) {
        self.router.store(Some(Arc::new(router)));
    }

    /// The router, while it is connected.
    #[must_use]
    pub fn router(&self) -> Option<Arc<Router>> {
        self.router.load_full()
    }

    /// Lets go of the router, which keeps the groups that it leads to.
    pub fn disconnect(&self) {
        self.router.store(None);
    }
}

impl CrossShard for RouterCross {
    fn shard_of(&self, user: &UserId) -> Option<ShardId> {
        self.router.load().as_ref().map(|router| router.shard_of(Slot::of_user(user)))
    }

    fn shard_of_thread(&self, thread: ThreadId) -> Option<ShardId> {
        self.router.load().as_ref().map(|router| router.shard_of(Slot::of_thread(thread)))
    }

    fn deliver(&self, change: IndexMembership) -> BoxFuture<'_, Delivered> {
        async move {
            let router = self.router.load_full().ok_or(NotArrived::Starting)?;
            // A change is never refused for what it says, so whatever a refusal is, it is tried again.
            Ok(router.run(CommandHeader::INTERNAL, change, deadline(&router)).await?.body)
        }
        .boxed()
    }

    fn deliver_all(&self, changes: Vec<IndexMembership>) -> BoxFuture<'_, Vec<Delivered>> {
        async move {
            let Some(router) = self.router.load_full() else { return vec![Err(NotArrived::Starting); changes.len()] };
            let results = router.run_all(changes, deadline(&router)).await;
            results.into_iter().map(|result| result.map(|reply| reply.body).map_err(NotArrived::from)).collect()
        }
        .boxed()
    }

    fn shared_threads(&self, account: UserId, other: UserId) -> BoxFuture<'_, Result<Vec<ThreadId>, NotArrived>> {
        async move {
            let router = self.router.load_full().ok_or(NotArrived::Starting)?;
            let deadline = deadline(&router);
            let theirs =
                router.ask(UserThreadsQuery { user: other, left_since: None, accepted: false }, deadline).await?;
            let threads = theirs.threads.into_iter().map(|row| row.thread).collect();
            Ok(router.ask(SharedThreadsQuery { user: account, threads, accepted: false }, deadline).await?.threads)
        }
        .boxed()
    }

    fn tell(
        &self,
        user: UserId,
        snapshot: MemberSnapshot,
        threads: Vec<ThreadId>,
    ) -> BoxFuture<'_, Result<(), NotArrived>> {
        async move {
            let router = self.router.load_full().ok_or(NotArrived::Starting)?;
            let update = |threads| {
                let (user, snapshot) = (user.clone(), snapshot.clone());
                CommandHeader::INTERNAL.with(UpdateMemberSnapshot { user, snapshot, threads })
            };
            let deadline = deadline(&router);
            for group in router.run_grouped(threads, |thread| Slot::of_thread(*thread), update, deadline).await {
                group.result?;
            }
            Ok(())
        }
        .boxed()
    }
}
