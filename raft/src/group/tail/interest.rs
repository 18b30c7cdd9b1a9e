//! The topics that the subscribers of a tail want.
//!
//! Owns: the topic of each event, each subscriber's topics, and their union.
//! Must not know: the ring, or how subscribers are woken.
//! Invariants: the union holds the topics of up to one subscriber directly, and counts a topic once for each other subscriber that
//! has it.

use crate::thread_table::{ThreadSet, ThreadTable};
use messenger_proto::event::Event;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::rpc::InterestChange;
use std::collections::{HashMap, HashSet};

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
    threads: ThreadTable<u32>,
    users: HashMap<UserId, u32>,
}

impl Wanted {
    pub(super) fn includes(&self, event: &Event) -> bool {
        self.primary.as_ref().is_some_and(|topics| topics.includes(event))
            || topic_of(event).is_some_and(|topic| match topic {
                Topic::Thread(thread) => self.threads.contains(*thread),
                Topic::User(user) => self.users.contains_key(user),
            })
    }

    fn release_thread(&mut self, thread: ThreadId) {
        if self.threads.get_mut(thread).is_some_and(decrement) {
            self.threads.remove(thread);
        }
    }

    fn release_user(&mut self, user: &UserId) {
        if self.users.get_mut(user).is_some_and(decrement) {
            self.users.remove(user);
        }
    }
}

/// Returns whether the count has reached zero.
fn decrement(count: &mut u32) -> bool {
    *count -= 1;
    *count == 0
}

/// A set of topics.
#[derive(Debug, Default)]
struct Topics {
    threads: ThreadSet,
    users: HashSet<UserId>,
}

impl Topics {
    fn includes(&self, event: &Event) -> bool {
        topic_of(event).is_some_and(|topic| match topic {
            Topic::Thread(thread) => self.threads.contains(*thread),
            Topic::User(user) => self.users.contains(user),
        })
    }

    /// Applies a change, and returns the part of it that had an effect.
    fn apply(&mut self, mut change: InterestChange) -> InterestChange {
        change.remove_threads.retain(|thread| self.threads.remove(*thread).is_some());
        change.remove_users.retain(|user| self.users.remove(user));
        change.add_threads.retain(|thread| self.threads.insert(*thread));
        change.add_users.retain(|user| self.users.insert(user.clone()));
        change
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

    pub(super) fn change(&mut self, change: InterestChange, wanted: &mut Wanted) {
        let Some(own) = &mut self.own else {
            wanted.primary.get_or_insert_default().apply(change);
            return;
        };
        let change = own.apply(change);
        for thread in change.remove_threads {
            wanted.release_thread(thread);
        }
        for user in &change.remove_users {
            wanted.release_user(user);
        }
        for thread in change.add_threads {
            *wanted.threads.get_or_insert_with(thread, || 0) += 1;
        }
        for user in change.add_users {
            *wanted.users.entry(user).or_default() += 1;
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
        let (mut threads, mut users) = (own.threads.keys(), own.users.iter());
        for _ in 0..own.threads.len().max(own.users.len()).div_ceil(WITHDRAWN_AT_ONCE) {
            locked(&mut |wanted| {
                threads.by_ref().take(WITHDRAWN_AT_ONCE).for_each(|thread| wanted.release_thread(thread));
                users.by_ref().take(WITHDRAWN_AT_ONCE).for_each(|user| wanted.release_user(user));
            });
        }
    }
}
