//! The effect of incoming messages and changes on the store, and the events that follow.
//!
//! Owns: storing each kind of frame, and deciding what is new.
//! Must not know: connections. Every function here blocks on the store.
//! Invariants: a message from a frame or a gap is in the event log when its function returns. Unless the application opts in, plain
//! text is reported only in a thread that this device has never seen as encrypted.

use super::message::has_text;
use super::{Activity, Change, DeviceEvent, ErrorKind, Event, Inner, Message, MessageKind, Result};
use crate::e2e::{Arrival, ControlReceived, News, Opened, Received, Record, is_encrypted};
use crate::readable::{Encryption, Readable, ThreadInfo};
use crate::{DeleteFrame, DeviceRef, EditFrame, ReactionFrame, ThreadChange, ThreadFrame};
use messenger_proto::envelope::CONTROL;
use messenger_proto::ids::{MessageId, ThreadId, UserId};
use serde::Deserialize;

fn is_missing(record: &Record) -> bool {
    matches!(record.kind, MessageKind::Unreadable | MessageKind::Absent)
}

fn is_unencrypted_text(message: &crate::Message) -> bool {
    message.content_type != CONTROL && message.ciphertext.as_deref().is_some_and(|bytes| !is_encrypted(bytes))
}

impl Inner {
    pub(super) fn load(&self, record: Record) -> Result<Message> {
        Message::load(&self.key_store, record)
    }

    pub(super) fn stored(&self, thread: ThreadId, id: MessageId) -> Result<Option<Message>> {
        self.key_store.record(thread, id)?.map(|record| self.load(record)).transpose()
    }

    pub(super) fn report(&self, activity: Activity) {
        if self.options.reports_activity {
            self.events.emit(Event::Activity(activity));
        }
    }

    fn emit_news(&self, news: Vec<News>) {
        for news in news {
            self.events.emit_news(news);
        }
    }

    fn admits_plain(&self, thread: ThreadId) -> Result<bool> {
        let store = &self.key_store;
        Ok(self.options.allow_readable
            && (store.is_readable(thread)? || store.pin_encryption(thread, Encryption::Server)? == Encryption::Server))
    }

    /// Stores a message, or its newer state. Returns its record unless it is a control message or is not accepted.
    pub(super) fn store_message(
        &self,
        message: &crate::Message,
        readable: Option<&Readable>,
    ) -> Result<Option<Record>> {
        let (thread_id, id) = (message.thread_id, message.id);
        let before = self.stored(thread_id, id)?;
        let arrival = match readable {
            Some(_) if self.key_store.is_deleted_for_me(thread_id, id)? => return Ok(None),
            Some(_) if !self.admits_plain(thread_id)? => None,
            Some(readable) => self.key_store.receive_readable(message, readable)?.map(Arrival::Message),
            // The server can forge such a message, so it must not reach the history either.
            None if before.is_none() && !self.options.allow_unencrypted && is_unencrypted_text(message) => {
                self.key_store.pin_encrypted(thread_id)?;
                None
            }
            None => Some(self.key_store.receive(message)?),
        };
        match arrival {
            Some(Arrival::Message(received))
                if readable.is_some()
                    || received.record.kind != MessageKind::Plain
                    || self.options.allow_unencrypted =>
            {
                self.received(before, received).map(Some)
            }
            Some(Arrival::Control(control)) => {
                let (user_id, device_id) = (message.sender_id.clone(), message.sender_device_id.clone());
                self.take_control(DeviceRef { user_id, device_id }, control)?;
                if before.is_some() {
                    self.events.emit(Event::Removed { thread_id, id });
                }
                if self.key_store.is_missing(thread_id, id)? {
                    self.cannot_read(&message.sender_id);
                }
                self.report(Activity::Control { thread_id, id });
                Ok(None)
            }
            Some(Arrival::Message(_)) | None => {
                let (sender_id, was_encrypted) = (message.sender_id.clone(), self.key_store.was_encrypted(thread_id)?);
                self.events.emit(Event::Ignored { thread_id, id, sender_id, was_encrypted });
                Ok(None)
            }
        }
    }

    /// Reports what storing a message or a change has caused.
    fn received(&self, before: Option<Message>, Received { record, news, .. }: Received) -> Result<Record> {
        self.emit_news(news);
        let lacks_edit =
            before.is_some() && has_text(&record) && self.key_store.is_missing(record.thread, record.id)?;
        if lacks_edit || (is_missing(&record) && before.as_ref().is_none_or(|before| before.kind != record.kind)) {
            self.cannot_read(&record.sender);
        }
        let now =
            if before.is_some() && record.kind == MessageKind::Plain { Some(self.load(record.clone())?) } else { None };
        let has_changed = |before: &Message| {
            (before.kind, &before.record().text) != (record.kind, &record.text)
                || now
                    .as_ref()
                    .is_some_and(|now| (&now.card, &now.stream_state) != (&before.card, &before.stream_state))
        };
        let is_ignored = record.kind == MessageKind::Plain
            && !self.options.allow_unencrypted
            && !self.key_store.is_readable(record.thread)?;
        let Some(before) = before.filter(|_| !is_ignored) else { return Ok(record) };
        if has_changed(&before) {
            if is_missing(before.record()) && has_text(&record) {
                self.events.refresh()?;
            }
            let is_gone = matches!(record.kind, MessageKind::Deleted | MessageKind::Expired);
            self.changed(before, record.clone(), if is_gone { Change::Deleted } else { Change::Edited })?;
        } else if now.as_ref().is_some_and(|now| now.metadata != before.metadata) {
            self.changed(before, record.clone(), Change::Metadata)?;
        }
        Ok(record)
    }

    fn changed(&self, before: Message, after: Record, change: Change) -> Result<()> {
        self.events.emit(Event::Changed { before: Box::new(before), message: self.load(after)?, change });
        Ok(())
    }

    fn cannot_read(&self, sender: &UserId) {
        // The next message to that device starts a new session.
        self.e2e.forget(sender);
        self.upkeep.recover();
    }

    pub(super) fn take_message(&self, message: &crate::Message, readable: Option<&Readable>) -> Result<()> {
        let Some(record) = self.store_message(message, readable)? else { return Ok(()) };
        if !self.key_store.is_announced(record.thread, record.id)?
            && let Some(position) = self.key_store.announce(record.thread, &[record.id])?
        {
            let snapshot = if record.waits() { None } else { Some(self.load(record)?) };
            self.events.logged(position, snapshot);
        }
        Ok(())
    }

    /// Stores messages in the given order, and returns the ids of those that an application can show.
    pub(super) fn take_page(&self, page: &[crate::Message]) -> Result<Vec<MessageId>> {
        let mut ids = Vec::new();
        for message in page {
            ids.extend(self.store_message(message, message.readable.as_ref())?.map(|record| record.id));
        }
        Ok(ids)
    }

    /// Enters the messages of a gap in the event log. They arrive in the order of their changes, not of their thread.
    pub(super) fn announce_all(&self, thread: ThreadId, mut ids: Vec<MessageId>) -> Result<()> {
        ids.sort_unstable();
        if let Some(position) = self.key_store.announce(thread, &ids)? {
            self.events.logged(position, None);
        }
        Ok(())
    }

    pub(super) fn take_edit(&self, edit: &EditFrame, readable: Option<&Readable>) -> Result<()> {
        let before = self.stored(edit.thread_id, edit.id)?;
        let received = match readable {
            Some(readable) => self.key_store.edited_readable(edit, readable)?,
            None => self.key_store.edited(edit)?,
        };
        received.map_or(Ok(()), |received| self.received(before, received).map(drop))
    }

    pub(super) fn take_deletion(&self, deletion: &DeleteFrame) -> Result<()> {
        let before = self.stored(deletion.thread_id, deletion.id)?;
        self.key_store.deleted(deletion)?.map_or(Ok(()), |received| self.received(before, received).map(drop))
    }

    /// Applies a `metadata` frame. A malformed one is ignored.
    pub(super) fn take_metadata(&self, frame: &serde_json::Value) -> Result<()> {
        let thread = frame["thread_id"].as_str().and_then(|id| id.parse::<ThreadId>().ok());
        let id = frame["id"].as_str().and_then(|id| id.parse::<MessageId>().ok());
        let (Some(thread), Some(id), Some(metadata)) = (thread, id, frame["metadata"].as_object()) else {
            return Ok(());
        };
        let before = self.stored(thread, id)?;
        let received = self.key_store.metadata_changed(thread, id, metadata)?;
        received.map_or(Ok(()), |received| self.received(before, received).map(drop))
    }

    pub(super) fn take_reaction(&self, reaction: ReactionFrame) -> Result<()> {
        match (self.stored(reaction.thread_id, reaction.id)?, self.key_store.reacted(&reaction)?) {
            (Some(before), Some(received)) => self.changed(before, received.record, Change::Reaction(reaction)),
            _ => Ok(()),
        }
    }

    pub(super) fn take_thread(&self, frame: ThreadFrame) -> Result<()> {
        let thread = frame.thread_id;
        let info = frame.rest.get("thread").and_then(|info| ThreadInfo::deserialize(info).ok());
        if let Some(info) = info.filter(|info| info.thread.id == thread) {
            match self.pin(&info) {
                Err(error) if matches!(error.kind(), ErrorKind::Storage | ErrorKind::Closed) => return Err(error),
                // A frame that fails is replayed forever. The next send to the thread reports any other error.
                _ => {}
            }
        }
        if let Some(range) = frame.rest.get("imported").filter(|range| range["restored"] == true) {
            let id = |name: &str| range[name].as_str().and_then(|id| id.parse::<MessageId>().ok()).map_or(0, |id| id.0);
            let (after, before) = (MessageId(id("after_id")), MessageId(id("last_id").saturating_add(1)));
            self.key_store.discard_deletions(thread, (after, before))?;
        }
        let change = frame.change();
        if let ThreadChange::Added(user) | ThreadChange::Removed(user) = change {
            if let Ok(user) = UserId::new(user) {
                self.members.set(thread, &user, matches!(change, ThreadChange::Added(_)));
            }
            self.e2e.forget_thread(thread);
            self.outbox.hurry();
        }
        // Roles, bans and rules also affect signed rights.
        self.upkeep.check_members(thread);
        self.events.emit(Event::Thread(frame));
        Ok(())
    }

    /// Pins a thread's kind, and the members of an encrypted direct thread. Returns the kind that applies.
    pub(super) fn pin(&self, ThreadInfo { thread, encryption, .. }: &ThreadInfo) -> Result<Encryption> {
        if *encryption == Encryption::Server && !self.options.allow_readable {
            return Ok(if self.key_store.was_encrypted(thread.id)? { Encryption::E2e } else { Encryption::Server });
        }
        let kind = self.key_store.pin_encryption(thread.id, *encryption)?;
        if kind == Encryption::E2e && thread.kind == "1_TO_1" {
            let members: Vec<UserId> = thread.participants.iter().map(|member| member.user_id.clone()).collect();
            self.key_store.pin_members(thread.id, &members, true)?;
        }
        Ok(kind)
    }

    /// Decrypts the messages that had to wait for the end of the replay.
    pub(super) fn take_caught_up(&self) -> Result<()> {
        let mut waiting = self.key_store.waiting_messages()?;
        while let Some(batch) = waiting.next_batch()? {
            batch.into_iter().try_for_each(|opened| self.take_opened(opened))?;
        }
        self.key_store.caught_up()?;
        if self.key_store.due_reconciliation()?.is_some() {
            self.upkeep.reconcile();
        }
        self.upkeep.set_caught_up(true);
        self.events.emit(Event::CaughtUp);
        Ok(())
    }

    fn take_opened(&self, Opened { before, now }: Opened) -> Result<()> {
        let (thread_id, id) = (before.thread, before.id);
        match now {
            Arrival::Control(control) => {
                self.events.emit(Event::Removed { thread_id, id });
                self.take_control(DeviceRef { user_id: before.sender, device_id: before.sender_device }, control)
            }
            Arrival::Message(received) if before.waits() => {
                self.emit_news(received.news);
                if is_missing(&received.record) {
                    self.cannot_read(&received.record.sender);
                }
                if self.key_store.is_announced(thread_id, id)? {
                    return Ok(());
                }
                self.changed(self.load(before)?, received.record, Change::Decrypted)
            }
            Arrival::Message(received) => self.received(Some(self.load(before)?), received).map(drop),
        }
    }

    /// Handles a key message that was fetched.
    pub(super) fn take_arrival(&self, sender: DeviceRef, arrival: Arrival) -> Result<()> {
        match arrival {
            Arrival::Control(control) => self.take_control(sender, control),
            Arrival::Message(received) => {
                self.emit_news(received.news);
                Ok(())
            }
        }
    }

    fn take_control(&self, by: DeviceRef, control: ControlReceived) -> Result<()> {
        let ControlReceived { requested: count, is_held, restored, news } = control;
        self.emit_news(news);
        if count > 0 || !restored.is_empty() {
            self.upkeep.recover();
        }
        if count > 0 || is_held {
            self.events.emit(Event::Devices(DeviceEvent::ResendRequested { by, count, is_held }));
        }
        if !restored.is_empty() {
            self.events.refresh()?;
            let messages = restored.into_iter().map(|(_, after)| self.load(after));
            self.events.emit(Event::Recovered(messages.collect::<Result<_>>()?));
        }
        Ok(())
    }
}
