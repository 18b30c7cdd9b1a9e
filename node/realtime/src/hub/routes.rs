//! Routing table from topics to sessions' mailboxes.
//!
//! Owns: the table from topics to sessions' mailboxes.
//! Must not know: streams, tasks, what mail says.
//! Invariants: a mailbox is listed once per topic; a topic without listeners is not listed; a topic's listeners are sorted by
//! user, so that finding one among the thousands of a channel is a binary search.

use crate::mailbox::{Mail, Mailbox};
use messenger_base::metric_names as names;
use messenger_proto::ids::{ShardId, ThreadId, UserId};
use messenger_router::Topic;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

/// A mailbox, and when it began to listen to a topic.
type Listener = (Arc<Mailbox>, Instant);

/// The listeners of one topic. Most topics have one on a node, which needs no allocation.
#[derive(Debug)]
pub(super) enum TopicListeners {
    One(Listener),
    /// At least two. The box keeps this variant smaller than the other.
    #[allow(clippy::box_collection, reason = "an inline vector would enlarge every entry of the table")]
    Many(Box<Vec<Listener>>),
}

impl TopicListeners {
    fn as_slice(&self) -> &[Listener] {
        match self {
            Self::One(listener) => std::slice::from_ref(listener),
            Self::Many(listeners) => listeners,
        }
    }

    fn add(&mut self, mailbox: &Arc<Mailbox>, now: Instant) {
        let Err(index) = find(self.as_slice(), mailbox) else { return };
        let added = (Arc::clone(mailbox), now);
        match self {
            Self::One(only) => {
                let both = if index == 0 { vec![added, only.clone()] } else { vec![only.clone(), added] };
                *self = Self::Many(Box::new(both));
            }
            Self::Many(listeners) => listeners.insert(index, added),
        }
    }

    /// Removes a listener, unless it is the last. Returns `true` in that case, and the caller removes the topic.
    fn remove(&mut self, mailbox: &Mailbox) -> bool {
        let Ok(index) = find(self.as_slice(), mailbox) else { return false };
        let Self::Many(listeners) = self else { return true };
        listeners.remove(index);
        if let [only] = listeners.as_slice() {
            *self = Self::One(only.clone());
        }
        false
    }
}

/// The listeners of one shard. Threads have a separate table, because their ids are half the size of a [`Topic`].
#[derive(Debug, Default)]
pub(super) struct Routes {
    threads: HashMap<ThreadId, TopicListeners>,
    users: HashMap<UserId, TopicListeners>,
}

impl Routes {
    /// Adds a listener to each of the topics.
    pub(super) fn add(&mut self, topics: &[Topic], mailbox: &Arc<Mailbox>) {
        let now = Instant::now();
        for topic in topics {
            match topic {
                Topic::Thread(thread) => add_to(&mut self.threads, *thread, mailbox, now),
                Topic::User(user) => add_to(&mut self.users, user.clone(), mailbox, now),
            }
        }
    }

    /// Removes a listener, and returns whether it was the topic's last.
    pub(super) fn remove(&mut self, topic: &Topic, mailbox: &Mailbox) -> bool {
        match topic {
            Topic::Thread(thread) => remove_from(&mut self.threads, *thread, mailbox),
            Topic::User(user) => remove_from(&mut self.users, user.clone(), mailbox),
        }
    }

    /// Removes the topics that match, and returns them with their listeners.
    pub(super) fn extract(&mut self, matches: impl Fn(&Topic) -> bool) -> Vec<(Topic, TopicListeners)> {
        let threads = self.threads.extract_if(|thread, _| matches(&Topic::Thread(*thread)));
        let users = self.users.extract_if(|user, _| matches(&Topic::User(user.clone())));
        let threads = threads.map(|(thread, listeners)| (Topic::Thread(thread), listeners));
        threads.chain(users.map(|(user, listeners)| (Topic::User(user), listeners))).collect()
    }

    /// Adds a topic that was extracted from another table.
    pub(super) fn insert(&mut self, topic: Topic, listeners: TopicListeners) {
        match topic {
            Topic::Thread(thread) => self.threads.insert(thread, listeners),
            Topic::User(user) => self.users.insert(user, listeners),
        };
    }

    /// Every topic that has a listener.
    pub(super) fn topics(&self) -> Vec<Topic> {
        self.threads.keys().copied().map(Topic::Thread).chain(self.users.keys().cloned().map(Topic::User)).collect()
    }

    /// Whether a topic has a listener.
    pub(super) fn has(&self, topic: &Topic) -> bool {
        !self.listeners(topic).is_empty()
    }

    /// Whether no topic has a listener.
    pub(super) fn is_empty(&self) -> bool {
        self.threads.is_empty() && self.users.is_empty()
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
        let listeners = self.listeners(topic);
        let first = listeners.partition_point(|(listener, _)| user_of(listener) < Some(user));
        for (listener, _) in listeners[first..].iter().take_while(|(listener, _)| user_of(listener) == Some(user)) {
            if !listener.push(mail()) {
                metrics::counter!(names::MAIL_DROPPED).increment(1);
            }
        }
    }

    fn listeners(&self, topic: &Topic) -> &[Listener] {
        let listeners = match topic {
            Topic::Thread(thread) => self.threads.get(thread),
            Topic::User(user) => self.users.get(user),
        };
        listeners.map(TopicListeners::as_slice).unwrap_or_default()
    }

    /// The mailboxes that have listened to a topic since `time` or earlier.
    pub(super) fn listening_since(&self, topic: &Topic, time: Instant) -> impl Iterator<Item = &Arc<Mailbox>> {
        self.listeners(topic).iter().filter(move |(_, since)| *since <= time).map(|(mailbox, _)| mailbox)
    }

    /// Tells everyone that the shard's stream was interrupted.
    pub(super) fn interrupted(&self, shard: ShardId) {
        // A mailbox that listens to several topics takes the same mark again.
        for (listener, _) in self.threads.values().chain(self.users.values()).flat_map(TopicListeners::as_slice) {
            listener.interrupted(shard);
        }
    }
}

fn add_to<K: Hash + Eq>(table: &mut HashMap<K, TopicListeners>, key: K, mailbox: &Arc<Mailbox>, now: Instant) {
    table
        .entry(key)
        .and_modify(|listeners| listeners.add(mailbox, now))
        .or_insert_with(|| TopicListeners::One((Arc::clone(mailbox), now)));
}

fn remove_from<K: Hash + Eq>(table: &mut HashMap<K, TopicListeners>, key: K, mailbox: &Mailbox) -> bool {
    let Entry::Occupied(mut listeners) = table.entry(key) else { return false };
    let was_last = listeners.get_mut().remove(mailbox);
    if was_last {
        listeners.remove();
    }
    was_last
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
    use messenger_proto::ids::Seq;

    #[test]
    fn a_thread_with_one_listener_takes_40_bytes_of_the_table() {
        assert_eq!(size_of::<(ThreadId, TopicListeners)>(), 40);
    }

    #[test]
    fn listeners_stay_sorted_between_inline_and_allocated_storage() {
        let (thread, mailboxes) = (ThreadId([1; 16]), [(); 3].map(|()| Arc::new(Mailbox::default())));
        let topic = Topic::Thread(thread);
        let ids = |routes: &Routes| routes.listeners(&topic).iter().map(|(mailbox, _)| mailbox.id).collect::<Vec<_>>();
        for [first, second, third] in [[0, 1, 2], [2, 1, 0], [1, 2, 0], [2, 0, 1]] {
            let mut routes = Routes::default();
            for index in [first, first, second, third, second] {
                routes.add(std::slice::from_ref(&topic), &mailboxes[index]);
            }
            assert_eq!(ids(&routes), mailboxes.each_ref().map(|mailbox| mailbox.id));
            for index in [first, second, second] {
                assert!(!routes.remove(&topic, &mailboxes[index]));
            }
            assert_eq!(ids(&routes), [mailboxes[third].id]);
            assert!(matches!(routes.threads[&thread], TopicListeners::One(_)));
            assert!(routes.remove(&topic, &mailboxes[third]) && routes.is_empty());
        }
    }

    #[test]
    fn mail_reaches_each_listener_of_its_topic_once() {
        let user = UserId::new("u").unwrap();
        let (topic, other) = (Topic::User(user.clone()), Topic::Thread(ThreadId([1; 16])));
        let (a, b) = (Arc::new(Mailbox::default()), Arc::new(Mailbox::default()));
        let mut routes = Routes::default();
        routes.add(&[topic.clone(), topic.clone()], &a);
        routes.add(std::slice::from_ref(&other), &b);
        let event = UserEvent { user, thread: ThreadId([1; 16]), present: true, source_seq: Seq(1) };
        routes.deliver(&topic, &Mail::Index(event));
        assert!(a.pop().is_some() && a.pop().is_none() && b.pop().is_none());
        assert!(!routes.remove(&topic, &b));
        assert!(routes.remove(&topic, &a) && !routes.has(&topic) && !routes.is_empty());
        assert!(routes.remove(&other, &b) && routes.is_empty());
    }
}
