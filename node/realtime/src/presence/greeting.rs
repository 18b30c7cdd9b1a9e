//! Initial presence for a device that connects.
//!
//! Owns: looking up the presence of the members of a user's threads, and the user's own blocks and privacy setting.
//! Must not know: sockets, frames.
//! Invariants: the result omits users who hide their presence or block the user, and is empty for a user who hides. Each attempt
//! takes one turn of the node's admission queue. After [`WHOLE_TRIES`] attempts it omits unresponsive shards (see
//! [`super::silent`]), whose users [`complete`] adds later. It covers the [`THREADS_MAX`] most recently active threads, and up to
//! [`MEMBERS_MAX`] members in the order of those threads.

use super::contacts::Lookup;
use super::prefetch::Prefetched;
use crate::Realtime;
use messenger_admission::overload::Priority;
use messenger_proto::ephemeral::{AskPresence, Presence, PresenceStatus};
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_proto::privacy::PresencePart;
use messenger_proto::query::{BlocksAnswer, ThreadActivity};
use messenger_proto::rpc::Backoff;
use messenger_service::users::presence as use_cases;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// The most threads whose members are looked up.
pub(super) const THREADS_MAX: usize = 128;
/// Users asked for.
pub(crate) const MEMBERS_MAX: usize = 1_000;
/// How long one round of questions may take.
const DEADLINE: Duration = Duration::from_secs(3);
/// How long a lookup waits for its subscriptions, so that an unavailable shard does not hold its turn.
const CONFIRMATION: Duration = Duration::from_millis(500);
/// The delays between failed lookups.
const RETRY: Backoff = Backoff { min: Duration::from_secs(1), max: Duration::from_secs(30) };
/// Tries in which everybody's shard has to answer.
const WHOLE_TRIES: u32 = 2;

/// What was found out for a user.
#[derive(Debug)]
pub(crate) struct Found {
    /// Whom the user keeps away.
    pub(crate) away: BlocksAnswer,
    /// Those who are online or away, among the members of its threads; `None` when the user hides, and so is shown nobody's
    /// presence.
    pub(crate) present: Option<Vec<Presence>>,
    /// The other members whose shards have responded. It is set only if the connection subscribes to them, because it can miss a change
    /// between two subscriptions.
    pub(crate) absent: Vec<UserId>,
    /// Whether users may be missing because a shard did not respond.
    pub(crate) is_partial: bool,
}

/// The threads whose members are looked up.
pub(crate) struct Scope {
    pub(crate) threads: Vec<ThreadId>,
    /// Set if the connection subscribes to those members.
    pub(crate) lookup: Option<Lookup>,
}

/// Looks up a user's blocks, and the presence of the members in `scope`. Only the first attempt uses `prefetched`.
pub(crate) async fn greet(
    node: Realtime,
    user: UserId,
    scope: Scope,
    mut prefetched: Option<Box<Prefetched>>,
    priority: Priority,
) -> Found {
    let mut tries = 0;
    loop {
        {
            let _turn = node.turn(priority, &user).await;
            let known_shards = node.router().shard_count();
            let fresh = prefetched.take().filter(|prefetched| prefetched.is_fresh());
            let found = look(&node, &user, &scope, fresh, tries < WHOLE_TRIES).await;
            if node.router().is_outdated(&found, known_shards) {
                continue;
            }
            match found {
                Ok(found) => return found,
                Err(refusal) => tracing::debug!(%refusal, "failed to send initial presence to a device"),
            }
        }
        tokio::time::sleep(RETRY.step(tries)).await;
        tries += 1;
    }
}

/// Repeats a partial lookup until every shard responds. The devices of a node take turns, so an outage causes at most one failed
/// lookup per second, and new devices do not wait behind them.
pub(crate) async fn complete(node: Realtime, user: UserId, scope: Scope) -> Found {
    loop {
        let _only_completion = node.silent().completions.lock().await;
        let turn = node.turn(Priority::Resume, &user).await;
        if let Ok(found) = look(&node, &user, &scope, None, true).await {
            return found;
        }
        drop(turn);
        tokio::time::sleep(RETRY.min).await;
    }
}

/// Leaves out shards that did not answer others a moment ago; while all have to answer, one of them is enough to wait.
fn choose<T>(node: &Realtime, shards: &mut BTreeMap<ShardId, T>, whole: bool) -> Result<(), Refusal> {
    let Some(asked) = node.silent().take_turns(shards.keys().copied().collect(), whole) else {
        return Err(Refusal::new(ErrorCode::Unavailable, "a shard recently failed to respond"));
    };
    shards.retain(|shard, _| asked.contains(shard));
    Ok(())
}

/// What shards answered; `None` where one is done without.
fn heard<T>(
    node: &Realtime,
    answers: Vec<(ShardId, Result<T, Refusal>)>,
    whole: bool,
) -> Result<Vec<(ShardId, Option<T>)>, Refusal> {
    // The lookup starts again with the new slot table.
    if answers.iter().any(|(_, answer)| answer.as_ref().is_err_and(Refusal::is_wrong_shard)) {
        return Err(Refusal::wrong_shard());
    }
    for (shard, answer) in &answers {
        match answer.as_ref().err().map(|refusal| refusal.code) {
            // This node may be the one that has too much to do.
            Some(ErrorCode::Overloaded) => {}
            code => node.silent().note(*shard, code != Some(ErrorCode::Unavailable)),
        }
    }
    let heard = |(shard, answer)| match answer {
        Ok(answer) => Ok((shard, Some(answer))),
        Err(refusal) if whole => Err(refusal),
        Err(_) => Ok((shard, None)),
    };
    answers.into_iter().map(heard).collect()
}

async fn look(
    node: &Realtime,
    user: &UserId,
    Scope { threads, lookup }: &Scope,
    prefetched: Option<Box<Prefetched>>,
    whole: bool,
) -> Result<Found, Refusal> {
    // The futures that a usual connection skips are boxed, so that it allocates no space for them.
    let (contacts, hides, away) = match prefetched {
        Some(mut prefetched) => (prefetched.take_contacts(threads), prefetched.hides, prefetched.blocks),
        None => Box::pin(own_settings(node, user)).await.map(|(hides, away)| (None, hides, away))?,
    };
    if hides {
        return Ok(Found { away, present: None, absent: Vec::new(), is_partial: false });
    }
    let contacts = match contacts {
        Some(contacts) => contacts,
        None => Box::pin(recent_contacts(node, user, threads, whole)).await?,
    };
    // The subscription comes first, so that it receives every change that the lookup misses.
    let is_subscribed = match lookup {
        Some(lookup) => Box::pin(subscribe(lookup, &contacts)).await,
        None => false,
    };
    let mut shards: BTreeMap<ShardId, Vec<UserId>> = BTreeMap::new();
    for member in contacts {
        shards.entry(node.shard_of_user(&member)).or_default().push(member);
    }
    choose(node, &mut shards, whole)?;
    let asked_at = Instant::now();
    let ask = AskPresence { users: shards.into_values().flatten().collect(), published: false, is_subscribed };
    let groups = node.router().presence_of(ask, asked_at + DEADLINE).await;
    let responded = groups.iter().filter(|group| lookup.is_some() && group.result.is_ok());
    let mut absent: BTreeSet<UserId> = responded.flat_map(|group| group.keys.clone()).collect();
    let answers = groups.into_iter().map(|group| (group.shard, group.result)).collect();
    let (mut online, mut users) = (Vec::new(), BTreeMap::<ShardId, Vec<UserId>>::new());
    let is_shown = |of: &Presence| of.status != PresenceStatus::Offline && away.users.binary_search(&of.user).is_err();
    for (shard, answer) in heard(node, answers, whole)? {
        let Some(answer) = answer else { continue };
        let leadership = answer.leadership();
        let offline = answer.people.iter().filter(|of| of.status == PresenceStatus::Offline).map(|of| &of.user);
        node.shown_users().provisional.note_offline((shard, leadership), offline, asked_at);
        for presence in answer.people.into_iter().filter(is_shown) {
            users.entry(shard).or_default().push(presence.user.clone());
            online.push((shard, leadership, presence));
        }
    }
    // The settings are read last, so that a user who hid before the lookup is omitted. Those of offline users are not needed.
    let hidden = if users.is_empty() { BTreeSet::new() } else { hidden(node, Some(user), users, whole).await? };
    let mut present = Vec::new();
    for (shard, leadership, presence) in online.into_iter().filter(|(.., presence)| !hidden.contains(&presence.user)) {
        node.shown_users().hear(shard, leadership, &presence, true);
        absent.remove(&presence.user);
        present.push(presence);
    }
    Ok(Found { away, present: Some(present), absent: Vec::from_iter(absent), is_partial: !whole })
}

/// Returns whether the connection receives the later changes of all `contacts`, whether or not their threads are dormant.
async fn subscribe(lookup: &Lookup, contacts: &BTreeSet<UserId>) -> bool {
    let (is_complete, confirmed) = lookup.subscribe(contacts);
    tokio::time::timeout(CONFIRMATION, confirmed).await.is_ok() && is_complete
}

/// Whether the user hides their presence, and the user's blocks.
async fn own_settings(node: &Realtime, user: &UserId) -> Result<(bool, BlocksAnswer), Refusal> {
    let own = BTreeMap::from([(node.shard_of_user(user), vec![user.clone()])]);
    let blocks = use_cases::blocks(node.router(), user, Instant::now() + DEADLINE);
    let (blocks, hiding) = tokio::try_join!(blocks, hidden(node, None, own, true))?;
    Ok((!hiding.is_empty(), blocks))
}

/// The other members of the most recently active threads.
async fn recent_contacts(
    node: &Realtime,
    user: &UserId,
    threads: &[ThreadId],
    whole: bool,
) -> Result<BTreeSet<UserId>, Refusal> {
    let threads = latest(node, user, threads, whole).await?;
    members(node, user, &threads, whole).await
}

/// The users who hide their presence, who block the viewer, or whose shard did not respond. With a viewer, it includes the users
/// who hide only their online status.
async fn hidden(
    node: &Realtime,
    viewer: Option<&UserId>,
    shards: BTreeMap<ShardId, Vec<UserId>>,
    whole: bool,
) -> Result<BTreeSet<UserId>, Refusal> {
    let answers = use_cases::hidden(node.router(), viewer, &shards, Instant::now() + DEADLINE).await;
    let answers = heard(node, shards.keys().copied().zip(answers).collect(), whole)?;
    let mut hidden = BTreeSet::new();
    for ((_, answer), users) in answers.into_iter().zip(shards.into_values()) {
        match answer {
            Some(answer) => {
                let partly = answer.partly_hidden.into_iter().filter(|_| viewer.is_some());
                hidden.extend(partly.filter(|one| one.part == PresencePart::OnlineStatus).map(|one| one.user));
                hidden.extend(answer.hidden);
            }
            None => hidden.extend(users),
        }
    }
    Ok(hidden)
}

/// The threads that were active last, if there are too many.
async fn latest(node: &Realtime, user: &UserId, threads: &[ThreadId], whole: bool) -> Result<Vec<ThreadId>, Refusal> {
    if threads.len() <= THREADS_MAX {
        return Ok(threads.to_vec());
    }
    let mut shards: BTreeMap<ShardId, Vec<ThreadId>> = BTreeMap::new();
    for thread in threads {
        shards.entry(node.shard_of_thread(*thread)).or_default().push(*thread);
    }
    choose(node, &mut shards, whole)?;
    let asked: Vec<ShardId> = shards.keys().copied().collect();
    let mut active: Vec<ThreadActivity> = Vec::new();
    let answers = use_cases::activity(node.router(), user, shards, Instant::now() + DEADLINE).await;
    for (_, answer) in heard(node, asked.into_iter().zip(answers).collect(), whole)? {
        active.extend(answer.into_iter().flat_map(|answer| answer.threads));
    }
    active.sort_by_key(|thread| std::cmp::Reverse((thread.at, thread.thread)));
    Ok(active.into_iter().take(THREADS_MAX).map(|thread| thread.thread).collect())
}

/// The other members of up to [`THREADS_MAX`] threads.
async fn members(
    node: &Realtime,
    user: &UserId,
    threads: &[ThreadId],
    whole: bool,
) -> Result<BTreeSet<UserId>, Refusal> {
    let mut members = BTreeSet::new();
    let place = |thread: &ThreadId| (node.shard_of_thread(*thread), *thread);
    let mut threads: Vec<(ShardId, ThreadId)> = threads.iter().map(place).collect();
    let mut shards = threads.iter().map(|(shard, _)| (*shard, ())).collect();
    choose(node, &mut shards, whole)?;
    threads.retain(|(shard, _)| shards.contains_key(shard));
    let answers =
        use_cases::members(node.router(), user, &threads, MEMBERS_MAX as u32, Instant::now() + DEADLINE).await;
    let mut answers: Vec<_> = threads.iter().map(|(shard, _)| *shard).zip(answers).collect();
    // A permanent refusal omits the thread, but shows that its shard responds.
    answers.retain(|(shard, answer)| {
        let is_rejected = answer.as_ref().is_err_and(|refusal| !refusal.code.retryable());
        if is_rejected {
            node.silent().note(*shard, true);
        }
        !is_rejected
    });
    for member in heard(node, answers, whole)?.into_iter().filter_map(|(_, users)| users).flatten() {
        if members.len() >= MEMBERS_MAX {
            break;
        }
        members.insert(member);
    }
    Ok(members)
}
