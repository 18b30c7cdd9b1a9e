//! Index of the other nodes that subscribe to each thread and user at this node's replicas.
//!
//! Owns: the map from topics to nodes.
//! Must not know: what is sent to those nodes.
//! Invariants: a topic is indexed before its shard can confirm it to the subscriber, and is removed when the subscription ends.

use messenger_proto::ids::{NodeId, ThreadId, UserId};
use messenger_proto::rpc::InterestChange;
use messenger_raft::thread_table::{ThreadSet, ThreadTable};
use messenger_router::Topic;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::mpsc;

/// The index; cheap to clone. A node is listed once for each of its subscriptions, because an old one can overlap with a new one.
#[derive(Debug, Clone, Default)]
pub struct Subscribers(Arc<Mutex<Index>>);

/// The topics of one subscription.
#[derive(Default)]
struct Topics {
    threads: ThreadSet,
    /// The topics that are not threads.
    others: HashSet<Topic>,
}

impl Subscribers {
    /// Indexes a subscription's changes on their way to its shard, until either channel closes. Needs a runtime.
    #[must_use]
    pub fn track(&self, node: NodeId, mut changes: mpsc::Receiver<InterestChange>) -> mpsc::Receiver<InterestChange> {
        let (index, (sender, tracked)) = (self.clone(), mpsc::channel(1));
        messenger_erased::spawn(async move {
            let mut topics = Topics::default();
            loop {
                let change = tokio::select! {
                    change = changes.recv() => change,
                    () = sender.closed() => None,
                };
                let Some(change) = change else { break };
                index.lock().apply(node, &mut topics, &change);
                if sender.send(change).await.is_err() {
                    break;
                }
            }
            // Unlike a change, the whole set has no bound, so the lock is released after each topic.
            for thread in topics.threads.keys() {
                index.lock().remove_thread(thread, node);
            }
            for topic in &topics.others {
                index.lock().remove_other(topic, node);
            }
        });
        tracked
    }

    /// The nodes that subscribe to a topic here. A node can appear more than once.
    #[must_use]
    pub fn of(&self, topic: &Topic) -> Vec<NodeId> {
        let index = self.lock();
        let nodes = match topic {
            Topic::Thread(thread) => index.threads.get(*thread),
            Topic::User(_) | Topic::Presence(_) => index.others.get(topic),
        };
        nodes.map(Nodes::to_vec).unwrap_or_default()
    }

    fn lock(&self) -> MutexGuard<'_, Index> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Debug, Default)]
struct Index {
    threads: ThreadTable<Nodes>,
    others: HashMap<Topic, Nodes>,
}

impl Index {
    /// Applies a change to a subscription's topics and to the index.
    fn apply(&mut self, node: NodeId, topics: &mut Topics, change: &InterestChange) {
        for &thread in &change.remove_threads {
            if topics.threads.remove(thread).is_some() {
                self.remove_thread(thread, node);
            }
        }
        for topic in other_topics(&change.remove_users, &change.remove_presences) {
            if topics.others.remove(&topic) {
                self.remove_other(&topic, node);
            }
        }
        for &thread in &change.add_threads {
            if topics.threads.insert(thread) {
                self.threads.get_or_insert_with(thread, || Nodes::Empty).add(node);
            }
        }
        for topic in other_topics(&change.add_users, &change.add_presences) {
            if topics.others.insert(topic.clone()) {
                self.others.entry(topic).or_insert(Nodes::Empty).add(node);
            }
        }
    }

    fn remove_thread(&mut self, thread: ThreadId, node: NodeId) {
        if self.threads.get_mut(thread).is_some_and(|nodes| nodes.remove(node)) {
            self.threads.remove(thread);
        }
    }

    fn remove_other(&mut self, topic: &Topic, node: NodeId) {
        if self.others.get_mut(topic).is_some_and(|nodes| nodes.remove(node)) {
            self.others.remove(topic);
        }
    }
}

fn other_topics<'a>(users: &'a [UserId], presences: &'a [UserId]) -> impl Iterator<Item = Topic> + 'a {
    users.iter().cloned().map(Topic::User).chain(presences.iter().cloned().map(Topic::Presence))
}

/// The subscribers of one topic. Most topics have one at a replica, which needs no allocation.
#[derive(Debug)]
enum Nodes {
    Empty,
    One(NodeId),
    #[allow(clippy::box_collection, reason = "an inline vector would enlarge every entry of the index")]
    Many(Box<Vec<NodeId>>),
}

impl Nodes {
    fn to_vec(&self) -> Vec<NodeId> {
        match self {
            Self::Empty => Vec::new(),
            Self::One(node) => vec![*node],
            Self::Many(nodes) => Vec::clone(nodes),
        }
    }

    fn add(&mut self, node: NodeId) {
        match self {
            Self::Empty => *self = Self::One(node),
            Self::One(first) => *self = Self::Many(Box::new(vec![*first, node])),
            Self::Many(nodes) => nodes.push(node),
        }
    }

    /// Removes one listing of a node, unless it is the last. Returns `true` in that case, and the caller removes the topic.
    fn remove(&mut self, node: NodeId) -> bool {
        let Self::Many(nodes) = self else { return true };
        if let Some(position) = nodes.iter().position(|listed| *listed == node) {
            nodes.swap_remove(position);
        }
        if let [only] = nodes[..] {
            *self = Self::One(only);
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_node_is_listed_until_its_last_subscription_drops_the_topic() {
        let (index, thread) = (Subscribers::default(), ThreadId([1; 16]));
        let change = |add_threads, remove_threads| InterestChange {
            version: 1,
            add_threads,
            remove_threads,
            ..InterestChange::default()
        };
        let subscribe = async || {
            let (sender, changes) = mpsc::channel(1);
            let mut tracked = index.track(NodeId(2), changes);
            sender.send(change(vec![thread, thread], vec![])).await.unwrap();
            tracked.recv().await.unwrap();
            (sender, tracked)
        };
        let (mut old, mut new) = (subscribe().await, subscribe().await);
        drop(old.0);
        assert_eq!(old.1.recv().await, None);
        assert_eq!(index.of(&Topic::Thread(thread)), [NodeId(2)]);
        new.0.send(change(vec![], vec![thread])).await.unwrap();
        new.1.recv().await.unwrap();
        assert!(index.lock().threads.is_empty());
    }

    #[test]
    fn a_thread_with_one_subscriber_takes_32_bytes_of_the_index() {
        assert_eq!(size_of::<Option<(ThreadId, Nodes)>>(), 32);
    }
}
