//! Routing table from topics to sessions' mailboxes.
//!
//! Owns: the table from topics to sessions' mailboxes.
//! Must not know: streams, tasks, what mail says.
//! Invariants: a mailbox is listed once per topic; a topic without listeners is not listed; a topic's listeners are sorted by
//! user, so that finding one among the thousands of a channel is a binary search.

use crate::mailbox::{Mail, Mailbox};
use messenger_base::metric_names as names;
use messenger_proto::ids::{ShardId, UserId};
use messenger_router::Topic;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Instant;

/// A mailbox, and when it began to listen to a topic.
pub(super) type Listener = (Arc<Mailbox>, Instant);

/// The listeners of one shard.
#[derive(Debug, Default)]
pub(super) struct Routes {
    topics: HashMap<Topic, Vec<Listener>>,
}

impl Routes {
    /// Adds a listener.
    pub(super) fn add(&mut self, topic: Topic, mailbox: &Arc<Mailbox>) {
        let listeners = self.topics.entry(topic).or_insert_with(|| Vec::with_capacity(1));
        if let Err(index) = find(listeners, mailbox) {
            listeners.insert(index, (Arc::clone(mailbox), Instant::now()));
        }
    }

    /// Takes a listener away; whether it was the topic's last.
    pub(super) fn remove(&mut self, topic: &Topic, mailbox: &Arc<Mailbox>) -> bool {
        let Some(listeners) = self.topics.get_mut(topic) else { return false };
        if let Ok(index) = find(listeners, mailbox) {
            listeners.remove(index);
        }
        let last = listeners.is_empty();
        if last {
            self.topics.remove(topic);
        }
        last
    }

    /// Removes the topics that match, and returns them with their listeners.
    pub(super) fn extract(&mut self, matches: impl Fn(&Topic) -> bool) -> Vec<(Topic, Vec<Listener>)> {
        self.topics.extract_if(|topic, _| matches(topic)).collect()
    }

    /// Adds a topic that was extracted from another table.
    pub(super) fn insert(&mut self, topic: Topic, listeners: Vec<Listener>) {
        self.topics.insert(topic, listeners);
    }

    /// Every topic that has a listener.
    pub(super) fn topics(&self) -> Vec<Topic> {
        self.topics.keys().cloned().collect()
    }

    /// Whether anyone listens to a topic.
    pub(super) fn has(&self, topic: &Topic) -> bool {
        self.topics.contains_key(topic)
    }

    /// Whether nobody listens to anything.
    pub(super) fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }

    /// Hands mail to everyone who listens to a topic.
    pub(super) fn deliver(&self, topic: &Topic, mail: &Mail) {
        self.deliver_each(topic, |_| mail.clone());
    }

    /// Hands everyone who listens to a topic mail of its own.
    pub(super) fn deliver_each(&self, topic: &Topic, mail: impl Fn(&Mailbox) -> Mail) {
        for (listener, _) in self.listeners(topic) {
            if !listener.push(mail(listener)) {
                metrics::counter!(names::MAIL_DROPPED).increment(1);
            }
        }
    }

    /// Delivers mail to one user's listeners of a topic, without visiting the others.
    pub(super) fn deliver_to_user(&self, topic: &Topic, user: &UserId, mail: impl Fn() -> Mail) {
        let Some(listeners) = self.topics.get(topic) else { return };
        let first = listeners.partition_point(|(listener, _)| user_of(listener) < Some(user));
        for (listener, _) in listeners[first..].iter().take_while(|(listener, _)| user_of(listener) == Some(user)) {
            if !listener.push(mail()) {
                metrics::counter!(names::MAIL_DROPPED).increment(1);
            }
        }
    }

    /// Those who listen to a topic.
    fn listeners(&self, topic: &Topic) -> impl Iterator<Item = &Listener> {
        self.topics.get(topic).into_iter().flatten()
    }

    /// The mailboxes that have listened to a topic since `time` or earlier.
    pub(super) fn listening_since(&self, topic: &Topic, time: Instant) -> impl Iterator<Item = &Arc<Mailbox>> {
        self.listeners(topic).filter(move |(_, since)| *since <= time).map(|(mailbox, _)| mailbox)
    }

    /// Tells everyone that the shard's stream was interrupted.
    pub(super) fn interrupted(&self, shard: ShardId) {
        // A mailbox that listens to several topics takes the same mark again.
        for (listener, _) in self.topics.values().flatten() {
            listener.interrupted(shard);
        }
    }
}

fn user_of(mailbox: &Mailbox) -> Option<&UserId> {
    mailbox.owner().map(|owner| &owner.user)
}

/// The index of a mailbox among a topic's listeners, or the index at which it belongs.
fn find(listeners: &[Listener], mailbox: &Mailbox) -> Result<usize, usize> {
    let wanted = (user_of(mailbox), mailbox.id);
    listeners.binary_search_by(|(listener, _)| (user_of(listener), listener.id).cmp(&wanted))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::event::UserEvent;
    use messenger_proto::ids::{Seq, ThreadId, UserId};

    #[test]
    fn mail_reaches_each_listener_of_its_topic_once() {
        let user = UserId::new("u").unwrap();
        let (topic, other) = (Topic::User(user.clone()), Topic::Thread(ThreadId([1; 16])));
        let (a, b) = (Arc::new(Mailbox::default()), Arc::new(Mailbox::default()));
        let mut routes = Routes::default();
        routes.add(topic.clone(), &a);
        routes.add(topic.clone(), &a);
        routes.add(other.clone(), &b);
        let event = UserEvent { user, thread: ThreadId([1; 16]), present: true, source_seq: Seq(1) };
        routes.deliver(&topic, &Mail::Index(event));
        assert!(a.pop().is_some() && a.pop().is_none() && b.pop().is_none());
        assert!(!routes.remove(&topic, &b));
        assert!(routes.remove(&topic, &a) && !routes.has(&topic) && !routes.is_empty());
        assert!(routes.remove(&other, &b) && routes.is_empty());
    }
}
