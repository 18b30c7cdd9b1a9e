//! Search in the messages of a user's server-readable threads, and of public channels.
//!
//! Owns: which callers search channels that they have not joined, querying the shards, and merging their hits into a page.
//! Must not know: the query syntax, the index, or who may read a message.
//! Invariants: hits are in order of rank, and a page skips no hit of a shard that responded. A page is marked partial if a shard
//! did not respond. The next page starts after a hit that was returned, so its position reveals nothing else.

use crate::actor::Actor;
use crate::users;
use messenger_base::auth::Holder;
use messenger_proto::error::{ErrorCode, Refusal};
use messenger_proto::ids::{ShardId, ThreadId};
use messenger_proto::limits::{PAGE_BYTES_MAX, PAGE_MAX};
use messenger_proto::message_search::{
    Criteria, Hit, PublicAccess, Rank, ReadableThreads, ReadableThreadsQuery, SearchMessages, SearchMessagesAnswer,
};
use messenger_proto::slot::Slot;
use messenger_proto::weight;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// How long a shard has to respond before the results are returned without it.
const SHARD_TIMEOUT: Duration = Duration::from_millis(2_500);
/// The number of times that one shard is queried for a page.
const ROUNDS_MAX: usize = 2;

/// What to search for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    /// The only thread to search. If `None`, all threads that the user can read are searched.
    pub thread: Option<ThreadId>,
    /// Omits the public channels that the user has not joined.
    pub joined_only: bool,
    /// The conditions.
    pub criteria: Criteria,
    /// The last hit of the previous page.
    pub after: Option<Rank>,
    /// The maximum number of hits.
    pub limit: u32,
}

/// A page of results.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Results {
    /// The hits, best first.
    pub hits: Vec<Hit>,
    /// Where the next page starts, unless this is the last.
    pub next: Option<Rank>,
    /// Whether matches may be missing.
    pub partial: bool,
}

/// Finds the best matches that the actor can read.
///
/// # Errors
/// The refusal of the user's shard. If a thread is given, the refusal of its shard, such as [`ErrorCode::NotSearchable`].
pub async fn search(actor: Actor<'_>, search: Search) -> Result<Results, Refusal> {
    // A member's search of one thread does not depend on the user's shard, which has the block list.
    if search.joined_only || search.thread.is_some() {
        let results = search_with(actor, &search, None).await;
        if search.joined_only || !results.as_ref().is_err_and(|refusal| refusal.code == ErrorCode::NotAMember) {
            return results;
        }
    }
    let public = public_access(actor).await?;
    search_with(actor, &search, public.as_ref()).await
}

async fn search_with(actor: Actor<'_>, search: &Search, public: Option<&PublicAccess>) -> Result<Results, Refusal> {
    let ReadableThreads { threads, is_partial } = match search.thread {
        Some(thread) => ReadableThreads { threads: vec![thread], is_partial: false },
        None => actor.ask(ReadableThreadsQuery { user: actor.identity.user.clone() }).await?,
    };
    // The merge tracks a position in each shard, so it starts again after a split.
    loop {
        let known_shards = actor.router.shard_count();
        let mut results = search_threads(actor, search, &threads, public).await;
        if actor.router.shard_count() == known_shards {
            actor.conceal_in(&mut results).await;
            return results.map(|found| Results { partial: found.partial || is_partial, ..found });
        }
    }
}

/// Only a full member on their own device searches channels without joining them. A key or an app has to join, which members see.
async fn public_access(actor: Actor<'_>) -> Result<Option<PublicAccess>, Refusal> {
    if actor.identity.holder != Holder::Device || actor.sees_only_members().await? {
        return Ok(None);
    }
    Ok(Some(PublicAccess { blocked: users::blocks(actor).await? }))
}

async fn search_threads(
    actor: Actor<'_>,
    search: &Search,
    threads: &[ThreadId],
    public: Option<&PublicAccess>,
) -> Result<Results, Refusal> {
    let &Search { thread, ref criteria, after, limit, .. } = search;
    let (viewer, device) = (&actor.identity.user, &actor.identity.device);
    let known_shards = actor.router.shard_count();
    let mut shards: BTreeMap<ShardId, Vec<ThreadId>> = BTreeMap::new();
    if public.is_some() && thread.is_none() {
        // Each shard adds its own public channels.
        shards.extend((0..known_shards).map(|shard| (ShardId(shard), Vec::new())));
    }
    for &thread in threads {
        shards.entry(actor.router.shard_of(Slot::of_thread(thread))).or_default().push(thread);
    }
    let mut merge = Merge::new(shards.keys().copied(), after, limit.clamp(1, PAGE_MAX) as usize);
    for _ in 0..ROUNDS_MAX {
        let wanted = merge.wanted();
        if wanted.is_empty() {
            break;
        }
        let query = |&Wanted { shard, after, limit }: &Wanted| {
            let (viewer, device, criteria) = (viewer.clone(), device.clone(), criteria.clone());
            let (threads, is_explicit) = (shards[&shard].clone(), thread.is_some());
            (
                shard,
                SearchMessages {
                    viewer,
                    device,
                    threads,
                    is_explicit,
                    criteria,
                    after,
                    limit,
                    public: public.cloned(),
                },
            )
        };
        let deadline = actor.deadline.min(Instant::now() + SHARD_TIMEOUT);
        let answers = actor.router.ask_each(wanted.iter().map(query).collect(), deadline).await;
        for (Wanted { shard, .. }, answer) in wanted.into_iter().zip(answers) {
            let is_outdated = actor.router.is_outdated(&answer, known_shards);
            match answer {
                Ok(answer) => merge.add(shard, answer),
                Err(refusal) if is_outdated => return Err(refusal),
                Err(refusal) if thread.is_some() || refusal.code == ErrorCode::InvalidRequest => return Err(refusal),
                Err(_) => merge.add(shard, SearchMessagesAnswer { partial: true, ..SearchMessagesAnswer::default() }),
            }
        }
    }
    Ok(merge.finish())
}

/// The hits to request from a shard.
#[derive(Debug, Clone, Copy)]
struct Wanted {
    shard: ShardId,
    after: Option<Rank>,
    limit: u32,
}

/// The hits of several shards.
struct Merge {
    limit: usize,
    hits: BTreeMap<Rank, Hit>,
    /// The shards that have more hits, each with the rank after which they follow.
    open: BTreeMap<ShardId, Option<Rank>>,
    is_first: bool,
    partial: bool,
}

impl Merge {
    fn new(shards: impl Iterator<Item = ShardId>, after: Option<Rank>, limit: usize) -> Self {
        let open = shards.map(|shard| (shard, after)).collect();
        Self { limit, hits: BTreeMap::new(), open, is_first: true, partial: false }
    }

    /// At first, each shard is asked for about twice its share, because reading a full page from each would be wasteful. After
    /// that, a shard is asked only for as many hits as can still enter the page.
    fn wanted(&self) -> Vec<Wanted> {
        let share = (2 * self.limit).div_ceil(self.open.len().max(1)) + 2;
        let wanted = |(shard, after): (&ShardId, &Option<Rank>)| {
            let better = after.map_or(0, |after| self.hits.range(..=after).count());
            let limit = if self.is_first { share.min(self.limit) } else { self.limit.saturating_sub(better) };
            (limit > 0).then_some(Wanted { shard: *shard, after: *after, limit: limit as u32 })
        };
        self.open.iter().filter_map(wanted).collect()
    }

    fn add(&mut self, shard: ShardId, answer: SearchMessagesAnswer) {
        self.is_first = false;
        self.partial |= answer.partial;
        match answer.hits.last().filter(|_| answer.has_more) {
            Some(last) => self.open.insert(shard, Some(last.rank())),
            None => self.open.remove(&shard),
        };
        // An edit between two rounds can give a message a second rank.
        let ids: BTreeSet<_> = answer.hits.iter().map(|hit| hit.message.id).collect();
        self.hits.retain(|rank, _| !ids.contains(&rank.id));
        self.hits.extend(answer.hits.into_iter().map(|hit| (hit.rank(), hit)));
    }

    fn finish(self) -> Results {
        // A hit after this rank could be preceded by one that a shard has not returned yet.
        let known = self.open.values().flatten().min().copied();
        let (found, mut hits, mut bytes) = (self.hits.len(), Vec::new(), 0);
        for (rank, hit) in self.hits.into_iter().take(self.limit) {
            bytes += weight::BASE + weight::of_message(&hit.message);
            if !hits.is_empty() && (known.is_some_and(|known| rank > known) || bytes > PAGE_BYTES_MAX) {
                break;
            }
            hits.push(hit);
        }
        let has_more = hits.len() < found || !self.open.is_empty();
        Results { next: hits.last().filter(|_| has_more).map(Hit::rank), hits, partial: self.partial }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::{ClientSeq, DeviceId, MessageId, Seq, UserId};
    use messenger_proto::model::{ContentType, Message};
    use proptest::prelude::*;

    fn hit(rank: Rank) -> Hit {
        let message = Message {
            id: rank.id,
            thread: ThreadId([1; 16]),
            seq: Seq(1),
            sender: UserId::new("ann").unwrap(),
            device: DeviceId::new("phone").unwrap(),
            client_seq: ClientSeq(1),
            ciphertext: None,
            content_type: ContentType::Text,
            attachments: Vec::new(),
            reply_to: None,
            edited_at: None,
            expires_at: None,
            deleted: false,
            receipts: None,
            reactions: Vec::new(),
            enveloped: None,
            readable: true,
            extras: None,
        };
        Hit { message, score: rank.score, highlights: Vec::new() }
    }

    proptest! {
        #[test]
        fn pages_return_every_hit_once_and_in_order(
            stored in prop::collection::vec((prop_oneof![Just(0_u32), 0_u32..9], 0_u32..4), 0..80),
            limit in 1_usize..25,
            answer_max in prop_oneof![Just(usize::MAX), 1_usize..4],
        ) {
            let rank = |(id, (shard, score)): (u128, (u32, u32))| (Rank { score, id: MessageId(id) }, ShardId(shard));
            let stored: BTreeMap<Rank, ShardId> = (0..).zip(stored).map(rank).collect();
            let (mut returned, mut after) = (Vec::new(), None);
            loop {
                let mut merge = Merge::new((0..9).map(ShardId), after, limit);
                for _ in 0..ROUNDS_MAX {
                    for wanted in merge.wanted() {
                        let own = stored.iter().filter(|(rank, at)| **at == wanted.shard && Some(**rank) > wanted.after);
                        let mut own = own.map(|(rank, _)| hit(*rank));
                        let hits = own.by_ref().take(answer_max.min(wanted.limit as usize)).collect();
                        merge.add(wanted.shard, SearchMessagesAnswer { hits, has_more: own.next().is_some(), partial: false });
                    }
                }
                let page = merge.finish();
                prop_assert!(page.hits.len() == limit || page.next.is_none() || answer_max < limit);
                prop_assert!(page.hits.len() <= limit && (after.is_none() || !page.hits.is_empty()));
                returned.extend(page.hits.iter().map(Hit::rank));
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
            prop_assert_eq!(returned, stored.into_keys().collect::<Vec<_>>());
        }
    }
}
