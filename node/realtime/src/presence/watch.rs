//! Presence check: detects leaders that don't know whom this node shows as online.
//!
//! Owns: checking that a shard still has the same leader, and sending a new leader the users that this node shows. That leader
//! publishes those who do not reconnect as offline. It also receives the [provisional](super::provisional) offline users, and
//! publishes those who are connected.
//! Must not know: sockets; who is shown.
//! Invariants: a check is one small call, however many users there are. The whole list is sent only after a leader changed or was
//! unreachable, in parts of [`PART`].

use super::shown_users::ShownUsers;
use crate::ephemeral::routing::is_broadcast;
use crate::shard_checks::{Cause, ShardChecks, TICK};
use futures_util::future::join_all;
use messenger_base::rpc::gossip::Gossip;
use messenger_proto::ephemeral::{AskPresence, PresenceCall, ShownPresence};
use messenger_proto::ids::{Leadership, ShardId, UserId};
use messenger_router::Router;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::time::Instant;

/// Between two questions; with the grace that a new leader gives, users that died with it are told offline in time.
const INTERVAL: Duration = Duration::from_secs(3);
/// How long one call may take. It lets the router give up on a silent leader, which takes two seconds, and find its successor.
const DEADLINE: Duration = Duration::from_secs(3);
/// Users in one list at most.
const PART: usize = 1_000;
/// The users whose status one check verifies. A node that has stopped following a user's threads is not notified when the user leaves.
const SAMPLE: usize = 64;

/// Watches until the shown users are gone.
pub(crate) async fn watch(router: Router, gossip: Gossip, shown_users: Weak<Mutex<ShownUsers>>) {
    let (mut tick, mut checks, mut regrouped) =
        (tokio::time::interval(TICK), ShardChecks::new(INTERVAL), Instant::now());
    tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        let now = tick.tick().await;
        let Some(shown_users) = shown_users.upgrade() else { return };
        // An update from a parent can arrive after its split, so this is repeated.
        if let Some(slots) = router.slot_table().filter(|_| now - regrouped >= INTERVAL) {
            let mut shown_users = lock(&shown_users);
            shown_users.regroup(&slots);
            shown_users.provisional.regroup(&slots, now);
            regrouped = now;
        }
        let mut shards = BTreeSet::from_iter(lock(&shown_users).shards());
        shards.extend(lock(&shown_users).provisional.shards());
        let due = checks.take_due(Vec::from_iter(shards), &gossip, now);
        let results = join_all(due.iter().map(|(shard, cause)| check(&router, &shown_users, *shard, *cause))).await;
        for ((shard, _), known_in) in due.into_iter().zip(results) {
            lock(&shown_users).checked(shard, known_in);
            if known_in.is_none() {
                checks.retry(shard);
            }
        }
    }
}

fn lock(shown_users: &Arc<Mutex<ShownUsers>>) -> MutexGuard<'_, ShownUsers> {
    // Each method leaves the shown users whole.
    shown_users.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the leadership that knows all shown users of the shard, or `None` if the check failed.
async fn check(
    router: &Router,
    shown_users: &Arc<Mutex<ShownUsers>>,
    shard: ShardId,
    cause: Cause,
) -> Option<Leadership> {
    if cause == Cause::Disruption {
        lock(shown_users).checked(shard, None);
    }
    let count = if is_broadcast(router, router.replicas(shard).len()) { 0 } else { SAMPLE };
    let users = lock(shown_users).sample(shard, count);
    let call = PresenceCall::Ask(AskPresence { users, published: false, is_subscribed: true });
    let answer = router.presence(shard, call, Instant::now() + DEADLINE).await;
    let answer = answer.inspect_err(|refusal| tracing::debug!(%shard, %refusal, "presence query failed")).ok()?;
    lock(shown_users).prune(shard, &answer);
    let leadership = answer.leadership();
    let users = lock(shown_users).unknown_in(shard, leadership);
    let offline = lock(shown_users).provisional.take_unknown(shard, leadership, Instant::now());
    let known_in = tell(router, shard, leadership, &users, &offline).await;
    if known_in.is_none() {
        lock(shown_users).provisional.note_unsent(shard, &offline);
    }
    known_in
}

/// Sends the leader the users whom this node shows as present and as offline. Returns `told` if that leadership has received all.
async fn tell(
    router: &Router,
    shard: ShardId,
    told: Leadership,
    present: &[UserId],
    offline: &[UserId],
) -> Option<Leadership> {
    let (mut present, mut offline) = (present.chunks(PART), offline.chunks(PART));
    while present.len() + offline.len() > 0 {
        let [users, offline] = [present.next(), offline.next()].map(|part| part.unwrap_or_default().to_vec());
        let call = PresenceCall::Shown(ShownPresence { users, offline });
        let answer = router.presence(shard, call, Instant::now() + DEADLINE).await;
        answer.ok().filter(|answer| answer.leadership() == told)?;
    }
    Some(told)
}
