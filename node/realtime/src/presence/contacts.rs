//! The users whose presence a connection with `activity=watched` subscribes to.
//!
//! A short wake is [not published](super::withheld) to dormant threads, so such a connection subscribes to the members of the threads
//! that it watches. One lookup covers several threads, and does not report through which of them it found a user.
//!
//! Owns: those subscriptions, by lookup.
//! Must not know: how members are read, or what a notice contains.
//! Invariants: a subscription ends as soon as any thread of its lookup changes, because the two users may no longer share one.

use crate::hub::Hub;
use crate::mailbox::Mailbox;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_router::Topic;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most subscriptions of a connection. The presence of further users arrives through the threads.
const CONTACTS_MAX: usize = 2 * super::greeting::MEMBERS_MAX;

/// The subscriptions of one connection. They end when it is dropped.
pub(crate) struct Contacts {
    hub: Hub,
    mailbox: Arc<Mailbox>,
    state: Mutex<State>,
}

/// A lookup in progress.
pub(crate) struct Lookup {
    contacts: Arc<Contacts>,
    number: u64,
}

#[derive(Default)]
struct State {
    /// Oldest first. Each has a watched thread that no later one covers, so there are no more than watched threads.
    lookups: Vec<Found>,
    started: u64,
    subscribed: BTreeSet<UserId>,
}

struct Found {
    number: u64,
    threads: Vec<ThreadId>,
    users: Vec<UserId>,
}

impl Contacts {
    pub(crate) fn new(hub: Hub, mailbox: Arc<Mailbox>) -> Arc<Self> {
        Arc::new(Self { hub, mailbox, state: Mutex::default() })
    }

    /// Registers a lookup before it reads the members, so that a change of its threads from now on cancels it.
    pub(crate) fn begin(self: &Arc<Self>, threads: &[ThreadId]) -> Lookup {
        let mut state = self.lock();
        state.started += 1;
        let number = state.started;
        state.lookups.push(Found { number, threads: threads.to_vec(), users: Vec::new() });
        Lookup { contacts: Arc::clone(self), number }
    }

    /// Ends the lookups that none of the watched threads needs.
    pub(crate) fn keep_for(&self, watched: &[ThreadId]) {
        let (mut state, mut uncovered) = (self.lock(), watched.iter().copied().collect::<BTreeSet<_>>());
        state.lookups.reverse();
        state.lookups.retain(|found| found.threads.iter().filter(|thread| uncovered.remove(*thread)).count() > 0);
        state.lookups.reverse();
        self.unsubscribe_unused(&mut state);
    }

    /// Ends the lookups that cover any of these threads, and returns all of their threads.
    pub(crate) fn cancel(&self, changed: &[ThreadId]) -> Vec<ThreadId> {
        let mut state = self.lock();
        let is_outdated = |found: &mut Found| found.threads.iter().any(|thread| changed.contains(thread));
        let threads = state.lookups.extract_if(.., is_outdated).flat_map(|found| found.threads).collect();
        self.unsubscribe_unused(&mut state);
        threads
    }

    fn unsubscribe_unused(&self, state: &mut State) {
        let used: BTreeSet<&UserId> = state.lookups.iter().flat_map(|found| &found.users).collect();
        let unused: Vec<UserId> = state.subscribed.extract_if(.., |user| !used.contains(user)).collect();
        self.hub.forget(unused.into_iter().map(Topic::Presence), &self.mailbox);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Contacts {
    fn drop(&mut self) {
        let subscribed = std::mem::take(&mut self.lock().subscribed);
        if !subscribed.is_empty() {
            self.hub.release(subscribed.into_iter().map(Topic::Presence), &self.mailbox);
        }
    }
}

impl Lookup {
    /// Subscribes to the users whom the lookup has found. Returns whether all of them are subscribed, and a future that waits for the
    /// confirmations of their shards.
    pub(super) fn subscribe(&self, users: &BTreeSet<UserId>) -> (bool, impl Future<Output = ()> + Send + use<>) {
        let Contacts { hub, mailbox, .. } = &*self.contacts;
        let mut state = self.contacts.lock();
        let fits = state.subscribed.union(users).count() <= CONTACTS_MAX;
        let found = state.lookups.iter_mut().find(|found| fits && found.number == self.number);
        let mut topics = Vec::new();
        if let Some(found) = found {
            found.users = users.iter().cloned().collect();
            topics.extend(users.iter().cloned().map(Topic::Presence));
            state.subscribed.extend(users.iter().cloned());
        }
        (topics.len() == users.len(), hub.subscribe(topics, mailbox))
    }
}
