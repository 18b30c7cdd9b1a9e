//! The model's application: one device, used as the web client uses it.

use super::node::{Connection, Event, Users};
use crate::clock::SIMULATED;
use crate::e2e::tests::cluster::run;
use crate::e2e::tests::world::{Disk, Engine, open, user};
use crate::e2e::{E2e, E2eError, KeyStore, RecordKind, SignedMember};
use crate::error::ClientError;
use crate::frames::{DeleteFrame, EditFrame};
use crate::model::Message;
use messenger_proto::ids::{MessageId, ThreadId};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

pub(super) struct App {
    pub(super) user: String,
    pub(super) store: Arc<KeyStore>,
    pub(super) e2e: E2e<Connection>,
    pub(super) connection: Connection,
    /// How far the device's clock is ahead, in milliseconds.
    pub(super) skew: Cell<i64>,
    /// The number of the server's events that the device has received.
    pub(super) cursor: Cell<usize>,
    time: Rc<Cell<u64>>,
}

impl App {
    pub(super) fn new(connection: Connection, time: Rc<Cell<u64>>) -> Self {
        SIMULATED.set(Some(time.get()));
        let whose = connection.1.clone();
        let store = Arc::new(open(Engine::Journal, &Disk::default(), &whose.user_id, &whose.device_id));
        store.hold_for_verified(true);
        let e2e = E2e::new(connection.clone(), store.clone(), Arc::new(drop));
        let app = Self {
            user: whose.user_id.to_string(),
            store,
            e2e,
            connection,
            skew: Cell::new(0),
            cursor: Cell::new(0),
            time,
        };
        app.attempt(|| app.e2e.publish()).unwrap();
        app
    }

    pub(super) fn name(&self) -> (String, String) {
        (self.user.clone(), self.store.device().to_string())
    }

    pub(super) fn use_clock(&self) {
        self.time.set(self.time.get() + 1);
        SIMULATED.set(Some(self.time.get().saturating_add_signed(self.skew.get())));
    }

    /// Runs an operation. If a request times out, the device loses its caches, as in a restart, and repeats the operation.
    pub(super) fn attempt<T, F: Future<Output = Result<T, E2eError>>>(
        &self,
        operation: impl Fn() -> F,
    ) -> Result<T, E2eError> {
        self.use_clock();
        match run(operation()) {
            Err(E2eError::Client(ClientError::TimedOut(_))) => {
                self.e2e.forget_all();
                run(operation())
            }
            result => result,
        }
    }

    pub(super) fn receive(&self, event: Event, id: MessageId) {
        let shown = self.connection.0.borrow().data.shown(id, &self.user, self.store.device().as_str());
        let message: Message = serde_json::from_value(shown).unwrap();
        let Message { thread_id, ciphertext, edited_at, .. } = message.clone();
        match event {
            Event::Sent => _ = self.store.receive(&message).unwrap(),
            Event::Edited => {
                _ = self.store.edited(&EditFrame { thread_id, id, ciphertext, edited_at: edited_at.unwrap() }).unwrap();
            }
            Event::Deleted => _ = self.store.deleted(&DeleteFrame { thread_id, id, reason: "sender".into() }).unwrap(),
        }
    }

    /// Connects, receives what it missed thread by thread, and requests what it cannot read.
    pub(super) fn catch_up(&self) {
        self.store.replays();
        self.e2e.forget_all();
        self.attempt(|| self.e2e.publish_if_gone()).unwrap();
        let missed = {
            let data = &self.connection.0.borrow().data;
            let mut missed = data.events[self.cursor.replace(data.events.len())..].to_vec();
            missed.retain(|(_, id)| data.messages[id].audience.contains(&self.user));
            missed.sort_by_key(|(_, id)| data.messages[id].thread);
            missed
        };
        for (event, id) in missed {
            self.receive(event, id);
        }
        self.store.caught_up().unwrap();
        self.attempt(|| self.e2e.fetch_keys()).unwrap();
        let recovered = self.attempt(|| self.e2e.recover(&self.connection));
        assert!(recovered.as_ref().err().is_none_or(E2eError::passes), "{recovered:?}");
    }

    /// Returns `None` if the message has to wait or is forbidden, and then discards it.
    pub(super) fn send(&self, thread: ThreadId, text: &str) -> Option<MessageId> {
        self.use_clock();
        let number = self.store.queue(thread, text).unwrap();
        let sent = self.attempt(|| self.e2e.deliver(&self.connection, thread, number, Vec::new()));
        assert!(sent.as_ref().err().is_none_or(|error| self.expects(thread, error)), "{sent:?}");
        self.store.give_up(number).unwrap();
        sent.ok().flatten().map(|message| message.id)
    }

    /// Whether an error of a send or an edit is temporary, or is due to the thread's rules.
    pub(super) fn expects(&self, thread: ThreadId, error: &E2eError) -> bool {
        let is_forbidden = matches!(error, E2eError::Client(error) if error.code() == "forbidden");
        error.passes() || (is_forbidden && self.connection.0.borrow().data.threads[&thread].only_admins("post"))
    }

    pub(super) fn text(&self, thread: ThreadId, id: MessageId) -> Option<String> {
        self.store
            .record(thread, id)
            .unwrap()
            .filter(|record| record.kind == RecordKind::Encrypted)
            .map(|record| record.text)
    }

    /// Gives the device every ciphertext of a thread, as a dishonest node would, and returns the text of one.
    pub(super) fn eavesdrop(&self, thread: ThreadId, id: MessageId) -> Option<String> {
        self.store.caught_up().unwrap();
        let ids: Vec<_> = self
            .connection
            .0
            .borrow()
            .data
            .messages
            .iter()
            .filter(|(_, it)| it.thread == thread)
            .map(|(id, _)| *id)
            .collect();
        for id in ids {
            self.receive(Event::Sent, id);
        }
        self.text(thread, id)
    }

    pub(super) fn signed_members(&self, group: ThreadId) -> Vec<SignedMember> {
        self.attempt(|| self.e2e.signed_members(group, false)).unwrap().unwrap()
    }

    /// The participants for whom this device encrypts.
    pub(super) fn members(&self, thread: ThreadId) -> Users {
        let mut listed = Users::from_iter(self.connection.0.borrow().data.threads[&thread].members.clone());
        if thread.is_signed_group() {
            let signed = self.signed_members(thread);
            listed.retain(|name| signed.iter().any(|member| member.user_id.as_str() == name));
        }
        listed
    }

    pub(super) fn sees_admin(&self, group: ThreadId, name: &str) -> bool {
        self.signed_members(group).iter().any(|member| member.is_admin && member.user_id.as_str() == name)
    }

    pub(super) fn warns_of(&self, name: &str) -> bool {
        self.store.key_warnings().unwrap().iter().any(|warning| warning.user_id.as_str() == name)
    }

    pub(super) fn dismiss(&self, name: &str) {
        let ids: Vec<_> = self.store.key_warnings().unwrap().into_iter().map(|warning| warning.id).collect();
        self.store.accept_keys(&user(name), &ids).unwrap();
    }

    /// Returns `false` if the user has no safety number.
    pub(super) fn verify(&self, name: &str) -> bool {
        let users = [user(name)];
        let number = self.attempt(|| self.e2e.safety_numbers(&users)).unwrap().remove(0).number;
        number.inspect(|number| self.store.set_verified(&users[0], Some(number)).unwrap()).is_some()
    }

    /// Continues the group if the application offers that, or if the user insists.
    pub(super) fn continue_group(&self, group: ThreadId, insists: bool) -> Option<ThreadId> {
        self.e2e.forget_all();
        let is_stuck = self.attempt(|| self.e2e.group_status(group)).unwrap().unwrap().is_stuck;
        (is_stuck || insists).then(|| self.attempt(|| self.e2e.continue_group(group)).unwrap())
    }
}
