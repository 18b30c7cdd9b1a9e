//! The data that a connecting session has already read for its first presence lookup.
//!
//! The session's first query returns its user's blocks and privacy setting, and its resumes return the members of its threads. The
//! lookup then only has to find out which of them are online.
//!
//! Owns: collecting those results, and deciding whether they can replace the lookup's own queries.
//! Must not know: how they are read.
//! Invariants: a result is used only within [`FRESH_FOR`], and never after a notice about blocks or privacy. The contacts of a thread
//! that no longer shares presence are never used.

use super::greeting::{MEMBERS_MAX, THREADS_MAX};
use messenger_proto::ids::{ThreadId, UserId};
use messenger_proto::privacy::ThreadUsers;
use messenger_proto::query::BlocksAnswer;
use messenger_proto::user_state::UserStateAnswer;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// A longer replay reads everything again, because members may have changed meanwhile.
const FRESH_FOR: Duration = Duration::from_secs(2);

/// The state of a session's prefetch.
#[derive(Debug, Default)]
pub(crate) enum Prefetch {
    /// The user's shard has not responded yet.
    #[default]
    Awaited,
    Collecting(Box<Prefetched>),
    /// The results were used, or may be outdated.
    Ended,
}

/// The results so far.
#[derive(Debug)]
pub(crate) struct Prefetched {
    read_at: Instant,
    pub(super) blocks: BlocksAnswer,
    /// Whether the user hides their presence.
    pub(super) hides: bool,
    /// Whether the lookup will cover all of the user's threads. Otherwise, it first selects the most recent ones.
    wants_contacts: bool,
    threads: BTreeSet<ThreadId>,
    contacts: BTreeSet<UserId>,
}

impl Prefetch {
    /// Starts collecting, unless that has started or ended before. `covers_all` is false if the lookup covers only watched threads.
    pub(crate) fn begin(&mut self, state: &UserStateAnswer, covers_all: bool) {
        if matches!(self, Self::Awaited) {
            let hides = !state.privacy.hidden.is_empty();
            *self = Self::Collecting(Box::new(Prefetched {
                read_at: Instant::now(),
                blocks: state.blocks.clone(),
                hides,
                wants_contacts: covers_all && !hides && state.index.threads.len() <= THREADS_MAX,
                threads: BTreeSet::new(),
                contacts: BTreeSet::new(),
            }));
        }
    }

    /// The number of contacts that the next resumes should return.
    pub(crate) fn contacts_wanted(&self) -> u32 {
        match self {
            Self::Collecting(found) if found.wants_contacts && found.is_fresh() => MEMBERS_MAX as u32,
            _ => 0,
        }
    }

    /// Adds the contacts that a resume returned.
    pub(crate) fn add(&mut self, contacts: Vec<ThreadUsers>) {
        let Self::Collecting(found) = self else { return };
        for ThreadUsers { thread, users } in contacts {
            found.threads.insert(thread);
            for user in users {
                if found.contacts.len() < MEMBERS_MAX {
                    found.contacts.insert(user);
                }
            }
        }
    }

    /// Ends the prefetch, and returns its results.
    pub(crate) fn end(&mut self) -> Option<Box<Prefetched>> {
        match std::mem::replace(self, Self::Ended) {
            Self::Collecting(found) => Some(found),
            Self::Awaited | Self::Ended => None,
        }
    }
}

impl Prefetched {
    pub(super) fn is_fresh(&self) -> bool {
        self.read_at.elapsed() < FRESH_FOR
    }

    /// Takes the contacts, if they are those of `threads`, which must be distinct.
    pub(super) fn take_contacts(&mut self, threads: &[ThreadId]) -> Option<BTreeSet<UserId>> {
        let covered = threads.iter().filter(|thread| self.threads.contains(thread)).count();
        let is_complete = covered == threads.len() || self.contacts.len() == MEMBERS_MAX;
        (covered == self.threads.len() && is_complete).then(|| std::mem::take(&mut self.contacts))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::query::{PrivacyAnswer, UserThreadsAnswer};

    fn state() -> UserStateAnswer {
        UserStateAnswer {
            index: UserThreadsAnswer { threads: Vec::new(), left: Vec::new(), is_partial: false },
            blocks: BlocksAnswer { users: Vec::new(), version: 0 },
            privacy: PrivacyAnswer { hidden: Vec::new(), partly_hidden: Vec::new() },
            status: None,
            revisions: None,
            omits_dormant: false,
        }
    }

    fn collected(threads: &[u8]) -> Prefetch {
        let mut prefetch = Prefetch::default();
        prefetch.begin(&state(), true);
        for &id in threads {
            let users = vec![UserId::new(&format!("u{id}")).unwrap()];
            prefetch.add(vec![ThreadUsers { thread: ThreadId([id; 16]), users }]);
        }
        prefetch
    }

    #[tokio::test(start_paused = true)]
    async fn contacts_are_used_only_for_exactly_their_threads() {
        let count = |threads: &[u8]| {
            let threads: Vec<_> = threads.iter().map(|id| ThreadId([*id; 16])).collect();
            collected(&[1, 2, 1]).end().unwrap().take_contacts(&threads).map(|contacts| contacts.len())
        };
        assert_eq!(count(&[2, 1]), Some(2));
        assert_eq!(count(&[1]), None, "a thread was left meanwhile");
        assert_eq!(count(&[1, 2, 3]), None, "a thread was accepted meanwhile");
    }

    #[tokio::test(start_paused = true)]
    async fn a_prefetch_expires_and_does_not_begin_after_its_end() {
        let mut prefetch = collected(&[1]);
        assert_eq!(prefetch.contacts_wanted(), MEMBERS_MAX as u32);
        tokio::time::advance(FRESH_FOR).await;
        assert_eq!(prefetch.contacts_wanted(), 0);
        assert!(!prefetch.end().unwrap().is_fresh());

        let mut overtaken = Prefetch::default();
        overtaken.end();
        overtaken.begin(&state(), true);
        assert!(overtaken.end().is_none());
    }
}
