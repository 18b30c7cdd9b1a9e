//! The checks of the model. The threat model in `docs/internals/encryption.md` lists them.

use super::node::{Thread, Users};
use super::trial::{Fact, PEOPLE, Trial};
use crate::e2e::tests::world::user;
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

    /// Checks the settings of a continuation, and that the server has closed the group before it.
    pub(super) fn check_handover(&mut self, at: usize, old: ThreadId, before: &Thread) {
        let closed = self.data().thread(old).clone();
        let new = self.listed().clone();
        if !closed.only_admins("post") || closed.admins != Users::from([self.app(at).user.clone()]) {
            self.violate("the server closes a continued group", (closed.rules, closed.admins));
        }
        // With a full log, a repeated call cannot tell that it has closed the group, and copies the stricter rules.
        let has_rules = before.is_log_full || new.rules == before.rules;
        if !has_rules || new.bans != before.bans || new.max_age_s != before.max_age_s {
            self.violate("a continuation has the rules, bans and maximum age", (new.rules, new.bans, new.max_age_s));
        }
    }

    /// Checks the thread of a new message or edit. A full log cannot record the closing, so the last admin can still write.
    pub(super) fn check_closed(&mut self, at: usize, thread: ThreadId) {
        let listed = self.data().thread(thread).clone();
        if self.truth.earlier.contains(&thread) && !(listed.is_log_full && listed.admins.contains(&self.app(at).user)) {
            self.violate("nothing is written to a continued group", at);
        }
    }

    /// Checks that devices which share a backup warn neither of each other nor of the backup device.
    pub(super) fn check_linked(&mut self, linked: &[usize]) {
        for at in linked {
            let app = self.app(*at);
            let mut unverified = app.attempt(|| app.e2e.unverified_devices()).unwrap();
            unverified.retain(|id| id.is_backup() || linked.iter().any(|other| self.app(*other).store.device() == id));
            if !unverified.is_empty() {
                self.violate("linked devices cause no warning", (at, unverified));
            }
        }
    }

    /// Checks that devices which share a backup have the same verifications and warnings.
    fn check_shared_trust(&mut self) {
        let trust = |at: &usize| {
            let store = &self.app(*at).store;
            let warned: Users = store.key_warnings().unwrap().into_iter().map(|warning| warning.id).collect();
            (PEOPLE.map(|name| store.verified_number(&user(name)).unwrap()), warned)
        };
        let shared = PEOPLE.map(|name| self.sharing_backup(name).iter().map(trust).collect::<Vec<_>>());
        if let Some(all) = shared.iter().find(|all| all.iter().any(|one| *one != all[0])) {
            self.violate("linked devices share verifications and warnings", all);
        }
    }

    /// Delivers everything, and checks the promises that hold from then on.
    pub(super) fn finish(&mut self) {
        for _ in 0..12 {
            let size = |trial: &Self| {
                let events = trial.data().events.len();
                let uploads = trial.node.borrow().uploads;
                events + uploads + trial.listed().log.len()
            };
            let before = size(self);
            self.live().into_iter().for_each(|at| self.sync(at));
            if size(self) == before {
                self.check_warnings();
                self.check_shared_trust();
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
        self.continue_group(at, false);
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
