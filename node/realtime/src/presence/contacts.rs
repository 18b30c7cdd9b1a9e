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
    /// Oldest first. Each finished one has a watched thread that no later one covers, so there are no more than watched threads.
    lookups: Vec<Found>,
    watched: Vec<ThreadId>,
    started: u64,
    subscribed: BTreeSet<UserId>,
}

struct Found {
    number: u64,
    threads: Vec<ThreadId>,
    /// `None` until the lookup has read the members.
    users: Option<Vec<UserId>>,
}

impl Contacts {
    pub(crate) fn new(hub: Hub, mailbox: Arc<Mailbox>, watched: &[ThreadId]) -> Arc<Self> {
        let state = Mutex::new(State { watched: watched.to_vec(), ..State::default() });
        Arc::new(Self { hub, mailbox, state })
    }

    /// Registers a lookup before it reads the members, so that a change of its threads from now on cancels it.
    pub(crate) fn begin(self: &Arc<Self>, threads: &[ThreadId]) -> Lookup {
        let mut state = self.lock();
        state.started += 1;
        let number = state.started;
        state.lookups.push(Found { number, threads: threads.to_vec(), users: None });
        Lookup { contacts: Arc::clone(self), number }
    }

    /// Replaces the watched threads, and ends the lookups that none of them needs.
    pub(crate) fn watch(&self, threads: &[ThreadId]) {
        let mut state = self.lock();
        state.watched = threads.to_vec();
        self.end_unneeded(&mut state);
    }

    fn end_unneeded(&self, state: &mut State) {
        let mut uncovered: BTreeSet<ThreadId> = state.watched.iter().copied().collect();
        state.lookups.reverse();
        state.lookups.retain(|found| {
            found.users.is_none() || found.threads.iter().filter(|thread| uncovered.remove(*thread)).count() > 0
        });
        state.lookups.reverse();
        self.unsubscribe_unused(state);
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
        let used: BTreeSet<&UserId> = state.lookups.iter().flat_map(|found| found.users.iter().flatten()).collect();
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
            found.users = Some(users.iter().cloned().collect());
            topics.extend(users.iter().cloned().map(Topic::Presence));
            state.subscribed.extend(users.iter().cloned());
        }
        let subscribed = (topics.len() == users.len(), hub.subscribe(topics, mailbox));
        self.contacts.end_unneeded(&mut state);
        subscribed
    }
}

impl Drop for Lookup {
    fn drop(&mut self) {
        self.contacts.lock().lookups.retain(|found| found.number != self.number || found.users.is_some());
    }
}
