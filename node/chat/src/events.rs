//! Display of the client's events.
//!
//! Owns: which events of this conversation are shown, and the notices about the connection and other threads.
//! Must not know: frames, and how messages are stored or acknowledged.
//! Invariants: a change is shown only for a message that is already on screen.

use super::conversation::Conversation;
use super::error::ChatError;
use super::view::View;
use messenger_client::e2e::{Record, RecordKind};
use messenger_client::messenger::{Activity, Author, Change, Error, Event, Message, Result, State, Task};
use messenger_client::{ThreadChange, ThreadFrame};
use messenger_proto::ids::UserId;

/// The maximum number of events that [`Conversation::show_events`] handles, so that a busy account cannot delay a command forever.
const AT_ONCE_MAX: usize = 4_096;

impl Conversation {
    /// Handles the events that are already waiting.
    pub(super) async fn show_events(&mut self) -> Result<()> {
        for _ in 0..AT_ONCE_MAX {
            let Some(event) = self.messenger.try_next_event().await else { break };
            self.event(event).await?;
        }
        Ok(())
    }

    pub(super) async fn event(&mut self, event: Event) -> Result<()> {
        let here = self.thread.id;
        match event {
            Event::State(state) => self.state_changed(state).await,
            Event::Message(message) | Event::Unreadable(message) => self.message(&message).await?,
            Event::Recovered(messages) => self.recovered(&messages),
            // A line for each checkpoint would repeat the text several times.
            Event::Changed { message, change: Change::Edited, .. }
                if message.stream_state.as_deref() == Some("open") => {}
            Event::Changed { message, change: Change::Lost, .. } => self.lost(&message),
            Event::HistoryChanged { lost, .. } => self.history_changed(lost).await?,
            Event::Changed { before, message, change } => self.changed(before.record(), message.record(), &change),
            Event::Removed { id, .. } => {
                if let Some(backlog) = &mut self.backlog {
                    backlog.remove(id);
                }
            }
            Event::Ignored { thread_id, .. } if thread_id == here => {
                self.notice("ignored a plain-text message that the server delivered in this encrypted conversation");
            }
            Event::Ignored { sender_id, was_encrypted: false, .. } => {
                self.wrote_elsewhere(&sender_id, &Author::User).await;
            }
            Event::CaughtUp => {
                let before = std::mem::take(&mut self.before);
                self.take_missing(&before)?;
                self.is_caught_up = true;
                self.check_group();
                self.show_backlog().await?;
            }
            Event::Sent { client_seq, message } => self.sent(client_seq, Some(message.id)),
            Event::Delayed { thread_id, error, .. } if thread_id == here => self.delayed(&error).await?,
            Event::Failed { message, error } => self.failed(message.client_seq, &error).await?,
            Event::Delivered(receipt) | Event::Read(receipt) if receipt.thread_id == here => {
                self.show_some(|view| view.receipt(&receipt));
            }
            Event::Thread(frame) if frame.thread_id == here => {
                self.thread_changed(&frame).await;
                self.show_warnings().await?;
                self.check_group();
            }
            // The new group may continue this one.
            Event::Thread(frame) if frame.thread_id.is_signed_group() && frame.thread().is_some() => self.check_group(),
            Event::Typing(typing) if typing.thread_id == here => {
                self.learn_channel_member(&typing.user_id).await;
                self.show_some(|view| view.typing(&typing));
            }
            Event::Presence(there) if self.is_member(&there.user_id) => self.show_some(|view| view.presence(&there)),
            Event::Devices(event) => self.device_event(event).await?,
            Event::Activity(Activity::Control { thread_id, id }) if thread_id == here => self.skip_control(id).await?,
            Event::Activity(Activity::RecoveryEnded) => self.tell_read().await?,
            Event::Error { task, error } => self.task_failed(task, &error),
            Event::Lagged { dropped } => self.lagged(dropped).await?,
            _ => {}
        }
        Ok(())
    }

    async fn state_changed(&mut self, state: State) {
        match state {
            State::Online { server } => {
                self.broken = false;
                if std::mem::replace(&mut self.connected_before, true) {
                    self.notice(&format!("reconnected through {server}"));
                }
                // A chat that started without a connection has no names yet.
                let members = self.thread.participants.iter().map(|member| &member.user_id);
                self.view.names.learn(self.messenger.rest(), members).await;
            }
            State::Offline { reason } => {
                if self.broken {
                    // Only the first failed attempt is reported.
                } else if self.connected_before {
                    self.notice(&format!("connection lost ({reason}); retrying"));
                } else {
                    self.notice(&format!("cannot connect ({reason}); retrying"));
                    self.show_settled();
                }
                (self.broken, self.is_caught_up) = (true, false);
                self.show_waiting(true);
            }
            State::Ended { error, reason } => self.end = Some(reason.map_or_else(|| error.into(), ChatError::Ended)),
            _ => {}
        }
    }

    fn task_failed(&mut self, task: Task, error: &Error) {
        let context = match task {
            Task::Keys => "cannot publish this device's keys: ",
            Task::Recovery => "cannot request a resend of unreadable messages: ",
            Task::DeviceCheck => "cannot check your devices: ",
            Task::Membership => "cannot verify the members of a group: ",
            Task::History => "cannot check which messages the server has lost: ",
            _ => "",
        };
        self.notice(&format!("{context}{error}"));
    }

    /// The client dropped events because the output was too slow. It never drops messages.
    async fn lagged(&mut self, dropped: u64) -> Result<()> {
        if self.backlog.is_none() {
            self.notice(&format!("{dropped} notifications were skipped; /history shows the current messages"));
        }
        self.show_holds().await?;
        self.reconcile_queue().await
    }

    /// Reports that the server has lost a message on screen, or has it again.
    fn lost(&mut self, message: &Message) {
        if message.thread_id == self.thread.id && Some(message.id) <= self.shown_to {
            self.show_some(|view| Some(view.lost(message.record(), message.is_lost)));
        }
    }

    async fn history_changed(&mut self, lost: usize) -> Result<()> {
        let kept = match lost {
            0 => String::new(),
            1 => "; 1 message that it lost is kept on this device".into(),
            _ => format!("; {lost} messages that it lost are kept on this device"),
        };
        self.notice(&format!("the server was restored to an earlier state{kept}"));
        self.check_group();
        self.tell_read_again().await
    }

    fn show_some(&mut self, text: impl FnOnce(&mut View) -> Option<String>) {
        if let Some(text) = text(&mut self.view) {
            self.console.screen.show(&text);
        }
    }

    pub(super) fn is_member(&self, user: &UserId) -> bool {
        self.thread.participants.iter().any(|member| member.user_id == *user)
    }

    fn changed(&mut self, before: &Record, after: &Record, change: &Change) {
        if after.thread != self.thread.id {
            return;
        }
        // An edit made the message readable, and it was shown as a new one.
        if matches!(before.kind, RecordKind::Unreadable | RecordKind::Absent) && self.shown_late.remove(&after.id) {
            return;
        }
        if let Some(backlog) = &mut self.backlog {
            // The backlog only counts absent messages.
            return backlog
                .push(after.clone(), (before.kind, after.kind) == (RecordKind::Absent, RecordKind::Encrypted));
        }
        if before.waits() && matches!(change, Change::Decrypted) {
            return self.show(after);
        }
        if Some(after.id) > self.shown_to {
            return;
        }
        let is_own_edit = self.own_edit.as_ref().is_some_and(|(id, at)| (*id, at) == (after.id, &after.edited_at));
        // If the store has failed, the next write reports it.
        let author = self.messenger.key_store().author(after).unwrap_or_default();
        self.show_some(|view| match change {
            Change::Reaction(reaction) => {
                super::reactions::is_shown(&reaction.emoji).then(|| view.reaction(after, reaction))
            }
            _ if (before.kind, &before.text) == (after.kind, &after.text) => None,
            _ if matches!(after.kind, RecordKind::Deleted | RecordKind::Expired) => {
                Some(view.gone(before, after, &author))
            }
            _ => (!is_own_edit).then(|| view.edited(before, after, &author)),
        });
    }

    /// Reports the first message in any other thread; the list has the rest.
    async fn wrote_elsewhere(&mut self, sender: &UserId, author: &Author) {
        self.elsewhere += 1;
        if self.elsewhere == 1 {
            self.view.names.learn(self.messenger.rest(), std::iter::once(sender)).await;
            let who = match author {
                Author::User => self.view.names.of(sender).to_owned(),
                _ => self.view.author_name(sender, author),
            };
            self.notice(&format!("{who} wrote in another thread; see /threads"));
        }
    }

    async fn message(&mut self, message: &Message) -> Result<()> {
        let record = message.record();
        if message.was_unreadable {
            // `Event::Recovered` reports a message that the chat already knows as unreadable.
            if record.thread != self.thread.id || Some(record.id) <= self.arrived_to {
                return Ok(());
            }
            self.shown_late.insert(record.id);
        }
        let is_awaited = self.unshown.remove(&record.id);
        // An earlier chat sent and stored this message, and exited before it arrived in the thread's order.
        let is_echo = message.is_own
            && record.kind == RecordKind::Encrypted
            && record.sender_device == *self.messenger.device_id()
            && !self.queue.includes(record.number);
        let is_new = is_awaited || !(is_echo || self.initial.contains(&record.id));
        if record.thread != self.thread.id {
            if is_new {
                self.wrote_elsewhere(&record.sender, &message.author).await;
            }
            return Ok(());
        }
        self.arrived_to = self.arrived_to.max(Some(record.id));
        self.learn_channel_member(&record.sender).await;
        // The newest readable messages are on screen before the replay, which also has the ones that precede them.
        let is_history = self.view.is_readable && self.backlog.is_some();
        if (is_history || !is_new) && !is_awaited && Some(record.id) <= self.shown_to {
            return Ok(());
        }
        if let Some(backlog) = &mut self.backlog {
            backlog.push(record.clone(), is_new);
        } else {
            self.show(record);
            self.mark_read(record.id).await?;
        }
        Ok(())
    }

    pub(super) fn show(&mut self, record: &Record) {
        // If the store has failed, the next write reports it.
        let text = self.text_of(record).unwrap_or_else(|_| self.view.record(record));
        self.console.screen.show(&text);
        self.shown_to = self.shown_to.max(Some(record.id));
    }

    async fn thread_changed(&mut self, frame: &ThreadFrame) {
        let is_new = match frame.change() {
            // A large channel has too many of these to show, and each would cost a request for the user's name.
            ThreadChange::Added(user) | ThreadChange::Removed(user) if self.thread.is_channel() => {
                user == self.messenger.user_id().as_str()
            }
            ThreadChange::Added(user) => match UserId::new(user) {
                Ok(user) => self.set_member(&user, true).await,
                Err(_) => true,
            },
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
}
