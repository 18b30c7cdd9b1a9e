//! Registry of the server-readable threads of a run.
//!
//! Owns: which of the run's threads take `content` instead of `ciphertext`.
//! Must not know: who sends to them.
//! Invariants: a thread is registered before its id is given to any actor, and its kind never changes.

use crate::history::Thread;
use messenger_tests::device::Device;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// The readable threads of a run. Clones share one set.
#[derive(Debug, Clone, Default)]
pub struct ReadableThreads(Arc<Mutex<BTreeSet<Thread>>>);

impl ReadableThreads {
    /// Creates a readable group and registers it.
    pub async fn create(&self, owner: &Device, title: &str, others: &[&str]) -> Thread {
        let thread = owner.readable_group(title, others).await;
        self.register(&thread);
        thread
    }

    /// Registers a readable thread that the caller has created.
    pub fn register(&self, thread: &str) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(thread.to_owned());
    }

    /// Whether a thread is readable.
    #[must_use]
    pub fn contains(&self, thread: &str) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(thread)
    }
}
