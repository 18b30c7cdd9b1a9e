//! The topics of one shard's subscription, each with its listeners.
//!
//! Owns: the table, and the stamps of its additions. The router keeps no copy of the topics.
//! Must not know: streams, tasks, or what mail contains.
//! Invariants: the table has exactly the subscribed topics; a topic without listeners is lingering, and receives nothing.

use super::lingering::Second;
use super::route::{Route, Since};
use crate::mailbox::{Mail, Mailbox};
use messenger_base::metric_names as names;
use messenger_proto::ids::{ShardId, UserId};
use messenger_raft::thread_table::ThreadTable;
use messenger_router::{INITIAL_STAMP, Stamp, Topic};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Instant;

/// The routes of one shard.
#[derive(Debug)]
pub(super) struct Routes {
    threads: ThreadTable<Route>,
    /// The topics that are not threads.
    others: HashMap<Topic, Route>,
    /// The number of lingering topics.
    lingering: usize,
    /// The stamp of the last addition.
    latest: Stamp,
    /// No listener is older than this.
    origin: Instant,
}

impl Routes {
    pub(super) fn new(origin: Instant) -> Self {
        Self { threads: ThreadTable::default(), others: HashMap::new(), lingering: 0, latest: INITIAL_STAMP, origin }
    }

    /// Adds a listener to the topics. Returns those that the subscription lacks, and the stamp whose confirmation covers all of
    /// them. If any topic is new, that is the stamp of this addition.
    pub(super) fn add(&mut self, mut topics: Vec<Topic>, mailbox: &Arc<Mailbox>) -> (Vec<Topic>, Stamp) {
        let (now, latest) = (Since::of(self.origin.elapsed()), self.latest);
        // A route has only the low bits of its stamp. The age can therefore be too low, which causes at worst a needless wait.
        let mut youngest = u16::MAX;
        topics.retain(|topic| {
            let mut is_new = false;
            let route = self.route_or_insert_with(topic, || {
                is_new = true;
                Route::One { stamp: (latest + 1) as u16, since: now, mailbox: Arc::clone(mailbox) }
            });
            let was_lingering = route.is_lingering();
            youngest = youngest.min((latest as u16).wrapping_sub(route.stamp()));
            route.add(mailbox, now);
            self.lingering -= usize::from(was_lingering);
            is_new
        });
        if topics.is_empty() {
            return (topics, latest.saturating_sub(youngest.into()));
        }
        self.latest += 1;
        (topics, self.latest)
    }

    /// Removes a listener. If it was the last, removes the topic and returns `true`.
    pub(super) fn remove(&mut self, topic: &Topic, mailbox: &Mailbox) -> bool {
        self.route_mut(topic).is_some_and(|route| route.remove(mailbox)) && self.take(topic).is_some()
    }

    /// Removes a listener. If it was the last, the topic lingers, and the result is `true`.
    pub(super) fn release(&mut self, topic: &Topic, mailbox: &Mailbox, second: Second) -> bool {
        let Some(route) = self.route_mut(topic) else { return false };
        let was_last = route.remove(mailbox);
        if was_last {
            *route = Route::Lingering { stamp: route.stamp(), second };
            self.lingering += 1;
        }
        was_last
    }

    /// Removes a topic and returns `true` if it has been lingering since `released`, and not since a later time.
    pub(super) fn expire(&mut self, topic: &Topic, released: Second) -> bool {
        matches!(self.route(topic), Some(Route::Lingering { second, .. }) if *second == released)
            && self.take(topic).is_some()
    }

    /// Removes and returns the topics for which `moved_to` returns a shard. Those with listeners are added to that shard's table in
    /// `children`, as its initial topics.
    pub(super) fn split(
        &mut self,
        moved_to: impl Fn(&Topic) -> Option<ShardId>,
        children: &mut BTreeMap<ShardId, Self>,
    ) -> Vec<Topic> {
        let mut topics = self.topics();
        topics.retain(|topic| {
            let Some(shard) = moved_to(topic) else { return false };
            if let Some(route) = self.take(topic).filter(|route| !route.is_lingering()) {
                let child = children.entry(shard).or_insert_with(|| Self::new(self.origin));
                child.route_or_insert_with(topic, || route.with_stamp(INITIAL_STAMP as u16));
            }
            true
        });
        topics
    }

    /// Every subscribed topic.
    pub(super) fn topics(&self) -> Vec<Topic> {
        self.threads.keys().map(Topic::Thread).chain(self.others.keys().cloned()).collect()
    }

    /// The number of a topic's listeners.
    pub(super) fn count(&self, topic: &Topic) -> usize {
        self.route(topic).map_or(0, Route::count)
    }

    /// Whether any topic has a listener.
    pub(super) fn has_listeners(&self) -> bool {
        self.len() > self.lingering
    }

    /// Whether no topic is subscribed.
    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Delivers mail to every listener of a topic.
    pub(super) fn deliver(&self, topic: &Topic, mail: &Mail) {
        self.deliver_each(topic, |_| mail.clone());
    }

    /// Delivers separate mail to each listener of a topic.
    pub(super) fn deliver_each(&self, topic: &Topic, mail: impl Fn(&Mailbox) -> Mail) {
        let Some(route) = self.route(topic) else { return };
        for (listener, _) in route.listeners() {
            push(listener, mail(listener));
        }
    }

    /// Delivers mail to one user's listeners of a topic.
    pub(super) fn deliver_to_user(&self, topic: &Topic, user: &UserId, mail: impl Fn() -> Mail) {
        if let Some(route) = self.route(topic) {
            route.for_user(user, |listener| push(listener, mail()));
        }
    }

    /// The mailboxes that have listened to a topic since `time` or earlier, to the millisecond.
    pub(super) fn listening_since(&self, topic: &Topic, time: Instant) -> impl Iterator<Item = &Arc<Mailbox>> {
        let cutoff = time.checked_duration_since(self.origin).map(Since::of);
        let listeners = self.route(topic).into_iter().flat_map(Route::listeners);
        listeners.filter(move |(_, since)| Some(*since) <= cutoff).map(|(mailbox, _)| mailbox)
    }

    /// Notifies every listener that the shard's stream was interrupted.
    pub(super) fn interrupted(&self, shard: ShardId) {
        // Notifying a mailbox once for each of its topics is harmless.
        for (listener, _) in self.threads.values().chain(self.others.values()).flat_map(Route::listeners) {
            listener.interrupted(shard);
        }
    }

    fn len(&self) -> usize {
        self.threads.len() + self.others.len()
    }

    fn route(&self, topic: &Topic) -> Option<&Route> {
        match topic {
            Topic::Thread(thread) => self.threads.get(*thread),
            Topic::User(_) | Topic::Presence(_) => self.others.get(topic),
        }
    }

    fn route_mut(&mut self, topic: &Topic) -> Option<&mut Route> {
        match topic {
            Topic::Thread(thread) => self.threads.get_mut(*thread),
            Topic::User(_) | Topic::Presence(_) => self.others.get_mut(topic),
        }
    }

    fn route_or_insert_with(&mut self, topic: &Topic, create: impl FnOnce() -> Route) -> &mut Route {
        match topic {
            Topic::Thread(thread) => self.threads.get_or_insert_with(*thread, create),
            Topic::User(_) | Topic::Presence(_) => self.others.entry(topic.clone()).or_insert_with(create),
        }
    }

    fn take(&mut self, topic: &Topic) -> Option<Route> {
        let route = match topic {
            Topic::Thread(thread) => self.threads.remove(*thread),
            Topic::User(_) | Topic::Presence(_) => self.others.remove(topic),
        }?;
        self.lingering -= usize::from(route.is_lingering());
        Some(route)
    }
}

fn push(listener: &Mailbox, mail: Mail) {
    if !listener.push(mail) {
        metrics::counter!(names::MAIL_DROPPED).increment(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::event::UserEvent;
    use messenger_proto::ids::{Seq, ThreadId};
    use proptest::prelude::*;
    use std::collections::BTreeSet;
    use std::time::Duration;

    fn thread(id: u8) -> Topic {
        Topic::Thread(ThreadId([id; 16]))
    }

    #[test]
    fn mail_reaches_each_listener_of_its_topic_once() {
        let user = UserId::new("u").unwrap();
        let (topic, other) = (Topic::User(user.clone()), thread(1));
        let (a, b) = (Arc::new(Mailbox::default()), Arc::new(Mailbox::default()));
        let mut routes = Routes::new(Instant::now());
        assert_eq!(routes.add(vec![topic.clone(), topic.clone()], &a), (vec![topic.clone()], 2));
        routes.add(vec![other.clone()], &b);
        let event = UserEvent { user, thread: ThreadId([1; 16]), present: true, source_seq: Seq(1) };
        routes.deliver(&topic, &Mail::Index(event));
        assert!(a.pop().is_some() && a.pop().is_none() && b.pop().is_none());
        assert!(!routes.remove(&topic, &b));
        assert!(routes.remove(&topic, &a) && routes.count(&topic) == 0 && !routes.is_empty());
        assert!(routes.remove(&other, &b) && routes.is_empty());
    }

    #[test]
    fn a_returning_listener_counts_from_its_return() {
        let (mailbox, before) = (Arc::new(Mailbox::default()), Instant::now());
        let mut routes = Routes::new(before);
        routes.add(vec![thread(1)], &mailbox);
        let listening = |routes: &Routes, time| routes.listening_since(&thread(1), time).count();
        assert_eq!(listening(&routes, Instant::now()), 1);
        routes.release(&thread(1), &mailbox, 0);
        assert_eq!(listening(&routes, Instant::now()), 0);
        // Moving the origin back has the effect of waiting.
        routes.origin = before.checked_sub(Duration::from_secs(2)).unwrap();
        routes.add(vec![thread(1)], &mailbox);
        let earlier = routes.origin + Duration::from_secs(1);
        assert_eq!((listening(&routes, earlier), listening(&routes, Instant::now())), (0, 1));
    }

    proptest! {
        /// The stamps start just before their low bits wrap.
        #[test]
        fn it_reports_each_change_of_its_topics_and_the_stamp_that_covers_them(
            steps in prop::collection::vec((0_u8..5, 0_u8..4, 0_usize..3, 0_u32..2), 0..60),
        ) {
            let mailboxes = [(); 3].map(|()| Arc::new(Mailbox::default()));
            let mut routes = Routes { latest: 65_530, ..Routes::new(Instant::now()) };
            let (mut subscribed, mut listening) = (BTreeMap::<Topic, Stamp>::new(), BTreeSet::<(Topic, usize)>::new());
            for (step, id, index, second) in steps {
                let (topic, mailbox) = (thread(id), &mailboxes[index]);
                let is_removed = match step {
                    0 | 1 => {
                        let (added, stamp) = routes.add(vec![topic.clone()], mailbox);
                        prop_assert_eq!(added.is_empty(), subscribed.contains_key(&topic));
                        prop_assert_eq!(stamp, *subscribed.entry(topic.clone()).or_insert(routes.latest));
                        listening.insert((topic.clone(), index));
                        false
                    }
                    2 => {
                        listening.remove(&(topic.clone(), index));
                        routes.remove(&topic, mailbox)
                    }
                    3 => {
                        listening.remove(&(topic.clone(), index));
                        routes.release(&topic, mailbox, second);
                        false
                    }
                    _ => routes.expire(&topic, second),
                };
                if is_removed {
                    subscribed.remove(&topic);
                }
                prop_assert_eq!(routes.count(&topic), listening.iter().filter(|(of, _)| *of == topic).count());
                prop_assert_eq!(routes.has_listeners(), !listening.is_empty());
                prop_assert!(routes.topics().into_iter().collect::<BTreeSet<_>>().iter().eq(subscribed.keys()));
            }
        }
    }
}
