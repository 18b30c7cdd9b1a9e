//! Recipients of one ephemeral frame.
//!
//! Owns: a set of mailboxes, gathered once for one frame.
//! Must not know: topics, streams.
//! Invariants: a mailbox is in it once, however many threads it was found by.

use crate::event::{EphemeralFrame, SharedChunk};
use crate::mailbox::{Mail, Mailbox};
use messenger_base::metric_names as names;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Mailboxes, by their address.
#[derive(Debug, Default)]
pub struct Listeners {
    mailboxes: BTreeMap<usize, Arc<Mailbox>>,
}

impl Listeners {
    pub(super) fn add<'a>(&mut self, found: impl Iterator<Item = &'a Arc<Mailbox>>) {
        for mailbox in found {
            self.mailboxes.entry(Arc::as_ptr(mailbox).addr()).or_insert_with(|| Arc::clone(mailbox));
        }
    }

    /// The addresses that identify their mailboxes.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = usize> {
        self.mailboxes.keys().copied()
    }

    /// Removes the mailboxes with these addresses.
    pub(crate) fn exclude(&mut self, addresses: &[usize]) {
        for address in addresses {
            self.mailboxes.remove(address);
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
