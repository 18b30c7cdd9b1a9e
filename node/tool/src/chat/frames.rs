//! Handling of realtime frames in the chat.
//!
//! Owns: what each frame does to what this device keeps, and what is shown of it.
//! Must not know: how anything looks, and how a connection works.
//! Invariants: what a frame brings is kept before the next one is asked for, which is what acknowledges it; frames of
//! other threads are kept too.

use super::conversation::{Backlog, ChatError, Conversation};
use messenger_client::e2e::{Arrival, Opened, Record, RecordKind};
use messenger_client::readable::Readable;
use messenger_client::{ClientError, DeviceRef, Gap, GapReader, Message, ServerFrame, ThreadChange, ThreadFrame};
use messenger_proto::ids::UserId;
use std::sync::Arc;

impl Conversation {
    pub(super) async fn frame(&mut self, frame: ServerFrame, readable: Option<&Readable>) -> Result<(), ChatError> {
        match frame {
            ServerFrame::Message(message) => self.message(&message, readable).await?,
            ServerFrame::CaughtUp => {
                self.open_waiting()?;
                self.key_store.caught_up()?;
                let before = std::mem::take(&mut self.before);
                self.take_missing(&before)?;
                self.recovery.is_caught_up = true;
                self.show_backlog().await?;
                self.recover();
            }
            ServerFrame::Edit(edit) => {
                let before = self.key_store.record(edit.thread_id, edit.id)?;
                let received = match readable {
                    Some(readable) => self.key_store.edited_readable(&edit, readable)?,
                    None => self.key_store.edited(&edit)?,
                };
                if let (Some(before), Some(received)) = (before, received) {
                    self.told(&received.news);
                    let after = received.record;
                    if after.kind == RecordKind::Unreadable && before.kind != after.kind {
                        self.cannot_read(&after);
                    }
                    // What this device edited itself is on screen already.
                    if (before.kind, &before.text) != (after.kind, &after.text) {
                        self.changed(&before, &after, |view, before, after| view.edited(before, after));
                    }
                }
            }
            ServerFrame::Delete(deletion) => {
                let before = self.key_store.record(deletion.thread_id, deletion.id)?;
                if let (Some(before), Some(received)) = (before, self.key_store.deleted(&deletion)?) {
                    self.changed(&before, &received.record, |view, before, after| view.gone(before, after));
                }
            }
            ServerFrame::Reaction(reaction) => {
                if let Some(received) = self.key_store.reacted(&reaction)? {
                    let record = received.record;
                    if self.is_on_screen(&record) && super::reactions::is_shown(&reaction.emoji) {
                        let text = self.view.reaction(&record, &reaction);
                        self.console.screen.show(&text);
                    }
                }
            }
            ServerFrame::Receipt(receipt) if receipt.thread_id == self.thread.id => {
                self.show_some(|view| view.receipt(&receipt));
            }
            ServerFrame::Thread(frame) if frame.thread_id == self.thread.id => self.thread_changed(&frame).await,
            ServerFrame::Typing(typing) if typing.thread_id == self.thread.id => {
                self.learn_channel_member(&typing.user_id).await;
                self.show_some(|view| view.typing(&typing));
            }
            ServerFrame::Presence(there) if self.is_member(&there.user_id) => {
                self.show_some(|view| view.presence(&there));
            }
            ServerFrame::Devices(user) => {
                self.e2e.forget(&user);
                if user == *self.key_store.user() {
                    // This adopts an account key that another device has replaced, and then checks the user's devices.
                    self.publish_if_gone();
                }
                self.queue.hurry();
            }
            ServerFrame::PrekeysLow(_) => self.publish(),
            ServerFrame::Gap(gap) => self.fill(&gap).await?,
            // What was read before is not there any more, as after a restore.
            ServerFrame::Error { problem, .. } if problem.code == "not_found" => {}
            ServerFrame::Error { problem, .. } => self.notice(&problem.to_string()),
            _ => {}
        }
        Ok(())
    }

    fn show_some(&mut self, text: impl FnOnce(&mut super::view::View) -> Option<String>) {
        if let Some(text) = text(&mut self.view) {
            self.console.screen.show(&text);
        }
    }

    pub(super) fn is_member(&self, user: &UserId) -> bool {
        self.thread.participants.iter().any(|member| member.user_id == *user)
    }

    fn is_on_screen(&self, record: &Record) -> bool {
        record.thread == self.thread.id && Some(record.id) <= self.shown_to && self.backlog.is_none()
    }

    fn changed(
        &mut self,
        before: &Record,
        after: &Record,
        text: impl FnOnce(&mut super::view::View, &Record, &Record) -> String,
    ) {
        if before != after && self.is_on_screen(after) {
            let text = text(&mut self.view, before, after);
            self.console.screen.show(&text);
        }
    }

    /// Reports the first message in any other thread; the list has the rest.
    async fn wrote_elsewhere(&mut self, sender: &UserId) {
        self.elsewhere += 1;
        if self.elsewhere == 1 {
            self.view.names.learn(&self.rest, std::iter::once(sender)).await;
            self.notice(&format!("{} wrote in another thread; see /threads", self.view.names.of(sender)));
        }
    }

    /// Handles plain text that the key store did not accept. If its thread is readable, the text is fetched when that is opened.
    async fn not_stored(&mut self, message: &Message) -> Result<(), ChatError> {
        if message.thread_id == self.thread.id {
            self.notice("ignored a plain-text message that the server delivered in this encrypted conversation");
        } else if !self.key_store.was_encrypted(message.thread_id)? {
            self.wrote_elsewhere(&message.sender_id).await;
        }
        Ok(())
    }

    async fn message(&mut self, message: &Message, readable: Option<&Readable>) -> Result<(), ChatError> {
        let arrival = match readable {
            Some(readable) => self.key_store.receive_readable(message, readable)?.map(Arrival::Message),
            None => Some(self.key_store.receive(message)?),
        };
        let received = match arrival {
            Some(Arrival::Message(received)) => received,
            Some(Arrival::Control(control)) => return self.control(message, control).await,
            None => return self.not_stored(message).await,
        };
        self.told(&received.news);
        let record = received.record;
        if received.is_new && matches!(record.kind, RecordKind::Unreadable | RecordKind::Absent) {
            self.cannot_read(&record);
        }
        if record.thread != self.thread.id {
            if received.is_new {
                self.wrote_elsewhere(&record.sender).await;
            }
            return Ok(());
        }
        self.learn_channel_member(&record.sender).await;
        if record.waits() && self.backlog.is_none() {
            // What follows is shown behind it.
            self.backlog = Some(Backlog::new(self.history, Vec::new()));
        }
        let waited = self.unshown.remove(&record.id);
        // The newest readable messages are on screen before the replay, which also has the ones that precede them.
        let is_history = readable.is_some() && self.backlog.is_some();
        if (is_history || !received.is_new) && !waited && Some(record.id) <= self.shown_to {
            return Ok(());
        }
        if let Some(backlog) = &mut self.backlog {
            backlog.push(record, received.is_new || waited);
        } else {
            self.show(&record);
            self.mark_read(record.id).await?;
        }
        Ok(())
    }

    /// All of the replay has come: what had to wait for that is opened.
    fn open_waiting(&mut self) -> Result<(), ChatError> {
        let key_store = Arc::clone(&self.key_store);
        let mut waiting = key_store.waiting_messages()?;
        while let Some(batch) = waiting.next_batch()? {
            for Opened { before, now } in batch {
                match now {
                    Arrival::Message(received) => {
                        self.told(&received.news);
                        if received.record.kind == RecordKind::Unreadable {
                            self.cannot_read(&received.record);
                        }
                        self.reads_now(&before, &received.record);
                    }
                    Arrival::Control(control) => {
                        if let Some(backlog) = &mut self.backlog {
                            backlog.records.retain(|known| known.id != before.id);
                        }
                        let sender = DeviceRef { user_id: before.sender, device_id: before.sender_device };
                        self.take_control(&sender, control);
                    }
                }
            }
        }
        Ok(())
    }

    /// A message of which nothing was shown yet can be read, or never will.
    pub(super) fn reads_now(&mut self, before: &Record, after: &Record) {
        if after.thread != self.thread.id {
            return;
        }
        if let Some(backlog) = &mut self.backlog {
            if let Some(known) = backlog.records.iter_mut().find(|known| known.id == after.id) {
                *known = after.clone();
            }
        } else if before.kind == RecordKind::Encrypted {
            // An edit that had to wait.
            self.changed(before, after, |view, before, after| view.edited(before, after));
        } else {
            self.show(after);
        }
    }

    /// A message comes to stand on screen.
    pub(super) fn show(&mut self, record: &Record) {
        // Of a store that fails, the next write tells.
        let text = self.text_of(record).unwrap_or_else(|_| self.view.record(record));
        self.console.screen.show(&text);
        self.shown_to = self.shown_to.max(Some(record.id));
    }

    /// Shows the newest of what the replay brought.
    pub(super) async fn show_backlog(&mut self) -> Result<(), ChatError> {
        let Some(backlog) = self.backlog.take() else { return Ok(()) };
        if backlog.absent > 0 {
            let count = backlog.absent;
            let messages = if count == 1 { "message was" } else { "messages were" };
            self.notice(&format!("{count} earlier {messages} not sent to this device and cannot be read here"));
        }
        if backlog.skipped > 0 {
            self.notice(&format!("{} more messages arrived; use /history to see them", backlog.skipped));
        }
        self.show_replayed(&backlog.records);
        match backlog.records.back() {
            Some(last) => self.mark_read(last.id).await,
            None => self.tell_read().await,
        }
    }

    /// There may be no connection for long: what this device has is shown as it is, but for what is not opened yet.
    pub(super) fn show_settled(&mut self) {
        let Some(backlog) = &mut self.backlog else { return };
        let waits = backlog.records.iter().position(Record::waits).unwrap_or(backlog.records.len());
        for record in backlog.records.drain(..waits).collect::<Vec<_>>() {
            self.show(&record);
        }
    }

    async fn thread_changed(&mut self, frame: &ThreadFrame) {
        let is_new = match frame.change() {
            // A large channel has too many of these to show, and each would cost a request for the user's name.
            ThreadChange::Added(user) | ThreadChange::Removed(user) if self.thread.is_channel() => {
                user == self.key_store.user().as_str()
            }
            ThreadChange::Added(user) => {
                self.queue.hurry();
                match UserId::new(user) {
                    Ok(user) => self.set_member(&user, true).await,
                    Err(_) => true,
                }
            }
            ThreadChange::Removed(user) => match UserId::new(user) {
                Ok(user) => self.set_member(&user, false).await,
                Err(_) => true,
            },
            ThreadChange::Created | ThreadChange::Other(_) => true,
        };
        if is_new {
            self.show_some(|view| view.change(frame));
        }
    }

    /// Reads over REST what the replay left out, changes to what this device has, too.
    async fn fill(&mut self, gap: &Gap) -> Result<(), ChatError> {
        let mut reader = GapReader::resume(self.filling.take(), gap);
        loop {
            let page = match reader.next_full(&self.rest).await {
                Ok(Some(page)) => page,
                Ok(None) => break,
                // Whoever is no member any more is shown nothing.
                Err(ClientError::Refused(problem)) if !problem.retryable() => break,
                Err(error) => return Err(error.into()),
            };
            for message in &page {
                let before = self.key_store.record(message.thread_id, message.id)?;
                self.message(message, message.readable.as_ref()).await?;
                if let (Some(before), Some(after)) = (before, self.key_store.record(message.thread_id, message.id)?)
                    && (before.kind, &before.text) != (after.kind, &after.text)
                {
                    self.changed(&before, &after, |view, before, after| match after.kind {
                        RecordKind::Deleted | RecordKind::Expired => view.gone(before, after),
                        _ => view.edited(before, after),
                    });
                }
            }
        }
        self.filling = Some(reader);
        Ok(())
    }
}

impl Backlog {
    /// Keeps so many of the newest, these among them.
    pub(super) fn new(keep: usize, records: Vec<Record>) -> Self {
        Self { keep, records: records.into(), skipped: 0, absent: 0 }
    }

    /// What fills a gap comes in the order of changes, and again in the frames behind it.
    pub(super) fn push(&mut self, record: Record, is_new: bool) {
        let at = self.records.partition_point(|known| known.id < record.id);
        if let Some(known) = self.records.get_mut(at).filter(|known| known.id == record.id) {
            *known = record;
            return;
        }
        if !is_new {
            return;
        }
        if record.kind == RecordKind::Absent {
            self.absent += 1;
            return;
        }
        self.records.insert(at, record);
        if self.records.len() > self.keep {
            self.records.pop_front();
            self.skipped += 1;
        }
    }
}
