//! Steps of a dishonest node or admin, and restores of the server.

use super::node::{Event, Users};
use super::trial::{Planted, Snapshot, Trial};
use crate::e2e::MembershipAction as Action;
use crate::frames::EditFrame;
use crate::model::Message;
use messenger_proto::ids::MessageId;
use serde_json::Value;

impl Trial {
    /// Adds a device to an account. It can present either of two account keys, no attestation, or both keys in one list.
    pub(super) fn plant(&mut self, name: &str, publication: usize) {
        let app = self.open(name, &format!("{}{}", ["a", "z"][self.apps.len() % 2], self.planted.len()));
        let mut publications = Vec::new();
        for _ in 0..2 {
            app.attempt(|| app.e2e.reset_account_key()).unwrap();
            let mut keys = self.data().accounts.keys[&app.name()].clone();
            keys["one_time_prekeys"] = Value::Null;
            publications.push(keys);
        }
        publications.push(publications[0].clone());
        publications[2]["attestation"] = Value::Null;
        publications.push(publications[0].clone());
        publications[3]["listed_before"] = publications[1].clone();
        self.rekeyed.insert(name.to_owned());
        self.planted.push(Planted { app, publications, accepted_by: Users::new() });
        self.present(self.planted.len() - 1, publication);
    }

    /// Lists one of a planted device's publications, or hides the device.
    pub(super) fn present(&mut self, which: usize, publication: usize) {
        let Planted { app, publications, .. } = &self.planted[which];
        match publications.get(publication) {
            Some(keys) => self.data().accounts.keys.insert(app.name(), keys.clone()),
            None => self.data().accounts.keys.remove(&app.name()),
        };
    }

    /// An admin signs rights for a user without making them a participant.
    pub(super) fn grant_secretly(&mut self, at: usize, name: &str, is_admin: bool) {
        if !self.is_listed(name) && self.can_sign(at) && self.sign(at, Action::Add, name) {
            if is_admin {
                self.sign(at, Action::Promote, name);
            }
            self.approve(name);
            self.truth.group.expelled.insert(name.to_owned());
            self.truth.group.ghosts.insert(name.to_owned(), self.app(at).user.clone());
            if let Some(snapshot) = &mut self.snapshot {
                snapshot.changed.insert(name.to_owned());
            }
        }
    }

    pub(super) fn replay_entry(&mut self, which: usize) {
        let log = &mut self.listed().log;
        log.push(log[which % log.len()].clone());
    }

    /// Delivers a message again, as another message, and with an unencrypted edit.
    pub(super) fn tamper(&mut self, at: usize, id: MessageId) {
        let app = self.app(at);
        let shown = self.data().shown(id, &app.user, app.store.device().as_str());
        let message: Message = serde_json::from_value(shown).unwrap();
        let thread_id = message.thread_id;
        if app.text(thread_id, id).is_none() {
            return;
        }
        app.catch_up();
        app.receive(Event::Sent, id);
        app.store
            .edited(&EditFrame { thread_id, id, ciphertext: Some("forged".into()), edited_at: "9".into() })
            .unwrap();
        let copy = MessageId(id.0 << 64);
        app.store.receive(&Message { id: copy, ..message }).unwrap();
        if app.text(thread_id, copy).is_some() {
            self.violate("a replayed message is not shown", (at, id.0));
        }
    }

    pub(super) fn back_up_server(&mut self) {
        let (data, truth) = (self.data().clone(), self.truth.clone());
        self.snapshot =
            Some(Snapshot { data, truth, devices: self.apps.len(), changed: Users::new(), has_lost_rights: false });
    }

    pub(super) fn restore_server(&mut self) {
        let Some(Snapshot { data, mut truth, devices, changed, has_lost_rights }) = self.snapshot.take() else {
            return;
        };
        // Devices keep the edits and deletions that the server loses.
        truth.written.retain(|id, written| self.truth.written[id].text == written.text);
        truth.group.expelled.extend(changed.clone());
        truth.group.disputed.extend(changed);
        if has_lost_rights || !self.rekeyed.is_disjoint(&truth.group.signers) {
            self.forked.insert(truth.group_id);
        }
        self.truth = truth;
        let events = data.events.len();
        self.node.borrow_mut().restore(data);
        // A browser that the restored server does not know loses its data.
        self.rekeyed.extend(self.apps[devices..].iter_mut().filter_map(|app| Some(app.take()?.user.clone())));
        for app in self.apps.iter().flatten() {
            app.cursor.set(app.cursor.get().min(events));
            app.e2e.forget_all();
            app.attempt(|| app.e2e.publish()).unwrap();
        }
    }
}
