//! Pinned keys of one contact, and the warnings about their other keys.
//!
//! Owns: which keys are trusted, what ends a warning, and merging what two of the user's devices know.
//! Must not know: the store, the network or sessions.
//! Invariants: only the first account key is pinned without the user. A warning ends only if the user accepts it or a pinned key
//! signs its device. Counters only grow, so merging an outdated copy undoes nothing.

use crate::e2e::rows::UserRow;
use bytes::Bytes;
use messenger_proto::ids::{DeviceId, Millis};
use sha2::{Digest, Sha256};

/// The limits keep a contact within one entry of the backup. The oldest items are dropped.
const DECISIONS_MAX: usize = 512;
const WARNINGS_MAX: usize = 64;
const FIRST_DEVICES_MAX: usize = 64;

messenger_proto::wire_struct! {
    /// The history of an account key or a [`fingerprint`]. It is accepted while `accepted` exceeds `retired`.
    #[derive(Default)]
    pub(in crate::e2e) struct Decision { 1 => subject: Bytes, 2 => accepted: u32, 3 => retired: u32 }
}

messenger_proto::wire_struct! {
    /// A warning that the user has not accepted.
    pub(in crate::e2e) struct WarningRow {
        1 => device: DeviceId,
        2 => identity: Bytes,
        3 => account_key: Bytes,
        4 => is_new_device: bool,
        5 => at: Millis,
        /// The `accepted` counter of its fingerprint when it was raised. A higher one ends it.
        6 => accepted: u32,
    }
}

/// Identifies a device's keys together with the account key that signed them, if any.
pub(in crate::e2e) fn fingerprint(identity: &[u8], account_key: &[u8]) -> Bytes {
    Bytes::copy_from_slice(&Sha256::digest([identity, account_key].concat())[..16])
}

impl WarningRow {
    pub(in crate::e2e) fn fingerprint(&self) -> Bytes {
        fingerprint(&self.identity, &self.account_key)
    }
}

impl UserRow {
    fn decision(&self, subject: &Bytes) -> Decision {
        let known = self.decisions.iter().find(|decision| decision.subject == *subject);
        known.cloned().unwrap_or_else(|| Decision { subject: subject.clone(), ..Decision::default() })
    }

    fn raise(&mut self, new: Decision) {
        if let Some(known) = self.decisions.iter_mut().find(|known| known.subject == new.subject) {
            (known.accepted, known.retired) = (known.accepted.max(new.accepted), known.retired.max(new.retired));
            return;
        }
        // Forgetting that a first key or device was retired would make it trusted again.
        let is_first =
            |it: &Decision| self.account_keys.contains(&it.subject) || self.first_devices.contains(&it.subject);
        if self.decisions.len() >= DECISIONS_MAX
            && let Some(oldest) = self.decisions.iter().position(|it| !is_first(it))
        {
            self.decisions.remove(oldest);
        }
        self.decisions.push(new);
    }

    pub(in crate::e2e) fn accept(&mut self, subject: &Bytes) {
        let known = self.decision(subject);
        self.raise(Decision { accepted: known.accepted.max(known.retired).saturating_add(1), ..known });
    }

    pub(in crate::e2e) fn retire(&mut self, subject: &Bytes) {
        let known = self.decision(subject);
        self.raise(Decision { retired: known.accepted.max(1), ..known });
    }

    /// Whether an account key vouches for the contact's devices. If two of the user's devices saw different first keys, neither
    /// key does.
    pub(in crate::e2e) fn is_pinned(&self, key: &Bytes) -> bool {
        let Decision { accepted, retired, .. } = self.decision(key);
        accepted > retired || (retired == 0 && self.account_keys == std::slice::from_ref(key))
    }

    /// Whether the user's devices agree on the contact's first account key, and trust that key or a later one.
    pub(in crate::e2e) fn has_undisputed_key(&self) -> bool {
        let mut subjects = self.decisions.iter().map(|decision| &decision.subject).chain(&self.account_keys);
        self.account_keys.len() == 1 && subjects.any(|key| key.len() == 32 && self.is_pinned(key))
    }

    /// Retires the pinned account keys that are not in `kept`.
    pub(in crate::e2e) fn retire_others(&mut self, kept: &[Bytes]) {
        let subjects = self.decisions.iter().map(|decision| &decision.subject).chain(&self.account_keys);
        // A fingerprint is shorter than a key.
        let keys: Vec<Bytes> = subjects.filter(|key| key.len() == 32 && !kept.contains(key)).cloned().collect();
        for key in keys {
            self.retire(&key);
        }
    }

    /// An unsigned device of the first contact is trusted only until the contact has an account key.
    pub(in crate::e2e) fn trusts(&self, identity: &[u8], account_key: &Bytes) -> bool {
        if !account_key.is_empty() {
            return self.is_pinned(account_key);
        }
        let Decision { subject, accepted, retired } = self.decision(&fingerprint(identity, &[]));
        accepted > retired || (retired == 0 && self.account_keys.is_empty() && self.first_devices.contains(&subject))
    }

    /// Applies trust on first use to a device. A trusted device can also introduce the contact's first account key later.
    pub(in crate::e2e) fn observe(&mut self, identity: &Bytes, account_key: &Bytes) {
        let unsigned = fingerprint(identity, &[]);
        if !self.met && !self.first_devices.contains(&unsigned) && self.first_devices.len() < FIRST_DEVICES_MAX {
            self.first_devices.push(unsigned);
        }
        if self.account_keys.is_empty() && !account_key.is_empty() && self.trusts(identity, &Bytes::new()) {
            self.account_keys.push(account_key.clone());
            self.introducer = identity.clone();
            // The safety number that was shown covered the device, and so covers its key.
            if self.compared.contains(identity) {
                self.compared.push(account_key.clone());
            }
        }
    }

    /// Adds a warning about these keys, unless one exists.
    pub(in crate::e2e) fn warn(&mut self, warning: WarningRow) {
        let accepted = self.decision(&warning.fingerprint()).accepted;
        if !self.warnings.iter().any(|it| it.identity == warning.identity && it.account_key == warning.account_key) {
            if self.warnings.len() >= WARNINGS_MAX {
                self.warnings.remove(0);
            }
            self.warnings.push(WarningRow { accepted, ..warning });
        }
    }

    /// Whether the user has dismissed this warning before, and has not verified the contact.
    pub(in crate::e2e) fn was_dismissed(&self, warning: &WarningRow) -> bool {
        self.verified.is_empty() && self.decision(&warning.fingerprint()).accepted > 0
    }

    /// Ends a warning on all of the user's devices. With `pins`, its keys are trusted from now on.
    pub(in crate::e2e) fn dismiss(&mut self, warning: &WarningRow, pins: bool) {
        self.warnings.retain(|other| other != warning);
        self.accept(&warning.fingerprint());
        if !pins {
            self.retire(&warning.fingerprint());
        } else if !warning.account_key.is_empty() {
            self.accept(&warning.account_key);
            if self.account_keys.is_empty() {
                self.account_keys.push(warning.account_key.clone());
            }
        }
    }

    /// Adds what another of the user's devices knows about the same contact.
    pub(in crate::e2e) fn merge(&mut self, other: Self) {
        // A copy that knows the contact without an account key must trust the device that introduced the other's.
        let rejects = |one: &Self, other: &Self| {
            one.met && one.account_keys.is_empty() && !one.trusts(&other.introducer, &Bytes::new())
        };
        let is_unvouched = rejects(self, &other) || rejects(&other, self);
        if self.account_keys.is_empty() {
            self.introducer = other.introducer;
        }
        if self.met && other.met {
            self.first_devices.retain(|device| other.first_devices.contains(device));
        } else if other.met {
            self.first_devices = other.first_devices;
        }
        for key in other.account_keys {
            if !self.account_keys.contains(&key) && self.account_keys.len() < 2 {
                self.account_keys.push(key);
            }
        }
        for decision in other.decisions {
            self.raise(decision);
        }
        if let Some(key) =
            self.account_keys.first().cloned().filter(|key| is_unvouched && self.decision(key).accepted == 0)
        {
            self.retire(&key);
        }
        for warning in [std::mem::take(&mut self.warnings), other.warnings].concat() {
            if self.decision(&warning.fingerprint()).accepted <= warning.accepted {
                self.warn(warning);
            }
        }
        self.met |= other.met;
        if self.compared.is_empty() {
            self.compared = other.compared;
        }
        if (other.verified_version, &other.verified) > (self.verified_version, &self.verified) {
            (self.verified_version, self.verified) = (other.verified_version, other.verified);
        }
    }
}
