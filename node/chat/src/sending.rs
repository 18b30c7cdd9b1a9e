//! Display of the messages that the user sends.
//!
//! Owns: passing typed messages to the client's outbox, and what is shown while they wait or when they fail.
//! Must not know: how a message is stored, encrypted or retried.
//! Invariants: the queue mirrors this thread's outbox, in the same order.

use super::conversation::Conversation;
use super::files::said;
use super::pending::Pending;
use messenger_client::files::MessageFile;
use messenger_client::messenger::{Error, Messenger, Result, SendOptions};
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId, UserId};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long a command that is about the last message waits for it to be sent.
const ABOUT_TO: Duration = Duration::from_secs(2);

/// The messages of this conversation that are in the outbox.
#[derive(Default)]
pub(super) struct Queue {
    numbers: VecDeque<ClientSeq>,
    pending: Pending,
    /// The first message that this chat has queued or resumed. Later ones have higher numbers.
    first: Option<ClientSeq>,
    /// No other participant has a device, which can take days to change.
    nobody: bool,
    /// The messages wait until the user accepts the keys of a verified contact.
    pub(super) is_held: bool,
    /// The users who were reported to have no device.
    without: BTreeSet<UserId>,
}

impl Queue {
    /// Starts sending a thread's stored messages. Returns their queue, and the number of messages that wait for other threads.
    pub(super) async fn resume(messenger: &Messenger, thread: ThreadId) -> Result<(Self, usize)> {
        let (mut queue, mut elsewhere) = (Self::default(), 0);
        for waiting in messenger.waiting().await? {
            if waiting.thread_id != thread {
                elsewhere += 1;
                continue;
            }
            // An earlier chat exited before it reported the failure.
            if waiting.failure.is_some() {
                messenger.retry(waiting.client_seq).await?;
            }
            queue.push(waiting.client_seq, said(waiting.text, &waiting.files));
        }
        messenger.send_waiting(thread);
        Ok((queue, elsewhere))
    }

    /// Whether to read another line. A full queue must not block the command that releases it.
    pub(super) fn has_room(&self) -> bool {
        self.pending.has_room() || self.is_held
    }

    fn push(&mut self, number: ClientSeq, text: String) {
        self.first.get_or_insert(number);
        self.numbers.push_back(number);
        self.pending.push(text, Instant::now());
    }

    /// Removes a message and returns its text, if it is in the queue.
    fn remove(&mut self, number: ClientSeq) -> Option<String> {
        let index = self.numbers.iter().position(|waiting| *waiting == number)?;
        self.numbers.remove(index);
        self.pending.remove(index)
    }

    /// Whether a message of this device is or was in the queue.
    pub(super) fn includes(&self, number: ClientSeq) -> bool {
        self.first.is_some_and(|first| first.0 <= number.0)
    }

    /// Whether a message is likely to be sent soon.
    pub(super) fn is_moving(&self) -> bool {
        !self.numbers.is_empty() && !self.nobody && !self.is_held
    }

    pub(super) fn next_due(&self) -> Option<Instant> {
        self.pending.next_due()
    }
}

impl Conversation {
    /// Waits briefly for the queued messages, and returns whether all were sent.
    pub(super) async fn all_sent(&mut self) -> Result<bool> {
        let until = Instant::now() + ABOUT_TO;
        while !self.queue.numbers.is_empty() {
            match timeout_at(until, self.messenger.next_event()).await {
                Ok(Some(event)) => self.event(event).await?,
                Ok(None) | Err(_) => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Queues a message. Its files must already be uploaded.
    pub(super) async fn send(&mut self, text: &str, files: Vec<MessageFile>) -> Result<()> {
        let shown = said(text.to_owned(), &files);
        if self.queue.is_held && !self.queue.pending.has_room() {
            self.unsent(&shown, false, "too many messages are held");
            return Ok(());
        }
        let mut options = SendOptions::default();
        options.files = files;
        match self.messenger.queue(self.thread.id, text, options).await {
            Ok(number) => {
                self.queue.push(number, shown);
                if self.broken || self.queue.nobody || self.queue.is_held {
                    self.show_waiting(true);
                }
            }
            Err(error) if error.store_error().is_some() => return Err(error),
            Err(error) => self.unsent(&shown, false, &error.to_string()),
        }
        Ok(())
    }

    /// Handles a message that has left the outbox. It is shown when it arrives in the thread's order, which can be before or after this.
    pub(super) fn sent(&mut self, number: ClientSeq, id: Option<MessageId>) {
        if self.queue.remove(number).is_none() {
            return;
        }
        (self.queue.nobody, self.queue.is_held) = (false, false);
        if !self.view.is_readable {
            self.tell_who_cannot_read();
        }
        let has_arrived =
            |id| Some(id) <= self.shown_to || self.backlog.as_ref().is_some_and(|backlog| backlog.contains(id));
        if let Some(id) = id.filter(|id| !has_arrived(*id)) {
            self.unshown.insert(id);
        }
    }

    pub(super) async fn delayed(&mut self, error: &Error) -> Result<()> {
        let nobody = error.code() == "no_recipients";
        if nobody && !self.queue.nobody {
            self.notice(
                "no other participant has a device yet; your messages will be encrypted and sent when one does",
            );
            self.show_waiting(true);
        }
        self.queue.nobody = nobody;
        self.queue.is_held = error.code() == "keys_changed";
        if self.queue.is_held {
            self.show_holds().await?;
            self.show_waiting(true);
        }
        Ok(())
    }

    /// Reports a rejected message, and removes it from the outbox.
    pub(super) async fn failed(&mut self, number: ClientSeq, error: &Error) -> Result<()> {
        let Some(text) = self.queue.remove(number) else { return Ok(()) };
        self.unsent(&text, error.may_have_had_effects(), &error.to_string());
        self.messenger.discard(number).await
    }

    /// Compares the queue with the outbox, after events may have been lost.
    pub(super) async fn reconcile_queue(&mut self) -> Result<()> {
        let outbox = self.messenger.waiting().await?;
        for number in self.queue.numbers.clone() {
            match outbox.iter().find(|waiting| waiting.client_seq == number).map(|waiting| &waiting.failure) {
                None => self.sent(number, None),
                Some(Some(code)) => self.failed(number, &Error::invalid(code.clone())).await?,
                Some(None) => {}
            }
        }
        Ok(())
    }

    /// Reports once each member who has no device and therefore receives nothing.
    fn tell_who_cannot_read(&mut self) {
        let members: Vec<UserId> = self.thread.participants.iter().map(|member| member.user_id.clone()).collect();
        for user in self.messenger.e2e().without_devices(&members) {
            // This device may not have published its keys yet.
            if user != *self.messenger.user_id() && self.queue.without.insert(user.clone()) {
                let user = self.view.names.of(&user);
                let text = format!("{user} has no device yet and cannot read messages sent before they add one");
                self.notice(&text);
            }
        }
    }

    /// Shows what has waited for long, or all that waits.
    pub(super) fn show_waiting(&mut self, all: bool) {
        for text in self.queue.pending.due(Instant::now(), all) {
            let shown = self.view.waiting(&text);
            self.console.screen.show(&shown);
        }
    }

    fn unsent(&mut self, text: &str, perhaps: bool, why: &str) {
        let shown = self.view.unsent(text, perhaps, why);
        self.console.screen.show(&shown);
    }

    /// Lists the messages that remain in the outbox.
    pub(super) fn show_left(&mut self) {
        for text in std::mem::take(&mut self.queue.pending).into_texts() {
            let shown = self.view.kept(&text);
            self.console.screen.show(&shown);
        }
    }
}
