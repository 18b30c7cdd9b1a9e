//! The threads that a connection with `activity=watched` displays.
//!
//! Such a session does not know its user's dormant threads. To receive the activity in one, it checks that the user is a member,
//! follows the thread, and then looks up the presence of its members.
//!
//! Owns: which threads are waiting for each of those steps.
//! Must not know: how a thread is followed, or how presence is looked up.
//! Invariants: a session never follows a thread that only the client has named. One check is in flight at a time.

use super::replay::deadline;
use super::work::Done;
use crate::hub::Hub;
use crate::mailbox::Mailbox;
use crate::presence::contacts::{Contacts, Lookup};
use crate::session::Session;
use crate::{Realtime, turns};
use messenger_proto::dormancy::WATCHED_THREADS_MAX;
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::rpc::Backoff;
use messenger_service::devices::sessions;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The delays between failed checks.
const RETRY: Backoff = Backoff { min: Duration::from_millis(250), max: Duration::from_secs(10) };

/// The state of one connection.
#[derive(Default)]
pub(super) struct Watched {
    /// Those of the last `watch` frame, in order of id.
    threads: Vec<ThreadId>,
    /// Those whose members' presence has not been looked up.
    ungreeted: Vec<ThreadId>,
    /// The threads whose membership must be checked, unless the session follows them by then.
    unchecked: BTreeSet<ThreadId>,
    is_checking: bool,
    /// The thread of a typing indicator that waits until the session follows it.
    typing: Option<ThreadId>,
    /// Created by the first lookup.
    contacts: Option<Arc<Contacts>>,
}

impl Watched {
    /// Replaces the watched threads.
    pub(super) fn watch(&mut self, threads: &BTreeSet<ThreadId>) {
        let is_new = |thread: &ThreadId| self.threads.binary_search(thread).is_err();
        let added: Vec<ThreadId> = threads.iter().copied().filter(is_new).collect();
        self.ungreeted.retain(|thread| threads.contains(thread));
        self.unchecked.retain(|thread| threads.contains(thread));
        self.ungreeted.extend(&added);
        self.unchecked.extend(added);
        self.threads = threads.iter().copied().collect();
        if let Some(contacts) = &self.contacts {
            contacts.watch(&self.threads);
        }
    }

    /// Starts a lookup that subscribes to the members of some watched threads.
    pub(super) fn begin_lookup(&mut self, threads: &[ThreadId], hub: &Hub, mailbox: &Arc<Mailbox>) -> Lookup {
        let create = || Contacts::new(hub.clone(), Arc::clone(mailbox), &self.threads);
        self.contacts.get_or_insert_with(create).begin(threads)
    }

    /// Ends the subscriptions that depend on threads whose members may have changed, and schedules new lookups.
    pub(super) fn note_changed(&mut self, changed: &[ThreadId]) {
        let Some(contacts) = self.contacts.as_ref().filter(|_| !changed.is_empty()) else { return };
        for thread in contacts.cancel(changed) {
            if self.is_greeted(thread) {
                self.ungreeted.push(thread);
            }
        }
    }

    /// Follows a thread without watching it, if the user is a member, and holds the user's typing indicator until then.
    pub(super) fn defer_typing(&mut self, thread: ThreadId, stop: bool) {
        self.typing = (!stop).then_some(thread);
        if self.unchecked.len() < 2 * WATCHED_THREADS_MAX {
            self.unchecked.insert(thread);
        }
    }

    /// Removes and returns the held typing indicator, once its thread has been checked and resumed.
    pub(super) fn take_typing(&mut self, session: &Session) -> Option<ThreadId> {
        let is_checked = !self.is_checking && self.unchecked.is_empty();
        self.typing.take_if(|thread| is_checked && !session.is_catching_up(*thread))
    }

    /// Whether the thread is watched, and its members' first lookup has started.
    pub(super) fn is_greeted(&self, thread: ThreadId) -> bool {
        self.threads.binary_search(&thread).is_ok() && !self.ungreeted.contains(&thread)
    }

    /// The threads whose membership must be checked now. Call [`Self::checked`] afterward.
    pub(super) fn begin_check(&mut self, session: &Session) -> Option<Vec<ThreadId>> {
        if self.is_checking || self.unchecked.is_empty() {
            return None;
        }
        let unknown = |thread: &ThreadId| !session.follows(*thread);
        let threads: Vec<ThreadId> = std::mem::take(&mut self.unchecked).into_iter().filter(unknown).collect();
        self.is_checking = !threads.is_empty();
        self.is_checking.then_some(threads)
    }

    pub(super) fn checked(&mut self) {
        self.is_checking = false;
    }

    /// Removes and returns the threads whose members can be looked up now, because the session receives their later changes.
    pub(super) fn take_ungreeted(&mut self, session: &Session) -> Vec<ThreadId> {
        if self.is_checking {
            return Vec::new();
        }
        self.ungreeted.extract_if(.., |thread| !session.is_catching_up(*thread)).collect()
    }
}

/// Reads which of some threads the user is in, and retries until the shard responds.
pub(super) async fn check(node: Realtime, user: UserId, threads: Vec<ThreadId>) -> Done {
    let mut failures = 0;
    loop {
        let turn = node.turn(turns::priority(true), &user).await;
        match sessions::own_threads(node.router(), user.clone(), threads.clone(), deadline()).await {
            Ok(own) => return Done::Checked(own),
            Err(refusal) => tracing::debug!(%refusal, "failed to check the threads that a device watches"),
        }
        turn.release();
        tokio::time::sleep(RETRY.nth(failures, rand::random())).await;
        failures = failures.saturating_add(1);
    }
}
