//! The presence that clients display.
//!
//! Owns: each user's last frame about each contact, and which users are connected.
//! Must not know: which faults are injected.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// What users displayed once the faults had ended and presence had had time to converge.
#[derive(Debug, Clone, Default)]
pub struct Presence {
    /// The number of statuses that were compared.
    pub compared: usize,
    /// The result of [`Displays::wrong`].
    pub wrong: BTreeMap<(String, String), bool>,
}

/// The displays of all users. Clones share them.
#[derive(Clone, Default)]
pub struct Displays(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    connected: BTreeSet<String>,
    /// Whether a viewer displays a contact as online.
    online: BTreeMap<(String, String), bool>,
}

impl Displays {
    /// Adds a connected user, and the contacts that it shares a thread with.
    pub fn add(&self, user: &str, contacts: &[String]) {
        self.lock().connected.insert(user.to_owned());
        for contact in contacts {
            self.show(user, contact, false);
            self.show(contact, user, false);
        }
    }

    /// Records a new connection, which displays every contact as offline until it receives a frame.
    pub fn reconnect(&self, user: &str, contacts: &[String]) {
        let mut state = self.lock();
        state.connected.insert(user.to_owned());
        state.online.extend(contacts.iter().map(|contact| ((user.to_owned(), contact.clone()), false)));
    }

    /// The contacts that a user displays.
    #[must_use]
    pub fn contacts_of(&self, user: &str) -> Vec<String> {
        self.lock().online.keys().filter(|(viewer, _)| viewer == user).map(|(_, contact)| contact.clone()).collect()
    }

    /// Whether a user has an open connection.
    #[must_use]
    pub fn is_connected(&self, user: &str) -> bool {
        self.lock().connected.contains(user)
    }

    /// Records a presence frame.
    pub fn show(&self, viewer: &str, contact: &str, is_online: bool) {
        self.lock().online.insert((viewer.to_owned(), contact.to_owned()), is_online);
    }

    /// Records the end of a user's connection.
    pub fn disconnect(&self, user: &str) {
        self.lock().connected.remove(user);
    }

    /// The statuses that connected users display incorrectly, by viewer and contact.
    #[must_use]
    pub fn wrong(&self) -> BTreeMap<(String, String), bool> {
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
