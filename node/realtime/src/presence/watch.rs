//! Presence check: detects leaders that don't know whom this node shows as online.
//!
//! Owns: asking, every few seconds, each shard's leader that users are shown of whether it is still the same; another one
//! is told whom this node shows, and tells everyone of those that don't come back.
//! Must not know: sockets; who is shown.
//! Invariants: one small question per shard and interval, however many users there are; a whole list only after a leader
//! changed or was not reached, in parts of [`PART`].

use super::shown_users::ShownUsers;
use futures_util::future::join_all;
use messenger_proto::ephemeral::{PresenceCall, ShownPresence};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{Leadership, ShardId, UserId};
use messenger_router::Router;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// Between two questions; with the grace that a new leader gives, users that died with it are told offline in time.
const INTERVAL: Duration = Duration::from_secs(3);
/// How long one question may take.
const DEADLINE: Duration = Duration::from_secs(2);
/// Users in one list at most.
const PART: usize = 1_000;

/// Watches until the shown users are gone.
pub(crate) async fn watch(router: Router, shown_users: Weak<Mutex<ShownUsers>>) {
    let mut tick = tokio::time::interval(INTERVAL);
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let Some(shown_users) = shown_users.upgrade() else { return };
        // An update from a parent can arrive after its split, so this runs each time.
        if let Some(slots) = router.slot_table() {
            lock(&shown_users).regroup(&slots);
        }
        let shards = lock(&shown_users).shards();
        join_all(shards.into_iter().map(|shard| check(&router, &shown_users, shard))).await;
    }
}

fn lock(shown_users: &Arc<Mutex<ShownUsers>>) -> MutexGuard<'_, ShownUsers> {
    // Each method leaves the shown users whole.
    shown_users.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn check(router: &Router, shown_users: &Arc<Mutex<ShownUsers>>, shard: ShardId) {
    let known_in = match ask(router, shard, Vec::new()).await {
        Ok(leadership) => {
            let users = lock(shown_users).unknown_in(shard, leadership);
            tell(router, shard, leadership, users).await
        }
        Err(refusal) => {
            tracing::debug!(%shard, %refusal, "presence query failed");
            None
        }
    };
    lock(shown_users).checked(shard, known_in);
}

/// Tells the leader whom this node shows; the leadership in which it knows all of them.
async fn tell(router: &Router, shard: ShardId, told: Leadership, users: Vec<UserId>) -> Option<Leadership> {
    for part in users.chunks(PART) {
        if ask(router, shard, part.to_vec()).await.ok() != Some(told) {
            return None;
        }
    }
    Some(told)
}

async fn ask(router: &Router, shard: ShardId, users: Vec<UserId>) -> Result<Leadership, Refusal> {
    let call = PresenceCall::Shown(ShownPresence { users });
    router.presence(shard, call, Instant::now() + DEADLINE).await.map(|answer| answer.leadership())
}
