//! The steps of a connection with `activity=watched`.
//!
//! Owns: starting the steps that [`Watched`] schedules.
//! Must not know: when a thread is dormant.
//! Invariants: nothing starts before `caught_up`, so watching never delays it.

use super::Connection;
use crate::presence::greeting::Scope;
use crate::socket::inbound::RequestId;
use crate::socket::watched::{self, Watched};
use messenger_admission::rates::Class;
use messenger_proto::feature::Feature;
use messenger_proto::ids::{Seq, ThreadId};
use std::collections::BTreeSet;

impl Connection {
    /// Limits the connection's activity to the threads that it watches, which lets it skip the dormant ones.
    pub(in crate::socket) fn limit_activity(&mut self) {
        self.watched = Some(Box::<Watched>::default());
        self.session.omit_dormant();
        self.replay.omit_dormant();
    }

    pub(super) fn watch(&mut self, request_id: &RequestId, threads: &BTreeSet<ThreadId>) {
        if self.may_ask(request_id, Class::Reads).is_ok()
            && let Some(watched) = &mut self.watched
        {
            watched.watch(threads);
        }
    }

    pub(super) fn check_watched(&mut self) {
        if let Some(watched) = &mut self.watched
            && self.session.is_caught_up()
            && let Some(threads) = watched.begin_check(&self.session)
        {
            self.work.push(Box::pin(watched::check(self.node.clone(), self.identity.user.clone(), threads)));
        }
    }

    pub(super) fn checked(&mut self, threads: Vec<ThreadId>) {
        for thread in threads {
            self.session.joined(thread, Seq(0));
        }
        if let Some(watched) = &mut self.watched {
            watched.checked();
        }
    }

    /// Publishes a typing indicator that had to wait for its thread.
    pub(super) fn publish_deferred_typing(&mut self) {
        if let Some(thread) = self.watched.as_mut().and_then(|watched| watched.take_typing(&self.session))
            && self.session.is_in(thread) == Some(true)
            && !self.session.is_request(thread)
        {
            self.hints.typing(&self.node, &self.session, &self.identity.user, thread, false);
        }
    }

    /// Prepares a lookup of the members of `threads`.
    pub(super) fn presence_scope(&mut self, threads: Vec<ThreadId>) -> Scope {
        let subscribes = !threads.is_empty() && self.node.router().has(Feature::Dormancy);
        let watched = self.watched.as_mut().filter(|_| subscribes);
        let lookup = watched.map(|watched| watched.begin_lookup(&threads, self.node.hub(), &self.mailbox));
        Scope { threads, lookup }
    }

    /// Looks up the members of the threads that the client has started to watch, or whose members may have changed.
    pub(super) fn greet_watched(&mut self) {
        if let Some(watched) = &mut self.watched {
            watched.note_changed(&self.session.take_changed());
        }
        let Some(watched) = self.watched.as_mut().filter(|_| self.hints.is_open()) else { return };
        let mut threads = watched.take_ungreeted(&self.session);
        threads.retain(|thread| self.session.hears(*thread) && !self.session.is_channel(*thread));
        if !threads.is_empty() {
            let greeting = self.hints.greet_again();
            self.greet(greeting, threads);
        }
    }
}
