//! Comparison of replicas: finds shards whose replicas hold different rows at the same applied position.
//!
//! With its applied position each replica tells a digest of all that it applied. Histories may differ where rows do not, as a
//! leader's empty entry leaves none. So where digests differ the rows themselves are hashed, and only they count.
//!
//! Owns: which shards are suspected, hashing a shard's rows at a position in the background, and what came of it.
//! Must not know: what a row says.
//! Invariants: a shard is reported only if all rows of two replicas, frozen at one position, have different hashes; shards are
//! hashed one after another, at the pace of backups. A shard that never rests is hashed once it does.

use super::AdminContext;
use super::backup::Pace;
use super::rows::read;
use messenger_erased::Opaque;
use messenger_proto::ids::{LogIndex, NodeId, ShardId};
use messenger_proto::rpc::{NodeCall, NodeStatus, ReplicaRole, RowsAnswer, RowsQuery, StatusQuery};
use messenger_raft::blocking;
use messenger_raft::types::META_GROUP;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

/// Between two looks at all replicas.
const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Between two questions of a node that hashes.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// Hashing a shard is given up after that.
const HASHED_WITHIN: Duration = Duration::from_hours(2);
/// Replicas with the same rows are hashed again after that: their digests differ for good.
const SAME_FOR: Duration = Duration::from_hours(6);
/// And those with different ones.
const DIFFERENT_FOR: Duration = Duration::from_mins(10);

/// How the replicas of a shard look by their digests.
#[derive(Debug, PartialEq, Eq)]
enum Look {
    /// All are at one position and applied the same.
    Same,
    /// They are at different positions.
    Unknown,
    /// At this position, these nodes have each applied something else.
    Suspect(LogIndex, Vec<NodeId>),
}

/// Looks at those replicas that vote.
fn look(answers: &[(NodeId, NodeStatus)]) -> BTreeMap<ShardId, Look> {
    let mut shards: BTreeMap<ShardId, BTreeMap<LogIndex, BTreeMap<u64, NodeId>>> = BTreeMap::new();
    for (node, replica) in answers.iter().flat_map(|(node, status)| status.replicas.iter().map(move |it| (*node, it))) {
        let votes = matches!(replica.role, ReplicaRole::Leader | ReplicaRole::Follower);
        if let (true, Some(shard), Some(digest)) = (votes, replica.shard, replica.digest) {
            shards.entry(shard).or_default().entry(replica.applied).or_default().entry(digest).or_insert(node);
        }
    }
    let of = |positions: BTreeMap<LogIndex, BTreeMap<u64, NodeId>>| {
        let is_one = positions.len() == 1;
        let suspect = positions.into_iter().find(|(_, digests)| digests.len() > 1);
        match suspect {
            Some((at, digests)) => Look::Suspect(at, digests.into_values().collect()),
            None if is_one => Look::Same,
            None => Look::Unknown,
        }
    };
    shards.into_iter().map(|(shard, positions)| (shard, of(positions))).collect()
}

/// What hashing the rows of some replicas gave.
#[derive(Debug)]
struct Verdict {
    nodes: Vec<NodeId>,
    differ: bool,
    at: Instant,
}

impl Verdict {
    /// Whether it still holds for these nodes.
    fn covers(&self, nodes: &[NodeId], now: Instant) -> bool {
        let lasts = if self.differ { DIFFERENT_FOR } else { SAME_FOR };
        now.duration_since(self.at) < lasts && nodes.iter().all(|node| self.nodes.contains(node))
    }
}

/// This node's part in comparing replicas: it hashes its own on request. The meta group's leader compares all shards, except in a
/// large cluster, where each shard's leader compares its own.
pub struct Comparison {
    context: Opaque<AdminContext>,
    /// By shard, the rows that were hashed last, or are being hashed.
    hashed: Mutex<BTreeMap<ShardId, RowsAnswer>>,
    verdicts: Mutex<BTreeMap<ShardId, Verdict>>,
}

/// Each change leaves a whole map.
fn lock<T>(map: &Mutex<T>) -> MutexGuard<'_, T> {
    map.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Comparison {
    /// One over this node's replicas.
    #[must_use]
    pub fn new(context: Opaque<AdminContext>) -> Arc<Self> {
        Arc::new(Self { context, hashed: Mutex::default(), verdicts: Mutex::default() })
    }

    /// The shards whose replicas hold different rows, as far as this node has found.
    #[must_use]
    pub fn differing(&self) -> Vec<ShardId> {
        let verdicts = lock(&self.verdicts);
        verdicts.iter().filter(|(_, verdict)| verdict.differ).map(|(shard, _)| *shard).collect()
    }

    /// The hash of a shard's rows here at a position, or that it is being made; `None` if it can't be: the replica is not there
    /// any more, or others read. To be called within a runtime.
    pub fn rows(self: &Arc<Self>, query: &RowsQuery) -> Option<RowsAnswer> {
        let RowsQuery { shard, at } = *query;
        if let Some(known) = lock(&self.hashed).get(&shard).filter(|known| known.at == at) {
            return Some(known.clone());
        }
        let replica = self.context.host.shard(shard).filter(|replica| replica.status().applied == at)?;
        let permit = Arc::clone(&self.context.reads).try_acquire_owned().ok()?;
        let begun = RowsAnswer { at, rows: 0, digest: None };
        lock(&self.hashed).insert(shard, begun.clone());
        let (own, pace) = (Arc::clone(self), Pace::of(&self.context));
        blocking::run(move || {
            let _permit = permit;
            let read = read(&replica, Some(at), pace, || false);
            let mut hashed = lock(&own.hashed);
            match read {
                Ok(all) => hashed.insert(shard, RowsAnswer { at, rows: all.rows, digest: Some(all.digest) }),
                Err(_) => hashed.remove(&shard),
            }
        });
        Some(begun)
    }

    /// Has replicas compared for as long as its task runs.
    pub async fn follow(self: Arc<Self>) {
        let mut tick = interval(LOOK_EVERY);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tick.tick().await;
            let (shards, nodes) = self.scope();
            lock(&self.verdicts).retain(|shard, _| shards.contains(shard));
            self.compare(&shards, &nodes).await;
        }
    }

    /// The shards that this node compares, and the nodes to query for them.
    fn scope(&self) -> (BTreeSet<ShardId>, Vec<NodeId>) {
        let (host, record) = (&self.context.host, self.context.record.borrow().clone());
        let (mut shards, mut nodes) = (BTreeSet::new(), BTreeSet::new());
        if record.is_large() {
            for replica in host.replicas() {
                if let Some(shard) = replica.group().shard().filter(|_| replica.leads()) {
                    shards.insert(shard);
                    nodes.extend(replica.members().0.voters);
                }
            }
        } else if host.group(META_GROUP).is_some_and(|meta| meta.leads()) {
            shards.extend(record.shards.iter().map(|placed| placed.shard));
            nodes.extend(record.present().map(|node| node.id));
        }
        (shards, nodes.into_iter().collect())
    }

    async fn compare(&self, shards: &BTreeSet<ShardId>, nodes: &[NodeId]) {
        let (answers, _) = self.context.ask::<NodeStatus>(nodes, |_| NodeCall::Status(StatusQuery {})).await;
        let mut looks = look(&answers);
        looks.retain(|shard, _| shards.contains(shard));
        for (shard, look) in looks {
            let (at, nodes) = match look {
                Look::Unknown => continue,
                Look::Same => {
                    lock(&self.verdicts).remove(&shard);
                    continue;
                }
                Look::Suspect(at, nodes) => (at, nodes),
            };
            let now = Instant::now();
            if lock(&self.verdicts).get(&shard).is_some_and(|verdict| verdict.covers(&nodes, now)) {
                continue;
            }
            // Replicas that have moved on are looked at again.
            let Some(differ) = self.differ(RowsQuery { shard, at }, &nodes).await else { continue };
            if differ {
                tracing::error!(
                    %shard, %at, ?nodes,
                    "replicas hold different rows: see docs/troubleshooting/replicas-differ.md"
                );
            }
            lock(&self.verdicts).insert(shard, Verdict { nodes, differ, at: Instant::now() });
        }
    }

    /// Whether the nodes' rows differ at a position; `None` if one of them can't say.
    async fn differ(&self, query: RowsQuery, nodes: &[NodeId]) -> Option<bool> {
        let begun = Instant::now();
        while begun.elapsed() < HASHED_WITHIN {
            let (answers, _) = self.context.ask::<RowsAnswer>(nodes, |_| NodeCall::Rows(query.clone())).await;
            if answers.len() < nodes.len() {
                return None;
            }
            let hashes: Option<Vec<_>> =
                answers.iter().map(|(_, answer)| Some((answer.rows, answer.digest?))).collect();
            if let Some(hashes) = hashes {
                return Some(hashes.windows(2).any(|pair| pair[0] != pair[1]));
            }
            sleep(ASK_EVERY).await;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::Term;
    use messenger_proto::rpc::ReplicaStatus;

    fn answer(node: u64, replicas: &[(u32, ReplicaRole, u64, u64)]) -> (NodeId, NodeStatus) {
        let replica = |(shard, role, applied, digest): &(u32, ReplicaRole, u64, u64)| ReplicaStatus {
            load: None,
            shard: Some(ShardId(*shard)),
            role: *role,
            leader: None,
            term: Term(1),
            applied: LogIndex(*applied),
            last: LogIndex(*applied),
            digest: Some(*digest),
            members: None,
            learners: Vec::new(),
        };
        let status = NodeStatus {
            node: NodeId(node),
            ready: true,
            replicas: replicas.iter().map(replica).collect(),
            short_of_disk: false,
            draining: false,
            disk_stalled: false,
            clock_off: false,
            sending: None,
            differing: Vec::new(),
            halted: Vec::new(),
        };
        (NodeId(node), status)
    }

    #[test]
    fn replicas_are_suspected_only_at_one_position() {
        use ReplicaRole::{Follower, Leader, Learner};
        let seen = look(&[
            answer(1, &[(0, Leader, 9, 1), (1, Leader, 9, 1), (2, Leader, 9, 1), (3, Leader, 9, 1)]),
            answer(2, &[(0, Follower, 9, 1), (1, Follower, 8, 2), (2, Follower, 9, 2), (3, Follower, 9, 1)]),
            answer(3, &[(0, Follower, 9, 1), (1, Follower, 9, 1), (2, Follower, 9, 1), (3, Learner, 9, 5)]),
        ]);
        let suspect = Look::Suspect(LogIndex(9), vec![NodeId(1), NodeId(2)]);
        let expected = [(0, Look::Same), (1, Look::Unknown), (2, suspect), (3, Look::Same)];
        assert_eq!(seen, expected.into_iter().map(|(shard, look)| (ShardId(shard), look)).collect());
    }

    #[test]
    fn a_verdict_holds_for_its_nodes_and_for_a_while() {
        let (now, nodes) = (Instant::now(), [NodeId(1), NodeId(2)]);
        let verdict = |differ| Verdict { nodes: nodes.to_vec(), differ, at: now };
        assert!(
            verdict(false).covers(&nodes, now + DIFFERENT_FOR) && !verdict(true).covers(&nodes, now + DIFFERENT_FOR)
        );
        assert!(!verdict(false).covers(&nodes, now + SAME_FOR) && !verdict(false).covers(&[NodeId(1), NodeId(3)], now));
    }
}
