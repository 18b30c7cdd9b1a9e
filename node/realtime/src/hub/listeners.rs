//! Recipients of one ephemeral frame.
//!
//! Owns: a set of mailboxes, gathered once for one frame.
//! Must not know: topics, streams.
//! Invariants: a mailbox is in it once, however many threads it was found by.

use crate::event::{EphemeralFrame, SharedChunk};
use crate::mailbox::{Mail, Mailbox, MailboxId};
use messenger_base::metric_names as names;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Mailboxes, by id.
#[derive(Debug, Default)]
pub struct Listeners {
    mailboxes: BTreeMap<MailboxId, Arc<Mailbox>>,
}

impl Listeners {
    pub(super) fn add<'a>(&mut self, found: impl Iterator<Item = &'a Arc<Mailbox>>) {
        for mailbox in found {
            self.mailboxes.entry(mailbox.id).or_insert_with(|| Arc::clone(mailbox));
        }
    }

    /// The ids of their mailboxes.
    pub(crate) fn ids(&self) -> impl Iterator<Item = MailboxId> {
        self.mailboxes.keys().copied()
    }

    /// Removes the mailboxes with these ids.
    pub(crate) fn exclude(&mut self, ids: &[MailboxId]) {
        for id in ids {
            self.mailboxes.remove(id);
        }
    }

    /// Whether there is nobody.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.mailboxes.is_empty()
    }

    /// Queues a chunk for each of them. Unlike an ephemeral frame, it does not replace an earlier one.
    pub fn stream(&self, chunk: SharedChunk) {
        let chunk = Arc::new(chunk);
        for mailbox in self.mailboxes.values() {
            if !mailbox.push(Mail::Chunk(Arc::clone(&chunk))) {
                metrics::counter!(names::EPHEMERAL_DROPPED, names::WHERE => "mailbox").increment(1);
            }
        }
    }

    /// Hands each of them the frame.
    pub fn show(&self, frame: EphemeralFrame) {
        let frame = Arc::new(frame);
        for mailbox in self.mailboxes.values() {
            if !mailbox.push_ephemeral(&frame) {
                metrics::counter!(names::EPHEMERAL_DROPPED, names::WHERE => "mailbox").increment(1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn excluding_a_closed_mailbox_keeps_a_new_one_at_the_same_address() {
        let only = |mailbox: &Arc<Mailbox>| {
            let mut listeners = Listeners::default();
            listeners.add([mailbox].into_iter());
            listeners
        };
        let mut mailbox = Arc::default();
        let served: Vec<_> = only(&mailbox).ids().collect();
        *Arc::get_mut(&mut mailbox).unwrap() = Mailbox::default();
        let mut listeners = only(&mailbox);
        listeners.exclude(&served);
        assert!(!listeners.is_empty());
    }
}
