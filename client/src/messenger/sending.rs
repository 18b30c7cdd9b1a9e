//! The calls that queue messages and manage the outbox.
//!
//! Owns: validating a new message, choosing its outbox, and waiting for its outcome.
//! Must not know: how or when it is sent.
//! Invariants: a message is stored before its call returns, and cancelling the call never leaves a stored message unsent.

use super::bots::check_card;
use super::{Error, ErrorKind, Event, Inner, Message, Messenger, QueuedMessage, Result, SendOptions, marks};
use crate::e2e::{NewSend, SendRow};
use crate::files::Files;
use crate::readable::Encryption;
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId};
use messenger_proto::metadata::{METADATA_BYTES_MAX, METADATA_KEY_MAX, METADATA_KEYS_MAX, is_key};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The number of messages that can wait to be sent.
const OUTBOX_MAX: usize = 10_000;
const KEY_MAX: usize = 256;
/// A client that only encrypts waits this long for the kind of an unknown thread, and then assumes that it is encrypted.
const KIND_WAIT: Duration = Duration::from_secs(2);

fn needs_readable(options: &SendOptions) -> bool {
    options.card.is_some() || options.streaming
}

fn check(text: &str, options: &SendOptions) -> Result<()> {
    if text.is_empty() && options.files.is_empty() && !needs_readable(options) {
        return Err(Error::invalid("a message needs a text or a file"));
    }
    options.card.as_ref().map_or(Ok(()), check_card)?;
    if options.reply_to.is_some() && options.root_id.is_some() {
        return Err(Error::invalid("reply_to and root_id cannot be combined"));
    }
    if options.key.as_ref().is_some_and(|key| key.is_empty() || key.len() > KEY_MAX) {
        return Err(Error::invalid(format!("a key must be 1 to {KEY_MAX} bytes long")));
    }
    let size: usize = options.metadata.iter().map(|(key, value)| key.len() + value.to_string().len()).sum();
    if size > METADATA_BYTES_MAX || options.metadata.len() > METADATA_KEYS_MAX {
        return Err(Error::invalid(format!(
            "metadata can have up to {METADATA_KEYS_MAX} keys and {METADATA_BYTES_MAX} bytes"
        )));
    }
    if !options.metadata.keys().all(|key| is_key(key)) {
        return Err(Error::invalid(format!(
            "a metadata key must have 1 to {METADATA_KEY_MAX} characters from A-Z a-z 0-9 _ . -"
        )));
    }
    Ok(())
}

impl Inner {
    fn enqueue(self: &Arc<Self>, send: &NewSend) -> Result<ClientSeq> {
        if self.outbox.lanes.borrow().len() >= OUTBOX_MAX {
            let text = format!("the outbox already holds {OUTBOX_MAX} messages");
            return Err(Error::new(ErrorKind::InvalidRequest, "outbox_full", text));
        }
        let (number, is_new) = self.key_store.queue_send(send)?;
        if is_new && let Some(stored) = self.key_store.stored_send(number)? {
            self.events.emit(Event::Queued(QueuedMessage::of(&stored)));
            self.outbox.lanes.send_modify(|lanes| lanes.add(send.thread, number));
        }
        self.start_lanes(Some(send.thread));
        Ok(number)
    }

    /// Runs a change of the outbox. Changes do not overlap, so the lanes follow the store in order.
    async fn change_outbox<T: Send + 'static>(
        self: &Arc<Self>,
        change: impl FnOnce(&Arc<Self>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let turn = Arc::clone(&self.outbox_turn).lock_owned().await;
        self.write(move |inner| {
            let _turn = turn;
            change(inner)
        })
        .await
    }
}

impl Messenger {
    /// Stores a message in the outbox and returns its number. It is sent in the background, after the thread's earlier messages,
    /// through outages and restarts. [`Event::Sent`] or [`Event::Failed`] reports the outcome.
    ///
    /// # Errors
    /// `invalid_argument`, `too_long`, `outbox_full`, `encryption_mismatch` or `readable_not_allowed`; or the kind of a thread that
    /// this device has never seen cannot be fetched. Nothing is queued then.
    pub async fn queue(&self, thread: ThreadId, text: &str, options: SendOptions) -> Result<ClientSeq> {
        self.ensure_running()?;
        check(text, &options)?;
        if needs_readable(&options) {
            self.require_readable(thread).await?;
        }
        let SendOptions { reply_to, root_id, parse_mentions, files, key, metadata, card, streaming, is_forwarded } =
            options;
        let files = Files::new(files)?;
        if let Some(number) = self.queued_with(thread, key.clone()).await? {
            self.send_waiting(thread);
            return Ok(number);
        }
        let is_readable = self.kind_for_send(thread).await? == Encryption::Server;
        let (text, reply_to, details) = if is_readable {
            let metadata = if metadata.is_empty() { String::new() } else { Value::Object(metadata).to_string() };
            let details = SendRow {
                root: root_id,
                parses_mentions: parse_mentions,
                is_forwarded,
                metadata,
                card: card.map(|card| card.to_string()).unwrap_or_default(),
                is_streaming: streaming,
                ..SendRow::default()
            };
            (text.to_owned(), reply_to, details)
        } else if !metadata.is_empty() {
            let detail = "an encrypted message cannot have metadata, because the server could read it";
            return Err(Error::new(ErrorKind::Encryption, "encryption_mismatch", detail));
        } else if is_forwarded {
            (marks::forwarded(text, root_id.is_some()), root_id, SendRow::default())
        } else {
            (marks::marked(text, root_id.is_some(), parse_mentions), root_id.or(reply_to), SendRow::default())
        };
        let send = NewSend { thread, is_readable, text, reply_to, files, key, details };
        // A message ends the typing indicator.
        self.inner.typing().remove(&thread);
        self.inner.change_outbox(move |inner| inner.enqueue(&send)).await
    }

    /// Returns the message that an earlier call queued with a deduplication key.
    pub(super) async fn queued_with(&self, thread: ThreadId, key: Option<String>) -> Result<Option<ClientSeq>> {
        let Some(key) = key else { return Ok(None) };
        self.inner.change_outbox(move |inner| Ok(inner.key_store.keyed_send(thread, &key)?)).await
    }

    async fn kind_for_send(&self, thread: ThreadId) -> Result<Encryption> {
        if self.options().allow_readable {
            return self.kind_of(thread).await;
        }
        match timeout(KIND_WAIT, self.kind_of(thread)).await {
            Ok(Err(error)) if !error.retryable() => Err(error),
            _ if self.key_store().is_readable(thread)? => self.require_readable_allowed().map(|()| Encryption::Server),
            _ => Ok(Encryption::E2e),
        }
    }

    /// Queues a message and waits until it is committed, however long an outage lasts. Cancelling the call leaves it queued.
    ///
    /// # Errors
    /// Those of [`queue`](Self::queue) and [`sent`](Self::sent).
    pub async fn send(&self, thread: ThreadId, text: &str, options: SendOptions) -> Result<Message> {
        let number = self.queue(thread, text, options).await?;
        self.sent(thread, number).await
    }

    /// Waits until a queued message is committed.
    ///
    /// # Errors
    /// The server's rejection; `discarded`; `message_deleted` if it was sent and then [deleted](Self::delete_for_me); or the reason
    /// why the client stopped, in which case the message stays queued.
    pub async fn sent(&self, thread: ThreadId, client_seq: ClientSeq) -> Result<Message> {
        self.send_waiting(thread);
        let mut lanes = self.inner.outbox.lanes.subscribe();
        let outcome = async {
            let lanes =
                lanes.wait_for(|lanes| !lanes.contains(thread, client_seq)).await.map_err(|_| Error::closed())?;
            lanes.failed.get(&client_seq).cloned().map_or(Ok(()), Err)
        };
        self.while_running(outcome).await?;
        let committed = move |inner: &Arc<Inner>| match inner.own_message(thread, client_seq)? {
            Some(message) => Ok(message),
            None if inner.key_store.is_send_deleted(thread, client_seq)? => Err(Error::new(
                ErrorKind::Conflict,
                "message_deleted",
                "the message was sent, and the user has deleted their copy",
            )),
            None => Err(Error::new(ErrorKind::NotFound, "discarded", "the message was discarded")),
        };
        self.inner.write(committed).await
    }

    /// Queues an answer that quotes a message, or that continues its reply thread. Repeating the call with the same message and text
    /// queues nothing, so a bot that restarts while handling a message does not answer twice.
    ///
    /// # Errors
    /// Those of [`queue`](Self::queue).
    pub async fn reply(&self, to: &Message, text: &str) -> Result<ClientSeq> {
        self.answer(to.thread_id, to.id, to.root_id, text).await
    }

    /// The same as [`reply`](Self::reply), by id.
    ///
    /// # Errors
    /// Those of [`queue`](Self::queue).
    pub async fn reply_to(&self, thread: ThreadId, id: MessageId, text: &str) -> Result<ClientSeq> {
        let root_id = self.stored_message(thread, id)?.and_then(|message| message.root_id);
        self.answer(thread, id, root_id, text).await
    }

    async fn answer(
        &self,
        thread: ThreadId,
        id: MessageId,
        root_id: Option<MessageId>,
        text: &str,
    ) -> Result<ClientSeq> {
        use base64::Engine;
        let key = format!("reply:{id}:{}", base64::engine::general_purpose::STANDARD.encode(Sha256::digest(text)));
        let reply_to = root_id.is_none().then_some(id);
        self.queue(thread, text, SendOptions { reply_to, root_id, key: Some(key), ..SendOptions::default() }).await
    }

    /// Waits until every queued message is committed or rejected. This lasts as long as an outage does, so set a timeout.
    ///
    /// # Errors
    /// The client stopped first.
    pub async fn flush(&self) -> Result<()> {
        if self.options().send_stored {
            self.inner.start_lanes(None);
        }
        let mut lanes = self.inner.outbox.lanes.subscribe();
        self.while_running(async {
            let idle = lanes
                .wait_for(|lanes| lanes.by_thread.values().all(|lane| !lane.is_running || lane.numbers.is_empty()));
            idle.await.map(drop).map_err(|_| Error::closed())
        })
        .await
    }

    /// Returns the queued messages and the last 1,000 rejected ones, oldest first.
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn waiting(&self) -> Result<Vec<QueuedMessage>> {
        self.with_store(|store| Ok(store.stored_sends()?.iter().map(QueuedMessage::of).collect())).await
    }

    /// Sends a rejected message again. It does nothing if the message is not in the outbox.
    ///
    /// # Errors
    /// The store failed, or the client has stopped.
    pub async fn retry(&self, client_seq: ClientSeq) -> Result<()> {
        self.ensure_running()?;
        let retry = move |inner: &Arc<Inner>| {
            let Some(send) = inner.key_store.stored_send(client_seq)? else { return Ok(()) };
            if inner.outbox.lanes.borrow().failed.contains_key(&client_seq) {
                inner.key_store.set_failure(client_seq, "", "")?;
                inner.outbox.lanes.send_modify(|lanes| lanes.add(send.thread, client_seq));
            }
            inner.outbox.hurry();
            inner.start_lanes(Some(send.thread));
            Ok(())
        };
        self.inner.change_outbox(retry).await
    }

    /// Removes a message from the outbox. If a send was already attempted, the message may still be delivered.
    ///
    /// # Errors
    /// The store failed or was closed.
    pub async fn discard(&self, client_seq: ClientSeq) -> Result<()> {
        let discard = move |inner: &Arc<Inner>| {
            let Some(send) = inner.key_store.stored_send(client_seq)? else { return Ok(()) };
            inner.key_store.delete_send(client_seq)?;
            inner.outbox.lanes.send_modify(|lanes| lanes.remove(send.thread, client_seq));
            inner.outbox.hurry();
            Ok(())
        };
        self.inner.change_outbox(discard).await
    }

    /// Starts sending the messages that earlier runs queued for a thread. See [`Options::send_stored`](super::Options::send_stored).
    pub fn send_waiting(&self, thread: ThreadId) {
        self.inner.start_lanes(Some(thread));
    }
}
