//! The topics that the subscribers of a tail want.
//!
//! Owns: the topic of each event, each subscriber's topics, and their union.
//! Must not know: the ring, or how subscribers are woken.
//! Invariants: the union holds the topics of up to one subscriber directly, and counts a topic once for each other subscriber that
//! has it.

use messenger_proto::event::Event;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::rpc::InterestChange;
use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::hash::Hash;

/// A departing subscriber withdraws this many topics at once, so that publishing is not delayed for long.
const WITHDRAWN_AT_ONCE: usize = 4_096;

enum Topic<'a> {
    Thread(&'a ThreadId),
    User(&'a UserId),
}

fn topic_of(event: &Event) -> Option<Topic<'_>> {
    Some(match event {
        Event::Thread(event) => Topic::Thread(&event.thread),
        Event::User(event) => Topic::User(&event.user),
        Event::Device(event) => Topic::User(&event.user),
        Event::Suspension(event) => Topic::User(&event.user),
        Event::PrekeysLow(event) => Topic::User(&event.user),
        Event::Changed(event) => Topic::User(&event.user),
        Event::Imported(_) => return None,
        Event::ChannelRead(read) => Topic::Thread(&read.thread),
        Event::ReplyThread(changed) => Topic::Thread(&changed.state.thread),
        Event::MemberDevices(event) => Topic::Thread(&event.thread),
        Event::Asset(kept) => Topic::User(&kept.asset.owner),
        Event::Profile(event) => event.thread.as_ref().map_or(Topic::User(&event.user), Topic::Thread),
    })
}

/// The union of all subscribers' topics.
#[derive(Debug, Default)]
pub(super) struct Wanted {
    /// The topics of one subscriber. Most tails have no other, and so store each topic once.
    primary: Option<Topics>,
    /// The number of other subscribers of each topic.
    threads: HashMap<ThreadId, u32>,
    users: HashMap<UserId, u32>,
}

impl Wanted {
    pub(super) fn includes(&self, event: &Event) -> bool {
        self.primary.as_ref().is_some_and(|topics| topics.includes(event))
            || topic_of(event).is_some_and(|topic| match topic {
                Topic::Thread(thread) => self.threads.contains_key(thread),
                Topic::User(user) => self.users.contains_key(user),
            })
    }
}

fn release<K: Hash + Eq>(counts: &mut HashMap<K, u32>, key: K) {
    if let Entry::Occupied(mut count) = counts.entry(key) {
        *count.get_mut() -= 1;
        if *count.get() == 0 {
            count.remove();
        }
    }
}

fn change<K: Hash + Eq + Clone>(own: &mut HashSet<K>, counts: &mut HashMap<K, u32>, remove: Vec<K>, add: Vec<K>) {
    for key in remove {
        if own.remove(&key) {
            release(counts, key);
        }
    }
    for key in add {
        if own.insert(key.clone()) {
            *counts.entry(key).or_default() += 1;
        }
    }
}

fn change_uncounted<K: Hash + Eq>(own: &mut HashSet<K>, remove: Vec<K>, add: Vec<K>) {
    for key in remove {
        own.remove(&key);
    }
    own.extend(add);
}

/// A set of topics.
#[derive(Debug, Default)]
struct Topics {
    threads: HashSet<ThreadId>,
    users: HashSet<UserId>,
}

impl Topics {
    fn includes(&self, event: &Event) -> bool {
        topic_of(event).is_some_and(|topic| match topic {
            Topic::Thread(thread) => self.threads.contains(thread),
            Topic::User(user) => self.users.contains(user),
        })
    }
}

/// The topics of one subscriber.
#[derive(Debug)]
pub(super) struct Interest {
    /// `None` for the primary subscriber, whose topics are in [`Wanted`].
    own: Option<Topics>,
}

impl Interest {
    /// An interest without topics. It becomes the primary one if there is none.
    pub(super) fn new(wanted: &mut Wanted) -> Self {
        let own = wanted.primary.is_some().then(Topics::default);
        wanted.primary.get_or_insert_default();
        Self { own }
    }

    pub(super) fn change(&mut self, topics: InterestChange, wanted: &mut Wanted) {
        if let Some(own) = &mut self.own {
            change(&mut own.threads, &mut wanted.threads, topics.remove_threads, topics.add_threads);
            change(&mut own.users, &mut wanted.users, topics.remove_users, topics.add_users);
        } else if let Some(own) = &mut wanted.primary {
            change_uncounted(&mut own.threads, topics.remove_threads, topics.add_threads);
            change_uncounted(&mut own.users, topics.remove_users, topics.add_users);
        }
    }

    pub(super) fn wants(&self, event: &Event, wanted: &Wanted) -> bool {
        self.own.as_ref().or(wanted.primary.as_ref()).is_some_and(|topics| topics.includes(event))
    }

    /// Removes all topics from the union, in steps, when the subscriber ends. `locked` runs one step while it holds the union's lock.
    pub(super) fn withdraw(&mut self, locked: impl Fn(&mut dyn FnMut(&mut Wanted))) {
        let Some(own) = self.own.replace(Topics::default()) else {
            // The topics are freed after the lock is released.
            let mut primary = None;
            locked(&mut |wanted| primary = wanted.primary.take());
            drop(primary);
            return;
        };
        let (mut threads, mut users) = (own.threads.into_iter(), own.users.into_iter());
        while threads.len() + users.len() > 0 {
            locked(&mut |wanted| {
                threads.by_ref().take(WITHDRAWN_AT_ONCE).for_each(|thread| release(&mut wanted.threads, thread));
                users.by_ref().take(WITHDRAWN_AT_ONCE).for_each(|user| release(&mut wanted.users, user));
            });
        }
    }
}
