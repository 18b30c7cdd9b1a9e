//! Messages of server-readable threads in a device's store: history, outbox and edits.
//!
//! Owns: storing their text as [`RecordKind::Plain`], and sending it.
//! Must not know: keys and sessions; nothing here is decrypted, requested again or backed up.
//! Invariants: plain text is stored, queued and sent only while its thread is pinned as readable. The queue is separate from the
//! encrypted outbox, so text that was queued for encryption is never sent as plain text.

use super::client::{E2e, E2eError};
use super::deleted_for_me::deletion_of;
use super::history::{beside, keep_beside};
use super::inbox::{Received, record_of};
use super::key_store::KeyStore;
use super::outbox::{Outgoing, next_number};
use super::reading::Read;
use super::rows::{
    HISTORY, MISSING, OutgoingRow, READABLE_OUTBOX, READABLE_THREADS, REPLIES, Record, RecordKind, message_key,
    outgoing_key,
};
use super::thread_kinds::is_readable;
use crate::call::{Call, Caller, from_json};
use crate::error::{ClientError, Problem};
use crate::files::Files;
use crate::frames::EditFrame;
use crate::marks::root_of;
use crate::model::Message;
use crate::readable::{Author, CONTENT_MAX, Extras, Readable, TextDraft};
use crate::rest::Rest;
use crate::store::{StoreError, Table, Tx};
use messenger_proto::ids::{ClientSeq, MessageId, ThreadId};
use serde_json::{Map, Value};

/// By thread and message: the [`Extras`] of readable messages that have any, and the roots of deleted replies.
const EXTRAS: Table = Table::new("extras");

fn rejected(status: u16, code: &str, title: &str) -> E2eError {
    ClientError::Refused(Box::new(Problem::local(status, code, title))).into()
}

fn encrypted_thread() -> E2eError {
    rejected(409, "encrypted_thread", "This device does not send plain text to an encrypted conversation")
}

pub(crate) fn readable_record(message: &Message, readable: &Readable) -> Record {
    let text = readable.content.as_deref().filter(|_| !message.deleted);
    let read = text.map_or_else(|| Read::of(RecordKind::Deleted, ""), |text| Read::of(RecordKind::Plain, text));
    let mut record = record_of(message, read);
    // The end of a stream is not an edit.
    if !readable.extras.stream_state.is_empty() {
        record.edited_at.clear();
    }
    record
}

/// Erases the mentions, the metadata and the card of a message that is being deleted. It stays in its reply thread.
pub(super) fn erase_extras(tx: &mut Tx<'_>, record: &Record) -> Result<(), StoreError> {
    let key = message_key(record.thread, record.id);
    let kept = match tx.get::<Extras>(EXTRAS, &key)? {
        Some(extras) => extras.erased(),
        None if record.kind == RecordKind::Encrypted => {
            let Some(root) = root_of(&record.text, beside(tx, &key)?.0) else { return Ok(()) };
            tx.delete(REPLIES, &key)?;
            Extras { root_id: Some(root), ..Extras::default() }
        }
        None => return Ok(()),
    };
    tx.put(EXTRAS, &key, &kept)
}

/// See [`KeyStore::queue_readable`].
pub(super) fn enqueue(
    tx: &mut Tx<'_>,
    thread: ThreadId,
    text: &str,
    reply_to: Option<MessageId>,
    files: &Files,
) -> Result<ClientSeq, E2eError> {
    if !is_readable(tx, thread)? {
        return Err(encrypted_thread());
    }
    if text.len() > CONTENT_MAX {
        return Err(rejected(413, "too_long", &format!("A message can be up to {CONTENT_MAX} bytes long")));
    }
    if files.iter().any(|file| !file.key.is_empty()) {
        return Err(rejected(400, "encrypted_file", "An encrypted file cannot be sent to a readable conversation"));
    }
    let number = next_number(tx)?;
    let row =
        OutgoingRow { key: crate::fresh_key(), reply_to, files: files.to_vec(), ..OutgoingRow::new(thread, text) };
    tx.put(READABLE_OUTBOX, &outgoing_key(number), &row)?;
    Ok(number)
}

impl KeyStore {
    /// Returns the root and the mentions of a readable message.
    pub(crate) fn extras(&self, thread: ThreadId, id: MessageId) -> Result<Extras, StoreError> {
        Ok(self.store.read(|view| view.get(EXTRAS, &message_key(thread, id)))?.unwrap_or_default())
    }

    /// Returns who wrote a stored message.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn author(&self, record: &Record) -> Result<Author, StoreError> {
        Ok(self.extras(record.thread, record.id)?.author(!record.edited_at.is_empty()))
    }

    /// Whether a thread is pinned as readable.
    pub(crate) fn is_readable(&self, thread: ThreadId) -> Result<bool, StoreError> {
        self.has_pin(READABLE_THREADS, thread)
    }

    /// Checks that plain text and unencrypted files may be sent to a thread.
    ///
    /// # Errors
    /// The code `encrypted_thread` unless the thread is pinned as readable; or the store failed.
    pub fn require_readable(&self, thread: ThreadId) -> Result<(), E2eError> {
        if self.has_pin(READABLE_THREADS, thread)? {
            return Ok(());
        }
        Err(encrypted_thread())
    }

    /// Discards a readable thread's stored deletions between two ids, so that the next fetch stores the messages that the server has
    /// restored.
    pub(crate) fn discard_deletions(
        &self,
        thread: ThreadId,
        (mut after, before): (MessageId, MessageId),
    ) -> Result<(), StoreError> {
        loop {
            let records = self.history_between(thread, (after, before), true, 1_000)?;
            let Some(last) = records.last() else { return Ok(()) };
            after = last.id;
            self.store.write(|tx| {
                for record in &records {
                    if record.is_gone() && is_readable(tx, thread)? {
                        let key = message_key(thread, record.id);
                        tx.delete(HISTORY, &key)?;
                        tx.delete(EXTRAS, &key)?;
                    }
                }
                Ok::<(), StoreError>(())
            })?;
        }
    }

    /// Stores a readable message, or applies its newer state. Returns `None`, and stores nothing, if its thread is not pinned as
    /// readable or the user deleted the message for themselves.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn receive_readable(&self, message: &Message, readable: &Readable) -> Result<Option<Received>, StoreError> {
        self.store.write(|tx| {
            self.put_position(tx)?;
            let key = message_key(message.thread_id, message.id);
            if !is_readable(tx, message.thread_id)? || deletion_of(tx, &key)?.is_some() {
                return Ok(None);
            }
            // An earlier release stores a readable message as absent.
            let known = tx.get::<Record>(HISTORY, &key)?.filter(|known| known.kind != RecordKind::Absent);
            let record = readable_record(message, readable);
            let is_new = known.is_none();
            let extras: Extras = tx.get(EXTRAS, &key)?.unwrap_or_default();
            match known {
                Some(known) if known.is_gone() => {
                    return Ok(Some(Received { record: known, is_new, news: Vec::new() }));
                }
                Some(known) if record.is_gone() => return self.put_gone(tx, known, RecordKind::Deleted).map(Some),
                // History is read while frames arrive, so either can be the older one.
                Some(known) if known.edited_at > record.edited_at || readable.extras.precedes(&extras) => {
                    return Ok(Some(Received { record: known, is_new, news: Vec::new() }));
                }
                None if !record.is_gone() => keep_beside(tx, &key, message.reply_to_msg_id, readable.files.clone())?,
                Some(_) | None => {}
            }
            tx.put(HISTORY, &key, &record)?;
            if readable.extras != Extras::default() || extras.has_card_or_stream() || !extras.metadata.is_empty() {
                tx.put(EXTRAS, &key, &readable.extras)?;
            }
            tx.delete(MISSING, &key)?;
            Ok(Some(Received { record, is_new, news: Vec::new() }))
        })
    }

    /// Applies the edit of a readable message. Returns `None` if the message is not stored, is deleted or has a later edit, or if
    /// its thread is not pinned as readable.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn edited_readable(&self, frame: &EditFrame, readable: &Readable) -> Result<Option<Received>, StoreError> {
        self.store.write(|tx| {
            let key = message_key(frame.thread_id, frame.id);
            let (Some(known), Some(text)) = (tx.get::<Record>(HISTORY, &key)?, &readable.content) else {
                return Ok(None);
            };
            let (before, new): (Extras, _) = (tx.get(EXTRAS, &key)?.unwrap_or_default(), &readable.extras);
            // A checkpoint or the end of a stream arrives as an `edit` frame, but is not an edit.
            let edited_at = if new.stream_state.is_empty() { frame.edited_at.clone() } else { String::new() };
            if !is_readable(tx, frame.thread_id)?
                || known.kind != RecordKind::Plain
                || known.edited_at > edited_at
                || new.precedes(&before)
            {
                return Ok(None);
            }
            if before.has_card_or_stream() || new.has_card_or_stream() {
                let (card, stream_state) = (new.card.clone(), new.stream_state.clone());
                tx.put(EXTRAS, &key, &Extras { card, stream_state, stream_offset: new.stream_offset, ..before })?;
            }
            let record = Record { text: text.clone(), edited_at, ..known };
            tx.put(HISTORY, &key, &record)?;
            Ok(Some(Received { record, is_new: false, news: Vec::new() }))
        })
    }

    /// Applies a `metadata` frame. Returns `None` if the message is not stored or is deleted, or if its thread is not pinned as
    /// readable.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn metadata_changed(
        &self,
        thread: ThreadId,
        id: MessageId,
        metadata: &Map<String, Value>,
    ) -> Result<Option<Received>, StoreError> {
        let metadata = if metadata.is_empty() { String::new() } else { Value::Object(metadata.clone()).to_string() };
        self.store.write(|tx| {
            let key = message_key(thread, id);
            let Some(record) = tx.get::<Record>(HISTORY, &key)? else { return Ok(None) };
            if !is_readable(tx, thread)? || record.kind != RecordKind::Plain {
                return Ok(None);
            }
            let before: Extras = tx.get(EXTRAS, &key)?.unwrap_or_default();
            tx.put(EXTRAS, &key, &Extras { metadata: metadata.clone(), ..before })?;
            Ok(Some(Received { record, is_new: false, news: Vec::new() }))
        })
    }

    /// Queues plain text and unencrypted files for [`E2e::deliver_readable`].
    ///
    /// # Errors
    /// As [`KeyStore::require_readable`]; the code `too_long` if the text exceeds [`CONTENT_MAX`], and `encrypted_file` if a file has
    /// a key.
    pub fn queue_readable(
        &self,
        thread: ThreadId,
        text: &str,
        reply_to: Option<MessageId>,
        files: &Files,
    ) -> Result<ClientSeq, E2eError> {
        self.store.write(|tx| enqueue(tx, thread, text, reply_to, files))
    }

    /// Returns the queued plain-text messages of all threads, oldest first.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn waiting_readable(&self) -> Result<Vec<Outgoing>, StoreError> {
        let rows = self.store.read(|view| view.with_prefix::<OutgoingRow>(READABLE_OUTBOX, b""))?;
        let outgoing = rows.into_iter().filter_map(|(key, row)| {
            let number = ClientSeq(u64::from_be_bytes(key.try_into().ok()?));
            Some(Outgoing { number, thread: row.thread, text: row.text, draft: None })
        });
        Ok(outgoing.collect())
    }

    /// Removes a message from the queue of plain text.
    ///
    /// # Errors
    /// Returns [`StoreError`] if the store fails.
    pub fn give_up_readable(&self, number: ClientSeq) -> Result<(), StoreError> {
        self.store.write(|tx| tx.delete(READABLE_OUTBOX, &outgoing_key(number)))
    }
}

impl<C: Caller> E2e<C> {
    /// Sends a message from [`KeyStore::queue_readable`], and returns when it is committed and stored. Returns `None` if it is not
    /// queued.
    ///
    /// # Errors
    /// [`E2eError`], including that of [`KeyStore::require_readable`]; the message stays queued.
    pub async fn deliver_readable(&self, number: ClientSeq) -> Result<Option<Message>, E2eError> {
        let row = self.key_store.store.read(|view| view.get::<OutgoingRow>(READABLE_OUTBOX, &outgoing_key(number)))?;
        let Some(OutgoingRow { thread, text, key, reply_to, files, .. }) = row else { return Ok(None) };
        self.key_store.require_readable(thread)?;
        let draft = TextDraft { key, files, reply_to_msg_id: reply_to, ..TextDraft::new(number, text) };
        let (message, stored): (Message, Value) = match self.caller.call(draft.call(thread)?).await {
            Ok(answer) => (from_json(&answer)?, from_json(&answer)?),
            Err(error) => {
                let Some(existing) = error.problem().and_then(|problem| problem.existing.clone()) else {
                    return Err(error.into());
                };
                let Some(stored) = self.earlier_attempt(&existing, &draft.content).await? else {
                    return Err(error.into());
                };
                (*existing, stored)
            }
        };
        // If an earlier attempt was committed and has been edited since, the queued text is outdated.
        if message.edited_at.is_none() {
            let extras = Extras::of(&stored);
            let derived = stored["content"].as_str().filter(|_| extras.has_card_or_stream());
            let content = Some(derived.map_or(draft.content, str::to_owned));
            self.key_store.receive_readable(&message, &Readable { content, files: draft.files, extras })?;
        }
        // After a crash before this write, the message is sent again with the same key and number, and is stored once.
        self.key_store.give_up_readable(number)?;
        Ok(Some(message))
    }

    /// Returns the message that already has a queued text's number, if it is that text. It is another one if the store was restored
    /// from an older copy. A message that was edited or deleted since, or whose text the server derived, cannot be compared, and is
    /// assumed to be the same.
    async fn earlier_attempt(&self, existing: &Message, text: &str) -> Result<Option<Value>, ClientError> {
        let call = Call::new(http::Method::GET, format!("/v1/messages/{}", existing.id));
        let stored: Value = from_json(&self.caller.call(call).await?)?;
        let is_derived = text.is_empty() && Extras::of(&stored).has_card_or_stream();
        let is_same = stored["content"].as_str().is_none_or(|content| content == text);
        Ok((existing.edited_at.is_some() || is_derived || is_same).then_some(stored))
    }
}

impl E2e<Rest> {
    /// Edits one of the user's messages in a readable thread, and stores the new text.
    ///
    /// # Errors
    /// [`E2eError`], including that of [`KeyStore::require_readable`].
    pub async fn edit_readable(
        &self,
        thread: ThreadId,
        message: MessageId,
        text: &str,
        reason: Option<&str>,
    ) -> Result<(), E2eError> {
        self.key_store.require_readable(thread)?;
        let edited_at = self.caller.edit_text(message, text, reason).await?.edited_at.unwrap_or_default();
        let frame = EditFrame { thread_id: thread, id: message, ciphertext: None, edited_at };
        let readable = Readable { content: Some(text.to_owned()), files: Vec::new(), extras: Extras::default() };
        self.key_store.edited_readable(&frame, &readable)?;
        Ok(())
    }
}
