//! The presence that the clients of `scale` display, and the check that it is true.
//!
//! Owns: each user's last frame about each contact, and which users are connected.
//! Must not know: which faults are injected.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The displays of all users. Clones share them.
#[derive(Clone, Default)]
pub(super) struct Displays(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    connected: BTreeSet<String>,
    /// Whether a viewer displays a contact as online.
    online: BTreeMap<(String, String), bool>,
}

impl Displays {
    /// Adds a connected user, and the contacts that it shares a thread with.
    pub(super) fn add(&self, user: &str, contacts: &[String]) {
        self.lock().connected.insert(user.to_owned());
        for contact in contacts {
            self.show(user, contact, false);
            self.show(contact, user, false);
        }
    }

    pub(super) fn show(&self, viewer: &str, contact: &str, is_online: bool) {
        self.lock().online.insert((viewer.to_owned(), contact.to_owned()), is_online);
    }

    pub(super) fn disconnect(&self, user: &str) {
        self.lock().connected.remove(user);
    }

    /// The statuses that connected users display wrongly, by viewer and contact.
    pub(super) fn wrong(&self) -> BTreeMap<(String, String), bool> {
        let state = self.lock();
        let mut wrong = state.online.clone();
        wrong.retain(|(viewer, contact), is_online| {
            state.connected.contains(viewer) && *is_online != state.connected.contains(contact)
        });
        wrong
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
