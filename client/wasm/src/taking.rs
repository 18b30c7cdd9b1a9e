//! Taking what comes from the cluster, and telling what it changed.
//!
//! Owns: what each frame does to what this device keeps.
//! Must not know: how a frame came, and what is shown of it.
//! Invariants: when this comes back, what was taken is on disk; a message that is as it was before is not told again.

use crate::arguments::{id, read};
use crate::files::{attachments_of, has_content};
use crate::host::Host;
use crate::shown::{Failure, Shown, ShownNews};
use messenger_client::e2e::{Arrival, ControlReceived, E2e, KeyStore, News, Opened, Received, Record};
use messenger_client::{DeleteFrame, DeviceRef, EditFrame, Message};
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;

/// `Taken`.
#[derive(Default, Serialize)]
pub(crate) struct Taken {
    messages: Vec<Shown>,
    removed: Vec<String>,
    recover: bool,
}

/// What every frame has.
#[derive(Deserialize)]
struct Head {
    t: String,
}

#[derive(Deserialize)]
struct DeviceFrame {
    user_id: String,
}

pub(crate) struct Taking<'t> {
    pub(crate) e2e: &'t E2e<Host>,
    pub(crate) key_store: &'t KeyStore,
    pub(crate) host: &'t Host,
    /// Users with a warning whose devices have changed since, so that the warning may be obsolete.
    pub(crate) changed: &'t RefCell<Vec<UserId>>,
    pub(crate) taken: Taken,
}

/// Gives news to the JavaScript side.
pub(crate) fn tell(host: &Host, news: &ShownNews) {
    if let Ok(json) = serde_json::to_string(news) {
        host.news(&json);
    }
}

impl Taking<'_> {
    /// Takes a frame as it came. Of those that change nothing here, not even the form is looked at.
    pub(crate) fn frame(&mut self, frame: &str) -> Result<(), Failure> {
        let store = self.key_store;
        match read::<Head>(frame)?.t.as_str() {
            "msg" => self.message(frame)?,
            "edit" if !has_content(frame) => {
                let edit: EditFrame = read(frame)?;
                let before = store.record(edit.thread_id, edit.id)?;
                self.changed(before.as_ref(), store.edited(&edit)?)?;
            }
            "del" => {
                let deletion: DeleteFrame = read(frame)?;
                let before = store.record(deletion.thread_id, deletion.id)?;
                self.changed(before.as_ref(), store.deleted(&deletion)?)?;
            }
            "reaction" => self.changed(None, store.reacted(&read(frame)?)?)?,
            "device" => {
                let user = id(&read::<DeviceFrame>(frame)?.user_id)?;
                self.e2e.forget(&user);
                let mut changed = self.changed.borrow_mut();
                if !changed.contains(&user) && self.e2e.has_warning(&user)? {
                    changed.push(user);
                    self.taken.recover = true;
                }
            }
            "caught_up" => self.caught_up()?,
            _ => {}
        }
        Ok(())
    }

    pub(crate) fn message(&mut self, json: &str) -> Result<(), Failure> {
        // The caller handles readable messages, after checking `wasEncrypted`.
        if has_content(json) {
            return Ok(());
        }
        let message: Message = read(json)?;
        let before = self.key_store.record(message.thread_id, message.id)?;
        match self.key_store.receive_naming(&message, attachments_of(json))? {
            Arrival::Message(received) => self.changed(before.as_ref(), Some(received)),
            Arrival::Control(control) => {
                self.taken.removed.extend(before.map(|placeholder| placeholder.id.to_string()));
                self.recover_if_missing(message.thread_id, message.id, &message.sender_id)?;
                let from =
                    DeviceRef { user_id: message.sender_id.clone(), device_id: message.sender_device_id.clone() };
                self.control(&from, control)
            }
        }
    }

    /// Fetches the group keys that stored messages are waiting for.
    pub(crate) async fn fetch_keys(&mut self) -> Result<(), Failure> {
        for (from, arrival) in self.e2e.fetch_keys().await? {
            match arrival {
                Arrival::Message(received) => {
                    let known = (!received.is_new).then(|| received.record.clone());
                    self.changed(known.as_ref(), Some(received))?;
                }
                Arrival::Control(control) => self.control(&from, control)?,
            }
        }
        Ok(())
    }

    fn caught_up(&mut self) -> Result<(), Failure> {
        let mut waiting = self.key_store.waiting_messages()?;
        while let Some(batch) = waiting.next_batch()? {
            for Opened { before, now } in batch {
                match now {
                    Arrival::Message(received) => self.changed(Some(&before), Some(received))?,
                    Arrival::Control(control) => {
                        self.taken.removed.push(before.id.to_string());
                        let from = DeviceRef { user_id: before.sender, device_id: before.sender_device };
                        self.control(&from, control)?;
                    }
                }
            }
        }
        self.key_store.caught_up()?;
        self.taken.recover = true;
        Ok(())
    }

    fn changed(&mut self, before: Option<&Record>, received: Option<Received>) -> Result<(), Failure> {
        let Some(Received { record, news, .. }) = received else { return Ok(()) };
        self.told(&news);
        self.recover_if_missing(record.thread, record.id, &record.sender)?;
        if before == Some(&record) {
            return Ok(());
        }
        self.taken.messages.push(Shown::of(self.key_store, record)?);
        Ok(())
    }

    fn recover_if_missing(&mut self, thread: ThreadId, id: MessageId, sender: &UserId) -> Result<(), Failure> {
        if self.key_store.is_missing(thread, id)? {
            // The next message to that device starts a new session.
            self.e2e.forget(sender);
            self.taken.recover = true;
        }
        Ok(())
    }

    fn control(&mut self, from: &DeviceRef, control: ControlReceived) -> Result<(), Failure> {
        self.told(&control.news);
        if control.is_held {
            tell(self.host, &ShownNews::held(from, control.requested));
        }
        self.taken.recover |= control.requested > 0 || !control.restored.is_empty();
        for (_, after) in control.restored {
            self.taken.messages.push(Shown::of(self.key_store, after)?);
        }
        Ok(())
    }

    fn told(&self, news: &[News]) {
        for news in news {
            tell(self.host, &news.into());
        }
    }
}
