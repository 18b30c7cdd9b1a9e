//! Index of the other nodes that subscribe to each thread and user at this node's replicas.
//!
//! Owns: the map from topics to nodes.
//! Must not know: what is sent to those nodes.
//! Invariants: a topic is indexed before its shard can confirm it to the subscriber, and is removed when the subscription ends.

use messenger_proto::ids::{NodeId, ThreadId, UserId};
use messenger_proto::rpc::InterestChange;
use messenger_router::Topic;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::mpsc;

/// The index; cheap to clone. A node is listed once for each of its subscriptions, because an old one can overlap with a new one.
#[derive(Debug, Clone, Default)]
pub struct Subscribers(Arc<Mutex<HashMap<Topic, Vec<NodeId>>>>);

impl Subscribers {
    /// Indexes a subscription's changes on their way to its shard, until either channel closes. Needs a runtime.
    #[must_use]
    pub fn track(&self, node: NodeId, mut changes: mpsc::Receiver<InterestChange>) -> mpsc::Receiver<InterestChange> {
        let (index, (sender, tracked)) = (self.clone(), mpsc::channel(1));
        messenger_erased::spawn(async move {
            let mut topics = HashSet::new();
            loop {
                let change = tokio::select! {
                    change = changes.recv() => change,
                    () = sender.closed() => None,
                };
                let Some(change) = change else { break };
                for topic in topics_of(&change.remove_threads, &change.remove_users) {
                    if topics.remove(&topic) {
                        index.remove(&topic, node);
                    }
                }
                for topic in topics_of(&change.add_threads, &change.add_users) {
                    if topics.insert(topic.clone()) {
                        index.lock().entry(topic).or_insert_with(|| Vec::with_capacity(1)).push(node);
                    }
                }
                if sender.send(change).await.is_err() {
                    break;
                }
            }
            for topic in &topics {
                index.remove(topic, node);
            }
        });
        tracked
    }

    /// The nodes that subscribe to a topic here. A node can appear more than once.
    #[must_use]
    pub fn of(&self, topic: &Topic) -> Vec<NodeId> {
        self.lock().get(topic).cloned().unwrap_or_default()
    }

    fn remove(&self, topic: &Topic, node: NodeId) {
        let mut index = self.lock();
        let Some(nodes) = index.get_mut(topic) else { return };
        if let Some(position) = nodes.iter().position(|listed| *listed == node) {
            nodes.swap_remove(position);
        }
        if nodes.is_empty() {
            index.remove(topic);
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Topic, Vec<NodeId>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn topics_of(threads: &[ThreadId], users: &[UserId]) -> impl Iterator<Item = Topic> {
    threads.iter().copied().map(Topic::Thread).chain(users.iter().cloned().map(Topic::User))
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
            add_users: vec![],
            remove_users: vec![],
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
        assert!(index.lock().is_empty());
    }
}
