//! The checks of the model. The threat model in `docs/internals/encryption.md` lists them.

use super::node::Users;
use super::trial::{Fact, Trial};
use messenger_proto::ids::{MessageId, ThreadId};

impl Trial {
    /// Tries to read a new message on every device that should not have its key.
    pub(super) fn check_readers(&mut self, at: usize, thread: ThreadId, id: MessageId, text: &str) {
        let app = self.app(at);
        self.excuse_first_contacts();
        for which in 0..self.planted.len() {
            let planted = &self.planted[which];
            if planted.accepted_by.contains(&app.user) || planted.app.eavesdrop(thread, id).as_deref() != Some(text) {
                continue;
            }
            if planted.app.user == app.user {
                let unverified = app.attempt(|| app.e2e.unverified_devices()).unwrap();
                if app.store.has_account_key().unwrap() && !unverified.contains(planted.app.store.device()) {
                    self.violate("a device in the own account causes a warning", at);
                }
            } else if self.facts[at].contains(&Fact::Verified(planted.app.user.clone())) {
                self.violate("a verified contact's unaccepted device has no key", at);
            } else {
                self.facts[at].insert(Fact::ExposedTo(which));
            }
        }
        if thread == self.truth.group_id {
            self.check_members(at);
            let members = app.members(thread);
            let recipients = self.data().newest_recipients(id);
            if recipients.iter().any(|name| *name != app.user && !members.contains(name)) {
                self.violate("an unverified member has no key", (at, recipients));
            }
        }
    }

    /// A device cannot detect a planted one if it has never seen the user's real account key.
    pub(super) fn excuse_first_contacts(&mut self) {
        for which in 0..self.planted.len() {
            let name = self.planted[which].app.user.clone();
            for at in self.live() {
                if !self.has_signed_device(&name) && !self.facts[at].contains(&Fact::KnowsKeyOf(name.clone())) {
                    let user = self.app(at).user.clone();
                    self.planted[which].accepted_by.insert(user);
                }
            }
        }
    }

    pub(super) fn check_warnings(&mut self) {
        for (at, which) in self
            .live()
            .into_iter()
            .flat_map(|at| (0..self.planted.len()).map(move |which| (at, which)))
            .collect::<Vec<_>>()
        {
            let (app, planted) = (self.app(at), &self.planted[which]);
            let is_due = self.facts[at].contains(&Fact::ExposedTo(which)) && !planted.accepted_by.contains(&app.user);
            if is_due && !app.warns_of(&planted.app.user) {
                let case = if self.warned.contains(&(at, which)) { "it ended" } else { "none was raised" };
                self.violate(&format!("a planted reader causes a lasting warning: {case}"), at);
            } else if is_due {
                self.warned.insert((at, which));
            }
        }
    }

    /// Checks that a device encrypts only for approved members.
    pub(super) fn check_members(&mut self, at: usize) {
        let (app, id) = (self.app(at), self.truth.group_id);
        for name in app.members(id) {
            let reason = self.truth.group.reasons.get(&name).copied().unwrap_or("added by the node");
            if self.had_slow_clock && self.truth.group.expired.contains(&name) {
                continue;
            }
            if !self.truth.group.approved.contains(&name) {
                self.violate(&format!("only approved members are verified: {reason}"), (at, name));
            } else if self.facts[at].contains(&Fact::Removed(id, name.clone())) {
                self.violate("a removal is not forgotten", (at, name));
            }
        }
    }

    /// Delivers everything, and checks the promises that hold from then on.
    pub(super) fn finish(&mut self) {
        for _ in 0..12 {
            let size = |trial: &Self| {
                let events = trial.data().events.len();
                events + trial.listed().log.len()
            };
            let before = size(self);
            self.live().into_iter().for_each(|at| self.sync(at));
            if size(self) == before {
                self.check_warnings();
                self.check_messages();
                self.check_agreement();
                return self.check_management();
            }
        }
        self.violate("devices stop sending", ());
    }

    fn check_messages(&mut self) {
        let messages = self.data().messages.clone();
        for at in self.live() {
            let app = self.app(at);
            for (id, stored) in &messages {
                let record = app.store.record(stored.thread, *id).unwrap();
                if stored.is_control
                    && let Some(record) = &record
                {
                    self.violate(&format!("a control message leaves no placeholder: {:?}", record.kind), (at, id.0));
                }
                if let Some(written) = self.truth.written.get(id)
                    && let Some(reason) = written.owed.get(&at)
                    && app.text(stored.thread, *id) != written.text
                {
                    let details = (at, id.0, written.text.clone(), record.map(|record| (record.kind, record.text)));
                    self.violate(&format!("the latest version is shown: {reason}"), details);
                }
            }
        }
    }

    fn check_agreement(&mut self) {
        let (id, group) = (self.truth.group_id, self.truth.group.clone());
        let is_settled = |name: &&String| !group.disputed.contains(*name) && !group.unconfirmed.contains_key(*name);
        let expected: Users =
            group.approved.iter().filter(is_settled).filter(|name| self.is_listed(name)).cloned().collect();
        for at in self.live() {
            let app = self.app(at);
            if self.is_listed(&app.user) && !self.forked.contains(&id) && !app.members(id).is_superset(&expected) {
                self.violate("every device verifies the approved members", (at, &expected - &app.members(id)));
            }
        }
    }

    /// An admin decides the disputes and adds a newcomer, after continuing the group if the application offers that.
    fn check_management(&mut self) {
        let admins = self.listed().admins.clone();
        let admins = &admins - &self.data().deactivated;
        let mut devices = Vec::new();
        for name in &admins {
            let mut own = self.devices_of(name);
            if own.iter().all(|at| !self.can_sign(*at)) {
                let at = self.sign_in(name);
                self.restore(at);
                if !self.app(at).store.has_account_key().unwrap() {
                    self.start_over(at);
                }
                own = vec![at];
            }
            devices.extend(own);
        }
        let Some(&at) = devices.iter().find(|at| self.can_sign(**at)).or(devices.first()) else { return };
        // A device learns that the log is full when it tries to add to it.
        self.add(at, "fay");
        self.continue_group(at);
        let mut wanted: Users = self.truth.group.approved.iter().filter(|name| self.is_listed(name)).cloned().collect();
        wanted
            .retain(|name| self.truth.group.disputed.contains(name) || self.truth.group.unconfirmed.contains_key(name));
        for name in wanted.iter().map(String::as_str).chain(["fay"]) {
            self.add(at, name);
        }
        if !self.is_listed("fay") {
            self.violate("a group with an active member can be managed", admins);
        }
        self.check_agreement();
    }
}
