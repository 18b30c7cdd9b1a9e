//! Calls to several shards: to those of some keys, to all of them, or to one by its id.
//!
//! Owns: grouping keys by shard, and regrouping them when a shard splits during the call.
//! Must not know: what the keys are, or how the results are combined.
//! Invariants: every key is in exactly one result. The results of [`Router::ask_all`] cover every slot once.

use crate::attempts::refuse;
use crate::directory::Destination;
use crate::forward::{Router, Shared, mismatch, replied};
use crate::retry::RetryState;
use crate::weight;
use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt};
use messenger_erased::{BoxFuture, boxed};
use messenger_proto::command::{Command, CommandResult};
use messenger_proto::ephemeral::{AskPresence, PresenceAnswer, PresenceCall};
use messenger_proto::error::Refusal;
use messenger_proto::ids::{ShardId, UserId};
use messenger_proto::query::{Query, QueryResult};
use messenger_proto::request::{CommandHeader, Operation, Replied, Routed, ShardQuery};
use messenger_proto::rpc::{CommandOutcome, CommandRun, ShardCall, ShardOutcome};
use messenger_proto::slot::Slot;
use messenger_proto::wire::Wire;
use tokio::time::Instant;

/// The keys of one shard, and the result of the call about them.
#[derive(Debug)]
pub struct Group<K, T> {
    /// The shard that was called last.
    pub shard: ShardId,
    /// In their original order.
    pub keys: Vec<K>,
    /// The response, or the refusal.
    pub result: Result<T, Refusal>,
}

impl<K, T> Group<K, T> {
    fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, Refusal>) -> Group<K, U> {
        Group { shard: self.shard, keys: self.keys, result: self.result.and_then(convert) }
    }
}

/// How the call about a group ended.
enum Ending<K> {
    Done(Box<Group<K, ShardOutcome>>),
    /// The slot table has changed, and the keys must be grouped again.
    Split(Vec<K>, RetryState),
}

impl Router {
    /// Sends each shard a query about its share of `keys`, and returns the results in no particular order.
    pub async fn ask_grouped<K: Clone, Q: ShardQuery>(
        &self,
        mut keys: Vec<K>,
        slot_of: fn(&K) -> Slot,
        query: impl Fn(Vec<K>) -> Q,
        deadline: Instant,
    ) -> Vec<Result<Q::Answer, Refusal>> {
        self.shared.directory.ready(deadline).await;
        let mut results = Vec::new();
        while !keys.is_empty() {
            let (groups, known_shards) = self.shared.directory.group(std::mem::take(&mut keys), slot_of);
            let queries = groups.iter().map(|(shard, keys)| (*shard, query(keys.clone()).into())).collect();
            let answers = self.shared.scatter(queries, known_shards, deadline).await;
            for (group, answer) in groups.into_values().zip(answers) {
                if self.is_outdated(&answer, known_shards) {
                    keys.extend(group);
                } else {
                    results.push(answer);
                }
            }
        }
        results.into_iter().map(answered::<Q>).collect()
    }

    /// Sends a query to every shard, and returns the results in order of shard id.
    pub async fn ask_all<Q: ShardQuery + Clone>(
        &self,
        query: &Q,
        deadline: Instant,
    ) -> Vec<(ShardId, Result<Q::Answer, Refusal>)> {
        loop {
            let known_shards = self.shard_count();
            let queries = (0..known_shards).map(|shard| (ShardId(shard), query.clone().into())).collect();
            let answers = self.shared.scatter(queries, known_shards, deadline).await;
            // All shards are queried again, because one that responded before its own split also covered its child's slots.
            if !answers.iter().any(|answer| self.is_outdated(answer, known_shards)) {
                return (0..known_shards).map(ShardId).zip(answers.into_iter().map(answered::<Q>)).collect();
            }
        }
    }

    /// Whether a result asks for a new attempt with the current slot table, which is newer than one of `known_shards` shards.
    #[must_use]
    pub fn is_outdated<T>(&self, result: &Result<T, Refusal>, known_shards: u32) -> bool {
        result.as_ref().is_err_and(Refusal::is_wrong_shard) && self.shard_count() > known_shards
    }

    /// Sends each shard a command about its share of `keys`. The commands must be idempotent, because a group can be applied and
    /// then repeated in parts.
    pub async fn run_grouped<K: Clone>(
        &self,
        keys: Vec<K>,
        slot_of: fn(&K) -> Slot,
        command: impl Fn(Vec<K>) -> Command,
        deadline: Instant,
    ) -> Vec<Group<K, ()>> {
        let groups = self.shared.call_grouped(keys, slot_of, |keys| ShardCall::Command(command(keys)), deadline).await;
        let done = |outcome| if matches!(outcome, ShardOutcome::Reply(_)) { Ok(()) } else { Err(mismatch()) };
        groups.into_iter().map(|group| group.and_then(done)).collect()
    }

    /// Executes internal operations with one concurrent call per shard, and returns their results in the same order. The operations
    /// must be idempotent and independent of each other. The caller retries any that its shard rejects temporarily.
    pub async fn run_all<O: Operation + Routed>(
        &self,
        ops: Vec<O>,
        deadline: Instant,
    ) -> Vec<Result<Replied<O::Reply>, Refusal>> {
        let commands =
            ops.into_iter().map(|op| (op.slot(), Self::with_nonce(CommandHeader::INTERNAL.with(op)))).collect();
        self.command_all(commands, deadline).await.into_iter().map(replied::<O>).collect()
    }

    fn command_all(&self, commands: Vec<(Slot, Command)>, deadline: Instant) -> BoxFuture<'_, Vec<CommandResult>> {
        boxed(async move {
            let version = self.version();
            let may_group = commands.len() > 1 && commands.iter().all(|(_, command)| command.op.since() <= version);
            if !may_group {
                return join_all(commands.into_iter().map(|(slot, command)| self.command(slot, command, deadline)))
                    .await;
            }
            let keys: Vec<(usize, Slot)> = commands.iter().map(|(slot, _)| *slot).enumerate().collect();
            let call = |keys: Vec<(usize, Slot)>| {
                ShardCall::Run(CommandRun {
                    commands: keys.into_iter().map(|(index, _)| commands[index].1.clone()).collect(),
                })
            };
            let mut results = vec![Err(mismatch()); commands.len()];
            for group in self.shared.call_grouped(keys, |key| key.1, call, deadline).await {
                let outcomes = match group.result {
                    Ok(ShardOutcome::Run(run)) if run.outcomes.len() == group.keys.len() => run.outcomes,
                    Ok(_) => continue,
                    Err(refusal) => vec![CommandOutcome::Refused(refusal); group.keys.len()],
                };
                for ((index, _), outcome) in group.keys.into_iter().zip(outcomes) {
                    results[index] = match outcome {
                        CommandOutcome::Reply(reply) => Ok(reply),
                        CommandOutcome::Refused(refusal) => Err(refusal),
                    };
                }
            }
            results
        })
    }

    /// Queries the presence of users at the leaders of their shards.
    pub async fn presence_of(&self, ask: AskPresence, deadline: Instant) -> Vec<Group<UserId, PresenceAnswer>> {
        let AskPresence { users, published, is_subscribed } = ask;
        let call = |users| ShardCall::Presence(PresenceCall::Ask(AskPresence { users, published, is_subscribed }));
        let groups = self.shared.call_grouped(users, Slot::of_user, call, deadline).await;
        groups.into_iter().map(|group| group.and_then(presence_in)).collect()
    }

    /// Sends a presence call to the leader of a shard.
    ///
    /// # Errors
    /// As [`Router::query`]; `unavailable` if the shard no longer owns one of the users.
    pub async fn presence(
        &self,
        shard: ShardId,
        call: PresenceCall,
        deadline: Instant,
    ) -> Result<PresenceAnswer, Refusal> {
        presence_in(self.shared.forward_to(shard, ShardCall::Presence(call), deadline).await?)
    }

    /// Queries a shard about the slots that it owns when the query arrives. A caller that visits every shard reads
    /// [`Router::shard_count`] again afterward, because a new shard has the highest id.
    ///
    /// # Errors
    /// As [`Router::query`].
    pub async fn ask_on<Q: ShardQuery>(
        &self,
        shard: ShardId,
        query: Q,
        deadline: Instant,
    ) -> Result<Q::Answer, Refusal> {
        match self.shared.forward_to(shard, ShardCall::Query(query.into()), deadline).await? {
            ShardOutcome::Answer(answer) => answered::<Q>(Ok(answer)),
            _ => Err(mismatch()),
        }
    }

    /// [`Router::ask_on`] for a command, which must be idempotent.
    ///
    /// # Errors
    /// As [`Router::command`].
    pub async fn run_on<O: Operation>(
        &self,
        shard: ShardId,
        header: CommandHeader,
        op: O,
        deadline: Instant,
    ) -> Result<Replied<O::Reply>, Refusal> {
        let call = ShardCall::Command(header.with(op));
        match self.shared.forward_to(shard, call, deadline).await? {
            ShardOutcome::Reply(reply) => replied::<O>(Ok(reply)),
            _ => Err(mismatch()),
        }
    }

    /// [`Router::scatter`] for queries of one kind.
    pub async fn ask_each<Q: ShardQuery>(
        &self,
        queries: Vec<(ShardId, Q)>,
        deadline: Instant,
    ) -> Vec<Result<Q::Answer, Refusal>> {
        let queries = queries.into_iter().map(|(shard, query)| (shard, query.into())).collect();
        self.scatter(queries, deadline).await.into_iter().map(answered::<Q>).collect()
    }

    /// Queries the given shards, with one call per node where possible, and returns the results in the same order. A shard that
    /// has split returns [`Refusal::wrong_shard`], and the caller must regroup; see [`Router::is_outdated`].
    pub async fn scatter(&self, queries: Vec<(ShardId, Query)>, deadline: Instant) -> Vec<QueryResult> {
        self.shared.scatter(queries, self.shard_count(), deadline).await
    }
}

fn answered<Q: ShardQuery>(result: QueryResult) -> Result<Q::Answer, Refusal> {
    Q::answer_in(result?).ok_or_else(mismatch)
}

fn presence_in(outcome: ShardOutcome) -> Result<PresenceAnswer, Refusal> {
    match outcome {
        ShardOutcome::Presence(answer) => Ok(answer),
        _ => Err(mismatch()),
    }
}

impl Shared {
    /// Rejects a command that the active version lacks. A query stores nothing, so it is rejected only if some node cannot read it.
    pub(crate) fn check_version(&self, call: &ShardCall) -> Result<(), Refusal> {
        let (required, is_query) = match call {
            ShardCall::Command(command) => (command.op.since(), false),
            ShardCall::Query(query) => (query.required_version(), true),
            _ => return Ok(()),
        };
        if required <= self.directory.version() || (is_query && self.directory.all_support(required)) {
            return Ok(());
        }
        Err(Refusal::needs_version(required))
    }

    /// Makes one call for each group. The parts of a group that was split inherit its history.
    async fn call_grouped<K: Clone>(
        &self,
        keys: Vec<K>,
        slot_of: fn(&K) -> Slot,
        call: impl Fn(Vec<K>) -> ShardCall,
        deadline: Instant,
    ) -> Vec<Group<K, ShardOutcome>> {
        self.directory.ready(deadline).await;
        let (mut calls, mut results, mut ungrouped) = (FuturesUnordered::new(), Vec::new(), Some((keys, None)));
        loop {
            if let Some((keys, earlier)) = ungrouped.take() {
                let (groups, known_shards) = self.directory.group(keys, slot_of);
                for (shard, keys) in groups {
                    let call = call(keys.clone());
                    let retry = Option::clone(&earlier).unwrap_or_else(|| self.history(&call, deadline));
                    calls.push(self.call_group(Destination::shard(shard, known_shards), keys, call, retry));
                }
            }
            match calls.next().await {
                Some(Ending::Done(group)) => results.push(*group),
                Some(Ending::Split(keys, retry)) => ungrouped = Some((keys, Some(retry))),
                None => return results,
            }
        }
    }

    async fn call_group<K>(
        &self,
        mut to: Destination,
        keys: Vec<K>,
        call: ShardCall,
        mut retry: RetryState,
    ) -> Ending<K> {
        let mut result = match self.check_version(&call).and_then(|()| self.admit(1, weight::of_call(&call))) {
            Ok(_pass) => self.persist(&mut to, &call, &mut retry).await,
            Err(refusal) => Err(retry.reject(refusal)),
        };
        if result.as_ref().is_err_and(Refusal::is_wrong_shard) {
            if self.learn_split(to, retry.deadline()).await {
                return Ending::Split(keys, retry);
            }
            result = Err(refuse(retry.give_up()));
        }
        Ending::Done(Box::new(Group { shard: to.shard, keys, result }))
    }
}
