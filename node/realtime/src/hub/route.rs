//! The listeners of one topic on this node.
//!
//! Owns: their compact storage.
//! Must not know: the topic, streams, or what mail contains.
//! Invariants: a mailbox is listed once; listeners are sorted by user, so that finding one among the thousands of a channel is a
//! binary search.

use super::lingering::Second;
use crate::mailbox::{Mailbox, MailboxId};
use messenger_proto::ids::UserId;
use std::sync::Arc;
use std::time::Duration;

/// The time at which a session began to listen, in milliseconds since its table's origin. Five bytes last for 34 years.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Since([u8; 5]);

impl Since {
    pub(super) fn of(elapsed: Duration) -> Self {
        let [_, _, _, low @ ..] = (elapsed.as_millis() as u64).to_be_bytes();
        Self(low)
    }
}

type Listener = (Arc<Mailbox>, Since);

/// A topic's listeners. Every variant has `stamp`, the low bits of the stamp with which the topic was added to the subscription. A
/// field outside the enum would add a word to every entry.
#[derive(Debug)]
pub(super) enum Route {
    /// The last session ended at `second`, and the topic is still subscribed.
    Lingering { stamp: u16, second: Second },
    /// The usual case, which needs no allocation.
    One { stamp: u16, since: Since, mailbox: Arc<Mailbox> },
    /// At least two listeners.
    #[allow(clippy::box_collection, reason = "an inline vector would enlarge every entry of the table")]
    Many { stamp: u16, listeners: Box<Vec<Listener>> },
}

impl Route {
    pub(super) fn stamp(&self) -> u16 {
        let (Self::Lingering { stamp, .. } | Self::One { stamp, .. } | Self::Many { stamp, .. }) = self;
        *stamp
    }

    pub(super) fn with_stamp(mut self, new: u16) -> Self {
        let (Self::Lingering { stamp, .. } | Self::One { stamp, .. } | Self::Many { stamp, .. }) = &mut self;
        *stamp = new;
        self
    }

    pub(super) fn is_lingering(&self) -> bool {
        matches!(self, Self::Lingering { .. })
    }

    pub(super) fn count(&self) -> usize {
        match self {
            Self::Lingering { .. } => 0,
            Self::One { .. } => 1,
            Self::Many { listeners, .. } => listeners.len(),
        }
    }

    pub(super) fn listeners(&self) -> impl Iterator<Item = (&Arc<Mailbox>, Since)> {
        let one = if let Self::One { since, mailbox, .. } = self { Some((mailbox, *since)) } else { None };
        let many: &[Listener] = if let Self::Many { listeners, .. } = self { listeners.as_slice() } else { &[] };
        one.into_iter().chain(many.iter().map(|(mailbox, since)| (mailbox, *since)))
    }

    /// Visits one user's listeners, and no others.
    pub(super) fn for_user(&self, user: &UserId, visit: impl Fn(&Mailbox)) {
        match self {
            Self::One { mailbox, .. } if user_of(mailbox) == Some(user) => visit(mailbox),
            Self::Many { listeners, .. } => {
                let first = listeners.partition_point(|(mailbox, _)| user_of(mailbox) < Some(user));
                for (mailbox, _) in listeners[first..].iter().take_while(|(it, _)| user_of(it) == Some(user)) {
                    visit(mailbox);
                }
            }
            Self::Lingering { .. } | Self::One { .. } => {}
        }
    }

    /// Adds a listener, unless it is listed already.
    pub(super) fn add(&mut self, added: &Arc<Mailbox>, now: Since) {
        let stamp = self.stamp();
        match self {
            Self::Lingering { .. } => *self = Self::One { stamp, since: now, mailbox: Arc::clone(added) },
            Self::One { mailbox, .. } if mailbox.id == added.id => {}
            Self::One { since, mailbox, .. } => {
                let mut both = vec![(Arc::clone(mailbox), *since), (Arc::clone(added), now)];
                if order(added) < order(mailbox) {
                    both.reverse();
                }
                *self = Self::Many { stamp, listeners: Box::new(both) };
            }
            Self::Many { listeners, .. } => {
                if let Err(index) = find(listeners, added) {
                    listeners.insert(index, (Arc::clone(added), now));
                }
            }
        }
    }

    /// Removes a listener, unless it is the last. Returns `true` in that case, and the caller removes or replaces the route.
    pub(super) fn remove(&mut self, removed: &Mailbox) -> bool {
        match self {
            Self::Lingering { .. } => false,
            Self::One { mailbox, .. } => mailbox.id == removed.id,
            Self::Many { stamp, listeners } => {
                if let Ok(index) = find(listeners, removed) {
                    listeners.remove(index);
                }
                if let [(mailbox, since)] = listeners.as_slice() {
                    *self = Self::One { stamp: *stamp, since: *since, mailbox: Arc::clone(mailbox) };
                }
                false
            }
        }
    }
}

fn user_of(mailbox: &Mailbox) -> Option<&UserId> {
    mailbox.owner().map(|owner| &owner.user)
}

fn order(mailbox: &Mailbox) -> (Option<&UserId>, MailboxId) {
    (user_of(mailbox), mailbox.id)
}

/// The index of a mailbox among the listeners, or the index at which it belongs.
fn find(listeners: &[Listener], mailbox: &Mailbox) -> Result<usize, usize> {
    let wanted = order(mailbox);
    listeners.binary_search_by(|(listener, _)| order(listener).cmp(&wanted))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_proto::ids::ThreadId;

    #[test]
    fn a_thread_with_one_listener_takes_32_bytes_of_the_table() {
        assert_eq!(size_of::<Option<(ThreadId, Route)>>(), 32);
    }

    #[test]
    fn listeners_stay_sorted_between_inline_and_allocated_storage() {
        let (mailboxes, now) = ([(); 3].map(|()| Arc::new(Mailbox::default())), Since::of(Duration::ZERO));
        let ids = |route: &Route| route.listeners().map(|(mailbox, _)| mailbox.id).collect::<Vec<_>>();
        for [first, second, third] in [[0, 1, 2], [2, 1, 0], [1, 2, 0], [2, 0, 1]] {
            let mut route = Route::Lingering { stamp: 7, second: 0 };
            for index in [first, first, second, third, second] {
                route.add(&mailboxes[index], now);
            }
            assert_eq!(ids(&route), mailboxes.each_ref().map(|mailbox| mailbox.id));
            for index in [first, first, second, second] {
                assert!(!route.remove(&mailboxes[index]));
            }
            assert_eq!(ids(&route), [mailboxes[third].id]);
            assert!(matches!(route, Route::One { stamp: 7, .. }) && route.remove(&mailboxes[third]));
        }
    }
}
