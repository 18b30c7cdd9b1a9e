//! Steps on messages, devices and backups.

use super::node::Event;
use super::trial::{Fact, Trial, Written};
use crate::e2e::tests::cluster::run;
use crate::e2e::{Asked, BackupState, E2eError};
use messenger_proto::ids::{MessageId, ThreadId};
use std::collections::BTreeSet;
use std::rc::Rc;

pub(super) const SENT_WHILE_AWAY: &str = "sent to a user with a backup";

impl Trial {
    pub(super) fn sign_in(&mut self, name: &str) -> usize {
        self.start(name, &format!("d{}", self.apps.len()))
    }

    /// The device loses its store, but keeps its id.
    pub(super) fn wipe(&mut self, at: usize) -> usize {
        let (name, device) = self.app(at).name();
        self.lose(at);
        self.start(&name, &device)
    }

    fn start(&mut self, name: &str, device: &str) -> usize {
        let app = self.open(name, device);
        if app.store.has_account_key().unwrap() && self.apps.iter().any(Option::is_none) {
            self.rekeyed.insert(name.to_owned());
        }
        self.apps.push(Some(Rc::new(app)));
        self.facts.push(BTreeSet::new());
        self.apps.len() - 1
    }

    /// The server still lists a lost device.
    pub(super) fn lose(&mut self, at: usize) {
        self.apps[at] = None;
    }

    pub(super) fn sign_out(&mut self, at: usize) {
        self.data().accounts.keys.remove(&self.app(at).name());
        self.lose(at);
    }

    pub(super) fn sync(&mut self, at: usize) {
        self.app(at).catch_up();
        self.read_group(at);
        self.upload(at);
    }

    fn upload(&mut self, at: usize) {
        let app = self.app(at);
        loop {
            match app.attempt(|| app.e2e.back_up()) {
                Ok(true) => {}
                Ok(false) | Err(E2eError::BackupExists) => break,
                Err(error) => panic!("{error:?}"),
            }
        }
        let own = app.store.recovery_key().unwrap();
        let Some((_, facts)) = self.truth.backups.get_mut(&app.user).filter(|(key, _)| own == Some(*key)) else {
            return;
        };
        facts.extend(self.facts[at].iter().cloned());
        for (id, written) in &mut self.truth.written {
            let stored = &self.node.borrow().data.messages[id];
            if written.text.is_some() && app.text(stored.thread, *id) == written.text {
                let reason = if stored.edited_at.is_some() { "edited and backed up" } else { "backed up" };
                written.restorable.insert(app.user.clone(), reason);
            }
        }
    }

    /// Returns `false` if the user has a backup whose key this device lacks.
    pub(super) fn begin_backup(&mut self, at: usize) -> bool {
        let app = self.app(at);
        if app.attempt(|| app.e2e.backup_state()).unwrap() == BackupState::Other {
            return false;
        }
        let key = app.attempt(|| app.e2e.begin_backup()).unwrap();
        self.truth.backups.entry(app.user.clone()).or_insert((key, BTreeSet::new()));
        self.sync(at);
        true
    }

    pub(super) fn restore(&mut self, at: usize) {
        let app = self.app(at);
        let Some((key, facts)) = self.truth.backups.get(&app.user).cloned() else { return };
        app.attempt(|| app.e2e.restore_backup(key, drop)).unwrap();
        self.facts[at].extend(facts);
        for written in self.truth.written.values_mut() {
            written.owed.extend(written.restorable.get(&app.user).map(|reason| (at, *reason)));
        }
    }

    /// Restores while the server cannot provide a thread's history, and again once it can.
    pub(super) fn restore_in_outage(&mut self, at: usize, thread: ThreadId, status: u16) {
        let app = self.app(at);
        let Some(&(key, _)) = self.truth.backups.get(&app.user) else { return };
        self.node.borrow_mut().outage = Some((thread, status));
        let restored = app.attempt(|| app.e2e.restore_backup(key, drop));
        self.node.borrow_mut().outage = None;
        if app.attempt(|| app.e2e.resume_restore()).unwrap().is_some() && restored.is_ok() {
            self.violate("a restore succeeds only if it is complete", at);
        }
        self.restore(at);
    }

    pub(super) fn link(&mut self, old: usize, new: usize) {
        if old == new || !self.begin_backup(old) {
            return;
        }
        let fault = self.node.borrow_mut().fault.take();
        let (giver, asker) = (self.app(old), self.app(new));
        let mut asking = run(asker.e2e.ask_for_key()).unwrap();
        let mut offering = run(giver.e2e.offer_key(asker.store.device().clone())).unwrap();
        let Asked::Code(code) = run(asker.e2e.asked(&mut asking)).unwrap() else { panic!("no code is shown") };
        assert!(run(giver.e2e.is_shown(&mut offering)).unwrap() && run(giver.e2e.give_key(offering, &code)).unwrap());
        run(asker.e2e.asked(&mut asking)).unwrap();
        run(asker.e2e.confirm_link(&mut asking, true)).unwrap();
        assert_eq!(run(asker.e2e.asked(&mut asking)).unwrap(), Asked::Received(self.truth.backups[&asker.user].0));
        self.node.borrow_mut().fault = fault;
        self.restore(new);
    }

    /// The devices that have the recovery key of a user's backup.
    pub(super) fn sharing_backup(&self, name: &str) -> Vec<usize> {
        let key = self.truth.backups.get(name).map(|(key, _)| *key);
        let shares = |at: &usize| key.is_some() && self.app(*at).store.recovery_key().unwrap() == key;
        self.devices_of(name).into_iter().filter(shares).collect()
    }

    /// Resets the account key. The devices that share the backup then check the account, without reconnecting.
    pub(super) fn reset_while_running(&mut self, at: usize) {
        let mut linked = self.sharing_backup(&self.app(at).user);
        for other in &linked {
            self.sync(*other);
        }
        self.reset_keys(at);
        if linked.contains(&at) {
            linked.sort_by_key(|other| *other != at);
            self.check_linked(&linked);
        }
    }

    pub(super) fn reset_keys(&mut self, at: usize) {
        let app = self.app(at);
        app.attempt(|| app.e2e.reset_account_key()).unwrap();
        self.rekeyed.insert(app.user.clone());
    }

    pub(super) fn start_over(&mut self, at: usize) {
        let app = self.app(at);
        self.reset_keys(at);
        app.attempt(|| app.e2e.end_backup()).unwrap();
        self.truth.backups.remove(&app.user);
        for written in self.truth.written.values_mut() {
            written.restorable.remove(&app.user);
        }
    }

    pub(super) fn write(&mut self, at: usize, thread: ThreadId) -> Option<MessageId> {
        let (app, text) = (self.app(at), format!("text {}", self.time.get()));
        let is_member = self.data().threads[&thread].members.contains(&app.user);
        let id = is_member.then(|| app.send(thread, &text))??;
        // A message for a continued group is committed in its continuation.
        let thread = self.data().messages[&id].thread;
        self.record(at, thread, id, text);
        Some(id)
    }

    /// The messages that a device can edit or delete.
    pub(super) fn own_messages(&self, at: usize) -> Vec<MessageId> {
        let (app, data) = (self.app(at), self.data());
        let is_own = |id: &MessageId| {
            let stored = &data.messages[id];
            stored.from.user_id.as_str() == app.user
                && !stored.is_deleted
                && data.threads[&stored.thread].members.contains(&app.user)
                && app.text(stored.thread, *id).is_some()
        };
        self.truth.written.keys().copied().filter(is_own).collect()
    }

    pub(super) fn edit(&mut self, at: usize, id: MessageId) {
        let (app, text) = (self.app(at), format!("edit {}", self.time.get()));
        let thread = self.data().messages[&id].thread;
        match app.attempt(|| app.e2e.edit(thread, id, &text, Vec::new())) {
            Ok(()) => self.record(at, thread, id, text),
            Err(error) => assert!(app.expects(thread, &error), "{error:?}"),
        }
    }

    pub(super) fn delete(&mut self, id: MessageId) {
        self.data().messages.get_mut(&id).unwrap().is_deleted = true;
        self.data().events.push((Event::Deleted, id));
        if let Some(written) = self.truth.written.get_mut(&id) {
            written.text = None;
        }
    }

    /// Records who must read a new version of a message, and checks who else can.
    fn record(&mut self, at: usize, thread: ThreadId, id: MessageId, text: String) {
        let app = self.app(at);
        self.check_closed(at, thread);
        let mut recipients = app.members(thread);
        recipients.insert(app.user.clone());
        if let Some(original) = self.truth.written.get(&id) {
            recipients.retain(|name| original.recipients.contains(name));
        }
        self.check_readers(at, thread, id, &text);
        for name in recipients.iter().filter(|name| self.has_signed_device(name)).collect::<Vec<_>>() {
            self.facts[at].insert(Fact::KnowsKeyOf(name.clone()));
        }
        let owed =
            recipients.iter().flat_map(|name| self.devices_of(name)).map(|at| (at, "sent to the device")).collect();
        let with_backup = recipients.iter().filter(|name| self.truth.backups.contains_key(*name));
        let restorable = with_backup.map(|name| (name.clone(), SENT_WHILE_AWAY)).collect();
        self.truth.written.insert(id, Written { text: Some(text), recipients, owed, restorable });
    }

    pub(super) fn has_signed_device(&self, name: &str) -> bool {
        self.apps.iter().flatten().any(|app| app.user == name && app.store.has_account_key().unwrap())
    }

    pub(super) fn dismiss(&mut self, at: usize, name: &str) {
        let app = self.app(at);
        if app.warns_of(name) {
            app.dismiss(name);
            for planted in self.planted.iter_mut().filter(|planted| planted.app.user == name) {
                planted.accepted_by.insert(app.user.clone());
            }
        }
    }

    /// With a planted device, the numbers would differ.
    pub(super) fn verify(&mut self, at: usize, name: &str) {
        let app = self.app(at);
        if app.user != name && self.planted.iter().all(|planted| planted.app.user != name) && app.verify(name) {
            self.facts[at].extend([Fact::Verified(name.to_owned()), Fact::KnowsKeyOf(name.to_owned())]);
        }
    }
}
